//! Records that wait to be sent.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::items::message::LIST_MAX;
use crate::items::record::{Record, Version};

/// The size in bytes at which no more item records are added to an outgoing batch.
const BATCH_BYTES: usize = 16 << 10;

/// A send queue of item records, ordered by version.
#[derive(Debug, Default)]
pub(super) struct Queue {
    records: BTreeMap<Version, Arc<Record>>,
    /// The version of the last record sent. Sending resumes from there, so that new requests cannot
    /// starve the end of the queue.
    cursor: Version,
}

impl Queue {
    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    pub(super) fn push(&mut self, record: &Arc<Record>) {
        if self.is_empty() {
            self.cursor = 0;
        }
        self.records.insert(record.header.version, Arc::clone(record));
    }

    /// Dequeues the records that `new` makes obsolete: the `old` version of its key or, for a
    /// checkpoint, all that it compacts away.
    pub(super) fn supersede(&mut self, old: Option<&Arc<Record>>, new: &Record) {
        if let Some(old) = old {
            self.records.remove(&old.header.version);
        } else if new.is_checkpoint() {
            self.records.retain(|_, record| !new.drops(record));
        }
    }

    pub(super) fn pop_batch(&mut self) -> Vec<Arc<Record>> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while bytes < BATCH_BYTES && batch.len() < LIST_MAX {
            let next = self.records.range(self.cursor..).chain(&self.records).next();
            let Some((version, record)) = next else { break };
            (self.cursor, bytes) = (*version, bytes + record.bytes().len());
            batch.extend(self.records.remove(&self.cursor));
        }
        batch
    }
}
