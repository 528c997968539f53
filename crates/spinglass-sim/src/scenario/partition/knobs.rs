//! The fleet and the events of a partition run, which a seed draws or a test states.

use spinglass_core::Prng;

use super::{CUT_SECONDS, Cut, GONE_SECONDS};

/// The parameters of a network partition run. Times are in seconds since the partition began.
#[derive(Debug, Clone)]
pub struct Knobs {
    /// The number of agents in each region but the last.
    pub region_members: usize,
    /// The number of child zones of a zone.
    pub zone_children: usize,
    /// Whether the partition runs between regions or through them.
    pub cut: Cut,
    /// The agent that is lost during the partition.
    pub gone: usize,
    /// When that agent is lost.
    pub gone_at: u64,
    /// Whether that agent leaves gracefully.
    pub says_goodbye: bool,
    /// The agent that removes a summary function.
    pub remover: usize,
    /// When the function is removed.
    pub removed_at: u64,
    /// The agent that installs another summary function.
    pub installer: usize,
    /// When that function is installed.
    pub installed_at: u64,
    /// How many levels above the installing agent's region the new summary function is installed.
    pub installed_above: usize,
}

impl Knobs {
    pub(super) fn draw(agents: usize, lose_seed: bool, rng: &mut Prng) -> Self {
        // Agent 0 is the only seed of all others.
        let gone = if lose_seed { 0 } else { rng.index(agents) };
        let mut other = || (gone + 1 + rng.index(agents - 1)) % agents;
        let (remover, installer) = (other(), other());
        Self {
            region_members: 4 + rng.index(6),
            zone_children: 2 + rng.index(2),
            cut: if rng.chance_ppm(500_000) { Cut::Along } else { Cut::Through },
            gone,
            gone_at: rng.below(GONE_SECONDS),
            says_goodbye: rng.chance_ppm(500_000),
            remover,
            removed_at: rng.below(CUT_SECONDS),
            installer,
            installed_at: rng.below(CUT_SECONDS),
            installed_above: rng.index(4),
        }
    }

    /// Randomly assigns each agent to side 0 or 1 of the network partition.
    pub(super) fn halves(&self, members: usize, rng: &mut Prng) -> Vec<u8> {
        let mut agents: Vec<usize> = (0..members).collect();
        shuffle(&mut agents, rng);
        if self.cut == Cut::Along {
            let regions = members.div_ceil(self.region_members);
            let mut order: Vec<usize> = (0..regions).collect();
            shuffle(&mut order, rng);
            agents.sort_by_key(|agent| order.get(agent / self.region_members).copied());
        }
        let mut halves = vec![0; members];
        let mut half = agents.len() / 2;
        if self.cut == Cut::Along {
            // Move the cut to the next border between regions.
            let region = |at: usize| agents.get(at).map(|agent| agent / self.region_members);
            half = (half..agents.len()).find(|at| region(*at) != region(at - 1)).unwrap_or(half);
        }
        for agent in agents.into_iter().skip(half) {
            for half in halves.iter_mut().skip(agent).take(1) {
                *half = 1;
            }
        }
        halves
    }
}

fn shuffle(items: &mut [usize], rng: &mut Prng) {
    for last in (1..items.len()).rev() {
        items.swap(last, rng.index(last + 1));
    }
}
