//! The held packets of one stream, in the order of their numbers.
//!
//! Invariant: the ranges of the runs do not overlap, and all old runs precede all young ones.

use alloc::collections::VecDeque;
use core::ops::Range;

use crate::packet::held::HeldRun;

/// Unused capacity, in entries, that a stream's packet queue may keep after a burst without being
/// shrunk.
const SPARE_ENTRIES_MAX: usize = 64;

/// The buffered packets of one stream, in sequence order. Long-term and recent packets have
/// separate queues, since both are released from the front.
#[derive(Debug, Default)]
pub(in crate::multicast) struct HeldRuns {
    /// The packets that this member was chosen to buffer long-term, for late repairs.
    old: VecDeque<HeldRun>,
    young: VecDeque<HeldRun>,
    bytes: usize,
}

/// The index of the first packet run that ends above `sequence`; usually the last run.
fn position(runs: &VecDeque<HeldRun>, sequence: u64) -> usize {
    match runs.back().map(HeldRun::range) {
        Some(last) if last.start <= sequence => runs.len() - usize::from(sequence < last.end),
        _ => runs.partition_point(|run| run.range().end <= sequence),
    }
}

/// Splits the packet run that straddles `sequence`, if any. Returns the number of runs below
/// `sequence`.
fn split(runs: &mut VecDeque<HeldRun>, sequence: u64) -> usize {
    let at = position(runs, sequence);
    let run = runs.get_mut(at).filter(|run| run.range().start < sequence);
    let Some(rest) = run.and_then(|run| run.split_off(sequence)) else { return at };
    runs.insert(at + 1, rest);
    at + 1
}

/// Removes and returns the part of the first packet run that lies below `sequence`.
fn pop_below(runs: &mut VecDeque<HeldRun>, sequence: u64) -> Option<HeldRun> {
    let first = runs.front_mut().filter(|run| run.range().start < sequence)?;
    match first.split_off(sequence) {
        Some(rest) => Some(core::mem::replace(first, rest)),
        None => runs.pop_front(),
    }
}

fn insert(runs: &mut VecDeque<HeldRun>, run: HeldRun) {
    let at = split(runs, run.range().start);
    if !at.checked_sub(1).and_then(|at| runs.get_mut(at)).is_some_and(|before| before.join(&run)) {
        // Many streams have only one packet.
        runs.reserve_exact(runs.is_empty().into());
        runs.insert(at, run);
    }
}

/// Shrinks packet queue capacity that is left over from a burst.
pub(in crate::multicast) fn shrink<T>(queue: &mut VecDeque<T>) {
    if queue.capacity() > SPARE_ENTRIES_MAX + 8 * queue.len() {
        queue.shrink_to(2 * queue.len());
    }
}

impl HeldRuns {
    fn is_old(&self, sequence: u64) -> bool {
        self.old.back().is_some_and(|run| sequence < run.range().end)
    }

    fn queue_mut(&mut self, sequence: u64) -> &mut VecDeque<HeldRun> {
        if self.is_old(sequence) { &mut self.old } else { &mut self.young }
    }

    /// The packet run that contains `sequence`, or else the next one above it.
    pub(in crate::multicast) fn find(&self, sequence: u64) -> Option<&HeldRun> {
        let runs = if self.is_old(sequence) { &self.old } else { &self.young };
        runs.get(position(runs, sequence))
    }

    pub(in crate::multicast) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Marks a held packet as requested for repair in `round`, so that it is kept longer.
    pub(in crate::multicast) fn on_request(&mut self, sequence: u64, round: u32) {
        let runs = self.queue_mut(sequence);
        let at = position(runs, sequence);
        if let Some(run) = runs.get_mut(at) {
            run.on_request(sequence, round);
        }
    }

    pub(in crate::multicast) fn iter(&self) -> impl Iterator<Item = &HeldRun> {
        self.old.iter().chain(&self.young)
    }

    /// Returns the total size of the buffered packets in a range of sequence numbers.
    pub(in crate::multicast) fn bytes_in(&self, range: Range<u64>) -> usize {
        let runs = core::iter::successors(self.find(range.start), |it| self.find(it.range().end));
        let runs = runs.take_while(|run| run.range().start < range.end);
        runs.map(|run| run.bytes_below(range.end) - run.bytes_below(range.start)).sum()
    }

    /// Buffers a batch of consecutive packets, none of which may be buffered already.
    pub(in crate::multicast) fn insert(&mut self, run: HeldRun) {
        self.bytes += run.bytes();
        insert(self.queue_mut(run.range().start), run);
    }

    pub(in crate::multicast) fn first(&self) -> Option<&HeldRun> {
        self.iter().next()
    }

    /// Removes and returns the part of the oldest packet run that lies below the sequence number
    /// `until`.
    pub(in crate::multicast) fn pop_first(&mut self, until: u64) -> Option<HeldRun> {
        pop_below(self.queue_mut(0), until).inspect(|run| self.bytes -= run.bytes())
    }

    /// Moves idle packet runs below `until` from the recent queue to the long-term one, keeping
    /// only what `thin` returns. Returns the sequence number at which it stopped.
    pub(in crate::multicast) fn age(
        &mut self,
        until: u64,
        is_idle: impl Fn(&HeldRun) -> bool,
        mut thin: impl FnMut(HeldRun) -> Option<HeldRun>,
    ) -> u64 {
        while self.young.front().is_some_and(&is_idle)
            && let Some(run) = pop_below(&mut self.young, until)
        {
            self.bytes -= run.bytes();
            if let Some(kept) = thin(run) {
                self.bytes += kept.bytes();
                insert(&mut self.old, kept);
            }
        }
        for runs in [&mut self.old, &mut self.young] {
            shrink(runs);
        }
        self.young.front().map_or(until, |run| until.min(run.range().start))
    }

    /// Moves the packets from the sequence number `from` on back from the long-term queue to the
    /// recent one.
    pub(in crate::multicast) fn rewind(&mut self, from: u64) {
        let at = split(&mut self.old, from);
        for run in self.old.drain(at..).rev() {
            self.young.push_front(run);
        }
    }

    pub(in crate::multicast) fn shrink_to_fit(&mut self) {
        self.old.shrink_to_fit();
        self.young.shrink_to_fit();
    }
}
