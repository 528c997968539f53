//! Readiness: whether the operator may stop another agent.
//!
//! An agent is ready once it has its role in a working store, or the store does not need it. It is
//! also ready if there is no working store to wait for. Otherwise an operator who starts agents one
//! by one would wait forever for the first.

use super::facts::{Facts, Log, Member, Phase, number};
use super::timing::{FRESH, LIVE, POLL, SETTLE, SILENCE};
use crate::store::REPLICAS_MAX;
use crate::store::beacon::{Leader, Stage};
use crate::store::placement::{KEEPERS, keepers_among};
use spinglass_node::env::Instant;

/// An agent's search for a store after its start. The times are when it first met another member.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Probe {
    #[default]
    AwaitingPeers,
    /// It expects no other member, or has stopped waiting for one.
    Alone,
    Polling(Instant),
    Done(Instant),
}

#[derive(Debug, Default)]
pub(super) struct Readiness {
    probe: Probe,
    cut_off_at: Option<Instant>,
    /// Whether the store has been seen to have all the keepers that it needs without this agent.
    is_spare: bool,
    /// Whether the replica votes, or enough other keepers respond. Until then it may have to
    /// replace one that has crashed.
    has_role: bool,
}

impl Facts {
    pub(super) const fn is_probing(&self) -> bool {
        matches!(self.readiness.probe, Probe::Polling(_))
    }

    pub(super) fn is_ready(&self) -> bool {
        let met_at = match self.readiness.probe {
            Probe::Alone if self.shutdown.is_none() => None,
            Probe::Done(met_at) if self.shutdown.is_none() => Some(met_at),
            _ => return false,
        };
        if matches!(self.phase, Phase::Failed(_)) {
            return true;
        }
        if !self.is_within(self.live_at, LIVE) {
            // An election may be under way, or the others have not readmitted this agent yet.
            let has_store =
                self.known.is_some() || self.beacons(SILENCE).any(|it| it.1.stage > Stage::Outside);
            return !(has_store && self.is_within(met_at.max(self.readiness.cut_off_at), SILENCE));
        }
        match (&self.member, &self.log) {
            (Some(_), _) => self.readiness.has_role && !self.is_lagging(),
            (None, Log::Stale(_)) => false,
            (None, _) => self.readiness.is_spare || !self.host.may_keep,
        }
    }

    pub(super) fn update_readiness(&mut self) {
        if self.fleet.is_cut_off && self.member.as_ref().is_none_or(|it| !it.is_live()) {
            self.readiness.cut_off_at = Some(self.now);
        }
        self.readiness.probe = self.probe();
        let has_probed = matches!(self.readiness.probe, Probe::Alone | Probe::Done(_));
        if has_probed && self.log == Log::Unconfirmed {
            self.log = Log::Current;
        }
        self.readiness.is_spare |= self.is_spare();
        // A member that was without a leader may have been removed meanwhile.
        let keeps_role = self.phase == Phase::Active && self.is_within(self.live_at, LIVE);
        self.readiness.has_role = self.readiness.has_role && keeps_role
            || self.is_current() && self.inside().is_some_and(|member| self.has_role(member));
    }

    fn probe(&self) -> Probe {
        let census = &self.census;
        let expects = census.has_seeds || census.remembered.0 > 0 || self.options.expect > 1;
        let has_waited = !expects || !self.is_within(Some(self.started), SETTLE);
        let met_at = match self.readiness.probe {
            Probe::Done(_) => return self.readiness.probe,
            _ if self.fleet.size == 1 && has_waited => return Probe::Alone,
            _ if self.fleet.size == 1 => return Probe::AwaitingPeers,
            Probe::Alone if !expects => return Probe::Done(self.now),
            Probe::Polling(met_at) => met_at,
            Probe::AwaitingPeers | Probe::Alone => self.now,
        };
        let unused = self.beacons(FRESH).filter(|(_, it)| it.store.is_none()).count();
        // The fleet's size is right some rounds after the first meeting.
        let wait = if unused + 1 >= self.fleet.size { POLL / 4 } else { POLL };
        let is_done = self.is_serving()
            || self.remote_leader().is_some()
            || self.now.since(met_at) > wait
            // A large fleet has enough other keepers, and all its agents would receive the poll.
            || self.is_one_of_many() && self.member.is_none() && self.log == Log::Absent;
        if is_done { Probe::Done(met_at) } else { Probe::Polling(met_at) }
    }

    const fn is_one_of_many(&self) -> bool {
        self.fleet.size > REPLICAS_MAX && !self.host.is_server
    }

    /// Whether this agent would never be chosen as a keeper, even to replace a failing one.
    fn is_passed_over(&self, leader: &Leader) -> bool {
        let own = &self.host;
        own.is_client
            || leader.prefers_others_to(own)
            || leader.voting_machines.contains(&own.machine)
    }

    /// Ignores reports from just after this agent's start, which may not yet show a crashed keeper.
    fn is_spare(&self) -> bool {
        let Some((at, leader)) = self.remote_leader().filter(|_| !self.is_one_of_many()) else {
            return self.is_one_of_many();
        };
        let is_full = (leader.keepers, leader.silent_keepers) == (KEEPERS, 0);
        // With fewer than five machines, five members are enough for fewer keepers.
        let has_enough = leader.members >= KEEPERS
            && leader.silent_keepers == 0
            && !leader.invited.contains(&number(&self.own));
        let uptime = at.since(self.started);
        has_enough && uptime > 2 * FRESH
            || (is_full || self.is_passed_over(leader)) && uptime > FRESH
    }

    fn has_role(&self, member: &Member) -> bool {
        let (view, remote) = (&member.status.view, self.remote_leader().map(|it| it.1));
        // The other members may be ineligible as keepers.
        let is_late = !self.is_within(member.view_since, FRESH);
        let own = self.leadership().map(|it| &it.report);
        let report = own.or_else(|| remote.filter(|it| it.view == view.number));
        let are_reachable = report.is_some_and(|it| it.silent_keepers == 0);
        let agents = member.profiles.agents();
        let wanted = (agents.len() == view.members.len()).then(|| keepers_among(agents.iter()));
        let are_enough = is_late || wanted.unwrap_or(KEEPERS) == view.keepers.len();
        let is_settled = match view.keepers.contains(&self.own) {
            // If all members are keepers, none can replace a silent one.
            true => is_late || view.keepers.len() == view.members.len(),
            false => is_late && report.is_some_and(|report| self.is_passed_over(report)),
        };
        member.is_live() && are_enough && (are_reachable || is_settled)
    }
}
