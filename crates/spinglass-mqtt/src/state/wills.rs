//! Publishes wills. `orphans.rs` decides on those of a lost agent's clients.
//!
//! A retained will gets the smallest stamp that replaces the topic's present message. So whatever
//! is published later wins, even if the will is published after it, behind a partition.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use super::State;
use super::clock::STEP;
use super::order::Author;
use super::orphans::Orphans;
use super::publish::{OUTBOX_BYTES_MAX, Origin};
use crate::Message;
use crate::alarms::Problem;
use crate::protocol::topic;
use crate::protocol::wire::{Cause, ClientKey, Envelope, Stamp, Version};

/// The maximum bytes of wills waiting to be forwarded to non-MQTT subscribers.
const FORWARD_BYTES_MAX: usize = 64 << 20;

/// The wills that are pending, and those that are on their way to other kinds of subscriber.
#[derive(Debug, Default)]
pub(super) struct Wills {
    /// The memory of the wills of this agent's sessions.
    session_bytes: usize,
    /// The clients whose pending will has changed since the last save.
    unsaved: BTreeSet<ClientKey>,
    /// Published wills that wait to be forwarded to non-MQTT subscribers and queue groups.
    forwards: VecDeque<Envelope>,
    forward_bytes: usize,
    pub(super) orphans: Orphans,
}

impl Wills {
    pub(super) const fn session_bytes(&self) -> usize {
        self.session_bytes
    }

    /// Notes that a session here has got a will.
    pub(super) fn on_armed(&mut self, client: ClientKey, will: &Message) {
        self.session_bytes += will.bytes();
        self.unsaved.insert(client);
    }

    fn on_disarmed(&mut self, client: ClientKey, will: &Message) {
        self.session_bytes -= will.bytes();
        self.unsaved.insert(client);
    }

    pub(super) fn mark_unsaved(&mut self, client: ClientKey) {
        self.unsaved.insert(client);
    }

    pub(super) fn take_unsaved(&mut self) -> BTreeSet<ClientKey> {
        std::mem::take(&mut self.unsaved)
    }

    /// Returns the will if there is no room for it.
    fn push_forward(&mut self, will: Envelope) -> Result<(), Envelope> {
        if self.forward_bytes >= FORWARD_BYTES_MAX {
            return Err(will);
        }
        self.forward_bytes += will.message.bytes();
        self.forwards.push_back(will);
        Ok(())
    }

    fn pop_forward(&mut self) -> Option<Envelope> {
        let will = self.forwards.pop_front()?;
        self.forward_bytes -= will.message.bytes();
        Some(will)
    }
}

impl State {
    pub(super) fn take_will(&mut self, client: ClientKey) -> Option<Envelope> {
        let will = self.sessions.get_mut(client)?.will.take()?;
        self.wills.on_disarmed(client, &will.message);
        Some(will)
    }

    /// Publishes the will of one of this agent's clients. With an `author`, it is ordered before
    /// the messages of the client's next connection.
    pub(super) fn publish_will(&mut self, client: ClientKey, author: Option<Author>) {
        let last_alive = self.sessions.get(client).map_or(0, |session| session.last_alive);
        let will = self.take_will(client).filter(|it| self.rules.may_publish(&it.message.topic));
        let Some(mut will) = will.and_then(|will| self.stamp_will(will, last_alive)) else {
            return;
        };
        if will.message.retain
            && let Err(refusal) = self.charge_retained(client, &will.message)
        {
            self.reports.problems.insert(Problem::Limit, refusal.to_string());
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
            self.reports.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
        let origin = Origin { author, ..Origin::local(client, id) };
        self.accept(&will, origin);
        if is_trusted {
            return self.forward_will(will);
        }
        self.reports.stats.wills += 1;
        let is_match =
            |it: &&Arc<str>| topic::covers(topic::split_share(it).1, &will.message.topic);
        for filter in Vec::from_iter(self.routing.shares().filter(is_match).cloned()) {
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
        self.reports.stats.wills += 1;
        if let Err(will) = self.wills.push_forward(will) {
            self.reports.problems.insert(Problem::WillLost, will.message.topic.to_string());
        }
    }

    /// Pops the next will to forward to non-MQTT subscribers and queue groups.
    pub(crate) fn take_forward(&mut self) -> Option<Envelope> {
        self.wills.pop_forward()
    }

    pub(crate) fn has_forwards(&self) -> bool {
        !self.wills.forwards.is_empty()
    }
}
