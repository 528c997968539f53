//! How a member finds the address at which others reach it: it asks another member which address it
//! sees, and has a third one send there.
//!
//! ```text
//!  member ── look ──▶ any            member ── try ──▶ any ── pass ──▶ another
//!         ◀── seen ──                       ◀─────────── came ────────
//! ```
//!
//! - Only members get answers, since questions are sealed. The answer goes to the address that the
//!   question came from; only *pass*, which one member sends for another, names a different
//!   address.
//! - `came` leaves from a new port that has received nothing, so that it shows whether strangers
//!   get through. An answer from the member that was asked would not show that.
//! - A question is larger than any datagram that it causes, records included, and the number of
//!   answers per round is limited: members can't be used to amplify traffic.

use alloc::boxed::Box;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::members::RECORD_BYTES_MAX;
use crate::rng::Prng;
use crate::wire::members::path::PASS_BYTES;
pub use crate::wire::members::path::{PathAnswer, PathQuestion, QUESTION_BYTES, Task};

/// The minimum size in bytes of a member record: one with an IPv4 address, the region `/` and no
/// certificate.
const RECORD_BYTES_MIN: usize = 133;
/// Maximum size in bytes of a reachability reply's body: kind, request number and address.
const ANSWER_BYTES_MAX: usize = 1 + 8 + 19;
/// Maximum number of reachability requests answered or forwarded per round: enough for a handful of
/// members that start at once.
const ANSWERS_PER_ROUND: u32 = 8;

// Each is sent behind its sender's record, and is larger than the datagram that it causes.
const _: () = assert!(QUESTION_BYTES + RECORD_BYTES_MIN >= PASS_BYTES + RECORD_BYTES_MAX);
const _: () = assert!(PASS_BYTES + RECORD_BYTES_MIN >= ANSWER_BYTES_MAX + RECORD_BYTES_MAX);

/// The state of reachability checks: this node's last request, and its per-round budget for
/// answering others.
#[derive(Debug)]
pub(crate) struct Paths {
    /// The last reachability request sent, and its destination.
    asked: Option<Box<(PathQuestion, SocketAddr)>>,
    /// The reply to the last reachability request, once it has arrived.
    received: Option<PathAnswer>,
    /// The source of the last reachability request that this member answered. Boxed, since few
    /// members are ever asked.
    pub(crate) asker: Option<Box<SocketAddr>>,
    /// The address of the last member that has answered this one.
    pub(crate) responder: Option<Box<SocketAddr>>,
    left: u32,
    rng: Prng,
}

impl Paths {
    pub(crate) const fn new(rng: Prng) -> Self {
        Self {
            asked: None,
            received: None,
            asker: None,
            responder: None,
            left: ANSWERS_PER_ROUND,
            rng,
        }
    }

    pub(crate) const fn on_round(&mut self) {
        self.left = ANSWERS_PER_ROUND;
    }

    pub(crate) fn ask(&mut self, question: PathQuestion, whom: SocketAddr) {
        (self.asked, self.received) = (Some(Box::new((question, whom))), None);
    }

    /// Charges one reachability reply to this round's budget. Returns `false` if the budget is
    /// exhausted.
    pub(crate) const fn may_answer(&mut self) -> bool {
        take_one(&mut self.left)
    }

    /// Picks one of `others` at random, if there is any.
    pub(crate) fn choose(&mut self, others: &[SocketAddr]) -> Option<SocketAddr> {
        others.get(self.rng.index(others.len())).copied()
    }

    /// Stores a reachability reply from the member at `by`. Ignores replies to other requests, and
    /// test datagrams from the very member that was asked.
    pub(crate) fn on_answer(&mut self, answer: PathAnswer, by: Option<SocketAddr>) {
        let Some(&(PathQuestion { number, task }, whom)) = self.asked.as_deref() else { return };
        let fits = match task {
            Task::Look => !answer.is_try && by.is_none_or(|by| by == whom),
            Task::Try => answer.is_try && by.is_none_or(|by| by != whom),
            Task::Pass(_) => false,
        };
        if fits && answer.number == number && self.received.is_none() {
            self.received = Some(answer);
            self.responder = Some(Box::new(whom));
        }
    }

    pub(crate) const fn received(&self) -> Option<PathAnswer> {
        self.received
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("the address parses")
    }

    #[test]
    fn a_reachability_reply_must_match_the_request_and_come_from_the_right_member() {
        let (seed, other) = (address("192.0.2.1:1"), address("192.0.2.2:2"));
        let answer = |number, is_try| PathAnswer { number, is_try, address: address("[::1]:3") };
        let mut paths = Paths::new(Prng::new(1));
        paths.on_answer(answer(7, false), Some(seed));
        assert_eq!(paths.received(), None, "nothing was asked");
        paths.ask(PathQuestion { number: 7, task: Task::Look }, seed);
        paths.on_answer(answer(8, false), Some(seed));
        paths.on_answer(answer(7, true), Some(other));
        paths.on_answer(answer(7, false), Some(other));
        assert_eq!(paths.received(), None);
        paths.on_answer(answer(7, false), Some(seed));
        assert_eq!(paths.received(), Some(answer(7, false)));
        paths.ask(PathQuestion { number: 9, task: Task::Try }, seed);
        paths.on_answer(answer(9, true), Some(seed));
        assert_eq!(paths.received(), None, "the one that was asked proves nothing");
        paths.on_answer(answer(9, true), Some(other));
        assert_eq!(paths.received(), Some(answer(9, true)));
    }
}
