//! A journal's condition, as its leader reports it.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::MemberId;

use crate::entry::Id;
use crate::limits::{JournalLimits, majority};

/// The condition of a journal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct JournalStatus {
    /// The first level of its topics.
    pub level: String,
    /// Whether a leader with a quorum has answered. If none has at all, only the holders are known.
    pub is_available: bool,
    /// The agents that store it.
    pub holders: Vec<HolderStatus>,
    /// The oldest offset that it holds.
    pub first_offset: u64,
    /// The offset that the next message gets.
    pub next_offset: u64,
    /// Its size at each holder.
    pub bytes: u64,
    /// The age of its oldest part.
    pub age: Duration,
    /// How much it keeps.
    pub limits: JournalLimits,
    /// Its named readers.
    pub cursors: Vec<CursorStatus>,
}

impl JournalStatus {
    /// The number of further holders that may fail while the journal goes on.
    #[must_use]
    pub fn tolerated_failures(&self) -> usize {
        let is_sound =
            |it: &&HolderStatus| matches!(it.state, HolderState::Leader | HolderState::Follower);
        let voters = self.holders.iter().filter(|it| it.state != HolderState::Joining).count();
        self.holders.iter().filter(is_sound).count().saturating_sub(majority(voters))
    }
}

/// One agent that stores a journal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HolderStatus {
    pub(crate) id: Id,
    /// Its name, or else its id.
    pub name: String,
    /// Its role or its trouble.
    pub state: HolderState,
    /// The bytes that it has not confirmed.
    pub lag_bytes: u64,
}

impl HolderStatus {
    /// The agent's id.
    #[must_use]
    pub const fn id(&self) -> MemberId {
        MemberId(self.id)
    }
}

/// The role of a holder, or its trouble.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum HolderState {
    /// It orders the messages, and serves the readers.
    Leader,
    /// It stores what the leader sends.
    Follower,
    /// It copies the journal, and becomes a holder after that.
    Joining,
    /// It copies what it has missed or lost.
    Copying,
    /// It does not answer the leader, or cannot write.
    Failing,
    /// No leader has answered.
    Unknown,
}

impl fmt::Display for HolderState {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Leader => "leader",
            Self::Follower => "follower",
            Self::Joining => "joining",
            Self::Copying => "copying",
            Self::Failing => "failing",
            Self::Unknown => "unknown",
        })
    }
}

/// A named reader of a journal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CursorStatus {
    /// Its name.
    pub name: String,
    /// Its topic or pattern.
    pub filter: String,
    /// The first offset that it has not acknowledged.
    pub next_offset: u64,
    /// The offsets from there to the journal's end, also those that its filter leaves out.
    pub lag: u64,
    /// Whether it has read in the last minute.
    pub is_reading: bool,
}
