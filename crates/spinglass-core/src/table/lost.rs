//! Zones beside this agent's path that fell silent without leaving.
//!
//! An operator removes one for all agents by the tombstone of a function that is named after it.
//! That spreads and is authorized like any function. The tombstone is
//! remembered for as long as a loss, so that an agent that has missed it cannot
//! [bring the zone back](super::lost_exchange).

use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::level::{Level, Line};
use super::{Inventory, SetError, Table, TableCx, ZonePath};
use crate::wire::frame::types::Frame;
use crate::wire::table::lost::LOST_MAX;
use crate::wire::table::row::{Kind, RowKey, TableRow};

/// How long a lost zone is remembered.
pub(super) const REMEMBERED_FOR: Duration = Duration::from_secs(24 * 3600);
/// Maximum number of lost zones that one message reports.
const DOUBTS_MAX: usize = 8;

/// A zone whose agents all stopped answering, and did not announce their departure.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct LostZone {
    /// The zone's path.
    pub path: ZonePath,
    /// The number of members that it had.
    pub members: usize,
    /// The time since its last summary arrived.
    pub silent_for: Duration,
}

/// The last row of a lost zone, or the tombstone that has removed one.
#[derive(Debug)]
pub(super) struct Lost {
    row: Arc<TableRow>,
    /// The round in which the row arrived.
    arrived: u32,
    source: Source,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    /// This agent has dropped the row from its table.
    Dropped,
    /// The zone's rows still arrive, although it answers nothing.
    Listed,
    /// Another agent has reported the row, when it had this age.
    Reported(Duration),
}

impl Lost {
    fn of(line: &Line, source: Source) -> Self {
        Self { row: Arc::clone(&line.row), arrived: line.last_seen, source }
    }

    fn is_zone(&self) -> bool {
        self.row.kind() == Kind::Zone
    }

    /// Whether this removal is later than the last row of `zone`. The order of arrival needs no
    /// clocks, but a reported row may be much older than its arrival.
    fn follows(&self, zone: &Self) -> bool {
        let is_dated_later = self.row.issued_ms() >= zone.row.issued_ms();
        match (self.source, zone.source) {
            (Source::Reported(_), _) => is_dated_later,
            (_, Source::Reported(_)) => is_dated_later || self.arrived > zone.arrived,
            _ => self.arrived >= zone.arrived,
        }
    }
}

impl Table {
    /// The zones that were lost in the last day, and have neither returned nor been removed, oldest
    /// first. Only siblings of the zones that contain this agent are known.
    #[must_use]
    pub fn lost_zones(&self) -> Vec<LostZone> {
        let mut zones = Vec::new();
        for lost in self.lost.iter().filter(|lost| lost.is_zone() && self.still_holds(lost)) {
            let Some(path) = path_of(&lost.row) else { continue };
            zones.push(LostZone {
                path,
                members: lost.row.members(),
                silent_for: self.age_of(lost),
            });
        }
        zones
    }

    pub(super) fn has_lost_zones(&self) -> bool {
        self.lost.iter().any(Lost::is_zone)
    }

    /// The rows about lost zones that the table no longer has.
    pub(super) fn lost_rows(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        self.lost.iter().filter(|lost| lost.source != Source::Listed).map(|lost| &lost.row)
    }

    /// The zone and the name of the function whose tombstone removes a lost zone.
    pub(crate) fn removal_of(&self, zone: &ZonePath) -> Option<(ZonePath, String)> {
        let is_it = |lost: &&Lost| lost.is_zone() && path_of(&lost.row).as_ref() == Some(zone);
        let Lost { row, .. } = self.lost.iter().find(is_it)?;
        Some((row.zone().clone(), removal(row.key())))
    }

    pub(crate) fn remove_lost(
        &mut self,
        parent: &ZonePath,
        name: &str,
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        self.issue_function(parent, name, None, cx)
    }

    /// Notes the zones and the removals among the rows just dropped.
    pub(super) fn note_lost(&mut self, dropped: &[Line]) {
        for line in dropped {
            let is_noted = match line.row.kind() {
                Kind::Zone => !line.row.is_removed() && !self.zone_keys.contains(&line.key()),
                Kind::Function => is_removal(line.row.name()),
                Kind::Agent | Kind::Order => false,
            };
            if is_noted {
                self.keep_lost(Lost::of(line, Source::Dropped));
            }
        }
    }

