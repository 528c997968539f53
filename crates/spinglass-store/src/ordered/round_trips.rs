//! Has the core measure the paths that an ordered group's timeouts depend on, and report the
//! transfers that are still under way.

use std::time::Duration;

use spinglass_core::{Driver, MemberId, Now};
use spinglass_order::{Protocol, RoundTrips};

use super::snapshot_transfer::core_id;
use spinglass_node::pubsub::topic::TopicHandle;

/// The interval at which an ordered group refreshes its round-trip times from the node's
/// measurements.
const READ_INTERVAL: Duration = Duration::from_millis(500);
/// The time between two probes of a path while the group is idle.
const IDLE_PROBE_INTERVAL: Duration = Duration::from_secs(15);

#[derive(Debug, Default)]
pub(super) struct RoundTripMeter {
    next_reading: Duration,
    next_probe: Duration,
    has_leader: bool,
    peers: Peers,
}

/// A sample of the round-trip times and congestion between this member and the rest of its ordered
/// group.
#[derive(Debug, Default)]
pub(super) struct Reading {
    pub(super) round_trips: RoundTrips,
    /// The members whose messages are still arriving over a congested path while this member has
    /// undelivered log entries.
    pub(super) arriving: Vec<MemberId>,
    /// Whether congested network paths are holding back this member's outgoing messages.
    pub(super) is_stalled: bool,
}

/// The leader and voting replicas whose round-trip times determine this member's timeouts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Peers {
    /// Whether this member has not joined yet, so that it must assume the longest known RTT to the
    /// voting replicas.
    is_outside: bool,
    leader: Option<MemberId>,
    /// The voting replicas other than this member and the leader. `needed` of them form a quorum
    /// with this member.
    keepers: Vec<MemberId>,
    needed: usize,
}

impl RoundTripMeter {
    /// Samples the round-trip times and congestion to the group's peers, probing them if needed;
    /// `None` if no sample is due.
    pub(super) async fn read(
        &mut self,
        now: Duration,
        protocol: &Protocol,
        group: &TopicHandle,
    ) -> Option<Reading> {
        // The probes then show at once which keepers are gone.
        let had_leader = std::mem::replace(&mut self.has_leader, protocol.has_leader());
        if now < self.next_reading && (self.has_leader || !had_leader) {
            return None;
        }
        let peers = Peers::of(protocol);
        let is_busy = protocol.latest().at.index > protocol.committed() || !protocol.has_leader();
        // A group may have any number of learners, which must not all probe its keepers.
        let probes =
            !protocol.is_learner() && (is_busy || now >= self.next_probe || peers != self.peers);
        (self.next_reading, self.peers) = (now + READ_INTERVAL, peers.clone());
        let is_behind = protocol.latest().at.index > protocol.delivered().at.index;
        let members = protocol.latest().members.iter().take_while(|_| is_behind);
        let mut members: Vec<MemberId> = members.map(|member| core_id(member.life)).collect();
        let messages = group.topic();
        let read = move |driver: &mut Driver, now| {
            let (round_trips, is_complete) = peers.measure(driver, now, probes);
            let node = driver.node();
            members.retain(|member| node.is_arriving(messages, *member, now.monotonic));
            (
                Reading { round_trips, arriving: members, is_stalled: node.is_stalled(messages) },
                is_complete,
            )
        };
        let (reading, is_complete) = group.shared().act(read).await?;
        if probes {
            // A probe may be lost, or a keeper's address not be known yet.
            let pause = if is_complete { IDLE_PROBE_INTERVAL } else { READ_INTERVAL * 4 };
            self.next_probe = now + pause;
        }
        Some(reading)
    }
}

impl Peers {
    fn of(protocol: &Protocol) -> Self {
        if !protocol.is_inside() {
            return Self { is_outside: true, ..Self::default() };
        }
        let (roster, own) = (protocol.latest(), protocol.own());
        let leader = roster.opened.1;
        let keepers = roster.keepers().map(|keeper| keeper.life);
        Self {
            is_outside: false,
            leader: (leader != own).then(|| core_id(leader)),
            keepers: keepers.filter(|it| ![own, leader].contains(it)).map(core_id).collect(),
            needed: roster.keepers().count() / 2 + usize::from(!roster.is_keeper(own)),
        }
    }

    /// Returns the round-trip times to the leader, a quorum and the farthest voter, and whether all
    /// were measured. Unmeasured paths count as the longest known RTT.
    fn measure(&self, driver: &mut Driver, now: Now, probes: bool) -> (RoundTrips, bool) {
        let all = || self.leader.iter().chain(&self.keepers);
        if probes {
            for member in all() {
                driver.measure_path(now, *member);
            }
        }
        let node = driver.node();
        let timeout = |member: &MemberId| {
            node.rtt(*member).map_or_else(|| node.longest_rtt(), |it| it.timeout())
        };
        let mut keepers: Vec<Duration> = self.keepers.iter().map(timeout).collect();
        keepers.sort_unstable();
        let leader = self.leader.as_ref().map(timeout).unwrap_or_default();
        let farthest = if self.is_outside {
            node.longest_rtt()
        } else {
            keepers.iter().copied().fold(leader, Ord::max)
        };
        let quorum = keepers.into_iter().take(self.needed).next_back().unwrap_or(leader);
        (RoundTrips::new(leader, quorum, farthest), all().all(|member| node.rtt(*member).is_some()))
    }
}
