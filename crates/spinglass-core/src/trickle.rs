//! The Trickle timer (RFC 6206), in rounds. It fires once in the second half of each interval, and
//! doubles the interval up to `MAX` until it is reset.
//!
//! It suppresses nothing: gossip is unicast, so one member's message does not replace another's.

use crate::rng::Prng;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Trickle<const MAX: u8> {
    interval: u8,
    elapsed: u8,
    fires_at: u8,
}

impl<const MAX: u8> Trickle<MAX> {
    /// A timer that fires in the next round.
    pub(crate) const RESET: Self = Self { interval: 1, elapsed: 0, fires_at: 1 };

    /// Advances by one round, and returns whether the timer fires in it.
    pub(crate) fn on_round(&mut self, rng: &mut Prng) -> bool {
        if self.elapsed == self.interval {
            let interval = self.interval.saturating_mul(2).min(MAX);
            let fires_at = interval - rng.below((interval / 2).into()) as u8;
            *self = Self { interval, elapsed: 0, fires_at };
        }
        self.elapsed += 1;
        self.elapsed == self.fires_at
    }

    pub(crate) const fn interval(self) -> u8 {
        self.interval
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn it_fires_once_in_the_second_half_of_intervals_that_double_up_to_the_maximum() {
        for seed in 0..50 {
            let (mut timer, mut rng) = (Trickle::<10>::RESET, Prng::new(seed));
            for interval in [1, 2, 4, 8, 10, 10] {
                let fired: Vec<_> = (1..=interval).filter(|_| timer.on_round(&mut rng)).collect();
                assert!(matches!(fired[..], [at] if at > interval / 2), "{fired:?} of {interval}");
            }
        }
    }
}
