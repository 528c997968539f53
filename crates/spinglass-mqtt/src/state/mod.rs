//! The broker as a state machine without I/O. Its host sets the clock, passes in what clients and
//! other agents send, and takes out what has to be sent or saved.

mod account;
mod backfills;
mod bookmarks;
mod cache;
mod catch_up;
mod clock;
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

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::{Arc, Weak};

use spinglass::Pattern;

use self::account::{Account, Usage};
use self::backfills::Backfills;
use self::bookmarks::Bookmarks;
use self::cache::Cache;
use self::clock::Clock;
pub(super) use self::cover::pattern_for;
use self::fleet::{Peer, Remote};
use self::index::{Index, Match};
pub(super) use self::moves::{Answer, Search};
use self::order::Publishers;
use self::orphans::Orphans;
use self::outbox::Outbox;
use self::queue::{Held, QUEUE_BYTES_MAX};
use self::replicas::Replicas;
use self::replication::Replication;
use self::retained::Retained;
pub(super) use self::sessions::Link;
use self::sessions::Session;
use self::snapshot::Saved;
use self::spool::Spool;
pub(super) use self::spool::{ChunkRequest, SegmentChanges, SegmentId, chunk_records};
use self::streams::Stream;
use super::alarms::Problem;
use super::log::Record;
use super::{BrokerStats, ClientInfo, Limits, Message};
use crate::protocol::levels::Levels;
use crate::protocol::replica::Owner;
use crate::protocol::wire::{
    AgentId, ClientKey, Envelope, Heartbeat, MessageId, Positions, Presence, Published, RunId,
    Stamp,
};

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

pub(super) struct State {
    pub(super) clock: Clock,
    /// The number of ticks since the start. It counts only time in which this agent was running,
    /// and so could receive from others.
    ticks: u64,
    agent: AgentId,
    pub(super) run: Stamp,
    rules: Box<dyn Rules>,
    limits: Limits,
    /// The hashes of this agent's address and region.
    pub(super) address: u32,
    pub(super) region: u32,
    is_durable: bool,
    pub(super) is_stopping: bool,
    /// Whether the initial sync of replicated items is still running, so that a missing item may
    /// just not have arrived yet.
    pub(super) is_fetching: bool,
    pub(super) stats: BrokerStats,

    sessions: BTreeMap<ClientKey, Box<Session>>,
    timers: BTreeSet<(u64, ClientKey)>,
    /// The total bytes used by the delivery queues of all sessions.
    account: Account,
    users: BTreeMap<Option<String>, Usage>,
    will_bytes: usize,
    index: Index,
    matches: Vec<Match>,
    /// The members of each shared subscription.
    shares: BTreeMap<Arc<str>, BTreeSet<ClientKey>>,
    has_unsubscribed: bool,
    last_statistics: Vec<Message>,

    streams: BTreeMap<RunId, Stream>,
    /// The other brokers' message streams whose next message may be ready for delivery to local
    /// subscribers.
    deliverable: BTreeSet<RunId>,
    pending_bytes: Account,
    /// The monotonic time from which published messages must be delivered to local sessions. It can
    /// precede the broker's start, for sessions that subscribed at another agent or before a
    /// restart.
    owed_since_ms: i64,
    cache: Cache,
    bookmarks: Bookmarks,
    spool: Spool,
    /// The levels that the filters here want, and those of persistent sessions.
    levels: Levels,
    persistent_levels: Levels,
    /// The agents that still have to be asked for their stream positions with `Call::List`.
    wanted_lists: BTreeSet<AgentId>,

