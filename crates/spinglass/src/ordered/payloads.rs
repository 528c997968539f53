//! The messages of an ordered group that this member has: until they are delivered, and for a while
//! longer, since others may ask for them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use spinglass_order::{Index, Input, Life, MEMBERS_MAX, Packets};

use super::runs::Runs;
use super::snapshot_transfer::STATE_BYTES_MAX;

/// Bytes of messages held at most. Beyond it, the oldest delivered ones go first; then new ones
/// count as lost, and are fetched once it is their turn.
pub(super) const HELD_BYTES_MAX: usize = 64 << 20;
/// The byte limit for messages that a member with a file has fetched. After a restart of all,
/// nothing is delivered until a quorum holds the whole log, which may have twice its snapshot's
/// size.
pub(super) const FETCHED_BYTES_MAX: usize = HELD_BYTES_MAX + 2 * STATE_BYTES_MAX;
/// Bytes of delivered messages held at most.
const KEPT_BYTES_MAX: usize = 16 << 20;
/// The memory overhead of a message, in bytes.
const OVERHEAD: usize = 100;
/// Senders known at most: all members, and as many that join or leave.
const SENDERS_MAX: usize = 2 * MEMBERS_MAX;

#[derive(Debug, Default)]
pub(super) struct Payloads {
    senders: BTreeMap<Life, Sender>,
    bytes: usize,
    /// Delivered runs, the oldest first, and their bytes.
    kept: VecDeque<(Index, Life, Packets)>,
    kept_bytes: usize,
}

#[derive(Debug, Default)]
struct Sender {
    /// The number after the last message that arrived.
    next: u64,
    /// The value of `next` at the last view, if the sender was gone then.
    gone_at: Option<u64>,
    messages: Runs,
}

/// Messages of one sender whose numbers follow each other.
#[derive(Debug)]
pub(super) struct Run {
    pub(super) sender: Life,
    /// The number of the first message.
    pub(super) first: u64,
    pub(super) messages: Vec<Bytes>,
}

impl Run {
    /// Adds a message to the last run if it is the next one there, else as a new run.
    pub(super) fn add(runs: &mut Vec<Self>, sender: Life, number: u64, bytes: Bytes) {
        match runs.last_mut().filter(|run| run.sender == sender && run.until() == Some(number)) {
            Some(run) => run.messages.push(bytes),
            None => runs.push(Self { sender, first: number, messages: vec![bytes] }),
        }
    }

    /// The number after the last one, if there is such a number.
    pub(super) fn until(&self) -> Option<u64> {
        self.first.checked_add(self.messages.len() as u64)
    }
}

impl Payloads {
    /// Accepts a whole run if it is next in its sender's sequence, and fits. Else returns it.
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

    /// Stores a received message, within `bytes_max`. Adds to `news` what the protocol must know.
    /// Returns whether the message is here now, and was not before.
    pub(super) fn take(
        &mut self,
        (life, number): (Life, u64),
        bytes: Bytes,
        bytes_max: usize,
        news: &mut Vec<Input>,
    ) -> bool {
        if !self.has_capacity_for(life) {
            return false;
        }
        let next = self.senders.get(&life).map_or(0, |sender| sender.next);
        let until = number.saturating_add(1);
        let is_next = number >= next;
        if number > next {
            let packets = Packets { from: next, until: number };
            news.push(Input::Lost { sender: life, packets });
        }
        let packets = Packets { from: number, until };
        let Some(is_new) = self.keep((life, number), bytes, bytes_max) else {
            if is_next {
                news.push(Input::Lost { sender: life, packets });
            }
            return false;
        };
        match news.last_mut() {
            Some(Input::Arrived { sender, until: last }) if is_next && *sender == life => {
                *last = until;
            }
            _ if is_next => news.push(Input::Arrived { sender: life, until }),
            _ => news.push(Input::Fetched { sender: life, packets }),
        }
        is_new
    }

