//! Ordered topics by HTTP: a publisher learns each message's place, and readers get the same
//! messages in the same order at every agent.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, PathRejection};
use axum::extract::{Path, State};
use axum::response::Response;
use futures_util::stream;
use serde_json::json;

use super::changing::Trusted;
use super::sse::{self, Told};
use super::store::store;
use super::streams::{one, room};
use super::{Door, Problem};
use crate::kv::{self, CallError};
use crate::ordered::{self, GroupTold, OrderedTold, told};

/// Lists the ordered groups that the agent is in.
pub(super) async fn list(State(door): State<Door>) -> Result<Json<Vec<GroupTold>>, Problem> {
    Ok(Json(ordered::groups(&*door.node()?)))
}

/// Publishes a message, and answers with its place.
pub(super) async fn publish(
    State(door): State<Door>,
    _: Trusted,
    topic: Result<Path<String>, PathRejection>,
    message: Result<Bytes, BytesRejection>,
) -> Result<Json<serde_json::Value>, Problem> {
    let (Path(topic), message) = (topic?, message?);
    one(&*door.node()?, &topic)?;
    let store = store(&door)?;
    let placed = async { Ok(store.ordered(&topic).await?.publish(message).await?) };
    let position = kv::write(store, placed).await?;
    Ok(Json(json!({ "topic": topic, "position": position.0 })))
}

/// Streams an ordered topic's events. The id of each message is its place.
pub(super) async fn events(
    State(door): State<Door>,
    topic: Result<Path<String>, PathRejection>,
) -> Result<Response, Problem> {
    let Path(topic) = topic?;
    one(&*door.node()?, &topic)?;
    let (store, room) = (store(&door)?, room(&door.streams)?);
    let group = kv::read(store, store.ordered(&topic)).await?;
    let events = group.subscribe().await.map_err(|error| CallError::Refused(error.into()))?;
    let events = stream::unfold((events, group, room), |(mut events, group, room)| async move {
        loop {
            let Some(told) = told(events.next().await?) else { continue };
            let data = serde_json::to_string(&told).ok()?;
            let told = match told {
                OrderedTold::Message { position, .. } => {
                    Told::message(&data).with_id(&position.to_string())
                }
                _ => Told::of_kind("group", &data),
            };
            return Some((told, (events, group, room)));
        }
    });
    Ok(sse::answer(events))
}
