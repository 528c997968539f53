//! The rules for continuing after the store's keepers are lost. Only an operator may decide that.

use std::time::Duration;

use super::facts::Facts;
use super::rules::Action;
use super::timing::{FRESH, LIVE, POLL};
use crate::ordered::{OrderedError, Position};
use crate::store::StoreError;
use crate::store::beacon::{Beacon, Stage};
use crate::store::command::Extended;
use crate::store::identity::{Absorbed, StoreId};

impl Facts {
    /// Checks an operator's request, once the other agents have answered the poll.
    ///
    /// Recovery founds a store from this agent's copy, without any later writes. So it is refused
    /// while the store has a leader, and referred to an agent that has more of it and may recover
    /// it. Agents behind a partition cannot answer: the operator must rule them out.
    pub(super) fn recover(&self) -> Option<Action> {
        let waited = self.now.since(self.recovery?.since);
        let is_relevant = |it: &Beacon| it.store.is_some() && it.store == self.known.or(it.store);
        let peers = || self.beacons(FRESH).filter(|(_, it)| is_relevant(it));
        let own = self.copied_revision().0;
        let has_more = |it: &Beacon| it.stage == Stage::Paused || it.revision > own;
        let better = peers().filter(|(_, it)| it.traits.may_keep && has_more(it));
        let is_live =
            self.is_within(self.live_at, POLL) || peers().any(|it| it.1.stage >= Stage::Live);
        // Repair still brings a new agent the last beacons of a leader that has just died.
        if waited < if is_live && self.inside().is_none() { LIVE } else { POLL } {
            return None;
        }
        Some(Action::Recover(match better.max_by_key(|(_, it)| (it.stage, it.revision)) {
            _ if self.is_serving() && !self.lost_stores().is_empty() => Ok(()),
            _ if self.inside().is_some() || is_live => Err(OrderedError::NotLost.into()),
            Some((id, _)) => Err(StoreError::RecoverElsewhere(id)),
            None => Ok(()),
        }))
    }

    /// The beacons of agents that wait for another store than the known one, of which no replica
    /// is seen that could serve or be recovered.
    pub(super) fn lost_stores(&self) -> Vec<(StoreId, &Beacon)> {
        let identity = self.inside().and_then(|member| member.identity.as_ref());
        let is_other = |store: &StoreId| {
            ![self.known, Some(StoreId::LEGACY)].contains(&Some(*store))
                && identity.is_none_or(|it| it.find(*store).is_none())
        };
        let others = || {
            self.beacons(Duration::MAX).filter_map(|(_, it)| Some((it.store.filter(is_other)?, it)))
        };
        let holds = |it: &Beacon| {
            it.stage >= Stage::Live
                || it.is_candidate
                || it.stage == Stage::Paused && it.traits.may_keep
        };
        let held: Vec<StoreId> = others().filter(|it| holds(it.1)).map(|it| it.0).collect();
        others().filter(|(store, _)| !held.contains(store)).collect()
    }

    /// As the leader of a store that an operator has put in place of an unknown one, names the lost
    /// stores as their agents appear, so that these move here. Revisions rise above theirs.
    pub(super) fn replace_lost_store(&self) -> Option<Action> {
        let member = self.inside()?;
        member.identity.as_ref()?.find(Absorbed::UNKNOWN.id)?;
        let (store, beacon) = self.lost_stores().into_iter().max_by_key(|it| it.1.recoveries)?;
        let floor = Position::after_recoveries(beacon.recoveries.saturating_add(1).into());
        let floor = if floor > member.applied { floor.0 } else { 0 };
        let stores = vec![Absorbed::presumed_lost(store)];
        Some(Action::Propose(Extended::Absorb { stores, floor }))
    }
}
