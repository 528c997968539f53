//! Reduces consecutive batches of a stream to the messages that a receiver wants.
//!
//! The excerpts leave no sequence number out, so a receiver's position still shows what it lacks.

use std::cell::OnceCell;

use bytes::Bytes;

use super::cache::Batch;
use crate::protocol::batch::{BatchWriter, Content, Numbered};
use crate::protocol::levels::Levels;
use crate::protocol::wire::{Cause, Positions, Stamp};

/// A batch that is parsed once, and only if some receiver wants less than all of it.
pub(super) struct Source<'a> {
    batch: &'a Batch,
    content: OnceCell<Option<Content>>,
}

impl<'a> Source<'a> {
    pub(super) const fn new(batch: &'a Batch) -> Self {
        Self { batch, content: OnceCell::new() }
    }

    fn content(&self) -> Option<&Content> {
        self.content.get_or_init(|| Content::parse(&self.batch.bytes)).as_ref()
    }
}

/// An encoded batch, whole or not.
#[derive(Debug)]
pub(super) struct Excerpt {
    pub(super) first: u64,
    pub(super) published_ms: i64,
    pub(super) bytes: Bytes,
}

/// Batches without a wanted message, which no excerpt covers yet.
#[derive(Debug)]
struct Skipped {
    run: Stamp,
    first: u64,
    end: u64,
    /// The stamp and the times of the last of them.
    stamp: Stamp,
    published_ms: i64,
    sealed_ms: Option<i64>,
    /// The last message of each other stream that precedes them, and so all that follows.
    after: Positions,
}

#[derive(Debug)]
pub(super) struct Excerpter {
    levels: Levels,
    skipped: Option<Skipped>,
}

impl Excerpter {
    pub(super) const fn new(levels: Levels) -> Self {
        Self { levels, skipped: None }
    }

    pub(super) const fn levels(&self) -> &Levels {
        &self.levels
    }

    /// Every agent gets all wills, since it must know which are still to be published.
    fn wants(&self, Numbered { envelope, .. }: &Numbered) -> bool {
        envelope.version.cause != Cause::Publish || self.levels.has_topic(&envelope.message.topic)
    }

    /// Takes the next batch, which must be complete for the levels, and emits what is due.
    pub(super) fn push(&mut self, source: &Source<'_>, mut emit: impl FnMut(Excerpt)) {
        let batch = source.batch;
        let content = if self.levels == Levels::All { None } else { source.content() };
        let has_unwanted =
            |it: &&Content| it.messages.is_empty() || !it.messages.iter().all(|it| self.wants(it));
        let partial = content.filter(has_unwanted);
        // An excerpt waits for its predecessors as a whole, and they may wait for skipped messages.
        let may_join = partial.is_some_and(|it| it.trailer.iter().all(|it| it.after.is_empty()));
        if (!may_join || self.skipped.as_ref().is_some_and(|it| it.end < batch.first))
            && let Some(excerpt) = self.flush()
        {
            emit(excerpt);
        }
        let Some(content) = partial else {
            let Batch { first, published_ms, .. } = *batch;
            return emit(Excerpt { first, published_ms, bytes: batch.bytes.clone() });
        };
        let (first, mut after) =
            self.skipped.take().map_or((batch.first, Positions::new()), |it| (it.first, it.after));
        for (run, sequence) in content.trailer.iter().flat_map(|it| &it.after) {
            let last = after.entry(*run).or_default();
            *last = (*last).max(*sequence);
        }
        let skipped = Skipped {
            run: batch.run.1,
            first,
            end: batch.end,
            stamp: batch.stamp,
            published_ms: batch.published_ms,
            sealed_ms: content.trailer.as_ref().and_then(|it| it.sealed_ms),
            after,
        };
        if !content.messages.iter().any(|it| self.wants(it)) {
            self.skipped = Some(skipped);
            return;
        }
        let mut writer = BatchWriter::new(skipped.run, first);
        writer.trailer.served = batch.served.clone().unwrap_or_default();
        for message in content.messages.iter().filter(|it| self.wants(it)) {
            writer.skip_to(message.sequence);
            writer.push(&message.envelope, message.author);
        }
        emit(self.finish(writer, skipped));
    }

    /// Returns an excerpt without messages for the batches that were skipped since the last one.
    pub(super) fn flush(&mut self) -> Option<Excerpt> {
        let skipped = self.skipped.take()?;
        Some(self.finish(BatchWriter::new(skipped.run, skipped.first), skipped))
    }

    fn finish(&self, mut writer: BatchWriter, skipped: Skipped) -> Excerpt {
        let first = writer.first();
        writer.skip_to(skipped.end);
        writer.trailer.after = skipped.after.into_iter().collect();
        writer.trailer.sealed_ms = skipped.sealed_ms;
        writer.trailer.levels = Some(self.levels.clone());
        let (bytes, _) = writer.finish(skipped.stamp);
        Excerpt { first, published_ms: skipped.published_ms, bytes }
    }
}
