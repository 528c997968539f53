//! Accepts messages, retains them, and routes them to sessions.

use std::sync::Arc;

use super::order::Author;
use super::queue::{Held, Queued};
use super::sessions::{Link, Session};
use super::{MEMORY_SHORT, Memory, Reports, Rules, State};
use crate::alarms::Problem;
use crate::protocol::topic::{self, NAME_BYTES_MAX};
use crate::protocol::wire::{Cause, ClientKey, Envelope, MessageId, Version};
use crate::{Message, Refusal, Rights};

/// The outbox size above which publishing is refused. Backpressure normally stops publishers long
/// before.
pub(super) const OUTBOX_BYTES_MAX: u64 = 128 << 20;
/// The same while memory is short.
const OUTBOX_BYTES_SHORT: u64 = 32 << 20;
/// While memory is short, a retained value may still be updated by one that is this much longer.
const SLACK_BYTES: usize = 64;
/// The extra delay before resending a retained message to subscribers while catch-up is running,
/// since that may still bring the live copy.
const CATCH_UP_DELAY_MS: u64 = 20_000;
/// How long the cached total size of a user's retained messages is used before it is recomputed.
const RECOUNT_MS: u64 = 1_000;

pub(super) fn check(message: &Message, rights: &Rights, rules: &dyn Rules) -> Result<(), Refusal> {
    let topic = &*message.topic;
    if topic.len() > NAME_BYTES_MAX || !topic::is_topic_name(topic) {
        Err(Refusal::TopicName)
    } else if topic::is_reserved(topic) || !rights.may_publish(topic) || !rules.may_publish(topic) {
        Err(Refusal::NotAuthorized)
    } else {
        Ok(())
    }
}

/// The publisher, stream position and publication time of a message, which decide which sessions
/// get it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Origin {
    /// The publishing client, for subscriptions that leave out a client's own messages.
    pub(super) client: Option<ClientKey>,
    pub(super) id: Option<MessageId>,
    pub(super) author: Option<Author>,
    pub(super) published_ms: i64,
}

impl Origin {
    /// Returns the origin for a message that this agent publishes right now.
    pub(super) const fn local(client: Option<ClientKey>, id: Option<MessageId>) -> Self {
        Self { client, id, author: None, published_ms: i64::MAX }
    }
}

impl Session {
    /// Whether this session should get the message. It should not if it already passed the message
    /// at its previous agent, or if it has subscribed after the message was published.
    pub(super) fn is_owed(&self, origin: Origin) -> bool {
        self.owed_since_ms <= origin.published_ms
            && origin.id.is_none_or(|(run, sequence)| self.ahead.get(&run) <= Some(&sequence))
    }

    /// Whether the session leaves a message to a later read of the histories.
    pub(super) fn defers(&mut self, origin: Origin) -> bool {
        let (Some(lag), Some(id)) = (&mut self.lag, origin.id) else { return false };
        if lag.include(id) {
            self.changed.mark();
        }
        lag.has_stream(id.0)
    }

    /// Queues a matching message for this session if its rights allow, or counts it as dropped if a
    /// queue limit is reached.
    pub(super) fn offer(&mut self, queued: Queued, wall_ms: u64, reports: &mut Reports) {
        let Held { message, bytes, .. } = &*queued.held;
        if !self.rights.may_receive(&message.topic) || self.link.is_none() && queued.qos == 0 {
            return;
        }
        // An empty queue takes a message also at its user's limit, so absent clients of a user do
        // not silence the others.
        let user_limit = self.rights.limits.queued_bytes;
        let user_limit = user_limit.filter(|_| self.link.is_none() || self.queue.len() > 0);
        if (self.queue.has_room(*bytes, wall_ms) || queued.qos > 0 && self.queue.has_disk_room())
            && user_limit.is_none_or(|it| self.queue.user_bytes.account().total() + bytes <= it)
        {
            self.queue.push(queued);
            self.wake();
        } else {
            self.info.dropped += 1;
            reports.stats.dropped += 1;
            reports.problems.entry(Problem::QueueFull).or_insert_with(|| self.info.id.clone());
        }
    }
}