    saved: Saved,
    /// Weak references to the messages of recently loaded sessions, so that their queues share one
    /// copy of each.
    loaded: BTreeMap<MessageId, Weak<Held>>,
    replicas: Replicas,
    replication: Replication,
    /// The revision in the last heartbeat.
    heartbeat_revision: u64,
    /// The sessions that are yet to be saved here, each with a number for its arrival.
    arrivals: BTreeMap<ClientKey, u64>,
    /// The sessions to fetch back from the agents that they were handed to.
    returns: BTreeMap<ClientKey, Owner>,
    /// The sessions that are behind this agent.
    lagging: BTreeSet<ClientKey>,
    backfills: Backfills,
    publishers: Publishers,
    /// The message that each connecting client has last published at another agent.
    awaited: BTreeMap<ClientKey, Published>,
    /// The sessions that are ahead of this agent, with their positions. They get nothing meanwhile.
    unchecked: BTreeMap<ClientKey, Positions>,
    unreported_gaps: BTreeMap<AgentId, Option<u64>>,
    /// A lower bound for each client's next connection timestamp, from its session's search.
    stamp_floors: BTreeMap<ClientKey, Stamp>,

    retained: Retained,
    /// Topics on which the last message delivered to subscribers is not the winning retained
    /// message, each with the time to resend that message.
    corrections: BTreeMap<Arc<str>, u64>,
    orphans: Orphans,
    awaited_until_tick: u64,
    peers: BTreeMap<(Stamp, AgentId), Peer>,
    remotes: BTreeMap<(ClientKey, AgentId), Remote>,

