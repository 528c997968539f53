//! The direct datagrams that wait for one path's window. They take turns with the path's flows.
//!
//! Their sender repeats what is lost, and asks for room before it sends, so few of them wait. The
//! pieces of objects wait at their holder, and have one place here.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use super::queue::cost;
use crate::time::Instant;
use crate::wire::frame::FRAME_HEADER_BYTES;
use crate::wire::table::object_name::PIECE_BYTES;

/// Maximum number of unicast datagrams queued for one peer. Further ones are dropped.
const DATAGRAMS_MAX: usize = 1024;

/// Returns the bytes that congestion control charges for an encoded frame, equally at the sender
/// and the receiver.
pub(crate) const fn frame_cost(frame: &[u8]) -> u64 {
    cost(frame.len() - FRAME_HEADER_BYTES)
}

/// The classes of unicast datagrams. Each has its own capacity in the send queue, so none starves
/// another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Traffic {
    /// Signed datagrams, and the tagged ones that replace them.
    Requests,
    Unsigned,
    /// Unsigned unicast datagrams that are queued ahead of all others.
    Urgent,
}

impl Traffic {
    pub(crate) const fn unsigned(is_urgent: bool) -> Self {
        if is_urgent { Self::Urgent } else { Self::Unsigned }
    }
}

/// An entry in the queue of unicast data that waits for one peer's congestion window.
#[derive(Debug)]
pub(crate) enum Unicast {
    /// The encoded frame of a direct datagram.
    Frame(Traffic, Vec<u8>),
    /// A placeholder for the next object chunks that the peer has requested.
    Pieces,
}

impl Unicast {
    fn cost(&self) -> u64 {
        match self {
            Self::Frame(_, frame) => frame_cost(frame),
            Self::Pieces => cost(PIECE_BYTES),
        }
    }

    const fn traffic(&self) -> Traffic {
        match self {
            Self::Frame(traffic, _) => *traffic,
            Self::Pieces => Traffic::Requests,
        }
    }
}

/// The queued bytes of each class of unicast traffic.
#[derive(Debug, Clone, Copy, Default)]
struct Sizes {
    requests: u64,
    unsigned: u64,
    urgent: u64,
}

impl Sizes {
    const fn of(&mut self, traffic: Traffic) -> &mut u64 {
        match traffic {
            Traffic::Requests => &mut self.requests,
            Traffic::Unsigned => &mut self.unsigned,
            Traffic::Urgent => &mut self.urgent,
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct DirectQueue {
    /// The queued unicast entries, urgent ones first, each with the time at which it was queued.
    entries: VecDeque<(Unicast, Instant)>,
    bytes: Sizes,
    /// Unicast bytes that may be sent before yielding to multicast again: as many as the last
    /// multicast flow sent.
    turn: u64,
}

impl DirectQueue {
    pub(super) const fn bytes(&self) -> u64 {
        self.bytes.requests + self.bytes.unsigned + self.bytes.urgent
    }

    pub(super) const fn bytes_of(&self, traffic: Traffic) -> u64 {
        let mut bytes = self.bytes;
        *bytes.of(traffic)
    }

    pub(super) const fn is_urgent(&self) -> bool {
        self.bytes.urgent > 0
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(super) fn begins_with_frame(&self) -> bool {
        matches!(self.entries.front(), Some((Unicast::Frame(..), _)))
    }

    pub(super) fn has_pieces(&self) -> bool {
        self.entries.iter().any(|(entry, _)| matches!(entry, Unicast::Pieces))
    }

    /// Whether the next queued unicast entry should be sent before the next multicast flow.
    /// `is_urgent` is that flow's priority.
    pub(super) fn precedes(&self, is_urgent: bool) -> bool {
        self.turn > 0 && !self.is_empty() || self.is_urgent() && !is_urgent
    }

    /// Lets the unicast queue send `bytes` next, to match the amount that a multicast flow has just
    /// sent.
    pub(super) const fn begin_turn(&mut self, bytes: u64) {
        self.turn = bytes;
    }

    /// Adds an entry to the unicast send queue. Returns `false` if the queue is full.
    pub(super) fn push(&mut self, entry: Unicast, now: Instant) -> bool {
        let has_room = self.entries.len() < DATAGRAMS_MAX;
        if has_room {
            *self.bytes.of(entry.traffic()) += entry.cost();
            let at = match entry.traffic() {
                Traffic::Urgent => {
                    self.entries.partition_point(|it| it.0.traffic() == Traffic::Urgent)
                }
                Traffic::Requests | Traffic::Unsigned => self.entries.len(),
            };
            self.entries.insert(at, (entry, now));
        }
        has_room
    }

    pub(super) fn pop(&mut self) -> Option<Unicast> {
        let (entry, _) = self.entries.pop_front()?;
        *self.bytes.of(entry.traffic()) -= entry.cost();
        self.turn = self.turn.saturating_sub(entry.cost());
        Some(entry)
    }

    /// Drops the unicast datagrams that were queued before `oldest`.
    pub(super) fn expire(&mut self, oldest: Instant) {
        self.entries.retain(|(entry, since)| {
            *self.bytes.of(entry.traffic()) -= if *since < oldest { entry.cost() } else { 0 };
            *since >= oldest
        });
    }
}
