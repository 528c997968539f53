//! Packets become datagrams. They are sealed once for all destinations whose windows are open, and
//! wait in the queues of the other paths.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::ops::Range;

use super::Node;
use super::sealer::{Sealer, Taken};
use super::transmit::{INTRODUCTION_BYTES, RUN_BYTES_MAX};
use crate::config::Dissemination;
use crate::event::{DESTINATIONS_MAX, Destinations, Transmit};
use crate::id::{MemberId, StreamId};
use crate::interest::share::PacketKey;
use crate::members::Introductions;
use crate::multicast::{Cx, HeldRef, Multicast};
use crate::time::Instant;
use crate::transport::{FlowId, Publisher, Queued, Sent, cost};
use crate::wire::Put as _;
use crate::wire::frame::{self, FRAME_HEADER_BYTES, PacketKind, ReplyPort, Role};
use crate::wire::jumbo::{JUMBO_DATAGRAM_BYTES, JUMBO_PACKETS};
use crate::wire::link::OVERHEAD_BYTES;
use crate::wire::outbox::{Content, Route, Run, Way};

/// Sending this many packets at once may fill a network queue, so a new path's round trip is
/// measured first.
const BURST_PACKETS: u64 = 4;
/// This many separate queued repairs for one member show that it is catching up, so they are merged
/// into one send.
const SCATTERED_RUNS: usize = 12;

/// Packets that are about to be sent.
#[derive(Debug, Clone, Copy)]
struct Batch {
    flow: FlowId,
    /// The reply port of the packets' single destination, if it differs from the usual port.
    port: Option<ReplyPort>,
    /// Whether the packets are forwarded along a multicast tree.
    is_forwarded: bool,
    role: Role,
    source: Source,
    segments_max: usize,
}

impl Batch {
    const fn frame_kind(self) -> (PacketKind, Role) {
        (self.flow.kind(), self.role)
    }
}

#[derive(Debug, Clone, Copy)]
enum Source {
    /// The stream's packets in this half-open range of sequence numbers, as far as they are still
    /// buffered.
    Stream(u64, u64),
    /// The packets queued for this address, up to and including the first that exceeds the given
    /// byte budget.
    Queue(SocketAddr, u64),
}

impl Node {
    /// Writes as many packets of the first queued range as fit in one send, or first the member
    /// records that its destinations need.
    pub(super) fn write_run(
        &mut self,
        mut run: Run,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        self.members.follow_table(&self.table);
        self.note_socket_state();
        let held = self.multicast.packets(&run.stream);
        // Packets that were released meanwhile are not sent.
        let first = (run.from..run.until).find_map(|it| Some((it, cost(held(it)?.len()))));
        drop(held);
        let Some((from, packet_bytes)) = first else {
            self.outbox.sent(run.until);
            return None;
        };
        run.from = from;
        let first = self.multicast.key(&run.stream, from);
        run.until = self.same_way_until(&run, &first);
        let Some((mut to, kind)) = self.resolve(&run, &first, now) else {
            self.outbox.sent(run.until);
            return None;
        };
        let bundled = if self.jumbo_reaches(&to) { JUMBO_PACKETS } else { 1 };
        let most = ((segments_max * bundled) as u64).min(RUN_BYTES_MAX as u64 / packet_bytes);
        let mut packets = (run.until - from).min(most.max(1));
        if run.until - from >= BURST_PACKETS && self.measure_new_paths(&to) {
            return None;
        }
        let (mut open, mut full) = (Vec::new(), Vec::new());
        if let Destinations::Members(members) = &mut to {
            if matches!(run.way, Way::Tree { zones_only: false } | Way::Substitute | Way::Assistant)
            {
                let cx = &mut cx!(self, now);
                full.extend(self.multicast.delegate(members, run.way, &first, cx));
                full.extend(self.multicast.take_detours(members, &first, cx));
            }
            let (windows, before) = (windows!(self), (packets - 1) * packet_bytes);
            if kind == PacketKind::Spread {
                let all = members.iter().chain(full.iter().map(|(to, _)| to));
                for to in all {
                    windows.grant_window(*to, now);
                    if matches!(run.way, Way::Substitute | Way::Assistant) {
                        windows.take_over(*to, first.load.plain().bytes_per_second(), now);
                    }
                    windows.note_lag(*to, first.load.is_narrow(), now);
                }
            }
            // A path's queue joins scattered repairs into one send, and lets new packets go first.
            let is_scattered = self.outbox.begins_with_repairs(SCATTERED_RUNS);
            // It also keeps a member that stalls from deciding the form for its siblings.
            let has_clean = members.iter().any(|to| windows.takes_fragments(*to, now));
            let closed = members.extract_if(.., |to| {
                !windows.admits(*to, before, now)
                    || is_scattered
                    || has_clean
                        && !windows.takes_fragments(*to, now)
                        && windows.needs_substitute(*to, now)
            });
            full.extend(closed.map(|to| (to, Role::Forwarder)));
            // A centre may have more edge zones than one send has destinations.
            let further = members.drain(members.len().min(DESTINATIONS_MAX)..);
            full.extend(further.map(|to| (to, Role::Forwarder)));
            open.clone_from(members);
        }
        let (flow, port) = (FlowId::new(run.stream, kind), run.port);
        let mut transmit = None;
        if !open.is_empty() || full.is_empty() {
            let is_forwarded =
                matches!(run.way, Way::Tree { .. } | Way::Substitute | Way::Assistant | Way::Crown);
            let source = Source::Stream(from, run.until);
            let batch =
                Batch { flow, port, is_forwarded, role: Role::Forwarder, source, segments_max };
            let taken;
            (transmit, taken) = self.write_batch(batch, to, now, buffer);
            packets = taken.packets;
            for to in open {
                if is_forwarded {
                    let sent = queued(&self.multicast, run.stream, from..from + packets, now);
                    windows!(self).keep(to, run.stream, sent, now);
                }
                self.count_data(to, batch, &taken, now);
            }
        }
        self.enqueue(&full, flow, port, from..from + packets, now);
        self.outbox.sent(from + packets);
        transmit
    }

