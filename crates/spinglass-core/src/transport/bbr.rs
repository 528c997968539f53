//! The congestion controller of one path: BBR (Cardwell and others, ACM Queue 14(5), 2016, and
//! draft-ietf-ccwg-bbr).
//!
//! It sends at the highest delivery rate of the last few round trips, probes for more in one round
//! trip of eight, and keeps about two bandwidth-delay products in flight at most. Random loss does
//! not lower the rate.
//!
//! Departures from the draft:
//! - Loss means congestion from 25 % on, not from 2 %: radio links lose more than that at any rate.
//! - A queue that is longer than the window explains is drained at once, not after ten seconds. If
//!   it stays, it is other traffic, and the path starts up again at the longer round trip.
//! - The startup lasts while round trips are short and little is lost, as on a local network.
//! - A path that has not been the limit for a while starts up again. So does one whose probes keep
//!   finding more capacity.

use core::time::Duration;

use super::flight::Sample;
use super::rtt::{GRANULARITY, RTT_WITHOUT_QUEUE};
use crate::time::Instant;

/// The initial congestion window, in datagrams. `WINDOW_MIN` is the minimum.
pub(crate) const WINDOW_INITIAL: u64 = 12;
const WINDOW_MIN: u64 = 2;
/// The congestion window, in datagrams, that an application-limited path may reach. A light stream
/// then needs few acknowledgments, and is not held up by other traffic's queue.
const WINDOW_LIGHT: u64 = 48;
/// The congestion window during BBR startup, in datagrams, while the window is full and
/// acknowledgments arrive promptly: two full bursts.
const WINDOW_PROMPT: u64 = 256;
/// The pacing rate during BBR startup, in per cent of the estimated bandwidth. The next two gains
/// apply while probing up and down.
const STARTUP_GAIN: u64 = 277;
const UP_GAIN: u64 = 125;
const DOWN_GAIN: u64 = 75;
/// The number of round trips without bandwidth growth after which BBR leaves startup.
const PLATEAU_ROUNDS: u8 = 3;
/// The number of round trips between two bandwidth probes. `DOWN_ROUNDS_MAX` limits those spent
/// draining a probe's queue.
const CRUISE_ROUNDS: u8 = 6;
const DOWN_ROUNDS_MAX: u8 = 6;
/// The minimum length of a BBR measurement round. Shorter ones reflect the hosts' scheduling more
/// than the network path.
const ROUND_MIN: Duration = Duration::from_millis(10);
/// Extra time's worth of data that the congestion window allows, because a busy receiver may not be
/// scheduled for this long.
pub(super) const ACK_ALLOWANCE: Duration = Duration::from_millis(50);
/// The most bytes that `ACK_ALLOWANCE` may add to the congestion window: half of a socket buffer.
const ALLOWANCE_BYTES_MAX: u64 = 2 << 20;
/// The interval after which BBR remeasures the minimum round-trip time. `PROBE_RTT_TIME` is how
/// long it measures.
const MIN_RTT_TTL: Duration = Duration::from_secs(10);
const PROBE_RTT_TIME: Duration = Duration::from_millis(200);
/// BBR re-enters startup after the network path has been neither the bottleneck nor congested for
/// this long.
const RESTART_AFTER: Duration = Duration::from_secs(10);
/// Loss of up to one byte in this many, plus `LOSS_MARGIN` datagrams per sample, counts as random
/// rather than as congestion.
const RANDOM_LOSS_ONE_IN: u64 = 4;
const LOSS_MARGIN: u64 = 4;
const LITTLE_LOSS_PPM: u64 = 50_000;
/// The number of datagrams that must be accounted for before the loss rate is updated.
const LOSS_SAMPLE: u64 = 16;
/// After this many consecutive high-loss samples, the loss is deemed independent of the send rate,
/// which would otherwise fall to zero. A policer would have stopped dropping once the rate matched
/// delivery.
const FUTILE_SAMPLES: u8 = 3;
/// The minimum pacing rate is one datagram per this many round trips.
const FLOOR_ROUND_TRIPS: u32 = 16;
pub(super) const MILLION: u64 = 1_000_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Startup,
    Down,
    Cruise,
    Up,
    /// Remeasuring the minimum round-trip time. Holds the lowest sample so far and, once the queue
    /// has drained, the phase's end time.
    ProbeRtt(Duration, Option<Instant>),
}

