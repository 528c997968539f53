//! The held packets of one stream, in the order of their numbers.
//!
//! Invariant: the ranges of the runs do not overlap, and all old runs precede all young ones.

use alloc::collections::VecDeque;
use core::ops::Range;

use super::held::HeldRun;

/// Unused entries that a stream may keep after a burst.
const SPARE_ENTRIES_MAX: usize = 64;

/// Two queues, since packets are released both at the front and where the young ones begin.
#[derive(Debug, Default)]
pub(super) struct HeldRuns {
    /// The packets that this member holds as a long-term bufferer.
    old: VecDeque<HeldRun>,
    young: VecDeque<HeldRun>,
    bytes: usize,
}

/// The position of the first run that ends above a number. Most often that is the last.
fn position(runs: &VecDeque<HeldRun>, sequence: u64) -> usize {
    match runs.back().map(HeldRun::range) {
        Some(last) if last.start <= sequence => runs.len() - usize::from(sequence < last.end),
        _ => runs.partition_point(|run| run.range().end <= sequence),
    }
}

/// Splits the run that has packets on both sides of a number. Returns how many runs lie below it.
fn split(runs: &mut VecDeque<HeldRun>, sequence: u64) -> usize {
    let at = position(runs, sequence);
    let run = runs.get_mut(at).filter(|run| run.range().start < sequence);
    let Some(rest) = run.and_then(|run| run.split_off(sequence)) else { return at };
    runs.insert(at + 1, rest);
    at + 1
}

/// Takes the first run, as far as it lies below a number.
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

/// Frees the memory that a burst has left unused.
pub(super) fn shrink<T>(queue: &mut VecDeque<T>) {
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

    /// The first run that ends above a number.
    pub(super) fn find(&self, sequence: u64) -> Option<&HeldRun> {
        let runs = if self.is_old(sequence) { &self.old } else { &self.young };
        runs.get(position(runs, sequence))
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// Notes a request for a held packet.
    pub(super) fn on_request(&mut self, sequence: u64, round: u32) {
        let runs = self.queue_mut(sequence);
        let at = position(runs, sequence);
        runs.get_mut(at).into_iter().for_each(|run| run.on_request(sequence, round));
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &HeldRun> {
        self.old.iter().chain(&self.young)
    }

    /// The size of the held packets in a range.
    pub(super) fn bytes_in(&self, range: Range<u64>) -> usize {
        let runs = core::iter::successors(self.find(range.start), |it| self.find(it.range().end));
        let runs = runs.take_while(|run| run.range().start < range.end);
        runs.map(|run| run.bytes_below(range.end) - run.bytes_below(range.start)).sum()
    }

    /// Adds consecutive packets, none of which is held.
    pub(super) fn insert(&mut self, run: HeldRun) {
        self.bytes += run.bytes();
        insert(self.queue_mut(run.range().start), run);
    }

    pub(super) fn first(&self) -> Option<&HeldRun> {
        self.iter().next()
    }

    /// Removes the first run, as far as it lies below a number.
    pub(super) fn pop_first(&mut self, until: u64) -> Option<HeldRun> {
        pop_below(self.queue_mut(0), until).inspect(|run| self.bytes -= run.bytes())
    }

    /// Replaces the first young runs below `until` that are `is_idle` by the old ones that `thin`
    /// leaves of them. Returns where it has stopped.
    pub(super) fn age(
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
        [&mut self.old, &mut self.young].into_iter().for_each(shrink);
        self.young.front().map_or(until, |run| until.min(run.range().start))
    }

    /// Makes the packets from a number on young again.
    pub(super) fn rewind(&mut self, from: u64) {
        let at = split(&mut self.old, from);
        self.old.drain(at..).rev().for_each(|run| self.young.push_front(run));
    }

    pub(super) fn shrink_to_fit(&mut self) {
        self.old.shrink_to_fit();
        self.young.shrink_to_fit();
    }
}
