//! The latest batches of all streams, for agents that have missed them and for arriving sessions.
//!
//! This agent's own batches have a budget of their own, so other agents' traffic cannot evict them.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

use crate::protocol::topic;
use crate::protocol::trailer::{Author, Served, Trailer};
use crate::protocol::wire::{AgentId, Envelope, Header, MessageId, RunId, Stamp};

/// The estimated memory overhead of a batch in the history, in addition to its encoded bytes.
const OVERHEAD_BYTES: usize = 256;

#[derive(Debug, Clone)]
pub(crate) struct Batch {
    pub(super) run: RunId,
    /// The sequence number of the batch's first message. `end` is one past its last.
    pub(super) first: u64,
    pub(super) end: u64,
    pub(super) stamp: Stamp,
    pub(super) bytes: Bytes,
    /// When the batch was published, on this agent's monotonic clock. Negative if that was before
    /// the agent started.
    pub(super) published_ms: i64,
    /// Whether the batch has a message with a quality of service above 0.
    pub(super) is_acknowledged: bool,
    pub(super) served: Option<Served>,
}

/// A batch's messages with their authors, and the messages of other streams that precede it.
pub(super) struct Content {
    pub(super) messages: Vec<(Envelope, Option<Author>)>,
    pub(super) after: Vec<MessageId>,
    pub(super) sealed_ms: Option<i64>,
}

impl Batch {
    /// Parses a batch up to its first malformed message.
    pub(super) fn parse(
        agent: AgentId,
        bytes: Bytes,
        published_ms: i64,
    ) -> Option<(Self, Content)> {
        let (header, mut reader) = Header::split(&bytes).ok()?;
        let mut trailer = None;
        let next = || {
            trailer = Trailer::read(reader);
            Envelope::read(&mut reader).ok()
        };
        let envelopes: Vec<_> = std::iter::from_fn(next).collect();
        let (has_trailer, trailer) = (trailer.is_some(), trailer.unwrap_or_default());
        let messages: Vec<_> = envelopes.into_iter().zip(trailer.authors()).collect();
        let batch = Self {
            run: (agent, header.run),
            first: header.sequence,
            end: header.sequence.checked_add(messages.len() as u64)?,
            stamp: header.stamp,
            bytes,
            published_ms,
            is_acknowledged: messages.iter().any(|(it, _)| it.message.qos > 0),
            served: has_trailer.then_some(trailer.served),
        };
        Some((batch, Content { messages, after: trailer.after, sealed_ms: trailer.sealed_ms }))
    }

    /// Whether a message matches the shared subscription `filter` but was not dispatched to it,
    /// because the publishing agent was unaware of that subscription.
    pub(super) fn has_missed(&self, filter: &str, sequence: u64, topic: &str) -> bool {
        matches!(topic::split_share(filter), (Some(_), topics) if topic::covers(topics, topic))
            && self.served.as_ref().is_some_and(|it| !it.contains(sequence, filter))
    }

    /// The batch's messages with their sequence numbers.
    pub(super) fn messages(&self) -> impl Iterator<Item = (u64, Envelope, Option<Author>)> {
        let parsed = Self::parse(self.run.0, self.bytes.clone(), 0);
        let messages = parsed.into_iter().flat_map(|(_, content)| content.messages);
        (self.first..self.end).zip(messages).map(|(sequence, (it, author))| (sequence, it, author))
    }
}

#[derive(Debug, Default)]
struct Budget {
    /// The ids under which message batches are stored in the broker's history, in order of arrival.
    keys: VecDeque<MessageId>,
    bytes: usize,
}

#[derive(Debug, Default)]
pub(super) struct History {
    agent: AgentId,
    bytes_max: usize,
    /// The batches, keyed by the id of their last message.
    batches: BTreeMap<MessageId, Batch>,
    own: Budget,
    others: Budget,
    /// Batches that were fetched again for arriving sessions.
    older: Budget,
    /// The number of this agent's own batches that were added since the last save to disk.
    unsaved: usize,
    /// For each broker's message stream, the publication time of the last message that is too old
    /// to be in this history.
    pub(super) missing_ms: BTreeMap<RunId, i64>,
}

impl History {
    pub(super) fn new(agent: AgentId, bytes_max: usize) -> Self {
        Self { agent, bytes_max, ..Self::default() }
    }

    pub(super) fn add(&mut self, batch: Batch) {
        let (key, is_own) = ((batch.run, batch.end.wrapping_sub(1)), batch.run.0 == self.agent);
        if batch.first == batch.end || self.batches.contains_key(&key) {
            return;
        }
        let budget = if is_own { &mut self.own } else { &mut self.others };
        budget.keys.push_back(key);
        budget.bytes += batch.bytes.len() + OVERHEAD_BYTES;
        self.unsaved += usize::from(is_own);
        self.batches.insert(key, batch);
        while budget.bytes > self.bytes_max
            && let Some(old) = budget.keys.pop_front().and_then(|it| self.batches.remove(&it))
        {
            budget.bytes -= old.bytes.len() + OVERHEAD_BYTES;
            self.missing_ms.insert(old.run, old.published_ms);
        }
    }

    /// Adds a batch that this agent has passed already. Returns its end if it is new and has room.
    pub(super) fn add_older(&mut self, batch: Batch) -> Option<u64> {
        let (key, end) = ((batch.run, batch.end.checked_sub(1)?), batch.end);
        (batch.first < end && self.older.bytes < self.bytes_max && !self.batches.contains_key(&key))
            .then(|| {
                self.older.keys.push_back(key);
                self.older.bytes += batch.bytes.len() + OVERHEAD_BYTES;
                self.batches.insert(key, batch);
                end
            })
    }

    pub(super) fn forget_older(&mut self) {
        std::mem::take(&mut self.older).keys.iter().for_each(|it| drop(self.batches.remove(it)));
    }

    /// Returns the batches of stream `run` that contain sequence number `from` or later ones.
    pub(super) fn range(&self, run: RunId, from: u64) -> impl DoubleEndedIterator<Item = &Batch> {
        self.batches.range((run, from)..=(run, u64::MAX)).map(|(_, batch)| batch)
    }

    /// Returns the sequence number of a stream's first stored message published since `since_ms`,
    /// and when the message before it was published. If that time is not before `since_ms`, the
    /// history lacks needed messages.
    pub(super) fn start_since(&self, run: RunId, since_ms: i64, next: u64) -> (u64, Option<i64>) {
        let mut start = next;
        for batch in self.range(run, 0).rev() {
            if batch.published_ms < since_ms {
                return (start.min(batch.end), Some(batch.published_ms));
            }
            start = batch.first;
        }
        (start, self.missing_ms.get(&run).copied().filter(|_| start > 0))
    }

    /// Returns this agent's batches with `QoS` above 0 for saving to disk: those added since the
    /// last call, or all if `all` is set.
    pub(super) fn take_unsaved(&mut self, all: bool) -> impl Iterator<Item = &Batch> {
        let saved = self.own.keys.len().saturating_sub(std::mem::take(&mut self.unsaved));
        let keys = self.own.keys.range(if all { 0 } else { saved }..);
        keys.filter_map(|key| self.batches.get(key)).filter(|it| it.is_acknowledged)
    }
}
