//! Seals packets into the datagrams of one offloaded send: with a proof each, or in fragments.

use alloc::vec::Vec;

use smallvec::SmallVec;

use super::transmit::RUN_BYTES_MAX;
use crate::crypto::Crypto;
use crate::multicast::{Fragments, HeldRef};
use crate::transport::cost;
use crate::wire::frame::types::FRAGMENT;
use crate::wire::frame::{self, FRAME_HEADER_BYTES, PacketKind, Role};
use crate::wire::jumbo::JUMBO_PACKETS;
use crate::wire::link::{Link, OVERHEAD_BYTES};

/// The number and size of the packets that one send consumed from a stream or queue.
#[derive(Debug, Default)]
pub(super) struct Taken {
    pub(super) packets: u64,
    pub(super) bytes: u64,
}

impl Taken {
    pub(super) const fn one(packet_bytes: usize) -> Self {
        Self { packets: 1, bytes: cost(packet_bytes) }
    }
}

/// Packs and encrypts packets into the datagrams of one batched send.
pub(super) struct Sealer<'a> {
    pub(super) link: &'a mut Link,
    pub(super) crypto: &'a mut dyn Crypto,
    pub(super) kind: (PacketKind, Role),
    /// The datagram size up to which several packets are bundled together; 0 for no bundling.
    pub(super) bundle_bytes: usize,
    pub(super) segments_max: usize,
    /// The datagram size for fragmented packet batches; `None` unless all destinations accept
    /// fragments.
    pub(super) fragment_bytes: Option<usize>,
}

impl Sealer<'_> {
    /// Encrypts as many packets as fit in one send into `buffer`. Returns the size of each datagram
    /// and how much was consumed.
    pub(super) fn seal<'p>(
        &mut self,
        packets: impl Iterator<Item = HeldRef<'p>> + Clone,
        buffer: &mut Vec<u8>,
    ) -> (usize, Taken) {
        let Some(usual) = self.fragment_bytes else { return self.seal_packets(packets, buffer) };
        let bytes = usual.max(self.bundle_bytes);
        let (frame_bytes, most) = (bytes - OVERHEAD_BYTES, self.segments_max);
        if let Some(run) = Fragments::new(packets.clone(), frame_bytes, most, RUN_BYTES_MAX) {
            return self.seal_fragments(&run, bytes > usual, buffer);
        }
        // The next run stays whole.
        let short =
            packets.enumerate().take_while(|(at, it)| *at == 0 || !Fragments::may_begin_at(*it));
        self.seal_packets(short.map(|(_, packet)| packet), buffer)
    }

    fn seal_fragments(
        &mut self,
        run: &Fragments<'_>,
        is_jumbo: bool,
        buffer: &mut Vec<u8>,
    ) -> (usize, Taken) {
        let (link, (_, role), mut segment_bytes) = (&mut *self.link, self.kind, None);
        for number in 0..run.count() {
            let begun = if is_jumbo { link.begin_jumbo(buffer) } else { link.begin(false, buffer) };
            frame::put(FRAGMENT, buffer, |body| run.encode(number, role, body));
            link.seal(&begun, buffer, self.crypto);
            segment_bytes.get_or_insert(buffer.len());
        }
        let (packets, bytes) = (run.packets() as u64, buffer.len() as u64);
        (segment_bytes.unwrap_or(0), Taken { packets, bytes })
    }

    fn seal_packets<'p>(
        &mut self,
        packets: impl Iterator<Item = HeldRef<'p>>,
        buffer: &mut Vec<u8>,
    ) -> (usize, Taken) {
        let (mut packets, mut taken, mut segment_bytes) = (packets.peekable(), Taken::default(), 0);
        for segment in 0..self.segments_max {
            let Some(first) = packets.next() else { break };
            let mut bytes = OVERHEAD_BYTES + FRAME_HEADER_BYTES + first.len();
            let mut more = SmallVec::<_, JUMBO_PACKETS>::new();
            while let Some(packet) =
                packets.next_if(|it| bytes + FRAME_HEADER_BYTES + it.len() <= self.bundle_bytes)
            {
                bytes += FRAME_HEADER_BYTES + packet.len();
                more.push(packet);
            }
            if segment == 0 {
                segment_bytes = bytes;
            } else if bytes > segment_bytes || buffer.len() + bytes > RUN_BYTES_MAX {
                break;
            }
            let link = &mut *self.link;
            let begun =
                if more.is_empty() { link.begin(false, buffer) } else { link.begin_jumbo(buffer) };
            for packet in core::iter::once(&first).chain(&more) {
                let (kind, role) = self.kind;
                frame::put_packet_with(kind, role, buffer, |body| packet.encode(body));
                (taken.packets, taken.bytes) =
                    (taken.packets + 1, taken.bytes + cost(packet.len()));
            }
            link.seal(&begun, buffer, self.crypto);
            if bytes < segment_bytes {
                break;
            }
        }
        (segment_bytes, taken)
    }
}
