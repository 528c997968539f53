//! Decides which segments a journal keeps.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_node::env::Instant;

use crate::entry::Offset;
use crate::limits::{JournalLimits, millis};
use crate::state::Cursor;

/// A journal has about this many segments, and so exceeds or misses its limits by one part.
const SEGMENTS: u64 = 8;
const SEGMENT_BYTES_MIN: u64 = 64 << 10;
const SEGMENT_BYTES_MAX: u64 = 16 << 20;
/// A segment has this many times the size of its checkpoint, so that those cost little.
const BYTES_PER_CHECKPOINT_BYTE: u64 = 4;
/// A reader holds publishers back for this time after it has made progress.
const PROGRESS_FOR: Duration = Duration::from_secs(60);
/// The readers find a new leader within this time.
const TAKEOVER_GRACE: Duration = Duration::from_secs(10);

pub(super) fn segment_bytes(limits: JournalLimits, checkpoint_bytes: u64) -> u64 {
    let part = (limits.bytes / SEGMENTS).clamp(SEGMENT_BYTES_MIN, SEGMENT_BYTES_MAX);
    part.max(checkpoint_bytes * BYTES_PER_CHECKPOINT_BYTE)
}

pub(super) fn segment_age_ms(limits: JournalLimits) -> u64 {
    millis(limits.age) / SEGMENTS
}

/// When each named reader has last made progress.
#[derive(Debug)]
pub(super) struct Readers {
    began: Instant,
    progressed: BTreeMap<String, Instant>,
}

impl Readers {
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), progressed: BTreeMap::new() }
    }

    pub(super) fn note_progress(&mut self, name: &str) {
        self.progressed.insert(name.into(), Instant::now());
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.progressed.remove(name);
    }

    pub(super) fn is_reading(&self, name: &str) -> bool {
        self.progressed.get(name).is_some_and(|at| at.elapsed() < PROGRESS_FOR)
    }

    /// A reader that makes progress, and has not acknowledged all offsets below `until`.
    pub(super) fn needing<'a>(
        &self,
        cursors: &'a BTreeMap<String, Cursor>,
        until: Offset,
    ) -> Option<&'a str> {
        let may_be_reading = |name: &str| {
            name.starts_with(crate::limits::QUEUE_READER)
                || self.is_reading(name)
                || self.began.elapsed() < TAKEOVER_GRACE
        };
        let mut behind = cursors.iter().filter(|(_, cursor)| cursor.next < until);
        behind.find(|(name, _)| may_be_reading(name)).map(|(name, _)| name.as_str())
    }
}
