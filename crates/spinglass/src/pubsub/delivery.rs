//! The items of the queues between the core and a subscriber.

use spinglass_core::MessageBatch;

use crate::pubsub::event::Event;

/// An entry in a subscriber's queue: one event, or a batch of messages that is split into events
/// only when read.
#[derive(Debug, Clone)]
pub(crate) enum Delivery {
    One(Event),
    Batch(MessageBatch),
}

impl Delivery {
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
