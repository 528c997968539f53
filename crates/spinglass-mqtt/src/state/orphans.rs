//! Orphaned wills: those of a run that has ended, or fallen silent, before it could publish them.
//!
//! One agent publishes such a will in its own stream, so that sessions get it once across moves
//! and restarts, like any other message. The agents take turns, the longest-running one first, and
//! each acts only if the will has not arrived by its turn. Without consensus two may still publish
//! it, or one may be wrong about the loss. So each receiver skips repeats, and the wills of runs
//! that it knows to be alive.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::clock::STEP;
use super::fleet::{REACHABLE_TICKS, at_any_agent};
use super::publish::Origin;
use super::retained::tombstone;
use super::sessions::PRESENCE_TTL_MS;
use super::{State, TICK_MS};
use crate::protocol::wire::{AgentId, Cause, ClientKey, Envelope, MessageId, Stamp, Version};

/// How long an agent must be silent before its clients count as lost and their wills become due.
const LOST_MS: u64 = 12_000;
/// The stagger between surviving agents' attempts to publish the will of a failed agent's client.
/// Two heartbeat intervals suffice to notice that another agent has already sent it.
const TURN_MS: u64 = 4_000;
/// The maximum extra delay before publishing the will of a failed agent's client, while this agent
/// is still catching up on missed messages.
const BACKLOG_WAIT_MS: u64 = 60_000;
/// The cap on an MQTT will's delay interval, in milliseconds, when the agent that held the client's
/// session has failed or restarted.
const DELAY_MAX_MS: u64 = PRESENCE_TTL_MS / 2;
/// The grace period in which an agent that was wrongly presumed dead can undo a retained will that
/// other agents published for its client.
const DISPUTE_MS: u64 = 20_000;
/// The maximum number of other agents' wills remembered for deduplication. Beyond it, duplicates
/// are delivered.
const REMEMBERED_MAX: usize = 300_000;

#[derive(Debug, Default)]
pub(super) struct Orphans {
    /// Wills restored from disk at startup, kept until they are due or cancelled. Their `wall_ms`
    /// field holds the will delay.
    inherited: BTreeMap<ClientKey, Envelope>,
    /// The tick at which the will of each connection was delivered here, and its cause.
    delivered: BTreeMap<(ClientKey, Stamp), (u64, Cause)>,
    /// The ids of duplicate or refuted wills in the message history, which no session must get,
    /// each with its arrival tick.
    skipped: BTreeMap<MessageId, u64>,
    /// Retained wills, by topic, that are held back because the client's agent was wrongly presumed
    /// dead. Each takes effect at its deadline unless that agent undoes it.
    disputed: BTreeMap<Arc<str>, (u64, Envelope)>,
    /// For each topic with a held-back will, the version of the retained message that each agent
    /// replicates. `Retained` cannot track this for a topic that has no message yet.
    disputed_items: BTreeMap<Arc<str>, BTreeMap<AgentId, Option<Version>>>,
}

impl Orphans {
    /// The clients whose wills this agent has inherited.
    pub(super) fn inherited_clients(&self) -> impl Iterator<Item = ClientKey> {
        self.inherited.keys().copied()
    }

    /// Drops a client's inherited will if it is from before `connection`. Returns whether it was.
    pub(super) fn disinherit_before(&mut self, client: ClientKey, connection: Stamp) -> bool {
        let is_old =
            self.inherited.get(&client).is_some_and(|it| it.version.connection < connection);
        if is_old {
            self.inherited.remove(&client);
        }
        is_old
    }

    /// Whether a message of a stream is a will that no session must get.
    pub(super) fn is_skipped(&self, id: MessageId) -> bool {
        self.skipped.contains_key(&id)
    }

    /// Records which version of a retained message `agent` has replicated, if a will on that topic
    /// is currently disputed.
    pub(super) fn note_item(&mut self, topic: &str, agent: AgentId, version: Option<Version>) {
        if let Some((topic, _)) = self.disputed.get_key_value(topic) {
            self.disputed_items.entry(Arc::clone(topic)).or_default().insert(agent, version);
        }
    }
}

