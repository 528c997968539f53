//! The latest batches of all streams, in memory.
//!
//! Each agent has its own batches in the node's history. The cache saves reading them, and holds
//! other agents' batches for the time when those are down. Own batches have a budget of their own,
//! so other agents' traffic cannot evict them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use crate::protocol::batch::{Content, Numbered};
use crate::protocol::levels::Levels;
use crate::protocol::topic;
use crate::protocol::trailer::Served;
use crate::protocol::wire::{AgentId, MessageId, RunId, Stamp};

/// The memory of a cached batch beside its encoded bytes: its entry in a tree whose nodes are half
/// full, its place in the order of arrival, and the headers of its allocations.
const OVERHEAD_BYTES: usize = 2 * size_of::<(MessageId, Batch)>() + 192;
/// The least budget for batches that were read again, so that their readers make progress.
const REREAD_BYTES_MIN: usize = 8 << 20;

#[derive(Debug, Clone)]
pub(crate) struct Batch {
    pub(super) run: RunId,
    /// The sequence number of the batch's first message. `end` is one past its last.
    pub(super) first: u64,
    pub(super) end: u64,
    pub(super) stamp: Stamp,
    pub(crate) bytes: Bytes,
    /// When the batch was published, on this agent's monotonic clock. Negative if that was before
    /// the agent started.
    pub(super) published_ms: i64,
    /// The levels of which it has all messages.
    pub(super) levels: Levels,
    pub(super) served: Option<Served>,
}

impl Batch {
    pub(super) fn parse(
        agent: AgentId,
        bytes: Bytes,
        published_ms: i64,
    ) -> Option<(Self, Content)> {
        let content = Content::parse(&bytes)?;
        let trailer = content.trailer.as_ref();
        let batch = Self {
            run: (agent, content.header.run),
            first: content.header.sequence,
            end: content.end,
            stamp: content.header.stamp,
            bytes,
            published_ms,
            levels: trailer.and_then(|it| it.levels.clone()).unwrap_or(Levels::All),
            served: trailer.map(|it| it.served.clone()),
        };
        Some((batch, content))
    }

    /// Whether a message matches the shared subscription `filter` but was not dispatched to it,
    /// because the publishing agent was unaware of that subscription.
    pub(super) fn has_missed(&self, filter: &str, sequence: u64, topic: &str) -> bool {
        matches!(topic::split_share(filter), (Some(_), topics) if topic::covers(topics, topic))
            && self.served.as_ref().is_some_and(|it| !it.contains(sequence, filter))
    }

    pub(super) fn messages(&self) -> Vec<Numbered> {
        Content::parse(&self.bytes).map_or_default(|content| content.messages)
    }

    const fn key(&self) -> MessageId {
        (self.run, self.end - 1)
    }

    const fn cost(&self) -> usize {
        self.bytes.len() + OVERHEAD_BYTES
    }
}

/// Batches by the id of their last message.
type Batches = BTreeMap<MessageId, Batch>;

/// The batches of `run` that end after the sequence number `from`.
fn after(batches: &Batches, run: RunId, from: u64) -> impl DoubleEndedIterator<Item = &Batch> {
    batches.range((run, from)..=(run, u64::MAX)).map(|(_, batch)| batch)
}

#[derive(Debug, Default)]
struct Budget {
    /// The keys of its batches with their costs, in order of arrival.
    entries: VecDeque<(MessageId, usize)>,
    bytes: usize,
}

impl Budget {
    fn charge(&mut self, batch: &Batch) {
        self.entries.push_back((batch.key(), batch.cost()));
        self.bytes += batch.cost();
    }

    /// Returns the key of the oldest batch if the budget is above `bytes_max`.
    fn pop_excess(&mut self, bytes_max: usize) -> Option<MessageId> {
        let (key, cost) = self.entries.pop_front_if(|_| self.bytes > bytes_max)?;
        self.bytes -= cost;
        Some(key)
    }
}

