//! Backoff of the requests for a missing packet, over paths that are not local.
//!
//! On a local network a request costs little, and a member repeats it every few milliseconds. Over
//! a link, a missing answer often means that the link is full, and more requests only fill it in
//! both directions.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use crate::id::StreamId;
use crate::multicast::{Cx, Multicast};
use crate::time::Instant;

/// Number of requests for a missing packet before the backoff starts. Random loss seldom needs
/// more.
const FREE_REQUESTS: u8 = 3;
/// In backoff, a repair request waits `1 / WAIT_PART` of the time that the packet has been missing,
/// which is exponential. `WAIT_MAX` leaves several attempts before giving up.
const WAIT_PART: u32 = 3;
const WAIT_MAX: Duration = Duration::from_secs(1);

/// The backoff state of repair requests for one packet over non-local paths.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Backoff {
    requests: u8,
    last: Instant,
    due: Instant,
}

impl Backoff {
    pub(in crate::multicast) const NEW: Self =
        Self { requests: 0, last: Instant::START, due: Instant::START };

    pub(in crate::multicast) fn time_left(self, now: Instant) -> Duration {
        self.due.since(now)
    }

    /// Whether the next repair request for the packet is subject to exponential backoff.
    pub(in crate::multicast) const fn is_next(self) -> bool {
        self.requests >= FREE_REQUESTS
    }

    /// Whether more repair requests for the packet have failed than random loss explains.
    pub(in crate::multicast) const fn is_active(self) -> bool {
        self.requests > FREE_REQUESTS
    }
}

/// Whether the path to `to` has the round-trip time of a local network. An unmeasured path counts
/// as local if it stays within the region.
pub(in crate::multicast) fn is_local(to: SocketAddr, cx: &Cx<'_>) -> bool {
    cx.paths.rtt(to).map_or_else(|| cx.members.is_near_at(to), |rtt| rtt.is_local())
}

/// The time for which a member's repair is expected, before another member is asked.
pub(in crate::multicast) fn expected_answer(from: SocketAddr, cx: &Cx<'_>) -> Duration {
    if cx.members.is_near_at(from) { cx.paths.hedged(from) } else { cx.paths.expected(from) }
}

impl Multicast {
    /// Decides whether this member may request repairs from a stream's sender now. If the sender is
    /// in another region, only representatives and on average one more subscriber do, as in RRMP
    /// (Xiao and Birman, INFOCOM 2001). A packet lost between regions is missing in the whole
    /// region, so one member can fetch it for all.
    pub(in crate::multicast) fn may_ask_sender(&mut self, id: StreamId, cx: &mut Cx<'_>) -> bool {
        if cx.members.is_near(id.sender) || cx.members.is_representative() {
            return true;
        }
        let newest = self.key(&id, self.reach_of(&id).0.saturating_sub(1));
        // The subscribers of the store have other ways to what they miss.
        !self.skips_stale(id.topic)
            && self.rng.index(cx.members.near_subscribers(&newest).len() + 1) == 0
    }

    /// Filters the missing packets by their backoff, returning those that may be
    /// requested from `to` now. Both lists have the newest first.
    pub(in crate::multicast) fn admit_requests(
        &mut self,
        to: SocketAddr,
        id: StreamId,
        falling: &[u64],
        cx: &Cx<'_>,
    ) -> Vec<u64> {
        let is_near = cx.members.is_near_at(to);
        let rtt = cx.paths.rtt(to);
        let is_exempt = is_local(to, cx)
            || is_near && rtt.is_some_and(|rtt| rtt.has_no_queue())
            || self.pace.is_recovering();
        let Some(stream) = self.streams.peek_mut(&id).filter(|_| !is_exempt) else {
            return falling.into();
        };
        let timeout = rtt.map_or_else(|| cx.paths.longest(), |_| expected_answer(to, cx)) / 4 * 5;
        let is_resent = stream.upstream.resends(self.round);
        let deferral = if is_resent { 2 * timeout + self.config.round } else { Duration::ZERO };
        let is_admitted = |sequence: &u64| {
            let Some(hole) = stream.window.hole_mut(*sequence) else { return true };
            let (backoff, age) = (&mut hole.backoff, cx.now.since(hole.since));
            // A request may also go to members of the region: the first one asked may be dead.
            if is_near && backoff.last == cx.now {
                return true;
            }
            if cx.now < backoff.due || age < deferral {
                return false;
            }
            let mut wait = timeout;
            if backoff.is_next() {
                wait = (age / WAIT_PART).min(WAIT_MAX).max(timeout);
            }
            *backoff = Backoff {
                requests: backoff.requests.saturating_add(1),
                last: cx.now,
                due: cx.now + wait,
            };
            true
        };
        let mut admitted: Vec<u64> = falling.iter().rev().copied().filter(is_admitted).collect();
        admitted.reverse();
        admitted
    }
}
