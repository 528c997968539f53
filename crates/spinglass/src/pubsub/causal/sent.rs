//! A node's messages in causal order. Each names the messages that the node has read since its
//! last one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Buf as _, BufMut as _, Bytes};
use spinglass_core::table::Value;
use spinglass_core::{Draft, Message, TopicId};

use crate::error::TryPublishError;
use crate::pubsub::counter_header::{count_of, with_count};
use crate::pubsub::group::Group;

/// The header with a message's number among those of its sender on the topic.
const NUMBER: &str = "cause.number";
/// The header with the messages that it comes after: for each sender a [`Tag`] and a number.
const AFTER: &str = "cause.after";
/// The header of a message that only names others, for one that has no space for all.
const ONLY: &str = "cause.only";
/// Bytes for a sender and a number, and how many of them a message has.
const CAUSE_BYTES: usize = 16;
const CAUSES_MAX: usize = 48;

/// One incarnation of a sender: a prefix of its id that is unique within a topic.
pub(super) type Tag = u64;

/// A message's sequence number among those of its sender, and the messages that it comes after.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Cause {
    pub(super) from: Tag,
    pub(super) number: u64,
    pub(super) after: Vec<(Tag, u64)>,
    /// Whether the message has no content of its own.
    pub(super) is_only: bool,
    /// Whether the message was published without a number, so that others can't name it.
    pub(super) is_plain: bool,
}

/// A node's messages in causal order on each topic.
#[derive(Debug, Default)]
pub(crate) struct Causes(Mutex<BTreeMap<TopicId, Arc<Sent>>>);

impl Causes {
    pub(super) fn of(&self, topic: TopicId) -> Arc<Sent> {
        let mut topics = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(topics.entry(topic).or_default())
    }
}

#[derive(Debug, Default)]
pub(super) struct Sent(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The number of the next message.
    next: u64,
    /// The last message of each sender that was read here since this node's last one.
    read: BTreeMap<Tag, u64>,
}

impl Sent {
    /// Notes that a message was read.
    pub(super) fn read(&self, from: Tag, number: u64) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).read.insert(from, number);
    }

    /// Publishes a message behind all that were read.
    pub(super) fn publish(&self, group: &Group, message: &Draft) -> Result<(), TryPublishError> {
        let mut state = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        while state.read.len() > CAUSES_MAX {
            state.send(group, with(Draft::default(), ONLY, Value::Bool(true)))?;
        }
        state.send(group, message.clone())
    }
}

impl State {
    fn send(&mut self, group: &Group, message: Draft) -> Result<(), TryPublishError> {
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
        group.try_publish(message)?;
        self.next += 1;
        for (from, _) in &causes {
            self.read.remove(from);
        }
        Ok(())
    }
}

/// Adds a header, whose name must be a valid one.
fn with(message: Draft, name: &str, value: Value) -> Draft {
    let without = message.clone();
    message.header(name, value).unwrap_or(without)
}

/// A message's cause. `None`: it was published without one.
pub(super) fn cause_of(message: &Message) -> Option<Cause> {
    let number = count_of(message, NUMBER)?;
    let after = match message.headers.get(AFTER) {
        Some(Value::Bytes(after)) => after.chunks_exact(CAUSE_BYTES).map(read_one).collect(),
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

/// The sender of a message.
pub(super) fn tag_of(message: &Message) -> Tag {
    let stream = &message.stream;
    let mut name = Bytes::copy_from_slice(&stream.sender.0);
    name.get_u64_le() ^ stream.incarnation.0.rotate_left(32)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Event, Node, Wanted};

    #[tokio::test]
    async fn a_long_dependency_list_is_split_across_messages() {
        let node = Node::builder().start().await.unwrap();
        let group = node.group("chat");
        let mut incoming = group.subscribe_to(Wanted::live().with_own());
        let sent = Causes::default().of(group.topic());
        (0..100).for_each(|from| sent.read(from, from + 7));
        let headers = with(Draft::from("yes"), "note", Value::text(&"x".repeat(190)));
        sent.publish(&group, &headers).unwrap();
        let (mut named, mut last) = (Vec::new(), Cause { is_only: true, ..Cause::default() });
        while last.is_only {
            let Some(Event::Message(message)) = incoming.next().await else { continue };
            last = cause_of(&message).unwrap();
            named.extend(last.after.clone());
        }
        assert_eq!(named, (0..100).map(|from| (from, from + 7)).collect::<Vec<_>>());
        assert_eq!(last.number, 2);
    }
}
