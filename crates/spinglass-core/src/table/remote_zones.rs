//! Zones beside the path, for the failure detector, and other agents that hold their rows.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Table;
use super::level::{Level, Line};
use crate::wire::table::row::{Kind, RowKey, TableRow};

/// The number of agents, at each level of the zone hierarchy, that are notified of an unresponsive
/// zone. They probe the zone themselves, and notify others.
const NOTIFIED: usize = 3;

impl Table {
    /// Returns the summary row with this key, unless its zone contains this agent.
    pub(crate) fn remote_zone(&self, key: RowKey) -> Option<&Arc<TableRow>> {
        let line = self.levels.iter().find_map(|level| level.find(key))?;
        Some(&line.row).filter(|row| has_contacts(row) && !self.zone_keys.contains(&key))
    }

    /// Whether every agent of a zone is one of its representatives, so that the zone must be
    /// empty if none of them answers.
    pub(crate) fn speaks_for_itself(&self, zone: RowKey) -> bool {
        self.remote_zone(zone).is_some_and(|row| row.members() <= row.contacts().len())
    }

    /// The addresses of an agent of the region, or of a zone's representatives.
    pub(crate) fn contacts_of(&self, key: RowKey) -> &[SocketAddr] {
        let line = self.levels.iter().find_map(|level| level.find(key));
        line.map_or(&[], |line| line.row.contacts())
    }

    /// Returns the number of local gossip rounds since the row with this key was last refreshed, or
    /// `None` if it is absent.
    pub(crate) fn silent_rounds(&self, key: RowKey) -> Option<u32> {
        let line = self.levels.iter().find_map(|level| level.find(key))?;
        Some(self.round.saturating_sub(line.last_seen))
    }

    /// The other zones of the table at `depth`, in key order from this agent's zone on.
    pub(super) fn next_zones(&self, depth: usize) -> impl Iterator<Item = &Line> {
        let table = self.levels.get(depth).zip(self.zone_keys.get(depth + 1));
        table.into_iter().flat_map(|(level, own)| {
            let lines = level.lines();
            let (before, after) = lines.split_at(lines.partition_point(|line| line.key() <= *own));
            after.iter().chain(before).filter(|line| line.key() != *own && has_contacts(&line.row))
        })
    }

    /// The other zone that the agent at an address represents.
    pub(crate) fn zone_of(&self, contact: SocketAddr) -> Option<RowKey> {
        let mut zones = (0..self.levels.len()).flat_map(|depth| self.next_zones(depth));
        zones.find(|line| line.row.contacts().contains(&contact)).map(Line::key)
    }

    /// The zones that this agent monitors: the next `count` siblings of each that it represents.
    pub(crate) fn neighbours(
        &self,
        count: usize,
        is_suspected: impl Fn(RowKey) -> bool,
    ) -> Vec<Arc<TableRow>> {
        let depths = (0..self.levels.len()).filter(|depth| self.speaks_for(depth + 1));
        let next = |depth| self.next_zones(depth).filter(|it| !is_suspected(it.key())).take(count);
        depths.flat_map(next).map(|line| Arc::clone(&line.row)).collect()
    }

    /// The addresses of some other agents that hold this zone's row.
    pub(crate) fn sharers(&mut self, zone: RowKey) -> Vec<SocketAddr> {
        let Some(top) = self.levels.iter().position(|level| level.find(zone).is_some()) else {
            return Vec::new();
        };
        let mut sharers = Vec::new();
        for depth in top..self.levels.len() {
            if depth + 1 == self.levels.len() || self.speaks_for(depth + 1) {
                sharers.extend((0..NOTIFIED).filter_map(|_| self.choose_sibling(depth)));
            }
        }
        sharers.sort_unstable();
        sharers.dedup();
        sharers
    }

    /// The address of any other agent, from a random level of the table.
    pub(crate) fn anybody(&mut self) -> Option<SocketAddr> {
        let first = self.rng.index(self.levels.len());
        let depths = (0..self.levels.len()).map(|depth| (first + depth) % self.levels.len());
        depths.collect::<Vec<_>>().into_iter().find_map(|depth| self.choose_sibling(depth))
    }

    /// If the fleet has exactly two agents, returns the key of the other agent's row, or of the
    /// zone that contains only that agent.
    pub(crate) fn only_other(&self) -> Option<RowKey> {
        if self.agents_in_all() != 2 {
            return None;
        }
        let is_other =
            |line: &&Line| line.key() != self.own.key() && !self.zone_keys.contains(&line.key());
        let mut others = self.levels.iter().flat_map(Level::children).filter(is_other);
        others.next().map(Line::key)
    }
}

fn has_contacts(row: &TableRow) -> bool {
    row.kind() == Kind::Zone && !row.is_removed() && !row.contacts().is_empty()
}
