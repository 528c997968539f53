//! A node's messages in causal order. Each names the messages that the node has read since its
//! last one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Buf as _, BufMut as _, Bytes};
use spinglass_core::table::Value;
use spinglass_core::{Draft, Message, TopicId};

use crate::delivery::counter_header::{count_of, with_count};
use crate::error::TryPublishError;

/// The name of the header that carries a causally ordered message's per-sender sequence number on
/// its topic.
const NUMBER: &str = "cause.number";
/// The name of the header that lists a message's causal dependencies, each as a sender's [`Tag`]
/// and a sequence number.
const AFTER: &str = "cause.after";
/// The name of the header that marks a message as carrying only causal dependencies, which did not
/// fit in the message that follows.
const ONLY: &str = "cause.only";
/// The encoded size of one causal dependency (sender and sequence number). A message lists at most
/// `CAUSES_MAX`.
const CAUSE_BYTES: usize = 16;
const CAUSES_MAX: usize = 48;

/// Publishes a message without waiting.
type Offer<'a> = dyn Fn(Draft) -> Result<(), TryPublishError> + 'a;

/// A compact id for one incarnation of a sender, derived from a prefix of its member id and unique
/// within a topic.
pub(crate) type Tag = u64;

/// A message's causal metadata: its sender, its per-sender sequence number, and the messages that
/// it depends on.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Cause {
    pub(crate) from: Tag,
    pub(crate) number: u64,
    pub(crate) after: Vec<(Tag, u64)>,
    /// Whether the message only carries causal dependencies, and is not delivered to the
    /// application.
    pub(crate) is_only: bool,
    /// Whether the message was published without causal headers, so that other messages cannot
    /// depend on it.
    pub(crate) is_plain: bool,
}

/// A node's state for publishing in causal order, by topic: its next sequence number and pending
/// dependencies.
#[derive(Debug, Default)]
pub struct Causes(Mutex<BTreeMap<TopicId, Arc<Sent>>>);

impl Causes {
    pub(crate) fn of(&self, topic: TopicId) -> Arc<Sent> {
        let mut topics = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(topics.entry(topic).or_default())
    }
}

#[derive(Debug, Default)]
pub(crate) struct Sent(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The sequence number of this node's next causally ordered message on the topic.
    next: u64,
    /// For each sender, the latest sequence number read since this node last published. These are
    /// the next message's dependencies.
    read: BTreeMap<Tag, u64>,
}

impl Sent {
    /// Records a delivered message as a causal dependency of the next message that this node
    /// publishes.
    pub(crate) fn read(&self, from: Tag, number: u64) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).read.insert(from, number);
    }

    /// Publishes a message that depends on all messages read so far. Dependencies that do not fit
    /// are sent first, in extra messages.
    pub(crate) fn publish(
        &self,
        offer: &Offer<'_>,
        message: &Draft,
    ) -> Result<(), TryPublishError> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        while state.read.len() > CAUSES_MAX {
            state.send(offer, with(Draft::default(), ONLY, Value::Bool(true)))?;
        }
        state.send(offer, message.clone())
    }
}

impl State {
    fn send(&mut self, offer: &Offer<'_>, message: Draft) -> Result<(), TryPublishError> {
        let causes: Vec<(Tag, u64)> =
            self.read.iter().take(CAUSES_MAX).map(|(from, number)| (*from, *number)).collect();
        let mut after = Vec::with_capacity(causes.len() * CAUSE_BYTES);
        for (from, number) in &causes {
            after.put_u64_le(*from);
            after.put_u64_le(*number);
        }
        let mut message = with_count(message, NUMBER, self.next);
        if !after.is_empty() {
            message = with(message, AFTER, Value::bytes(&after));
        }
        offer(message)?;
        self.next += 1;
        for (from, _) in &causes {
            self.read.remove(from);
        }
        Ok(())
    }
}

/// Adds a header to an outgoing message. The header name must be valid.
fn with(message: Draft, name: &str, value: Value) -> Draft {
    let without = message.clone();
    message.header(name, value).unwrap_or(without)
}

/// Parses a message's sequence number and causal dependencies from its headers; `None` if it has no
/// causal headers.
pub(crate) fn cause_of(message: &Message) -> Option<Cause> {
    let number = count_of(message, NUMBER)?;
    let after = match message.headers.get(AFTER) {
        Some(Value::Bytes(after)) => {
            after.as_chunks::<CAUSE_BYTES>().0.iter().map(|it| read_one(it)).collect()
        }
        _ => Vec::new(),
    };
    Some(Cause {
        from: tag_of(message),
        number,
        after,
        is_only: message.headers.get(ONLY).is_some(),
        is_plain: false,
    })
}

fn read_one(mut bytes: &[u8]) -> (Tag, u64) {
    (bytes.get_u64_le(), bytes.get_u64_le())
}

/// Derives the 64-bit tag that identifies a message's sender and incarnation in causal
/// dependencies.
pub(crate) fn tag_of(message: &Message) -> Tag {
    let stream = &message.stream;
    let mut name = Bytes::copy_from_slice(&stream.sender.0);
    name.get_u64_le() ^ stream.incarnation.0.rotate_left(32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_causal_dependency_list_is_split_across_messages() {
        let (sent, published) = (Sent::default(), Mutex::new(Vec::new()));
        for from in 0..100 {
            sent.read(from, from + 7);
        }
        let offer = |draft: Draft| {
            draft.check().unwrap();
            published.lock().unwrap().push(draft);
            Ok(())
        };
        let headers = with(Draft::from("yes"), "note", Value::text(&"x".repeat(190)));
        sent.publish(&offer, &headers).unwrap();
        let (mut named, mut last) = (Vec::new(), Cause { is_only: true, ..Cause::default() });
        for Draft { headers, payload } in published.into_inner().unwrap() {
            assert!(last.is_only, "the message itself comes last");
            let (stream, first) = Default::default();
            last =
                cause_of(&Message::new(stream, first, first, Draft { headers, payload })).unwrap();
            named.extend(last.after.clone());
        }
        assert!(!last.is_only);
        assert_eq!(named, (0..100).map(|from| (from, from + 7)).collect::<Vec<_>>());
        assert_eq!(last.number, 2);
    }
}
