//! A node's part in packets: those of a batch are handled together.

use bytes::{Bytes, BytesMut};
use smallvec::SmallVec;

use super::{FEW, Node};
use crate::event::Reject;
use crate::id::{MemberId, StreamId};
use crate::multicast::{Candidate, Cx, ENVELOPE_BYTES, UNSHARED_BYTES};
use crate::security::crypto::Domain;
use crate::time::Now;

/// Streams with new packets, each with a member that sent one.
type Touched = SmallVec<[(StreamId, MemberId); FEW]>;

impl Node {
    /// Handles a batch's packets in the order of their arrival, then delivers complete messages.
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
            if !self.forgery_limiter.suspects(first.source)
                && self.check_origin(&stream, now).is_ok()
                && self.multicast.on_run(run, &mut cx!(self, now.monotonic))
            {
                touched.push((stream, first.from));
                (pending, singles) = (rest.split_at(run.len()).1, 0);
            } else {
                (pending, singles) = (rest, run.len());
            }
        }
        self.on_single_packets(pending, &mut touched, now);
        let now = now.monotonic;
        touched.sort_unstable();
        touched.dedup_by_key(|(stream, _)| *stream);
        self.name_topics(touched.iter().map(|(stream, from)| (stream.topic, Some(*from))), now);
        for (stream, _) in touched {
            self.multicast.deliver(stream, &mut cx!(self, now));
        }
    }

    /// Filters packets cheaply, hashes all their leaves together, and verifies each proof.
    fn on_single_packets(&mut self, candidates: &[Candidate<'_>], touched: &mut Touched, now: Now) {
        if candidates.is_empty() {
            return;
        }
        let mut wanted = SmallVec::<[_; FEW]>::new();
        let (at, now) = (now, now.monotonic);
        for candidate in candidates {
            let checked = self.check_origin(&candidate.packet.header.stream, at);
            match checked.and_then(|()| self.multicast.wants(candidate, &mut cx!(self, now))) {
                Ok(true) => wanted.push(candidate),
                Ok(false) => (),
                Err(reject) => self.refuse_packet(candidate, reject),
            }
        }
        let leaves: SmallVec<[&[u8]; FEW]> =
            wanted.iter().map(|candidate| candidate.packet.leaf).collect();
        let mut hashes = core::mem::take(&mut self.hashes);
        hashes.clear();
        self.crypto.hash_many(Domain::Leaf, &leaves, &mut hashes);
        // One allocation holds the batch's small packets: they come and go together.
        let sizes = wanted.iter().map(|candidate| candidate.packet.bytes.len());
        let total = sizes.filter(|bytes| *bytes < UNSHARED_BYTES).sum();
        let mut batch = BytesMut::with_capacity(total);
        for (candidate, leaf) in wanted.into_iter().zip(hashes.iter().copied()) {
            if !self.forgery_limiter.admits(candidate.source) {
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
                        touched.push((stream, candidate.from));
                    }
                }
                Err(reject) => {
                    self.forgery_limiter.note(candidate.source, reject);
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
            self.ask_who_is(None, candidate.from, alloc::vec![sender]);
        }
    }
}
