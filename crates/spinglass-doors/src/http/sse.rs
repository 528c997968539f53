//! Server-sent events, in the format of the HTML standard (section 9.2.6).
//!
//! Clients drop an event without a `data` line, so an empty text gets an empty one.

use std::convert::Infallible;
use std::fmt::Write as _;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use futures_util::StreamExt as _;
use futures_util::stream::{self, Stream};
use tokio::time::timeout;

/// The time without an event after which a comment is sent. It keeps proxies from closing the
/// connection as dead: nginx waits 60 s.
const COMMENT_AFTER: Duration = Duration::from_secs(15);
const COMMENT: &[u8] = b":\n\n";

/// An event.
#[derive(Debug)]
pub(super) struct SseEvent(String);

impl SseEvent {
    /// A message, which pages receive by `onmessage`. It must not contain a carriage return:
    /// clients read that as the end of a line.
    pub(super) fn message(data: &str) -> Self {
        let mut text = String::with_capacity(data.len() + 16);
        for line in data.split('\n') {
            let _ = writeln!(text, "data: {line}");
        }
        Self(text)
    }

    /// An event of another type.
    pub(super) fn of_kind(kind: &'static str, data: &str) -> Self {
        Self(format!("event: {kind}\n{}", Self::message(data).0))
    }

    /// A block without data. Clients dispatch no event for it, but remember its id.
    pub(super) const fn empty() -> Self {
        Self(String::new())
    }

    /// Adds an id. The id is empty if it would contain a character that ends its line.
    pub(super) fn with_id(self, id: &str) -> Self {
        let id = if id.contains(['\n', '\r', '\0']) { "" } else { id };
        Self(format!("{}id: {id}\n", self.0))
    }
}

/// An answer that lasts as long as the stream of events.
pub(super) fn answer(events: impl Stream<Item = SseEvent> + Send + 'static) -> Response {
    let written = stream::unfold(events.boxed(), |mut events| async {
        let bytes = match timeout(COMMENT_AFTER, events.next()).await {
            Ok(Some(SseEvent(text))) => Bytes::from(text + "\n"),
            Ok(None) => return None,
            Err(_) => Bytes::from_static(COMMENT),
        };
        Some((Ok::<_, Infallible>(bytes), events))
    });
    let headers = [
        (header::CONTENT_TYPE, "text/event-stream"),
        (header::CACHE_CONTROL, "no-cache"),
        // Otherwise nginx collects events until its buffer is full.
        (header::HeaderName::from_static("x-accel-buffering"), "no"),
    ];
    (headers, Body::from_stream(written)).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_are_written_as_browsers_read_them() {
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
