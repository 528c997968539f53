//! How a new agent learns its region, and how the region learns what an agent subscribes to.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::gossip::Use;
use super::{Table, TableCx};

/// Rounds that a new agent runs faster than others: the minimum, and the maximum if it does not
/// find its region.
const JOIN_ROUNDS: u32 = 10;
const SEARCH_ROUNDS: u32 = 100;
/// Fast rounds after an agent has found its region. Its seed may have sent only a few rows, and any
/// single partner may lack a new one.
const SYNC_ROUNDS: u8 = 6;
/// An announcement of subscriptions may use one part in so many of a round's budget.
const ANNOUNCEMENT_ONE_IN: usize = 4;

impl Table {
    /// Whether this agent is new, or does not know its region yet.
    pub(crate) fn is_joining(&self) -> bool {
        self.round < JOIN_ROUNDS && self.has_seeds() || !self.is_synchronized()
    }

    /// Whether this agent has found its region and has compared tables several times since, so that
    /// it knows the subscribers there. An agent that has given up its search counts, too.
    #[must_use]
    pub fn is_synchronized(&self) -> bool {
        self.syncs_left == 0 && !self.is_searching()
    }

    pub(super) fn count_sync(&mut self) {
        self.syncs_left =
            if self.is_searching() { SYNC_ROUNDS } else { self.syncs_left.saturating_sub(1) };
    }

    fn has_seeds(&self) -> bool {
        self.seeds.iter().any(|seed| seed != self.address)
    }

    /// Whether this agent has not found its region yet: it knows no other agent, or a zone of its
    /// path has representatives that it does not know.
    #[must_use]
    pub fn is_searching(&self) -> bool {
        let leaf = self.levels.len() - 1;
        let knows_any = self.levels.iter().any(|level| level.children().nth(1).is_some());
        let finds_stranger = (1..=leaf).any(|depth| !self.unknown_speakers(depth).is_empty());
        self.round < SEARCH_ROUNDS && (!knows_any && self.has_seeds() || finds_stranger)
    }

    /// Sends the own row to every agent of a small region, after its subscriptions have changed.
    /// Rumours miss some agents for a round or two, and a sender among those would skip this one.
    pub(super) fn announce_interest(&mut self, cx: &mut TableCx<'_>) {
        if self.syncs_left > SYNC_ROUNDS / 2 || !core::mem::take(&mut self.has_new_interest) {
            return;
        }
        let Some(region) = self.levels.last() else { return };
        let Some(own) = region.find(self.own).map(|line| Arc::clone(&line.row)) else { return };
        let most = self.config.bytes_per_round / ANNOUNCEMENT_ONE_IN / own.encoded().len();
        let others = region.children().filter(|line| line.key() != self.own);
        let others: Vec<_> = others.filter_map(|it| it.row.contacts().first().copied()).collect();
        if others.len() <= most {
            for to in others {
                self.send_rows(to, alloc::vec![Arc::clone(&own)], Use::News, cx);
            }
        }
    }
}
