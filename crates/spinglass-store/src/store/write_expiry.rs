//! Keeps a client's write from being ordered long after the client has given up.
//!
//! A stalled link delivers a write late, and its server cannot tell by how much. So a write has an
//! *expiry*: a time of the server's clock by which the leader must have ordered it. The client
//! derives it from a reading of that clock, which can only be too low, and extends it while it
//! waits. No clock needs to be synchronised.

use std::time::Duration;

use spinglass_node::env::Instant;

/// How long after its caller last waited a write may be ordered. With two clocks that are a tenth
/// too slow, that is still less than the 5 s that the manual promises.
const LIFETIME: Duration = Duration::from_secs(4);
/// How often a client extends a write that has no answer.
pub(super) const EXTEND_EVERY: Duration = Duration::from_millis(500);
/// How long a reading is used. A later write waits for a new one, and so is not sent to a server
/// that has failed meanwhile.
const READING_AGE_MAX: Duration = Duration::from_secs(2);

/// A server's clock: the milliseconds since its replica started.
#[derive(Debug, Clone, Copy)]
pub(super) struct ServerClock(Instant);

impl ServerClock {
    pub(super) fn start() -> Self {
        Self(Instant::now())
    }

    pub(super) fn read(self) -> u64 {
        millis(self.0.elapsed())
    }

    /// The moment of an expiry. No client can set one that is more than a lifetime ahead.
    pub(super) fn moment_of(self, expiry: u64) -> Instant {
        self.0 + Duration::from_millis(expiry).min(self.0.elapsed() + LIFETIME)
    }
}

/// A client's reading of its server's clock.
#[derive(Debug, Clone, Copy)]
pub(super) struct Reading {
    clock: u64,
    arrived: Instant,
}

impl Reading {
    pub(super) fn new(clock: u64) -> Self {
        Self { clock, arrived: Instant::now() }
    }

    pub(super) fn age(self) -> Duration {
        self.arrived.elapsed()
    }

    /// The expiry of a write whose caller waits now; `None` if the reading is too old.
    pub(super) fn expiry(self) -> Option<u64> {
        let age = self.age();
        // The client's clock may be a tenth faster than the server's.
        (age <= READING_AGE_MAX).then(|| self.clock.saturating_add(millis(age / 10 * 9 + LIFETIME)))
    }
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
