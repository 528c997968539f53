//! A holder's budget, and the requested pieces that wait for their paths.
//!
//! The round's budget has two parts. The *base* is open to every fetcher, so that small objects get
//! through on a busy member. The rest is *bulk*, which is only for spare capacity. One fetcher gets
//! at most half of either part. A piece is paid for when it leaves its queue.

use alloc::collections::{BTreeMap, VecDeque};
use core::net::SocketAddr;
use core::ops::Bound;
use core::time::Duration;

use super::{Ask, BASE_BYTES_PER_ROUND, ObjectName};
use crate::time::Instant;

/// Maximum number of downloaders that may have object chunks queued. Requests from further ones are
/// refused.
const FETCHERS_MAX: usize = 1024;
/// The number of queue slots for object chunks that is divided among all downloaders. Each gets at
/// most `QUEUE_MAX`.
const SHARED_PIECES: usize = 8 * FETCHERS_MAX;
const QUEUE_MAX: usize = 2048;
/// How long an object chunk may wait for upload before it is dropped. By then its downloader has
/// requested it again, or left.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// A requested object chunk that is queued for upload.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Requested {
    pub(crate) name: ObjectName,
    pub(crate) index: u32,
    pub(crate) since: Instant,
}

/// A per-round byte budget for uploading objects, of which one downloader may use at most half.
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

    /// Charges a datagram for `to` to the budget. Returns `false`, charging nothing, if it does not
    /// fit.
    fn spend(&mut self, to: SocketAddr, bytes: usize) -> bool {
        let spent = self.spent.get(&to).copied().unwrap_or(0);
        let is_allowed = bytes <= self.left.min(self.limit / 2 - spent);
        if is_allowed {
            self.left -= bytes;
            self.spent.insert(to, spent + bytes);
        }
        is_allowed
    }
}

#[derive(Debug)]
pub(super) struct Server {
    base: Budget,
    bulk: Budget,
    /// The object chunks waiting to be sent, by downloader. Empty queues are removed.
    queues: BTreeMap<SocketAddr, VecDeque<Requested>>,
    /// The downloader served most recently, after which the round-robin resumes.
    last: Option<SocketAddr>,
}

impl Server {
    pub(super) fn new(bytes_per_round: usize) -> Self {
        let base = bytes_per_round.min(BASE_BYTES_PER_ROUND);
        Self {
            base: Budget::new(base),
            bulk: Budget::new(bytes_per_round - base),
            queues: BTreeMap::new(),
            last: None,
        }
    }

    /// Resets the upload budgets, and drops chunks that were queued for too long. Returns whether
    /// any chunks remain queued.
    pub(super) fn begin_round(&mut self, now: Instant) -> bool {
        (self.base, self.bulk) = (Budget::new(self.base.limit), Budget::new(self.bulk.limit));
        self.queues.retain(|_, queue| {
            queue.retain(|piece| now.since(piece.since) < WAIT_MAX);
            !queue.is_empty()
        });
        !self.queues.is_empty()
    }

    /// Charges a datagram to the bulk budget if `is_bulk_open`, falling back to the base budget.
    /// Returns whether it fit.
    pub(super) fn spend(&mut self, to: SocketAddr, bytes: usize, is_bulk_open: bool) -> bool {
        is_bulk_open && self.bulk.spend(to, bytes) || self.base.spend(to, bytes)
    }

    /// Queues the requested object chunks for upload, skipping those already queued. Returns
    /// whether all fit.
    pub(super) fn enqueue(&mut self, to: SocketAddr, ask: &Ask, now: Instant) -> bool {
        let others = self.queues.len() - usize::from(self.queues.contains_key(&to));
        if others >= FETCHERS_MAX || ask.pieces.is_empty() {
            return false;
        }
        let limit = QUEUE_MAX.min(SHARED_PIECES / (others + 1));
        let queue = self.queues.entry(to).or_default();
        ask.pieces.iter().all(|&index| {
            let is_waiting = queue.iter().any(|it| it.index == index && it.name == ask.name);
            let is_added = !is_waiting && queue.len() < limit;
            if is_added {
                queue.push_back(Requested { name: ask.name, index, since: now });
            }
            is_waiting || is_added
        })
    }

