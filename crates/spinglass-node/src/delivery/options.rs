//! Subscription options: the start position, a filter, and a share.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::table::Filter;
use spinglass_core::{Message, Rating, Share, Sieve, Start, StreamId};

use crate::delivery::event::Event;
use crate::delivery::past::StreamPosition;

/// The longest gap, in packets, that is checked for whether it affects a subscription that samples
/// only part of a topic. A longer gap is reported to every subscription with a nonzero sampling
/// rate.
const GAP_PACKETS_MAX: u64 = 1 << 12;

/// A function that extracts a message's key, so that a newer queued message can replace an older
/// one with the same key.
type KeyOf = Box<dyn Fn(&Message) -> Bytes + Send + Sync>;

/// How a subscription uses publishers' histories.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Recovery {
    /// It reads what it has missed, and publishers wait for it once their history is full.
    #[default]
    Leased,
    /// It reads what it has missed, but holds nobody back.
    Unleased,
    /// Its reader recovers by itself.
    None,
}

/// The options for `Group::subscribe_to`: where a subscription
/// starts, and which messages it receives.
///
/// It chooses among the messages that this member receives by its share: it saves reading messages,
/// not sending them.
#[derive(Default)]
pub struct Wanted {
    pub(crate) start: Start,
    /// Whether the subscription wants this member's own messages, too.
    pub(crate) own: bool,
    /// The fraction of messages that this subscription receives, if it overrides the topic's
    /// setting.
    pub(crate) fraction: Option<Rating>,
    pub(crate) since: Option<Duration>,
    pub(crate) age_max: Option<Duration>,
    /// The positions at which streams resume, by their keys, the most recent last. `None` unless
    /// a client continues an earlier subscription.
    pub(crate) positions: Option<Vec<(u64, StreamPosition)>>,
    pub(crate) recovery: Recovery,
    pub(crate) keeps_journal_header: bool,
    filter: Option<Filter>,
    key_of: Option<KeyOf>,
}

impl Wanted {
    /// Returns subscription options that deliver every message published from now on.
    #[must_use]
    pub fn live() -> Self {
        Self::from(Start::Live)
    }

    /// Returns subscription options that begin with the messages that are
    /// retained or still buffered for retransmission.
    #[must_use]
    pub fn buffered() -> Self {
        Self::from(Start::Buffered)
    }

    /// Begins with the messages of the last `age`, as far as the histories of running publishers
    /// hold them. A publisher whose history cannot be read is reported by a gap. The member's other
    /// subscriptions do not wait for this one.
    #[must_use]
    pub fn since(self, age: Duration) -> Self {
        Self { since: Some(age), ..self }
    }

    /// Never makes a publisher wait. If this subscription falls further behind than a publisher's
    /// history reaches, it gets a gap.
    #[must_use]
    pub fn without_lease(self) -> Self {
        Self { recovery: Recovery::Unleased, ..self }
    }

    /// Reads no history, for a protocol that recovers lost messages by itself.
    #[doc(hidden)]
    #[must_use]
    pub fn without_history(self) -> Self {
        Self { recovery: Recovery::None, ..self }
    }

    /// Leaves the header that is meant for a journal on each message.
    #[doc(hidden)]
    #[must_use]
    pub fn with_journal_header(self) -> Self {
        Self { keeps_journal_header: true, ..self }
    }

    /// Whether publishers wait for this subscription. They do not if its options ask for loss.
    pub(crate) fn is_leased(&self) -> bool {
        self.recovery == Recovery::Leased && self.age_max.is_none() && self.key_of.is_none()
    }

    /// Leaves out what a client has received before, by the keys of streams.
    #[doc(hidden)]
    #[must_use]
    pub fn after(self, positions: Vec<(u64, StreamPosition)>) -> Self {
        Self { positions: Some(positions), ..self }
    }

    /// Prefers a gap to messages that an outage or a backlog has delayed by more than `age`. They
    /// are not fetched, newer ones do not wait for them, and no publisher waits for this
    /// subscription. Those that arrive all the same are reported as [`Event::Lagged`].
    #[must_use]
    pub fn max_age(self, age: Duration) -> Self {
        Self { age_max: Some(age), ..self }
    }

    /// Also delivers this member's own messages, with the same ordering and loss reports as any
    /// other sender's, so that parts of one application can communicate through topics. A few
    /// messages from just before the subscription may arrive too.
    #[must_use]
    pub fn with_own(self) -> Self {
        Self { own: true, ..self }
    }

    /// Delivers only the given `fraction` of each sender's messages, regardless of this member's
    /// other subscriptions. Without this option, `Group::set_share`
    /// applies.
    #[must_use]
    pub fn share(self, fraction: Rating) -> Self {
        Self { fraction: Some(fraction), ..self }
    }

    /// Delivers only the messages whose [headers](Message::headers) match `filter`. Missing headers
    /// count as null.
    #[must_use]
    pub fn only(self, filter: Filter) -> Self {
        Self { filter: Some(filter), ..self }
    }

    /// Keeps only the newest unread message per key, replacing older ones. A slow reader thus gets
    /// every key's latest message, as long as the queue can hold one per key. The remaining
    /// messages keep their sender's order. `key` runs on the node's event loop, so it must be quick
    /// and must not panic.
    #[must_use]
    pub fn latest(self, key: impl Fn(&Message) -> Bytes + Send + Sync + 'static) -> Self {
        Self { key_of: Some(Box::new(key)), ..self }
    }

    /// Whether `event` passes the subscription's header filter and lies in its sampled fraction of
    /// messages.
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

    /// Whether the subscription filters, samples or replaces messages, so that it cannot queue a
    /// received batch whole.
    pub(crate) fn is_selective(&self) -> bool {
        self.filter.is_some()
            || self.key_of.is_some()
            || self.fraction.is_some_and(|it| it < Rating::PASSIVE)
    }

    pub(crate) const fn conflates(&self) -> bool {
        self.key_of.is_some()
    }

    /// Whether any of the `packets` packets starting at number `from` is in the fraction of
    /// `stream` that this subscription receives.
    fn takes(&self, stream: &StreamId, from: u64, packets: u64) -> bool {
        self.fraction.is_none_or(|fraction| takes(fraction, stream, from, packets))
    }

    /// The key by which this message replaces an older queued one; `None` for other events, or
    /// unless `latest` is set.
    pub(crate) fn key(&self, event: &Event) -> Option<Bytes> {
        match (event, &self.key_of) {
            (Event::Message(message), Some(key_of)) => Some(key_of(message)),
            _ => None,
        }
    }
}

/// Whether any of the `packets` packets of `stream` starting at number `from` lies in the sampled
/// `fraction`.
pub(crate) fn takes(fraction: Rating, stream: &StreamId, from: u64, packets: u64) -> bool {
    if fraction == Rating::NONE || fraction == Rating::ALL {
        return fraction == Rating::ALL;
    }
    let sieve = Sieve::new(Share { rating: fraction.of_topic(stream.topic), ..Share::ALL }, stream);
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
