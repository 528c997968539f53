//! The log as one member holds it: its last entries, and how many of them are committed.
//!
//! Invariants: committed entries are never replaced; only they are dropped from the front.

use alloc::collections::VecDeque;

use crate::entry::{Entry, Slice};
use crate::ids::{Index, Reach};

/// The part of the replicated log that this member holds in memory, with its commit index.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Log {
    /// The term and index of the last compacted entry, which precedes `entries`.
    start: Reach,
    entries: VecDeque<Entry>,
    committed: Index,
}

/// The result of Raft's log-matching check of received entries against the local log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fit {
    /// The received entries cannot be appended, because the entry that precedes them is missing or
    /// different in the local log.
    Apart,
    /// The log and the slice agree up to index `keep`. The slice's entries from offset `new` on are
    /// missing from the log or conflict with it.
    Joined { keep: Index, new: usize },
    /// The received entries conflict with committed entries of the local log.
    Contradicts,
}

impl Log {
    /// Creates an empty log that continues after the committed entry `start`.
    pub(crate) fn starting(start: Reach) -> Self {
        Self { start, entries: VecDeque::new(), committed: start.index }
    }

    /// The index of the last compacted entry, just before the first one still held.
    pub(crate) const fn start(&self) -> Index {
        self.start.index
    }

    /// The last entry that is known to be committed.
    pub(crate) const fn committed(&self) -> Index {
        self.committed
    }

    /// The term and index of the log's last entry, or of the last compacted one if none is held.
    pub(crate) fn last(&self) -> Reach {
        let index = self.start.index.plus(self.entries.len() as u64);
        Reach { epoch: self.entries.back().map_or(self.start.epoch, |entry| entry.epoch), index }
    }

    /// How many committed entries this log holds.
    pub(crate) fn committed_held(&self) -> usize {
        self.committed.since(self.start.index)
    }

    /// How many entries are not committed.
    pub(crate) fn uncommitted(&self) -> usize {
        self.last().index.since(self.committed)
    }

    /// The entry at `index`, or `None` if it was compacted or lies beyond the log's end.
    pub(crate) fn get(&self, index: Index) -> Option<&Entry> {
        self.entries.get(index.since(self.start.index).checked_sub(1)?)
    }

    /// Whether the log has an entry with this term and index, which implies that all earlier
    /// entries match too.
    pub(crate) fn has(&self, entry: Reach) -> bool {
        self.reach(entry.index) == Some(entry)
    }

    fn reach(&self, index: Index) -> Option<Reach> {
        if index == self.start.index {
            return Some(self.start);
        }
        self.get(index).map(|entry| Reach { epoch: entry.epoch, index })
    }

    /// Up to `max` entries after `index`. `None` if they are not held any more, or not yet.
    pub(crate) fn slice(&self, index: Index, max: usize) -> Option<Slice> {
        let before = self.reach(index)?;
        let entries = self.entries.iter().skip(index.since(self.start.index));
        Some(Slice { before, entries: entries.take(max).cloned().collect() })
    }

    /// Checks whether received entries connect to this log, and finds the first one that is new or
    /// conflicts.
    pub(crate) fn fit(&self, slice: &Slice) -> Fit {
        // Entries that are not held any more are committed, hence the same in both.
        let known = self.start.index.since(slice.before.index);
        let Some(entries) = slice.entries.get(known..) else {
            return Fit::Joined { keep: slice.last().index, new: slice.entries.len() };
        };
        let before = match known.checked_sub(1).and_then(|last| slice.entries.get(last)) {
            Some(entry) => Reach { epoch: entry.epoch, index: self.start.index },
            None => slice.before,
        };
        if self.reach(before.index) != Some(before) {
            return if before.index <= self.committed { Fit::Contradicts } else { Fit::Apart };
        }
        let held = self.entries.iter().skip(before.index.since(self.start.index));
        let is_same = |(one, other): &(&Entry, &Entry)| one.epoch == other.epoch;
        let same = held.zip(entries).take_while(is_same).count();
        let keep = before.index.plus(same as u64);
        let is_new = same < entries.len();
        if is_new && keep < self.committed {
            return Fit::Contradicts;
        }
        Fit::Joined { keep, new: known + same }
    }

    /// Drops all entries after `keep`. Panics if any of them is committed.
    pub(crate) fn truncate(&mut self, keep: Index) {
        assert!(keep >= self.committed, "a committed entry would be dropped");
        self.entries.truncate(keep.since(self.start.index));
    }