/// The delivery rate, delay and loss that BBR has observed during one round trip.
#[derive(Debug)]
struct Round {
    start: Instant,
    /// The highest delivery rate over a whole round trip of sending.
    rate: u64,
    min_rtt: Duration,
    is_path_limited: bool,
    is_window_full: bool,
    has_loss: bool,
    /// Whether this BBR measurement round began with the receiver's first acknowledgment after a
    /// stall.
    follows_stall: bool,
    /// Whether this round's delay and loss may stem from a socket buffer rather than the network,
    /// because a host stalled or was busy.
    is_void: bool,
}

impl Round {
    const fn new(start: Instant) -> Self {
        let min_rtt = Duration::MAX;
        Self {
            start,
            rate: 0,
            min_rtt,
            is_path_limited: false,
            is_window_full: false,
            has_loss: false,
            follows_stall: false,
            is_void: false,
        }
    }
}

#[derive(Debug)]
pub(super) struct Bbr {
    datagram: u64,
    phase: Phase,
    rounds_in_phase: u8,
    round: Round,
    /// The highest delivery rates of this probing cycle and of the one before, in bytes per second.
    rates: [u64; 2],
    /// The bandwidth estimate, in bytes per second, when it last grew during startup or when the
    /// last probe began.
    rate_before: u64,
    /// The number of consecutive bandwidth probes that found more capacity and no sign of
    /// congestion.
    clear_probes: u8,
    min_rtt: Option<Duration>,
    min_rtt_seen: Instant,
    smoothed_rtt: Duration,
    latest_rtt: Duration,
    window: u64,
    /// The bytes acknowledged and the bytes lost since the loss rate was last computed.
    loss_sample: (u64, u64),
    loss_ppm: Option<u64>,
    /// The number of consecutive samples in which loss stayed high despite pacing: see
    /// [`FUTILE_SAMPLES`].
    futile_samples: u8,
    /// Whether the loss of the last seconds is random, and no sign of congestion.
    pub(super) is_loss_benign: bool,
    /// The time for which acknowledgments wait in this member's own socket.
    pub(super) socket_delay: Duration,
    had_long_queue: bool,
    /// Whether BBR left startup because the path was saturated, rather than just to remeasure the
    /// round-trip time.
    has_filled_path: bool,
    /// When the network path was last the bottleneck or congested. `cycle_start` is when the last
    /// probing cycle began.
    limited: Instant,
    cycle_start: Instant,
}

impl Bbr {
    pub(super) const fn new(datagram: u64, now: Instant) -> Self {
        Self {
            datagram,
            phase: Phase::Startup,
            rounds_in_phase: 0,
            round: Round::new(now),
            rates: [0; 2],
            rate_before: 0,
            clear_probes: 0,
            min_rtt: None,
            min_rtt_seen: now,
            smoothed_rtt: Duration::ZERO,
            latest_rtt: Duration::ZERO,
            window: WINDOW_INITIAL * datagram,
            loss_sample: (0, 0),
            loss_ppm: None,
            futile_samples: 0,
            is_loss_benign: false,
            socket_delay: Duration::ZERO,
            had_long_queue: false,
            has_filled_path: false,
            limited: now,
            cycle_start: now,
        }
    }

    /// The estimate of the path's capacity, in bytes per second; 0 before the first sample.
    pub(super) fn bandwidth(&self) -> u64 {
        self.rates[0].max(self.rates[1])
    }

    /// Returns the path's recent loss rate by bytes, in parts per million.
    pub(super) fn loss_ppm(&self) -> Option<u32> {
        self.loss_ppm.and_then(|ppm| u32::try_from(ppm).ok())
    }

    /// Whether the path was recently the bottleneck, so that the bandwidth estimate reflects its
    /// capacity rather than the offered load.
    pub(super) fn is_limiting(&self, now: Instant) -> bool {
        self.phase != Phase::Startup && now.since(self.limited) <= RESTART_AFTER
    }

    /// Returns the path's minimum round-trip time, which excludes queueing delay, or zero before
    /// the first sample.
    pub(super) fn min_rtt(&self) -> Duration {
        self.min_rtt.unwrap_or_default()
    }

