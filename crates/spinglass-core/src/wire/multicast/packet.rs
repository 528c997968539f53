//! A packet: the unit of dissemination, repair and trust.
//!
//! ```text
//!  leaf   topic 8 | sender 16 | incarnation u64 | sequence u64 | recent u32 | first u16 |
//!         kept u16 | load u8 | content
//!  proof  path 16 × depth | signature 64 | index u8 | count u8
//! ```
//!
//! A burst of up to 128 packets is signed once: their leaves are hashed into a binary tree (padded
//! with zero hashes to a power of two) and the root is signed. Each packet carries the siblings on
//! its way to the root, so that any relay can verify any one packet alone [DESIGN 5].

use alloc::vec::Vec;

use crate::id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
use crate::interest::load::Load;
use crate::interest::share::PacketKey;
use crate::wire::{Malformed, Put, Reader};

/// The size of a packet's header, in bytes.
pub const LEAF_HEADER_BYTES: usize = 49;
/// Packets that one signature covers at most.
pub(crate) const BURST_PACKETS_MAX: usize = 128;
/// The value of a packet header's `first` offset when no message starts in the packet.
pub const NO_FIRST: u16 = u16::MAX;

pub(crate) const SIGNATURE_BYTES: usize = 64;
pub(crate) const HASH_BYTES: usize = 16;

/// Bytes that the Merkle proof and signature add to each packet of a burst of `count` packets.
#[must_use]
pub(crate) const fn proof_bytes(count: usize) -> usize {
    depth(count) * HASH_BYTES + SIGNATURE_BYTES + 2
}

/// Levels of the hash tree over `count` leaves.
pub(crate) const fn depth(count: usize) -> usize {
    count.next_power_of_two().trailing_zeros() as usize
}

/// The part of a packet before its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PacketHeader {
    /// The stream the packet belongs to.
    pub stream: StreamId,
    /// The packet's sequence number.
    pub sequence: Sequence,
    /// How many of the preceding packets were first sent within the last few rounds. A member that
    /// was running but missed them all starts the stream at the first of them.
    pub recent: u32,
    /// The offset in the content at which the first message starts, or [`NO_FIRST`].
    pub first: u16,
    /// How many of the last packets, this one included, are kept for later subscribers.
    pub kept: u16,
    /// The stream's current data rate, as measured by its sender.
    pub load: Load,
}

impl PacketHeader {
    /// The stream, sequence number and data rate, which together decide which members receive the
    /// packet.
    pub(crate) const fn key(&self) -> PacketKey {
        PacketKey { stream: self.stream, sequence: self.sequence.0, load: self.load }
    }

    /// Reads the offset of the first message start from an encoded packet header.
    pub(crate) fn first_of(header: &[u8]) -> u16 {
        Self::parse(&mut Reader::new(header)).map_or(NO_FIRST, |header| header.first)
    }

    /// Parses a packet header and validates it against a content length of `content` bytes.
    pub(crate) fn of_leaf(
        header: &[u8; LEAF_HEADER_BYTES],
        content: usize,
    ) -> Result<Self, Malformed> {
        let header = Self::parse(&mut Reader::new(header))?;
        let is_inside = header.first == NO_FIRST || usize::from(header.first) < content;
        if content > 0 && is_inside { Ok(header) } else { Err(Malformed) }
    }

    /// Appends the packet header's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.stream.topic.0);
        buffer.put(&self.stream.sender.0);
        buffer.put_u64(self.stream.incarnation.0);
        buffer.put_u64(self.sequence.0);
        buffer.put_u32(self.recent);
        buffer.put_u16(self.first);
        buffer.put_u16(self.kept);
        buffer.put_u8(self.load.0);
    }

    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let topic = TopicId(reader.array()?);
        let sender = MemberId(reader.array()?);
        let incarnation = Incarnation(reader.u64()?);
        let sequence = Sequence(reader.u64()?);
        let (recent, first) = (reader.u32()?, reader.u16()?);
        let (kept, load) = (reader.u16()?, Load(reader.u8()?));
        let is_before_all = |packets: u64| packets > sequence.0;
        if sequence.0 == u64::MAX
            || is_before_all(recent.into())
            || is_before_all(u64::from(kept).saturating_sub(1))
        {
            return Err(Malformed);
        }
        let stream = StreamId { topic, sender, incarnation };
        Ok(Self { stream, sequence, recent, first, kept, load })
    }
}

/// A packet that was parsed, not verified.
#[derive(Debug, Clone, Copy)]
pub struct PacketRef<'a> {
    /// The parsed header, with the packet's stream and sequence number.
    pub header: PacketHeader,
    /// The whole packet, proof included: what a repair sends.
    pub bytes: &'a [u8],
    /// The packet's header and content, which are hashed as a leaf of its burst's Merkle tree.
    pub leaf: &'a [u8],
    pub(crate) path: &'a [[u8; HASH_BYTES]],
    pub(crate) signature: &'a [u8; SIGNATURE_BYTES],
    pub(crate) index: u8,
    pub(crate) count: u8,
}

impl<'a> PacketRef<'a> {
    /// Parses a packet with its Merkle proof and signature, without verifying them.
    ///
    /// # Errors
    /// The bytes are not a packet.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, Malformed> {
        let (&[index, count], body) = {
            let (body, tail) = bytes.split_last_chunk::<2>().ok_or(Malformed)?;
            (tail, body)
        };
        let packets = usize::from(count);
        if packets == 0 || packets > BURST_PACKETS_MAX || index >= count {
            return Err(Malformed);
        }
        let (body, signature) = body.split_last_chunk::<SIGNATURE_BYTES>().ok_or(Malformed)?;
        let path_bytes = depth(packets) * HASH_BYTES;
        let leaf_bytes = body.len().checked_sub(path_bytes).ok_or(Malformed)?;
        let (leaf, path) = body.split_at(leaf_bytes);
        let (header, content) = leaf.split_first_chunk().ok_or(Malformed)?;
        let header = PacketHeader::of_leaf(header, content.len())?;
        Ok(Self { header, bytes, leaf, path: path.as_chunks().0, signature, index, count })
    }

    /// Appends the packet's wire encoding, including its Merkle proof and signature, to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(self.bytes);
    }

    /// The offset at which the packet's content ends; it starts at [`LEAF_HEADER_BYTES`].
    #[must_use]
    pub const fn content_end(&self) -> usize {
        self.leaf.len()
    }

    /// Whether this packet claims to be the one after `previous`, in their stream and in their
    /// burst.
    pub(crate) fn follows(&self, previous: &Self) -> bool {
        self.header.sequence.0 == previous.header.sequence.0 + 1
            && (self.index, self.count) == (previous.index + 1, previous.count)
            && self.header.stream == previous.header.stream
            && self.signature == previous.signature
    }
}
