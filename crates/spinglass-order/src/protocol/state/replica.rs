//! A member's copy of the log, with the membership at three places in it.
//!
//! Invariants, as log indexes: start of the log ≤ `delivered` ≤ `ready` ≤ `latest` = its end, and
//! `delivered` ≤ committed.

use crate::entry::Entry;
use crate::ids::Index;
use crate::log::Log;
use crate::roster::Roster;

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(crate) struct Replica {
    log: Log,
    latest: Roster,
    ready: Roster,
    delivered: Roster,
}

impl Replica {
    /// An empty log that begins after the entry of `roster`.
    pub(crate) fn starting(roster: Roster) -> Self {
        let log = Log::starting(roster.at);
        Self { log, latest: roster.clone(), ready: roster.clone(), delivered: roster }
    }

    pub(crate) const fn log(&self) -> &Log {
        &self.log
    }

    /// The membership and stream positions after the last entry, which may be uncommitted.
    pub(crate) const fn latest(&self) -> &Roster {
        &self.latest
    }

    /// The same after the last entry up to which all packets have arrived.
    pub(crate) const fn ready(&self) -> &Roster {
        &self.ready
    }

    /// The same after the last entry that was delivered to the application.
    pub(crate) const fn delivered(&self) -> &Roster {
        &self.delivered
    }

    pub(crate) const fn committed(&self) -> Index {
        self.log.committed()
    }

    /// Whether the entry of the latest view is committed.
    pub(crate) fn is_view_committed(&self) -> bool {
        self.latest.since <= self.log.committed()
    }

    pub(crate) fn push(&mut self, entry: Entry) {
        self.latest.apply(&entry);
        self.log.push(entry);
    }

    /// Drops the entries after `keep`.
    pub(crate) fn truncate(&mut self, keep: Index) {
        if keep >= self.latest.at.index {
            return;
        }
        self.log.truncate(keep);
        self.latest = self.roster_at(keep);
        if self.ready.at.index > keep {
            self.ready = self.latest.clone();
        }
    }

    /// The membership after the entry `index`, or the delivered one if that is later.
    pub(crate) fn roster_at(&self, index: Index) -> Roster {
        let mut roster = self.delivered.clone();
        for entry in self.log.between(roster.at.index, index) {
            roster.apply(entry);
        }
        roster
    }

    /// Returns whether the commit index has advanced.
    pub(crate) fn commit(&mut self, index: Index) -> bool {
        self.log.commit(index)
    }

    pub(crate) fn uncommit(&mut self, index: Index) {
        self.log.uncommit(index);
    }

    /// The first entry whose packets are not known to be here.
    pub(crate) fn first_unready(&self) -> Option<&Entry> {
        self.log.get(self.ready.at.index.next())
    }

    /// Notes that the packets of that entry are here.
    pub(crate) fn advance_ready(&mut self) {
        if let Some(entry) = self.log.get(self.ready.at.index.next()) {
            self.ready.apply(entry);
        }
    }

    /// The next entry for the application, if it is committed and its packets are here.
    pub(crate) fn next_deliverable(&self) -> Option<&Entry> {
        let next = self.delivered.at.index.next();
        self.log.get(next).filter(|_| next <= self.log.committed().min(self.ready.at.index))
    }

    /// Counts all entries up to the committed one `index` as delivered. Returns whether that
    /// passes over any that were not ready, as a snapshot does.
    pub(crate) fn deliver_through(&mut self, index: Index) -> bool {
        for entry in self.log.between(self.delivered.at.index, index) {
            self.delivered.apply(entry);
        }
        let is_ahead = self.ready.at.index < index;
        if is_ahead {
            self.ready = self.delivered.clone();
        }
        is_ahead
    }

    /// Drops the oldest committed entries until `entries_max` are left. Returns whether any of them
    /// was not delivered.
    pub(crate) fn compact(&mut self, entries_max: usize) -> bool {
        let mut is_overrun = false;
        while self.log.committed_held() > entries_max
            && let Some(entry) = self.log.drop_first()
        {
            for roster in [&mut self.delivered, &mut self.ready] {
                if roster.at.index < self.log.start() {
                    roster.apply(&entry);
                    is_overrun = true;
                }
            }
        }
        is_overrun
    }

    /// The number of committed entries that are held, and not delivered yet.
    pub(crate) fn undelivered(&self) -> usize {
        self.log.committed().since(self.delivered.at.index)
    }

    pub(crate) fn check_invariants(&self) {
        let [delivered, ready, latest] =
            [&self.delivered, &self.ready, &self.latest].map(|roster| roster.at.index);
        assert!(delivered <= ready, "an entry was delivered without its packets");
        assert!(ready <= latest, "packets are ready of an entry that is not there");
        assert!(delivered <= self.committed(), "an entry was delivered before it was committed");
        assert!(self.log.start() <= delivered, "an entry was dropped before it was delivered");
        assert_eq!(latest, self.log.last().index, "the roster is not that of the log");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::Kind;
    use crate::ids::{MemberIndex, Term};

    fn replica_of(entries: u64, ready: u64) -> Replica {
        let mut replica = Replica::default();
        for until in 1..=entries {
            replica.push(Entry { epoch: Term(1), kind: Kind::Run { seat: MemberIndex(0), until } });
        }
        for _ in 0..ready {
            replica.advance_ready();
        }
        replica
    }

    #[test]
    fn an_entry_is_deliverable_once_it_is_both_committed_and_ready() {
        let mut replica = replica_of(3, 1);
        assert!(replica.next_deliverable().is_none());
        replica.commit(Index(2));
        assert!(replica.next_deliverable().is_some());
        assert!(!replica.deliver_through(Index(1)));
        assert!(replica.next_deliverable().is_none());
        replica.advance_ready();
        assert!(replica.next_deliverable().is_some());
    }

    #[test]
    fn truncation_and_compaction_move_the_rosters_along() {
        let mut replica = replica_of(9, 8);
        replica.truncate(Index(6));
        assert_eq!([replica.ready().at.index, replica.latest().at.index], [Index(6); 2]);
        replica.commit(Index(5));
        replica.deliver_through(Index(2));
        assert!(!replica.compact(3));
        assert!(replica.compact(1));
        assert_eq!(replica.delivered().at.index, Index(4));
        replica.check_invariants();
    }
}
