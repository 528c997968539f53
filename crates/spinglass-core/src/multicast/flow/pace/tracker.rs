//! Delay-based rate control between rounds, for receivers on a local network.
//!
//! Votes take two rounds to show an overload. That is too slow to start quickly, and too late for a
//! fast stream. So the sender spreads a round's questions over the round, and adjusts its rate
//! before each one. Questions wait behind packets, so the delay of the answers measures the queues.
//!
//! The rate grows while queues are short, and the last steps are undone when they get long. Below
//! [`FAST`], delay undoes nothing else, since a busy host or a wireless link causes it too.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::controller::{FAST, MILLION};
use super::feedback::lower_median;
use crate::time::Instant;

/// The send rate grows while the queueing delay is at most this, and falls when it exceeds `LONG`.
const SHORT: Duration = Duration::from_millis(3);
pub(super) const LONG: Duration = Duration::from_millis(6);
/// Maximum number of recent flow control requests kept as delay samples.
const SAMPLES_MAX: usize = 16;
/// The median queueing delay is taken over this many most recently polled receivers.
const MEMBERS: usize = 5;
/// Minimum number of answered or overdue flow control requests before the send rate is adjusted.
const SAMPLES_MIN: usize = 3;
/// The smallest growth of the send rate per flow control request, in millionths. The largest,
/// `STEP_MAX`, triples the rate in a round.
const STEP_MIN: u64 = 2_500;
const STEP_MAX: u64 = 75_000;
/// The largest growth of a fast stream's rate per flow control request, in millionths, since an
/// overshoot is costly to repair.
const FAST_STEP_MAX: u64 = 40_000;
/// The divisor that converts the send rate's relative distance below the last known limit into
/// extra growth per step. `PARTS_ABOVE` applies above that limit.
const PARTS_BELOW: u64 = 8;
const PARTS_ABOVE: u64 = 16;
/// About this many increases of the send rate happen before the first one shows in the measured
/// delay.
const LAG_STEPS: u64 = 5;
/// Per cent by which a fast stream slows down, besides undoing its last increases, so that queues
/// drain. Each consecutive decrease adds as much, up to `DRAIN_PERCENT_MAX`.
const DRAIN_PERCENT: u64 = 4;
const DRAIN_PERCENT_MAX: u64 = 16;

/// Adjusts a sender's rate between rounds by the queueing delay of its recent flow control
/// requests.
#[derive(Debug, Default)]
pub(super) struct Tracker {
    /// The recent flow control requests with their delays, newest first.
    samples: VecDeque<Sample>,
    /// The send rate at which receivers' queues last began to grow.
    limit: Option<u64>,
    drain_percent: u64,
    /// The part of the send rate added too recently to show in the delay, in bytes per second.
    unconfirmed: u64,
}

/// A flow control request, and the queueing delay of its answer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sample {
    pub(super) mark: u64,
    pub(super) to: SocketAddr,
    /// When the reply to the flow control request would arrive without queueing delay.
    pub(super) expected: Instant,
    /// How much later than `expected` the answer arrived; `None` until it does.
    pub(super) delay: Option<Duration>,
}

impl Tracker {
    pub(super) fn on_ask(&mut self, sample: Sample) {
        self.samples.truncate(SAMPLES_MAX - 1);
        self.samples.push_front(sample);
    }

    /// Records the queueing delay of the answer to the request `mark`, counting it as no less than
    /// `at_least`.
    pub(super) fn on_report(&mut self, mark: u64, at_least: Duration, now: Instant) {
        if let Some(sample) = self.samples.iter_mut().find(|it| it.mark == mark) {
            sample.delay = Some(now.since(sample.expected).max(at_least));
        }
    }

    /// Discards all delay samples after overload reports have cut the send rate from `rate`.
    pub(super) fn restart(&mut self, rate: u64) {
        let limit = self.limit.filter(|_| self.drain_percent > 0).unwrap_or(rate);
        *self = Self { limit: Some(limit), ..Self::default() };
    }

    /// Whether a long queueing delay lowered the send rate at both of its last two adjustments.
    pub(super) const fn is_draining(&self) -> bool {
        self.drain_percent > DRAIN_PERCENT
    }

    /// Whether `rate` is below 125 % of the send rate at which receivers' queues last began to
    /// grow.
    pub(super) fn is_near_limit(&self, rate: u64) -> bool {
        self.limit.is_some_and(|limit| rate < limit / 4 * 5)
    }

