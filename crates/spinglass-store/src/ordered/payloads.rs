//! The messages of an ordered group that this member has: until they are delivered, and for a while
//! longer, since others may ask for them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass_order::{Index, Input, MEMBERS_MAX, MemberIncarnation, Packets};

use super::runs::Runs;
use super::snapshot_transfer::STATE_BYTES_MAX;

/// The memory limit for an ordered group's payloads. At the limit, the oldest delivered ones are
/// evicted; then new ones are dropped, and fetched again when needed.
pub(super) const HELD_BYTES_MAX: usize = 64 << 20;
/// The higher memory limit for payloads fetched by a member with a write-ahead log. After all
/// members restart, nothing is delivered until a quorum holds the whole log, which may be twice the
/// snapshot's size.
pub(super) const FETCHED_BYTES_MAX: usize = HELD_BYTES_MAX + 2 * STATE_BYTES_MAX;
/// The maximum bytes of already delivered messages that are retained for other members to fetch.
const KEPT_BYTES_MAX: usize = 16 << 20;
/// The memory overhead of a message, in bytes.
const OVERHEAD: usize = 100;
/// The maximum number of senders whose payloads are tracked: a full group, plus as many that are
/// joining or leaving.
const SENDERS_MAX: usize = 2 * MEMBERS_MAX;

#[derive(Debug, Default)]
pub(super) struct Payloads {
    senders: BTreeMap<MemberIncarnation, Sender>,
    bytes: usize,
    /// The delivered message ranges still retained, oldest first, as (log index, sender, range).
    /// `kept_bytes` is their size.
    kept: VecDeque<(Index, MemberIncarnation, Packets)>,
    kept_bytes: usize,
}

#[derive(Debug, Default)]
struct Sender {
    /// One past the highest sequence number received from this sender.
    next: u64,
    /// The value of `next` at the last membership change, if the sender had left by then. It
    /// reveals messages that have arrived since.
    gone_at: Option<u64>,
    messages: Runs,
}

/// A batch of one sender's messages with consecutive sequence numbers.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) sender: MemberIncarnation,
    /// The sender's sequence number for the first message of the batch.
    pub(super) first: u64,
    pub(super) messages: Vec<Bytes>,
}

impl Run {
    /// Appends a message to the last batch in `runs` if it has the same sender and the next
    /// sequence number. Otherwise starts a new batch.
    pub(super) fn add(runs: &mut Vec<Self>, sender: MemberIncarnation, number: u64, bytes: Bytes) {
        match runs.last_mut().filter(|run| run.sender == sender && run.until() == Some(number)) {
            Some(run) => run.messages.push(bytes),
            None => runs.push(Self { sender, first: number, messages: vec![bytes] }),
        }
    }

    /// The sequence number that follows the batch's last message; `None` on overflow.
    pub(super) fn until(&self) -> Option<u64> {
        self.first.checked_add(self.messages.len() as u64)
    }
}

impl Payloads {
    /// Stores a whole batch if it continues its sender's sequence and fits in memory, and reports
    /// that in `news`. Otherwise returns the batch.
    pub(super) fn take_next(&mut self, run: Run, news: &mut Vec<Input>) -> Option<Run> {
        let size: usize = run.messages.iter().map(|bytes| bytes.len() + OVERHEAD).sum();
        let is_next =
            |it: &&mut Sender| it.next == run.first && self.bytes + size <= HELD_BYTES_MAX;
        let sender = self.senders.get_mut(&run.sender).filter(is_next);
        let Some((sender, until)) = sender.zip(run.until()) else { return Some(run) };
        sender.next = until;
        sender.messages.append(run.first, run.messages);
        self.bytes += size;
        news.push(Input::Arrived { sender: run.sender, until });
        None
    }

