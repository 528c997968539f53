//! Packets in the buffers. They are stored in runs, and a single packet is a view of its run.

use alloc::vec::Vec;
use core::borrow::Borrow;
use core::ops::Range;

use bytes::Bytes;

use super::pool::Pool;
use crate::interest::load::Load;
use crate::packet::proof::RunProof;
use crate::wire::Put as _;
use crate::wire::multicast::packet::{LEAF_HEADER_BYTES, NO_FIRST, PacketHeader, PacketRef};
use crate::wire::multicast::run::{RUN_PACKETS_MAX, RunRef, Shape, Span, array, put_leaves, slice};

/// Received packets of at least this size have an allocation of their own.
pub(crate) const UNSHARED_BYTES: usize = 8 << 10;

/// How a buffer stores its packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Layout {
    /// Consecutive packets share one signature and proof, in the compact format of
    /// [`run`](crate::wire::multicast::run).
    Compact,
    /// Packets are stored back to back in wire format, each with its own Merkle proof. They need
    /// not be consecutive.
    Whole,
}

/// A packet that is held for delivery and repair.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Held<Buffer = Bytes> {
    buffer: Buffer,
    shape: Shape,
    layout: Layout,
    /// The packet's position among the buffer's packets.
    position: u8,
    /// The round in which the packet arrived.
    pub(crate) round: u32,
}

/// A borrowed view of a buffered packet, which avoids reference counting.
pub(crate) type HeldRef<'a> = Held<&'a Bytes>;

impl Held {
    /// Creates a test packet of `bytes` bytes that all have the value `byte`.
    #[cfg(test)]
    pub(crate) fn filled(byte: u8, bytes: usize) -> Self {
        let proof = crate::wire::multicast::packet::proof_bytes(1);
        let content = (bytes - LEAF_HEADER_BYTES - proof) as u16;
        let span = Span { index: 0, packets: 1, count: 1 };
        let shape = Shape { span, stride: content, last: content };
        HeldRun::new(0, alloc::vec![byte; bytes].into(), shape, Layout::Whole, 0).head
    }

    pub(crate) const fn borrowed(&self) -> HeldRef<'_> {
        let Self { ref buffer, shape, layout, position, round } = *self;
        Held { buffer, shape, layout, position, round }
    }
}

impl<'a> HeldRef<'a> {
    /// Returns an owning, reference-counted handle, which stays valid after the stream releases the
    /// packet.
    pub(crate) fn shared(self) -> Held {
        let Self { buffer, shape, layout, position, round } = self;
        Held { buffer: buffer.clone(), shape, layout, position, round }
    }

    /// The batch (run) that contains the packet and the packet's index in it, if the batch is
    /// stored in compact form.
    pub(crate) fn compact_run(self) -> Option<(RunRef<'a>, usize)> {
        let run = RunRef { shape: self.shape, bytes: self.buffer };
        (self.layout == Layout::Compact).then_some((run, self.position.into()))
    }

    /// Whether this packet comes `packets` positions after `other` in the same buffer.
    pub(crate) fn follows(self, other: Self, packets: usize) -> bool {
        self.buffer.as_ptr() == other.buffer.as_ptr()
            && usize::from(self.position) == usize::from(other.position) + packets
    }
}

impl<Buffer: Borrow<Bytes>> Held<Buffer> {
    /// The packet's size on the wire, with its own proof.
    pub(crate) fn len(&self) -> usize {
        self.shape.packet_bytes(self.position.into())
    }

    pub(crate) fn content_bytes(&self) -> usize {
        self.shape.content_bytes(self.position.into())
    }

