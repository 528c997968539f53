//! Whether a path's loss is random, and what the path may do while it is.

use super::Window;
use crate::time::Instant;
use crate::transport::credit::Class;

/// The most loss, in per cent, that counts as random.
const RANDOM_LOSS: u64 = 30;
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
    /// Whether the path's loss is no sign of congestion: its round trip shows no queue, and it loses
    /// too little for a policer.
    pub(super) fn is_loss_random(&self) -> bool {
        self.loss.percent() <= RANDOM_LOSS
            && (self.credit.is_local || !self.is_loss_common)
            && !self.latest_rtt.is_some_and(|rtt| self.credit.is_queued(rtt))
    }

    /// Returns how many bytes of this class may be sent: the send credit, or a larger allowance for
    /// essential traffic while loss appears random.
    pub(super) fn available(&self, class: Class) -> u64 {
        let has_advance = self.is_loss_random() && class == Class::Essential;
        let least =
            if self.has_data { ADVANCE_DATAGRAMS * self.datagram } else { self.gossip_advance };
        let advance = if has_advance { least + self.loss.delivered } else { 0 };
        self.credit.available(class).max(advance.saturating_sub(self.flight.essential_bytes()))
    }

    /// Returns the backoff exponent for repeating an acknowledgment request. It stays low under
    /// random loss, where backing off would only stall the path.
    pub(super) fn doublings(&self, now: Instant) -> u32 {
        let is_explained = (self.loses_acks() || self.is_way_back_full()) && !self.is_silent(now);
        self.retries.min(if is_explained { DOUBLINGS_UNDER_LOSS } else { DOUBLINGS_MAX })
    }

    /// Whether urgent data is held up only by acknowledgments lost on a congested return path:
    /// ample send credit shows that data arrives, and the receiver has sent since the last request.
    fn is_way_back_full(&self) -> bool {
        self.has_urgent_data()
            && self.credit.available(Class::Essential) > self.bbr.window()
            && self.first_retry > self.flight.last_request()
    }

    /// Whether this path loses a significant fraction of acknowledgments, through random loss
    /// rather than overload.
    pub(in crate::transport) fn loses_acks(&self) -> bool {
        self.is_loss_random() && self.misses_answers()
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
            && (self.loses_acks() || self.is_loss_random() && is_overdue && others_lose_acks())
    }
}
