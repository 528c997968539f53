//! Which of a stream's packets this member receives.
//!
//! Invariant: a larger share never makes a packet missing that was sent before it applied.

use super::share_change::ShareChange;
use super::slot::Slot;
use crate::interest::load::Load;
use crate::interest::share::{Rating, Sieve};

#[derive(Debug)]
pub(in crate::multicast) struct Sampling {
    /// Selects the packets that this member receives, for the application or to relay to others.
    sieve: Sieve,
    /// The fraction of the stream's packets that this member subscribed to before it last raised
    /// its share. Packets sent before that are still selected by the old fraction.
    share_change: Option<ShareChange>,
}

impl Sampling {
    pub(super) const fn new(sieve: Sieve) -> Self {
        Self { sieve, share_change: None }
    }

    pub(super) fn change(&mut self, sieve: Sieve, round: u32) {
        let before = self.sieve.rating();
        if sieve.rating() > before
            && self.share_change.is_none_or(|it| it.is_over() || it.fraction() > before)
        {
            self.share_change = Some(ShareChange::new(self.sieve, round));
        }
        self.sieve = sieve;
    }

    /// Notes the newest packet, and the first one of the last few rounds.
    pub(super) fn advance(&mut self, newest: u64, recent: u64, round: u32) {
        if let Some(share_change) = &mut self.share_change {
            share_change.advance(newest, recent, round);
        }
    }

    /// Whether the share was empty before it was last raised.
    pub(super) fn was_none(&self) -> bool {
        self.share_change.is_some_and(|it| it.fraction() == Rating::NONE)
    }

    /// The filter that selects which of the stream's packets this member receives.
    pub(in crate::multicast) const fn sieve(&self) -> &Sieve {
        &self.sieve
    }

    /// Classifies a packet that has not arrived: missing, outside the subscriber's sample, or
    /// skipped because of the rate ceiling.
    pub(super) fn unseen(&self, sequence: u64, load: Load) -> Slot {
        match (self.sieve.takes(sequence), self.sieve.bears(sequence, load)) {
            (false, _) => Slot::PassedOver,
            (true, false) => Slot::Thinned,
            (true, true) => Slot::Missing,
        }
    }

    /// Whether the packet was sent after the last increase of the sampling fraction, or was
    /// selected even before it.
    pub(in crate::multicast) fn took(&self, sequence: u64) -> bool {
        self.share_change.is_none_or(|it| it.takes(sequence))
    }

    /// Whether the stream's sampling fraction was raised, and no new packet has arrived since.
    pub(in crate::multicast) fn is_raised(&self) -> bool {
        self.share_change.is_some_and(|it| !it.is_over())
    }

    /// The sampling fraction that applied to the packets so far, ignoring an increase that has not
    /// taken effect.
    pub(in crate::multicast) fn fraction_before_raise(&self) -> Rating {
        let raise = self.share_change.filter(|it| !it.is_over());
        raise.map_or_else(|| self.sieve.rating(), |it| it.fraction())
    }

    /// Whether the sampling fraction was just raised from zero, so that any number of packets may
    /// have gone by unseen.
    pub(in crate::multicast) fn is_outdated(&self) -> bool {
        self.is_raised() && self.was_none()
    }

    /// Applies the raised sampling fraction to all packets from the sequence number `first` on.
    pub(in crate::multicast) fn take_from(&mut self, first: u64) {
        if let Some(share_change) = &mut self.share_change {
            share_change.end_at(first);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::StreamId;
    use crate::interest::share::Share;

    #[test]
    fn a_new_subscriber_is_owed_nothing_from_before_its_start() {
        let sieve = |share| Sieve::new(share, &StreamId::default());
        let mut sampling = Sampling::new(sieve(Share::NONE));
        sampling.change(sieve(Share::ALL), 1);
        assert!(sampling.is_outdated() && !sampling.took(100));
        sampling.take_from(50);
        assert!(!sampling.is_raised() && !sampling.took(49) && sampling.took(50));
    }
}
