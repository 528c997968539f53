//! Delivers a member's own messages to those of its subscriptions that want them.
//!
//! The messages are read back from the packets that are held for others, after each turn that has
//! made any. So they come in order and once, with gaps where packets are no longer held.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::multicast::OwnReader;
use spinglass_core::{Node as CoreNode, Pattern, Rating, Start, TopicId};

use super::Reader;
use crate::pubsub::event::Event;
use crate::pubsub::options::takes;
use crate::pubsub::subscription::SharedQueue;

/// All subscriptions that want their own member's messages.
#[derive(Debug, Default)]
pub(crate) struct Echo {
    topics: BTreeMap<TopicId, Topic>,
    pub(super) patterns: Vec<(Pattern, Reader)>,
    /// The number of packets made before the last delivery.
    packets_delivered: u64,
}

/// A topic, and the subscriptions to it.
#[derive(Debug)]
struct Topic {
    /// How far the topic's two streams were read: the usual one, and the one for all subscribers.
    read: [OwnReader; 2],
    queues: Vec<SharedQueue>,
}

impl Topic {
    fn new(node: &CoreNode, topic: TopicId, start: Start) -> Self {
        let read = [topic.plain(), topic.for_all()].map(|name| node.own_reader(name, start));
        Self { read, queues: Vec::new() }
    }

    /// The events since the last read.
    fn read(&mut self, node: &CoreNode) -> Vec<Event> {
        let mut events = Vec::new();
        let mut emit = |event| events.extend(Event::of(event));
        self.read.iter_mut().for_each(|reader| node.read_own(reader, &mut emit));
        events
    }
}

impl Echo {
    /// Subscribes a reader to this member's messages on a topic from now on, or first the ones that
    /// are kept.
    pub(crate) fn add(&mut self, node: &CoreNode, topic: TopicId, reader: Reader) {
        let Reader { queue, start, .. } = reader;
        let mut begun = Topic::new(node, topic, start);
        // If the queue is closed, the next delivery removes it.
        let _ = queue.extend(begun.read(node).into_iter());
        let known = self.topics.entry(topic.plain()).or_insert(begun);
        if !known.queues.iter().any(|other| Arc::ptr_eq(other, &queue)) {
            known.queues.push(queue);
        }
    }

    /// Does the same for all topics that a pattern matches. `text` gives a topic's text if the
    /// member may subscribe to it.
    pub(crate) fn add_pattern(
        &mut self,
        node: &CoreNode,
        (pattern, reader): (Pattern, Reader),
        text: impl Fn(TopicId) -> Option<Arc<str>>,
    ) {
        for topic in node.own_topics().map(TopicId::plain).collect::<BTreeSet<_>>() {
            if text(topic).is_some_and(|text| pattern.matches(&text)) {
                self.add(node, topic, reader.clone());
            }
        }
        self.patterns.push((pattern, reader));
    }

    /// Called before this member publishes on a topic: gives it the readers of matching patterns.
    pub(crate) fn meet(
        &mut self,
        node: &CoreNode,
        topic: TopicId,
        text: impl Fn(TopicId) -> Option<Arc<str>>,
    ) {
        let topic = topic.plain();
        if self.patterns.is_empty() || node.has_published(topic) {
            return;
        }
        let Some(text) = text(topic) else { return };
        let matching = self.patterns.iter().filter(|(pattern, _)| pattern.matches(&text));
        let readers: Vec<Reader> = matching.map(|(_, reader)| reader.clone()).collect();
        readers.into_iter().for_each(|reader| self.add(node, topic, reader));
    }

    /// Delivers the messages sent since the last call. Readers without a share of their own get the
    /// one that `rating` gives. Returns whether there were any, and how many were dropped.
    pub(crate) fn hand_over(
        &mut self,
        node: &CoreNode,
        rating: impl Fn(TopicId) -> Rating,
    ) -> (bool, u64) {
        let packets = node.packets_published();
        if std::mem::replace(&mut self.packets_delivered, packets) == packets {
            return (false, 0);
        }
        let (mut delivered, mut dropped) = (false, 0);
        self.topics.retain(|id, topic| {
            let events = topic.read(node);
            if events.is_empty() {
                return true;
            }
            delivered = true;
            let rating = rating(*id);
            let is_taken = |event: &Event| match event {
                Event::Message(message) => takes(rating, &message.stream, message.first.0, 1),
                Event::Gap(gap) => takes(rating, &gap.stream, gap.from.0, gap.packets),
                _ => true,
            };
            topic.queues.retain(|queue| {
                let taken = events.iter().filter(|it| queue.rating().is_some() || is_taken(it));
                let lost = queue.extend(taken.cloned());
                dropped += lost.unwrap_or(0);
                lost.is_some()
            });
            !topic.queues.is_empty()
        });
        (delivered, dropped)
    }

    /// Removes the subscriptions that were dropped, also those to topics without messages.
    pub(crate) fn sweep(&mut self) {
        self.patterns.retain(|(_, reader)| !reader.queue.is_closed());
        self.topics.retain(|_, topic| {
            topic.queues.retain(|queue| !queue.is_closed());
            !topic.queues.is_empty()
        });
    }
}
