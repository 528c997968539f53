//! Sends a run in its [compact form](super::run), cut into fragments of one datagram each.
//!
//! ```text
//!  role u8 | tag 4 | index u8 | packets u8 | count u8 | stride u16 | last u16 |
//!  fragment size u16 | number u8 | bytes
//! ```
//!
//! A run can be verified only when it is complete, so one lost fragment costs all of its packets.
//! It is therefore sent only on paths without loss, to members whose acknowledgments invite it.

use alloc::vec::Vec;
use core::ops::Range;

use super::ENVELOPE_BYTES;
use super::held::HeldRef;
use super::packet::BURST_PACKETS_MAX;
use super::run::{Shape, Span, array, slice};
use crate::wire::frame::{FRAME_HEADER_BYTES, Role};
use crate::wire::{Malformed, Put as _, Reader};

const HEADER_BYTES: usize = 15;
/// Fragment frames are a multiple of this size, since AES-GCM handles six blocks at a time on many
/// processors, and a remainder more slowly.
const CIPHER_STEP_BYTES: usize = 96;
/// Minimum number of consecutive packets that are sent in compact form; fewer would save little.
const PACKETS_MIN: usize = 8;
/// Minimum content bytes per packet in a compact batch, so that rebuilding the Merkle proofs at
/// most doubles the batch's size.
const STRIDE_MIN: u16 = 256;
const FRAGMENTS_MAX: usize = u64::BITS as usize;

/// The header fields shared by all fragments of one batch of consecutive packets (a run).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RunHeader {
    /// Identifies the signed burst that the packets belong to: the first four bytes of its
    /// signature.
    tag: [u8; 4],
    pub(super) shape: Shape,
    pub(super) fragment_bytes: u16,
}

impl RunHeader {
    /// The byte range that fragment `number` carries of a packet batch of `run_bytes`. Only the
    /// last fragment is shorter.
    pub(super) fn bytes_of(self, number: u8, run_bytes: usize) -> Range<usize> {
        let size = usize::from(self.fragment_bytes);
        let start = usize::from(number) * size;
        start.min(run_bytes)..(start + size).min(run_bytes)
    }
}

fn is_valid(shape: Shape) -> bool {
    let Shape { span: Span { index, count, .. }, stride, last } = shape;
    (PACKETS_MIN..=shape.packets_max()).contains(&shape.packets())
        && (usize::from(index) + shape.packets()..=BURST_PACKETS_MAX).contains(&count.into())
        && stride >= STRIDE_MIN
        && (1..=stride).contains(&last)
}

/// One datagram's part of a compactly encoded batch of consecutive packets.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fragment<'a> {
    pub(crate) role: Role,
    pub(super) run: RunHeader,
    pub(super) number: u8,
    pub(super) bytes: &'a [u8],
}

impl<'a> Fragment<'a> {
    pub(crate) fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let role = match reader.u8()? {
            0 => Role::Forwarder,
            1 => Role::Leaf,
            2 => Role::Substitute,
            3 => Role::Assistant,
            _ => return Err(Malformed),
        };
        let (tag, [index, packets, count]) = (reader.array()?, reader.array()?);
        let span = Span { index, packets, count };
        let shape = Shape { span, stride: reader.u16()?, last: reader.u16()? };
        let (fragment_bytes, number) = (reader.u16()?, reader.u8()?);
        if !is_valid(shape) || usize::from(number) >= FRAGMENTS_MAX || reader.is_empty() {
            return Err(Malformed);
        }
        Ok(Self {
            role,
            run: RunHeader { tag, shape, fragment_bytes },
            number,
            bytes: reader.rest(),
        })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        let RunHeader { tag, shape: Shape { span, stride, last }, fragment_bytes } = self.run;
        buffer.put_u8(self.role as u8);
        buffer.put(&tag);
        buffer.put(&[span.index, span.packets, span.count]);
        buffer.put_u16(stride);
        buffer.put_u16(last);
        buffer.put_u16(fragment_bytes);
        buffer.put_u8(self.number);
        buffer.put(self.bytes);
    }

    /// The size of the fragment's frame's body.
    pub(crate) const fn len(&self) -> usize {
        HEADER_BYTES + self.bytes.len()
    }
}

/// A batch of consecutive packets in compact form, ready to be sent as datagram-sized fragments.
#[derive(Debug)]
pub(crate) struct Fragments<'a> {
    header: RunHeader,
    contents: &'a [u8],
    trailer: Vec<u8>,
}

impl<'a> Fragments<'a> {
    /// Takes the longest prefix of `packets` that forms a compact batch within `most` frames of
    /// `frame_bytes`, and `send_bytes` in total. `None` if it has too few packets.
    pub(crate) fn new(
        mut packets: impl Iterator<Item = HeldRef<'a>>,
        frame_bytes: usize,
        most: usize,
        send_bytes: usize,
    ) -> Option<Self> {
        let first = packets.next()?;
        let (run, start) = first.compact_run()?;
        let more = packets.zip(1..).take_while(|(it, distance)| it.follows(first, *distance));
        let size =
            frame_bytes - frame_bytes % CIPHER_STEP_BYTES - FRAME_HEADER_BYTES - HEADER_BYTES;
        let fits = |bytes: usize| {
            let fragments = bytes.div_ceil(size);
            fragments <= most.min(FRAGMENTS_MAX)
                && bytes + fragments * (ENVELOPE_BYTES + HEADER_BYTES) <= send_bytes
        };
        let (end, shape) = (start + PACKETS_MIN..=start + 1 + more.count())
            .map(|end| (end, run.shape.part(start..end)))
            .rfind(|(_, shape)| is_valid(*shape) && fits(shape.wire_bytes()))?;
        let header =
            RunHeader { tag: *array(run.signature(), 0), shape, fragment_bytes: size as u16 };
        Some(Self { header, contents: run.contents(start..end), trailer: run.trailer(start..end) })
    }

    /// Whether `packet` starts a compact batch that is long enough to be sent as fragments.
    pub(crate) fn may_begin_at(packet: HeldRef<'_>) -> bool {
        packet.compact_run().is_some_and(|(run, position)| position == 0 && is_valid(run.shape))
    }

    pub(crate) const fn packets(&self) -> usize {
        self.header.shape.packets()
    }

    pub(crate) const fn count(&self) -> u8 {
        (self.contents.len() + self.trailer.len()).div_ceil(self.header.fragment_bytes as usize)
            as u8
    }

    /// Appends the body of a fragment.
    pub(crate) fn encode(&self, number: u8, role: Role, buffer: &mut Vec<u8>) {
        let split = self.contents.len();
        let Range { start, end } = self.header.bytes_of(number, split + self.trailer.len());
        let bytes = slice(self.contents, start.min(split)..end.min(split));
        Fragment { role, run: self.header, number, bytes }.encode(buffer);
        buffer.put(slice(&self.trailer, start.saturating_sub(split)..end.saturating_sub(split)));
    }
}
