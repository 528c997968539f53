//! The retained messages: a last-writer-wins register for each topic, replicated as items.
//!
//! Invariant: some agent's item has each topic's current version. The writer puts it first. If no
//! such item appears, or it expires or is lost in a restart, the other agents take turns.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::{Arc, Weak};

use super::clock::Clock;
use super::queue::Held;
use crate::protocol::topic;
use crate::protocol::wire::{AgentId, Envelope, Version};
use crate::{Message, Refusal};

/// The maximum number of topics with a retained message, as enforced on local clients. Messages
/// replicated from other agents, as after a partition, are accepted up to twice the limit.
const TOPICS_MAX: usize = 100_000;
const BYTES_MAX: usize = 64 << 20;
/// How long tombstones of deleted and expired retained messages are kept. `TOMBSTONES_MAX` limits
/// their number.
pub(crate) const HORIZON_MS: u64 = spinglass::items::TTL_MAX.as_millis() as u64;
const TOMBSTONES_MAX: usize = 100_000;
/// How long an agent delays replicating its client's retained message, to coalesce further writes.
/// If it has not done so after `ADOPT_DELAY_MS`, other agents take turns to replicate the message.
const WRITE_DELAY_MS: u64 = 200;
const ADOPT_DELAY_MS: u64 = 5_000;
const TURN_MS: u64 = 2_000;
/// The delay after which a retained message is written again if it has not appeared among the
/// replicated items.
const RETRY_MS: u64 = 15_000;
/// The maximum number of retained topics that one tick replicates, expires or forgets.
const BATCH_MAX: usize = 1_000;
/// How long to wait for the live copy of a changed retained message before sending subscribers the
/// stored copy instead.
const CORRECTION_DELAY_MS: u64 = 2_000;
/// The maximum bytes of retained messages resent per tick to subscribers that have a stale value.
const CORRECTION_BYTES_MAX: usize = 512 << 10;

#[derive(Debug)]
pub(super) struct Entry {
    /// The topic's current retained message. An empty payload marks a tombstone.
    pub(super) envelope: Envelope,
    /// The value of `Retained::revision` when this topic's message last changed.
    pub(super) revision: u64,
    /// A weak reference to the queued form of this message, so that all queues that replay it share
    /// it and count its memory once.
    pub(super) held: RefCell<Weak<Held>>,
    /// The agents that replicate this topic's retained message as an item, each with the version
    /// that it holds.
    copies: Vec<(AgentId, Version)>,
}

impl Entry {
    pub(super) fn is_live(&self) -> bool {
        !self.envelope.message.payload.is_empty()
    }

    /// Returns how this agent must change its replicated item for the topic: `Some(true)` to put
    /// it, `Some(false)` to delete it, or `None`.
    fn needed_write(&self, own: AgentId) -> Option<bool> {
        let current = self.copies.iter().filter(|(_, version)| *version >= self.envelope.version);
        let Some(first) = current.map(|(agent, _)| *agent).min() else { return Some(true) };
        (first != own && self.copies.iter().any(|(agent, _)| *agent == own)).then_some(false)
    }
}

#[derive(Debug, Default)]
pub(super) struct Retained {
    own: AgentId,
    /// The number of reachable agents that started before this one. It decides this agent's turn to
    /// act for a lost agent.
    rank: usize,
    entries: BTreeMap<Arc<str>, Entry>,
    revision: u64,
    /// The total size in bytes of the retained messages, excluding tombstones.
    bytes: usize,
    /// The topics of retained messages that expire, ordered by expiry time. `tombstones` is ordered
    /// by deletion time.
    expiring: BTreeSet<(u64, Arc<str>)>,
    tombstones: BTreeSet<(u64, Arc<str>)>,
    /// For each topic, the monotonic time at which this agent must put or delete its replicated
    /// item.
    due: BTreeMap<Arc<str>, u64>,
    /// The topic whose retained message was replicated last. The next replication batch resumes
    /// there, so that no topic starves.
    cursor: Arc<str>,
    /// The topics whose retained message has changed since the last save to disk.
    unsaved: BTreeSet<Arc<str>>,
    /// Topics on which the last message delivered to subscribers is not the winning retained
    /// message, each with the time to resend that message.
    corrections: BTreeMap<Arc<str>, u64>,
    /// Until this tick, another agent may hold a message that it has not replicated yet.
    awaited_until_tick: u64,
}

impl Retained {
    pub(super) fn new(own: AgentId) -> Self {
        Self { own, ..Self::default() }
    }

    /// Returns the round in which this agent takes over a failed agent's work. Agents step in by
    /// seniority, twice as many in each round as in the one before.
    pub(super) fn turn(&self) -> u64 {
        (usize::BITS - self.rank.leading_zeros()).into()
    }

    pub(super) const fn set_rank(&mut self, rank: usize) {
        self.rank = rank;
    }