    pub(super) fn smoothed_rtt(&self) -> Option<Duration> {
        self.min_rtt.map(|_| self.smoothed_rtt)
    }

    /// Whether the latest round-trip sample shows queueing delay, or `None` before the first
    /// sample.
    pub(super) fn was_late(&self) -> Option<bool> {
        self.min_rtt.map(|min| self.latest_rtt > min + min / 8 + 2 * ROUND_MIN)
    }

    /// Returns the congestion window: the number of bytes that may be in flight.
    pub(super) fn window(&self) -> u64 {
        match self.phase {
            Phase::ProbeRtt(..) => {
                (self.product() / 2).clamp(WINDOW_MIN * self.datagram, self.window)
            }
            _ => self.window,
        }
    }

    /// The pacing rate in bytes per second; `None` before the first sample.
    pub(super) fn pacing_rate(&self) -> Option<u64> {
        let min_rtt = self.min_rtt?;
        let random_loss = self.loss_ppm.unwrap_or(0).min(MILLION / RANDOM_LOSS_ONE_IN);
        let gain = match self.phase {
            Phase::Startup => STARTUP_GAIN,
            // Random loss takes its share of a probe too. Without a larger gain, a lossy path would
            // deliver no more than its estimate, and never find spare capacity.
            Phase::Up => UP_GAIN * MILLION / (MILLION - random_loss),
            Phase::Down => DOWN_GAIN,
            Phase::Cruise | Phase::ProbeRtt(..) => 100,
        };
        let floor = match self.phase {
            Phase::Startup => rate_of(self.window, min_rtt.max(GRANULARITY)),
            _ => rate_of(self.datagram, self.smoothed_rtt.max(GRANULARITY) * FLOOR_ROUND_TRIPS),
        };
        Some((self.bandwidth().saturating_mul(gain) / 100).max(floor).max(1))
    }

    /// Shortens startup by opening the congestion window for a `rate` that the receiver can
    /// probably sustain. Returns the window's growth in bytes.
    pub(super) fn start_at(&mut self, rate: u64) -> u64 {
        if self.phase != Phase::Startup || !self.is_prompt(self.min_rtt()) {
            return 0;
        }
        let window = bytes_in(ACK_ALLOWANCE, rate).min(WINDOW_PROMPT * self.datagram);
        let growth = window.saturating_sub(self.window);
        self.window += growth;
        growth
    }

    /// The bandwidth-delay product.
    fn product(&self) -> u64 {
        bytes_in(self.min_rtt(), self.bandwidth())
    }

    /// Computes a congestion window, in bytes: twice the bandwidth-delay product, plus an allowance
    /// for delayed acknowledgments.
    pub(super) fn estimated_window(&self) -> u64 {
        // The estimate of that wait includes a link's queue, if all paths share one.
        let wait = if self.has_much_loss() { Duration::ZERO } else { 2 * self.socket_delay };
        2 * self.product()
            + bytes_in(ACK_ALLOWANCE + wait, self.bandwidth()).min(ALLOWANCE_BYTES_MAX)
    }

    /// Records that the congestion window, rather than pacing, is holding data back.
    pub(super) const fn on_window_full(&mut self) {
        self.round.is_window_full = true;
    }

