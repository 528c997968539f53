//! Published messages on their way from the inbox to the core, and the callers that wait for them.
//!
//! Invariant: the messages of a topic reach the core in their order. Only those of a stalled topic
//! are overtaken by other topics'.

use std::collections::VecDeque;

use spinglass_core::{Draft, Node as CoreNode, PublishError, TopicId};
use tokio::sync::oneshot;

use super::exchange::Exchange;
use super::flush::TopicFlush;
use super::host::RuntimeHost;
use super::hub::Router;
use super::inbox::{Capacity, Command, Inbox};
use super::parked::Parked;
use crate::delivery::order::Numbering;

#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// The messages that have left the inbox, and for which the core has no room yet.
    taken: VecDeque<(TopicId, Draft)>,
    parked: Parked,
    numbering: Numbering,
    /// Whether the core has ever refused a queued message. Only the first refusal is logged.
    has_refused: bool,
    flushes: Vec<oneshot::Sender<()>>,
    topic_flushes: Vec<TopicFlush>,
}

impl Outgoing {
    pub(super) const fn taken(&self) -> &VecDeque<(TopicId, Draft)> {
        &self.taken
    }

    pub(super) const fn parked(&self) -> &Parked {
        &self.parked
    }

    /// The topics with messages that have not reached the core.
    pub(super) fn topics(&self) -> impl Iterator<Item = TopicId> {
        self.taken.iter().map(|(topic, _)| *topic).chain(self.parked.topics())
    }

    /// The bytes of published messages that are not sent yet. An empty message counts as one byte.
    pub(super) fn unsent_bytes(&self, inbox: &Inbox, node: &CoreNode) -> usize {
        let (bytes, any) = inbox.waiting();
        let taken: usize = self.taken.iter().map(|(_, draft)| draft.bytes() + 1).sum();
        node.send_queue_bytes() + taken + self.parked.bytes() + bytes.max(usize::from(any))
    }

    /// How much the inbox may pass on.
    pub(super) fn capacity(&self, node: &CoreNode) -> Capacity {
        let (shared, most) = (node.shared_queue_bytes(), node.queue_bytes_max());
        let waiting = node.send_queue_bytes() + self.parked.bytes();
        let is_slow = node.is_held_back();
        let gathering = node.gathering().filter(|_| !is_slow);
        let none =
            Capacity { bytes: 0, urgent_bytes: 0, empty: false, most, is_slow, waiting, gathering };
        if !self.taken.is_empty() {
            return none;
        }
        // Urgent messages are accepted even when the queue is full.
        let bytes = most.saturating_sub(shared);
        let urgent_bytes = (most + node.urgent_bytes_max()).saturating_sub(shared) - bytes;
        // The parked messages of a topic that is stalled no longer are next in the shared queue.
        if self.parked.topics().any(|topic| !node.is_stalled(topic)) {
            return Capacity { urgent_bytes: bytes + urgent_bytes, ..none };
        }
        Capacity { bytes, urgent_bytes, empty: shared == 0, ..none }
    }

    /// Takes the inbox's messages that fit, and moves the commands among them to `commands`.
    pub(super) fn take(
        &mut self,
        inbox: &Inbox,
        node: &CoreNode,
        commands: &mut VecDeque<Command>,
    ) {
        inbox.take(self.capacity(node), &mut self.taken, commands);
    }

    /// Moves messages into the core's send queue while they fit, and parks those of stalled topics.
    pub(super) fn publish(&mut self, exchange: &Exchange, router: &mut Router<'_, RuntimeHost>) {
        self.publish_parked(exchange, router);
        let mut has_parked = false;
        while let Some((topic, draft)) = self.taken.pop_front() {
            if !self.parked.contains(topic) {
                if self.offer(topic, draft.clone(), exchange, router) {
                    continue;
                }
                if !router.driver.node().is_stalled(topic) {
                    self.taken.push_front((topic, draft));
                    break;
                }
            }
            self.parked.push(topic, draft);
            has_parked = true;
        }
        if has_parked {
            exchange.inbox.set_parked(self.parked.topics());
        }
    }

    /// Moves parked messages into the core's send queue while they fit. Returns whether any did.
    pub(super) fn publish_parked(
        &mut self,
        exchange: &Exchange,
        router: &mut Router<'_, RuntimeHost>,
    ) -> bool {
        let mut has_published = false;
        while let Some((topic, draft)) = self.parked.ready(router.driver.node())
            && self.offer(topic, draft, exchange, router)
        {
            self.parked.pop(topic);
            has_published = true;
        }
        if has_published {
            exchange.inbox.set_parked(self.parked.topics());
        }
        has_published
    }

