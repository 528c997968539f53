//! This member's sending state of each topic.
//!
//! Invariant: the send queue lists exactly the senders with waiting messages, with their bytes.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use super::send_queue::SendQueue;
use super::sender::{Sender, Settings};
use crate::id::TopicId;

/// Number of recently published topics remembered, for sampling the receivers that flow control
/// polls.
const LATEST_TOPICS_MAX: usize = 64;

#[derive(Debug, Default)]
pub(in crate::multicast) struct Senders {
    /// Each topic on which this member has a stream or waiting messages.
    by_topic: BTreeMap<TopicId, Box<Sender>>,
    /// The settings of topics that differ from the defaults. They outlive a topic's sender.
    settings: BTreeMap<TopicId, Settings>,
    /// The last few topics on which this member published packets.
    latest: VecDeque<TopicId>,
    queue: SendQueue,
}

impl Senders {
    pub(in crate::multicast) fn get(&self, topic: TopicId) -> Option<&Sender> {
        self.by_topic.get(&topic).map(Box::as_ref)
    }

    pub(in crate::multicast) fn contains(&self, topic: TopicId) -> bool {
        self.by_topic.contains_key(&topic)
    }

    pub(in crate::multicast) fn is_empty(&self) -> bool {
        self.by_topic.is_empty()
    }

    pub(in crate::multicast) fn iter(&self) -> impl Iterator<Item = (TopicId, &Sender)> {
        self.by_topic.iter().map(|(topic, sender)| (*topic, sender.as_ref()))
    }

    /// The senders that have published packets last.
    pub(in crate::multicast) fn latest(&self) -> impl Iterator<Item = &Sender> + Clone {
        self.latest.iter().filter_map(|topic| self.get(*topic))
    }

    /// The topic that has joined those last.
    pub(in crate::multicast) fn last_topic(&self) -> Option<TopicId> {
        self.latest.front().copied()
    }

    pub(in crate::multicast) const fn queue(&self) -> &SendQueue {
        &self.queue
    }

    /// Adds a sender without waiting messages, and gives it its topic's settings.
    pub(super) fn insert(&mut self, mut sender: Box<Sender>) {
        let topic = sender.stream().topic;
        sender.configure(self.settings.get(&topic).copied().unwrap_or_default());
        self.by_topic.insert(topic, sender);
    }

    /// Changes a topic's sender, if it has one. No other way may change its waiting messages.
    pub(super) fn change<T>(
        &mut self,
        topic: TopicId,
        change: impl FnOnce(&mut Sender) -> T,
    ) -> Option<T> {
        let sender = self.by_topic.get_mut(&topic)?;
        let before = sender.waiting();
        let result = change(sender);
        self.queue.update(topic, before, sender.waiting());
        Some(result)
    }

    pub(in crate::multicast) fn configure(
        &mut self,
        topic: TopicId,
        change: impl FnOnce(&mut Settings),
    ) {
        let mut settings = self.settings.remove(&topic).unwrap_or_default();
        change(&mut settings);
        if let Some(sender) = self.by_topic.get_mut(&topic) {
            sender.configure(settings);
        }
        if settings != Settings::default() {
            self.settings.insert(topic, settings);
        }
    }

    /// Removes a topic's sender, unless messages wait in it.
    pub(super) fn remove_idle(&mut self, topic: TopicId) -> Option<Box<Sender>> {
        self.get(topic).filter(|sender| sender.waiting() == 0)?;
        self.by_topic.remove(&topic)
    }

    /// Removes all senders, with their waiting messages.
    pub(super) fn take_all(&mut self) -> BTreeMap<TopicId, Box<Sender>> {
        self.queue = SendQueue::default();
        core::mem::take(&mut self.by_topic)
    }

    pub(super) fn note_published(&mut self, topic: TopicId) {
        if !self.latest.contains(&topic) {
            self.latest.truncate(LATEST_TOPICS_MAX - 1);
            self.latest.push_front(topic);
        }
    }

    /// Prolongs the start of the streams that have published last, or will next.
    pub(in crate::multicast) fn prolong_starts(&mut self, round: u32) {
        for topic in self.latest.iter().copied().chain(self.queue.topics().next()) {
            if let Some(sender) = self.by_topic.get_mut(&topic) {
                sender.prolong_start(round);
            }
        }
    }

    pub(super) fn set_stalled(&mut self, stalled: Vec<(TopicId, usize)>) {
        self.queue.set_stalled(stalled);
    }

    /// Picks the next urgent or normal topic to send on, in round-robin order.
    pub(super) fn next_turn(&mut self, is_urgent: bool) -> Option<TopicId> {
        self.queue.next_turn(is_urgent)
    }
}
