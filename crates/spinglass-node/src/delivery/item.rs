//! The items of the queues between the core and a subscriber.

use spinglass_core::{MessageBatch, StreamId};

use crate::delivery::event::Event;
use crate::delivery::names::Name;
use crate::delivery::subscription::Limits;

/// An entry in a subscriber's queue: one event, or a batch of messages that is split into events
/// only when read.
#[derive(Debug, Clone)]
pub(crate) enum Delivery {
    One(Event),
    Batch(MessageBatch),
}

/// A delivery that is held back, with its topic's name if a pattern has matched that.
#[derive(Debug)]
pub(crate) struct Named {
    pub(crate) delivery: Delivery,
    pub(crate) name: Option<Name>,
}

/// The size of the deliveries that are held back.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    events: usize,
    bytes: usize,
}

impl Usage {
    pub(crate) fn add(&mut self, delivery: &Delivery) {
        self.events += delivery.messages().max(1);
        self.bytes += delivery.bytes();
    }

    pub(crate) fn remove(&mut self, delivery: &Delivery) {
        self.events -= delivery.messages().max(1);
        self.bytes -= delivery.bytes();
    }

    pub(crate) const fn exceeds(self, limits: Limits) -> bool {
        self.events > limits.events || self.events > 1 && self.bytes > limits.bytes
    }
}

impl Delivery {
    /// The stream of messages or of a gap.
    pub(crate) const fn stream(&self) -> Option<StreamId> {
        match self {
            Self::One(Event::Message(message)) => Some(message.stream),
            Self::One(Event::Gap(gap)) => Some(gap.stream),
            Self::One(_) => None,
            Self::Batch(batch) => Some(*batch.stream()),
        }
    }

    pub(crate) fn messages(&self) -> usize {
        match self {
            Self::One(event) => matches!(event, Event::Message(_)).into(),
            Self::Batch(batch) => batch.len(),
        }
    }

    fn bytes(&self) -> usize {
        match self {
            Self::One(Event::Message(message)) => message.payload.len(),
            Self::One(_) => 0,
            Self::Batch(batch) => batch.payload_bytes(),
        }
    }

    pub(crate) fn into_events(self) -> impl Iterator<Item = Event> {
        let (one, batch) = match self {
            Self::One(event) => (Some(event), None),
            Self::Batch(batch) => (None, Some(batch)),
        };
        one.into_iter().chain(batch.into_iter().flatten().map(Event::Message))
    }

    pub(crate) fn append_to(self, events: &mut impl Extend<Event>) {
        match self {
            Self::One(event) => events.extend([event]),
            Self::Batch(batch) => events.extend(batch.map(Event::Message)),
        }
    }
}

impl From<Event> for Delivery {
    fn from(event: Event) -> Self {
        Self::One(event)
    }
}
