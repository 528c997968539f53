//! The compact form of a *run*: consecutive packets of one burst, with one proof for all.
//!
//! ```text
//!  contents | (recent, first, kept, load) 9 × packets | stream 32 | first sequence u64 |
//!  signature 64 | hashes 16 × n
//! ```
//!
//! The contents are adjacent, so a message that spans packets is delivered without a copy. In
//! memory, the hashes are all those that the packets' own proofs need. On the wire they are only
//! the [edges](Span::edges), from which the receiver computes the others.

use alloc::vec::Vec;
use core::ops::Range;

use super::packet::{HASH_BYTES, LEAF_HEADER_BYTES, SIGNATURE_BYTES, depth, proof_bytes};
use crate::wire::Put as _;

/// Maximum number of consecutive packets that are stored or sent as one compact batch (run).
pub(crate) const RUN_PACKETS_MAX: usize = 64;
/// Maximum bytes of contents and header fields in a compact packet batch, so that it fits in one
/// send with segmentation offload.
const RUN_BYTES_MAX: usize = 61_000;
/// The size of the stream id at the start of a packet header, before the sequence number and the
/// other fields.
const STREAM_BYTES: usize = 32;
const NAME_BYTES: usize = STREAM_BYTES + size_of::<u64>();
const FIELDS_BYTES: usize = LEAF_HEADER_BYTES - NAME_BYTES;

/// Consecutive leaves of a burst's hash tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Span {
    /// The index of the span's first packet within its signed burst.
    pub(crate) index: u8,
    pub(crate) packets: u8,
    /// The number of packets in the burst.
    pub(crate) count: u8,
}

impl Span {
    /// The positions of the leaves' ancestors at each level below the root, the leaves first.
    pub(crate) fn levels(self) -> impl Iterator<Item = Range<usize>> {
        let first = usize::from(self.index);
        let last = first + usize::from(self.packets) - 1;
        (0..depth(self.count.into())).map(move |level| first >> level..(last >> level) + 1)
    }

    /// For each Merkle tree level of `part`, the indices of its nodes among the hashes that this
    /// span stores, which are whole sibling pairs, level by level.
    pub(crate) fn locate(self, part: Self) -> impl Iterator<Item = Range<usize>> {
        self.levels().map(pairs).zip(part.levels()).scan(0, |offset, (stored, nodes)| {
            let start = *offset + nodes.start - stored.start;
            *offset += stored.len();
            Some(start..start + nodes.len())
        })
    }

    /// The indices of the sibling hashes that `part` needs but cannot compute from its own leaves.
    /// For one leaf they are its Merkle path.
    pub(crate) fn edges(self, part: Self) -> impl Iterator<Item = usize> {
        self.locate(part).flat_map(|Range { start, end }| {
            let before = (start % 2 == 1).then(|| start - 1);
            before.into_iter().chain((end % 2 == 1).then_some(end))
        })
    }

    pub(crate) fn hash_count(self) -> usize {
        self.levels().map(|nodes| pairs(nodes).len()).sum()
    }

    /// The subrange of this span's leaves at `positions`, counted from its first leaf.
    pub(crate) fn part(self, positions: Range<usize>) -> Self {
        Self { index: self.index + positions.start as u8, packets: positions.len() as u8, ..self }
    }
}

/// Extends a range of Merkle tree nodes so that it covers whole sibling pairs.
pub(crate) const fn pairs(nodes: Range<usize>) -> Range<usize> {
    nodes.start & !1..nodes.end.next_multiple_of(2)
}

/// The layout of a compact packet batch (run): its position in the signed burst and its packets'
/// sizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shape {
    pub(crate) span: Span,
    /// Bytes of each packet's content, except for the last one's.
    pub(crate) stride: u16,
    pub(crate) last: u16,
}

impl Shape {
    /// Computes the batch layout for packets (`leaves`) that all have the same size, except for the
    /// last.
    pub(crate) fn of(span: Span, leaves: &[&[u8]]) -> Self {
        // A leaf fits a datagram.
        let content =
            |leaf: Option<&&[u8]>| leaf.map_or(0, |it| it.len() - LEAF_HEADER_BYTES) as u16;
        Self { span, stride: content(leaves.first()), last: content(leaves.last()) }
    }

    /// The maximum number of packets of this size in one compact batch.
    pub(crate) fn packets_max(self) -> usize {
        (RUN_BYTES_MAX / (usize::from(self.stride) + FIELDS_BYTES)).clamp(1, RUN_PACKETS_MAX)
    }

    pub(crate) const fn packets(self) -> usize {
        self.span.packets as usize
    }

    pub(crate) fn part(self, positions: Range<usize>) -> Self {
        let last = self.content_bytes(positions.end - 1) as u16;
        Self { span: self.span.part(positions), last, ..self }
    }

    pub(crate) fn content_bytes(self, position: usize) -> usize {
        if position + 1 == self.packets() { self.last } else { self.stride }.into()
    }

    /// The size of one packet with its own proof.
    pub(crate) fn packet_bytes(self, position: usize) -> usize {
        LEAF_HEADER_BYTES + self.content_bytes(position) + proof_bytes(self.span.count.into())
    }

