//! The other agents: their heartbeats, their messages and their clients.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::sync::Arc;

use super::catch_up::NOTICE_TICKS;
use super::outbox::Audience;
use super::publish::Origin;
use super::routing::Widened;
use super::sessions::PRESENCE_TTL_MS;
use super::{State, TICK_MS};
use crate::protocol::levels::Levels;
use crate::protocol::wire::{
    AgentId, Cause, ClientKey, Envelope, Heartbeat, Presence, RunId, Stamp, Status,
};

/// The normal interval between the broker's heartbeats, in ticks. A shorter one applies just after
/// this agent or a peer has joined.
pub(super) const HEARTBEAT_TICKS: u64 = 20;
const FAST_HEARTBEAT_TICKS: u64 = 5;
const NEW_TICKS: u64 = 50;
/// The divisor that turns the number of agents into a multiplier for the startup heartbeat
/// interval. Larger fleets send less often, because every agent receives each heartbeat.
const FAST_AGENTS: u64 = 4;
/// An agent is reachable if it was last seen within this many ticks.
pub(super) const REACHABLE_TICKS: u64 = 60;
/// How long after its start an agent waits for the others to agree on who is reachable. A crashed
/// agent alone causes disagreement for `REACHABLE_TICKS`.
const JOINING_TICKS: u64 = 2 * REACHABLE_TICKS;
/// The maximum number of process incarnations (runs) of other agents that the broker tracks.
const PEERS_MAX: usize = 16_384;

/// The liveness and status of one process incarnation (run) of another agent's broker.
#[derive(Debug, Default)]
pub(super) struct Peer {
    met_tick: u64,
    pub(super) last_seen_tick: u64,
    /// The latest hybrid logical timestamp received from the peer broker, which shows when it was
    /// last alive.
    pub(super) last_alive: Stamp,
    status: Option<Status>,
    levels: Levels,
    /// The peer's digest of how far it has delivered unreachable brokers' messages, as of the last
    /// request for those positions. `has_other_orphans` is set if the digest has changed since.
    listed: u32,
    has_other_orphans: bool,
    replicated: u64,
    /// When subscribers learned that messages may be lost with it, since it was last reachable.
    loss_reported_tick: Option<u64>,
}

/// The record of an MQTT client that connected to another agent, or to this agent before it
/// restarted.
#[derive(Debug)]
pub(super) struct Remote {
    pub(super) presence: Presence,
    pub(super) seen_tick: u64,
}

/// The other agents, and the news that this one has yet to send them.
#[derive(Debug, Default)]
pub(crate) struct Fleet {
    pub(super) peers: BTreeMap<(Stamp, AgentId), Peer>,
    pub(super) remotes: BTreeMap<(ClientKey, AgentId), Remote>,
    /// The heartbeat that waits to be sent, and the revision in the last one.
    pub(crate) heartbeat: Option<Heartbeat>,
    heartbeat_revision: u64,
    /// Client connection records that wait to be published as replicated items, with their TTLs in
    /// milliseconds.
    pub(crate) presences: BTreeMap<ClientKey, (Presence, u64)>,
}

pub(super) const fn at_any_agent(client: ClientKey) -> RangeInclusive<(ClientKey, AgentId)> {
    (client, 0)..=(client, AgentId::MAX)
}

impl State {
    pub(super) fn reachable(&self) -> impl Iterator<Item = &(Stamp, AgentId)> {
        self.fleet.peers.keys().filter(|(run, agent)| self.is_reachable(*run, *agent))
    }

    pub(super) fn is_reachable(&self, run: Stamp, agent: AgentId) -> bool {
        self.fleet
            .peers
            .get(&(run, agent))
            .is_some_and(|it| self.clock.ticks < it.last_seen_tick + REACHABLE_TICKS)
    }

    /// Returns the number of reachable agents that run a broker, including this one.
    pub(crate) const fn agent_count(&self) -> usize {
        self.reports.stats.agents as usize
    }

    fn count_agents(&mut self) {
        let agents = self.reachable().map(|(_, agent)| agent).chain([&self.agent]);
        self.reports.stats.agents = agents.collect::<BTreeSet<_>>().len() as u64;
        self.outbox.set_audiences(self.audiences());
    }

    /// The last known run of each other agent, with its status.
    fn latest_peers(&self) -> BTreeMap<AgentId, (Stamp, &Peer, Status)> {
        let known = self.fleet.peers.iter();
        known.filter_map(|((run, agent), it)| Some((*agent, (*run, it, it.status?)))).collect()
    }

