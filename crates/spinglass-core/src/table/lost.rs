//! Zones beside this agent's path that fell silent without leaving.
//!
//! An operator removes one for all agents by the tombstone of a function that is named after it.
//! That spreads and is authorized like any function, also by released agents.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use super::level::Line;
use super::row::{Kind, RowKey};
use super::{SetError, Table, TableCx, ZonePath};

/// How long a lost zone is remembered.
const REMEMBERED_FOR: Duration = Duration::from_secs(24 * 3600);
/// Maximum number of lost zones. When full, the oldest is forgotten.
const LOST_MAX: usize = 256;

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

impl Table {
    /// The zones that were lost in the last day, and have neither returned nor been removed, oldest
    /// first. Only siblings of the zones that contain this agent are known.
    #[must_use]
    pub fn lost_zones(&self) -> Vec<LostZone> {
        let zone = |line: &Line| {
            let path = line.row.zone().child(line.row.name()).ok()?;
            Some(LostZone { path, members: line.row.members(), silent_for: self.silent_for(line) })
        };
        self.lost.iter().filter(|line| self.is_still_lost(line)).filter_map(zone).collect()
    }

    /// The zone and the name of the function whose tombstone removes a lost zone.
    pub(crate) fn removal_of(&self, zone: &ZonePath) -> Option<(ZonePath, String)> {
        let is_it = |line: &&Line| line.row.zone().child(line.row.name()).as_ref() == Ok(zone);
        let line = self.lost.iter().find(is_it)?;
        Some((line.row.zone().clone(), removal(line.key())))
    }

    pub(crate) fn remove_lost(
        &mut self,
        (parent, name): &(ZonePath, String),
        cx: &mut TableCx<'_>,
    ) -> Result<(), SetError> {
        self.issue_function(parent, name, None, cx)
    }

    /// Notes the zones among the rows just dropped, and forgets those that are lost no more.
    pub(super) fn update_lost(&mut self, dropped: &[Line]) {
        let mut lost = core::mem::take(&mut self.lost);
        lost.retain(|line| dropped.iter().all(|it| it.key() != line.key()));
        let is_zone = |line: &&Line| {
            line.row.kind() == Kind::Zone
                && !line.row.is_removed()
                && !self.zone_keys.contains(&line.key())
        };
        lost.extend(dropped.iter().filter(is_zone).cloned());
        lost.retain(|line| self.is_still_lost(line));
        lost.drain(..lost.len().saturating_sub(LOST_MAX));
        self.lost = lost;
    }

    fn is_still_lost(&self, lost: &Line) -> bool {
        let Some(level) = self.levels.get(lost.row.zone().depth()) else { return false };
        let name = removal(lost.key());
        let removes = |line: &Line| {
            line.row.kind() == Kind::Function
                && line.last_seen >= lost.last_seen
                && line.row.name() == name
        };
        level.find(lost.key()).is_none()
            && !level.lines().iter().any(removes)
            && self.silent_for(lost) < REMEMBERED_FOR
    }

    fn silent_for(&self, line: &Line) -> Duration {
        self.config.round.saturating_mul(self.round.saturating_sub(line.last_seen))
    }
}

fn removal(zone: RowKey) -> String {
    format!("lost.{:016x}", zone.0)
}
