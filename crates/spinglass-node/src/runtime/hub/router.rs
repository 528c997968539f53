//! Keeps the core's subscriptions in step with the hub's. It does no I/O, so the event loop and the
//! simulation share it.

use std::sync::Arc;

use spinglass_core::{Driver, Host, Now, Pattern, Rating, Start, TopicId};

use super::{Hub, Reader};
use crate::delivery::event::Event;
use crate::delivery::subscription::SharedQueue;

/// Borrows a member's protocol core and I/O host to keep the core's subscriptions in step with the
/// application's.
pub(crate) struct Router<'a, H> {
    pub(crate) driver: &'a mut Driver,
    pub(crate) host: &'a mut H,
    pub(crate) now: Now,
}

impl<H: Host + AsMut<Hub>> Router<'_, H> {
    pub(crate) fn subscribe(&mut self, topic: TopicId, start: Start, queue: SharedQueue) {
        // Earlier events must not reach the new reader ahead of its replay.
        self.flush();
        self.host.as_mut().attach(&queue);
        let reader = Reader { queue: Arc::clone(&queue), start, wants_member_events: true };
        if self.driver.subscribe(self.now, topic, Start::Live).is_err() {
            return queue.close();
        }
        let hub = self.host.as_mut();
        if queue.wants_own() {
            hub.own.add(self.driver.node(), topic, &reader);
        }
        self.driver.rate(self.now, topic, hub.share_with(topic, &reader));
        if start == Start::Live {
            return hub.add(topic, reader);
        }
        self.flush();
        self.host.as_mut().add(topic, reader);
        // The rules have allowed it above.
        let _ = self.driver.subscribe(self.now, topic, Start::Buffered);
        self.flush_replays(queue);
    }

    /// Subscribes a queue to all topics that match a pattern. `allows` says whether this member may
    /// subscribe to a topic.
    pub(crate) fn subscribe_pattern(
        &mut self,
        pattern: Pattern,
        start: Start,
        share: Rating,
        queue: SharedQueue,
        allows: impl Fn(&str) -> bool,
    ) {
        self.flush();
        let hub = self.host.as_mut();
        hub.attach(&queue);
        let reader = Reader { queue: Arc::clone(&queue), start, wants_member_events: true };
        let earliest = hub.start_of(&pattern).filter(|it| *it == Start::Buffered).unwrap_or(start);
        let taken = hub.share_of(&pattern, share, Some(&reader));
        if self.driver.subscribe_pattern(self.now, &pattern, earliest, taken).is_err() {
            return queue.close();
        }
        if queue.wants_own() {
            hub.own.add_pattern(self.driver.node(), pattern.clone(), reader.clone(), allows);
        }
        if start == Start::Live {
            return hub.add_pattern(pattern, share, reader);
        }
        // The core now reports all matching topics, but replays only those that are new to it.
        self.flush();
        queue.extend(self.driver.node().evicted_retained(&pattern).into_iter().map(Event::Gap));
        let hub = self.host.as_mut();
        hub.add_pattern(pattern, share, reader);
        for (topic, text) in &hub.take_met() {
            hub.meet(*topic, text);
        }
        for topic in hub.topics_of(&queue) {
            self.driver.replay(self.now, topic);
        }
        self.flush_replays(queue);
    }

    /// Follows the start of any subscription.
    pub(crate) fn on_subscribed(&mut self, queue: SharedQueue) {
        self.host.as_mut().on_subscribed(queue, self.driver, self.now);
    }

    /// Serves the subscriptions that wait for histories. Call it after the core's timers.
    pub(crate) fn poll(&mut self) {
        if self.host.as_mut().is_poll_due(self.now) {
            // The core's answers hold only once its events have reached the subscriptions.
            self.flush();
            self.host.as_mut().poll(self.driver, self.now);
        }
    }

    /// Sets the default fraction of a topic's messages that its subscriptions receive.
    pub(crate) fn set_share(&mut self, topic: TopicId, share: Rating) {
        let hub = self.host.as_mut();
        if hub.set_share(topic, share) {
            self.driver.rate(self.now, topic, hub.share(topic));
            hub.update_shares();
        }
    }

    /// Sets the fraction of messages to receive on the topics that match a pattern.
    pub(crate) fn set_pattern_share(&mut self, pattern: &Pattern, share: Rating) {
        let hub = self.host.as_mut();
        if let Some(start) = hub.start_of(pattern) {
            hub.set_pattern_share(pattern, share);
            hub.update_shares();
            let taken = hub.share_of(pattern, share, None);
            // The pattern is known already, so there can't be too many.
            let _ = self.driver.subscribe_pattern(self.now, pattern, start, taken);
        }
    }

    /// Sets up local delivery of this member's own messages on a topic. Must be called before
    /// publishing on it.
    pub(crate) fn prepare(&mut self, topic: TopicId, allows: impl Fn(&str) -> bool) {
        self.host.as_mut().own.meet(self.driver.node(), topic, allows);
    }

    /// Unsubscribes from patterns whose readers are gone.
    pub(crate) fn release_patterns(&mut self) {
        self.remove_pattern_readers(|_, queue| queue.is_closed());
    }

    /// Removes one wildcard pattern from a subscription, which may still receive topics that the
    /// pattern matched earlier.
    pub(crate) fn unsubscribe_pattern(&mut self, pattern: &Pattern, queue: &SharedQueue) {
        let is_gone = |it: &Pattern, its: &SharedQueue| it == pattern && Arc::ptr_eq(its, queue);
        self.host.as_mut().own.patterns.retain(|(it, reader)| !is_gone(it, &reader.queue));
        self.remove_pattern_readers(is_gone);
        self.host.as_mut().update_catch_up(queue);
    }

    fn remove_pattern_readers(&mut self, is_gone: impl Fn(&Pattern, &SharedQueue) -> bool) {
        for (pattern, share) in self.host.as_mut().remove_pattern_readers(is_gone) {
            let start = self.host.as_mut().start_of(&pattern).unwrap_or(Start::Live);
            let _ = self.driver.subscribe_pattern(self.now, &pattern, start, share);
        }
    }

    /// For topics that have lost subscribers, lowers the received fraction of messages, or
    /// unsubscribes if none are left.
    pub(crate) fn release_topics(&mut self) {
        for (topic, share) in self.host.as_mut().take_deserted() {
            match share {
                Some(share) => self.driver.rate(self.now, topic, share),
                None => self.driver.unsubscribe(self.now, topic),
            }
        }
    }

    /// Moves the events collected from the protocol core into the subscribers' queues. Returns
    /// whether there were any, and how many messages were dropped from full queues.
    pub(crate) fn dispatch(&mut self) -> (bool, u64) {
        let (node, hub) = (self.driver.node(), self.host.as_mut());
        let (has_events, dropped) = hub.hand_over(|stream| node.delivery_position(stream));
        let share = |topic| hub.shares.get(&topic).copied().unwrap_or_default();
        let (has_own, own_dropped) = hub.own.hand_over(node, share);
        (has_events || has_own, dropped + own_dropped)
    }

    /// Delivers pending events in the middle of an event-loop iteration, and saves the counts for
    /// the iteration's last dispatch to report.
    fn flush(&mut self) {
        self.driver.drain_events(self.host);
        let counts = self.dispatch();
        let hub = self.host.as_mut();
        (hub.gathered, hub.dropped) = counts;
    }

    fn flush_replays(&mut self, queue: SharedQueue) {
        self.host.as_mut().replaying_for = Some(queue);
        self.flush();
        self.host.as_mut().replaying_for = None;
    }
}
