//! A stream's share was raised: of earlier packets, only those in the old share can be missing.

use crate::interest::share::{Rating, Sieve};

/// Rounds after which other members are assumed to know a subscriber's new sampling fraction.
const PROPAGATION_ROUNDS: u32 = 20;

/// A subscriber's sampling fraction before an increase, which still applies to the packets sent
/// until then.
#[derive(Debug, Clone, Copy)]
pub(in crate::multicast) struct ShareChange {
    sieve: Sieve,
    /// Packets below this number were sent before the sampling fraction was raised; `u64::MAX` if
    /// none has arrived since.
    until: u64,
    /// Before this round, other members may not know that the sampling fraction was raised.
    known_round: u32,
}

impl ShareChange {
    /// Records that the sampling fraction in `sieve` is replaced by a larger one in round `since`.
    pub(in crate::multicast) const fn new(sieve: Sieve, since: u32) -> Self {
        Self { sieve, until: u64::MAX, known_round: since.saturating_add(PROPAGATION_ROUNDS) }
    }

    pub(in crate::multicast) fn fraction(&self) -> Rating {
        self.sieve.rating()
    }

    /// Applies the new sampling fraction from the sequence number `first` on, whenever that packet
    /// was sent.
    pub(in crate::multicast) const fn end_at(&mut self, first: u64) {
        (self.until, self.known_round) = (first, 0);
    }

    /// Whether the sequence number from which the raised sampling fraction applies is known.
    pub(in crate::multicast) const fn is_over(&self) -> bool {
        self.until < u64::MAX
    }

    /// Whether a packet was sent after the sampling fraction was raised, or the old fraction
    /// selects it too.
    pub(in crate::multicast) fn takes(&self, sequence: u64) -> bool {
        sequence >= self.until || self.sieve.takes(sequence)
    }

    /// Updates the sequence number from which a raised sampling fraction applies, since peers use
    /// the old fraction until they learn of the change. `sequence` is the newest packet, and
    /// `recent` the first one of the last few rounds.
    pub(in crate::multicast) fn advance(&mut self, sequence: u64, recent: u64, round: u32) {
        let is_early = round < self.known_round;
        self.until = match (is_early, self.until) {
            (true, _) => sequence + 1,
            (false, u64::MAX) => recent,
            (false, until) => until,
        };
    }
}
