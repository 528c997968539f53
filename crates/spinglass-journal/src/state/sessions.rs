//! The receipts that publishers have not collected yet.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::entry::{Id, Mark, Offset};
use crate::log::Lsn;

/// Beyond these numbers, a checkpoint drops the sessions that were used longest ago.
const SESSIONS_MAX: usize = 16_384;
const RUNS_MAX: usize = 1 << 17;

/// The receipts for consecutive messages of one publisher, which have consecutive offsets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Run {
    /// The frame that must be committed first.
    pub(crate) frame: Lsn,
    pub(crate) sequence: u64,
    pub(crate) count: u64,
    pub(crate) offset: Offset,
    pub(crate) is_repeat: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Session {
    used_ms: u64,
    runs: VecDeque<Run>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Sessions(BTreeMap<(Id, [u8; 8]), Session>);

impl Sessions {
    pub(super) fn push(&mut self, sender: Id, mark: &Mark, run: Run, now_ms: u64) {
        let session = self.0.entry((sender, mark.session)).or_default();
        session.used_ms = now_ms;
        if let Some(last) = session.runs.back_mut()
            && (last.frame, last.is_repeat) == (run.frame, run.is_repeat)
            && last.sequence.checked_add(last.count) == Some(run.sequence)
            && last.offset.checked_add(last.count) == Some(run.offset)
        {
            last.count += 1;
        } else {
            session.runs.push_back(run);
        }
    }

    /// The receipts of the frames in a range. The publisher has all earlier ones.
    pub(crate) fn collect(
        &mut self,
        sender: Id,
        session: [u8; 8],
        frames: std::ops::Range<Lsn>,
    ) -> Vec<Run> {
        let Some(Session { runs, .. }) = self.0.get_mut(&(sender, session)) else {
            return Vec::new();
        };
        runs.drain(..runs.partition_point(|run| run.frame < frames.start));
        runs.iter().take_while(|run| run.frame < frames.end).copied().collect()
    }

    pub(super) fn trim(&mut self, oldest_ms: u64) {
        let mut sessions: Vec<_> = std::mem::take(&mut self.0).into_iter().collect();
        sessions.sort_by_key(|(_, session)| std::cmp::Reverse(session.used_ms));
        let mut runs = 0;
        for (key, session) in sessions.into_iter().take(SESSIONS_MAX) {
            runs += session.runs.len();
            if session.used_ms < oldest_ms || runs > RUNS_MAX && !self.0.is_empty() {
                break;
            }
            self.0.insert(key, session);
        }
    }
}
