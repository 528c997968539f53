//! Detects two different packets of one number, and drops the streams of members that lie.
//!
//! A packet that comes again is compared with the one held, byte by byte, which costs some 30 ns;
//! only one that differs is hashed and verified. Since members are not sent packets that they have,
//! digests contain prints of packets, too: see [`Sample`].

use bytes::Bytes;

use crate::crypto::{Crypto, Domain};
use crate::event::Reject;
use crate::id::{MemberId, StreamId};
use crate::members::Members;
use crate::multicast::streams::stream::Stream;
use crate::multicast::{Cx, Multicast};
use crate::security::equivocation::{Exhibit, Proof};
use crate::wire::multicast::digest::{Digest, Entry, SAMPLED_PACKETS, Sample};
use crate::wire::multicast::packet::PacketRef;
use crate::wire::origin::Peer;
use crate::wire::outbox::Content;

/// Maximum number of equivocation proofs held until the node collects them; one batch of datagrams
/// yields few.
const PROOFS_MAX: usize = 16;

/// Whether the stream holds a packet with the same sequence number as `packet` but different
/// content.
pub(in crate::multicast) fn is_conflicting(stream: &Stream, packet: &PacketRef<'_>) -> bool {
    stream.window.held(packet.header.sequence.0).is_some_and(|held| !held.has_leaf(packet.leaf))
}

impl Multicast {
    /// Records a proof of equivocation if a different packet with the same sequence number is held.
    /// Returns whether there was a conflict.
    pub(in crate::multicast) fn on_conflicting_packet(
        &mut self,
        packet: &PacketRef<'_>,
        bytes: &Bytes,
    ) -> bool {
        let held = self.exhibit(&packet.header.stream, packet.header.sequence.0);
        let other = Exhibit::of_packet(packet, bytes.clone());
        let Some(proof) = held.and_then(|held| Proof::of(held, other)) else { return false };
        if self.proofs.len() < PROOFS_MAX {
            self.proofs.push(proof);
        }
        true
    }

    /// Removes and returns the equivocation proofs found since the last call.
    pub(crate) fn take_proofs(&mut self) -> alloc::vec::Vec<Proof> {
        core::mem::take(&mut self.proofs)
    }

    /// Copies a buffered packet for use as one half of an equivocation proof.
    pub(crate) fn exhibit(&self, stream: &StreamId, sequence: u64) -> Option<Exhibit> {
        let held = self.streams.get(stream)?.window.held(sequence)?;
        let (stream, bytes) = (*stream, held.to_vec().into());
        Some(Exhibit::Packet { stream, sequence, leaf: held.leaf().len(), bytes })
    }

    /// Verifies the signature of a packet that a peer presents as one half of an equivocation
    /// proof.
    ///
    /// # Errors
    /// Its sender is not known, or did not sign it.
    pub(crate) fn verify(
        &mut self,
        packet: &PacketRef<'_>,
        cx: &mut Cx<'_>,
    ) -> Result<Exhibit, Reject> {
        let sender = packet.header.stream.sender;
        let (key, _) = cx.members.key_of(sender).ok_or(Reject::UnknownSender)?;
        let leaf = cx.crypto.hash(Domain::Leaf, packet.leaf);
        let checks = &mut cx.stats.signatures_checked;
        let genuine = self.bursts.verify(packet, leaf, &key, checks, cx.crypto);
        let exhibit = || Exhibit::of_packet(packet, Bytes::copy_from_slice(packet.bytes));
        if genuine { Ok(exhibit()) } else { Err(Reject::Forged) }
    }

    /// Fingerprints one packet for a digest entry: the newest of an idle stream, or else a recent
    /// one that changes each round.
    pub(in crate::multicast) fn sample(
        &self,
        stream: &Stream,
        crypto: &mut dyn Crypto,
    ) -> Option<Sample> {
        let newest = stream.window.high().checked_sub(1)?;
        let span = SAMPLED_PACKETS.min(stream.window.high());
        let [turn, ..] = self.own.0;
        let turn = u64::from(self.round).wrapping_mul(29).wrapping_add(turn.into());
        let is_quiet = stream.tail.was_announced();
        let back = if is_quiet { 0 } else { turn % span };
        let (sequence, held) = [newest - back, newest]
            .into_iter()
            .find_map(|sequence| stream.window.held(sequence).map(|held| (sequence, held)))?;
        Some(Sample::of(sequence, &held.leaf(), self.own, self.round, crypto))
    }

    /// Compares a digest's packet fingerprints with the packets held here, and sends its sender
    /// those that differ as evidence of equivocation.
    pub(in crate::multicast) fn compare_samples(
        &mut self,
        from: &Peer,
        digest: &Digest,
        cx: &mut Cx<'_>,
    ) {
        for Entry { stream, sample, .. } in &digest.entries {
            let Some(sample) = sample else { continue };
            let held =
                self.streams.get(stream).and_then(|stream| stream.window.held(sample.sequence));
            let Some(held) = held else { continue };
            let own = Sample::of(sample.sequence, &held.leaf(), from.id, digest.round, cx.crypto);
            if own == *sample {
                continue;
            }
            if !cx.equivocators.may_show() {
                cx.stats.exhibits_over_budget += 1;
                return;
            }
            let exhibits = self.exhibit(stream, sample.sequence).into_iter().collect();
            cx.outbox.later(from.address, Content::exhibits(exhibits));
        }
    }

    /// Drops all streams of a member that has equivocated, so that its packets are no longer
    /// relayed, buffered or delivered.
    pub(crate) fn expel(&mut self, sender: MemberId, members: &mut Members) {
        for id in self.streams.select(|id| id.sender == sender) {
            self.remove_stream(&id, members);
        }
        self.repair.claims.forget(sender);
        self.repair.peers.forget(sender);
    }
}
