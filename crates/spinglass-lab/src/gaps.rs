//! Evenness of a stream.

/// The gaps between a member's deliveries, in the unit of the values given to `add`.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Gaps {
    last: Option<u64>,
    count: f64,
    sum: f64,
    squares: f64,
}

impl Gaps {
    /// Records a delivery at `at`, a timestamp or a sequence number, and accumulates the gap since
    /// the previous one.
    pub(crate) fn add(&mut self, at: u64) {
        if let Some(last) = self.last.replace(at) {
            let gap = (at - last) as f64;
            self.count += 1.0;
            self.sum += gap;
            self.squares += gap * gap;
        }
    }

    /// Standard deviation of the gaps, over their mean.
    pub(crate) fn variation(&self) -> f64 {
        let mean = self.sum / self.count.max(1.0);
        let variance = self.squares / self.count.max(1.0) - mean * mean;
        if mean > 0.0 { variance.max(0.0).sqrt() / mean } else { 0.0 }
    }
}
