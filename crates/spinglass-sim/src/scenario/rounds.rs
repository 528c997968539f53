//! Rounds until an update reaches every agent, in trees of various shapes: figures 6 to 9 of the
//! Astrolabe paper (TOCS 2003), with the real core.
//!
//! Every agent gossips once per round of one second, with a phase of its own: with a random agent
//! of its region, and for each zone that it represents, with a random representative of a random
//! sibling zone. One agent sets an attribute. The update has reached an agent when a table of its
//! path holds the row that shows it.
//!
//! With one level all agents are in the root zone: a flat system. `flat_model` computes the
//! rounds of the paper's simulator for it.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;
use spinglass_core::table::{TableRow, Value, ZonePath};
use spinglass_core::{Config, Prng, TableConfig};

use crate::host::address;
use crate::network::Network;
use crate::setup::Setup;
use crate::world::{Blind, World};

/// Parameters of the scenario that measures how many gossip rounds an attribute update takes to
/// reach every agent.
#[derive(Debug, Clone, Serialize)]
pub struct Parameters {
    /// The number of agents in the simulated fleet.
    pub agents: usize,
    /// Children per zone; the last zone of each level may have fewer.
    pub branching: usize,
    /// The number of agents in each zone that gossip with other zones on its behalf.
    pub representatives: usize,
    /// The probability that a datagram is lost.
    pub loss: f64,
    /// The share of agents that crash before the update.
    pub crash: f64,
    /// Number of updates, each by a random agent.
    pub updates: usize,
    /// The seed of the simulation's random numbers, which determines the whole run.
    pub seed: u64,
}

/// Results of the update propagation scenario: gossip rounds per update, table size and traffic.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The scenario parameters that produced these results.
    pub parameters: Parameters,
    /// Rounds until the update reached the last agent, averaged over the updates.
    pub last_rounds: f64,
    /// Rounds until the update reached an agent, averaged over agents and updates.
    pub mean_rounds: f64,
    /// For a fleet with a single zone, the rounds until an update reaches the last agent in the
    /// Astrolabe paper's model: see `flat_model`.
    pub model_rounds: Option<f64>,
    /// Rows of crashed agents that living agents hold before the first update; 0 if the dead were
    /// removed and their representatives replaced.
    pub dead_held: usize,
    /// Living agents that the update had not reached after [`ROUNDS_MAX`], summed over all updates.
    pub never: usize,
    /// The mean number of table rows that an agent holds.
    pub rows: f64,
    /// The mean total size of the table rows that an agent holds, in bytes.
    pub row_bytes: f64,
    /// Bytes sent per agent and round, while only the update causes traffic.
    pub bytes_per_round: f64,
    /// Datagrams sent per agent and round.
    pub datagrams_per_round: f64,
    /// Datagrams sent per round by the busiest agent.
    pub datagrams_per_round_most: f64,
}

/// Rounds after which an agent counts as not reached.
pub const ROUNDS_MAX: u32 = 120;
/// The gossip rounds to wait between crashing agents and timing an update, so that the crashed
/// agents are removed and replaced as representatives.
const RECOVERY_ROUNDS: u64 = 200;
/// The number of warm-up gossip rounds before the first update, which let traffic reach a steady
/// state.
const WARM_UP_ROUNDS: u32 = 12;
/// Estimated rounds per update, for the progress display.
const UPDATE_ROUNDS: f64 = 4.0;
/// How many times per gossip round the scenario checks which agents an update has reached.
const POLLS_PER_ROUND: u32 = 4;
/// The number of runs that `flat_model` averages, which makes its mean accurate to a tenth of a
/// round.
const MODEL_RUNS: u32 = 20;
/// Extra table capacity for the rows of summary functions, beyond one row per child of a zone.
const ROWS_MORE: usize = 64;
const ROUND: Duration = Duration::from_secs(1);

/// Simulates a fleet, and measures how many gossip rounds attribute updates take to reach every
/// agent.
///
/// # Panics
/// If the parameters are invalid, which is a bug of the scenario.
pub fn run(parameters: &Parameters, progress: &mut dyn FnMut(f64)) -> Report {
    measure(&mut fabric(parameters), parameters, progress)
}

