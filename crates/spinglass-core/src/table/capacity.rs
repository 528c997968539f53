//! The room in a zone's table.

use super::Table;
use super::gossip::GONE_MAX;
use super::level::Line;
use crate::wire::table::row::TableRow;

/// The divisor of a table's row limit that gives its spare capacity for summary functions and
/// departed members. That capacity is at least `SPARE_LINES_MIN` rows.
const SPARE_ONE_IN: usize = 4;
const SPARE_LINES_MIN: usize = 1024;

impl Table {
    pub(super) fn lines_max(&self) -> usize {
        let rows = self.config.rows_max;
        rows.saturating_add(SPARE_LINES_MIN.max(rows / SPARE_ONE_IN))
    }

    /// Whether the region has no room for another member.
    pub(super) fn is_full(&self) -> bool {
        self.is_full_at(self.levels.len() - 1)
    }

    fn is_full_at(&self, depth: usize) -> bool {
        let rows = self.config.rows_max;
        let level = self.levels.get(depth).filter(|level| level.lines().len() >= rows);
        level.is_some_and(|level| level.children().count() >= rows)
    }

    /// Returns whether `row` fits in its zone's table, evicting the oldest departed member's row if
    /// needed. `held` is the row currently stored under the same key.
    pub(super) fn make_room_for(&mut self, row: &TableRow, held: Option<&TableRow>) -> bool {
        let (depth, lines_max) = (row.zone().depth(), self.lines_max());
        let is_live = |row: &TableRow| row.kind().is_child() && !row.is_removed();
        let is_own = row.key() == self.own.key() || self.zone_keys.contains(&row.key());
        if is_live(row) && !held.is_some_and(is_live) && !is_own && self.is_full_at(depth) {
            self.join.refused_round = Some(self.round);
            return false;
        }
        let forget = self.round.saturating_add(self.config.gone_rounds);
        let level = self.levels.get_mut(depth);
        let Some(level) = level.filter(|it| held.is_none() && it.lines().len() >= lines_max) else {
            return true;
        };
        let has_left = |line: &&Line| line.row.kind().is_child() && line.row.is_removed();
        let oldest = level.lines().iter().filter(has_left).min_by_key(|line| line.last_seen);
        let oldest = oldest.map(|line| (line.key(), line.row.version()));
        let dropped = oldest.and_then(|(key, last)| level.remove(key, last, forget, GONE_MAX));
        self.note_gone(dropped.as_slice());
        dropped.is_some()
    }
}
