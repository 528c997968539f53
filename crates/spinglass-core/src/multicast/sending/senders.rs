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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::multicast::subscription::start::SendLog;
    use crate::time::Instant;
    use crate::{Draft, StreamId};

    fn topic(number: u8) -> TopicId {
        TopicId([number; 8]).plain()
    }

    fn with_topics(numbers: impl IntoIterator<Item = u8>) -> Senders {
        let mut senders = Senders::default();
        for number in numbers {
            let stream = StreamId { topic: topic(number), ..StreamId::default() };
            senders.insert(Box::new(Sender::new(stream, 0, SendLog::default())));
        }
        senders
    }

    fn push(senders: &mut Senders, number: u8) {
        let draft = Draft::from(alloc::vec![0; 100]);
        senders.change(topic(number), |sender| sender.push(draft, Instant::START)).unwrap();
    }

    #[test]
    fn the_queue_lists_exactly_the_senders_with_waiting_messages() {
        let mut senders = with_topics([1, 2]);
        assert!(senders.queue().is_empty());
        push(&mut senders, 2);
        push(&mut senders, 2);
        assert!(senders.queue().topics().eq([topic(2)]));
        assert_eq!(senders.queue().bytes(), senders.get(topic(2)).unwrap().waiting());
        assert_eq!(senders.take_all().len(), 2);
        assert!(senders.is_empty() && senders.queue().is_empty());
    }

    #[test]
    fn a_sender_with_waiting_messages_is_not_removed() {
        let mut senders = with_topics([1, 2]);
        push(&mut senders, 2);
        assert!(senders.remove_idle(topic(1)).is_some());
        assert!(senders.remove_idle(topic(2)).is_none());
        assert_eq!([1, 2].map(|number| senders.contains(topic(number))), [false, true]);
    }

    #[test]
    fn only_settings_that_differ_from_the_defaults_are_kept() {
        let mut senders = Senders::default();
        senders.configure(topic(1), |settings| settings.stretch += 1);
        assert_eq!(senders.settings.len(), 1);
        senders.configure(topic(1), |settings| settings.stretch -= 1);
        assert!(senders.settings.is_empty());
    }

    #[test]
    fn the_latest_topics_are_bounded_and_listed_once() {
        let mut senders = with_topics(0..100);
        for number in (0..100).chain([90]) {
            senders.note_published(topic(number));
        }
        let latest = senders.latest().map(|sender| sender.stream().topic);
        assert!(latest.eq((0..100).rev().take(LATEST_TOPICS_MAX).map(topic)));
    }
}
