//! Ordered topics by HTTP: a publisher learns each message's position, and readers get the same
//! messages in the same order at every agent.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection};
use axum::extract::{Path, State};
use axum::http::HeaderMap;
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use serde_json::json;
use spinglass_agent::Error;
use spinglass_agent::journals::{OrderedEventInfo, within_limit};
use spinglass_agent::ordered::GroupInfo;

use super::auth::Authenticated;
use super::sse::{self, SseEvent};
use super::{Api, Problem};

/// Lists the totally ordered multicast groups of which this agent is a member.
pub(super) async fn list(State(api): State<Api>) -> Result<Json<Vec<GroupInfo>>, Problem> {
    Ok(Json(api.agent.ordered_groups()?))
}

/// Publishes the request body on an ordered topic, and responds with the message's position in the
/// total order.
pub(super) async fn publish(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    topic: Result<Path<String>, PathRejection>,
    message: Result<Bytes, BytesRejection>,
) -> Result<Json<serde_json::Value>, Problem> {
    let (Path(topic), message) = (topic?, message?);
    let receipt = api.agent.publish_to_quorum(&caller, &topic, message.into(), None).await?;
    Ok(Json(json!({ "topic": topic, "position": receipt.offset })))
}

/// Streams an ordered topic's events. The id of each message is its position.
pub(super) async fn events(
    State(api): State<Api>,
    headers: HeaderMap,
    topic: Result<Path<String>, PathRejection>,
) -> Result<Response, Problem> {
    let (Path(topic), after) = (topic?, last_position(&headers)?);
    let permit = api.place()?;
    let reader = within_limit(api.agent.read_ordered(&topic, after)).await?;
    // A client that is cut off before its first message continues from here.
    let first = SseEvent::empty().with_id(&reader.start().to_string());
    let batches = stream::unfold((reader, permit), async |(mut reader, permit)| {
        let events = reader.next_batch().await.ok()?;
        Some((stream::iter(events).map(|event| encode(&event)), (reader, permit)))
    });
    Ok(sse::answer(stream::iter([first]).chain(batches.flatten())))
}

fn last_position(headers: &HeaderMap) -> Result<Option<u64>, Error> {
    let Some(id) = headers.get("last-event-id") else { return Ok(None) };
    match String::from_utf8_lossy(id.as_bytes()).parse() {
        Ok(position) => Ok(Some(position)),
        Err(_) => Err(Error::invalid("invalid Last-Event-ID: send the position of a message")),
    }
}

fn encode(event: &OrderedEventInfo) -> SseEvent {
    let data = serde_json::to_string(event).unwrap_or_default();
    match event {
        OrderedEventInfo::Message { position, .. } => {
            SseEvent::message(&data).with_id(&position.to_string())
        }
        _ => SseEvent::of_kind("group", &data),
    }
}