/// Measures how many gossip rounds attribute updates take to reach every agent of a simulated fleet
/// made by [`fabric`].
///
/// # Panics
/// As [`run`].
pub fn measure(
    world: &mut World,
    parameters: &Parameters,
    progress: &mut dyn FnMut(f64),
) -> Report {
    let Parameters { agents, branching, loss, crash, updates, seed, .. } = *parameters;
    let steps = f64::from(WARM_UP_ROUNDS) + updates as f64 * UPDATE_ROUNDS;
    for round in 1..=WARM_UP_ROUNDS {
        world.run(ROUND, &mut Blind);
        progress(f64::from(round) / steps);
    }
    let mut rng = Prng::new(seed).fork("rounds");
    let dead_held = lose(world, crash, &mut rng);
    world.network.loss_ppm = (loss * 1e6) as u32;
    let (mut last, mut sum, mut received, mut never) = (0, 0, 0, 0);
    let before = totals(world);
    let mut rounds = 0;
    for update in 0..updates {
        let source = (0..).map(|_| rng.index(agents)).find(|agent| world.node(*agent).is_some());
        let wave = spread(world, source.unwrap_or(0), update as i64 + 1);
        last += wave.last;
        sum += wave.sum;
        received += wave.received;
        never += wave.never;
        rounds += wave.last.div_ceil(POLLS_PER_ROUND.into());
        progress((f64::from(WARM_UP_ROUNDS) + (update + 1) as f64 * UPDATE_ROUNDS) / steps);
    }
    let after = totals(world);
    let poll = 1.0 / f64::from(POLLS_PER_ROUND);
    let per_round = |total: u64| total as f64 / agents as f64 / rounds.max(1) as f64;
    let most = after.2.iter().zip(&before.2).map(|(after, before)| after - before).max();
    let (rows, row_bytes) = held(world);
    Report {
        last_rounds: last as f64 * poll / updates as f64,
        mean_rounds: sum as f64 * poll / received.max(1) as f64,
        model_rounds: (agents <= branching).then(|| flat_model(agents, MODEL_RUNS, seed)),
        dead_held,
        never,
        rows,
        row_bytes,
        bytes_per_round: per_round(after.0 - before.0),
        datagrams_per_round: per_round(after.1 - before.1),
        datagrams_per_round_most: most.unwrap_or(0) as f64 / rounds.max(1) as f64,
        parameters: parameters.clone(),
    }
}

/// Crashes a share of the agents, and waits until they are removed. Returns the number of rows of
/// dead agents that are still held.
fn lose(world: &mut World, share: f64, rng: &mut Prng) -> usize {
    if share <= 0.0 {
        return 0;
    }
    let dead = (0..world.len()).filter(|_| rng.below(1_000_000) < (share * 1e6) as u64);
    let dead: BTreeSet<usize> = dead.collect();
    for agent in &dead {
        world.crash(*agent);
    }
    world.run(ROUND * RECOVERY_ROUNDS as u32, &mut Blind);
    let dead: BTreeSet<SocketAddr> = dead.into_iter().map(address).collect();
    let of_dead = |row: &&Arc<TableRow>| row.contacts().iter().any(|at| dead.contains(at));
    let nodes = (0..world.len()).filter_map(|agent| world.node(agent));
    nodes.map(|node| node.table().held().filter(of_dead).count()).sum()
}

/// Returns the mean gossip rounds until an update reaches all `agents` of one zone in the Astrolabe
/// paper's model. In each synchronous round, every agent does a push-pull exchange with a random
/// peer. Immediate forwarding of updates is not modelled.
#[must_use]
pub(crate) fn flat_model(agents: usize, runs: u32, seed: u64) -> f64 {
    let mut rng = Prng::new(seed).fork("flat model");
    let mut rounds = 0_u32;
    for _ in 0..runs {
        let mut knows = vec![false; agents];
        for first in knows.iter_mut().take(1) {
            *first = true;
        }
        while knows.contains(&false) {
            let before = knows.clone();
            for agent in 0..agents {
                let other = (agent + 1 + rng.index(agents - 1)) % agents;
                let either = [agent, other].iter().any(|at| before.get(*at) == Some(&true));
                for at in [agent, other] {
                    for knows in knows.iter_mut().skip(at).take(1) {
                        *knows |= either;
                    }
                }
            }
            rounds += 1;
        }
    }
    f64::from(rounds) / f64::from(runs.max(1))
}

/// Creates a simulated fleet whose agents' tables have already converged.
///
/// # Panics
/// As [`run`].
#[must_use]
pub fn fabric(parameters: &Parameters) -> World {
    let Parameters { agents, branching, representatives, seed, .. } = *parameters;
    let mut config = Config::lan();
    // No member publishes, so multicast rounds are rare.
    config.multicast.round = Duration::from_secs(3600);
    let mut setup = Setup::new(agents, config, seed);
    let mut table = TableConfig { round: ROUND, ..TableConfig::default() };
    // A flat zone may have more children than the default limit allows.
    table.rows_max = table.rows_max.max(branching + ROWS_MORE);
    setup.config.table = table;
    setup.acquainted = false;
    (setup.region_members, setup.zone_children) = (branching, branching);
    let mut world = World::new(setup, Network::default());
    world.settle(&functions(representatives));
    world
}

