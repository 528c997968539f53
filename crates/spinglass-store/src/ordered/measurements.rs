//! An ordered group's elections, commit times and sync times, for metrics.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use spinglass_order::Term;

/// The upper bound of a histogram's first bucket. Each further bucket doubles it, up to 16 s.
const FIRST_BOUND: Duration = Duration::from_micros(250);
const BOUNDED_BUCKETS: usize = 17;

/// A histogram of durations that any thread may add to.
#[derive(Debug, Default)]
pub struct Histogram {
    /// The last bucket has no upper bound.
    counts: [AtomicU64; BOUNDED_BUCKETS + 1],
    sum_us: AtomicU64,
}

impl Histogram {
    pub(crate) fn observe(&self, duration: Duration) {
        let bucket = bounds().take_while(|bound| duration > *bound).count();
        self.counts[bucket].fetch_add(1, Ordering::Relaxed);
        self.sum_us.fetch_add(duration.as_micros() as u64, Ordering::Relaxed);
    }

    /// Returns each bucket's upper bound in seconds, and its count, which is not cumulative.
    #[must_use]
    pub fn buckets(&self) -> Vec<(f64, u64)> {
        let bounds = bounds().map(|bound| bound.as_secs_f64()).chain([f64::INFINITY]);
        bounds.zip(self.counts.iter().map(|count| count.load(Ordering::Relaxed))).collect()
    }

    /// Returns the sum of all durations.
    #[must_use]
    pub fn sum(&self) -> Duration {
        Duration::from_micros(self.sum_us.load(Ordering::Relaxed))
    }
}

fn bounds() -> impl Iterator<Item = Duration> {
    (0..BOUNDED_BUCKETS).map(|bucket| FIRST_BOUND * (1 << bucket))
}

/// The measurements of one member of a group. They may outlive a restart of that member.
#[derive(Debug, Default)]
pub struct Measurements {
    /// The time from this member's proposal of a command until it has applied it.
    pub commits: Histogram,
    /// The time to write and sync one batch of the write-ahead log.
    pub syncs: Histogram,
    elections: AtomicU64,
    /// The term after the latest leader's; 0 before the first.
    next_term: AtomicU64,
}

impl Measurements {
    /// Returns how often this member has seen a leader begin a new term.
    #[must_use]
    pub fn elections(&self) -> u64 {
        self.elections.load(Ordering::Relaxed)
    }

    /// Records the term of the latest leader. The first one that a member learns of is no change.
    pub(super) fn observe_term(&self, Term(term): Term) {
        let next = self.next_term.swap(term.saturating_add(1), Ordering::Relaxed);
        if next != 0 && term >= next {
            self.elections.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_counts_in_the_first_bucket_whose_bound_it_does_not_exceed() {
        let histogram = Histogram::default();
        for micros in [0, 250, 251, 60_000_000] {
            histogram.observe(Duration::from_micros(micros));
        }
        let used: Vec<_> = histogram.buckets().into_iter().filter(|it| it.1 > 0).collect();
        assert_eq!(used, [(0.00025, 2), (0.0005, 1), (f64::INFINITY, 1)]);
        assert_eq!(histogram.sum(), Duration::from_micros(60_000_501));
    }
}
