//! The receiver's flow control for a large snapshot.
//!
//! The multicast does not slow down for one member of several. So the receiver grants the provider
//! about as much as has arrived lately, and has it resume after a loss.

use std::collections::VecDeque;
use std::time::Duration;

/// The minimum flow-control window of a snapshot transfer, in bytes.
const WINDOW_MIN: u64 = 16 << 10;
/// The allowance for queueing delay. The snapshot window grows by the bytes received in the last
/// two round trips plus this time.
const QUEUE_TIME: Duration = Duration::from_millis(20);
/// The cap on the RTT used to size the snapshot window. Anything longer is attributed to queueing.
const TRIP_MAX: Duration = Duration::from_millis(300);
/// After this long without a snapshot chunk, the sender is asked to resume from the last received
/// offset.
const STALL: Duration = Duration::from_millis(1500);

/// A flow-control grant that allows a snapshot's sender to transmit up to a byte offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Credit {
    pub(crate) root: [u8; 16],
    pub(crate) until: u64,
    /// If set, the snapshot offset from which the sender must start, or retransmit after a stall.
    pub(crate) resume: Option<u64>,
}

#[derive(Debug, Default)]
pub(super) struct Window {
    /// The times at which recent chunks arrived, and their offsets.
    arrivals: VecDeque<(Duration, u64)>,
    granted: u64,
    /// The flow-control grant that is being timed for an RTT sample: when it was sent, and the
    /// first snapshot offset that it allows.
    timed: Option<(Duration, u64)>,
    shortest_trip: Option<Duration>,
    pub(super) stalls_at: Duration,
}

impl Window {
    pub(super) fn on_chunk(&mut self, now: Duration, offset: u64) {
        if let Some((sent, _)) = self.timed.take_if(|(_, first)| offset >= *first) {
            let shortest = self.shortest_trip.unwrap_or(TRIP_MAX);
            self.shortest_trip = Some(shortest.min(now.saturating_sub(sent)));
        }
        self.arrivals.push_back((now, offset));
        self.stalls_at = now + STALL;
    }

    /// Returns a new flow-control credit if the transfer has stalled, or if the `received` bytes
    /// have advanced the window enough.
    pub(super) fn poll(&mut self, now: Duration, root: [u8; 16], received: u64) -> Option<Credit> {
        let span = self.shortest_trip.unwrap_or_default() * 2 + QUEUE_TIME;
        self.arrivals.drain(..self.arrivals.partition_point(|(at, _)| *at + span < now));
        let lately =
            self.arrivals.front().map_or(0, |(_, offset)| received.saturating_sub(*offset));
        let until = received + lately + WINDOW_MIN;
        let resume = (now >= self.stalls_at).then_some(received);
        if resume.is_some() {
            self.stalls_at = now + STALL;
        } else if until < self.granted + WINDOW_MIN / 2 {
            return None;
        }
        self.timed.get_or_insert((now, self.granted));
        self.granted = until;
        Some(Credit { root, until, resume })
    }
}
