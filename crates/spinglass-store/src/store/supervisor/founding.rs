//! The rule for founding a store, at an agent that knows of none and is asked for one.
//!
//! The agent becomes a *candidate*, and polls the others. It founds the store if most of its fleet
//! answers, no agent knows of a store, and neither a lower candidate nor an agent of a better
//! class is seen. The new store then serves only once a [quorum of the seeds](super::seed_quorum),
//! or else `--store-expect` agents, have noted its id; each notes one id at most.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::MemberId;

use super::facts::{Facts, Phase};
use super::rules::{Action, Start};
use super::timing::{ANSWER, FRESH, POLL, SILENCE, TICK};
use crate::store::report::Availability;
use spinglass_node::env::Instant;

/// This many answers suffice in a fleet of any size. Only a sample answers in a large one.
const ANSWERS_ENOUGH: usize = 32;
/// How long a member that has disappeared is presumed to be behind a partition.
const MISSED_FOR: Duration = SILENCE.saturating_mul(6);

/// The other members that could found a store of their own, now or lately.
#[derive(Debug, Default)]
pub(super) struct Census {
    pub(super) has_seeds: bool,
    /// Whether this is a program whose agent knows a store.
    pub(super) has_agent_with_store: bool,
    /// Whether a seed is another member than this one.
    pub(super) has_other_seeds: bool,
    /// The number of members that this one knew before it restarted, and of the agents among them.
    pub(super) remembered: (usize, usize),
    /// A random number from 0 to 1, by which candidates spread over time.
    pub(super) jitter: f64,
    /// When each one of the region was last in the table.
    pub(super) near: BTreeMap<MemberId, Instant>,
    pub(super) far: Option<Peak>,
}

/// The highest recent count of such members in other regions.
#[derive(Debug, Clone, Copy)]
pub(super) struct Peak {
    stores: usize,
    /// All members in other regions at that time.
    members: usize,
    at: Instant,
}

#[derive(Debug, Clone, Copy)]
enum Founding {
    /// No caller needs a store, or another agent should found it.
    NotNeeded,
    Blocked(Availability),
    Polling(Availability),
    Due,
}

impl Facts {
    /// Counts the members that run the store. Those whose beacon shows that they cannot vote beside
    /// this agent are left out. Only a member that has disappeared can be missed: the row of a
    /// joining one shows it as running the store until it states its subscriptions.
    pub(super) fn update_census(&mut self) {
        let (now, Census { near, far, .. }) = (self.now, &mut self.census);
        near.extend(self.fleet.near_stores.iter().map(|id| (*id, now)));
        let may_vote = |id| self.peers.get(id).is_none_or(|it| it.traits.counts_for(&self.host));
        let others = &self.fleet.near_others;
        near.retain(|id, at| now.since(*at) < MISSED_FOR && may_vote(*id) && !others.contains(id));
        let (stores, members) = (self.fleet.far_stores, self.fleet.far());
        far.take_if(|it| {
            it.stores <= stores || it.members <= members || now.since(it.at) > MISSED_FOR
        });
        far.get_or_insert(Peak { stores, members, at: now });
    }

    /// Why this agent may not found a store, whatever the others answer.
    pub(super) fn obstacle(&self) -> Option<Availability> {
        let (fleet, census, expected) = (&self.fleet, &self.census, self.options.expect);
        let near = fleet.near_stores.iter().filter(|id| census.near.contains_key(id)).count();
        let present = 1 + near + fleet.far_stores;
        let mut peak = 1 + census.near.len() + census.far.map_or(0, |it| it.stores);
        if self.is_within(Some(self.started), MISSED_FOR) {
            peak = peak.max(census.remembered.1);
        }
        let may_be_apart = census.has_other_seeds && fleet.size == 1 || 2 * present <= peak;
        let is_cut_off = fleet.is_cut_off && (present > 1 || census.has_other_seeds);
        if fleet.size < expected {
            Some(Availability::TooFewAgents { seen: fleet.size, expected })
        } else {
            (is_cut_off || fleet.is_displaced || may_be_apart && expected == 0)
                .then_some(Availability::NoPeers)
        }
    }

    /// Whether this agent may found a store, and sees none that should instead: one of a better
    /// class, or of its own class with a later copy.
    pub(super) fn may_found(&self) -> bool {
        let mut staying = self.beacons(SILENCE).map(|(_, it)| it).filter(|it| !it.is_leaving);
        let own = (self.host.class(), Reverse(self.copied_revision().0));
        self.host.may_keep
            && !self.census.has_agent_with_store
            && !staying
                .any(|it| it.traits.may_keep && (it.traits.class(), Reverse(it.revision)) < own)
    }

    /// Whether a caller waits for a store that this agent cannot found. Another one may be able to,
    /// with other seeds or with `--store-expect`.
    pub(super) fn needs_founder(&self) -> bool {
        if self.known.is_some() || !self.is_wanted() {
            return false;
        }
        let has_polled_in_vain = matches!(
            self.founding(),
            Founding::Blocked(Availability::NoPeers) | Founding::Polling(Availability::NoPeers)
        );
        !self.may_found() || has_polled_in_vain && !self.awaited_seeds().is_empty()
    }

