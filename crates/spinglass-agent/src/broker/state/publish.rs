//! Accepts messages, retains them, and routes them to sessions.

use std::sync::Arc;

use super::queue::{PLACE_BYTES, Queued};
use super::sessions::{self, Link};
use super::{Rules, State};
use crate::broker::alarms::Problem;
use crate::broker::topic::{self, NAME_BYTES_MAX};
use crate::broker::wire::{Cause, ClientKey, Envelope, Version};
use crate::broker::{Message, Refusal, Rights};

/// Publishers wait long before the outbox has this many bytes.
pub(super) const OUTBOX_BYTES_MAX: u64 = 128 << 20;
/// The time for a live message to arrive, before subscribers get the retained one in its place.
const CORRECTION_DELAY_MS: u64 = 2_000;
/// Bytes of corrections per tick.
const CORRECTION_BYTES_MAX: usize = 512 << 10;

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

/// The word and the bit of a packet id in a bitmap.
const fn place(packet_id: u16) -> (u16, u64) {
    (packet_id / 64, 1 << (packet_id % 64))
}

impl State {
    /// Publishes a client's message. Returns it unless it is a repeat.
    pub(crate) fn publish(
        &mut self,
        link: &Link,
        message: Message,
        packet_id: Option<u16>,
    ) -> Result<Option<Envelope>, Refusal> {
        let session = sessions::of(&mut self.sessions, link)?;
        let place = packet_id.filter(|_| message.qos == 2).map(place);
        if place
            .is_some_and(|(word, bit)| session.unreleased.get(&word).is_some_and(|it| it & bit > 0))
        {
            return Ok(None);
        }
        check(&message, &session.rights, &*self.rules)?;
        if self.outbox.bytes() > OUTBOX_BYTES_MAX {
            return Err(Refusal::Quota("messages that wait for the network (128 MiB)"));
        }
        let mut version = Version::default();
        if message.retain {
            if let Err(refusal) = self.retained.check_room(&message, 1) {
                self.problems.insert(Problem::RetainedFull, message.topic.to_string());
                return Err(refusal);
            }
            let (connection, mut client, agent) = (session.connection, link.client, self.agent);
            let current = self.retained.version(&message.topic);
            let stamp = self.clock.after(current.stamp.max(connection));
            if current.is_after(client, connection) {
                if current.connection <= self.clock.latest() {
                    return Err(Refusal::TakenOver);
                }
                // That connection only seems later, by a wrong clock.
                client = 0;
            }
            version = Version { stamp, cause: Cause::Publish, connection, client, agent };
        }
        if let Some((word, bit)) = place {
            *session.unreleased.entry(word).or_default() |= bit;
        }
        let envelope = Envelope { version, ..Envelope::new(message, self.clock.wall_ms()) };
        self.stats.received += 1;
        self.broadcast(Some(&envelope));
        self.accept(&envelope, Some(link.client));
        self.bound_queues();
        Ok(Some(envelope))
    }

    /// Completes a message of quality of service 2. Returns whether it was pending.
    pub(crate) fn release(&mut self, link: &Link, packet_id: u16) -> bool {
        let Ok(session) = sessions::of(&mut self.sessions, link) else { return false };
        let (word, bit) = place(packet_id);
        let bits = session.unreleased.remove(&word).unwrap_or(0);
        session.unreleased.extend(Some((word, bits & !bit)).filter(|it| it.1 > 0));
        bits & bit > 0
    }

    /// Delivers a message that did not come from an MQTT client.
    pub(crate) fn receive_native(&mut self, message: Message) {
        self.route(&Envelope::new(message, self.clock.wall_ms()), None);
        self.bound_queues();
    }

    /// The number of subscriptions that the last message has matched.
    pub(crate) const fn last_fan_out(&self) -> usize {
        self.matches.len()
    }

    /// Retains and delivers a live message.
    pub(super) fn accept(&mut self, envelope: &Envelope, from: Option<ClientKey>) {
        let Message { topic, retain, payload, .. } = &*envelope.message;
        if *retain {
            self.store(envelope, true);
            if self.retained.get(topic).is_some_and(|it| it.message.payload != payload) {
                self.corrections.insert(Arc::clone(topic), self.clock.ms + CORRECTION_DELAY_MS);
            } else {
                self.corrections.remove(topic);
            }
        }
        self.route(envelope, from);
    }

    /// Retains a message that subscribers may have missed.
    pub(super) fn merge(&mut self, envelope: &Envelope) {
        let Message { topic, payload, .. } = &*envelope.message;
        let is_news = self.retained.get(topic).map_or(&[][..], |it| &it.message.payload) != payload;
        if self.store(envelope, is_news) && is_news {
            self.index.find(topic, &mut self.matches);
            if !self.matches.is_empty() {
                let due = self.clock.ms + CORRECTION_DELAY_MS;
                self.corrections.entry(Arc::clone(topic)).or_insert(due);
            }
        }
    }

    /// Returns whether the message is retained now, and was not before.
    fn store(&mut self, envelope: &Envelope, is_news: bool) -> bool {
        let topic = &envelope.message.topic;
        if envelope.version <= self.retained.version(topic) {
            return false;
        } else if self.retained.check_room(&envelope.message, 2).is_err() {
            self.problems.insert(Problem::RetainedFull, topic.to_string());
            return false;
        }
        // A write that a stalled agent has read from an abandoned connection must not replace what
        // the client has published here since.
        let Version { client, connection, stamp, .. } = envelope.version;
        let is_later = |it: &&Envelope| {
            it.version.agent == self.agent && it.version.is_after(client, connection)
        };
        if let Some(mut later) = self.retained.get(topic).filter(is_later).cloned() {
            later.version.stamp = stamp.saturating_add(1);
            self.retained.set(later, false, &self.clock);
            return false;
        }
        self.retained.set(envelope.clone(), is_news, &self.clock);
        true
    }

    pub(super) fn send_corrections(&mut self) {
        let (mut due, mut bytes) = (Vec::new(), 0);
        self.corrections.retain(|topic, at| {
            let is_due = *at <= self.clock.ms && bytes < CORRECTION_BYTES_MAX;
            if is_due && let Some(envelope) = self.retained.get(topic) {
                bytes += envelope.message.bytes();
                due.push(envelope.clone());
            }
            !is_due
        });
        for envelope in due {
            self.route(&envelope, Some(envelope.version.client));
            self.bound_queues();
        }
    }

    fn route(&mut self, envelope: &Envelope, from: Option<ClientKey>) {
        let topic = &*envelope.message.topic;
        self.index.find(topic, &mut self.matches);
        self.matches.retain(|(client, options)| !(options.no_local && from == Some(*client)));
        if self.matches.is_empty() || !self.rules.may_subscribe(topic) {
            return;
        }
        let bytes = envelope.message.bytes();
        let held = self.account.hold(envelope, bytes + PLACE_BYTES * self.matches.len());
        for matches in self.matches.chunk_by(|one, other| one.0 == other.0) {
            let Some(session) = self.sessions.get_mut(&matches[0].0) else { continue };
            let queued = Queued::new(Arc::clone(&held), matches.iter().map(|it| it.1));
            if !session.rights.may_receive(topic) || session.link.is_none() && !queued.needs_ack {
                continue;
            }
            if session.queue.has_room(bytes, self.clock.wall_ms()) {
                session.queue.push(queued);
                session.wake();
            } else {
                session.info.dropped += 1;
                self.stats.dropped += 1;
                self.problems.entry(Problem::QueueFull).or_insert_with(|| session.info.id.clone());
            }
        }
    }
}
