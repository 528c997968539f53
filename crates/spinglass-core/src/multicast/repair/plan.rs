//! How long repair goes on, and when it begins, for this group's size and loss.
//!
//! Invariant: the number of rounds is within the configured bounds.

use core::time::Duration;

use super::ledger::MULTICAST_REQUESTS_MIN;
use crate::config::MulticastConfig;
use crate::multicast::plan::{Question, crowd, give_up_rounds};

/// Rounds between two recomputations of the plan.
pub(in crate::multicast) const PLAN_ROUNDS: u32 = 10;

#[derive(Debug)]
pub(in crate::multicast) struct RepairPlan {
    /// The inputs of the last computation; zeros before the first.
    members: u32,
    loss_percent: u32,
    give_up_rounds: u32,
    holding_rounds: u32,
    multicast_threshold: u32,
    gap_wait: Duration,
}

impl RepairPlan {
    pub(super) fn new(config: &MulticastConfig) -> Self {
        Self {
            members: 0,
            loss_percent: 0,
            give_up_rounds: config.give_up_rounds_min.into(),
            holding_rounds: config.give_up_rounds_min.into(),
            multicast_threshold: MULTICAST_REQUESTS_MIN,
            gap_wait: config.gap_wait,
        }
    }

    /// Recomputes the plan if that is due, and the group's size or its loss has changed.
    pub(in crate::multicast) fn on_round(
        &mut self,
        round: u32,
        count: usize,
        loss_ppm: u32,
        config: &MulticastConfig,
    ) {
        // A wait that reordering has lengthened shrinks again.
        self.gap_wait = config.gap_wait.max(self.gap_wait * 31 / 32);
        // Whole per cents, rounded up, so that the plan is seldom computed anew.
        let loss_percent = loss_ppm.div_ceil(10_000).max(1);
        let members = u32::try_from(count).unwrap_or(u32::MAX);
        let is_due = self.loss_percent == 0 || round.is_multiple_of(PLAN_ROUNDS);
        if !is_due || (members == self.members && loss_percent == self.loss_percent) {
            return;
        }
        self.members = members;
        self.loss_percent = loss_percent;
        let rounds = give_up_rounds(&Question {
            members: count,
            loss_percent,
            nines: config.reliability.nines,
            fanout: config.digest_fanout,
        });
        let (least, most) = (config.give_up_rounds_min, config.give_up_rounds_max);
        self.give_up_rounds = rounds.clamp(least.into(), most.into());
        self.multicast_threshold = crowd(count, loss_percent).max(MULTICAST_REQUESTS_MIN);
    }

    /// The number of gossip rounds that repair needs to reach the reliability target, if a round
    /// trip takes less than a round.
    pub(in crate::multicast) const fn give_up_rounds(&self) -> u32 {
        self.give_up_rounds
    }

    /// Rounds for which a packet is buffered long-term: the time that repair needs to reach the
    /// reliability target over the longest path.
    pub(in crate::multicast) const fn holding_rounds(&self) -> u32 {
        self.holding_rounds
    }

    pub(in crate::multicast) const fn hold_for(&mut self, rounds: u32) {
        self.holding_rounds = rounds;
    }

    /// The number of requests for one packet in a round at which the repair is multicast.
    pub(in crate::multicast) const fn multicast_threshold(&self) -> u32 {
        self.multicast_threshold
    }

    /// How long a packet is missing before it is requested.
    pub(in crate::multicast) const fn gap_wait(&self) -> Duration {
        self.gap_wait
    }

    /// Lengthens that wait, after a requested packet turned out to be merely late.
    pub(in crate::multicast) fn on_late_packet(&mut self, config: &MulticastConfig) {
        self.gap_wait = (self.gap_wait * 5 / 4).min(config.round);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Config;

    #[test]
    fn more_loss_lengthens_repair_at_the_next_recomputation() {
        let config = Config::default().multicast;
        let mut plan = RepairPlan::new(&config);
        plan.on_round(1, 1000, 0, &config);
        let calm = plan.give_up_rounds();
        plan.on_round(2, 1000, 400_000, &config);
        assert_eq!(plan.give_up_rounds(), calm);
        plan.on_round(PLAN_ROUNDS, 1000, 400_000, &config);
        assert!((calm + 1..=config.give_up_rounds_max.into()).contains(&plan.give_up_rounds()));
    }

    #[test]
    fn late_packets_lengthen_the_wait_up_to_a_round_and_only_for_a_while() {
        let config = Config::default().multicast;
        let mut plan = RepairPlan::new(&config);
        for _ in 0..100 {
            plan.on_late_packet(&config);
        }
        assert_eq!(plan.gap_wait(), config.round);
        for round in 1..1000 {
            plan.on_round(round, 2, 0, &config);
        }
        assert_eq!(plan.gap_wait(), config.gap_wait);
    }
}