    /// The levels that the other brokers of each region want. One that is down still counts,
    /// since its clients will continue at its neighbours.
    fn audiences(&self) -> BTreeMap<u32, Audience> {
        let mut audiences = BTreeMap::<u32, Audience>::new();
        for (agent, (run, peer, status)) in self.latest_peers() {
            let audience = audiences.entry(status.region).or_default();
            audience.levels.add(&peer.levels);
            audience.agents += usize::from(self.is_reachable(run, agent));
        }
        if let Some(own) = audiences.get_mut(&self.own.region) {
            own.levels = Levels::All;
        } else if audiences.len() == 1
            && let Some(mut other) = audiences.first_entry()
        {
            // This agent's sessions can continue only there.
            other.get_mut().levels.add(self.routing.persistent_levels());
        }
        audiences
    }

    /// The levels to fetch from a stream's own agent: those that its feed to this region has.
    pub(super) fn levels_to_fetch(&self, origin: AgentId) -> Levels {
        let (mut levels, peers) = (self.routing.levels().clone(), self.latest_peers());
        if peers.get(&origin).is_some_and(|(.., status)| status.region == self.own.region) {
            return Levels::All;
        }
        for (_, peer, _) in peers.values().filter(|(.., status)| status.region == self.own.region) {
            levels.add(&peer.levels);
        }
        levels
    }

    /// The other agents in the region of an agent, as far as that is known.
    pub(super) fn agents_in_region_of(&self, agent: AgentId) -> BTreeSet<AgentId> {
        let peers = self.latest_peers();
        let region = peers.get(&agent).map_or(self.own.region, |(.., status)| status.region);
        peers.into_iter().filter(|(_, (.., it))| it.region == region).map(|it| it.0).collect()
    }

    /// Makes the other regions send the levels of a new filter.
    pub(super) fn announce_levels(&mut self, widened: Widened) {
        if widened.persistent_levels {
            self.outbox.set_audiences(self.audiences());
        }
        let is_far = |peer: &Peer| peer.status.is_some_and(|it| it.region != self.own.region);
        if widened.levels && self.fleet.peers.values().any(is_far) {
            self.send_heartbeat();
        }
    }

    /// Whether this agent still reaches half of the agents that it did when a run fell silent.
    /// Otherwise it is probably itself cut off.
    pub(super) fn has_kept_contact_since_loss(&self, (agent, run): RunId) -> bool {
        let Some(lost) = self.fleet.peers.get(&(run, agent)) else { return true };
        let mut earlier = self.latest_peers();
        earlier.retain(|_, (_, peer, status)| {
            !status.is_stopping && peer.last_seen_tick + REACHABLE_TICKS >= lost.last_seen_tick
        });
        2 * self.agent_count() > earlier.len()
    }

    /// The runs that are known to be alive, including this one.
    pub(crate) fn living_runs(&self) -> impl Iterator<Item = RunId> {
        self.reachable().map(|(run, agent)| (*agent, *run)).chain([(self.agent, self.run)])
    }

    /// The number of messages that the other reachable agents have queued.
    pub(super) fn queued_elsewhere(&self) -> u64 {
        self.statuses().values().map(|it| it.queued).fold(0, u64::saturating_add)
    }

    /// Whether the broker process that publishes this stream is unreachable, so that none of its
    /// messages can arrive by multicast for now.
    pub(super) fn is_orphaned(&self, (agent, run): RunId) -> bool {
        (agent, run) != (self.agent, self.run) && !self.is_reachable(run, agent)
    }

    /// Whether this incarnation of `agent` is reachable, or the local broker started too recently
    /// to know.
    pub(super) fn is_expected(&self, run: Stamp, agent: AgentId) -> bool {
        self.is_reachable(run, agent) || self.is_starting()
    }

    /// Whether this agent has started so recently that some agents may not have heard of it, or it
    /// of them.
    pub(super) const fn is_joining(&self) -> bool {
        self.clock.ticks < JOINING_TICKS
    }

    pub(super) const fn is_starting(&self) -> bool {
        self.clock.ticks < REACHABLE_TICKS
    }

    /// Whether a run has fallen silent without announcing a stop, and its agent has not restarted.
    pub(super) fn is_lost(&self, (agent, run): RunId) -> bool {
        let status = self.fleet.peers.get(&(run, agent)).and_then(|it| it.status);
        status.is_some_and(|it| !it.is_stopping)
            && !self.is_reachable(run, agent)
            && !self.fleet.peers.range((run, agent)..).skip(1).any(|(id, _)| id.1 == agent)
    }

