//! Gossip partners' rounds, and the repairs that were served in this round.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use crate::id::{MemberId, StreamId};
use crate::rng::Prng;
use crate::time::Instant;

/// Partners remembered: those heard last. Enough to choose among, and the same in every group.
const PEERS_MAX: usize = 64;
/// Fewest requests for a packet in one round from which it is multicast to the region. Members
/// choose at random whom to ask, so two may coincide if a few in thousands lack the packet, and a
/// multicast would cost everybody. The larger the group and the loss, the more may coincide.
pub(super) const MULTICAST_REQUESTS_MIN: u32 = 3;
/// Rounds for which a partner's present round is estimated from the last one heard: clocks that
/// drift by 1 % are then less than half a round apart.
const CLOCK_TTL_ROUNDS: u32 = 50;

/// Unanswered requests after which a partner is asked only if there is no other: some are under way
/// at once, and some are lost.
pub(super) const SILENT_AFTER: u32 = 3;
/// Rounds after which a failed request is forgiven: the partner may have been slow, or cut off.
const FORGIVE_ROUNDS: u32 = 50;
/// Partners whose answers are counted. When full, those that owe least are forgotten.
const OWING_MAX: usize = 256;
/// Attempts to draw a partner that answers.
const DRAWS: usize = 4;

/// Partners that were heard recently.
#[derive(Debug, Default)]
pub(super) struct Peers {
    recent: VecDeque<Peer>,
    /// Requests to each partner since it last sent a packet: some only claim to have packets.
    owing: BTreeMap<SocketAddr, u32>,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Peer {
    pub(super) id: MemberId,
    pub(super) address: SocketAddr,
    /// Its round when it was heard: each member numbers its own.
    pub(super) round: u32,
    pub(super) heard: Instant,
}

/// The round of a member that was in `round` a while ago.
pub(super) fn rounds_later(round: u32, ago: Duration, interval: Duration) -> u32 {
    let passed = ago.as_nanos() / interval.as_nanos().max(1);
    round.saturating_add(u32::try_from(passed).unwrap_or(u32::MAX))
}

impl Peers {
    pub(super) fn heard(&mut self, id: MemberId, address: SocketAddr, round: u32, now: Instant) {
        if let Some(at) = self.recent.iter().position(|peer| peer.id == id) {
            self.recent.remove(at);
        } else if self.recent.len() >= PEERS_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(Peer { id, address, round, heard: now });
    }

    /// A random partner whose round can be estimated, and that may have the packets asked for.
    pub(super) fn choose(
        &self,
        now: Instant,
        interval: Duration,
        mut may_have: impl FnMut(SocketAddr) -> bool,
        rng: &mut Prng,
    ) -> Option<Peer> {
        let old = now - interval * CLOCK_TTL_ROUNDS;
        let fresh = self.recent.iter().filter(|peer| peer.heard >= old);
        let fresh: Vec<&Peer> = fresh.filter(|peer| may_have(peer.address)).collect();
        if fresh.is_empty() {
            return None;
        }
        let mut drawn = *fresh.get(rng.index(fresh.len()))?;
        for _ in 1..DRAWS {
            if !self.is_silent(drawn.address) {
                break;
            }
            drawn = *fresh.get(rng.index(fresh.len()))?;
        }
        Some(*drawn)
    }

    /// Notes that a partner was asked for packets.
    pub(super) fn asked(&mut self, address: SocketAddr) {
        if self.owing.len() >= OWING_MAX && !self.owing.contains_key(&address) {
            let least = self.owing.values().min().copied().unwrap_or(0);
            self.owing.retain(|_, owed| *owed > least);
        }
        let owed = self.owing.entry(address).or_default();
        *owed = owed.saturating_add(1);
    }

    /// Notes that a partner has sent a packet, perhaps one that it was asked for.
    pub(super) fn answered(&mut self, address: SocketAddr) {
        self.owing.remove(&address);
    }

    /// How often a partner was asked in vain.
    pub(super) fn owes(&self, address: SocketAddr) -> u32 {
        self.owing.get(&address).copied().unwrap_or(0)
    }

    /// Whether a partner has been asked so often in vain that others are asked first.
    pub(super) fn is_silent(&self, address: SocketAddr) -> bool {
        self.owes(address) >= SILENT_AFTER
    }