impl State {
    /// Returns the client's pending will for saving to disk, wherever it is connected. Every agent
    /// saves all pending wills, since it may be the only one to restart.
    pub(super) fn will_to_save(&self, client: ClientKey) -> Option<Envelope> {
        let own = self.sessions.get(client).and_then(|it| {
            let wall_ms = u64::from(it.will_delay.min(it.expiry)) * 1000;
            Some(Envelope { wall_ms, ..it.will.clone()? })
        });
        own.or_else(|| self.wills.orphans.inherited.get(&client).cloned()).or_else(|| {
            self.fleet.remotes.range(at_any_agent(client)).find_map(|((_, agent), it)| {
                let (will, run) = (it.presence.will.as_ref()?, it.presence.run);
                let is_owed = will.message.retain || self.fleet.peers.contains_key(&(run, *agent));
                (is_owed && !self.is_delivered(will.version)).then(|| Envelope {
                    wall_ms: LOST_MS.max(u64::from(it.presence.will_delay) * 1000),
                    ..orphaned(will, run)
                })
            })
        })
    }

    /// Whether any pending MQTT will lacks the retain flag. Such a will leaves no retained message
    /// behind, so a restarted agent must fetch missed messages to learn whether it was published.
    pub(super) fn has_unretained_wills(&self) -> bool {
        let own = self.sessions.values().flat_map(|it| &it.will);
        let remote = self.fleet.remotes.values().flat_map(|it| &it.presence.will);
        own.chain(remote).chain(self.wills.orphans.inherited.values()).any(|it| !it.message.retain)
    }

    /// Restores a pending will from disk. A local client's will is timestamped now, so that it
    /// replaces only retained messages known before the restart.
    pub(super) fn recover_will(&mut self, mut will: Envelope) {
        if will.version.cause == Cause::Will && will.version.stamp == 0 {
            let Some(stamped) = self.stamp_will(will.clone(), Stamp::MAX) else { return };
            will.version = stamped.version;
        }
        self.wills.orphans.inherited.insert(will.version.client, will);
    }

    /// Whether this MQTT will was already delivered to local subscribers. A delivery caused by its
    /// agent's presumed failure does not count if that agent has been seen alive since.
    fn is_delivered(&self, Version { client, connection, agent, .. }: Version) -> bool {
        self.wills.orphans.delivered.get(&(client, connection)).is_some_and(|(tick, cause)| {
            let Cause::AgentLost(run) = *cause else { return true };
            self.fleet.peers.get(&(run, agent)).is_none_or(|peer| peer.last_seen_tick < *tick)
        })
    }

    fn mark_delivered(&mut self, Version { client, connection, cause, .. }: Version) {
        self.wills.orphans.delivered.insert((client, connection), (self.clock.ticks, cause));
        if self
            .wills
            .orphans
            .inherited
            .get(&client)
            .is_some_and(|it| it.version.connection <= connection)
        {
            self.wills.orphans.inherited.remove(&client);
        }
        self.wills.mark_unsaved(client);
    }

    /// Decides whether to deliver a will received from another agent. Duplicates are skipped, as
    /// are wills of agents wrongly presumed lost.
    pub(super) fn admit_will(&mut self, version: Version, origin: Origin) -> bool {
        let Some(id @ ((_, publisher_run), _)) = origin.id else { return true };
        let (is_orphan, is_refuted) = match version.cause {
            Cause::AgentLost(run) => {
                let ticks = self.clock.age(origin.published_ms) / TICK_MS + REACHABLE_TICKS;
                let peer = self.fleet.peers.get(&(run, version.agent));
                let was_reachable =
                    peer.is_some_and(|it| self.clock.ticks - it.last_seen_tick < ticks);
                let is_back = self.latest_connection(version.client) > version.connection;
                (true, was_reachable || is_back || (run, version.agent) == (self.run, self.agent))
            }
            _ => (version.connection < publisher_run, false),
        };
        let is_admitted = !is_refuted && !self.is_delivered(version);
        if !is_admitted && self.wills.orphans.skipped.len() < REMEMBERED_MAX {
            self.wills.orphans.skipped.insert(id, self.clock.ticks);
        } else if is_admitted && is_orphan && self.wills.orphans.delivered.len() < REMEMBERED_MAX {
            self.mark_delivered(version);
        }
        is_admitted
    }

