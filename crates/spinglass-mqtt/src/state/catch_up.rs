//! Fetches the messages that the multicast has not brought, from their agent's history or from the
//! cache of another agent.
//!
//! A stream's own agent is asked first, and then a few others. A heartbeat shows how long its own
//! stream is. For the streams of unreachable runs it has a digest, and if that differs from this
//! agent's, their positions are listed.
//!
//! The agents behind a link miss the same messages. So one of each region fetches them across it,
//! and the others ask that one before any other agent.
//!
//! After an outage the multicast repairs scattered batches. A fetch names all holes between them,
//! since a round trip for each would leave the link idle.

use std::collections::BTreeSet;
use std::ops::Range;

use super::State;
use super::streams::Stream;
use crate::protocol::calls::{Call, Fetch, Page, Position};
use crate::protocol::levels::Levels;
use crate::protocol::wire::{AgentId, RunId};

/// The grace period in ticks before fetching messages that a heartbeat shows to be missing. They
/// may still arrive by multicast, since heartbeats can overtake them.
const MULTICAST_TICKS: u64 = 20;
/// The cap, in ticks, on the exponential backoff between failed fetches of missed messages.
pub(super) const BACKOFF_TICKS_MAX: u64 = 50;
/// The maximum number of agents that are asked in turn for the missed messages of one stream.
const HOLDERS_MAX: usize = 4;
/// The interval in ticks for polling the agent that fetches missed messages on behalf of this
/// region, while that agent has not yet received them.
const POLL_TICKS: u64 = 3;
const FETCHES_MAX: usize = 4;
/// The most holes that a fetch names after its first. So many small batches about fill a page.
const LATER_HOLES_MAX: usize = 1024;
/// The number of ticks without progress after which the broker gives up the missed messages of an
/// agent that is reachable only through others. It exceeds a connection's maximum backoff.
pub(super) const PATIENCE_TICKS: u64 = 450;
/// The number of ticks after which missed messages that only an absent or overloaded agent holds
/// are reported as possibly lost. The broker still waits for them.
pub(super) const NOTICE_TICKS: u64 = 3_000;
/// How long, in ticks (one hour), to wait for such an agent's missing messages before
/// skipping them, when they block later messages that another agent can supply.
pub(super) const ORPHANED_TICKS_MAX: u64 = 36_000;
/// The margin added to the maximum message age in a catch-up request, since messages keep ageing
/// while the request is in transit.
const AGE_MARGIN_MS: u64 = 1_000;

/// The retry state for fetching one stream's missed messages, reset whenever a fetch makes
/// progress.
#[derive(Debug, Default)]
pub(super) struct Attempts {
    is_running: bool,
    multicast_until_tick: u64,
    retry_tick: u64,
    /// The ticks spent waiting for the agent that fetches this stream's missed messages on behalf
    /// of the whole region. `is_regional` is set while a request to it is in flight.
    regional_ticks: u64,
    is_regional: bool,
    failures: usize,
    failing_ticks: u64,
    orphaned_ticks: u64,
    /// Whether the publishing agent has confirmed that it lost the missing messages in a restart.
    is_lost_at_origin: bool,
    is_evicted_elsewhere: bool,
    /// The holders that have answered that they lack the messages, and do not expect them.
    lacking: BTreeSet<AgentId>,
}

impl Attempts {
    pub(super) fn await_multicast(&mut self, ticks: u64) {
        let (is_running, multicast_until_tick) = (self.is_running, ticks + MULTICAST_TICKS);
        *self = Self { is_running, multicast_until_tick, ..Self::default() };
    }

    pub(super) const fn stop_awaiting_multicast(&mut self) {
        self.multicast_until_tick = 0;
    }
}

impl Stream {
    pub(super) fn expects_more(&self) -> bool {
        self.is_behind() && self.attempts.failures == 0
    }

    /// The ranges from the first pending batch to the last that no batch with `levels` covers.
    fn later_holes(&self, levels: &Levels) -> Vec<Range<u64>> {
        let mut holes: Vec<Range<u64>> = Vec::new();
        let Some(mut next) = self.first_pending() else { return holes };
        for pending in self.pending.values() {
            let batch = &pending.batch;
            // An excerpt that lacks a level will be dropped when its turn comes.
            let missing_until = if batch.levels.covers(levels) { batch.first } else { batch.end };
            if next < missing_until {
                if let Some(last) = holes.last_mut().filter(|it| it.end == next) {
                    last.end = missing_until;
                } else if holes.len() < LATER_HOLES_MAX {
                    holes.push(next..missing_until);
                } else {
                    break;
                }
            }
            next = next.max(batch.end);
        }
        holes
    }
}

