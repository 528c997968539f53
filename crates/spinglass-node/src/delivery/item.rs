//! The items of the queues between the core and a subscriber.

use std::ops::Range;

use spinglass_core::multicast::{HistoryKind, Stamp};
use spinglass_core::{MessageBatch, StreamId};

use crate::delivery::event::Event;
use crate::delivery::names::Name;
use crate::delivery::subscription::Limits;

/// An entry in a subscriber's queue: one event, or a batch of messages that is split into events
/// only when read.
#[derive(Debug, Clone)]
pub(crate) enum QueueEntry {
    One(Event),
    Batch(MessageBatch),
}

/// A delivery that is held back, with its topic's name if a pattern has matched that.
#[derive(Debug)]
pub(crate) struct Named {
    pub(crate) delivery: QueueEntry,
    pub(crate) name: Option<Name>,
}

/// The memory that a queued event takes beside its payload.
pub(super) const EVENT_BYTES: usize = size_of::<Named>();

/// The size of the deliveries that are held back. A batch counts as one event.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    events: usize,
    bytes: usize,
}

impl Usage {
    pub(crate) fn add(&mut self, delivery: &QueueEntry) {
        self.events += 1;
        self.bytes += delivery.bytes();
    }

    pub(crate) fn remove(&mut self, delivery: &QueueEntry) {
        self.events -= 1;
        self.bytes -= delivery.bytes();
    }

    pub(crate) const fn memory(self) -> usize {
        self.bytes + self.events * EVENT_BYTES
    }

    pub(crate) const fn exceeds(self, limits: Limits) -> bool {
        self.events > limits.events || self.events > 1 && self.bytes > limits.bytes
    }
}

impl QueueEntry {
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

    /// The packets in which its messages lie. A batch may begin in the second of them.
    pub(crate) const fn packets(&self) -> Option<Range<u64>> {
        match self {
            Self::One(Event::Message(it)) => Some(it.first.0..it.last.0.saturating_add(1)),
            Self::One(_) => None,
            Self::Batch(it) => Some(it.first_packet().0..it.last_packet().0.saturating_add(1)),
        }
    }

    /// The packets of messages or of a gap.
    pub(crate) const fn extent(&self) -> Option<Range<u64>> {
        match self {
            Self::One(Event::Gap(gap)) => Some(gap.from.0..gap.from.0.saturating_add(gap.packets)),
            _ => self.packets(),
        }
    }

    /// The stamp of its first message.
    pub(crate) const fn stamp(&self) -> Option<Stamp> {
        match self {
            Self::One(Event::Message(message)) => message.stamp,
            Self::One(_) => None,
            Self::Batch(batch) => batch.stamp(),
        }
    }

    pub(crate) fn first_number(&self) -> Option<u64> {
        self.stamp()?.number()
    }

    /// The number of the message after its last one.
    pub(crate) fn next_number(&self) -> Option<u64> {
        self.stamp()?.after(self.messages() as u64).number()
    }

    /// Whether its messages are in their publisher's history.
    pub(crate) fn is_recorded(&self) -> bool {
        self.stamp().is_some_and(|stamp| stamp.history() != HistoryKind::None)
    }

    /// Its payload, in which each message of a batch takes a byte more, so that none is free.
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::One(Event::Message(message)) => message.payload.len(),
            Self::One(_) => 0,
            Self::Batch(batch) => batch.payload_bytes() + batch.len(),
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

impl From<Event> for QueueEntry {
    fn from(event: Event) -> Self {
        Self::One(event)
    }
}
