//! The other agents: their heartbeats, their messages and their clients.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::sessions::PRESENCE_TTL_MS;
use super::{State, TICK_MS};
use crate::broker::alarms::Problem;
use crate::broker::wire::{
    AgentId, Cause, ClientKey, Envelope, Header, Heartbeat, Presence, Stamp,
};
use crate::broker::{Message, Refusal};

/// Ticks between two heartbeats. They are more frequent while this agent or another one is new.
const HEARTBEAT_TICKS: u64 = 20;
const FAST_HEARTBEAT_TICKS: u64 = 5;
const NEW_TICKS: u64 = 50;
/// All agents receive each heartbeat. So the fast interval grows with their number, from this one.
const FAST_AGENTS: u64 = 4;
/// An agent is reachable if it was heard within this many ticks.
const REACHABLE_TICKS: u64 = 60;
/// Without receivers the multicast is slow. So an isolated agent does not make publishers wait for
/// it, and skips the messages beyond this backlog.
const ISOLATED_BYTES_MAX: u64 = 1 << 20;
/// Runs of other agents that are remembered.
const PEERS_MAX: usize = 16_384;
/// The topic on which this agent reports lost messages to its own clients.
const GAPS_TOPIC: &str = "$SYS/broker/gaps";

/// One run of another agent.
#[derive(Debug, Default)]
pub(super) struct Peer {
    met_tick: u64,
    pub(super) heard_tick: u64,
    /// Its latest stamp.
    pub(super) last_alive: Stamp,
    /// The sequence number of its next message.
    expected: Option<u64>,
    replicated: u64,
}

/// A client of another agent, or of an earlier run of this one.
#[derive(Debug)]
pub(super) struct Remote {
    pub(super) presence: Presence,
    pub(super) seen_tick: u64,
    /// When this agent last delivered its will.
    pub(super) will_tick: Option<u64>,
}

pub(super) const fn at_any_agent(client: ClientKey) -> RangeInclusive<(ClientKey, AgentId)> {
    (client, 0)..=(client, AgentId::MAX)
}

impl State {
    fn reachable(&self) -> impl Iterator<Item = &(Stamp, AgentId)> {
        self.peers.keys().filter(|(run, agent)| self.is_reachable(*run, *agent))
    }

    pub(super) fn is_reachable(&self, run: Stamp, agent: AgentId) -> bool {
        self.peers.get(&(run, agent)).is_some_and(|it| self.ticks < it.heard_tick + REACHABLE_TICKS)
    }

    /// The reachable agents, including this one.
    pub(crate) const fn agent_count(&self) -> usize {
        self.stats.agents as usize
    }

    fn count_agents(&mut self) {
        let agents = self.reachable().map(|(_, agent)| agent).chain([&self.agent]);
        self.stats.agents = agents.collect::<BTreeSet<_>>().len() as u64;
    }

    pub(super) fn broadcast(&mut self, envelope: Option<&Envelope>) {
        if self.agent_count() == 1 && self.outbox.bytes() > ISOLATED_BYTES_MAX {
            self.outbox.skip(envelope.is_some().into());
        } else if !self.peers.is_empty() {
            self.outbox.push(envelope, self.run, self.clock.latest());
        }
    }

    pub(super) fn watch_peers(&mut self) {
        if !self.ticks.is_multiple_of(FAST_HEARTBEAT_TICKS) {
            return;
        }
        self.peers.retain(|_, peer| (self.ticks - peer.heard_tick) * TICK_MS < PRESENCE_TTL_MS);
        self.count_agents();
        self.retained.rank = self.reachable().filter(|it| **it < (self.run, self.agent)).count();
        let met_tick = self.peers.values().map(|peer| peer.met_tick).max().unwrap_or(0);
        let fast = FAST_HEARTBEAT_TICKS * (self.stats.agents / FAST_AGENTS).next_power_of_two();
        let is_fast = self.ticks < met_tick + NEW_TICKS && self.ticks.is_multiple_of(fast);
        if is_fast || self.ticks.is_multiple_of(HEARTBEAT_TICKS) {
            let pending =
                self.retained.unreplicated().filter(|it| self.rules.may_publish(&it.message.topic));
            let oldest_pending = pending.map(|it| it.version.stamp).min().unwrap_or(Stamp::MAX);
            let replicated =
                self.retained.count().saturating_sub(self.retained.unreplicated().count()) as u64;
            let (run, stamp) = (self.run, self.clock.after(0));
            self.heartbeat = Some(Heartbeat { run, stamp, replicated, oldest_pending }.to_bytes());
            self.broadcast(None);
        }
        self.deliver_orphaned_wills();
    }

    /// Handles a heartbeat, which may overtake messages.
    pub(crate) fn receive_heartbeat(&mut self, agent: AgentId, heartbeat: Heartbeat) {
        self.hear(agent, heartbeat.run, heartbeat.stamp);
        self.peers
            .entry((heartbeat.run, agent))
            .and_modify(|it| it.replicated = heartbeat.replicated);
        if heartbeat.oldest_pending < self.run {
            self.awaited_until_tick = self.ticks + HEARTBEAT_TICKS + FAST_HEARTBEAT_TICKS;
        }
    }

    /// Whether another agent has retained messages from before this one's start, which are not
    /// among the items yet. That happens when their writer dies at once.
    pub(crate) const fn awaits_retained(&self) -> bool {
        self.ticks < self.awaited_until_tick
    }

