//! A stream's state of each packet: held, missing, or neither.

use core::net::SocketAddr;
use core::time::Duration;

use super::held::{Held, HeldRun};
use super::request_backoff::Backoff;
use crate::interest::load::Load;
use crate::time::Instant;

/// The state of one packet number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Slot {
    /// Not arrived yet, and asked for.
    Missing,
    /// Arrived and held.
    Held,
    /// Delivered, and left to its long-term bufferers.
    Released,
    /// Given up.
    Lost,
    /// Not asked for: the share does not select it.
    PassedOver,
    /// Not asked for: the stream's load was above this member's ceiling.
    Thinned,
}

/// A packet that is missing.
#[derive(Debug, Clone, Copy)]
pub(super) struct Hole {
    /// When the loss was noticed.
    pub(super) since: Instant,
    /// The round in which the loss was noticed.
    pub(super) since_round: u32,
    /// When the packet was last requested.
    pub(super) asked: Option<Instant>,
    /// The member asked first, and when; no time if it was asked again, since an answer may then be
    /// to either request.
    pub(super) first: Option<(SocketAddr, Option<Instant>)>,
    /// How long the answer to the last request may take.
    pub(super) answer_within: Duration,
    pub(super) backoff: Backoff,
    /// How often the packet was asked for.
    pub(super) tries: u16,
    /// Rounds that this member has slept through since it was noticed.
    pub(super) slept: u16,
    /// The stream's load at that time, as an estimate.
    pub(super) load: Load,
    /// Whether the packet was sent long before its loss was noticed: then only long-term bufferers
    /// have it.
    pub(super) is_kept: bool,
}

impl Hole {
    /// A hole that was noticed just now, and not asked for.
    pub(super) const fn new(since: Instant, since_round: u32, load: Load) -> Self {
        Self {
            since,
            since_round,
            asked: None,
            first: None,
            answer_within: Duration::ZERO,
            backoff: Backoff::NEW,
            tries: 0,
            slept: 0,
            load,
            is_kept: false,
        }
    }
}

/// The effect of a new packet on its stream.
#[derive(Debug, Clone, Copy)]
pub(super) struct Accepted {
    /// The hole it filled, if it was missing.
    pub(super) filled: Option<Hole>,
    /// How many taken packets lie between the highest known one and this one, itself included.
    pub(super) advance: u64,
}

/// The next item to deliver.
#[derive(Debug)]
pub(super) enum Next {
    /// A packet.
    Packet(u64, Held),
    /// A run of packets given up: the first, and how many.
    Lost {
        from: u64,
        packets: u64,
        /// The lost packets that were not requested, since the stream was too busy.
        thinned: u64,
    },
    /// Packets that the share does not select.
    PassedOver,
}

/// How long a stream's delivered packets are held, in rounds since each came.
#[derive(Debug, Clone, Copy)]
pub(super) struct Holding {
    /// By every member.
    pub(super) idle: u32,
    /// By long-term bufferers.
    pub(super) long: u32,
    /// By those while a member catches up.
    pub(super) longest: u32,
    /// Bytes that must be released so that the buffers can hold packets for that long.
    pub(super) excess_bytes: usize,
}

/// Packets released from the buffers.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Released {
    /// The number of released packets.
    pub(super) packets: usize,
    /// Bytes of the released packets.
    pub(super) bytes: usize,
}

impl Released {
    pub(super) fn add(&mut self, run: &HeldRun) {
        self.packets += run.packets();
        self.bytes += run.bytes();
    }

    pub(super) fn remove(&mut self, run: &HeldRun) {
        self.packets -= run.packets();
        self.bytes -= run.bytes();
    }
}
