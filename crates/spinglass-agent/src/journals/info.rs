//! A journal's condition as a response type. HTTP, SQL, the agent's socket and `--json` all use it.

use serde::{Deserialize, Serialize};
use spinglass::{CursorStatus, HolderStatus, JournalStatus};

/// The condition of a journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournalInfo {
    /// The first level of its topics.
    pub level: String,
    /// Whether a leader with a quorum has answered.
    pub available: bool,
    /// The number of further holders that may fail while it goes on.
    pub tolerated_failures: usize,
    /// The agents that store it.
    pub holders: Vec<HolderInfo>,
    /// Its extent and its limits; `None` if no leader has answered.
    #[serde(flatten)]
    pub extent: Option<Extent>,
    /// Its named readers.
    pub readers: Vec<CursorInfo>,
}

/// The content that a journal has, and may have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extent {
    /// The oldest offset that it holds.
    pub first_offset: u64,
    /// The offset that the next message gets.
    pub next_offset: u64,
    /// Its size at each holder.
    pub bytes: u64,
    /// The size beyond which its oldest messages go.
    pub bytes_max: u64,
    /// The age of its oldest part.
    pub seconds: u64,
    /// The age at which messages go.
    pub seconds_max: u64,
}

/// One agent that stores a journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HolderInfo {
    /// Its id.
    pub id: String,
    /// Its name, or else its id.
    pub name: String,
    /// `leader`, `follower`, `joining`, `copying`, `failing` or `unknown`.
    pub state: String,
    /// The bytes that it has not confirmed.
    pub lag_bytes: u64,
}

/// A named reader of a journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CursorInfo {
    /// Its name.
    pub name: String,
    /// Its topic or pattern.
    pub topics: String,
    /// The first offset that it has not acknowledged.
    pub next_offset: u64,
    /// The offsets from there to the journal's end.
    pub lag: u64,
    /// Whether it has made progress in the last minute, or waits for messages.
    pub reading: bool,
}

impl From<JournalStatus> for JournalInfo {
    fn from(status: JournalStatus) -> Self {
        let extent = Extent {
            first_offset: status.first_offset,
            next_offset: status.next_offset,
            bytes: status.bytes,
            bytes_max: status.limits.bytes,
            seconds: status.age.as_secs(),
            seconds_max: status.limits.age.as_secs(),
        };
        Self {
            available: status.is_available,
            tolerated_failures: status.tolerated_failures(),
            extent: (status.next_offset > 0).then_some(extent),
            level: status.level,
            holders: status.holders.into_iter().map(HolderInfo::from).collect(),
            readers: status.cursors.into_iter().map(CursorInfo::from).collect(),
        }
    }
}

impl From<HolderStatus> for HolderInfo {
    fn from(holder: HolderStatus) -> Self {
        let (id, state) = (holder.id().to_string(), holder.state.to_string());
        Self { id, name: holder.name, state, lag_bytes: holder.lag_bytes }
    }
}

impl From<CursorStatus> for CursorInfo {
    fn from(cursor: CursorStatus) -> Self {
        let CursorStatus { name, filter, next_offset, lag, is_reading, .. } = cursor;
        Self { name, topics: filter, next_offset, lag, reading: is_reading }
    }
}