    /// Whether another agent has more retained messages. On a congested link, its heartbeats show
    /// that before its items do.
    pub(crate) fn lacks_retained(&self) -> bool {
        self.reachable().any(|id| self.peers[id].replicated > self.retained.count() as u64)
    }

    fn hear(&mut self, agent: AgentId, run: Stamp, stamp: Stamp) {
        self.clock.observe(stamp);
        if self.peers.len() < PEERS_MAX || self.peers.contains_key(&(run, agent)) {
            let was_reachable = self.is_reachable(run, agent);
            let new = Peer { met_tick: self.ticks, ..Peer::default() };
            let peer = self.peers.entry((run, agent)).or_insert(new);
            (peer.heard_tick, peer.last_alive) = (self.ticks, peer.last_alive.max(stamp));
            if !was_reachable {
                self.count_agents();
            }
        }
    }

    /// Handles the header of a batch with `count` messages, before those.
    pub(crate) fn receive_batch(&mut self, agent: AgentId, header: Header, count: usize) {
        self.hear(agent, header.run, header.stamp);
        let Some(peer) = self.peers.get_mut(&(header.run, agent)) else { return };
        let expected = peer.expected.replace(header.sequence.saturating_add(count as u64));
        if let Some(missed @ 1..) = expected.map(|it| header.sequence.saturating_sub(it)) {
            self.report_gap(agent, Some(missed));
        }
    }

    pub(crate) fn report_gap(&mut self, agent: AgentId, messages: Option<u64>) {
        let member = format!("{agent:016x}");
        let payload =
            serde_json::json!({ "member": member, "messages": messages }).to_string().into();
        self.stats.gaps += 1;
        self.problems.insert(Problem::Gap, member);
        self.receive_native(Message {
            topic: GAPS_TOPIC.into(),
            payload,
            qos: 1,
            ..Message::default()
        });
    }

    /// Handles a message of another agent's client.
    pub(crate) fn receive(&mut self, envelope: &Envelope) {
        let version = envelope.version;
        self.clock.observe(version.stamp);
        let mut is_current = true;
        if version.cause == Cause::Will {
            // The client may have moved to a third agent, or to this one.
            let others = self.connections(version.client).filter(|it| it.0 != version.agent);
            is_current = others.map(|it| it.1).max() <= Some(version.connection);
            self.cancel_remote_wills(version.client, version.connection.saturating_add(1));
        }
        if is_current {
            self.accept(envelope, None);
        } else if envelope.message.retain {
            self.merge(envelope);
        }
        self.bound_queues();
    }

    /// Handles a change of an agent's item for a retained message.
    pub(crate) fn receive_retained(
        &mut self,
        agent: AgentId,
        topic: &str,
        item: Option<&Envelope>,
    ) {
        if let Some(envelope) = item.filter(|it| !self.dispute_will(it)) {
            self.merge(envelope);
        }
        self.retained.set_copy(topic, agent, item.map(|it| it.version), &self.clock);
    }

    /// Handles a change of an agent's item for a client.
    pub(crate) fn receive_presence(
        &mut self,
        agent: AgentId,
        client: ClientKey,
        item: Option<Presence>,
    ) {
        let old = self.remotes.remove(&(client, agent));
        let mut wills = old.iter().map(|it| &it.presence).chain(&item).flat_map(|it| &it.will);
        self.unsaved_wills.extend(wills.any(|it| it.message.retain).then_some(client));
        let Some(mut presence) = item.filter(|it| (it.run, agent) != (self.run, self.agent)) else {
            return;
        };
        let connection = presence.connection;
        let old = old.filter(|old| old.presence.connection == connection);
        if old.as_ref().is_some_and(|old| old.presence.will.is_none()) {
            presence.will = None;
        }
        let will_tick = old.and_then(|old| old.will_tick);
        self.remotes.insert((client, agent), Remote { presence, seen_tick: self.ticks, will_tick });
        self.cancel_remote_wills(client, self.latest_connection(client));
        if self
            .sessions
            .get(&client)
            .is_some_and(|it| (it.connection, self.agent) < (connection, agent))
        {
            // The will would arrive after the new connection's first messages.
            self.take_will(client);
            self.stats.dropped += self.sessions.get(&client).map_or(0, |it| it.queue.len() as u64);
            self.end_session(client, Refusal::TakenOver);
        }
    }

    fn connections(&self, client: ClientKey) -> impl Iterator<Item = (AgentId, Stamp)> {
        let remote = self.remotes.range(at_any_agent(client));
        let local = self.sessions.get(&client).map(|session| (self.agent, session.connection));
        remote.map(|((_, agent), it)| (*agent, it.presence.connection)).chain(local)
    }

    pub(super) fn latest_connection(&self, client: ClientKey) -> Stamp {
        self.connections(client).map(|(_, connection)| connection).max().unwrap_or(0)
    }

    /// Forgets the wills of a client's connections before this one.
    pub(super) fn cancel_remote_wills(&mut self, client: ClientKey, connection: Stamp) {
        if self.inherited.get(&client).is_some_and(|it| it.version.connection < connection) {
            self.inherited.remove(&client);
            self.unsaved_wills.insert(client);
        }
        for (_, Remote { presence, .. }) in self.remotes.range_mut(at_any_agent(client)) {
            if presence.connection < connection
                && presence.will.take().is_some_and(|it| it.message.retain)
            {
                self.unsaved_wills.insert(client);
            }
        }
    }
}
