//! Whether a path's receiver keeps up with a fast stream.
//!
//! The window covers a receiver that does not run for a while, so it would let a long queue stand
//! in that receiver's socket. Requests wait in the same queue. As in CoDel (RFC 8289), the age of
//! the oldest one shows that queue at any rate, and with any number of senders.

use core::time::Duration;

use super::Window;
use crate::time::Instant;
use crate::transport::bbr::{bytes_in, rate_of, time_for};
use crate::transport::flight::Sample;
use crate::wire::frame::PacketKind;

/// The queueing delay above which a receiver counts as lagging.
const LAG_TIME: Duration = Duration::from_millis(10);
/// A receiver never counts as lagging with at most this many bytes outstanding, so that jitter does
/// not slow a light stream.
const LAG_BYTES: u64 = 256 << 10;
/// The lower threshold of outstanding bytes for counting a receiver as lagging, used instead of
/// `LAG_BYTES` if its socket overflowed recently.
const SMALL_SOCKET_LAG_BYTES: u64 = LAG_BYTES / 4;
/// On a link that is meant to be full, the threshold is instead what the path sends in this time,
/// or `FULL_LINK_BYTES_MIN`. A fixed number of bytes would overflow the queue of a slow link.
const FULL_LINK_TIME: Duration = Duration::from_millis(50);
const FULL_LINK_BYTES_MIN: u64 = 16 << 10;
/// How long after the last packet of a narrow tree its link is still meant to be full.
const FULL_LINK_TTL: Duration = Duration::from_secs(1);
/// The extra acknowledgment delay beyond which a receiver counts as stalled.
const STALL_TIME: Duration = Duration::from_millis(100);
/// A receiver that keeps answering is too slow to forward once it is behind by this many bytes.
const SLOW_BYTES: u64 = 6 * LAG_BYTES;
/// How long a receiver's stall, slowness or socket overflow is remembered as likely to recur.
const RECORD_TTL: Duration = Duration::from_secs(10);
/// How long a receiver that has fallen behind is asked to delegate part of its forwarding to
/// another member.
const BEHIND_TTL: Duration = Duration::from_secs(2);
/// The time constant of the moving average of a path's send rate.
const RATE_TIME: Duration = Duration::from_millis(500);

/// A receiver's recent history of stalls, slowness and socket overflows, which decides whether it
/// is fit to forward packets.
#[derive(Debug, Default)]
pub(super) struct Record {
    stalled_until: Instant,
    slow_until: Instant,
    narrow_until: Instant,
    behind_until: Instant,
    overflowed_until: Instant,
    full_until: Instant,
    last_forwarded: Instant,
    /// The average send rate to the receiver, in bytes per second. `unassisted_rate` is the rate at
    /// which it fell behind.
    rate: u64,
    unassisted_rate: u64,
    /// The estimated time at which the receiver would finish the data sent so far, if its capacity
    /// is the send rate at which it fell behind.
    unassisted_until: Instant,
}

impl Record {
    /// Updates the average send rate with `bytes` sent after an idle time of `pause`.
    pub(super) fn on_sent(&mut self, bytes: u64, pause: Duration, now: Instant) {
        let expired = rate_of(bytes_in(pause.min(RATE_TIME), self.rate), RATE_TIME);
        self.rate = self.rate.saturating_sub(expired) + rate_of(bytes, RATE_TIME);
        if now < self.behind_until {
            let until = self.unassisted_until.max(now) + time_for(bytes, self.unassisted_rate);
            self.unassisted_until = until.min(now + STALL_TIME);
        } else {
            // It has not kept up with the mean, which also varies with each burst.
            self.unassisted_rate = self.rate / 8 * 7;
        }
    }
}

impl Window {
    const fn outstanding(&self) -> u64 {
        self.flight.bytes() + self.queue.bytes()
    }

    /// Whether the bytes outstanding on this path exceed the threshold above which its receiver can
    /// count as lagging.
    pub(in crate::transport) fn is_far_ahead(&self) -> bool {
        self.outstanding() > self.lag_bytes()
    }

    fn lag_bytes(&self) -> u64 {
        let has_overflowed = self.last_ack() < self.lag.overflowed_until;
        let most = if has_overflowed { SMALL_SOCKET_LAG_BYTES } else { LAG_BYTES };
        if !self.fills_link(self.last_sent()) {
            return most;
        }
        bytes_in(FULL_LINK_TIME, self.lag.rate).clamp(FULL_LINK_BYTES_MIN, most)
    }

    /// Returns the most bytes to send between two acknowledgment requests.
    pub(super) fn request_bytes_max(&self) -> u64 {
        let lag = if self.fills_link(self.last_sent()) { self.lag_bytes() } else { LAG_BYTES };
        (lag / 2).max(FULL_LINK_BYTES_MIN)
    }

    /// Whether the path carries a narrow tree, which is meant to fill the link.
    pub(super) fn fills_link(&self, now: Instant) -> bool {
        now < self.lag.full_until
    }

    /// Whether the receiver is behind by more than the round trip explains.
    pub(in crate::transport) fn lags(&self, now: Instant) -> bool {
        let most = 2 * self.bbr.min_rtt() + LAG_TIME;
        self.is_far_ahead()
            && self.flight.waiting_since().is_some_and(|since| now.since(since) > most)
            && !self.is_silent(now)
    }

    /// Whether an acknowledgment delay of `wait` means that the receiver has stalled. This also
    /// requires a backlog, since retransmissions otherwise suffice for the members that it forwards
    /// to. On a slow link, queued packets alone are no backlog.
    fn is_stall(&self, wait: Duration) -> bool {
        let has_backlog = self.is_far_ahead() || self.credit.is_local && !self.queue.is_empty();
        has_backlog && wait > 2 * self.bbr.smoothed_rtt().unwrap_or_default() + STALL_TIME
    }

