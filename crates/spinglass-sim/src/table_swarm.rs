//! Swarm runs of the table: the seed draws all parameters; all faults act at once, then it heals.
//!
//! In the first phase the network and the hosts show all their faults, attributes are set, and
//! functions come and go; `TableChecker` must hold (safety). In the second phase the network
//! heals, clocks are right, and crashed agents restart. Within stated bounds after healing, after a
//! change and after a crash, every table must match [`table_truth`](crate::table_truth).

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::table::{Value, ZonePath};
use spinglass_core::{Config, DetectorConfig, Pattern, Prng, Rating, Start, TableConfig, TopicId};

use crate::check::Violation;
use crate::network::{Burst, Network};
use crate::setup::Setup;
use crate::table_check::TableChecker;
use crate::table_truth::differences;
use crate::world::World;

/// The interval of table gossip in these simulations.
const ROUND: Duration = Duration::from_secs(1);
/// Rounds for all agents to find each other at the start.
const WARM_UP_ROUNDS: u32 = 40;
/// The number of steps in the fault injection phase. The faults change at each step.
const STEPS: u32 = 24;
const ROUNDS_PER_STEP: u32 = 3;
/// Gossip rounds allowed after the faults end for all tables to converge. The slowest cases: a
/// removed agent stays out for as long as it was faulty (30 rounds) plus 10; a row with a future
/// timestamp is republished after 60; departed agents leave the higher tables after 40 per level.
const HEAL_ROUNDS: u32 = 180;
/// The gossip rounds allowed for all agents to remove a crashed one. A region too small for a
/// quorum removes it only after 40 rounds of suspicion, and the removal must then reach the parent
/// zones.
const CRASH_ROUNDS: u32 = 80;
/// The smallest region in which the simulation permanently stops an agent. Smaller regions can't
/// distinguish a silent agent from a network fault, and remove its row only after 240 rounds.
const WITNESSES_MIN: usize = 4;
/// The maximum number of mismatches reported when tables are compared with their expected content.
/// The first is the most informative.
const DIFFERENCES_MAX: usize = 4;
/// Patterns to which agents subscribe.
const PATTERNS: [&str; 3] = ["grid/#", "grid/+/hz", "#"];
/// The names and SQL of the summary functions that the simulation installs and removes at random.
const FUNCTIONS: [(&str, &str); 4] = [
    ("load", "SELECT MIN(load) AS load, MAX(most) AS most FROM zone"),
    ("sum", "SELECT SUM(load) AS total, COUNT(*) AS rows FROM zone"),
    ("few", "SELECT FIRST(2, contacts) AS few FROM zone WHERE load > 20"),
    (
        "core",
        "SELECT SUM(nmembers) AS nmembers, FIRST(2, contacts) AS contacts, MAX(depth) + 1 AS depth \
         FROM zone",
    ),
];

/// Results of a simulation of the fleet's table with randomized parameters and faults.
#[derive(Debug, Clone, Serialize)]
pub struct TableSwarmReport {
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
    /// The run's randomly chosen parameters and fault rates, as text.
    pub knobs: String,
    /// The number of inputs that the members' protocol cores handled during the simulation.
    pub events: u64,
    /// A hash of all events that the simulation handled, for checking that a seed reproduces the
    /// run.
    pub trace: u64,
    /// The number of table rows checked against the invariants, counted each time that an agent
    /// stored a new one.
    pub rows: u64,
    /// Agents that a quorum of observers removed, counted at each agent that removed them.
    pub removed: u64,
    /// The numbers of datagrams and table rows rejected, by reason: replayed; forged; and misplaced
    /// or dated in the future.
    pub refused: [u64; 3],
    /// The invariants of the table and the failure detector that were violated during the run.
    pub violations: Vec<Violation>,
    /// The command that runs this seed again.
    pub replay: String,
}

/// The fleet settings and fault rates of one table simulation, chosen at random from its seed.
#[derive(Debug, Clone)]
struct Knobs {
    agents: usize,
    region_members: usize,
    zone_children: usize,
    /// Whether to inject only mild faults, under which no healthy agent may be removed.
    mild: bool,
    network: Network,
    sleep_ppm: u32,
    tamper_ppm: u32,
    crash_ppm: u32,
    leave_ppm: u32,
    clocks: bool,
    partitions: bool,
    blocked_paths: usize,
    /// Whether all agents crash at once at the end of the fault injection phase.
    outage: bool,
    detector: bool,
    bytes_per_round: usize,
    real_crypto: bool,
}

