//! Measures how much dissemination loses, from which the plan computes its rounds.

use super::pace::Arrival;

/// Packets expected before a measured loss counts.
const LOSS_SAMPLE_MIN: u64 = 50;

/// The loss, in parts per million, from which a request or its answer was more likely lost than the
/// member asked lacked the packet, too. It is above one in the fifty packets that a measurement
/// takes at least.
const MUCH_LOSS_PPM: u32 = 30_000;

/// The share of packets that dissemination did not bring.
#[derive(Debug, Default)]
pub(super) struct LossMeter {
    expected: u64,
    missed: u64,
    pub(super) ppm: u32,
    /// Whether the loss has been measured at all.
    is_known: bool,
}

impl LossMeter {
    /// Counts a new packet.
    pub(super) fn note(&mut self, arrival: Arrival) {
        let Arrival { expected, missed, is_late } = arrival;
        self.expected = self.expected.saturating_add(expected);
        self.missed = self.missed.saturating_add(missed).saturating_sub(u64::from(is_late));
    }

    pub(super) fn end_round(&mut self) {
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

    /// Whether the loss has been measured, and is low.
    pub(super) const fn is_little(&self) -> bool {
        self.is_known && self.ppm < MUCH_LOSS_PPM
    }
}