    fn has_capacity_for(&self, life: Life) -> bool {
        self.senders.contains_key(&life) || self.senders.len() < SENDERS_MAX
    }

    /// Holds a message. Returns whether it was not here before, or `None` if there is no space.
    fn keep(&mut self, (life, number): (Life, u64), bytes: Bytes, most: usize) -> Option<bool> {
        if !self.has_capacity_for(life) {
            return None;
        }
        let size = bytes.len() + OVERHEAD;
        while self.bytes + size > HELD_BYTES_MAX && self.drop_oldest() {}
        let sender = self.senders.entry(life).or_default();
        sender.next = sender.next.max(number.saturating_add(1));
        if self.bytes + size > most {
            return None;
        }
        let is_new = sender.messages.insert(number, bytes);
        self.bytes += if is_new { size } else { 0 };
        Some(is_new)
    }

    /// Holds a message from this member's own file. The bound does not apply: the message may be
    /// committed, and no other member may have it.
    pub(super) fn restore(&mut self, life: Life, number: u64, bytes: Bytes) {
        let size = bytes.len() + OVERHEAD;
        let sender = self.senders.entry(life).or_default();
        sender.next = sender.next.max(number.saturating_add(1));
        if sender.messages.insert(number, bytes) {
            self.bytes += size;
        }
    }

    /// All senders of which something is here.
    pub(super) fn senders(&self) -> Vec<Life> {
        self.senders.keys().copied().collect()
    }

    /// All messages from each sender's given one on.
    pub(super) fn behind(
        &self,
        next: impl Fn(Life) -> u64,
    ) -> impl Iterator<Item = (Life, u64, &Bytes)> {
        self.senders.iter().flat_map(move |(life, sender)| {
            let messages = sender.messages.range(from(next(*life)));
            messages.map(|(number, bytes)| (*life, number, bytes))
        })
    }

    /// Reports which messages of a member are here, from the number `next` on.
    pub(super) fn report_held(&mut self, life: Life, next: u64, news: &mut Vec<Input>) {
        if !self.has_capacity_for(life) {
            return;
        }
        let sender = self.senders.entry(life).or_default();
        // Earlier messages are of no interest.
        sender.next = sender.next.max(next);
        let mut reported = next;
        for (number, _) in sender.messages.range(from(next)) {
            if number > reported {
                let packets = Packets { from: reported, until: number };
                news.push(Input::Lost { sender: life, packets });
            }
            reported = number.saturating_add(1);
            match news.last_mut() {
                Some(Input::Arrived { sender, until }) if *sender == life => *until = reported,
                _ => news.push(Input::Arrived { sender: life, until: reported }),
            }
        }
    }

    /// The messages of a run, which is delivered now. They stay for others.
    pub(super) fn deliver(&mut self, at: Index, life: Life, packets: Packets) -> Vec<Bytes> {
        let count = usize::try_from(packets.until - packets.from).unwrap_or(0);
        let mut messages = Vec::with_capacity(count.min(self.bytes / OVERHEAD));
        self.some(life, packets).for_each(|(_, bytes)| messages.push(bytes));
        self.kept.push_back((at, life, packets));
        self.kept_bytes += messages.iter().map(|bytes| bytes.len() + OVERHEAD).sum::<usize>();
        while self.kept_bytes > KEPT_BYTES_MAX && self.drop_oldest() {}
        messages
    }

