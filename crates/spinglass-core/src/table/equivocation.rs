//! Detection of agents that sign two rows of one version, or use counters that no honest one
//! reaches.

use alloc::vec::Vec;

use super::gossip::GONE_MAX;
use super::level::Level;
use super::row::{Kind, RowKey, TableRow, UnverifiedRow, Version};
use super::{Table, TableCx};
use crate::event::Reject;
use crate::id::{Incarnation, MemberId};
use crate::security::equivocation::{Exhibit, Proof};
use alloc::sync::Arc;

/// Maximum lead of a zone's or function's counter over the row's time of issue, in milliseconds
/// since the Unix epoch. Each issuer uses the highest counter that it has seen plus one, so an
/// issuer free to use the maximum would have the line's last word. With this limit, a higher
/// counter is valid a millisecond later. Honest agents never issue a line that often; the lead of a
/// million is for hosts whose clock stands at 1970.
const COUNTER_AHEAD_MAX: u64 = 1 << 20;
/// Maximum number of proofs kept until they are taken: a datagram brings one row or two.
const PROOFS_MAX: usize = 16;

/// Whether a row with several issuers has a higher counter than honest agents can have reached.
pub(super) fn counts_ahead(row: &UnverifiedRow<'_>) -> bool {
    let highest = row.issued_ms().saturating_add(COUNTER_AHEAD_MAX);
    row.kind() != Kind::Agent && row.version().counter > highest
}

impl Table {
    /// Keeps a proof if a verified agent's row differs from the held one of the same version.
    pub(super) fn note_conflicting_row(&mut self, row: &Arc<TableRow>) {
        let held = self.levels.last().and_then(|level| level.find(row.key()));
        let Some(held) = held.filter(|_| row.kind() == Kind::Agent) else { return };
        let halves = [&held.row, row].map(|row| Exhibit::Row(Arc::clone(row)));
        let [held, other] = halves;
        let proof = Proof::of(held, other);
        self.proofs.extend(proof.filter(|_| self.proofs.len() < PROOFS_MAX));
    }

    /// Proofs found since the last call.
    pub(crate) fn take_proofs(&mut self) -> Vec<Proof> {
        core::mem::take(&mut self.proofs)
    }

    /// An agent's row of this version, if it is held.
    pub(crate) fn exhibit(&self, key: RowKey, version: Version) -> Option<Exhibit> {
        let row = &self.levels.last()?.find(key)?.row;
        let is_it = row.kind() == Kind::Agent && row.version() == version;
        is_it.then(|| Exhibit::Row(Arc::clone(row)))
    }

    /// Verifies an agent's row, of any region, that was sent as half of a proof.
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

    /// Drops every row that a liar has signed. Other agents issue the rows of its zones anew.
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

/// The version up to which a line's rows are refused. Others continue a zone's line, but not an
/// agent's.
fn last_of(row: &TableRow) -> Version {
    match row.kind() {
        Kind::Agent => Version { incarnation: Incarnation(u64::MAX), counter: u64::MAX },
        Kind::Zone | Kind::Function | Kind::Order => row.version(),
    }
}
