//! Where the delivery of a stream begins, and from where a lost packet is a gap.
//!
//! A member also holds packets for others, and packets that precede its subscription. Those are
//! neither delivered nor reported when they are lost.

use super::positions::Position;
use crate::time::Instant;

/// The first packet to deliver while all received packets are too old for that.
const NOTHING: u64 = u64::MAX;

#[derive(Debug)]
pub(in crate::multicast) struct DeliveryStart {
    /// Messages that begin in earlier packets are not delivered.
    first: u64,
    /// From this packet on, every loss is a gap, even of a packet that is no longer retained.
    owed_from: u64,
    replay: Replay,
    /// Earlier packets were delivered or reported as lost when the idle stream was last freed.
    floor: u64,
    /// The position from which delivery resumes, once the topic has been checked against the
    /// wildcard subscriptions.
    resumes: Option<Position>,
    /// Whether the stream began here with its first packet, as that was spread.
    is_fresh: bool,
    /// The packets below this number were old when the stream began, and were sent by that time.
    dated: Option<(u64, Instant)>,
    /// Nothing is delivered before this round: partners may still announce older packets.
    discover_until_round: Option<u32>,
}

/// The state of the application's request for the stream's retained messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Replay {
    Unrequested,
    /// No packet has been delivered since the request.
    Awaited,
    Begun,
}

impl DeliveryStart {
    /// Delivery of all packets. `floor` is the first that no earlier run of the stream has covered.
    pub(in crate::multicast) const fn new(floor: u64) -> Self {
        Self {
            first: 0,
            owed_from: u64::MAX,
            replay: Replay::Unrequested,
            floor,
            resumes: None,
            is_fresh: false,
            dated: None,
            discover_until_round: None,
        }
    }

    pub(in crate::multicast) const fn floor(&self) -> u64 {
        self.floor
    }

    // --- the first packet

    /// The first packet to deliver, or `u64::MAX` if there is none yet.
    pub(in crate::multicast) const fn first(&self) -> u64 {
        self.first
    }

    pub(in crate::multicast) const fn has_first(&self) -> bool {
        self.first != NOTHING
    }

    pub(in crate::multicast) const fn begin_at(&mut self, first: u64) {
        self.first = first;
    }

    /// Delivers nothing until [`begin_at`](Self::begin_at), since all packets so far are old.
    pub(in crate::multicast) const fn await_recent(&mut self) {
        self.first = NOTHING;
    }

    pub(in crate::multicast) fn skip_to(&mut self, first: u64) {
        self.first = self.first.max(first);
    }

    pub(in crate::multicast) fn extend_back(&mut self, first: u64) {
        self.first = self.first.min(first);
    }

    pub(in crate::multicast) const fn is_fresh(&self) -> bool {
        self.is_fresh
    }

    pub(in crate::multicast) const fn mark_fresh(&mut self) {
        self.is_fresh = true;
    }

    // --- gaps

    pub(in crate::multicast) const fn owed_from(&self) -> u64 {
        self.owed_from
    }

    pub(in crate::multicast) const fn set_owed_from(&mut self, sequence: u64) {
        self.owed_from = sequence;
    }

    pub(in crate::multicast) fn extend_owed(&mut self, sequence: u64) {
        self.owed_from = self.owed_from.min(sequence);
    }

    // --- retained messages

    /// Delivers the retained messages, from the packet `first` on.
    pub(in crate::multicast) const fn replay_from(&mut self, first: u64) {
        self.first = first;
        self.replay = Replay::Awaited;
    }

    pub(in crate::multicast) fn is_replayed(&self) -> bool {
        self.replay != Replay::Unrequested
    }

    /// Whether delivery starts with retained packets, and none has been delivered yet.
    pub(in crate::multicast) fn awaits_replay(&self) -> bool {
        self.replay == Replay::Awaited
    }

    /// Notes that a packet or a gap is delivered. Returns whether that begins a replay.
    pub(in crate::multicast) fn on_delivery(&mut self) -> bool {
        let begins = self.awaits_replay();
        if begins {
            self.replay = Replay::Begun;
        }
        begins
    }

    // --- the search for older packets

    /// Holds delivery back until `round`, unless it is held back already.
    pub(in crate::multicast) fn discover_until(&mut self, round: u32) {
        self.discover_until_round.get_or_insert(round);
    }

    pub(in crate::multicast) const fn is_discovering(&self) -> bool {
        self.discover_until_round.is_some()
    }

    /// Whether delivery is held back, and may begin in `round`.
    pub(in crate::multicast) fn has_discovered(&self, round: u32) -> bool {
        self.discover_until_round.is_some_and(|until| round >= until)
    }

    pub(in crate::multicast) const fn end_discovery(&mut self) {
        self.discover_until_round = None;
    }

    // --- streams that were idle, or began with old packets

    pub(in crate::multicast) const fn resumes(&self) -> Option<Position> {
        self.resumes
    }

    pub(in crate::multicast) const fn resume_at(&mut self, position: Position) {
        self.resumes = Some(position);
    }

    pub(in crate::multicast) const fn take_resumption(&mut self) -> Option<Position> {
        self.resumes.take()
    }

    /// Notes that the packets below `end` were sent by the time `sent`.
    pub(in crate::multicast) const fn date(&mut self, end: u64, sent: Instant) {
        self.dated = Some((end, sent));
    }

    /// The time by which a packet was sent, if it was old when the stream began.
    pub(in crate::multicast) fn sent_by(&self, sequence: u64) -> Option<Instant> {
        self.dated.filter(|(end, _)| sequence < *end).map(|(_, sent)| sent)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_request_for_retained_messages_begins_one_replay() {
        let mut start = DeliveryStart::new(0);
        assert!(!start.on_delivery() && !start.is_replayed());
        for first in [7, 3] {
            start.replay_from(first);
            assert_eq!((start.first(), start.awaits_replay()), (first, true));
            assert_eq!([start.on_delivery(), start.on_delivery()], [true, false]);
            assert!(start.is_replayed() && !start.awaits_replay());
        }
    }

    #[test]
    fn skipping_does_not_start_a_stream_of_old_packets_but_extending_it_back_does() {
        let mut start = DeliveryStart::new(0);
        start.await_recent();
        start.skip_to(9);
        assert!(!start.has_first());
        start.extend_back(5);
        start.extend_back(8);
        start.skip_to(2);
        assert_eq!(start.first(), 5);
    }

    #[test]
    fn a_second_search_for_older_packets_does_not_prolong_the_first() {
        let mut start = DeliveryStart::new(0);
        assert!(!start.has_discovered(9));
        start.discover_until(4);
        start.discover_until(9);
        assert_eq!([3, 4].map(|round| start.has_discovered(round)), [false, true]);
    }
}
