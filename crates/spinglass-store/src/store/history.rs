//! The latest changes of keys, from which watches read.

use std::collections::VecDeque;
use std::sync::Arc;

use super::state::{ENTRY_BYTES, Entry};
use crate::ordered::Position;

/// The minimum amount of change history kept for watches: this many revisions, unless their keys
/// and values exceed the byte limit.
const REVISIONS_KEPT: usize = 10_000;
const BYTES_KEPT: usize = 16 << 20;

/// Keys with their new entries; `None` for a deletion.
pub(super) type KeyEvents = Vec<(String, Option<Entry>)>;

/// The changes to keys under a prefix, grouped by revision, as returned to a watch.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Batch {
    pub(super) revisions: Vec<(Position, KeyEvents)>,
    /// The revision up to which the batch contains every matching change.
    pub(super) until: Position,
}

#[derive(Debug, Clone, Default)]
pub(super) struct ChangeLog {
    /// The compaction point: the history holds every change after this revision.
    pub(super) floor: Position,
    pub(super) revisions: VecDeque<(Position, Arc<KeyEvents>)>,
    bytes: usize,
}

impl ChangeLog {
    pub(super) fn starting(floor: Position) -> Self {
        Self { floor, ..Self::default() }
    }

    /// The revision of the last change.
    pub(super) fn last(&self) -> Position {
        self.revisions.back().map_or(self.floor, |(revision, _)| *revision)
    }

    pub(super) fn push(&mut self, revision: Position, events: KeyEvents) {
        self.bytes += size(&events);
        self.revisions.push_back((revision, Arc::new(events)));
        while let Some((oldest, events)) = self.revisions.front()
            && (self.revisions.len() > REVISIONS_KEPT || self.bytes - size(events) >= BYTES_KEPT)
        {
            (self.floor, self.bytes) = (*oldest, self.bytes - size(events));
            self.revisions.pop_front();
        }
    }

    /// Returns the changes under `prefix` after a revision, in whole revisions, up to about
    /// `bytes`. `None` if some have been compacted.
    pub(super) fn after(&self, after: Position, prefix: &str, mut bytes: usize) -> Option<Batch> {
        if after < self.floor {
            return None;
        }
        let mut batch = Batch { revisions: Vec::new(), until: after };
        let first = self.revisions.partition_point(|(revision, _)| *revision <= after);
        for (revision, events) in self.revisions.range(first..) {
            let events = events.iter().filter(|(key, _)| key.starts_with(prefix));
            let events: KeyEvents = events.cloned().collect();
            (batch.until, bytes) = (*revision, bytes.saturating_sub(size(&events)));
            if !events.is_empty() {
                batch.revisions.push((*revision, events));
            }
            if bytes == 0 {
                break;
            }
        }
        Some(batch)
    }
}

fn size(events: &KeyEvents) -> usize {
    let size = |(key, entry): &(String, Option<Entry>)| {
        ENTRY_BYTES + key.len() + entry.as_ref().map_or(0, |entry| entry.value.len())
    };
    events.iter().map(size).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watch_history_is_bounded_and_rejects_compacted_revisions() {
        let mut history = ChangeLog::default();
        let count = REVISIONS_KEPT as u64 + 5;
        for at in 1..=count {
            history.push(Position(at), vec![(format!("k{at}"), None)]);
        }
        assert_eq!(history.after(Position(4), "", usize::MAX), None);
        let batch = history.after(Position(5), "k999", usize::MAX).unwrap();
        assert_eq!((batch.revisions.len(), batch.until), (11, Position(count)));
        let value = vec![0; 1 << 20].into();
        let large = Entry { value, revision: Position(0), lasts: None };
        for at in count + 1..count + 40 {
            history.push(Position(at), vec![("large".into(), Some(large.clone()))]);
        }
        assert_eq!(history.revisions.len(), 16);
        assert_eq!(history.after(history.floor, "", 1).unwrap().revisions.len(), 1);
    }
}