    fn run(&self) -> RunRef<'_> {
        RunRef { shape: self.shape, bytes: self.buffer.borrow() }
    }

    /// Returns the packet's wire bytes from a buffer that stores complete packets
    /// ([`Layout::Whole`]).
    fn whole(&self) -> &[u8] {
        let at = usize::from(self.position) * self.shape.packet_bytes(0);
        slice(self.buffer.borrow(), at..at + self.len())
    }

    fn encoded_header(&self) -> [u8; LEAF_HEADER_BYTES] {
        match self.layout {
            Layout::Compact => self.run().header(self.position.into()),
            Layout::Whole => *array(self.whole(), 0),
        }
    }

    pub(crate) fn header(&self) -> PacketHeader {
        PacketHeader::of_leaf(&self.encoded_header(), self.content_bytes())
            .expect("a packet is parsed before it is held")
    }

    fn content_slice(&self) -> &[u8] {
        let position = usize::from(self.position);
        match self.layout {
            Layout::Compact => self.run().contents(position..position + 1),
            Layout::Whole => {
                slice(self.whole(), LEAF_HEADER_BYTES..LEAF_HEADER_BYTES + self.content_bytes())
            }
        }
    }

    /// Appends the packet to `buffer` in wire format, with its own Merkle proof and signature.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        match self.layout {
            Layout::Compact => self.run().put_packet(self.position.into(), buffer),
            Layout::Whole => buffer.put(self.whole()),
        }
    }

    /// A copy of the whole packet.
    pub(crate) fn to_vec(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.len());
        self.encode(&mut bytes);
        bytes
    }

    /// Copies the packet's header and content: the Merkle leaf that the sender's signature covers.
    pub(crate) fn leaf(&self) -> Vec<u8> {
        [&self.encoded_header(), self.content_slice()].concat()
    }

    /// Whether `leaf` is the part of the packet that its sender signed.
    pub(crate) fn has_leaf(&self, leaf: &[u8]) -> bool {
        leaf.strip_prefix(&self.encoded_header()) == Some(self.content_slice())
    }

    /// The packet's message bytes, without header or proof.
    pub(crate) fn content(&self) -> Bytes {
        self.buffer.borrow().slice_ref(self.content_slice())
    }

    /// The stream's data rate, as stated in the packet's header.
    pub(crate) fn load(&self) -> Load {
        let load = match self.layout {
            Layout::Compact => self.run().fields(self.position.into()).last(),
            Layout::Whole => self.whole().get(LEAF_HEADER_BYTES - 1),
        };
        load.copied().map_or(Load::NONE, Load)
    }

    /// The offset in the content at which the first message starts.
    pub(crate) fn first(&self) -> u16 {
        PacketHeader::first_of(&self.encoded_header())
    }

    pub(crate) fn starts_message(&self) -> bool {
        self.first() != NO_FIRST
    }
}

/// A batch (run) of one stream's buffered packets that share an allocation. They are consecutive
/// until [thinning](Self::thin) drops those not kept for late repairs.
#[derive(Debug, Clone)]
pub(crate) struct HeldRun {
    /// The first packet of this batch of buffered packets; `first` is its sequence number.
    head: Held,
    first: u64,
    /// A bit mask of the packets still held, by offset from `first`. The lowest bit is always set.
    held: u64,
    /// A bit mask of the packets requested for repair; `requested_round` is the round of the last
    /// request.
    requested: u64,
    requested_round: u32,
}

/// Returns a bit mask with the given number of low bits set.
const fn low_bits(count: u64) -> u64 {
    if count >= RUN_PACKETS_MAX as u64 { u64::MAX } else { (1 << count) - 1 }
}

impl HeldRun {
    const fn new(first: u64, buffer: Bytes, shape: Shape, layout: Layout, round: u32) -> Self {
        let head = Held { buffer, shape, layout, position: 0, round };
        let held = low_bits(shape.packets() as u64);
        Self { head, first, held, requested: 0, requested_round: round }
    }

    /// Creates a batch of buffered packets that contains only `packet`, of which `bytes` is an
    /// owned copy.
    pub(crate) fn single(packet: &PacketRef<'_>, bytes: Bytes, round: u32) -> Self {
        let span = Span { index: packet.index, packets: 1, count: packet.count };
        let shape = Shape::of(span, &[packet.leaf]);
        Self::new(packet.header.sequence.0, bytes, shape, Layout::Whole, round)
    }

    /// Wraps a buffer of packets in compact form, starting at the sequence number `first`.
    pub(crate) const fn compact(first: u64, buffer: Bytes, shape: Shape, round: u32) -> Self {
        Self::new(first, buffer, shape, Layout::Compact, round)
    }

    /// Copies the packets (`leaves`) that `proof` covers into as few compact buffers as possible.
    /// All but the last have the same size.
    pub(crate) fn pack(
        first: u64,
        leaves: &[&[u8]],
        proof: &RunProof,
        pool: &mut Pool,
        round: u32,
    ) -> Vec<Self> {
        let most = Shape::of(proof.span, leaves).packets_max();
        let pack = |(leaves, at): (&[&[u8]], usize)| {
            let shape = Shape::of(proof.span.part(at..at + leaves.len()), leaves);
            let buffer = pool.fill(shape.stored_bytes(), |buffer| {
                put_leaves(leaves, &proof.signature.0, buffer);
                for hash in proof.hashes_of(shape.span) {
                    buffer.put(&hash.0);
                }
            });
            Self::compact(first + at as u64, buffer, shape, round)
        };
        leaves.chunks(most).zip((0..).step_by(most)).map(pack).collect()
    }

    /// The range of sequence numbers from the first held packet of the run to the last.
    pub(crate) const fn range(&self) -> Range<u64> {
        self.first..self.first + (u64::BITS - self.held.leading_zeros()) as u64
    }

