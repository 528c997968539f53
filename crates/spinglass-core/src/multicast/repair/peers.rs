//! Gossip partners' rounds, and whether they answer.

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use crate::id::MemberId;
use crate::rng::Prng;
use crate::time::Instant;

/// Maximum number of recently seen gossip partners remembered: enough to choose among, whatever the
/// group's size.
const PEERS_MAX: usize = 64;
/// Rounds for which a gossip partner's round number may be extrapolated from the last one received.
/// A clock drift of 1 % then causes an error of under half a round.
const CLOCK_TTL_ROUNDS: u32 = 50;

/// The number of unanswered repair requests after which a gossip partner is asked only as a last
/// resort. It allows for requests that are in flight or lost.
pub(in crate::multicast) const SILENT_AFTER: u32 = 3;
/// Rounds after which a partner's count of unanswered requests is reduced, since it may only have
/// been slow or cut off.
const FORGIVE_ROUNDS: u32 = 50;
/// Maximum number of partners whose unanswered requests are counted. When full, those with the
/// fewest are forgotten.
const OWING_MAX: usize = 256;
/// Maximum number of random draws to find a gossip partner that answers requests.
const DRAWS: usize = 4;

/// The recently seen gossip partners, and how many repair requests each has left unanswered.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Peers {
    recent: VecDeque<Peer>,
    /// Requests to each partner since it last sent a packet: some only claim to have packets.
    owing: BTreeMap<SocketAddr, u32>,
}

#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Peer {
    pub(in crate::multicast) id: MemberId,
    pub(in crate::multicast) address: SocketAddr,
    /// The gossip partner's round number when it was last seen. Each member counts rounds
    /// independently.
    pub(in crate::multicast) round: u32,
    pub(in crate::multicast) last_seen: Instant,
}

/// Estimates the current round number of a member that was in `round` the time `ago` earlier.
pub(in crate::multicast) fn rounds_later(round: u32, ago: Duration, interval: Duration) -> u32 {
    let passed = ago.as_nanos() / interval.as_nanos().max(1);
    round.saturating_add(u32::try_from(passed).unwrap_or(u32::MAX))
}

impl Peers {
    pub(in crate::multicast) fn on_digest(
        &mut self,
        id: MemberId,
        address: SocketAddr,
        round: u32,
        now: Instant,
    ) {
        if let Some(at) = self.recent.iter().position(|peer| peer.id == id) {
            self.recent.remove(at);
        } else if self.recent.len() >= PEERS_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(Peer { id, address, round, last_seen: now });
    }

    /// Picks a random gossip partner that may hold the missing packets, and was seen recently
    /// enough to estimate its round number.
    pub(in crate::multicast) fn choose(
        &self,
        now: Instant,
        interval: Duration,
        mut may_have: impl FnMut(SocketAddr) -> bool,
        rng: &mut Prng,
    ) -> Option<Peer> {
        let old = now - interval * CLOCK_TTL_ROUNDS;
        let fresh = self.recent.iter().filter(|peer| peer.last_seen >= old);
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
    pub(in crate::multicast) fn asked(&mut self, address: SocketAddr) {
        if self.owing.len() >= OWING_MAX && !self.owing.contains_key(&address) {
            let least = self.owing.values().min().copied().unwrap_or(0);
            self.owing.retain(|_, owed| *owed > least);
        }
        let owed = self.owing.entry(address).or_default();
        *owed = owed.saturating_add(1);
    }

    /// Notes that a partner has sent a packet, perhaps one that it was asked for.
    pub(in crate::multicast) fn answered(&mut self, address: SocketAddr) {
        self.owing.remove(&address);
    }

    /// The number of repair requests that the partner at `address` has left unanswered.
    pub(in crate::multicast) fn owes(&self, address: SocketAddr) -> u32 {
        self.owing.get(&address).copied().unwrap_or(0)
    }

    /// Whether a partner has been asked so often in vain that others are asked first.
    pub(in crate::multicast) fn is_silent(&self, address: SocketAddr) -> bool {
        self.owes(address) >= SILENT_AFTER
    }

    pub(in crate::multicast) fn on_round(&mut self, round: u32) {
        if round.is_multiple_of(FORGIVE_ROUNDS) {
            self.owing.retain(|_, owed| {
                *owed = (*owed - 1).min(2 * SILENT_AFTER);
                *owed > 0
            });
        }
    }

    pub(in crate::multicast) fn find(&self, address: SocketAddr) -> Option<&Peer> {
        self.recent.iter().find(|peer| peer.address == address)
    }

    pub(in crate::multicast) fn forget(&mut self, id: MemberId) {
        self.recent.retain(|peer| peer.id != id);
    }
}
