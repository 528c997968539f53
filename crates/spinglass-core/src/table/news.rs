//! News: a row with new content is passed on at once to a few agents; rounds bring it to the rest.
//!
//! This is rumour mongering (Demers et al., PODC 1987, section 1.4): an agent that receives such a
//! row passes it on once, to three random agents per level that it gossips at. That reaches 94 in
//! 100 within a fraction of a round, at three times a row's bytes per agent. Comparing tables
//! brings the row to the rest, so loss costs rounds only at the agents that it affects.
//!
//! Invariants: each agent passes each row on once; at most `NEWS_PER_ROUND` times per round, at
//! most [`NEWS_BYTES_MAX`] bytes at once, all within the round's budget of bytes. A row refreshed
//! without a change is not news.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::level::Level;
use super::round_budget::Use;
use super::{Table, TableCx};
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::table::gossip::LINE_BYTES_MIN;
use crate::wire::table::row::TableRow;

/// The number of peers per zone level to which a changed row is pushed at once: three reach 94 % of
/// the agents, two only 80 %. In `lab rounds`, an update reached the last of 625 agents in 2.2
/// rounds with two, and in 1.6 rounds with three, for equal traffic, since reconciliation then
/// sends fewer rows.
const NEWS_FANOUT: usize = 3;
/// Maximum bytes of changed rows in one immediate push, chosen to fit the smallest datagram size.
const NEWS_BYTES_MAX: usize = 1000;
/// A changed row waits for the gossip interval divided by this number before it is pushed, so that
/// other changes can be batched with it.
pub(crate) const NEWS_WAIT_PARTS: u32 = 32;

impl Table {
    /// Whether changed rows are waiting to be pushed to peers, and another push is allowed in this
    /// round.
    pub(crate) const fn has_news(&self) -> bool {
        (self.changes.has_news() || self.own.is_changed()) && self.budget.may_push()
    }

    /// Pushes recently changed rows to peers, together with the zone summaries recomputed from
    /// them.
    pub(crate) fn on_news(&mut self, cx: &mut TableCx<'_>) {
        self.budget.on_push();
        if self.own.is_changed() {
            self.issue_own(cx);
        }
        if self.own.is_present() {
            self.issue_zones_at_once(cx);
        }
        self.pass_on(cx);
    }

    /// Pushes the most recently changed rows to a few random peers. Rows that do not fit are left
    /// to periodic gossip.
    pub(super) fn pass_on(&mut self, cx: &mut TableCx<'_>) {
        self.changes.on_passed_on();
        self.announce_interest(cx);
        let mut lines: Vec<_> = self.levels.iter_mut().flat_map(Level::take_news).collect();
        if lines.iter().any(|(_, row)| *row.zone() != self.region) {
            self.reset_timer();
        }
        // The newest first, then the nearest, which matter to most of the receivers.
        lines.sort_by_key(|(last_seen, row)| Reverse((*last_seen, row.zone().depth())));
        let mut filled = 0;
        let fits = |row: &Arc<TableRow>| {
            filled += row.encoded().len() + FRAME_HEADER_BYTES;
            filled <= NEWS_BYTES_MAX
        };
        let rows: Vec<_> = lines.into_iter().map(|(_, row)| row).take_while(fits).collect();
        if rows.is_empty() {
            return;
        }
        let leaf = self.levels.len() - 1;
        for depth in (0..=leaf).rev() {
            if depth < leaf && !self.speaks_for(depth + 1) {
                continue;
            }
            let shared = |row: &&Arc<TableRow>| row.zone().depth() <= depth;
            let rows: Vec<_> = rows.iter().filter(shared).cloned().collect();
            let fanout = self.effort.of(self.news_fanout(depth), &mut self.rng);
            let mut partners: Vec<_> =
                (0..fanout).filter_map(|_| self.choose_sibling(depth)).collect();
            // A quiet zone that chance leaves out would not ask for seconds.
            let next = self.next_zones(depth).next().filter(|_| self.may_be_quiet());
            partners.extend(next.and_then(|zone| zone.row.contacts().first()));
            partners.sort_unstable();
            partners.dedup();
            for to in partners {
                // A zone's row does not cross a link back to where it came from.
                let is_news = |row: &&Arc<TableRow>| {
                    depth == leaf || !self.may_be_quiet() || !row.contacts().contains(&to)
                };
                let rows = rows.iter().filter(is_news).cloned().collect();
                self.send_rows(to, rows, Use::News, cx);
            }
        }
    }

    /// Returns how many peers at `depth` a changed row is pushed to. If the table is too large to
    /// reconcile within a round's budget, the push alone must reach everyone: with n agents and
    /// fan-out k, it misses n exp(-k).
    fn news_fanout(&self, depth: usize) -> usize {
        let lines = self.levels.get(depth).map_or(0, |level| level.lines().len());
        let compared = self.config.bytes_per_round / LINE_BYTES_MIN / 2;
        if lines > compared { lines.ilog2() as usize } else { NEWS_FANOUT }
    }

    /// Marks all changed rows as already forwarded, so that none is pushed to peers.
    pub(super) fn forget_news(&mut self) {
        self.changes.on_passed_on();
        self.own.take_new_interest();
        for level in &mut self.levels {
            for _ in level.take_news() {}
        }
    }
}