    /// Rises with each change that subscribers get as a live message.
    pub(super) const fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn take_unsaved(&mut self) -> BTreeSet<Arc<str>> {
        std::mem::take(&mut self.unsaved)
    }

    pub(super) const fn await_until(&mut self, tick: u64) {
        self.awaited_until_tick = tick;
    }

    pub(super) const fn is_awaited(&self, tick: u64) -> bool {
        tick < self.awaited_until_tick
    }

    pub(super) fn has_correction(&self, topic: &str) -> bool {
        self.corrections.contains_key(topic)
    }

    /// Has a topic's message sent to subscribers, unless its live copy comes soon.
    pub(super) fn postpone_correction(&mut self, topic: &Arc<str>, now_ms: u64) {
        self.corrections.insert(Arc::clone(topic), now_ms + CORRECTION_DELAY_MS);
    }

    pub(super) fn cancel_correction(&mut self, topic: &str) {
        self.corrections.remove(topic);
    }

    /// Takes the messages whose corrections have been due for `delay_ms`.
    pub(super) fn take_corrections(&mut self, delay_ms: u64, now_ms: u64) -> Vec<Envelope> {
        let (mut due, mut bytes) = (Vec::new(), 0);
        self.corrections.retain(|topic, at| {
            let is_due = *at + delay_ms <= now_ms && bytes < CORRECTION_BYTES_MAX;
            if is_due && let Some(Entry { envelope, .. }) = self.entries.get(topic) {
                bytes += envelope.message.bytes();
                due.push(envelope.clone());
            }
            !is_due
        });
        due
    }

    pub(super) fn count(&self) -> usize {
        self.entries.len() - self.tombstones.len()
    }

    pub(super) fn get(&self, topic: &str) -> Option<&Envelope> {
        self.entries.get(topic).map(|entry| &entry.envelope)
    }

    pub(super) fn version(&self, topic: &str) -> Version {
        self.get(topic).map(|it| it.version).unwrap_or_default()
    }

