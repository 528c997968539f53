//! Detection of agents that sign two rows of one version, or use counters that no honest one
//! reaches.

use alloc::vec::Vec;

use super::gossip::GONE_MAX;
use super::level::Level;
use super::{Table, TableCx};
use crate::event::Reject;
use crate::id::{Incarnation, MemberId};
use crate::security::equivocation::{Exhibit, Proof};
use crate::wire::table::row::{Kind, RowKey, TableRow, UnverifiedRow, Version};
use alloc::sync::Arc;

/// How far the version counter of a zone or function row may exceed the row's timestamp in Unix
/// milliseconds. Each publisher uses the highest counter seen plus one, so a row with the maximum
/// counter could never be superseded. With this limit, a higher counter is valid a millisecond
/// later. Honest agents never publish that often; the margin of a million is for hosts whose clock
/// stands at 1970.
const COUNTER_AHEAD_MAX: u64 = 1 << 20;

/// Whether a table row that several agents may publish has a higher version counter than honest
/// agents could have reached.
pub(super) fn counts_ahead(row: &UnverifiedRow<'_>) -> bool {
    let highest = row.issued_ms().saturating_add(COUNTER_AHEAD_MAX);
    row.kind() != Kind::Agent && row.version().counter > highest
}

impl Table {
    /// Records a proof of equivocation if a verified agent row differs from the stored row of the
    /// same version.
    pub(super) fn note_conflicting_row(&mut self, row: &Arc<TableRow>) {
        let held = self.levels.last().and_then(|level| level.find(row.key()));
        let Some(held) = held.filter(|_| row.kind() == Kind::Agent) else { return };
        let halves = [&held.row, row].map(|row| Exhibit::Row(Arc::clone(row)));
        let [held, other] = halves;
        if let Some(proof) = Proof::of(held, other) {
            self.changes.push_proof(proof);
        }
    }

    /// Drains the equivocation proofs found since the last call.
    pub(crate) fn take_proofs(&mut self) -> Vec<Proof> {
        self.changes.take_proofs()
    }

    /// Returns the stored agent row with this key and version, if any, as evidence for an
    /// equivocation proof.
    pub(crate) fn exhibit(&self, key: RowKey, version: Version) -> Option<Exhibit> {
        let row = &self.levels.last()?.find(key)?.row;
        let is_it = row.kind() == Kind::Agent && row.version() == version;
        is_it.then(|| Exhibit::Row(Arc::clone(row)))
    }

    /// Verifies the signature of an agent row, from any region, that was received as one half of an
    /// equivocation proof.
    ///
    /// # Errors
    /// Its issuer did not sign it.
    pub(crate) fn verify(
        &mut self,
        row: UnverifiedRow<'_>,
        cx: &mut TableCx<'_>,
    ) -> Result<Arc<TableRow>, Reject> {
        let key = row.key(cx.crypto);
        self.verified(row, key, cx)
    }

    /// Drops every table row signed by a member proven to equivocate. Other agents republish the
    /// summaries of its zones.
    pub(crate) fn expel(&mut self, equivocator: MemberId) {
        let forget = self.round.saturating_add(self.config.gone_rounds);
        let mut dropped = Vec::new();
        for level in &mut self.levels {
            let lines = level.lines().iter().filter(|line| line.row.member() == equivocator);
            let lines: Vec<_> = lines.map(|line| (line.key(), last_of(&line.row))).collect();
            let removed = lines
                .into_iter()
                .map(|(key, last)| Level::remove(level, key, last, forget, GONE_MAX));
            dropped.extend(removed.flatten());
        }
        self.note_gone(&dropped);
    }
}

/// Returns the version up to which an equivocator's removed row stays blocked: all versions for an
/// agent row, but only the current one for rows that others may republish.
fn last_of(row: &TableRow) -> Version {
    match row.kind() {
        Kind::Agent => Version { incarnation: Incarnation(u64::MAX), counter: u64::MAX },
        Kind::Zone | Kind::Function | Kind::Order => row.version(),
    }
}
