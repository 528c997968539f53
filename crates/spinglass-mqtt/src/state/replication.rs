//! Keeps the replicas of sessions up to date, and applies them to the sessions here.
//!
//! An agent's heartbeat has the revision of its last change, and the others fetch the changes by a
//! call. The messages of an agent that is new or back are held until its changes have arrived, so
//! that no session gets what its client has acknowledged there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::State;
use super::fleet::{HEARTBEAT_TICKS, REACHABLE_TICKS};
use super::replicas::Replicas;
use super::sessions::{Session, Standing};
use crate::Refusal;
use crate::alarms::Problem;
use crate::protocol::calls::{Call, Changes};
use crate::protocol::replica::{Checkpoint, Owner, Phase, Progress, Replica, ReplicaPage, Summary};
use crate::protocol::wire::{AgentId, ClientKey, RunId, Stamp};

/// The longest time without a page for which messages are held. An agent that is reachable only
/// through others answers no call.
const HOLD_TICKS: u64 = 100;
/// The interval at which positions are announced although no session has changed.
const CHECKPOINT_TICKS: u64 = 100;

/// How long a newcomer is remembered at least: until its replica is here, or its agent is lost.
const NEWCOMER_TICKS: u64 = 2 * REACHABLE_TICKS;
/// Beyond this many newcomers in that time, every client counts as one.
const NEWCOMERS_MAX: usize = 65_536;

/// Beyond this many pages that wait for the disk, the next write has all replicas instead.
const UNSAVED_PAGES_MAX: usize = 256;

/// How far this agent has fetched the changes of another run.
#[derive(Debug, Default)]
struct Source {
    revision: u64,
    /// The revision in its last heartbeat.
    announced: u64,
    /// The revision at which it last had all changes.
    completed: Option<u64>,
    /// The time of its last page on its own monotonic clock, and that page's arrival on this one's.
    clocks: Option<(i64, i64)>,
    is_running: bool,
    retry_tick: u64,
    /// Since when it has failed the calls of all searches for sessions.
    failing_since_tick: Option<u64>,
}

/// The streams that wait for changes. They are released together, since the agents of one side of
/// a partition have delivered each other's messages.
#[derive(Debug, Default)]
struct Hold {
    agents: BTreeSet<AgentId>,
    awaited: BTreeSet<RunId>,
    last_return_tick: u64,
    last_progress_tick: u64,
}

/// The clients that have lately connected at other agents. Those ask all agents before CONNACK, so
/// this is known sooner than a replica.
#[derive(Debug, Default)]
pub(super) struct Newcomers {
    current: BTreeSet<ClientKey>,
    previous: BTreeSet<ClientKey>,
}

impl Newcomers {
    pub(super) fn insert(&mut self, client: ClientKey) {
        if self.current.len() < NEWCOMERS_MAX {
            self.current.insert(client);
        }
    }

    fn may_contain(&self, client: ClientKey) -> bool {
        [&self.current, &self.previous]
            .iter()
            .any(|clients| clients.len() >= NEWCOMERS_MAX || clients.contains(&client))
    }

