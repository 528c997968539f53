//! An agent's own health, judged by its probes, and the time at which a removed agent may return.

use crate::table::Table;

/// The number of healthy failure detector ticks that clears an agent's rejoin delay. A tick is
/// healthy if at least half of its probes were answered; each unhealthy one cancels
/// [`RELAPSE_TICKS`] healthy ones.
const WELL_TICKS: u32 = 20;
/// The cap on the rejoin penalty, in detector ticks, so that an agent that was away for a day is
/// not kept out for another one.
const SICK_TICKS_MAX: u32 = 60;
/// How many healthy detector ticks one unhealthy tick cancels. If it cancelled all, an agent could
/// never rejoin in a network that loses one probe in five.
const RELAPSE_TICKS: u32 = 2;
/// The number of consecutive failure detector ticks without a probe reply after which an agent
/// counts as partitioned rather than flapping, and may rejoin at once. This is a minute, longer
/// than the faults in the Rapid and Lifeguard papers.
pub(super) const CUT_OFF_TICKS: u32 = 120;
/// Consecutive detector ticks with mostly unanswered probes before the rejoin penalty grows. Packet
/// loss causes shorter runs so often that a wrongly removed agent would never rejoin.
const SICK_TICKS_MIN: u32 = 3;
/// Healthy detector ticks after which a removed agent with fast rejoin enabled rejoins, however
/// long it was unhealthy.
const FAST_REJOIN_TICKS: u32 = 2;

/// The fixed-point value of a probe loss rate of 100 %.
const LOSS_ONE: i32 = 1 << 12;
/// The number of probes over which the moving average of the probe loss rate is taken.
const LOSS_MEMORY: i32 = 8;
/// The suspicion score weights of a missed and an answered probe, at loss rates of 10 % to 70 %:
/// 100 ln(0.85 / loss) and 100 ln((1 - loss) / 0.15).
const WEIGHTS: [(i32, i32); 7] =
    [(214, 179), (145, 167), (104, 154), (75, 139), (53, 120), (35, 98), (19, 69)];

/// This member's contact with its region, as the failure detector sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Contact {
    Good,
    /// A third of its probes or more are unanswered.
    Poor,
    /// None is answered.
    Lost,
    /// Others answer, but have removed it.
    Removed,
}

/// This agent's own connectivity, judged by the answers to its probes. It decides when the agent
/// may rejoin after a removal.
#[derive(Debug, Default)]
pub(crate) struct Health {
    /// The rejoin penalty: detector ticks in which most probes went unanswered, since the agent was
    /// last healthy for [`WELL_TICKS`].
    sick: u32,
    /// Consecutive detector ticks in which most probes were not answered.
    bad: u32,
    /// Detector ticks in which at least half of the probes were answered, less [`RELAPSE_TICKS`]
    /// for each unhealthy one.
    well: u32,
    /// Consecutive detector ticks in which no agent answered, or none was left to probe.
    silent: u32,
    /// Consecutive detector ticks in which probes were sent and none was answered in time.
    unanswered: u8,
    /// Whether a third or more of the last tick's probes went unanswered.
    is_impaired: bool,
    /// Whether the region removed this agent in its current incarnation.
    is_removed: bool,
    /// The moving average of the loss rate of probes to unsuspected agents, in fixed point where
    /// [`LOSS_ONE`] is 100 %.
    smoothed_loss: i32,
}

impl Health {
    pub(crate) const fn is_removed(&self) -> bool {
        self.is_removed
    }

    pub(crate) const fn contact(&self) -> Contact {
        match (self.is_impaired, self.is_removed) {
            (true, _) if self.silent > 0 => Contact::Lost,
            (true, _) => Contact::Poor,
            (false, true) => Contact::Removed,
            (false, false) => Contact::Good,
        }
    }

    pub(crate) const fn probes_time_out(&self) -> bool {
        self.unanswered >= 2
    }

    pub(crate) const fn on_removed(&mut self) {
        // Good health before the sickness is no sign that the agent is well again.
        (self.is_removed, self.well) = (true, 0);
    }

    /// Clears the rejoin penalty after an address change: lost probes at the old address are no
    /// sign of flapping at the new one.
    pub(crate) const fn on_moved(&mut self) {
        self.sick = 0;
    }

    /// Updates the loss estimate with one probe of an unsuspected agent, from a tick in which
    /// others answered. The estimate reflects network loss and this agent's slowness.
    pub(crate) fn weigh(&mut self, answered: bool) {
        let target = if answered { 0 } else { LOSS_ONE };
        self.smoothed_loss += (target - self.smoothed_loss) / LOSS_MEMORY;
    }

    /// Returns the recent loss rate of probes to unsuspected agents, in parts per million.
    pub(crate) const fn lost_ppm(&self) -> u32 {
        self.smoothed_loss.unsigned_abs() * (1_000_000 / LOSS_ONE.unsigned_abs())
    }

    /// How much a missed probe adds to an agent's suspicion score, and how much an answer
    /// subtracts, at the current loss rate.
    ///
    /// The score is that of Wald's sequential test (1945): the logarithm, in hundredths, of how
    /// much likelier a dead or nearly dead agent gives these observations than a healthy one; never
    /// below zero. The former is silent 85 times in 100, the latter as often as agents that are not
    /// under suspicion.
    pub(crate) fn weights(&self) -> (i32, i32) {
        let tenths = (self.smoothed_loss * 10 + LOSS_ONE / 2) / LOSS_ONE;
        let row = usize::try_from(tenths).unwrap_or(0).clamp(1, WEIGHTS.len());
        WEIGHTS.get(row - 1).copied().unwrap_or((0, 0))
    }

