//! The table's changes, until the node has taken note of them.
//!
//! Invariant: the revision rises with every row that is merged or dropped.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem::take;

use crate::event::Event;
use crate::id::{Incarnation, MemberId};
use crate::security::equivocation::Proof;
use crate::wire::table::row::{Kind, TableRow};

/// Maximum number of equivocation proofs buffered until `take_proofs` drains them. Few suffice,
/// since a datagram carries only one or two rows.
const PROOFS_MAX: usize = 16;

#[derive(Debug)]
pub(super) struct Changes {
    /// Counts changes of the rows held.
    revision: u64,
    /// A counter that rises whenever the known agents, their addresses or their subscriptions
    /// change.
    peers_revision: u64,
    /// Whether some changed rows have not yet been forwarded to peers.
    has_news: bool,
    /// Agents of the region that came or went: at most one departure and one arrival per merged
    /// row.
    events: Vec<Event>,
    /// Departed agents whose final table rows have since been dropped.
    departed: Vec<(MemberId, Incarnation)>,
    /// Directives that were merged but not carried out yet: at most one per merged row.
    directives: Vec<Arc<TableRow>>,
    /// Proofs that an agent signed conflicting rows, buffered until `take_proofs` drains them.
    proofs: Vec<Proof>,
}

impl Changes {
    pub(super) const fn new() -> Self {
        Self {
            revision: 0,
            peers_revision: 1,
            has_news: false,
            events: Vec::new(),
            departed: Vec::new(),
            directives: Vec::new(),
            proofs: Vec::new(),
        }
    }

    pub(super) fn on_merged(&mut self, row: &Arc<TableRow>) {
        self.revision += 1;
        self.has_news = true;
        if row.kind() == Kind::Order {
            self.directives.push(Arc::clone(row));
        }
    }

    pub(super) fn on_dropped(&mut self, row: &TableRow) {
        self.revision += 1;
        if row.kind() == Kind::Agent && row.is_removed() {
            self.departed.push((row.member(), row.version().incarnation));
        }
    }

    /// Counts changes of which only readers of the table need to know.
    pub(super) const fn count(&mut self, changes: usize) {
        self.revision += changes as u64;
    }

    pub(super) const fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) const fn on_peers_changed(&mut self) {
        self.peers_revision += 1;
    }

    pub(super) const fn peers_revision(&self) -> u64 {
        self.peers_revision
    }

    pub(super) const fn has_news(&self) -> bool {
        self.has_news
    }

    pub(super) const fn on_passed_on(&mut self) {
        self.has_news = false;
    }

    pub(super) fn push_event(&mut self, event: Event) {
        self.events.push(event);
    }

    pub(super) fn push_proof(&mut self, proof: Proof) {
        if self.proofs.len() < PROOFS_MAX {
            self.proofs.push(proof);
        }
    }

    pub(super) fn take_events(&mut self) -> Vec<Event> {
        take(&mut self.events)
    }

    pub(super) fn take_departed(&mut self) -> Vec<(MemberId, Incarnation)> {
        take(&mut self.departed)
    }

    pub(super) fn take_directives(&mut self) -> Vec<Arc<TableRow>> {
        take(&mut self.directives)
    }

    pub(super) fn take_proofs(&mut self) -> Vec<Proof> {
        take(&mut self.proofs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::object::tests::Checksum;
    use crate::table::{Row, ZonePath};
    use crate::wire::table::row::{Draft, Version};

    fn row(kind: Kind, is_removed: bool) -> Arc<TableRow> {
        let version = Version { incarnation: Incarnation(7), counter: 1 };
        let (zone, attributes) = (ZonePath::root(), Row::default());
        let draft = Draft { kind, zone, version, issued_ms: 0, is_removed, attributes };
        Arc::new(draft.sign(&mut Checksum).unwrap())
    }

    #[test]
    fn merged_and_dropped_rows_raise_the_revision_but_only_merged_ones_are_news() {
        let (mut changes, row) = (Changes::new(), row(Kind::Zone, false));
        changes.on_merged(&row);
        assert_eq!((changes.revision(), changes.has_news()), (1, true));
        changes.on_passed_on();
        changes.on_dropped(&row);
        assert_eq!((changes.revision(), changes.has_news()), (2, false));
    }

    #[test]
    fn each_directive_is_taken_once() {
        let mut changes = Changes::new();
        for kind in [Kind::Agent, Kind::Order, Kind::Function] {
            changes.on_merged(&row(kind, false));
        }
        assert!(changes.take_directives().iter().map(|row| row.kind()).eq([Kind::Order]));
        assert!(changes.take_directives().is_empty());
    }

    #[test]
    fn only_an_agent_that_was_removed_counts_as_departed() {
        let (mut changes, removed) = (Changes::new(), row(Kind::Agent, true));
        for row in [&row(Kind::Agent, false), &row(Kind::Function, true), &removed] {
            changes.on_dropped(row);
        }
        assert_eq!(changes.take_departed(), [(removed.member(), Incarnation(7))]);
    }
}