    /// Some of a member's messages, as far as they are here.
    pub(super) fn some(
        &self,
        life: Life,
        packets: Packets,
    ) -> impl Iterator<Item = (u64, Bytes)> + '_ {
        let sender = self.senders.get(&life).into_iter();
        let messages = sender.flat_map(move |it| it.messages.range(packets));
        messages.map(|(number, bytes)| (number, bytes.clone()))
    }

    /// The first of some messages that is not here, or the end.
    pub(super) fn first_missing(&self, life: Life, packets: Packets) -> u64 {
        let Some(sender) = self.senders.get(&life) else { return packets.from };
        let held = sender.messages.range(packets);
        held.zip(packets.from..).take_while(|((number, _), at)| number == at).count() as u64
            + packets.from
    }

    /// Removes messages that nobody will ask for, and returns them.
    pub(super) fn remove(&mut self, life: Life, packets: Packets) -> Vec<Bytes> {
        let Some(sender) = self.senders.get_mut(&life) else { return Vec::new() };
        let removed = sender.messages.remove(packets);
        self.bytes -= removed.iter().map(|bytes| bytes.len() + OVERHEAD).sum::<usize>();
        removed
    }

    /// Drops the messages of entries up to this one, which nobody asks for any more.
    pub(super) fn release(&mut self, oldest: Index) {
        while self.kept.front().is_some_and(|(at, ..)| *at <= oldest) {
            self.drop_oldest();
        }
    }

    fn drop_oldest(&mut self) -> bool {
        let Some((_, life, packets)) = self.kept.pop_front() else { return false };
        let before = self.bytes;
        self.remove(life, packets);
        self.kept_bytes = self.kept_bytes.saturating_sub(before - self.bytes);
        true
    }

    /// Forgets senders that are gone, and those without messages that are not here. Messages of
    /// others stay: their senders may be about to join. So do those that have come since the last
    /// view, as their sender may have joined again by an entry that is not here yet.
    pub(super) fn forget(
        &mut self,
        is_here: impl Fn(Life) -> bool,
        is_gone: impl Fn(Life) -> bool,
    ) {
        let kept = &self.kept;
        let is_kept = |life: Life| kept.iter().any(|(_, sender, _)| *sender == life);
        let bytes = &mut self.bytes;
        self.senders.retain(|life, sender| {
            let gone_at = is_gone(*life).then_some(sender.next);
            let is_new = std::mem::replace(&mut sender.gone_at, gone_at) != gone_at;
            let may_come = !sender.messages.is_empty() && (gone_at.is_none() || is_new);
            let stays = is_here(*life) || may_come || is_kept(*life);
            let messages = sender.messages.range(from(0)).filter(|_| !stays);
            *bytes -= messages.map(|(_, bytes)| bytes.len() + OVERHEAD).sum::<usize>();
            stays
        });
    }
}

/// All packets from a number on.
const fn from(number: u64) -> Packets {
    Packets { from: number, until: u64::MAX }
}

#[cfg(test)]
mod tests {
    use spinglass_order::{Incarnation, MemberId};

    use super::*;

    const SENDER: Life = Life { member: MemberId([1; 16]), incarnation: Incarnation(1) };

    fn packets(from: u64, until: u64) -> Packets {
        Packets { from, until }
    }

    fn take(payloads: &mut Payloads, number: u64) -> Vec<Input> {
        let mut news = Vec::new();
        payloads.take((SENDER, number), vec![number as u8; 1000].into(), HELD_BYTES_MAX, &mut news);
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
    fn delivered_payloads_are_retained_until_their_entry_is_released() {
        let mut payloads = Payloads::default();
        (0..10).for_each(|number| drop(take(&mut payloads, number)));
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
            payloads.take((SENDER, number), large.clone(), HELD_BYTES_MAX, &mut news);
        }
        assert!(payloads.bytes <= HELD_BYTES_MAX);
        let is_lost = |input: &&Input| matches!(input, Input::Lost { .. });
        assert_eq!(news.iter().filter(is_lost).count(), 200 - 63);
        payloads.deliver(Index(1), SENDER, packets(0, 40));
        assert!(payloads.kept_bytes <= KEPT_BYTES_MAX);
        for byte in 0..=255 {
            for incarnation in 0..4 {
                let life =
                    Life { member: MemberId([byte; 16]), incarnation: Incarnation(incarnation) };
                payloads.take((life, 0), Bytes::new(), HELD_BYTES_MAX, &mut news);
            }
        }
        assert!(payloads.senders.len() <= SENDERS_MAX);
    }
}
