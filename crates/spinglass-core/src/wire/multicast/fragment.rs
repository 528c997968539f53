//! One datagram's part of a run in its compact form.

use alloc::vec::Vec;
use core::ops::Range;

use crate::wire::frame::Role;
use crate::wire::multicast::packet::BURST_PACKETS_MAX;
use crate::wire::multicast::run::{Shape, Span};
use crate::wire::{Malformed, Put as _, Reader};

pub(crate) const HEADER_BYTES: usize = 15;

/// Minimum number of consecutive packets that are sent in compact form; fewer would save little.
pub(crate) const PACKETS_MIN: usize = 8;
/// Minimum content bytes per packet in a compact batch, so that rebuilding the Merkle proofs at
/// most doubles the batch's size.
const STRIDE_MIN: u16 = 256;
pub(crate) const FRAGMENTS_MAX: usize = u64::BITS as usize;

/// The header fields shared by all fragments of one batch of consecutive packets (a run).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RunHeader {
    /// Identifies the signed burst that the packets belong to: the first four bytes of its
    /// signature.
    pub(crate) tag: [u8; 4],
    pub(crate) shape: Shape,
    pub(crate) fragment_bytes: u16,
}

impl RunHeader {
    /// The byte range that fragment `number` carries of a packet batch of `run_bytes`. Only the
    /// last fragment is shorter.
    pub(crate) fn bytes_of(self, number: u8, run_bytes: usize) -> Range<usize> {
        let size = usize::from(self.fragment_bytes);
        let start = usize::from(number) * size;
        start.min(run_bytes)..(start + size).min(run_bytes)
    }
}

pub(crate) fn is_valid(shape: Shape) -> bool {
    let Shape { span: Span { index, count, .. }, stride, last } = shape;
    (PACKETS_MIN..=shape.packets_max()).contains(&shape.packets())
        && (usize::from(index) + shape.packets()..=BURST_PACKETS_MAX).contains(&count.into())
        && stride >= STRIDE_MIN
        && (1..=stride).contains(&last)
}

/// One datagram's part of a compactly encoded batch of consecutive packets.
#[derive(Debug, Clone, Copy)]
pub struct Fragment<'a> {
    pub(crate) role: Role,
    pub(crate) run: RunHeader,
    pub(crate) number: u8,
    pub(crate) bytes: &'a [u8],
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
