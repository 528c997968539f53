//! Decides how long a closing member stays, so that its last messages reach all subscribers.

use std::time::Duration;

use spinglass_core::{Instant, Node};

/// The number of gossip rounds for which a closing member stays after the last sign that a
/// subscriber may lack a packet.
const QUIET_ROUNDS: u32 = 3;
/// Gossip rounds, plus `ROUND_TRIPS_MAX` round trips, after which a closing member leaves anyway,
/// unless a slow path is still draining its packets.
const ROUNDS_MAX: u32 = 20;
const ROUND_TRIPS_MAX: u32 = 4;

/// Tracks how long a closing member stays after its last message, so that subscribers can repair
/// their losses.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Linger {
    until: Instant,
    limit: Instant,
    repairs: u64,
    /// The lowest count of packets in the per-path send queues so far; a new low shows progress.
    queued: usize,
}

impl Linger {
    /// Starts the wait before departure, once the send queue is flushed or the flush has timed out.
    pub(crate) fn start(node: &Node, is_flushed: bool, now: Instant) -> Self {
        let stats = node.stats();
        let times = u32::from(is_flushed && stats.messages_published > 0);
        let [until, limit] = [quiet_time(node), longest_time(node)].map(|time| now + time * times);
        Self { until, limit, repairs: stats.repairs_sent, queued: node.queued_packets() }
    }

    pub(crate) const fn until(&self) -> Instant {
        self.until
    }

    /// Stays for a subscriber that is reading the history, and may fall behind again.
    pub(crate) fn prolong(&mut self, node: &Node, now: Instant) {
        self.until = self.until.max(now + quiet_time(node));
        self.limit = self.limit.max(self.until);
    }

    /// Whether the member may leave. It stays while it sends or repairs packets, or is still
    /// discovering its region's members. A slow but responsive path keeps it until `deadline`.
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

/// The time that a subscriber needs to detect a lost packet and get its first two repair requests
/// to this member.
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

/// Whether this member has found peers but has not yet synchronized the membership table, and so
/// may not know all subscribers.
pub(crate) fn is_synchronizing(node: &Node) -> bool {
    !node.table().is_synchronized() && node.member_count() > 1
}