    /// Updates the estimates and the congestion window from an acknowledgment. If a host `is_busy`,
    /// the sample is only a lower bound on capacity, since host overload is left to publisher flow
    /// control.
    pub(super) fn on_sample(&mut self, sample: &Sample, is_busy: bool, now: Instant) {
        // After a pause, a receiver answers all old requests at once. Their delay and loss come
        // from its socket, not from the link, so they must not lower the rate. Start a round that
        // ignores loss, and take round trips only from requests sent from now on.
        let usual = self.smoothed_rtt().map(|rtt| 2 * rtt + ACK_ALLOWANCE);
        if usual.is_some_and(|usual| sample.stall > usual) && !self.round.follows_stall {
            self.round = Round { follows_stall: true, is_void: true, ..Round::new(now) };
        }
        self.rates[0] = self.rates[0].max(sample.rate);
        if !self.round.follows_stall || sample.sent_at >= self.round.start {
            self.note_rtt(sample.rtt, now);
        }
        if !sample.is_after_pause {
            self.round.rate = self.round.rate.max(sample.rate);
        }
        let is_path_limited = sample.is_path_limited && !is_busy;
        self.round.is_path_limited |= is_path_limited;
        self.round.is_void |= is_busy;
        self.round.has_loss |= sample.lost > 0;
        // A busy host answers late even on an empty link. Keep that delay from looking like a long
        // queue or an expired minimum, since both would shrink the window.
        if is_busy {
            (self.min_rtt_seen, self.round.min_rtt) = (now, Duration::ZERO);
        }
        self.loss_sample.0 += sample.acknowledged;
        self.loss_sample.1 += sample.lost;
        let is_over =
            sample.sent_at >= self.round.start && now.since(self.round.start) >= ROUND_MIN;
        // A short path could double its rate several times in a round.
        let is_starting = self.phase == Phase::Startup && !self.round.is_void;
        if is_over || is_starting && self.has_congestion_loss() {
            let round = core::mem::replace(&mut self.round, Round::new(now));
            self.on_round(&round, now);
        }
        self.follow_flight(sample, now);
        let least = if self.phase == Phase::Startup { WINDOW_INITIAL } else { WINDOW_MIN };
        let target = self.light_window(sample.rtt, is_path_limited).max(self.estimated_window());
        // Grow by no more than the bytes that have left the flight, so that a wrong or forged rate
        // sample cannot open the window at once.
        self.window = (self.window + sample.acknowledged).min(target).max(least * self.datagram);
    }

    fn note_rtt(&mut self, rtt: Duration, now: Instant) {
        let is_first = self.min_rtt.is_none();
        self.latest_rtt = rtt;
        self.smoothed_rtt = if is_first { rtt } else { (self.smoothed_rtt * 7 + rtt) / 8 };
        let min_rtt = *self.min_rtt.insert(self.min_rtt.map_or(rtt, |min| min.min(rtt)));
        if rtt <= min_rtt + min_rtt / 8 + ROUND_MIN {
            self.min_rtt_seen = now;
        }
        self.round.min_rtt = self.round.min_rtt.min(rtt);
        if let Phase::ProbeRtt(shortest, _) = &mut self.phase {
            *shortest = rtt.min(*shortest);
        }
    }

    fn enter(&mut self, phase: Phase, now: Instant) {
        // Age the estimate only if the path was the limit during the last cycle. Otherwise the
        // samples show how little the application sent, not what the path can carry.
        if phase == Phase::Up && self.limited > self.cycle_start {
            self.rates = [0, self.rates[0]];
        }
        if matches!(phase, Phase::Up | Phase::Startup) {
            (self.rate_before, self.cycle_start) = (self.bandwidth(), now);
        }
        // A path that was never full must return to its startup after measuring the round trip. If
        // it cruised instead, a light stream would be paced at its own low rate.
        self.has_filled_path = match phase {
            Phase::ProbeRtt(..) => self.has_filled_path || self.had_long_queue,
            _ => phase != Phase::Startup,
        };
        (self.phase, self.rounds_in_phase) = (phase, 0);
    }

