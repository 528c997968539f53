//! The topics with messages that wait to be sent, and whose turn it is.

use alloc::collections::BTreeSet;
use core::ops::Bound;

use super::{LEAF_HEADER_BYTES, proof_bytes};
use crate::id::TopicId;

#[derive(Debug, Default)]
pub(super) struct SendQueue {
    usual: Lane,
    /// Messages for all subscribers, which go first.
    urgent: Lane,
}

#[derive(Debug, Default)]
struct Lane {
    topics: BTreeSet<TopicId>,
    bytes: usize,
    /// The topic whose turn it was last.
    last: TopicId,
}

impl Lane {
    /// Each further topic needs a packet and a signature of its own, however short its messages.
    fn bytes(&self) -> usize {
        self.bytes + self.topics.len().saturating_sub(1) * (LEAF_HEADER_BYTES + proof_bytes(1))
    }
}

impl SendQueue {
    /// Notes that the bytes that wait on a topic have changed.
    pub(super) fn update(&mut self, topic: TopicId, before: usize, after: usize) {
        let lane = if topic.is_for_all() { &mut self.urgent } else { &mut self.usual };
        lane.bytes = lane.bytes + after - before;
        if after == 0 {
            lane.topics.remove(&topic);
        } else if before == 0 {
            lane.topics.insert(topic);
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.usual.bytes() + self.urgent.bytes()
    }

    pub(super) fn urgent_bytes(&self) -> usize {
        self.urgent.bytes()
    }

    pub(super) fn len(&self) -> usize {
        self.usual.topics.len() + self.urgent.topics.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(super) fn topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.urgent.topics.iter().chain(&self.usual.topics).copied()
    }

    /// The next topic of a lane. Topics take turns.
    pub(super) fn next_turn(&mut self, is_urgent: bool) -> Option<TopicId> {
        let lane = if is_urgent { &mut self.urgent } else { &mut self.usual };
        let mut later = lane.topics.range((Bound::Excluded(lane.last), Bound::Unbounded));
        lane.last = *later.next().or_else(|| lane.topics.first())?;
        Some(lane.last)
    }
}
