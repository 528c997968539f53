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
use alloc::vec::Vec;
use core::net::SocketAddr;

use crate::budget::take_one;
use crate::members::RECORD_BYTES_MAX;
use crate::rng::Prng;
use crate::wire::{Malformed, Put, Reader};

/// Size in bytes of a reachability request's body, including the zero padding that prevents traffic
/// amplification.
pub const QUESTION_BYTES: usize = 320;
/// Body size in bytes of a forwarded reachability request. Its datagram is smaller than the
/// original request's, whichever member forwards it.
const PASS_BYTES: usize = 200;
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

/// The action that a reachability request asks of its receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Reply with the source address that the request arrived from.
    Look,
    /// Ask a third member to send to the request's source address, to test whether unsolicited
    /// traffic gets through.
    Try,
    /// Send a reachability test datagram to this address, on behalf of the member that forwarded
    /// the request.
    Pass(SocketAddr),
}

/// A reachability request, by which a member learns its external address or tests whether others
/// can reach it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathQuestion {
    /// A request id chosen by the sender, which the reply echoes.
    pub number: u64,
    /// The action that the receiver is asked to perform.
    pub task: Task,
}

/// The reply to a reachability request, with the requester's externally visible address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathAnswer {
    /// The id of the reachability request that this answers.
    pub number: u64,
    /// Whether the reply is sent from a fresh port, so that its arrival proves that unsolicited
    /// traffic gets through.
    pub is_try: bool,
    /// The source address of the reachability request, as its receiver saw it.
    pub address: SocketAddr,
}

impl Task {
    /// The padded size in bytes of a reachability request with this action.
    const fn bytes(self) -> usize {
        match self {
            Self::Look | Self::Try => QUESTION_BYTES,
            Self::Pass(_) => PASS_BYTES,
        }
    }
}

impl PathQuestion {
    /// Parses a reachability request from a frame body, checking its padding.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let kind = reader.u8()?;
        let number = reader.u64()?;
        let task = match kind {
            0 => Task::Look,
            1 => Task::Try,
            2 => Task::Pass(reader.address()?),
            _ => return Err(Malformed),
        };
        let is_padded = reader.rest().iter().all(|byte| *byte == 0);
        let fits = is_padded && body.len() == task.bytes();
        if fits { Ok(Self { number, task }) } else { Err(Malformed) }
    }

    /// Appends the encoded request to `buffer`, padded with zeros to its fixed size.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        let end = buffer.len() + self.task.bytes();
        let kind = match self.task {
            Task::Look => 0,
            Task::Try => 1,
            Task::Pass(_) => 2,
        };
        buffer.put_u8(kind);
        buffer.put_u64(self.number);
        if let Task::Pass(address) = self.task {
            buffer.put_address(address);
        }
        buffer.resize(end, 0);
    }
}

impl PathAnswer {
    /// Parses a reachability reply from a frame body.
    ///
    /// # Errors
    /// The body is malformed.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let kind = reader.u8()?;
        let (number, address) = (reader.u64()?, reader.address()?);
        if kind > 1 || !reader.is_empty() {
            return Err(Malformed);
        }
        Ok(Self { number, is_try: kind == 1, address })
    }

    /// Appends the encoded reachability reply to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(u8::from(self.is_try));
        buffer.put_u64(self.number);
        buffer.put_address(self.address);
    }
}

/// A reachability request or reply that is queued for sending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intent {
    Ask(PathQuestion),
    Answer(PathAnswer),
}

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
