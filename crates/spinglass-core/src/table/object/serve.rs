//! A holder's admission control: which of the requested pieces it sends.
//!
//! The round's budget has two parts. The *base* is open to every fetcher, and its pieces leave with
//! control messages, so that small objects get through on a busy member. The rest is *bulk*: it
//! needs [credit](super::credit), is closed while the member is overloaded, and its pieces leave
//! only when nothing else waits. One fetcher gets at most half of either part.

use alloc::collections::{BTreeMap, VecDeque};
use core::net::SocketAddr;

use super::credit::Credit;
use super::{Ask, BASE_BYTES_PER_ROUND, ObjectName, piece_datagram_bytes};
use crate::time::Instant;

/// Maximum number of fetchers with credit. Further ones share the base budget.
const CREDITS_MAX: usize = 256;
/// Maximum number of waiting bulk pieces. Further ones are refused.
const QUEUE_MAX: usize = 2048;
/// Late answers from this many fetchers, and a quarter of those that answer in a round, indicate a
/// queue that all share. All lose their credit then, since newcomers mistake it for distance.
const LATE_FETCHERS_MIN: usize = 3;

/// A bulk piece that waits to be sent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BulkPiece {
    pub(crate) to: SocketAddr,
    pub(crate) name: ObjectName,
    pub(crate) index: u32,
}

/// One part of a round's budget.
#[derive(Debug)]
struct Budget {
    limit: usize,
    left: usize,
    spent: BTreeMap<SocketAddr, usize>,
}

impl Budget {
    const fn new(limit: usize) -> Self {
        Self { limit, left: limit, spent: BTreeMap::new() }
    }

    /// Pays for up to `count` datagrams of `cost` bytes; returns for how many.
    fn spend(&mut self, to: SocketAddr, count: usize, cost: usize) -> usize {
        let spent = self.spent.get(&to).copied().unwrap_or(0);
        let count = count.min(self.left.min(self.limit / 2 - spent) / cost);
        if count > 0 {
            self.left -= count * cost;
            self.spent.insert(to, spent + count * cost);
        }
        count
    }
}

#[derive(Debug)]
pub(super) struct Server {
    base: Budget,
    bulk: Budget,
    credits: BTreeMap<SocketAddr, Credit>,
    pub(super) queue: VecDeque<BulkPiece>,
}

impl Server {
    pub(super) fn new(bytes_per_round: usize) -> Self {
        let base = bytes_per_round.min(BASE_BYTES_PER_ROUND);
        Self {
            base: Budget::new(base),
            bulk: Budget::new(bytes_per_round - base),
            credits: BTreeMap::new(),
            queue: VecDeque::new(),
        }
    }

    /// Renews the budgets, and halves unused credit. Returns whether any state is left.
    pub(super) fn begin_round(&mut self, now: Instant) -> bool {
        (self.base, self.bulk) = (Budget::new(self.base.limit), Budget::new(self.bulk.limit));
        self.credits.retain(|_, credit| !credit.is_idle(now));
        let answers = || self.credits.values().filter_map(|credit| credit.is_late);
        let late = answers().filter(|is_late| *is_late).count();
        let is_congested = late >= LATE_FETCHERS_MIN.max(answers().count() / 4);
        for credit in self.credits.values_mut() {
            credit.bytes = if is_congested { 0 } else { credit.bytes / 2 };
            credit.is_late = None;
        }
        !self.credits.is_empty() || !self.queue.is_empty()
    }

    /// Pays for up to `count` datagrams of `cost` bytes from the base; returns for how many.
    pub(super) fn spend_base(&mut self, to: SocketAddr, count: usize, cost: usize) -> usize {
        self.base.spend(to, count, cost)
    }

    /// Returns how many of a request's first pieces were queued as bulk, and how many of the
    /// following ones the base pays for. The caller sends the latter.
    pub(super) fn admit(
        &mut self,
        to: SocketAddr,
        ask: &Ask,
        is_overloaded: bool,
    ) -> (usize, usize) {
        let bulk = if is_overloaded { 0 } else { self.queue_bulk(to, ask.name, &ask.pieces) };
        (bulk, self.spend_base(to, ask.pieces.len() - bulk, piece_datagram_bytes(&ask.name)))
    }

