//! The decision to found a store, for an agent that knows of none and is asked for one.
//!
//! The agent becomes a *candidate*, and polls the others. It founds the store if most of its fleet
//! answers, no agent knows of a store, and neither a lower candidate nor an agent of a better
//! [class](Traits::class) is seen. The new store then serves
//! only once `--store-expect` agents have noted its id; each notes one id at most.

use std::time::Duration;

use spinglass_core::MemberId;

use super::beacon::{FRESH, Peers, Traits};
use super::report::Availability;
use crate::env::{self, Instant};
use crate::node::fleet::Fleet;

/// How long a candidate for creating the store waits for other agents to answer its poll.
const CAMPAIGN: Duration = Duration::from_millis(800);
/// The round trips added to the time for which an agent polls others before creating a store: for
/// the subscription, the announcement, and their retransmissions.
const CAMPAIGN_ROUND_TRIPS: u32 = 4;
/// How long a candidate waits before creating a store if most members do not answer, since they run
/// no store or are unreachable. An agent notices within this time that it is cut off.
const LONG_CAMPAIGN: Duration = Duration::from_secs(9);
/// How long this agent refrains from creating a store after another agent announces that it is
/// about to. `STORE_HOLDS` is the same wait after an agent announces an existing store.
const CANDIDATE_HOLDS: Duration = Duration::from_millis(1_500);
const STORE_HOLDS: Duration = Duration::from_secs(10);
/// The time for which members that were seen still count toward the fleet's size.
const PEAK_COUNTS_FOR: Duration = Duration::from_secs(60);
/// The number of poll replies that suffices to create a store in a fleet of any size. Only a sample
/// replies in a large fleet.
const ANSWERS_ENOUGH: usize = 32;
/// In a large fleet, each agent adds this much to the upper bound of the random delay before a
/// campaign to create the store.
const DELAY_EACH: Duration = Duration::from_millis(5);
const DELAY_MAX: Duration = Duration::from_secs(2);

/// Returns how many agents, including the creator, must acknowledge a new store before it serves
/// requests.
pub(super) fn acknowledgements(expect: usize) -> usize {
    expect.min(ANSWERS_ENOUGH)
}

/// Whether a recently seen agent has a higher voting priority, and so should create the store
/// instead of this one.
pub(super) fn sees_better_founder(own: &Traits, peers: &Peers) -> bool {
    let mut staying = peers.within(STORE_HOLDS).filter(|(_, it)| !it.is_leaving);
    staying.any(|(_, it)| it.traits.may_keep && it.traits.class() < own.class())
}

/// Returns a random delay before trying to create a store, so that a job that starts on all agents
/// at once does not cause thousands of announcements.
pub(super) fn stagger(fleet: &Fleet) -> Duration {
    let size = u32::try_from(fleet.size.saturating_sub(ANSWERS_ENOUGH)).unwrap_or(u32::MAX);
    DELAY_EACH.saturating_mul(size).min(DELAY_MAX).mul_f64((env::random() % 1_000) as f64 / 1e3)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Wait(Availability),
    /// Keep polling other agents before creating a store, and report this availability meanwhile.
    Campaign(Availability),
    Found,
}

#[derive(Debug)]
pub(super) struct Bootstrap {
    own: MemberId,
    /// The number of agents required to create a store (`--store-expect`); 0 if it is not set.
    expect: usize,
    /// The largest recently observed number of fleet members, and when it was observed.
    peak: (usize, Instant),
    /// When this agent's campaign to create a store begins or began; `None` if it is not a
    /// candidate.
    campaign: Option<Instant>,
}

impl Bootstrap {
    /// Creates the state for deciding whether to create a new store. `remembered` is the number of
    /// members that the agent knew before it restarted.
    pub(super) fn new(own: MemberId, expect: usize, remembered: usize) -> Self {
        Self { own, expect, peak: (remembered, Instant::now()), campaign: None }
    }

    pub(super) fn observe(&mut self, fleet: &Fleet) {
        if fleet.size >= self.peak.0 || self.peak.1.elapsed() > PEAK_COUNTS_FOR {
            self.peak = (fleet.size, Instant::now());
        }
    }

    pub(super) const fn withdraw(&mut self) {
        self.campaign = None;
    }

    /// Returns why this agent may not create a store, regardless of other agents' replies: it sees
    /// too few agents, or may be partitioned.
    pub(super) const fn obstacle(&self, fleet: &Fleet, has_seeds: bool) -> Option<Availability> {
        let may_be_apart = (has_seeds && fleet.size == 1) || 2 * fleet.size <= self.peak.0;
        if fleet.size < self.expect {
            Some(Availability::TooFewAgents { seen: fleet.size, expected: self.expect })
        } else if fleet.is_cut_off || (may_be_apart && self.expect == 0) {
            Some(Availability::NoPeers)
        } else {
            None
        }
    }

    /// Decides whether to wait, campaign, or create the store now. `sees_released` says whether
    /// agents of earlier releases, which answer no poll, were seen.
    pub(super) fn decide(
        &mut self,
        (fleet, has_seeds): (&Fleet, bool),
        (own, peers): (&Traits, &Peers),
        sees_released: bool,
    ) -> Decision {
        let now = Instant::now();
        let is_campaigning = self.campaign.is_some_and(|begun| begun < now);
        let delay = fleet.round_trip * CAMPAIGN_ROUND_TRIPS;
        let is_outrun = peers
            .within(CANDIDATE_HOLDS + delay)
            .any(|(id, it)| it.is_candidate && (id < self.own || !is_campaigning));
        let obstacle = if peers.within(STORE_HOLDS).any(|(_, it)| it.store.is_some()) {
            Some(Availability::Unreachable)
        } else {
            self.obstacle(fleet, has_seeds).or_else(|| is_outrun.then_some(Availability::Starting))
        };
        if let Some(obstacle) = obstacle {
            self.withdraw();
            return Decision::Wait(obstacle);
        }
        if fleet.size == 1 {
            return Decision::Found;
        }
        let begun = *self.campaign.get_or_insert_with(|| now + stagger(fleet));
        if now < begun {
            return Decision::Wait(Availability::Starting);
        }
        let answers = 1 + peers.within(FRESH).count();
        let is_most = 2 * answers > fleet.size || answers >= ANSWERS_ENOUGH;
        // An agent without seeds would also found a store if it were alone.
        let is_quick = is_most || sees_released || !has_seeds;
        let seen = 1 + peers.within(FRESH).filter(|(_, it)| it.traits.counts_for(own)).count();
        let has_expected = sees_released || seen >= acknowledgements(self.expect);
        let is_over = now.since(begun)
            >= if is_quick { (CAMPAIGN + delay).min(LONG_CAMPAIGN) } else { LONG_CAMPAIGN };
        match (is_over, has_expected) {
            (true, true) => Decision::Found,
            (true, false) => {
                Decision::Campaign(Availability::TooFewAgents { seen, expected: self.expect })
            }
            (false, _) => Decision::Campaign(Availability::Starting),
        }
    }
}
