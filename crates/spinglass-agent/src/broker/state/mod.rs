//! The broker as a state machine without I/O. Its host sets the clock, passes in what clients and
//! other agents send, and takes out what has to be sent or saved.

mod clock;
mod cover;
mod fleet;
mod index;
mod outbox;
mod publish;
mod queue;
mod retained;
mod sessions;
#[cfg(test)]
mod simulation;
mod subscribe;
#[cfg(test)]
mod tests;
mod wills;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use spinglass::Pattern;

use self::clock::Clock;
pub(super) use self::cover::pattern_for;
use self::fleet::{Peer, Remote};
use self::index::{Index, Match};
use self::outbox::Outbox;
use self::queue::Account;
use self::retained::Retained;
pub(super) use self::sessions::Link;
use self::sessions::Session;
use super::alarms::Problem;
use super::log::Record;
use super::wire::{AgentId, ClientKey, Envelope, Presence, Stamp};
use super::{BrokerStats, ClientInfo};

/// The interval at which the host calls [`State::tick`].
pub(super) const TICK_MS: u64 = 100;
/// Ticks after which the patterns are narrowed to the remaining subscriptions.
const COVER_TICKS: u64 = 300;

/// The fleet's rules for this agent.
pub(super) trait Rules: Send {
    fn may_publish(&self, topic: &str) -> bool;
    fn may_subscribe(&self, topic: &str) -> bool;
}

pub(super) struct State {
    pub(super) clock: Clock,
    /// Counts the time in which this agent was running, and so could hear others.
    ticks: u64,
    agent: AgentId,
    run: Stamp,
    rules: Box<dyn Rules>,
    is_stopping: bool,
    /// Whether items are still arriving after the start, so that a missing one means nothing.
    pub(super) is_fetching: bool,
    pub(super) stats: BrokerStats,

    sessions: BTreeMap<ClientKey, Box<Session>>,
    timers: BTreeSet<(u64, ClientKey)>,
    account: Account,
    will_bytes: usize,
    index: Index,
    matches: Vec<Match>,
    /// The number of members of each shared subscription.
    shares: BTreeMap<Arc<str>, usize>,
    has_unsubscribed: bool,

    retained: Retained,
    /// Topics whose subscribers have not received the retained message last, and when they will.
    corrections: BTreeMap<Arc<str>, u64>,
    /// Wills that the client's agent is expected to undo, and when they apply if it does not.
    disputed: BTreeMap<Arc<str>, (u64, Envelope)>,
    /// Retained wills from the disk, until they are due or their clients are back.
    inherited: BTreeMap<ClientKey, Envelope>,
    awaited_until_tick: u64,
    peers: BTreeMap<(Stamp, AgentId), Peer>,
    remotes: BTreeMap<(ClientKey, AgentId), Remote>,

    /// Batches for the other agents.
    pub(super) outbox: Outbox,
    pub(super) heartbeat: Option<Vec<u8>>,
    /// Items to put for clients, with their TTLs in milliseconds.
    pub(super) presences: BTreeMap<ClientKey, (Presence, u64)>,
    /// Wills for native subscribers and queue groups.
    pub(super) forwards: VecDeque<Envelope>,
    forward_bytes: usize,
    /// The patterns by which the node has to subscribe.
    pub(super) patterns: Vec<Pattern>,
    /// Problems since the host last looked, with a detail.
    pub(super) problems: BTreeMap<Problem, String>,
    unsaved_wills: BTreeSet<ClientKey>,
}

impl State {
    /// Starts with the records of the last run.
    pub(super) fn new(
        agent: AgentId,
        rules: Box<dyn Rules>,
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
            retained: Retained::new(agent),
            corrections: BTreeMap::new(),
            disputed: BTreeMap::new(),
            inherited: BTreeMap::new(),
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

    pub(super) fn tick(&mut self) {
        self.ticks += 1;
        self.run_session_timers();
        self.watch_peers();
        self.retained.expire(&self.clock);
        self.send_corrections();
        self.bound_queues();
        if self.ticks.is_multiple_of(COVER_TICKS) && std::mem::take(&mut self.has_unsubscribed) {
            self.patterns.clear();
            let filters = self.sessions.values().flat_map(|session| &session.filters);
            filters.for_each(|filter| cover::add(&mut self.patterns, filter));
        }
    }

    /// The retained messages to put as items, or whose items to delete.
    pub(super) fn take_retained_writes(&mut self) -> Vec<(Arc<str>, Option<Envelope>)> {
        if self.is_fetching {
            return Vec::new();
        }
        let mut writes = self.retained.take_writes(self.clock.ms);
        writes.retain(|(topic, put)| put.is_none() || self.rules.may_publish(topic));
        writes
    }

    /// The records that have changed since the last call, or all of them.
    pub(super) fn take_unsaved(&mut self, all: bool) -> Vec<Record> {
        let topics = std::mem::take(&mut self.retained.unsaved);
        let clients = std::mem::take(&mut self.unsaved_wills);
        let will = |client| self.will_to_save(client);
        if all {
            let retained = self.retained.range(Bound::Unbounded).map(|it| it.envelope.clone());
            let remote = self.remotes.keys().map(|(client, _)| client);
            let clients = self.sessions.keys().chain(remote).chain(self.inherited.keys());
            let wills = clients.filter_map(|it| Some(Record::Will(*it, Some(will(*it)?))));
            return retained.map(Record::Retained).chain(wills).collect();
        }
        let retained = topics.iter().filter_map(|topic| self.retained.get(topic).cloned());
        let wills = clients.into_iter().map(|client| Record::Will(client, will(client)));
        retained.map(Record::Retained).chain(wills).collect()
    }

    pub(super) fn stats(&self) -> BrokerStats {
        BrokerStats {
            sessions: self.sessions.len() as u64,
            subscriptions: self.sessions.values().map(|it| it.subscriptions() as u64).sum(),
            queued_bytes: self.account.bytes() as u64,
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