/// Returns two summary functions: the built-in one, changed to choose this many representatives per
/// zone, and one that carries the test update up the zone tree.
fn functions(representatives: usize) -> [(&'static str, String); 2] {
    let core = format!(
        "SELECT SUM(nmembers) AS nmembers, FIRST({representatives}, contacts) AS contacts, \
         MAX(depth) + 1 AS depth FROM zone"
    );
    [("core", core), ("update", "SELECT MAX(news) AS news FROM zone".into())]
}

/// How fast one attribute update reached the agents, with times counted in polling intervals.
struct Wave {
    last: u64,
    sum: u64,
    received: u64,
    never: usize,
}

fn spread(world: &mut World, source: usize, news: i64) -> Wave {
    world.set_attribute(source, "news", Value::Int(news)).expect("the attribute fits");
    let path = world.setup().region(source);
    let name = world.node(source).and_then(|node| {
        let rows = node.table().rows(node.table().region())?;
        rows.iter().find(|row| row.issuer() == &node.own_record().public_key).map(name_of)
    });
    let name = name.expect("an agent holds its own row");
    let mut waiting: Vec<usize> =
        (0..world.len()).filter(|agent| world.node(*agent).is_some()).collect();
    let mut wave = Wave { last: 0, sum: 0, received: 0, never: 0 };
    for poll in 1..=u64::from(ROUNDS_MAX * POLLS_PER_ROUND) {
        world.run(ROUND / POLLS_PER_ROUND, &mut Blind);
        let before = waiting.len();
        waiting.retain(|agent| !has_received(world, *agent, &path, &name, news));
        let now = (before - waiting.len()) as u64;
        if now > 0 {
            (wave.last, wave.sum, wave.received) =
                (poll, wave.sum + poll * now, wave.received + now);
        }
        if waiting.is_empty() {
            break;
        }
    }
    wave.never = waiting.len();
    wave
}

fn name_of(row: &Arc<TableRow>) -> String {
    row.name().to_owned()
}

/// Whether an attribute update has reached `agent`, judging by its table for the deepest zone that
/// also contains the update's source.
pub(super) fn has_received(
    world: &World,
    agent: usize,
    path: &ZonePath,
    name: &str,
    news: i64,
) -> bool {
    let Some(node) = world.node(agent) else { return true };
    let table = node.table();
    let shared = table.region().common_depth(path);
    let zone = path.ancestor(shared);
    let child = path.ancestor(shared + 1);
    let row = if shared == path.depth() { name } else { child.last_name() };
    let reported = table.row(&zone, row).and_then(|row| row.attributes().get("news")?.as_int());
    reported.is_some_and(|reported| reported >= news)
}

/// Bytes and datagrams sent by all agents, and datagrams by agent.
fn totals(world: &World) -> (u64, u64, Vec<u64>) {
    let mut bytes = 0;
    let each = (0..world.len()).map(|agent| {
        let stats = world.stats(agent);
        bytes += stats.bytes_sent;
        stats.datagrams_sent
    });
    let each: Vec<u64> = each.collect();
    (bytes, each.iter().sum(), each)
}

/// Returns the mean number and total bytes of the table rows that an agent holds, over a sample of
/// agents.
fn held(world: &World) -> (f64, f64) {
    let step = (world.len() / 100).max(1);
    let sample = (0..world.len()).step_by(step).filter_map(|agent| world.node(agent));
    let tables: Vec<_> = sample.map(|node| node.table()).collect();
    let rows: usize = tables.iter().map(|table| table.row_count()).sum();
    let bytes: usize = tables.iter().map(|table| table.row_bytes()).sum();
    let count = tables.len().max(1) as f64;
    (rows as f64 / count, bytes as f64 / count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_single_zone_gossip_model_matches_the_known_round_counts() {
        for (agents, rounds) in [(64, 6.0), (100, 6.5), (1000, 9.2)] {
            let found = flat_model(agents, 200, 1);
            assert!((found - rounds).abs() < 0.25, "{agents}: {found}, and should be {rounds}");
        }
    }

    #[test]
    fn an_update_spreads_through_a_single_zone_faster_than_the_gossip_model_predicts() {
        let parameters = Parameters {
            agents: 100,
            branching: 100,
            representatives: 3,
            loss: 0.0,
            crash: 0.0,
            updates: 3,
            seed: 1,
        };
        let report = run(&parameters, &mut |_| ());
        assert_eq!(report.never, 0);
        assert!(
            report.rows >= 100.0 && report.model_rounds.is_some_and(|it| report.last_rounds < it)
        );
    }

    #[test]
    fn crashed_agents_are_removed_and_an_update_reaches_all_others() {
        let parameters = Parameters {
            agents: 100,
            branching: 10,
            representatives: 3,
            loss: 0.0,
            crash: 0.08,
            updates: 5,
            seed: 1,
        };
        let report = run(&parameters, &mut |_| ());
        assert_eq!((report.dead_held, report.never), (0, 0));
    }
}