    /// Whether this agent should leave the founding to another candidate. One that has a quorum of
    /// its seeds goes first, then one that is a candidate already, then the lower id.
    fn is_outrun(&self, round_trips: Duration) -> bool {
        let lacks_seeds = !self.awaited_seeds().is_empty();
        let own_rank = (lacks_seeds, !self.is_candidate(), self.own);
        let mut candidates = self.beacons(POLL + round_trips).filter(|(_, it)| it.is_candidate);
        candidates.any(|(id, it)| (it.awaits_seeds, false, id) < own_rank)
    }

    /// How many agents, this one included, must note a new store before it serves.
    pub(super) fn acknowledgements(&self) -> usize {
        self.options.expect.min(ANSWERS_ENOUGH)
    }

    /// A delay before a poll, so that a job that starts on all agents of a large fleet at once does
    /// not cause thousands of beacons.
    pub(super) fn stagger(&self) -> Duration {
        let agents = self.fleet.size.saturating_sub(ANSWERS_ENOUGH) as f64;
        (TICK / 20).mul_f64(agents).min(POLL).mul_f64(self.census.jitter)
    }

    /// How long this agent has been a candidate.
    fn candidacy(&self) -> Option<Duration> {
        self.time_in_phase()
            .checked_sub(self.stagger())
            .filter(|_| self.phase == Phase::Campaigning)
    }

    pub(super) fn is_candidate(&self) -> bool {
        self.candidacy().is_some()
    }

    pub(super) fn is_asked_to_found(&self) -> bool {
        self.beacons(FRESH).any(|(_, it)| it.needs_founder)
    }

    fn founding(&self) -> Founding {
        if !(self.is_wanted() || self.is_asked_to_found()) || !self.may_found() {
            return Founding::NotNeeded;
        }
        if self.beacons(SILENCE).any(|(_, it)| it.store.is_some()) {
            return Founding::Blocked(Availability::Unreachable);
        }
        // For the subscription, the beacon, and their retransmissions.
        let (round_trips, candidacy) = (4 * self.fleet.round_trip, self.candidacy());
        let is_outrun = self.is_outrun(round_trips);
        let lacks_seeds = !self.awaited_seeds().is_empty();
        // A seed that restarts without state looks like the first agent of a new fleet. Give the
        // members of an existing store time to contact it.
        let is_alone = self.fleet.size == 1;
        let may_be_contacted =
            self.census.has_seeds && is_alone && self.is_within(Some(self.started), POLL);
        match self.obstacle() {
            _ if may_be_contacted => return Founding::Blocked(Availability::Starting),
            Some(obstacle) => return Founding::Blocked(obstacle),
            None if is_outrun && lacks_seeds => return Founding::Blocked(Availability::NoPeers),
            None if is_outrun => return Founding::Blocked(Availability::Starting),
            None if is_alone => return Founding::Due,
            None => (),
        }
        let answers = 1 + self.beacons(FRESH).count();
        let is_most = 2 * answers > self.fleet.size || answers >= ANSWERS_ENOUGH;
        // An agent without seeds would also found a store if it were alone. The long wait is the
        // time in which an agent notices that it is cut off.
        let is_quick = is_most || !self.census.has_other_seeds;
        let wait = if is_quick { (2 * ANSWER + round_trips).min(3 * FRESH) } else { 3 * FRESH };
        let seen = 1 + self.beacons(FRESH).filter(|it| it.1.traits.counts_for(&self.host)).count();
        if candidacy.is_none_or(|time| time < wait) {
            Founding::Polling(Availability::Starting)
        } else if lacks_seeds {
            Founding::Polling(Availability::NoPeers)
        } else if seen >= self.acknowledgements() {
            Founding::Due
        } else {
            Founding::Polling(Availability::TooFewAgents { seen, expected: self.options.expect })
        }
    }

    pub(super) fn campaign(&self) -> Option<Action> {
        let phase = match self.founding() {
            Founding::Due => return Some(Action::Start(Start::Found)),
            Founding::Polling(_) => Phase::Campaigning,
            Founding::NotNeeded | Founding::Blocked(_) => Phase::Outside,
        };
        (phase != self.phase).then_some(Action::Enter(phase))
    }

    /// The store's availability at an agent that knows of no store and has no replica.
    pub(super) fn availability_without_store(&self) -> Availability {
        let obstacle = self.obstacle().filter(|_| !(self.host.is_client && self.is_wanted()));
        let has_founder = self.beacons(FRESH).any(|(_, it)| it.traits.may_keep);
        // An agent adopts a store only once that has a leader.
        let has_store = self.beacons(Duration::MAX).any(|(_, it)| it.store.is_some());
        match self.founding() {
            Founding::Blocked(state) | Founding::Polling(state) => state,
            Founding::Due => Availability::Starting,
            Founding::NotNeeded if has_store => Availability::Unreachable,
            Founding::NotNeeded if self.census.has_agent_with_store => Availability::AgentAway,
            Founding::NotNeeded => obstacle.unwrap_or_else(|| match self.is_wanted() {
                true if has_founder && !self.awaited_seeds().is_empty() => Availability::NoPeers,
                true if has_founder => Availability::Starting,
                true => Availability::NoServer,
                false => Availability::Unused,
            }),
        }
    }
}