impl State {
    /// Publishes a client's message and returns its envelope, or `None` if it is a `QoS` 2
    /// duplicate.
    pub(crate) fn publish(
        &mut self,
        link: &Link,
        message: Message,
        packet_id: Option<u16>,
    ) -> Result<Option<Envelope>, Refusal> {
        let session = self.sessions.of(link)?;
        let packet_id = packet_id.filter(|_| message.qos == 2);
        // A client resends a QoS 2 message until it gets PUBREC. The repeat was accepted before, so
        // it must succeed even if rights or quotas have changed since.
        if packet_id.is_some_and(|id| session.queue.is_unreleased(id)) {
            return Ok(None);
        }
        check(&message, &session.rights, &*self.rules)?;
        if self.outbox.unsent_bytes() > OUTBOX_BYTES_MAX {
            return Err(Refusal::Quota("messages that wait for the network (128 MiB)"));
        }
        if self.own.memory == Memory::Short && self.outbox.unsent_bytes() > OUTBOX_BYTES_SHORT {
            return Err(MEMORY_SHORT);
        }
        let author = Author { client: link.client, connection: session.connected };
        let author = link.has_own_id.then_some(author);
        if author.is_some_and(|it| self.order.publishers.has_reconnected(it, &self.clock)) {
            // This is old input, which would arrive after the later connection's messages.
            self.take_will(link.client);
            self.yield_session(link.client);
            return Err(Refusal::TakenOver);
        }
        let mut version = Version::default();
        if message.retain {
            let (connection, mut client, agent) = (session.connected, link.client, self.agent);
            self.check_room_to_retain(client, &message)?;
            let current = self.retained.version(&message.topic);
            // The greatest version wins, so the write must outrank the value that it replaces, even
            // if that came from an agent whose clock is ahead.
            let stamp = self.clock.after(current.stamp.max(connection));
            // A later connection of this client has written the topic, so this packet is stale
            // input from an abandoned connection. With its fresh stamp, it would undo that write.
            if current.is_after(client, connection) {
                if current.connection <= self.clock.latest() {
                    return Err(Refusal::TakenOver);
                }
                // The clock has not followed that connection's stamp, so it only seems later, by a
                // wrong clock. Refusing would lock the client out until real time catches up.
                // Client 0 matches no client in `Version::is_after`, which keeps `store` from
                // rejecting the write as stale, here and at other agents.
                client = 0;
            }
            version = Version { stamp, cause: Cause::Publish, connection, client, agent };
        }
        // Record the packet id only after the last check. Otherwise the retry of a refused message
        // would be acknowledged as a repeat, and never published.
        if let Some(id) = packet_id {
            self.sessions.of(link)?.queue.set_unreleased(id, true);
        }
        let envelope = Envelope { version, ..Envelope::new(message, self.clock.wall_ms()) };
        self.reports.stats.received += 1;
        let id = self.broadcast(&envelope, author, true);
        self.accept(&envelope, Origin { author, ..Origin::local(Some(link.client), Some(id)) });
        self.bound_queues();
        Ok(Some(envelope))
    }

    fn check_room_to_retain(
        &mut self,
        client: ClientKey,
        message: &Message,
    ) -> Result<(), Refusal> {
        if let Err(refusal) = self.retained.check_room(message, 1) {
            self.reports.problems.insert(Problem::RetainedFull, message.topic.to_string());
            return Err(refusal);
        }
        let old_bytes = self.retained.get(&message.topic).map_or(0, |old| old.message.bytes());
        let grows = !message.payload.is_empty() && message.bytes() > old_bytes + SLACK_BYTES;
        if grows && self.own.memory == Memory::Short {
            return Err(MEMORY_SHORT);
        }
        self.charge_retained(client, message)
    }

    /// Charges a retained message to the publishing user's byte quota, or fails if that would
    /// exceed the quota.
    pub(super) fn charge_retained(
        &mut self,
        client: ClientKey,
        message: &Message,
    ) -> Result<(), Refusal> {
        let Some(Session { rights, info, .. }) = self.sessions.get(client) else { return Ok(()) };
        let Some(limit) = rights.limits.retained_bytes else { return Ok(()) };
        let (rights, user) = (rights.clone(), info.user.clone());
        let (bytes, until_ms) = &mut self.sessions.usage_mut(user.as_deref()).retained_bytes;
        // Writes at other agents and expiry change the sum too, so it is counted again.
        if *until_ms <= self.clock.ms {
            let filters = rights.publish_filters_of_user();
            (*bytes, *until_ms) = (self.retained.bytes_on(&filters), self.clock.ms + RECOUNT_MS);
        }
        let size = |it: &Message| if it.payload.is_empty() { 0 } else { it.bytes() };
        let old = self.retained.get(&message.topic).map_or(0, |it| size(&it.message));
        let sum = (*bytes + size(message)).saturating_sub(old);
        // A user above its limit may still shrink or delete messages, to get back below it.
        if sum > limit.max(*bytes) {
            return Err(Refusal::Quota("a user's retained messages (max_retained_bytes)"));
        }
        *bytes = sum;
        Ok(())
    }

    /// Handles a client's PUBREL, which completes a `QoS` 2 publication. Returns whether the packet
    /// id was awaiting it.
    pub(crate) fn release(&mut self, link: &Link, packet_id: u16) -> bool {
        let Ok(session) = self.sessions.of(link) else { return false };
        let was_pending = session.queue.is_unreleased(packet_id);
        session.queue.set_unreleased(packet_id, false);
        was_pending
    }