    fn on_round(&mut self, round: &Round, now: Instant) {
        self.rounds_in_phase = self.rounds_in_phase.saturating_add(1);
        let is_lossy = self.has_congestion_loss() && !round.is_void;
        self.end_loss_sample(round.is_void);
        let min_rtt = self.min_rtt();
        // The window itself explains about two round trips and the allowance. A longer delay counts
        // only if it persists for two rounds while this path sends all that it may: a light path
        // could not drain the queue by sending less.
        let has_long_queue = round.min_rtt > 2 * (min_rtt + ACK_ALLOWANCE);
        let is_queued = core::mem::replace(&mut self.had_long_queue, has_long_queue)
            && has_long_queue
            && (round.is_window_full || round.is_path_limited);
        if round.is_path_limited || is_lossy || is_queued {
            self.limited = now;
        }
        match self.phase {
            Phase::ProbeRtt(..) => (),
            _ if is_queued => {
                self.limit_bandwidth(round.rate.max(self.bandwidth() / 16));
                self.enter(Phase::ProbeRtt(Duration::MAX, None), now);
            }
            // This must precede the response to loss. Pacing at the delivered rate under a loss
            // that does not depend on the rate would lower the estimate in every round.
            _ if self.futile_samples >= FUTILE_SAMPLES => {
                self.futile_samples = 0;
                self.enter(Phase::Startup, now);
            }
            _ if is_lossy => {
                // Halve the estimate at most, since one round may have delivered almost nothing.
                self.limit_bandwidth(round.rate.max(self.bandwidth() / 2));
                self.rate_before = self.bandwidth();
                self.enter(Phase::Down, now);
            }
            _ if now.since(self.min_rtt_seen) > MIN_RTT_TTL => {
                self.enter(Phase::ProbeRtt(Duration::MAX, None), now);
            }
            Phase::Startup => self.on_startup_round(round, now),
            _ if now.since(self.limited) > RESTART_AFTER => self.enter(Phase::Startup, now),
            Phase::Up => self.enter(Phase::Down, now),
            Phase::Down if self.rounds_in_phase >= DOWN_ROUNDS_MAX => self.enter(Phase::Up, now),
            Phase::Down => (),
            Phase::Cruise => {
                let has_grown = self.bandwidth() > self.rate_before + self.rate_before / 8;
                if has_grown || self.rounds_in_phase >= CRUISE_ROUNDS {
                    // A probe gains only a quarter. Several successful ones in a row suggest that
                    // the capacity is far higher, and the startup finds it much sooner.
                    let is_clear = has_grown && (self.ignores_loss() || !self.seems_full(round));
                    self.clear_probes = if is_clear { self.clear_probes + 1 } else { 0 };
                    if self.clear_probes >= PLATEAU_ROUNDS {
                        self.clear_probes = 0;
                        return self.enter(Phase::Startup, now);
                    }
                    self.enter(Phase::Up, now);
                }
            }
        }
    }

    fn on_startup_round(&mut self, round: &Round, now: Instant) {
        // A full path queues or drops. Without either, the data has only waited for credit.
        let is_full = self.seems_full(round) && !self.is_near_with_random_loss();
        let is_limited = round.is_path_limited && is_full && !self.is_prompt(round.min_rtt);
        if self.bandwidth() >= self.rate_before + self.rate_before / 4 || !is_limited {
            (self.rate_before, self.rounds_in_phase) = (self.bandwidth(), 0);
        } else if self.rounds_in_phase >= PLATEAU_ROUNDS {
            self.rate_before = self.bandwidth();
            self.enter(Phase::Down, now);
        }
    }

    fn seems_full(&self, round: &Round) -> bool {
        round.has_loss || self.has_much_loss() || self.was_late() == Some(true)
    }

    /// Returns the congestion window, in bytes, that a path may use during BBR startup regardless
    /// of its bandwidth estimate.
    fn light_window(&self, rtt: Duration, is_path_limited: bool) -> u64 {
        let [light, prompt] = [WINDOW_LIGHT, WINDOW_PROMPT].map(|count| count * self.datagram);
        match (self.phase, self.is_prompt(rtt)) {
            (Phase::Startup, true) if self.round.is_window_full => prompt,
            (Phase::Startup, true) => self.window.clamp(light, prompt),
            (Phase::Startup, false) if is_path_limited => 0,
            // Only the estimate lets a window grow that may be filling a queue.
            (Phase::Startup, false) if self.round.is_window_full || self.has_much_loss() => {
                self.window.min(prompt)
            }
            (Phase::Startup, false) => self.window.clamp(light, prompt),
            _ => 0,
        }
    }

    /// Whether the path shows neither queueing delay nor much loss. The congestion window alone
    /// then suffices, and pacing would only cost CPU time by splitting bursts.
    fn is_prompt(&self, rtt: Duration) -> bool {
        rtt < 2 * ACK_ALLOWANCE && !self.has_much_loss()
    }

    /// Whether loss should be ignored as a congestion signal because it is random. After startup,
    /// the path must also show no queueing delay.
    fn ignores_loss(&self) -> bool {
        let queue = self.smoothed_rtt.saturating_sub(self.min_rtt());
        // Twice the loss counts as random on a short path, which would hide a policer.
        let is_clear = queue <= RTT_WITHOUT_QUEUE && self.latest_rtt > RTT_WITHOUT_QUEUE;
        self.is_loss_benign && (self.phase == Phase::Startup || is_clear)
    }

