//! Evenness of a stream.

/// Running statistics of the intervals between a member's deliveries, measured in time or in
/// sequence numbers.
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

    /// Returns the coefficient of variation of the intervals between deliveries.
    pub(crate) fn variation(&self) -> f64 {
        let mean = self.sum / self.count.max(1.0);
        let variance = self.squares / self.count.max(1.0) - mean * mean;
        if mean > 0.0 { variance.max(0.0).sqrt() / mean } else { 0.0 }
    }
}
