//! How long repair may take over paths whose round trips are longer than a round.
//!
//! The plan counts one attempt at a packet in each round. A longer path needs as many attempts, and
//! each takes a round trip.

use core::time::Duration;

use crate::id::MemberId;
use crate::multicast::{Cx, Multicast};

#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct Patience {
    attempts: u32,
    round: Duration,
    pub(in crate::multicast) rounds_max: u32,
}

impl Patience {
    /// The number of gossip rounds that all repair attempts take on a path with this round trip
    /// time.
    pub(in crate::multicast) fn rounds(self, round_trip: Duration) -> u32 {
        let rounds = (round_trip * self.attempts).as_nanos() / self.round.as_nanos().max(1);
        u32::try_from(rounds).unwrap_or(u32::MAX).clamp(self.attempts, self.rounds_max)
    }
}

impl Multicast {
    pub(in crate::multicast) fn patience(&self) -> Patience {
        let attempts = self.repair.plan.give_up_rounds();
        let rounds_max = attempts.max(self.config.give_up_rounds_max.into());
        Patience { attempts, round: self.config.round, rounds_max }
    }
}

/// The round trip time to `sender`. Few subscribers measure it, so the others estimate it from
/// their other paths.
pub(in crate::multicast) fn round_trip_to(sender: MemberId, cx: &Cx<'_>) -> Duration {
    match cx.members.address_of(sender).and_then(|address| cx.paths.rtt(address)) {
        Some(rtt) => rtt.expected(),
        None if cx.members.is_near(sender) => cx.paths.usual(),
        None => cx.paths.longest(),
    }
}
