//! Forward error correction: parities that a group needs (Nonnenmacher, Biersack, Towsley, ToN
//! 1998). Losses are independent.

use super::{binomial, log_factorials};

/// The most parity packets per block that the model considers. No group in these experiments needs
/// as many.
const PARITIES_MAX: u64 = 400;

/// For each count of parity packets, the probability that one receiver can decode a block of
/// `block` messages at the given loss rate.
fn enough(block: u64, loss: f64) -> Vec<f64> {
    let logs = log_factorials(block + PARITIES_MAX);
    // It needs exactly m if packet number block + m completes the block: a negative binomial.
    let exactly = |more: u64| (1.0 - loss) * binomial(block + more - 1, more, loss, &logs);
    let mut sum = 0.0;
    (0..=PARITIES_MAX)
        .map(|more| {
            sum += exactly(more);
            sum.min(1.0)
        })
        .collect()
}

/// Returns the expected number of parity packets per data message, if the sender sends as many as
/// the receiver with the most losses needs.
#[must_use]
pub fn needed(receivers: usize, block: u64, loss: f64) -> f64 {
    let n = receivers as f64;
    enough(block, loss).iter().map(|one| 1.0 - one.powf(n)).sum::<f64>() / block as f64
}

/// Returns the number of parity packets per data message to send proactively, so that all receivers
/// can decode a block with probability `target`.
#[must_use]
pub(crate) fn needed_ahead(receivers: usize, block: u64, loss: f64, target: f64) -> f64 {
    let n = receivers as f64;
    let enough = enough(block, loss);
    let count = enough.iter().take_while(|one| one.powf(n) < target).count();
    count as f64 / block as f64
}

/// Returns the expected number of multicast retransmissions of a message until every receiver has
/// it, without forward error correction.
#[must_use]
pub(crate) fn needed_again(receivers: usize, loss: f64) -> f64 {
    let n = receivers as f64;
    let all_within = |times: i32| (1.0 - loss.powi(times)).powf(n);
    (1..200).map(|times| 1.0 - all_within(times)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parity_overhead_for_one_receiver_equals_its_expected_loss() {
        // Packets are lost with probability p until k arrived: k p / (1 - p) more on average.
        for loss in [0.01, 0.1, 0.3] {
            assert!((needed(1, 20, loss) - loss / (1.0 - loss)).abs() < 1e-9, "{loss}");
            assert!((needed_again(1, loss) - loss / (1.0 - loss)).abs() < 1e-9, "{loss}");
        }
    }

    #[test]
    fn parity_overhead_grows_with_receivers_and_stays_below_retransmission() {
        let all: Vec<f64> = [1, 10, 100, 10_000].map(|n| needed(n, 20, 0.05)).to_vec();
        assert!(all.is_sorted() && all[3] < needed_again(10_000, 0.05));
        assert!(needed_ahead(10_000, 20, 0.05, 1.0 - 1e-6) > all[3]);
    }
}
