//! Answers fetches from the cache, which older batches re-enter from the node's history.

use std::ops::Range;

use bytes::Bytes;
use spinglass::gateway::{GatewayRecord, Index};

use super::State;
use super::bookmarks::Place;
use super::cache::Batch;
use super::catch_up::Attempts;
use super::copies::CopyRecord;
use super::excerpts::{Excerpter, Source};
use crate::protocol::batch::{Content, Numbered};
use crate::protocol::calls::{Fetch, Page, Position};
use crate::protocol::wire::{MessageId, RunId, Stamp};

const PAGE_BYTES: usize = 256 << 10;
/// The bytes that one read takes from the history, and that one page passes over at most.
const READ_BYTES: usize = 2 << 20;
/// The indices of one batch's records lie closer together than this.
const RECORDING_NANOS_MAX: Index = 1_000;

/// A read of a stream's batches or [copies](super::copies), from one message on.
#[derive(Debug)]
pub(crate) struct HistoryRead {
    /// The index at which the host begins.
    pub(crate) from: Index,
    first: MessageId,
    is_own: bool,
    /// Each with its time of publishing, if that is known.
    records: Vec<(GatewayRecord, Option<i64>)>,
    bytes: usize,
}

impl HistoryRead {
    /// Takes the history's next record. Returns whether more are wanted.
    pub(crate) fn take(&mut self, mut record: GatewayRecord) -> bool {
        let (((agent, run), sequence), mut published_ms) = (self.first, None);
        if !self.is_own {
            let copy = CopyRecord::parse(record.bytes).filter(|it| it.agent == agent);
            let Some(copy) = copy else { return true };
            (record.bytes, published_ms) = (copy.batch, Some(copy.published_ms));
        }
        let Some(content) = Content::parse(&record.bytes) else { return true };
        if content.header.run == run && content.end > sequence {
            self.bytes += record.bytes.len();
            self.records.push((record, published_ms));
        }
        content.header.run <= run && self.bytes < READ_BYTES
    }
}

impl State {
    /// Like [`Cache::start_since`](super::cache::Cache::start_since), but also for the history.
    pub(super) fn start_since(&self, run: RunId, since_ms: i64) -> (u64, Option<i64>) {
        let cached @ (start, previous_ms) = self.cache.start_since(run, since_ms, self.end_of(run));
        let recorded = self.outbox.bookmarks.start_since(run, since_ms);
        recorded.filter(|it| previous_ms >= Some(since_ms) && it.0 < start).unwrap_or(cached)
    }

    /// The end of what this agent can supply of a stream. Its own batches from before a crash are
    /// in the history before they are delivered.
    pub(super) fn end_of(&self, run: RunId) -> u64 {
        self.inbound.streams.get(&run).map_or(0, |it| it.next.unwrap_or(0).max(it.recovered))
    }

    /// The first sequence number that a fetch asks for, and the time of the message before it.
    fn start_of(&self, fetch: &Fetch) -> (u64, Option<i64>) {
        let Some(age_ms) = fetch.age_ms else { return (fetch.from, None) };
        let (start, previous_ms) = self.start_since(fetch.run, self.clock.before(age_ms));
        (start.min(fetch.from), previous_ms)
    }

    /// Returns the read of the history that must precede the answer to a fetch, if any.
    /// All batches must be sealed and recorded.
    pub(crate) fn read_for(&self, fetch: &Fetch) -> Option<HistoryRead> {
        let first = (fetch.run, self.start_of(fetch).0);
        if first.1 >= self.end_of(fetch.run) || self.cache.covering(first, &fetch.levels).is_some()
        {
            return None;
        }
        let is_own = fetch.run.0 == self.agent;
        let from = match is_own {
            true => self.outbox.bookmarks.index_of(first)?,
            false => self.inbound.copies.index_of(first)?,
        };
        Some(HistoryRead { from, first, is_own, records: Vec::new(), bytes: 0 })
    }

    pub(crate) fn finish_read(&mut self, read: HistoryRead) {
        let mut batches = Vec::new();
        for (GatewayRecord { made, bytes, .. }, published_ms) in read.records {
            // A copy, so that the cache does not hold on to the history's buffers.
            let bytes = Bytes::copy_from_slice(&bytes);
            if let Some((mut batch, _)) = Batch::parse(read.first.0.0, bytes, 0)
                && let Some(ms) = published_ms
                    .or_else(|| self.outbox.bookmarks.published_ms((batch.run, batch.first), made))
            {
                batch.published_ms = ms;
                batches.push(batch);
            }
        }
        self.cache.add_reread(batches);
    }

