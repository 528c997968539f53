//! A stream's state of each packet: held, missing, or neither.

use core::net::SocketAddr;
use core::time::Duration;

use crate::interest::load::Load;
use crate::multicast::repair::request_backoff::Backoff;
use crate::packet::held::{Held, HeldRun};
use crate::time::Instant;

/// The state of one sequence number in a stream's receive window.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::multicast) enum Slot {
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
pub(in crate::multicast) struct Hole {
    /// When the loss was noticed.
    pub(in crate::multicast) since: Instant,
    /// The round in which the loss was noticed.
    pub(in crate::multicast) noticed_round: u32,
    /// The round from which the wait for the packet counts. A parent's report restarts it.
    pub(in crate::multicast) since_round: u32,
    /// When the packet was last requested.
    pub(in crate::multicast) asked: Option<Instant>,
    /// The first member asked for the missing packet, and when. The time is cleared if that member
    /// is asked again, since a reply may then answer either request.
    pub(in crate::multicast) first: Option<(SocketAddr, Option<Instant>)>,
    /// How long the answer to the last request may take.
    pub(in crate::multicast) answer_within: Duration,
    pub(in crate::multicast) backoff: Backoff,
    /// How often the packet was asked for.
    pub(in crate::multicast) tries: u16,
    /// Rounds for which this member was paused since it noticed the loss.
    pub(in crate::multicast) slept: u16,
    /// An estimate of the stream's data rate when the missing packet was sent.
    pub(in crate::multicast) load: Load,
    /// Whether the packet was sent long before its loss was noticed: then only long-term bufferers
    /// have it.
    pub(in crate::multicast) is_kept: bool,
}

impl Hole {
    /// Creates the state of a packet that was just found missing and has not been requested.
    pub(in crate::multicast) const fn new(since: Instant, since_round: u32, load: Load) -> Self {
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
pub(in crate::multicast) struct Accepted {
    /// The repair state of the packet, if it was known to be missing.
    pub(in crate::multicast) filled: Option<Hole>,
    /// How many subscribed packets lie between the highest one known before and this one, itself
    /// included.
    pub(in crate::multicast) advance: u64,
}

/// The next item of a stream in delivery order: a packet, lost packets or skipped packets.
#[derive(Debug)]
pub(in crate::multicast) enum Next {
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
pub(in crate::multicast) struct Holding {
    /// Rounds for which every member buffers a delivered packet.
    pub(in crate::multicast) idle: u32,
    /// Rounds for which the members chosen as a packet's long-term bufferers hold it.
    pub(in crate::multicast) long: u32,
    /// Rounds for which long-term bufferers hold a packet while another member catches up.
    pub(in crate::multicast) longest: u32,
    /// Bytes that must be freed before the buffers have space to hold packets longer for a member
    /// that is catching up.
    pub(in crate::multicast) excess_bytes: usize,
}

/// Packets released from the buffers.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::multicast) struct Released {
    /// The number of released packets.
    pub(in crate::multicast) packets: usize,
    /// Bytes of the released packets.
    pub(in crate::multicast) bytes: usize,
}

impl Released {
    pub(in crate::multicast) fn add(&mut self, run: &HeldRun) {
        self.packets += run.packets();
        self.bytes += run.bytes();
    }

    pub(in crate::multicast) fn remove(&mut self, run: &HeldRun) {
        self.packets -= run.packets();
        self.bytes -= run.bytes();
    }
}
