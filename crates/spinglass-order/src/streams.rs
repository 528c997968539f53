//! Which packets of each sender the host has: what may be ordered, acknowledged and delivered.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use crate::ids::{MemberIncarnation, Packets};
use crate::roster::MEMBERS_MAX;

/// Maximum number of tracked packet streams: one per member, and as many for senders whose join has
/// not arrived. At the limit, non-members' streams are evicted until reported again.
pub const STREAMS_MAX: usize = 2 * MEMBERS_MAX;
/// Maximum number of gaps tracked per stream. Beyond it, the last two are merged, so the received
/// packets between them are fetched again or skipped.
pub(crate) const GAPS_MAX: usize = 16;

/// Tracks which multicast packets have arrived from each sender.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Streams {
    streams: BTreeMap<MemberIncarnation, Stream>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Stream {
    /// Every packet below this sequence number has either arrived or is listed in `gaps`.
    until: u64,
    /// The ranges of packets that the multicast layer could not recover, in ascending order.
    gaps: Vec<Packets>,
    /// Ranges of packets beyond `until` that were fetched from other members. At most [`GAPS_MAX`]
    /// are kept; others are fetched again.
    ahead: Vec<Packets>,
}

impl Stream {
    /// Records that every packet below `until` has arrived or is a known gap, and merges any
    /// fetched ranges that this reaches.
    fn advance(&mut self, until: u64) {
        self.until = self.until.max(until);
        while let Some(position) = self.ahead.iter().position(|packets| packets.from <= self.until)
        {
            let packets = self.ahead.swap_remove(position);
            self.until = self.until.max(packets.until);
            self.fill(packets);
        }
    }

    /// Removes `packets`, which are now available, from the recorded gaps.
    fn fill(&mut self, packets: Packets) {
        let rest = |gap: &Packets| {
            let before = Packets { from: gap.from, until: gap.until.min(packets.from) };
            let behind = Packets { from: gap.from.max(packets.until), until: gap.until };
            [before, behind].into_iter().filter(|rest| !rest.is_empty())
        };
        let mut gaps: Vec<Packets> = self.gaps.iter().flat_map(rest).collect();
        if let (true, Some(end)) = (gaps.len() > GAPS_MAX, gaps.last().map(|gap| gap.until)) {
            gaps.truncate(GAPS_MAX);
            if let Some(gap) = gaps.iter_mut().last() {
                gap.until = end;
            }
        }
        self.gaps = gaps;
    }
}

/// The leader's next log entry for a sender: order its packets, or skip them, up to the given
/// exclusive sequence number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    Run(u64),
    Skip(u64),
}

/// A range of packets that this member lacks, and whether the multicast layer may still deliver
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Missing {
    /// The multicast layer has stopped trying to recover these packets.
    Lost(Packets),
    /// The packets are missing, but the multicast layer may still deliver them.
    Late(Packets),
}

impl Streams {
    /// Whether `sender`'s stream is already tracked, or there is room to track it.
    pub(crate) fn has_capacity(&self, sender: MemberIncarnation) -> bool {
        self.streams.len() < STREAMS_MAX || self.streams.contains_key(&sender)
    }

    fn stream(&mut self, sender: MemberIncarnation) -> Option<&mut Stream> {
        self.has_capacity(sender).then(|| self.streams.entry(sender).or_default())
    }

    pub(crate) fn arrived(&mut self, sender: MemberIncarnation, until: u64) {
        if let Some(stream) = self.stream(sender) {
            stream.advance(until);
        }
    }

    /// Records a range of `sender`'s packets as lost. Ranges must be reported in ascending order.
    pub(crate) fn lost(&mut self, sender: MemberIncarnation, packets: Packets) {
        let Some(stream) = self.stream(sender) else { return };
        let packets = Packets { from: packets.from.max(stream.until), until: packets.until };
        if packets.is_empty() {
            return;
        }
        let last_slot = GAPS_MAX - 1;
        match stream.gaps.get_mut(last_slot) {
            Some(last) => last.until = last.until.max(packets.until),
            None => stream.gaps.push(packets),
        }
        stream.advance(packets.until);
    }

    /// Records that packets reported by [`missing`](Self::missing) have been fetched from another
    /// member.
    pub(crate) fn fetched(&mut self, sender: MemberIncarnation, packets: Packets) {
        let Some(stream) = self.stream(sender) else { return };
        stream.fill(packets);
        if packets.until > stream.until && stream.ahead.len() < GAPS_MAX {
            stream.ahead.push(packets);
            stream.advance(0);
        }
    }

    /// The first missing range within `sender`'s `packets`, or `None` if all have arrived.
    pub(crate) fn missing(&self, sender: MemberIncarnation, packets: Packets) -> Option<Missing> {
        let stream = self.streams.get(&sender);
        let mut gaps = stream.into_iter().flat_map(|stream| &stream.gaps);
        if let Some(gap) = gaps.find(|gap| gap.overlaps(packets)) {
            let (from, until) = (gap.from.max(packets.from), gap.until.min(packets.until));
            return Some(Missing::Lost(Packets { from, until }));
        }
        let mut from = stream.map_or(packets.from, |stream| stream.until.max(packets.from));
        let ahead = stream.map_or(&[][..], |stream| &stream.ahead);
        while let Some(fetched) = ahead.iter().find(|it| (it.from..it.until).contains(&from)) {
            from = fetched.until;
        }
        let packets = Packets { from, until: packets.until };
        (!packets.is_empty()).then_some(Missing::Late(packets))
    }

