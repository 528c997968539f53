//! The bytes of its tables that an agent may still send in this round.
//!
//! Invariant: comparisons never use up the bytes for news, nor inventories those for rows.

use alloc::vec::Vec;

use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::table::gossip::Inventory;

/// The per-round byte budget for serving table downloads to joining agents, as a multiple of the
/// gossip budget.
const LISTING_TIMES: usize = 16;
/// Maximum number of immediate pushes of changed rows between two gossip rounds. It bounds the load
/// caused by an agent whose row changes pub(super) constantly.
const NEWS_PER_ROUND: u32 = 4;

/// The remaining byte budget of a table gossip round. Row-version lists (inventories) may use half,
/// and together with the rows sent in response three quarters. So rows and fresh updates still flow
/// if a table is too large to compare in full.
#[derive(Debug, Clone, Copy)]
pub(super) struct RoundBudget {
    all: usize,
    comparing: usize,
    inventories: usize,
    /// Bytes for the downloads of joining agents.
    listing: usize,
    /// How many more times changed rows may be pushed to peers.
    pushes: u32,
}

/// The kind of table gossip traffic, which determines the byte budgets that it is charged to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    Inventory,
    /// Table rows sent during reconciliation, because a peer lacks them.
    Rows,
    News,
}

impl RoundBudget {
    /// The budget before the first round, in which nothing is pushed.
    pub(super) const fn new(bytes_per_round: usize) -> Self {
        Self {
            all: bytes_per_round,
            comparing: bytes_per_round - bytes_per_round / 4,
            inventories: bytes_per_round / 2,
            listing: bytes_per_round.saturating_mul(LISTING_TIMES),
            pushes: 0,
        }
    }

    pub(super) const fn begin_round(&mut self, bytes_per_round: usize) {
        *self = Self { pushes: NEWS_PER_ROUND, ..Self::new(bytes_per_round) };
    }

    pub(super) const fn listing_bytes(&self) -> usize {
        self.listing
    }

    pub(super) const fn spend_on_listing(&mut self, bytes: usize) {
        self.listing -= bytes;
    }

    pub(super) const fn may_push(&self) -> bool {
        self.pushes > 0
    }

    pub(super) const fn on_push(&mut self) {
        self.pushes = self.pushes.saturating_sub(1);
    }

    /// Charges a report of a dropped table row to the round's byte budget, as [`take`](Self::take)
    /// does. Returns whether it fits.
    pub(super) fn take_report(&mut self, report: &Inventory) -> bool {
        let mut bytes = Vec::new();
        report.encode(&mut bytes);
        self.take(Use::News, bytes.len() + FRAME_HEADER_BYTES)
    }

    /// Charges `bytes` to the round's gossip budgets for this kind of traffic. Returns `false`,
    /// charging nothing, if they do not fit.
    pub(super) fn take(&mut self, what: Use, bytes: usize) -> bool {
        let is_comparing = what != Use::News;
        let fits = bytes <= self.all
            && (!is_comparing || bytes <= self.comparing)
            && (what != Use::Inventory || bytes <= self.inventories);
        if fits {
            self.all -= bytes;
            self.comparing = self.comparing.saturating_sub(if is_comparing { bytes } else { 0 });
            let listed = if what == Use::Inventory { bytes } else { 0 };
            self.inventories = self.inventories.saturating_sub(listed);
        }
        fits
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_use_leaves_room_for_the_more_urgent_ones() {
        let mut budget = RoundBudget::new(100);
        for (what, bytes) in [(Use::Inventory, 50), (Use::Rows, 25), (Use::News, 25)] {
            assert!(!budget.take(what, bytes + 1) && budget.take(what, bytes));
        }
        budget.begin_round(100);
        assert!(budget.take(Use::News, 100));
    }
}