    /// Whether an agent is reachable, or has lately stopped with its messages on a disk.
    pub(super) fn is_expected_back(&self, agent: AgentId) -> bool {
        let latest = self.fleet.peers.iter().rfind(|((_, other), _)| *other == agent);
        let Some((&(run, _), peer)) = latest else { return false };
        let may_restart = peer.status.is_some_and(|it| it.is_stopping && it.is_durable)
            && self.clock.ticks < peer.last_seen_tick + NOTICE_TICKS;
        may_restart || self.is_reachable(run, agent)
    }

    /// Notes that a run stops, which its heartbeat may not have shown yet.
    pub(super) fn mark_stopping(&mut self, (agent, run): RunId) {
        if let Some(Peer { status: Some(status), .. }) = self.fleet.peers.get_mut(&(run, agent)) {
            status.is_stopping = true;
        }
    }

    /// Whether an agent has announced its stop, and all its messages have been delivered here.
    pub(super) fn has_finished(&self, agent: AgentId) -> bool {
        self.statuses().get(&agent).is_some_and(|it| it.is_stopping) && !self.is_behind(agent)
    }

    /// When a run was last seen, or the present if it never was.
    pub(super) fn last_seen_ms(&self, (agent, run): RunId) -> i64 {
        let peer = self.fleet.peers.get(&(run, agent)).filter(|_| !self.is_reachable(run, agent));
        self.clock.before(peer.map_or(0, |it| (self.clock.ticks - it.last_seen_tick) * TICK_MS))
    }

    pub(crate) fn reaches_stopping_agent(&self) -> bool {
        self.reachable().any(|id| self.fleet.peers[id].status.is_some_and(|it| it.is_stopping))
    }

    /// Returns the latest heartbeat status of each reachable agent that supports broker-to-broker
    /// calls.
    fn statuses(&self) -> BTreeMap<AgentId, Status> {
        self.reachable().filter_map(|id| Some((id.1, self.fleet.peers[id].status?))).collect()
    }

    pub(crate) fn callable_agents(&self) -> Vec<AgentId> {
        self.statuses().into_keys().collect()
    }

    /// Returns the other reachable agents that are not stopping.
    pub(crate) fn staying_agents(&self) -> Vec<AgentId> {
        let staying = self.statuses().into_iter().filter(|(_, status)| !status.is_stopping);
        staying.map(|(agent, _)| agent).collect()
    }

    /// Returns a digest of the agents at which clients can publish, as far as this one knows.
    pub(super) fn agents_digest(&self) -> u64 {
        // Each term is one more than the id, so that an agent with the id 0 counts too.
        let own = if self.own.is_stopping { 0 } else { self.agent.wrapping_add(1) };
        self.staying_agents().iter().fold(own, |sum, it| sum.wrapping_add(it.wrapping_add(1)))
    }

    /// Returns the agent that fetches the stream of `origin` on behalf of this region. `None` if
    /// that is this agent, or `origin` is in this region.
    pub(super) fn regional_holder(&self, origin: AgentId) -> Option<AgentId> {
        let mut agents = self.statuses();
        agents.retain(|_, it| it.region == self.own.region && !it.is_stopping);
        let first = *agents.keys().next()?;
        let is_near = origin == self.agent || agents.contains_key(&origin);
        (first < self.agent && !is_near).then_some(first)
    }

    /// Returns the agents that can take over this agent's MQTT sessions. If any of them save
    /// sessions to disk, only those are returned.
    pub(crate) fn successors(&self) -> Vec<AgentId> {
        let mut agents = self.statuses();
        agents.retain(|_, it| !it.is_stopping);
        let has_durable = agents.values().any(|it| it.is_durable);
        agents.into_iter().filter(|(_, it)| it.is_durable == has_durable).map(|it| it.0).collect()
    }

    /// Returns a digest of this agent's delivery positions in the streams of unreachable brokers,
    /// for comparison through heartbeats.
    fn orphans_digest(&self) -> u32 {
        let orphans = self.inbound.streams.keys().filter(|run| self.is_orphaned(**run));
        let terms = orphans.map(|run| self.position(*run).wrapping_mul(run.0 ^ run.1 >> 20 | 1));
        terms.fold(0, u64::wrapping_add) as u32
    }

