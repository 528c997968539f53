//! A packet in the buffers: a view of the allocation that it shares with its neighbours.
//!
//! ```text
//!  a run      content 1 | content 2 | … | header 1 | proof 1 | header 2 | proof 2 | …
//!  a burst    header 1 | content 1 | header 2 | content 2 | … | proof 1 | proof 2 | …
//! ```
//!
//! The contents of a received run are adjacent, so a message that spans its packets is delivered
//! without a copy. A sender hashes its burst's leaves in place.

use alloc::vec::Vec;
use core::ops::Range;

use bytes::Bytes;

use super::packet::{LEAF_HEADER_BYTES, PacketHeader, PacketRef};
use super::slabs::{Slabs, Term};
use crate::interest::load::Load;

/// Received packets of at least this size have an allocation of their own.
pub(crate) const UNSHARED_BYTES: usize = 8 << 10;

/// A packet that is held for delivery and repair.
#[derive(Debug, Clone)]
pub(crate) struct Held {
    buffer: Bytes,
    header_at: u32,
    content_at: u32,
    proof_at: u32,
    content_bytes: u16,
    proof_bytes: u8,
    load: Load,
    /// The round in which it came.
    pub(super) round: u32,
    /// The round in which it was last asked for.
    pub(super) asked_round: u32,
}

impl Held {
    /// A packet whose leaf and proof are at these positions of a buffer.
    pub(super) fn new(
        buffer: Bytes,
        leaf: Range<usize>,
        proof: Range<usize>,
        load: Load,
        round: u32,
    ) -> Self {
        // A packet fits a datagram, and a buffer holds one burst at most.
        Self {
            buffer,
            header_at: leaf.start as u32,
            content_at: (leaf.start + LEAF_HEADER_BYTES) as u32,
            proof_at: proof.start as u32,
            content_bytes: (leaf.len() - LEAF_HEADER_BYTES) as u16,
            proof_bytes: proof.len() as u8,
            load,
            round,
            asked_round: round,
        }
    }

    /// A packet of which `bytes` is a copy.
    pub(super) fn single(packet: &PacketRef<'_>, bytes: Bytes, round: u32) -> Self {
        let (leaf, all) = (packet.leaf.len(), bytes.len());
        Self::new(bytes, 0..leaf, leaf..all, packet.header.load, round)
    }

    /// A packet of equal bytes.
    #[cfg(test)]
    pub(crate) fn filled(byte: u8, bytes: usize) -> Self {
        Self::new(alloc::vec![byte; bytes].into(), 0..bytes, bytes..bytes, Load::NONE, 0)
    }

    /// Copies a run of packets into one allocation.
    pub(super) fn run<'a, I: Iterator<Item = &'a PacketRef<'a>> + Clone>(
        packets: I,
        slabs: &mut Slabs,
        round: u32,
    ) -> impl Iterator<Item = Self> + use<'a, I> {
        let (mut content_at, mut header_at) = (0, 0);
        let bytes = packets.clone().map(|packet| packet.bytes.len()).sum();
        let buffer = slabs.store(Term::Short, bytes, |buffer| {
            for packet in packets.clone() {
                buffer.extend_from_slice(packet.leaf.split_at(LEAF_HEADER_BYTES).1);
            }
            header_at = buffer.len();
            for packet in packets.clone() {
                buffer.extend_from_slice(packet.leaf.split_at(LEAF_HEADER_BYTES).0);
                buffer.extend_from_slice(packet.bytes.split_at(packet.leaf.len()).1);
            }
        });
        packets.map(move |PacketRef { header, bytes, leaf, .. }| {
            let proof_at = header_at + LEAF_HEADER_BYTES;
            let end = proof_at + bytes.len() - leaf.len();
            let leaf = header_at..header_at + leaf.len();
            let mut held = Self::new(buffer.clone(), leaf, proof_at..end, header.load, round);
            held.content_at = content_at;
            (content_at, header_at) = (content_at + u32::from(held.content_bytes), end);
            held
        })
    }

    /// Its size on the wire.
    pub(crate) fn len(&self) -> usize {
        LEAF_HEADER_BYTES + self.content_bytes() + usize::from(self.proof_bytes)
    }

    pub(super) fn content_bytes(&self) -> usize {
        self.content_bytes.into()
    }

    /// Header, content and proof.
    pub(crate) fn parts(&self) -> [&[u8]; 3] {
        let part = |at: u32, bytes| self.buffer.split_at(at as usize).1.split_at(bytes).0;
        [
            part(self.header_at, LEAF_HEADER_BYTES),
            part(self.content_at, self.content_bytes()),
            part(self.proof_at, self.proof_bytes.into()),
        ]
    }

    /// A copy of the whole packet.
    pub(crate) fn to_vec(&self) -> Vec<u8> {
        self.parts().concat()
    }

    /// A copy of the part that its sender signed.
    pub(super) fn leaf(&self) -> Vec<u8> {
        let [header, content, _] = self.parts();
        [header, content].concat()
    }

    /// Whether this is the part that its sender signed.
    pub(super) fn has_leaf(&self, leaf: &[u8]) -> bool {
        let [header, content, _] = self.parts();
        leaf.strip_prefix(header) == Some(content)
    }

    /// The part that carries messages.
    pub(super) fn content(&self) -> Bytes {
        self.content_through(self)
    }

    /// The contents of [adjacent](Self::is_adjacent_to) packets, from this one to `last`.
    pub(super) fn content_through(&self, last: &Self) -> Bytes {
        self.buffer.slice(self.content_at as usize..last.content_at as usize + last.content_bytes())
    }

    /// Whether the content of `next` continues its own in memory.
    pub(super) fn is_adjacent_to(&self, next: &Self) -> bool {
        self.content_at + u32::from(self.content_bytes) == next.content_at
            && self.buffer.as_ptr() == next.buffer.as_ptr()
    }

    /// The stream's load, as the packet says.
    pub(crate) const fn load(&self) -> Load {
        self.load
    }

    /// The offset in the content at which the first message starts.
    pub(super) fn first(&self) -> u16 {
        let [header, ..] = self.parts();
        PacketHeader::first_of(header)
    }

    pub(crate) fn starts_message(&self) -> bool {
        self.first() != super::packet::NO_FIRST
    }

    /// Copies it, since it outlives its neighbours: into `slabs`, or an allocation of its own.
    pub(super) fn detach(&mut self, slabs: Option<&mut Slabs>) {
        let (leaf, all) = (LEAF_HEADER_BYTES + self.content_bytes(), self.len());
        if all < UNSHARED_BYTES || all < self.buffer.len() {
            let copy = match slabs.filter(|_| all < UNSHARED_BYTES) {
                Some(slabs) => slabs.store(Term::Long, all, |buffer| {
                    self.parts().into_iter().for_each(|part| buffer.extend_from_slice(part));
                }),
                None => self.to_vec().into(),
            };
            let alone = Self::new(copy, 0..leaf, leaf..all, self.load, self.round);
            *self = Self { asked_round: self.asked_round, ..alone };
        }
    }
}
