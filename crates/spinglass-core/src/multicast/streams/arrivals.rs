//! How often a stream's packets arrive, and how large they are.

use core::time::Duration;

use crate::time::Instant;

/// The cap on a measured pause between a stream's packets, so that one long pause fades quickly
/// from the estimate.
const PAUSE_MAX: Duration = Duration::from_millis(200);

#[derive(Debug)]
pub(in crate::multicast) struct Arrivals {
    last: Instant,
    pause: Duration,
    packet_bytes: usize,
}

impl Arrivals {
    pub(super) const fn new(now: Instant) -> Self {
        Self { last: now, pause: Duration::ZERO, packet_bytes: 0 }
    }

    pub(super) fn on_packets(&mut self, now: Instant) {
        if now > self.last {
            self.pause = now.since(self.last).min(PAUSE_MAX).max(self.pause / 8 * 7);
        }
        self.last = now;
    }

    pub(super) const fn add_size(&mut self, bytes: usize) {
        let before = if self.packet_bytes == 0 { bytes } else { self.packet_bytes };
        self.packet_bytes = (7 * before + bytes).div_ceil(8);
    }

    /// When the last new packet came.
    pub(in crate::multicast) const fn last(&self) -> Instant {
        self.last
    }

    /// The usual time between two bursts of packets: the longest of late.
    pub(in crate::multicast) const fn pause(&self) -> Duration {
        self.pause
    }

    /// A moving average of the packets' size.
    pub(in crate::multicast) const fn packet_bytes(&self) -> usize {
        self.packet_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_long_pause_is_capped_and_fades() {
        let mut arrivals = Arrivals::new(Instant::default());
        arrivals.on_packets(arrivals.last() + Duration::from_secs(60));
        assert_eq!(arrivals.pause(), PAUSE_MAX);
        let usual = Duration::from_millis(10);
        for _ in 0..30 {
            arrivals.on_packets(arrivals.last() + usual);
        }
        assert_eq!(arrivals.pause(), usual);
    }
}