    pub(super) fn send_heartbeat(&mut self) {
        let pending =
            self.retained.unreplicated().filter(|it| self.rules.may_publish(&it.message.topic));
        let oldest_pending = pending.map(|it| it.version.stamp).min().unwrap_or(Stamp::MAX);
        let replicated =
            self.retained.count().saturating_sub(self.retained.unreplicated().count()) as u64;
        self.outbox.flush_feeds();
        // The others must fetch what a stopping agent has no time to send.
        let sent = match self.own.is_stopping {
            true => self.outbox.message_count(),
            false => self.outbox.sent_messages(),
        };
        let status = Status {
            sent,
            orphans: self.orphans_digest(),
            address: self.own.address,
            region: self.own.region,
            is_durable: self.own.is_durable,
            is_stopping: self.own.is_stopping,
            queued: self.queued_messages(),
        };
        let (run, stamp) = (self.run, self.clock.after(0));
        self.fleet.heartbeat_revision = self.replicas.announced();
        let revision = self.fleet.heartbeat_revision;
        let levels = self.routing.levels().clone();
        self.fleet.heartbeat =
            Some(Heartbeat { run, stamp, replicated, oldest_pending, status, revision, levels });
    }

    pub(super) fn watch_peers(&mut self) {
        if !self.clock.ticks.is_multiple_of(FAST_HEARTBEAT_TICKS) {
            return;
        }
        let ticks = self.clock.ticks;
        let is_forgotten = |peer: &Peer| (ticks - peer.last_seen_tick) * TICK_MS >= PRESENCE_TTL_MS;
        self.report_volatile_runs(|_, peer| is_forgotten(peer));
        self.fleet.peers.retain(|_, peer| !is_forgotten(peer));
        self.count_agents();
        let elders = self.reachable().filter(|it| **it < (self.run, self.agent)).count();
        self.retained.set_rank(elders);
        let met_tick = self.fleet.peers.values().map(|peer| peer.met_tick).max().unwrap_or(0);
        let fast =
            FAST_HEARTBEAT_TICKS * (self.reports.stats.agents / FAST_AGENTS).next_power_of_two();
        if self.clock.ticks.is_multiple_of(fast) {
            self.announce_changes();
        }
        let has_news = self.fleet.heartbeat_revision < self.replicas.announced();
        let is_fast = (has_news || self.clock.ticks < met_tick + NEW_TICKS)
            && self.clock.ticks.is_multiple_of(fast);
        if is_fast || self.clock.ticks.is_multiple_of(HEARTBEAT_TICKS) {
            self.send_heartbeat();
        }
        self.report_lost_runs();
        self.publish_orphaned_wills();
    }

