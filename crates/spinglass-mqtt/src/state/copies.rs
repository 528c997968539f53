//! Keeps other agents' batches in this agent's history, when they leave the cache too early.
//!
//! A message in a queue is also in its publisher's history. If both are at one agent, that
//! agent's loss would cost the session all that the others' caches have dropped. So they keep a
//! batch that a session at its own agent may still need. Like the cache, this ends with their run.

use std::collections::BTreeMap;

use bytes::{Buf as _, BufMut as _, Bytes};
use spinglass::gateway::Index;

use super::State;
use super::cache::Batch;
use crate::protocol::wire::{AgentId, MessageId, RunId};

/// The first byte of a copy's record. No batch begins with it.
const MARK: u8 = 0xff;
const HEADER_BYTES: usize = 17;
/// A copy gets a bookmark after so many bytes of its stream without one.
const SPACING_BYTES: usize = 256 << 10;
/// For how long the needs of an agent's sessions are taken as unchanged. They only shrink.
const REVIEW_TICKS: u64 = 10;

#[derive(Debug, Default)]
struct Stream {
    /// The first message that a session at the stream's agent may need, and when that was found.
    needed: Option<(u64, u64)>,
    /// By the first message of their batch.
    bookmarks: BTreeMap<u64, Index>,
    unmarked_bytes: usize,
}

#[derive(Debug, Default)]
pub(super) struct Copies {
    streams: BTreeMap<RunId, Stream>,
    unrecorded: Vec<Batch>,
}

impl Copies {
    /// The index from which a read finds a message, or else the copies that follow it.
    pub(super) fn index_of(&self, (run, sequence): MessageId) -> Option<Index> {
        let bookmarks = &self.streams.get(&run)?.bookmarks;
        let before = bookmarks.range(..=sequence).next_back();
        before.or_else(|| bookmarks.first_key_value()).map(|(_, index)| *index)
    }

    /// Drops the bookmarks that lead only to records before `oldest`, and the unknown streams.
    pub(super) fn forget(&mut self, oldest: Index, is_known: impl Fn(&RunId) -> bool) {
        self.streams.retain(|run, _| is_known(run));
        for Stream { bookmarks, .. } in self.streams.values_mut() {
            while bookmarks.values().nth(1).is_some_and(|next| *next <= oldest) {
                bookmarks.pop_first();
            }
        }
    }
}

/// A record of the history that has another agent's batch.
#[derive(Debug)]
pub(super) struct CopyRecord {
    pub(super) agent: AgentId,
    /// On the monotonic clock of the run that has made the record.
    pub(super) published_ms: i64,
    pub(super) batch: Bytes,
}

impl CopyRecord {
    pub(super) fn parse(mut record: Bytes) -> Option<Self> {
        if record.len() < HEADER_BYTES || record.get_u8() != MARK {
            return None;
        }
        Some(Self { agent: record.get_u64(), published_ms: record.get_i64(), batch: record })
    }

    fn bytes_of(batch: &Batch) -> Bytes {
        let mut record = Vec::with_capacity(HEADER_BYTES + batch.bytes.len());
        record.put_u8(MARK);
        record.put_u64(batch.run.0);
        record.put_i64(batch.published_ms);
        record.put_slice(&batch.bytes);
        record.into()
    }
}

impl State {
    /// Takes the batches that the cache has dropped.
    pub(super) fn copy_if_needed(&mut self, dropped: Vec<Batch>) {
        let now = self.clock.ticks;
        for batch in dropped {
            if batch.run.0 == self.agent || !self.own.is_durable {
                continue;
            }
            let stream = self.inbound.copies.streams.entry(batch.run).or_default();
            stream.needed.take_if(|(_, tick)| *tick + REVIEW_TICKS <= now);
            let find = || (self.replicas.first_needed_at_origin(batch.run), now);
            if stream.needed.get_or_insert_with(find).0 < batch.end {
                self.inbound.copies.unrecorded.push(batch);
            }
        }
    }

    /// Passes the new copies to `append`, which adds one to the history and returns its index. It
    /// may refuse, since another agent must not wait for this one's disk.
    pub(crate) fn record_copies(&mut self, mut append: impl FnMut(Bytes) -> Option<Index>) {
        let Copies { streams, unrecorded } = &mut self.inbound.copies;
        for batch in unrecorded.drain(..) {
            let Some(index) = append(CopyRecord::bytes_of(&batch)) else { continue };
            let stream = streams.entry(batch.run).or_default();
            stream.unmarked_bytes += batch.bytes.len();
            if stream.unmarked_bytes >= SPACING_BYTES || stream.bookmarks.is_empty() {
                stream.unmarked_bytes = 0;
                stream.bookmarks.insert(batch.first, index);
            }
        }
    }
}
