//! Counters of each topic, kept per stream and added up on demand.
//!
//! Invariant: the counters of ended streams cover at most [`TOPICS_MAX`] topics.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::id::TopicId;
use crate::interest::share::Rating;
use crate::multicast::Multicast;

/// Maximum number of topics for which the counters of ended streams are kept.
const TOPICS_MAX: usize = 1024;
const FORGOTTEN_AT_ONCE: usize = TOPICS_MAX / 8;

/// One member's traffic counters for a topic since it started. They only grow, unless the topic is
/// evicted because over a thousand others have ended streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct TopicTally {
    /// Whether this member subscribes to the topic, so that its messages are delivered to the
    /// application.
    pub subscribed: bool,
    /// The fraction of the topic's messages that is subscribed to; [`Rating::NONE`] if none are
    /// delivered.
    pub rating: Rating,
    /// The number of other members' streams currently tracked on the topic.
    pub streams: usize,
    /// The number of messages that this member published on the topic.
    pub messages_published: u64,
    /// Bytes of the messages published here.
    pub bytes_published: u64,
    /// Packets of others that were accepted, to deliver or to pass on.
    pub packets_received: u64,
    /// Bytes of the packets accepted from other members.
    pub bytes_received: u64,
    /// The number of the topic's messages delivered to this member's application.
    pub messages_delivered: u64,
    /// Bytes of the messages delivered here.
    pub bytes_delivered: u64,
    /// The number of packets that were never received and are no longer being repaired.
    pub packets_lost: u64,
}

impl Default for TopicTally {
    fn default() -> Self {
        Self {
            subscribed: false,
            rating: Rating::NONE,
            streams: 0,
            messages_published: 0,
            bytes_published: 0,
            packets_received: 0,
            bytes_received: 0,
            messages_delivered: 0,
            bytes_delivered: 0,
            packets_lost: 0,
        }
    }
}

impl TopicTally {
    pub(in crate::multicast) fn published(&mut self, bytes: usize) {
        self.messages_published += 1;
        self.bytes_published += bytes as u64;
    }

    pub(in crate::multicast) fn received(&mut self, packets: usize, bytes: usize) {
        self.packets_received += packets as u64;
        self.bytes_received += bytes as u64;
    }

    pub(in crate::multicast) fn delivered(&mut self, messages: usize, bytes: usize) {
        self.messages_delivered += messages as u64;
        self.bytes_delivered += bytes as u64;
    }

    fn add(&mut self, other: &Self) {
        self.messages_published += other.messages_published;
        self.bytes_published += other.bytes_published;
        self.packets_received += other.packets_received;
        self.bytes_received += other.bytes_received;
        self.messages_delivered += other.messages_delivered;
        self.bytes_delivered += other.bytes_delivered;
        self.packets_lost = self.packets_lost.saturating_add(other.packets_lost);
    }
}

/// The accumulated traffic counters of streams that have ended, by topic.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Past(BTreeMap<TopicId, TopicTally>);

impl Past {
    pub(in crate::multicast) fn add(&mut self, topic: TopicId, tally: &TopicTally) {
        let topic = topic.plain();
        if self.0.len() >= TOPICS_MAX && !self.0.contains_key(&topic) {
            // Some at once, so that the search is rare.
            let used = |tally: &TopicTally| tally.packets_received + tally.messages_published;
            let mut least: Vec<_> = self.0.iter().map(|(topic, it)| (used(it), *topic)).collect();
            least.select_nth_unstable(FORGOTTEN_AT_ONCE);
            for (_, topic) in least.into_iter().take(FORGOTTEN_AT_ONCE) {
                self.0.remove(&topic);
            }
        }
        self.0.entry(topic).or_default().add(tally);
    }
}

impl Multicast {
    pub(crate) fn count_lost(&mut self, topic: TopicId, packets_lost: u64) {
        self.past.add(topic, &TopicTally { packets_lost, ..TopicTally::default() });
    }

    /// Collects this member's traffic counters for each topic, by topic id.
    pub(crate) fn topics(&self) -> BTreeMap<TopicId, TopicTally> {
        let mut topics = self.past.0.clone();
        for stream in self.streams.all().filter(|stream| stream.id.sender != self.own) {
            let topic = topics.entry(stream.id.topic.plain()).or_default();
            topic.add(&stream.tally);
            topic.streams += 1;
        }
        for (topic, sender) in self.senders.iter() {
            topics.entry(topic.plain()).or_default().add(sender.tally());
        }
        for topic in self.subscriptions.topics().chain(self.topics_matched()) {
            let tally = topics.entry(topic).or_default();
            tally.rating = self.fraction(topic);
            tally.subscribed = tally.rating > Rating::NONE;
        }
        topics
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn traffic_counters_of_the_least_used_inactive_topics_are_evicted() {
        let mut past = Past::default();
        let topic = |at: usize| TopicId((at as u64).to_le_bytes());
        for at in 0..=TOPICS_MAX {
            let packets_received = if at == 7 { 1 } else { 5 };
            past.add(topic(at), &TopicTally { packets_received, ..TopicTally::default() });
        }
        assert_eq!(past.0.len(), TOPICS_MAX + 1 - FORGOTTEN_AT_ONCE);
        assert!(!past.0.contains_key(&topic(7)) && past.0.contains_key(&topic(TOPICS_MAX)));
    }
}
