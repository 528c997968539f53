//! Pacing across paths, as for a macroflow in RFC 3124.
//!
//! Each path paces itself, but a packet leaves for all children at once. A narrow link with a short
//! queue drops most of those copies at any load, and always for the same paths. So a member whose
//! paths deliver little and lose much spaces the packets that it forwards.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::time::Duration;

use super::bbr::{rate_of, time_for};
use crate::time::Instant;

/// The bandwidth of the slowest supported network link, in bytes per second.
pub(super) const NARROW_RATE: u64 = 32_000;
/// The longest delay that spacing may add to a datagram. The send rate is raised as needed to stay
/// within it.
const DELAY_MAX: Duration = Duration::from_millis(150);
/// Bytes of IP and UDP headers.
const HEADER_BYTES: u64 = 28;

/// A queue that spreads a burst of encrypted datagrams over time, so that a narrow link does not
/// lose them. It neither caps throughput nor drops anything.
#[derive(Debug, Default)]
pub(crate) struct Spacer {
    datagrams: VecDeque<(SocketAddr, Vec<u8>)>,
    bytes: u64,
    /// The current drain rate, in bytes per second: the highest needed so far to send every queued
    /// datagram within `DELAY_MAX`.
    rate: u64,
    /// The earliest time at which the next queued datagram may be sent.
    free_at: Instant,
}

impl Spacer {
    pub(crate) fn push(&mut self, to: SocketAddr, datagram: &[u8], now: Instant) {
        if self.datagrams.is_empty() {
            (self.free_at, self.rate) = (self.free_at.max(now), NARROW_RATE);
        }
        self.bytes += datagram.len() as u64 + HEADER_BYTES;
        self.rate = self.rate.max(rate_of(self.bytes, DELAY_MAX));
        self.datagrams.push_back((to, datagram.into()));
    }

    /// When the next datagram may leave, if any waits.
    pub(crate) fn due(&self) -> Option<Instant> {
        (!self.datagrams.is_empty()).then_some(self.free_at)
    }

    pub(crate) fn pop(&mut self, now: Instant) -> Option<(SocketAddr, Vec<u8>)> {
        self.due().filter(|due| *due <= now)?;
        let (to, datagram) = self.datagrams.pop_front()?;
        let bytes = datagram.len() as u64 + HEADER_BYTES;
        self.bytes -= bytes;
        self.free_at = self.free_at + time_for(bytes, self.rate);
        Some((to, datagram))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Queues a burst of datagrams for spacing, and returns each one's send time in milliseconds.
    fn departures(datagrams: u16) -> Vec<u128> {
        let (mut spacer, address) = (Spacer::default(), |port| ([127, 0, 0, 1], port).into());
        (0..datagrams).for_each(|port| spacer.push(address(port), &[0; 292], Instant::START));
        let leave = |port| {
            let due = spacer.due().unwrap();
            assert!(port == 0 || spacer.pop(due - Duration::from_nanos(1)).is_none());
            assert_eq!(spacer.pop(due).unwrap().0, address(port));
            due.since(Instant::START).as_millis()
        };
        (0..datagrams).map(leave).collect()
    }

    #[test]
    fn a_datagram_burst_is_spaced_in_order_and_sped_up_to_meet_the_maximum_delay() {
        assert_eq!(departures(4), [0, 10, 20, 30]);
        assert_eq!(departures(1_000).last(), Some(&149));
    }
}
