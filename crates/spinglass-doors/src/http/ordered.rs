//! Ordered topics by HTTP: a publisher learns each message's position, and readers get the same
//! messages in the same order at every agent.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection};
use axum::extract::{Path, State};
use axum::response::Response;
use futures_util::stream;
use serde_json::json;
use spinglass_agent::kv::{self, CallError};
use spinglass_agent::ordered::{self, GroupInfo, OrderedEventInfo, describe};

use super::sse::{self, SseEvent};
use super::store::store;
use super::streams::{one, stream_permit};
use super::write::Trusted;
use super::{Api, Problem};

/// Lists the ordered groups that the agent is in.
pub(super) async fn list(State(api): State<Api>) -> Result<Json<Vec<GroupInfo>>, Problem> {
    Ok(Json(ordered::groups(&*api.node()?)))
}

/// Publishes a message, and answers with its position.
pub(super) async fn publish(
    State(api): State<Api>,
    _: Trusted,
    topic: Result<Path<String>, PathRejection>,
    message: Result<Bytes, BytesRejection>,
) -> Result<Json<serde_json::Value>, Problem> {
    let (Path(topic), message) = (topic?, message?);
    one(&*api.node()?, &topic)?;
    let store = store(&api)?;
    let placed = async { Ok(store.ordered(&topic).await?.publish(message).await?) };
    let position = kv::write(store, placed).await?;
    Ok(Json(json!({ "topic": topic, "position": position.0 })))
}

/// Streams an ordered topic's events. The id of each message is its position.
pub(super) async fn events(
    State(api): State<Api>,
    topic: Result<Path<String>, PathRejection>,
) -> Result<Response, Problem> {
    let Path(topic) = topic?;
    one(&*api.node()?, &topic)?;
    let (store, permit) = (store(&api)?, stream_permit(&api.streams)?);
    let group = kv::read(store, store.ordered(&topic)).await?;
    let events = group.subscribe().await.map_err(|error| CallError::Refused(error.into()))?;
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