    pub(crate) fn push(&mut self, entry: Entry) {
        self.entries.push_back(entry);
    }

    /// Advances the commit index to `index`, but not beyond the last entry. Returns whether it
    /// advanced.
    pub(crate) fn commit(&mut self, index: Index) -> bool {
        let committed = index.min(self.last().index);
        let is_news = committed > self.committed;
        self.committed = self.committed.max(committed);
        is_news
    }

    /// Lowers the commit index to `index`, for a forced recovery after most of the members that
    /// held the later entries were lost.
    pub(crate) fn uncommit(&mut self, index: Index) {
        self.committed = self.committed.min(index.max(self.start.index));
    }

    /// Drops the oldest entry, if it is committed.
    pub(crate) fn drop_first(&mut self) -> Option<Entry> {
        if self.start.index >= self.committed {
            return None;
        }
        let entry = self.entries.pop_front()?;
        self.start = Reach { epoch: entry.epoch, index: self.start.index.next() };
        Some(entry)
    }

    /// The entries that follow `after`, up to `until`.
    pub(crate) fn between(&self, after: Index, until: Index) -> impl Iterator<Item = &Entry> {
        let entries = self.entries.iter().skip(after.since(self.start.index));
        entries.take(until.since(after))
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use crate::entry::Kind;
    use crate::ids::{MemberIndex, Term};

    fn entry(term: u64) -> Entry {
        Entry { epoch: Term(term), kind: Kind::Run { seat: MemberIndex(0), until: 1 } }
    }

    fn slice(term: u64, index: u64, entries: &[u64]) -> Slice {
        let before = Reach { epoch: Term(term), index: Index(index) };
        Slice { before, entries: entries.iter().copied().map(entry).collect() }
    }

    fn log(terms: &[u64], committed: u64) -> Log {
        let mut log = Log::default();
        for term in terms {
            log.push(entry(*term));
        }
        log.commit(Index(committed));
        log
    }

    #[test]
    fn entries_can_be_appended_only_if_the_preceding_log_entry_matches() {
        let log = log(&[1, 1, 2, 2], 2);
        let joined = |keep, new| Fit::Joined { keep: Index(keep), new };
        assert_eq!(log.fit(&slice(2, 4, &[3])), joined(4, 0));
        assert_eq!(log.fit(&slice(1, 2, &[2, 2, 2])), joined(4, 2));
        assert_eq!(log.fit(&slice(1, 2, &[2])), joined(3, 1));
        assert_eq!(log.fit(&slice(1, 2, &[3])), joined(2, 0));
        assert_eq!(log.fit(&slice(2, 5, &[])), Fit::Apart);
        assert_eq!(log.fit(&slice(3, 4, &[3])), Fit::Apart);
        assert_eq!(log.fit(&slice(1, 1, &[2])), Fit::Contradicts);
        assert_eq!(log.fit(&slice(2, 1, &[])), Fit::Contradicts);
    }

    #[test]
    fn the_append_consistency_check_treats_compacted_log_entries_as_matching() {
        let mut log = log(&[1, 1, 2, 2], 3);
        assert_eq!((log.drop_first(), log.drop_first()), (Some(entry(1)), Some(entry(1))));
        let joined = |keep, new| Fit::Joined { keep: Index(keep), new };
        assert_eq!(log.fit(&slice(0, 0, &[1])), joined(1, 1));
        assert_eq!(log.fit(&slice(0, 0, &[1, 1, 2, 2, 5])), joined(4, 4));
        assert_eq!(log.fit(&slice(0, 0, &[1, 2, 2])), Fit::Contradicts);
        assert_eq!(log.slice(Index(1), 9), None);
        assert_eq!(log.slice(Index(2), 1), Some(slice(1, 2, &[2])));
        assert_eq!(log.slice(Index(4), 1), Some(slice(2, 4, &[])));
    }

    #[test]
    fn only_committed_entries_are_compacted() {
        let mut log = log(&[1, 2], 1);
        assert!(log.drop_first().is_some());
        assert_eq!(log.drop_first(), None);
        assert!(log.between(Index(1), Index(2)).eq([&entry(2)]));
        assert!(log.commit(Index(9)) && !log.commit(Index(9)));
        assert_eq!((log.committed(), log.uncommitted(), log.committed_held()), (Index(2), 0, 1));
    }
}
