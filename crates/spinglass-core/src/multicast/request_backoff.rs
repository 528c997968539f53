//! Backoff of the requests for a missing packet, over paths that are not local.
//!
//! On a local network a request costs little, and a member repeats it every few milliseconds. Over
//! a link, a missing answer often means that the link is full, and more requests only fill it in
//! both directions.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::{Cx, Multicast};
use crate::id::StreamId;
use crate::time::Instant;

/// Number of requests for a missing packet before the backoff starts. Random loss seldom needs
/// more.
const FREE_REQUESTS: u8 = 3;
/// In backoff, a repair request waits `1 / WAIT_PART` of the time that the packet has been missing,
/// which is exponential. `WAIT_MAX` leaves several attempts before giving up.
const WAIT_PART: u32 = 3;
const WAIT_MAX: Duration = Duration::from_secs(1);

/// How many repair requests a stream may make without receiving a repair. One such credit returns
/// every `CREDIT_ROUNDS`.
const CREDIT_INITIAL: u32 = 8;
const CREDIT_ROUNDS: u32 = 5;
/// Further repair requests allowed for each repair received, up to `CREDIT_MAX`.
const CREDIT_PER_REPAIR: u16 = 4;
const CREDIT_MAX: u16 = 256;

/// Limits a stream's repair requests by the repairs that arrive. Otherwise a stream that lacks many
/// packets would request them far faster than a link delivers them.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RequestCredit {
    earned: u16,
    /// The round by which the stream's initial repair request credit is fully restored.
    spent_until: u32,
}

impl RequestCredit {
    const fn has_any(self, round: u32) -> bool {
        self.earned > 0 || self.spent_until.saturating_sub(round) < CREDIT_INITIAL * CREDIT_ROUNDS
    }

    fn spend(&mut self, round: u32) {
        match self.earned.checked_sub(1) {
            Some(left) => self.earned = left,
            None => self.spent_until = self.spent_until.max(round).saturating_add(CREDIT_ROUNDS),
        }
    }

    pub(super) fn on_repair(&mut self) {
        self.earned = (self.earned + CREDIT_PER_REPAIR).min(CREDIT_MAX);
    }
}

/// The backoff state of repair requests for one packet over non-local paths.
#[derive(Debug, Clone, Copy)]
pub(super) struct Backoff {
    requests: u8,
    last: Instant,
    due: Instant,
}

impl Backoff {
    pub(super) const NEW: Self = Self { requests: 0, last: Instant::START, due: Instant::START };

    pub(super) fn time_left(self, now: Instant) -> Duration {
        self.due.since(now)
    }

    /// Whether the next repair request for the packet is subject to exponential backoff.
    pub(super) const fn is_next(self) -> bool {
        self.requests >= FREE_REQUESTS
    }

    /// Whether more repair requests for the packet have failed than random loss explains.
    pub(super) const fn is_active(self) -> bool {
        self.requests > FREE_REQUESTS
    }
}

/// Whether the path to `to` has the round-trip time of a local network. An unmeasured path counts
/// as local if it stays within the region.
pub(super) fn is_local(to: SocketAddr, cx: &Cx<'_>) -> bool {
    cx.paths.rtt(to).map_or_else(|| cx.members.is_near_at(to), |rtt| rtt.is_local())
}

/// The time for which a member's repair is expected, before another member is asked.
pub(super) fn expected_answer(from: SocketAddr, cx: &Cx<'_>) -> Duration {
    if cx.members.is_near_at(from) { cx.paths.hedged(from) } else { cx.paths.expected(from) }
}

impl Multicast {
    /// Decides whether this member may request repairs from a stream's sender now. If the sender is
    /// in another region, only representatives and on average one more subscriber do, as in RRMP
    /// (Xiao and Birman, INFOCOM 2001). A packet lost between regions is missing in the whole
    /// region, so one member can fetch it for all.
    pub(super) fn may_ask_sender(&mut self, id: StreamId, cx: &mut Cx<'_>) -> bool {
        if cx.members.is_near(id.sender)
            || cx.members.is_representative()
            || self.is_region_silent(cx)
        {
            return true;
        }
        let newest = self.key(&id, self.reach_of(&id).0.saturating_sub(1));
        // The subscribers of the store have other ways to what they miss.
        !self.skips_stale(id.topic)
            && self.rng.index(cx.members.near_subscribers(&newest).len() + 1) == 0
    }

    /// Whether no digest has arrived from this member's region recently, so that it may get no
    /// repairs from there.
    pub(super) fn is_region_silent(&self, cx: &Cx<'_>) -> bool {
        let since = cx.now - self.config.round * self.config.idle_rounds.into();
        !self.is_link_full && !self.peers.active_since(since).any(|it| cx.members.is_near(it))
    }

    /// Filters the missing packets by backoff and request credit, returning those that may be
    /// requested from `to` now. Both lists have the newest first.
    pub(super) fn admit_requests(
        &mut self,
        to: SocketAddr,
        id: StreamId,
        falling: &[u64],
        cx: &mut Cx<'_>,
    ) -> Vec<u64> {
        let is_near = cx.members.is_near_at(to);
        let rtt = cx.paths.rtt(to);
        let is_exempt = is_local(to, cx)
            || is_near && rtt.is_some_and(|rtt| rtt.has_no_queue())
            || self.pace.is_recovering();
        let Some(stream) = self.streams.peek_mut(&id).filter(|_| !is_exempt) else {
            return falling.into();
        };
        // Packets that others only claim need no credit, or a liar could use it up.
        let needs_credit = falling.first().is_some_and(|it| stream.holes().contains_key(it));
        if needs_credit && !stream.request_credit.has_any(self.round) {
            return Vec::new();
        }
        let timeout = rtt.map_or_else(|| cx.paths.longest(), |_| expected_answer(to, cx)) / 4 * 5;
        // A packet that a link has lost is missing in the whole region, whose head fetches it.
        let defers = !is_near && {
            let newest = stream.key(stream.high().saturating_sub(1));
            !cx.members.tree(&newest, self.config.tree_shape()).is_region_head
        };
        let is_resent = stream.upstream.resends(self.round);
        let deferral =
            if is_resent { 2 * timeout + self.config.round } else { 2 * timeout * defers.into() };
        let is_admitted = |sequence: &u64| {
            let Some(hole) = stream.hole_mut(*sequence) else { return true };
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
        if needs_credit && !admitted.is_empty() {
            stream.request_credit.spend(self.round);
        }
        admitted
    }
}
