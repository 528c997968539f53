//! The bytes in flight on one path, and the samples that acknowledgments yield.
//!
//! A datagram is sealed once for several destinations, so its number is not per path. Instead, the
//! sender follows its data with a numbered request now and then. The answer has the bytes received
//! so far, and covers all that was sent before the request. Delivery rates are computed as in
//! draft-cheng-iccrg-delivery-rate-estimation.

use alloc::collections::VecDeque;
use core::time::Duration;

use super::bbr::rate_of;
use super::unconfirmed::LISTS_MAX;
use crate::id::StreamId;
use crate::time::Instant;

/// Maximum number of outstanding acknowledgment requests tracked per path. When full, the second
/// oldest is forgotten.
const REQUESTS_MAX: usize = LISTS_MAX + 64;

/// The minimum interval over which the delivery rate is measured, since a traffic shaper lets
/// shorter bursts pass unthrottled.
const SAMPLE_TIME: Duration = Duration::from_millis(10);
/// The minimum interval over which the delivery rate of the first burst after an idle period is
/// measured. Such a burst only hints that the path is fast.
const BURST_SAMPLE_TIME: Duration = Duration::from_millis(1);

/// The round-trip time, delivery rate and loss measured from one acknowledgment.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sample {
    /// The stream named in the acknowledgment request, if any. `sent_at` is when that request was
    /// sent.
    pub(super) stream: Option<StreamId>,
    pub(super) sent_at: Instant,
    pub(super) rtt: Duration,
    /// The delivery rate, in bytes per second.
    pub(super) rate: u64,
    /// Bytes that are no longer in flight, lost or not.
    pub(super) acknowledged: u64,
    /// Bytes that reached the receiver since the previous sample. Reordering can make this exceed
    /// `acknowledged`.
    pub(super) delivered: u64,
    /// Whether `delivered` may be too low, because the receiver starts counting only at the first
    /// acknowledgment request.
    pub(super) is_uncertain: bool,
    /// Bytes that are now known to be lost.
    pub(super) lost: u64,
    /// The number of earlier acknowledgment requests that went unanswered.
    pub(super) unanswered: usize,
    pub(super) in_flight: u64,
    /// Whether the network path, rather than the application, limited sending throughout this
    /// sample.
    pub(super) is_path_limited: bool,
    /// How long no acknowledgment arrived while this request was outstanding. Earlier unanswered
    /// requests are excluded: a paused receiver would have answered them, so they were lost.
    pub(super) stall: Duration,
    /// Whether this delivery rate was measured on the first burst after an idle period.
    pub(super) is_after_pause: bool,
}

/// The total bytes delivered when an acknowledgment arrived, as a starting point for measuring the
/// delivery rate.
#[derive(Debug, Clone, Copy)]
struct RateAnchor {
    bytes: u64,
    at: Instant,
    /// When the acknowledged request was sent.
    sent_at: Instant,
}

/// The starting point of a delivery rate sample: an earlier acknowledgment, or the end of an idle
/// period.
#[derive(Debug, Clone, Copy)]
enum Base {
    RateAnchor(RateAnchor),
    /// The delivery rate is measured from the end of an idle period. Holds that time and the total
    /// bytes sent before it.
    Pause(Instant, u64),
}

#[derive(Debug)]
struct Request {
    number: u64,
    stream: Option<StreamId>,
    at: Instant,
    /// The total bytes sent on the path before this acknowledgment request.
    sent: u64,
    base: Base,
    is_path_limited: bool,
}

#[derive(Debug)]
pub(super) struct Flight {
    /// Running totals of bytes sent on the path: overall, up to the last acknowledgment request,
    /// and up to the last answered request.
    sent: u64,
    requested: u64,
    acknowledged: u64,
    delivered: u64,
    /// Total bytes deemed lost because they were missing in two consecutive acknowledgments.
    lost: u64,
    /// The total of received bytes that the peer reported in its last acknowledgment.
    received: Option<u64>,
    acks: u8,
    base: Base,
    /// A newer acknowledgment that becomes the starting point of delivery rate samples once it is
    /// `SAMPLE_TIME` old.
    next_base: Option<RateAnchor>,
    requests: VecDeque<Request>,
    last_sent: Instant,
    last_request: Instant,
    last_ack: Instant,
    /// When data was last sent without queueing, so that the application rather than the path
    /// limited the rate.
    app_limited: Instant,
}

