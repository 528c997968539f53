//! The estimate of one path's round-trip time, as in RFC 9002, section 5.

use core::time::Duration;

/// The longest round trip that is measured: a path around the world, with its queues. It bounds
/// what a member that delays its answers can do to timeouts.
pub const RTT_MAX: Duration = Duration::from_secs(4);
/// The round trip that is assumed of a path to another region until it is measured.
pub(crate) const RTT_INITIAL: Duration = Duration::from_millis(333);
/// The round-trip time up to which a path counts as being on the local network. Any link slow
/// enough for gossip to saturate takes longer, so loss on a local path is random or due to socket
/// overflow.
pub(super) const RTT_LOCAL: Duration = Duration::from_millis(1);
/// The round-trip time up to which a path cannot include a full router queue, which would add 10 ms
/// or more.
pub(super) const RTT_WITHOUT_QUEUE: Duration = Duration::from_millis(5);
/// The assumed timer granularity, which is the minimum margin in a round-trip timeout.
pub(super) const GRANULARITY: Duration = Duration::from_millis(1);

/// The round-trip time of a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rtt {
    // All in microseconds.
    latest: u32,
    min: u32,
    smoothed: u32,
    variation: u32,
}

impl Rtt {
    /// Returns the `earlier` round-trip estimate updated with `sample`, or a new estimate if there
    /// is none.
    #[must_use]
    pub fn with_sample(earlier: Option<Self>, sample: Duration) -> Self {
        let Some(mut rtt) = earlier else { return Self::new(sample) };
        rtt.update(sample);
        rtt
    }

    pub(super) fn new(sample: Duration) -> Self {
        let sample = micros(sample);
        Self { latest: sample, min: sample, smoothed: sample, variation: sample / 2 }
    }

    pub(super) fn update(&mut self, sample: Duration) {
        let sample = micros(sample);
        (self.latest, self.min) = (sample, self.min.min(sample));
        self.variation = (3 * self.variation + self.smoothed.abs_diff(sample)) / 4;
        self.smoothed = (7 * self.smoothed + sample) / 8;
    }

    /// The shortest sample: the round trip without queues.
    #[must_use]
    pub fn min(&self) -> Duration {
        Duration::from_micros(self.min.into())
    }

    /// Whether the path is on the local network: its minimum round-trip time is at most
    /// [`RTT_LOCAL`].
    pub(crate) fn is_local(&self) -> bool {
        self.min() <= RTT_LOCAL
    }

    /// Whether the path's current round-trip time is too short to include a full network queue: at
    /// most [`RTT_WITHOUT_QUEUE`].
    pub(crate) fn has_no_queue(&self) -> bool {
        self.expected() <= RTT_WITHOUT_QUEUE
    }

    /// Returns the most recently measured round-trip time.
    #[must_use]
    pub fn latest(&self) -> Duration {
        Duration::from_micros(self.latest.into())
    }

    /// Returns the smoothed round-trip time: the moving average of the samples.
    #[must_use]
    pub fn smoothed(&self) -> Duration {
        Duration::from_micros(self.smoothed.into())
    }

    /// The time after which an answer is overdue: the probe timeout of RFC 9002, section 6.2.1.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.smoothed() + self.margin()
    }

    /// Returns the estimated queueing delay: the latest round-trip time minus the minimum one.
    pub(super) fn queueing_delay(&self) -> Duration {
        Duration::from_micros((self.latest - self.min).into())
    }

    /// Returns the timeout's margin above the smoothed round-trip time: four times the variation,
    /// but at least the timer granularity.
    pub(crate) fn margin(&self) -> Duration {
        (Duration::from_micros(self.variation.into()) * 4).max(GRANULARITY)
    }

    /// Returns the likely next round-trip time: the lower of the latest and the smoothed one, so
    /// that a peer's past pause does not inflate it.
    pub(crate) fn expected(&self) -> Duration {
        Duration::from_micros(self.latest.min(self.smoothed).into())
    }
}

fn micros(sample: Duration) -> u32 {
    u32::try_from(sample.min(RTT_MAX).as_micros()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: fn(u64) -> Duration = Duration::from_millis;

    #[test]
    fn the_rtt_estimate_and_timeout_follow_rfc_9002() {
        let mut rtt = Rtt::new(MS(80));
        assert_eq!((rtt.smoothed(), rtt.timeout()), (MS(80), MS(240)));
        rtt.update(MS(160));
        assert_eq!((rtt.min(), rtt.smoothed(), rtt.timeout()), (MS(80), MS(90), MS(290)));
        for _ in 0..100 {
            rtt.update(MS(40));
        }
        assert_eq!((rtt.min(), rtt.smoothed(), rtt.timeout()), (MS(40), MS(40), MS(41)));
    }
}
