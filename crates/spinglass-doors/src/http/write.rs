//! Requests that change attributes and summary functions, or publish.

use std::fmt::Display;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, JsonRejection, PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Draft, Durability, Keep, NewFunction};
use spinglass_agent::json::{Members, of_raw_json};

use super::auth::Authenticated;
use super::{Api, Problem};

/// Sets attributes of the agent's own row, all or none; null removes one.
pub(super) async fn own(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    attributes: Result<Json<Members>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let Json(attributes) = attributes?;
    let mut set = Vec::new();
    for (name, json) in &attributes {
        let value = of_raw_json(json)
            .map_err(|error| Problem::new(StatusCode::BAD_REQUEST, format!("{name}: {error}")))?;
        set.push((name.as_str(), value));
    }
    api.agent.set_attributes(&caller, set).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The request body for installing a summary function in a zone, with an optional TTL in seconds.
#[derive(Debug, Deserialize)]
pub(super) struct InstallRequest {
    zone: String,
    name: String,
    sql: String,
    #[serde(default)]
    seconds: Option<u64>,
}

pub(super) async fn install(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    installed: Result<Json<InstallRequest>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let Json(InstallRequest { zone, name, sql, seconds }) = installed?;
    let function = NewFunction { sql: &sql, lasts: seconds.map(Duration::from_secs) };
    api.agent.install_summary(&caller, &zone, &name, function).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// A summary function to remove.
#[derive(Debug, Deserialize)]
pub(super) struct RemoveRequest {
    zone: String,
    name: String,
}

pub(super) async fn remove(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    removed: Result<Query<RemoveRequest>, QueryRejection>,
) -> Result<StatusCode, Problem> {
    let Query(RemoveRequest { zone, name }) = removed?;
    api.agent.remove_summary(&caller, &zone, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The name of the HTTP header that carries a topic message's own headers as a JSON object. Other
/// HTTP headers describe only the request.
pub(super) const HEADERS: &str = "spinglass-headers";

/// Options for publishing a message.
#[derive(Debug, Deserialize)]
pub(super) struct PublishOptions {
    keep: Option<usize>,
    #[serde(default)]
    for_all: bool,
    #[serde(default)]
    lossy: bool,
    ack: Option<Ack>,
    /// Lets the journal leave out a repeat.
    id: Option<String>,
}

/// How safe a message must be before the answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Ack {
    Disk,
    Quorum,
}

impl PublishOptions {
    fn check(&self) -> Result<(), Problem> {
        let refusal = match self.ack {
            Some(_) if self.lossy => "ack does not go with lossy",
            Some(Ack::Quorum) if self.keep.is_some() || self.for_all => {
                "ack=quorum does not go with keep or for_all"
            }
            None | Some(Ack::Disk) if self.id.is_some() => "id needs ack=quorum",
            _ => return Ok(()),
        };
        Err(Problem::new(StatusCode::BAD_REQUEST, refusal))
    }
}

/// Builds a message from the request body, taking its headers from the JSON object in the
/// `spinglass-headers` HTTP header.
pub(super) fn draft(message: Bytes, given: &HeaderMap) -> Result<Draft, Problem> {
    let bad =
        |error: &dyn Display| Problem::new(StatusCode::BAD_REQUEST, format!("{HEADERS}: {error}"));
    let Some(given) = given.get(HEADERS) else { return Ok(message.into()) };
    let headers: Members = serde_json::from_slice(given.as_bytes()).map_err(|error| bad(&error))?;
    let draft = headers.iter().try_fold(Draft::from(message), |draft, (name, json)| {
        let value = of_raw_json(json).map_err(|error| bad(&error))?;
        draft.header(name, value).map_err(|error| bad(&error))
    })?;
    draft.check().map_err(|error| bad(&error))?;
    Ok(draft)
}

/// Publishes the HTTP request's body, which may be arbitrary bytes, as a message on a topic.
pub(super) async fn publish(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    topic: Result<Path<String>, PathRejection>,
    published: Result<Query<PublishOptions>, QueryRejection>,
    given: HeaderMap,
    message: Result<Bytes, BytesRejection>,
) -> Result<Response, Problem> {
    let (Path(topic), Query(options)) = (topic?, published?);
    options.check()?;
    let PublishOptions { keep, for_all, lossy, ack, id } = options;
    let draft = draft(message?, &given)?;
    match ack {
        Some(Ack::Quorum) => {
            // Without a quorum these calls wait, and must leave connections to others.
            let _place = api.place()?;
            let receipt =
                api.agent.publish_to_quorum(&caller, &topic, draft, id.as_deref()).await?;
            let body =
                json!({ "topic": topic, "offset": receipt.offset, "repeat": receipt.is_repeat });
            return Ok(Json(body).into_response());
        }
        Some(Ack::Disk) => api.agent.check_durable()?,
        None => (),
    }
    let publisher = api.agent.publisher(&caller, &topic)?;
    let publisher = publisher.keep(keep.map(Keep::Last)).for_all(for_all).lossy(lossy);
    if ack.is_some() {
        publisher.publish_now(draft, Durability::Synced).await?;
        return Ok(Json(json!({ "topic": topic })).into_response());
    }
    publisher.publish_now(draft, Durability::Written).await?;
    Ok(StatusCode::ACCEPTED.into_response())
}
