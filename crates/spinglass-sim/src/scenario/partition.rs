//! Cuts a system in two halves for ten minutes, in which both go on, and measures how soon it is
//! one again.
//!
//! ```text
//!    0 s            100 s                                  700 s
//!    joined ───────▶ cut in half ────────────────────────▶ healed ──▶ checked every second
//!                     │ attributes change in both halves      │
//!                     │ in one an agent leaves or crashes     ├─ whole: every table is right
//!                     │ one removes a function, one installs  └─ nothing removed is held again
//! ```
//!
//! The cut follows the regions' borders or runs through regions, by the seed. The lost agent goes
//! early enough for both halves to remove it: in a part of a region too small for a quorum that
//! takes 240 rounds of silence.

pub(crate) mod knobs;

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::table::{Kind, Value, ZonePath};
use spinglass_core::{Config, Prng, TableConfig};

use self::knobs::Knobs;
use crate::check::Violation;
use crate::network::Network;
use crate::setup::Setup;
use crate::table_check::TableChecker;
use crate::table_truth::{Difference, differences};
use crate::world::World;

/// The duration, in seconds, of the network partition that splits the fleet in half.
pub(crate) const CUT_SECONDS: u64 = 600;
/// Seconds after the network partition heals within which all agents' tables must be correct again.
pub const WHOLE_SECONDS_MAX: u64 = 30;
/// The maximum number of seconds to wait for the tables to converge after the network partition
/// heals.
const WATCH_SECONDS: u64 = 300;
/// Seconds for which all tables must stay correct to count as converged.
const STAY_SECONDS: u64 = 20;
/// Seconds allowed for all agents to join. `WARM_UP_SECONDS` then lets the first summary function
/// spread.
const JOIN_SECONDS: u64 = 60;
const WARM_UP_SECONDS: u64 = 40;
/// One agent leaves or crashes within this many seconds after the network partition begins.
const GONE_SECONDS: u64 = 240;
/// Seconds between two changes of attributes during the network partition.
const CHANGE_SECONDS: u64 = 15;
/// The maximum number of table differences to report if the fleet did not converge.
const DIFFERENCES_MAX: usize = 4;
const ROUND: Duration = Duration::from_secs(1);
/// The name and SQL of the summary function that is installed at the start and removed during the
/// network partition.
const REMOVED: (&str, &str) = ("load", "SELECT MIN(load) AS load, MAX(load) AS most FROM zone");
/// The name and SQL of the summary function that is installed during the network partition.
const INSTALLED: (&str, &str) = ("sum", "SELECT SUM(load) AS total, COUNT(*) AS rows FROM zone");

/// Where the network partition divides the fleet: between regions or through them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Cut {
    /// The network partition follows region borders, so each region is entirely on one side.
    Along,
    /// The network partition splits regions, either evenly or with a few agents on one side.
    Through,
}

/// Results of the network partition scenario: how soon the tables converged after healing, and
/// whether removed rows reappeared.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
    /// The number of agents in the simulated fleet.
    pub agents: usize,
    /// Whether the network partition ran between regions or through them.
    pub cut: Cut,
    /// The run's other randomly chosen parameters, as text.
    pub knobs: String,
    /// Seconds from healing until every table was complete and correct, and stayed so.
    pub whole_seconds: Option<u64>,
    /// The number of deleted agent rows and summary functions that reappeared in an agent's table
    /// after it had dropped them.
    pub returned: usize,
    /// The number of inputs that the members' protocol cores handled during the simulation.
    pub events: u64,
    /// A hash of all events that the simulation handled, for checking that a seed reproduces the
    /// run.
    pub trace: u64,
    /// The table invariants that were violated during the run.
    pub violations: Vec<Violation>,
    /// The remaining differences between agents' tables and the true state, if the fleet did not
    /// converge.
    pub differences: Vec<String>,
    /// The command that runs this seed again.
    pub replay: String,
}

impl Report {
    /// Whether all tables converged in time after the partition healed, no removed row reappeared,
    /// and no invariant was violated.
    #[must_use]
    pub fn is_good(&self) -> bool {
        let in_time = self.whole_seconds.is_some_and(|seconds| seconds <= WHOLE_SECONDS_MAX);
        in_time && self.returned == 0 && self.violations.is_empty()
    }
}

