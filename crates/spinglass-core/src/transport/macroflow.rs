//! One rate for all paths of a member that lose much: a macroflow, as in RFC 3124.
//!
//! No path can send less than a datagram now and then, and the paths across a link grow with the
//! square of its members. So their windows alone cannot keep a narrow link from being overloaded.
//!
//! A path belongs to the macroflow only by its own loss, or while its acknowledgment is overdue. So
//! dead or lying members slow no healthy path.

use core::time::Duration;

use super::bbr::{rate_of, time_for};
use super::credit::Class;
use super::flight::Sample;
use super::spacer::NARROW_RATE;
use crate::time::Instant;

/// The loss, in per cent, above which the rate limit shared by lossy paths is lowered. Radio links
/// lose up to 20 % regardless of load.
const TARGET_LOSS: u64 = 30;
/// The loss, in per cent, above which lossy paths get a shared rate limit. Radio links rarely reach
/// it through random loss.
const ONSET_LOSS: u64 = 35;
/// Cap on the moving average of loss. A higher value would keep lowering the send rate long after
/// the loss has ended.
const LOSS_MAX_PPM: i64 = 450_000;
/// The additive term used when raising the shared rate limit, in bytes per second. It makes the
/// members' rates converge.
const INCREASE: u64 = 2_000;
/// The floor of the rate limit on lossy paths, in bytes per second, summed over all members. Each
/// member gets at least `RATE_MIN`.
const GROUP_RATE_MIN: u64 = NARROW_RATE / 4 * 3;
const RATE_MIN: u64 = 500;
/// The shared rate limit is lifted at this rate, in bytes per second, where per-path congestion
/// windows have enough datagrams to work.
const RATE_MAX: u64 = 2 * NARROW_RATE;
/// The time constant with which the shared rate limit adapts. `MEMORY` is the one with which
/// measured loss decays.
const RESPONSE_TIME: Duration = Duration::from_secs(2);
const MEMORY: Duration = Duration::from_secs(20);
/// The burst allowance of the shared rate limit: this much time's worth of bytes may be sent at
/// once.
const BURST_TIME: Duration = Duration::from_millis(100);
/// The number of acknowledgments over which loss is averaged. One that covers fewer than
/// `SAMPLE_BYTES` has less weight.
const SAMPLES: u8 = 12;
const SAMPLE_BYTES: i64 = 1 << 10;
/// Maximum number of earlier unanswered requests that one acknowledgment adds to the loss average.
const UNANSWERED_MAX: usize = 4;
/// The loss, in parts per million, that one unanswered request contributes. It is below 100 %,
/// since either the request or its reply may have been lost.
const UNANSWERED_PPM: i64 = 600_000;
const MILLION: i64 = 1_000_000;

/// Moving averages of packet loss. They are weighted per sample rather than by time, since each
/// member on a congested link gets few samples.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Loss {
    bytes_ppm: i64,
    /// The average loss inferred from unanswered requests, in parts per million. It also reveals a
    /// congested return path, which replies and repairs would load further.
    requests_ppm: i64,
    samples: u8,
}

impl Loss {
    pub(super) fn on_ack(&mut self, sample: &Sample) {
        let [sent, delivered] = [sample.acknowledged, sample.delivered].map(u64::cast_signed);
        let bytes = sent.max(delivered).max(1);
        // Reordering moves bytes from one sample to the next, so a loss may be negative.
        let error = (sent - delivered).saturating_mul(MILLION) / bytes - self.bytes_ppm;
        self.samples = self.samples.saturating_add(1);
        self.bytes_ppm += error * bytes.min(SAMPLE_BYTES) / (self.span() * SAMPLE_BYTES);
        (0..sample.unanswered.min(UNANSWERED_MAX)).for_each(|_| self.on_request(true));
        self.on_request(false);
    }

    pub(super) fn on_request(&mut self, is_lost: bool) {
        self.requests_ppm +=
            (UNANSWERED_PPM * i64::from(is_lost) - self.requests_ppm) / (3 * self.span());
    }

    /// Returns the length of the averaging window, in samples. It starts short, so that the first
    /// samples weigh more.
    fn span(self) -> i64 {
        (2 + self.samples / 2).min(SAMPLES).into()
    }

