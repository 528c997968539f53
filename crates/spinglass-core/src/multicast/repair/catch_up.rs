//! Catching up: a member that slept, or was cut off, may lack far more packets than it asks for in
//! a round.
//!
//! It asks for twice as many in the next round if it was sent most of what it asked for and still
//! lacks more, and for half as many if it was sent little. Others do not send more because of that:
//! each has its own budget of repairs. So a member catches up from many others at once, and costs
//! each of them little.
//!
//! It has the time for that: rounds that it sleeps through don't count until it gives a packet up,
//! and long-term bufferers that it asks for many old packets hold the stream's others for longer.
//! It asks for the oldest first, and delivers them no faster than an application can read.
//!
//! These times end at `give_up_rounds_max`, and such packets use no more than half of
//! `catch_up_bytes_max`.

use crate::config::{MulticastConfig, REPAIR_BYTES};
use crate::id::StreamId;
use crate::multicast::{Cx, Multicast};
use crate::timer::Timer;
use crate::wire::multicast::digest::Solicit;

/// The maximum number of times that the budget for requesting missing packets may double, which
/// allows 8 MiB per round by default.
const DOUBLINGS_MAX: u8 = 5;
/// The limit on the combined bytes that a small group's members retransmit per round for a fast
/// stream. It never lowers their normal budgets.
const GROUP_REPAIR_BYTES: usize = 16 << 20;

/// The divisor that converts a sender's buffered bytes into an assumed stream rate per round, from
/// which its retransmission budgets are sized while receivers lag.
const OWED_PARTS: usize = 8;

/// Packets are held beyond their usual time only while at most `1 / SPARE_ONE_IN` of the buffers is
/// used, so that they never displace recent ones.
pub(in crate::multicast) const SPARE_ONE_IN: usize = 2;
/// The bytes per round by which packet buffers may grow while a peer catches up. Growth is gradual
/// because touching new memory is slow, especially in a virtual machine, and could make this member
/// fall behind.
const GROWTH_BYTES: usize = 512 << 10;
/// Bytes of backlog that a stream may deliver per round, besides new arrivals. Delivering all that
/// waited behind a missing packet at once would overrun the application's queue.
pub(in crate::multicast) const BACKLOG_BYTES: usize = 8 << 20;
/// A request for this many old packets, or for `BULK_BYTES`, shows that its sender is catching up.
/// Random loss causes smaller requests.
const BULK_PACKETS: u64 = 4;
const BULK_BYTES: u64 = 32 << 10;
/// Rounds after a process pause in which a full socket buffer is no sign of congestion.
const WAKING_ROUNDS: u32 = 10;

impl Multicast {
    /// Detects rounds skipped while the process was paused, and extends the deadlines of missing
    /// packets by them.
    pub(in crate::multicast) fn note_sleep(&mut self, round: u32) {
        let slept = u16::try_from(round.saturating_sub(self.round + 1)).unwrap_or(u16::MAX);
        if slept > 0 {
            for stream in self.streams.active_mut() {
                stream.window.slept(slept);
            }
            // Bufferers that this member has asked lately hold packets for longer.
            let was_in_order = self.repair.catch_up.is_in_order(self.round);
            let longest = u32::from(self.config.give_up_rounds_max);
            let held = if was_in_order { longest / 2 } else { self.repair.plan.give_up_rounds() };
            let is_held = u32::from(slept) <= held;
            self.repair.catch_up.in_order_until =
                if is_held { round.saturating_add(longest) } else { 0 };
        }
    }

    /// Whether this process resumed from a brief pause within the last second.
    pub(in crate::multicast) fn has_just_slept(&self) -> bool {
        let left = u32::from(self.config.give_up_rounds_max).saturating_sub(WAKING_ROUNDS);
        self.repair.catch_up.is_in_order(self.round.saturating_add(left))
    }

    /// Starts a round of recovery from congestion, limiting repair requests to `bytes`. Like a
    /// paused round, it does not count towards giving up on a packet.
    pub(in crate::multicast) fn recover(&mut self, bytes: usize, cx: &mut Cx<'_>) {
        let mut packet_bytes = 0;
        for stream in self.streams.active_mut().filter(|stream| !stream.window.holes().is_empty()) {
            stream.window.slept(1);
            packet_bytes = packet_bytes.max(stream.arrivals.packet_bytes());
            cx.timers.set_earlier(Timer::Solicit, cx.now);
        }
        self.repair.ledger.limit_solicit(bytes.max(packet_bytes));
        // Other members are probably congested, too.
        self.hold_longer(|_| true);
    }

