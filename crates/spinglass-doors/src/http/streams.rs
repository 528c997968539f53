//! Live updates by server-sent events. `web_socket` offers a topic's messages by WebSocket.
//!
//! A slow client delays no other: events that do not fit into its subscription's queue are reported
//! as missed. At most [`STREAMS_MAX`] streams are open at a time, so that other requests find
//! connections.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use futures_util::stream;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use spinglass::{Event, Filter, Pattern, Subscription, Table, Wanted};
use spinglass_agent::events::{self, MemberEvent};
use spinglass_agent::hex;
use spinglass_agent::history::EventStream;
use spinglass_agent::json::{MessageJson, row_to_json};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::sse::{self, SseEvent};
use super::{Api, Problem};

/// Maximum number of concurrent long-lived HTTP responses, such as event streams and WebSocket
/// connections.
pub(super) const STREAMS_MAX: usize = 48;
/// Minimum interval between two server-sent events that report changes of the membership table.
const CHANGES_EVERY: Duration = Duration::from_millis(500);

/// Reserves one of the slots for long-lived HTTP responses, or fails with 429 if all are taken.
pub(super) fn stream_permit(streams: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Problem> {
    let full = "too many streams are open: close some";
    let permit = Arc::clone(streams).try_acquire_owned();
    permit.map_err(|_| Problem::new(StatusCode::TOO_MANY_REQUESTS, full))
}

/// The sources of events for a client of `/v1/events`.
struct Changes {
    table: Table,
    members: Subscription,
    history: EventStream,
    _permit: OwnedSemaphorePermit,
}

/// Serves `/v1/events`: table changes, membership events and new entries of the agent's history, as
/// server-sent events.
pub(super) async fn changes(State(api): State<Api>) -> Result<Response, Problem> {
    let node = api.agent.node()?;
    let members = events::subscribe(&node);
    let history = api.agent.history().follow();
    let state =
        Changes { table: node.table(), members, history, _permit: stream_permit(&api.streams)? };
    let frames = stream::unfold(state, |mut state| async move {
        loop {
            let frame = tokio::select! {
                changed = state.table.changed() => {
                    changed.ok()?;
                    tokio::time::sleep(CHANGES_EVERY).await;
                    Some(SseEvent::of_kind("table", "changed"))
                }
                event = state.members.next() => MemberEvent::of(&event?).map(|event| {
                    let MemberEvent { at, kind, member, detail, .. } = event;
                    let data =
                        json!({"at": at, "kind": kind, "member": member, "detail": detail});
                    SseEvent::of_kind("member", &data.to_string())
                }),
                event = state.history.next() => {
                    Some(SseEvent::of_kind("history", &serde_json::to_string(&event?).ok()?))
                }
            };
            if let Some(frame) = frame {
                return Some((frame, state));
            }
        }
    });
    Ok(sse::answer(frames))
}

/// The query parameters of a topic subscription over HTTP: where it starts, its filter, and the
/// message format.
#[derive(Debug, Deserialize)]
pub(super) struct SubscribeOptions {
    #[serde(default)]
    buffered: bool,
    /// A filter expression on message headers. Only matching messages are sent.
    #[serde(rename = "where")]
    only: Option<String>,
    /// Send each message as an object that also has its topic, sender and headers.
    #[serde(default)]
    pub(super) json: bool,
}

impl SubscribeOptions {
    pub(super) fn wanted(&self) -> Result<Wanted, Problem> {
        let wanted = if self.buffered { Wanted::buffered() } else { Wanted::live() };
        let Some(only) = &self.only else { return Ok(wanted) };
        let bad = |error| Problem::new(StatusCode::BAD_REQUEST, format!("where: {error}"));
        Ok(wanted.only(Filter::parse(only).map_err(bad)?))
    }
}

/// Streams a topic's messages, or those of all topics that a pattern matches. Each event's id is
/// the topic.
pub(super) async fn topic(
    State(api): State<Api>,
    topic: Result<Path<String>, PathRejection>,
    options: Result<Query<SubscribeOptions>, QueryRejection>,
) -> Result<Response, Problem> {
    let (Path(topic), Query(options)) = (topic?, options?);
    let is_pattern = Pattern::has_wildcards(&topic);
    let state = (api.agent.subscribe(&topic, options.wanted()?)?, stream_permit(&api.streams)?);
    let frames = stream::unfold(state, move |(mut subscription, permit)| async move {
        loop {
            let event = subscription.next().await?;
            let Some(mut frame) = of_event(&event) else { continue };
            if let Event::Message(message) = &event
                && (options.json || is_pattern)
            {
                let topic = subscription.topic_of(&message.stream);
                if options.json {
                    frame = SseEvent::message(&as_json(message, topic.as_deref()).to_string());
                }
                if is_pattern {
                    frame = frame.with_id(topic.as_deref().unwrap_or_default());
                }
            }
            return Some((frame, (subscription, permit)));
        }
    });
    Ok(sse::answer(frames))
}

/// Converts a message to a JSON object with its topic, sender, headers and payload. A payload that
/// is not UTF-8 is hex-encoded.
pub(super) fn as_json(message: &spinglass::Message, topic: Option<&str>) -> Json {
    let metadata = json!({
        "topic": topic,
        "from": message.stream.sender.to_string(),
        "for_all": message.stream.topic.is_for_all(),
        "headers": row_to_json(&message.headers),
    });
    json!(MessageJson::for_http(metadata, &message.payload))
}

fn of_event(event: &Event) -> Option<SseEvent> {
    Some(match event {
        Event::Message(message) => match std::str::from_utf8(&message.payload) {
            // A carriage return would end the line in a stream of events.
            Ok(text) if !text.contains('\r') => SseEvent::message(text),
            _ => SseEvent::of_kind("bytes", &hex::encode(&message.payload)),
        },
        _ => SseEvent::of_kind("missed", &missed(event)?),
    })
}

/// Formats the amount lost in a subscription's lag or gap event, such as `3 messages`. Returns
/// `None` for other events.
pub(super) fn missed(event: &Event) -> Option<String> {
    match event {
        Event::Lagged(lagged) => Some(format!("{} messages", lagged.messages)),
        Event::Gap(gap) => Some(format!("{} packets", gap.packets)),
        _ => None,
    }
}