    /// Returns the next send rate, raised or lowered by the measured queueing delay. `feeders` are
    /// the forwarders that serve most members, if any.
    pub(super) fn adjust(
        &mut self,
        rate: u64,
        may_grow: bool,
        feeders: &[SocketAddr],
        now: Instant,
    ) -> u64 {
        let Some(delay) = self.delay(feeders, now) else { return rate };
        if delay > LONG {
            let undone = rate.saturating_sub(core::mem::take(&mut self.unconfirmed));
            // At a lower rate, the cause is more likely a brief stall of a host.
            if self.drain_percent == 0 && rate > FAST {
                self.limit = Some(undone);
            }
            self.samples.clear();
            self.drain_percent = (self.drain_percent + DRAIN_PERCENT).min(DRAIN_PERCENT_MAX);
            return (undone / 100 * (100 - self.drain_percent)).max(undone.min(FAST));
        }
        self.drain_percent = 0;
        self.unconfirmed -= self.unconfirmed / LAG_STEPS;
        if delay > SHORT || !may_grow {
            return rate;
        }
        let growth = rate * self.step(rate) / MILLION;
        self.unconfirmed += growth;
        rate + growth
    }

    fn step(&self, rate: u64) -> u64 {
        let most = if rate > FAST { FAST_STEP_MAX } else { STEP_MAX };
        let Some(limit) = self.limit else { return most };
        let parts = if rate < limit { PARTS_BELOW } else { PARTS_ABOVE };
        most.min(STEP_MIN + rate.abs_diff(limit) * MILLION / limit.max(1) / parts)
    }

    /// Returns the queueing delay reached by over half of the sampled receivers, or by three
    /// quarters of the forwarders (`feeders`). `None` if there are too few samples.
    fn delay(&self, feeders: &[SocketAddr], now: Instant) -> Option<Duration> {
        let outcomes = self.samples.iter().filter_map(|sample| {
            let overdue = Some(now.since(sample.expected)).filter(|delay| *delay > LONG);
            Some((sample.to, sample.delay.or(overdue)?))
        });
        outcomes.clone().nth(SAMPLES_MIN - 1)?;
        let delay_of = |member: &SocketAddr, last: usize| {
            let own = outcomes.clone().filter(|(to, _)| to == member);
            own.take(last).map(|(_, delay)| delay).min().unwrap_or_default()
        };
        let mut members = Vec::new();
        for (to, _) in outcomes.clone() {
            if members.len() < MEMBERS && !members.contains(&to) {
                members.push(to);
            }
        }
        // One question may be lost, or meet a burst. Where a single member can decide, the lower of
        // its last two delays counts.
        let last = |members: usize| if members > 1 { 1 } else { 2 };
        let mut of_feeders: Vec<Duration> =
            feeders.iter().map(|it| delay_of(it, last(feeders.len()))).collect();
        of_feeders.sort_unstable();
        let of_feeders = of_feeders.get(feeders.len() / 4).copied().unwrap_or_default();
        let delays = members.iter().map(|it| delay_of(it, last(members.len())));
        Some(lower_median(delays).max(of_feeders))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(member: u64) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, 1], member as u16))
    }

    /// The send rate after 60 flow control requests to five members in turn, of which `silent`
    /// never answer.
    fn rate_after(start: u64, silent: u64, feeders: &[SocketAddr]) -> u64 {
        let mut tracker = Tracker::default();
        (0..60).fold(start, |rate, mark| {
            let now = Instant::from_nanos(mark * 7_000_000);
            let rate = tracker.adjust(rate, true, feeders, now);
            tracker.on_ask(Sample { mark, to: address(mark % 5), expected: now, delay: None });
            if mark % 5 < 5 - silent {
                tracker.on_report(mark, Duration::ZERO, now);
            }
            rate
        })
    }

    #[test]
    fn queueing_delay_lowers_the_send_rate_only_if_it_affects_a_majority_of_receivers() {
        let undisturbed = rate_after(2 * FAST, 0, &[]);
        assert!(undisturbed > 16 * FAST);
        assert_eq!(rate_after(2 * FAST, 2, &[2, 3, 4].map(address)), undisturbed);
        assert!(rate_after(2 * FAST, 2, &[3, 4].map(address)) < 2 * FAST);
        assert_eq!(rate_after(2 * FAST, 4, &[]), FAST);
    }

    #[test]
    fn queueing_delay_does_not_slow_a_sender_below_the_fast_stream_threshold() {
        assert_eq!(rate_after(FAST / 2, 5, &[]), FAST / 2);
    }
}
