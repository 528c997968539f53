//! The replicated clock, and the timers of keys (TTL) and of lock sessions (leases).
//!
//! The clock advances only by [`Tick`] commands, so it continues over restarts and stands still
//! while there is no quorum. A timer is *pending* until a tick arrives whose proposer had applied
//! the command that armed it. Only later ticks count for it, so it never fires early.

use std::time::Duration;

use rpds::{RedBlackTreeMapSync, RedBlackTreeSetSync};
use serde::{Deserialize, Serialize};

/// Identifies an expiry timer: that of a key's TTL, or of a lock session's lease.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timer {
    Key(String),
    Session(u64),
}

/// A log command that advances the replicated clock by which keys and locks expire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Tick {
    /// The sequence number of this tick of the expiry clock. A second tick with the same number is
    /// ignored.
    pub(super) number: u64,
    /// The milliseconds by which the clock advances: at most the time between the proposals of the
    /// previous tick and this one.
    pub(super) elapsed_ms: u64,
    /// The last store revision that the member proposing this clock tick had applied.
    pub(super) applied: u64,
}

/// The store's replicated clock, with the timers of TTLs and leases. Clones share all unchanged
/// data.
#[derive(Debug, Clone, Default)]
pub(super) struct Timers {
    pub(super) ticks: u64,
    pub(super) now_ms: u64,
    /// The expiry timers that have not started counting down yet, each with the revision that set
    /// it and its duration.
    pub(super) pending: RedBlackTreeMapSync<Timer, (u64, u64)>,
    pub(super) deadlines: RedBlackTreeMapSync<Timer, u64>,
    by_deadline: RedBlackTreeSetSync<(u64, Timer)>,
}

impl Timers {
    /// Starts or restarts a timer. It begins to count down at the first tick whose proposer had
    /// applied `revision`.
    pub(super) fn arm(&mut self, timer: Timer, revision: u64, duration: Duration) {
        self.cancel(&timer);
        let duration = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        self.pending.insert_mut(timer, (revision, duration));
    }

    pub(super) fn cancel(&mut self, timer: &Timer) {
        self.pending.remove_mut(timer);
        if let Some(deadline) = self.deadlines.get(timer).copied() {
            self.deadlines.remove_mut(timer);
            self.by_deadline.remove_mut(&(deadline, timer.clone()));
        }
    }

    pub(super) fn set_deadline(&mut self, timer: Timer, deadline: u64) {
        self.by_deadline.insert_mut((deadline, timer.clone()));
        self.deadlines.insert_mut(timer, deadline);
    }

    /// The time until a timer fires. `None` while it is pending, or if it is not armed.
    pub(super) fn time_left(&self, timer: &Timer) -> Option<Duration> {
        Some(Duration::from_millis(self.deadlines.get(timer)?.saturating_sub(self.now_ms)))
    }

    /// Returns the time until the expiry clock must next tick to start or fire a timer; `None` if
    /// there are no timers.
    pub(super) fn next_due(&self) -> Option<Duration> {
        if !self.pending.is_empty() {
            return Some(Duration::ZERO);
        }
        let (deadline, _) = self.by_deadline.first()?;
        Some(Duration::from_millis(deadline.saturating_sub(self.now_ms)))
    }

    /// Advances the clock, and returns the timers that fire.
    pub(super) fn tick(&mut self, tick: Tick) -> Vec<Timer> {
        self.ticks += 1;
        self.now_ms = self.now_ms.saturating_add(tick.elapsed_ms);
        for (timer, (revision, duration)) in &self.pending.clone() {
            if *revision <= tick.applied {
                self.pending.remove_mut(timer);
                self.set_deadline(timer.clone(), self.now_ms.saturating_add(*duration));
            }
        }
        let due = self.by_deadline.iter().take_while(|(deadline, _)| *deadline <= self.now_ms);
        let fired: Vec<Timer> = due.map(|(_, timer)| timer.clone()).collect();
        for timer in &fired {
            self.cancel(timer);
        }
        fired
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replicated_timer_ignores_clock_ticks_proposed_before_it_was_set() {
        let (mut timers, timer) = (Timers::default(), Timer::Session(1));
        timers.arm(timer.clone(), 5, Duration::from_secs(1));
        let mut tick =
            |number, elapsed_ms, applied| timers.tick(Tick { number, elapsed_ms, applied });
        assert_eq!(tick(0, 5_000, 4), []);
        assert_eq!(tick(1, 5_000, 5), []);
        assert_eq!(tick(2, 999, 6), []);
        assert_eq!(tick(3, 1, 7), [timer]);
        assert_eq!(timers.next_due(), None);
    }
}
