//! Time as the core sees it: two numbers that the host hands in with every call.
//!
//! The wall clock serves to choose an [`Incarnation`](crate::Incarnation), to date rows, and to
//! check the dates of certificates and of others' rows; members correct it by their neighbours'
//! clocks. All other decisions use the monotonic clock.

use core::ops::{Add, Sub};
use core::time::Duration;

/// A point on the host's monotonic clock, in nanoseconds since a start that the host chose.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instant(u64);

impl Instant {
    /// The earliest instant: zero on the monotonic clock.
    pub const START: Self = Self(0);

    /// The instant `nanos` nanoseconds after the clock's start.
    #[must_use]
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// Nanoseconds since the clock's start.
    #[must_use]
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// How long ago `earlier` was; zero if it lies in the future.
    #[must_use]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// Adds a duration to an instant, saturating at the clock's maximum (584 years) instead of
/// overflowing.
impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }
}

/// Subtracts a duration from an instant, saturating at the clock's start.
impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0.saturating_sub(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
    }
}

/// The current monotonic and wall-clock time, which the caller passes into every call to the
/// protocol core.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Now {
    /// The monotonic clock. It never goes backwards between two calls.
    pub monotonic: Instant,
    /// The wall clock, in milliseconds since the Unix epoch.
    pub wall_ms: u64,
}

impl Now {
    /// The wall clock, in seconds since the Unix epoch, the unit of certificates' dates.
    pub(crate) const fn wall_s(self) -> u64 {
        self.wall_ms / 1000
    }
}
