//! Receiving: verifies packets, adds them to their streams and forwards them.
//!
//! A *run* is consecutive packets of one burst that arrive together. It is verified and copied in
//! one pass, and accounted for once unless it fills holes. Repairs, duplicates and the first
//! packets of a stream are handled one by one, with the same result.

use core::net::SocketAddr;

use bytes::Bytes;

use super::equivocation::is_conflicting;
use super::held::{Held, UNSHARED_BYTES};
use super::keep::{NOTHING, TAIL_ROUNDS, UNKNOWN_ROUNDS};
use super::pace::Arrival;
use super::packet::{NO_FIRST, PacketHeader, PacketRef};
use super::slot::Accepted;
use super::{Cx, Multicast};
use crate::config::Dissemination;
use crate::event::Reject;
use crate::id::{MemberId, StreamId};
use crate::interest::rating::Rating;
use crate::security::crypto::Hash;
use crate::trace::Seen;
use crate::wire::frame::Role;
use crate::wire::outbox::Way;

/// How a packet arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Via {
    Spread,
    Repair,
}

/// A packet that parsed, waiting for its batch to be hashed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) packet: PacketRef<'a>,
    pub(crate) via: Via,
    pub(crate) role: Role,
    /// The member that sealed its datagram.
    pub(crate) from: MemberId,
    /// The address that the datagram came from.
    pub(crate) source: SocketAddr,
}

impl Candidate<'_> {
    /// Whether it forms a run with the packet that arrived after it.
    pub(crate) fn precedes(&self, next: &Self) -> bool {
        next.packet.follows(&self.packet)
            && (self.via, next.via) == (Via::Spread, Via::Spread)
            && (self.from, self.source, self.role) == (next.from, next.source, next.role)
            && self.packet.bytes.len() < UNSHARED_BYTES
    }

    fn trace(&self, cx: &mut Cx<'_>) {
        let PacketHeader { stream, sequence, first, .. } = self.packet.header;
        if first != NO_FIRST {
            let seen = || Seen::Received { from: self.from, repaired: self.via == Via::Repair };
            cx.tracer.note(cx.now, stream, sequence.0, seen);
        }
    }
}