    /// Whether the path's loss is random: its round trip is too short to include queueing, and
    /// it loses too little for a traffic policer. Such loss may exceed the extra rate of a
    /// bandwidth probe.
    fn is_near_with_random_loss(&self) -> bool {
        self.is_loss_benign && self.smoothed_rtt <= RTT_WITHOUT_QUEUE
    }

    fn has_much_loss(&self) -> bool {
        self.loss_ppm.is_some_and(|ppm| ppm >= LITTLE_LOSS_PPM)
    }

    /// Whether the path has lost more bytes than random loss explains, which indicates congestion.
    fn has_congestion_loss(&self) -> bool {
        let (acknowledged, lost) = self.loss_sample;
        !self.ignores_loss()
            && lost > acknowledged / RANDOM_LOSS_ONE_IN + LOSS_MARGIN * self.datagram
    }

    /// Updates the loss rate, if the sample is large enough.
    fn end_loss_sample(&mut self, is_void: bool) {
        let (acknowledged, lost) = self.loss_sample;
        if is_void {
            self.loss_sample = (0, 0);
        } else if acknowledged >= LOSS_SAMPLE * self.datagram || self.has_congestion_loss() {
            let ppm = (lost.saturating_mul(MILLION) / acknowledged.max(1)).min(MILLION);
            let is_futile = ppm > MILLION / RANDOM_LOSS_ONE_IN
                && self.phase != Phase::Startup
                && self.is_near_with_random_loss();
            self.futile_samples = if is_futile { self.futile_samples.saturating_add(1) } else { 0 };
            self.loss_ppm = Some((7 * self.loss_ppm.unwrap_or(0) + ppm) / 8);
            self.loss_sample = (0, 0);
        }
    }

    fn limit_bandwidth(&mut self, rate: u64) {
        self.rates = self.rates.map(|known| known.min(rate));
    }

    /// Advances the BBR phases that wait for a network queue to drain, once few enough bytes are in
    /// flight.
    fn follow_flight(&mut self, sample: &Sample, now: Instant) {
        let has_drained = sample.in_flight <= self.product() + WINDOW_MIN * self.datagram;
        match self.phase {
            Phase::Down if has_drained => self.enter(Phase::Cruise, now),
            Phase::ProbeRtt(shortest, None) if sample.in_flight <= self.window() => {
                // Other paths through the same queue need as long to notice it.
                let time = if self.had_long_queue { 2 * self.smoothed_rtt } else { Duration::ZERO };
                self.phase = Phase::ProbeRtt(shortest, Some(now + time.max(PROBE_RTT_TIME)));
            }
            Phase::ProbeRtt(shortest, Some(end)) if sample.sent_at >= end => {
                let shortest = shortest.min(sample.rtt);
                let before = self.min_rtt.replace(shortest).unwrap_or_default();
                (self.min_rtt_seen, self.had_long_queue) = (now, false);
                // If the delay has outlasted the drain, other traffic causes it. Yielding further
                // would starve this path, so it starts up again at the longer round trip.
                let is_longer = shortest > 2 * before + ACK_ALLOWANCE;
                let is_known = self.has_filled_path && !is_longer;
                self.enter(if is_known { Phase::Cruise } else { Phase::Startup }, now);
            }
            _ => (),
        }
    }
}

/// Returns the bytes transferred in `time` at `rate` bytes per second.
pub(super) fn bytes_in(time: Duration, rate: u64) -> u64 {
    u64::try_from(time.as_nanos() * u128::from(rate) / 1_000_000_000).unwrap_or(u64::MAX)
}

/// Returns the rate, in bytes per second, of transferring `bytes` in `time`.
pub(super) fn rate_of(bytes: u64, time: Duration) -> u64 {
    let nanos = time.as_nanos().max(1);
    u64::try_from(u128::from(bytes) * 1_000_000_000 / nanos).unwrap_or(u64::MAX)
}

/// Returns the time needed to transfer `bytes` at `rate` bytes per second.
pub(super) fn time_for(bytes: u64, rate: u64) -> Duration {
    let nanos = (u128::from(bytes) * 1_000_000_000).div_ceil(rate.max(1).into());
    Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
}