    /// Returns how long this agent waits before publishing a lost agent's due will, so that
    /// longer-running agents can do it first.
    fn turn_ms(&self) -> u64 {
        match self.retained.turn() {
            0 => 0,
            turn => turn * TURN_MS + if self.has_backlog() { BACKLOG_WAIT_MS } else { 0 },
        }
    }

    pub(super) fn publish_orphaned_wills(&mut self) {
        self.settle_inherited_wills();
        let turn_ms = self.turn_ms();
        let due = self.fleet.remotes.iter().filter_map(|((client, agent), remote)| {
            let (will, run) = (remote.presence.will.as_ref()?, remote.presence.run);
            let peer = self.fleet.peers.get(&(run, *agent));
            let silent_ticks =
                self.clock.ticks - peer.map_or(remote.seen_tick, |peer| peer.last_seen_tick);
            let delay_ms = u64::from(remote.presence.will_delay) * 1000;
            (silent_ticks * TICK_MS >= delay_ms.clamp(LOST_MS, DELAY_MAX_MS) + turn_ms
                && (peer.is_some()
                    || self.has_retained(will)
                        && !self.wills.orphans.inherited.contains_key(client))
                && !self.is_delivered(will.version)
                && !self.own.is_stopping)
                .then(|| (orphaned(will, run), peer.map(|it| it.last_alive)))
        });
        for (will, last_alive) in due.collect::<Vec<_>>() {
            match last_alive {
                Some(last_alive) => self.substitute_will(will, last_alive),
                None => self.retain_old_will(will),
            }
        }
        for (topic, (at, will)) in std::mem::take(&mut self.wills.orphans.disputed) {
            if at > self.clock.ms {
                self.wills.orphans.disputed.insert(topic, (at, will));
            } else {
                self.merge(&will);
                for (agent, version) in
                    self.wills.orphans.disputed_items.remove(&topic).unwrap_or_default()
                {
                    self.retained.set_copy(&topic, agent, version, &self.clock);
                }
            }
        }
    }

    /// Publishes the MQTT wills restored from disk whose delay has expired. Those of clients that
    /// have reconnected were already cancelled.
    pub(crate) fn settle_inherited_wills(&mut self) {
        if self.own.is_fetching || self.own.is_stopping {
            return;
        }
        // Another agent may have published them while this one was down.
        let turn_ms = self.turn_ms().max(if self.has_backlog() { BACKLOG_WAIT_MS } else { 0 });
        let is_due = |it: &&Envelope| {
            let (delay_ms, now_ms) = (it.wall_ms.min(DELAY_MAX_MS), self.clock.ticks * TICK_MS);
            now_ms >= if it.message.retain { delay_ms } else { delay_ms.max(LOST_MS) + turn_ms }
        };
        for will in
            self.wills.orphans.inherited.values().filter(is_due).cloned().collect::<Vec<_>>()
        {
            self.wills.orphans.inherited.remove(&will.version.client);
            self.wills.mark_unsaved(will.version.client);
            self.settle_inherited_will(Envelope { wall_ms: self.clock.wall_ms(), ..will });
        }
    }

    fn settle_inherited_will(&mut self, will: Envelope) {
        let Version { cause, agent, connection, client, stamp } = will.version;
        let current = self.retained.version(&will.message.topic);
        let is_obsolete = if will.message.retain {
            self.has_retained(&will) && current.cause != Cause::Publish
                || cause == Cause::Will && current.stamp > stamp
        } else {
            // A replica outlasts the item of a connection. A handover takes no whole step.
            let replica = self.replicas.peek(client);
            replica.is_some_and(|it| it.summary.stamps.connected >= connection.saturating_add(STEP))
        };
        let item = self.fleet.remotes.get(&(client, agent)).map(|it| &it.presence);
        match cause {
            Cause::AgentLost(run)
                if is_obsolete || self.fleet.peers.contains_key(&(run, agent)) => {}
            Cause::AgentLost(_) => {
                if item.is_some_and(|it| it.connection == connection && it.will.is_some()) {
                    self.substitute_will(will, 0);
                } else if self.latest_connection(client) < connection && self.has_retained(&will) {
                    self.retain_old_will(will);
                }
            }
            _ if is_obsolete => (),
            _ => self.publish_orphan(will),
        }
    }

