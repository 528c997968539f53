//! Which of this member's messages a queue group has got.
//!
//! A member that learns of a group late, as after an outage, owes it the messages since its
//! beginning. They are in the history, followed by those that went to the group directly. Messages
//! near that boundary carry their job's id in a header, which distinguishes the two.

use serde::{Deserialize, Serialize};
use spinglass_core::HEADERS_BYTES_MAX;
use spinglass_node::history_log::record::Index;

use super::Jobs;
use crate::Row;
use crate::rpc::directory::Entry;

/// The room for a job's id, and for the number that orders topics.
const HEADER_ROOM: usize = 32;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) enum Coverage {
    /// It has got none since this time.
    None {
        since_ms: u64,
    },
    /// It gets the new ones, and may lack earlier ones.
    Partial(Backfill),
    Whole,
}

impl Default for Coverage {
    fn default() -> Self {
        Self::None { since_ms: 0 }
    }
}

/// The part of the history that a group may lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) struct Backfill {
    /// It has got the messages before this time.
    pub(in crate::rpc) floor_ms: u64,
    /// It gets this process's jobs from this id on directly.
    pub(in crate::rpc) first_id: u64,
    /// The messages that end before this index are copied. It is saved right after their jobs.
    pub(in crate::rpc) copied_until: Index,
    pub(in crate::rpc) end: End,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) enum End {
    /// Messages that it lacks may be unsent, so new ones carry their ids.
    Open,
    /// It lacks only messages of earlier processes.
    ProcessStart,
    At(Index),
}

pub(in crate::rpc) fn has_room_for_id(headers: &Row) -> bool {
    headers.encoded_bytes() + HEADER_ROOM <= HEADERS_BYTES_MAX
}

impl Jobs {
    /// The backfill of a group that becomes known now.
    pub(super) const fn new_backfill(&self, is_starting: bool) -> Backfill {
        // While a member starts, all its messages wait for their groups.
        let has_all = is_starting || self.routed_id < self.startup_id;
        let end = if has_all { End::ProcessStart } else { End::Open };
        Backfill { floor_ms: 0, first_id: self.routed_id + 1, copied_until: 0, end }
    }

    /// Whether a group's messages must carry their ids.
    pub(in crate::rpc) fn needs_ids(&self, entry: Entry) -> bool {
        let coverage = self.groups.get(entry).map(|group| group.coverage());
        matches!(coverage, Some(Coverage::Partial(Backfill { end: End::Open, .. })))
    }

    /// Notes that a message has got all its groups. Those of earlier processes have other ids.
    pub(in crate::rpc) fn note_routed(&mut self, id: u64) {
        if id <= self.last_id {
            self.routed_id = self.routed_id.max(id);
        }
    }

    /// Notes that a message waits for the end of this member's start.
    pub(in crate::rpc) const fn note_early(&mut self, id: u64) {
        self.startup_id = id;
    }
}
