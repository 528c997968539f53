//! Keeps a publisher's order when it reconnects at another agent (MQTT-4.6.0-5).
//!
//! Its new agent first delivers its last known message, and names that in the next batch, so that
//! all others do the same. A message that still arrives after a later one of its client and topic
//! is a gap. A session from another agent may have had such a later one there, so it is not served
//! until this agent has seen all that it has.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use super::State;
use super::clock::{Clock, SKEW};
use super::history::Batch;
pub(super) use crate::broker::trailer::Author;
use crate::broker::wire::{ClientKey, MessageId, Positions, Stamp};

/// The number of publishers, and of pairs of a publisher and a topic, that are always remembered.
const REMEMBERED: usize = 65_536;

/// A connection of a publisher, and one of its messages.
pub(super) type Published = (Stamp, MessageId);

/// A map that forgets the entries that were not used for two generations.
#[derive(Debug, Default)]
struct Recent([BTreeMap<u64, Published>; 2]);

impl Recent {
    fn get(&self, key: u64) -> Option<Published> {
        self.0.iter().find_map(|it| it.get(&key)).copied()
    }

    fn entry(&mut self, key: u64) -> &mut Published {
        let [young, old] = &mut self.0;
        if young.len() >= REMEMBERED {
            *old = std::mem::take(young);
        }
        young.entry(key).or_insert_with(|| old.remove(&key).unwrap_or_default())
    }
}

#[derive(Debug, Default)]
pub(super) struct Publishers {
    /// The last message of each client's latest connection.
    last: Recent,
    /// For each client and topic, the first message of the latest connection.
    first: Recent,
}

fn key(client: ClientKey, topic: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (client, topic).hash(&mut hasher);
    hasher.finish()
}

/// A connection that a wrong clock has put far into the future must not silence its client.
fn is_later((connection, _): Published, author: Author, clock: &Clock) -> bool {
    connection > author.connection && clock.is_plausible(connection)
}

impl Publishers {
    pub(super) fn last_message(&self, client: ClientKey) -> Option<Published> {
        self.last.get(client)
    }

    /// Whether the client has published on a later connection.
    pub(super) fn has_reconnected(&self, author: Author, clock: &Clock) -> bool {
        self.last.get(author.client).is_some_and(|it| is_later(it, author, clock))
    }

    /// Returns a message that the client has published on this topic on a later connection.
    pub(super) fn overtaker(
        &self,
        author: Author,
        topic: &str,
        clock: &Clock,
    ) -> Option<MessageId> {
        self.first
            .get(key(author.client, topic))
            .filter(|it| is_later(*it, author, clock))
            .map(|it| it.1)
    }

    /// Records a message, and returns whether it is in order.
    pub(super) fn admit(
        &mut self,
        author: Author,
        topic: &str,
        id: MessageId,
        clock: &Clock,
    ) -> bool {
        let last = self.last.entry(author.client);
        if !is_later(*last, author, clock) {
            *last = (author.connection, id);
        }
        let first = self.first.entry(key(author.client, topic));
        let is_in_order = !is_later(*first, author, clock);
        if is_in_order && first.0 != author.connection {
            *first = (author.connection, id);
        }
        is_in_order
    }
}

impl State {
    /// Notes a message that a connecting client has published at another agent.
    pub(super) fn await_message(&mut self, client: ClientKey, message @ (_, id): Published) {
        if self.is_coming(id) {
            self.awaited.entry(client).and_modify(|it| *it = message.max(*it)).or_insert(message);
        }
    }

    /// Whether a connecting client's earlier messages are still on their way to this agent.
    pub(crate) fn awaits_message_of(&mut self, client: ClientKey) -> bool {
        let awaited = self.awaited.remove(&client).filter(|(_, id)| self.is_coming(*id));
        self.awaited.extend(awaited.map(|it| (client, it)));
        awaited.is_some()
    }

    /// Withholds a session's messages until this agent has reached the positions that the session
    /// has `passed` elsewhere. Then drops those that a message before them has overtaken.
    pub(super) fn check_order(&mut self, client: ClientKey, mut passed: Positions) {
        for (run, next) in self.unchecked.remove(&client).unwrap_or_default() {
            passed.entry(run).and_modify(|it| *it = next.max(*it)).or_insert(next);
        }
        if passed.iter().any(|(run, next)| *next > 0 && self.is_coming((*run, next - 1))) {
            self.unchecked.extend(self.sessions.contains_key(&client).then_some((client, passed)));
            return;
        }
        let seen = self.seen_since_queued(client, &passed);
        let (Some(session), mut gaps) = (self.sessions.get_mut(&client), Vec::new()) else {
            return;
        };
        session.queue.retain(|held| {
            let overtaker = |table: &Publishers| {
                table.overtaker(held.author?, &held.message.topic, &self.clock)
            };
            let is_passed = |(run, sequence): MessageId| passed.get(&run) > Some(&sequence);
            let is_overtaken = !held.id.is_some_and(is_passed)
                && (overtaker(&seen).is_some()
                    || overtaker(&self.publishers).is_some_and(is_passed));
            gaps.extend(held.id.filter(|_| is_overtaken).map(|(run, _)| run.0));
            !is_overtaken
        });
        session.wake();
        gaps.into_iter().for_each(|agent| self.report_gap_soon(agent, Some(1)));
    }

    /// Returns the publishers of the messages that a session has `passed`, as far back as they can
    /// have overtaken one in its queue. That is usually not far, since its queue is the newer part.
    fn seen_since_queued(&mut self, client: ClientKey, passed: &Positions) -> Publishers {
        let (mut seen, mut since) = (Publishers::default(), Stamp::MAX);
        for held in self.sessions.get_mut(&client).into_iter().flat_map(|it| it.queue.held()) {
            let later = held
                .author
                .and_then(|it| self.publishers.overtaker(it, &held.message.topic, &self.clock));
            let batch = later.and(held.id).and_then(|(run, it)| self.history.range(run, it).next());
            since = batch.map_or(since, |it| since.min(it.stamp.saturating_sub(SKEW)));
        }
        for (run, next) in passed.iter().filter(|_| since < Stamp::MAX) {
            let batches = self.history.range(*run, 0).rev().skip_while(|it| it.first >= *next);
            let messages = batches.take_while(|it| it.stamp >= since).flat_map(Batch::messages);
            for (sequence, envelope, author) in messages.filter(|it| it.0 < *next) {
                if let Some(author) = author {
                    seen.admit(author, &envelope.message.topic, (*run, sequence), &self.clock);
                }
            }
        }
        seen
    }

    pub(super) fn resume_order_checks(&mut self) {
        for (client, passed) in std::mem::take(&mut self.unchecked) {
            self.check_order(client, passed);
        }
    }

    /// Whether a message is not delivered yet, and some agent may still supply it.
    pub(super) fn is_coming(&mut self, (run, sequence): MessageId) -> bool {
        let stream = self.extend_stream(run, sequence.saturating_add(1));
        stream.is_some_and(|it| it.next <= Some(sequence)) && !self.is_stuck(run)
    }
}
