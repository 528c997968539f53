//! The topics with messages that wait to be sent, and whose turn it is.
//!
//! Topics share one limit on the bytes that wait. A topic that full paths hold back is *stalled*,
//! and has that limit to itself, so that its backlog keeps no other topic's messages out.

use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::ops::Bound;

use crate::id::TopicId;
use crate::multicast::{LEAF_HEADER_BYTES, proof_bytes};

#[derive(Debug, Default)]
pub(in crate::multicast) struct SendQueue {
    usual: Lane,
    /// The topics with queued urgent messages, which bypass sampling and are sent first.
    urgent: Lane,
    /// The topics that backpressure blocks. Boxed, since most members never have any.
    stalled: Option<Box<Stalled>>,
}

/// The topics that backpressure blocks, each with its queued bytes.
#[derive(Debug)]
struct Stalled(Vec<(TopicId, usize)>);

#[derive(Debug, Default)]
struct Lane {
    topics: BTreeSet<TopicId>,
    bytes: usize,
    /// The topic that was last served in the round-robin order.
    last: TopicId,
}

impl Lane {
    fn bytes(&self) -> usize {
        cost(self.topics.len(), self.bytes)
    }
}

/// The queued `bytes` plus overhead: each topic after the first needs its own packet header and
/// signature, however short its messages.
const fn cost(topics: usize, bytes: usize) -> usize {
    bytes + topics.saturating_sub(1) * (LEAF_HEADER_BYTES + proof_bytes(1))
}

impl SendQueue {
    /// Notes that the bytes that wait on a topic have changed.
    pub(in crate::multicast) fn update(&mut self, topic: TopicId, before: usize, after: usize) {
        let lane = if topic.is_for_all() { &mut self.urgent } else { &mut self.usual };
        lane.bytes = lane.bytes + after - before;
        if after == 0 {
            lane.topics.remove(&topic);
        } else if before == 0 {
            lane.topics.insert(topic);
        }
        let Some(Stalled(all)) = self.stalled.as_deref_mut() else { return };
        all.retain_mut(|(stalled, bytes)| {
            *bytes = if *stalled == topic { after } else { *bytes };
            *bytes > 0
        });
    }

    pub(in crate::multicast) fn set_stalled(&mut self, stalled: Vec<(TopicId, usize)>) {
        self.stalled = (!stalled.is_empty()).then(|| Box::new(Stalled(stalled)));
    }

    fn stalled(&self) -> impl Iterator<Item = &(TopicId, usize)> {
        self.stalled.iter().flat_map(|stalled| &stalled.0)
    }

    /// The bytes that wait on a topic, if it is stalled.
    pub(in crate::multicast) fn stalled_bytes(&self, topic: TopicId) -> Option<usize> {
        self.stalled().find(|(stalled, _)| *stalled == topic).map(|(_, bytes)| *bytes)
    }

    /// The queued bytes of the urgent or the normal topics, except those that backpressure blocks.
    pub(in crate::multicast) fn shared_bytes(&self, is_urgent: bool) -> usize {
        let lane = if is_urgent { &self.urgent } else { &self.usual };
        let stalled = self.stalled().filter(|(topic, _)| topic.is_for_all() == is_urgent);
        let (topics, bytes) = stalled.fold((0, 0), |sum, (_, bytes)| (sum.0 + 1, sum.1 + bytes));
        cost(lane.topics.len() - topics, lane.bytes - bytes)
    }

    pub(in crate::multicast) fn bytes(&self) -> usize {
        self.usual.bytes() + self.urgent.bytes()
    }

    pub(in crate::multicast) fn urgent_bytes(&self) -> usize {
        self.urgent.bytes()
    }

    pub(in crate::multicast) fn len(&self) -> usize {
        self.usual.topics.len() + self.urgent.topics.len()
    }

    pub(in crate::multicast) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(in crate::multicast) fn topics(&self) -> impl Iterator<Item = TopicId> + '_ {
        self.urgent.topics.iter().chain(&self.usual.topics).copied()
    }

    /// Picks the next urgent or normal topic to send on, in round-robin order.
    pub(in crate::multicast) fn next_turn(&mut self, is_urgent: bool) -> Option<TopicId> {
        let lane = if is_urgent { &mut self.urgent } else { &mut self.usual };
        let mut later = lane.topics.range((Bound::Excluded(lane.last), Bound::Unbounded));
        lane.last = *later.next().or_else(|| lane.topics.first())?;
        Some(lane.last)
    }
}