impl Knobs {
    fn draw(rng: &mut Prng) -> Self {
        // Each fault is active in about half of the runs, with an evenly drawn strength.
        let dose = |rng: &mut Prng, most: u64| {
            if rng.chance_ppm(500_000) { u32::try_from(rng.below(most)).unwrap_or(0) } else { 0 }
        };
        let mild = rng.chance_ppm(400_000);
        let real_crypto = rng.chance_ppm(50_000);
        let burst = Burst {
            slot: Duration::from_millis(50 + rng.below(450)),
            bad_ppm: dose(rng, 100_000),
            loss_ppm: 800_000,
        };
        let least = rng.below(5_000);
        Self {
            agents: 4 + rng.index(if real_crypto { 6 } else { 20 }),
            region_members: if mild { 6 + rng.index(10) } else { 2 + rng.index(8) },
            zone_children: [0, 2, 3].get(rng.index(3)).copied().unwrap_or(0),
            mild,
            network: Network {
                delay_min: Duration::from_micros(least),
                delay_max: Duration::from_micros(least + u64::from(dose(rng, 60_000)) + 100),
                loss_ppm: dose(rng, if mild { 50_000 } else { 300_000 }),
                burst: (!mild).then_some(burst),
                duplicate_ppm: dose(rng, 300_000),
                corrupt_ppm: dose(rng, 100_000),
                replay_ppm: dose(rng, 300_000),
                ..Network::default()
            },
            sleep_ppm: dose(rng, if mild { 300_000 } else { 900_000 }),
            tamper_ppm: if real_crypto || mild { 0 } else { dose(rng, 200_000) },
            crash_ppm: if mild { 0 } else { dose(rng, 60_000) },
            leave_ppm: if mild { 0 } else { dose(rng, 10_000) },
            clocks: rng.chance_ppm(400_000),
            partitions: !mild && rng.chance_ppm(400_000),
            blocked_paths: if mild { rng.index(2) } else { rng.index(6) },
            outage: rng.chance_ppm(150_000),
            detector: mild || rng.chance_ppm(800_000),
            bytes_per_round: if rng.chance_ppm(300_000) { 4 << 10 } else { 16 << 10 },
            real_crypto,
        }
    }

    fn setup(&self, seed: u64) -> Setup {
        let mut config = Config::lan();
        // Multicast is nearly idle: its rounds only announce members.
        config.multicast.round = ROUND;
        if !self.detector {
            config.detector = DetectorConfig::off();
        }
        let mut setup = Setup::new(self.agents, config, seed);
        setup.config.table =
            TableConfig { bytes_per_round: self.bytes_per_round, ..TableConfig::default() };
        (setup.acquainted, setup.real_crypto) = (false, self.real_crypto);
        setup.tamper_ppm = self.tamper_ppm;
        (setup.region_members, setup.zone_children) = (self.region_members, self.zone_children);
        setup
    }
}

/// A randomized table simulation in progress, with its invariant checker and fault settings.
struct Swarm {
    world: World,
    checker: TableChecker,
    knobs: Knobs,
    rng: Prng,
    /// Agents that left for good.
    left: BTreeSet<usize>,
}

/// Runs a table simulation whose settings and concurrent faults are chosen from `seed`. Checks
/// safety throughout, and convergence after the faults end.
#[must_use]
pub fn table_swarm(seed: u64) -> TableSwarmReport {
    let mut rng = Prng::new(seed).fork("table swarm");
    let knobs = Knobs::draw(&mut rng);
    let world = World::new(knobs.setup(seed), Network::default());
    let mut checker = TableChecker::new(!knobs.real_crypto);
    if knobs.tamper_ppm > 0 {
        checker.tampered = (0..knobs.agents).filter(|agent| World::is_tamperer(*agent)).collect();
    }
    let mut swarm = Swarm { world, checker, knobs, rng, left: BTreeSet::new() };
    swarm.run(WARM_UP_ROUNDS);
    swarm.begin_faults();
    for _ in 0..STEPS {
        swarm.turn();
        swarm.change();
        swarm.run(ROUNDS_PER_STEP);
    }
    swarm.heal();
    swarm.run(HEAL_ROUNDS);
    swarm.settle("healing");
    swarm.change();
    swarm.run(swarm.spread_rounds());
    swarm.settle("a change");
    swarm.bury();
    swarm.run(CRASH_ROUNDS);
    swarm.settle("a crash");
    swarm.report(seed)
}

