//! Sends a run in its compact form, cut into fragments of one datagram each.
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

use crate::multicast::ENVELOPE_BYTES;
use crate::packet::held::HeldRef;
use crate::wire::Put as _;
use crate::wire::frame::{FRAME_HEADER_BYTES, Role};
use crate::wire::multicast::fragment::{
    FRAGMENTS_MAX, Fragment, HEADER_BYTES, PACKETS_MIN, RunHeader, is_valid,
};
use crate::wire::multicast::run::{array, slice};

/// Fragment frames are a multiple of this size, since AES-GCM handles six blocks at a time on many
/// processors, and a remainder more slowly.
const CIPHER_STEP_BYTES: usize = 96;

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
