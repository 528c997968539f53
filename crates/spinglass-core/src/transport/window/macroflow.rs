//! A path's part in the macroflow: whether it belongs to that, and the loss that it reports.

use super::{ABSENCE, Window};
use crate::time::Instant;
use crate::transport::flight::Sample;
use crate::transport::macroflow::Loss;

impl Window {
    pub(in crate::transport) fn is_in_macroflow(&self) -> bool {
        !self.credit.is_local && (self.timeouts > 0 || self.loss.is_notable())
    }

    /// Whether several consecutive acknowledgment requests on this path have timed out.
    pub(in crate::transport) const fn is_stalled(&self) -> bool {
        self.timeouts > 1
    }

    /// Whether the path has notable loss, although its receiver has acknowledged something
    /// recently.
    pub(in crate::transport) fn answers_with_loss(&self, now: Instant) -> bool {
        self.loss.is_notable() && now.since(self.last_ack()) < ABSENCE
    }

    /// Adds newly timed-out acknowledgment requests to the shared loss estimate, since a badly
    /// congested link delivers too few acknowledgments to reveal its loss.
    pub(super) fn report_timeouts(&mut self, common: &mut Loss, now: Instant) {
        let timeouts = self.flight.requests_before(now - self.ack_timeout());
        let timeouts = if self.shares_link(now) { timeouts } else { 0 };
        // The requests of one round may have been lost together.
        if timeouts > core::mem::replace(&mut self.timeouts, timeouts) {
            common.on_request(true);
        }
    }

    /// Adds an acknowledgment to this path's loss estimate and, if the path is lossy, to the shared
    /// one, excluding requests already counted as timeouts.
    pub(super) fn report_loss(&mut self, sample: &Sample, common: &mut Loss) {
        // A released agent counts no bytes.
        let delivered = if self.has_acks { sample.delivered } else { sample.acknowledged };
        let sample = &Sample { delivered, ..*sample };
        let was_in_macroflow = self.is_in_macroflow();
        self.loss.on_ack(sample);
        if was_in_macroflow || self.loss.is_notable() {
            let unanswered = sample.unanswered.saturating_sub(self.timeouts);
            common.on_ack(&Sample { unanswered, ..*sample });
        }
    }
}
