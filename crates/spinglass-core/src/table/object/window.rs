//! How many pieces a fetch may have in flight from one source: so few that they fill no queue.
//! The holder's congestion window tolerates a short one, and released holders have none.
//!
//! The window changes about once per round trip. It grows by half until the first sign of
//! congestion, and afterwards by a step that rises in each round trip without one. It shrinks on
//! loss, and when even the fastest piece of a round trip has waited in a queue.
//!
//! Random loss and jitter look like congestion. So neither takes the window below a floor, which is
//! close to the rate that holders serve unconditionally. Only a long queue does.

use core::time::Duration;

use crate::time::Instant;

/// The smallest congestion window of an object download, in chunks. Later chunks must be in flight
/// to reveal a loss.
pub(super) const PIECES_MIN: u32 = 4;
/// The largest congestion window of an object download, in chunks: 3.7 MB of content per round
/// trip.
pub(super) const PIECES_MAX: u32 = 4096;
/// The initial congestion window of an object download, in chunks. It is enough for the longest SQL
/// text of a summary function.
const PIECES_INITIAL: u32 = 8;
/// The interval between chunks at the minimum download rate (400 per second), below which loss and
/// jitter cannot push the congestion window.
const FLOOR_INTERVAL: Duration = Duration::from_micros(2500);
/// Queueing delay above which the window shrinks. Long paths add 1/16 of their round trip.
const DELAY_TARGET: Duration = Duration::from_millis(4);
/// The queueing delay above which the congestion window may shrink below its usual minimum rate.
const DELAY_LONG: Duration = Duration::from_millis(30);
/// If the delay stays above the target for this long although the window is at its floor, the path
/// may have changed. Its round trip is then measured anew, with nothing else in flight.
const REBASE_AFTER: Duration = Duration::from_secs(5);
/// The number of round-trip samples needed to estimate the queueing delay, or the window size if
/// that is smaller.
const SAMPLES_MIN: u32 = 8;
/// One request asks for about this much time's worth of chunks at the current rate, since host
/// timers are not much finer.
pub(super) const BURST: Duration = Duration::from_millis(2);
/// Maximum number of object chunks per request, so that the reply fits in one send with
/// segmentation offload.
const BATCH_MAX: u32 = 48;
const _: () = assert!(BATCH_MAX as usize <= super::ASK_PIECES_MAX);

/// Round-trip time estimates, measured from requesting an object chunk to receiving it.
#[derive(Debug, Clone, Copy)]
struct Rtt {
    min: Duration,
    smoothed: Duration,
    latest: Duration,
}

/// The round-trip times and window usage observed since a download's congestion window was last
/// adjusted.
#[derive(Debug)]
struct Period {
    start: Instant,
    samples: u32,
    rtt_min: Duration,
    /// Whether at least half of the window was in flight. An unused window does not grow.
    is_used: bool,
}

impl Period {
    const fn new(start: Instant) -> Self {
        Self { start, samples: 0, rtt_min: Duration::MAX, is_used: false }
    }
}

#[derive(Debug)]
pub(super) struct Window {
    pieces: u32,
    /// The number of chunks by which the congestion window grows next, subject to a cap of half the
    /// window.
    step: u32,
    rtt: Option<Rtt>,
    /// The queueing delay measured in the congestion window's last adjustment period.
    delay: Duration,
    period: Period,
    /// When the congestion window was last reduced. Losses and delays of earlier requests do not
    /// adjust it again.
    reduced: Instant,
    /// When the queueing delay was last within its target, or the congestion window above its
    /// minimum.
    unconstrained: Instant,
    /// Whether chunk requests pause until none is in flight, to measure the base round-trip time
    /// anew: see [`REBASE_AFTER`].
    is_draining: bool,
}

