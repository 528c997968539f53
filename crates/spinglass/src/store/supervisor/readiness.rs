//! Readiness: whether the operator may stop another agent.
//!
//! An agent is ready once it has its role in a working store, or the store does not need it. It is
//! also ready if there is no working store to wait for. Otherwise an operator who starts agents one
//! by one would wait forever for the first.

use std::time::Duration;

use super::leader::KEEPERS_WITHIN;
use super::routing::WORKS_FOR;
use super::{Member, Supervisor};
use crate::env::{self, Instant};
use crate::ordered::Position;
use crate::store::beacon::{FRESH, Leader, Stage, Traits};
use crate::store::placement::{KEEPERS, keepers_among};
use crate::store::{REPLICAS_MAX, StoreId, VotingRole};

/// The time after its start for which an agent waits to meet others before it counts as ready.
const MEET_WITHIN: Duration = Duration::from_secs(5);
/// How long a starting agent listens for an existing store after meeting other members. A leader of
/// an earlier release sends a message once a second.
const PROBE_FOR: Duration = Duration::from_millis(1_600);
/// How long after meeting other members an agent waits for the store's leader to appear, which it
/// should if there is a quorum.
const LEADER_WITHIN: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(super) struct Readiness {
    /// When this agent first saw another member. `has_probed` says whether its initial search for a
    /// store has finished.
    met_at: Option<Instant>,
    has_probed: bool,
    /// When this agent was last cut off from all other members.
    cut_off_at: Option<Instant>,
    /// Whether, since this agent's start, the store has been seen to have all the voters that it
    /// needs without this agent.
    is_spare: bool,
}

/// Whether an agent would never be chosen as a store voter, even to replace a failing one.
fn is_passed_over(own: &Traits, leader: &Leader) -> bool {
    own.is_client || leader.prefers_others_to(own) || leader.voting_machines.contains(&own.machine)
}

impl Supervisor {
    /// Whether this agent has just started, and asks the others whether there is a store.
    pub(super) const fn is_probing(&self) -> bool {
        !self.readiness.has_probed && self.readiness.met_at.is_some()
    }

    pub(super) fn is_ready(&self) -> bool {
        let Readiness { met_at, has_probed, cut_off_at, is_spare } = self.readiness;
        if !has_probed || self.handover.is_some() {
            return false;
        }
        if self.failure.is_some() {
            return true;
        }
        if !env::is_within(self.live_at, WORKS_FOR) {
            // An election may be under way, or the others have not readmitted this agent yet.
            let has_store = self.known.is_some()
                || self.peers.within(LEADER_WITHIN).any(|(_, it)| it.stage > Stage::Outside);
            return !(has_store && env::is_within(met_at.max(cut_off_at), LEADER_WITHIN));
        }
        match &self.member {
            Some(member) => member.has_role && !member.is_lagging(),
            None => is_spare || !self.traits().may_keep,
        }
    }

    pub(super) fn update_readiness(&mut self) {
        if self.fleet.is_cut_off && self.member.as_ref().is_none_or(|it| !it.is_live()) {
            self.readiness.cut_off_at = Some(Instant::now());
        }
        self.probe();
        self.compare_with_peers();
        self.note_spare();
        self.note_role();
    }

    fn probe(&mut self) {
        // An agent whose seeds answer late has not looked yet.
        if self.readiness.has_probed && self.readiness.met_at.is_some() {
            return;
        }
        let shared = self.node.shared();
        let expects = shared.seeds.has_any() || shared.remembered > 0 || self.options.expect > 1;
        if self.fleet.size == 1 {
            self.readiness.has_probed = !expects || self.started.elapsed() > MEET_WITHIN;
            return;
        }
        let met = self.readiness.met_at.get_or_insert_with(Instant::now).elapsed();
        let has_leader = self.known.is_some_and(|known| self.peers.leader(known).is_some());
        let are_unused = self.peers.within(FRESH).filter(|(_, it)| it.store.is_none()).count();
        // The fleet's size is right some rounds after the first meeting.
        let have_answered = are_unused + 1 >= self.fleet.size && met > PROBE_FOR / 3;
        // A large fleet has enough other keepers, and all its agents would receive the poll.
        let is_large = self.is_one_of_many() && self.member.is_none();
        let is_serving = self.member.as_ref().is_some_and(Member::is_serving);
        let is_first = self.readiness.has_probed && !expects;
        self.readiness.has_probed =
            is_first || is_serving || has_leader || have_answered || met > PROBE_FOR || is_large;
    }