    /// Stores a received message if total memory stays within `bytes_max`, and appends arrival and
    /// loss events to `news`. Returns whether it was newly stored.
    pub(super) fn take(
        &mut self,
        member: MemberIncarnation,
        number: u64,
        bytes: Bytes,
        bytes_max: usize,
        news: &mut Vec<Input>,
    ) -> bool {
        if !self.has_capacity_for(member) {
            return false;
        }
        let next = self.senders.get(&member).map_or(0, |sender| sender.next);
        let until = number.saturating_add(1);
        let is_next = number >= next;
        if number > next {
            let packets = Packets { from: next, until: number };
            news.push(Input::Lost { sender: member, packets });
        }
        let packets = Packets { from: number, until };
        let Some(is_new) = self.keep(member, number, bytes, bytes_max) else {
            if is_next {
                news.push(Input::Lost { sender: member, packets });
            }
            return false;
        };
        match news.last_mut() {
            Some(Input::Arrived { sender, until: last }) if is_next && *sender == member => {
                *last = until;
            }
            _ if is_next => news.push(Input::Arrived { sender: member, until }),
            _ => news.push(Input::Fetched { sender: member, packets }),
        }
        is_new
    }

    fn has_capacity_for(&self, member: MemberIncarnation) -> bool {
        self.senders.contains_key(&member) || self.senders.len() < SENDERS_MAX
    }

    /// Stores a message, evicting delivered ones if needed. Returns whether it is new, or `None` if
    /// it does not fit within `most` bytes.
    fn keep(
        &mut self,
        member: MemberIncarnation,
        number: u64,
        bytes: Bytes,
        most: usize,
    ) -> Option<bool> {
        if !self.has_capacity_for(member) {
            return None;
        }
        let size = bytes.len() + OVERHEAD;
        while self.bytes + size > HELD_BYTES_MAX && self.drop_oldest() {}
        let sender = self.senders.entry(member).or_default();
        sender.next = sender.next.max(number.saturating_add(1));
        if self.bytes + size > most {
            return None;
        }
        let is_new = sender.messages.insert(number, bytes);
        self.bytes += if is_new { size } else { 0 };
        Some(is_new)
    }

    /// Stores a message recovered from the write-ahead log, ignoring the memory limit: it may be
    /// committed, and no other member may have it.
    pub(super) fn restore(&mut self, member: MemberIncarnation, number: u64, bytes: Bytes) {
        let size = bytes.len() + OVERHEAD;
        let sender = self.senders.entry(member).or_default();
        sender.next = sender.next.max(number.saturating_add(1));
        if sender.messages.insert(number, bytes) {
            self.bytes += size;
        }
    }

    /// Lists the member incarnations whose messages this buffer tracks.
    pub(super) fn senders(&self) -> Vec<MemberIncarnation> {
        self.senders.keys().copied().collect()
    }

    /// Iterates over every sender's stored messages, starting at the sequence number
    /// `next(sender)`.
    pub(super) fn behind(
        &self,
        next: impl Fn(MemberIncarnation) -> u64,
    ) -> impl Iterator<Item = (MemberIncarnation, u64, &Bytes)> {
        self.senders.iter().flat_map(move |(member, sender)| {
            let messages = sender.messages.range(from(next(*member)));
            messages.map(|(number, bytes)| (*member, number, bytes))
        })
    }

    /// Appends to `news` which of a sender's messages, from sequence number `next` on, are stored
    /// and which are missing.
    pub(super) fn report_held(
        &mut self,
        member: MemberIncarnation,
        next: u64,
        news: &mut Vec<Input>,
    ) {
        if !self.has_capacity_for(member) {
            return;
        }
        let sender = self.senders.entry(member).or_default();
        // Earlier messages are of no interest.
        sender.next = sender.next.max(next);
        let mut reported = next;
        for (number, _) in sender.messages.range(from(next)) {
            if number > reported {
                let packets = Packets { from: reported, until: number };
                news.push(Input::Lost { sender: member, packets });
            }
            reported = number.saturating_add(1);
            match news.last_mut() {
                Some(Input::Arrived { sender, until }) if *sender == member => *until = reported,
                _ => news.push(Input::Arrived { sender: member, until: reported }),
            }
        }
    }

