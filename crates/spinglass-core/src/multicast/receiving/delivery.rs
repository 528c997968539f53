//! The seam between multicast and the layers above it.
//!
//! Multicast delivers the messages and gaps of each stream in their sender's order. Every topic has
//! one [`Consumer`]: the application, or an [`InternalConsumer`], which is a layer of the node. The
//! node hands a layer its events before the input that brought them ends. The layer decides what it
//! passes to the application, in an order of its own.
//!
//! ```text
//!  multicast ──push──┬────────────────────────────▶ application
//!                    │                                   ▲
//!                    └──▶ layer, such as the directives ─emit┘
//! ```
//!
//! A new layer takes a variant of [`InternalConsumer`], an arm in `Node::hand_over`, and a call of
//! `Multicast::expect` for each of its topics.
//!
//! Invariant: the application gets no event of a layer's topic, unless the layer emits it.

use alloc::collections::VecDeque;

use crate::event::Event;
use crate::multicast::MessageBatch;
use crate::multicast::history::HistoryEvent;

/// An internal component of the node that consumes the events of certain topics instead of the
/// application.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum InternalConsumer {
    /// The handler of signed fleet-wide commands, which also spread through the table: see
    /// [`directives`](crate::security::directives).
    Directives,
    /// The notices about [histories](crate::multicast::history).
    History,
}

/// The consumer of a topic's events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consumer {
    /// The topic's events go to the application.
    Application,
    /// The topic's events go to this internal component of the node.
    Layer(InternalConsumer),
}

#[derive(Debug)]
enum QueuedEvent {
    One(Event),
    /// A non-empty batch of messages.
    Batch(MessageBatch),
    History(HistoryEvent),
}

/// Queues of events for the application and for the node's internal consumers.
#[derive(Debug, Default)]
pub(crate) struct Deliveries {
    /// The events queued for the application until the host polls for them.
    events: VecDeque<QueuedEvent>,
    /// Events for internal consumers, queued until the node finishes processing the current input.
    inner: VecDeque<(InternalConsumer, Event)>,
}

impl Deliveries {
    /// Delivers an event to the consumer of its topic.
    pub(crate) fn push(&mut self, consumer: Consumer, event: Event) {
        match consumer {
            Consumer::Application => self.emit(event),
            Consumer::Layer(layer) => self.inner.push_back((layer, event)),
        }
    }

    /// Queues an event for the application.
    pub(crate) fn emit(&mut self, event: Event) {
        self.events.push_back(QueuedEvent::One(event));
    }

    pub(in crate::multicast) fn emit_batch(&mut self, batch: MessageBatch) {
        self.events.push_back(QueuedEvent::Batch(batch));
    }

    pub(in crate::multicast) fn emit_history(&mut self, event: HistoryEvent) {
        self.events.push_back(QueuedEvent::History(event));
    }

    /// Dequeues the next event if it is about a history. [`poll`](Self::poll) skips those.
    pub(crate) fn poll_history(&mut self) -> Option<HistoryEvent> {
        self.events.front().filter(|first| matches!(first, QueuedEvent::History(_)))?;
        let QueuedEvent::History(event) = self.events.pop_front()? else { return None };
        Some(event)
    }

    /// Dequeues the application's next events if they form a batch of messages.
    pub(crate) fn poll_batch(&mut self) -> Option<MessageBatch> {
        self.events.front().filter(|first| matches!(first, QueuedEvent::Batch(_)))?;
        let QueuedEvent::Batch(batch) = self.events.pop_front()? else { return None };
        Some(batch)
    }

    /// The next event for the application.
    pub(crate) fn poll(&mut self) -> Option<Event> {
        while self.poll_history().is_some() {}
        if let Some(QueuedEvent::Batch(batch)) = self.events.front_mut()
            && batch.len() > 1
        {
            return batch.next().map(Event::Message);
        }
        match self.events.pop_front()? {
            QueuedEvent::One(event) => Some(event),
            QueuedEvent::Batch(mut last) => last.next().map(Event::Message),
            QueuedEvent::History(_) => None,
        }
    }

    /// Removes and returns the next event for an internal consumer, together with that consumer.
    pub(crate) fn poll_inner(&mut self) -> Option<(InternalConsumer, Event)> {
        self.inner.pop_front()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::Gap;
    use crate::id::{Sequence, StreamId};

    #[test]
    fn each_consumer_gets_its_own_events_in_order() {
        let gap = |from| Event::Gap(Gap::new(StreamId::default(), Sequence(from), 1));
        let directives = Consumer::Layer(InternalConsumer::Directives);
        let mut deliveries = Deliveries::default();
        for (number, consumer) in (0..).zip([Consumer::Application, directives, directives]) {
            deliveries.push(consumer, gap(number));
        }
        deliveries.emit(gap(3));
        assert_eq!([deliveries.poll(), deliveries.poll()], [Some(gap(0)), Some(gap(3))]);
        assert_eq!(deliveries.poll(), None);
        let inner = [deliveries.poll_inner(), deliveries.poll_inner()];
        assert_eq!(inner, [1, 2].map(|number| Some((InternalConsumer::Directives, gap(number)))));
        assert_eq!(deliveries.poll_inner(), None);
    }
}
