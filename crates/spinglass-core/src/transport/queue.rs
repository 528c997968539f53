//! The data that waits for one path's window. Urgent flows go first, and the others take turns.
//! Repairs have every other turn: their receivers can deliver nothing later without them.
//!
//! A flow that has been too long for a while loses what arrives, until half of it has left. So a
//! burst waits whole, a publisher has time to stop, and a stream that is too fast loses long runs
//! of packets instead of a part of each message.

use alloc::collections::{BTreeMap, VecDeque};
use core::ops::Bound;
use core::time::Duration;

use crate::id::StreamId;
use crate::multicast::{ENVELOPE_BYTES, Held};
use crate::time::Instant;
use crate::wire::frame::{PacketKind, ReplyPort};

/// Maximum bytes and flows of one path. Further data is dropped.
const BYTES_MAX: u64 = 8 << 20;
const FLOWS_MAX: usize = 1024;

/// The packets of a stream that are forwarded, or those that are repaired.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FlowId {
    /// Messages for all subscribers are urgent, and sort first.
    is_usual: bool,
    is_repair: bool,
    pub(crate) stream: StreamId,
}

impl FlowId {
    pub(crate) fn new(stream: StreamId, kind: PacketKind) -> Self {
        Self { is_usual: !stream.topic.is_for_all(), stream, is_repair: kind == PacketKind::Repair }
    }

    pub(crate) const fn kind(self) -> PacketKind {
        if self.is_repair { PacketKind::Repair } else { PacketKind::Spread }
    }
}

#[derive(Debug)]
pub(crate) struct Queued {
    pub(crate) sequence: u64,
    pub(crate) packet: Held,
    since: Instant,
}

impl Queued {
    pub(crate) const fn new(sequence: u64, packet: Held, now: Instant) -> Self {
        Self { sequence, packet, since: now }
    }
}

/// The bytes that a packet counts for, at its sender and at its receiver.
pub(crate) const fn cost(packet_bytes: usize) -> u64 {
    (packet_bytes + ENVELOPE_BYTES) as u64
}

#[derive(Debug, Default)]
pub(crate) struct Flow {
    /// In the order of their numbers.
    pub(crate) packets: VecDeque<Queued>,
    /// The port at which the destination wants them, if not the usual one.
    pub(crate) port: Option<ReplyPort>,
    bytes: u64,
    /// Since when it has been too long.
    long_since: Option<Instant>,
    is_dropping: bool,
}

impl Flow {
    /// The first packets, up to the one that reaches so many bytes.
    pub(crate) fn first(&self, bytes: u64) -> impl Iterator<Item = &Queued> {
        let mut total = 0;
        self.packets.iter().take_while(move |queued| {
            let before = total;
            total += cost(queued.packet.len());
            before < bytes
        })
    }

    fn position(&self, sequence: u64) -> Result<usize, usize> {
        match self.packets.back() {
            Some(last) if last.sequence < sequence => Err(self.packets.len()),
            _ => self.packets.binary_search_by_key(&sequence, |queued| queued.sequence),
        }
    }
}

/// The bounds of a path's flows.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limit {
    /// A flow is too long if it has more than its share of these bytes.
    pub(super) bytes: u64,
    /// For how long it may be.
    pub(super) grace: Duration,
}

#[derive(Debug, Default)]
pub(super) struct FairQueue {
    flows: BTreeMap<FlowId, Flow>,
    bytes: u64,
    /// The stream whose turn was last, by `is_usual` and `is_repair`.
    last: BTreeMap<(bool, bool), StreamId>,
    was_repair: bool,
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

    /// The bytes that leave until a flow is empty, if all others stay busy.
    pub(super) fn backlog(&self, id: &FlowId) -> u64 {
        let shared = self.flow(id).map_or(0, |flow| flow.bytes * self.flows.len() as u64);
        shared.min(self.bytes)
    }

    pub(super) fn is_dropping(&self, id: &FlowId) -> bool {
        self.flow(id).is_some_and(|flow| flow.is_dropping)
    }

    /// Adds a packet, unless it waits already. Returns `false` if it is dropped.
    pub(super) fn push(
        &mut self,
        id: FlowId,
        port: Option<ReplyPort>,
        queued: Queued,
        limit: Limit,
    ) -> bool {
        let forwarded = self.flow(&FlowId { is_repair: false, ..id });
        if id.is_repair && forwarded.is_some_and(|flow| flow.position(queued.sequence).is_ok()) {
            return true;
        }
        let is_crowded = self.flows.len() >= FLOWS_MAX && !self.flows.contains_key(&id);
        if id.is_usual && (is_crowded || self.bytes >= BYTES_MAX) || self.bytes >= 2 * BYTES_MAX {
            return false;
        }
        let (backlog, now) = (self.backlog(&id), queued.since);
        let flow = self.flows.entry(id).or_default();
        flow.long_since = (backlog > limit.bytes).then(|| flow.long_since.unwrap_or(now));
        flow.is_dropping = flow.long_since.is_some_and(|since| now.since(since) > limit.grace)
            || flow.is_dropping && backlog > limit.bytes / 2;
        if let (false, Err(position)) = (flow.is_dropping, flow.position(queued.sequence)) {
            let bytes = cost(queued.packet.len());
            (flow.bytes, flow.port, self.bytes) = (flow.bytes + bytes, port, self.bytes + bytes);
            flow.packets.insert(position, queued);
        }
        !flow.is_dropping
    }

    /// The flow whose turn it is.
    pub(super) fn next(&self) -> Option<FlowId> {
        let is_usual = self.flows.keys().next()?.is_usual;
        self.next_of(is_usual, !self.was_repair).or_else(|| self.next_of(is_usual, self.was_repair))
    }

    fn next_of(&self, is_usual: bool, is_repair: bool) -> Option<FlowId> {
        let id = |stream| FlowId { is_usual, is_repair, stream };
        let first_from = |bound| {
            let (first, _) = self.flows.range((bound, Bound::Unbounded)).next()?;
            (*first == id(first.stream)).then_some(*first)
        };
        let last = self.last.get(&(is_usual, is_repair));
        last.and_then(|last| first_from(Bound::Excluded(id(*last))))
            .or_else(|| first_from(Bound::Included(id(StreamId::default()))))
    }

    /// Removes a flow's first packets, which ends its turn.
    pub(super) fn pop(&mut self, id: FlowId, count: usize) {
        let Some(flow) = self.flows.get_mut(&id) else { return };
        let bytes: u64 = flow.packets.drain(..count).map(|it| cost(it.packet.len())).sum();
        (flow.bytes, self.bytes) = (flow.bytes - bytes, self.bytes - bytes);
        if flow.packets.is_empty() {
            self.flows.remove(&id);
        }
        self.last.insert((id.is_usual, id.is_repair), id.stream);
        self.was_repair = id.is_repair;
    }

    /// Drops forwarded packets and repairs that were added before these times. Returns how many.
    pub(super) fn expire(&mut self, forwarded: Instant, repairs: Instant) -> u64 {
        let mut dropped = 0;
        self.flows.retain(|id, flow| {
            let oldest = if id.is_repair { repairs } else { forwarded };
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