    /// The byte range, within the batch's buffer, of the contents of the packets at `positions`.
    pub(crate) fn contents(self, positions: Range<usize>) -> Range<usize> {
        let (stride, last) = (usize::from(self.stride), positions.end - 1);
        positions.start * stride..last * stride + self.content_bytes(last)
    }

    fn fields_at(self, position: usize) -> usize {
        self.contents(0..self.packets()).end + position * FIELDS_BYTES
    }

    pub(crate) fn hashes_at(self) -> usize {
        self.fields_at(self.packets()) + NAME_BYTES + SIGNATURE_BYTES
    }

    pub(crate) fn stored_bytes(self) -> usize {
        self.hashes_at() + self.span.hash_count() * HASH_BYTES
    }

    pub(crate) fn wire_bytes(self) -> usize {
        self.hashes_at() + self.span.edges(self.span).count() * HASH_BYTES
    }
}

/// Appends packets in the compact batch format: contents, header fields and signature, but not the
/// Merkle hashes.
pub(crate) fn put_leaves(leaves: &[&[u8]], signature: &[u8], buffer: &mut Vec<u8>) {
    for leaf in leaves {
        buffer.put(leaf.split_at(LEAF_HEADER_BYTES).1);
    }
    for leaf in leaves {
        buffer.put(array::<FIELDS_BYTES>(leaf, NAME_BYTES));
    }
    for leaf in leaves.iter().take(1) {
        buffer.put(array::<NAME_BYTES>(leaf, 0));
    }
    buffer.put(signature);
}

/// A view of a compact packet batch (run) in a buffer of at least [`Shape::stored_bytes`].
#[derive(Debug, Clone, Copy)]
pub(crate) struct RunRef<'a> {
    pub(crate) shape: Shape,
    pub(crate) bytes: &'a [u8],
}

impl<'a> RunRef<'a> {
    pub(crate) fn contents(self, positions: Range<usize>) -> &'a [u8] {
        slice(self.bytes, self.shape.contents(positions))
    }

    /// The encoded header fields that follow the sequence number of the packet at `position`. The
    /// last byte is the stream's data rate.
    pub(crate) fn fields(self, position: usize) -> &'a [u8; FIELDS_BYTES] {
        array(self.bytes, self.shape.fields_at(position))
    }

    #[inline]
    pub(crate) fn header(self, position: usize) -> [u8; LEAF_HEADER_BYTES] {
        let name_at = self.shape.fields_at(self.shape.packets());
        let first = u64::from_le_bytes(*array(self.bytes, name_at + STREAM_BYTES));
        let mut header = [0; LEAF_HEADER_BYTES];
        let (name, fields) = header.split_at_mut(NAME_BYTES);
        let (stream, sequence) = name.split_at_mut(STREAM_BYTES);
        stream.copy_from_slice(array::<STREAM_BYTES>(self.bytes, name_at));
        // The highest number is invalid.
        sequence.copy_from_slice(&first.saturating_add(position as u64).to_le_bytes());
        fields.copy_from_slice(self.fields(position));
        header
    }

    pub(crate) fn signature(self) -> &'a [u8; SIGNATURE_BYTES] {
        array(self.bytes, self.shape.hashes_at() - SIGNATURE_BYTES)
    }

    pub(crate) fn hash(self, position: usize) -> &'a [u8; HASH_BYTES] {
        array(self.bytes, self.shape.hashes_at() + position * HASH_BYTES)
    }

    pub(crate) fn put_leaf(self, position: usize, buffer: &mut Vec<u8>) {
        buffer.put(&self.header(position));
        buffer.put(self.contents(position..position + 1));
    }

    /// Appends the packet at `position` to `buffer` in standalone wire format, with its own Merkle
    /// proof.
    pub(crate) fn put_packet(self, position: usize, buffer: &mut Vec<u8>) {
        let leaf = self.shape.span.part(position..position + 1);
        self.put_leaf(position, buffer);
        for node in self.shape.span.locate(leaf) {
            buffer.put(self.hash(node.start ^ 1));
        }
        buffer.put(self.signature());
        buffer.put(&[leaf.index, leaf.count]);
    }

    /// Encodes the header fields, signature and Merkle hashes that follow the contents when the
    /// packets at `positions` are sent as a batch.
    pub(crate) fn trailer(self, positions: Range<usize>) -> Vec<u8> {
        let (Self { shape, bytes }, part) = (self, self.shape.part(positions.clone()));
        let mut trailer = Vec::with_capacity(part.wire_bytes() - part.fields_at(0));
        trailer.put(slice(bytes, shape.fields_at(positions.start)..shape.fields_at(positions.end)));
        trailer.put(array::<NAME_BYTES>(&self.header(positions.start), 0));
        trailer.put(self.signature());
        for position in shape.span.edges(part.span) {
            trailer.put(self.hash(position));
        }
        trailer
    }
}

pub(crate) fn slice(bytes: &[u8], range: Range<usize>) -> &[u8] {
    bytes.get(range).expect("a buffer is as long as its shape requires")
}

pub(crate) fn array<const N: usize>(bytes: &[u8], at: usize) -> &[u8; N] {
    bytes.split_at(at).1.first_chunk().expect("a buffer is as long as its shape requires")
}
