//! Lifeguard's measurement of failure detectors (DSN 2018, section V). Some agents of a group
//! repeatedly neither send nor receive for a while. Counts healthy agents declared failed, and
//! measures the time until blocked ones are.
//!
//! Spinglass's core, SWIM, and SWIM with Lifeguard run under the same conditions.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::{Config, Prng};

use crate::network::Network;
use crate::setup::Setup;
use crate::swim::{Settings, Swim};
use crate::world::{Blind, World};

/// The failure detectors that the suspicion scenario can measure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Detector {
    /// Spinglass's own failure detector, run in the real protocol core.
    Spinglass,
    /// SWIM, as in memberlist.
    Swim,
    /// SWIM with Lifeguard.
    Lifeguard,
}

/// Parameters of the failure detector benchmark, in which some agents are repeatedly blocked from
/// sending and receiving.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The failure detector to measure: Spinglass's, SWIM, or SWIM with Lifeguard.
    pub detector: Detector,
    /// The number of agents in the simulated fleet.
    pub agents: usize,
    /// Number of agents that are blocked at the same time.
    pub troubled: usize,
    /// How long the affected agents are blocked from sending and receiving each time, in
    /// milliseconds.
    pub trouble_ms: u64,
    /// How long the affected agents run normally between two periods of being blocked, in
    /// milliseconds.
    pub pause_ms: u64,
    /// The length of the run, in seconds. It is extended if needed, so that the agents are blocked
    /// at least once.
    pub seconds: u64,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the failure detector benchmark: false positives, detection times and traffic.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    /// The number of false positives: declarations that a healthy agent failed, counted per pair of
    /// observer and agent.
    pub false_positives: u64,
    /// Healthy agents declared failed by a healthy observer, as pairs of observer and agent.
    pub false_at_healthy: u64,
    /// Seconds until the first healthy agent declared a blocked one failed.
    pub first_seconds: Vec<f64>,
    /// For each blocked agent that was detected, the seconds until all healthy agents had declared
    /// it failed.
    pub full_seconds: Vec<f64>,
    /// Bytes sent by all agents.
    pub bytes: u64,
    /// The measured virtual time in seconds, multiplied by the number of agents.
    pub agent_seconds: f64,
}

impl Report {
    /// Merges another run's false positives, detection times and traffic into this failure detector
    /// report.
    pub fn add(&mut self, other: Self) {
        self.false_positives += other.false_positives;
        self.false_at_healthy += other.false_at_healthy;
        self.first_seconds.extend(other.first_seconds);
        self.full_seconds.extend(other.full_seconds);
        self.bytes += other.bytes;
        self.agent_seconds += other.agent_seconds;
    }
}

/// How long the group runs before any agent is blocked.
const WARM_UP: Duration = Duration::from_secs(15);
/// The interval at which the benchmark collects the failures that agents have declared.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The factor by which log10 of the group's size is multiplied to give the shortest suspicion
/// timeout of SWIM and Lifeguard. It is memberlist's LAN setting, as in the Lifeguard paper.
const ALPHA: u64 = 5;

/// The common interface of simulated groups whose failure detectors are compared.
trait Group {
    fn block(&mut self, agent: usize, span: Duration);
    fn run(&mut self, span: Duration);
    /// Failures declared since the last call, as (observer, agent).
    fn declared(&mut self) -> Vec<(usize, usize)>;
    fn holds_failed(&self, agent: usize, about: usize) -> bool;
    fn bytes(&self) -> u64;
}

impl Group for Swim {
    fn block(&mut self, agent: usize, span: Duration) {
        Self::block(self, agent, span);
    }

    fn run(&mut self, span: Duration) {
        Self::run(self, span);
    }

    fn declared(&mut self) -> Vec<(usize, usize)> {
        self.failures.drain(..).map(|failure| (failure.by, failure.about)).collect()
    }

    fn holds_failed(&self, agent: usize, about: usize) -> bool {
        Self::holds_failed(self, agent, about)
    }

    fn bytes(&self) -> u64 {
        self.bytes
    }
}

/// A simulated region of Spinglass agents that tracks which peers are in each agent's membership
/// table, to detect removals.
struct Region {
    world: World,
    revisions: Vec<u64>,
    held: Vec<Vec<bool>>,
}

impl Region {
    fn new(agents: usize, seed: u64) -> Self {
        let mut config = Config::lan();
        // No member publishes, so multicast rounds are rare.
        config.multicast.round = Duration::from_secs(3600);
        let mut setup = Setup::new(agents, config, seed);
        setup.region_members = 0;
        let world = World::new(setup, Network::default());
        Self { world, revisions: vec![0; agents], held: vec![vec![true; agents]; agents] }
    }
}

