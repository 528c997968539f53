//! The readers that are behind. Each says about once a second how far it has come.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::MemberId;

use super::nanos;
use super::record::Index;
use super::summary::{Summary, Wants};

/// Further readers are served, but hold nothing back and are not shown.
const LEASES_MAX: usize = 16_384;
/// A reader that has just fallen behind has this long to show progress before a publisher closes.
const GRACE: Duration = Duration::from_secs(5);

/// Whether a publisher waits for a reader that is behind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReaderState {
    /// Its program takes messages, so the publisher waits for it once the history is full.
    Reading,
    /// Its program has taken nothing since it fell behind, or for a minute.
    Paused,
    /// It has asked for gaps instead, or may hold nobody back.
    Unleased,
    /// These messages wait in its queue at this member, and need no history.
    Queued,
}

impl fmt::Display for ReaderState {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Reading => "reading",
            Self::Paused => "paused",
            Self::Unleased => "unleased",
            Self::Queued => "queued",
        })
    }
}

/// A reader's claim to the records that it has not read yet.
pub struct Lease {
    /// Its topic or patterns, for people.
    pub topics: String,
    pub wants: Arc<Wants>,
    /// It has read all records below this index.
    pub cursor: Index,
    pub state: ReaderState,
    /// The lease ends after this time without a renewal.
    pub ttl: Duration,
}

impl fmt::Debug for Lease {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { topics, cursor, state, .. } = self;
        write!(formatter, "Lease({topics:?} at {cursor}, {state})")
    }
}

/// A member, and the random number of one of its subscriptions' catch-ups.
pub type ReaderId = (MemberId, u64);

#[derive(Debug)]
struct Entry {
    lease: Lease,
    began: Index,
    renewed: Index,
}

#[derive(Debug, Default)]
pub(super) struct Leases(BTreeMap<ReaderId, Entry>);

impl Leases {
    pub(super) fn renew(&mut self, reader: ReaderId, lease: Lease, now: Index) {
        let began = self.0.get(&reader).map(|entry| entry.began);
        if began.is_some() || self.0.len() < LEASES_MAX {
            self.0.insert(reader, Entry { lease, began: began.unwrap_or(now), renewed: now });
        }
    }

    pub(super) fn release(&mut self, reader: &ReaderId) {
        self.0.remove(reader);
    }

    pub(super) fn expire(&mut self, now: Index) {
        self.0.retain(|_, entry| now.saturating_sub(entry.renewed) < nanos(entry.lease.ttl));
    }

    /// Prolongs all leases after a time in which this member could not hear their renewals.
    pub(super) fn restart(&mut self, now: Index) {
        for entry in self.0.values_mut() {
            entry.renewed = now;
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (MemberId, &Lease)> {
        self.0.iter().map(|((member, _), entry)| (*member, &entry.lease))
    }

    /// The slowest reader that makes progress and needs a segment, with its cursor.
    pub(super) fn slowest_in(&self, summary: &Summary) -> Option<(Index, MemberId)> {
        let reading = self.iter().filter(|(_, lease)| lease.state == ReaderState::Reading);
        let needing = reading.filter(|(_, lease)| summary.may_have(lease.cursor, &*lease.wants));
        needing.map(|(member, lease)| (lease.cursor, member)).min()
    }

    /// Whether a closing publisher should stay for any reader.
    pub(super) fn any_progresses(&self, now: Index) -> bool {
        self.0.values().any(|entry| match entry.lease.state {
            ReaderState::Reading => true,
            ReaderState::Paused => now.saturating_sub(entry.began) < nanos(GRACE),
            ReaderState::Unleased | ReaderState::Queued => false,
        })
    }
}
