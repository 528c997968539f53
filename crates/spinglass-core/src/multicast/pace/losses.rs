//! Loss that follows the rate: a thin link between members drops packets, and no member notices a
//! queue.
//!
//! Loss as such says nothing. Wireless links lose a share of all packets at any rate, and in deep
//! trees many members are below one that sleeps. So the sender knows the usual loss. If it becomes
//! much higher, the sender slows down for a few rounds. If the loss does not fall, it is not the
//! sender's: the former rate returns, and this loss is the usual one.

use super::controller::Controller;
use super::feedback::Votes;

/// Loss in 255ths above the usual one that is investigated: 10 %.
const MUCH: u32 = 26;
/// Rounds of a trial, beside the echo.
const TRIAL_ROUNDS: u32 = 5;
/// Rounds after a fall of the rate in which the loss says nothing: queues run dry, and repairs
/// overtake packets.
const SETTLE_ROUNDS: u32 = 10;
/// Per cent of the repairs that members send each round which lost packets may take up.
const REPAIRS: u64 = 70;
/// Weights of the loss so far against a round's: for the usual loss, and for the present one.
const USUAL: u32 = 32;
const PRESENT: u32 = 4;

/// The losses that a sender's packets had lately, in 255ths of 256ths.
#[derive(Debug, Default)]
pub(super) struct Losses {
    usual: Option<u32>,
    present: u32,
    trial: Option<Trial>,
}

/// An attempt to lower the loss by a lower rate.
#[derive(Debug)]
struct Trial {
    until: u32,
    /// The round in which it began.
    since: u32,
    /// The loss at that time.
    lost: u32,
    /// The controller before it.
    controller: Controller,
}

impl Losses {
    /// Whether a trial is under way, in which the rate must not grow.
    pub(super) const fn is_trying(&self) -> bool {
        self.trial.is_some()
    }

    /// Examines the loss in a round, and changes the rate if that may help. Returns whether the
    /// rate changed: then earlier votes no longer count.
    pub(super) fn on_round(
        &mut self,
        votes: &Votes,
        echo: u64,
        round: u32,
        controller: &mut Controller,
    ) -> bool {
        if votes.received <= votes.sample_size / 2 || votes.overloaded * 2 > votes.received {
            // A slow sender hears few members: it must not wait for more.
            self.trial.take_if(|trial| round >= trial.until + SETTLE_ROUNDS);
            return false;
        }
        let lost = u32::from(votes.lost) << 8;
        if let Some(trial) = self.trial.take_if(|trial| round >= trial.until) {
            let usual = self.usual.unwrap_or(0);
            let was_ours = trial.lost.saturating_sub(lost) * 2 >= trial.lost.saturating_sub(usual);
            if was_ours {
                self.present = lost;
                return false;
            }
            (self.usual, self.present) = (Some(lost), lost);
            // If receivers have lowered the rate meanwhile, theirs stays.
            if controller.fell_in(trial.since) {
                *controller = trial.controller;
                return true;
            }
            return false;
        }
        if self.trial.is_some() || !controller.is_calm_for(SETTLE_ROUNDS, round) {
            return false;
        }
        let Some(usual) = self.usual else {
            (self.usual, self.present) = (Some(lost), lost);
            return false;
        };
        self.present = (self.present * (PRESENT - 1) + lost) / PRESENT;
        // A loss that grows slowly must not become the usual one.
        self.usual = Some(usual.min((usual * (USUAL - 1) + lost) / USUAL));
        let excess = self.present.saturating_sub(usual) >> 8;
        if excess < MUCH {
            return false;
        }
        let echo = u32::try_from(echo).unwrap_or(u32::MAX);
        let until = round.saturating_add(TRIAL_ROUNDS).saturating_add(echo);
        self.trial = Some(Trial {
            until,
            since: round,
            lost: lost.max(self.present),
            controller: controller.clone(),
        });
        controller.fall_below(controller.rate() / 255 * u64::from(255 - excess), round);
        true
    }