impl Flight {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            sent: 0,
            requested: 0,
            acknowledged: 0,
            delivered: 0,
            received: None,
            acks: 0,
            lost: 0,
            base: Base::Pause(now, 0),
            next_base: None,
            requests: VecDeque::new(),
            last_sent: now,
            last_request: now,
            last_ack: now,
            app_limited: now,
        }
    }

    pub(super) const fn bytes(&self) -> u64 {
        self.sent - self.acknowledged
    }

    /// Whether every byte sent on the path is known to be either delivered or lost.
    pub(super) const fn is_settled(&self) -> bool {
        self.sent == self.acknowledged && self.sent <= self.delivered + self.lost
    }

    /// Returns the bytes sent since the last acknowledgment request.
    pub(super) const fn unrequested(&self) -> u64 {
        self.sent - self.requested
    }

    pub(super) const fn last_sent(&self) -> Instant {
        self.last_sent
    }

    pub(super) const fn last_request(&self) -> Instant {
        self.last_request
    }

    pub(super) const fn last_ack(&self) -> Instant {
        self.last_ack
    }

    /// When the oldest unanswered request was sent.
    pub(super) fn waiting_since(&self) -> Option<Instant> {
        self.requests.front().map(|request| request.at)
    }

    pub(super) fn has_open_request(&self) -> bool {
        !self.requests.is_empty()
    }

    /// Returns the index of the newest outstanding acknowledgment request that asks about `stream`.
    pub(super) fn last_naming(&self, stream: StreamId) -> Option<usize> {
        self.requests.iter().rposition(|request| request.stream == Some(stream))
    }

    pub(super) fn named_stream(&self, number: u64) -> Option<StreamId> {
        self.requests.iter().find(|request| request.number == number)?.stream
    }

    pub(super) fn sent_at(&self, number: u64) -> Option<Instant> {
        self.requests.iter().find(|request| request.number == number).map(|request| request.at)
    }

    pub(super) fn is_open(&self, number: u64) -> bool {
        self.requests.iter().any(|request| request.number == number)
    }

    /// Adds sent data to the bytes in flight. `is_app_limited` means that it did not have to wait
    /// for the congestion window.
    pub(super) fn on_sent(
        &mut self,
        bytes: u64,
        is_app_limited: bool,
        rtt: Option<Duration>,
        now: Instant,
    ) {
        if is_app_limited && rtt.is_some_and(|rtt| now.since(self.last_sent) > rtt) {
            (self.base, self.next_base) = (Base::Pause(now, self.sent), None);
        }
        (self.sent, self.last_sent) = (self.sent + bytes, now);
        if is_app_limited {
            self.app_limited = now;
        }
    }

    /// Adds sent gossip to the bytes in flight, without affecting whether the path counts as
    /// application-limited.
    pub(super) const fn on_gossip(&mut self, bytes: u64) {
        self.sent += bytes;
    }

    pub(super) fn on_request(&mut self, number: u64, stream: Option<StreamId>, now: Instant) {
        if self.requests.len() >= REQUESTS_MAX {
            self.requests.remove(1);
        }
        let Self { sent, base, .. } = *self;
        let is_path_limited = matches!(base, Base::RateAnchor(it) if self.app_limited < it.sent_at);
        self.requests.push_back(Request { number, stream, at: now, sent, base, is_path_limited });
        (self.requested, self.last_request) = (sent, now);
    }

    /// Turns the acknowledgment of request `number` into a sample. Without an earlier count of
    /// `received` bytes, those before unanswered requests count as lost.
    pub(super) fn on_ack(&mut self, number: u64, received: u64, now: Instant) -> Option<Sample> {
        let position = self.requests.iter().position(|request| request.number == number)?;
        let previous_ack = core::mem::replace(&mut self.last_ack, now);
        let unanswered = self.requests.drain(..position).next_back();
        let Request { stream, at, sent, base, is_path_limited, .. } = self.requests.pop_front()?;
        let acknowledged = sent - self.acknowledged;
        let counted = self.received.replace(received);
        let missing = self.acknowledged.saturating_sub(self.delivered);
        let delivered = match counted.and_then(|before| received.checked_sub(before)) {
            // A request may overtake earlier data, and later data may overtake it.
            Some(bytes) => bytes.min(self.sent.saturating_sub(self.delivered)),
            None => sent - unanswered.map_or(self.acknowledged, |request| request.sent),
        };
        (self.acknowledged, self.delivered) = (sent, self.delivered + delivered);
        self.acks = self.acks.saturating_add(1);
        if self.acks == 2 {
            // The receiver has not counted what overtook the first request.
            self.delivered = self.delivered.max(sent);
        }
        let lost = missing.min(sent.saturating_sub(self.delivered)).saturating_sub(self.lost);
        self.lost += lost;
        let rate = match base {
            Base::RateAnchor(base) => {
                let time = now.since(base.at).max(at.since(base.sent_at));
                rate_of(self.delivered - base.bytes, time.max(SAMPLE_TIME))
            }
            Base::Pause(end, before) => {
                let share = u128::from(sent - before) * u128::from(delivered.min(acknowledged));
                let bytes = u64::try_from(share / u128::from(acknowledged.max(1))).unwrap_or(0);
                rate_of(bytes, now.since(end).max(BURST_SAMPLE_TIME))
            }
        };
        if !matches!(self.base, Base::Pause(end, _) if end > at) {
            let latest = RateAnchor { bytes: self.delivered, at: now, sent_at: at };
            self.advance_base(latest);
        }
        Some(Sample {
            stream,
            sent_at: at,
            rtt: now.since(at),
            rate,
            acknowledged,
            delivered,
            is_uncertain: self.acks <= 2,
            lost,
            unanswered: position,
            in_flight: self.bytes(),
            is_path_limited,
            stall: now.since(at.max(previous_ack)),
            is_after_pause: matches!(base, Base::Pause(..)),
        })
    }

    /// Moves the starting point of delivery rate samples forward. With short round trips it lags,
    /// so that each sample spans [`SAMPLE_TIME`].
    fn advance_base(&mut self, latest: RateAnchor) {
        let is_long = latest.at.since(latest.sent_at) >= SAMPLE_TIME;
        match self.next_base {
            _ if is_long => (self.base, self.next_base) = (Base::RateAnchor(latest), None),
            Some(next) if latest.at.since(next.at) < SAMPLE_TIME => (),
            Some(next) => (self.base, self.next_base) = (Base::RateAnchor(next), Some(latest)),
            None => self.next_base = Some(latest),
        }
    }
}