    fn percent(self) -> u64 {
        u64::try_from(self.bytes_ppm.max(self.requests_ppm) / 10_000).unwrap_or(0)
    }

    /// Whether the loss indicates an overloaded link. Acknowledgment requests must be lost too,
    /// since data that its request overtakes only looks lost.
    fn shows_overload(self) -> bool {
        self.percent() > ONSET_LOSS
            && self.requests_ppm * 100 > UNANSWERED_PPM * ONSET_LOSS.cast_signed()
    }

    pub(super) fn is_notable(self) -> bool {
        self.percent() >= TARGET_LOSS / 4
    }
}

/// The kinds of traffic under the rate limit shared by lossy paths. Each has its own rate, so that
/// none starves another.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    /// Traffic that consists of application data and acknowledgment requests.
    Data,
    Gossip(Class),
}

impl Kind {
    /// Returns this traffic kind's array index, and the divisor that derives its rate from the
    /// shared rate limit.
    const fn part(self) -> (usize, u64) {
        match self {
            Self::Data => (0, 1),
            Self::Gossip(Class::Essential) => (1, 2),
            Self::Gossip(Class::Redundant) => (2, 4),
        }
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Macroflow {
    pub(super) loss: Loss,
    /// The rate limit shared by all lossy paths, in bytes per second, or `None` while there is
    /// none.
    rate: Option<u64>,
    /// The bytes sent on lossy paths during roughly the last [`RESPONSE_TIME`].
    sent: u64,
    /// For each traffic kind, the time until which earlier sends have used up its rate allowance.
    spent_until: [Instant; 3],
}

impl Macroflow {
    pub(super) const fn is_limiting(&self) -> bool {
        self.rate.is_some()
    }

    pub(super) const fn end_limit(&mut self) {
        self.rate = None;
    }

    /// Returns when the shared rate limit next lets this kind of traffic be sent, or `None` if it
    /// may be sent now.
    pub(super) fn closed_until(&self, kind: Kind, now: Instant) -> Option<Instant> {
        self.spent_until.get(kind.part().0).copied().filter(|it| self.is_limiting() && *it > now)
    }

    pub(super) fn on_sent(&mut self, kind: Kind, bytes: u64, now: Instant) {
        let (index, divisor) = kind.part();
        self.sent += bytes;
        if let (Some(rate), Some(until)) = (self.rate, self.spent_until.get_mut(index)) {
            // Gossip that may not wait must not make a debt without bound.
            let start = (*until).clamp(now - BURST_TIME, now + BURST_TIME);
            *until = start + time_for(bytes * divisor, rate).min(2 * RESPONSE_TIME);
        }
    }

    /// Adapts the shared rate limit to the measured loss after `time` has elapsed. `paths` is the
    /// number of paths that share it, and `members` the fleet's size.
    pub(super) fn on_round(&mut self, time: Duration, paths: usize, members: usize) {
        let [time, response, memory] =
            [time.min(RESPONSE_TIME / 4), RESPONSE_TIME, MEMORY].map(|it| it.as_millis() as u64);
        let least = (GROUP_RATE_MIN / members.max(1) as u64).max(RATE_MIN);
        let (used, loss) = (rate_of(self.sent, RESPONSE_TIME).max(least), self.loss.percent());
        self.sent -= (self.sent * time).div_ceil(response);
        for ppm in [&mut self.loss.bytes_ppm, &mut self.loss.requests_ppm] {
            *ppm = (*ppm).min(LOSS_MAX_PPM);
            *ppm -= *ppm * time.cast_signed() / memory.cast_signed();
        }
        let step = |rate: u64| rate * loss.abs_diff(TARGET_LOSS) * time / (TARGET_LOSS * response);
        let rate = match self.rate {
            // One lossy path says nothing about a shared link, and is left to its own window.
            None => {
                (paths > 1 && self.loss.shows_overload() && used < RATE_MAX).then_some(used / 2)
            }
            // A limit far above the actual rate would take long to have any effect, so cap it
            // first.
            Some(rate) if loss > TARGET_LOSS => Some(rate.min(2 * used)).map(|it| it - step(it)),
            Some(rate) => {
                self.loss.is_notable().then(|| rate + 2 * step(rate + least.max(INCREASE)))
            }
        };
        self.rate = rate.filter(|rate| *rate < RATE_MAX).map(|rate| rate.max(least));
    }
}