    /// Asks for acknowledgments on paths that have never had one, so that their round trips are
    /// measured without the queue that a burst makes. Returns whether there are any.
    fn measure_new_paths(&mut self, to: &Destinations) -> bool {
        let Destinations::Members(members) = to else { return false };
        let mut are_new = false;
        for to in members.iter().filter(|to| windows!(self).is_new(**to)) {
            self.outbox.add(Route::to(*to), Content::AckRequest);
            are_new = true;
        }
        are_new
    }

    fn enqueue(
        &mut self,
        paths: &[(SocketAddr, Role)],
        flow: FlowId,
        port: Option<ReplyPort>,
        sequences: Range<u64>,
        now: Instant,
    ) {
        let is_own = flow.stream.sender == self.own.id();
        let rtt = if is_own { core::time::Duration::ZERO } else { self.path_table.longest() };
        let publisher =
            Publisher { rtt, is_reliable: self.multicast.skips_stale(flow.stream.topic) };
        for (to, role) in paths {
            let packets = queued(&self.multicast, flow.stream, sequences.clone(), now);
            let packets = packets.map(|packet| packet.with_role(*role));
            windows!(self).enqueue(*to, port, flow, packets, publisher, now);
        }
    }

    /// Writes about `bytes` of the packets queued for `to`, and addresses them also to other paths
    /// that are ready for the same packets.
    pub(super) fn write_queued(
        &mut self,
        to: SocketAddr,
        flow: FlowId,
        bytes: u64,
        segments_max: usize,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> Option<Transmit> {
        let port = windows!(self).flow(to, &flow)?.port;
        let bytes = bytes.clamp(1, RUN_BYTES_MAX as u64);
        // The queue counts the packets with their proofs, which add a fifth.
        let bytes = if self.takes_fragments(to, flow, now) { bytes + bytes / 5 } else { bytes };
        let (is_forwarded, source) = (flow.kind() == PacketKind::Spread, Source::Queue(to, bytes));
        let role = windows!(self).role(to, &flow);
        let batch = Batch { flow, port, is_forwarded, role, source, segments_max };
        let paths = windows!(self).in_step_with(to, flow, bytes, now);
        let destinations = Destinations::Members(paths.clone());
        let (transmit, taken) = self.write_batch(batch, destinations, now, buffer);
        if flow == flow.resent() {
            self.multicast.limit_stats_mut().packets_resent += taken.packets * paths.len() as u64;
        }
        for to in paths {
            windows!(self).pop(to, flow, taken.packets as usize, now);
            self.count_data(to, batch, &taken, now);
            if is_forwarded && windows!(self).flow(to, &flow).is_none() {
                // The stream's announcements have left this member out.
                self.multicast.watch_tail(flow.stream, &mut cx!(self, now));
            }
        }
        transmit
    }

    /// Charges sent packets to a path's congestion window, and requests an acknowledgment if one is
    /// due.
    fn count_data(&mut self, to: SocketAddr, batch: Batch, taken: &Taken, now: Instant) {
        let stream = batch.is_forwarded.then_some(batch.flow.stream);
        let has_waited = matches!(batch.source, Source::Queue(..));
        let sent = Sent { bytes: taken.bytes, stream, has_waited };
        if taken.bytes > 0 && windows!(self).on_sent(to, sent, now) {
            self.outbox.add(Route::to(to), Content::AckRequest);
        }
    }

    /// Writes the first packets of a batch, or first the member records that its destinations need
    /// to verify them.
    fn write_batch(
        &mut self,
        batch: Batch,
        mut to: Destinations,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> (Option<Transmit>, Taken) {
        let (Batch { flow, port, .. }, nothing) = (batch, Taken::default());
        let sender = flow.stream.sender;
        let Introductions { mut unintroduced, just_now } =
            self.members.introduces(&to, sender, now);
        if unintroduced.as_ref().is_some_and(|it| self.owe_certificates(it, port, sender, now)) {
            return (None, nothing);
        }
        aim(&mut to, port);
        if let Some(unintroduced) = &mut unintroduced {
            aim(unintroduced, port);
        }
        let mut is_stranger = port.is_some_and(|port| !port.has_met);
        if batch.is_forwarded {
            is_stranger |= self.aim_packets(&mut to, now);
        }
        if unintroduced.is_some() || just_now || is_stranger {
            let capacity =
                self.config.get().link.datagram_bytes - OVERHEAD_BYTES - INTRODUCTION_BYTES;
            let packet = self.first_packet(batch);
            if let Some(packet) = packet.filter(|it| FRAME_HEADER_BYTES + it.len() <= capacity) {
                let (packet, kind) = (packet.to_vec(), batch.frame_kind());
                let transmit = self.write_introduction(to, sender, Some((kind, &packet)), buffer);
                return (Some(transmit), Taken::one(packet.len()));
            }
        }
        if let Some(unintroduced) = unintroduced {
            return (Some(self.write_introduction(unintroduced, sender, None, buffer)), nothing);
        }
        self.write_packets(batch, to, now, buffer)
    }

    fn first_packet(&self, Batch { flow, source, .. }: Batch) -> Option<HeldRef<'_>> {
        match source {
            Source::Stream(from, _) => self.multicast.packets(&flow.stream)(from),
            Source::Queue(to, _) => {
                Some(self.path_table.windows()?.flow(to, &flow)?.packets.front()?.packet.borrowed())
            }
        }
    }

    /// Whether the flow's packets are sent to `to` as compact fragmented batches rather than with a
    /// proof each.
    fn takes_fragments(&self, to: SocketAddr, flow: FlowId, now: Instant) -> bool {
        flow == FlowId::new(flow.stream, PacketKind::Spread)
            && self.path_table.windows().is_some_and(|windows| windows.takes_fragments(to, now))
    }

    /// Writes datagrams of equal size with the first packets of a batch.
    fn write_packets(
        &mut self,
        Batch { flow, role, source, segments_max, .. }: Batch,
        to: Destinations,
        now: Instant,
        buffer: &mut Vec<u8>,
    ) -> (Option<Transmit>, Taken) {
        let kind = flow.kind();
        let is_spread = kind == PacketKind::Spread;
        let bundle_bytes =
            if is_spread && self.jumbo_reaches(&to) { JUMBO_DATAGRAM_BYTES } else { 0 };
        let takes_fragments = |to: &SocketAddr| self.takes_fragments(*to, flow, now);
        let is_clean = matches!(&to, Destinations::Members(all) if all.iter().all(takes_fragments));
        let fragment_bytes = is_clean.then_some(self.config.get().link.datagram_bytes);
        let (link, crypto) = (&mut self.link, &mut *self.crypto);
        let mut sealer =
            Sealer { link, crypto, kind: (kind, role), bundle_bytes, segments_max, fragment_bytes };
        let ((segment_bytes, taken), waiting) = match source {
            Source::Stream(from, until) => {
                let held = self.multicast.packets(&flow.stream);
                (sealer.seal((from..until).map_while(&held), buffer), until - from)
            }
            Source::Queue(to, bytes) => {
                let flow = self.path_table.windows().and_then(|windows| windows.flow(to, &flow));
                let packets =
                    flow.into_iter().flat_map(|it| it.first(bytes)).map(|it| it.packet.borrowed());
                (sealer.seal(packets, buffer), flow.map_or(0, |it| it.packets.len() as u64))
            }
        };
        if is_spread {
            self.count_for_jumbo(&to, taken.packets, waiting);
        }
        let own = flow.stream.sender == self.own.id();
        self.count_packets(kind, own, taken.packets, buffer.len() as u64, &to);
        (Some(Transmit { to, segment_bytes }), taken)
    }

    /// Writes the member records that receivers need first: this member's, to decrypt, and the
    /// publisher's, to verify. Adds a packet if it fits, since a later datagram may overtake this
    /// one.
    fn write_introduction(
        &mut self,
        to: Destinations,
        sender: MemberId,
        packet: Option<((PacketKind, Role), &[u8])>,
        buffer: &mut Vec<u8>,
    ) -> Transmit {
        let begun = self.link.begin(true, buffer);
        let own = Arc::clone(&self.own);
        let of_sender = self.members.find(sender).filter(|record| record.id() != own.id());
        for record in core::iter::once(&own).chain(of_sender) {
            frame::put_record(|buffer| record.encode(buffer), buffer);
        }
        if let Some(((kind, role), packet)) = packet {
            frame::put_packet_with(kind, role, buffer, |body| body.put(packet));
        }
        self.link.seal(&begun, buffer, &mut *self.crypto);
        self.stats.introductions += 1;
        if let Some(((kind, _), _)) = packet {
            let is_own = sender == own.id();
            self.count_packets(kind, is_own, 1, buffer.len() as u64, &to);
        }
        Transmit { to, segment_bytes: buffer.len() }
    }

    fn count_packets(
        &mut self,
        kind: PacketKind,
        own: bool,
        packets: u64,
        bytes: u64,
        to: &Destinations,
    ) {
        match (kind, to) {
            (PacketKind::Repair, _) => {
                self.stats.repairs_sent += packets;
                self.stats.repair_bytes_sent += bytes;
            }
            (PacketKind::Spread, Destinations::Members(members)) if !own => {
                self.stats.packets_forwarded += packets * members.len() as u64;
            }
            (PacketKind::Spread, _) => (),
        }
    }

    /// The sequence number up to which the packets of `run` have the same destinations as its
    /// first.
    fn same_way_until(&mut self, run: &Run, first: &PacketKey) -> u64 {
        if matches!(run.way, Way::Repair(_) | Way::RepairMulticast) {
            return run.until;
        }
        let arity = self.config.get().multicast.tree_shape().arity;
        let held = self.multicast.packets(&run.stream);
        let key = |sequence| match held(sequence) {
            Some(held) => PacketKey { sequence, load: held.load(), ..*first },
            None => self.multicast.key(&run.stream, sequence),
        };
        let packets = (run.from + 1..run.until).map(key);
        self.members.first_of_other_cut(first, packets, arity).unwrap_or(run.until)
    }

    /// The current destinations of the first packet in a queued range; `None` if there are none.
    fn resolve(
        &mut self,
        run: &Run,
        packet: &PacketKey,
        now: Instant,
    ) -> Option<(Destinations, PacketKind)> {
        let multicast = &self.config.get().multicast;
        let (shape, has_trees) =
            (multicast.tree_shape(), multicast.dissemination != Dissemination::Multicast);
        let members = &mut self.members;
        let spread = |to: Vec<SocketAddr>| {
            (!to.is_empty()).then_some((Destinations::Members(to), PacketKind::Spread))
        };
        match run.way {
            Way::Multicast if members.is_widely_taken(packet) => {
                Some((Destinations::Multicast, PacketKind::Spread))
            }
            // The heads of other regions are served by `Way::Tree`.
            Way::Multicast if has_trees => spread(members.tree(packet, shape).agents.clone()),
            Way::Multicast => spread(members.tree(packet, shape).children(false)),
            Way::RepairMulticast => Some((Destinations::Multicast, PacketKind::Repair)),
            Way::Crown => spread(members.tree(packet, shape).crown.clone()),
            Way::Assistant => spread(
                [
                    members.tree(packet, shape).children(false),
                    members.later_siblings(packet, shape),
                ]
                .concat(),
            ),
            Way::Substitute => spread(
                [members.siblings(packet, shape), members.tree(packet, shape).children(false)]
                    .concat(),
            ),
            Way::Repair(to) => Some((Destinations::Members(alloc::vec![to]), PacketKind::Repair)),
            Way::Tree { zones_only } => {
                let (tree, windows) = (members.tree(packet, shape), self.path_table.windows());
                // A second copy shares the link of the first, and must not take its place.
                let is_full = |to: &SocketAddr| windows.is_some_and(|it| it.is_saturated(*to, now));
                let has_room = |to| !members.representatives_with(to).iter().any(is_full);
                let mut children = tree.children(zones_only);
                children.retain(|to| !tree.spares.contains(to) || has_room(*to));
                spread(children)
            }
        }
    }
}

/// Creates path queue entries for those packets in `sequences` that are still buffered.
fn queued(
    multicast: &Multicast,
    stream: StreamId,
    sequences: Range<u64>,
    now: Instant,
) -> impl Iterator<Item = Queued> {
    let held = multicast.packets(&stream);
    sequences.filter_map(move |sequence| Some(Queued::new(sequence, held(sequence)?.shared(), now)))
}

/// Directs packets to the port at which their destinations want them.
fn aim(to: &mut Destinations, port: Option<ReplyPort>) {
    if let (Some(port), Destinations::Members(members)) = (port, to) {
        for member in members.iter_mut() {
            member.set_port(port.port.get());
        }
    }
}
