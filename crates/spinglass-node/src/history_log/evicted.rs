//! The ranges of the records that a history has dropped. Without them, a reader would not learn
//! that it has missed a stream's last messages.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;

use super::record::{Index, Record, Source, Span};
use super::segment::Lane;
use crate::storage::records;

const FIRST_LINE: &[u8] = b"spinglass evicted 1\n";
/// Beyond this many spans, the older half is forgotten.
const SPANS_MAX: usize = 4096;

/// Spans of one stream are joined only if they have the same cause, since each lane drops its
/// records in order, but another may still hold some in between.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cause(u8);

impl Cause {
    pub(super) const POWER_FAILURE: Self = Self(0);
    /// The disk was too slow for a topic that waits for nobody.
    pub(super) const SKIPPED: Self = Self(1);

    pub(super) const fn of(lane: Lane) -> Self {
        match lane {
            Lane::Lossy => Self(2),
            Lane::Quiet => Self(3),
            Lane::Busy(_) => Self(4),
        }
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Evicted {
    spans: BTreeMap<(Source, Cause), Span>,
    /// The last record that no span covers.
    forgotten: Option<Index>,
    /// No dropped record has a higher index.
    last: Option<Index>,
    /// Counts the changes.
    revision: u64,
}

impl Evicted {
    pub(super) const fn last(&self) -> Option<Index> {
        self.last
    }

    pub(super) const fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) fn add(&mut self, source: Source, cause: Cause, span: &Span) {
        let known = self.spans.entry((source, cause));
        known.and_modify(|known| known.extend(span)).or_insert_with(|| span.clone());
        self.last = self.last.max(Some(span.last));
        self.revision += 1;
        if self.spans.len() > SPANS_MAX {
            let mut ends: Vec<Index> = self.spans.values().map(|span| span.last).collect();
            let (_, &mut median, _) = ends.select_nth_unstable(SPANS_MAX / 2);
            self.spans.retain(|_, span| span.last > median);
            self.forget(median);
        }
    }

    pub(super) fn forget(&mut self, index: Index) {
        self.forgotten = self.forgotten.max(Some(index));
        self.last = self.last.max(Some(index));
        self.revision += 1;
    }

    /// Drops all that is older than `index`.
    pub(super) fn expire(&mut self, index: Index) {
        self.spans.retain(|_, span| span.last >= index);
        self.forgotten.take_if(|forgotten| *forgotten < index);
        self.last.take_if(|last| *last < index);
    }

    /// The records that stand for dropped ones at these indices.
    pub(super) fn records(&self, indices: &Range<Index>) -> Vec<Record<'static>> {
        let mut records = Vec::new();
        if self.last.is_some_and(|last| last >= indices.start) {
            for ((source, _), span) in self.spans.iter().filter(|it| indices.contains(&it.1.last)) {
                records.push(Record::Evicted { source: *source, span: span.clone() });
            }
            records.extend(self.forgotten.filter(|it| indices.contains(it)).map(Record::Forgotten));
        }
        records
    }

    /// The content of the file that keeps this over a restart.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut file = FIRST_LINE.to_vec();
        for ((source, Cause(cause)), span) in &self.spans {
            let record = Record::Evicted { source: *source, span: span.clone() };
            records::push(&mut file, &[&[*cause], &record.encode()]);
        }
        if let Some(index) = self.forgotten {
            records::push(&mut file, &[&[0], &Record::Forgotten(index).encode()]);
        }
        records::finish_file(&mut file, FIRST_LINE.len());
        file
    }

    pub(super) fn parse(file: &Bytes) -> Self {
        let mut evicted = Self::default();
        for body in records::intact(file, 0).into_iter().filter(|body| !body.is_empty()) {
            match Record::parse(&file.slice(body.start + 1..body.end)) {
                Ok(Record::Evicted { source, span }) => {
                    evicted.add(source, Cause(file[body.start]), &span);
                }
                Ok(Record::Forgotten(index)) => evicted.forget(index),
                Ok(Record::Run { .. }) | Err(_) => (),
            }
        }
        Self { revision: 0, ..evicted }
    }
}
