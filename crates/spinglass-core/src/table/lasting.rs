//! The rows of functions that outlast a restart, and the removals that supersede them.
//!
//! An agent may return after any time with a function that it has saved. So the latest removals are
//! kept for good, and only older ones expire.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::Table;
use super::level::Level;
use super::lost::REMOVAL_PREFIX;
use crate::wire::table::row::{Kind, RowKey, TableRow, Version};

/// The number of removed functions that each zone keeps for good.
const REMOVALS_MAX: usize = 32;

impl Table {
    pub(crate) fn functions_revision(&self) -> u64 {
        let levels = self.levels.iter().map(|level| u64::from(level.function_changes()));
        levels.sum::<u64>() + u64::from(self.summaries.texts().changes())
    }

    /// The functions that users have installed or removed.
    pub(crate) fn lasting_functions(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        let rows = self.levels.iter().flat_map(Level::lines).map(|line| &line.row);
        rows.filter(|row| is_lasting(row))
    }

    /// Stores a function that this agent has accepted in an earlier run, unless it has ended or the
    /// agent has moved to another zone.
    pub(crate) fn restore_function(&mut self, row: TableRow, wall_ms: u64) {
        let has_ended = row.has_lapsed(wall_ms) || self.is_cleared(row.kind(), row.issued_ms());
        if is_lasting(&row) && !has_ended && self.depth_of(row.zone()).is_ok() {
            self.merge(&Arc::new(row));
        }
    }
}

/// The removed functions of a zone that do not expire. All agents choose the same.
pub(super) fn kept_removals(level: &Level) -> Vec<RowKey> {
    let rows = level.lines().iter().map(|line| &line.row);
    let mut removals: Vec<_> = rows.filter(|row| row.is_removed() && is_lasting(row)).collect();
    removals.sort_by_key(|row| Reverse((row.issued_ms(), row.key())));
    removals.into_iter().take(REMOVALS_MAX).map(|row| row.key()).collect()
}

/// Agents offer their default functions again by themselves, and a lost zone's removal must not
/// apply to a later loss.
fn is_lasting(row: &TableRow) -> bool {
    row.kind() == Kind::Function
        && row.version() != Version::default()
        && !(row.is_removed() && row.name().starts_with(REMOVAL_PREFIX))
}
