//! The ids of recent messages, by which a repeat is recognized.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

use crate::entry::Offset;
use crate::limits::{ID_AGE_MS, IDS_MAX};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KnownId {
    pub(crate) hash: [u8; 16],
    pub(crate) offset: Offset,
    pub(crate) unix_ms: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Ids {
    offsets: BTreeMap<[u8; 16], Offset>,
    /// The oldest first.
    order: VecDeque<KnownId>,
}

impl Ids {
    pub(crate) fn offset_of(&self, hash: &[u8; 16]) -> Option<Offset> {
        self.offsets.get(hash).copied()
    }

    pub(super) fn push(&mut self, id: KnownId) {
        self.offsets.insert(id.hash, id.offset);
        self.order.push_back(id);
        self.expire(id.unix_ms);
    }

    /// Adds ids from before all known ones. Returns whether there is room for still older ones.
    pub(crate) fn extend_back(&mut self, older: &[KnownId], now_ms: u64) -> bool {
        for id in older.iter().rev() {
            if self.order.len() >= IDS_MAX || id.unix_ms.saturating_add(ID_AGE_MS) < now_ms {
                return false;
            }
            self.offsets.entry(id.hash).or_insert(id.offset);
            self.order.push_front(*id);
        }
        true
    }

    pub(super) fn expire(&mut self, now_ms: u64) {
        while let Some(oldest) = self.order.front().copied() {
            if self.order.len() <= IDS_MAX && oldest.unix_ms.saturating_add(ID_AGE_MS) >= now_ms {
                break;
            }
            self.order.pop_front();
            if self.offset_of(&oldest.hash) == Some(oldest.offset) {
                self.offsets.remove(&oldest.hash);
            }
        }
    }
}
