//! Journals by HTTP: their list and limits, streams by offset or by name, and acknowledgements.

use std::time::Duration;

use axum::Json;
use axum::extract::rejection::{JsonRejection, PathRejection};
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::json;
use spinglass::{Filter, JournalError, JournalEvent, JournalGap, JournalMessage, JournalReader};
use spinglass_agent::journals::JournalInfo;
use spinglass_agent::json::{PublishTime, row_to_json, with_payload};
use tokio::sync::OwnedSemaphorePermit;

use super::auth::Authenticated;
use super::sse::{self, SseEvent};
use super::{Api, Problem};

pub(super) async fn list(State(api): State<Api>) -> Result<Json<Vec<JournalInfo>>, Problem> {
    Ok(Json(api.agent.list_journals().await?))
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Limits {
    bytes_max: Option<u64>,
    seconds_max: Option<u64>,
}

pub(super) async fn set_limits(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    level: Result<Path<String>, PathRejection>,
    limits: Result<Json<Limits>, JsonRejection>,
) -> Result<Json<JournalInfo>, Problem> {
    let (Path(level), Json(Limits { bytes_max, seconds_max })) = (level?, limits?);
    let age = seconds_max.map(Duration::from_secs);
    Ok(Json(api.agent.set_journal_limits(&caller, &level, bytes_max, age).await?))
}

#[derive(Debug, Deserialize)]
pub(super) struct CursorPath {
    level: String,
    name: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct Acknowledgement {
    offset: u64,
}

pub(super) async fn ack(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    cursor: Result<Path<CursorPath>, PathRejection>,
    body: Result<Json<Acknowledgement>, JsonRejection>,
) -> Result<StatusCode, Problem> {
    let (Path(CursorPath { level, name }), Json(Acknowledgement { offset })) = (cursor?, body?);
    api.agent.ack_journal(&caller, &level, &name, offset).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn forget(
    State(api): State<Api>,
    Authenticated(caller): Authenticated,
    cursor: Result<Path<CursorPath>, PathRejection>,
) -> Result<StatusCode, Problem> {
    let Path(CursorPath { level, name }) = cursor?;
    api.agent.forget_reader(&caller, &level, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// A journal's events as server-sent events, whose ids are their offsets.
pub(super) struct JournalStream {
    pub(super) reader: JournalReader,
    pub(super) only: Option<Filter>,
    pub(super) is_json: bool,
    pub(super) _permit: OwnedSemaphorePermit,
}

impl JournalStream {
    pub(super) fn answer(self) -> Response {
        // A client that is cut off before its first message continues from here.
        let first = SseEvent::empty().with_id(&(self.reader.first_offset() - 1).to_string());
        let frames = stream::unfold(Some(self), async |state| {
            let mut state = state?;
            match state.reader.next().await {
                Ok(event) => Some((state.frames(&event), Some(state))),
                Err(JournalError::Closed) => None,
                Err(error) => {
                    Some(([Some(SseEvent::of_kind("ended", &error.to_string())), None], None))
                }
            }
        });
        let frames = frames.flat_map(|it| stream::iter(it.into_iter().flatten()));
        sse::answer(stream::iter([first]).chain(frames))
    }

    fn frames(&self, event: &JournalEvent) -> [Option<SseEvent>; 2] {
        let id = event.offset().to_string();
        match event {
            JournalEvent::Message(message)
                if self.only.as_ref().is_none_or(|it| it.matches(&message.headers)) =>
            {
                let frame = match self.is_json {
                    true => SseEvent::json(&as_json(message)),
                    false => SseEvent::payload(&message.payload),
                };
                [Some(frame.with_id(&id)), None]
            }
            JournalEvent::Gap(JournalGap { offset, topic, publisher, messages, .. }) => {
                let amount =
                    messages.map_or_else(|| "an unknown number of".into(), |it| it.to_string());
                let from = publisher.map(|publisher| publisher.to_string());
                let details = json!({
                    "offset": offset,
                    "topic": topic.as_deref(),
                    "from": from,
                    "messages": messages,
                });
                let loss = self.is_json.then(|| SseEvent::of_kind("loss", &details.to_string()));
                [
                    Some(SseEvent::of_kind("missed", &format!("{amount} messages")).with_id(&id)),
                    loss,
                ]
            }
            _ => [None, None],
        }
    }
}

fn as_json(message: &JournalMessage) -> serde_json::Value {
    let metadata = json!({
        "offset": message.offset,
        "topic": &*message.topic,
        "from": message.publisher.to_string(),
        "time": PublishTime::at(message.published_ms),
        "headers": row_to_json(&message.headers),
    });
    with_payload(metadata, &message.payload)
}
