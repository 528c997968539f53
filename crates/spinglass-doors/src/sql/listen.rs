//! `LISTEN`: PostgreSQL's channels are topics.

use bytes::Bytes;
use spinglass::{Event, Pattern, StreamId, Wanted};
use spinglass_agent::Agent;
use spinglass_agent::topics::Subscriber;
use tokio::sync::mpsc;
use tokio::task::AbortHandle;

use super::error::PgError;

/// Maximum number of topics that a session listens to.
pub(super) const TOPICS_MAX: usize = 64;
/// Maximum number of notifications that wait for a client. More wait in the subscription's own
/// queue, which counts their bytes, and then in their publishers' histories.
pub(super) const WAITING_MAX: usize = 2;

/// An asynchronous notification for a client that has run `LISTEN`.
#[derive(Debug)]
pub(super) enum Notice {
    /// A message published on a topic that the client listens to.
    Message { topic: String, payload: Bytes },
    /// Messages of a topic that were lost, or that the client was too slow to read.
    Missed { topic: String, what: String, publisher: String },
}

/// The sending end of a session's queue of `LISTEN` notifications.
pub(super) type Mailbox = mpsc::Sender<Notice>;

/// The subscription to a topic or topic pattern that backs one `LISTEN`.
pub(super) struct Listener {
    subscription: Subscriber,
    /// The topic, or the pattern of topics.
    filter: String,
}

impl Listener {
    pub(super) fn new(agent: &Agent, filter: &str, wanted: Wanted) -> Result<Self, PgError> {
        Ok(Self { subscription: agent.subscribe(filter, wanted)?, filter: filter.into() })
    }

    /// Spawns a task that forwards the subscription's messages to the SQL session's notification
    /// queue, until it is aborted or the client disconnects.
    pub(super) fn forward(mut self, mailbox: Mailbox) -> AbortHandle {
        let task = tokio::spawn(async move {
            while let Some(event) = self.subscription.next().await {
                let Some(notice) = self.of_event(&event) else { continue };
                if mailbox.send(notice).await.is_err() {
                    return;
                }
            }
        });
        task.abort_handle()
    }

    /// The topic name to report for messages of `stream`: the concrete topic if the filter has
    /// wildcards, else the filter itself.
    fn topic_of(&self, stream: &StreamId) -> String {
        let topic =
            Pattern::has_wildcards(&self.filter).then(|| self.subscription.topic_of(stream));
        topic.flatten().unwrap_or_else(|| self.filter.clone())
    }

    fn of_event(&self, event: &Event) -> Option<Notice> {
        if let Event::Message(message) = event {
            let topic = self.topic_of(&message.stream);
            return Some(Notice::Message { topic, payload: message.payload.clone() });
        }
        let loss = self.subscription.loss(event)?;
        Some(Notice::Missed {
            topic: loss.topic.as_deref().unwrap_or(&self.filter).into(),
            what: loss.to_string(),
            publisher: loss.publisher_name.unwrap_or_else(|| loss.publisher.to_string()),
        })
    }
}

/// A payload as text. Bytes that are not UTF-8 are written in PostgreSQL's format for bytes.
pub(super) fn text(payload: &Bytes) -> String {
    match std::str::from_utf8(payload) {
        Ok(text) if !text.contains('\0') => text.to_owned(),
        _ => {
            format!("\\x{}", const_hex::encode(payload))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn binary_notification_payloads_are_hex_encoded() {
        assert_eq!(text(&Bytes::from_static("é".as_bytes())), "é");
        assert_eq!(text(&Bytes::from_static(b"a\0")), "\\x6100");
        assert_eq!(text(&Bytes::from_static(&[0xff])), "\\xff");
    }
}