    /// Marks the receiver as stalled if its acknowledgment came very late, which loss cannot cause.
    /// If it `is_busy`, it may also be marked as slower than the majority of receivers, who set the
    /// publish rate.
    pub(super) fn note_stall(&mut self, sample: &Sample, is_busy: bool, now: Instant) {
        let wait = sample.rtt.saturating_sub(2 * (self.bbr.min_rtt() + self.bbr.socket_delay));
        let (until, is_link_full) = (now + RECORD_TTL, self.bbr.is_limiting(now));
        let has_overflowed = is_busy && wait > LAG_TIME && sample.lost > 0;
        if has_overflowed {
            self.lag.overflowed_until = until;
        }
        if (has_overflowed || is_busy && wait > STALL_TIME) && !is_link_full {
            self.lag.behind_until = now + BEHIND_TTL;
        }
        // The window limits the wait in its socket, and the rest then waits here.
        let is_late =
            wait > STALL_TIME || wait > LAG_TIME && self.queue.bytes() > LAG_BYTES && !is_link_full;
        if is_busy && is_late && self.outstanding() > SLOW_BYTES {
            self.lag.slow_until = until;
        }
        if self.is_stall(sample.stall.min(sample.rtt.saturating_sub(self.bbr.socket_delay))) {
            self.lag.stalled_until = until;
        }
    }

    /// Records that new packets are to be forwarded on this path. A lagging receiver is marked as
    /// behind, since the publisher has not slowed for it. Not so if the stream `fills_link`: no
    /// assistant would have room for another copy.
    pub(in crate::transport) fn note_lag(
        &mut self,
        fills_link: bool,
        socket_delay: Duration,
        now: Instant,
    ) {
        self.lag.last_forwarded = now;
        if fills_link {
            self.lag.full_until = now + FULL_LINK_TTL;
        } else if self.outstanding() > 2 * self.lag_bytes()
            && self.lags(now - socket_delay)
            && !self.bbr.is_limiting(now)
        {
            self.lag.behind_until = now + BEHIND_TTL;
        }
    }

    pub(in crate::transport) const fn last_forwarded(&self) -> Instant {
        self.lag.last_forwarded
    }

    pub(in crate::transport) fn is_behind(&self, now: Instant) -> bool {
        now < self.lag.behind_until
    }

    /// Whether the receiver would probably lag again without help in forwarding, since the send
    /// rate is at least that at which it fell behind.
    pub(in crate::transport) fn would_lag(&self, now: Instant) -> bool {
        now < self.lag.unassisted_until
    }

    /// Whether packets were forwarded to this receiver recently, which makes it a child in a
    /// multicast tree.
    pub(in crate::transport) fn is_child(&self, now: Instant) -> bool {
        now.since(self.lag.last_forwarded) < BEHIND_TTL && self.lag.last_forwarded > Instant::START
    }

    /// Opens an idle path's congestion window for a stream of `rate` bytes per second, which
    /// another member has been forwarding to the receiver.
    pub(in crate::transport) fn take_over(&mut self, rate: u64, now: Instant) {
        if !self.is_child(now) && !self.was_narrow(now) {
            self.credit.grant(self.bbr.start_at(rate));
        }
    }

    /// Whether any packet to be forwarded has been in this path's queue for longer than `time`.
    pub(in crate::transport) fn has_waited(&self, time: Duration, now: Instant) -> bool {
        let flows = self.queue.flows().filter(|(id, _)| id.kind() == PacketKind::Spread);
        flows.filter_map(|(_, flow)| flow.packets.front()).any(|it| now.since(it.since) > time)
    }

    /// Marks the receiver's link as too slow for forwarding, for `RECORD_TTL`, if acknowledgment
    /// request `number` is still outstanding.
    pub(in crate::transport) fn note_narrow(&mut self, number: u64, now: Instant) {
        if self.flight.is_open(number) {
            self.lag.narrow_until = now + RECORD_TTL;
        }
    }

    pub(in crate::transport) fn was_narrow(&self, now: Instant) -> bool {
        now < self.lag.narrow_until
    }

    pub(in crate::transport) fn was_slow(&self, now: Instant) -> bool {
        now < self.lag.slow_until
    }

    /// Whether the receiver stalled recently, or an overdue acknowledgment suggests that it is
    /// stalled now. The latter is ignored if most paths lose acknowledgments (`most_miss_answers`),
    /// since a new path has no loss estimate of its own.
    pub(in crate::transport) fn has_stalled(
        &self,
        most_miss_answers: impl Fn() -> bool,
        now: Instant,
    ) -> bool {
        let is_overdue = |since: Instant| self.is_stall(now.since(since.max(self.last_ack())));
        now < self.lag.stalled_until
            || self.flight.waiting_since().is_some_and(is_overdue)
                && !self.does_loss_explain_retries()
                && !most_miss_answers()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::credit::CommonLoss;

    #[test]
    fn a_rerouted_stream_starts_with_a_window_of_50_ms_of_data_capped_at_256_datagrams() {
        let now = Instant::START + RECORD_TTL;
        let kilobytes = [10_000, 2_000_000, u64::MAX].map(|rate| {
            let mut window = Window::new(1_000, &CommonLoss::default(), now);
            window.credit.grant_window(&CommonLoss::default());
            window.take_over(rate, now);
            window.note_lag(false, Duration::ZERO, now);
            window.take_over(u64::MAX, now);
            window.allowance(now) / 1_000
        });
        assert_eq!(kilobytes, [12, 100, 256]);
    }
}
