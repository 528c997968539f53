//! The analysis: from a target reliability to rounds, fan-out and buffer time.
//!
//! Two models of the papers, kept apart. *Pull repair*, as the protocol does it: of the
//! members that lack a message, a share `exp(-F (1-u) (1-loss)^3)` still lacks it a round later,
//! since a digest, a solicitation and a repair must all arrive. *Gossip once*, the analysis of the
//! TOCS paper: the first multicast reaches only its sender, and each member gossips once, in the
//! round after the message reached it; the number of members reached has a bimodal distribution.
//!
//! Protocols compute with integers alone, to which the results here are rounded.

use alloc::vec::Vec;

/// The cap on the number of repair requests that [`crowd`] requires for a multicast repair.
const CROWD_MAX: u32 = 64;

/// The inputs of the reliability analysis: group size, loss rate, target and gossip fan-out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Question {
    /// The group's size.
    pub members: usize,
    /// The share of packets that dissemination fails to deliver, and that links lose, in per cent,
    /// 1 to 99.
    pub loss_percent: u32,
    /// The target probability of a miss is `10^-nines`.
    pub nines: u8,
    /// The number of digests that each member sends per gossip round.
    pub fanout: u8,
}

/// The cap on the number of repair rounds that the analysis returns.
const ROUNDS_MAX: u32 = 10_000;

/// Returns the number of repair rounds after which the modelled probability of still missing a
/// message is within the reliability target.
#[must_use]
pub(crate) fn give_up_rounds(question: &Question) -> u32 {
    let loss = f64::from(question.loss_percent.clamp(1, 99)) / 100.0;
    let target = libm::pow(10.0, -f64::from(question.nines));
    let mut pull = PullRepair::new(loss, loss, f64::from(question.fanout));
    // The group's size has no influence: in a group of two the partner is not random, but the loss
    // is the same.
    let _ = question.members;
    (1..=ROUNDS_MAX).find(|_| pull.next_round() <= target).unwrap_or(ROUNDS_MAX)
}

/// A model of pull-based repair, which computes the fraction of members that lack a message after
/// each round.
#[derive(Debug, Clone, Copy)]
pub struct PullRepair {
    missing: f64,
    /// Successful exchanges per round with a partner that has the message.
    exchanges: f64,
}

impl PullRepair {
    /// Creates the model: the fraction `missing` of members lacks the message at first, packets are
    /// lost with probability `loss`, and each member sends `fanout` digests a round.
    #[must_use]
    pub fn new(missing: f64, loss: f64, fanout: f64) -> Self {
        let arrives = 1.0 - loss;
        Self { missing, exchanges: fanout * arrives * arrives * arrives }
    }

    /// The fraction of members that still lack the message.
    #[must_use]
    pub const fn missing(&self) -> f64 {
        self.missing
    }

    /// Advances the repair model by one round, and returns the fraction of members that still lack
    /// the message.
    pub fn next_round(&mut self) -> f64 {
        self.missing *= libm::exp(-self.exchanges * (1.0 - self.missing));
        self.missing
    }
}

/// The repair rounds, traffic and buffer memory that a reliability target needs, as `spinglass
/// plan` prints them.
#[derive(Debug, Clone, PartialEq)]
pub struct Plan {
    /// Rounds after which a message is given up, and for which some member buffers it.
    pub rounds: u32,
    /// Mean rounds until a missing message is repaired.
    pub mean_repair_rounds: f64,
    /// The probability that a given member misses a given message, by the recurrence.
    pub miss: f64,
    /// Digests that a member sends, and receives on average, per second.
    pub digests_per_second: f64,
    /// Repair requests that a member sends per second.
    pub solicits_per_second: f64,
    /// Bytes of repairs that a member sends, and receives, per second, on average.
    pub repair_bytes_per_second: f64,
    /// Bytes that a member buffers, on average.
    pub buffer_bytes: f64,
    /// The number of members that buffer a packet until its repair deadline.
    pub bufferers: u32,
}