impl Window {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            pieces: PIECES_INITIAL,
            step: PIECES_MAX,
            rtt: None,
            delay: Duration::ZERO,
            period: Period::new(now),
            reduced: now,
            unconstrained: now,
            is_draining: false,
        }
    }

    /// Returns how many object chunks may currently be in flight from this source.
    pub(super) fn pieces(&self) -> u32 {
        if self.is_draining { self.batch() } else { self.pieces }
    }

    /// Returns the expected time from requesting an object chunk to receiving it, if that has been
    /// measured.
    pub(super) fn rtt(&self) -> Option<Duration> {
        self.rtt.map(|rtt| rtt.smoothed.max(rtt.latest))
    }

    pub(super) fn has_long_queue(&self) -> bool {
        self.delay > DELAY_LONG
    }

    /// Returns the pacing interval between chunks, which spreads the congestion window over 4/5 of
    /// a round trip.
    pub(super) fn interval(&self) -> Duration {
        self.rtt.map_or(Duration::ZERO, |rtt| rtt.smoothed * 4 / (5 * self.pieces))
    }

    /// Returns how many chunks to ask for in one request, given the current window and rate.
    pub(super) fn batch(&self) -> u32 {
        if self.rtt.is_none() {
            return self.pieces;
        }
        let batch = ratio(BURST, self.interval()).min(self.pieces / 4);
        batch.clamp(PIECES_MIN, BATCH_MAX).min(self.pieces / 2)
    }

    pub(super) fn on_request(&mut self, in_flight: u32, now: Instant) {
        if core::mem::take(&mut self.is_draining) {
            if let Some(rtt) = &mut self.rtt {
                rtt.min = rtt.latest;
            }
            self.unconstrained = now;
        }
        self.period.is_used |= 2 * in_flight >= self.pieces;
    }

    /// Records the round-trip time of an object chunk that was requested only once.
    pub(super) fn on_piece(&mut self, asked: Instant, now: Instant) {
        let latest = now.since(asked);
        let rtt = self.rtt.get_or_insert(Rtt { min: latest, smoothed: latest, latest });
        *rtt = Rtt { min: rtt.min.min(latest), smoothed: (rtt.smoothed * 7 + latest) / 8, latest };
        let rtt = *rtt;
        if asked < self.reduced {
            return;
        }
        self.period.samples += 1;
        self.period.rtt_min = self.period.rtt_min.min(latest);
        if asked >= self.period.start && self.period.samples >= SAMPLES_MIN.min(self.pieces) {
            self.adjust(rtt, now);
        }
    }

    /// Lowers the queueing delay estimate when a retried chunk arrives quickly. A retry is no valid
    /// round-trip sample, but a run of retries must not preserve a stale delay.
    pub(super) fn on_retried_piece(&mut self, asked: Instant, now: Instant) {
        if let Some(rtt) = self.rtt {
            self.delay = self.delay.min(now.since(asked).saturating_sub(rtt.min));
        }
    }

    /// Reports a lost object chunk to congestion control. All losses within one round trip count as
    /// one.
    pub(super) fn on_loss(&mut self, asked: Instant, now: Instant) {
        if asked >= self.reduced && self.rtt.is_some() {
            self.reduce(self.pieces * 7 / 10, now);
        }
    }

    fn adjust(&mut self, Rtt { min: base, smoothed, .. }: Rtt, now: Instant) {
        let Period { rtt_min, is_used, .. } =
            core::mem::replace(&mut self.period, Period::new(now));
        let target = DELAY_TARGET + base / 16;
        self.delay = rtt_min.saturating_sub(base);
        if self.delay <= target || self.pieces > self.floor() {
            self.unconstrained = now;
        } else if now.since(self.unconstrained) > REBASE_AFTER {
            self.is_draining = true;
        }
        // The minimum of a period shows a new queue one round trip late.
        let is_filling = smoothed > base + target && self.pieces >= self.floor();
        if self.delay > target {
            let fitting = ratio((base + target / 2) * self.pieces, rtt_min);
            self.reduce(fitting.max(self.pieces / 2), now);
        } else if is_used && !is_filling {
            self.pieces = (self.pieces + self.step.min(self.pieces / 2)).min(PIECES_MAX);
            self.step += 1;
        }
    }

    /// Reduces the congestion window to `pieces`, but not below its floor. A window already below
    /// the floor grows towards it.
    fn reduce(&mut self, pieces: u32, now: Instant) {
        self.pieces = pieces.max(self.floor().min(self.pieces + self.pieces / 4));
        (self.step, self.reduced, self.period) = (1, now, Period::new(now));
    }

    fn floor(&self) -> u32 {
        let rtt = self.rtt.filter(|_| !self.has_long_queue());
        rtt.map_or(0, |rtt| ratio(rtt.min, FLOOR_INTERVAL)).clamp(PIECES_MIN, PIECES_MAX)
    }
}

/// Divides two durations, and saturates.
fn ratio(dividend: Duration, divisor: Duration) -> u32 {
    u32::try_from(dividend.as_nanos() / divisor.as_nanos().max(1)).unwrap_or(u32::MAX)
}
