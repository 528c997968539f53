//! A stream's share was raised: of earlier packets, only those in the old share can be missing.

use crate::interest::rating::{Rating, Sieve};

/// Rounds after which others know a member's new share.
const PROPAGATION_ROUNDS: u32 = 20;

/// The share before the raise, which applies to the packets sent until then.
#[derive(Debug, Clone, Copy)]
pub(super) struct RatingChange {
    sieve: Sieve,
    /// Packets below this number were sent before the raise; `u64::MAX` if none has come since.
    until: u64,
    /// Before this round, others may not know of the raise.
    known_round: u32,
}

impl RatingChange {
    /// Notes that the share in `sieve` is replaced by a larger one in round `since`.
    pub(super) const fn new(sieve: Sieve, since: u32) -> Self {
        Self { sieve, until: u64::MAX, known_round: since.saturating_add(PROPAGATION_ROUNDS) }
    }

    pub(super) fn rating(&self) -> Rating {
        self.sieve.rating()
    }

    /// Applies the new share from this packet on, whenever it was sent.
    pub(super) const fn end_at(&mut self, first: u64) {
        (self.until, self.known_round) = (first, 0);
    }

    /// Whether it is known which packets were sent before the raise.
    pub(super) const fn is_over(&self) -> bool {
        self.until < u64::MAX
    }

    /// Whether a packet was sent after the raise, or the old share selects it, too.
    pub(super) fn takes(&self, sequence: u64) -> bool {
        sequence >= self.until || self.sieve.takes(sequence)
    }

    /// Notes a packet that is newer than all before; some rounds ago `recent` was the next one.
    /// Until others know of the raise, they send packets by the old share.
    pub(super) fn advance(&mut self, sequence: u64, recent: u64, round: u32) {
        let is_early = round < self.known_round;
        self.until = match (is_early, self.until) {
            (true, _) => sequence + 1,
            (false, u64::MAX) => recent,
            (false, until) => until,
        };
    }
}
