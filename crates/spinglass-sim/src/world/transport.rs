//! Transport of datagrams between members, with the network's faults.

use std::sync::Arc;

use spinglass_core::Destinations;

use super::{Entry, Source, World};
use crate::host::PORT;
use crate::network::{Network, damage};
use crate::queue::nanos;

/// The member and the port from which a datagram is sent.
#[derive(Debug, Clone, Copy)]
pub(super) struct Socket {
    pub(super) member: usize,
    pub(super) port: u16,
}

impl World {
    pub(super) fn send(&mut self, from: usize, to: &Destinations, bytes: Arc<[u8]>) {
        if self.network.replay_ppm > 0 {
            self.captured.keep(&bytes, &mut self.rng);
        }
        match to {
            Destinations::Members(members) => {
                for member in members {
                    self.carry_from_member(from, *member, &bytes);
                }
            }
            Destinations::Own(to) => self.carry_from_socket(from, *to, &bytes),
            Destinations::Fresh(to) => self.carry_from_fresh(from, *to, &bytes),
            Destinations::Multicast => {
                let Some(after) = self.leaves_after(from, bytes.len()) else { return };
                if self.network.topology.is_some() {
                    return self.multicast(from, after, &bytes);
                }
                for member in 0..self.members.len() {
                    self.carry(Socket { member: from, port: PORT }, member, PORT, after, &bytes);
                }
            }
        }
    }

    /// Nanoseconds until a datagram has left its sender's link; `None`: it is lost there.
    pub(super) fn leaves_after(&mut self, from: usize, bytes: usize) -> Option<u64> {
        let Some(link) = self.network.link_from(from) else { return Some(0) };
        let after = link.pass(bytes, self.now);
        self.overflowed += u64::from(after.is_none());
        after
    }

    /// Applies network loss and delay to a datagram that leaves its sender in `after` nanoseconds,
    /// and schedules its arrival.
    pub(super) fn carry(
        &mut self,
        from: Socket,
        to: usize,
        port: u16,
        after: u64,
        bytes: &Arc<[u8]>,
    ) {
        // Only the node itself knows its address: a member never receives its own multicast.
        if to == from.member || !self.network.carries(from.member, to, self.now, &mut self.rng) {
            return;
        }
        if let Some(topology) = self.network.topology.clone() {
            if let Some(delay) = topology.send(from.member, to, &mut self.rng) {
                self.arrive(from, to, port, after + nanos(delay), Arc::clone(bytes));
            }
            return;
        }
        let delay = self.network.delay(&mut self.rng);
        self.arrive(from, to, port, after + delay, Arc::clone(bytes));
        self.trouble(from, to, port, bytes);
    }

    /// Sends a datagram over each link of the topology once.
    fn multicast(&mut self, from: usize, after: u64, bytes: &Arc<[u8]>) {
        let Some(topology) = self.network.topology.clone() else { return };
        let mut reached = Vec::new();
        topology.multicast(from, &mut self.rng, |member, delay| reached.push((member, delay)));
        for (member, delay) in reached {
            if !self.network.carries(from, member, self.now, &mut self.rng) {
                continue;
            }
            self.arrive(
                Socket { member: from, port: PORT },
                member,
                PORT,
                after + nanos(delay),
                Arc::clone(bytes),
            );
        }
    }

    /// Duplicates, damages and replays datagrams, as the network's settings say.
    fn trouble(&mut self, from: Socket, to: usize, port: u16, bytes: &Arc<[u8]>) {
        let delay = |world: &mut Self| world.network.delay(&mut world.rng);
        let Network { duplicate_ppm, corrupt_ppm, replay_ppm, .. } = self.network;
        if duplicate_ppm > 0 && self.rng.chance_ppm(duplicate_ppm) {
            let delay = delay(self);
            self.arrive(from, to, port, delay, Arc::clone(bytes));
        }
        if corrupt_ppm > 0 && self.rng.chance_ppm(corrupt_ppm) {
            let other = self.captured.draw(&mut self.rng);
            let damaged = damage(bytes, other.as_deref(), &mut self.rng);
            let delay = delay(self);
            self.arrive(from, to, port, delay, damaged.into());
        }
        if replay_ppm > 0
            && self.rng.chance_ppm(replay_ppm)
            && let Some(old) = self.captured.draw(&mut self.rng)
        {
            let anybody = self.rng.index(self.members.len());
            let delay = delay(self);
            self.arrive(from, anybody, PORT, delay, old);
        }
    }

    fn arrive(&mut self, from: Socket, to: usize, port: u16, delay: u64, bytes: Arc<[u8]>) {
        let at = self.now + delay;
        let narrow = |index| u32::try_from(index).unwrap_or(u32::MAX);
        let is_thin = self.network.link_to(to).is_some();
        let (to, from) = (narrow(to), Source { member: narrow(from.member), port: from.port });
        let entry = if is_thin {
            Entry::Comes { to, from, port, bytes }
        } else {
            Entry::Arrives { to, from, port, held: false, bytes }
        };
        self.queue.push(at, entry);
    }

    /// Queues a datagram on its receiver's bandwidth-limited link, or drops it if that queue is
    /// full.
    pub(super) fn enter(&mut self, from: Source, to: u32, port: u16, bytes: Arc<[u8]>) {
        let link = self.network.link_to(to as usize);
        match link.map_or(Some(0), |link| link.pass(bytes.len(), self.now)) {
            Some(after) => {
                let arrives = Entry::Arrives { to, from, port, held: false, bytes };
                self.queue.push(self.now + after, arrives);
            }
            None => self.overflowed += 1,
        }
    }
}
