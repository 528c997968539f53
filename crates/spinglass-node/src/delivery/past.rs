//! Subscriptions that begin in the past.
//!
//! Such a subscription reads each publisher's history by calls on a connection, at its reader's
//! pace, so the member's other subscriptions do not wait for it. Meanwhile it holds that
//! publisher's live events back, and afterwards it drops those that it has read.
//!
//! Invariant: a stream's messages are passed on once and in order, from whichever source.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use spinglass_core::{Gap, MemberId, Pattern, Sequence, StreamId, TopicId};
use spinglass_crypto::hash;
use tokio::sync::mpsc;

use crate::delivery::event::Event;
use crate::delivery::item::{Named, Usage};
use crate::delivery::subscription::{Limits, SharedQueue};
use crate::env::Instant;

/// Maximum number of histories that one subscription reads at once, and in all.
const READS_MAX: usize = 64;
const PUBLISHERS_MAX: usize = 65_536;
/// By this time, the search has found all publishers with older messages that were within reach.
/// Another one is read too, but is probably new, so its silence is no gap.
const SEARCH_TIME: Duration = Duration::from_secs(30);
/// The default age of a history. A silent publisher is waited for so long, and after that a new
/// one's messages come without a call.
pub(crate) const OUTAGE_MAX: Duration = Duration::from_secs(15 * 60);

/// Asks the node's reader of histories to read a publisher's for a subscription.
pub(crate) type Reads = mpsc::UnboundedSender<(SharedQueue, Read)>;

/// A publisher whose history a subscription reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Read {
    pub(crate) publisher: MemberId,
    /// Whether it is a gap if the publisher never answers.
    pub(crate) is_owed: bool,
}

/// The packets of the last message that a client has of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StreamPosition {
    /// The packet in which it starts. The messages that start there are delivered again.
    pub first: u64,
    /// The packet in which it ends.
    pub last: u64,
}

/// A short name for a stream, the same at all members.
#[must_use]
pub fn stream_key(stream: &StreamId) -> u64 {
    let bytes = [&stream.topic.0[..], &stream.sender.0, &stream.incarnation.0.to_le_bytes()];
    let hash = hash(spinglass_core::crypto::Domain::Topic, &bytes.concat());
    u64::from_le_bytes(TopicId::from_hash(hash).0)
}

/// The topics of a subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Topics {
    One(TopicId),
    Matching(Pattern),
}

#[derive(Debug)]
enum Publisher {
    /// Its history is being read, or is about to be, and these live events wait.
    Reading(Vec<Named>),
    Live,
}

/// Joins publishers' histories to one subscription's live events.
#[derive(Debug)]
pub(crate) struct Past {
    publishers: BTreeMap<MemberId, Publisher>,
    /// The publishers whose reading has not begun, and how many are being read.
    unread: VecDeque<Read>,
    reading: usize,
    /// Those that are yet to be read to the end, and have said that they have older messages.
    offered: BTreeSet<MemberId>,
    held: Usage,
    /// For each stream that was read, the packet after the last one.
    read_until: BTreeMap<StreamId, u64>,
    /// The client's positions, by [`stream_key`], until each stream has passed its own.
    positions: BTreeMap<u64, StreamPosition>,
    began: Instant,
}

impl Past {
    pub(crate) fn new(positions: &[(u64, StreamPosition)]) -> Self {
        let (publishers, unread, reading, offered, held, read_until) = Default::default();
        let (positions, began) = (positions.iter().copied().collect(), Instant::now());
        Self { publishers, unread, reading, offered, held, read_until, positions, began }
    }

    /// Plans to read a publisher's history, unless its events have been passed on already.
    pub(crate) fn on_offer(&mut self, publisher: MemberId) {
        self.plan_read(publisher, true);
        if self.is_reading(publisher) {
            self.offered.insert(publisher);
        }
    }

    pub(crate) fn has_offered(&self, publisher: MemberId) -> bool {
        self.offered.contains(&publisher)
    }

    fn plan_read(&mut self, publisher: MemberId, is_owed: bool) {
        if self.publishers.len() < PUBLISHERS_MAX && !self.publishers.contains_key(&publisher) {
            self.publishers.insert(publisher, Publisher::Reading(Vec::new()));
            self.unread.push_back(Read { publisher, is_owed });
        }
    }

    pub(crate) fn is_reading(&self, publisher: MemberId) -> bool {
        matches!(self.publishers.get(&publisher), Some(Publisher::Reading(_)))
    }

    /// The next publisher to read now. [`finish`](Self::finish) must follow.
    pub(crate) fn next_read(&mut self) -> Option<Read> {
        let read = (self.reading < READS_MAX).then(|| self.unread.pop_front())??;
        self.reading += 1;
        Some(read)
    }