impl State {
    /// Whether the broker is fetching missed messages from other agents, or is due to. Streams for
    /// which fetching has failed are ignored.
    pub(crate) fn is_catching_up(&self) -> bool {
        self.inbound.streams.values().any(|it| {
            it.expects_more()
                && (it.attempts.is_running || it.attempts.multicast_until_tick <= self.clock.ticks)
        })
    }

    /// Whether the broker is still missing messages from other agents that it expects to get by
    /// multicast or by fetching them.
    pub(super) fn has_backlog(&self) -> bool {
        self.own.is_fetching || self.inbound.streams.values().any(Stream::expects_more)
    }

    /// Whether an agent is known to have published messages that have not been delivered here.
    pub(super) fn is_behind(&self, agent: AgentId) -> bool {
        self.inbound.streams.range((agent, 0)..=(agent, u64::MAX)).any(|(_, it)| it.is_behind())
    }

    /// Whether all agents have been asked in vain for messages that precede the rest of a stream.
    pub(super) fn is_stuck(&self, run: RunId) -> bool {
        let Some((blocker, stream)) = self.blocker_of(run) else { return false };
        // A starting agent has yet to hear of the holders.
        stream.attempts.failures >= self.holders(blocker).len().max(self.is_starting().into())
    }

    /// Whether the messages that precede the rest of a stream will probably come, although calls
    /// for them may have failed: a holder has yet to answer, or their agent is expected back.
    pub(super) fn may_be_supplied(&self, run: RunId) -> bool {
        let Some((blocker, stream)) = self.blocker_of(run) else { return false };
        let is_undecided = |holder: &AgentId| {
            self.has_answered(*holder) && !stream.attempts.lacking.contains(holder)
        };
        self.is_expected_back(blocker.0) || self.holders(blocker).iter().any(is_undecided)
    }

    pub(super) fn watch_streams(&mut self) {
        let behind =
            self.inbound.streams.iter().filter(|(_, it)| it.is_behind() || !it.pending.is_empty());
        for run in behind.map(|(run, _)| *run).collect::<Vec<_>>() {
            let is_reachable = self.reachable().any(|(_, agent)| *agent == run.0);
            let is_indirect = is_reachable && !self.has_answered(run.0);
            self.inbound.deliverable.insert(run);
            let Some(it) = self.inbound.streams.get_mut(&run).map(|it| &mut it.attempts) else {
                continue;
            };
            // Time counts towards giving up only if the stream's agent cannot be called at all. A
            // partition, a restart or a congestion usually ends with the messages intact, so it is
            // waited out much longer.
            let is_abandoned = (it.is_evicted_elsewhere || is_reachable)
                && it.orphaned_ticks >= ORPHANED_TICKS_MAX;
            let is_failing = it.failures > 0 && (is_indirect || is_abandoned);
            it.failing_ticks = if is_failing { it.failing_ticks + 1 } else { 0 };
            it.orphaned_ticks += u64::from(it.failures > 0 && !is_failing);
            if it.orphaned_ticks == NOTICE_TICKS && !is_failing {
                self.report_gap(run.0, None);
            }
        }
    }

    /// Returns the agents to ask for the missed messages of stream `run`, starting with its
    /// publisher.
    pub(super) fn holders(&self, run: RunId) -> Vec<AgentId> {
        let mut agents = self.callable_agents();
        if run.0 == self.agent {
            agents.push(self.agent);
        }
        // The stream's own agent is the most likely to have the messages, and then its region. Each
        // agent shuffles the others by its own id, which spreads the load when all miss the same.
        let neighbours = self.agents_in_region_of(run.0);
        agents.sort_by_key(|it| {
            (*it != run.0, !neighbours.contains(it), it.wrapping_mul(self.agent | 1))
        });
        agents.truncate(HOLDERS_MAX);
        agents
    }

    /// Returns the catch-up calls to other agents that are now due. The host must report the result
    /// of each.
    pub(crate) fn take_catch_up_calls(&mut self) -> Vec<(AgentId, Call)> {
        let lists = std::mem::take(&mut self.inbound.wanted_lists).into_iter();
        let mut calls: Vec<_> = lists.map(|agent| (agent, Call::List)).collect();
        calls.extend(self.take_replication_calls());
        let running = self.inbound.streams.values().filter(|it| it.attempts.is_running).count();
        let due = self.inbound.streams.keys().filter_map(|run| self.due_fetch(*run));
        for mut fetch in due.take(FETCHES_MAX.saturating_sub(running)).collect::<Vec<_>>() {
            let (holders, regional) = (self.holders(fetch.run), self.regional_holder(fetch.run.0));
            let for_region = self.levels_to_fetch(fetch.run.0);
            let Some(stream) = self.inbound.streams.get_mut(&fetch.run) else { continue };
            let it = &mut stream.attempts;
            let regional = regional.filter(|_| it.regional_ticks < PATIENCE_TICKS);
            match regional.or_else(|| Some(holders[it.failures.checked_rem(holders.len())?])) {
                Some(holder) => {
                    (it.is_running, it.is_regional) = (true, regional.is_some());
                    if holder == fetch.run.0 {
                        fetch.levels = for_region;
                    }
                    calls.push((holder, Call::Fetch(fetch)));
                }
                None => self.on_fetch_failed(fetch.run),
            }
        }
        calls
    }

