//! Items by HTTP. Topics and keys may contain slashes, so both are query parameters.

use std::time::Duration;

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::rejection::{BytesRejection, QueryRejection};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::{Value, json};
use spinglass_agent::items::{
    ItemFeed, ItemInfo, Listing, QUERY_TIMEOUT, QUERY_TIMEOUT_MAX, parse_object,
};
use spinglass_agent::{ErrorKind, duration};
use tokio::sync::OwnedSemaphorePermit;

use super::auth::Authenticated;
use super::sse::{self, SseEvent};
use super::store::{NoParameters, bad_request};
use super::{Api, Problem};
use crate::listener::UNSENT_BYTES_MAX;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Selection {
    topic: String,
    #[serde(rename = "where")]
    condition: Option<String>,
    #[serde(default)]
    watch: bool,
    timeout: Option<String>,
    limit: Option<usize>,
}

/// Lists a topic's items (keyed records that expire) as JSON or, with `watch=true`, streams their
/// changes as server-sent events.
pub(super) async fn list(
    State(api): State<Api>,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Response, Problem> {
    let Query(Selection { topic, condition, watch, timeout, limit }) = selection?;
    if watch {
        if timeout.is_some() || limit.is_some() {
            return Err(bad_request("timeout= and limit= apply to a listing, not to a watch"));
        }
        let permit = api.place()?;
        return Ok(events(api.agent.watch_items(&topic, condition.as_deref()).await?, permit));
    }
    let timeout = timeout.as_deref().map_or(Ok(QUERY_TIMEOUT), parse_duration)?;
    if timeout > QUERY_TIMEOUT_MAX {
        return Err(bad_request(format!("the longest timeout is {QUERY_TIMEOUT_MAX:?}")));
    }
    let listing = api.agent.query_items(&topic, condition.as_deref(), timeout).await?;
    let body = encode(listing, limit.unwrap_or(usize::MAX));
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

/// Encodes up to `limit` items as a streaming JSON body, serializing each only when the client is
/// ready for it.
fn encode(Listing { items, complete, now, charge, .. }: Listing, limit: usize) -> Body {
    let head = format!(r#"{{"complete":{complete},"total":{},"items":["#, items.len());
    let items = items.into_iter().take(limit).enumerate().map(move |(index, item)| {
        let _until_the_last = &charge;
        let json = serde_json::to_string(&ItemInfo::new(&item, now));
        json.map(|json| if index == 0 { json } else { format!(",{json}") })
    });
    let mut parts = [Ok(head)].into_iter().chain(items).chain([Ok("]}".into())]);
    let frames = std::iter::from_fn(move || {
        let mut frame = parts.next()?;
        while let Ok(text) = &mut frame
            && text.len() < UNSENT_BYTES_MAX
            && let Some(part) = parts.next()
        {
            match part {
                Ok(part) => text.push_str(&part),
                error => frame = error,
            }
        }
        Some(frame)
    });
    Body::from_stream(stream::iter(frames))
}

/// Streams item changes as server-sent events. The first event is `reset`, so that a reconnecting
/// client drops its stale items.
fn events(feed: ItemFeed, permit: OwnedSemaphorePermit) -> Response {
    let updates = stream::unfold(Some((feed, permit)), |state| async move {
        let (mut feed, permit) = state?;
        match feed.next().await {
            Ok(update) => {
                let event = SseEvent::of_kind(update.name(), &serde_json::to_string(&update).ok()?);
                Some((event, Some((feed, permit))))
            }
            Err(error) if error.kind() == ErrorKind::Closed => None,
            Err(error) => {
                let detail = json!({ "detail": error.to_string() }).to_string();
                Some((SseEvent::of_kind("error", &detail), None))
            }
        }
    });
    sse::answer(stream::iter([SseEvent::of_kind("reset", r#"{"event":"reset"}"#)]).chain(updates))
}

/// Returns the size of the agent's item index. Unlike listing items, this does not subscribe the
/// agent to any topic.
pub(super) async fn status(
    State(api): State<Api>,
    query: Result<Query<NoParameters>, QueryRejection>,
) -> Result<Json<Value>, Problem> {
    query?;
    let stats = api.agent.item_stats()?;
    Ok(Json(json!({ "items": stats.items, "bytes": stats.bytes, "followed": stats.followed })))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Put {
    topic: String,
    key: String,
    ttl: String,
}

/// Publishes the request's JSON object as an item (an expiring record) under the given topic, key
/// and TTL.
pub(super) async fn put(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    query: Result<Query<Put>, QueryRejection>,
    body: Result<Bytes, BytesRejection>,
) -> Result<StatusCode, Problem> {
    let Query(Put { topic, key, ttl }) = query?;
    let (value, _) = parse_object(&body?)?;
    api.agent.put_item(&caller, &topic, &key, value, parse_duration(&ttl)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Delete {
    topic: String,
    key: String,
}

/// Deletes an item (an expiring record) that this agent published, and reports whether it existed.
pub(super) async fn delete(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    query: Result<Query<Delete>, QueryRejection>,
) -> Result<Json<Value>, Problem> {
    let Query(Delete { topic, key }) = query?;
    Ok(Json(json!({ "existed": api.agent.delete_item(&caller, &topic, &key).await? })))
}

pub(super) fn parse_duration(text: &str) -> Result<Duration, Problem> {
    let duration = text.parse().ok().map(Duration::from_secs).or_else(|| duration::parse(text));
    duration.ok_or_else(|| {
        bad_request(format!("invalid duration {text:?}: use seconds, or a unit as in 500ms or 10m"))
    })
}
