//! The packets of one stream by their numbers: held, missing, delivered or released.
//!
//! ```text
//!   released │ kept by long-term bufferers │ kept by everybody │ arrived, waiting for a hole
//!            base                          idle               next                        high
//! ```
//!
//! Invariants: `base <= idle <= next <= high`; every number in `base..high` has one slot; a number
//! has a hole exactly if its slot is `Missing`; a packet outside the share is held if it comes, and
//! no hole if it does not; but for `discover` and `rewind`, `next` and `base` only grow, and a
//! packet that was given up or delivered stays so.

use alloc::collections::{BTreeMap, VecDeque};
use core::ops::Range;

use bytes::Bytes;

use super::slot::{Holding, Hole, Next, Released, Slot};
use crate::interest::load::Load;
use crate::multicast::retention::held_runs::{HeldRuns, shrink};
use crate::packet::held::{HeldRef, HeldRun};
use crate::packet::pool::Pool;
use crate::time::Instant;

/// Packets that one stream tracks at once, missing or held. If its sender gets farther ahead, the
/// oldest are dropped.
const WINDOW_PACKETS: usize = 1 << 18;
/// Maximum number of packets that one jump in sequence numbers can mark as missing. Earlier ones
/// are given up at once.
pub(in crate::multicast) const HOLES_PER_PACKET_MAX: u64 = 1 << 16;

#[derive(Debug)]
pub(in crate::multicast) struct Window {
    base: u64,
    slots: VecDeque<Slot>,
    /// The stream's buffered packets, whose slots are marked [`Slot::Held`].
    runs: HeldRuns,
    next: u64,
    idle: u64,
    trim: u64,
    holes: BTreeMap<u64, Hole>,
    /// The sequence number of the first retained packet, as of the last `release`.
    kept_from: u64,
    /// A gap before `next` that has not been reported yet: its first packet, and how many.
    skipped: Option<(u64, u64)>,
    /// Packets discarded when the stream skipped far ahead, which the node still counts as
    /// buffered.
    dropped: Released,
}

/// The packets that a stream spares from a release, whatever their age.
#[derive(Debug, Clone, Copy)]
pub(super) struct Spared {
    /// The first retained packet.
    pub(super) kept_from: u64,
    /// The round until which a member that catches up may want old packets.
    pub(super) awaited_until: u32,
}

impl Window {
    /// Creates a window of which nothing is known below `start`.
    pub(super) fn new(start: u64) -> Self {
        Self {
            base: start,
            slots: VecDeque::new(),
            runs: HeldRuns::default(),
            next: start,
            idle: start,
            trim: start,
            holes: BTreeMap::new(),
            kept_from: start,
            skipped: None,
            dropped: Released::default(),
        }
    }

    pub(super) const fn base(&self) -> u64 {
        self.base
    }

    /// Whether all packets were delivered or given up, and none below `first` is still buffered.
    pub(super) fn holds_only_from(&self, first: u64) -> bool {
        self.idle == self.high()
            && self.base >= first
            && self.dropped.packets == 0
            && self.skipped.is_none()
    }

    /// Stores the packet `sequence`, which is in the window or the next after it. Returns the hole
    /// that it fills.
    pub(super) fn insert(&mut self, sequence: u64, held: HeldRun) -> Option<Hole> {
        if sequence == self.high() {
            self.slots.push_back(Slot::Missing);
        }
        if let Some(slot) = self.slot_mut(sequence).filter(|slot| **slot != Slot::Held) {
            *slot = Slot::Held;
            self.runs.insert(held);
        }
        self.holes.remove(&sequence)
    }

    /// Stores packets that continue the window without a hole.
    pub(super) fn append(&mut self, run: HeldRun) {
        self.slots.extend(core::iter::repeat_n(Slot::Held, run.packets()));
        self.runs.insert(run);
    }

    /// Adds a packet that has not arrived at the end. If it is missing, its state is `hole`.
    pub(super) fn push_unseen(&mut self, slot: Slot, hole: Hole) {
        if slot == Slot::Missing {
            self.holes.insert(self.high(), hole);
        }
        self.slots.push_back(slot);
    }

    /// Extends a window from which nothing was delivered back to `start`.
    pub(super) fn extend_back(&mut self, start: u64, hole: Hole, slot_of: impl Fn(u64) -> Slot) {
        if start >= self.base || self.next != self.base {
            return;
        }
        for sequence in (start..self.base).rev() {
            let slot = slot_of(sequence);
            if slot == Slot::Missing {
                self.holes.insert(sequence, hole);
            }
            self.slots.push_front(slot);
        }
        (self.base, self.next, self.idle, self.trim) = (start, start, start, start);
    }

