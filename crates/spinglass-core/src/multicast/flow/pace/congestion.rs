//! Recovery of a member whose socket the senders have overrun.
//!
//! Repairs wait in the same queue as new packets. If such a member asked for all that it lacks, and
//! again after the usual few milliseconds, duplicates would displace new packets and keep it
//! overloaded at a rate that it can otherwise take. So it asks for a fraction of what it takes in,
//! waits longer for answers, and does not give packets up meanwhile.

use super::overload::Overload;
use crate::stats::Stats;
use crate::time::Instant;

/// Rounds after the last overload until a receiver's congestion recovery ends; up to
/// `RECOVERY_ROUNDS_MAX` while it still lacks old packets.
const RECOVERY_ROUNDS: u32 = 20;
const RECOVERY_ROUNDS_MAX: u32 = 100;
/// A member is behind if a packet has been missing for this many rounds.
const BEHIND_ROUNDS: u32 = 5;
/// Rounds for which a receiver keeps reporting a past overload to competing senders.
const LAG_ROUNDS: u32 = 10;
/// An overloaded member limits repair requests to `1 / PARTS` of its received bytes, and adds as
/// much after each round in which it keeps up.
const PARTS: u64 = 8;
/// The minimum step, in bytes, of the repair request budget during congestion recovery.
const PART_BYTES_MIN: u64 = 12 << 10;
/// The ratio of received datagrams to multicast packets above which an overload counts as a flood
/// rather than congestion. During a flood, repairs arrive at another port and may be the only way
/// to get packets.
const DATAGRAMS_PER_PACKET_MAX: u64 = 4;

/// The state of a receiver's recovery after senders overran its socket, during which it limits
/// repair requests.
#[derive(Debug, Default)]
pub(super) struct Congestion {
    /// Rounds since this receiver was last overloaded; `None` outside congestion recovery.
    calm_rounds: Option<u32>,
    lags: bool,
    /// The start of the last round, and the datagrams and packets received until then.
    last: (Instant, u64, u64),
}

impl Congestion {
    /// Returns whether the socket has had a receive backlog ever since the last call, caused by
    /// multicast packets rather than a flood.
    pub(super) fn measure(&mut self, overload: &Overload, stats: &Stats, now: Instant) -> bool {
        let packets = stats.packets_received + stats.repairs_surplus + stats.spread_surplus;
        let (began, datagrams_before, packets_before) =
            core::mem::replace(&mut self.last, (now, stats.datagrams_received, packets));
        let is_flood = stats.datagrams_received - datagrams_before
            > (packets - packets_before) * DATAGRAMS_PER_PACKET_MAX;
        // A member that has only slept has read its socket to the end since the last round.
        overload.is_unread_since(began) && !is_flood
    }

    /// Starts, advances or ends congestion recovery for a new round. `behind` is the age of the
    /// oldest missing packet, in rounds.
    pub(super) fn on_round(&mut self, is_overrun: bool, behind: u32, senders_compete: bool) {
        let is_behind = behind >= BEHIND_ROUNDS;
        if is_overrun {
            self.calm_rounds = Some(0);
        } else {
            let most = if is_behind { RECOVERY_ROUNDS_MAX } else { RECOVERY_ROUNDS };
            self.calm_rounds = self.calm_rounds.map(|calm| calm + 1).filter(|calm| *calm < most);
        }
        self.lags =
            senders_compete && self.calm_rounds.is_some_and(|calm| is_behind || calm < LAG_ROUNDS);
    }

    /// Whether this member reports overload although its socket may be empty. Otherwise senders
    /// with which it is up to date would take the capacity that it needs to catch up with the
    /// others.
    pub(super) const fn lags(&self) -> bool {
        self.lags
    }

    pub(super) const fn is_recovering(&self) -> bool {
        self.calm_rounds.is_some()
    }

    /// The bytes of repairs that may be requested this round, if the last one brought `taken`
    /// bytes; `None` outside congestion recovery.
    pub(super) fn solicit_bytes(&self, taken: u64) -> Option<usize> {
        let parts = u64::from(self.calm_rounds? + 1);
        let bytes = (taken / PARTS).max(PART_BYTES_MIN) * parts;
        Some(usize::try_from(bytes).unwrap_or(usize::MAX))
    }
}
