//! Addresses that are in no row, at which an agent looks for the rest of its fleet.
//!
//! Invariant: each list is bounded, keeps the latest addresses, and has none twice.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::seeds::Seeds;
use crate::rng::Prng;

/// Maximum number of addresses remembered for the representatives of zones whose rows were dropped
/// from the membership table.
const REMEMBERED_MAX: usize = 64;
/// Maximum number of addresses remembered for agents that were dropped from the region, and may be
/// dead or only unreachable. The most recent are kept.
const ABSENT_MAX: usize = 16;
/// Maximum number of discovered peers queued for a first contact, one per round. When full, the
/// oldest is dropped, since it will announce itself again.
const STRANGERS_MAX: usize = 8;

#[derive(Debug)]
pub(super) struct AddressBook {
    seeds: Seeds,
    /// Discovered agents that are not in the table yet, each queued for one gossip exchange.
    strangers: VecDeque<SocketAddr>,
    remembered: Vec<SocketAddr>,
    /// Agents that the region lost, with the round of the loss, oldest first.
    absent: Vec<(SocketAddr, u32)>,
}

impl AddressBook {
    pub(super) fn new(seeds: Vec<SocketAddr>) -> Self {
        Self {
            seeds: Seeds::new(seeds),
            strangers: VecDeque::new(),
            remembered: Vec::new(),
            absent: Vec::new(),
        }
    }

    pub(super) const fn seeds(&self) -> &Seeds {
        &self.seeds
    }

    pub(super) fn add_seed(&mut self, seed: SocketAddr) {
        self.seeds.add(seed);
    }

    pub(super) fn add_stranger(&mut self, stranger: SocketAddr) {
        if self.strangers.contains(&stranger) {
            return;
        }
        if self.strangers.len() >= STRANGERS_MAX {
            self.strangers.pop_front();
        }
        self.strangers.push_back(stranger);
    }

    pub(super) fn take_stranger(&mut self) -> Option<SocketAddr> {
        self.strangers.pop_front()
    }

    pub(super) fn on_zone_lost(&mut self, contacts: &[SocketAddr]) {
        self.remembered.retain(|address| !contacts.contains(address));
        self.remembered.extend(contacts);
        self.remembered.drain(..self.remembered.len().saturating_sub(REMEMBERED_MAX));
    }

    /// The representatives of the zones that fell silent, oldest first.
    pub(super) fn lost_zones(&self) -> impl DoubleEndedIterator<Item = SocketAddr> {
        self.remembered.iter().copied()
    }

    pub(super) fn on_agent_lost(&mut self, contacts: &[SocketAddr], round: u32) {
        self.forget_lost_agents(|address| contacts.contains(address));
        self.absent.extend(contacts.iter().map(|address| (*address, round)));
        self.absent.drain(..self.absent.len().saturating_sub(ABSENT_MAX));
    }

    /// The agents that the region lost, oldest first.
    pub(super) fn lost_agents(&self) -> impl DoubleEndedIterator<Item = SocketAddr> {
        self.absent.iter().map(|(address, _)| *address)
    }

    pub(super) fn forget_lost_agents(&mut self, is_back: impl Fn(&SocketAddr) -> bool) {
        self.absent.retain(|(address, _)| !is_back(address));
    }

    /// A random one of the agents that were lost by the round `until`.
    pub(super) fn draw_lost_agent(&self, until: u32, rng: &mut Prng) -> Option<SocketAddr> {
        let count = self.absent.partition_point(|(_, lost)| *lost <= until);
        self.lost_agents().take(count).nth(rng.index(count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(port: u16) -> SocketAddr {
        ([127, 0, 0, 1], port).into()
    }

    #[test]
    fn the_latest_lost_agents_are_kept_and_drawn_only_after_a_while() {
        let (mut book, mut rng) = (AddressBook::new(Vec::new()), Prng::new(1));
        for port in 1..=100 {
            book.on_agent_lost(&[address(port)], port.into());
        }
        book.on_agent_lost(&[address(100)], 101);
        let first = 101 - ABSENT_MAX as u16;
        assert!(book.lost_agents().eq((first..=100).map(address)));
        assert_eq!(book.draw_lost_agent(u32::from(first) - 1, &mut rng), None);
        assert_eq!(book.draw_lost_agent(first.into(), &mut rng), Some(address(first)));
    }
}
