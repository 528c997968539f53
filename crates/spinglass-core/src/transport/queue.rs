//! The data that waits for one path's window. Urgent flows go first, and the others take turns.
//! Resent packets go before those, and repairs have every other turn: their receivers can deliver
//! nothing later without them.
//!
//! A flow that has been too long for a while loses what arrives, until half of it has left. So a
//! burst waits whole, a publisher has time to stop, and a stream that is too fast loses long runs
//! of packets instead of a part of each message.

use alloc::collections::{BTreeMap, VecDeque};
use core::ops::Bound;
use core::time::Duration;

use crate::id::StreamId;
use crate::packet::held::Held;
use crate::time::Instant;
use crate::wire::frame::ENVELOPE_BYTES;
use crate::wire::frame::{PacketKind, ReplyPort, Role};

/// Maximum bytes queued for one network path; `FLOWS_MAX` limits the number of flows. Further data
/// is dropped.
const BYTES_MAX: u64 = 8 << 20;
const FLOWS_MAX: usize = 1024;
/// The size, in bytes, of the largest burst that is queued in full without dropping packets.
pub(super) const BURST_BYTES_MAX: u64 = BYTES_MAX / 2;
/// Maximum number of times that a forwarded packet is resent. After that it is left to gossip
/// repair, since the receiver may be rejecting it.
const RESENDS_MAX: u8 = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    Resent,
    Forwarded,
    Repair,
}

/// Identifies a flow in a path's send queue: one stream's packets of one kind (forwarded, resent or
/// repair).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FlowId {
    /// Whether the flow has normal priority. `false` for messages addressed to all subscribers,
    /// which are urgent and sort first.
    is_usual: bool,
    lane: Lane,
    pub(crate) stream: StreamId,
}

impl FlowId {
    pub(crate) fn new(stream: StreamId, kind: PacketKind) -> Self {
        let lane = if kind == PacketKind::Repair { Lane::Repair } else { Lane::Forwarded };
        Self { is_usual: !stream.topic.is_for_all(), lane, stream }
    }

    pub(crate) const fn resent(self) -> Self {
        Self { lane: Lane::Resent, ..self }
    }

    pub(crate) const fn kind(self) -> PacketKind {
        if matches!(self.lane, Lane::Repair) { PacketKind::Repair } else { PacketKind::Spread }
    }
}

#[derive(Debug)]
pub(crate) struct Queued {
    pub(crate) sequence: u64,
    pub(crate) packet: Held,
    pub(crate) role: Role,
    /// When the packet began waiting, either to be sent or to be acknowledged.
    pub(super) since: Instant,
    resends: u8,
}

impl Queued {
    pub(crate) const fn new(sequence: u64, packet: Held, now: Instant) -> Self {
        Self { sequence, packet, role: Role::Forwarder, since: now, resends: 0 }
    }

    pub(crate) fn with_role(self, role: Role) -> Self {
        Self { role, ..self }
    }
}

/// Returns the bytes that congestion control charges for a packet, including its envelope. Sender
/// and receiver use the same figure.
pub(crate) const fn cost(packet_bytes: usize) -> u64 {
    (packet_bytes + ENVELOPE_BYTES) as u64
}

#[derive(Debug, Default)]
pub(crate) struct Flow {
    /// The flow's queued packets, sorted by sequence number.
    pub(crate) packets: VecDeque<Queued>,
    /// The destination port for this flow's packets, if the receiver asked for one other than its
    /// usual port.
    pub(crate) port: Option<ReplyPort>,
    bytes: u64,
    /// When the flow's backlog began to exceed its limit, or `None` if it is within the limit.
    long_since: Option<Instant>,
    /// The flow's peak backlog, in bytes.
    peak: u64,
    is_dropping: bool,
    has_dropped: bool,
}

impl Flow {
    pub(crate) const fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the forwarding role that the flow's first queued packet assigns to its receiver.
    pub(super) fn role(&self) -> Role {
        self.packets.front().map(|queued| queued.role).unwrap_or_default()
    }

