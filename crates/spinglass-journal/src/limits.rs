//! The bounds of journals.

use std::time::Duration;

use serde::{Deserialize, Serialize};

pub(crate) const JOURNALS_MAX: usize = 1024;
pub(crate) const HOLDERS: usize = 3;
pub(crate) const CURSORS_MAX: usize = 1024;
/// The longest level, reader's name or message id.
pub(crate) const NAME_BYTES_MAX: usize = 250;
/// A message's id is remembered for this time, unless this many later ones displace it.
pub(crate) const ID_AGE_MS: u64 = 24 * 60 * 60 * 1000;
pub(crate) const IDS_MAX: usize = 1_000_000;
/// The receipts that one member may await from one journal.
pub(crate) const RECEIPTS_MAX: usize = 1 << 16;
/// A leader answers a call for receipts, or for a page, after this time even if it has none.
pub(crate) const RECEIPTS_HOLD: Duration = Duration::from_millis(500);
pub(crate) const READ_HOLD: Duration = Duration::from_secs(2);
/// The size of the largest page that a reader can ask for.
pub(crate) const PAGE_BYTES: usize = 1 << 20;
pub(crate) const BYTES_MIN: u64 = 1 << 20;
pub(crate) const AGE_MIN: Duration = Duration::from_secs(10);

/// How much a journal keeps. Its oldest messages go first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct JournalLimits {
    /// The size at each holder.
    pub bytes: u64,
    /// The time from a message's entry into the journal.
    pub age: Duration,
}

impl Default for JournalLimits {
    fn default() -> Self {
        Self { bytes: 4 << 30, age: Duration::from_secs(7 * 24 * 60 * 60) }
    }
}

pub(crate) const fn majority(holders: usize) -> usize {
    holders / 2 + 1
}

/// The fewest holders that share one with every majority.
pub(crate) const fn election_quorum(holders: usize) -> usize {
    (holders + 1).saturating_sub(majority(holders))
}

pub(crate) fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// The start of the names of the readers that dispatch durable queue groups. A journal never drops
/// a message that one of them needs.
#[doc(hidden)]
pub const QUEUE_READER: &str = "&queue/";