impl Group for Region {
    fn block(&mut self, agent: usize, span: Duration) {
        self.world.block(agent, span);
    }

    fn run(&mut self, span: Duration) {
        self.world.run(span, &mut Blind);
    }

    fn declared(&mut self) -> Vec<(usize, usize)> {
        let mut declared = Vec::new();
        for agent in 0..self.world.len() {
            let Some(node) = self.world.node(agent) else { continue };
            let table = node.table();
            if self.revisions[agent] == table.revision() {
                continue;
            }
            self.revisions[agent] = table.revision();
            let rows = table.rows(table.region()).unwrap_or_default();
            let mut held = vec![false; self.world.len()];
            let numbers =
                rows.iter().filter_map(|row| row.name().strip_prefix('n')?.parse::<usize>().ok());
            for other in numbers {
                held[other] = true;
            }
            let gone = (0..held.len()).filter(|other| self.held[agent][*other] && !held[*other]);
            declared.extend(gone.map(|other| (agent, other)));
            self.held[agent] = held;
        }
        declared
    }

    fn holds_failed(&self, agent: usize, about: usize) -> bool {
        !self.held[agent][about]
    }

    fn bytes(&self) -> u64 {
        (0..self.world.len()).map(|agent| self.world.stats(agent).bytes_sent).sum()
    }
}

/// Repeatedly blocks some agents of a simulated group, and measures the failure detector's false
/// positives and detection times.
#[must_use]
pub fn run(parameters: &Parameters) -> Report {
    let Parameters { detector, agents, seed, .. } = *parameters;
    let lifeguard = detector == Detector::Lifeguard;
    match detector {
        Detector::Spinglass => trouble(&mut Region::new(agents, seed), parameters),
        Detector::Swim | Detector::Lifeguard => {
            let settings = Settings { agents, alpha: ALPHA, lifeguard, seed };
            trouble(&mut Swim::new(settings), parameters)
        }
    }
}

fn trouble(group: &mut impl Group, parameters: &Parameters) -> Report {
    let Parameters { agents, troubled, trouble_ms, pause_ms, seconds, seed, .. } = *parameters;
    let mut rng = Prng::new(seed).fork("trouble");
    let mut chosen = BTreeSet::new();
    while chosen.len() < troubled.min(agents) {
        chosen.insert(rng.index(agents));
    }
    let healthy: Vec<usize> = (0..agents).filter(|agent| !chosen.contains(agent)).collect();
    group.run(WARM_UP);
    group.declared();
    let (before, mut report) = (group.bytes(), Report::default());
    let (span, pause) = (Duration::from_millis(trouble_ms), Duration::from_millis(pause_ms));
    let (mut passed, all) = (Duration::ZERO, Duration::from_secs(seconds).max(span + pause));
    while passed < all {
        for agent in &chosen {
            group.block(*agent, span);
        }
        let mut waiting: Vec<(usize, bool)> = chosen.iter().map(|agent| (*agent, false)).collect();
        // Only agents that all healthy ones held as alive at the start can be detected.
        waiting.retain(|(about, _)| healthy.iter().all(|by| !group.holds_failed(*by, *about)));
        let mut within = Duration::ZERO;
        while within < span {
            let step = POLL_INTERVAL.min(span - within);
            group.run(step);
            within += step;
            count(group.declared(), &chosen, &mut report);
            waiting.retain_mut(|(about, is_first_known)| {
                let mut knowing = healthy.iter().filter(|by| group.holds_failed(**by, *about));
                if !*is_first_known && knowing.next().is_some() {
                    *is_first_known = true;
                    report.first_seconds.push(within.as_secs_f64());
                }
                let all_know = healthy.iter().all(|by| group.holds_failed(*by, *about));
                if all_know {
                    report.full_seconds.push(within.as_secs_f64());
                }
                !all_know
            });
        }
        group.run(pause);
        count(group.declared(), &chosen, &mut report);
        passed += span + pause;
    }
    report.bytes = group.bytes() - before;
    report.agent_seconds = passed.as_secs_f64() * agents as f64;
    report
}

fn count(declared: Vec<(usize, usize)>, troubled: &BTreeSet<usize>, report: &mut Report) {
    for (by, about) in declared {
        if !troubled.contains(&about) {
            report.false_positives += 1;
            report.false_at_healthy += u64::from(!troubled.contains(&by));
        }
    }
}