impl Swarm {
    fn run(&mut self, rounds: u32) {
        self.world.run(ROUND * rounds, &mut self.checker);
        for node in (0..self.knobs.agents).filter_map(|agent| self.world.node(agent)) {
            node.check_invariants();
        }
    }

    /// Returns the gossip rounds allowed for a change to reach all agents. Per level of the zone
    /// tree: 3 log2(agents) + 6 [RELIABILITY 4.2], plus 6 for representatives that wait for each
    /// other.
    fn spread_rounds(&self) -> u32 {
        let levels = self.world.setup().region(0).depth() as u32 + 1;
        let log = self.knobs.agents.next_power_of_two().ilog2();
        levels * (3 * log + 12)
    }

    fn begin_faults(&mut self) {
        self.world.network = self.knobs.network.clone();
        if self.knobs.mild {
            let ill = |agent: &usize| self.knobs.sleep_ppm > 0 && agent % 4 == 1;
            self.checker.well = (0..self.knobs.agents).filter(|agent| !ill(agent)).collect();
        }
        for _ in 0..self.knobs.blocked_paths {
            let (a, b) = (self.any(), self.any());
            self.world.network.blocked.insert((a, b));
            self.checker.parted.extend([(a, b), (b, a)]);
        }
    }

    fn any(&mut self) -> usize {
        self.rng.index(self.knobs.agents)
    }

    /// Changes the faults: agents sleep, are cut off, have wrong clocks, crash, leave, or restart.
    fn turn(&mut self) {
        for agent in 0..self.knobs.agents {
            self.world.set_sleep(agent, if agent % 4 == 1 { self.knobs.sleep_ppm } else { 0 });
            let (crash, leave) = (self.knobs.crash_ppm, self.knobs.leave_ppm);
            if self.left.contains(&agent) || self.rng.chance_ppm(crash) {
                self.world.crash(agent);
            } else if self.world.node(agent).is_none() {
                if self.rng.chance_ppm(300_000) {
                    self.world.restart(agent);
                }
            } else if agent > 0 && self.rng.chance_ppm(leave) && self.is_watched(agent) {
                self.checker.leaving.insert(agent);
                self.left.insert(agent);
                self.world.leave(agent, &mut self.checker);
            }
        }
        if self.knobs.partitions && self.rng.chance_ppm(250_000) {
            let share = [100_000, 500_000].get(self.rng.index(2)).copied().unwrap_or(0);
            let parts = (0..self.knobs.agents).map(|_| u8::from(self.rng.chance_ppm(share)));
            self.world.network.parts = parts.collect();
        } else if self.rng.chance_ppm(200_000) {
            self.world.network.parts.clear();
        }
        if self.knobs.clocks {
            let hour = 3_600_000;
            let ahead = [30_000, hour, 8_766 * hour, -24 * hour, 0];
            let ahead = ahead.get(self.rng.index(ahead.len())).copied().unwrap_or(0);
            let agent = self.any();
            self.world.set_clock(agent, ahead);
        }
    }

    /// Makes random changes at random running agents: sets an attribute, changes a subscription,
    /// and may install or remove a summary function.
    fn change(&mut self) {
        let agent = self.any();
        let name = ["load", "most", "note"].get(self.rng.index(3)).copied().unwrap_or("load");
        let value = Value::Int(self.rng.below(100) as i64);
        // A crashed agent refuses.
        let _closed = self.world.set_attribute(agent, name, value);
        self.change_topics();
        let agent = self.any();
        // Others refuse a function from the future, and no agent reissues it.
        let is_right = self.world.local_now(agent) == self.world.now();
        if is_right && self.rng.chance_ppm(400_000) {
            let region = self.world.setup().region(agent);
            let zone: ZonePath = region.ancestor(self.rng.index(region.depth() + 1));
            let (name, sql) = FUNCTIONS.get(self.rng.index(4)).copied().unwrap_or(("load", ""));
            let sql = self.rng.chance_ppm(700_000).then_some(sql);
            // This fails if the agent has crashed, or holds no function with this name.
            let _nothing = self.world.set_summary(agent, &zone, name, sql);
        }
    }

