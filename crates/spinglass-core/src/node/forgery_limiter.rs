//! Limits failed signature checks per source address.
//!
//! A datagram may be sealed correctly, and still contain a signature that does not verify. A
//! signature check costs as much as refusing a hundred datagrams by their tags, and any holder of
//! the link key can cause one.
//!
//! A source is an address, not a member: a holder of the link key can seal in any member's name.
//! Each source may fail some checks per round; beyond that nearly all its datagrams are refused
//! unread until the round ends.

use alloc::collections::BTreeMap;
use core::net::SocketAddr;

use crate::event::Reject;
use crate::rng::Prng;

/// Failed signature checks per round after which a source address is throttled. A healthy member
/// causes none, since it verifies what it forwards.
const FAILURES_MAX: u32 = 4;
/// Maximum number of source addresses whose failed signature checks are counted separately in a
/// round. All further ones count as one.
const SOURCES_MAX: usize = 64;
/// Failed signature checks allowed per round for all sources beyond `SOURCES_MAX` together. With
/// the per-source limits that makes 320, some 13 ms of processor time in 100 ms.
const OTHERS_FAILURES_MAX: u32 = 64;
/// One in this many datagrams from a throttled address is still checked, so that an attacker who
/// spoofs a member's address cannot silence that member.
const ADMITTED_ONE_IN: u64 = 64;

/// Throttles source addresses that cause too many failed signature checks in a round.
#[derive(Debug)]
pub(super) struct ForgeryLimiter {
    failures: BTreeMap<SocketAddr, u32>,
    others: u32,
    rng: Prng,
}

impl ForgeryLimiter {
    pub(super) const fn new(rng: Prng) -> Self {
        Self { failures: BTreeMap::new(), others: 0, rng }
    }

    pub(super) fn on_round(&mut self) {
        self.failures.clear();
        self.others = 0;
    }

    /// Counts a rejected input against its source address, if the reason was an invalid signature.
    pub(super) fn note(&mut self, from: SocketAddr, reject: Reject) {
        if reject != Reject::Forged {
            return;
        }
        if self.failures.len() >= SOURCES_MAX && !self.failures.contains_key(&from) {
            self.others = self.others.saturating_add(1);
        } else {
            let failures = self.failures.entry(from).or_default();
            *failures = failures.saturating_add(1);
        }
    }

    /// Whether to process a datagram from `from`: always, unless the address is throttled for
    /// invalid signatures, and then rarely.
    pub(super) fn admits(&mut self, from: SocketAddr) -> bool {
        !self.suspects(from) || self.rng.below(ADMITTED_ONE_IN) == 0
    }

    /// Whether `from` has reached this round's limit of failed signature checks.
    pub(super) fn suspects(&self, from: SocketAddr) -> bool {
        match self.failures.get(&from) {
            Some(failures) => *failures >= FAILURES_MAX,
            None => self.others >= OTHERS_FAILURES_MAX,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sources_of_forged_signatures_are_throttled() {
        let address = |port| SocketAddr::from(([127, 0, 0, 1], port));
        let mut limiter = ForgeryLimiter::new(Prng::new(1));
        let admitted =
            |limiter: &mut ForgeryLimiter, at| (0..10_000).filter(|_| limiter.admits(at)).count();
        for _ in 0..FAILURES_MAX {
            limiter.note(address(1), Reject::Forged);
        }
        let few = admitted(&mut limiter, address(1));
        assert!((50..400).contains(&few), "{few} of 10,000");
        assert_eq!(admitted(&mut limiter, address(2)), 10_000);
        limiter.on_round();
        assert_eq!(admitted(&mut limiter, address(1)), 10_000);
    }

    #[test]
    fn signature_checks_are_bounded_for_forgeries_from_many_sources() {
        let mut limiter = ForgeryLimiter::new(Prng::new(1));
        let mut checked = 0;
        for port in 1..=50_000 {
            let from = SocketAddr::from(([127, 0, 0, 1], port));
            if limiter.admits(from) {
                checked += 1;
                limiter.note(from, Reject::Forged);
            }
        }
        let most = SOURCES_MAX as u32 + OTHERS_FAILURES_MAX + 50_000 / 32;
        assert!(checked <= most, "{checked} checks of 50,000");
        assert!(limiter.failures.len() <= SOURCES_MAX);
    }
}
