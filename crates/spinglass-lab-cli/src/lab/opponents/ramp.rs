//! The time that a new sender needs to reach its final rate.

use std::time::Duration;

use crate::member::protocol::Tally;
use crate::statistics::mean;

/// The length of the time intervals (bins) in which receivers count delivered messages.
pub(super) const BIN: Duration = Duration::from_millis(100);
/// The fraction of its final rate that a sender must reach for ramp-up to count as finished.
const SHARE: f64 = 0.9;
/// The number of consecutive time bins whose mean must also reach the target rate, so that a single
/// burst does not end ramp-up.
const WINDOW: usize = 5;

/// Returns the ramp-up time: seconds until delivery reaches and holds 90 % of the final rate, the
/// mean over the last third of `publishing`. Returns all of `publishing` if it never does.
pub(super) fn seconds(receivers: &[Tally], publishing: Duration) -> f64 {
    let count = (publishing.as_millis() / BIN.as_millis()) as usize;
    let deliveries = |bin: usize| -> f64 {
        receivers.iter().filter_map(|tally| tally.bins.get(bin)).copied().map(f64::from).sum()
    };
    let bins: Vec<f64> = (0..count).map(deliveries).collect();
    let wanted = SHARE * mean(&bins[count * 2 / 3..]);
    match bins.windows(WINDOW).position(|window| window[0].min(mean(window)) >= wanted) {
        Some(bin) if wanted > 0.0 => (BIN * (bin as u32 + 1)).as_secs_f64(),
        _ => publishing.as_secs_f64(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(bins: &[u32]) -> f64 {
        seconds(&[Tally { bins: bins.to_vec(), ..Tally::default() }], BIN * 10)
    }

    #[test]
    fn ramp_up_ends_when_the_final_rate_is_reached_and_held() {
        assert_eq!(of(&[100; 10]), 0.1);
        assert_eq!(of(&[10, 40, 89, 90, 100, 100, 100, 100, 100, 100, 3]), 0.4);
        assert_eq!(of(&[150, 10, 20, 40, 95, 100, 100, 100, 100, 100]), 0.5, "a first burst");
        assert_eq!(of(&[1, 2, 4, 8, 16, 32, 64, 128, 256, 512]), 1.0, "still growing");
        assert_eq!(of(&[100; 5]), 1.0, "stalled");
    }
}