    /// Marks a packet that is not held, or the next after the window, as missing.
    pub(super) fn set_missing(&mut self, sequence: u64, hole: Hole) {
        if sequence == self.high() {
            self.push_unseen(Slot::Missing, hole);
        } else if let Some(slot) = self.slot_mut(sequence) {
            *slot = Slot::Missing;
            self.holes.insert(sequence, hole);
        }
    }

    /// Stops waiting for a missing packet, for the reason that `state` gives.
    pub(super) fn set_absent(&mut self, sequence: u64, state: Slot) {
        self.holes.remove(&sequence);
        if let Some(slot) = self.slot_mut(sequence) {
            *slot = state;
        }
    }

    /// Stops waiting for the packets below `first`, without a gap.
    pub(super) fn pass_over_until(&mut self, first: u64) {
        while let Some((&sequence, _)) = self.holes.range(..first).next() {
            self.set_absent(sequence, Slot::PassedOver);
        }
    }

    /// Resets the repair state of the missing packets from `from` on, so that none is requested
    /// before `due`. Returns whether there are any.
    pub(super) fn postpone_from(&mut self, from: u64, due: Instant, round: u32) -> bool {
        let mut is_any = false;
        for (_, hole) in self.holes.range_mut(from..) {
            *hole = Hole { noticed_round: hole.noticed_round, ..Hole::new(due, round, hole.load) };
            is_any = true;
        }
        is_any
    }

    /// Turns all undelivered packets into one gap. None of them may be missing.
    pub(super) fn skip_undelivered(&mut self) {
        let from = self.skipped.map_or(self.next, |(from, _)| from);
        self.skipped = Some((from, self.high() - from));
        self.next = self.high();
    }

    /// The content of the packet just popped, and of adjacent ones up to `packets_max` in all.
    pub(super) fn popped_content(&self, packets_max: usize) -> Bytes {
        let sequence = self.next - 1;
        let run = self.runs.find(sequence);
        run.map_or_else(Bytes::new, |run| run.contents_from(sequence, packets_max))
    }

    /// Moves delivery back to `from`. Of the packets that the member `takes`, released ones become
    /// missing, as do those from `kept` on that it has passed over.
    pub(super) fn rewind(&mut self, from: u64, kept: u64, hole: Hole, takes: impl Fn(u64) -> bool) {
        for _ in from..self.base {
            self.slots.push_front(Slot::Released);
        }
        self.base = self.base.min(from);
        for sequence in from..self.next {
            let is_taken = takes(sequence);
            match self.slot_mut(sequence) {
                Some(slot @ Slot::Released) if !is_taken => *slot = Slot::PassedOver,
                Some(Slot::PassedOver) if !is_taken || sequence < kept => (),
                Some(Slot::Released | Slot::PassedOver) => self.set_missing(sequence, hole),
                _ => (),
            }
        }
        self.next = from;
        self.runs.rewind(from);
        (self.idle, self.trim) = (self.idle.min(from), self.trim.min(from));
    }

    /// See [`Stream::release`](super::stream::Stream::release).
    pub(super) fn release(
        &mut self,
        round: u32,
        holding: Holding,
        spared: Spared,
        pool: &mut Pool,
        mut is_bufferer: impl FnMut(u64, Load) -> bool,
    ) -> Released {
        let Spared { kept_from, awaited_until } = spared;
        let mut released = core::mem::take(&mut self.dropped);
        self.kept_from = kept_from;
        let age = |run: &HeldRun| round.saturating_sub(run.head().round);
        let requested_since = round.saturating_add(1).saturating_sub(holding.idle);
        let thin = |run: HeldRun| {
            released.add(&run);
            mark(&mut self.slots, self.base, &run, Slot::Released);
            let kept = run.thin(requested_since, &mut is_bufferer, pool)?;
            released.remove(&kept);
            mark(&mut self.slots, self.base, &kept, Slot::Held);
            Some(kept)
        };
        self.idle = self.idle.max(self.runs.age(self.next, |run| age(run) >= holding.idle, thin));
        while let Some(oldest) = self.runs.first() {
            let is_spared = round < awaited_until && released.bytes >= holding.excess_bytes;
            let is_young = age(oldest) < if is_spared { holding.longest } else { holding.long };
            let until = if is_young { 0 } else { self.idle.min(self.kept_from) };
            let Some(run) = self.runs.pop_first(until) else { break };
            released.add(&run);
            run.recycle(pool);
        }
        let base = self.runs.first().map_or(self.idle, |run| self.idle.min(run.range().start));
        self.slots.drain(..(base - self.base) as usize);
        (self.base, self.trim) = (base, self.trim.max(base));
        shrink(&mut self.slots);
        released
    }

