//! The course of a run, and the figures that are read from it.

use std::ops::Range;

/// Measurements of one flow control run: send and receive rates for each 100 ms slot, and totals
/// for loss and lateness.
#[derive(Debug, Default)]
pub(super) struct Course {
    /// A healthy member's receive rate in bytes per second, by sender and then by 100 ms slot.
    pub(super) got: Vec<Vec<f64>>,
    /// The combined send rate (pace) of all senders at the end of each 100 ms slot, in bytes per
    /// second.
    pub(super) paces: Vec<f64>,
    /// The fraction of healthy members that received every published message.
    pub(super) whole: f64,
    /// The fraction of deliveries that came more than one second after publishing.
    pub(super) late: f64,
    pub(super) early_loss: f64,
    pub(super) gaps: u64,
    pub(super) unreported: u64,
    pub(super) stall_seconds: f64,
    pub(super) brakes: u64,
    pub(super) violations: Vec<String>,
}

impl Course {
    /// Whether the group sustained the send rate: at least 95 % of the healthy members received
    /// every message, and 99 % of deliveries took at most a second.
    pub(super) fn is_whole(&self) -> bool {
        self.whole >= 0.95 && self.late <= 0.01
    }

    fn total(&self, slot: usize) -> f64 {
        self.got.iter().filter_map(|got| got.get(slot)).sum()
    }

    /// Returns a healthy member's mean receive rate over these 100 ms slots, in bytes per second,
    /// or 0 if none of them was measured.
    pub(super) fn rate(&self, slots: Range<usize>) -> f64 {
        mean((slots.start..slots.end.min(self.paces.len())).map(|slot| self.total(slot)))
    }

    /// Returns the senders' mean combined send rate (pace) over these 100 ms slots, in bytes per
    /// second.
    pub(super) fn pace(&self, slots: Range<usize>) -> f64 {
        mean(self.paces.iter().take(slots.end).skip(slots.start).copied())
    }

    /// Returns the first 100 ms slot, at or after `from`, that begins a second with a mean receive
    /// rate of at least `rate`.
    pub(super) fn reaches(&self, from: usize, rate: f64) -> Option<usize> {
        let last = self.paces.len().saturating_sub(10);
        (from..=last).find(|slot| self.rate(*slot..slot + 10) >= rate)
    }

    /// Returns the first 100 ms slot, at or after `from`, at whose end the combined send rate was
    /// at most `pace`.
    pub(super) fn falls(&self, from: usize, pace: f64) -> Option<usize> {
        (from..self.paces.len()).find(|slot| self.paces[*slot] <= pace)
    }

    /// Returns Jain's fairness index of the senders' throughput in the worst five-second window
    /// from slot `from` on. 1 means equal throughput.
    pub(super) fn fairness(&self, from: usize) -> f64 {
        let starts = (from..=self.paces.len().saturating_sub(50)).step_by(10);
        let jain = |start: usize| {
            let shares = self.got.iter().map(|got| got.iter().skip(start).take(50).sum::<f64>());
            let shares: Vec<f64> = shares.collect();
            let squares: f64 = shares.iter().map(|share| share * share).sum();
            let sum: f64 = shares.iter().sum();
            if squares > 0.0 { sum * sum / squares / shares.len() as f64 } else { 0.0 }
        };
        starts.map(jain).fold(1.0, f64::min)
    }
}

fn mean(values: impl Iterator<Item = f64>) -> f64 {
    let (sum, count) = values.fold((0.0, 0_u32), |(sum, count), value| (sum + value, count + 1));
    sum / f64::from(count.max(1))
}