    fn due_fetch(&self, run: RunId) -> Option<Fetch> {
        let stream = self.inbound.streams.get(&run).filter(|it| it.is_behind())?;
        let Attempts { is_running, multicast_until_tick, retry_tick, .. } = stream.attempts;
        // A later batch shows that the multicast has skipped messages. If only a heartbeat has
        // announced them, they may still be in flight, and a fetch would transfer them twice.
        let is_missing = match stream.first_pending() {
            Some(first) => stream.next < Some(first),
            None => multicast_until_tick <= self.clock.ticks,
        };
        let is_due = is_missing && !is_running && retry_tick <= self.clock.ticks;
        (is_due && !self.is_blocked(run)).then(|| Fetch {
            run,
            from: stream.next.or(stream.owed_from).unwrap_or(u64::MAX),
            until: stream.first_pending().unwrap_or(stream.end),
            age_ms: stream.next.is_none().then(|| self.owed_age_ms() + AGE_MARGIN_MS),
            levels: self.routing.levels().clone(),
            later_holes: stream.later_holes(self.routing.levels()),
        })
    }

    /// The maximum age of the messages that local sessions need from a newly discovered stream.
    pub(super) fn owed_age_ms(&self) -> u64 {
        self.clock.age(self.inbound.owed_since_ms)
    }

    /// Updates the known ends of streams from another agent's delivery positions, so that missed
    /// messages get fetched.
    pub(crate) fn receive_positions(&mut self, positions: &[Position]) {
        for &Position { run, next, age_ms } in positions {
            let (published_ms, is_owed) = (self.clock.before(age_ms), age_ms < self.owed_age_ms());
            let is_orphaned = self.is_orphaned(run);
            let Some(stream) = self.extend_stream(run, next) else { continue };
            if is_orphaned {
                // No multicast comes from an unreachable run, so waiting for it gains nothing.
                stream.attempts.multicast_until_tick = 0;
            }
            // The whole stream is older than the age that sessions need. Start at its end, or at
            // `owed_from` if that is earlier, rather than fetch old messages.
            if stream.next.is_none() && !is_owed {
                let first = stream.owed_from.unwrap_or(next).min(next);
                self.begin_stream(run, first, published_ms);
            }
        }
    }

    /// Starts delivering another broker's message stream, identified by `run`, at sequence number
    /// `first`. `published_ms` is the preceding message's publication time.
    fn begin_stream(&mut self, run: RunId, first: u64, published_ms: i64) {
        self.inbound.streams.entry(run).or_default().advance(first, published_ms);
        self.cache.note_missing(run, published_ms);
    }

    /// Applies a fetched page of missed messages, or schedules a retry if it brings no progress.
    /// `may_publish` checks the answering agent's rights.
    pub(crate) fn receive_page(
        &mut self,
        holder: AgentId,
        fetch: &Fetch,
        page: Option<Page>,
        may_publish: &dyn Fn(&str) -> bool,
    ) {
        let is_pending = page.as_ref().is_some_and(|it| it.is_pending);
        if page.is_some()
            && !is_pending
            && let Some(stream) = self.inbound.streams.get_mut(&fetch.run)
        {
            // Any progress resets this.
            stream.attempts.lacking.insert(holder);
        }
        match page.and_then(|page| self.apply_page(holder, fetch, page, may_publish)) {
            Some(()) => {
                self.inbound
                    .streams
                    .entry(fetch.run)
                    .and_modify(|it| it.attempts = Attempts::default());
                self.inbound.deliverable.insert(fetch.run);
            }
            None => match self.inbound.streams.get_mut(&fetch.run).map(|it| &mut it.attempts) {
                Some(it) if it.is_regional => {
                    // This is not a failure: the region's holder may be fetching the same messages.
                    // Poll it while it expects them. Otherwise use up its time at once, so that the
                    // next attempt asks the other holders.
                    it.regional_ticks += if is_pending { POLL_TICKS } else { PATIENCE_TICKS };
                    (it.is_running, it.retry_tick) = (false, self.clock.ticks + POLL_TICKS);
                }
                _ => self.on_fetch_failed(fetch.run),
            },
        }
    }

