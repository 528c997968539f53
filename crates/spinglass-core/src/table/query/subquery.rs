//! A subquery to one zone: the contact to ask next, and the pieces of the answer that have come.
//!
//! If a contact does not react, the next one is asked at once, and after the last the first again.
//! A contact that has confirmed the question gets several chances, since it may be asking others
//! itself. Silent contacts all get the question under one number, so a late reaction still counts.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use crate::table::ZonePath;
use crate::time::Instant;
use crate::transport::PathTable;
use crate::wire::table::query::{FETCH_MAX, Piece};

/// The minimum time to wait for a reply to a subquery before trying another contact. It allows for
/// evaluating the query, and is short relative to the overall timeout.
pub(super) const SIGN_WAIT: Duration = Duration::from_millis(400);
/// The number of unanswered attempts after which a zone counts as unresponsive. At 10 % loss each
/// way, this misjudges one live zone in half a million.
const MISSES_MAX: u32 = 8;
/// The number of unanswered retries after which a subquery abandons a contact that had acknowledged
/// it.
const CONFIRMED_MISSES_MAX: u32 = 3;

/// The target of a subquery: a zone, and the addresses of agents that may be able to answer for it.
#[derive(Debug, Clone)]
pub(super) struct Target {
    /// The zone whose rows or hosts are queried.
    pub(super) zone: ZonePath,
    /// The number of leading path segments that every contact's region has in common with `zone`.
    pub(super) depth: u8,
    /// The addresses to ask; never empty.
    pub(super) contacts: Vec<SocketAddr>,
}

/// The state of a query forwarded to one zone: the current contact, the retries, and the response
/// fragments received.
#[derive(Debug)]
pub(super) struct Subquery {
    pub(super) target: Target,
    /// The query id used with the current contact, by which its replies are matched.
    pub(super) number: u64,
    contact: usize,
    is_confirmed: bool,
    /// Whether any contact has replied under the current query id.
    has_reaction: bool,
    /// The number of requests that the subquery has sent since any contact last replied.
    misses: u32,
    /// When the subquery was first sent under its current id. This bounds the transit time added to
    /// the response's age.
    pub(super) since: Instant,
    /// When the subquery began waiting for a reply; `None` before it is first sent.
    waiting_since: Option<Instant>,
    pieces: BTreeMap<u16, Vec<u8>>,
    count: u16,
    /// The index after the last response fragment that was requested.
    window: u16,
}

/// The outcome of receiving one fragment of a query response.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Taken {
    /// The fragment is a duplicate, or belongs to another query response.
    Surplus,
    /// The response fragment was stored, and more will arrive without a further request.
    Kept,
    /// The fragment was stored, and the fragments with these indices should be requested next.
    Wants(Vec<u16>),
    /// The fragment completed the query response, which is returned reassembled.
    Whole(Vec<u8>),
}

/// Next step of a subquery that is due.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// Send or resend the query to the current contact.
    Ask,
    /// Request the response fragments with these indices.
    Fetch(Vec<u16>),
    /// Give up: no contact answers.
    GiveUp,
}

impl Subquery {
    pub(super) const fn new(target: Target, contact: usize, number: u64, now: Instant) -> Self {
        Self {
            target,
            number,
            contact,
            is_confirmed: false,
            has_reaction: false,
            misses: 0,
            since: now,
            waiting_since: None,
            pieces: BTreeMap::new(),
            count: 0,
            window: 0,
        }
    }

    /// The contact that is being asked.
    pub(super) fn contact(&self) -> Option<SocketAddr> {
        self.target.contacts.get(self.contact).copied()
    }

    /// Returns when the subquery should next be sent or retried. A round-trip time measured in the
    /// meantime may extend the timeout.
    pub(super) fn due(&self, paths: &PathTable) -> Instant {
        let timeout = |address: &SocketAddr| Some(paths.rtt(*address)?.timeout());
        let others = || self.target.contacts.iter().filter_map(timeout).min();
        let measured = self.contact().as_ref().and_then(timeout).or_else(others);
        let wait = measured.unwrap_or_default().max(SIGN_WAIT);
        self.waiting_since.map_or(self.since, |since| since + wait)
    }

    /// Whether at least one request has gone unanswered since a contact last replied.
    pub(super) const fn has_missed(&self) -> bool {
        self.misses > 0
    }

    /// Whether to accept a reply from `from`. The first of the zone's contacts to reply becomes the
    /// only accepted one.
    pub(super) fn accepts(&mut self, from: SocketAddr) -> bool {
        let position = self.target.contacts.iter().position(|contact| *contact == from);
        if let Some(position) = position.filter(|_| !self.has_reaction) {
            (self.contact, self.has_reaction) = (position, true);
        }
        self.contact() == Some(from)
    }

    /// Returns the total size, in bytes, of the response fragments buffered for reassembly.
    pub(super) fn bytes(&self) -> usize {
        self.pieces.values().map(Vec::len).sum()
    }

    /// Records that the contact acknowledged the subquery, and restarts the retry timer.
    pub(super) fn on_ack(&mut self, now: Instant) {
        (self.is_confirmed, self.has_reaction, self.misses) = (true, true, 0);
        self.waiting_since = Some(now);
    }

    /// Buffers a response fragment. Returns the reassembled response if it is complete, or any
    /// fragments to request next.
    pub(super) fn on_piece(&mut self, piece: Piece, first_window: u16, now: Instant) -> Taken {
        if self.count == 0 {
            (self.count, self.window) = (piece.count, first_window.min(piece.count));
        }
        if piece.count != self.count || self.pieces.contains_key(&piece.index) {
            return Taken::Surplus;
        }
        let index = piece.index;
        self.pieces.insert(index, piece.bytes);
        self.on_ack(now);
        if self.pieces.len() == usize::from(self.count) {
            return Taken::Whole(
                core::mem::take(&mut self.pieces).into_values().flatten().collect(),
            );
        }
        // This was the last piece asked for: those that are missing are asked for again.
        if index.saturating_add(1) >= self.window {
            return Taken::Wants(self.missing());
        }
        Taken::Kept
    }

