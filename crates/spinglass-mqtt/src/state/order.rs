//! Keeps a publisher's order when it reconnects at another agent (MQTT-4.6.0-5).
//!
//! Its new agent first delivers its last known message, and names that in the next batch, so that
//! all others do the same. A message that still arrives after a later one of its client and topic
//! is a gap. A session from another agent may have had such a later one there, so it is not served
//! until this agent has seen all that it has.
//!
//! An agent may stop before its messages have crossed a slow link. It then sends the others each
//! client's last message id, and restores these ids when it starts again.
//!
//! An agent that starts, or skips a gap, has not seen all messages before its positions. It
//! inherits what they showed from its disk and from the agent that has run longest.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;

use hashlink::LruCache;

use super::State;
use super::cache::Batch;
use super::clock::{Clock, SKEW};
use crate::protocol::batch::Numbered;
use crate::protocol::calls::LastMessage;
pub(super) use crate::protocol::trailer::Author;
use crate::protocol::wire::{
    ClientKey, FirstMessage, MessageId, Positions, Published, RunId, Stamp, TopicKey,
};

/// The number of publishers, and of pairs of a publisher and a topic, that are remembered.
const REMEMBERED: usize = 65_536;

/// A map that forgets the entry that was written longest ago.
#[derive(Debug)]
struct Recent<K>(LruCache<K, Published>);

impl<K: Hash + Eq> Default for Recent<K> {
    fn default() -> Self {
        Self(LruCache::new(REMEMBERED))
    }
}

impl<K: Hash + Eq + Copy> Recent<K> {
    fn get(&self, key: K) -> Option<Published> {
        self.0.peek(&key).copied()
    }

    fn entry(&mut self, key: K) -> &mut Published {
        if !self.0.contains_key(&key) {
            self.0.insert(key, Published::default());
        }
        self.0.get_mut(&key).expect("inserted above")
    }
}

#[derive(Debug, Default)]
pub(super) struct Publishers {
    /// The last message of each client's latest connection.
    last: Recent<ClientKey>,
    /// For each client and topic, the first message of the latest connection.
    first: Recent<TopicKey>,
    /// First messages that an earlier run or another agent has seen. Some are still to come here.
    inherited: BTreeSet<FirstMessage>,
    /// The first messages that are not on the disk yet. `None` if all have to be saved.
    unsaved: Option<Vec<FirstMessage>>,
}

fn key(client: ClientKey, topic: &str) -> TopicKey {
    (client, crc32fast::hash(topic.as_bytes()))
}

/// A connection that a wrong clock has put far into the future must not silence its client.
fn is_later((connection, _): Published, author: Author, clock: &Clock) -> bool {
    connection > author.connection && clock.is_plausible(connection)
}

impl Publishers {
    pub(super) fn last_message(&self, client: ClientKey) -> Option<Published> {
        self.last.get(client)
    }

    /// Records a client's message as its last, unless a later one is known. It need not have
    /// arrived here.
    pub(super) fn note_last(&mut self, client: ClientKey, message: Published, clock: &Clock) {
        let (connection, _) = message;
        let last = self.last.entry(client);
        if last.0 == connection {
            *last = message.max(*last);
        } else if !is_later(*last, Author { client, connection }, clock) {
            *last = message;
        }
    }

