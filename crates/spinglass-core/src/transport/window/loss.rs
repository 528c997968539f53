//! Whether a path's loss is random, and what the path may do while it is.

use core::time::Duration;

use super::Window;
use crate::time::Instant;

/// The queueing delay from which loss means congestion: the target of LEDBAT (RFC 6817). A quarter
/// of the round trip is added for jitter.
const QUEUE_DELAY_MAX: Duration = Duration::from_millis(100);
/// The most loss, in per cent, that counts as random.
const RANDOM_LOSS: u64 = 35;
/// The datagrams of data that a path with random loss may have in flight without credit.
const ADVANCE_DATAGRAMS: u64 = 8;
/// The fraction of unanswered acknowledgment requests, in parts per million, above which their loss
/// often leaves the congestion window full.
const UNANSWERED_NOTABLE_PPM: u64 = 50_000;
/// Maximum number of times that the acknowledgment timeout doubles. `DOUBLINGS_UNDER_LOSS` applies
/// instead while random loss explains the timeouts.
const DOUBLINGS_MAX: u32 = 8;
const DOUBLINGS_UNDER_LOSS: u32 = 1;

impl Window {
    /// Whether the path's loss is no sign of congestion: its round trip shows no queue, and it
    /// loses too little for a policer.
    pub(super) fn is_loss_benign(&self) -> bool {
        self.loss.percent() <= RANDOM_LOSS
            && (self.credit.is_local || !self.is_loss_common)
            && self
                .latest_rtt
                .is_none_or(|rtt| rtt <= self.min_rtt + self.min_rtt / 4 + QUEUE_DELAY_MAX)
    }

    pub(super) const fn has_loss(&self) -> bool {
        self.loss.percent() > 0 || self.misses_answers()
    }

    /// Returns how many bytes may be sent: the credit, or an advance while loss appears random.
    pub(super) fn available(&self) -> u64 {
        let least = match self.has_data {
            true => ADVANCE_DATAGRAMS * self.datagram,
            false if self.has_loss() => self.gossip_advance.min(self.datagram),
            false => self.gossip_advance,
        };
        let advance = if self.is_loss_benign() { least + self.loss.delivered } else { 0 };
        self.credit.available().max(advance.saturating_sub(self.flight.bytes()))
    }

    /// Returns the backoff exponent for repeating an acknowledgment request. It stays low under
    /// random loss, where backing off would only stall the path.
    pub(super) fn doublings(&self, now: Instant) -> u32 {
        let is_explained = self.loses_acks() && !self.is_silent(now);
        self.retries.min(if is_explained { DOUBLINGS_UNDER_LOSS } else { DOUBLINGS_MAX })
    }

    /// Whether this path loses a significant fraction of acknowledgments, through random loss
    /// rather than overload.
    pub(in crate::transport) fn loses_acks(&self) -> bool {
        self.is_loss_benign() && self.misses_answers()
    }

    /// Whether a significant fraction of this path's acknowledgment requests goes unanswered,
    /// whatever the cause.
    pub(in crate::transport) const fn misses_answers(&self) -> bool {
        self.unanswered_ppm > UNANSWERED_NOTABLE_PPM
    }

    /// Whether queued packets are held up by lost acknowledgments rather than by bandwidth, so that
    /// other members can safely repair them. A path with few samples relies on `others_lose_acks`.
    pub(in crate::transport) fn awaits_lost_acks(
        &self,
        others_lose_acks: impl Fn() -> bool,
    ) -> bool {
        let is_overdue = self.retries > 0 || self.latest_rtt.is_none();
        !self.bbr.is_limiting(self.last_ack())
            && (self.loses_acks() || self.is_loss_benign() && is_overdue && others_lose_acks())
    }
}