    /// The highest rate whose lost packets can be repaired, in bytes per second, if members send
    /// so many bytes of repairs per second.
    pub(super) fn repairable(&self, repair_bytes: u64) -> u64 {
        repairable(repair_bytes, self.usual.unwrap_or(0))
    }

    /// The same at the loss of the last few rounds.
    pub(super) fn repairable_now(&self, repair_bytes: u64) -> u64 {
        repairable(repair_bytes, self.present)
    }
}

/// The same for a given loss, in 255ths of 256ths.
pub(super) fn repairable(repair_bytes: u64, lost: u32) -> u64 {
    let bytes = u128::from(repair_bytes / 100 * REPAIRS) * (255 << 8);
    u64::try_from(bytes / u128::from(lost.max(1))).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rates of a sender over 60 s that would like to send at `ceiling`, with this loss in
    /// 255ths at each rate and in each round.
    fn rates(ceiling: u64, lost: impl Fn(u64, u32) -> u8) -> alloc::vec::Vec<u64> {
        let (mut losses, mut controller) = (Losses::default(), Controller::new(ceiling));
        let (received, sample_size, level) = (31, 31, u64::MAX);
        let calm = Votes { received, sample_size, level, ..Votes::default() };
        let mut heard_from = 0;
        let rate = |number: u32| {
            let votes = Votes { lost: lost(controller.rate(), number), ..calm };
            let round =
                super::super::controller::Round { number, is_held: !losses.is_trying(), echo: 2 };
            if number >= heard_from
                && (controller.on_round(&votes, round)
                    || losses.on_round(&votes, 2, number, &mut controller))
            {
                heard_from = number + 2;
            }
            controller.rate()
        };
        (0..600).map(rate).collect()
    }

    fn mean(rates: &[u64]) -> u64 {
        rates.iter().sum::<u64>() / rates.len() as u64
    }

    #[test]
    fn loss_that_is_the_same_at_any_rate_slows_no_sender() {
        let ceiling = 10 << 20;
        let late = |lost: u8| mean(&rates(ceiling, |_, _| lost)[60..]);
        assert_eq!([late(0), late(13), late(51)], [ceiling; 3]);
    }

    #[test]
    fn loss_that_came_from_elsewhere_slows_a_sender_for_a_moment() {
        let ceiling = 10 << 20;
        let rates = rates(ceiling, |_, round| if round < 200 { 0 } else { 51 });
        assert!(rates[207] < ceiling && rates[300..].iter().all(|rate| *rate == ceiling));
        assert!(mean(&rates[60..]) > ceiling / 100 * 97, "{}", mean(&rates[60..]));
    }

    #[test]
    fn a_thin_link_sets_the_rate() {
        let capacity = 5 << 20;
        let lost = |rate: u64, _| (rate.saturating_sub(capacity) * 255 / rate.max(1)) as u8;
        let rates = rates(64 << 20, lost);
        let share = mean(&rates[100..]) as f64 / capacity as f64;
        assert!((0.8..1.1).contains(&share), "{share} of the link");
    }

    #[test]
    fn a_trial_ends_though_few_members_are_heard() {
        let (mut losses, mut controller) = (Losses::default(), Controller::new(10 << 20));
        let votes = |received, lost| Votes { received, sample_size: 31, lost, ..Votes::default() };
        let mut check = |number, votes| {
            losses.on_round(&votes, 2, number, &mut controller);
            losses.is_trying()
        };
        assert!(!check(1, votes(31, 0)));
        let began = (2..20).find(|round| check(*round, votes(31, 128))).expect("a trial");
        let ended = (began + 1..100).find(|round| !check(*round, votes(9, 128)));
        assert_eq!(ended, Some(began + TRIAL_ROUNDS + 2 + SETTLE_ROUNDS));
    }

    #[test]
    fn no_more_is_lost_than_can_be_repaired() {
        let mut losses = Losses { usual: Some(51 << 8), ..Losses::default() };
        assert_eq!(losses.repairable(2_621_440) >> 10, 8959, "at 20 %");
        losses.usual = None;
        assert!(losses.repairable(2_621_440) > 1 << 30);
    }
}