    /// Passes a live event on, holds it back, or returns it if too many wait.
    pub(crate) fn push_live(
        &mut self,
        item: Named,
        limits: Limits,
        out: &mut impl FnMut(Named),
    ) -> Option<Named> {
        let Some(StreamId { sender, .. }) = item.delivery.stream() else {
            out(item);
            return None;
        };
        let age = self.began.elapsed();
        if age < OUTAGE_MAX {
            self.plan_read(sender, age < SEARCH_TIME);
        } else if self.publishers.len() < PUBLISHERS_MAX {
            self.publishers.entry(sender).or_insert(Publisher::Live);
        }
        match self.publishers.get_mut(&sender) {
            Some(Publisher::Reading(_)) if self.held.exceeds(limits) => return Some(item),
            Some(Publisher::Reading(held)) => {
                self.held.add(&item.delivery);
                held.push(item);
            }
            Some(Publisher::Live) | None => self.push(item, out),
        }
        None
    }

    /// Passes on what is new of an event, from a history or live.
    pub(crate) fn push(&mut self, item: Named, out: &mut impl FnMut(Named)) {
        let Some(stream) = item.delivery.stream() else { return out(item) };
        let key = (!self.positions.is_empty()).then(|| stream_key(&stream));
        let mut position = key.and_then(|key| self.positions.remove(&key));
        let mut floor = self.read_until.remove(&stream);
        if position.is_none() && floor.is_none() {
            return out(item);
        }
        let mut emit =
            |event: Event| out(Named { delivery: event.into(), name: item.name.clone() });
        let gap = |from: u64, end: u64| {
            (from < end).then(|| Event::Gap(Gap::new(stream, Sequence(from), end - from)))
        };
        for event in item.delivery.into_events() {
            let owed = position.map(|it| it.last.saturating_add(1));
            match &event {
                Event::Message(message)
                    if floor.is_some_and(|floor| message.last.0 < floor)
                        || position.is_some_and(|it| message.first.0 < it.first) =>
                {
                    continue;
                }
                Event::Message(message) => {
                    owed.and_then(|owed| gap(owed, message.first.0))
                        .into_iter()
                        .for_each(&mut emit);
                    emit(event);
                }
                Event::Gap(Gap { from, packets, .. }) => {
                    let end = from.0.saturating_add(*packets);
                    let start = owed.unwrap_or(from.0).max(floor.unwrap_or(0));
                    let Some(resized) = gap(start, end) else { continue };
                    // Only the whole gap has a count of its messages.
                    emit(if start == from.0 { event } else { resized });
                }
                _ => emit(event),
            }
            (position, floor) = (None, None);
        }
        self.positions.extend(key.zip(position));
        self.read_until.extend(floor.map(|floor| (stream, floor)));
    }

    /// Ends the reading of a publisher, whose streams were read up to these packets.
    pub(crate) fn finish(
        &mut self,
        publisher: MemberId,
        read_until: Vec<(StreamId, u64)>,
        out: &mut impl FnMut(Named),
    ) {
        self.reading -= 1;
        self.offered.remove(&publisher);
        self.read_until.extend(read_until);
        if let Some(Publisher::Reading(held)) = self.publishers.insert(publisher, Publisher::Live) {
            for item in held {
                self.held.remove(&item.delivery);
                self.push(item, out);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::Message;

    use super::*;
    use crate::delivery::item::Delivery;

    const LIMITS: Limits = Limits { events: 3, bytes: 100 };

    fn message(packet: u64) -> Named {
        let (first, (stream, headers, payload)) = (Sequence(packet), Default::default());
        let message =
            Message::new(stream, first, first, spinglass_core::Draft { headers, payload });
        Named { delivery: Event::Message(message).into(), name: None }
    }

    fn record(got: &mut Vec<String>) -> impl FnMut(Named) {
        |item| match item.delivery {
            Delivery::One(Event::Message(message)) => got.push(message.first.0.to_string()),
            Delivery::One(Event::Gap(gap)) => got.push(format!("{}+{}", gap.from.0, gap.packets)),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn live_messages_follow_the_history_once_and_only_so_many_wait() {
        let (mut past, mut got) = (Past::new(&[]), Vec::new());
        let refused =
            (2..8).filter_map(|it| past.push_live(message(it), LIMITS, &mut record(&mut got)));
        assert_eq!(refused.count(), 2);
        let publisher = past.next_read().unwrap().publisher;
        assert_eq!(past.next_read(), None);
        (0..4).for_each(|packet| past.push(message(packet), &mut record(&mut got)));
        past.finish(publisher, vec![(StreamId::default(), 4)], &mut record(&mut got));
        assert!(past.push_live(message(8), LIMITS, &mut record(&mut got)).is_none());
        assert_eq!(got, ["0", "1", "2", "3", "4", "5", "8"]);
    }

    #[test]
    fn a_resumed_stream_skips_older_packets_and_reports_missing_ones() {
        let position = (stream_key(&StreamId::default()), StreamPosition { first: 4, last: 5 });
        for (packets, expected) in [(2..8, "4 5 6 7"), (6..8, "6 7"), (9..11, "6+3 9 10")] {
            let (mut past, mut got) = (Past::new(&[position]), Vec::new());
            packets.for_each(|packet| past.push(message(packet), &mut record(&mut got)));
            assert_eq!(got.join(" "), expected);
        }
    }
}
