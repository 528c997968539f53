//! How often representatives compare tables with other zones: a [`Trickle`] timer paces that.
//! News above the region, a suspicion or an overdue row resets it. A row that is only
//! refreshed does not, or no fleet would ever be quiet.
//!
//! Comparisons within a region are not paced. They cost no link anything, and let an agent that has
//! missed news find it within a round.

use super::level::Level;
use super::{ATTRIBUTE_BYTES_MAX, Table, TableRow};
use crate::interest;
use crate::trickle::Trickle;

/// The longest interval in rounds, which is below that at which zones refresh their rows.
const INTERVAL_MAX: u8 = 8;

#[derive(Debug)]
pub(super) struct Pacing {
    timer: Trickle<INTERVAL_MAX>,
    may_be_quiet: bool,
}

impl Pacing {
    pub(super) const NEW: Self = Self { timer: Trickle::RESET, may_be_quiet: false };
}

impl Table {
    /// Whether every agent and zone in the table announces that it reads histories.
    pub(crate) fn all_read_histories(&self) -> bool {
        let mut lines = self.levels.iter().flat_map(Level::children);
        lines.all(|line| !interest::lacks_history(line.row.attributes()))
    }

    /// Whether a row lacks the flag for histories although it has room for it, while this agent
    /// has that flag.
    pub(crate) fn is_outdated(&self, row: &TableRow) -> bool {
        let attributes = row.attributes();
        self.own.has_history()
            && row.key() != self.own.key()
            && interest::lacks_history(attributes)
            && attributes.encoded_bytes() + interest::FEATURES_BYTES <= ATTRIBUTE_BYTES_MAX
    }

    /// Whether gossip may slow down. A member without histories depends on steady gossip, and so
    /// does one that is in no tree.
    pub(crate) const fn may_be_quiet(&self) -> bool {
        self.pacing.may_be_quiet
    }

    /// Whether this agent compares tables for its zone at `depth`. At rest, the first
    /// representative suffices.
    pub(super) fn compares_for(&self, depth: usize) -> bool {
        let rank = self.own_zone(depth).and_then(|line| self.rank(line.row.contacts()));
        rank.is_some_and(|rank| rank == 0 || self.pacing.timer.interval() < INTERVAL_MAX)
    }

    /// Draws whether this agent tries one of its `lost` addresses now. At rest the agents share
    /// that search, in the ratio of the lost to the living. So a small site that is cut off does
    /// not slow down.
    pub(crate) fn searches_now(&mut self, lost: usize) -> bool {
        self.pacing.timer.interval() < INTERVAL_MAX || self.rng.index(self.agents_in_all()) < lost
    }

    pub(crate) const fn reset_timer(&mut self) {
        self.pacing.timer = Trickle::RESET;
    }

    /// Advances the timer, and returns whether other zones are contacted in this round.
    pub(super) fn are_zones_due(&mut self) -> bool {
        self.pacing.may_be_quiet = self.own.has_history()
            && !self.own.is_suspended()
            && !self.is_joining()
            && self.all_read_histories();
        let overdue = self.round.saturating_sub(self.config.silent_rounds / 4 * 3);
        let mut zones = self.levels.iter().rev().skip(1).flat_map(Level::children);
        if !self.may_be_quiet() || zones.any(|line| line.last_seen < overdue) {
            self.pacing.timer = Trickle::RESET;
        }
        self.pacing.timer.on_round(&mut self.rng)
    }
}
