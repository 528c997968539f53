//! Weighted rendezvous hashing: the servers that should hold each partition.
//!
//! Each server draws a score for each partition from the two names alone. So a server that comes or
//! goes moves only the partitions that it gets or had.

use std::sync::Arc;

use spinglass_core::Prng;

use super::assignment::{Assignment, Layout};
use crate::services::{Health, Instance};

/// A server that may hold partitions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) name: String,
    pub(super) weight: u8,
    pub(super) is_draining: bool,
}

impl Candidate {
    pub(super) fn of(instance: &Instance) -> Self {
        Self {
            name: instance.name(),
            weight: instance.policy_weight.unwrap_or(instance.service.weight),
            is_draining: instance.service.health == Health::Draining,
        }
    }

    fn region(&self) -> &str {
        self.name.rsplit_once('/').map_or("", |(region, _)| region)
    }
}

/// Computes the target servers of each partition, as indices into the candidates with the owner
/// first.
///
/// A server that is drained keeps its copies for its return, unless it holds the only one. If no
/// candidate is fit, all are used.
pub(super) fn targets(layout: Layout, all: &[Candidate]) -> Vec<Vec<usize>> {
    let is_fit = |it: &Candidate| it.weight > 0 && (!it.is_draining || layout.copies > 1);
    let has_fit = all.iter().any(is_fit);
    let fit = all.iter().enumerate().filter(|(_, it)| is_fit(it) || !has_fit);
    let mut draws: Vec<_> = fit.map(|(slot, it)| (slot, Prng::new(0).fork(&it.name))).collect();
    let of_next_partition = |_| {
        let score = |(slot, draws): &mut (usize, Prng)| {
            let uniform = ((draws.next_u64() >> 12) as f64 + 0.5) / (1_u64 << 52) as f64;
            (-f64::from(all[*slot].weight.max(1)) / uniform.ln(), *slot)
        };
        let scores: Vec<(f64, usize)> = draws.iter_mut().map(score).collect();
        let mut chosen: Vec<usize> = Vec::new();
        for _ in 0..layout.copies {
            let is_apart = |slot: usize| {
                layout.spreads && chosen.iter().all(|it| all[*it].region() != all[slot].region())
            };
            let left = scores.iter().filter(|(_, slot)| !chosen.contains(slot));
            // Positive floats have the order of their bits.
            let best = left.max_by_key(|(score, slot)| (is_apart(*slot), score.to_bits()));
            chosen.extend(best.map(|(_, slot)| *slot));
        }
        chosen.sort_by_key(|slot| all[*slot].is_draining);
        chosen
    };
    (0..layout.partitions).map(of_next_partition).collect()
}

impl Assignment {
    /// The number of partitions that would get another owner if the service had these instances.
    #[must_use]
    pub fn moves_with(&self, instances: &[Arc<Instance>]) -> usize {
        let working = instances.iter().filter(|it| it.service.health != Health::Failing);
        let all: Vec<Candidate> = working.map(|it| Candidate::of(it)).collect();
        let moves = |(partition, target): &(u16, Vec<usize>)| {
            target.first().map(|it| &all[*it].name) != self.owner(*partition).map(|it| &it.name)
        };
        (0..).zip(targets(self.layout, &all)).filter(moves).count()
    }
}