    /// Extends how long old packets are buffered for the streams that `is_awaited` selects, within
    /// the normal buffer size.
    pub(in crate::multicast) fn hold_longer(&mut self, is_awaited: impl Fn(&StreamId) -> bool) {
        let until = self.round.saturating_add(self.config.give_up_rounds_max.into());
        let streams = self.streams.active_mut().filter(|stream| is_awaited(&stream.id));
        for stream in streams {
            stream.awaited_until = until;
        }
    }

    /// Whether other members' streams carry more bytes per round than half of the normal budget for
    /// repair requests.
    pub(crate) fn outruns_repairs(&self) -> bool {
        let others = self.streams.active().filter(|stream| stream.id.sender != self.own);
        let rate: u128 = others.map(|stream| u128::from(stream.load().bytes_per_second())).sum();
        rate * self.config.round.as_millis() / 1_000
            > self.config.solicit_bytes_per_round as u128 / 2
    }

    /// Measures the traffic from which this round's repair and request budgets are computed.
    pub(in crate::multicast) fn flow(&self) -> Flow {
        let rates = self.streams.active().map(|stream| stream.load().bytes_per_second());
        let bytes = u128::from(rates.max().unwrap_or(0)) * self.config.round.as_millis() / 1_000;
        let fastest_bytes = usize::try_from(bytes).unwrap_or(usize::MAX);
        // A sender that has slowed down for its receivers still owes them what it has buffered.
        let owed = if self.pace.receivers_lag() { self.buffered.bytes() } else { 0 };
        Flow {
            fastest_bytes: fastest_bytes.max(owed / OWED_PARTS),
            buffered_bytes: self.buffered.bytes(),
        }
    }

    /// Extends the buffering of a stream's old packets if a repair request shows that a peer is
    /// catching up, or if the peer may retry with backoff (`may_back_off`).
    pub(in crate::multicast) fn note_request(&mut self, solicit: &Solicit, may_back_off: bool) {
        let Some(stream) = self.streams.peek_mut(&solicit.stream) else { return };
        let young = stream.window.low(false);
        let old =
            solicit.wanted.iter().map(|range| range.end.min(young).saturating_sub(range.start));
        let packets = old.fold(0, u64::saturating_add);
        let is_bulk = packets >= BULK_PACKETS
            || packets * stream.arrivals.packet_bytes() as u64 >= BULK_BYTES;
        if is_bulk || may_back_off && packets > 0 {
            stream.awaited_until = self.round.saturating_add(self.config.give_up_rounds_max.into());
        }
        if is_bulk {
            self.repair.catch_up.served_until = stream.awaited_until;
        }
    }
}

/// The traffic measurements by which a member scales its repair budgets: the fastest stream's rate
/// and the bytes buffered.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Flow {
    /// The bytes per round of the fastest stream, according to the rate advertised in its packets.
    fastest_bytes: usize,
    buffered_bytes: usize,
}

impl Flow {
    /// Whether buffers of this size may soon be too small for two rounds of the fastest stream.
    pub(in crate::multicast) const fn outgrows(self, buffer_bytes: usize) -> bool {
        self.fastest_bytes > buffer_bytes / 8
    }

    /// The minimum multiplier of the repair request budget: enough for half of the fastest stream,
    /// whose packets others buffer only briefly.
    pub(in crate::multicast) fn solicit_times(self, configured: usize) -> usize {
        (self.fastest_bytes / 2 / configured.max(1)).min(1 << DOUBLINGS_MAX)
    }

    /// Returns this member's retransmission budget per round, in bytes. It rises for a fast stream,
    /// which stays buffered for only a few rounds, so that a few members together can resend it
    /// faster than it is published. The rise is limited by the bytes actually buffered, so a
    /// falsely advertised rate has no effect.
    pub(in crate::multicast) fn repair_bytes(self, configured: usize, members: usize) -> usize {
        if configured != REPAIR_BYTES {
            return configured;
        }
        let together = (self.fastest_bytes / 2).saturating_mul(3).min(self.buffered_bytes / 2);
        configured.max(together.min(GROUP_REPAIR_BYTES) / members.max(1))
    }
}