/// A network partition simulation in progress, with its table checker and random parameters.
struct Run {
    world: World,
    checker: TableChecker,
    knobs: Knobs,
    rng: Prng,
    left: BTreeSet<usize>,
    /// The name of the agent that leaves or crashes during the partition.
    gone_name: String,
}

/// Simulates a network partition and its healing. With `lose_seed`, the agent through which all
/// others joined is lost, so the halves must find each other by remembered addresses.
///
/// # Panics
/// With fewer than 20 agents, because there are too few regions to cut.
#[must_use]
pub fn run(agents: usize, seed: u64, lose_seed: bool) -> Report {
    assert!(agents >= 20, "there are regions to cut apart");
    let mut rng = Prng::new(seed).fork("partition");
    let knobs = Knobs::draw(agents, lose_seed, &mut rng);
    let halves = knobs.halves(agents, &mut rng);
    let lose_seed = if lose_seed { " --lose-seed" } else { "" };
    let replay = format!("spinglass lab partition --agents {agents} --seed {seed}{lose_seed}");
    Report { replay, ..knobs.run(halves, seed, rng) }
}

impl Knobs {
    /// Simulates a partition that puts each agent on the side, 0 or 1, that `halves` gives. `seed`
    /// chooses the agents' identities and timing, and `rng` the changes of attributes. The report
    /// has no command to replay the run.
    #[must_use]
    pub fn run(self, halves: Vec<u8>, seed: u64, rng: Prng) -> Report {
        let mut config = Config::lan();
        // No member publishes, so multicast rounds are rare.
        config.multicast.round = Duration::from_secs(3600);
        let mut setup = Setup::new(halves.len(), config, seed);
        setup.config.table = TableConfig { round: ROUND, ..TableConfig::default() };
        setup.acquainted = false;
        (setup.region_members, setup.zone_children) = (self.region_members, self.zone_children);
        let world = World::new(setup, Network::default());
        let (checker, left) = (TableChecker::new(true), BTreeSet::new());
        let mut run = Run { world, checker, knobs: self, rng, left, gone_name: String::new() };
        run.begin();
        run.world.network.parts = halves;
        run.live_apart();
        run.world.network.parts.clear();
        run.heal(seed)
    }
}

impl Run {
    fn pass(&mut self, seconds: u64) {
        self.world.run(Duration::from_secs(seconds), &mut self.checker);
    }

    /// Prepares the fleet for the partition: lets all agents join, installs the summary function
    /// that is removed later, and checks the tables.
    fn begin(&mut self) {
        self.pass(JOIN_SECONDS);
        let (name, sql) = REMOVED;
        let installed = self.world.set_summary(0, &ZonePath::root(), name, Some(sql));
        installed.expect("the summary function is accepted");
        self.change_all();
        self.pass(WARM_UP_SECONDS);
        let own = self.world.node(self.knobs.gone).and_then(|node| node.table().own_row());
        self.gone_name = own.expect("an agent holds its own row").name().to_owned();
        let at = self.world.now().monotonic;
        for found in differences(&self.world, &self.left).into_iter().take(DIFFERENCES_MAX) {
            let what = format!("before the cut: {}", found.what);
            self.checker.violate(found.invariant, found.agent, at, what);
        }
    }

    /// Sets an attribute of every agent.
    fn change_all(&mut self) {
        for agent in 0..self.world.len() {
            let value = Value::Int(agent as i64);
            self.world.set_attribute(agent, "load", value).expect("the attribute fits");
        }
    }

