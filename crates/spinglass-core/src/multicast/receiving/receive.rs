//! Receiving: verifies packets, adds them to their streams and forwards them.
//!
//! A *run* is consecutive packets of one burst that arrive together, with a proof each or in
//! fragments. It is verified and stored as a whole, and accounted for once unless it fills holes.
//! Duplicates and the first packets of a stream are handled one by one, with the same result.

use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;

use bytes::Bytes;

use super::equivocation::is_conflicting;
use super::reassembly::Reassembled;
use crate::config::Dissemination;
use crate::crypto::{Crypto, Hash, PublicKey};
use crate::event::Reject;
use crate::id::{MemberId, Sequence, StreamId};
use crate::interest::share::PacketKey;
use crate::multicast::flow::pace::Arrival;
use crate::multicast::retention::keep::{TAIL_ROUNDS, UNKNOWN_ROUNDS};
use crate::multicast::streams::slot::Accepted;
use crate::multicast::{Cx, Multicast};
use crate::packet::held::{HeldRun, UNSHARED_BYTES};
use crate::packet::proof::RunProof;
use crate::trace::Seen;
use crate::wire::frame::Role;
use crate::wire::multicast::fragment::Fragment;
use crate::wire::multicast::packet::{PacketHeader, PacketRef};
use crate::wire::outbox::Way;

/// How a packet arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Via {
    Spread,
    Repair,
}

/// The last hop of a received packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Hop {
    pub(crate) via: Via,
    pub(crate) role: Role,
    /// The member that encrypted and sent the datagram, which need not be the packet's publisher.
    pub(crate) from: MemberId,
    /// The address that the datagram came from.
    pub(crate) source: SocketAddr,
}

impl Hop {
    fn trace(&self, stream: StreamId, run: &HeldRun, cx: &mut Cx<'_>) {
        if !cx.tracer.is_enabled() {
            return;
        }
        let seen = || Seen::Received { from: self.from, repaired: self.via == Via::Repair };
        for (sequence, _) in run.iter().filter(|(_, held)| held.starts_message()) {
            cx.tracer.note(cx.now, stream, sequence, seen);
        }
    }
}

/// A packet that parsed, waiting for its batch to be hashed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) packet: PacketRef<'a>,
    pub(crate) hop: Hop,
}

impl Candidate<'_> {
    /// Whether `next` directly follows this packet in the same signed burst and over the same hop,
    /// so that both can be verified together.
    pub(crate) fn precedes(&self, next: &Self) -> bool {
        let (bytes, next_bytes) = (self.packet.bytes.len(), next.packet.bytes.len());
        let ends_burst = next.packet.index + 1 == next.packet.count;
        next.packet.follows(&self.packet)
            && self.hop == next.hop
            && (next_bytes == bytes || next_bytes < bytes && ends_burst)
            && bytes < UNSHARED_BYTES
    }
}

impl Multicast {
    /// Whether this member's acknowledgments advertise that it accepts packet batches split into
    /// fragments.
    pub(crate) fn invites_fragments(&self) -> bool {
        self.runs.as_ref().is_none_or(|runs| runs.reassembly.invites_fragments())
    }

    /// Stops advertising support for fragments for a while, after packets reassembled from them
    /// were rejected.
    pub(crate) fn on_refused_fragments(&mut self) {
        self.runs.get_or_insert_default().reassembly.on_failure();
    }

    /// Stores a received fragment, and returns the reassembled packet batch if that is now
    /// complete.
    pub(crate) fn on_fragment(
        &mut self,
        hop: &Hop,
        fragment: &Fragment<'_>,
        crypto: &mut dyn Crypto,
    ) -> Result<Option<Reassembled>, Reject> {
        let runs = self.runs.get_or_insert_default();
        let run = runs.reassembly.add(hop, fragment, &mut runs.pool, self.round, crypto);
        run.map_err(|_| Reject::Malformed)
    }

    /// Verifies and stores a reassembled packet batch as a whole. `false`: no packet was accepted,
    /// and they must be handled one by one.
    pub(crate) fn on_reassembled(&mut self, hop: &Hop, run: &Reassembled, cx: &mut Cx<'_>) -> bool {
        let id = run.first.stream;
        let Some(key) = self.key_for_run(&id, run.packets.range(), cx) else { return false };
        let checks = &mut cx.stats.signatures_checked;
        let is_valid = self.bursts.verify_run(id, &run.proof, &key, checks, cx.crypto);
        if is_valid {
            self.accept_run(id, hop, run.packets.clone(), cx);
        }
        is_valid
    }

