//! Rapid's measurements (ATC 2018, section 7): ten agents of a thousand crash, or receive nothing
//! for 20 of every 40 seconds, or lose 80 % of what they send or receive. Measures which agents are
//! removed, how soon, whether any come and go, and whether healthy ones go.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Prng};

use crate::network::{Lossy, Network};
use crate::setup::Setup;
use crate::world::{Blind, World};

/// The kind of fault that is injected into the affected agents.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trouble {
    /// The affected agents crash.
    Crash,
    /// The affected agents lose all incoming datagrams, 20 s on and 20 s off.
    FlipFlop,
    /// The affected agents lose 80 % of incoming datagrams.
    LossyIn,
    /// The affected agents lose 80 % of outgoing datagrams.
    LossyOut,
}

impl Trouble {
    /// All kinds of fault that the scenario can inject.
    pub const ALL: [Self; 4] = [Self::Crash, Self::FlipFlop, Self::LossyIn, Self::LossyOut];
}

/// Parameters of the membership stability scenario, in which some agents crash or lose most of
/// their datagrams.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The fault to inject into the affected agents.
    pub trouble: Trouble,
    /// The number of agents in the simulated fleet.
    pub agents: usize,
    /// Agents per region; 0 means a single region.
    pub region: usize,
    /// The number of agents into which the fault is injected.
    pub troubled: usize,
    /// The duration of the injected fault, in seconds.
    pub seconds: u64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the membership stability scenario: how many agents were removed, how soon, and
/// whether any flapped.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Healthy agents that at least one healthy agent removed.
    pub healthy_removed: usize,
    /// The number of faulty agents that all healthy agents of their region had removed by the end
    /// of the run.
    pub removed: usize,
    /// How often a removed agent rejoined while it was still faulty.
    pub returns: usize,
    /// Seconds until every faulty agent had at some point been removed by all healthy agents of its
    /// region. `None` if that never happened.
    pub last_seconds: Option<f64>,
    /// Bytes sent per agent and second.
    pub bytes_per_second: f64,
}

/// How long the fleet runs before the fault is injected.
const WARM_UP: Duration = Duration::from_secs(20);
/// The interval at which the scenario checks the agents' membership tables for removals.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The duration, in seconds, of each on and off phase of intermittent datagram loss.
const FLIP_SECONDS: u64 = 20;
const LOSSY_PPM: u32 = 800_000;

/// Injects crashes or heavy loss into some simulated agents, and measures which agents are removed,
/// how soon, and whether any flap.
#[must_use]
pub fn run(parameters: &Parameters) -> Report {
    let Parameters { trouble, agents, region, troubled, seconds, seed } = *parameters;
    let mut config = Config::lan();
    // No member publishes, so multicast rounds are rare.
    config.multicast.round = Duration::from_secs(3600);
    let mut setup = Setup::new(agents, config, seed);
    setup.region_members = region;
    let mut world = World::new(setup, Network::default());
    world.run(WARM_UP, &mut Blind);
    let mut rng = Prng::new(seed).fork("unstable");
    let mut ill = BTreeSet::new();
    while ill.len() < troubled.min(agents) {
        ill.insert(rng.index(agents));
    }
    if trouble == Trouble::Crash {
        for agent in &ill {
            world.crash(*agent);
        }
    }
    let sent = |world: &World| -> u64 {
        (0..world.len()).map(|agent| world.stats(agent).bytes_sent).sum()
    };
    let before = sent(&world);
    let mut watch = Watch { ill, out: BTreeSet::new(), first: BTreeSet::new(), returns: 0 };
    let (mut healthy_removed, mut last_seconds) = (BTreeSet::new(), None);
    let polls = u128::from(seconds) * 1000 / POLL_INTERVAL.as_millis();
    for poll in 1..=u32::try_from(polls).unwrap_or(u32::MAX) {
        let now = POLL_INTERVAL * (poll - 1);
        afflict(&mut world, trouble, &watch.ill, now);
        world.run(POLL_INTERVAL, &mut Blind);
        healthy_removed.extend(watch.poll(&world));
        if watch.first.len() == watch.ill.len() && last_seconds.is_none() {
            last_seconds = Some((now + POLL_INTERVAL).as_secs_f64());
        }
    }
    Report {
        healthy_removed: healthy_removed.len(),
        removed: watch.out.len(),
        returns: watch.returns,
        last_seconds,
        bytes_per_second: (sent(&world) - before) as f64 / agents as f64 / seconds.max(1) as f64,
        parameters: parameters.clone(),
    }
}

fn afflict(world: &mut World, trouble: Trouble, ill: &BTreeSet<usize>, now: Duration) {
    let flips = (now.as_secs() / FLIP_SECONDS).is_multiple_of(2);
    let lossy = match trouble {
        Trouble::Crash => return,
        Trouble::FlipFlop => Lossy { in_ppm: if flips { 1_000_000 } else { 0 }, out_ppm: 0 },
        Trouble::LossyIn => Lossy { in_ppm: LOSSY_PPM, out_ppm: 0 },
        Trouble::LossyOut => Lossy { in_ppm: 0, out_ppm: LOSSY_PPM },
    };
    world.network.lossy = ill.iter().map(|agent| (*agent, lossy)).collect();
}

/// Tracks which of the faulty agents have been removed from the membership, and how often they
/// rejoined.
struct Watch {
    ill: BTreeSet<usize>,
    /// The faulty agents that are currently removed by all healthy agents of their region.
    out: BTreeSet<usize>,
    /// The faulty agents that all healthy agents of their region had removed at some point.
    first: BTreeSet<usize>,
    returns: usize,
}

impl Watch {
    /// Checks the tables of all healthy agents; returns the healthy agents missing in any of them.
    fn poll(&mut self, world: &World) -> Vec<usize> {
        let mut lacking = vec![0; world.len()];
        let mut sizes = vec![0; world.len()];
        let mut regions = std::collections::BTreeMap::<_, Vec<usize>>::new();
        for agent in 0..world.len() {
            regions.entry(world.setup().region(agent)).or_default().push(agent);
        }
        for members in regions.values() {
            for agent in members.iter().filter(|agent| !self.ill.contains(agent)) {
                let Some(node) = world.node(*agent) else { continue };
                let rows = node.table().rows(node.table().region()).unwrap_or_default();
                let names: BTreeSet<usize> = rows
                    .iter()
                    .filter_map(|row| row.name().strip_prefix('n')?.parse().ok())
                    .collect();
                for other in members.iter().filter(|other| *other != agent) {
                    sizes[*other] += 1;
                    lacking[*other] += usize::from(!names.contains(other));
                }
            }
        }
        for agent in &self.ill {
            if lacking[*agent] == sizes[*agent] {
                self.out.insert(*agent);
                self.first.insert(*agent);
            } else if lacking[*agent] == 0 && self.out.remove(agent) {
                self.returns += 1;
            }
        }
        let is_lost = |agent: &usize| !self.ill.contains(agent) && lacking[*agent] > 0;
        (0..world.len()).filter(is_lost).collect()
    }
}
