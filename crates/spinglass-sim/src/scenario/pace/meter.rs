//! Measures what healthy members get, and checks the order.

use spinglass_core::{Event, Instant};

use crate::check::read_payload;
use crate::world::Observer;

/// Nanoseconds per slot: a tenth of a second.
pub(super) const SLOT_NANOS: u64 = 100_000_000;
/// Nanoseconds after which a delivery is late.
pub(super) const LATE_NANOS: u64 = 1_000_000_000;

/// Deliveries to healthy members.
#[derive(Debug, Default)]
pub(super) struct Meter {
    /// The time of the first slot.
    pub(super) start: u64,
    /// The streams, by sender.
    pub(super) streams: Vec<Stream>,
    /// The receivers, by member; `None` for members in trouble.
    pub(super) receivers: Vec<Option<Receiver>>,
}

/// The messages of a sender.
#[derive(Debug, Default)]
pub(super) struct Stream {
    /// When each message was published.
    pub(super) sent: Vec<u64>,
    /// Bytes that all healthy members got, by slot.
    pub(super) got: Vec<u64>,
}

/// A healthy member.
#[derive(Debug, Default)]
pub(super) struct Receiver {
    /// Messages delivered.
    pub(super) count: u64,
    /// Packets missed for good.
    pub(super) gaps: u64,
    /// Messages that came late.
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
    fn event(&mut self, at: Instant, member: usize, _life: u64, event: &Event) {
        let Some(Some(receiver)) = self.receivers.get_mut(member) else { return };
        match event {
            Event::Message(message) => {
                let Some((sender, _, index)) = read_payload(&message.payload) else { return };
                let Some(stream) = self.streams.get_mut(sender) else { return };
                let now = at.as_nanos();
                let slot = ((now - self.start) / SLOT_NANOS) as usize;
                stream.got.resize(stream.got.len().max(slot + 1), 0);
                stream.got[slot] += message.payload.len() as u64;
                receiver.deliver(now, (sender, index), stream.sent[index as usize]);
            }
            Event::Gap(gap) => receiver.gaps += gap.packets,
            _ => (),
        }
    }
}

impl Receiver {
    fn deliver(&mut self, now: u64, (sender, index): (usize, u64), sent: u64) {
        self.count += 1;
        self.late += u64::from(now - sent > LATE_NANOS);
        self.pause(now);
        self.last = now;
        self.next.resize(self.next.len().max(sender + 1), 0);
        self.is_disordered |= index < self.next[sender];
        self.next[sender] = index + 1;
    }

    /// Notes that nothing came since the last delivery. Silence before the first does not count.
    pub(super) fn pause(&mut self, now: u64) {
        if self.last > 0 {
            self.stall = self.stall.max(now - self.last);
        }
    }
}
