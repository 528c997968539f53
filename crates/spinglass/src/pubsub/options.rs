//! Subscription options: the start position, a filter, and a share.

use std::fmt;

use bytes::Bytes;
use spinglass_core::table::Filter;
use spinglass_core::{Message, Rating, Share, Sieve, Start, StreamId};

use crate::pubsub::event::Event;

/// Maximum number of a gap's packets that are checked one by one. A longer gap is reported to all
/// subscriptions that receive anything.
const GAP_PACKETS_MAX: u64 = 1 << 12;

/// Gives the key of a message.
type KeyOf = Box<dyn Fn(&Message) -> Bytes + Send + Sync>;

/// The messages that a [`Group::subscribe_to`](crate::Group::subscribe_to) wants.
///
/// It chooses among the messages that this member receives by its share: it saves reading messages,
/// not sending them.
#[derive(Default)]
pub struct Wanted {
    pub(crate) start: Start,
    /// Whether the subscription wants this member's own messages, too.
    pub(crate) own: bool,
    /// The subscription's own share, if one was set.
    pub(crate) rating: Option<Rating>,
    filter: Option<Filter>,
    key_of: Option<KeyOf>,
}

impl Wanted {
    /// All messages from now on.
    #[must_use]
    pub fn live() -> Self {
        Self::from(Start::Live)
    }

    /// Begins with messages that are [kept](crate::Group::keep), or still held for repair.
    #[must_use]
    pub fn buffered() -> Self {
        Self::from(Start::Buffered)
    }

    /// This member's own messages, too, in the order and with the gaps of any other sender's. With
    /// this, all parts of an application can communicate through topics. A few messages from just
    /// before the subscription may come, too.
    #[must_use]
    pub fn with_own(self) -> Self {
        Self { own: true, ..self }
    }

    /// Only a share of each sender's messages, whatever other subscriptions of this member receive.
    /// Subscriptions that don't set this use [`Group::set_rating`](crate::Group::set_rating).
    #[must_use]
    pub fn share(self, rating: Rating) -> Self {
        Self { rating: Some(rating), ..self }
    }

    /// Only messages whose [headers](Message::headers) match a filter. Missing headers are null.
    #[must_use]
    pub fn only(self, filter: Filter) -> Self {
        Self { filter: Some(filter), ..self }
    }

    /// Only the newest waiting message of each key: it replaces the one before. So a slow reader
    /// gets the newest message of each key, and misses none of these as long as there is space for
    /// one message of every key. The messages that remain keep their sender's order. The node's
    /// event loop calls `key`, which must be quick and not panic.
    #[must_use]
    pub fn latest(self, key: impl Fn(&Message) -> Bytes + Send + Sync + 'static) -> Self {
        Self { key_of: Some(Box::new(key)), ..self }
    }

    /// Whether the subscription wants an event.
    pub(crate) fn has(&self, event: &Event) -> bool {
        match event {
            Event::Message(message) => {
                self.takes(&message.stream, message.first.0, 1)
                    && self.filter.as_ref().is_none_or(|filter| filter.matches(&message.headers))
            }
            Event::Gap(gap) => self.takes(&gap.stream, gap.from.0, gap.packets),
            _ => true,
        }
    }

    /// Whether the subscription queues only some of the messages that arrive together.
    pub(crate) fn is_selective(&self) -> bool {
        self.filter.is_some()
            || self.key_of.is_some()
            || self.rating.is_some_and(|it| it < Rating::ALL)
    }

    /// Whether any of these packets is in the subscription's share.
    fn takes(&self, stream: &StreamId, from: u64, packets: u64) -> bool {
        self.rating.is_none_or(|rating| takes(rating, stream, from, packets))
    }

    /// The event's key, if the event replaces an older one.
    pub(crate) fn key(&self, event: &Event) -> Option<Bytes> {
        match (event, &self.key_of) {
            (Event::Message(message), Some(key_of)) => Some(key_of(message)),
            _ => None,
        }
    }
}

/// Whether any of these packets of a stream is in a share.
pub(crate) fn takes(rating: Rating, stream: &StreamId, from: u64, packets: u64) -> bool {
    if rating == Rating::NONE || rating == Rating::ALL {
        return rating == Rating::ALL;
    }
    let sieve = Sieve::new(Share { rating: rating.of_topic(stream.topic), ..Share::ALL }, stream);
    let mut numbers = from..from.saturating_add(packets.min(GAP_PACKETS_MAX));
    packets > GAP_PACKETS_MAX || numbers.any(|number| sieve.takes(number))
}

impl From<Start> for Wanted {
    fn from(start: Start) -> Self {
        Self { start, ..Self::default() }
    }
}

impl fmt::Debug for Wanted {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { start, filter, .. } = self;
        let mut wanted = formatter.debug_struct("Wanted");
        wanted.field("start", start).field("filter", filter).finish_non_exhaustive()
    }
}
