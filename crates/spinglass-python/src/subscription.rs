//! A subscription, read as messages alone or with all other events.

use std::pin::pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};

use pyo3::prelude::*;
use spinglass::{DownReason, Event, Node, Offence, PATTERNS_MAX, StreamId};

use crate::call::Call;
use crate::error::{Error, Failure, Result};
use crate::node::{MemberFields, member_fields};
use crate::runtime::Runtime;
use crate::stream::SharedSource;
use crate::value::{Fields, Payload};

/// A message as passed to Python: payload, headers, topic, sender, and the number of messages lost
/// since the previous one.
type MessageFields = (Payload, Fields, String, String, u64, Option<f64>);

/// The name of an event's class in `_records.py`, and its fields.
#[derive(IntoPyObject)]
enum EventFields {
    Message(&'static str, MessageFields),
    Loss(&'static str, (String, String, u64, Option<u64>, Option<String>)),
    Lagged(&'static str, (String, String, u64, u64)),
    Member(&'static str, MemberFields),
    Notice(&'static str, (String, String)),
}

struct Reader {
    events: spinglass::Subscription,
    node: Weak<Node>,
    /// The topic, unless the subscription is for a pattern.
    topic: Option<String>,
    /// The number of messages lost since the last one. A gap of unknown size counts its packets.
    missed: u64,
    /// The cached topic and sender names of the last stream read, which the next message is likely
    /// to share.
    last: Option<(StreamId, (String, String))>,
}

impl Reader {
    /// Returns the topic name and sender id of a message stream as strings, caching the last
    /// result.
    fn names(&mut self, stream: StreamId) -> (String, String) {
        self.last.take_if(|(last, _)| *last != stream);
        let (_, names) = self.last.get_or_insert_with(|| {
            let id = stream.topic.plain();
            let matched = || Some(self.node.upgrade()?.topic_text(id)?.to_string());
            let topic = self.topic.clone().or_else(matched).unwrap_or_else(|| id.to_string());
            (stream, (topic, stream.sender.to_string()))
        });
        names.clone()
    }

    async fn message(&mut self) -> Result<MessageFields> {
        loop {
            if let EventFields::Message(_, message) = self.event().await? {
                return Ok(message);
            }
        }
    }

    async fn event(&mut self) -> Result<EventFields> {
        let Some(event) = self.events.next().await else {
            return Err(Failure::new::<Error>(format!(
                "the subscription has ended: the node has {PATTERNS_MAX} other patterns, the \
                 rules now deny the topic, or the node has failed"
            )));
        };
        Ok(match event {
            Event::Message(message) => {
                let (topic, sender) = self.names(message.stream);
                let time = message.published_ms().map(|unix_ms| unix_ms as f64 / 1000.0);
                let (payload, headers) = (Payload(message.payload), Fields(message.headers));
                let missed = std::mem::take(&mut self.missed);
                EventFields::Message("Message", (payload, headers, topic, sender, missed, time))
            }
            Event::Gap(gap) => {
                let loss = self.node.upgrade().and_then(|node| node.loss(&event));
                let (messages, name) =
                    loss.map(|it| (it.messages, it.publisher_name)).unwrap_or_default();
                self.missed = self.missed.saturating_add(messages.unwrap_or(gap.packets));
                let (topic, sender) = self.names(gap.stream);
                EventFields::Loss("Loss", (topic, sender, gap.packets, messages, name))
            }
            Event::Lagged(lagged) => {
                let (messages, packets) = (lagged.messages, lagged.gap_packets);
                self.missed = self.missed.saturating_add(messages).saturating_add(packets);
                let (topic, sender) = self.names(lagged.stream);
                EventFields::Lagged("Lagged", (topic, sender, messages, packets))
            }
            Event::MemberUp(member) => EventFields::Member("MemberUp", member_fields(member)),
            Event::MemberDown { id, reason, .. } => {
                let reason = match reason {
                    DownReason::Left => "left",
                    DownReason::Silent => "silent",
                    DownReason::Restarted => "restarted",
                };
                EventFields::Notice("MemberDown", (id.to_string(), reason.into()))
            }
            Event::Quarantined { id, offence } => {
                let offence = match offence {
                    Offence::TwoPackets => "two_packets",
                    Offence::TwoRows => "two_rows",
                };
                EventFields::Notice("Quarantined", (id.to_string(), offence.into()))
            }
            Event::FalseSummary { zone, issuer } => {
                EventFields::Notice("FalseSummary", (zone, issuer.to_string()))
            }
            other => return Err(Failure::new::<Error>(format!("an unknown event: {other:?}"))),
        })
    }
}

#[pyclass(frozen, module = "spinglass._native")]
pub(crate) struct Subscription(SharedSource<Reader>);

impl Subscription {
    pub(crate) fn new(
        runtime: &Arc<Runtime>,
        events: spinglass::Subscription,
        node: Weak<Node>,
        topic: Option<String>,
    ) -> Self {
        Self(SharedSource::new(runtime, Reader { events, node, topic, missed: 0, last: None }))
    }
}

#[pymethods]
impl Subscription {
    /// Returns a message that has already arrived, if any, without waiting. This is much cheaper
    /// than creating a `Call`.
    fn try_message(&self) -> Result<Option<MessageFields>> {
        let mut context = Context::from_waker(Waker::noop());
        let message = self.0.try_read(|reader| match pin!(reader.message()).poll(&mut context) {
            Poll::Ready(message) => Some(message),
            Poll::Pending => None,
        });
        message?.transpose()
    }

    fn message(&self) -> Result<Call> {
        self.0.read(|mut reader| async move { reader.message().await })
    }

    fn event(&self) -> Result<Call> {
        self.0.read(|mut reader| async move { reader.event().await })
    }

    fn close(&self) {
        self.0.close();
    }
}
