//! How a new agent learns its region, and how the region learns what an agent subscribes to.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::listing::Listing;
use super::lost_exchange::Exchanges;
use super::round_budget::Use;
use super::{Table, TableCx};
use crate::interest;

/// A joining agent gossips at a faster rate for at least this many rounds, and for up to
/// `SEARCH_ROUNDS` if it cannot find its region.
const JOIN_ROUNDS: u32 = 10;
const SEARCH_ROUNDS: u32 = 100;
/// Fast gossip rounds that an agent runs after finding its region, if no synchronized member sent
/// it a full table listing (all may be new). Several are needed, since any
/// one partner may lack a new row.
const SYNC_ROUNDS: u8 = 6;
/// Announcing changed subscriptions may use at most a round's byte budget divided by this number.
const ANNOUNCEMENT_ONE_IN: usize = 4;

/// The number of rounds for which an agent remembers that a full zone table refused a member.
const REFUSED_ROUNDS: u32 = 60;

/// A joining agent's progress in downloading the membership table of its region.
#[derive(Debug, Default)]
pub(super) struct Join {
    pub(super) listing: Option<Box<Listing>>,
    stage: Stage,
    /// Gossip rounds left until the agent counts as synchronized even without a full table listing.
    syncs_left: u8,
    /// The address of the member from which this agent downloaded the tables, and which therefore
    /// holds this agent's row.
    pub(super) introducer: Option<SocketAddr>,
    /// The longest time that a page of the table download took to arrive, in milliseconds.
    pub(super) round_trip_ms: u16,
    /// The last round in which a full table refused a member: either this agent refused another, or
    /// was itself refused.
    pub(super) refused_round: Option<u32>,
    pub(super) exchanges: Exchanges,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    /// The agent has not yet completed a download of the membership tables.
    #[default]
    Unlisted,
    /// The agent has downloaded the tables, but from a member that is outside its region or may not
    /// know all members.
    Compared,
    /// The agent has downloaded all live table rows from a fully synchronized member.
    Listed,
    /// The table download timed out, although some known members support it.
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

    /// Whether this agent's view of its region is complete: it is synchronized, its table download
    /// did not time out, and no member was refused for lack of capacity.
    #[must_use]
    pub fn knows_members(&self) -> bool {
        self.is_synchronized() && self.join.stage != Stage::Failed && !self.has_refused()
    }

    /// Whether, in the last minute, a full zone table caused this agent to be refused or to refuse
    /// another member.
    #[must_use]
    pub fn has_refused(&self) -> bool {
        self.join.refused_round.is_some_and(|round| self.round - round <= REFUSED_ROUNDS)
    }

    /// Returns an upper bound on the round-trip time to the members that this agent joined through,
    /// or zero if none has sent its tables.
    #[must_use]
    pub fn join_round_trip(&self) -> Duration {
        Duration::from_millis(self.join.round_trip_ms.into())
    }

    fn awaits_listing(&self) -> bool {
        let mut rows = self.levels.iter().flat_map(|level| level.children());
        let is_own = |key| key == self.own.key() || self.zone_keys.contains(&key);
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

    /// Finishes the initial table download. `is_reliable` means that every table came from a
    /// synchronized member.
    pub(super) fn end_listing(&mut self, is_reliable: bool, cx: &mut TableCx<'_>) {
        self.join.listing = None;
        self.join.stage = if is_reliable { Stage::Listed } else { Stage::Compared };
        if is_reliable {
            self.join.syncs_left = 0;
            self.announce_interest(cx);
        }
    }

    /// Whether digests should be withheld because the initial table download would deliver the same
    /// rows. This includes the round of its first request.
    pub(super) fn is_being_listed(&self) -> bool {
        self.join.listing.as_ref().is_some_and(|it| it.is_under_way() || self.round == 1)
    }

    fn has_seeds(&self) -> bool {
        self.addresses.seeds().iter().any(|seed| seed != self.own.address())
    }

    /// Whether this agent has not found its region yet: it knows no other agent, or a zone of its
    /// path has representatives that it does not know.
    #[must_use]
    pub(crate) fn is_searching(&self) -> bool {
        let leaf = self.levels.len() - 1;
        let knows_any = self.levels.iter().any(|level| level.children().nth(1).is_some());
        let finds_stranger = (1..=leaf).any(|depth| !self.unknown_speakers(depth).is_empty());
        self.round < SEARCH_ROUNDS && (!knows_any && self.has_seeds() || finds_stranger)
    }

    /// Sends this agent's row directly to every agent of a small region after its subscriptions
    /// change. Gossip misses some agents for a round or two, and publishers among them would not
    /// send to this agent.
    pub(super) fn announce_interest(&mut self, cx: &mut TableCx<'_>) {
        if self.join.syncs_left > SYNC_ROUNDS / 2 || !self.own.take_new_interest() {
            return;
        }
        let Some(region) = self.levels.last() else { return };
        let Some(own) = region.find(self.own.key()).map(|line| Arc::clone(&line.row)) else {
            return;
        };
        let most = self.config.bytes_per_round / ANNOUNCEMENT_ONE_IN / own.encoded().len();
        let others = region.children().filter(|line| line.key() != self.own.key());
        let others: Vec<_> = others.filter_map(|it| it.row.contacts().first().copied()).collect();
        if others.len() <= most {
            for to in others {
                self.send_rows(to, alloc::vec![Arc::clone(&own)], Use::News, cx);
            }
        }
    }
}