    /// Returns one past the stream's highest known sequence number.
    pub(in crate::multicast) fn high(&self) -> u64 {
        self.base.saturating_add(self.slots.len() as u64)
    }

    /// The sequence number from which this member can resend every packet that it does not lack.
    /// For its own stream, that includes all retained packets.
    pub(in crate::multicast) fn low(&self, is_own: bool) -> u64 {
        let kept = self.kept_from.max(self.trim).clamp(self.base, self.idle);
        if is_own { kept } else { self.idle }
    }

    /// Whether none of the stream's packets is held or missing.
    pub(in crate::multicast) fn is_empty(&self) -> bool {
        self.slots.is_empty() && self.dropped.packets == 0
    }

    /// Packets discarded when the stream skipped far ahead, which the node still counts as
    /// buffered.
    pub(in crate::multicast) const fn dropped(&self) -> Released {
        self.dropped
    }

    /// Returns the first sequence number that was neither delivered nor declared lost.
    pub(in crate::multicast) const fn next(&self) -> u64 {
        self.next
    }

    /// The missing packets, by number.
    pub(in crate::multicast) const fn holes(&self) -> &BTreeMap<u64, Hole> {
        &self.holes
    }

    pub(in crate::multicast) fn has_holes(&self) -> bool {
        !self.holes.is_empty()
    }

    /// Whether the requests for the stream's oldest missing packet back off.
    pub(in crate::multicast) fn backs_off(&self) -> bool {
        self.holes.values().next().is_some_and(|hole| hole.backoff.is_active())
    }

    /// Frees the memory that the stream's present packets do not need.
    pub(in crate::multicast) fn compact(&mut self) {
        self.slots.shrink_to_fit();
        self.runs.shrink_to_fit();
    }

    /// The mutable repair state of the packet `sequence`, if it is missing.
    pub(in crate::multicast) fn hole_mut(&mut self, sequence: u64) -> Option<&mut Hole> {
        self.holes.get_mut(&sequence)
    }

    /// Notes a request for a packet. If it is held, it is held for longer.
    pub(in crate::multicast) fn on_request(&mut self, sequence: u64, round: u32) {
        if self.slot(sequence) == Some(&Slot::Held) {
            self.runs.on_request(sequence, round);
        }
    }