    /// Subscribes a random agent to a random fraction of a topic's messages, or of all topics that
    /// match a pattern.
    fn change_topics(&mut self) {
        let (agent, topic) = (self.any(), TopicId([self.rng.below(4) as u8; 8]));
        let share = [0, 10_000, 200_000, 1_000_000].get(self.rng.index(4)).copied();
        let fraction = share.and_then(|share| Rating::from_millionths(share).ok());
        let fraction = fraction.unwrap_or_default();
        if self.rng.chance_ppm(500_000) {
            let text = PATTERNS.get(self.rng.index(PATTERNS.len())).copied().unwrap_or("#");
            let pattern = Pattern::new(text).expect("a valid pattern");
            // These few patterns stay below the limit.
            let _ok = self.world.subscribe_pattern(agent, &pattern, Start::Live, fraction);
            return;
        }
        self.world.subscribe(agent, topic, Start::Live);
        self.world.rate(agent, topic, fraction);
    }

    /// Whether an agent's region has enough agents, running or to be restarted, to notice its loss.
    fn is_watched(&self, agent: usize) -> bool {
        let setup = self.world.setup();
        let region = setup.region(agent);
        let stays = |other: &usize| setup.region(*other) == region && !self.left.contains(other);
        (0..self.knobs.agents).filter(stays).count() >= WITNESSES_MIN
    }

    fn heal(&mut self) {
        self.world.network = Network::default();
        self.checker.well.clear();
        self.checker.parted.clear();
        for agent in 0..self.knobs.agents {
            self.world.set_sleep(agent, 0);
            self.world.set_clock(agent, 0);
            if self.knobs.outage {
                self.world.crash(agent);
            }
        }
        for agent in 0..self.knobs.agents {
            if self.left.contains(&agent) {
                self.world.crash(agent);
            } else {
                self.world.restart(agent);
            }
        }
    }

    /// Records a violation for differences between the agents' tables and their expected content.
    /// From then on, running agents count as healthy and must not be removed.
    fn settle(&mut self, after: &str) {
        let at = self.world.now().monotonic;
        for found in differences(&self.world, &self.left).into_iter().take(DIFFERENCES_MAX) {
            let what = format!("after {after}: {}", found.what);
            self.checker.violate(found.invariant, found.agent, at, what);
        }
        let runs = |agent: &usize| self.world.node(*agent).is_some();
        let tampers = |agent: &usize| self.checker.tampered.contains(agent);
        self.checker.well =
            (0..self.knobs.agents).filter(|agent| runs(agent) && !tampers(agent)).collect();
    }

    /// Crashes two agents for good, in regions with enough others to notice.
    fn bury(&mut self) {
        for _ in 0..2 {
            let agent = self.any();
            if self.knobs.detector && self.is_watched(agent) {
                self.checker.well.remove(&agent);
                self.left.insert(agent);
                self.world.crash(agent);
            }
        }
    }

    fn report(self, seed: u64) -> TableSwarmReport {
        use spinglass_core::Reject::{Forged, Misplaced, Replayed};
        let (mut refused, mut removed) = ([0; 3], 0);
        for agent in 0..self.world.len() {
            let stats = self.world.stats(agent);
            removed += stats.agents_removed;
            for (sum, reject) in refused.iter_mut().zip([Replayed, Forged, Misplaced]) {
                *sum += stats.rejected(reject);
            }
        }
        TableSwarmReport {
            seed,
            knobs: format!("{:?}", self.knobs),
            events: self.world.handled(),
            trace: self.world.trace(),
            rows: self.checker.rows,
            removed,
            refused,
            violations: self.checker.violations().to_vec(),
            replay: format!("spinglass lab table-sim --seed {seed}"),
        }
    }
}