    /// Batches of local clients' messages that wait to be multicast to the other agents.
    pub(super) outbox: Outbox,
    pub(super) heartbeat: Option<Heartbeat>,
    /// Client connection records that wait to be published as replicated items, with their TTLs in
    /// milliseconds.
    pub(super) presences: BTreeMap<ClientKey, (Presence, u64)>,
    /// Will messages that wait to be forwarded to non-MQTT subscribers and queue groups.
    pub(super) forwards: VecDeque<Envelope>,
    forward_bytes: usize,
    /// The wildcard patterns that the node must subscribe to in order to cover all local clients'
    /// topic filters.
    pub(super) patterns: Vec<Pattern>,
    /// Problems that the host has yet to raise as alarms, each with a detail for the alarm's text.
    pub(super) problems: BTreeMap<Problem, String>,
    unsaved_wills: BTreeSet<ClientKey>,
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
            ticks: 0,
            agent,
            rules,
            limits,
            address: agent as u32,
            region: 0,
            is_durable: true,
            is_stopping: false,
            is_fetching: false,
            stats: BrokerStats { agents: 1, ..BrokerStats::default() },
            sessions: BTreeMap::new(),
            timers: BTreeSet::new(),
            account: Account::default(),
            will_bytes: 0,
            index: Index::new(),
            matches: Vec::new(),
            shares: BTreeMap::new(),
            has_unsubscribed: false,
            users: BTreeMap::new(),
            last_statistics: Vec::new(),
            streams: BTreeMap::new(),
            deliverable: BTreeSet::new(),
            pending_bytes: Account::default(),
            owed_since_ms: 0,
            cache: Cache::new(agent, limits.history_bytes),
            bookmarks: Bookmarks::default(),
            spool: Spool::default(),
            levels: Levels::default(),
            persistent_levels: Levels::default(),
            wanted_lists: BTreeSet::new(),
            saved: Saved::default(),
            loaded: BTreeMap::new(),
            replicas: Replicas::default(),
            replication: Replication::default(),
            heartbeat_revision: 0,
            arrivals: BTreeMap::new(),
            returns: BTreeMap::new(),
            lagging: BTreeSet::new(),
            backfills: Backfills::default(),
            publishers: Publishers::default(),
            awaited: BTreeMap::new(),
            unchecked: BTreeMap::new(),
            unreported_gaps: BTreeMap::new(),
            stamp_floors: BTreeMap::new(),
            retained: Retained::new(agent),
            corrections: BTreeMap::new(),
            orphans: Orphans::default(),
            awaited_until_tick: 0,
            peers: BTreeMap::new(),
            remotes: BTreeMap::new(),
            outbox: Outbox::default(),
            heartbeat: None,
            presences: BTreeMap::new(),
            forwards: VecDeque::new(),
            forward_bytes: 0,
            patterns: Vec::new(),
            problems: BTreeMap::new(),
            unsaved_wills: BTreeSet::new(),
        };
        let mut wills = BTreeMap::new();
        for record in saved {
            match record {
                Record::Retained(envelope) => state.retained.set(envelope, false, &state.clock),
                Record::Will(client, will) => wills.extend([(client, will)]),
            }
        }
        wills.into_values().flatten().for_each(|will| state.recover_will(will));
        state
    }

    pub(super) const fn agent(&self) -> AgentId {
        self.agent
    }

    pub(super) fn tick(&mut self) {
        self.ticks += 1;
        self.run_session_timers();
        self.bound_sessions();
        self.seal_batch();
        self.watch_peers();
        self.release_hold();
        self.watch_streams();
        let has_given_up = self.watch_backfills();
        self.read_on_all(has_given_up || self.ticks.is_multiple_of(SWEEP_TICKS));
        self.resume_order_checks();
        while let Some((agent, messages)) = self.unreported_gaps.pop_first() {
            self.report_gap(agent, messages);
        }
        self.update_statistics();
        self.retained.expire(&self.clock);
        self.send_corrections();
        self.bound_queues();
        if self.ticks.is_multiple_of(SUPERSEDED_TICKS) {
            self.review_superseded();
        }
        if self.ticks.is_multiple_of(SWEEP_TICKS) {
            self.sweep();
        }
    }

    fn sweep(&mut self) {
        self.forget_idle_streams();
        self.forget_old_wills();
        self.loaded.clear();
        self.stamp_floors.clear();
        self.expire_replicas();
        self.forget_backfills();
        self.awaited
            .keys()
            .copied()
            .collect::<Vec<_>>()
            .into_iter()
            .for_each(|it| _ = self.awaits_message_of(it));
        self.users.retain(|_, usage| usage.sessions.total() > 0);
        for session in self.sessions.values_mut() {
            let position = |run: &RunId| self.streams.get(run).map(|it| it.next);
            session.ahead.retain(|run, next| position(run).is_some_and(|it| it < Some(*next)));
        }
        if std::mem::take(&mut self.has_unsubscribed) {
            self.patterns.clear();
            let filters = self.sessions.values().flat_map(|session| session.filters.keys());
            filters.for_each(|filter| cover::add(&mut self.patterns, filter));
            (self.levels, self.persistent_levels) = Default::default();
            for session in self.sessions.values() {
                let levels = Levels::of_filters(session.all_filters().keys());
                self.levels.add(&levels);
                if session.expiry > 0 {
                    self.persistent_levels.add(&levels);
                }
            }
        }
    }

    /// Takes the pending replication writes of retained messages: for each topic, the message to
    /// publish as an item, or `None` to delete its item.
    pub(super) fn take_retained_writes(&mut self) -> Vec<(Arc<str>, Option<Envelope>)> {
        if self.is_fetching {
            return Vec::new();
        }
        let mut writes = self.retained.take_writes(self.clock.ms);
        writes.retain(|(topic, put)| put.is_none() || self.rules.may_publish(topic));
        writes
    }

    /// Returns the retained messages and wills to save to disk: those changed since the last call,
    /// or all if `all` is set.
    pub(super) fn take_unsaved(&mut self, all: bool) -> Vec<Record> {
        let topics = std::mem::take(&mut self.retained.unsaved);
        let clients = std::mem::take(&mut self.unsaved_wills);
        let will = |client| self.will_to_save(client);
        if all {
            let retained = self.retained.range(Bound::Unbounded).map(|it| it.envelope.clone());
            let remote = self.remotes.keys().map(|(client, _)| client);
            let clients = self.sessions.keys().chain(remote).chain(self.orphans.inherited.keys());
            let wills = clients.filter_map(|it| Some(Record::Will(*it, Some(will(*it)?))));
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
        let owned = queuing.filter(|(client, it)| !self.is_superseded(**client, it));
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
            queued_bytes: self.account.total() as u64,
            retained: self.retained.count() as u64,
            retained_bytes: self.retained.bytes as u64,
            ..self.stats
        }
    }

    pub(super) fn clients(&self) -> Vec<ClientInfo> {
        let info = |session: &Session| ClientInfo {
            connected: session.link.is_some(),
            subscriptions: session.subscriptions() as u64,
            queued: session.queue.len() as u64,
            ..session.info.clone()
        };
        self.sessions.values().map(|session| info(session)).collect()
    }
}
