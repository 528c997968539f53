//! Decides how long a closing member stays, so that its last messages reach all subscribers.

use std::time::Duration;

use spinglass_core::{Instant, Node};

/// Rounds for which it stays after the last sign that a subscriber may lack something.
const QUIET_ROUNDS: u32 = 3;
/// Rounds and round trips after which it leaves anyway, unless a slow path takes more of its
/// packets.
const ROUNDS_MAX: u32 = 20;
const ROUND_TRIPS_MAX: u32 = 4;

/// The time between a member's last message and its departure.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Linger {
    until: Instant,
    limit: Instant,
    repairs: u64,
    /// The fewest packets that have waited for their paths so far.
    queued: usize,
}

impl Linger {
    /// Starts when everything has been sent, or when the time for that is over.
    pub(crate) fn start(node: &Node, is_flushed: bool, now: Instant) -> Self {
        let stats = node.stats();
        let times = u32::from(is_flushed && stats.messages_published > 0);
        let [until, limit] = [quiet_time(node), longest_time(node)].map(|time| now + time * times);
        Self { until, limit, repairs: stats.repairs_sent, queued: node.queued_packets() }
    }

    pub(crate) const fn until(&self) -> Instant {
        self.until
    }

    /// Whether the member may leave. It stays while it sends or repairs packets, or is still
    /// meeting its region. A slow path that answers keeps it until the caller's `deadline`.
    pub(crate) fn is_over(&mut self, node: &Node, deadline: Instant, now: Instant) -> bool {
        let repairs = node.stats().repairs_sent;
        let has_repaired = std::mem::replace(&mut self.repairs, repairs) != repairs;
        let queued = node.queued_packets();
        if now < deadline && (queued < self.queued || node.queued_bytes(now) > 0) {
            (self.queued, self.limit) = (queued.min(self.queued), now + longest_time(node));
        }
        if has_repaired || queued > 0 || is_synchronizing(node) {
            self.until = self.limit.min(now + quiet_time(node));
        }
        now >= self.until
    }
}

/// The time in which a subscriber learns of a loss, and its first two requests arrive.
fn quiet_time(node: &Node) -> Duration {
    node.config().multicast.round * QUIET_ROUNDS + round_trip(node) * 2
}

fn longest_time(node: &Node) -> Duration {
    node.config().multicast.round * ROUNDS_MAX + round_trip(node) * ROUND_TRIPS_MAX
}

/// The longest round trip that is known. A member that has just joined has measured few paths.
fn round_trip(node: &Node) -> Duration {
    node.longest_rtt().max(node.table().join_round_trip())
}

/// Whether a member has met others, but may not know all subscribers yet.
pub(crate) fn is_synchronizing(node: &Node) -> bool {
    !node.table().is_synchronized() && node.member_count() > 1
}
