//! The simulator of the Astrolabe paper, as far as described (TOCS 2003, figures 6 to 9). All
//! rounds start together. In each one every contact of each zone compares tables with a random
//! contact of a random sibling, and both learn what either knew at the start.

use spinglass_core::Prng;

/// The zone hierarchy and loss rate of the Astrolabe paper's gossip model.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tree {
    /// The branching factor at each level of the zone tree, from the root down. The children at the
    /// last level are agents.
    pub branching: Vec<usize>,
    /// The number of agents that gossip on behalf of each zone. At the leaves, an agent is its own
    /// only contact.
    pub contacts: usize,
    /// Share of messages lost, in parts per million.
    pub loss_ppm: u32,
}

/// The number of gossip rounds that an update took to reach the agents: the maximum and the mean.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Rounds {
    /// The number of gossip rounds until the update reached the last agent.
    pub last: f64,
    /// The mean number of gossip rounds until the update reached an agent.
    pub mean: f64,
}

/// The maximum number of gossip rounds in one simulated run.
const ROUNDS_MAX: u32 = 400;

impl Tree {
    /// The total number of agents, which are the leaves of the tree.
    #[must_use]
    pub fn agents(&self) -> usize {
        self.branching.iter().product()
    }

    /// Simulates the spread of one update from a random agent, and returns how many gossip rounds
    /// it took.
    #[must_use]
    pub fn update(&self, seed: u64) -> Rounds {
        let mut rng = Prng::new(seed).fork("zones");
        let agents = self.agents();
        let contacts = self.draw_contacts(&mut rng);
        let mut knows = vec![false; agents];
        knows[rng.index(agents)] = true;
        let (mut round, mut count, mut sum) = (0, 1, 0_u64);
        while count < agents && round < ROUNDS_MAX {
            round += 1;
            let before = knows.clone();
            for level in 0..self.branching.len() {
                self.gossip(level, &contacts, &before, &mut knows, &mut rng);
            }
            let now = knows.iter().filter(|knows| **knows).count();
            sum += u64::from(round) * (now - count) as u64;
            count = now;
        }
        Rounds { last: round.into(), mean: sum as f64 / agents as f64 }
    }

    /// Randomly picks the agents that gossip on behalf of each zone from those of its child zones.
    /// Returns them by tree level.
    fn draw_contacts(&self, rng: &mut Prng) -> Vec<Vec<Vec<usize>>> {
        let mut levels = vec![(0..self.agents()).map(|agent| vec![agent]).collect::<Vec<_>>()];
        for wide in self.branching.iter().skip(1).rev() {
            let below = levels.last().map_or(&[][..], Vec::as_slice);
            let mut draw = |children: &[Vec<usize>]| {
                let all: Vec<usize> = children.concat();
                let mut some = Vec::new();
                while some.len() < self.contacts.min(all.len()) {
                    let agent = all[rng.index(all.len())];
                    if !some.contains(&agent) {
                        some.push(agent);
                    }
                }
                some
            };
            levels.push(below.chunks(*wide).map(&mut draw).collect());
        }
        levels.reverse();
        levels
    }

    /// Simulates one gossip round on one level of the zone tree: each zone's representatives
    /// exchange state with one from a random sibling zone.
    fn gossip(
        &self,
        level: usize,
        contacts: &[Vec<Vec<usize>>],
        before: &[bool],
        knows: &mut [bool],
        rng: &mut Prng,
    ) {
        let wide = self.branching[level];
        for (zone, speakers) in contacts[level].iter().enumerate() {
            let first = zone / wide * wide;
            for from in speakers {
                let sibling = first + (zone - first + 1 + rng.index(wide - 1)) % wide;
                let others = &contacts[level][sibling];
                let to = others[rng.index(others.len())];
                if before[*from] == before[to] {
                    continue;
                }
                // The request may be lost, or the answer.
                let goes = |rng: &mut Prng| self.loss_ppm == 0 || !rng.chance_ppm(self.loss_ppm);
                let there = goes(rng);
                let back = there && goes(rng);
                knows[to] |= before[*from] && there;
                knows[*from] |= before[to] && back;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mean(branching: &[usize], contacts: usize, loss_ppm: u32) -> (f64, f64) {
        let tree = Tree { branching: branching.to_vec(), contacts, loss_ppm };
        let runs: Vec<Rounds> = (0..8).map(|seed| tree.update(seed)).collect();
        let mean = |get: fn(&Rounds) -> f64| runs.iter().map(get).sum::<f64>() / runs.len() as f64;
        (mean(|it| it.last), mean(|it| it.mean))
    }

    #[test]
    fn gossip_propagation_rounds_in_small_zone_trees_match_the_reference_values() {
        for (branching, contacts, last, on_average) in [
            (&[1_000][..], 1, 9.2, 7.2),
            (&[25, 25], 1, 12.5, 8.4),
            (&[25, 25], 3, 10.7, 7.2),
            (&[32, 32], 3, 11.4, 7.8),
        ] {
            let (to_last, to_all) = mean(branching, contacts, 0);
            assert!((to_last - last).abs() < 1.5, "{branching:?} {contacts}: {to_last}");
            assert!((to_all - on_average).abs() < 1.0, "{branching:?} {contacts}: {to_all}");
        }
    }
}
