//! A node's part in discovery: seeds from the host, announcements, and addresses to remember.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::Node;
use crate::crypto::Hash;
use crate::id::MemberId;
use crate::members::discovery::Discovery;
use crate::rng::Prng;
use crate::table::RowKey;
use crate::time::{Instant, Now};
use crate::timer::Timer;
use crate::wire::outbox::Content;

impl Node {
    /// Adds addresses to join by, for instance those that a name was resolved to.
    ///
    /// The node's first seeds stay; of the others, the latest [`SEEDS_MAX`](crate::SEEDS_MAX) are
    /// kept.
    pub(crate) fn add_seeds(&mut self, now: Now, seeds: &[SocketAddr]) {
        self.input(now, |node| {
            let own = node.identity.address;
            let others = seeds.iter().filter(|seed| **seed != own);
            for seed in others {
                node.table.add_seed(*seed);
            }
        });
    }

    /// Turns on or off fast rejoin, which returns a removed member to the group soon after a
    /// partition heals. It is for members that a quorum may depend on.
    ///
    /// By default, a member that was removed stays out for about as long as it was unreachable, so
    /// that a flapping machine does not disturb the group, and lost members are contacted rarely.
    /// With fast rejoin it returns within seconds of a heal, and contacts up to five missing
    /// members and seeds in each round.
    pub(crate) fn set_fast_rejoin(&mut self, now: Now, is_on: bool) {
        self.input(now, |node| node.table.set_fast_rejoin(is_on));
    }

    /// The addresses that this node joins by: its first seeds, and those added later.
    #[must_use]
    pub fn seeds(&self) -> Vec<SocketAddr> {
        self.table.seeds()
    }

    /// Addresses by which this node could rejoin the group after losing all contacts: agents of its
    /// region, and representatives of the sibling zones along its path.
    ///
    /// Sorted, and at most [`ACQUAINTANCES_MAX`](crate::table::ACQUAINTANCES_MAX).
    #[must_use]
    pub fn acquaintances(&self) -> Vec<SocketAddr> {
        let mut known = self.table.acquaintances();
        known.sort_unstable();
        known.dedup();
        known
    }

    /// Decides at random whether to announce this agent on the local network, and sets the timer
    /// for the next chance.
    pub(super) fn on_announce_due(&mut self, now: Instant) {
        let Some(turn) = self.discovery.turn() else { return };
        self.timers.set(Timer::Announce, now + turn);
        if !self.has_left && self.discovery.on_turn(self.table.agents_in_all() as u64) {
            self.outbox.post(None).later(None, Content::Announce);
        }
    }

    /// Processes another agent's discovery announcement without replying; an unknown agent may be
    /// contacted later.
    pub(super) fn on_announcement(&mut self, from: MemberId, address: SocketAddr) {
        self.stats.announcements_received += 1;
        let key = RowKey::of_hash(Hash(from.0));
        let record = self.members.find(from);
        let is_known = record.is_some_and(|record| self.table.knows(key, &record.region));
        if self.discovery.on_announcement(self.table.agents_in_all() as u64, is_known) {
            self.table.meet(address);
        }
    }
}

/// A random time within the first discovery interval, so that agents that start together do not
/// announce themselves together.
fn first_of(turn: Duration, now: Instant, rng: &mut Prng) -> Instant {
    let nanos = u64::try_from(turn.as_nanos()).unwrap_or(u64::MAX);
    now + Duration::from_nanos(rng.below(nanos.max(1)))
}

/// The time of this agent's first chance to announce itself on the local network, if discovery is
/// on.
pub(super) fn first_turn(discovery: &Discovery, now: Instant, rng: &Prng) -> Option<Instant> {
    Some(first_of(discovery.turn()?, now, &mut rng.fork("announcing phase")))
}