    /// Simulates the partitioned period second by second: changes attributes, loses an agent, and
    /// removes and installs summary functions.
    fn live_apart(&mut self) {
        for second in 0..CUT_SECONDS {
            if second == self.knobs.gone_at {
                self.lose_agent();
            }
            if second == self.knobs.removed_at {
                let removed =
                    self.world.set_summary(self.knobs.remover, &ZonePath::root(), REMOVED.0, None);
                removed.expect("the summary function is installed");
            }
            if second == self.knobs.installed_at {
                let (name, sql) = INSTALLED;
                let region = self.world.setup().region(self.knobs.installer);
                let above = self.knobs.installed_above.min(region.depth());
                let zone = region.ancestor(region.depth() - above);
                let installed =
                    self.world.set_summary(self.knobs.installer, &zone, name, Some(sql));
                installed.expect("the summary function is accepted");
            }
            if second.is_multiple_of(CHANGE_SECONDS) {
                self.change();
            }
            self.pass(1);
        }
    }

    fn lose_agent(&mut self) {
        let gone = self.knobs.gone;
        if self.knobs.says_goodbye {
            self.checker.leaving.insert(gone);
            self.world.leave(gone, &mut self.checker);
            self.pass(1);
        }
        self.left.insert(gone);
        self.world.crash(gone);
    }

    /// Changes the `load` attribute of one random agent on each side of the network partition.
    fn change(&mut self) {
        for half in 0..2 {
            let is_here = |agent: &usize| {
                let part = self.world.network.parts.get(*agent).copied();
                part == Some(half) && !self.left.contains(agent)
            };
            let here: Vec<usize> = (0..self.world.len()).filter(is_here).collect();
            let Some(agent) = here.get(self.rng.index(here.len())) else { continue };
            let value = Value::Int(self.rng.below(1000) as i64);
            self.world.set_attribute(*agent, "load", value).expect("the attribute fits");
        }
    }

    /// After the partition heals, compares all tables with the true state every second, until they
    /// stay correct for `STAY_SECONDS` or time runs out.
    fn heal(mut self, seed: u64) -> Report {
        let ridden: Vec<(usize, Gone)> = self
            .living()
            .flat_map(|agent| Gone::ALL.map(|what| (agent, what)))
            .filter(|(agent, what)| !self.holds(*agent, *what))
            .collect();
        let (mut whole, mut returned) = (None, BTreeSet::<(usize, Gone)>::new());
        let mut found = Vec::new();
        for second in 0..=WATCH_SECONDS {
            found = differences(&self.world, &self.left);
            whole = if found.is_empty() { whole.or(Some(second)) } else { None };
            let back = ridden.iter().filter(|(agent, what)| self.holds(*agent, *what));
            returned.extend(back);
            if whole.is_some_and(|whole| second >= whole + STAY_SECONDS) {
                break;
            }
            self.pass(1);
        }
        self.report(seed, whole, returned.len(), &found)
    }

    fn living(&self) -> impl Iterator<Item = usize> {
        (0..self.world.len()).filter(|agent| !self.left.contains(agent))
    }

    /// Whether `agent`'s table still has the row of the departed agent or of the removed summary
    /// function, as selected by `what`.
    fn holds(&self, agent: usize, what: Gone) -> bool {
        let rows = self.world.node(agent).into_iter().flat_map(|node| node.table().held());
        let (kind, name) = match what {
            Gone::Agent => (Kind::Agent, self.gone_name.as_str()),
            Gone::Function => (Kind::Function, REMOVED.0),
        };
        rows.into_iter().any(|row| row.kind() == kind && !row.is_removed() && row.name() == name)
    }

    fn report(
        self,
        seed: u64,
        whole_seconds: Option<u64>,
        returned: usize,
        found: &[Difference],
    ) -> Report {
        let agents = self.world.len();
        let describe =
            |found: &Difference| format!("{} at {}: {}", found.invariant, found.agent, found.what);
        Report {
            seed,
            agents,
            cut: self.knobs.cut,
            knobs: format!("{:?}", self.knobs),
            whole_seconds,
            returned,
            events: self.world.handled(),
            trace: self.world.trace(),
            violations: self.checker.violations().to_vec(),
            differences: found.iter().take(DIFFERENCES_MAX).map(describe).collect(),
            replay: String::new(),
        }
    }
}

/// The kinds of table row that are removed during the network partition, and must not reappear.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gone {
    /// An agent that left or crashed.
    Agent,
    /// The row of the summary function that is removed during the partition.
    Function,
}

impl Gone {
    const ALL: [Self; 2] = [Self::Agent, Self::Function];
}
