//! Fetches messages that this agent has passed, for sessions that [lag](super::lag).
//!
//! The cache has dropped them, or this agent never had their levels. All sessions share one search
//! in each stream, which asks its holders in turn for the earliest hole.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::State;
use super::catch_up::{BACKOFF_TICKS_MAX, NOTICE_TICKS, ORPHANED_TICKS_MAX, PATIENCE_TICKS};
use crate::protocol::calls::{Fetch, Page};
use crate::protocol::wire::{AgentId, RunId};

/// The most holes of one stream whose search is remembered.
const HOLES_MAX: usize = 64;

/// Whether a hole in the cache will be filled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Prospect {
    Coming,
    /// Only an agent that does not answer may have the messages.
    Unreachable,
    /// No agent has the messages before this sequence number.
    LostUntil(u64),
}

/// Messages that no holder has supplied so far.
#[derive(Debug)]
struct Hole {
    range: Range<u64>,
    /// How many holders were asked in this round.
    asked: usize,
    /// Whether all holders have been asked at least once.
    is_searched: bool,
    /// Whether the stream's own agent has said that it lacks them.
    is_confirmed: bool,
    /// The ticks since the first round: all, those with the stream's agent in reach, and those in
    /// which it was reachable only through others.
    waited_ticks: u64,
    reachable_ticks: u64,
    indirect_ticks: u64,
}

impl Hole {
    const fn prospect(&self) -> Prospect {
        let is_given_up =
            self.indirect_ticks >= PATIENCE_TICKS || self.waited_ticks >= ORPHANED_TICKS_MAX;
        if !self.is_searched {
            Prospect::Coming
        } else if self.is_confirmed || is_given_up {
            Prospect::LostUntil(self.range.end)
        } else {
            Prospect::Unreachable
        }
    }
}

#[derive(Debug, Default)]
struct Backfill {
    /// The earliest range that a session has asked for, and that no hole begins with.
    wanted: Option<Range<u64>>,
    /// The hole that is being searched for, and whether a call for it is in flight.
    current: Option<Hole>,
    is_running: bool,
    searched: VecDeque<Hole>,
}

#[derive(Debug, Default)]
pub(super) struct Backfills(BTreeMap<RunId, Backfill>);

impl State {
    /// Asks for a part of a stream that the cache lacks.
    pub(super) fn want_backfill(&mut self, run: RunId, range: Range<u64>) -> Prospect {
        let backfill = self.inbound.backfills.0.entry(run).or_default();
        let mut holes = backfill.searched.iter().chain(&backfill.current);
        if let Some(hole) = holes.find(|it| it.range.contains(&range.start)) {
            return match hole.prospect() {
                Prospect::LostUntil(end) => Prospect::LostUntil(end.min(range.end)),
                other => other,
            };
        }
        if backfill.wanted.as_ref().is_none_or(|it| range.start < it.start) {
            backfill.wanted = Some(range);
        }
        Prospect::Coming
    }

    /// Returns the calls for backfills that are due. The host must report the result of each.
    pub(crate) fn take_backfills(&mut self) -> Vec<(AgentId, Fetch)> {
        let (mut calls, mut has_news) = (Vec::new(), false);
        for (run, mut backfill) in std::mem::take(&mut self.inbound.backfills.0) {
            if backfill.current.is_none() {
                backfill.current = backfill.wanted.take().map(|range| Hole {
                    range,
                    asked: 0,
                    is_searched: false,
                    is_confirmed: false,
                    waited_ticks: 0,
                    reachable_ticks: 0,
                    indirect_ticks: 0,
                });
            }
            if let Some(mut hole) = backfill.current.take_if(|_| !backfill.is_running) {
                let mut holders = self.holders(run);
                if self.inbound.copies.index_of((run, hole.range.start)).is_some() {
                    holders.insert(0, self.agent);
                }
                if let Some(holder) = holders.get(hole.asked) {
                    let (from, until, levels) =
                        (hole.range.start, hole.range.end, self.routing.levels().clone());
                    let later_holes = Vec::new();
                    let fetch = Fetch { run, from, until, age_ms: None, levels, later_holes };
                    calls.push((*holder, fetch));
                    (backfill.current, backfill.is_running) = (Some(hole), true);
                } else {
                    hole.is_searched = true;
                    backfill.searched.push_back(hole);
                    backfill.searched.drain(..backfill.searched.len().saturating_sub(HOLES_MAX));
                    has_news = true;
                }
            }
            self.inbound.backfills.0.insert(run, backfill);
        }
        if has_news {
            self.read_on_all(true);
        }
        calls
    }

    pub(crate) fn receive_backfill(
        &mut self,
        holder: AgentId,
        &Fetch { run, from, until, .. }: &Fetch,
        page: Option<Page>,
        may_publish: &dyn Fn(&str) -> bool,
    ) {
        let is_from_origin = holder == run.0 && page.is_some();
        let mut batches = Vec::new();
        for (age_ms, bytes) in page.into_iter().flat_map(|it| it.batches) {
            // Another agent may have fewer rights than the one that published a message.
            if let Some(it) = self.parse_batch(run.0, bytes, age_ms, may_publish)
                && (it.is_allowed || is_from_origin)
                && it.batch.run == run
                && it.batch.first < until
                && it.batch.end > from
            {
                batches.push(it.into_allowed_batch());
            }
        }
        let available = batches.first().map_or(until, |it| it.first);
        self.cache.add_reread(batches);
        let backfill = self.inbound.backfills.0.entry(run).or_default();
        backfill.is_running = false;
        if available <= from {
            backfill.current = None;
            self.read_on_all(true);
        } else if let Some(hole) = &mut backfill.current {
            hole.range.end = hole.range.end.min(available);
            hole.is_confirmed |= is_from_origin;
            hole.asked += 1;
        }
    }

    /// Counts a tick for the holes that only an unreachable agent may fill, and searches again for
    /// those whose agent is back. Returns whether any has been given up.
    pub(super) fn watch_backfills(&mut self) -> bool {
        let mut has_given_up = false;
        for (run, mut backfill) in std::mem::take(&mut self.inbound.backfills.0) {
            let is_reachable = self.holders(run).first() == Some(&run.0);
            let is_indirect = is_reachable && run.0 != self.agent && !self.has_answered(run.0);
            let holes = backfill.searched.iter_mut().chain(&mut backfill.current);
            for hole in holes.filter(|it| it.prospect() == Prospect::Unreachable) {
                hole.waited_ticks += 1;
                hole.reachable_ticks += u64::from(is_reachable);
                hole.indirect_ticks += u64::from(is_indirect);
                if hole.waited_ticks == NOTICE_TICKS {
                    self.report_gap_soon(run.0, None);
                }
                has_given_up |= hole.prospect() != Prospect::Unreachable;
            }
            let is_due = |hole: &Hole| {
                hole.prospect() == Prospect::Unreachable
                    && hole.reachable_ticks % BACKOFF_TICKS_MAX == 1
            };
            if is_reachable
                && backfill.current.is_none()
                && let Some(at) = backfill.searched.iter().position(is_due)
            {
                backfill.current = backfill.searched.remove(at).map(|it| Hole { asked: 0, ..it });
            }
            self.inbound.backfills.0.insert(run, backfill);
        }
        has_given_up
    }

    /// Frees the searches and what they have brought, once no session lags.
    pub(super) fn forget_backfills(&mut self) {
        if self.sessions.lagging().is_empty()
            && !self.inbound.backfills.0.values().any(|it| it.is_running)
        {
            self.inbound.backfills.0.clear();
            self.cache.forget_reread();
        }
    }
}