    pub(super) fn range(&self, start: Bound<&str>) -> impl Iterator<Item = &Entry> + use<'_> {
        self.entries.range::<str, _>((start, Bound::Unbounded)).map(|(_, entry)| entry)
    }

    /// Returns the total size in bytes of the retained messages whose topics match any of
    /// `filters`.
    pub(super) fn bytes_on(&self, filters: &[String]) -> usize {
        let bytes = filters.iter().enumerate().flat_map(|(at, filter)| {
            let prefix = topic::literal_prefix(filter);
            let messages = self.range(Bound::Included(prefix)).map(|it| &it.envelope.message);
            messages.take_while(move |it| it.topic.starts_with(prefix)).filter_map(move |it| {
                let first_match =
                    filters.iter().position(|filter| topic::covers(filter, &it.topic));
                (first_match == Some(at) && !it.payload.is_empty()).then(|| it.bytes())
            })
        });
        bytes.sum()
    }

    /// Fails if retaining `message` would exceed `factor` times the limits on retained topics and
    /// bytes.
    pub(super) fn check_room(&self, message: &Message, factor: usize) -> Result<(), Refusal> {
        let entry = self.entries.get(&message.topic);
        let old = entry.filter(|it| it.is_live()).map(|it| it.envelope.message.bytes());
        let growth = message.bytes().saturating_sub(old.unwrap_or(0));
        // Existing topics have a reserve, so that they can still be updated at the limit.
        let bytes_max = factor * BYTES_MAX + old.map_or(0, |_| BYTES_MAX / 16);
        let is_full = old.is_none() && self.count() >= factor * TOPICS_MAX
            || growth > 0 && self.bytes + growth > bytes_max;
        if is_full && !message.payload.is_empty()
            || entry.is_none() && self.tombstones.len() >= (factor + 1) * TOMBSTONES_MAX
        {
            return Err(Refusal::Quota("retained messages (100,000 topics, 64 MiB)"));
        }
        Ok(())
    }

    /// Replaces a topic's retained message with a later version, and schedules its replication.
    /// `is_news` means that subscribers get it as a live message.
    pub(super) fn set(&mut self, mut envelope: Envelope, is_news: bool, clock: &Clock) {
        let topic = Arc::clone(&envelope.message.topic);
        let (mut revision, copies) =
            self.remove(&topic).map(|it| (it.revision, it.copies)).unwrap_or_default();
        if is_news {
            self.revision += 1;
            revision = self.revision;
        }
        if envelope.message.payload.is_empty() {
            envelope.message = tombstone(&envelope.message);
            self.tombstones.insert((envelope.wall_ms, Arc::clone(&topic)));
        } else {
            self.bytes += envelope.message.bytes();
            self.expiring.extend(envelope.expires_ms().map(|it| (it, Arc::clone(&topic))));
        }
        self.entries.insert(
            Arc::clone(&topic),
            Entry { envelope, revision, copies, held: RefCell::default() },
        );
        self.schedule(&topic, clock);
        self.unsaved.insert(topic);
    }

    fn remove(&mut self, topic: &str) -> Option<Entry> {
        let (topic, entry) = self.entries.remove_entry(topic)?;
        if entry.is_live() {
            self.bytes -= entry.envelope.message.bytes();
            self.expiring.remove(&(entry.envelope.expires_ms().unwrap_or(0), topic));
        } else {
            self.tombstones.remove(&(entry.envelope.wall_ms, topic));
        }
        Some(entry)
    }

    /// Records which version of a topic's retained message `agent` replicates, or `None` if its
    /// item is gone.
    pub(super) fn set_copy(
        &mut self,
        topic: &str,
        agent: AgentId,
        version: Option<Version>,
        clock: &Clock,
    ) {
        if let Some(Entry { copies, .. }) = self.entries.get_mut(topic) {
            copies.retain(|(other, _)| *other != agent);
            copies.reserve_exact(1);
            copies.extend(version.map(|version| (agent, version)));
            self.schedule(topic, clock);
        }
    }

    fn schedule(&mut self, topic: &str, clock: &Clock) {
        let Some((topic, entry)) = self.entries.get_key_value(topic) else { return };
        let Some(is_put) = entry.needed_write(self.own) else {
            self.due.remove(topic);
            return;
        };
        let turn = self.turn();
        let due = self.due.entry(Arc::clone(topic)).or_insert(u64::MAX);
        *due = if is_put && entry.envelope.version.agent != self.own {
            clock.ms + ADOPT_DELAY_MS + TURN_MS * turn
        } else {
            (clock.ms + WRITE_DELAY_MS).min(*due)
        };
    }

    /// Returns the retained messages whose current version no agent has replicated as an item yet.
    pub(super) fn unreplicated(&self) -> impl Iterator<Item = &Envelope> {
        let due = self.due.keys().filter_map(|topic| self.entries.get(topic));
        due.filter(|it| it.needed_write(self.own) == Some(true)).map(|it| &it.envelope)
    }

    /// Takes the replication writes that are due by `until_ms`: for each topic, the retained
    /// message to put, or `None` to delete its item.
    pub(super) fn take_writes(&mut self, until_ms: u64) -> Vec<(Arc<str>, Option<Envelope>)> {
        let cursor = Arc::clone(&self.cursor);
        let all = self.due.range(Arc::clone(&cursor)..).chain(self.due.range(..cursor));
        let due = all.filter(|(_, due)| **due <= until_ms).take(BATCH_MAX);
        let topics: Vec<_> = due.map(|(topic, _)| Arc::clone(topic)).collect();
        let write = |topic: Arc<str>| {
            let put = self.entries.get(&topic).filter(|it| it.needed_write(self.own) == Some(true));
            match put {
                Some(_) => self.due.insert(Arc::clone(&topic), until_ms + RETRY_MS),
                None => self.due.remove(&topic),
            };
            self.cursor = Arc::clone(&topic);
            (topic, put.map(|it| it.envelope.clone()))
        };
        topics.into_iter().map(write).collect()
    }

    /// Turns expired messages into tombstones, and forgets old tombstones.
    pub(super) fn expire(&mut self, clock: &Clock) {
        let (own, wall_ms) = (self.own, clock.wall_ms());
        let expired = self.expiring.iter().take_while(|(at, _)| *at < wall_ms).take(BATCH_MAX);
        for (wall_ms, topic) in expired.cloned().collect::<Vec<_>>() {
            let Some(entry) = self.entries.get_mut(&topic) else { continue };
            // The item is written again, which frees its payload.
            for it in entry.copies.iter_mut().filter(|it| it.0 == own) {
                it.1.stamp = 0;
            }
            let (message, version) = (tombstone(&entry.envelope.message), entry.envelope.version);
            self.set(Envelope { message, wall_ms, version }, false, clock);
        }
        let excess = self.tombstones.len().saturating_sub(TOMBSTONES_MAX);
        let old = self.tombstones.iter().enumerate().take(BATCH_MAX);
        let old =
            old.take_while(|(at, it)| *at < excess || wall_ms.saturating_sub(it.0) > HORIZON_MS);
        for topic in old.map(|(_, it)| Arc::clone(&it.1)).collect::<Vec<_>>() {
            let Some(Entry { envelope, copies, .. }) = self.entries.get(&topic) else { continue };
            if copies.iter().any(|(agent, version)| *agent != own && *version < envelope.version) {
                // A new agent would take that older item for the current version.
                self.set(Envelope { wall_ms, ..envelope.clone() }, false, clock);
                continue;
            }
            match copies.iter().any(|(agent, _)| *agent == own) {
                true => self.due.insert(Arc::clone(&topic), clock.ms),
                false => self.due.remove(&topic),
            };
            self.remove(&topic);
        }
    }
}

pub(super) fn tombstone(message: &Message) -> Arc<Message> {
    let topic = Arc::clone(&message.topic);
    Arc::new(Message { topic, qos: message.qos, retain: true, ..Message::default() })
}