    pub(super) fn on_round(&mut self, round: u32) {
        if round.is_multiple_of(FORGIVE_ROUNDS) {
            self.owing.retain(|_, owed| {
                *owed = (*owed - 1).min(2 * SILENT_AFTER);
                *owed > 0
            });
        }
    }

    /// The partners whose last digest has come since a time.
    pub(super) fn active_since(&self, since: Instant) -> impl Iterator<Item = MemberId> {
        self.recent.iter().filter(move |peer| peer.heard >= since).map(|peer| peer.id)
    }

    pub(super) fn find(&self, address: SocketAddr) -> Option<&Peer> {
        self.recent.iter().find(|peer| peer.address == address)
    }

    pub(super) fn forget(&mut self, id: MemberId) {
        self.recent.retain(|peer| peer.id != id);
    }
}

/// The bytes that repair may still cost in this round, and the packets served.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    repair_bytes: usize,
    /// Bytes that may still be asked for, and how many might at the round's beginning.
    solicit_bytes: usize,
    solicit_budget: usize,
    served: BTreeSet<(SocketAddr, StreamId, u64)>,
    /// How many members asked for a packet in this round.
    requests: BTreeMap<(StreamId, u64), Requests>,
}

/// Members that asked for one packet in one round.
#[derive(Debug, Clone, Copy, Default)]
struct Requests {
    count: u32,
    multicast: bool,
}

/// The answer to a request for a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Sent to the member that asked.
    Unicast,
    /// Sent to the region, once: several members there lack it.
    Multicast,
    /// Not sent: this member or the region was served in this round.
    Repeated,
    /// Not sent: the round's bytes are spent.
    OverBudget,
}

impl Ledger {
    pub(super) fn begin_round(&mut self, repair_bytes: usize, solicit_bytes: usize) {
        (self.repair_bytes, self.solicit_bytes) = (repair_bytes, solicit_bytes);
        self.solicit_budget = solicit_bytes;
        self.served.clear();
        self.requests.clear();
    }

    /// Bytes of packets that may still be asked for.
    pub(super) const fn solicit_bytes(&self) -> usize {
        self.solicit_bytes
    }

    /// Bytes of packets that were asked for in this round, and how many might have been.
    pub(super) const fn solicited(&self) -> (usize, usize) {
        (self.solicit_budget - self.solicit_bytes, self.solicit_budget)
    }

    /// Lowers this round's budget of requests.
    pub(super) fn limit_solicit(&mut self, bytes: usize) {
        self.solicit_bytes = self.solicit_bytes.min(bytes);
        self.solicit_budget = self.solicit_budget.min(bytes);
    }

    pub(super) fn spend_solicit(&mut self, bytes: usize) {
        self.solicit_bytes = self.solicit_bytes.saturating_sub(bytes);
    }

    /// Books a repair of an earlier round that still waits for its path, and may leave in this one.
    pub(super) fn carry_over(&mut self, repair: (SocketAddr, StreamId, u64), bytes: usize) {
        self.served.insert(repair);
        self.repair_bytes = self.repair_bytes.saturating_sub(bytes);
    }

    /// Books a repair of `bytes` for `to`. `reserve`: bytes that must be left for others.
    /// `multicast_from`: number of requests from which the packet is multicast; `None` if there is
    /// no IP multicast, or `to` is not near.
    pub(super) fn book(
        &mut self,
        to: SocketAddr,
        stream: StreamId,
        sequence: u64,
        bytes: usize,
        reserve: usize,
        multicast_from: Option<u32>,
    ) -> Verdict {
        if self.repair_bytes < bytes + reserve {
            return Verdict::OverBudget;
        }
        let requests = self.requests.entry((stream, sequence)).or_default();
        if requests.multicast {
            return Verdict::Repeated;
        }
        if !self.served.insert((to, stream, sequence)) {
            return Verdict::Repeated;
        }
        requests.count += 1;
        self.repair_bytes = self.repair_bytes.saturating_sub(bytes);
        if Some(requests.count) == multicast_from {
            requests.multicast = true;
            return Verdict::Multicast;
        }
        Verdict::Unicast
    }
}
