//! How long repair may take over paths whose round trips are longer than a round.
//!
//! The plan counts one attempt at a packet in each round. A longer path needs as many attempts, and
//! each takes a round trip.

use core::time::Duration;

use super::{Cx, Multicast};
use crate::id::MemberId;

#[derive(Debug, Clone, Copy)]
pub(super) struct Patience {
    attempts: u32,
    round: Duration,
    pub(super) rounds_max: u32,
}

impl Patience {
    /// The number of gossip rounds that all repair attempts take on a path with this round trip
    /// time.
    pub(super) fn rounds(self, round_trip: Duration) -> u32 {
        let rounds = (round_trip * self.attempts).as_nanos() / self.round.as_nanos().max(1);
        u32::try_from(rounds).unwrap_or(u32::MAX).clamp(self.attempts, self.rounds_max)
    }
}

impl Multicast {
    pub(super) fn patience(&self) -> Patience {
        let attempts = self.give_up_rounds;
        let rounds_max = attempts.max(self.config.give_up_rounds_max.into());
        Patience { attempts, round: self.config.round, rounds_max }
    }
}

/// The round trip time to `sender`. Few subscribers measure it, so the others estimate it from
/// their other paths.
pub(super) fn round_trip_to(sender: MemberId, cx: &Cx<'_>) -> Duration {
    match cx.members.address_of(sender).and_then(|address| cx.paths.rtt(address)) {
        Some(rtt) => rtt.expected(),
        None if cx.members.is_near(sender) => cx.paths.usual(),
        None => cx.paths.longest(),
    }
}