/// The message traffic and buffering settings for which the cost of a reliability target is
/// computed.
#[derive(Debug, Clone, Copy)]
pub struct Load {
    /// Messages per second in the whole group.
    pub messages_per_second: f64,
    /// The assumed size of each message, in bytes.
    pub message_bytes: f64,
    /// The duration of a gossip round, in seconds.
    pub round_seconds: f64,
    /// Rounds for which all members buffer every packet.
    pub idle_rounds: u32,
    /// The number of members that keep buffering a packet after `idle_rounds`.
    pub bufferers: u32,
}

/// Computes the repair rounds, traffic and buffer memory needed for a reliability of `1 -
/// 10^-nines` under `load`.
#[must_use]
pub fn plan(question: &Question, load: &Load) -> Plan {
    let rounds = give_up_rounds(question);
    let loss = f64::from(question.loss_percent.clamp(1, 99)) / 100.0;
    let mut pull = PullRepair::new(loss, loss, f64::from(question.fanout));
    let mut lacking_rounds = 0.0;
    for _ in 0..rounds {
        lacking_rounds += pull.missing();
        pull.next_round();
    }
    let tries = 1.0 / libm::pow(1.0 - loss, 3.0) / (1.0 - loss);
    let stream_bytes = load.messages_per_second * load.message_bytes;
    let everybody = f64::from(load.idle_rounds.min(rounds)) * load.round_seconds;
    let longer = f64::from(rounds.saturating_sub(load.idle_rounds)) * load.round_seconds;
    let share = (f64::from(load.bufferers) / question.members.max(1) as f64).min(1.0);
    Plan {
        rounds,
        mean_repair_rounds: lacking_rounds / loss,
        miss: pull.missing(),
        digests_per_second: f64::from(question.fanout) / load.round_seconds,
        solicits_per_second: load.messages_per_second * loss * tries,
        repair_bytes_per_second: stream_bytes * loss * tries * (1.0 - loss),
        buffer_bytes: stream_bytes * (everybody + longer * share),
        bufferers: load.bufferers.min(u32::try_from(question.members).unwrap_or(u32::MAX)),
    }
}

/// The number of requests for a packet in one round at which a member multicasts the repair to all
/// members nearby; at most 64.
///
/// Suppose that each of `members` lacks a packet with probability u, `loss_percent`, independently,
/// and asks a random member. Then some members get several requests by chance. A multicast repair
/// costs every member a packet that only a share u needs. So the number is so high that chance
/// alone causes at most `2 u^2 / (1 - u)` multicast repairs of a packet: hardly any at low loss,
/// where repairs go to the members that ask; one if half is lost, where it is best to serve all at
/// once.
///
/// The number grows with the group, since an event that is unlikely for each member happens to some
/// member sooner or later (paper, section 3).
#[must_use]
pub(crate) fn crowd(members: usize, loss_percent: u32) -> u32 {
    let mean = f64::from(loss_percent) / 100.0;
    let often = 2.0 * mean * mean / (1.0 - mean).max(0.01);
    // Poisson: the probabilities that exactly this many ask, and that fewer do.
    let mut exactly = libm::exp(-mean);
    let mut fewer = 0.0;
    for askers in 0..CROWD_MAX {
        if members as f64 * (1.0 - fewer) <= often {
            return askers;
        }
        fewer += exactly;
        exactly *= mean / f64::from(askers + 1);
    }
    CROWD_MAX
}

/// The distribution of how many of `members` a message reaches when each gossips once, with
/// probability `fanout / members` to each other one, for `rounds` rounds: the TOCS paper's model,
/// with message loss `loss` and process failure `failure`.
///
/// The result has one probability per count from 0 to `members`. Costs members^3 steps a round.
#[must_use]
pub fn gossip_once(members: usize, fanout: f64, loss: f64, failure: f64, rounds: u32) -> Vec<f64> {
    let reach = fanout / members as f64 * (1.0 - loss) * (1.0 - failure);
    let choose = log_factorials(members);
    let mut states = StateTable::new(members);
    states.add(1, members - 1, 1.0);
    for _ in 0..rounds {
        let mut next = StateTable::new(members);
        for (fresh, untouched, probability) in states.iter() {
            if fresh == 0 {
                next.add(0, untouched, probability);
                continue;
            }
            let hit = 1.0 - libm::pow(1.0 - reach, fresh as f64);
            for reached in 0..=untouched {
                let share = binomial(untouched, reached, hit, &choose);
                next.add(reached, untouched - reached, probability * share);
            }
        }
        states = next;
    }
    let mut counts = alloc::vec![0.0; members + 1];
    for (_, untouched, probability) in states.iter() {
        if let Some(count) = counts.get_mut(members - untouched) {
            *count += probability;
        }
    }
    counts
}

