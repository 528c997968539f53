//! Whether a path's receiver keeps up with a fast stream.
//!
//! The window covers a receiver that does not run for a while, so it would let a long queue stand
//! in that receiver's socket. Requests wait in the same queue. As in CoDel (RFC 8289), the age of
//! the oldest one shows that queue at any rate, and with any number of senders.

use core::time::Duration;

use super::Window;
use crate::time::Instant;
use crate::transport::flight::Sample;

/// The queueing delay from which a receiver lags.
const LAG_TIME: Duration = Duration::from_millis(10);
/// The bytes that may be outstanding for any time, so that jitter does not slow a light stream.
const LAG_BYTES: u64 = 256 << 10;
/// A request follows this many bytes at the latest.
pub(super) const REQUEST_BYTES_MAX: u64 = LAG_BYTES / 2;
/// The delay from which a receiver has stalled. One that keeps answering must also be behind by
/// this many bytes.
const STALL_TIME: Duration = Duration::from_millis(100);
const SLOW_BYTES: u64 = 4 * LAG_BYTES;
/// The time for which a receiver that has stalled is expected to stall again.
const STALL_TTL: Duration = Duration::from_secs(10);

impl Window {
    const fn outstanding(&self) -> u64 {
        self.flight.bytes() + self.queue.bytes()
    }

    /// Whether so much is outstanding that the receiver may lag.
    pub(in crate::transport) fn is_far_ahead(&self) -> bool {
        self.outstanding() > LAG_BYTES
    }

    /// Whether the receiver is behind by more than the round trip explains.
    pub(in crate::transport) fn lags(&self, now: Instant) -> bool {
        let most = 2 * self.bbr.min_rtt() + LAG_TIME;
        self.is_far_ahead()
            && self.flight.waiting_since().is_some_and(|since| now.since(since) > most)
            && !self.is_silent(now)
    }

    /// Whether a wait for an answer is that of a paused receiver. Unless data piles up meanwhile,
    /// repairs serve its children well enough; and on a narrow link, a queue is no sign of a pause.
    fn is_stall(&self, wait: Duration) -> bool {
        let has_backlog = self.is_far_ahead() || self.credit.is_local && !self.queue.is_empty();
        has_backlog && wait > 2 * self.bbr.smoothed_rtt().unwrap_or_default() + STALL_TIME
    }

    /// Takes an acknowledgment. Loss does not make one late, so that shows a pause for certain. A
    /// receiver that `is_busy` may also fall behind the majority, which holds the publisher back.
    pub(super) fn note_stall(&mut self, sample: &Sample, is_busy: bool, now: Instant) {
        let is_slow =
            self.outstanding() > SLOW_BYTES && sample.rtt > 2 * self.bbr.min_rtt() + STALL_TIME;
        if is_busy && is_slow {
            self.slow_until = now + STALL_TTL;
        }
        if self.is_stall(sample.stall) {
            self.stalled_until = now + STALL_TTL;
        }
    }

    pub(in crate::transport) fn was_slow(&self, now: Instant) -> bool {
        now < self.slow_until
    }

    /// Whether the receiver was paused lately, or probably is now. A new path does not know its
    /// loss yet, so it also goes by whether `most_miss_answers`.
    pub(in crate::transport) fn has_stalled(
        &self,
        most_miss_answers: impl Fn() -> bool,
        now: Instant,
    ) -> bool {
        let is_overdue = |since: Instant| self.is_stall(now.since(since.max(self.last_ack())));
        now < self.stalled_until
            || self.flight.waiting_since().is_some_and(is_overdue)
                && !self.does_loss_explain_retries()
                && !most_miss_answers()
    }
}
