//! Measures how much dissemination loses, from which the plan computes its rounds.

use crate::multicast::flow::pace::Arrival;

/// Minimum number of expected packets for one measurement of the loss rate.
const LOSS_SAMPLE_MIN: u64 = 50;

/// The loss rate, in parts per million, above which an unanswered repair request was more likely
/// lost than sent to a member without the packet. It exceeds one packet in the minimum sample of
/// fifty.
const MUCH_LOSS_PPM: u32 = 30_000;

/// Measures the fraction of packets that the initial best-effort multicast failed to deliver.
#[derive(Debug, Default)]
pub(in crate::multicast) struct LossMeter {
    expected: u64,
    missed: u64,
    pub(in crate::multicast) ppm: u32,
    /// Whether the packet loss rate has been measured at least once.
    is_known: bool,
}

impl LossMeter {
    /// Adds the expected and missed packets that an arrival reveals to the current loss sample.
    pub(in crate::multicast) fn note(&mut self, arrival: Arrival) {
        let Arrival { expected, missed, is_late } = arrival;
        self.expected = self.expected.saturating_add(expected);
        self.missed = self.missed.saturating_add(missed).saturating_sub(u64::from(is_late));
    }

    pub(in crate::multicast) fn end_round(&mut self) {
        if self.expected < LOSS_SAMPLE_MIN {
            return;
        }
        // A hostile member's packets may inflate the counts, so they saturate.
        let missed = self.missed.min(self.expected).saturating_mul(1_000_000);
        let sample = (missed / self.expected).min(1_000_000) as u32;
        self.is_known = true;
        self.ppm = if self.ppm == 0 { sample } else { (self.ppm / 4 * 3) + sample / 4 };
        (self.expected, self.missed) = (0, 0);
    }

    /// Whether the packet loss rate has been measured and is low.
    pub(in crate::multicast) const fn is_little(&self) -> bool {
        self.is_known && self.ppm < MUCH_LOSS_PPM
    }
}
