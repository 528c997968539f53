//! Zones beside this agent's path that fell silent without leaving.
//!
//! An operator removes one for all agents by the tombstone of a function that is named after it.
//! That spreads and is authorized like any function, also by released agents.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::level::Line;
use super::{Inventory, SetError, Table, TableCx, ZonePath};
use crate::wire::frame::types::Frame;
use crate::wire::table::row::{Kind, RowKey, TableRow};

/// How long a lost zone is remembered.
const REMEMBERED_FOR: Duration = Duration::from_secs(24 * 3600);
/// Maximum number of lost zones. When full, the oldest is forgotten.
const LOST_MAX: usize = 256;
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

/// The last row of a lost zone.
#[derive(Debug)]
pub(super) struct Lost {
    line: Line,
    /// Whether its rows still arrive, although it answers nothing.
    is_listed: bool,
}

impl Table {
    /// The zones that were lost in the last day, and have neither returned nor been removed, oldest
    /// first. Only siblings of the zones that contain this agent are known.
    #[must_use]
    pub fn lost_zones(&self) -> Vec<LostZone> {
        let zone = |Lost { line, .. }: &Lost| {
            let (path, members) = (path_of(line)?, line.row.members());
            Some(LostZone { path, members, silent_for: self.silent_for(line) })
        };
        self.lost.iter().filter(|lost| self.is_still_lost(lost)).filter_map(zone).collect()
    }

    /// The zone and the name of the function whose tombstone removes a lost zone.
    pub(crate) fn removal_of(&self, zone: &ZonePath) -> Option<(ZonePath, String)> {
        let Lost { line, .. } =
            self.lost.iter().find(|it| path_of(&it.line).as_ref() == Some(zone))?;
        Some((line.row.zone().clone(), removal(line.key())))
    }

    pub(crate) fn remove_lost(
        &mut self,
        (parent, name): &(ZonePath, String),
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        self.issue_function(parent, name, None, cx)
    }

    /// Notes the zones among the rows just dropped.
    pub(super) fn note_lost(&mut self, dropped: &[Line]) {
        let is_zone = |line: &&Line| line.row.kind() == Kind::Zone && !line.row.is_removed();
        for line in dropped.iter().filter(is_zone).filter(|it| !self.zone_keys.contains(&it.key()))
        {
            self.lost.retain(|lost| lost.line.key() != line.key());
            self.lost.push(Lost { line: line.clone(), is_listed: false });
        }
    }

    /// Forgets the zones that are lost no more. `unresponsive` are listed, but answer no probe.
    pub(crate) fn update_lost(&mut self, unresponsive: &[RowKey]) {
        let mut lost = core::mem::take(&mut self.lost);
        lost.retain(|lost| !lost.is_listed && self.is_still_lost(lost));
        let line = |key: &RowKey| self.levels.iter().find_map(|level| level.find(*key));
        let lines = unresponsive.iter().filter_map(line).cloned();
        lost.extend(lines.map(|line| Lost { line, is_listed: true }));
        lost.drain(..lost.len().saturating_sub(LOST_MAX));
        self.lost = lost;
    }

    /// Has a peer probe the lost zones that it still lists. The first suspicion goes to few agents
    /// and misses some if many zones fail at once.
    pub(super) fn report_lost(&self, to: SocketAddr, theirs: &Inventory, cx: &mut TableCx<'_>) {
        let is_listed = |row: &TableRow| {
            theirs.lines.iter().any(|it| it.key == row.key() && it.version <= row.version())
        };
        let lost = self.lost.iter().filter(|lost| !lost.is_listed && is_listed(&lost.line.row));
        let doubts: Vec<_> = lost.map(|it| Frame::Doubt(it.line.key())).take(DOUBTS_MAX).collect();
        if !doubts.is_empty() && theirs.as_report().is_none() {
            cx.outbox.send(to, &doubts);
        }
    }

    fn is_still_lost(&self, Lost { line: lost, is_listed }: &Lost) -> bool {
        let Some(level) = self.levels.get(lost.row.zone().depth()) else { return false };
        let name = removal(lost.key());
        let removes = |line: &Line| {
            line.row.kind() == Kind::Function
                && line.last_seen >= lost.last_seen
                && line.row.name() == name
        };
        level.find(lost.key()).is_some() == *is_listed
            && !level.lines().iter().any(removes)
            && self.silent_for(lost) < REMEMBERED_FOR
    }

    fn silent_for(&self, line: &Line) -> Duration {
        self.config.round.saturating_mul(self.round.saturating_sub(line.last_seen))
    }
}

fn path_of(line: &Line) -> Option<ZonePath> {
    line.row.zone().child(line.row.name()).ok()
}

/// The start of the name of a function whose tombstone removes a lost zone.
pub(super) const REMOVAL_PREFIX: &str = "lost.";

fn removal(zone: RowKey) -> String {
    format!("{REMOVAL_PREFIX}{:016x}", zone.0)
}
