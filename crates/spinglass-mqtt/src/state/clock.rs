//! The broker's time, and the hybrid logical clock that orders connections and retained messages.

use crate::protocol::wire::Stamp;

/// The number of bits by which wall-clock milliseconds are shifted left to form a hybrid logical
/// timestamp.
const SHIFT: u32 = 20;
/// The minimum increment between two timestamps of the hybrid clock. The values in between are
/// reserved for will messages.
pub(super) const STEP: Stamp = 1 << 10;
/// The difference between two agents' timestamps of one moment that is allowed for: two seconds.
pub(super) const SKEW: Stamp = 2_000 << SHIFT;
/// How far in the future, in milliseconds, another agent's timestamp may be and still advance this
/// hybrid logical clock.
const AHEAD_MAX_MS: u64 = 60_000;
/// The cap (35 years) on message ages reported by other agents, which keeps sums of them from
/// overflowing.
const AGE_MAX_MS: u64 = 1 << 40;
const TRANSIT_MARGIN_MS: u64 = 1_000;

#[derive(Debug, Default)]
pub(crate) struct Clock {
    /// The current monotonic time in milliseconds. The broker's I/O layer updates it, along with
    /// the wall-clock offsets.
    pub(crate) ms: u64,
    /// The wall-clock time, in milliseconds, at which the broker's monotonic clock read zero.
    pub(crate) epoch_ms: u64,
    /// How many milliseconds `epoch_ms`, which tracks the fleet's time, is ahead of this machine's
    /// own clock.
    pub(crate) correction_ms: i64,
    /// The number of ticks since the start. It counts only time in which this agent was running,
    /// and so could receive from others.
    pub(super) ticks: u64,
    last: Stamp,
}

impl Clock {
    pub(crate) const fn wall_ms(&self) -> u64 {
        self.epoch_ms + self.ms
    }

    pub(super) const fn machine_ms(&self) -> u64 {
        self.wall_ms().saturating_add_signed(-self.correction_ms)
    }

    /// Returns the monotonic clock's reading `age_ms` milliseconds ago, which is negative for a
    /// time before the broker started.
    pub(super) fn before(&self, age_ms: u64) -> i64 {
        self.ms.cast_signed() - age_ms.min(AGE_MAX_MS).cast_signed()
    }

    /// The milliseconds that have passed since the monotonic time `ms`.
    pub(super) fn age(&self, ms: i64) -> u64 {
        self.ms.cast_signed().saturating_sub(ms).try_into().unwrap_or(0)
    }

    /// Advances the hybrid clock and returns a new timestamp that is also later than `earlier`.
    pub(super) fn after(&mut self, earlier: Stamp) -> Stamp {
        self.last = (self.wall_ms() << SHIFT).max(self.last.saturating_add(STEP));
        self.last.max(earlier.saturating_add(STEP))
    }

    pub(super) const fn latest(&self) -> Stamp {
        self.last
    }

    /// Returns the hybrid timestamp for the moment `ms` milliseconds ago.
    pub(super) fn ago(&mut self, ms: u64) -> Stamp {
        self.after(0).saturating_sub(ms.saturating_mul(1 << SHIFT))
    }

    /// Converts an age that another agent has stated at `wall_ms`. The result errs on the early
    /// side, unless the statement was slow to arrive and that agent's clock is ahead as well.
    pub(super) fn no_later_than(&self, age_ms: u64, wall_ms: u64) -> i64 {
        let transit_ms = self.wall_ms().saturating_sub(wall_ms).saturating_add(TRANSIT_MARGIN_MS);
        self.before(age_ms.saturating_add(transit_ms))
    }

    pub(super) const fn is_plausible(&self, stamp: Stamp) -> bool {
        stamp >> SHIFT <= self.wall_ms() + AHEAD_MAX_MS
    }

    pub(super) fn observe(&mut self, stamp: Stamp) {
        if self.is_plausible(stamp) {
            self.last = self.last.max(stamp);
        }
    }
}