    /// Frees a `QoS` 2 packet id that the client is reusing, if the session was restored or
    /// rebuilt, and may have lost the PUBREL in a crash. Otherwise the new message would be dropped
    /// as a duplicate.
    pub(crate) fn reuse_packet_id(&mut self, link: &Link, packet_id: u16) {
        if self.sessions.of(link).is_ok_and(|session| session.was_restored) {
            self.release(link, packet_id);
        }
    }

    /// Delivers a message that did not come from an MQTT client.
    pub(crate) fn receive_native(&mut self, message: Message) {
        self.route(&Envelope::new(message, self.clock.wall_ms()), Origin::local(None, None));
        self.bound_queues();
    }

    /// The number of subscriptions that the last message has matched.
    pub(crate) const fn last_fan_out(&self) -> usize {
        self.routing.last_fan_out()
    }

    /// Delivers a newly published message to local subscribers, and stores it if it has the retain
    /// flag.
    pub(super) fn accept(&mut self, envelope: &Envelope, mut origin: Origin) {
        let Message { topic, retain, payload, .. } = &*envelope.message;
        if *retain {
            // Even a session that began after a late message must learn the topic's new value.
            if self.store(envelope, true) || self.retained.has_correction(topic) {
                origin.published_ms = i64::MAX;
            }
            // Concurrent writes arrive in any order, and the loser is delivered too. If it comes
            // last, subscribers are left with a stale value, so the winner is sent again later.
            if self.retained.get(topic).is_some_and(|it| it.message.payload != payload) {
                self.retained.postpone_correction(topic, self.clock.ms);
            } else {
                self.retained.cancel_correction(topic);
            }
        }
        self.route(envelope, origin);
    }

    /// Stores a retained message that did not arrive live. If the value changes, it is scheduled
    /// for delivery to subscribers, who may have missed it.
    pub(super) fn merge(&mut self, envelope: &Envelope) {
        let Message { topic, payload, .. } = &*envelope.message;
        let is_news = self.retained.get(topic).map_or(&[][..], |it| &it.message.payload) != payload;
        if self.store(envelope, is_news)
            && is_news
            && !self.routing.find(topic, None).is_empty()
            && !self.retained.has_correction(topic)
        {
            self.retained.postpone_correction(topic, self.clock.ms);
        }
    }

    /// Stores a message as its topic's retained message, unless it is stale or exceeds the limits.
    /// Returns whether it was stored.
    fn store(&mut self, envelope: &Envelope, is_news: bool) -> bool {
        let topic = &envelope.message.topic;
        if envelope.version <= self.retained.version(topic) {
            return false;
        } else if self.retained.check_room(&envelope.message, 2).is_err() {
            // The writer's agent has checked the limit already. Twice as much is allowed here, so
            // that concurrent writes near the limit do not leave agents with different topics.
            self.reports.problems.insert(Problem::RetainedFull, topic.to_string());
            return false;
        }
        // A write that a stalled agent has read from an abandoned connection must not replace what
        // the client has published here since.
        let Version { client, connection, stamp, .. } = envelope.version;
        let is_later = |it: &&Envelope| {
            it.version.agent == self.agent && it.version.is_after(client, connection)
        };
        if let Some(mut later) = self.retained.get(topic).filter(is_later).cloned() {
            // Other agents may have stored the stale write. A higher stamp replaces it there too.
            later.version.stamp = stamp.saturating_add(1);
            self.retained.set(later, false, &self.clock);
            return false;
        }
        self.retained.set(envelope.clone(), is_news, &self.clock);
        true
    }

    pub(super) fn send_corrections(&mut self) {
        let delay_ms = if self.has_backlog() { CATCH_UP_DELAY_MS } else { 0 };
        for envelope in self.retained.take_corrections(delay_ms, self.clock.ms) {
            self.route(&envelope, Origin::local(Some(envelope.version.client), None));
            self.bound_queues();
        }
    }

    fn route(&mut self, envelope: &Envelope, origin: Origin) {
        let topic = &*envelope.message.topic;
        let matches = self.routing.find(topic, origin.client);
        if matches.is_empty() || !self.rules.may_subscribe(topic) {
            return;
        }
        let (held, wall_ms) = (
            Held::with_author(envelope, origin.id, origin.author, self.sessions.memory()),
            self.clock.wall_ms(),
        );
        // A client with overlapping subscriptions gets the message once.
        for matches in matches.chunk_by(|one, other| one.0 == other.0) {
            if let Some(session) = self.sessions.get_mut(matches[0].0)
                && session.is_owed(origin)
                && !session.defers(origin)
            {
                let queued = Queued::new(Arc::clone(&held), matches.iter().map(|it| it.1));
                session.offer(queued, wall_ms, &mut self.reports);
            }
        }
    }
}