    fn is_one_of_many(&self) -> bool {
        self.fleet.size > REPLICAS_MAX && self.options.role != VotingRole::Server
    }

    /// Updates, from other agents' announcements, whether this replica is lagging, and whether the
    /// store was recovered without it.
    fn compare_with_peers(&mut self) {
        let Some(member) = &mut self.member else { return };
        let live =
            || self.peers.within(FRESH).map(|(_, it)| it).filter(|it| it.stage >= Stage::Live);
        let applied = member.replica.read(|state| state.applied);
        let latest =
            live().filter(|it| it.store == self.known).map(|it| Position(it.revision)).max();
        let latest = latest.filter(|it| *it > applied && self.known != Some(StoreId::LEGACY));
        // Under load a follower always trails the newest revision. So lag is measured as the time
        // to reach one fixed revision, and the next target is set only after that.
        member.behind.take_if(|(revision, _)| *revision <= applied || member.leadership.is_some());
        member.behind = member.behind.or_else(|| Some((latest?, Instant::now())));
        member.is_unconfirmed &= !self.readiness.has_probed;
        let mut formers = live().filter(|it| it.store != self.known).flat_map(|it| &it.absorbed);
        member.is_superseded = formers.any(|former| Some(former.id) == self.known)
            || latest.is_some_and(|latest| latest.recoveries() > applied.recoveries());
    }

    /// Marks this agent as spare if the store does not need it as a voter. Ignores leader reports
    /// from just after this agent's start, which may not yet show a recently crashed voter.
    fn note_spare(&mut self) {
        let own = self.traits();
        self.readiness.is_spare |= match self.known.and_then(|known| self.peers.leader(known)) {
            _ if self.is_one_of_many() => true,
            Some((at, leader)) => {
                let is_full = (leader.keepers, leader.silent_keepers) == (KEEPERS, 0);
                // With fewer than five machines, five members are enough for fewer keepers.
                let has_enough = leader.members >= KEEPERS
                    && leader.silent_keepers == 0
                    && !leader.invited.contains(&u128::from_le_bytes(self.own.0))
                    && at.since(self.started) > FRESH + KEEPERS_WITHIN;
                has_enough
                    || at.since(self.started) > FRESH && (is_full || is_passed_over(&own, leader))
            }
            // A released leader sends no beacon.
            None => self.known == Some(StoreId::LEGACY),
        };
    }

    /// Records whether the replica's role is final: either it votes, or enough other voters
    /// respond. Until then, it may have to replace a crashed voter.
    fn note_role(&mut self) {
        let (leader, traits) = (self.known.and_then(|it| self.peers.leader(it)), self.traits());
        let Some(member) = &mut self.member else { return };
        let view = &member.status.view;
        member.view_since.take_if(|(number, _)| *number != view.number);
        let (_, since) = member.view_since.get_or_insert_with(|| (view.number, Instant::now()));
        // The other members may be ineligible as keepers.
        let is_late = since.elapsed() > KEEPERS_WITHIN;
        let is_current = |(_, it): &(Instant, &Leader)| it.view == view.number;
        let own = member.leadership.as_ref().map(|it| &it.announced);
        let report = own.or_else(|| Some(leader.filter(is_current)?.1));
        // A released leader sends no beacon.
        let is_released = leader.is_none() && member.identity.is_none();
        let are_reachable = report.map_or(is_late && is_released, |it| it.silent_keepers == 0);
        let agents = member.profiles.agents();
        let wanted = (agents.len() == view.members.len()).then(|| keepers_among(agents.iter()));
        let are_enough = is_late || wanted.unwrap_or(KEEPERS) == view.keepers.len();
        let is_unneeded = is_late
            && !view.keepers.contains(&self.own)
            && report.is_some_and(|report| is_passed_over(&traits, report));
        // If all members are keepers, none can replace a silent one.
        let is_complete = view.keepers.contains(&self.own)
            && (is_late || view.keepers.len() == view.members.len());
        let has_role = is_unneeded || are_enough && (are_reachable || is_complete);
        // A member that was without a leader may have been removed meanwhile.
        let is_reconciled =
            member.reconciled_at.is_some() && member.is_live() && !member.is_in_doubt();
        let stays = member.has_role
            && member.reconciled_at.is_some()
            && env::is_within(self.live_at, WORKS_FOR);
        member.has_role = stays || is_reconciled && has_role;
    }
}