    /// Picks, round-robin, the next downloader that has chunks queued and whose network path
    /// `is_ready` for one.
    pub(super) fn next_fetcher(
        &mut self,
        is_ready: impl Fn(SocketAddr) -> bool,
    ) -> Option<SocketAddr> {
        let after = self.last.map_or(Bound::Unbounded, Bound::Excluded);
        let in_turn = self.queues.range((after, Bound::Unbounded)).chain(&self.queues);
        let next = in_turn.map(|(to, _)| *to).find(|to| is_ready(*to))?;
        Some(*self.last.insert(next))
    }

    pub(super) fn first(&self, to: SocketAddr) -> Option<Requested> {
        self.queues.get(&to)?.front().copied()
    }

    /// Removes the first chunk queued for the downloader `to`, and the queue itself if it becomes
    /// empty.
    pub(super) fn pop(&mut self, to: SocketAddr) {
        if self.queues.get_mut(&to).is_some_and(|it| it.pop_front().is_some() && it.is_empty()) {
            self.queues.remove(&to);
        }
    }

    /// Drops all chunks queued for the downloader `to`.
    pub(super) fn refuse(&mut self, to: SocketAddr) {
        self.queues.remove(&to);
    }

    pub(super) fn check_invariants(&self) {
        assert!(self.queues.len() <= FETCHERS_MAX);
        assert!(self.queues.values().all(|queue| (1..=QUEUE_MAX).contains(&queue.len())));
        for budget in [&self.base, &self.bulk] {
            assert!(budget.spent.values().sum::<usize>() + budget.left == budget.limit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::Hash;

    const LIMIT: usize = 1 << 20;
    const PIECE: usize = 1200;

    fn address(port: u16) -> SocketAddr {
        SocketAddr::from(([127, 0, 0, 1], port))
    }

    /// Overfills the server's queue for the downloader at `port` by requesting 3,200 chunks.
    fn flood(server: &mut Server, port: u16) {
        let name = ObjectName::new(Hash([1; 16]), 16_000_000).unwrap();
        for first in (0..50).map(|request| request * 64) {
            let ask = Ask { name, pieces: (first..first + 64).collect() };
            server.enqueue(address(port), &ask, Instant::default());
        }
    }

    /// Exhausts the upload budget for the downloader at `port`, and returns the bytes that it was
    /// granted.
    fn granted(server: &mut Server, port: u16, is_bulk_open: bool) -> usize {
        let pieces = (0..).take_while(|_| server.spend(address(port), PIECE, is_bulk_open)).count();
        server.check_invariants();
        pieces * PIECE
    }

    #[test]
    fn object_uploads_to_greedy_downloaders_stay_within_the_byte_budget() {
        let mut server = Server::new(LIMIT);
        let first = granted(&mut server, 0, true);
        assert!((LIMIT * 9 / 20..=LIMIT / 2).contains(&first), "{first}");
        let others = (1..300).map(|port| granted(&mut server, port, true)).sum::<usize>();
        assert!(first + others <= LIMIT);
    }

    #[test]
    fn without_spare_capacity_object_uploads_get_only_the_base_byte_budget() {
        let bytes = granted(&mut Server::new(LIMIT), 0, false);
        assert!((1..=BASE_BYTES_PER_ROUND / 2).contains(&bytes), "{bytes}");
    }

    #[test]
    fn object_upload_queues_are_bounded_and_their_entries_expire() {
        let mut server = Server::new(1 << 30);
        for port in 0..1100 {
            flood(&mut server, port);
        }
        server.check_invariants();
        let lengths = || server.queues.values().map(VecDeque::len);
        assert_eq!((lengths().max(), lengths().min()), (Some(QUEUE_MAX), Some(8)));
        assert!(lengths().count() == FETCHERS_MAX && lengths().sum::<usize>() < 60_000);
        assert!(!server.begin_round(Instant::default() + WAIT_MAX));
    }

    #[test]
    fn object_downloaders_are_served_in_turn_and_duplicate_requests_are_queued_once() {
        let mut server = Server::new(LIMIT);
        let ask = Ask { pieces: alloc::vec![0, 1], ..Ask::default() };
        for port in [1, 2, 3, 1] {
            assert!(server.enqueue(address(port), &ask, Instant::default()));
        }
        let served = core::iter::from_fn(|| {
            let to = server.next_fetcher(|to| to != address(3))?;
            let piece = server.first(to)?;
            server.pop(to);
            Some((to.port(), piece.index))
        });
        assert!(served.eq([(1, 0), (2, 0), (1, 1), (2, 1)]));
    }
}
