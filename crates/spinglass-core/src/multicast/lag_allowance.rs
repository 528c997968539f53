//! A publisher briefly waits for a forwarder that falls behind, even if the majority does not.
//!
//! At full speed the forwarders are the limit, since they have the most work. One that is delayed
//! for a moment has no spare capacity to catch up, and a substitute would hardly be faster. These
//! waits take a small part of the time, so no forwarder can cost more than that.

use core::time::Duration;

use super::{Cx, Multicast};
use crate::id::TopicId;
use crate::time::Instant;
use crate::timer::Timer;

/// The waits take one part in so many of the time, and this long in a row.
const WAIT_PARTS: u32 = 10;
const WAIT_MAX: Duration = Duration::from_millis(200);
/// The duration of one wait.
const STEP: Duration = Duration::from_millis(5);

/// A token bucket of time.
#[derive(Debug, Default)]
pub(super) struct LagAllowance {
    /// When the bucket will be full again.
    full_at: Instant,
    /// The end of the last wait.
    until: Instant,
}

impl LagAllowance {
    /// The end of the present wait, or of a new one if there is time left for it.
    fn wait(&mut self, now: Instant) -> Option<Instant> {
        if now >= self.until && self.full_at.since(now) < WAIT_MAX * WAIT_PARTS {
            (self.full_at, self.until) = (self.full_at.max(now) + STEP * WAIT_PARTS, now + STEP);
        }
        Some(self.until).filter(|until| now < *until)
    }
}

impl Multicast {
    /// Whether the next burst on a topic waits for a forwarder. If so, the timer is set.
    pub(super) fn waits_for_forwarder(&mut self, topic: TopicId, cx: &mut Cx<'_>) -> bool {
        let is_clear = cx.paths.windows().is_none_or(|windows| windows.are_clear());
        if is_clear || self.pace.is_fixed() || self.is_awaited(topic) {
            return false;
        }
        let subtrees = self.subtrees(&self.key(&self.own_id(topic), self.next_own(topic)), cx);
        let is_behind = subtrees.into_iter().any(|(to, subtree)| {
            subtree.subscribers > 1
                && cx.paths.windows().is_some_and(|it| it.falls_behind(to, cx.now))
        });
        let allowance = &mut self.runs.get_or_insert_default().allowance;
        let until = if is_behind { allowance.wait(cx.now) } else { None };
        until.inspect(|until| cx.timers.set_earlier(Timer::Pace, *until)).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_forwarder_that_always_lags_takes_a_tenth_of_the_time() {
        let mut allowance = LagAllowance::default();
        let mut waits = |ms: core::ops::Range<u64>| {
            ms.filter_map(|ms| allowance.wait(Instant::START + Duration::from_millis(ms))).count()
        };
        assert_eq!(waits(0..200), 200);
        waits(200..1_000);
        assert_eq!(waits(1_000..11_000), 1_000);
    }
}