    /// Returns the indices of up to `FETCH_MAX` missing response fragments, and marks them as
    /// requested.
    fn missing(&mut self) -> Vec<u16> {
        let is_missing = |index: &u16| !self.pieces.contains_key(index);
        let missing: Vec<_> = (0..self.count).filter(is_missing).take(FETCH_MAX).collect();
        self.window = missing.last().map_or(self.count, |last| last.saturating_add(1));
        missing
    }

    /// Decides after a timeout whether to resend the query, request missing fragments or give up.
    /// `next_number` is a fresh query id for a change of contact.
    pub(super) fn on_due(&mut self, next_number: u64, now: Instant) -> Next {
        self.waiting_since = Some(now);
        if self.misses >= MISSES_MAX {
            return Next::GiveUp;
        }
        let patience = if self.is_confirmed { CONFIRMED_MISSES_MAX } else { 1 };
        if self.misses >= patience {
            self.turn_to_next(next_number, now);
        }
        self.misses += 1;
        if self.pieces.is_empty() { Next::Ask } else { Next::Fetch(self.missing()) }
    }

    /// Makes the next retry go to another contact, after the current one refused the query or sent
    /// an invalid response.
    pub(super) fn on_refused(&mut self) {
        self.is_confirmed = false;
        self.pieces.clear();
        self.misses = self.misses.max(1);
    }

    fn turn_to_next(&mut self, number: u64, now: Instant) {
        self.contact = (self.contact + 1) % self.target.contacts.len().max(1);
        // The pieces of two contacts' answers must not mix.
        if core::mem::take(&mut self.has_reaction) {
            (self.number, self.since, self.is_confirmed) = (number, now, false);
            (self.count, self.window) = (0, 0);
            self.pieces.clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subquery(contacts: u16) -> Subquery {
        let contacts = (0..contacts).map(|port| SocketAddr::from(([127, 0, 0, 1], port)));
        let contacts = contacts.collect();
        let target = Target { zone: ZonePath::root(), depth: 1, contacts };
        Subquery::new(target, 0, 7, Instant::START)
    }

    fn piece(index: u16, count: u16) -> Piece {
        Piece { number: 7, index, count, bytes: alloc::vec![index as u8] }
    }

    #[test]
    fn a_subquery_tries_each_unresponsive_peer_in_turn_and_then_gives_up() {
        let mut subquery = subquery(3);
        let mut asked = Vec::new();
        for number in 8.. {
            match subquery.on_due(number, Instant::START) {
                Next::Ask => asked.push(subquery.contact().unwrap().port()),
                Next::GiveUp => break,
                Next::Fetch(_) => panic!("there is nothing to fetch"),
            }
        }
        assert_eq!(asked, [0, 1, 2, 0, 1, 2, 0, 1]);
    }

    #[test]
    fn a_subquery_sticks_to_the_first_contact_that_replies_even_after_a_timeout() {
        let mut subquery = subquery(3);
        for number in 8..11 {
            assert_eq!(subquery.on_due(number, Instant::START), Next::Ask);
        }
        assert_eq!(subquery.number, 7);
        let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
        assert_eq!(
            [9, 0, 2, 0].map(|it| subquery.accepts(address(it))),
            [false, true, false, true]
        );
    }

    #[test]
    fn a_contact_that_acknowledged_a_subquery_gets_several_retries() {
        let mut subquery = subquery(2);
        assert_eq!(subquery.on_due(8, Instant::START), Next::Ask);
        subquery.on_ack(Instant::START);
        for _ in 0..CONFIRMED_MISSES_MAX {
            assert_eq!(subquery.on_due(9, Instant::START), Next::Ask);
            assert_eq!((subquery.contact().unwrap().port(), subquery.number), (0, 7));
        }
        assert_eq!(subquery.on_due(10, Instant::START), Next::Ask);
        assert_eq!((subquery.contact().unwrap().port(), subquery.number), (1, 10));
    }

    #[test]
    fn a_subquery_response_is_reassembled_despite_lost_fragments() {
        let mut subquery = subquery(1);
        for index in [0, 1, 3] {
            assert_eq!(subquery.on_piece(piece(index, 20), 5, Instant::START), Taken::Kept);
        }
        assert_eq!(subquery.on_piece(piece(3, 20), 5, Instant::START), Taken::Surplus);
        assert_eq!(subquery.on_piece(piece(3, 21), 5, Instant::START), Taken::Surplus);
        // The window's last piece: the missing one is asked for again, and those that follow.
        let Taken::Wants(wanted) = subquery.on_piece(piece(4, 20), 5, Instant::START) else {
            panic!("the window is over");
        };
        assert_eq!(wanted[..3], [2, 5, 6]);
        // No piece comes: the same ones are asked for again, of the same contact.
        assert_eq!(subquery.on_due(8, Instant::START), Next::Fetch(wanted.clone()));
        assert_eq!(subquery.bytes(), 4);
        for index in &wanted[..wanted.len() - 1] {
            assert_eq!(subquery.on_piece(piece(*index, 20), 5, Instant::START), Taken::Kept);
        }
        let last = *wanted.last().unwrap();
        let whole = Taken::Whole((0..20).collect());
        assert_eq!(subquery.on_piece(piece(last, 20), 5, Instant::START), whole);
        assert_eq!(subquery.bytes(), 0);
    }
}