    /// Forgets the last messages in a stream, so that no client waits for them again.
    pub(super) fn forget_stream(&mut self, run: RunId) {
        self.last.0.retain(|_, (_, id)| id.0 != run);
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

    /// Whether one of the inherited messages that have `passed` overtakes a message.
    fn has_inherited_overtaker(
        &self,
        author: Author,
        topic: &str,
        clock: &Clock,
        has_passed: impl Fn(MessageId) -> bool,
    ) -> bool {
        let key = key(author.client, topic);
        let later = self.inherited.range((key, (author.connection, MessageId::default()))..);
        later
            .take_while(|it| it.0 == key)
            .any(|(_, it)| is_later(*it, author, clock) && has_passed(it.1))
    }

    /// Returns the latest known first message of each client and topic.
    pub(super) fn first_messages(&self) -> Vec<FirstMessage> {
        let seen = self.first.0.iter().map(|(key, it)| (*key, *it));
        let all: BTreeSet<_> = seen.chain(self.inherited.iter().copied()).collect();
        BTreeMap::from_iter(all).into_iter().collect()
    }

    /// Records a message that an earlier run has published after its last save.
    pub(super) fn recover(&mut self, author: Author, topic: &str, id: MessageId) {
        let key = key(author.client, topic);
        let at = |connection| (key, (connection, MessageId::default()));
        let of_connection = at(author.connection)..at(author.connection.saturating_add(1));
        // Only a connection's first message on a topic is kept.
        if self.inherited.range(of_connection).next().is_none() {
            self.inherit(vec![(key, (author.connection, id))]);
        }
    }

    pub(super) fn inherit(&mut self, messages: Vec<FirstMessage>) {
        for message in messages {
            if self.first.get(message.0) != Some(message.1) && self.inherited.insert(message) {
                self.mark_unsaved(message);
            }
        }
        if self.inherited.len() > 2 * REMEMBERED {
            let mut all = Vec::from_iter(std::mem::take(&mut self.inherited));
            all.sort_unstable_by_key(|(_, it)| std::cmp::Reverse(*it));
            self.inherited.extend(all.into_iter().take(REMEMBERED));
        }
    }

    fn mark_unsaved(&mut self, message: FirstMessage) {
        if let Some(unsaved) = &mut self.unsaved {
            unsaved.push(message);
        }
        self.unsaved.take_if(|it| it.len() > REMEMBERED);
    }

    pub(super) fn take_unsaved(&mut self, all: bool) -> Vec<FirstMessage> {
        self.unsaved.replace(Vec::new()).filter(|_| !all).unwrap_or_else(|| self.first_messages())
    }

    /// Records a message, and returns whether it is in order.
    pub(super) fn admit(
        &mut self,
        author: Author,
        topic: &str,
        id: MessageId,
        clock: &Clock,
    ) -> bool {
        self.note_last(author.client, (author.connection, id), clock);
        let key = key(author.client, topic);
        let first = self.first.entry(key);
        let is_in_order = !is_later(*first, author, clock);
        if is_in_order && first.0 != author.connection {
            *first = (author.connection, id);
            self.mark_unsaved((key, (author.connection, id)));
        }
        is_in_order
    }
}

/// The known order of publishers' connections, and the clients that wait for it.
#[derive(Debug, Default)]
pub(super) struct Order {
    pub(super) publishers: Publishers,
    /// The sessions that are ahead of this agent, with their positions. They get nothing meanwhile.
    pub(super) unchecked: BTreeMap<ClientKey, Positions>,
    /// A lower bound for each client's next connection timestamp, from its session's search.
    pub(super) stamp_floors: BTreeMap<ClientKey, Stamp>,
}

impl State {
    /// Records a message of another agent, and returns whether it is in order.
    pub(super) fn admit_message(&mut self, author: Author, topic: &str, id: MessageId) -> bool {
        let has_passed = |(run, sequence)| self.position(run) > sequence;
        !self.order.publishers.has_inherited_overtaker(author, topic, &self.clock, has_passed)
            && self.order.publishers.admit(author, topic, id, &self.clock)
    }

    /// Whether a connecting client's earlier messages are still to arrive at this agent.
    pub(crate) fn awaits_message_of(&mut self, client: ClientKey) -> bool {
        let last = self.order.publishers.last_message(client);
        last.is_some_and(|(_, id)| self.is_awaited(id))
    }

    /// Returns the clients whose last message was published at this agent, the oldest first.
    pub(crate) fn own_last_messages(&self) -> Vec<LastMessage> {
        let mut messages = Vec::new();
        for (&client, &(connection, id)) in &self.order.publishers.last.0 {
            let ((agent, _), _) = id;
            if agent == self.agent {
                messages.push(LastMessage { client, connection, id });
            }
        }
        messages.sort_unstable_by_key(|it| it.id);
        messages
    }

    /// Records the last messages of a stopping agent's clients, which it can no longer name when
    /// they connect here.
    pub(crate) fn receive_last_messages(&mut self, run: RunId, messages: &[LastMessage]) {
        self.mark_stopping(run);
        for &LastMessage { client, connection, id } in messages {
            self.order.publishers.note_last(client, (connection, id), &self.clock);
        }
    }

    /// Restores the last messages of this agent's earlier runs, once the history has been read.
    /// The disk has only each connection's first messages, so the end of its run stands for the
    /// last.
    pub(crate) fn restore_last_messages(&mut self) {
        for ((client, _), (connection, (run, _))) in self.order.publishers.first_messages() {
            let (agent, _) = run;
            if agent == self.agent
                && let Some(last) = self.end_of(run).checked_sub(1)
            {
                self.order.publishers.note_last(client, (connection, (run, last)), &self.clock);
            }
        }
    }