    /// Queues the batches of a fetched page for delivery. Returns `None` if the page brings no
    /// progress.
    fn apply_page(
        &mut self,
        holder: AgentId,
        &Fetch { run, until, age_ms, .. }: &Fetch,
        mut page: Page,
        may_publish: &dyn Fn(&str) -> bool,
    ) -> Option<()> {
        // Messages beyond the requested range may be on their way by multicast.
        let held = page.positions.pop_if(|it| it.run == run).map_or(0, |it| it.next);
        self.receive_positions(&page.positions);
        let parse = |(age_ms, bytes)| self.parse_batch(run.0, bytes, age_ms, may_publish);
        let mut batches: Vec<_> = page.batches.into_iter().map_while(parse).collect();
        let (is_origin, is_running) = (holder == run.0, !self.is_orphaned(run));
        // Another agent may have fewer rights than the one that published a message.
        batches.retain(|it| it.batch.run == run && (is_origin || it.is_allowed));
        // Only the first hole decides what is given up, or the pending batches would be skipped.
        let later: Vec<_> = batches.extract_if(.., |it| it.batch.first >= until).collect();
        let available = batches.first().map_or_else(|| held.min(until), |it| it.batch.first);
        let stream = self.inbound.streams.get_mut(&run)?;
        let next =
            stream.next.unwrap_or_else(|| page.start.min(stream.owed_from.unwrap_or(u64::MAX)));
        // A new stream is requested by age. If the message before the page is within that age too,
        // the holder lacks messages that are needed, and their number is unknown.
        let is_truncated = stream.next.is_none()
            && page
                .previous_age_ms
                .is_some_and(|it| Some(it.saturating_add(AGE_MARGIN_MS)) < age_ms);
        if held <= stream.next.unwrap_or(0) && until > next {
            // The holder has nothing beyond this agent's position. If the stream's own agent says
            // so of an earlier run, it has lost the messages in a restart.
            stream.attempts.is_lost_at_origin |= is_origin && !is_running;
            if is_origin && is_running && stream.pending.is_empty() {
                // Another agent has overstated the stream. Skipping ahead would silence it.
                stream.end = next;
            }
            return None;
        } else if (is_truncated || available > next)
            && !is_origin
            && (stream.attempts.failing_ticks < PATIENCE_TICKS / 2 || batches.is_empty())
        {
            // The page begins after a hole. Skipping it cannot be undone, and another holder may
            // still have the messages, so only the stream's own agent is believed at once. If this
            // holder has no later message either, nothing is gained by giving these up.
            stream.attempts.is_evicted_elsewhere |= !batches.is_empty();
            return None;
        }
        if stream.next.is_none() {
            self.begin_stream(run, next, self.clock.before(page.previous_age_ms.unwrap_or(0)));
        }
        if is_truncated {
            self.report_gap(run.0, None);
        }
        if next >= page.start {
            self.skip_to(run, available);
        }
        for pending in batches.into_iter().chain(later) {
            self.add_pending(pending);
        }
        Some(())
    }

    fn on_fetch_failed(&mut self, run: RunId) {
        let holders = self.holders(run).len();
        let Some(stream) = self.inbound.streams.get_mut(&run) else { return };
        let it = &mut stream.attempts;
        (it.is_running, it.failures) = (false, it.failures + 1);
        it.retry_tick = self.clock.ticks + BACKOFF_TICKS_MAX.min(1 << (it.failures - 1).min(16));
        // Other agents may have what the origin lost in a restart, so each holder gets an attempt.
        // After that, waiting would only hold up later messages.
        let is_lost = it.is_lost_at_origin && !it.is_evicted_elsewhere && it.failures >= holders;
        if is_lost || it.failing_ticks >= PATIENCE_TICKS {
            stream.attempts = Attempts::default();
            let next = stream.first_pending().unwrap_or(stream.end);
            if stream.next.or(stream.owed_from).is_none() && next > 0 {
                self.report_gap(run.0, None);
            }
            self.skip_to(run, next);
        }
    }

    /// Fetches an agent's missing messages at once, since it is reachable again.
    pub(super) fn hasten_fetches(&mut self, agent: AgentId) {
        for (_, stream) in self.inbound.streams.range_mut((agent, 0)..=(agent, u64::MAX)) {
            stream.attempts =
                Attempts { is_running: stream.attempts.is_running, ..Attempts::default() };
        }
    }
}
