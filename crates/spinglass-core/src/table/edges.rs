//! Edge members, which not all others can reach, and the zones that they represent.
//!
//! Such a member's row names its forwarders. So does the row of a zone whose representatives are
//! all edge members: it is a leaf of every tree, and is elected last in the zone above.

use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;

use spinglass_summary::{Row, Value};

use super::level::{Level, Line};
use super::{Table, ZonePath};
use crate::attributes::VIA;
use crate::interest;
use crate::wire::members::record::MemberRecord;
use crate::wire::table::row::{Kind, TableRow, addresses};

/// The number of forwarders that an edge member names.
pub const FORWARDERS: usize = 2;

impl TableRow {
    /// Whether this is the row of an edge member, or of a zone that only such members represent.
    pub(crate) fn is_edge(&self) -> bool {
        self.attributes().get(VIA).is_some()
    }

    pub(crate) fn forwarders(&self) -> impl Iterator<Item = SocketAddr> {
        addresses(self.attributes(), VIA).take(FORWARDERS)
    }
}

/// Returns the forwarders of a zone's first representative, if all of them have forwarders.
pub(super) fn of_zone(summary: &Row, children: &[&Line]) -> Option<Value> {
    let of_contact = |contact| {
        let child = children.iter().find(|line| line.row.contacts().contains(&contact))?;
        child.row.attributes().get(VIA).cloned()
    };
    let all: Option<Vec<Value>> = addresses(summary, "contacts").map(of_contact).collect();
    all?.into_iter().next()
}

impl Table {
    fn children(&self) -> impl Iterator<Item = &Arc<TableRow>> {
        self.levels.iter().flat_map(Level::children).map(|line| &line.row)
    }

    /// The forwarders of the edge members in this table, and of those in `records` whose zone is an
    /// edge zone, by the members' addresses.
    pub(crate) fn edges<'a>(
        &self,
        records: impl Iterator<Item = &'a Arc<MemberRecord>>,
    ) -> BTreeMap<SocketAddr, Vec<SocketAddr>> {
        let (mut edges, mut zones) = (BTreeMap::new(), BTreeMap::<ZonePath, _>::new());
        for row in self.children().filter(|row| row.is_edge()) {
            edges.extend(row.contacts().iter().map(|it| (*it, row.forwarders().collect())));
            if row.kind() == Kind::Zone {
                zones.extend(row.zone().child(row.name()).map(|zone| (zone, row)));
            }
        }
        for record in records.take_while(|_| !zones.is_empty()) {
            let beside = (self.region.common_depth(&record.region) + 1).min(record.region.depth());
            let zone = record.region.ancestor(beside);
            if let Some(row) = zones.get(&zone).filter(|_| !self.region.is_within(&zone)) {
                edges.insert(record.address, row.forwarders().collect());
            }
        }
        edges
    }

    /// The addresses in this table that could forward, each with whether it lies in another zone.
    /// Zones under a quarter of this region's size are left out: all of its members would turn to
    /// them.
    pub(crate) fn hubs(&self) -> Vec<(SocketAddr, bool)> {
        let size = self.region_size();
        let zones = (0..self.levels.len()).flat_map(|depth| self.child_zones(depth));
        let far = zones.filter(|row| row.members().saturating_mul(4) >= size);
        let rows = far.map(|row| (row, true)).chain(self.agents().map(|row| (row, false)));
        let rows =
            rows.filter(|(row, _)| !row.is_edge() && !interest::lacks_history(row.attributes()));
        rows.flat_map(|(row, is_far)| row.contacts().iter().map(move |it| (*it, is_far))).collect()
    }

    /// The contacts of the largest other zone that can be reached unasked and has several members.
    pub(crate) fn largest_hub_zone(&self) -> &[SocketAddr] {
        let zones = (0..self.levels.len()).flat_map(|depth| self.child_zones(depth));
        let hubs = zones.filter(|row| !row.is_edge() && row.members() > 1);
        hubs.max_by_key(|row| row.members()).map_or(&[], |row| row.contacts())
    }
}
