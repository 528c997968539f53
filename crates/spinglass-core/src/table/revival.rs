//! The return of a zone whose row others have dropped.
//!
//! They refuse its versions up to the dropped one. If all agents of the zone have restarted, none
//! knows that version, and their counter begins again. So an agent that refuses the row reports the
//! version, in an inventory of this one line with the hash 0, and the zone continues from there.
//!
//! The same report is sent to an agent that still lists another one that was dropped. It then
//! probes that one itself.

use core::net::SocketAddr;

use super::{Inventory, InventoryLine, Kind, RowKey, Table, TableCx, UnverifiedRow};
use crate::wire::frame::types::Frame;
use crate::wire::members::record::MemberRecord;
use crate::wire::table::row::Version;

impl Inventory {
    /// Returns the row key and version if this message reports a dropped row, which is encoded as a
    /// single entry with hash 0.
    pub(crate) fn as_report(&self) -> Option<(RowKey, Version)> {
        let [InventoryLine { key, version, hash: 0 }] = self.lines[..] else { return None };
        (self.from == self.to).then_some((key, version))
    }
}

impl Table {
    /// Notifies `sender` if its own zone's summary row is no newer than a version that this agent
    /// has dropped, so that the zone can republish the row with a higher version.
    pub(crate) fn report_dropped(
        &mut self,
        row: &UnverifiedRow<'_>,
        sender: &MemberRecord,
        cx: &mut TableCx<'_>,
    ) {
        let depth = row.zone().depth();
        let is_own_zone = row.kind() == Kind::Zone
            && sender.region.depth() > depth
            && sender.region.common_depth(&self.region) == depth
            && sender.region.ancestor(depth + 1).last_name() == row.name();
        if is_own_zone {
            self.report(sender.address, depth, row.key(cx.crypto), row.version(), cx);
        }
    }

    /// Notifies a peer of the first agent in its row-version list, other than the peer itself,
    /// whose row has been dropped here.
    pub(crate) fn report_listed(
        &mut self,
        sender: RowKey,
        to: SocketAddr,
        theirs: &Inventory,
        cx: &mut TableCx<'_>,
    ) {
        let depth = usize::from(theirs.depth);
        if depth + 1 == self.levels.len() && theirs.as_report().is_none() {
            let mut others = theirs.lines.iter().filter(|line| line.key != sender);
            others.any(|line| self.report(to, depth, line.key, line.version, cx));
        }
    }

    /// Notifies the peer `to` if this agent has dropped the table row `key` at version `listed` or
    /// higher. Returns whether that is the case.
    fn report(
        &mut self,
        to: SocketAddr,
        depth: usize,
        key: RowKey,
        listed: Version,
        cx: &mut TableCx<'_>,
    ) -> bool {
        let level = self.levels.get(depth).filter(|level| level.find(key).is_none());
        let dropped = level.and_then(|level| level.highest(key)).filter(|it| listed <= *it);
        let Some((version, depth)) = dropped.zip(u8::try_from(depth).ok()) else { return false };
        let lines = alloc::vec![InventoryLine { key, version, hash: 0 }];
        let report = Inventory { depth, from: key, to: key, lines };
        if self.budget.take_report(&report) {
            cx.outbox.send(to, &[Frame::Inventory(report)]);
        }
        true
    }

    /// Returns whether a peer's message is a report of a dropped row. If the row is of a zone that
    /// this agent represents, republishes it with a higher version.
    pub(super) fn on_dropped(&mut self, report: &Inventory, cx: &mut TableCx<'_>) -> bool {
        let depth = usize::from(report.depth) + 1;
        let Some((key, version)) = report.as_report() else { return false };
        if self.zone_keys.get(depth) != Some(&key) {
            // The detector handles a report of an agent.
            return depth == self.levels.len() && self.agent(key).is_some();
        }
        // The report is not signed, so it must not push the counter to where rows are refused.
        let is_plausible = version.counter < cx.wall_ms / 2;
        if is_plausible && self.own.is_present() && self.speaks_for(depth) {
            self.reissue_zone(depth, version.counter, cx);
        }
        true
    }
}
