//! The table's seeds, strangers to try, and addresses worth remembering.

use alloc::vec::Vec;
use core::net::SocketAddr;

use super::Table;
use crate::wire::table::row::RowKey;
use crate::zone::{DEPTH_MAX, ZonePath};

/// Maximum number of peer addresses to remember per zone level. Each agent picks the rows that
/// follow its own key, so that all agents together remember all addresses.
const ACQUAINTANCES_PER_LEVEL: usize = 64;
/// Maximum number of addresses from [`Node::acquaintances`](crate::Node::acquaintances).
pub const ACQUAINTANCES_MAX: usize = ACQUAINTANCES_PER_LEVEL * (DEPTH_MAX + 1);

impl Table {
    /// The seeds that the agent started with.
    pub(crate) fn seeds_given(&self) -> &[SocketAddr] {
        self.addresses.seeds().given()
    }

    pub(crate) fn seeds(&self) -> Vec<SocketAddr> {
        self.addresses.seeds().iter().collect()
    }

    pub(crate) fn add_seed(&mut self, seed: SocketAddr) {
        self.addresses.add_seed(seed);
    }

    /// Compares tables with the agent at this address in a later round.
    pub(crate) fn meet(&mut self, stranger: SocketAddr) {
        if stranger != self.own.address() {
            self.addresses.add_stranger(stranger);
        }
    }

    /// Whether the table covers an agent of `region`: through the agent's own row if it is in the
    /// local region, otherwise through the summary row of a zone that contains it.
    pub(crate) fn knows(&self, agent: RowKey, region: &ZonePath) -> bool {
        if *region == self.region {
            return self.agent(agent).is_some();
        }
        let shared = self.region.common_depth(region);
        let zone = region.ancestor(shared + 1);
        self.row(&region.ancestor(shared), zone.last_name()).is_some()
    }

    /// Returns peer addresses from the tables of all enclosing zones, innermost zone first,
    /// excluding this agent's own.
    pub(crate) fn acquaintances(&self) -> Vec<SocketAddr> {
        let mut known = Vec::new();
        for level in self.levels.iter().rev() {
            let lines = level.lines();
            let first = lines.partition_point(|line| line.key() <= self.own.key());
            let (before, after) = lines.split_at(first);
            let rows = after.iter().chain(before).filter(|line| !line.row.is_removed());
            let contacts = rows.flat_map(|line| line.row.contacts()).copied();
            let others = contacts.filter(|contact| *contact != self.own.address());
            known.extend(others.take(ACQUAINTANCES_PER_LEVEL));
        }
        known
    }
}