    /// Iterates over the leading packets that share the first packet's forwarding role, until their
    /// total size reaches `bytes`.
    pub(crate) fn first(&self, bytes: u64) -> impl Iterator<Item = &Queued> + Clone {
        let (mut total, role) = (0, self.role());
        self.packets.iter().take_while(move |queued| {
            let before = total;
            total += cost(queued.packet.len());
            before < bytes && queued.role == role
        })
    }

    fn position(&self, sequence: u64) -> Result<usize, usize> {
        match self.packets.back() {
            Some(last) if last.sequence < sequence => Err(self.packets.len()),
            _ => self.packets.binary_search_by_key(&sequence, |queued| queued.sequence),
        }
    }
}

/// The backlog size and grace periods beyond which a flow in a path's send queue starts to drop
/// packets.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limit {
    /// The backlog allowed for the whole path, in bytes. A flow is over the limit if it holds more
    /// than an equal share.
    pub(super) bytes: u64,
    /// How long a flow's backlog may exceed the queue limit before its packets are dropped.
    pub(super) grace: Duration,
    /// The time beyond `grace` for which a burst may keep growing a flow's backlog, unless the flow
    /// has dropped packets before.
    pub(super) burst_time: Duration,
}

#[derive(Debug, Default)]
pub(super) struct FairQueue {
    flows: BTreeMap<FlowId, Flow>,
    bytes: u64,
    /// The round-robin position: the stream served last for each priority and kind of packet.
    last: BTreeMap<(bool, Lane), StreamId>,
    was_repair: bool,
    /// New flows whose first turn comes before the others, as in FQ-CoDel (RFC 8290).
    expedited: VecDeque<FlowId>,
}

