//! Server-sent events, in the format of the HTML standard (section 9.2.6).
//!
//! Clients drop an event without a `data` line, so an empty text gets an empty one.

use std::convert::Infallible;
use std::fmt::Write as _;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use futures_util::stream::{self, Stream};
use futures_util::{FutureExt as _, StreamExt as _};
use serde_json::{Value as Json, json};
use spinglass_agent::budget::OverBudget;
use spinglass_agent::json::encode_between;
use tokio::time::timeout;

use crate::listener::UNSENT_BYTES_MAX;

pub(super) const MEDIA_TYPE: &str = "text/event-stream";
/// The time without an event after which a comment is sent. It keeps proxies from closing the
/// connection as dead: nginx waits 60 s.
const COMMENT_AFTER: Duration = Duration::from_secs(15);
const COMMENT: &[u8] = b":\n\n";

/// The size, in bytes, at which a response chunk is sent without batching further server-sent
/// events into it.
const CHUNK_BYTES: usize = UNSENT_BYTES_MAX;

/// An encoded server-sent event.
#[derive(Debug)]
pub(super) struct SseEvent(String);

impl SseEvent {
    /// Creates a server-sent event of the default type, which browsers pass to `onmessage`. `data`
    /// must not contain a carriage return, which clients read as a line end.
    pub(super) fn message(data: &str) -> Self {
        Self(String::new()).with_data(data)
    }

    /// Creates an event of the default type whose data is this value.
    pub(super) fn json(value: &Json) -> Self {
        Self(encode_between("data: ", value, "\n").expect("it is JSON already"))
    }

    fn with_data(mut self, data: &str) -> Self {
        self.reserve(data.len() + data.split('\n').count() * "data: ".len() + 1);
        for line in data.split('\n') {
            let _ = writeln!(self.0, "data: {line}");
        }
        self
    }

    /// Makes room for a field and the event's last line end, and no more. A long event that doubled
    /// its buffer would take twice the memory that the budget counts.
    fn reserve(&mut self, bytes: usize) {
        self.0.reserve_exact(bytes + 1);
    }

    /// Creates the event for a message's bytes: its text, or else an event `bytes` in hex.
    pub(super) fn payload(bytes: &[u8]) -> Self {
        match str::from_utf8(bytes) {
            // A carriage return would end the line in a stream of events.
            Ok(text) if !text.contains('\r') => Self::message(text),
            _ => Self::of_kind("bytes", &const_hex::encode(bytes)),
        }
    }

    /// Creates a server-sent event with the named event type `kind`.
    pub(super) fn of_kind(kind: &'static str, data: &str) -> Self {
        Self(format!("event: {kind}\n")).with_data(data)
    }

    /// The last event of a stream whose next one does not fit into the budget. The client has not
    /// seen that one's id, so it gets it when it resumes.
    pub(super) fn refusal(refusal: OverBudget) -> Self {
        Self::of_kind("error", &json!({ "detail": refusal.to_string() }).to_string())
    }

    /// Creates a server-sent event block without data. Clients dispatch no event for it, but
    /// remember its id.
    pub(super) const fn empty() -> Self {
        Self(String::new())
    }

    /// Sets the server-sent event's id. An id that contains a line break or NUL is sent as empty.
    pub(super) fn with_id(mut self, id: &str) -> Self {
        let id = if id.contains(['\n', '\r', '\0']) { "" } else { id };
        self.reserve("id: \n".len() + id.len());
        let _ = writeln!(self.0, "id: {id}");
        self
    }

    /// Encodes the event as a frame of its own.
    pub(super) fn into_frame(self) -> Bytes {
        (self.0 + "\n").into()
    }
}

/// Batches the event `first` and any further events that are immediately ready into one response
/// chunk.
fn with_ready_events(first: String, events: &mut (impl Stream<Item = SseEvent> + Unpin)) -> Bytes {
    let mut chunk = first + "\n";
    while chunk.len() < CHUNK_BYTES
        && let Some(Some(SseEvent(text))) = events.next().now_or_never()
    {
        if text.len() > CHUNK_BYTES {
            chunk.reserve_exact(text.len() + 1);
        }
        chunk.extend([&text, "\n"]);
    }
    chunk.into()
}

/// A response that stays open until the stream of events ends.
pub(super) fn answer(events: impl Stream<Item = SseEvent> + Send + 'static) -> Response {
    let written = stream::unfold(events.fuse().boxed(), |mut events| async {
        let bytes = match timeout(COMMENT_AFTER, events.next()).await {
            Ok(Some(SseEvent(text))) => with_ready_events(text, &mut events),
            Ok(None) => return None,
            Err(_) => Bytes::from_static(COMMENT),
        };
        Some((Ok::<_, Infallible>(bytes), events))
    });
    let headers = [
        (header::CONTENT_TYPE, MEDIA_TYPE),
        (header::CACHE_CONTROL, "no-cache"),
        // Otherwise nginx collects events until its buffer is full.
        (header::HeaderName::from_static("x-accel-buffering"), "no"),
    ];
    (headers, Body::from_stream(written)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn ready_server_sent_events_are_batched_into_chunks_of_bounded_size() {
        let text = "x".repeat(1024 - "data: \n\n".len());
        let events = stream::repeat_with(move || SseEvent::message(&text)).take(25);
        let body = answer(events.chain(stream::pending())).into_body().into_data_stream();
        let sizes: Vec<usize> = body.take(2).map(|chunk| chunk.unwrap().len()).collect().await;
        assert_eq!(sizes, [16 << 10, 9 << 10]);
    }

    #[test]
    fn server_sent_events_are_encoded_in_the_standard_event_stream_format() {
        for (event, written) in [
            (SseEvent::message(""), "data: \n"),
            (SseEvent::message("a"), "data: a\n"),
            (SseEvent::message("a\n\nb\n"), "data: a\ndata: \ndata: b\ndata: \n"),
            (SseEvent::of_kind("bytes", "00ff"), "event: bytes\ndata: 00ff\n"),
            (SseEvent::message("").with_id("grid/ny"), "data: \nid: grid/ny\n"),
            (SseEvent::message("a").with_id("x\ndata: b"), "data: a\nid: \n"),
        ] {
            assert_eq!(event.0, written);
        }
    }
}