/// The probability that a message reaches more than 10 % but fewer than 90 % of a group: the
/// paper's predicate I.
#[must_use]
pub fn neither_few_nor_most(distribution: &[f64]) -> f64 {
    let members = distribution.len().saturating_sub(1) as f64;
    let between = |count: usize| {
        let share = count as f64 / members;
        share > 0.1 && share < 0.9
    };
    distribution.iter().enumerate().filter(|(count, _)| between(*count)).map(|(_, p)| p).sum()
}

fn log_factorials(most: usize) -> Vec<f64> {
    let mut logs = Vec::with_capacity(most + 1);
    let mut sum = 0.0;
    for number in 0..=most {
        sum += if number == 0 { 0.0 } else { libm::log(number as f64) };
        logs.push(sum);
    }
    logs
}

fn binomial(from: usize, taken: usize, hit: f64, logs: &[f64]) -> f64 {
    let log = |number: usize| logs.get(number).copied().unwrap_or(0.0);
    if hit >= 1.0 {
        return f64::from(u8::from(taken == from));
    }
    let ways = log(from) - log(taken) - log(from - taken);
    let odds = taken as f64 * libm::log(hit) + (from - taken) as f64 * libm::log1p(-hit);
    libm::exp(ways + odds)
}

/// The probability of each gossip state: the numbers of members newly reached and not yet reached.
#[derive(Debug)]
struct StateTable {
    width: usize,
    cells: Vec<f64>,
}

/// Gossip states with a lower probability than this are skipped; it is far below every figure that
/// is printed.
const NEGLIGIBLE: f64 = 1e-300;

impl StateTable {
    fn new(members: usize) -> Self {
        let width = members + 1;
        Self { width, cells: alloc::vec![0.0; width * width] }
    }

    fn add(&mut self, fresh: usize, untouched: usize, probability: f64) {
        if let Some(cell) = self.cells.get_mut(fresh * self.width + untouched) {
            *cell += probability;
        }
    }

    fn iter(&self) -> impl Iterator<Item = (usize, usize, f64)> + '_ {
        let width = self.width;
        let cells = self.cells.iter().enumerate().filter(|(_, cell)| **cell > NEGLIGIBLE);
        cells.map(move |(position, cell)| (position / width, position % width, *cell))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether `got` equals the reference value `printed` to `digits` significant digits.
    fn close(got: f64, printed: f64, digits: i32) -> bool {
        (got / printed - 1.0).abs() <= 0.5 * 10_f64.powi(1 - digits)
    }

    #[test]
    fn independent_packet_losses_rarely_trigger_a_multicast_retransmission() {
        // By hand, at 5 %: 5.3e-3 times at most; P(2 or more) = 1.2e-3, P(3 or more) = 2.0e-5.
        assert_eq!((crowd(4, 5), crowd(8, 5), crowd(200, 5)), (2, 3, 3));
        // P(4 or more) = 2.5e-7, so 5.1e-4 times with 2,048 members; 100,000 need five askers.
        assert_eq!((crowd(2_048, 5), crowd(100_000, 5)), (4, 5));
        // At 20 %: P(3 or more) = 1.15e-3, so 0.073 times with 64 members, of 0.1 allowed. At 50 %:
        // 0.0144, so 0.92 times, of 1 allowed.
        assert_eq!((crowd(64, 20), crowd(64, 50), crowd(128, 50)), (3, 3, 4));
        let sizes = [10, 1_000, 1_000_000, usize::MAX];
        let crowds = sizes.map(|members| [1, 20, 99].map(|loss| crowd(members, loss)));
        assert!(crowds.is_sorted() && crowds.iter().flatten().all(|it| *it <= CROWD_MAX));
    }