    /// Returns the packet with this sequence number, if it is buffered.
    pub(in crate::multicast) fn held(&self, sequence: u64) -> Option<HeldRef<'_>> {
        self.run_of(sequence)?.get(sequence)
    }

    pub(in crate::multicast) fn run_of(&self, sequence: u64) -> Option<&HeldRun> {
        self.slot(sequence).filter(|slot| **slot == Slot::Held)?;
        self.runs.find(sequence)
    }

    /// The size of the stream's held packets.
    pub(in crate::multicast) const fn held_bytes(&self) -> usize {
        self.runs.bytes()
    }

    /// Whether a packet of this number would be new.
    pub(in crate::multicast) fn wants(&self, sequence: u64) -> bool {
        match self.slot(sequence) {
            None => sequence >= self.high(),
            // Others may lack it, as long as it would be held like any other.
            Some(Slot::PassedOver | Slot::Thinned) => sequence >= self.idle,
            Some(slot) => matches!(slot, Slot::Missing),
        }
    }

    /// Whether `sequence` is too far ahead to track all packets before it as missing, so that the
    /// stream would skip ahead.
    pub(in crate::multicast) fn would_jump(&self, sequence: u64) -> bool {
        sequence.saturating_sub(HOLES_PER_PACKET_MAX) > self.high()
    }

    /// Begins the stream anew at `until`, after a jump too far to follow. Everything before it that
    /// was not delivered is one gap.
    pub(super) fn jump(&mut self, until: u64) {
        self.skipped = Some((self.next, until - self.next));
        for run in core::mem::take(&mut self.runs).iter() {
            self.dropped.add(run);
        }
        self.holes.clear();
        self.slots.clear();
        (self.base, self.next, self.idle, self.trim) = (until, until, until, until);
    }

    /// The next packet or gap in order, if there is one.
    pub(in crate::multicast) fn pop_next(&mut self) -> Option<Next> {
        if let Some((from, packets)) = self.skipped.take() {
            return Some(Next::Lost { from, packets, thinned: 0 });
        }
        match self.slot(self.next)? {
            Slot::Missing => None,
            Slot::Held => {
                let held = self.held(self.next)?.shared();
                self.next += 1;
                Some(Next::Packet(self.next - 1, held))
            }
            Slot::PassedOver => {
                while matches!(self.slot(self.next), Some(Slot::PassedOver)) {
                    self.next += 1;
                }
                Some(Next::PassedOver)
            }
            Slot::Lost | Slot::Released | Slot::Thinned => {
                let (from, mut thinned) = (self.next, 0);
                while let Some(slot @ (Slot::Lost | Slot::Released | Slot::Thinned)) =
                    self.slot(self.next)
                {
                    thinned += u64::from(matches!(slot, Slot::Thinned));
                    self.next += 1;
                }
                Some(Next::Lost { from, packets: self.next - from, thinned })
            }
        }
    }

    /// Marks the held packets below `until` as delivered; returns their bytes.
    pub(in crate::multicast) fn pop_until(&mut self, until: u64) -> usize {
        let popped = core::mem::replace(&mut self.next, until)..until;
        self.runs.bytes_in(popped)
    }

    /// Extends the deadline of every missing packet by `rounds`, in which this member could not
    /// request repairs.
    pub(in crate::multicast) fn slept(&mut self, rounds: u16) {
        for hole in self.holes.values_mut() {
            hole.slept = hole.slept.saturating_add(rounds);
        }
    }

    /// Gives up the packets that have been missing since before `time`. Returns how many.
    pub(in crate::multicast) fn give_up_before(&mut self, time: Instant) -> u64 {
        self.give_up_while(|hole| hole.since < time)
    }

    /// Whether any known packet is yet to be delivered or reported as lost.
    pub(in crate::multicast) fn has_undelivered(&self) -> bool {
        self.next < self.high() || self.skipped.is_some()
    }

    /// Gives up the first missing packets, as long as they are `old`. Returns how many.
    pub(super) fn give_up_while(&mut self, old: impl Fn(&Hole) -> bool) -> u64 {
        let mut given_up = 0;
        while let Some((sequence, _)) = self.holes.first_key_value().filter(|(_, it)| old(it)) {
            let sequence = *sequence;
            self.set_absent(sequence, Slot::Lost);
            given_up += 1;
        }
        given_up
    }

    /// Gives up the first consecutive range of missing packets, so that the buffered packets after
    /// it can be delivered.
    pub(in crate::multicast) fn give_up_first(&mut self) {
        let Some(mut sequence) = self.holes.keys().next().copied() else { return };
        while self.holes.contains_key(&sequence) {
            self.set_absent(sequence, Slot::Lost);
            sequence += 1;
        }
    }

    /// Returns the arrival round of the oldest delivered packet still buffered, which
    /// [`release_oldest`](Self::release_oldest) frees next.
    pub(in crate::multicast) fn oldest_round(&self) -> Option<u32> {
        self.runs.first().filter(|run| run.range().start < self.next).map(|run| run.head().round)
    }

    /// Evicts the oldest delivered packets from the buffer to free `bytes` bytes: at least one
    /// packet, and at most one stored batch.
    pub(in crate::multicast) fn release_oldest(
        &mut self,
        bytes: usize,
        pool: &mut Pool,
    ) -> Released {
        let mut released = Released::default();
        let until = self.runs.first().map_or(0, |run| {
            run.range().start.saturating_add(bytes.div_ceil(run.head().len()).max(1) as u64)
        });
        let oldest = self.runs.pop_first(until.min(self.next));
        self.trim = self.trim.max(oldest.as_ref().map_or(self.next, |run| run.range().end));
        if let Some(run) = oldest {
            released.add(&run);
            mark(&mut self.slots, self.base, &run, Slot::Released);
            run.recycle(pool);
        }
        self.idle = self.idle.max(self.trim.min(self.next));
        released
    }

    /// Whether the stream tracks more than `WINDOW_PACKETS` packets, so that the oldest must be
    /// dropped.
    pub(in crate::multicast) fn is_overfull(&self) -> bool {
        self.slots.len() > WINDOW_PACKETS
    }

    /// Returns the count and size of the stream's buffered packets, including discarded ones that
    /// the node has not yet deducted from its total.
    pub(in crate::multicast) fn all_held(&self) -> Released {
        let mut all = self.dropped;
        for run in self.runs.iter() {
            all.add(run);
        }
        all
    }

    /// The missing packets, the highest first.
    pub(in crate::multicast) fn missing_falling(&self) -> impl Iterator<Item = u64> + '_ {
        self.holes.keys().rev().copied()
    }

    /// The held packets in `range`, the highest first.
    pub(in crate::multicast) fn held_falling(
        &self,
        range: Range<u64>,
    ) -> impl Iterator<Item = (u64, HeldRef<'_>)> + '_ {
        let range = range.start.max(self.base)..range.end.min(self.high());
        range.rev().filter_map(|sequence| self.held(sequence).map(|held| (sequence, held)))
    }

    pub(super) fn slot(&self, sequence: u64) -> Option<&Slot> {
        self.slots.get(usize::try_from(sequence.checked_sub(self.base)?).ok()?)
    }

    fn slot_mut(&mut self, sequence: u64) -> Option<&mut Slot> {
        self.slots.get_mut(usize::try_from(sequence.checked_sub(self.base)?).ok()?)
    }

    /// Checks the invariants. Only kept packets are held for more than `keep_rounds` after their
    /// arrival, or after the round in which earlier ones were last `awaited`.
    pub(super) fn check_invariants(&self, round: u32, keep_rounds: u32, awaited: u32) {
        let is_old =
            |run: &HeldRun| round.saturating_sub(run.head().round.max(awaited)) > keep_rounds;
        let is_late =
            self.runs.iter().take_while(|it| it.range().start < self.kept_from).any(is_old);
        let held = (self.base..self.high()).filter(|it| self.slot(*it) == Some(&Slot::Held));
        assert!(held.eq(self.runs.iter().flat_map(HeldRun::iter).map(|(sequence, _)| sequence)));
        assert_eq!(self.runs.iter().map(HeldRun::bytes).sum::<usize>(), self.runs.bytes());
        assert!(!is_late, "a packet is held for more than {keep_rounds} rounds");
        assert!(self.base <= self.idle && self.idle <= self.next && self.next <= self.high());
        let missing = self.slots.iter().filter(|slot| matches!(slot, Slot::Missing)).count();
        assert_eq!(missing, self.holes.len(), "a hole for every missing slot, and no other");
        assert!(self.holes.keys().all(|sequence| *sequence >= self.next));
    }
}

