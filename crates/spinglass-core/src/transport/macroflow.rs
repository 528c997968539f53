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

/// The loss above which the rate falls, in per cent. Radio links lose up to 20 at any rate.
const TARGET_LOSS: u64 = 30;
/// The loss at which the limit begins. Those links seldom reach it by chance.
const ONSET_LOSS: u64 = 35;
/// A higher average is not kept: it would lower the rate long after the loss has ended.
const LOSS_MAX_PPM: i64 = 450_000;
/// The additive part of an increase, in bytes per second. It evens the members' rates out.
const INCREASE: u64 = 2_000;
/// The lowest rates of all members together, and that of one in any group, in bytes per second.
const GROUP_RATE_MIN: u64 = NARROW_RATE / 4 * 3;
const RATE_MIN: u64 = 500;
/// Above this rate, the windows have enough datagrams to control.
const RATE_MAX: u64 = 2 * NARROW_RATE;
/// The time constants with which the rate changes, and with which its loss is forgotten.
const RESPONSE_TIME: Duration = Duration::from_secs(2);
const MEMORY: Duration = Duration::from_secs(20);
/// The time whose bytes may leave at once.
const BURST_TIME: Duration = Duration::from_millis(100);
/// The samples over which loss is averaged, and the bytes from which one has its full weight.
const SAMPLES: u8 = 12;
const SAMPLE_BYTES: i64 = 1 << 10;
/// The unanswered requests that one acknowledgment can add.
const UNANSWERED_MAX: usize = 4;
/// The loss that one counts for. It is less than a whole, since a request has two ways to be lost.
const UNANSWERED_PPM: i64 = 600_000;
const MILLION: i64 = 1_000_000;

/// Moving averages of loss. They count samples and not time, since each member of a crowded link
/// has few.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Loss {
    bytes_ppm: i64,
    /// Unanswered requests also show a full way back, which answers and repairs would fill further.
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

    /// The first samples count for more.
    fn span(self) -> i64 {
        (2 + self.samples / 2).min(SAMPLES).into()
    }

    fn percent(self) -> u64 {
        u64::try_from(self.bytes_ppm.max(self.requests_ppm) / 10_000).unwrap_or(0)
    }

    /// As many requests must be lost as bytes: a burst that its request overtakes only looks lost.
    fn shows_overload(self) -> bool {
        self.percent() > ONSET_LOSS
            && self.requests_ppm * 100 > UNANSWERED_PPM * ONSET_LOSS.cast_signed()
    }

    pub(super) fn is_notable(self) -> bool {
        self.percent() >= TARGET_LOSS / 4
    }
}

/// The kinds of traffic. Each has a rate of its own, so that none starves another.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    /// Data, and requests for an acknowledgment.
    Data,
    Gossip(Class),
}

impl Kind {
    /// The kind's index, and the number by which the rate is divided for it.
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
    /// Bytes per second, while there is a limit.
    rate: Option<u64>,
    /// The bytes that were sent in about the last [`RESPONSE_TIME`].
    sent: u64,
    /// The time up to which each kind has spent its rate.
    spent_until: [Instant; 3],
}

impl Macroflow {
    pub(super) const fn is_limiting(&self) -> bool {
        self.rate.is_some()
    }

    pub(super) const fn end_limit(&mut self) {
        self.rate = None;
    }

    /// The time until which a kind must wait, if it must.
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

    /// Lets time pass. It has so many `paths`, in a group of so many `members`.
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
