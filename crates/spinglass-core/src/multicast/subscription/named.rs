//! The subscriptions to topics by name, and the parts of the node that consume topics themselves.
//!
//! All topics here are plain: they stand for their urgent twins too.

use alloc::collections::BTreeMap;

use crate::config::Start;
use crate::id::TopicId;
use crate::interest::share::Rating;
use crate::multicast::receiving::delivery::InternalConsumer;

#[derive(Debug, Default)]
pub(in crate::multicast) struct Subscriptions {
    starts: BTreeMap<TopicId, Start>,
    /// The sampling fraction of each topic that this member does not receive in full.
    fractions: BTreeMap<TopicId, Rating>,
    consumers: BTreeMap<TopicId, InternalConsumer>,
}

impl Subscriptions {
    /// A further subscription to a topic never takes its buffered messages from an earlier one.
    pub(super) fn add(&mut self, topic: TopicId, start: Start) {
        let known = self.starts.entry(topic).or_default();
        if start == Start::Buffered {
            *known = start;
        }
    }

    pub(super) fn remove(&mut self, topic: TopicId) {
        self.starts.remove(&topic);
        self.fractions.remove(&topic);
    }

    pub(super) fn set_fraction(&mut self, topic: TopicId, fraction: Rating) {
        if fraction == Rating::NONE {
            // The next subscription sets its own start.
            self.starts.entry(topic).and_modify(|start| *start = Start::Live);
        }
        if fraction == Rating::ALL {
            self.fractions.remove(&topic);
        } else {
            self.fractions.insert(topic, fraction);
        }
    }

    /// The share of a topic that this member takes; none without a subscription.
    pub(super) fn fraction(&self, topic: TopicId) -> Rating {
        if !self.contains(topic) {
            return Rating::NONE;
        }
        self.fractions.get(&topic).copied().unwrap_or_default()
    }

    pub(super) fn start(&self, topic: TopicId) -> Option<Start> {
        self.starts.get(&topic).copied()
    }

    pub(in crate::multicast) fn contains(&self, topic: TopicId) -> bool {
        self.starts.contains_key(&topic)
    }

    pub(in crate::multicast) fn topics(&self) -> impl ExactSizeIterator<Item = TopicId> {
        self.starts.keys().copied()
    }

    /// Sends a topic's events to a part of the node instead of the application.
    pub(in crate::multicast) fn divert(&mut self, topic: TopicId, consumer: InternalConsumer) {
        self.consumers.insert(topic, consumer);
    }

    pub(in crate::multicast) fn internal_consumer(
        &self,
        topic: TopicId,
    ) -> Option<InternalConsumer> {
        self.consumers.get(&topic).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_start_with_buffered_messages_holds_until_nothing_is_taken() {
        let (mut subscriptions, topic) = (Subscriptions::default(), TopicId::default());
        subscriptions.add(topic, Start::Buffered);
        subscriptions.add(topic, Start::Live);
        assert_eq!(subscriptions.start(topic), Some(Start::Buffered));
        subscriptions.set_fraction(topic, Rating::NONE);
        assert_eq!(subscriptions.start(topic), Some(Start::Live));
    }
}
