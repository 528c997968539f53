//! The direct datagrams that wait for one path's window. They take turns with the path's flows.
//!
//! Their sender repeats what is lost, and asks for room before it sends, so few of them wait. The
//! pieces of objects wait at their holder, and have one place here.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::queue::cost;
use crate::table::object::PIECE_BYTES;
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;

/// Maximum number of waiting datagrams. Further ones are dropped.
const DATAGRAMS_MAX: usize = 1024;

/// The bytes that an encoded frame counts for, at its sender and at its receiver.
pub(crate) const fn frame_cost(frame: &[u8]) -> u64 {
    cost(frame.len() - FRAME_HEADER_BYTES)
}

/// Data for one member.
#[derive(Debug)]
pub(crate) enum Unicast {
    /// The encoded frame of a direct datagram.
    Frame(Vec<u8>),
    /// The next pieces that the member has requested.
    Pieces,
}

impl Unicast {
    fn cost(&self) -> u64 {
        match self {
            Self::Frame(frame) => frame_cost(frame),
            Self::Pieces => cost(PIECE_BYTES),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct DirectQueue {
    /// The entries, and when each was added.
    entries: VecDeque<(Unicast, Instant)>,
    bytes: u64,
    /// Bytes that may leave before it is a flow's turn again: as many as the last flow has sent.
    turn: u64,
}

impl DirectQueue {
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(super) fn has_pieces(&self) -> bool {
        self.entries.iter().any(|(entry, _)| matches!(entry, Unicast::Pieces))
    }

    pub(super) fn has_turn(&self) -> bool {
        self.turn > 0 && !self.is_empty()
    }

    /// Notes that a flow has sent so many bytes.
    pub(super) const fn begin_turn(&mut self, bytes: u64) {
        self.turn = bytes;
    }

    /// Adds an entry. Returns `false` if the queue is full.
    pub(super) fn push(&mut self, entry: Unicast, now: Instant) -> bool {
        let has_room = self.entries.len() < DATAGRAMS_MAX;
        if has_room {
            self.bytes += entry.cost();
            self.entries.push_back((entry, now));
        }
        has_room
    }

    pub(super) fn pop(&mut self) -> Option<Unicast> {
        let (entry, _) = self.entries.pop_front()?;
        let bytes = entry.cost();
        (self.bytes, self.turn) = (self.bytes - bytes, self.turn.saturating_sub(bytes));
        Some(entry)
    }

    /// Drops the datagrams that were added before this time.
    pub(super) fn expire(&mut self, oldest: Instant) {
        while self.entries.front().is_some_and(|(_, since)| *since < oldest) {
            self.pop();
        }
    }
}