    /// Updates the count of consecutive detector ticks in which no probe was answered without
    /// queueing delay.
    pub(crate) const fn judge_delay(&mut self, sent: usize, any_prompt: bool) {
        let is_unanswered = sent > 0 && !any_prompt;
        self.unanswered = if is_unanswered { self.unanswered.saturating_add(1) } else { 0 };
    }

    /// Updates the health counters from the numbers of probes sent and answered in one detector
    /// tick.
    pub(crate) fn judge(&mut self, sent: usize, answered: usize) {
        self.is_impaired = sent > 0 && 3 * answered <= 2 * sent;
        if answered > 0 {
            if self.silent >= CUT_OFF_TICKS {
                self.sick = 0;
            }
            self.silent = 0;
        } else {
            // If no agent is left to probe, that is silence too: the last one may have left.
            self.silent = self.silent.saturating_add(1);
        }
        if sent == 0 {
            return;
        }
        if answered * 2 < sent {
            self.bad = self.bad.saturating_add(1);
            let sick = match self.bad {
                ..SICK_TICKS_MIN => 0,
                SICK_TICKS_MIN => SICK_TICKS_MIN,
                _ => 1,
            };
            self.sick = (self.sick + sick).min(SICK_TICKS_MAX);
            self.well = self.well.saturating_sub(sick * RELAPSE_TICKS);
            return;
        }
        (self.well, self.bad) = (self.well + 1, 0);
        if self.well >= WELL_TICKS && !self.is_removed {
            self.sick = 0;
        }
    }

    fn may_return(&self, return_rounds: u32) -> bool {
        let wait = if self.sick > 0 { self.sick.saturating_add(return_rounds) } else { 0 };
        self.is_removed && self.well >= wait
    }

    /// Rejoins a removed agent in a new incarnation once it has been healthy for as long as its
    /// probes failed, plus `return_rounds`. An agent that was only partitioned from its observers,
    /// or long alone, rejoins at once.
    pub(crate) fn on_tick(&mut self, table: &mut Table, return_rounds: u32) {
        if self.may_return(return_rounds) {
            self.rejoin(table);
        } else if table.rejoins_fast() {
            self.rejoin_if_healthy(table);
        }
    }

    /// Rejoins a removed agent without waiting out its penalty, if its probes are answered again.
    pub(crate) fn rejoin_if_healthy(&mut self, table: &mut Table) {
        if self.is_removed && self.well >= FAST_REJOIN_TICKS {
            self.rejoin(table);
        }
    }

    fn rejoin(&mut self, table: &mut Table) {
        (self.sick, self.well, self.is_removed) = (0, 0, false);
        table.begin_new_incarnation();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;

    /// The health state of an agent that got no probe answer for `ticks` detector ticks, and then
    /// one answer.
    fn after_silence(ticks: u32) -> Health {
        let mut health = Health::default();
        health.judge(2, 2);
        for _ in 0..ticks.min(30) {
            health.judge(2, 0);
        }
        // The agents that it could not reach are gone from its table: it is alone.
        for _ in 30..ticks {
            health.judge(0, 0);
        }
        health.judge(1, 1);
        health
    }

    #[test]
    fn long_isolation_resets_the_rejoin_penalty() {
        assert_eq!(after_silence(20).sick, 20);
        assert_eq!(after_silence(CUT_OFF_TICKS - 1).sick, 30);
        assert_eq!(after_silence(CUT_OFF_TICKS).sick, 0);
    }

    #[test]
    fn a_failure_detector_with_no_peers_to_probe_considers_itself_isolated() {
        let mut health = Health::default();
        for _ in 0..30 {
            health.judge(3, 1);
        }
        // The only agent that answered has left; the others are gone from the table.
        for _ in 0..CUT_OFF_TICKS {
            health.judge(0, 0);
        }
        assert_eq!(health.sick, 30);
        health.judge(1, 1);
        assert_eq!(health.sick, 0);
    }

    #[test]
    fn a_removed_agent_must_wait_to_rejoin_even_if_it_was_long_healthy_before() {
        let mut health = Health::default();
        for _ in 0..100 {
            health.judge(1, 1);
        }
        for _ in 0..10 {
            health.judge(2, 0);
        }
        assert!(!health.may_return(10), "it was not removed");
        health.on_removed();
        assert!(!health.may_return(10));
        for _ in 0..20 {
            health.judge(1, 1);
        }
        assert!(health.may_return(10));
    }

    #[test]
    fn a_removed_agent_may_rejoin_at_once_after_an_address_change() {
        let mut health = after_silence(25);
        health.on_removed();
        assert!(!health.may_return(10));
        health.on_moved();
        assert!(health.may_return(10));
    }

    /// Simulates 100 removed agents at `lost` percent probe loss, and returns how many may rejoin
    /// within 400 probes.
    fn returns_at_loss(lost: usize) -> usize {
        let returns = |seed: &u64| {
            let (mut health, mut rng) = (after_silence(5), Prng::new(*seed));
            health.on_removed();
            (0..400).any(|_| {
                health.judge(1, usize::from(rng.index(100) >= lost));
                health.may_return(10)
            })
        };
        (0..100).filter(returns).count()
    }

    #[test]
    fn packet_loss_alone_does_not_keep_a_removed_agent_out() {
        // A fifth of the packets is lost each way.
        assert_eq!(returns_at_loss(36), 100);
        assert_eq!(returns_at_loss(80), 0);
    }

    #[test]
    fn a_flapping_agent_keeps_the_maximum_rejoin_penalty() {
        let mut health = Health::default();
        health.on_removed();
        for _ in 0..10 {
            for _ in 0..40 {
                health.judge(2, 0);
            }
            for _ in 0..20 {
                health.judge(1, 1);
            }
        }
        assert_eq!((health.sick, health.well), (SICK_TICKS_MAX, 20));
    }
}