    /// Whether `will` has the retain flag, and its topic's current retained message comes from the
    /// same client connection as the will.
    fn has_retained(&self, will: &Envelope) -> bool {
        let current = self.retained.version(&will.message.topic);
        will.message.retain
            && (current.client, current.connection)
                == (will.version.client, will.version.connection)
    }

    /// Stores a will as a retained message without publishing it live, because subscribers may
    /// already have received it.
    fn retain_old_will(&mut self, will: Envelope) {
        if let Some(will) = self.stamp_will(will, 0) {
            self.merge(&will);
        }
    }

    /// Publishes a will on behalf of a lost agent process, which was last seen at timestamp
    /// `last_alive`.
    fn substitute_will(&mut self, will: Envelope, last_alive: Stamp) {
        if let Some(will) = self.stamp_will(will.clone(), last_alive) {
            return self.publish_orphan(will);
        }
        self.mark_delivered(will.version);
    }

    /// Publishes the will of a failed agent's client. Delivery is local only if access rules forbid
    /// publishing it.
    fn publish_orphan(&mut self, will: Envelope) {
        self.mark_delivered(will.version);
        if self.rules.may_publish(&will.message.topic) {
            self.broadcast_will(will, None, None);
        } else {
            self.accept(&will, Origin::local(None, None));
            self.forward_if_first(will);
        }
        self.bound_queues();
    }

    fn forward_if_first(&mut self, will: Envelope) {
        if self.retained.turn() == 0 && self.rules.may_publish(&will.message.topic) {
            self.forward_will(will);
        }
    }

    /// Drops the deduplication entries of wills older than `PRESENCE_TTL_MS`, since no client
    /// presence record can announce them any more.
    pub(super) fn forget_old_wills(&mut self) {
        let is_recent = |tick: u64| (self.clock.ticks - tick) * TICK_MS < PRESENCE_TTL_MS;
        self.wills.orphans.delivered.retain(|_, (tick, _)| is_recent(*tick));
        self.wills.orphans.skipped.retain(|_, tick| is_recent(*tick));
    }

    /// Holds back a retained will whose client's agent was wrongly presumed dead. That agent
    /// restores the previous retained message, while other agents wait for it to do so. Returns
    /// `false` for any other message.
    pub(super) fn dispute_will(&mut self, will: &Envelope) -> bool {
        let (Version { cause, agent, stamp, .. }, topic) = (will.version, &will.message.topic);
        let Cause::AgentLost(run) = cause else { return false };
        if will.version <= self.retained.version(topic) {
            return false;
        } else if (run, agent) == (self.run, self.agent) {
            let mut own = self.retained.get(topic).cloned().unwrap_or_else(|| Envelope {
                message: tombstone(&will.message),
                version: Version { cause: Cause::Publish, ..will.version },
                wall_ms: self.clock.wall_ms(),
            });
            (own.version.stamp, own.version.agent) = (stamp.saturating_add(1), agent);
            self.merge(&own);
        } else if !self.is_reachable(run, agent) {
            return false;
        } else if self
            .wills
            .orphans
            .disputed
            .get(topic)
            .is_none_or(|(_, it)| it.version < will.version)
        {
            self.wills
                .orphans
                .disputed
                .insert(Arc::clone(topic), (self.clock.ms + DISPUTE_MS, will.clone()));
        }
        true
    }
}

/// Returns a copy of a client's will, marked as caused by the loss of incarnation `run` of the
/// client's agent.
fn orphaned(will: &Envelope, run: Stamp) -> Envelope {
    Envelope { version: Version { cause: Cause::AgentLost(run), ..will.version }, ..will.clone() }
}