    /// Whether `sender`'s stream has advanced past sequence number `next`.
    pub(crate) fn reaches_beyond(&self, sender: MemberIncarnation, next: u64) -> bool {
        self.streams.get(&sender).is_some_and(|stream| stream.until > next)
    }

    /// Decides whether the leader orders or skips `sender`'s packets from sequence number `next`
    /// on, and how far. `None` if there are no new ones.
    pub(crate) fn next(&self, sender: MemberIncarnation, next: u64) -> Option<Next> {
        let stream = self.streams.get(&sender).filter(|stream| stream.until > next)?;
        match stream.gaps.iter().find(|gap| gap.until > next) {
            Some(gap) if gap.from <= next => Some(Next::Skip(gap.until)),
            Some(gap) => Some(Next::Run(gap.from)),
            None => Some(Next::Run(stream.until)),
        }
    }

    /// Discards the records of `sender`'s lost packets below sequence number `next`, which are no
    /// longer needed.
    pub(crate) fn release(&mut self, sender: MemberIncarnation, next: u64) {
        if let Some(stream) = self.streams.get_mut(&sender) {
            stream.gaps.retain(|gap| gap.until > next);
        }
    }

    /// Stops tracking the streams of the senders for which `is_gone` returns true.
    pub(crate) fn forget(&mut self, is_gone: impl Fn(MemberIncarnation) -> bool) {
        self.streams.retain(|sender, _| !is_gone(*sender));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SENDER: MemberIncarnation = MemberIncarnation {
        member: crate::ids::MemberId([1; 16]),
        incarnation: crate::ids::Incarnation(1),
    };

    fn packets(from: u64, until: u64) -> Packets {
        Packets { from, until }
    }

    #[test]
    fn the_leader_orders_packets_up_to_a_gap_then_skips_the_gap() {
        let mut streams = Streams::default();
        streams.arrived(SENDER, 4);
        streams.lost(SENDER, packets(4, 6));
        streams.arrived(SENDER, 9);
        assert_eq!(streams.next(SENDER, 0), Some(Next::Run(4)));
        assert_eq!(streams.next(SENDER, 4), Some(Next::Skip(6)));
        assert_eq!(streams.next(SENDER, 6), Some(Next::Run(9)));
        assert_eq!(streams.next(SENDER, 9), None);
        assert!(streams.reaches_beyond(SENDER, 8) && !streams.reaches_beyond(SENDER, 9));
    }

    #[test]
    fn fetching_lost_packets_closes_a_sequence_gap_incrementally() {
        let mut streams = Streams::default();
        streams.lost(SENDER, packets(2, 8));
        let missing =
            |streams: &Streams, from, until| streams.missing(SENDER, packets(from, until));
        let lost = |from, until| Some(Missing::Lost(packets(from, until)));
        assert_eq!(missing(&streams, 0, 2), None);
        assert_eq!(missing(&streams, 0, 3), lost(2, 3));
        streams.fetched(SENDER, packets(4, 5));
        assert_eq!(missing(&streams, 0, 8), lost(2, 4));
        assert_eq!(missing(&streams, 4, 7), lost(5, 7));
        assert_eq!(missing(&streams, 4, 5), None);
        streams.fetched(SENDER, packets(0, 8));
        assert_eq!(missing(&streams, 0, 8), None);
    }

    #[test]
    fn packets_fetched_ahead_of_the_multicast_no_longer_count_as_missing() {
        let mut streams = Streams::default();
        assert_eq!(streams.missing(SENDER, packets(3, 5)), Some(Missing::Late(packets(3, 5))));
        streams.arrived(SENDER, 4);
        assert_eq!(streams.missing(SENDER, packets(3, 5)), Some(Missing::Late(packets(4, 5))));
        streams.fetched(SENDER, packets(4, 5));
        assert_eq!(streams.missing(SENDER, packets(3, 5)), None);
        streams.fetched(SENDER, packets(8, 10));
        assert_eq!(streams.missing(SENDER, packets(8, 10)), None);
        assert_eq!(streams.missing(SENDER, packets(5, 10)), Some(Missing::Late(packets(5, 10))));
        streams.lost(SENDER, packets(5, 9));
        assert_eq!(streams.missing(SENDER, packets(5, 10)), Some(Missing::Lost(packets(5, 8))));
        assert_eq!(streams.next(SENDER, 8), Some(Next::Run(10)));
    }

    #[test]
    fn too_many_sequence_gaps_are_merged_into_one_wide_gap() {
        let has = |streams: &Streams, packet| {
            streams.missing(SENDER, packets(packet, packet + 1)).is_none()
        };
        let mut streams = Streams::default();
        for from in (0..100).step_by(2) {
            streams.lost(SENDER, packets(from, from + 1));
            streams.arrived(SENDER, from + 2);
        }
        assert!(has(&streams, 1) && !has(&streams, 91));
        assert_eq!(streams.next(SENDER, 30), Some(Next::Skip(99)));
        streams.release(SENDER, 99);
        assert!(has(&streams, 91));
        streams.forget(|sender| sender == SENDER);
        assert!(!has(&streams, 0));
    }
}