    pub(super) fn on_tick(&mut self, tick: u64) {
        if tick.is_multiple_of(NEWCOMER_TICKS) {
            self.previous = std::mem::take(&mut self.current);
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Replication {
    sources: BTreeMap<RunId, Source>,
    pub(super) newcomers: Newcomers,
    hold: Hold,
    /// The sessions that have a later owner, and stay until it is reachable and has saved them.
    superseded: BTreeSet<ClientKey>,
    /// The sessions to fetch back from the agents that they were handed to.
    pub(super) returns: BTreeMap<ClientKey, Owner>,
    /// The start of the oldest run whose first messages this agent has inherited.
    pub(super) inherited_from: Option<Stamp>,
    /// Pages that are not on the disk yet. `None` if all replicas have to be saved.
    pub(super) unsaved: Option<Vec<ReplicaPage>>,
}

impl Replication {
    /// Converts a past time on another run's clock. The true time is not later than the result.
    pub(super) fn latest_local_ms(&self, run: RunId, remote_ms: i64) -> Option<i64> {
        let (page_ms, arrival_ms) = self.sources.get(&run)?.clocks?;
        (remote_ms <= page_ms).then(|| arrival_ms.saturating_sub(page_ms.saturating_sub(remote_ms)))
    }
}

impl Session {
    fn progress(&self) -> Progress {
        let mut progress = self.queue.progress(&self.ahead);
        if let Some(lag) = &self.lag {
            lag.hold_back(&mut progress);
        }
        progress
    }

    /// Applies the change that a merge has made to the session's progress.
    fn skip_acknowledged(&mut self, before: &Progress, after: &Progress) {
        for (run, next) in &after.ahead {
            self.ahead.entry(*run).and_modify(|it| *it = *next.max(it)).or_insert(*next);
        }
        if let Some(lag) = &mut self.lag {
            lag.skip_to(&after.ahead);
        }
        self.queue.skip_before(&after.ahead);
        self.queue.reopen(after.open.iter().filter(|it| !before.open.contains(it)));
        self.wake();
    }
}

impl State {
    const fn owner_of(&self, session: &Session) -> Owner {
        Owner { epoch: session.epoch, run: (self.agent, self.run) }
    }

    pub(super) fn checkpoint(&mut self) -> Arc<Checkpoint> {
        let positions = self.positions().iter().map(|it| (it.run, it.next)).collect();
        Arc::new(Checkpoint { revision: self.replicas.next_revision(), positions })
    }

    /// Returns the replica of a session here. `checkpoint` must be the present one.
    fn summarize(&mut self, client: ClientKey, checkpoint: &Arc<Checkpoint>) -> Option<Replica> {
        let (revision, session) = (self.replicas.next_revision(), self.sessions.get(client)?);
        let known = self.replicas.peek(client);
        let known =
            known.filter(|it| it.summary.stamps.of_filters() == session.stamps.of_filters());
        let phase = match session.standing {
            _ if session.expiry == 0 => Phase::Ended,
            Standing::Copied | Standing::Lent => Phase::Copied,
            _ if self.sessions.is_arriving(client) || session.queue.has_remote_chunks() => {
                Phase::Arriving
            }
            _ => Phase::Settled,
        };
        let filters = match known.filter(|it| it.is_rebuildable()) {
            _ if phase == Phase::Ended => Arc::default(),
            Some(known) => Arc::clone(&known.filters),
            None => Arc::new(session.all_filters()),
        };
        let is_closed = session.link.is_none() || phase == Phase::Ended;
        let summary = Summary {
            owner: self.owner_of(session),
            revision,
            phase,
            stamps: session.stamps,
            user: session.info.user.clone(),
            expiry: session.expiry,
            closed_ms: is_closed.then_some(session.closed_ms.cast_signed()),
            owed_since_ms: session.owed_since_ms,
            streams_since_ms: self.inbound.owed_since_ms,
            progress: session.progress(),
        };
        Some(Replica { summary, filters, checkpoint: Arc::clone(checkpoint) })
    }

    /// Updates the replica of a session here. One that is not persistent only ends earlier ones.
    pub(super) fn announce(&mut self, client: ClientKey, checkpoint: &Arc<Checkpoint>) {
        let has_earlier =
            self.replicas.peek(client).is_some_and(|it| it.summary.phase != Phase::Ended);
        if self.sessions.get(client).is_some_and(|it| it.expiry > 0 || has_earlier)
            && let Some(replica) = self.summarize(client, checkpoint)
        {
            self.replicas.merge(client, replica, true, self.clock.before(0));
        }
    }

    /// Announces the sessions that have changed.
    pub(super) fn announce_changes(&mut self) {
        let (mut changed, mut has_sessions) = (Vec::new(), false);
        for (client, session) in self.sessions.iter_mut().filter(|(_, it)| it.expiry > 0) {
            has_sessions = true;
            if session.changed.take_for_replica() | session.queue.changed.take_for_replica() {
                changed.push(client);
            }
        }
        if changed.is_empty()
            && !(has_sessions && self.clock.ticks.is_multiple_of(CHECKPOINT_TICKS))
        {
            return;
        }
        let (run, checkpoint) = ((self.agent, self.run), self.checkpoint());
        for client in &changed {
            self.announce(*client, &checkpoint);
        }
        let last = self.replicas.checkpoint(run).map(|it| &it.positions);
        if !changed.is_empty() || last != Some(&checkpoint.positions) {
            self.replicas.announce_checkpoint(run, checkpoint);
        }
    }

    /// Notes that a run is reachable, for the first time or again.
    pub(super) fn hold_until_fetched(&mut self, run: RunId) {
        if self.sessions.values().any(|it| it.expiry > 0) {
            let hold = &mut self.replication.hold;
            hold.agents.insert(run.0);
            hold.awaited.insert(run);
            (hold.last_return_tick, hold.last_progress_tick) = (self.clock.ticks, self.clock.ticks);
        }
        self.replication.sources.entry(run).and_modify(|it| it.retry_tick = 0);
    }

    pub(super) fn is_held(&self, agent: AgentId) -> bool {
        self.replication.hold.agents.contains(&agent)
    }

    /// Whether a reachable agent may know of sessions that this one does not.
    pub(crate) fn awaits_replicas(&self) -> bool {
        let is_new = |((agent, run), it): (&RunId, &Source)| {
            it.completed.is_none() && it.retry_tick == 0 && self.is_reachable(*run, *agent)
        };
        !self.replication.hold.awaited.is_empty() || self.replication.sources.iter().any(is_new)
    }

    /// Records which agents have `failed` a search's call. Returns whether one may still answer:
    /// neither its calls nor its heartbeats have failed for as long as a lost agent's.
    pub(super) fn awaits_answers(&mut self, failed: &[AgentId]) -> bool {
        let reachable: BTreeSet<_> = self.reachable().map(|&(run, agent)| (agent, run)).collect();
        let mut may_answer = false;
        for (run, Source { failing_since_tick: since, .. }) in &mut self.replication.sources {
            let is_failing = failed.contains(&run.0) && reachable.contains(run);
            *since = is_failing.then(|| since.unwrap_or(self.clock.ticks));
            may_answer |= since.is_some_and(|it| self.clock.ticks < it + REACHABLE_TICKS);
        }
        may_answer
    }

    /// Whether one of these agents may have a session of the client, or its last message.
    pub(super) fn may_have_client_at(&self, client: ClientKey, agents: &[AgentId]) -> bool {
        if agents.is_empty() {
            return false;
        }
        let is_unfetched = |((agent, _), it): (&RunId, &Source)| {
            agents.contains(agent) && it.completed < Some(it.announced)
        };
        self.replicas.peek(client).is_some()
            || self.sessions.contains(client)
            || self.latest_connection(client) > 0
            || self.replication.newcomers.may_contain(client)
            || self.order.publishers.last_message(client).is_some()
            || self.replication.sources.iter().any(is_unfetched)
            || agents.iter().any(|agent| self.is_behind(*agent))
    }

    /// Whether a client may have used its session at agents that are about to be heard again. A
    /// balancer finds an agent that was cut off sooner than the other agents do.
    pub(crate) fn may_soon_learn_of(&self, client: ClientKey) -> bool {
        let Replication { hold, sources, .. } = &self.replication;
        let lost = || sources.keys().filter(|run| self.is_lost(**run)).count();
        self.replicas.peek(client).is_some()
            && (!hold.agents.is_empty() || lost() > self.agent_count())
    }

    /// Whether any known run of an agent has answered a call, so that a direct path to it exists.
    pub(super) fn has_answered(&self, agent: AgentId) -> bool {
        let mut sources = self.replication.sources.range((agent, 0)..=(agent, Stamp::MAX));
        sources.any(|(_, source)| source.clocks.is_some())
    }

    /// Notes the revision in a heartbeat.
    pub(super) fn on_revision(&mut self, run: RunId, revision: u64) {
        self.replication.sources.entry(run).or_default().announced = revision;
    }

    /// Returns this run, and the revision of its last change.
    pub(crate) fn own_revision(&self) -> (Stamp, u64) {
        (self.run, self.replicas.announced())
    }

    /// Asks for the changes of a known run up to `revision`. Returns whether any are missing.
    pub(crate) fn awaits_revision(&mut self, run: RunId, revision: u64) -> bool {
        let Some(source) = self.replication.sources.get_mut(&run) else { return false };
        source.announced = source.announced.max(revision);
        source.completed < Some(revision)
    }

    pub(super) fn release_hold(&mut self) {
        let Replication { hold, sources, .. } = &self.replication;
        // Within one heartbeat, all agents of a healed partition are seen.
        let is_missing = |(run, it): (&RunId, &Source)| it.announced > 0 && self.is_lost(*run);
        let may_return = || {
            self.clock.ticks <= hold.last_return_tick + HEARTBEAT_TICKS
                && sources.iter().any(is_missing)
        };
        if !hold.agents.is_empty()
            && (hold.awaited.is_empty() && !may_return()
                || self.clock.ticks >= hold.last_progress_tick + HOLD_TICKS)
        {
            self.replication.hold = Hold::default();
            self.inbound.deliverable.extend(self.inbound.streams.keys());
        }
    }

    /// Returns the run from which first messages are still to be inherited: the oldest that has
    /// sessions and answers.
    pub(super) fn first_messages_source(&self) -> Option<RunId> {
        let Replication { sources, inherited_from, .. } = &self.replication;
        let answering = sources.iter().filter(|(run, it)| {
            it.announced > 0 && it.retry_tick == 0 && self.is_reachable(run.1, run.0)
        });
        let oldest = answering.map(|(run, _)| *run).min_by_key(|run| run.1)?;
        inherited_from.is_none_or(|it| oldest.1 < it).then_some(oldest)
    }

    /// Returns the calls for changes that are due. The host must report the result of each.
    pub(super) fn take_replication_calls(&mut self) -> Vec<(AgentId, Call)> {
        let oldest = self.first_messages_source();
        let (mut sources, mut calls) = (std::mem::take(&mut self.replication.sources), Vec::new());
        for (run, it) in &mut sources {
            let wants_first_messages = oldest == Some(*run);
            let is_behind = wants_first_messages
                || it.completed < Some(it.announced)
                || self.replication.hold.awaited.contains(run);
            if is_behind
                && !it.is_running
                && it.retry_tick <= self.clock.ticks
                && !self.is_orphaned(*run)
            {
                it.is_running = true;
                let (since, completed) = (it.revision, it.completed);
                let changes = Changes { run: run.1, since, completed, wants_first_messages };
                calls.push((run.0, Call::Changes(changes)));
            }
        }
        self.replication.sources = sources;
        calls
    }

    /// Answers a call for changes. A new agent also gets the sessions of owners that it cannot ask.
    pub(crate) fn changes(&self, call: Changes) -> Option<ReplicaPage> {
        let is_forwarded = |run| call.completed.is_none() && self.is_orphaned(run);
        let own = (self.agent, self.run);
        (call.run == self.run).then(|| {
            let page = self.replicas.changes(own, call, is_forwarded, &self.clock);
            let has_first_messages = call.wants_first_messages && !page.complete.is_empty();
            let first_messages = has_first_messages.then(|| self.order.publishers.first_messages());
            ReplicaPage { first_messages, ..page }
        })
    }

    pub(crate) fn receive_changes(&mut self, run: RunId, page: Option<ReplicaPage>) {
        let Replication { sources, hold, .. } = &mut self.replication;
        let Some(source) = sources.get_mut(&run) else { return };
        source.is_running = false;
        let is_valid = |it: &ReplicaPage| it.revision > source.revision || !it.complete.is_empty();
        let Some(mut page) = page.filter(is_valid) else {
            source.retry_tick = self.clock.ticks + HEARTBEAT_TICKS / 4;
            return;
        };
        page.complete.retain(|(it, _)| *it == run);
        (source.revision, source.retry_tick) = (page.revision, 0);
        source.clocks = Some((page.now_ms, self.clock.before(0)));
        if hold.awaited.contains(&run) {
            hold.last_progress_tick = self.clock.ticks;
        }
        if !page.complete.is_empty() {
            source.completed = Some(page.revision);
            hold.awaited.remove(&run);
        }
        if let Some(messages) = page.first_messages.take() {
            self.replication.inherited_from = Some(run.1);
            self.order.publishers.inherit(messages);
        }
        self.replication
            .unsaved
            .take_if(|it| !self.own.is_durable || it.len() >= UNSAVED_PAGES_MAX);
        if let Some(it) = &mut self.replication.unsaved {
            it.push(page.clone());
        }
        self.receive_replicas(page);
        self.release_hold();
    }

    pub(crate) fn receive_replicas(&mut self, page: ReplicaPage) {
        let clients: Vec<_> = page.rows.iter().map(|it| it.client).collect();
        if !self.replicas.read(page, 0, &self.clock) {
            self.reports
                .problems
                .insert(Problem::Replication, "the sessions' replicas are full".into());
        }
        self.reconcile(clients);
    }

    /// Returns the replica of a session that has not expired.
    pub(super) fn replica(&self, client: ClientKey) -> Option<Replica> {
        let replica = self.replicas.get(client)?;
        let seen_ms = self.last_seen_ms(replica.summary.owner.run);
        let has_expired = Replicas::has_expired(&replica, seen_ms, self.clock.before(0));
        (!has_expired && replica.summary.phase != Phase::Ended).then_some(replica)
    }

    /// Whether another agent owns a later copy of a session here, or has ended it.
    pub(super) fn is_superseded(&self, client: ClientKey, session: &Session) -> bool {
        let rank = |owner: Owner| (owner.epoch, owner.run.0);
        let latest = self.replicas.peek(client).map(|it| rank(it.summary.owner));
        latest > Some(rank(self.owner_of(session)))
    }

    /// Applies what other agents know of these clients to their sessions here.
    pub(super) fn reconcile(&mut self, clients: impl IntoIterator<Item = ClientKey>) {
        let mut checkpoint = None;
        for client in clients {
            let Some(session) = self.sessions.get(client) else { continue };
            let is_superseded = self.is_superseded(client, session);
            let Some(replica) = self.replicas.get(client) else { continue };
            let checkpoint = checkpoint.get_or_insert_with(|| self.checkpoint());
            if !is_superseded {
                self.absorb(client, &replica, checkpoint);
            } else if self.replication.superseded.insert(client) {
                self.announce(client, checkpoint);
            }
            self.settle_superseded(client);
        }
    }

    /// Gives a session what its client has subscribed to and acknowledged at an earlier owner.
    fn absorb(&mut self, client: ClientKey, other: &Replica, checkpoint: &Arc<Checkpoint>) {
        let Some(mut own) = self.summarize(client, checkpoint) else { return };
        let before = own.clone();
        own.absorb(other);
        let Some(session) = self.sessions.get_mut(client) else { return };
        if own.summary != before.summary {
            session.stamps = own.summary.stamps;
            session.changed.mark();
            session.skip_acknowledged(&before.summary.progress, &own.summary.progress);
            let passed = session.link.is_none().then(|| own.summary.progress.ahead.clone());
            self.expect_positions(client);
            if let Some(it) = passed {
                self.check_order(client, it);
            }
        }
        if own.filters != before.filters {
            // The messages that were published for these filters meanwhile are not queued.
            self.restore_subscriptions(client, Arc::unwrap_or_clone(own.filters));
            self.report_gap_soon(other.summary.owner.run.0, None);
        }
        if other.summary.owner != own.summary.owner {
            self.announce(client, checkpoint);
        }
    }

    /// Drops a superseded session, unless its owner may still lose it.
    fn settle_superseded(&mut self, client: ClientKey) {
        let session = self.sessions.get(client).filter(|it| self.is_superseded(client, it));
        let (Some(session), Some(replica)) = (session, self.replicas.peek(client)) else {
            self.replication.superseded.remove(&client);
            return;
        };
        let Summary { owner, phase, stamps, .. } = replica.summary;
        if phase == Phase::Ended || stamps.created != session.stamps.created {
            self.reports.stats.dropped += session.queue.len() as u64;
            // Its client got a new session from an agent that knew nothing of this one.
            if phase != Phase::Ended && stamps.unsubscribed == 0 && session.queue.len() > 0 {
                self.report_gap_soon(self.agent, None);
            }
            return self.drop_copy(client);
        }
        let is_unused = stamps.connected <= session.stamps.connected;
        let is_lent = is_unused && session.standing == Standing::Lent;
        // A session that moves on at once takes the descriptions of this agent's chunks along.
        let may_be_fetched =
            phase == Phase::Arriving || phase == Phase::Copied && session.queue.has_chunks();
        if !is_unused {
            // It would arrive after the new connection's messages.
            self.take_will(client);
        }
        self.yield_session(client);
        // A stopping agent keeps its copies, since their new owner may have no disk.
        if self.own.is_stopping || may_be_fetched || self.is_orphaned(owner.run) {
            return;
        }
        if is_lent {
            // The session returns, so that it depends on no other agent's disk and limits.
            self.replication.returns.insert(client, owner);
        } else {
            self.discard_copy(client, phase != Phase::Unreplicated && !is_unused);
        }
    }

    /// Drops a superseded session. If it has `diverged`, its owner lacks its local messages.
    pub(super) fn discard_copy(&mut self, client: ClientKey, diverged: bool) {
        let session = self.sessions.get(client).filter(|it| diverged && !it.standing.is_copied());
        if session.is_some_and(|it| it.queue.has_local_messages()) {
            self.report_gap_soon(self.agent, None);
        }
        self.drop_copy(client);
    }

    pub(super) fn drop_copy(&mut self, client: ClientKey) {
        self.replication.superseded.remove(&client);
        self.take_will(client);
        self.end_session(client, Refusal::TakenOver);
    }

    /// Owners become reachable without a change to their replicas.
    pub(super) fn review_superseded(&mut self) {
        for it in self.replication.superseded.clone() {
            self.settle_superseded(it);
        }
    }

    /// Ends the sessions of removed users that are at other agents, which may be lost.
    pub(super) fn end_replicas_of(&mut self, is_removed: impl Fn(&str) -> bool) {
        let removed = self.replicas.iter().filter(|(_, Replica { summary, .. })| {
            summary.user.as_deref().is_some_and(&is_removed)
                && summary.phase != Phase::Ended
                && self.is_orphaned(summary.owner.run)
        });
        let removed: Vec<_> = removed.map(|(client, it)| (client, it.summary.clone())).collect();
        for (client, summary) in removed {
            let owner = Owner { epoch: summary.owner.epoch.saturating_add(1), ..summary.owner };
            let summary = Summary { owner, phase: Phase::Ended, ..summary };
            let replica = Replica { summary, ..Replica::default() };
            self.replicas.merge(client, replica, true, self.clock.before(0));
        }
    }

    pub(super) fn expire_replicas(&mut self) {
        let own = (self.agent, self.run);
        let is_known = |run: RunId| run == own || self.fleet.peers.contains_key(&(run.1, run.0));
        self.replication.sources.retain(|run, _| is_known(*run));
        self.replicas.expire(is_known, self.clock.before(0));
    }
}
