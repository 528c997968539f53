//! Wills, also those of a lost agent's clients.
//!
//! A retained will gets the smallest stamp that replaces the topic's present message. So whatever
//! is published later wins, even if the will is published after it, behind a partition.

use std::sync::Arc;

use super::clock::STEP;
use super::fleet::at_any_agent;
use super::publish::{OUTBOX_BYTES_MAX, Origin};
use super::retained::tombstone;
use super::sessions::PRESENCE_TTL_MS;
use super::{State, TICK_MS};
use crate::broker::alarms::Problem;
use crate::broker::wire::{Cause, ClientKey, Envelope, Stamp, Version};

/// The silence after which an agent's clients count as lost.
const LOST_MS: u64 = 12_000;
/// The longest delay of a will whose session is lost.
const DELAY_MAX_MS: u64 = PRESENCE_TTL_MS / 2;
/// The time in which a reachable agent undoes a will that others have published in its place.
const DISPUTE_MS: u64 = 20_000;
/// Bytes of wills that wait for native subscribers.
const FORWARD_BYTES_MAX: usize = 64 << 20;

impl State {
    pub(super) fn take_will(&mut self, client: ClientKey) -> Option<Envelope> {
        let will = self.sessions.get_mut(&client)?.will.take()?;
        self.will_bytes -= will.message.bytes();
        self.unsaved_wills.extend(will.message.retain.then_some(client));
        Some(will)
    }

