//! The table's part in directives: rows of the root's table with commands for all agents.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Reverse;

use spinglass_summary::Row;

use super::gossip::{GONE_MAX, SKEW_MAX_MS};
use super::level::{Level, Line};
use super::{SetError, Table, TableCx};
use crate::id::MemberId;
use crate::security::directives::{Body, DIRECTIVES_MAX, Directive};
use crate::table::object::ObjectName;
use crate::wire::table::row::{Kind, TableRow};
use crate::zone::ZonePath;

/// The number of lifted and expired directives that are kept for good. They supersede the copies
/// that agents saved before, however long those agents stay away.
const ENDED_MAX: usize = DIRECTIVES_MAX / 2;
/// The places that lifted and expired directives leave free for new ones.
const FREE_MIN: usize = 8;

impl Table {
    /// Returns the table rows of all known fleet-wide commands (directives), including cancelled
    /// and expired ones.
    pub fn directives(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        self.levels.iter().take(1).flat_map(Level::directives)
    }

    /// Directives whose list of revocations or rules did not fit the row, with the name of the
    /// object that contains it.
    pub(crate) fn directive_objects(&self) -> impl Iterator<Item = (&Arc<TableRow>, ObjectName)> {
        let directives = self.directives().filter(|row| !row.is_removed());
        directives.filter_map(|row| match Directive::of(row.attributes())? {
            Directive::Revoke(Body::Object(object)) | Directive::Rules(Body::Object(object)) => {
                Some((row, object))
            }
            _ => None,
        })
    }

    /// Drains the rows of fleet-wide commands (directives) merged into the table since the last
    /// call.
    pub(crate) fn take_directives(&mut self) -> Vec<Arc<TableRow>> {
        self.changes.take_directives()
    }

    /// Whether the table can store a directive of this name: it replaces an existing one, or fewer
    /// than `DIRECTIVES_MAX` are held.
    pub(crate) fn has_capacity_for_directive(&self, name: &str) -> bool {
        self.directives().count() < DIRECTIVES_MAX
            || self.directives().any(|row| row.name() == name)
    }

    /// Publishes the table row of a fleet-wide command (directive), or cancels the directive if
    /// `attributes` is `None`.
    ///
    /// # Errors
    /// The row is too large, or the table full.
    pub(crate) fn issue_directive(
        &mut self,
        name: &str,
        attributes: Option<Row>,
        cx: &mut TableCx<'_>,
    ) -> Result<Arc<TableRow>, SetError> {
        if !self.has_capacity_for_directive(name) {
            return Err(SetError::Closed);
        }
        self.issue_named(Kind::Order, &ZonePath::root(), name, attributes, cx)
    }

    /// Stores a directive that this agent has accepted in an earlier run.
    pub(crate) fn restore_directive(&mut self, row: TableRow) {
        if row.zone().depth() == 0 && self.has_capacity_for_directive(row.name()) {
            self.merge(&Arc::new(row));
        }
    }

    /// Drops the oldest lifted and expired directives, if there are too many and they have had time
    /// to spread.
    pub(super) fn prune_directives(&mut self, wall_ms: u64) {
        let (count, round, gone) = (self.directives().count(), self.round, self.config.gone_rounds);
        let Some(root) = self.levels.first_mut().filter(|_| count > ENDED_MAX) else { return };
        let has_ended = |Line { row, .. }: &&Line| {
            row.kind() == Kind::Order && (row.is_removed() || row.has_lapsed(wall_ms))
        };
        let mut ended: Vec<Line> = root.lines().iter().filter(has_ended).cloned().collect();
        ended.sort_by_key(|line| Reverse((line.row.issued_ms(), line.key())));
        let in_force = count - ended.len();
        let kept = ENDED_MAX.min(DIRECTIVES_MAX.saturating_sub(in_force + FREE_MIN));
        for line in ended.iter().skip(kept) {
            if round.saturating_sub(line.last_seen) > gone {
                root.remove(line.key(), line.row.version(), round.saturating_add(gone), GONE_MAX);
                self.changes.count(1);
            }
        }
    }

    /// Drops all rows that these members issued.
    pub(crate) fn shun(&mut self, members: &[MemberId]) {
        let levels = self.levels.iter_mut();
        let is_theirs = |line: &Line| members.contains(&line.row.member());
        let dropped: Vec<_> = levels.flat_map(|level| level.take(is_theirs)).collect();
        self.note_gone(&dropped);
    }

    /// Clears rows signed up to this moment, by their issuers' clocks, and refuses such rows from
    /// now on. Directives are exempt.
    ///
    /// Functions are dropped at once. Rows of agents and zones show who is present: they stay until
    /// live agents sign them anew, which they do now, or until they are dropped as silent.
    pub(crate) fn clear(&mut self, until_ms: u64) {
        if until_ms <= self.cleared_ms {
            return;
        }
        self.cleared_ms = until_ms;
        self.own.renew();
        let is_old =
            |line: &Line| line.row.kind() == Kind::Function && line.row.issued_ms() <= until_ms;
        let levels = self.levels.iter_mut();
        let dropped: Vec<_> = levels.flat_map(|level| level.take(is_old)).collect();
        self.note_gone(&dropped);
    }

    /// Whether a table row is invalid because it was signed no later than the cutoff set by
    /// `clear`. Directives are exempt.
    pub(super) fn is_cleared(&self, kind: Kind, issued_ms: u64) -> bool {
        kind != Kind::Order && issued_ms <= self.cleared_ms
    }

    /// Returns the timestamp for a table row signed now. It is after the cutoff set by `clear`,
    /// even if the clock is behind. It is also no earlier than this agent's current row, unless the
    /// clock was set back so far that peers would reject that timestamp.
    pub(super) fn issue_ms(&self, cx: &TableCx<'_>) -> u64 {
        let time = cx.wall_ms.max(self.cleared_ms.saturating_add(1));
        let last = self.own_row().map_or(0, |row| row.issued_ms());
        if last.saturating_sub(time) < SKEW_MAX_MS / 2 { time.max(last) } else { time }
    }
}