    #[test]
    fn the_pull_repair_model_matches_reference_values() {
        let table = [
            (0.01, 0.0, [3.7e-3, 5.1e-4, 6.8e-5, 4.6e-7, 3.1e-9, 2.1e-11]),
            (0.05, 0.05, [2.2e-2, 4.1e-3, 7.4e-4, 1.0e-5, 1.4e-7, 1.9e-9]),
            (0.20, 0.20, [0.13, 5.3e-2, 2.0e-2, 1.6e-3, 1.2e-4, 9.5e-6]),
            (0.50, 0.20, [0.39, 0.20, 8.3e-2, 7.1e-3, 5.5e-4, 4.3e-5]),
            (0.99, 0.05, [0.98, 0.94, 0.81, 0.10, 1.6e-3, 2.3e-5]),
        ];
        for (missing, loss, printed) in table {
            let mut pull = PullRepair::new(missing, loss, 1.0);
            let rounds: Vec<f64> = (0..20).map(|_| pull.next_round()).collect();
            for (round, printed) in [1, 3, 5, 10, 15, 20].into_iter().zip(printed) {
                let got = rounds[round - 1];
                assert!(close(got, printed, 2), "{missing} {loss} r{round}: {got} not {printed}");
            }
        }
    }

    #[test]
    fn the_model_of_gossip_that_forwards_each_message_once_matches_reference_values() {
        let table = [
            (1.0, 2.8e-1, 5.0),
            (2.0, 7.0e-1, 28.3),
            (3.0, 1.6e-1, 43.3),
            (4.0, 3.9e-3, 47.8),
            (5.0, 3.3e-5, 49.2),
            (6.0, 1.6e-7, 49.7),
            (7.0, 5.9e-10, 49.9),
            (8.0, 1.8e-12, 49.97),
            (10.0, 1.0e-17, 50.0),
        ];
        for (fanout, between, mean) in table {
            let counts = gossip_once(50, fanout, 0.05, 0.001, 10);
            let got = neither_few_nor_most(&counts);
            assert!(close(got, between, 2), "fan-out {fanout}: {got} not {between}");
            let got: f64 = counts.iter().enumerate().map(|(count, p)| count as f64 * p).sum();
            assert!(close(got, mean, 3) || close(got, mean, 2), "fan-out {fanout}: mean {got}");
        }
    }

    #[test]
    fn the_gossip_delivery_distribution_is_bimodal() {
        let counts = gossip_once(50, 5.0, 0.05, 0.001, 10);
        let printed = [
            (1, 7.6e-3),
            (2, 3.2e-4),
            (3, 2.3e-5),
            (5, 2.6e-7),
            (10, 4.5e-11),
            (25, 1.1e-11),
            (40, 1.7e-8),
            (45, 2.0e-4),
            (48, 5.2e-2),
            (49, 0.25),
            (50, 0.68),
        ];
        for (count, probability) in printed {
            assert!(close(counts[count], probability, 2), "P[{count}] = {}", counts[count]);
        }
        let least = (1..50).min_by(|a, b| counts[*a].total_cmp(&counts[*b])).unwrap();
        assert!((14..=16).contains(&least), "the U's bottom is at {least}");
        assert!(close(counts[15], 2.5e-12, 2), "{}", counts[15]);
    }

    #[test]
    fn the_gossip_model_predicts_fewer_partial_deliveries_in_larger_groups() {
        let printed = [(20, 1.2e-6), (30, 1.2e-7), (40, 8.7e-9), (50, 5.9e-10), (60, 3.9e-11)];
        for (members, probability) in printed {
            let got = neither_few_nor_most(&gossip_once(members, 7.0, 0.05, 0.001, 10));
            assert!(close(got, probability, 2), "n = {members}: {got} not {probability}");
        }
        for (members, fanout) in [(20, 8.3), (30, 7.6), (40, 7.0), (50, 6.55)] {
            let risk =
                |fanout| neither_few_nor_most(&gossip_once(members, fanout, 0.05, 0.001, 10));
            assert!(risk(fanout + 0.06) < 1e-8 && 1e-8 < risk(fanout - 0.06), "n = {members}");
        }
    }

    #[test]
    fn higher_reliability_or_packet_loss_needs_more_gossip_rounds() {
        let ask = |nines, loss_percent| {
            give_up_rounds(&Question { members: 100, loss_percent, nines, fanout: 1 })
        };
        assert!(ask(12, 5) > ask(9, 5));
        assert!(ask(9, 20) > ask(9, 5));
    }
}
