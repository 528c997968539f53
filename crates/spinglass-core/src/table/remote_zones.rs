//! Zones beside the path, for the failure detector: those so small that the death of a few agents
//! silences them, and other agents that hold their rows.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use spinglass_summary::Value;

use super::Table;
use super::level::{Level, Line};
use super::row::{Kind, RowKey, TableRow};

/// The number of agents, at each level of the zone hierarchy, that are notified of an unresponsive
/// zone. They probe the zone themselves, and notify others.
const NOTIFIED: usize = 3;
/// A remote zone with at most this many agents is probed by the failure detector, since a few
/// crashes could silence it.
const FEW_AGENTS: usize = 8;

impl Table {
    /// Returns the summary row with this key, if its zone has at most `FEW_AGENTS` agents and does
    /// not contain this agent.
    pub(crate) fn small_zone(&self, key: RowKey) -> Option<&Arc<TableRow>> {
        let line = self.levels.iter().find_map(|level| level.find(key))?;
        Some(&line.row).filter(|row| is_small(row) && !self.zone_keys.contains(&key))
    }

    /// Whether every agent of a small zone is one of its representatives, so that the zone must be
    /// empty if none of them answers.
    pub(crate) fn speaks_for_itself(&self, zone: RowKey) -> bool {
        self.small_zone(zone).is_some_and(|row| agents_in(row) <= row.contacts().len())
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

    /// Returns the small zones that this agent monitors for failure: the next `count` siblings, in
    /// key order, of each zone that it represents. Each zone is thus monitored by other zones'
    /// representatives.
    pub(crate) fn small_neighbours(
        &self,
        count: usize,
        is_under_suspicion: impl Fn(RowKey) -> bool,
    ) -> Vec<Arc<TableRow>> {
        let mut found = Vec::new();
        for (depth, level) in self.levels.iter().enumerate() {
            let Some(own) = self.zone_keys.get(depth + 1) else { break };
            if !self.speaks_for(depth + 1) {
                continue;
            }
            let lines = level.lines();
            let (before, after) = lines.split_at(lines.partition_point(|line| line.key() <= *own));
            let others = after.iter().chain(before).filter(|line| line.key() != *own);
            let small =
                others.filter(|line| is_small(&line.row) && !is_under_suspicion(line.key()));
            found.extend(small.take(count).map(|line| Arc::clone(&line.row)));
        }
        found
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
            |line: &&Line| line.key() != self.own && !self.zone_keys.contains(&line.key());
        let mut others = self.levels.iter().flat_map(Level::children).filter(is_other);
        others.next().map(Line::key)
    }
}

fn is_small(row: &TableRow) -> bool {
    let is_there = row.kind() == Kind::Zone && !row.is_removed() && !row.contacts().is_empty();
    is_there && (1..=FEW_AGENTS).contains(&agents_in(row))
}

fn agents_in(zone: &TableRow) -> usize {
    let count = zone.attributes().get("nmembers").and_then(Value::as_int);
    count.and_then(|agents| usize::try_from(agents).ok()).unwrap_or(0)
}