impl FairQueue {
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.flows.is_empty()
    }

    pub(super) fn flows(&self) -> impl ExactSizeIterator<Item = (&FlowId, &Flow)> {
        self.flows.iter()
    }

    pub(super) fn flow(&self, id: &FlowId) -> Option<&Flow> {
        self.flows.get(id)
    }

    /// Estimates how many bytes the path must send before this flow is drained, if all other flows
    /// stay busy.
    pub(super) fn backlog(&self, id: &FlowId) -> u64 {
        let shared = self.flow(id).map_or(0, |flow| flow.bytes * self.flows.len() as u64);
        shared.min(self.bytes)
    }

    pub(super) fn is_dropping(&self, id: &FlowId) -> bool {
        self.flow(id).is_some_and(|flow| flow.is_dropping)
    }

    /// Lets a new flow, which is about to be added, send once ahead of the round-robin order.
    pub(super) fn expedite(&mut self, id: FlowId) {
        if id.is_usual && !self.flows.contains_key(&id) {
            self.expedited.retain(|it| self.flows.contains_key(it));
            self.expedited.push_back(id);
        }
    }

    /// Queues a packet unless it is already queued. Returns the number of packets dropped because
    /// of queue limits.
    pub(super) fn push(
        &mut self,
        id: FlowId,
        port: Option<ReplyPort>,
        queued: Queued,
        limit: Limit,
    ) -> u64 {
        let waits_in = |lane| {
            self.flow(&FlowId { lane, ..id }).is_some_and(|it| it.position(queued.sequence).is_ok())
        };
        if id.lane == Lane::Repair && (waits_in(Lane::Forwarded) || waits_in(Lane::Resent)) {
            return 0;
        }
        let is_crowded = self.flows.len() >= FLOWS_MAX && !self.flows.contains_key(&id);
        if id.is_usual && (is_crowded || self.bytes >= BYTES_MAX) || self.bytes >= 2 * BYTES_MAX {
            return 1;
        }
        let (backlog, now) = (self.backlog(&id), queued.since);
        let flow = self.flows.entry(id).or_default();
        flow.long_since = (backlog > limit.bytes).then(|| flow.long_since.unwrap_or(now));
        let long_for = flow.long_since.map_or(Duration::ZERO, |since| now.since(since));
        let may_grow = long_for <= limit.grace + limit.burst_time;
        // A part of a message is of no use (early packet discard: Romanow and Floyd, 1994).
        let is_burst = !flow.has_dropped
            && backlog < BURST_BYTES_MAX
            && (may_grow || flow.bytes < flow.peak || !queued.packet.starts_message());
        flow.is_dropping =
            long_for > limit.grace && !is_burst || flow.is_dropping && backlog > limit.bytes / 2;
        if flow.is_dropping {
            flow.has_dropped = true;
        } else if let Err(position) = flow.position(queued.sequence) {
            let bytes = cost(queued.packet.len());
            (flow.bytes, flow.port, self.bytes) = (flow.bytes + bytes, port, self.bytes + bytes);
            flow.peak = flow.peak.max(flow.bytes);
            flow.packets.insert(position, queued);
        }
        let mut dropped = u64::from(flow.is_dropping);
        // The stream is too fast after all, and the backlog of a burst would only delay it.
        while flow.is_dropping
            && !limit.burst_time.is_zero()
            && flow.bytes / 2 > limit.bytes
            && let Some(last) = flow.packets.pop_back()
        {
            let bytes = cost(last.packet.len());
            (flow.bytes, self.bytes, dropped) =
                (flow.bytes - bytes, self.bytes - bytes, dropped + 1);
        }
        dropped
    }

    /// Queues a forwarded packet again after its receiver reported it missing. Returns `false` if
    /// it is dropped instead.
    pub(super) fn resend(&mut self, stream: StreamId, packet: Queued, now: Instant) -> bool {
        let id = FlowId::new(stream, PacketKind::Spread).resent();
        let packet = Queued { since: now, resends: packet.resends + 1, ..packet };
        let unlimited =
            Limit { bytes: u64::MAX, grace: Duration::ZERO, burst_time: Duration::ZERO };
        packet.resends <= RESENDS_MAX && self.push(id, None, packet, unlimited) == 0
    }

    /// Returns the flow that should send next: urgent flows first, then expedited ones, then the
    /// rest in round-robin order.
    pub(super) fn next(&self) -> Option<FlowId> {
        let is_usual = self.flows.keys().next()?.is_usual;
        let lanes = match self.was_repair {
            true => [Lane::Resent, Lane::Forwarded, Lane::Repair],
            false => [Lane::Resent, Lane::Repair, Lane::Forwarded],
        };
        let expedited = self.expedited.iter().find(|it| is_usual && self.flows.contains_key(it));
        expedited
            .copied()
            .or_else(|| lanes.into_iter().find_map(|lane| self.next_of(is_usual, lane)))
    }

    fn next_of(&self, is_usual: bool, lane: Lane) -> Option<FlowId> {
        let id = |stream| FlowId { is_usual, lane, stream };
        let first_from = |bound| {
            let (first, _) = self.flows.range((bound, Bound::Unbounded)).next()?;
            (*first == id(first.stream)).then_some(*first)
        };
        let last = self.last.get(&(is_usual, lane));
        last.and_then(|last| first_from(Bound::Excluded(id(*last))))
            .or_else(|| first_from(Bound::Included(id(StreamId::default()))))
    }

    fn remove(&mut self, id: FlowId, count: usize, mut removed: impl FnMut(Queued)) {
        let Some(flow) = self.flows.get_mut(&id) else { return };
        for queued in flow.packets.drain(..count) {
            let bytes = cost(queued.packet.len());
            (flow.bytes, self.bytes) = (flow.bytes - bytes, self.bytes - bytes);
            removed(queued);
        }
        if flow.packets.is_empty() {
            self.flows.remove(&id);
        }
    }

    /// Dequeues a flow's first `count` packets, passing each to `sent`, and advances the
    /// round-robin position.
    pub(super) fn pop(&mut self, id: FlowId, count: usize, sent: impl FnMut(Queued)) {
        if count == 0 || !self.flows.contains_key(&id) {
            return;
        }
        self.remove(id, count, sent);
        if let Some(position) = self.expedited.iter().position(|it| *it == id) {
            self.expedited.remove(position);
        } else {
            self.last.insert((id.is_usual, id.lane), id.stream);
            self.was_repair = id.lane == Lane::Repair;
        }
    }

    /// Drops forwarded packets queued before the time `forwarded`, and retransmissions queued
    /// before `repairs`. Returns how many were dropped.
    pub(super) fn expire(&mut self, forwarded: Instant, repairs: Instant) -> u64 {
        let mut dropped = 0;
        self.flows.retain(|id, flow| {
            let oldest = if id.lane == Lane::Repair { repairs } else { forwarded };
            flow.packets.retain(|queued| {
                if queued.since < oldest {
                    let bytes = cost(queued.packet.len());
                    (flow.bytes, self.bytes) = (flow.bytes - bytes, self.bytes - bytes);
                    dropped += 1;
                }
                queued.since >= oldest
            });
            !flow.packets.is_empty()
        });
        dropped
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    const S: Duration = Duration::from_secs(1);
    const LIMIT: Limit =
        Limit { bytes: 10 * cost(1_000), grace: S, burst_time: Duration::from_secs(5) };

    fn packet(sequence: u64, at: Duration) -> Queued {
        Queued::new(sequence, Held::filled(0, 1_000), Instant::START + at)
    }

    fn push(queue: &mut FairQueue, kind: PacketKind, sequence: u64, at: Duration) -> u64 {
        queue.push(FlowId::new(StreamId::default(), kind), None, packet(sequence, at), LIMIT)
    }

    fn pop(queue: &mut FairQueue) -> Option<Queued> {
        let mut sent = None;
        queue.pop(queue.next()?, 1, |packet| sent = Some(packet));
        sent
    }

    #[test]
    fn the_send_queue_serves_resends_first_then_alternates_repairs_and_new_packets() {
        let mut queue = FairQueue::default();
        for it in 10..13 {
            push(&mut queue, PacketKind::Spread, it, S);
        }
        for it in 5..7 {
            queue.resend(StreamId::default(), packet(it, S), Instant::START);
        }
        // The last two wait already.
        for it in [0, 1, 5, 10] {
            push(&mut queue, PacketKind::Repair, it, S);
        }
        let order: Vec<u64> = core::iter::from_fn(|| Some(pop(&mut queue)?.sequence)).collect();
        assert_eq!(order, [5, 6, 0, 10, 1, 11, 12]);
    }

    #[test]
    fn a_packet_that_its_receiver_always_misses_is_resent_ten_times() {
        let mut queue = FairQueue::default();
        push(&mut queue, PacketKind::Spread, 0, S);
        let resend =
            || pop(&mut queue).map(|it| queue.resend(StreamId::default(), it, Instant::START));
        assert_eq!(core::iter::from_fn(resend).take(100).filter(|is_added| *is_added).count(), 10);
    }

    #[test]
    fn an_overfull_send_queue_starts_dropping_only_at_a_message_boundary() {
        let (mut queue, kind) = (FairQueue::default(), PacketKind::Spread);
        let id = FlowId::new(StreamId::default(), kind);
        for it in 0..800 {
            let rest =
                Queued { packet: Held::filled(0xff, 1_000), ..packet(it.into(), S * it / 10) };
            assert_eq!(queue.push(id, None, rest, LIMIT), 0);
        }
        assert!(push(&mut queue, kind, 800, 80 * S) > 0);
    }

    #[test]
    fn the_send_queue_buffers_a_whole_burst_but_drops_packets_under_sustained_overload() {
        // 100 packets a second arrive, and a single one much later.
        let after = |seconds: u32| {
            let mut queue = FairQueue::default();
            let arrive = |it: u32| push(&mut queue, PacketKind::Spread, it.into(), S * it / 100);
            let dropped: u64 = (0..100 * seconds).map(arrive).sum();
            pop(&mut queue);
            (
                dropped + push(&mut queue, PacketKind::Spread, 9_999, 20 * S),
                queue.bytes() / cost(1_000),
            )
        };
        assert_eq!([after(4), after(8)], [(0, 400), (781, 19)]);
    }
}
