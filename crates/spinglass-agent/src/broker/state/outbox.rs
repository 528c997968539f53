//! Batches of messages that wait for the node's send queue.

use std::collections::VecDeque;

use crate::broker::wire::{Envelope, Header, Stamp};

/// A batch is closed once it has this many bytes.
const BATCH_BYTES: usize = 16 << 10;

#[derive(Debug, Default)]
pub(crate) struct Outbox {
    batches: VecDeque<Vec<u8>>,
    sequence: u64,
    has_skipped: bool,
    /// Bytes that have been added, and taken, since the start.
    pub(crate) added: u64,
    pub(crate) taken: u64,
}

impl Outbox {
    /// Adds a message. Without one, the batch only shows receivers how many they should have.
    pub(super) fn push(&mut self, envelope: Option<&Envelope>, run: Stamp, stamp: Stamp) {
        if std::mem::take(&mut self.has_skipped)
            || self.batches.back().is_none_or(|batch| batch.len() >= BATCH_BYTES)
        {
            let header = Header { run, stamp, sequence: self.sequence }.to_bytes();
            self.added += header.len() as u64;
            self.batches.push_back(header);
        }
        if let (Some(envelope), Some(batch)) = (envelope, self.batches.back_mut()) {
            let before = batch.len();
            envelope.encode(batch);
            self.added += (batch.len() - before) as u64;
            self.sequence += 1;
        }
    }

    /// Counts messages that are not sent, so that receivers report them as a gap.
    pub(super) const fn skip(&mut self, count: u64) {
        (self.sequence, self.has_skipped) = (self.sequence + count, true);
    }

    pub(crate) fn pop(&mut self) -> Option<Vec<u8>> {
        self.batches.pop_front().inspect(|batch| self.taken += batch.len() as u64)
    }

    pub(crate) const fn bytes(&self) -> u64 {
        self.added - self.taken
    }
}