    /// Returns a sender's messages in the range `packets` for delivery, and retains them for other
    /// members to fetch.
    pub(super) fn deliver(
        &mut self,
        at: Index,
        member: MemberIncarnation,
        packets: Packets,
    ) -> Vec<Bytes> {
        let count = usize::try_from(packets.until - packets.from).unwrap_or(0);
        let mut messages = Vec::with_capacity(count.min(self.bytes / OVERHEAD));
        for (_, bytes) in self.some(member, packets) {
            messages.push(bytes);
        }
        self.kept.push_back((at, member, packets));
        self.kept_bytes += messages.iter().map(|bytes| bytes.len() + OVERHEAD).sum::<usize>();
        while self.kept_bytes > KEPT_BYTES_MAX && self.drop_oldest() {}
        messages
    }

    /// Iterates over a sender's stored messages in the range `packets`, skipping missing ones.
    pub(super) fn some(
        &self,
        member: MemberIncarnation,
        packets: Packets,
    ) -> impl Iterator<Item = (u64, Bytes)> + '_ {
        let sender = self.senders.get(&member).into_iter();
        let messages = sender.flat_map(move |it| it.messages.range(packets));
        messages.map(|(number, bytes)| (number, bytes.clone()))
    }

    /// Returns the first sequence number in `packets` whose message is not stored, or the range's
    /// end if none is missing.
    pub(super) fn first_missing(&self, member: MemberIncarnation, packets: Packets) -> u64 {
        let Some(sender) = self.senders.get(&member) else { return packets.from };
        let held = sender.messages.range(packets);
        held.zip(packets.from..).take_while(|((number, _), at)| number == at).count() as u64
            + packets.from
    }

    /// Removes and returns a sender's messages in the range `packets`, once no other member will
    /// request them.
    pub(super) fn remove(&mut self, member: MemberIncarnation, packets: Packets) -> Vec<Bytes> {
        let Some(sender) = self.senders.get_mut(&member) else { return Vec::new() };
        let removed = sender.messages.remove(packets);
        self.bytes -= removed.iter().map(|bytes| bytes.len() + OVERHEAD).sum::<usize>();
        removed
    }

    /// Drops the retained messages of log entries up to and including `oldest`, which no member
    /// will request any more.
    pub(super) fn release(&mut self, oldest: Index) {
        while self.kept.front().is_some_and(|(at, ..)| *at <= oldest) {
            self.drop_oldest();
        }
    }

    fn drop_oldest(&mut self) -> bool {
        let Some((_, member, packets)) = self.kept.pop_front() else { return false };
        let before = self.bytes;
        self.remove(member, packets);
        self.kept_bytes = self.kept_bytes.saturating_sub(before - self.bytes);
        true
    }

    /// Drops the state of departed senders, and of non-members without stored messages. Keeps
    /// messages of senders that may be about to join, and those that arrived since the last
    /// membership change, whose sender may have rejoined.
    pub(super) fn forget(
        &mut self,
        is_here: impl Fn(MemberIncarnation) -> bool,
        is_gone: impl Fn(MemberIncarnation) -> bool,
    ) {
        let kept = &self.kept;
        let is_kept =
            |member: MemberIncarnation| kept.iter().any(|(_, sender, _)| *sender == member);
        let bytes = &mut self.bytes;
        self.senders.retain(|member, sender| {
            let gone_at = is_gone(*member).then_some(sender.next);
            let is_new = std::mem::replace(&mut sender.gone_at, gone_at) != gone_at;
            let may_come = !sender.messages.is_empty() && (gone_at.is_none() || is_new);
            let stays = is_here(*member) || may_come || is_kept(*member);
            let messages = sender.messages.range(from(0)).filter(|_| !stays);
            *bytes -= messages.map(|(_, bytes)| bytes.len() + OVERHEAD).sum::<usize>();
            stays
        });
    }
}

