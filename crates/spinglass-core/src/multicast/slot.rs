//! A stream's state of each packet: held, missing, or neither.

use core::net::SocketAddr;
use core::time::Duration;

use super::held::{Held, HeldRun};
use super::request_backoff::Backoff;
use crate::interest::load::Load;
use crate::time::Instant;

/// The state of one sequence number in a stream's receive window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Slot {
    /// The packet has not arrived and is to be requested.
    Missing,
    /// The packet has arrived and is buffered.
    Held,
    /// The packet was delivered and freed here; only the members chosen to buffer it long-term
    /// still hold it.
    Released,
    /// The packet never arrived, and repair was given up.
    Lost,
    /// The packet is not requested, since it is outside the subscriber's sample of the topic.
    PassedOver,
    /// The packet is not requested, since the stream's data rate exceeded this member's
    /// receive-rate cap.
    Thinned,
}

/// The repair state of a missing packet.
#[derive(Debug, Clone, Copy)]
pub(super) struct Hole {
    /// When the loss was noticed.
    pub(super) since: Instant,
    /// The round in which the loss was noticed.
    pub(super) noticed_round: u32,
    /// The round from which the wait for the packet counts. A parent's report restarts it.
    pub(super) since_round: u32,
    /// When the packet was last requested.
    pub(super) asked: Option<Instant>,
    /// The first member asked for the missing packet, and when. The time is cleared if that member
    /// is asked again, since a reply may then answer either request.
    pub(super) first: Option<(SocketAddr, Option<Instant>)>,
    /// How long the answer to the last request may take.
    pub(super) answer_within: Duration,
    pub(super) backoff: Backoff,
    /// How often the packet was asked for.
    pub(super) tries: u16,
    /// Rounds for which this member was paused since it noticed the loss.
    pub(super) slept: u16,
    /// An estimate of the stream's data rate when the missing packet was sent.
    pub(super) load: Load,
    /// Whether the packet was sent long before its loss was noticed: then only long-term bufferers
    /// have it.
    pub(super) is_kept: bool,
}

impl Hole {
    /// Creates the state of a packet that was just found missing and has not been requested.
    pub(super) const fn new(since: Instant, since_round: u32, load: Load) -> Self {
        Self {
            since,
            noticed_round: since_round,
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
    /// The repair state of the packet, if it was known to be missing.
    pub(super) filled: Option<Hole>,
    /// How many subscribed packets lie between the highest one known before and this one, itself
    /// included.
    pub(super) advance: u64,
}

/// The next item of a stream in delivery order: a packet, lost packets or skipped packets.
#[derive(Debug)]
pub(super) enum Next {
    /// A received packet that is ready for delivery, with its sequence number.
    Packet(u64, Held),
    /// Consecutive packets that were declared lost: the first sequence number, and their count.
    Lost {
        from: u64,
        packets: u64,
        /// How many of the lost packets were never requested, because the stream exceeded this
        /// member's receive-rate cap.
        thinned: u64,
    },
    /// Packets that are skipped because they are outside the subscriber's sample of the topic.
    PassedOver,
}

/// How long a stream's delivered packets are held, in rounds since each came.
#[derive(Debug, Clone, Copy)]
pub(super) struct Holding {
    /// Rounds for which every member buffers a delivered packet.
    pub(super) idle: u32,
    /// Rounds for which the members chosen as a packet's long-term bufferers hold it.
    pub(super) long: u32,
    /// Rounds for which long-term bufferers hold a packet while another member catches up.
    pub(super) longest: u32,
    /// Bytes that must be freed before the buffers have space to hold packets longer for a member
    /// that is catching up.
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
