//! Addresses at which unknown agents may be reached.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::SocketAddr;

/// The maximum number of seed addresses added at run time. At the limit, the oldest of them is
/// evicted; seeds configured at startup are kept.
pub const SEEDS_MAX: usize = 256;

/// The addresses through which to join: those configured at the start, and those added later.
#[derive(Debug, Clone, Default)]
pub(crate) struct Seeds {
    given: Vec<SocketAddr>,
    learned: VecDeque<SocketAddr>,
}

impl Seeds {
    pub(crate) const fn new(given: Vec<SocketAddr>) -> Self {
        Self { given, learned: VecDeque::new() }
    }

    /// The seeds that the agent started with.
    pub(crate) fn given(&self) -> &[SocketAddr] {
        &self.given
    }

    /// Adds a seed, unless it is known.
    pub(crate) fn add(&mut self, seed: SocketAddr) {
        if self.given.contains(&seed) || self.learned.contains(&seed) {
            return;
        }
        if self.learned.len() >= SEEDS_MAX {
            self.learned.pop_front();
        }
        self.learned.push_back(seed);
    }

    /// All seeds, in the order in which they were added.
    pub(crate) fn iter(&self) -> impl Iterator<Item = SocketAddr> + '_ {
        self.given.iter().chain(&self.learned).copied()
    }
}

#[cfg(test)]
mod tests {
    use core::net::Ipv4Addr;

    use super::*;

    #[test]
    fn the_oldest_learned_seed_is_evicted_and_configured_ones_stay() {
        let seed = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let mut seeds = Seeds::new(alloc::vec![seed(1)]);
        for port in 1..=300 {
            seeds.add(seed(port));
        }
        for port in 1..=300 {
            seeds.add(seed(port));
        }
        let all: Vec<SocketAddr> = seeds.iter().collect();
        assert_eq!(all.len(), 1 + SEEDS_MAX);
        assert_eq!(all.first(), Some(&seed(1)));
        assert!(all.contains(&seed(300)) && !all.contains(&seed(2)));
    }
}
