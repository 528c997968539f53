//! When a path keeps its forwarded packets, and resends the lost ones.

use alloc::vec::Vec;

use super::{BURST_TIME, CONGESTION_TTL, FULL_TIME, SILENCE, Window};
use crate::id::StreamId;
use crate::time::Instant;
use crate::transport::unconfirmed::Unconfirmed;
use crate::transport::{FlowId, Queued, Run};
use crate::wire::frame::PacketKind;

/// A request may overtake the packets of this part of a round trip, up to [`BURST_TIME`].
const REORDERING_PARTS: u32 = 8;

impl Window {
    /// On a local network, packets mostly wait for hosts. BBR finds out if it is a link instead.
    fn may_congest(&self, now: Instant) -> bool {
        !self.credit.is_local || self.bbr.is_limiting(now)
    }

    /// The packets that are resent if they are lost. Only a congested path has any.
    pub(in crate::transport) fn unconfirmed(&self, now: Instant) -> Option<&Unconfirmed> {
        let resends = self.has_acks && self.may_congest(now) && self.is_congested(now);
        Some(&self.unconfirmed).filter(|it| resends && !it.is_empty())
    }

    /// Keeps forwarded packets that have left without waiting. The path may turn out to be
    /// congested.
    pub(in crate::transport) fn keep(
        &mut self,
        stream: StreamId,
        packets: impl Iterator<Item = Queued>,
        now: Instant,
    ) {
        if self.may_congest(now) {
            packets.for_each(|packet| self.unconfirmed.push(stream, packet));
        }
    }

    /// Removes the first packets of a flow, which have left. Returns their bytes.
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

    /// The packets that a request lists. One that `is_attached` to the last cannot overtake it.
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

    /// Resends the packets that an answer misses. Returns how many are dropped instead.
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