    /// Withholds a session's messages until this agent has reached the positions that the session
    /// has `passed` elsewhere. Then drops those that a message before them has overtaken.
    pub(super) fn check_order(&mut self, client: ClientKey, mut passed: Positions) {
        for (run, next) in self.order.unchecked.remove(&client).unwrap_or_default() {
            passed.entry(run).and_modify(|it| *it = next.max(*it)).or_insert(next);
        }
        if self.first_messages_source().is_some()
            || passed.iter().any(|(run, next)| *next > 0 && self.is_coming((*run, next - 1)))
        {
            if self.sessions.contains(client) {
                self.order.unchecked.insert(client, passed);
            }
            return;
        }
        let seen = self.seen_since_queued(client, &passed);
        let (Some(session), mut gaps) = (self.sessions.get_mut(client), Vec::new()) else {
            return;
        };
        session.queue.retain(|held| {
            let overtaker = |table: &Publishers| {
                table.overtaker(held.author?, &held.message.topic, &self.clock)
            };
            let is_passed = |(run, sequence): MessageId| passed.get(&run) > Some(&sequence);
            let is_overtaken = !held.id.is_some_and(is_passed)
                && (overtaker(&seen).is_some()
                    || overtaker(&self.order.publishers).is_some_and(is_passed)
                    || held.author.is_some_and(|it| {
                        self.order.publishers.has_inherited_overtaker(
                            it,
                            &held.message.topic,
                            &self.clock,
                            is_passed,
                        )
                    }));
            gaps.extend(held.id.filter(|_| is_overtaken).map(|(run, _)| run.0));
            !is_overtaken
        });
        session.wake();
        for agent in gaps {
            self.report_gap_soon(agent, Some(1));
        }
    }

    /// Returns the publishers of the messages that a session has `passed`, as far back as they can
    /// have overtaken one in its queue. That is usually not far, since its queue is the newer part.
    fn seen_since_queued(&mut self, client: ClientKey, passed: &Positions) -> Publishers {
        let mut since = Stamp::MAX;
        for held in self.sessions.get_mut(client).into_iter().flat_map(|it| it.queue.held()) {
            let later = held.author.and_then(|it| {
                self.order.publishers.overtaker(it, &held.message.topic, &self.clock)
            });
            let batch =
                later.and(held.id).and_then(|(run, it)| self.cache.delivered(run, it).next());
            since = batch.map_or(since, |it| since.min(it.stamp));
        }
        if since == Stamp::MAX { Publishers::default() } else { self.seen_since(since, passed) }
    }

    /// Returns the publishers of the `passed` messages that can have overtaken a batch with this
    /// stamp.
    pub(super) fn seen_since(&self, stamp: Stamp, passed: &Positions) -> Publishers {
        let (mut seen, since) = (Publishers::default(), stamp.saturating_sub(SKEW));
        for (run, next) in passed {
            let batches = self.cache.delivered(*run, 0).rev().skip_while(|it| it.first >= *next);
            let messages = batches.take_while(|it| it.stamp >= since).flat_map(Batch::messages);
            for Numbered { sequence, envelope, author } in messages.filter(|it| it.sequence < *next)
            {
                if let Some(author) = author {
                    seen.admit(author, &envelope.message.topic, (*run, sequence), &self.clock);
                }
            }
        }
        seen
    }

    pub(super) fn resume_order_checks(&mut self) {
        for (client, passed) in std::mem::take(&mut self.order.unchecked) {
            self.check_order(client, passed);
        }
    }

    /// Whether a message has yet to be delivered or given up. Starts to fetch it if so.
    pub(super) fn is_missing(&mut self, (run, sequence): MessageId) -> bool {
        let stream = self.extend_stream(run, sequence.saturating_add(1));
        stream.is_some_and(|it| it.next <= Some(sequence))
    }

    /// Whether a message is missing, and a reachable agent may still supply it.
    fn is_coming(&mut self, id @ (run, _): MessageId) -> bool {
        self.is_missing(id) && !self.is_stuck(run)
    }

    /// Whether later messages of its publisher must wait for a message: it is coming, or will
    /// probably be supplied after a restart or a congestion.
    pub(super) fn is_awaited(&mut self, id: MessageId) -> bool {
        let (run @ (agent, _), _) = id;
        self.is_missing(id)
            && (!self.is_stuck(run) || self.may_be_supplied(run) || self.is_expected_back(agent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_latest_publishers_are_remembered() {
        let mut recent = Recent::default();
        for client in 0..2 * REMEMBERED as u64 {
            recent.entry(client).0 = client;
            recent.entry(0);
        }
        let remembered = (0..2 * REMEMBERED as u64).filter(|it| recent.get(*it).is_some());
        let latest = REMEMBERED as u64 + 1..2 * REMEMBERED as u64;
        assert!(remembered.eq(std::iter::once(0).chain(latest)));
    }

    #[test]
    fn a_full_table_of_inherited_messages_keeps_the_latest_connections() {
        let (mut table, count) = (Publishers::default(), 2 * REMEMBERED as u64 + 1);
        assert!(table.take_unsaved(false).is_empty());
        table.inherit((0..count).map(|it| ((it, 0), (it, MessageId::default()))).collect());
        let kept = table.take_unsaved(false).into_iter().map(|(_, (connection, _))| connection);
        assert!(kept.eq(count - REMEMBERED as u64..count));
    }
}
