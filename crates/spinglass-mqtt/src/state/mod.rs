//! The broker as a state machine without I/O. Its host sets the clock, passes in what clients and
//! other agents send, and takes out what has to be sent or saved.

mod account;
mod backfills;
mod bookmarks;
mod cache;
mod catch_up;
mod clock;
mod copies;
mod cover;
mod eviction;
mod excerpts;
mod fleet;
mod index;
mod invariants;
mod lag;
mod moves;
mod order;
mod orphans;
mod outbox;
mod pages;
mod publish;
mod queue;
mod replicas;
mod replication;
mod retained;
mod routing;
mod session_table;
mod sessions;
mod shares;
#[cfg(test)]
mod simulation;
mod snapshot;
mod spool;
mod statistics;
mod streams;
mod subscribe;
#[cfg(test)]
mod tests;
mod wills;

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use spinglass::Pattern;

use self::cache::Cache;
use self::clock::Clock;
pub(super) use self::cover::pattern_for;
use self::fleet::Fleet;
pub(super) use self::moves::{Answer, Search};
use self::order::Order;
use self::outbox::Outbox;
use self::queue::QUEUE_BYTES_MAX;
use self::replicas::Replicas;
use self::replication::Replication;
use self::retained::Retained;
use self::routing::Routing;
use self::session_table::SessionTable;
pub(super) use self::sessions::Link;
use self::sessions::Session;
use self::snapshot::Saved;
use self::spool::Spool;
pub(super) use self::spool::{ChunkRequest, SegmentChanges, SegmentId, chunk_records};
use self::streams::Inbound;
use self::wills::Wills;
use super::alarms::Problem;
use super::log::Record;
use super::{BrokerStats, ClientInfo, Limits, Message, Refusal};
use crate::protocol::wire::{AgentId, Envelope, RunId, Stamp};

/// The interval at which the host calls [`State::tick`].
pub(super) const TICK_MS: u64 = 100;
/// The interval in ticks at which unused state is freed and the node's subscription patterns are
/// narrowed to the remaining filters.
const SWEEP_TICKS: u64 = 300;
/// The interval in ticks for rechecking the sessions that have a later owner.
const SUPERSEDED_TICKS: u64 = 10;

/// The broker's view of its node: which topics the fleet's access rules allow, and which shared
/// subscriptions are known.
pub(super) trait Rules: Send {
    fn may_publish(&self, topic: &str) -> bool;
    fn may_subscribe(&self, topic: &str) -> bool;
    /// Returns the ids of the queue groups to which a message on this topic is dispatched, or
    /// `None` if they are not known yet.
    fn queue_groups(&self, _topic: &str) -> Option<Vec<u32>> {
        None
    }
}

/// This agent's status for its heartbeats, and how far its start has come.
#[derive(Debug)]
pub(super) struct OwnStatus {
    /// The hashes of this agent's address and region.
    pub(super) address: u32,
    pub(super) region: u32,
    is_durable: bool,
    pub(super) is_stopping: bool,
    /// Whether the initial sync of replicated items is still running, so that a missing item may
    /// just not have arrived yet.
    pub(super) is_fetching: bool,
    pub(super) memory: Memory,
}

/// Whether the agent's process has memory to spare. The broker's own limits add up to more than a
/// small machine has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Memory {
    Plenty,
    Short,
}

/// The refusal of a request that would take memory while that is short.
const MEMORY_SHORT: Refusal = Refusal::Quota(
    "the agent's memory (half of its limit: give it more, or close clients that do not read)",
);

/// The broker's statistics, problems and gaps, for its operator and its clients.
#[derive(Debug, Default)]
pub(super) struct Reports {
    pub(super) stats: BrokerStats,
    /// Problems that the host has yet to raise as alarms, each with a detail for the alarm's text.
    pub(super) problems: BTreeMap<Problem, String>,
    unreported_gaps: BTreeMap<AgentId, Option<u64>>,
    last_statistics: Vec<Message>,
}

pub(super) struct State {
    pub(super) clock: Clock,
    agent: AgentId,
    pub(super) run: Stamp,
    rules: Box<dyn Rules>,
    limits: Limits,
    pub(super) own: OwnStatus,
    pub(super) reports: Reports,

    sessions: SessionTable,
    routing: Routing,
    retained: Retained,
    wills: Wills,
    spool: Spool,
    saved: Saved,

    pub(super) outbox: Outbox,
    inbound: Inbound,
    cache: Cache,
    order: Order,
    pub(super) fleet: Fleet,
    replicas: Replicas,
    replication: Replication,
}

impl State {
    /// Creates the broker's state, restoring the retained messages and wills that were `saved`
    /// before the restart.
    pub(super) fn new(
        agent: AgentId,
        rules: Box<dyn Rules>,
        limits: Limits,
        wall_ms: u64,
        saved: Vec<Record>,
    ) -> Self {
        let mut clock = Clock::default();
        clock.epoch_ms = wall_ms;
        let mut state = Self {
            run: clock.after(0),
            clock,
            agent,
            rules,
            limits,
            own: OwnStatus {
                address: agent as u32,
                region: 0,
                is_durable: true,
                is_stopping: false,
                is_fetching: false,
                memory: Memory::Plenty,
            },
            reports: Reports {
                stats: BrokerStats { agents: 1, ..BrokerStats::default() },
                ..Reports::default()
            },
            sessions: SessionTable::default(),
            routing: Routing::default(),
            retained: Retained::new(agent),
            wills: Wills::default(),
            spool: Spool::default(),
            saved: Saved::default(),
            outbox: Outbox::default(),
            inbound: Inbound::default(),
            cache: Cache::new(agent, limits.history_bytes),
            order: Order::default(),
            fleet: Fleet::default(),
            replicas: Replicas::default(),
            replication: Replication::default(),
        };
        let mut wills = BTreeMap::new();
        for record in saved {
            match record {
                Record::Retained(envelope) => state.retained.set(envelope, false, &state.clock),
                Record::Will(client, will) => wills.extend([(client, will)]),
            }
        }
        for will in wills.into_values().flatten() {
            state.recover_will(will);
        }
        state
    }

