//! The room in a zone's table, and which agents have room for a zone's traffic.

use super::gossip::GONE_MAX;
use super::level::Line;
use super::{ATTRIBUTE_BYTES_MAX, Table};
use crate::interest;
use crate::wire::table::row::{Kind, TableRow};

/// The divisor of a table's row limit that gives its spare capacity for summary functions and
/// departed members. That capacity is at least `SPARE_LINES_MIN` rows.
const SPARE_ONE_IN: usize = 4;
const SPARE_LINES_MIN: usize = 1024;
/// Rounds between two scans for agents that run an older release. Such an agent still counts for
/// `RELEASED_ROUNDS` after it is gone.
const RELEASED_SEARCH_ROUNDS: u32 = 4;
const RELEASED_ROUNDS: u32 = 120;
/// Bytes to reserve in an agent's table row for the `capped` attribute, which ranks candidates for
/// zone representative.
const CAPPED_BYTES: usize = 16;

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
        let is_own = row.key() == self.own || self.zone_keys.contains(&row.key());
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

    /// Ranks this agent ahead of older-release agents, which track few streams, in the election of
    /// its region's representatives. They run the same election function, so the preference must be
    /// in this agent's row.
    pub(super) fn precede_released(&mut self) {
        if self.levels.len() == 1 || !self.round.is_multiple_of(RELEASED_SEARCH_ROUNDS) {
            return;
        }
        let is_released = |row: &TableRow| {
            row.kind() == Kind::Agent
                && row.key() != self.own
                && interest::is_released(row.attributes())
        };
        let has_room = || {
            let bytes = self.own_attributes_but_topics(&self.attributes).encoded_bytes();
            self.released_round.is_some() || bytes + CAPPED_BYTES <= ATTRIBUTE_BYTES_MAX
        };
        let round = match self.agents().any(|row| is_released(row)) && has_room() {
            true => Some(self.round),
            false => self.released_round.filter(|round| self.round - round < RELEASED_ROUNDS),
        };
        self.own_changed |=
            core::mem::replace(&mut self.released_round, round).is_some() != round.is_some();
    }
}
