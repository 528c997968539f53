//! The file `state.items`, a log of the records that an agent has signed.
//!
//! Each entry is the publisher's id, the topic and the record. A restart merges the records as they
//! are, so other replicas notice no change.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_node::storage::{Disk, SavedFile, SavedLog, Snapshot};

use super::record::Record;
use super::replica::{Limits, SourceId};

const FIRST_LINE: &[u8] = b"spinglass items 1\n";

/// The saved records of one publisher on one topic.
pub(super) struct SavedSource {
    pub(super) id: SourceId,
    pub(super) records: Vec<Arc<Record>>,
}

pub(super) fn encode(id: &SourceId, record: &Record) -> Bytes {
    let (topic, publisher) = id;
    let mut bytes = publisher.0.to_vec();
    bytes.put_text(topic);
    bytes.put(record.bytes());
    bytes.into()
}

fn decode(bytes: &[u8], limits: &Limits) -> Result<(SourceId, Record), Malformed> {
    let mut reader = Reader::new(bytes);
    let publisher = MemberId(reader.array()?);
    let topic = reader.text(u8::MAX.into())?.into();
    Ok(((topic, publisher), Record::parse(reader.rest(), limits)?))
}

/// Opens the log. The sources whose items expire last come first, in case not all fit. It blocks.
pub(super) fn open(
    disk: Disk,
    path: PathBuf,
    limits: &Limits,
    snapshot: Snapshot,
) -> (SavedLog, Vec<SavedSource>) {
    let file = SavedFile { path, alarm: "items_file", risk: "a restart may forget items" };
    let (log, entries) = SavedLog::open(disk, file, FIRST_LINE, snapshot);
    let mut by_source = BTreeMap::<SourceId, Vec<Arc<Record>>>::new();
    for (id, record) in entries.iter().filter_map(|entry| decode(entry, limits).ok()) {
        by_source.entry(id).or_default().push(Arc::new(record));
    }
    let mut sources: Vec<SavedSource> =
        by_source.into_iter().map(|(id, records)| SavedSource { id, records }).collect();
    sources.sort_by_cached_key(|source| {
        std::cmp::Reverse(source.records.iter().map(|record| record.header.expires_ms).max())
    });
    (log, sources)
}
