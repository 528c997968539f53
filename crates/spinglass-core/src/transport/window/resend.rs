//! When a path keeps its forwarded packets, and resends the lost ones.

use alloc::vec::Vec;

use super::{BURST_TIME, CONGESTION_TTL, FULL_TIME, SILENCE, Window};
use crate::id::StreamId;
use crate::time::Instant;
use crate::transport::unconfirmed::Unconfirmed;
use crate::transport::{FlowId, Queued, Run};
use crate::wire::frame::PacketKind;

/// The reordering window, within which an acknowledgment request may overtake packets, is the round
/// trip divided by this, up to [`BURST_TIME`].
const REORDERING_PARTS: u32 = 8;

impl Window {
    /// Whether queueing on this path may be due to a link. On a local network it is usually due to
    /// slow hosts, unless the stream is meant to fill the link, BBR finds a bottleneck, or a
    /// policer drops what BBR takes for chance.
    fn may_congest(&self, now: Instant) -> bool {
        !self.credit.is_local
            || self.fills_link(now)
            || self.bbr.is_limiting(now)
            || self.loss.suggests_policer()
    }

    /// Returns the sent packets that are retained for resending in case of loss, or `None` if there
    /// are none or the path is not congested.
    pub(in crate::transport) fn unconfirmed(&self, now: Instant) -> Option<&Unconfirmed> {
        let resends = self.has_answered() && self.may_congest(now) && self.is_congested(now);
        Some(&self.unconfirmed).filter(|it| resends && !it.is_empty())
    }

    /// Whether the path resends a packet if it is lost, so that a repair would be a duplicate.
    pub(super) fn resends(&self, stream: StreamId, sequence: u64, now: Instant) -> bool {
        self.unconfirmed(now).is_some_and(|it| it.contains(stream, sequence))
    }

    /// Retains packets that were forwarded without queueing, so that they can be resent if the path
    /// turns out to be congested.
    pub(in crate::transport) fn keep(
        &mut self,
        stream: StreamId,
        packets: impl Iterator<Item = Queued>,
        now: Instant,
    ) {
        if self.may_congest(now) {
            for packet in packets {
                self.unconfirmed.push(stream, packet);
            }
        }
    }

    /// Dequeues the first `count` packets of a flow after they were sent, and returns their size in
    /// bytes.
    pub(in crate::transport) fn pop(&mut self, flow: FlowId, count: usize, now: Instant) -> u64 {
        let (before, is_kept) =
            (self.queue.bytes(), flow.kind() == PacketKind::Spread && self.may_congest(now));
        self.queue.pop(flow, count, |mut packet| {
            if now.since(packet.since) > FULL_TIME {
                self.congested_until = now + CONGESTION_TTL;
            }
            if is_kept {
                packet.since = now;
                self.unconfirmed.push(flow.stream, packet);
            }
        });
        self.directs.begin_turn(before - self.queue.bytes());
        before - self.queue.bytes()
    }

    /// Returns the packet ranges to list in acknowledgment request `number`. A request that
    /// `is_attached` to the last packet cannot overtake it, so it may list that too.
    pub(in crate::transport) fn list(
        &mut self,
        number: u64,
        is_attached: bool,
        now: Instant,
    ) -> Vec<Run> {
        let settled =
            if is_attached { now } else { now - (self.rtt() / REORDERING_PARTS).min(BURST_TIME) };
        if self.unconfirmed(now).is_some() {
            self.unconfirmed.list(number, settled)
        } else {
            Vec::new()
        }
    }

    /// Requeues the packets that an acknowledgment reports as missing. Returns how many were
    /// dropped instead.
    pub(in crate::transport) fn resend(
        &mut self,
        number: u64,
        missing: &[u64],
        now: Instant,
    ) -> u64 {
        let mut dropped = 0;
        for (stream, packet) in self.unconfirmed.on_ack(number, missing) {
            self.congested_until = self.congested_until.max(now + SILENCE + 4 * self.rtt());
            dropped += u64::from(!self.queue.resend(stream, packet, now));
        }
        dropped
    }
}
