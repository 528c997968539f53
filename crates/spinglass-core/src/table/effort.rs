//! Effort: on a lossy network, an agent sends news to more agents, and compares tables with more.
//!
//! A comparison takes three or four datagrams, and fails if one of them is lost: at a loss of 15 %
//! every second one does, and an update that news missed takes rounds to arrive. So the more of its
//! failure detector's probes are lost, the more agents an agent sends news to and compares with, up
//! to three times as many. Rows and inventories still stay within the round's bytes, which bounds
//! the extra traffic if loss is a sign of overload.

use crate::rng::Prng;

/// The factor 1.0, expressed in parts per million.
const ONE_PPM: u64 = 1_000_000;
/// The maximum factor by which packet loss may increase the gossip fan-out, in parts per million.
const EFFORT_MAX_PPM: u64 = 3 * ONE_PPM;
/// The number of probes, of two datagrams each, whose joint success rate models that of one gossip
/// exchange.
///
/// Two stand for a comparison, and one more for passing on what it found. With two, the last of
/// 15,625 agents received an update after 1.7 times the clean rounds at a loss of 15 %; with three,
/// after 1.1 times (`lab rounds`).
const PROBES: u32 = 3;
/// The smoothing window for the failure detector's loss rate, in half rounds. The raw rate covers
/// only 8 probes, so it is noisy.
const MEMORY: u64 = 16;

/// Scales the gossip fan-out with the measured packet loss.
#[derive(Debug)]
pub(super) struct Effort {
    /// Smoothed number of unanswered probes in a million.
    lost: u64,
}

impl Effort {
    pub(super) const fn new() -> Self {
        Self { lost: 0 }
    }

    /// Updates the smoothed loss rate with the current fraction of unanswered probes, in parts per
    /// million.
    pub(super) const fn note(&mut self, lost_ppm: u32) {
        self.lost = (self.lost * (MEMORY - 1) + lost_ppm as u64) / MEMORY;
    }

    /// Scales the loss-free attempt count `times` up for the current loss rate, rounding any
    /// fraction up or down at random.
    pub(super) fn of(&self, times: usize, rng: &mut Prng) -> usize {
        let answered = ONE_PPM.saturating_sub(self.lost).max(1);
        let more = |effort: u64, _| (effort * ONE_PPM / answered).min(EFFORT_MAX_PPM);
        let effort = (0..PROBES).fold(ONE_PPM, more);
        let whole = times as u64 * effort;
        let one_more = rng.below(ONE_PPM) < whole % ONE_PPM;
        (whole / ONE_PPM) as usize + usize::from(one_more)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the mean gossip fan-out at the loss rate `lost_ppm`, if it is four without loss.
    fn average(lost_ppm: u32) -> f64 {
        let (mut effort, mut rng) = (Effort::new(), Prng::new(1));
        for _ in 0..200 {
            effort.note(lost_ppm);
        }
        let sum: usize = (0..1000).map(|_| effort.of(4, &mut rng)).sum();
        sum as f64 / 1000.0
    }

    #[test]
    fn the_gossip_rate_grows_with_packet_loss_to_at_most_three_times_its_base() {
        assert!((average(0) - 4.0).abs() < f64::EPSILON, "no more than is enough");
        let expected = 4.0 / (1.0_f64 - 0.2).powi(3);
        assert!((average(200_000) - expected).abs() < 0.1, "as many more as fail");
        assert!((average(1_000_000) - 12.0).abs() < f64::EPSILON, "three times at most");
    }
}
