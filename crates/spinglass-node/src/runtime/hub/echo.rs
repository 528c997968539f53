//! Delivers a member's own messages to those of its subscriptions that want them.
//!
//! The messages are read back from the packets that are held for others, after each turn that has
//! made any. So they come in order and once, with gaps where packets are no longer held.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use spinglass_core::multicast::OwnReader;
use spinglass_core::{Node as CoreNode, Pattern, Rating, Start, TopicId};

use super::Reader;
use crate::delivery::event::Event;
use crate::delivery::names::{Name, Names};
use crate::delivery::options::takes;
use crate::delivery::subscription::SharedQueue;

/// Delivers the messages that this member publishes to the local subscriptions that ask for them.
#[derive(Debug, Default)]
pub(crate) struct Echo {
    names: Names,
    /// The topics on which this member's own messages are delivered locally: those subscribed to by
    /// name, and those being sent on that match a wildcard subscription.
    topics: BTreeMap<TopicId, Topic>,
    /// The topics on which this member has queued messages, or has sent messages since it last
    /// delivered its own messages locally.
    sending: BTreeSet<TopicId>,
    pub(super) patterns: Vec<(Pattern, Reader)>,
    /// This member's count of published packets at the last local delivery, to detect new ones.
    packets_delivered: u64,
}

/// A topic's state for delivering this member's own messages to its local subscriptions.
#[derive(Debug)]
struct Topic {
    /// The read positions in the topic's two outgoing streams: the normal one, and the one that
    /// bypasses subscribers' sampling.
    read: [OwnReader; 2],
    queues: Vec<SharedQueue>,
    /// Whether the topic has ever been subscribed to by its exact name, rather than only by a
    /// wildcard pattern.
    is_named: bool,
    /// The topic name, if a wildcard pattern has matched it.
    name: Option<Name>,
}

impl Topic {
    fn new(node: &CoreNode, topic: TopicId, start: Start) -> Self {
        let read = [topic.plain(), topic.for_all()].map(|name| node.own_reader(name, start));
        Self { read, queues: Vec::new(), is_named: false, name: None }
    }

    fn add(&mut self, queue: &SharedQueue) {
        if !self.queues.iter().any(|other| Arc::ptr_eq(other, queue)) {
            self.queues.push(Arc::clone(queue));
        }
    }

    /// Returns the messages and gaps in this member's own streams on the topic since the last read.
    fn read(&mut self, node: &CoreNode) -> Vec<Event> {
        let mut events = Vec::new();
        let mut emit = |event| events.extend(Event::of(event));
        for reader in &mut self.read {
            node.read_own(reader, &mut emit);
        }
        events
    }
}

impl Echo {
    pub(crate) fn new(names: Names) -> Self {
        Self { names, ..Self::default() }
    }

    /// Subscribes a reader to this member's own messages on a topic, beginning with the retained
    /// ones if the reader asks for them.
    pub(crate) fn add(&mut self, node: &CoreNode, topic: TopicId, reader: &Reader) {
        let mut begun = Topic::new(node, topic, reader.start);
        // If the queue is closed, the next delivery removes it.
        let _ = reader.queue.extend(begun.read(node).into_iter());
        let known = self.topics.entry(topic.plain()).or_insert(begun);
        known.add(&reader.queue);
        known.is_named = true;
        if node.is_sending(topic) {
            self.sending.insert(topic.plain());
        }
    }

    /// Subscribes a reader to this member's own messages on all topics that a pattern matches.
    /// `allows` says whether the member may subscribe to a topic.
    pub(crate) fn add_pattern(
        &mut self,
        node: &CoreNode,
        pattern: Pattern,
        reader: Reader,
        allows: impl Fn(&str) -> bool,
    ) {
        for topic in node.sent_topics().map(TopicId::plain).collect::<BTreeSet<_>>() {
            if let Some(text) =
                node.topic_text(topic).filter(|it| pattern.matches(it) && allows(it))
            {
                let (events, name) = (
                    Topic::new(node, topic, reader.start).read(node),
                    self.names.known(topic, text),
                );
                let _ = reader.queue.extend_named(events.into_iter(), Some(&name));
                if node.is_sending(topic) {
                    self.sending.insert(topic);
                }
            }
        }
        self.patterns.push((pattern, reader));
        for topic in self.sending.clone() {
            self.match_patterns(node, topic, &allows);
        }
    }

    /// Marks a topic for local delivery and attaches matching pattern subscriptions. Call it before
    /// this member publishes on the topic.
    pub(crate) fn meet(&mut self, node: &CoreNode, topic: TopicId, allows: impl Fn(&str) -> bool) {
        let topic = topic.plain();
        let may_be_read = !self.patterns.is_empty() || self.topics.contains_key(&topic);
        if may_be_read && self.sending.insert(topic) {
            self.match_patterns(node, topic, allows);
        }
    }

    /// Attaches to a topic the subscriptions whose wildcard patterns match its name.
    fn match_patterns(&mut self, node: &CoreNode, id: TopicId, allows: impl Fn(&str) -> bool) {
        let Some(text) = node.topic_text(id) else { return };
        for (_, reader) in self.patterns.iter().filter(|(it, _)| it.matches(text) && allows(text)) {
            let topic = self.topics.entry(id).or_insert_with(|| Topic::new(node, id, Start::Live));
            topic.name.get_or_insert_with(|| self.names.known(id, text));
            topic.add(&reader.queue);
        }
    }

    /// Delivers this member's newly sent messages to its local subscribers. `share` gives each
    /// topic's default sampling rate. Returns whether there were any messages, and how many were
    /// dropped.
    pub(crate) fn hand_over(
        &mut self,
        node: &CoreNode,
        share: impl Fn(TopicId) -> Rating,
    ) -> (bool, u64) {
        let packets = node.packets_published();
        if std::mem::replace(&mut self.packets_delivered, packets) == packets {
            return (false, 0);
        }
        let (mut delivered, mut dropped) = (false, 0);
        self.sending.retain(|id| {
            let is_sending = node.is_sending(*id);
            let Some(topic) = self.topics.get_mut(id) else { return is_sending };
            let events = topic.read(node);
            delivered |= !events.is_empty();
            let share = share(*id);
            let is_taken = |event: &Event| match event {
                Event::Message(message) => takes(share, &message.stream, message.first.0, 1),
                Event::Gap(gap) => takes(share, &gap.stream, gap.from.0, gap.packets),
                _ => true,
            };
            topic.queues.retain(|queue| {
                let visible: Vec<&Event> = events.iter().filter(|it| !queue.hides(it)).collect();
                let taken =
                    visible.into_iter().filter(|it| queue.share().is_some() || is_taken(it));
                let lost = queue.extend_named(taken.cloned(), topic.name.as_ref());
                dropped += lost.unwrap_or(0);
                lost.is_some()
            });
            if topic.queues.is_empty() || !topic.is_named && !is_sending {
                self.topics.remove(id);
            }
            is_sending
        });
        (delivered, dropped)
    }

    /// Removes the subscriptions whose handles were dropped, including those on idle topics.
    pub(crate) fn sweep(&mut self) {
        self.patterns.retain(|(_, reader)| !reader.queue.is_closed());
        self.topics.retain(|id, topic| {
            topic.queues.retain(|queue| !queue.is_closed());
            if !self.sending.contains(id) {
                // The next message finds the patterns again.
                let is_pattern =
                    |queue| self.patterns.iter().any(|it| Arc::ptr_eq(&it.1.queue, &queue));
                topic.queues.retain(|queue| !is_pattern(Arc::clone(queue)));
            }
            !topic.queues.is_empty()
        });
    }
}
