//! Clocks and timers.

use std::ops::{Add, Sub};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

#[cfg(any(test, feature = "simulation"))]
use super::simulated;

/// An effectively infinite duration (30 years) at which waits are capped, so that deadlines cannot
/// overflow.
const FOREVER: Duration = Duration::from_secs(30 * 365 * 86_400);

/// A reading of the monotonic clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(pub(super) std::time::Instant);

impl Instant {
    /// Reads the monotonic clock, or the process's virtual clock in a simulation.
    #[must_use]
    pub fn now() -> Self {
        if_simulated!(simulated::now());
        Self(std::time::Instant::now())
    }

    /// The time since this reading.
    #[must_use]
    pub fn elapsed(self) -> Duration {
        Self::now().since(self)
    }

    /// The time since an earlier reading; zero if that is later.
    #[must_use]
    pub fn since(self, earlier: Self) -> Duration {
        self.0.saturating_duration_since(earlier.0)
    }
}

impl Add<Duration> for Instant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

impl Sub<Duration> for Instant {
    type Output = Self;

    fn sub(self, duration: Duration) -> Self {
        Self(self.0 - duration)
    }
}

impl Sub for Instant {
    type Output = Duration;

    fn sub(self, earlier: Self) -> Duration {
        self.since(earlier)
    }
}

/// Returns the current wall-clock time, which is virtual in a simulation.
#[must_use]
pub fn wall() -> SystemTime {
    if_simulated!(simulated::wall());
    SystemTime::now()
}

/// Time since the Unix epoch; zero for a clock that is set before it.
pub fn unix_time() -> Duration {
    wall().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default()
}

/// Whether an event happened, and less than `period` ago.
pub fn is_within(event: Option<Instant>, period: Duration) -> bool {
    event.is_some_and(|at| at.elapsed() < period)
}

/// A future that resolves at a deadline.
#[derive(Debug)]
#[must_use = "it waits only when it is awaited"]
pub struct Sleep(Timer);

#[derive(Debug)]
enum Timer {
    Real(Pin<Box<tokio::time::Sleep>>),
    #[cfg(any(test, feature = "simulation"))]
    Simulated(simulated::Sleep),
}

impl Sleep {
    /// Replaces the timer with a new one for `deadline`, so that the old deadline causes no wakeup.
    pub(crate) fn replace(&mut self, deadline: Instant) {
        match &mut self.0 {
            Timer::Real(sleep) => sleep.set(tokio::time::sleep_until(deadline.0.into())),
            #[cfg(any(test, feature = "simulation"))]
            Timer::Simulated(_) => *self = sleep_until(deadline),
        }
    }
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        match &mut self.get_mut().0 {
            Timer::Real(sleep) => sleep.as_mut().poll(cx),
            #[cfg(any(test, feature = "simulation"))]
            Timer::Simulated(sleep) => sleep.poll(cx),
        }
    }
}

/// Waits until a deadline.
pub fn sleep_until(deadline: Instant) -> Sleep {
    if_simulated!(Sleep(Timer::Simulated(simulated::Sleep::until(deadline))));
    Sleep(Timer::Real(Box::pin(tokio::time::sleep_until(deadline.0.into()))))
}

/// Waits for a duration.
pub fn sleep(duration: Duration) -> Sleep {
    sleep_until(Instant::now() + duration.min(FOREVER))
}

/// Awaits a future for at most `limit`, from this call on.
pub fn timeout<F: IntoFuture>(
    limit: Duration,
    future: F,
) -> impl Future<Output = Option<F::Output>> {
    timeout_at(Instant::now() + limit.min(FOREVER), future.into_future())
}

/// Awaits a future until a deadline at most.
pub async fn timeout_at<F: Future>(deadline: Instant, future: F) -> Option<F::Output> {
    let future = std::pin::pin!(future);
    if_simulated!(tokio::select! {
        biased;
        output = future => Some(output),
        () = sleep_until(deadline) => None,
    });
    tokio::time::timeout_at(deadline.0.into(), future).await.ok()
}

/// A periodic timer. Its first tick is at once, and it does not make up for missed ones.
#[derive(Debug)]
pub struct Ticks {
    period: Duration,
    next: Instant,
}

impl Ticks {
    /// Creates a timer that ticks immediately, and then once per `period`.
    #[must_use]
    pub fn every(period: Duration) -> Self {
        Self { period, next: Instant::now() }
    }

    /// Waits for the next tick. Cancel-safe: dropping the future does not lose a tick.
    pub async fn tick(&mut self) {
        sleep_until(self.next).await;
        let (next, now) = (self.next + self.period, Instant::now());
        self.next = if next > now { next } else { now + self.period };
    }
}
