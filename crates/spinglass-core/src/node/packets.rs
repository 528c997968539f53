//! A node's part in packets: those of a batch are handled together.

use alloc::vec::Vec;
use core::net::SocketAddr;

use bytes::{Bytes, BytesMut};
use smallvec::SmallVec;

use super::{FEW, Node};
use crate::crypto::Domain;
use crate::event::Reject;
use crate::id::{MemberId, StreamId};
use crate::multicast::{
    Candidate, Cx, ENVELOPE_BYTES, Hop, PacketRef, Reassembled, UNSHARED_BYTES, Via,
};
use crate::time::Now;
use crate::transport::cost;
use crate::wire::frame::{Data, PacketKind};

/// Streams with new packets, each with a member that sent one.
type Touched = SmallVec<(StreamId, MemberId), FEW>;

impl Node {
    /// Adds a packet to `candidates` for batched verification, or passes a fragment to reassembly.
    pub(super) fn on_data<'a>(
        &mut self,
        data: Data<'a>,
        from: MemberId,
        source: SocketAddr,
        candidates: &mut SmallVec<Candidate<'a>, FEW>,
        now: Now,
    ) {
        let fragment = match data {
            Data::Fragment(fragment) => fragment,
            Data::Packet(packet, kind, role) => {
                let via = if kind == PacketKind::Repair { Via::Repair } else { Via::Spread };
                return candidates.push(Candidate { packet, hop: Hop { via, role, from, source } });
            }
        };
        let bytes = cost(fragment.len());
        self.stats.packet_bytes_received += bytes;
        if let Some(it) = self.path_table.windows_mut() {
            it.on_received(from, bytes);
        }
        let hop = Hop { via: Via::Spread, role: fragment.role, from, source };
        match self.multicast.on_fragment(&hop, &fragment, &mut *self.crypto) {
            Ok(None) => (),
            Ok(Some(run)) => {
                // Otherwise the packets that came before it would count as missing.
                self.on_packets(&core::mem::take(candidates), now);
                self.on_reassembled(hop, &run, now);
            }
            Err(reject) => self.stats.reject(reject),
        }
    }

    fn on_reassembled(&mut self, hop: Hop, run: &Reassembled, now: Now) {
        let (stream, mut touched) = (run.first.stream, Touched::new());
        if self.admits_run(&stream, &hop, now)
            && self.multicast.on_reassembled(&hop, run, &mut cx!(self, now.monotonic))
        {
            touched.push((stream, hop.from));
        } else {
            let encoded: Vec<_> = run.packets.iter().map(|(_, held)| held.to_vec()).collect();
            let packets = encoded.iter().flat_map(|bytes| PacketRef::parse(bytes));
            let candidates: Vec<_> = packets.map(|packet| Candidate { packet, hop }).collect();
            let rejected = self.stats.rejected;
            self.on_single_packets(&candidates, &mut touched, now);
            if self.stats.rejected != rejected {
                self.multicast.on_refused_fragments();
            }
        }
        self.deliver_streams(touched, now);
    }

    fn admits_run(&mut self, stream: &StreamId, hop: &Hop, now: Now) -> bool {
        !self.forgery_limiter.suspects(hop.source) && self.check_origin(stream, now).is_ok()
    }

    /// Verifies and stores a batch's packets in arrival order, then delivers the messages that are
    /// complete.
    pub(super) fn on_packets(&mut self, candidates: &[Candidate<'_>], now: Now) {
        let bytes = candidates.iter().map(|it| (it.packet.bytes.len() + ENVELOPE_BYTES) as u64);
        self.stats.packet_bytes_received += bytes.sum::<u64>();
        self.count_received(candidates);
        let mut touched = Touched::new();
        // Packets outside runs are collected, to be hashed side by side.
        let (mut pending, mut singles) = (candidates, 0);
        for run in candidates.chunk_by(Candidate::precedes) {
            let [first, _, ..] = run else {
                singles += 1;
                continue;
            };
            let (before, rest) = pending.split_at(singles);
            self.on_single_packets(before, &mut touched, now);
            let stream = first.packet.header.stream;
            if self.admits_run(&stream, &first.hop, now)
                && self.multicast.on_run(run, &mut cx!(self, now.monotonic))
            {
                touched.push((stream, first.hop.from));
                (pending, singles) = (rest.split_at(run.len()).1, 0);
            } else {
                (pending, singles) = (rest, run.len());
            }
        }
        self.on_single_packets(pending, &mut touched, now);
        self.deliver_streams(touched, now);
    }

    fn deliver_streams(&mut self, mut touched: Touched, now: Now) {
        let now = now.monotonic;
        touched.sort_unstable();
        touched.dedup_by_key(|(stream, _)| *stream);
        self.name_topics(touched.iter().map(|(stream, from)| (stream.topic, Some(*from))), now);
        for (stream, _) in touched {
            self.multicast.deliver(stream, &mut cx!(self, now));
        }
    }

    /// Verifies and stores packets one by one, after cheaply filtering out unwanted ones and
    /// hashing the rest together.
    fn on_single_packets(&mut self, candidates: &[Candidate<'_>], touched: &mut Touched, now: Now) {
        if candidates.is_empty() {
            return;
        }
        let mut wanted = SmallVec::<_, FEW>::new();
        let (at, now) = (now, now.monotonic);
        for candidate in candidates {
            let checked = self.check_origin(&candidate.packet.header.stream, at);
            match checked.and_then(|()| self.multicast.wants(candidate, &mut cx!(self, now))) {
                Ok(true) => wanted.push(candidate),
                Ok(false) => (),
                Err(reject) => self.refuse_packet(candidate, reject),
            }
        }
        let leaves: SmallVec<&[u8], FEW> =
            wanted.iter().map(|candidate| candidate.packet.leaf).collect();
        let mut hashes = core::mem::take(&mut self.hashes);
        hashes.clear();
        self.crypto.hash_many(Domain::Leaf, &leaves, &mut hashes);
        // One allocation holds the batch's small packets: they come and go together.
        let sizes = wanted.iter().map(|candidate| candidate.packet.bytes.len());
        let total = sizes.filter(|bytes| *bytes < UNSHARED_BYTES).sum();
        let mut batch = BytesMut::with_capacity(total);
        for (candidate, leaf) in wanted.into_iter().zip(hashes.iter().copied()) {
            if !self.forgery_limiter.admits(candidate.hop.source) {
                self.stats.reject(Reject::Forged);
                continue;
            }
            let bytes = if candidate.packet.bytes.len() < UNSHARED_BYTES {
                batch.extend_from_slice(candidate.packet.bytes);
                batch.split().freeze()
            } else {
                Bytes::copy_from_slice(candidate.packet.bytes)
            };
            match self.multicast.on_packet(candidate, leaf, bytes, &mut cx!(self, now)) {
                Ok(()) => {
                    let stream = candidate.packet.header.stream;
                    if touched.last().is_none_or(|(last, _)| *last != stream) {
                        touched.push((stream, candidate.hop.from));
                    }
                }
                Err(reject) => {
                    self.forgery_limiter.note(candidate.hop.source, reject);
                    self.refuse_packet(candidate, reject);
                }
            }
        }
        self.hashes = hashes;
    }

    fn refuse_packet(&mut self, candidate: &Candidate<'_>, reject: Reject) {
        self.stats.reject(reject);
        if reject == Reject::UnknownSender {
            let StreamId { sender, .. } = candidate.packet.header.stream;
            self.ask_who_is(None, candidate.hop.from, alloc::vec![sender]);
        }
    }
}