    pub(super) const fn agent(&self) -> AgentId {
        self.agent
    }

    pub(super) fn tick(&mut self) {
        self.clock.ticks += 1;
        self.run_session_timers();
        self.bound_sessions();
        self.seal_batch();
        self.watch_peers();
        self.release_hold();
        self.replication.newcomers.on_tick(self.clock.ticks);
        self.watch_streams();
        let has_given_up = self.watch_backfills();
        self.read_on_all(has_given_up || self.clock.ticks.is_multiple_of(SWEEP_TICKS));
        self.resume_order_checks();
        while let Some((agent, messages)) = self.reports.unreported_gaps.pop_first() {
            self.report_gap(agent, messages);
        }
        self.update_statistics();
        self.retained.expire(&self.clock);
        self.send_corrections();
        self.bound_queues();
        if self.clock.ticks.is_multiple_of(SUPERSEDED_TICKS) {
            self.review_superseded();
        }
        if self.clock.ticks.is_multiple_of(SWEEP_TICKS) {
            self.sweep();
        }
    }

    fn sweep(&mut self) {
        self.forget_idle_streams();
        self.forget_old_wills();
        self.saved.loaded.clear();
        self.order.stamp_floors.clear();
        self.expire_replicas();
        self.forget_backfills();
        self.sessions.forget_idle_users();
        for session in self.sessions.values_mut() {
            let position = |run: &RunId| self.inbound.streams.get(run).map(|it| it.next);
            session.ahead.retain(|run, next| position(run).is_some_and(|it| it < Some(*next)));
        }
        self.routing.narrow(self.sessions.values());
    }

    /// The patterns by which the node must subscribe, to cover all filters here.
    pub(super) fn patterns(&self) -> &[Pattern] {
        self.routing.patterns()
    }

    /// Takes the pending replication writes of retained messages: for each topic, the message to
    /// publish as an item, or `None` to delete its item.
    pub(super) fn take_retained_writes(&mut self) -> Vec<(Arc<str>, Option<Envelope>)> {
        if self.own.is_fetching {
            return Vec::new();
        }
        let mut writes = self.retained.take_writes(self.clock.ms);
        writes.retain(|(topic, put)| put.is_none() || self.rules.may_publish(topic));
        writes
    }

    /// Returns the retained messages and wills to save to disk: those changed since the last call,
    /// or all if `all` is set.
    pub(super) fn take_unsaved(&mut self, all: bool) -> Vec<Record> {
        let topics = self.retained.take_unsaved();
        let clients = self.wills.take_unsaved();
        let will = |client| self.will_to_save(client);
        if all {
            let retained = self.retained.range(Bound::Unbounded).map(|it| it.envelope.clone());
            let remote = self.fleet.remotes.keys().map(|(client, _)| *client);
            let clients =
                self.sessions.clients().chain(remote).chain(self.wills.orphans.inherited_clients());
            let wills = clients.filter_map(|it| Some(Record::Will(it, Some(will(it)?))));
            return retained.map(Record::Retained).chain(wills).collect();
        }
        let retained = topics.iter().filter_map(|topic| self.retained.get(topic).cloned());
        let wills = clients.into_iter().map(|client| Record::Will(client, will(client)));
        retained.map(Record::Retained).chain(wills).collect()
    }

    /// Returns the total bytes queued for connected clients that are falling behind, meaning that
    /// their queue is over a quarter full and cannot continue on disk.
    pub(super) fn backlog_bytes(&self) -> usize {
        let connected = self.sessions.values().filter(|it| it.link.is_some());
        let connected = connected.filter(|it| !it.queue.has_disk_room());
        connected.map(|it| it.queue.bytes()).filter(|bytes| *bytes > QUEUE_BYTES_MAX / 4).sum()
    }

    /// The number of queued messages, except in copies that another agent has taken over.
    fn queued_messages(&self) -> u64 {
        let queuing = self.sessions.iter().filter(|(_, it)| it.queue.len() > 0);
        let owned = queuing.filter(|(client, it)| !self.is_superseded(*client, it));
        owned.map(|(_, session)| session.queue.len() as u64).sum()
    }

    pub(super) fn stats(&self) -> BrokerStats {
        let queued = self.queued_messages();
        BrokerStats {
            queued,
            fleet_queued: queued.saturating_add(self.queued_elsewhere()),
            queued_disk_bytes: self.spool.bytes() as u64,
            sessions: self.sessions.len() as u64,
            subscriptions: self.sessions.values().map(|it| it.subscriptions() as u64).sum(),
            queued_bytes: self.sessions.memory().total() as u64,
            retained: self.retained.count() as u64,
            retained_bytes: self.retained.bytes() as u64,
            ..self.reports.stats
        }
    }

    pub(super) fn clients(&self) -> Vec<ClientInfo> {
        let info = |session: &Session| ClientInfo {
            connected: session.link.is_some(),
            subscriptions: session.subscriptions() as u64,
            queued: session.queue.len() as u64,
            ..session.info.clone()
        };
        self.sessions.values().map(info).collect()
    }
}
