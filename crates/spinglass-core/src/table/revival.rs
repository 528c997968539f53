//! The return of a zone whose row others have dropped.
//!
//! They refuse its versions up to the dropped one. If all agents of the zone have restarted, none
//! knows that version, and their counter begins again. So an agent that refuses the row reports the
//! version, in an inventory of this one line with the hash 0, and the zone continues from there.

use super::{Inventory, InventoryLine, Kind, Table, TableCx, UnverifiedRow};
use crate::members::MemberRecord;
use crate::wire::frame::types::Frame;

impl Table {
    /// Reports the dropped version if an agent sends a row of its own zone that is no later.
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
        let Some(level) = self.levels.get(depth).filter(|_| is_own_zone) else { return };
        let key = row.key(cx.crypto);
        if level.find(key).is_none()
            && let Some(version) = level.highest(key).filter(|it| row.version() <= *it)
            && let Ok(depth) = u8::try_from(depth)
        {
            let lines = alloc::vec![InventoryLine { key, version, hash: 0 }];
            let report = Inventory { depth, from: key, to: key, lines };
            if self.bytes_left.take_report(&report) {
                cx.outbox.send(sender.address, &[Frame::Inventory(report)]);
            }
        }
    }

    /// Returns whether an inventory is such a report. A representative then issues its zone's row
    /// with a later version.
    pub(super) fn on_dropped(&mut self, report: &Inventory, cx: &mut TableCx<'_>) -> bool {
        let depth = usize::from(report.depth) + 1;
        let [InventoryLine { key, version, hash: 0 }] = report.lines[..] else { return false };
        if report.from != report.to || self.zone_keys.get(depth) != Some(&key) {
            return false;
        }
        // The report is not signed, so it must not push the counter to where rows are refused.
        let is_plausible = version.counter < cx.wall_ms / 2;
        if is_plausible && !self.has_left && !self.is_suspended && self.speaks_for(depth) {
            self.reissue_zone(depth, version.counter, cx);
        }
        true
    }
}
