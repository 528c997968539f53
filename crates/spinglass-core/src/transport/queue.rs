//! The data that waits for one path's window. Urgent flows go first, and the others take turns.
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
    pub(crate) stream: StreamId,
    is_repair: bool,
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
    /// The urgent flow and the usual one whose turns were last.
    last: [Option<FlowId>; 2],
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
        let first = *self.flows.keys().next()?;
        let last = if first.is_usual { self.last[1] } else { self.last[0] };
        let later = last.and_then(|last| {
            self.flows.range((Bound::Excluded(last), Bound::Unbounded)).next().map(|(id, _)| *id)
        });
        Some(later.filter(|id| id.is_usual == first.is_usual).unwrap_or(first))
    }

    /// Removes a flow's first packets, which ends its turn.
    pub(super) fn pop(&mut self, id: FlowId, count: usize) {
        let Some(flow) = self.flows.get_mut(&id) else { return };
        let bytes: u64 = flow.packets.drain(..count).map(|it| cost(it.packet.len())).sum();
        (flow.bytes, self.bytes) = (flow.bytes - bytes, self.bytes - bytes);
        if flow.packets.is_empty() {
            self.flows.remove(&id);
        }
        *(if id.is_usual { &mut self.last[1] } else { &mut self.last[0] }) = Some(id);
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
