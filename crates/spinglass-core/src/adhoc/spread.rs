//! Decides whether and when a node repeats a new packet.
//!
//! A relay counts for each neighbour how many of the senders so far are in that neighbour's range.
//! The more neighbours need the packet, the sooner it repeats it; so the best relays send first,
//! and the others find nothing left to do.

use alloc::vec::Vec;

use super::config::Spread;
use super::frame::{Packet, StreamTag, Tag};
use super::jitter;
use super::neighbours::Neighbours;
use super::node::Node;
use crate::{Instant, MemberId};

pub(super) const HOPS_MAX: u8 = 32;
/// Maximum number of packets waiting to be rebroadcast. `OF_ORIGIN_MAX` is the limit per publisher.
const WAITING_MAX: usize = 256;
const OF_ORIGIN_MAX: usize = 64;
/// The rebroadcast threshold: a packet is relayed if the neighbours' need scores add up to this. A
/// neighbour scores this much if it was out of range of every sender, and 1 if in range of just
/// one, whose frame may be lost.
const FULL_NEED: u32 = 5;

/// A received packet that is scheduled for rebroadcast.
#[derive(Debug)]
pub(super) struct Repeat {
    pub(super) due: Instant,
    pub(super) stream: StreamTag,
    pub(super) sequence: u32,
    pub(super) hops: u8,
    origin: MemberId,
    came: Instant,
    /// A score per neighbour for how much it still needs the packet, from 0 to `FULL_NEED`.
    needs: Vec<(Tag, u32)>,
}

impl Repeat {
    /// Lowers the need scores of the neighbours in range of `sender`, which has broadcast the
    /// packet. Returns the sum of the remaining scores.
    fn on_sent_by(&mut self, sender: Tag, neighbours: &Neighbours) -> u32 {
        let in_range =
            neighbours.all.get(&sender).map(|it| it.in_range.as_slice()).unwrap_or_default();
        for (tag, need) in &mut self.needs {
            if *tag == sender || in_range.binary_search(tag).is_ok() {
                *need = u32::from(*need == FULL_NEED && *tag != sender);
            }
        }
        self.needs.iter().map(|(_, need)| need).sum()
    }
}

impl Node {
    /// Schedules the rebroadcast of a packet received for the first time.
    pub(super) fn spread(&mut self, now: Instant, from: Tag, hops: u8, packet: &Packet<'_>) {
        let Packet { stream, sequence, .. } = *packet;
        let origin = self.history.streams.get(&stream).map(|it| it.source.origin);
        let Some((origin, hops)) = origin.zip(hops.min(HOPS_MAX).checked_sub(1)) else { return };
        let needs = match self.config.spread {
            Spread::Tree if !self.tree.leads_beyond(from) => return,
            Spread::Tree | Spread::Flood => Vec::new(),
            Spread::Relays => self.neighbours.all.keys().map(|tag| (*tag, FULL_NEED)).collect(),
        };
        let of_origin = self.repeats.iter().filter(|it| it.origin == origin).count();
        if self.repeats.len() >= WAITING_MAX || of_origin >= OF_ORIGIN_MAX {
            self.stats.dropped += 1;
            return;
        }
        let due = now + jitter(&mut self.rng, self.config.tick() * 5);
        self.repeats.push(Repeat { due, stream, sequence, hops, origin, came: now, needs });
        self.on_repeated(from, packet);
    }

    /// Delays or cancels the pending rebroadcast of a packet, now that the neighbour `from` has
    /// sent it.
    pub(super) fn on_repeated(&mut self, from: Tag, packet: &Packet<'_>) {
        if self.config.spread != Spread::Relays {
            return;
        }
        let tick = self.config.tick();
        self.repeats.retain_mut(|repeat| {
            if (repeat.stream, repeat.sequence) != (packet.stream, packet.sequence) {
                return true;
            }
            let need = repeat.on_sent_by(from, &self.neighbours);
            let wait = tick * 16 * FULL_NEED / need.max(FULL_NEED);
            repeat.due = repeat.came + wait + jitter(&mut self.rng, tick + wait / 2);
            need >= FULL_NEED
        });
    }
}
