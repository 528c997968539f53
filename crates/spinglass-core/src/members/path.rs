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

/// Bytes of a question's body, zeros at its end included.
pub const QUESTION_BYTES: usize = 320;
/// Bytes of the body of a *pass*. It is smaller than the question that it comes from, whichever
/// member passes it on.
const PASS_BYTES: usize = 200;
/// Bytes of the shortest record: an address of IPv4, the region `/`, no certificate.
const RECORD_BYTES_MIN: usize = 133;
/// Maximum bytes of an answer's body: kind, number, address.
const ANSWER_BYTES_MAX: usize = 1 + 8 + 19;
/// Maximum number of questions answered or passed on per round: enough for a handful of members
/// that start at once.
const ANSWERS_PER_ROUND: u32 = 8;

// Each is sent behind its sender's record, and is larger than the datagram that it causes.
const _: () = assert!(QUESTION_BYTES + RECORD_BYTES_MIN >= PASS_BYTES + RECORD_BYTES_MAX);
const _: () = assert!(PASS_BYTES + RECORD_BYTES_MIN >= ANSWER_BYTES_MAX + RECORD_BYTES_MAX);

/// The task of a question.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Task {
    /// Say which address this comes from.
    Look,
    /// Have another member send to the address that this comes from.
    Try,
    /// Send to this address, for another member.
    Pass(SocketAddr),
}

/// A question.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathQuestion {
    /// The asker's number for the question.
    pub number: u64,
    /// The task.
    pub task: Task,
}

/// The answer to a `PathQuestion`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PathAnswer {
    /// The question's number.
    pub number: u64,
    /// Whether the answer comes from a new port, so that its arrival is the proof.
    pub is_try: bool,
    /// The address that the question came from, as the member that was asked saw it.
    pub address: SocketAddr,
}

impl Task {
    /// Bytes of the question's body.
    const fn bytes(self) -> usize {
        match self {
            Self::Look | Self::Try => QUESTION_BYTES,
            Self::Pass(_) => PASS_BYTES,
        }
    }
}

impl PathQuestion {
    /// Reads a body.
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

    /// Appends the body.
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
    /// Reads a body.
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

    /// Appends the body.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(u8::from(self.is_try));
        buffer.put_u64(self.number);
        buffer.put_address(self.address);
    }
}

/// A question or an answer to send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intent {
    Ask(PathQuestion),
    Answer(PathAnswer),
}

/// A node's own questions, and its budget for others'.
#[derive(Debug)]
pub(crate) struct Paths {
    /// The last question, and the address that it went to.
    asked: Option<Box<(PathQuestion, SocketAddr)>>,
    /// The answer to the last question.
    received: Option<PathAnswer>,
    /// The source of the last question that this member has answered. Few members are ever asked.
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

    /// Whether the round's budget allows one more answer; takes it from the budget.
    pub(crate) const fn may_answer(&mut self) -> bool {
        take_one(&mut self.left)
    }

    /// Picks one of `others` at random, if there is any.
    pub(crate) fn choose(&mut self, others: &[SocketAddr]) -> Option<SocketAddr> {
        others.get(self.rng.index(others.len())).copied()
    }

    /// Takes in an answer; `by` is the address of the member that gave it. Answers to other
    /// questions do not count, nor do proofs by the very member that was asked.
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
    fn path_answers_must_match_the_last_request_and_proofs_need_a_third_party() {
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
