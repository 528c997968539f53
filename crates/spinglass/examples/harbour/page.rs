//! The API of the page, whose source is console/demos/harbour.tsx.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, SystemTime};

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::routing::{get, put};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use spinglass::Filter;
use spinglass::items::Item;

use super::stations::{Harbour, TOPIC};

pub(super) fn api(harbour: &Arc<Harbour>) -> Router {
    let router = Router::new().route("/state", get(state)).route("/cut/{station}", put(cut));
    router.with_state(Arc::clone(harbour))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Selection {
    #[serde(default)]
    condition: String,
}

/// Returns each shore station's matching vessels as JSON. An invalid filter condition is reported,
/// and selects all vessels.
async fn state(
    State(harbour): State<Arc<Harbour>>,
    Query(Selection { condition }): Query<Selection>,
) -> Result<Json<Value>, (StatusCode, String)> {
    let (filter, error) = match Filter::parse(&condition) {
        Ok(filter) => (Some(filter), None),
        Err(_) if condition.trim().is_empty() => (None, None),
        Err(error) => (None, Some(error.to_string())),
    };
    let mut stations = Vec::new();
    for station in &harbour.stations {
        let items = station.node.items();
        let answer = items.query(TOPIC, filter.as_ref(), Duration::ZERO).await;
        let answer = answer.map_err(|it| (StatusCode::INTERNAL_SERVER_ERROR, it.to_string()))?;
        stations.push(json!({
            "name": station.name,
            "isCut": station.link.is_cut,
            "dropped": station.link.dropped,
            "differences": station.differences,
            "vessels": answer.items.iter().map(|it| vessel(it, items.now())).collect::<Value>(),
        }));
    }
    Ok(Json(json!({ "area": harbour.area, "stations": stations, "error": error })))
}

fn vessel(item: &Item, now: SystemTime) -> Value {
    let age = now.duration_since(item.updated()).unwrap_or_default().as_secs();
    let mut vessel = json!({ "mmsi": item.key(), "publisher": item.publisher().name, "age": age });
    for (name, value) in item.fields().iter() {
        if let spinglass::Value::Float(number) = value {
            vessel[name.to_string()] = number.get().into();
        }
    }
    vessel
}

async fn cut(
    State(harbour): State<Arc<Harbour>>,
    Path(name): Path<String>,
    Json(is_cut): Json<bool>,
) -> Result<(), StatusCode> {
    let station = harbour.stations.iter().find(|station| station.name == name);
    station.ok_or(StatusCode::NOT_FOUND)?.link.is_cut.store(is_cut, Relaxed);
    Ok(())
}