    /// Verifies and stores as one batch separate packets of which each
    /// [precedes](Candidate::precedes) the next. Returns `false` if they must be handled one by
    /// one.
    pub(crate) fn on_run(&mut self, run: &[Candidate<'_>], cx: &mut Cx<'_>) -> bool {
        let Some(Candidate { packet, hop }) = run.first() else { return false };
        let (id, first) = (packet.header.stream, packet.header.sequence.0);
        let Some(key) = self.key_for_run(&id, first..first + run.len() as u64, cx) else {
            return false;
        };
        let packets = run.iter().map(|candidate| &candidate.packet);
        let leaves: Vec<&[u8]> = packets.clone().map(|packet| packet.leaf).collect();
        let Some(proof) = RunProof::of_packets(packets, &leaves, cx.crypto) else { return false };
        let checks = &mut cx.stats.signatures_checked;
        if !self.bursts.verify_run(id, &proof, &key, checks, cx.crypto) {
            return false;
        }
        let pool = &mut self.runs.get_or_insert_default().pool;
        for run in HeldRun::pack(first, &leaves, &proof, pool, self.round) {
            self.accept_run(id, hop, run, cx);
        }
        true
    }

    /// The sender's public key, if these packets can be verified as one batch: all are new, and
    /// none starts its stream.
    fn key_for_run(&self, id: &StreamId, run: Range<u64>, cx: &mut Cx<'_>) -> Option<PublicKey> {
        let stream = self.streams.get_active(id)?;
        let is_steady = (run.start..run.end.min(stream.window.high()))
            .all(|it| stream.window.holes().contains_key(&it))
            && stream.is_steady()
            && self.early_among(id, run).is_none();
        let (key, _) = cx.members.key_of(id.sender)?;
        (is_steady && id.sender != self.own).then_some(key)
    }

    /// Forwards new, verified packets if they were spread, and adds them to their stream.
    fn accept_run(&mut self, id: StreamId, hop: &Hop, run: HeldRun, cx: &mut Cx<'_>) {
        if let Some(run) = self.pass_on(id, hop, run, cx) {
            self.store_run(id, hop, run, cx);
        }
        self.release_early(id, false, cx);
    }

    /// Forwards packets if they were spread. Returns them, unless they must wait for earlier ones.
    fn pass_on(
        &mut self,
        id: StreamId,
        hop: &Hop,
        run: HeldRun,
        cx: &mut Cx<'_>,
    ) -> Option<HeldRun> {
        if hop.via == Via::Repair {
            return Some(run);
        }
        self.forward_run(id, hop.role, &run, cx);
        self.streams.peek_mut(&id)?.upstream.on_forwarded(hop.from, Sequence(run.range().end - 1));
        self.resequence(id, hop, run, cx.now)
    }

    /// Adds consecutive, verified packets to their stream.
    pub(in crate::multicast) fn store_run(
        &mut self,
        id: StreamId,
        hop: &Hop,
        mut run: HeldRun,
        cx: &mut Cx<'_>,
    ) {
        // One by one as long as they fill holes, or open some. The stream joins them again.
        loop {
            let Some(stream) = self.streams.get(&id) else { return };
            let sequence = run.range().start;
            if sequence == stream.window.high() && hop.via == Via::Spread {
                break;
            }
            let rest = run.split_off(sequence + 1);
            // Making room for one packet may have given up the next.
            if stream.window.wants(sequence) {
                let age = if hop.via == Via::Repair { self.age_of(&id, hop.via) } else { 0 };
                self.accept(&run.head().header(), hop, run, age, cx);
            }
            let Some(rest) = rest else { return };
            run = rest;
        }
        hop.trace(id, &run, cx);
        let Some(stream) = self.streams.get_mut(&id) else { return };
        let (packets, bytes) = (run.packets(), run.bytes());
        self.buffered.add(&run);
        stream.append(run, cx.now, self.round);
        stream.count_received(packets, bytes);
        cx.stats.packets_received += packets as u64;
        let arrival = Arrival { expected: packets as u64, missed: 0, is_late: false };
        self.repair.loss.note(arrival);
        self.pace.note(id.sender, bytes, arrival, self.round);
        self.watch_tail(id, cx);
        self.make_room(id, cx.now);
    }

    /// Estimates the age in rounds of an arriving packet, assuming that it is its stream's newest.
    fn age_of(&self, id: &StreamId, via: Via) -> u32 {
        match via {
            _ if self.has_ended(id) => UNKNOWN_ROUNDS,
            Via::Repair => self.age_repaired(id),
            Via::Spread => 0,
        }
    }

    /// Whether a packet is worth hashing: a cheap check before any cryptography.
    pub(crate) fn wants(
        &mut self,
        candidate: &Candidate<'_>,
        cx: &mut Cx<'_>,
    ) -> Result<bool, Reject> {
        let header = candidate.packet.header;
        if header.stream.sender == self.own {
            return Err(Reject::Own);
        }
        if self.streams.is_dormant(&header.stream) {
            self.rate_stream(header.stream, cx);
        }
        if let Some(stream) = self.streams.get(&header.stream) {
            if self.is_nothing_to_us(stream.sampling.sieve().rating(), &header, cx) {
                return Ok(false);
            }
            let is_early = self.early(&header.stream, header.sequence.0).is_some();
            if stream.window.wants(header.sequence.0) && !is_early
                || is_conflicting(stream, &candidate.packet)
            {
                return Ok(true);
            }
            self.note_duplicate(candidate, cx);
            return Ok(false);
        }
        // A packet may wait in a queue until its sender is forgotten, with its positions.
        let is_forgotten = candidate.hop.via == Via::Spread && self.has_ended(&header.stream);
        if is_forgotten
            || self.position(&header.stream).is_some_and(|it| header.sequence.0 < it.next)
        {
            self.note_duplicate(candidate, cx);
            return Ok(false);
        }
        let StreamId { topic, sender, incarnation } = header.stream;
        let fraction = self.share_in_all(topic, cx).rating;
        if self.is_nothing_to_us(fraction, &header, cx) {
            return Ok(false);
        }
        cx.members.key_in_incarnation(sender, incarnation)?;
        Ok(true)
    }

    fn note_duplicate(&mut self, candidate: &Candidate<'_>, cx: &mut Cx<'_>) {
        match candidate.hop.via {
            Via::Spread => {
                cx.stats.spread_surplus += 1;
                let stream = self.streams.get(&candidate.packet.header.stream);
                if stream.is_some_and(|stream| stream.upstream.delays(self.round)) {
                    // A repair has overtaken it.
                    self.repair.plan.on_late_packet(&self.config);
                }
            }
            Via::Repair => {
                cx.stats.repairs_surplus += 1;
                self.note_answer(candidate.hop.from, cx);
            }
        }
    }

    /// Verifies a packet by its hash `leaf` and adds it to its stream, creating the stream if
    /// needed. `bytes` is the copy to buffer.
    pub(crate) fn on_packet(
        &mut self,
        candidate: &Candidate<'_>,
        leaf: Hash,
        bytes: Bytes,
        cx: &mut Cx<'_>,
    ) -> Result<(), Reject> {
        let Candidate { packet, hop: hop @ Hop { via, .. } } = candidate;
        let id = packet.header.stream;
        // Checked again: an earlier packet of the batch may have been the same.
        if !self.wants(candidate, cx)? {
            return Ok(());
        }
        let Some((key, _)) = cx.members.key_of(id.sender) else {
            return Err(Reject::UnknownSender);
        };
        let checks = &mut cx.stats.signatures_checked;
        if !self.bursts.verify(packet, leaf, &key, checks, cx.crypto) {
            return Err(Reject::Forged);
        }
        if self.on_conflicting_packet(packet, &bytes) {
            return Ok(());
        }
        self.revive(id, cx);
        let age = self.age_of(&id, *via);
        match self.streams.get(&id) {
            None => self.begin_stream(packet, *via, age, cx),
            Some(stream)
                if stream.sampling.is_raised()
                    && packet.header.sequence.0 >= stream.window.high() =>
            {
                self.resume(&packet.header, *via == Via::Repair, cx);
            }
            Some(stream) if !stream.start.has_first() => {
                self.start_after_old(&packet.header, age, cx);
            }
            Some(_) => (),
        }
        if let Some(held) = self.pass_on(id, hop, HeldRun::single(packet, bytes, self.round), cx) {
            self.accept(&packet.header, hop, held, age, cx);
        }
        self.release_early(id, false, cx);
        Ok(())
    }

    /// Adds a new, verified packet to its stream.
    fn accept(
        &mut self,
        header: &PacketHeader,
        hop: &Hop,
        held: HeldRun,
        age: u32,
        cx: &mut Cx<'_>,
    ) {
        let (via, bytes) = (hop.via, held.bytes());
        let (id, round) = (header.stream, self.round);
        // Packets that wait for a hole would be lost with a jump. But a flush would also end the
        // wait for the sender's response, which shows what was missed before the first packet.
        if self.streams.get(&id).is_some_and(|it| it.window.would_jump(header.sequence.0))
            && !self.is_starting(&id)
        {
            self.flush_stream(id, cx);
        }
        let Some(stream) = self.streams.get_mut(&id) else { return };
        hop.trace(id, &held, cx);
        self.buffered.add(&held);
        let accepted = stream.accept(header, held, age, cx.now, round);
        cx.stats.packets_received += 1;
        let is_kept = age > TAIL_ROUNDS || accepted.filled.is_some_and(|hole| hole.is_kept);
        let arrival = self.note_arrival(via, accepted, hop.from, cx);
        if !is_kept {
            self.pace.note(id.sender, bytes, arrival, round);
        }
        if via == Via::Repair {
            self.repair.catch_up.note(bytes);
            self.note_answer(hop.from, cx);
        }
        if via == Via::Repair && age <= TAIL_ROUNDS {
            self.repaired(header, hop, is_kept, cx);
        }
        if let Some(hole) = self.streams.get(&id).filter(|stream| !stream.window.holes().is_empty())
        {
            self.watch_holes(accepted.advance, hole.id, cx);
        }
        self.watch_tail(id, cx);
        self.make_room(id, cx.now);
    }

    /// Passes on a packet that came by repair: this member's children in its tree may lack it, too,
    /// and so may the whole region, if it came from another one.
    fn repaired(&mut self, header: &PacketHeader, hop: &Hop, is_kept: bool, cx: &mut Cx<'_>) {
        let (id, sequence) = (header.stream, header.sequence.0);
        let is_from_afar = !cx.members.is_near(hop.from) && !cx.members.is_near(id.sender);
        if is_from_afar && self.config.dissemination == Dissemination::Trees {
            cx.outbox.packets(id, Way::Crown, sequence, sequence + 1);
        } else if !is_kept {
            self.announce_to_children(id, sequence, cx);
        }
    }

    /// Updates the measured loss, reordering and round trips after a packet's arrival. Returns its
    /// effect on the loss.
    fn note_arrival(
        &mut self,
        via: Via,
        accepted: Accepted,
        from: MemberId,
        cx: &mut Cx<'_>,
    ) -> Arrival {
        let Accepted { filled, advance } = accepted;
        let is_repair = via == Via::Repair;
        let arrival = Arrival {
            expected: advance,
            missed: advance.saturating_sub(u64::from(!is_repair)),
            is_late: !is_repair && filled.is_some(),
        };
        self.repair.loss.note(arrival);
        if is_repair {
            self.repair.gossip.on_loss();
        }
        cx.stats.repairs_received += u64::from(is_repair && filled.is_some());
        let Some(hole) = filled else { return arrival };
        if via == Via::Spread {
            if hole.asked.is_some() {
                self.repair.plan.on_late_packet(&self.config);
            }
        } else if let Some((whom, Some(asked))) = hole.first
            && cx.members.address_of(from) == Some(whom)
        {
            self.note_round_trip(whom, asked, cx);
        }
        arrival
    }

    /// Forwards consecutive packets along the multicast tree, as one batch if they are known to
    /// have the same destinations.
    fn forward_run(&self, stream: StreamId, role: Role, run: &HeldRun, cx: &mut Cx<'_>) {
        let key = |sequence, load| PacketKey { stream, sequence, load };
        let first = key(run.range().start, run.head().load());
        if self.config.dissemination == Dissemination::Trees
            || cx.members.have_one_fraction(stream.topic, first.load)
                && run.iter().all(|(_, held)| held.load() == first.load)
        {
            return self.forward(first, role, run.packets() as u64, cx);
        }
        for (sequence, held) in run.iter() {
            self.forward(key(sequence, held.load()), role, 1, cx);
        }
    }

    /// Forwards packets along their sender's tree, before they are delivered here.
    fn forward(&self, key: PacketKey, role: Role, packets: u64, cx: &mut Cx<'_>) {
        let shape = self.config.tree_shape();
        let mut send =
            |way| cx.outbox.packets(key.stream, way, key.sequence, key.sequence + packets);
        match self.config.dissemination {
            Dissemination::Gossip => (),
            Dissemination::Trees if role == Role::Substitute => send(Way::Substitute),
            Dissemination::Trees if role == Role::Assistant => send(Way::Assistant),
            Dissemination::Trees => send(Way::Tree { zones_only: role == Role::Leaf }),
            Dissemination::Both
                if !cx.members.is_near(key.stream.sender)
                    && cx.members.tree(&key, shape).is_region_head =>
            {
                send(Way::Tree { zones_only: true });
                send(Way::Multicast);
            }
            Dissemination::Multicast | Dissemination::Both => {
                // Packets that few of the region take go along a tree there.
                if !cx.members.is_widely_taken(&key) {
                    send(Way::Multicast);
                }
            }
        }
    }
}