    pub(crate) const fn head(&self) -> HeldRef<'_> {
        self.head.borrowed()
    }

    pub(crate) fn last(&self) -> HeldRef<'_> {
        self.at(self.range().end - 1 - self.first)
    }

    pub(crate) const fn packets(&self) -> usize {
        self.held.count_ones() as usize
    }

    /// The total wire size in bytes of the run's packets, each counted with its own Merkle proof.
    pub(crate) fn bytes(&self) -> usize {
        self.bytes_below(u64::MAX)
    }

    /// Returns the total wire size of this batch's packets below the given sequence number.
    pub(crate) fn bytes_below(&self, sequence: u64) -> usize {
        let packets = (self.held & low_bits(sequence.saturating_sub(self.first))).count_ones();
        let bytes = packets as usize * self.head.len();
        if sequence < self.range().end {
            bytes
        } else {
            bytes - self.head.len() + self.last().len()
        }
    }

    fn at(&self, offset: u64) -> HeldRef<'_> {
        let before = match self.head.layout {
            Layout::Compact => offset as u8,
            Layout::Whole => (self.held & low_bits(offset)).count_ones() as u8,
        };
        Held { position: self.head.position + before, ..self.head() }
    }

    pub(crate) fn get(&self, sequence: u64) -> Option<HeldRef<'_>> {
        let offset = sequence.checked_sub(self.first).filter(|it| *it < RUN_PACKETS_MAX as u64)?;
        (self.held >> offset & 1 == 1).then(|| self.at(offset))
    }

    /// Iterates over this batch's buffered packets with their sequence numbers.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (u64, HeldRef<'_>)> {
        self.range().filter_map(|sequence| Some((sequence, self.get(sequence)?)))
    }

    /// Returns one slice with the content of the buffered packet `sequence`, and of up to `more`
    /// following packets that are contiguous in memory.
    pub(crate) fn contents_from(&self, sequence: u64, more: usize) -> Bytes {
        let offset = sequence - self.first;
        let Some((run, at)) = self.at(offset).compact_run() else {
            return self.at(offset).content();
        };
        let more = more.min((self.held >> offset).trailing_ones() as usize - 1);
        self.head.buffer.slice(run.shape.contents(at..at + more + 1))
    }

    /// Marks a held packet as requested for repair in `round`, so that it is kept longer.
    pub(crate) const fn on_request(&mut self, sequence: u64, round: u32) {
        self.requested |= 1 << (sequence - self.first);
        self.requested_round = round;
    }

    /// Returns a run of the packets whose bits are set in `mask`. In [`Layout::Whole`], the mask
    /// must not skip a held packet between them.
    fn select(&self, mask: u64) -> Option<Self> {
        let held = Some(self.held & mask).filter(|held| *held != 0)?;
        let offset = u64::from(held.trailing_zeros());
        Some(Self {
            head: self.at(offset).shared(),
            first: self.first + offset,
            held: held >> offset,
            requested: (self.requested & held) >> offset,
            requested_round: self.requested_round,
        })
    }

    /// Splits off and returns the packets from `sequence` on, which must be above the run's first
    /// sequence number.
    pub(crate) fn split_off(&mut self, sequence: u64) -> Option<Self> {
        let below = low_bits(sequence - self.first);
        let rest = self.select(!below);
        self.held &= below;
        rest
    }

    /// Merges `next` into this run if its packets follow directly in the same buffer. Returns
    /// whether they did.
    pub(crate) fn join(&mut self, next: &Self) -> bool {
        let continues = self.range().end == next.first && next.head().follows(self.last(), 1);
        if continues {
            self.held |= next.held << (next.first - self.first);
        }
        continues
    }

    /// Drops all packets of the run except those that `is_kept` selects or that were requested
    /// since `requested_since`. The rest are copied unless they fill most of their buffer.
    pub(crate) fn thin(
        self,
        requested_since: u32,
        mut is_kept: impl FnMut(u64, Load) -> bool,
        pool: &mut Pool,
    ) -> Option<Self> {
        let requested = if self.requested_round >= requested_since { self.requested } else { 0 };
        let kept = self.iter().filter(|(sequence, held)| is_kept(*sequence, held.load()));
        let mask = kept.fold(requested, |mask, (sequence, _)| mask | 1 << (sequence - self.first));
        let kept = self.select(mask).map(|kept| {
            let may_stay = self.head.layout == Layout::Compact
                || self.head.len() >= UNSHARED_BYTES && kept.held == self.held;
            if may_stay && kept.bytes() >= self.head.buffer.len() / 4 * 3 {
                return kept;
            }
            let packets = || {
                self.iter()
                    .filter(|(sequence, _)| mask >> (sequence - self.first) & 1 == 1)
                    .map(|(_, held)| held)
            };
            let last = packets().next_back().map_or(0, |held| held.content_bytes() as u16);
            let span = Span { packets: kept.packets() as u8, ..kept.head.shape.span };
            let shape = Shape { span, last, ..kept.head.shape };
            let bytes = packets().map(|held| held.len()).sum();
            let buffer = pool.fill(bytes, |buffer| {
                for held in packets() {
                    held.encode(buffer);
                }
            });
            Self {
                held: kept.held,
                ..Self::new(kept.first, buffer, shape, Layout::Whole, kept.head.round)
            }
        });
        self.recycle(pool);
        kept
    }

    pub(crate) fn recycle(self, pool: &mut Pool) {
        pool.recycle(self.head.buffer);
    }
}
