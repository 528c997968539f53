//! Measures what healthy members get, and checks the order.

use spinglass_core::{Event, Instant};

use crate::check::read_payload;
use crate::world::Observer;

/// The length of a measurement slot, 100 ms, in nanoseconds.
pub(super) const SLOT_NANOS: u64 = 100_000_000;
/// Nanoseconds after which a delivery is late.
pub(super) const LATE_NANOS: u64 = 1_000_000_000;

/// Records the throughput, lateness and order of deliveries to healthy members.
#[derive(Debug, Default)]
pub(super) struct Meter {
    /// The virtual time at which the first 100 ms measurement slot begins, in nanoseconds.
    pub(super) start: u64,
    /// The publish times and delivered bytes of each sender's messages, by sender index.
    pub(super) streams: Vec<Stream>,
    /// Delivery statistics by member index, or `None` for a member with an injected fault.
    pub(super) receivers: Vec<Option<Receiver>>,
}

/// When one sender's messages were published, and how many of their bytes were delivered over time.
#[derive(Debug, Default)]
pub(super) struct Stream {
    /// When each message was published.
    pub(super) sent: Vec<u64>,
    /// This sender's bytes delivered in each 100 ms slot, summed over all healthy members.
    pub(super) got: Vec<u64>,
}

/// The delivery statistics of one member that has no injected fault.
#[derive(Debug, Default)]
pub(super) struct Receiver {
    /// The number of messages delivered to this member.
    pub(super) count: u64,
    /// The number of packets that this member lost permanently.
    pub(super) gaps: u64,
    /// The number of messages delivered more than one second after they were published.
    pub(super) late: u64,
    /// The time of the last delivery.
    pub(super) last: u64,
    /// The longest time between two deliveries.
    pub(super) stall: u64,
    /// The number of each sender's next message.
    next: Vec<u64>,
    /// Whether a message came twice, or after a later one.
    pub(super) is_disordered: bool,
}

impl Observer for Meter {
    fn event(&mut self, at: Instant, member: usize, _incarnation: u64, event: &Event) {
        let Some(Some(receiver)) = self.receivers.get_mut(member) else { return };
        match event {
            Event::Message(message) => {
                let Some((sender, _, index)) = read_payload(&message.payload) else { return };
                let Some(stream) = self.streams.get_mut(sender) else { return };
                let now = at.as_nanos();
                let slot = ((now - self.start) / SLOT_NANOS) as usize;
                stream.got.resize(stream.got.len().max(slot + 1), 0);
                stream.got[slot] += message.payload.len() as u64;
                receiver.deliver(now, sender, index, stream.sent[index as usize]);
            }
            Event::Gap(gap) => receiver.gaps += gap.packets,
            _ => (),
        }
    }
}

impl Receiver {
    fn deliver(&mut self, now: u64, sender: usize, index: u64, sent: u64) {
        self.count += 1;
        self.late += u64::from(now - sent > LATE_NANOS);
        self.pause(now);
        self.last = now;
        self.next.resize(self.next.len().max(sender + 1), 0);
        self.is_disordered |= index < self.next[sender];
        self.next[sender] = index + 1;
    }

    /// Updates the longest stall with the time since the last delivery. The wait for the first
    /// delivery does not count.
    pub(super) fn pause(&mut self, now: u64) {
        if self.last > 0 {
            self.stall = self.stall.max(now - self.last);
        }
    }
}
