//! The rules for giving up a replica: before the agent stops, and at a client.

use std::time::Duration;

use super::facts::{Facts, Member};
use super::rules::Action;
use super::timing::{ANSWER, FRESH, POLL};
use crate::store::beacon::{Beacon, Stage};
use crate::store::placement::{Agent, KEEPERS};

/// It is fixed, since service managers kill an agent that takes too long to stop.
const HANDOVER_MAX: Duration = Duration::from_secs(18);

impl Facts {
    /// A member leaves the view, so that the others keep their quorum without it. It stays if it
    /// will restart from its log, and is a server or not needed for a quorum meanwhile. If all
    /// members stop together, none leaves: any majority of them can then start the store again.
    pub(super) fn shut_down(&self) -> Option<Action> {
        let since = self.shutdown?.since;
        let member = self.member.as_ref().filter(|it| self.inside().is_some() || it.has_resigned);
        let Some(member) = member else { return Some(Action::Exit) };
        let (waited, round_trips) = (self.now.since(since), 2 * self.fleet.round_trip);
        let is_leaderless = !member.is_live()
            && !self.is_within(self.live_at.max(Some(since)), self.successor_wait());
        // Wait for the others to report whether they stop too. Otherwise, when a whole fleet stops,
        // its members would resign one by one, and only the last could restart the store.
        let has_answers = self.fleet.size == 1 || waited > ANSWER + round_trips;
        let is_last = self.successors(member) == (0, false);
        let stays = self.may_keep_vote()
            && (self.host.is_server || self.has_quorum_without_own(member, waited));
        let is_over = member.has_ended || is_leaderless || waited > HANDOVER_MAX;
        if is_over || has_answers && (stays || is_last) {
            return Some(Action::Exit);
        }
        // With fewer than three keepers the others are no majority, so waiting cannot help.
        let awaits_quorum =
            self.may_keep_vote() && member.keepers().len() >= 3 && waited < POLL + round_trips;
        self.resign(member, waited).filter(|_| has_answers && !awaits_quorum)
    }

    /// Whether this agent still has its vote as it exits, and others that stay depend on that.
    pub(super) fn abandons_others(&self) -> bool {
        let Some(member) = &self.member else { return false };
        // A replica that has had no leader since its start knows only the voters in its log.
        let has_view = self.inside().is_some() || member.has_resigned;
        let keepers = if has_view { member.keepers() } else { &member.status.voters };
        let is_client_agent = |it: &Beacon| it.traits.is_client && !it.traits.is_transient;
        let has_clients = self.beacons(FRESH).any(|(_, it)| is_client_agent(it) && !it.is_leaving);
        // A keeper that has failed needs this vote when it returns.
        let has_keepers = keepers
            .iter()
            .any(|id| *id != self.own && (!member.is_live() || !member.profiles.is_stopping(*id)));
        keepers.contains(&self.own)
            && (has_keepers || has_clients || !self.staying(member).is_empty())
    }

    /// A client may have a replica from an earlier role, or from reconciling its copy.
    pub(super) fn shed_replica(&self) -> Option<Action> {
        let is_due = self.host.is_client && self.shutdown.is_none() && self.is_current();
        self.resign(self.inside().filter(|_| is_due)?, self.time_in_phase())
    }

    /// Resigns once a replacement has had the time to join.
    fn resign(&self, member: &Member, waited: Duration) -> Option<Action> {
        let (staying, has_volunteers) = self.successors(member);
        let awaits = has_volunteers && staying < KEEPERS && waited < self.successor_wait();
        let is_due = !member.has_resigned && staying > 0 && !awaits && member.is_live();
        is_due.then_some(Action::Resign)
    }

    /// The time for a poll, and an election or a join with its state.
    fn successor_wait(&self) -> Duration {
        FRESH + 6 * self.fleet.round_trip
    }

    /// Whether this agent stops for a restart, and could vote again from its log afterwards.
    pub(super) fn may_keep_vote(&self) -> bool {
        self.shutdown.is_some_and(|it| it.is_restart)
            && self.host.is_durable
            && !self.host.is_client
            // In a legacy store, only a view without this agent frees its locks.
            && self.keeper().is_some_and(|it| !it.has_resigned && it.identity.is_some())
    }

    /// Whether a quorum of other keepers has said within `age` that they work and stay.
    fn has_quorum_without_own(&self, member: &Member, age: Duration) -> bool {
        let failing = self.failing_keepers();
        let working = self.beacons(age).filter(|(id, it)| {
            let works = it.stage >= Stage::Live && !it.traits.is_stalled && !failing.contains(id);
            works && !it.is_leaving && member.keepers().contains(id)
        });
        2 * working.count() > member.keepers().len()
    }

    /// The number of members that could take over, and whether an agent outside has volunteered.
    fn successors(&self, member: &Member) -> (usize, bool) {
        // Programs would hold the only current copy in memory, and end with the machine.
        let spares_programs = self.may_keep_vote();
        let may_succeed = |(_, it): &Agent| !(it.is_client || it.is_transient && spares_programs);
        let staying = self.staying(member).into_iter().filter(may_succeed).count();
        (staying, self.volunteers(member).iter().any(may_succeed))
    }
}