    /// Notes a verified row that another agent has reported. Returns whether it is kept.
    pub(super) fn note_reported(&mut self, row: Arc<TableRow>, age: Duration) -> bool {
        let lost = Lost { row, arrived: self.round, source: Source::Reported(age) };
        let is_kept = self.lost.len() < LOST_MAX && self.still_holds(&lost);
        if is_kept {
            self.keep_lost(lost);
        }
        is_kept
    }

    fn keep_lost(&mut self, new: Lost) {
        self.lost.retain(|lost| lost.row.key() != new.row.key());
        let place = self.lost.partition_point(|lost| self.age_of(lost) >= self.age_of(&new));
        self.lost.insert(place, new);
    }

    /// Forgets the zones that are lost no more, and the oldest rows if there are too many.
    /// `unresponsive` are listed, but answer no probe.
    pub(crate) fn update_lost(&mut self, unresponsive: &[RowKey]) {
        let mut ended = Vec::new();
        for lost in &self.lost {
            if lost.source == Source::Listed || !self.still_holds(lost) {
                ended.push(lost.row.key());
            }
        }
        self.lost.retain(|lost| !ended.contains(&lost.row.key()));
        for key in unresponsive {
            if let Some(line) = self.levels.iter().find_map(|level| level.find(*key)) {
                self.lost.push(Lost::of(line, Source::Listed));
            }
        }
        self.lost.drain(..self.lost.len().saturating_sub(LOST_MAX));
    }

    /// Has a peer probe the lost zones that it still lists. The first suspicion goes to few agents
    /// and misses some if many zones fail at once.
    pub(super) fn report_lost(&self, to: SocketAddr, theirs: &Inventory, cx: &mut TableCx<'_>) {
        let is_listed = |row: &TableRow| {
            theirs.lines.iter().any(|it| it.key == row.key() && it.version <= row.version())
        };
        let lost = self.lost_rows().filter(|row| row.kind() == Kind::Zone && is_listed(row));
        let doubts: Vec<_> = lost.map(|row| Frame::Doubt(row.key())).take(DOUBTS_MAX).collect();
        if !doubts.is_empty() && theirs.as_report().is_none() {
            cx.outbox.send(to, &doubts);
        }
    }

    /// Whether a zone is still lost, or a removal is still needed.
    fn still_holds(&self, lost: &Lost) -> bool {
        let Some(level) = self.levels.get(lost.row.zone().depth()) else { return false };
        if self.age_of(lost) >= REMEMBERED_FOR {
            return false;
        }
        if !lost.is_zone() {
            return true;
        }
        let is_listed = level.find(lost.row.key()).is_some();
        is_listed == (lost.source == Source::Listed) && !self.is_forgotten(lost, level)
    }

    /// Whether an operator has removed a zone since its loss. `level` is the table that listed it.
    fn is_forgotten(&self, zone: &Lost, level: &Level) -> bool {
        let name = removal(zone.row.key());
        let names_it = |row: &TableRow| {
            row.kind() == Kind::Function && row.name() == name && row.zone() == zone.row.zone()
        };
        let mut in_table = level.lines().iter().filter(|line| names_it(&line.row));
        let mut remembered = self.lost.iter().filter(|removal| names_it(&removal.row));
        in_table.any(|line| Lost::of(line, Source::Dropped).follows(zone))
            || remembered.any(|removal| removal.follows(zone))
    }

    fn age_of(&self, lost: &Lost) -> Duration {
        let here = self.config.round.saturating_mul(self.round.saturating_sub(lost.arrived));
        match lost.source {
            Source::Reported(before) => here.saturating_add(before),
            Source::Dropped | Source::Listed => here,
        }
    }
}

fn path_of(row: &TableRow) -> Option<ZonePath> {
    row.zone().child(row.name()).ok()
}

/// Whether the tombstone of a function with this name removes a lost zone.
pub(super) fn is_removal(name: &str) -> bool {
    name.starts_with(REMOVAL_PREFIX)
}

/// The start of the name of a function whose tombstone removes a lost zone.
pub(super) const REMOVAL_PREFIX: &str = "lost.";

fn removal(zone: RowKey) -> String {
    format!("{REMOVAL_PREFIX}{:016x}", zone.0)
}