/// Returns the open-ended range of sequence numbers that starts at `number`.
const fn from(number: u64) -> Packets {
    Packets { from: number, until: u64::MAX }
}

#[cfg(test)]
mod tests {
    use spinglass_order::{Incarnation, MemberId};

    use super::*;

    const SENDER: MemberIncarnation =
        MemberIncarnation { member: MemberId([1; 16]), incarnation: Incarnation(1) };

    fn packets(from: u64, until: u64) -> Packets {
        Packets { from, until }
    }

    fn take(payloads: &mut Payloads, number: u64) -> Vec<Input> {
        let mut news = Vec::new();
        payloads.take(SENDER, number, vec![number as u8; 1000].into(), HELD_BYTES_MAX, &mut news);
        news
    }

    #[test]
    fn a_sequence_gap_is_reported_as_lost_and_can_be_filled_later() {
        let mut payloads = Payloads::default();
        let arrived = |until| Input::Arrived { sender: SENDER, until };
        let lost = |from, until| Input::Lost { sender: SENDER, packets: packets(from, until) };
        assert_eq!(take(&mut payloads, 0), [arrived(1)]);
        assert_eq!(take(&mut payloads, 3), [lost(1, 3), arrived(4)]);
        let fetched = Input::Fetched { sender: SENDER, packets: packets(2, 3) };
        assert_eq!(take(&mut payloads, 2), [fetched]);
        let mut news = Vec::new();
        payloads.report_held(SENDER, 0, &mut news);
        assert_eq!(news, [arrived(1), lost(1, 2), arrived(4)]);
        news.clear();
        payloads.report_held(SENDER, 7, &mut news);
        assert_eq!((news, take(&mut payloads, 7)), (vec![], vec![arrived(8)]));
    }

    #[test]
    fn delivered_payloads_are_retained_until_their_log_entry_is_released() {
        let mut payloads = Payloads::default();
        for number in 0..10 {
            drop(take(&mut payloads, number));
        }
        let delivered = payloads.deliver(Index(5), SENDER, packets(0, 8));
        assert_eq!(delivered.len(), 8);
        payloads.forget(|_| false, |_| true);
        assert_eq!(payloads.some(SENDER, packets(0, 10)).count(), 10);
        payloads.release(Index(4));
        assert_eq!(payloads.some(SENDER, packets(0, 10)).count(), 10);
        payloads.release(Index(5));
        payloads.forget(|_| false, |_| false);
        assert_eq!(payloads.some(SENDER, packets(0, 10)).count(), 2, "it may be about to join");
        payloads.forget(|_| false, |_| true);
        assert_eq!(payloads.some(SENDER, packets(0, 10)).count(), 2, "it may have joined again");
        payloads.forget(|_| false, |_| true);
        assert_eq!((payloads.bytes, payloads.kept_bytes, payloads.senders.len()), (0, 0, 0));
    }

    #[test]
    fn payload_memory_is_bounded_for_any_input() {
        let mut payloads = Payloads::default();
        let mut news = Vec::new();
        let large = Bytes::from(vec![0; 1 << 20]);
        for number in 0..200 {
            payloads.take(SENDER, number, large.clone(), HELD_BYTES_MAX, &mut news);
        }
        assert!(payloads.bytes <= HELD_BYTES_MAX);
        let is_lost = |input: &&Input| matches!(input, Input::Lost { .. });
        assert_eq!(news.iter().filter(is_lost).count(), 200 - 63);
        payloads.deliver(Index(1), SENDER, packets(0, 40));
        assert!(payloads.kept_bytes <= KEPT_BYTES_MAX);
        for byte in 0..=255 {
            for incarnation in 0..4 {
                let member = MemberIncarnation {
                    member: MemberId([byte; 16]),
                    incarnation: Incarnation(incarnation),
                };
                payloads.take(member, 0, Bytes::new(), HELD_BYTES_MAX, &mut news);
            }
        }
        assert!(payloads.senders.len() <= SENDERS_MAX);
    }
}
