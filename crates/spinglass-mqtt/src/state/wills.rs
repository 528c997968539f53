//! Publishes wills. `orphans.rs` decides on those of a lost agent's clients.
//!
//! A retained will gets the smallest stamp that replaces the topic's present message. So whatever
//! is published later wins, even if the will is published after it, behind a partition.

use std::sync::Arc;

use super::State;
use super::clock::STEP;
use super::order::Author;
use super::publish::{OUTBOX_BYTES_MAX, Origin};
use crate::alarms::Problem;
use crate::protocol::topic;
use crate::protocol::wire::{Cause, ClientKey, Envelope, Stamp, Version};

/// The maximum bytes of wills waiting to be forwarded to non-MQTT subscribers.
const FORWARD_BYTES_MAX: usize = 64 << 20;

impl State {
    pub(super) fn take_will(&mut self, client: ClientKey) -> Option<Envelope> {
        let will = self.sessions.get_mut(&client)?.will.take()?;
        self.will_bytes -= will.message.bytes();
        self.unsaved_wills.insert(client);
        Some(will)
    }

    /// Publishes the will of one of this agent's clients. With an `author`, it is ordered before
    /// the messages of the client's next connection.
    pub(super) fn publish_will(&mut self, client: ClientKey, author: Option<Author>) {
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
        self.broadcast_will(will, Some(client), author);
    }

    /// Publishes an already timestamped MQTT will to the other agents, to local sessions and to
    /// non-MQTT subscribers.
    pub(super) fn broadcast_will(
        &mut self,
        will: Envelope,
        client: Option<ClientKey>,
        author: Option<Author>,
    ) {
        // An agent that is cut off takes all others for lost. Brokers can tell later that it was
        // wrong, but the readers of its history and the workers of its jobs cannot.
        let is_trusted = match will.version.cause {
            Cause::AgentLost(run) => self.has_kept_contact_since_loss((will.version.agent, run)),
            _ => true,
        };
        let has_room = self.outbox.unsent_bytes() < 2 * OUTBOX_BYTES_MAX;
        let id = has_room.then(|| self.broadcast(&will, author, is_trusted));
        if id.is_none() {
            self.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
        let origin = Origin { author, ..Origin::local(client, id) };
        self.accept(&will, origin);
        if is_trusted {
            return self.forward_will(will);
        }
        self.stats.wills += 1;
        let is_match =
            |it: &&Arc<str>| topic::covers(topic::split_share(it).1, &will.message.topic);
        for filter in Vec::from_iter(self.shares.keys().filter(is_match).cloned()) {
            self.offer_to_member(&filter, &will, origin);
        }
    }

    /// Timestamps a will for publication. Returns `None` if the topic's retained message shows that
    /// the client has reconnected, or already is this will.
    pub(super) fn stamp_will(&self, mut will: Envelope, last_alive: Stamp) -> Option<Envelope> {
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

    pub(super) fn forward_will(&mut self, will: Envelope) {
        self.stats.wills += 1;
        if self.forward_bytes < FORWARD_BYTES_MAX {
            self.forward_bytes += will.message.bytes();
            self.forwards.push_back(will);
        } else {
            self.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
    }

    /// Pops the next will to forward to non-MQTT subscribers and queue groups.
    pub(crate) fn take_forward(&mut self) -> Option<Envelope> {
        self.forwards.pop_front().inspect(|will| self.forward_bytes -= will.message.bytes())
    }
}
