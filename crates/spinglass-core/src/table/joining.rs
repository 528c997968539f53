//! How a new agent learns its region, and how the region learns what an agent subscribes to.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::gossip::Use;
use super::listing::Listing;
use super::{Table, TableCx};
use crate::interest;

/// Rounds that a new agent runs faster than others: the minimum, and the maximum if it does not
/// find its region.
const JOIN_ROUNDS: u32 = 10;
const SEARCH_ROUNDS: u32 = 100;
/// Fast rounds after an agent has found its region, if no synchronized member has listed it: all
/// may be new, or of a release without listings. Any single partner may lack a new row.
const SYNC_ROUNDS: u8 = 6;
/// An announcement of subscriptions may use one part in so many of a round's budget.
const ANNOUNCEMENT_ONE_IN: usize = 4;

/// Rounds for which a refusal by a full region counts.
const REFUSED_ROUNDS: u32 = 60;

/// How far an agent has come in learning its region.
#[derive(Debug, Default)]
pub(super) struct Join {
    pub(super) listing: Option<Box<Listing>>,
    stage: Stage,
    /// Comparisons that it still makes before it counts as synchronized without a listing.
    syncs_left: u8,
    /// The member that has listed the tables, and so holds this agent's row.
    pub(super) introducer: Option<SocketAddr>,
    /// The longest wait for a page.
    pub(super) round_trip_ms: u16,
    /// The last round in which a table had no room for a member: this agent's, or another's for it.
    pub(super) refused_round: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    /// The agent has no complete listing.
    #[default]
    Unlisted,
    /// The agent has a listing from a member that may not know all others, or from none of its
    /// region.
    Compared,
    /// The agent has the live rows of a synchronized member.
    Listed,
    /// Members that can list their tables have not done so in time.
    Failed,
}

impl Join {
    pub(super) fn is_listed(&self) -> bool {
        self.stage == Stage::Listed
    }
}

impl Table {
    /// Whether this agent is new, or does not know its region yet.
    pub(crate) fn is_joining(&self) -> bool {
        self.round < JOIN_ROUNDS && self.has_seeds() || !self.is_synchronized()
    }

    /// Whether this agent has finished learning its region, so that it knows the subscribers there.
    /// An agent that has given up counts, too: see [`knows_members`](Self::knows_members).
    #[must_use]
    pub fn is_synchronized(&self) -> bool {
        self.join.is_listed()
            || self.join.syncs_left == 0 && !self.is_searching() && !self.awaits_listing()
    }

    /// Whether the agent is synchronized, has not given up, and its region has room for all
    /// members.
    #[must_use]
    pub fn knows_members(&self) -> bool {
        self.is_synchronized() && self.join.stage != Stage::Failed && !self.has_refused()
    }

    /// Whether a member was refused in the last minute, since a zone was full: this one, or another
    /// one here.
    #[must_use]
    pub fn has_refused(&self) -> bool {
        self.join.refused_round.is_some_and(|round| self.round - round <= REFUSED_ROUNDS)
    }

    /// An upper bound of the round trip to the members that this one has joined through; zero if
    /// none has listed its tables.
    #[must_use]
    pub fn join_round_trip(&self) -> Duration {
        Duration::from_millis(self.join.round_trip_ms.into())
    }

    fn awaits_listing(&self) -> bool {
        let mut rows = self.levels.iter().flat_map(|level| level.children());
        let is_own = |key| key == self.own || self.zone_keys.contains(&key);
        self.join.stage == Stage::Unlisted
            && self.join.listing.as_ref().is_some_and(|listing| {
                listing.was_answered()
                    || rows
                        .any(|line| !is_own(line.key()) && interest::scales(line.row.attributes()))
            })
    }

    pub(super) fn count_sync(&mut self) {
        let is_searching = !self.join.is_listed() && self.is_searching();
        let has_failed = self.round >= SEARCH_ROUNDS && self.awaits_listing();
        let join = &mut self.join;
        join.syncs_left =
            if is_searching { SYNC_ROUNDS } else { join.syncs_left.saturating_sub(1) };
        if has_failed {
            join.stage = Stage::Failed;
        } else if join.stage == Stage::Unlisted && is_searching {
            join.listing.get_or_insert_with(|| Box::new(Listing::new()));
        } else if join.stage == Stage::Unlisted && self.is_synchronized() {
            self.join.listing = None;
        }
    }

    /// Ends the listing. It `is_reliable` if synchronized members have listed all tables.
    pub(super) fn end_listing(&mut self, is_reliable: bool, cx: &mut TableCx<'_>) {
        self.join.listing = None;
        self.join.stage = if is_reliable { Stage::Listed } else { Stage::Compared };
        if is_reliable {
            self.join.syncs_left = 0;
            self.announce_interest(cx);
        }
    }

    /// Whether comparisons would only repeat what a listing brings. The first request goes alone.
    pub(super) fn is_being_listed(&self) -> bool {
        self.join.listing.as_ref().is_some_and(|it| it.is_under_way() || self.round == 1)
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
        if self.join.syncs_left > SYNC_ROUNDS / 2 || !core::mem::take(&mut self.has_new_interest) {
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