    /// Passes a message to the core; returns `false` if the send queue is full. The handle has
    /// validated the message, but it is dropped if access rules have since forbidden it.
    fn offer(
        &mut self,
        topic: TopicId,
        draft: Draft,
        exchange: &Exchange,
        router: &mut Router<'_, RuntimeHost>,
    ) -> bool {
        router.prepare(topic, |text: &str| exchange.may_subscribe(text));
        let draft = self.numbering.stamp(router.driver.node(), topic, draft);
        match router.driver.publish(router.now, topic, draft) {
            Ok(()) => self.numbering.count(),
            Err(PublishError::Full { .. }) => return false,
            Err(error) => {
                if !self.has_refused {
                    self.has_refused = true;
                    tracing::warn!(%error, "a message is refused after it was queued, and is lost");
                }
            }
        }
        true
    }

    /// Adds a caller that waits until nothing is left to send.
    pub(super) fn add_flush(&mut self, done: oneshot::Sender<()>) {
        self.flushes.retain(|caller| !caller.is_closed());
        self.flushes.push(done);
    }

    pub(super) const fn has_flushes(&self) -> bool {
        !self.flushes.is_empty()
    }

    pub(super) fn finish_flushes(&mut self) {
        for done in self.flushes.drain(..) {
            // The caller may have stopped waiting.
            let _ = done.send(());
        }
    }

    pub(super) fn add_topic_flush(&mut self, flush: TopicFlush) {
        self.topic_flushes.push(flush);
    }

    /// Answers the callers whose topics' messages are sent.
    pub(super) fn finish_topic_flushes(&mut self, inbox: &Inbox, node: &CoreNode) {
        let between = |topic| {
            let taken = self.taken.iter().filter(|(it, _)| *it == topic).count();
            taken + self.parked.count(topic)
        };
        for flush in self.topic_flushes.extract_if(.., |flush| flush.poll(inbox, node, between)) {
            flush.finish();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use spinglass_core::crypto::Salt;
    use spinglass_core::table::ZonePath;
    use spinglass_core::{Config, Identity, Incarnation, Instant, Now};
    use spinglass_sim::crypto::{Oracle, SimCrypto};

    use super::*;
    use crate::runtime::inbox::Caller;

    fn node() -> CoreNode {
        let identity = Identity {
            incarnation: Incarnation(1),
            salt: Salt([0; 16]),
            address: SocketAddr::from(([10, 0, 0, 1], 1)),
            region: ZonePath::root(),
            name: String::new(),
        };
        let crypto = Box::new(SimCrypto::new(&Oracle::new(1), 1, 0));
        let now = Now { monotonic: Instant::START, wall_ms: 0 };
        CoreNode::new(Config::lan().check().unwrap(), identity, crypto, 1, Vec::new(), now).unwrap()
    }

    #[test]
    fn an_empty_message_counts_as_unsent_and_holds_the_inbox_back_until_the_core_has_it() {
        let (node, inbox, mut outgoing) = (node(), Inbox::default(), Outgoing::default());
        let topic = TopicId([0; 8]);
        assert_eq!(outgoing.unsent_bytes(&inbox, &node), 0);
        inbox.publish(topic, Draft::from(Vec::new()), Caller::NonBlocking).unwrap();
        assert!(outgoing.unsent_bytes(&inbox, &node) > 0 && outgoing.capacity(&node).bytes > 0);
        outgoing.take(&inbox, &node, &mut VecDeque::new());
        assert!(outgoing.topics().eq([topic]));
        assert!(outgoing.unsent_bytes(&inbox, &node) > 0);
        assert_eq!(outgoing.capacity(&node).bytes, 0);
    }

    #[test]
    fn callers_that_have_stopped_waiting_for_a_flush_do_not_pile_up() {
        let mut outgoing = Outgoing::default();
        for _ in 0..3 {
            outgoing.add_flush(oneshot::channel().0);
        }
        let (done, mut flushed) = oneshot::channel();
        outgoing.add_flush(done);
        assert_eq!(outgoing.flushes.len(), 1);
        outgoing.finish_flushes();
        assert_eq!((flushed.try_recv(), outgoing.has_flushes()), (Ok(()), false));
    }
}
