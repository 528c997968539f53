//! Ordered topics by HTTP: a publisher learns each message's position, and readers get the same
//! messages in the same order at every agent.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection};
use axum::extract::{Path, State};
use axum::response::Response;
use futures_util::stream;
use serde_json::json;
use spinglass_agent::Error;
use spinglass_agent::ordered::{GroupInfo, OrderedEventInfo, describe};

use super::auth::Authenticated;
use super::sse::{self, SseEvent};
use super::streams::stream_permit;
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
    let position = api.agent.publish_ordered(&caller, &topic, message).await?;
    Ok(Json(json!({ "topic": topic, "position": position.0 })))
}

/// Streams an ordered topic's events. The id of each message is its position.
pub(super) async fn events(
    State(api): State<Api>,
    topic: Result<Path<String>, PathRejection>,
) -> Result<Response, Problem> {
    let Path(topic) = topic?;
    let permit = stream_permit(&api.streams)?;
    let group = api.agent.read_ordered(&topic).await?;
    let events = group.subscribe().await.map_err(Error::from)?;
    let events =
        stream::unfold((events, group, permit), |(mut events, group, permit)| async move {
            loop {
                let Some(event) = describe(events.next().await?) else { continue };
                let data = serde_json::to_string(&event).ok()?;
                let event = match event {
                    OrderedEventInfo::Message { position, .. } => {
                        SseEvent::message(&data).with_id(&position.to_string())
                    }
                    _ => SseEvent::of_kind("group", &data),
                };
                return Some((event, (events, group, permit)));
            }
        });
    Ok(sse::answer(events))
}
