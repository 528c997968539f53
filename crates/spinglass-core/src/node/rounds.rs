//! When a node's rounds of gossip begin.
//!
//! Rounds follow the clock: a member that has slept skips some, and does not catch up.

use core::time::Duration;

use crate::time::Instant;

#[derive(Debug, Clone, Copy)]
pub(super) struct Rounds {
    first: Instant,
}

impl Rounds {
    pub(super) const fn new(first: Instant) -> Self {
        Self { first }
    }

    /// The number of rounds that have begun by `now`.
    pub(super) fn begun(self, interval: Duration, now: Instant) -> u32 {
        if now < self.first {
            return 0;
        }
        let passed = now.since(self.first).as_nanos() / interval.as_nanos().max(1);
        u32::try_from(passed).unwrap_or(u32::MAX).saturating_add(1)
    }

    /// When the first round after `now` begins.
    pub(super) fn next(self, interval: Duration, now: Instant) -> Instant {
        self.first + interval * self.begun(interval, now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_keep_their_phase_across_a_sleep() {
        let at = |ms| Instant::START + Duration::from_millis(ms);
        let (rounds, interval) = (Rounds::new(at(30)), Duration::from_millis(100));
        for (now, begun, next) in [(0, 0, 30), (30, 1, 130), (129, 1, 130), (1_050, 11, 1_130)] {
            assert_eq!(rounds.begun(interval, at(now)), begun);
            assert_eq!(rounds.next(interval, at(now)), at(next));
        }
    }
}
