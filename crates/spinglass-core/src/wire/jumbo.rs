//! Jumbo datagrams: several packets in one, on hops where probes of that size are answered.
//!
//! Packets keep their size, and repairs travel in ordinary datagrams. So a member behind a smaller
//! MTU can always get every packet. If a path shrinks, its lease ends within [`LEASE_ROUNDS`].

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::frame::types::{MTU_ACK, MTU_PROBE};
use super::frame::{FRAME_HEADER_BYTES, put};
use super::link::OVERHEAD_BYTES;
use super::outbox::{Content, Post};
use super::{Malformed, Put as _, Reader};

/// The number of ordinary packets that fit in one jumbo datagram.
pub(crate) const JUMBO_PACKETS: usize = 7;
/// Size in bytes of the largest jumbo datagram, which holds the payload of seven 1,200-byte
/// datagrams. MTU probes have the same size.
pub const JUMBO_DATAGRAM_BYTES: usize = OVERHEAD_BYTES + JUMBO_PACKETS * (1200 - OVERHEAD_BYTES);
const PADDING_BYTES: usize =
    JUMBO_DATAGRAM_BYTES - OVERHEAD_BYTES - FRAME_HEADER_BYTES - size_of::<u32>();

/// The number of rounds after an acknowledged MTU probe during which jumbo datagrams may be sent to
/// that peer.
const LEASE_ROUNDS: u32 = 3;
/// The minimum number of packets sent to a destination between two MTU probes, which keeps the
/// probes' overhead under 3 %.
const PACKETS_PER_PROBE: u64 = 256;
/// Maximum number of times that unanswered MTU probes double the probe interval, which caps it at
/// 2^8 rounds.
const DOUBLINGS_MAX: u32 = 8;
/// Maximum number of destinations whose support for jumbo datagrams is tracked. Further ones get
/// ordinary datagrams.
const PATHS_MAX: usize = 256;

/// An MTU probe or its acknowledgment. Both carry the gossip round in which the probe was sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MtuFrame {
    Probe(u32),
    Ack(u32),
}

impl MtuFrame {
    /// Parses the body of an MTU probe or of its acknowledgment, depending on `kind`.
    pub(crate) fn parse(kind: u8, body: &[u8]) -> Result<Self, Malformed> {
        let mut body = Reader::new(body);
        let (message, padding) = match kind {
            MTU_PROBE => (Self::Probe(body.u32()?), PADDING_BYTES),
            _ => (Self::Ack(body.u32()?), 0),
        };
        let is_padded = body.rest().len() == padding && body.rest().iter().all(|byte| *byte == 0);
        if is_padded { Ok(message) } else { Err(Malformed) }
    }

    pub(crate) fn encode(self, buffer: &mut Vec<u8>) {
        let (kind, round, padding) = match self {
            Self::Probe(round) => (MTU_PROBE, round, PADDING_BYTES),
            Self::Ack(round) => (MTU_ACK, round, 0),
        };
        put(kind, buffer, |body| {
            body.put_u32(round);
            body.resize(body.len() + padding, 0);
        });
    }
}

/// Tracks, through MTU probes, which destinations of high-rate streams can receive jumbo datagrams.
#[derive(Debug, Default)]
pub(crate) struct JumboPaths {
    paths: BTreeMap<SocketAddr, Path>,
}

#[derive(Debug, Default)]
struct Path {
    /// The gossip round in which packets were last sent to this destination.
    used: u32,
    /// The gossip round of the last MTU probe to this destination. `packets` counts the packets
    /// sent since.
    probed: u32,
    packets: u64,
    unanswered: u32,
    lease_end: u32,
}

impl JumboPaths {
    /// Whether jumbo datagrams reach all of these destinations.
    pub(crate) fn reach(&self, all: &[SocketAddr], round: u32) -> bool {
        all.iter().all(|to| self.paths.get(to).is_some_and(|path| round < path.lease_end))
    }

    /// Counts the packets sent to each destination, and queues any MTU probes that are due.
    pub(crate) fn on_sent(
        &mut self,
        all: &[SocketAddr],
        packets: u64,
        round: u32,
        mut post: Post<'_>,
    ) {
        for to in all {
            if self.paths.len() >= PATHS_MAX && !self.paths.contains_key(to) {
                continue;
            }
            let path = self.paths.entry(*to).or_default();
            (path.used, path.packets) = (round, path.packets + packets);
            if path.packets >= PACKETS_PER_PROBE && round - path.probed >= 1 << path.unanswered {
                (path.probed, path.packets) = (round, 0);
                path.unanswered = DOUBLINGS_MAX.min(path.unanswered + 1);
                post.later(*to, Content::Mtu(MtuFrame::Probe(round)));
            }
        }
    }

    /// Allows jumbo datagrams to `from` for `LEASE_ROUNDS` after round `probed`, if it acknowledges
    /// the latest MTU probe.
    pub(crate) fn on_ack(&mut self, from: SocketAddr, probed: u32) {
        if let Some(path) = self.paths.get_mut(&from).filter(|path| path.probed == probed) {
            (path.lease_end, path.unanswered) = (probed.saturating_add(LEASE_ROUNDS), 0);
        }
    }

    /// Discards the MTU probing state of destinations that have long been idle.
    pub(crate) fn on_round(&mut self, round: u32) {
        self.paths.retain(|_, path| round.saturating_sub(path.used) < 1 << DOUBLINGS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;
    use crate::wire::frame::types::Frame;

    #[test]
    fn damaged_mtu_probe_frames_are_rejected_or_round_trip() {
        let (mut rng, mut accepted) = (Prng::new(1), 0);
        for frame in [MtuFrame::Probe(7), MtuFrame::Ack(7)].repeat(1000) {
            let (mut bytes, mut again) = (Vec::new(), Vec::new());
            frame.encode(&mut bytes);
            for it in bytes.iter_mut().skip(rng.index(12)).take(1) {
                *it = rng.index(64) as u8;
            }
            if let Some(Ok(Frame::Mtu(parsed))) = Frame::next(&mut Reader::new(&bytes)) {
                parsed.encode(&mut again);
                assert_eq!(again, bytes);
                accepted += 1;
            }
        }
        assert!((500..1500).contains(&accepted), "{accepted}");
    }
}