    /// Queues as many of the first `pieces` as credit and budget allow; returns their number.
    fn queue_bulk(&mut self, to: SocketAddr, name: ObjectName, pieces: &[u32]) -> usize {
        let Some(credit) = self.credits.get_mut(&to) else { return 0 };
        let cost = piece_datagram_bytes(&name);
        let count = pieces.len().min(credit.bytes / cost).min(QUEUE_MAX - self.queue.len());
        let count = self.bulk.spend(to, count, cost);
        credit.bytes -= count * cost;
        self.queue.extend(pieces.iter().take(count).map(|&index| BulkPiece { to, name, index }));
        count
    }

    /// A fetcher's credit, which is created if necessary. `None`: it cannot earn any.
    pub(super) fn credit(&mut self, to: SocketAddr, now: Instant) -> Option<&mut Credit> {
        let has_room = self.credits.len() < CREDITS_MAX || self.credits.contains_key(&to);
        (has_room && self.bulk.limit > 0)
            .then(|| self.credits.entry(to).or_insert_with(|| Credit::new(now)))
    }

    pub(super) fn on_answer(&mut self, from: SocketAddr, number: u64, now: Instant) {
        if let Some(credit) = self.credits.get_mut(&from) {
            credit.on_answer(number, now);
        }
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.credits.len() <= CREDITS_MAX && self.queue.len() <= QUEUE_MAX);
        for budget in [&self.base, &self.bulk] {
            assert!(budget.spent.values().sum::<usize>() + budget.left == budget.limit);
        }
    }
}

#[cfg(test)]
mod tests {
    use core::time::Duration;

    use super::*;
    use crate::security::crypto::Hash;

    const LIMIT: usize = 1 << 20;

    /// A fetcher that requests far more than any budget.
    #[derive(Default, Clone, Copy)]
    struct Greedy {
        port: u16,
        delay_ms: u64,
        /// It does not see the probes, and answers with wrong numbers.
        is_blind: bool,
    }

    impl Greedy {
        /// Returns the bytes that it is granted.
        fn flood(self, server: &mut Server, is_overloaded: bool) -> usize {
            let name = ObjectName::new(Hash([1; 16]), 16_000_000).unwrap();
            let ask = Ask { name, pieces: (0..64).collect() };
            let (to, now) = (SocketAddr::from(([127, 0, 0, 1], self.port)), Instant::default());
            let request = |number| {
                let (bulk, base) = server.admit(to, &ask, is_overloaded);
                let bytes = (bulk + base) * piece_datagram_bytes(&name);
                if let Some(credit) = server.credit(to, now) {
                    credit.on_probe(number, bytes, now);
                }
                let number = if self.is_blind { !number } else { number };
                server.on_answer(to, number, now + Duration::from_millis(self.delay_ms));
                bytes
            };
            let bytes = (0..50).map(request).sum();
            server.check_invariants();
            bytes
        }
    }

    #[test]
    fn greedy_fetchers_stay_within_the_budget() {
        let mut server = Server::new(LIMIT);
        let mut flood = |port| Greedy { port, ..Greedy::default() }.flood(&mut server, false);
        let first = flood(0);
        assert!((LIMIT * 9 / 20..=LIMIT / 2).contains(&first), "{first}");
        assert!(first + (1..300).map(flood).sum::<usize>() <= LIMIT);
        assert_eq!(server.credits.len(), CREDITS_MAX);
        server.queue.clear();
        assert!(!server.begin_round(Instant::default() + Duration::from_secs(6)));
    }

    #[test]
    fn the_queue_is_bounded() {
        let mut server = Server::new(1 << 30);
        Greedy::default().flood(&mut server, false);
        assert_eq!(server.queue.len(), QUEUE_MAX);
    }

    #[test]
    fn bulk_needs_answers_and_a_holder_that_keeps_up() {
        for (is_blind, is_overloaded) in [(true, false), (false, true)] {
            let fetcher = Greedy { is_blind, ..Greedy::default() };
            let bytes = fetcher.flood(&mut Server::new(LIMIT), is_overloaded);
            assert!((1..=BASE_BYTES_PER_ROUND / 2).contains(&bytes), "{bytes}");
        }
    }

    #[test]
    fn a_late_answer_cancels_credit() {
        let mut server = Server::new(LIMIT);
        Greedy::default().flood(&mut server, false);
        server.queue.clear();
        server.begin_round(Instant::default());
        Greedy { delay_ms: 30, ..Greedy::default() }.flood(&mut server, false);
        assert_eq!(server.queue.len(), 64, "only the request before the first late answer");
    }
}
