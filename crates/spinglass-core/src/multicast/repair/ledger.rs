//! A round's budgets of repairs and requests.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::id::StreamId;

/// The lowest threshold for multicasting a repair to the region, as the number of requests for one
/// packet in a round.
///
/// Members choose at random whom to ask, so two may coincide if a few in thousands lack the packet,
/// and a multicast would cost every member. The larger the group and the loss, the more may
/// coincide.
pub(in crate::multicast) const MULTICAST_REQUESTS_MIN: u32 = 3;
/// Maximum number of start position requests that a sender answers per round.
const POSITIONS_PER_ROUND: u32 = 1024;

/// This round's remaining byte budgets for sending and requesting repairs, and the packets already
/// served.
#[derive(Debug, Default)]
pub(in crate::multicast) struct Ledger {
    repair_bytes: usize,
    /// Bytes of packets that may still be requested in this round; `solicit_budget` is the round's
    /// initial amount.
    solicit_bytes: usize,
    solicit_budget: usize,
    positions_left: u32,
    served: BTreeSet<(SocketAddr, StreamId, u64)>,
    /// How many members asked for a packet in this round.
    requests: BTreeMap<(StreamId, u64), Requests>,
    contention: Option<Box<Contention>>,
}

/// Divides the repair budget among competing requesters, so that members that catch up cannot
/// starve one that lacks a few packets. Each may use at most as much as remains unused, as with the
/// dynamic buffer thresholds of network switches (Choudhury and Hahne, IEEE/ACM ToN 6(2), 1998).
#[derive(Debug, Default)]
struct Contention {
    /// Bytes of repairs sent to each member in this round.
    served: BTreeMap<SocketAddr, usize>,
    /// Whether a member's repair request was refused in this round, after another member had been
    /// served.
    has_refused: bool,
}

/// How many members requested one packet in this round, and whether it was multicast in reply.
#[derive(Debug, Clone, Copy, Default)]
struct Requests {
    count: u32,
    multicast: bool,
}

/// The decision whether and how to retransmit a requested packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::multicast) enum Verdict {
    /// The packet is retransmitted only to the member that requested it.
    Unicast,
    /// The packet is multicast once to the region, since several members there lack it.
    Multicast,
    /// Not sent: the packet already went to this requester or to the region in this round.
    Repeated,
    /// Not sent: the round's repair budget is used up.
    OverBudget,
}

impl Ledger {
    pub(in crate::multicast) fn begin_round(&mut self, repair_bytes: usize, solicit_bytes: usize) {
        (self.repair_bytes, self.solicit_bytes) = (repair_bytes, solicit_bytes);
        self.solicit_budget = solicit_bytes;
        self.positions_left = POSITIONS_PER_ROUND;
        self.served.clear();
        self.requests.clear();
        self.contention =
            self.contention.take().filter(|it| it.has_refused).map(|_| Box::default());
    }

    /// Returns whether this round's budget has room for a response with a stream's start.
    pub(in crate::multicast) const fn book_position(&mut self) -> bool {
        take_one(&mut self.positions_left)
    }

    /// Returns the bytes of missing packets that may still be requested in this round.
    pub(in crate::multicast) const fn solicit_bytes(&self) -> usize {
        self.solicit_bytes
    }

    /// The bytes of packets requested for repair in this round, and the round's budget for such
    /// requests.
    pub(in crate::multicast) const fn solicited(&self) -> (usize, usize) {
        (self.solicit_budget - self.solicit_bytes, self.solicit_budget)
    }

    /// Lowers this round's budget for requesting missing packets to at most `bytes`.
    pub(in crate::multicast) fn limit_solicit(&mut self, bytes: usize) {
        self.solicit_bytes = self.solicit_bytes.min(bytes);
        self.solicit_budget = self.solicit_budget.min(bytes);
    }

    pub(in crate::multicast) fn spend_solicit(&mut self, bytes: usize) {
        self.solicit_bytes = self.solicit_bytes.saturating_sub(bytes);
    }

    /// Charges a repair that is still queued from an earlier round to this round's budget, since it
    /// may be sent now.
    pub(in crate::multicast) fn carry_over(
        &mut self,
        to: SocketAddr,
        stream: StreamId,
        sequence: u64,
        bytes: usize,
    ) {
        self.served.insert((to, stream, sequence));
        self.repair_bytes = self.repair_bytes.saturating_sub(bytes);
    }

    /// Decides whether to send `to` a repair of `bytes`, and charges the budget. `reserve`: bytes
    /// to leave for others. `multicast_from`: the request count that triggers a multicast; `None`
    /// without IP multicast or if `to` is far.
    pub(in crate::multicast) fn book(
        &mut self,
        to: SocketAddr,
        stream: StreamId,
        sequence: u64,
        bytes: usize,
        reserve: usize,
        multicast_from: Option<u32>,
    ) -> Verdict {
        let taken = self.contention.as_ref().map(|it| it.served.get(&to).copied().unwrap_or(0));
        // A member that must leave a reserve gets half as much as the others.
        let reserve = taken.map_or(reserve, |taken| taken + reserve.min(taken));
        if self.repair_bytes < bytes + reserve {
            let mut ends = self.served.first().into_iter().chain(self.served.last());
            if ends.any(|(other, ..)| *other != to) {
                self.contention.get_or_insert_default().has_refused = true;
            }
            return Verdict::OverBudget;
        }
        let requests = self.requests.entry((stream, sequence)).or_default();
        if requests.multicast {
            return Verdict::Repeated;
        }
        if !self.served.insert((to, stream, sequence)) {
            return Verdict::Repeated;
        }
        requests.count += 1;
        if let Some(contention) = &mut self.contention {
            *contention.served.entry(to).or_default() += bytes;
        }
        self.repair_bytes = self.repair_bytes.saturating_sub(bytes);
        if Some(requests.count) == multicast_from {
            requests.multicast = true;
            return Verdict::Multicast;
        }
        Verdict::Unicast
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs a round in which each member in turn requests its `wanted` number of packets, and
    /// returns how many each gets.
    fn round(ledger: &mut Ledger, wanted: &[u64]) -> alloc::vec::Vec<usize> {
        ledger.begin_round(256_000, 0);
        let served = (1..).zip(wanted).map(|(port, count)| {
            let to = SocketAddr::from(([10, 0, 0, 1], port));
            let book = |sequence| ledger.book(to, StreamId::default(), sequence, 1_000, 0, None);
            (0..*count).map(book).filter(|verdict| *verdict == Verdict::Unicast).count()
        });
        served.collect()
    }

    #[test]
    fn far_behind_members_do_not_starve_a_slightly_lagging_one_of_retransmissions() {
        let mut ledger = Ledger::default();
        assert_eq!(round(&mut ledger, &[999, 999, 999, 8]), [256, 0, 0, 0]);
        assert_eq!(round(&mut ledger, &[999, 999, 999, 8]), [128, 64, 32, 8]);
        assert_eq!(round(&mut ledger, &[999]), [128]);
        assert_eq!(round(&mut ledger, &[999]), [256], "a single member gets all");
    }
}