    /// Publishes the will of one of this agent's clients.
    pub(super) fn publish_will(&mut self, client: ClientKey) {
        let last_alive = self.sessions.get(&client).map_or(0, |session| session.last_alive);
        let will = self.take_will(client).filter(|it| self.rules.may_publish(&it.message.topic));
        let Some(mut will) = will.and_then(|will| self.stamp_will(will, last_alive)) else {
            return;
        };
        if will.message.retain
            && let Err(refusal) = self.charge_retained(client, &will.message)
        {
            self.problems.insert(Problem::Limit, refusal.to_string());
            Arc::make_mut(&mut will.message).retain = false;
        }
        let id = (self.outbox.bytes() < 2 * OUTBOX_BYTES_MAX).then(|| self.broadcast(Some(&will)));
        if id.is_none() {
            self.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
        self.accept(&will, Origin::local(Some(client), id));
        self.forward_will(will);
    }

    /// Every agent saves all retained wills, since after a crash of all only some may return.
    pub(super) fn will_to_save(&self, client: ClientKey) -> Option<Envelope> {
        let own = self.sessions.get(&client).and_then(|it| {
            let wall_ms = u64::from(it.will_delay.min(it.expiry)) * 1000;
            Some(Envelope { wall_ms, ..it.will.clone()? })
        });
        let remote = self.remotes.range(at_any_agent(client)).filter_map(|(_, it)| {
            let mut will = it.presence.will.clone()?;
            will.version.cause = Cause::AgentLost(it.presence.run);
            will.wall_ms = LOST_MS.max(u64::from(it.presence.will_delay) * 1000);
            Some(will)
        });
        let inherited = self.inherited.get(&client).cloned();
        own.into_iter().chain(remote).chain(inherited).find(|it| it.message.retain)
    }

    /// Takes a will from the disk. One of this agent's own clients gets its stamp now, so that it
    /// replaces only what the last run knew.
    pub(super) fn recover_will(&mut self, mut will: Envelope) {
        if will.version.cause == Cause::Will && will.version.stamp == 0 {
            let Some(stamped) = self.stamp_will(will.clone(), Stamp::MAX) else { return };
            will.version = stamped.version;
        }
        self.inherited.insert(will.version.client, will);
    }

    /// Retains the wills from the disk that are due. A client that is back has cancelled its own.
    pub(crate) fn settle_inherited_wills(&mut self) {
        let is_due = |it: &&Envelope| {
            !self.is_fetching && it.wall_ms.min(DELAY_MAX_MS) <= self.ticks * TICK_MS
        };
        for will in self.inherited.values().filter(is_due).cloned().collect::<Vec<_>>() {
            let Version { cause, agent, connection, client, .. } = will.version;
            self.inherited.remove(&client);
            self.unsaved_wills.insert(client);
            let Cause::AgentLost(run) = cause else {
                self.merge(&Envelope { wall_ms: self.clock.wall_ms(), ..will });
                continue;
            };
            let current = self.retained.version(&will.message.topic);
            // A client that has an item is handled by that.
            if !self.peers.contains_key(&(run, agent))
                && self.latest_connection(client) < connection
                && (current.client, current.connection) == (client, connection)
                && let Some(will) = self.stamp_will(will, 0)
            {
                self.merge(&will);
            }
        }
    }

    /// `None` if the retained message shows that the client is back, or is this will already.
    fn stamp_will(&self, mut will: Envelope, last_alive: Stamp) -> Option<Envelope> {
        let Version { client, connection, .. } = will.version;
        let mut after = connection;
        if will.message.retain {
            let current = self.retained.version(&will.message.topic);
            let is_own = (current.client, current.connection) == (client, connection);
            if is_own && current.cause != Cause::Publish || current.is_after(client, connection) {
                return None;
            } else if is_own || current.stamp < last_alive.saturating_add(STEP) {
                after = after.max(current.stamp);
            }
        }
        (will.version.stamp, will.wall_ms) = (after.saturating_add(1), self.clock.wall_ms());
        Some(will)
    }

    fn forward_will(&mut self, will: Envelope) {
        self.stats.wills += 1;
        if self.forward_bytes < FORWARD_BYTES_MAX {
            self.forward_bytes += will.message.bytes();
            self.forwards.push_back(will);
        } else {
            self.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
    }

    /// The next will for native subscribers and queue groups.
    pub(crate) fn take_forward(&mut self) -> Option<Envelope> {
        self.forwards.pop_front().inspect(|will| self.forward_bytes -= will.message.bytes())
    }

    /// Each agent delivers a lost agent's wills to its own clients, so they need no agreement to
    /// arrive once. The longest-running agent also forwards them.
    pub(super) fn deliver_orphaned_wills(&mut self) {
        self.settle_inherited_wills();
        let mut due = Vec::new();
        for ((_, agent), remote) in &mut self.remotes {
            let (Some(will), run) = (&remote.presence.will, remote.presence.run) else { continue };
            let peer = self.peers.get(&(run, *agent));
            let heard_tick = peer.map_or(remote.seen_tick, |peer| peer.heard_tick);
            let delay_ms = u64::from(remote.presence.will_delay) * 1000;
            if (self.ticks - heard_tick) * TICK_MS >= delay_ms.clamp(LOST_MS, DELAY_MAX_MS)
                && remote.will_tick <= Some(heard_tick)
            {
                remote.will_tick = Some(self.ticks);
                let version = Version { cause: Cause::AgentLost(run), ..will.version };
                due.push((Envelope { version, ..will.clone() }, peer.map(|it| it.last_alive)));
            }
        }
        for (will, last_alive) in due {
            let current = self.retained.version(&will.message.topic);
            let is_retained = current.client == will.version.client
                && current.connection == will.version.connection;
            let stamped = self.stamp_will(will.clone(), last_alive.unwrap_or(0));
            match (&stamped, last_alive) {
                (Some(will), Some(_)) => self.accept(will, Origin::local(None, None)),
                // The agent was lost before this one met it, so this will is no news.
                (Some(will), None) if will.message.retain && is_retained => self.merge(will),
                _ => (),
            }
            let is_in_charge = self.retained.rank == 0 && last_alive.is_some();
            if is_in_charge
                && (stamped.is_some() || is_retained)
                && self.rules.may_publish(&will.message.topic)
            {
                self.forward_will(Envelope { wall_ms: self.clock.wall_ms(), ..will });
            }
            self.bound_queues();
        }
        for (topic, (at, will)) in std::mem::take(&mut self.disputed) {
            if at > self.clock.ms {
                self.disputed.insert(topic, (at, will));
            } else {
                self.merge(&will);
            }
        }
    }

    /// Takes a retained will whose agent was not lost after all. That agent restores its own
    /// message, and the others wait for this. Returns `false` for any other message.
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
        } else if self.disputed.get(topic).is_none_or(|(_, it)| it.version < will.version) {
            self.disputed.insert(Arc::clone(topic), (self.clock.ms + DISPUTE_MS, will.clone()));
        }
        true
    }
}