#[derive(Debug, Default)]
pub(super) struct Cache {
    agent: AgentId,
    bytes_max: usize,
    /// The batches that this agent has delivered or published.
    delivered: Batches,
    own: Budget,
    others: Budget,
    /// Batches that were read again from a history, for a session or an agent that is behind.
    reread: Batches,
    reread_budget: Budget,
    /// For each stream, the publication time of the last message that is too old to be here.
    missing_ms: BTreeMap<RunId, i64>,
}

impl Cache {
    pub(super) fn new(agent: AgentId, bytes_max: usize) -> Self {
        Self { agent, bytes_max, ..Self::default() }
    }

    /// Returns the batches that have made room for it.
    pub(super) fn add(&mut self, batch: Batch) -> Vec<Batch> {
        let mut dropped = Vec::new();
        if batch.first == batch.end || self.delivered.contains_key(&batch.key()) {
            return dropped;
        }
        let budget = if batch.run.0 == self.agent { &mut self.own } else { &mut self.others };
        budget.charge(&batch);
        self.delivered.insert(batch.key(), batch);
        while let Some(key) = budget.pop_excess(self.bytes_max) {
            if let Some(old) = self.delivered.remove(&key) {
                self.missing_ms.insert(old.run, old.published_ms);
                dropped.push(old);
            }
        }
        dropped
    }

    /// Adds batches that this agent has passed already. They stay at least until the next call.
    pub(super) fn add_reread(&mut self, batches: Vec<Batch>) {
        while let Some(key) = self.reread_budget.pop_excess(self.bytes_max.max(REREAD_BYTES_MIN)) {
            self.reread.remove(&key);
        }
        for batch in batches.into_iter().filter(|it| it.first < it.end) {
            // An excerpt for other levels would hide the new batch.
            let overlapped = (batch.run, batch.first)..=batch.key();
            self.reread.extract_if(overlapped, |_, _| true).count();
            self.reread_budget.charge(&batch);
            self.reread.insert(batch.key(), batch);
        }
    }

    pub(super) fn forget_reread(&mut self) {
        self.reread.clear();
        self.reread_budget = Budget::default();
    }

    /// Returns the delivered batches of `run` that end after the sequence number `from`.
    pub(super) fn delivered(
        &self,
        run: RunId,
        from: u64,
    ) -> impl DoubleEndedIterator<Item = &Batch> {
        after(&self.delivered, run, from)
    }

    /// Returns a batch that has or skips a message, and is complete for `levels`.
    pub(super) fn covering(&self, (run, sequence): MessageId, levels: &Levels) -> Option<&Batch> {
        let candidates = [&self.delivered, &self.reread].map(|it| after(it, run, sequence).next());
        candidates.into_iter().flatten().find(|it| it.first <= sequence && it.levels.covers(levels))
    }

    /// Returns the first sequence number from this one on that has a [covering](Self::covering)
    /// batch.
    pub(super) fn next_covered(&self, (run, from): MessageId, levels: &Levels) -> Option<u64> {
        let mut next = None;
        for batches in [&self.delivered, &self.reread] {
            let mut previous_end = from;
            for batch in after(batches, run, from) {
                if batch.levels.covers(levels) {
                    let first = batch.first.max(previous_end);
                    next = Some(next.map_or(first, |other: u64| other.min(first)));
                    break;
                }
                previous_end = batch.end;
            }
        }
        next
    }

    /// Returns the sequence number of a stream's first cached message published since `since_ms`,
    /// and when the message before it was published. If that time is not before `since_ms`, the
    /// cache lacks needed messages.
    pub(super) fn start_since(&self, run: RunId, since_ms: i64, next: u64) -> (u64, Option<i64>) {
        let mut start = next;
        for batch in self.delivered(run, 0).rev() {
            if batch.published_ms < since_ms {
                return (start.min(batch.end), Some(batch.published_ms));
            }
            start = batch.first;
        }
        (start, self.missing_ms.get(&run).copied().filter(|_| start > 0))
    }

    /// Notes that the cache lacks a stream's messages up to one that was published at this time.
    pub(super) fn note_missing(&mut self, run: RunId, published_ms: i64) {
        self.missing_ms.insert(run, published_ms);
    }

    pub(super) fn forget_streams(&mut self, is_known: impl Fn(&RunId) -> bool) {
        self.missing_ms.retain(|run, _| is_known(run));
    }
}