/// Sets the slot of each packet in `run` to `state`. `base` is the sequence number of the first
/// slot.
fn mark(slots: &mut VecDeque<Slot>, base: u64, run: &HeldRun, state: Slot) {
    for (sequence, _) in run.iter() {
        if let Some(slot) = slots.get_mut((sequence - base) as usize) {
            *slot = state;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hole() -> Hole {
        Hole::new(Instant::default(), 1, Load::NONE)
    }

    fn window_of(slots: &[Slot]) -> Window {
        let mut window = Window::new(10);
        for slot in slots {
            window.push_unseen(*slot, hole());
        }
        window
    }

    #[test]
    fn delivery_waits_at_a_hole_and_reports_it_once_it_is_given_up() {
        let mut window =
            window_of(&[Slot::Missing, Slot::Missing, Slot::PassedOver, Slot::Missing]);
        assert!(window.pop_next().is_none());
        window.give_up_first();
        assert!(matches!(window.pop_next(), Some(Next::Lost { from: 10, packets: 2, .. })));
        assert!(matches!(window.pop_next(), Some(Next::PassedOver)));
        assert!(window.pop_next().is_none());
        assert!(window.missing_falling().eq([13]));
        window.check_invariants(1, 0, 0);
    }

    #[test]
    fn a_rewind_asks_again_only_for_packets_that_are_taken() {
        let mut window = window_of(&[Slot::PassedOver, Slot::PassedOver]);
        window.pop_next();
        window.rewind(7, 11, hole(), |sequence| sequence != 8);
        assert!(window.missing_falling().eq([11, 9, 7]));
        window.check_invariants(1, 0, 0);
    }

    #[test]
    fn a_jump_makes_one_gap_of_all_that_was_not_delivered() {
        let mut window = window_of(&[Slot::Missing]);
        window.jump(1000);
        assert!(matches!(window.pop_next(), Some(Next::Lost { from: 10, packets: 990, .. })));
        assert!(!window.has_undelivered() && !window.has_holes());
    }
}
