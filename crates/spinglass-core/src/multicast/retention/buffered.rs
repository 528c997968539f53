//! The sum of the packets that all streams hold, and which evictions were in vain.
//!
//! Invariant: the sum is that of the streams' windows. `Multicast::check_invariants` compares them.

use crate::multicast::streams::slot::Released;
use crate::packet::held::HeldRun;

#[derive(Debug, Default)]
pub(in crate::multicast) struct Buffered {
    sum: Released,
    /// The last round in which each kind of eviction found nothing more to free.
    exhausted_rounds: [u32; 2],
}

/// The streams in which an eviction looks for packets.
#[derive(Debug, Clone, Copy)]
pub(super) enum Victim {
    Quiet,
    Largest,
}

impl Buffered {
    pub(in crate::multicast) const fn packets(&self) -> usize {
        self.sum.packets
    }

    pub(in crate::multicast) const fn bytes(&self) -> usize {
        self.sum.bytes
    }

    pub(in crate::multicast) fn add(&mut self, run: &HeldRun) {
        self.sum.add(run);
    }

    pub(in crate::multicast) const fn remove(&mut self, released: Released) {
        self.sum.packets -= released.packets;
        self.sum.bytes -= released.bytes;
    }

    /// Whether such an eviction has failed in this round. Each takes a scan of the streams, so it
    /// is not repeated for every packet.
    pub(super) fn is_exhausted(&self, victim: Victim, round: u32) -> bool {
        self.exhausted_rounds.get(victim as usize) == Some(&round)
    }

    pub(super) fn set_exhausted(&mut self, victim: Victim, round: u32) {
        if let Some(last) = self.exhausted_rounds.get_mut(victim as usize) {
            *last = round;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_eviction_rules_out_only_its_own_kind_and_only_in_its_round() {
        let mut buffered = Buffered::default();
        buffered.set_exhausted(Victim::Quiet, 7);
        assert!(buffered.is_exhausted(Victim::Quiet, 7));
        assert!(!buffered.is_exhausted(Victim::Largest, 7));
        assert!(!buffered.is_exhausted(Victim::Quiet, 8));
    }
}
