//! The supervisor's decisions: one pure function from facts to the next action.

use spinglass_core::MemberId;

use super::facts::{Facts, Log, Member, Phase, number};
use super::timing::{ANSWER, FRESH, LIVE, POLL, REPORT};
use crate::ordered::Position;
use crate::store::beacon::Stage;
use crate::store::command::Extended;
use crate::store::identity::{Absorbed, StoreId};
use crate::store::{REPLICAS_MAX, StoreError};

#[derive(Debug)]
pub(super) enum Action {
    Enter(Phase),
    /// Take this for the fleet's store.
    Learn(StoreId),
    Start(Start),
    /// Save the replica's state as the copy, since joining again replaces it.
    SaveCopy,
    /// Save the copy and stop the replica. `Log::Absent` deletes both the log and the copy.
    Stop(Log),
    /// Abandon the replica for another store, or another group of the same store.
    Switch(StoreId),
    /// The same, after the known store has ended. Its keys are saved at once, since the successor
    /// may admit this agent late or never.
    GiveWay(StoreId),
    /// Remember the store from which the copy came, and save the copy's diverged keys.
    SetAside(Absorbed),
    /// Delete the copy, and become active.
    Activate,
    BeginProgramLog,
    EndProgramLog,
    Resign,
    Exit,
    /// Answer the operator's request for a recovery, and carry it out if it is confirmed.
    Recover(Result<(), StoreError>),
    Propose(Extended),
    /// Propose to freeze the store's rank for these rivals, with this number of keepers.
    Freeze(Vec<StoreId>, u8),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Start {
    /// Resume from the log, or else join the known store.
    Join,
    /// Discard the log, and join as a new member.
    Rejoin,
    Found,
    /// Found a store in place of the lost one, from the copy.
    Recover,
}

/// Returns the first action that a rule asks for.
///
/// The order matters. An agent that has just learned of a store must not found one. Proposals come
/// last, because they block without a quorum, and one ends the turn.
pub(super) fn next_action(facts: &Facts) -> Option<Action> {
    let rules = [
        Facts::follow_replica,
        Facts::learn_store,
        Facts::keep_program_log,
        Facts::recover,
        Facts::shut_down,
        Facts::start_replica,
        Facts::shed_replica,
        Facts::reconcile_copy,
        Facts::lead,
    ];
    rules.into_iter().find_map(|rule| rule(facts))
}

impl Facts {
    fn follow_replica(&self) -> Option<Action> {
        let member = self.member.as_ref()?;
        if self.phase == Phase::Ended {
            // Followers learn from the leader that `GiveWay` has committed. If it left at once,
            // they would wait in a group that has ended until a beacon redirected them.
            let has_followers = self.leadership().is_some() && member.status.view.members.len() > 1;
            let successor = member.identity.as_ref()?.successor?;
            let lingers = has_followers && self.time_in_phase() < ANSWER;
            return (!lingers).then_some(Action::GiveWay(successor));
        }
        if self.inside().is_some() && !member.is_in_view() {
            return Some(Action::SaveCopy);
        }
        if let Some(known) = self.known.filter(|known| is_outranked(member, *known)) {
            return Some(Action::Switch(known));
        }
        let has_twin = self.fleet.is_displaced || member.incarnation != self.fleet.incarnation;
        let is_shed = member.has_resigned && !member.status.view.members.contains(&self.own);
        let log = match () {
            () if self.shutdown.is_some() || !(has_twin || member.has_ended) => return None,
            () if is_shed => Log::Absent,
            // The leader of a legacy store does not report whether it can spare a member.
            () if has_twin && member.identity.is_some() => Log::Stale(member.status.voters.clone()),
            () => Log::Current,
        };
        Some(Action::Stop(log))
    }

    /// Learns the id of the fleet's store, or of a store that has replaced the known one.
    fn learn_store(&self) -> Option<Action> {
        let Some(known) = self.known else {
            let best = self.live_beacons().max_by_key(|it| it.stage).and_then(|it| it.store);
            return best.filter(|_| self.member.is_none()).map(Action::Learn);
        };
        if known == StoreId::LEGACY {
            // The store was upgraded. A member finds that in its log.
            let is_gone = !self.is_within(self.live_at, FRESH) && self.member.is_none();
            let upgraded = self.live_beacons().filter_map(|it| it.store).find(|it| *it != known);
            return upgraded.filter(|_| is_gone).map(Action::Learn);
        }
        // A store that gave way has ended for certain, so its agents move at once. A recovery only
        // presumes it dead, and it may still work on this side of a partition. Then the agent moves
        // only if it sees no leader of its own store, and the successor is serving.
        let is_silent = !self.is_within(self.live_at.or(Some(self.started)), 2 * REPORT);
        self.beacons(FRESH).find_map(|(_, beacon)| {
            let successor = beacon.store.filter(|store| *store != known)?;
            if beacon.absorbed.iter().find(|former| former.id == known)?.has_ended {
                return Some(Action::GiveWay(successor));
            }
            (is_silent && beacon.stage == Stage::Serving).then_some(Action::Switch(successor))
        })
    }