/// Catch-up state: the scaling of this member's repair request budget, and the extra buffering
/// while others catch up from it.
#[derive(Debug, Default)]
pub(in crate::multicast) struct CatchUp {
    /// How many times the repair request budget is currently doubled.
    doublings: u8,
    /// Bytes of repairs received in this round.
    came: u32,
    /// The round until which a lagging peer is assumed to be fetching missed packets from this
    /// member.
    served_until: u32,
    /// The number of rounds for which a lagging peer has been fetching missed packets from this
    /// member.
    served_rounds: u16,
    /// Until this round, other members still buffer all packets that this one missed while paused.
    in_order_until: u32,
    /// Whether recent packets may exceed the normal buffer size, because packets stuck behind a
    /// missing one have filled it or a stream is too fast for it.
    pub(in crate::multicast) has_backlog: bool,
}

impl CatchUp {
    /// Whether missing packets are requested oldest first, so that they can be delivered on
    /// arrival. After a long process pause they are requested newest first, since peers may have
    /// discarded the older ones.
    pub(in crate::multicast) const fn is_in_order(&self, round: u32) -> bool {
        round < self.in_order_until
    }

    /// The size limit in bytes for buffering delivered packets, which grows while other members
    /// catch up.
    pub(in crate::multicast) fn buffer_bytes(&self, config: &MulticastConfig) -> usize {
        let extra = usize::from(self.served_rounds).saturating_mul(GROWTH_BYTES);
        config.buffer_bytes_max.saturating_add(extra).min(config.catch_up_bytes_max())
    }

    /// Counts the consecutive rounds in which another member catches up from this one; the buffer
    /// limit grows with them.
    pub(in crate::multicast) const fn on_round(&mut self, round: u32) {
        let is_served = round < self.served_until;
        self.served_rounds = if is_served { self.served_rounds.saturating_add(1) } else { 0 };
    }

    /// Adds a retransmitted packet to the bytes of repairs received in this round.
    pub(in crate::multicast) fn note(&mut self, bytes: usize) {
        self.came = self.came.saturating_add(u32::try_from(bytes).unwrap_or(u32::MAX));
    }

    /// Doubles or halves the repair request budget by how much of the last round's `asked` bytes,
    /// out of `budget`, arrived. Returns the new multiplier.
    pub(in crate::multicast) fn begin_round(&mut self, asked: usize, budget: usize) -> usize {
        let came = core::mem::take(&mut self.came) as usize;
        if asked > budget / 4 * 3 && came >= asked / 2 {
            self.doublings = (self.doublings + 1).min(DOUBLINGS_MAX);
        } else if asked > 0 && came < asked / 4 {
            self.doublings = self.doublings.saturating_sub(1);
        }
        1 << self.doublings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_retransmission_budget_grows_only_for_a_fast_stream_in_a_small_group() {
        let budget = |fastest_bytes, buffered_bytes, configured, members| {
            Flow { fastest_bytes, buffered_bytes }.repair_bytes(configured, members)
        };
        assert_eq!(budget(4 << 20, 32 << 20, REPAIR_BYTES, 8), 768 << 10);
        assert_eq!(budget(usize::MAX, usize::MAX, REPAIR_BYTES, 8), 2 << 20, "16 MiB together");
        assert_eq!(budget(usize::MAX, usize::MAX, REPAIR_BYTES, 64), REPAIR_BYTES);
        assert_eq!(budget(usize::MAX, 0, REPAIR_BYTES, 8), REPAIR_BYTES, "it is only claimed");
        assert_eq!(budget(4 << 20, 32 << 20, 1000, 8), 1000, "a setting holds");
    }

    #[test]
    fn a_lagging_members_request_budget_scales_with_the_retransmissions_it_receives() {
        let mut catch_up = CatchUp::default();
        let mut round = |asked, budget, came| {
            catch_up.note(came);
            catch_up.begin_round(asked, budget)
        };
        assert_eq!(round(100, 100, 90), 2);
        assert_eq!(round(200, 200, 110), 4);
        assert_eq!(round(100, 400, 100), 4, "nothing else is missing");
        assert_eq!(round(0, 400, 0), 4, "it slept");
        assert_eq!(round(400, 400, 150), 4);
        assert_eq!([round(400, 400, 50), round(200, 200, 0), round(100, 100, 0)], [2, 1, 1]);
        assert_eq!((0..9).map(|_| round(100, 100, 100)).last(), Some(32));
    }
}
