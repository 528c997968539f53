//! The direct datagrams that wait for one path's window. They take turns with the path's flows.
//!
//! Their sender repeats what is lost, and asks for room before it sends, so few of them wait.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::queue::cost;
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;

/// Maximum number of waiting datagrams. Further ones are dropped.
const DATAGRAMS_MAX: usize = 1024;

/// The bytes that an encoded frame counts for, at its sender and at its receiver.
pub(crate) const fn frame_cost(frame: &[u8]) -> u64 {
    cost(frame.len() - FRAME_HEADER_BYTES)
}

#[derive(Debug, Default)]
pub(super) struct DirectQueue {
    /// Encoded frames, and when each was added.
    frames: VecDeque<(Vec<u8>, Instant)>,
    bytes: u64,
    /// Bytes that may leave before it is a flow's turn again: as many as the last flow has sent.
    turn: u64,
}

impl DirectQueue {
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.frames.is_empty()
    }

    pub(super) fn has_turn(&self) -> bool {
        self.turn > 0 && !self.is_empty()
    }

    /// Notes that a flow has sent so many bytes.
    pub(super) const fn begin_turn(&mut self, bytes: u64) {
        self.turn = bytes;
    }

    pub(super) fn push(&mut self, frame: Vec<u8>, now: Instant) {
        if self.frames.len() < DATAGRAMS_MAX {
            self.bytes += frame_cost(&frame);
            self.frames.push_back((frame, now));
        }
    }

    pub(super) fn pop(&mut self) -> Option<Vec<u8>> {
        let (frame, _) = self.frames.pop_front()?;
        let bytes = frame_cost(&frame);
        (self.bytes, self.turn) = (self.bytes - bytes, self.turn.saturating_sub(bytes));
        Some(frame)
    }

    /// Drops the datagrams that were added before this time.
    pub(super) fn expire(&mut self, oldest: Instant) {
        while self.frames.front().is_some_and(|(_, since)| *since < oldest) {
            self.pop();
        }
    }
}