    fn start_replica(&self) -> Option<Action> {
        match self.phase {
            Phase::Failed(_) if self.time_in_phase() >= POLL => {
                return Some(Action::Enter(Phase::Outside));
            }
            Phase::Outside | Phase::Campaigning => (),
            _ => return None,
        }
        let start = match (&self.log, self.known) {
            (Log::Absent, None) => return self.campaign(),
            _ if self.phase == Phase::Campaigning => return Some(Action::Enter(Phase::Outside)),
            _ if self.fleet.is_displaced => None,
            (Log::Stale(keepers), _) => self.start_after_twin(keepers),
            (Log::Unconfirmed | Log::Current, _) => Some(Start::Join),
            // An unreachable store may still be serving elsewhere. Founding another one would let
            // both grant the same lock, so only an operator may decide that.
            (Log::Absent, Some(_)) => self.should_join().then_some(Start::Join),
        };
        start.map(Action::Start)
    }

    /// A stale log could form a quorum that lacks a committed write. So the agent joins as a new
    /// member if the others have a quorum without it. It resumes only where they never can: beside
    /// a second keeper, which has all committed writes, or alone if no agent has later ones.
    fn start_after_twin(&self, keepers: &[MemberId]) -> Option<Start> {
        let has_polled = !self.is_within(self.grown_at.max(Some(self.phase_since)), LIVE);
        if let Some(leader) = self.leader(FRESH) {
            // After that long, the leader lists this agent as failing, or it is no keeper any more.
            let is_counted = !has_polled
                && keepers.contains(&self.own)
                && !leader.failing_keepers.contains(&number(&self.own));
            if 2 * (leader.silent_keepers + usize::from(is_counted)) < leader.keepers {
                return Some(Start::Rejoin);
            }
        }
        let mut members = self.beacons(FRESH).filter(|(_, it)| it.store == self.known);
        let is_safe = match keepers.len() {
            0 | 1 => members.all(|(_, it)| it.revision <= self.copied_revision().0),
            2 => members.any(|(id, it)| keepers.contains(&id) && it.stage > Stage::Outside),
            _ => false,
        };
        (has_polled && is_safe).then_some(Start::Join)
    }

    fn should_join(&self) -> bool {
        let (own, leader) = (number(&self.own), self.leader(FRESH));
        let is_server = self.host.is_server && self.host.may_keep;
        // A keeper whose log is gone is still a member, so the leader does not invite it.
        let is_missed = leader.is_some_and(|it| it.failing_keepers.contains(&own));
        leader.is_some_and(|it| it.invited.contains(&own) || is_server && it.members < REPLICAS_MAX)
            || is_missed && self.host.may_keep
            || self.is_used && self.wants_replica()
            || self.has_foreign_copy()
    }

    /// Lets the store account for this agent's saved copy.
    ///
    /// Clients may hold revisions and fencing tokens from the store that the copy came from. If the
    /// present store issued lower ones, a stale lock holder would outrank the current one. `Absorb`
    /// therefore raises the revision above the copy's before this replica serves. A legacy store
    /// has no such command.
    ///
    /// Diverged writes are not merged, since both stores may have acknowledged conflicting ones.
    fn reconcile_copy(&self) -> Option<Action> {
        let member = self.inside().filter(|it| it.is_live() && self.phase == Phase::Reconciling)?;
        let (identity, generation) = (member.identity.as_ref(), member.status.generation);
        let copy = self.copy.as_ref().and_then(|it| Some((it, it.former(identity, generation)?)));
        let Some((copy, former)) = copy else { return Some(Action::Activate) };
        if !self.formers.iter().any(|it| it.id == former.id) {
            return Some(Action::SetAside(former));
        }
        let Some(identity) = identity else { return Some(Action::Activate) };
        let floor = if copy.state.writes() > 0 { copy.state.highest() } else { Position(0) };
        if identity.has_recorded(&former) && member.applied >= floor {
            return Some(Action::Activate);
        }
        let earlier = copy.state.identity.iter().flat_map(|it| &it.absorbed).copied();
        let stores = [former].into_iter().chain(earlier.filter(|it| it.id != identity.id));
        let absorb = Extended::Absorb { stores: stores.collect(), floor: floor.0 };
        (!member.is_proposing).then_some(Action::Propose(absorb))
    }
}

/// Whether the store was recovered without this member.
fn is_outranked(member: &Member, known: StoreId) -> bool {
    member
        .observed
        .outranked_by
        .is_some_and(|(store, _)| [known, member.generation()].contains(&store))
}