    /// Reports a gap for the messages that a lost run may have acknowledged and never sent. It may
    /// only be cut off, so that waits until one of its publishers has reconnected, or for minutes.
    fn report_lost_runs(&mut self) {
        let silent = self.fleet.peers.iter().filter(|(_, it)| it.loss_reported_tick.is_none());
        let lost = silent.filter(|((run, agent), peer)| {
            let stream = self.inbound.streams.get(&(*agent, *run));
            let has_left = |((client, at), it): (&(ClientKey, AgentId), &Remote)| {
                (at, it.presence.run) == (agent, *run)
                    && self.latest_connection(*client) > it.presence.connection
                    && self.order.publishers.last_message(*client).is_some()
            };
            self.is_lost((*agent, *run))
                && (self.clock.ticks >= peer.last_seen_tick + NOTICE_TICKS
                    && stream.is_some_and(|it| it.end > 0 && !it.is_behind())
                    || self.fleet.remotes.iter().any(has_left))
        });
        for id in lost.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.fleet
                .peers
                .entry(id)
                .and_modify(|it| it.loss_reported_tick = Some(self.clock.ticks));
            self.report_gap(id.1, None);
        }
    }

    /// Repeats the latest notices of lost runs for a session that has just arrived. Agents notice a
    /// loss at different times, so it may have left its last one too early.
    pub(super) fn repeat_loss_notices(&mut self, client: ClientKey) {
        let is_recent = |tick| self.clock.ticks < tick + REACHABLE_TICKS;
        let lost =
            self.fleet.peers.iter().filter(|(_, it)| it.loss_reported_tick.is_some_and(is_recent));
        for agent in Vec::from_iter(lost.map(|(id, _)| id.1)) {
            self.report_gap_to(client, agent);
        }
    }

    /// Updates a peer's liveness, status and stream length from its heartbeat, which may overtake
    /// its messages.
    pub(crate) fn receive_heartbeat(&mut self, agent: AgentId, heartbeat: Heartbeat) {
        let Heartbeat { run, stamp, replicated, oldest_pending, status, revision, levels } =
            heartbeat;
        let (was_reachable, orphans) = (self.is_reachable(run, agent), self.orphans_digest());
        self.mark_alive(agent, run, stamp);
        if oldest_pending < self.run {
            self.retained.await_until(self.clock.ticks + HEARTBEAT_TICKS + FAST_HEARTBEAT_TICKS);
        }
        self.on_revision((agent, run), revision);
        let Some(peer) = self.fleet.peers.get_mut(&(run, agent)) else { return };
        let last = peer.status.replace(status);
        peer.replicated = replicated;
        let has_new_levels = peer.levels != levels;
        peer.levels = levels;
        // Agents notice a loss at different times, so only a lasting difference counts.
        let differs = ![0, orphans, peer.listed].contains(&status.orphans);
        if std::mem::replace(&mut peer.has_other_orphans, differs) && differs {
            peer.listed = status.orphans;
            self.inbound.wanted_lists.insert(agent);
        }
        if has_new_levels || last.is_none() {
            self.outbox.set_audiences(self.audiences());
        }
        let is_first_run = self.inbound.streams.range((agent, 0)..(agent, run)).next().is_none();
        if let Some(stream) = self.extend_stream((agent, run), status.sent) {
            stream.next = stream.next.or_else(|| (status.sent == 0 && is_first_run).then_some(0));
        }
        if !was_reachable || last.is_none() {
            self.hasten_fetches(agent);
            self.report_volatile_runs(|id, peer| {
                id.0 < run
                    && (id.1 == agent || peer.status.is_some_and(|it| it.address == status.address))
            });
        }
    }

    /// Arranges for a failed request for an agent's stream positions to be retried upon its next
    /// heartbeat.
    pub(crate) fn on_list_failed(&mut self, agent: AgentId) {
        for (_, it) in self.fleet.peers.iter_mut().filter(|(id, _)| id.1 == agent) {
            it.listed = 0;
        }
    }

    /// Reports a possible message gap for each ended peer incarnation that had neither announced
    /// its stop nor saved its history to disk.
    fn report_volatile_runs(&mut self, has_ended: impl Fn(&(Stamp, AgentId), &Peer) -> bool) {
        let ended = self.fleet.peers.iter_mut().filter(|(id, peer)| has_ended(id, peer));
        let lost = ended.filter_map(|(id, peer)| {
            peer.status.take_if(|it| !it.is_durable && !it.is_stopping).map(|_| id.1)
        });
        for agent in lost.collect::<Vec<_>>() {
            self.report_gap(agent, None);
        }
    }

    /// Whether this agent is still waiting for retained messages from before its start that a peer
    /// holds but has not yet replicated. This happens if their writer died right after publishing.
    pub(crate) const fn awaits_retained(&self) -> bool {
        self.retained.is_awaited(self.clock.ticks)
    }

    /// Whether a reachable agent has more retained messages than this one. On a congested link,
    /// heartbeats show this before the messages arrive.
    pub(crate) fn lacks_retained(&self) -> bool {
        self.reachable().any(|id| self.fleet.peers[id].replicated > self.retained.count() as u64)
    }

    pub(super) fn mark_alive(&mut self, agent: AgentId, run: Stamp, stamp: Stamp) {
        self.clock.observe(stamp);
        if self.fleet.peers.len() < PEERS_MAX || self.fleet.peers.contains_key(&(run, agent)) {
            let was_reachable = self.is_reachable(run, agent);
            let new = Peer { met_tick: self.clock.ticks, ..Peer::default() };
            let peer = self.fleet.peers.entry((run, agent)).or_insert(new);
            (peer.last_seen_tick, peer.last_alive) = (self.clock.ticks, peer.last_alive.max(stamp));
            if !was_reachable {
                peer.loss_reported_tick = None;
                self.hold_until_fetched((agent, run));
                let clients = self.fleet.remotes.iter().filter(|(id, _)| id.1 == agent);
                let with_will = clients.filter(|(_, it)| it.presence.will.is_some());
                for ((client, _), _) in with_will {
                    self.wills.mark_unsaved(*client);
                }
                self.count_agents();
                self.hasten_fetches(agent);
            }
        }
    }

    /// Whether a message is the will of a client that has since connected at another agent.
    pub(super) fn is_void(&self, envelope: &Envelope) -> bool {
        let version = envelope.version;
        version.cause == Cause::Will
            && self.connections(version.client).any(|(agent, connection)| {
                agent != version.agent && connection > version.connection
            })
    }

    /// Delivers a message from another agent's client to local subscribers. `missed` lists the
    /// shared subscriptions that the publishing agent was unaware of, which get the message too.
    pub(super) fn receive(&mut self, envelope: &Envelope, origin: Origin, missed: &[Arc<str>]) {
        let version = envelope.version;
        self.clock.observe(version.stamp);
        if version.cause == Cause::Will {
            self.cancel_remote_wills(version.client, version.connection.saturating_add(1));
        }
        if version.cause != Cause::Publish && !self.admit_will(version, origin) {
            return;
        }
        let mut is_in_order = true;
        if let Some((author, id)) = origin.author.zip(origin.id) {
            is_in_order = self.admit_message(author, &envelope.message.topic, id);
            if !is_in_order {
                self.report_gap_soon(id.0.0, Some(1));
            }
        }
        let is_void = origin.author.is_none() && self.is_void(envelope);
        if is_in_order && !is_void {
            self.accept(envelope, origin);
        } else if envelope.message.retain {
            self.merge(envelope);
        }
        // Shared subscriptions have no order.
        for filter in missed.iter().filter(|_| !is_void) {
            self.offer_to_member(filter, envelope, origin);
        }
        self.bound_queues();
    }

    /// Merges the retained message that `agent` has replicated for `topic`, and records which
    /// version that agent holds, if any.
    pub(crate) fn receive_retained(
        &mut self,
        agent: AgentId,
        topic: &str,
        item: Option<&Envelope>,
    ) {
        if let Some(envelope) = item.filter(|it| !self.dispute_will(it)) {
            self.merge(envelope);
        }
        self.wills.orphans.note_item(topic, agent, item.map(|it| it.version));
        self.retained.set_copy(topic, agent, item.map(|it| it.version), &self.clock);
    }

    /// Stores or removes an agent's record of a client connection. A later connection elsewhere
    /// cancels older wills and takes over the local session.
    pub(crate) fn receive_presence(
        &mut self,
        agent: AgentId,
        client: ClientKey,
        item: Option<Presence>,
    ) {
        let old = self.fleet.remotes.remove(&(client, agent));
        let mut wills = old.iter().map(|it| &it.presence).chain(&item).flat_map(|it| &it.will);
        if wills.next().is_some() {
            self.wills.mark_unsaved(client);
        }
        let Some(mut presence) = item.filter(|it| (it.run, agent) != (self.run, self.agent)) else {
            return;
        };
        let Presence { connection, resumes, .. } = presence;
        let old = old.filter(|old| old.presence.connection == connection);
        if old.as_ref().is_some_and(|old| old.presence.will.is_none()) {
            presence.will = None;
        }
        self.fleet
            .remotes
            .insert((client, agent), Remote { presence, seen_tick: self.clock.ticks });
        self.cancel_remote_wills(client, self.latest_connection(client));
        if self.sessions.get(client).is_some_and(|it| (it.epoch, self.agent) < (connection, agent))
        {
            // The will would arrive after the new connection's first messages.
            self.take_will(client);
            self.yield_session(client);
            self.review(client);
            if !resumes {
                self.drop_copy(client);
            }
        }
    }

    fn connections(&self, client: ClientKey) -> impl Iterator<Item = (AgentId, Stamp)> {
        let remote = self.fleet.remotes.range(at_any_agent(client));
        // A copy from elsewhere has a new stamp, but is no connection that cancels a will.
        let local = self.sessions.get(client).map(|session| (self.agent, session.connected));
        remote.map(|((_, agent), it)| (*agent, it.presence.connection)).chain(local)
    }

    pub(super) fn latest_connection(&self, client: ClientKey) -> Stamp {
        self.connections(client).map(|(_, connection)| connection).max().unwrap_or(0)
    }

    /// Discards the remote and inherited wills of the client's connections that precede the
    /// timestamp `connection`.
    pub(super) fn cancel_remote_wills(&mut self, client: ClientKey, connection: Stamp) {
        if self.wills.orphans.disinherit_before(client, connection) {
            self.wills.mark_unsaved(client);
        }
        for (_, Remote { presence, .. }) in self.fleet.remotes.range_mut(at_any_agent(client)) {
            if presence.connection < connection && presence.will.take().is_some() {
                self.wills.mark_unsaved(client);
            }
        }
    }
}