    /// Answers a fetch with batches in rising order.
    pub(crate) fn page(&mut self, fetch: &Fetch) -> Page {
        let Fetch { run, from, until, age_ms, ref levels, .. } = *fetch;
        let mut positions = self.positions();
        positions.retain(|it| ((run.0, 0)..run).contains(&it.run));
        for position in &mut positions {
            position.next = self.end_of(position.run);
        }
        let stream = self.inbound.streams.get(&run);
        if let Some(stream) = stream.filter(|_| self.end_of(run) > 0) {
            let (next, age_ms) = (self.end_of(run), self.clock.age(stream.published_ms));
            positions.push(Position { run, next, age_ms });
        }
        let (mut start, mut previous_ms) = self.start_of(fetch);
        // A bookmark may lie before the first message that is young enough.
        while let Some(age_ms) = age_ms
            && let Some(batch) = self.cache.covering((run, start), levels)
            && batch.published_ms < self.clock.before(age_ms)
            && batch.end <= from
        {
            (start, previous_ms) = (batch.end, Some(batch.published_ms));
        }
        Page {
            start,
            previous_age_ms: previous_ms.map(|it| self.clock.age(it)),
            positions,
            batches: self.excerpts(fetch, start..until),
            is_pending: stream.is_some_and(|it| it.expects_more() && it.next <= Some(from)),
        }
    }

    /// The first consecutive batches in a range and then in the caller's later holes, each with its
    /// age. They end where this agent lacks one, so that the caller can try another agent for it.
    fn excerpts(&self, fetch: &Fetch, range: Range<u64>) -> Vec<(u64, Bytes)> {
        let (run, levels) = (fetch.run, &fetch.levels);
        let first = self.cache.next_covered((run, range.start), levels);
        let Some(mut next) = first.filter(|it| *it < range.end) else { return Vec::new() };
        let (mut excerpter, mut excerpts) = (Excerpter::new(levels.clone()), Vec::new());
        let (mut page_bytes, mut read_bytes) = (0, 0);
        for hole in std::iter::once(&range).chain(&fetch.later_holes) {
            next = next.max(hole.start);
            while next < hole.end
                && page_bytes < PAGE_BYTES
                && read_bytes < READ_BYTES
                && let Some(batch) = self.cache.covering((run, next), levels)
            {
                excerpter.push(&Source::new(batch), |excerpt| {
                    page_bytes += excerpt.bytes.len();
                    excerpts.push(excerpt);
                });
                read_bytes += batch.bytes.len();
                next = batch.end;
            }
            if next < hole.end {
                break;
            }
        }
        excerpts.extend(excerpter.flush());
        excerpts.into_iter().map(|it| (self.clock.age(it.published_ms), it.bytes)).collect()
    }

    /// The index from which the host passes the history's records to [`Self::recover_batch`].
    pub(crate) fn recovery_index(&mut self) -> Index {
        self.outbox.bookmarks.begin_recovery()
    }

    /// Notes a batch that this agent has recorded before its start, `age_ms` ago by the machine's
    /// clock. If the sessions were saved before it, they will get its messages by a fetch.
    pub(crate) fn recover_batch(&mut self, record: &GatewayRecord, age_ms: u64) {
        let parsed = Batch::parse(self.agent, record.bytes.clone(), self.clock.before(age_ms));
        let Some((mut batch, content)) = parsed else { return };
        let (run, end) = (batch.run, batch.end);
        // The clock may have been set back, and runs must not share a stream.
        self.run = self.run.max(run.1.saturating_add(1));
        if let Some(ms) = self.outbox.bookmarks.published_ms((run, batch.first), record.made) {
            batch.published_ms = ms;
        }
        // A read may begin long before its first record, which would falsify later times.
        let index = record.from.max(record.made.saturating_sub(RECORDING_NANOS_MAX));
        self.outbox.bookmarks.on_recorded(&batch, index);
        for Numbered { sequence, envelope, author } in content.messages {
            if let Some(author) = author {
                self.order.publishers.recover(author, &envelope.message.topic, (run, sequence));
            }
        }
        if end <= self.end_of(run) {
            return;
        }
        let has_sessions = !self.sessions.is_empty();
        let Some(stream) = self.extend_stream(run, end) else { return };
        stream.recovered = end;
        stream.attempts = Attempts::default();
        if has_sessions {
            stream.next = stream.next.or(Some(batch.first));
        } else {
            stream.advance(end, batch.published_ms);
            self.cache.note_missing(run, batch.published_ms);
        }
    }

    /// Whether sessions have yet to get messages that this agent has acknowledged before a crash.
    pub(crate) fn is_recovering(&self) -> bool {
        let mut own = self.inbound.streams.range((self.agent, 0)..=(self.agent, Stamp::MAX));
        own.any(|(_, stream)| stream.next.unwrap_or(0) < stream.recovered)
    }

    /// Moves a batch from the sessions file of a release into the history.
    pub(super) fn import_batch(&mut self, batch: &Batch, append: &mut dyn FnMut(Bytes) -> Index) {
        let place = Place { index: append(batch.bytes.clone()), published_ms: batch.published_ms };
        self.outbox.bookmarks.insert((batch.run, batch.first), place);
    }

    pub(crate) fn forget_records_before(&mut self, oldest: Index) {
        self.outbox.bookmarks.forget_before(oldest);
        self.inbound.copies.forget(oldest, |run| self.inbound.streams.contains_key(run));
    }
}