impl Multicast {
    /// Handles packets of which each [precedes](Candidate::precedes) the next. `false`: none was
    /// accepted, and they must be handled one by one.
    pub(crate) fn on_run(&mut self, run: &[Candidate<'_>], cx: &mut Cx<'_>) -> bool {
        let Some(first) = run.first() else { return false };
        let PacketHeader { stream: id, sequence, .. } = first.packet.header;
        let is_steady = self.streams.get_active(&id).is_some_and(|stream| {
            (sequence.0..stream.high()).take(run.len()).all(|it| stream.holes().contains_key(&it))
                && stream.sieve().rating() > Rating::NONE
                && !stream.is_raised()
                && stream.deliver_from != NOTHING
        });
        let key = cx.members.key_of(id.sender).filter(|_| is_steady && id.sender != self.own);
        let Some((key, _)) = key else { return false };
        let packets = run.iter().map(|candidate| &candidate.packet);
        let checks = &mut cx.stats.signatures_checked;
        if !self.bursts.verify_run(packets, &key, checks, cx.crypto) {
            return false;
        }
        let size = run.iter().map(|candidate| candidate.packet.bytes.len()).max().unwrap_or(1);
        let mut rest = run;
        while let Some(stream) = self.streams.get_mut(&id).filter(|_| !rest.is_empty()) {
            let (part, later) =
                rest.split_at((stream.slabs.room(size) / size).clamp(1, rest.len()));
            let held = Held::run(part.iter().map(|it| &it.packet), &mut stream.slabs, self.round);
            self.accept_run(id, part, held, cx);
            rest = later;
        }
        true
    }

    /// Adds consecutive, verified packets to their stream.
    fn accept_run(
        &mut self,
        id: StreamId,
        mut rest: &[Candidate<'_>],
        mut held: impl Iterator<Item = Held>,
        cx: &mut Cx<'_>,
    ) {
        // One by one as long as they fill holes, or open some.
        let (stream, last) = loop {
            let Some((first, last)) = rest.first().zip(rest.last()) else { return };
            let Some(stream) = self.streams.get_mut(&id) else { return };
            let sequence = first.packet.header.sequence.0;
            if sequence == stream.high() {
                break (stream, last);
            }
            // Making room for one packet may have given up the next.
            if let Some(held) = held.next().filter(|_| stream.wants(sequence)) {
                self.accept(first, held, 0, cx);
            }
            rest.split_off_first();
        };
        let bytes = rest.iter().map(|candidate| candidate.packet.bytes.len()).sum();
        stream.append(held, &last.packet.header, cx.now, self.round);
        stream.count_received(rest.len(), bytes);
        stream.upstream.on_forwarded(last.from, last.packet.header.sequence);
        self.buffered.packets += rest.len();
        self.buffered.bytes += bytes;
        cx.stats.packets_received += rest.len() as u64;
        let arrival = Arrival { expected: rest.len() as u64, missed: 0, is_late: false };
        self.loss.note(arrival);
        self.pace.note(id.sender, bytes, arrival, self.round);
        rest.iter().for_each(|candidate| candidate.trace(cx));
        self.forward_run(rest, cx);
        self.watch_tail(id, cx);
        self.make_room(id, cx.now);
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
            if self.is_nothing_to_us(stream.sieve().rating(), &header, cx) {
                return Ok(false);
            }
            if stream.wants(header.sequence.0) || is_conflicting(stream, &candidate.packet) {
                return Ok(true);
            }
            self.note_duplicate(candidate, cx);
            return Ok(false);
        }
        // A packet may wait in a queue until its sender is forgotten, with its positions.
        let is_forgotten = candidate.via == Via::Spread && self.has_ended(&header.stream);
        if is_forgotten
            || self.position(&header.stream).is_some_and(|it| header.sequence.0 < it.next)
        {
            self.note_duplicate(candidate, cx);
            return Ok(false);
        }
        let StreamId { topic, sender, incarnation } = header.stream;
        let rating = self.share_in_all(topic, cx).rating;
        if self.is_nothing_to_us(rating, &header, cx) {
            return Ok(false);
        }
        cx.members.key_in_incarnation(sender, incarnation)?;
        Ok(true)
    }

    fn note_duplicate(&mut self, candidate: &Candidate<'_>, cx: &mut Cx<'_>) {
        match candidate.via {
            Via::Spread => {
                cx.stats.spread_surplus += 1;
                let stream = self.streams.get(&candidate.packet.header.stream);
                if stream.is_some_and(|stream| stream.upstream.delays(self.round)) {
                    // A repair has overtaken it.
                    self.lengthen_gap_wait();
                }
            }
            Via::Repair => {
                cx.stats.repairs_surplus += 1;
                self.note_answer(candidate.from, cx);
            }
        }
    }

    /// Handles a packet whose leaf has been hashed; `bytes` is a copy of it to hold.
    pub(crate) fn on_packet(
        &mut self,
        candidate: &Candidate<'_>,
        leaf: Hash,
        bytes: Bytes,
        cx: &mut Cx<'_>,
    ) -> Result<(), Reject> {
        let Candidate { packet, via, .. } = candidate;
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
        let age = match via {
            _ if self.has_ended(&id) => UNKNOWN_ROUNDS,
            Via::Repair => self.age_repaired(&id),
            Via::Spread => 0,
        };
        match self.streams.get(&id) {
            None => self.begin_stream(packet, age, cx),
            Some(stream) if stream.is_raised() && packet.header.sequence.0 >= stream.high() => {
                self.resume(&packet.header, *via == Via::Repair, cx);
            }
            Some(stream) if stream.deliver_from == NOTHING => {
                self.start_after_old(&packet.header, age, cx);
            }
            Some(_) => (),
        }
        self.accept(candidate, Held::single(packet, bytes, self.round), age, cx);
        Ok(())
    }

    /// Adds a new, verified packet to its stream.
    fn accept(&mut self, candidate: &Candidate<'_>, held: Held, age: u32, cx: &mut Cx<'_>) {
        let Candidate { packet, via, .. } = candidate;
        let (id, round) = (packet.header.stream, self.round);
        let Some(stream) = self.streams.get_mut(&id) else { return };
        let accepted = stream.accept(&packet.header, held, age, cx.now, round);
        if *via == Via::Spread {
            stream.upstream.on_forwarded(candidate.from, packet.header.sequence);
        }
        self.buffered.packets += 1;
        self.buffered.bytes += packet.bytes.len();
        cx.stats.packets_received += 1;
        candidate.trace(cx);
        let is_kept = age > TAIL_ROUNDS || accepted.filled.is_some_and(|hole| hole.is_kept);
        accepted.filled.iter().for_each(|hole| self.on_hole_filled(id, hole, cx));
        let arrival = self.note_arrival(*via, accepted, candidate.from, cx);
        if !is_kept {
            self.pace.note(id.sender, packet.bytes.len(), arrival, round);
        }
        if *via == Via::Repair {
            self.catch_up.note(packet.bytes.len());
            if !cx.paths.is_local(candidate.source)
                && let Some(stream) = self.streams.peek_mut(&id)
            {
                stream.request_credit.on_repair();
            }
            self.note_answer(candidate.from, cx);
        }
        if *via == Via::Repair && age <= TAIL_ROUNDS {
            self.repaired(candidate, is_kept, cx);
        }
        if *via == Via::Spread {
            self.forward(candidate, 1, cx);
        }
        if let Some(hole) = self.streams.get(&id).filter(|stream| !stream.holes().is_empty()) {
            self.watch_holes(accepted.advance, hole.id, cx);
        }
        self.watch_tail(id, cx);
        self.make_room(id, cx.now);
    }

    /// Passes on a packet that came by repair: this member's children in its tree may lack it, too,
    /// and so may the whole region, if it came from another one.
    fn repaired(&mut self, candidate: &Candidate<'_>, is_kept: bool, cx: &mut Cx<'_>) {
        let (id, sequence) = (candidate.packet.header.stream, candidate.packet.header.sequence.0);
        let is_from_afar = !cx.members.is_near(candidate.from) && !cx.members.is_near(id.sender);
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
        self.loss.note(arrival);
        cx.stats.repairs_received += u64::from(is_repair && filled.is_some());
        let Some(hole) = filled else { return arrival };
        if via == Via::Spread {
            if hole.asked.is_some() {
                self.lengthen_gap_wait();
            }
        } else if let Some((whom, Some(asked))) = hole.first
            && cx.members.address_of(from) == Some(whom)
        {
            self.note_round_trip(whom, asked, cx);
        }
        arrival
    }

    /// Notes that a requested packet was only late: the next request waits longer.
    fn lengthen_gap_wait(&mut self) {
        self.gap_wait = (self.gap_wait * 5 / 4).min(self.config.round);
    }

    /// Forwards consecutive packets, as many at once as are known to take the same way.
    fn forward_run(&self, run: &[Candidate<'_>], cx: &mut Cx<'_>) {
        for run in run.chunk_by(|a, b| a.packet.header.load == b.packet.header.load) {
            let Some(first) = run.first() else { continue };
            let PacketHeader { stream, load, .. } = first.packet.header;
            if self.config.dissemination == Dissemination::Trees
                || cx.members.have_one_rating(stream.topic, load)
            {
                self.forward(first, run.len() as u64, cx);
            } else {
                run.iter().for_each(|candidate| self.forward(candidate, 1, cx));
            }
        }
    }

    /// Forwards packets along their sender's tree, before they are delivered here.
    fn forward(&self, first: &Candidate<'_>, packets: u64, cx: &mut Cx<'_>) {
        if self.pace.sheds() {
            return;
        }
        let (key, shape) = (first.packet.header.key(), self.config.tree_shape());
        let mut send =
            |way| cx.outbox.packets(key.stream, way, key.sequence, key.sequence + packets);
        match self.config.dissemination {
            Dissemination::Gossip => (),
            Dissemination::Trees if first.role == Role::Substitute => send(Way::Substitute),
            Dissemination::Trees => send(Way::Tree { zones_only: first.role == Role::Leaf }),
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
