//! Objects and the texts of functions, simulated: agents fetch them whole over bad networks, from
//! any holder, within budgets, whatever the sources do.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::link::Header;
use spinglass_core::object::{ObjectName, ObjectState, PIECE_BYTES};
use spinglass_core::table::{Function, NewFunction, Value, ZonePath};
use spinglass_core::{
    Config, DetectorConfig, Event, Instant, Node, Prng, Reject, TableConfig, Transmit,
};
use spinglass_sim::{Blind, Network, Observer, Setup, World};

/// The number of agents in the test fleet, which has regions of five.
const AGENTS: usize = 15;
/// The datagram loss rate of the lossy test network, in parts per million: 20 %.
const LOSSY: u32 = 200_000;

fn seeds() -> Range<u64> {
    spinglass_testbed::sweep(0..5, 0..50)
}

fn fabric(seed: u64, tamper_ppm: u32) -> World {
    fabric_with(Config::lan(), seed, tamper_ppm)
}

/// Creates a fleet whose agents may fetch and serve at most 64 KiB of objects per round.
fn limited_fabric(seed: u64) -> World {
    let mut config = Config::lan();
    config.objects.fetch_bytes_per_round = 64 << 10;
    config.objects.serve_bytes_per_round = 64 << 10;
    fabric_with(config, seed, 0)
}

fn fabric_with(mut config: Config, seed: u64, tamper_ppm: u32) -> World {
    // Multicast is nearly idle, so most traffic is the table's and its objects'.
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(AGENTS, config, seed);
    setup.config.table = TableConfig::default();
    // With this loss the detector sometimes removes a living agent; its own tests cover that.
    setup.config.detector = DetectorConfig::off();
    (setup.region_members, setup.zone_children) = (5, 3);
    setup.tamper_ppm = tamper_ppm;
    World::new(setup, Network { loss_ppm: LOSSY, ..Network::default() })
}

fn run(world: &mut World, seconds: u64, observer: &mut impl Observer) {
    world.run(Duration::from_secs(seconds), observer);
}

fn content(seed: u64, bytes: usize) -> Bytes {
    let mut rng = Prng::new(seed);
    (0..bytes).map(|_| rng.next_u64() as u8).collect()
}

fn has(world: &World, agent: usize, name: &ObjectName, bytes: &Bytes) -> bool {
    world.node(agent).unwrap().objects().state(name) == ObjectState::Held(bytes.clone())
}

/// Runs the simulation until all of `agents` hold the object. Panics after a minute.
fn run_until_held(
    world: &mut World,
    agents: &[usize],
    name: &ObjectName,
    bytes: &Bytes,
    observer: &mut impl Observer,
) {
    for _ in 0..60 {
        if agents.iter().all(|agent| has(world, *agent, name, bytes)) {
            for agent in agents {
                world.node(*agent).unwrap().check_invariants();
            }
            return;
        }
        run(world, 1, observer);
    }
    let states = agents.iter().map(|agent| world.node(*agent).unwrap().objects().state(name));
    let states: Vec<_> = states
        .map(|state| match state {
            ObjectState::Held(_) => "held".into(),
            other => format!("{other:?}"),
        })
        .collect();
    panic!("seed {}: after a minute: {states:?}", world.setup().seed);
}

/// Records the bytes of object pieces served and the number of pieces requested, by agent and 100
/// ms round.
#[derive(Default)]
struct Budgets {
    served: BTreeMap<(usize, u64), usize>,
    asked: BTreeMap<(usize, u64), u64>,
}

const RECORD: u8 = 6;
const ASK: u8 = 26;
const PIECE: u8 = 27;

impl Observer for Budgets {
    fn event(&mut self, _: Instant, _: usize, _: u64, _: &Event) {}

    fn sent(&mut self, at: Instant, agent: usize, node: &Node, run: &Transmit, segments: &[u8]) {
        let round = at.as_nanos() / 100_000_000;
        // The simulated seal encrypts nothing. The sender's record follows a long header.
        let (_, header) = Header::parse(segments).unwrap();
        let record = usize::from(u16::from_le_bytes([segments[header + 1], segments[header + 2]]));
        let frame = if segments[header] == RECORD { header + 3 + record } else { header };
        match segments[frame] {
            PIECE => {
                assert!(run.segment_bytes <= 1200, "{} bytes", run.segment_bytes);
                *self.served.entry((agent, round)).or_default() += segments.len();
            }
            // A cumulative count: the last one of a round remains.
            ASK => {
                self.asked.insert((agent, round), node.stats().object_pieces_asked);
            }
            _ => (),
        }
    }
}

impl Budgets {
    /// Returns the peak per-round values of any agent: bytes of objects served, and object pieces
    /// requested.
    fn most(&self) -> (usize, u64) {
        let mut last = BTreeMap::new();
        let mut most = 0;
        for ((agent, _), total) in &self.asked {
            let before = last.insert(*agent, *total).unwrap_or(0);
            most = most.max(total - before);
        }
        (self.served.values().copied().max().unwrap_or(0), most)
    }
}

#[test]
fn all_agents_fetch_two_objects_without_exceeding_the_per_round_budgets() {
    let (mut most_served, mut most_asked) = (0, 0);
    for seed in seeds() {
        let mut world = limited_fabric(seed);
        run(&mut world, 25, &mut Blind);
        let (small, large) = (content(seed, 1 + seed as usize * 7), content(seed ^ 9, 300_000));
        let name = world.put_object(3, "small", small.clone()).unwrap();
        let other = world.put_object(7, "large", large.clone()).unwrap();
        run(&mut world, 8, &mut Blind);
        let mut budgets = Budgets::default();
        for agent in 0..AGENTS {
            world.fetch_object(agent, name, &mut budgets).unwrap();
            world.fetch_object(agent, other, &mut budgets).unwrap();
        }
        let all: Vec<usize> = (0..AGENTS).collect();
        run_until_held(&mut world, &all, &name, &small, &mut budgets);
        run_until_held(&mut world, &all, &other, &large, &mut budgets);
        let (served, asked) = budgets.most();
        (most_served, most_asked) = (served.max(most_served), asked.max(most_asked));
        let helpers = (0..AGENTS).filter(|agent| world.stats(*agent).object_pieces_sent > 0);
        assert!(helpers.count() > 2, "seed {seed}: only the owners served");
    }
    // 64 KiB a round, and no more pieces than fit; and the budget is the actual limit.
    assert!((32 << 10..=64 << 10).contains(&most_served), "{most_served} bytes in a round");
    let pieces = (64 << 10) / PIECE_BYTES as u64;
    assert!((20..=pieces).contains(&most_asked), "{most_asked} pieces in a round");
}

#[test]
fn an_object_fetch_succeeds_despite_a_dead_source() {
    let mut gave_up = 0;
    for seed in seeds() {
        let mut world = limited_fabric(seed);
        run(&mut world, 25, &mut Blind);
        let bytes = content(seed, 400_000);
        let name = world.put_object(0, "doc", bytes.clone()).unwrap();
        run(&mut world, 8, &mut Blind);
        // A second agent gets a copy; then the owner crashes while three others fetch.
        world.fetch_object(1, name, &mut Blind).unwrap();
        run_until_held(&mut world, &[1], &name, &bytes, &mut Blind);
        let late = [2, 3, 12];
        for agent in &late {
            world.fetch_object(*agent, name, &mut Blind).unwrap();
        }
        world.run(Duration::from_millis(700), &mut Blind);
        assert!(!late.iter().all(|agent| has(&world, *agent, &name, &bytes)), "seed {seed}");
        world.crash(0);
        run(&mut world, 40, &mut Blind);
        // A fetch gives up if it asked only the dead agent, or the others lost its question; the
        // next fetch finds them.
        for agent in late {
            if !has(&world, agent, &name, &bytes) {
                gave_up += 1;
                world.fetch_object(agent, name, &mut Blind).unwrap();
            }
        }
        run_until_held(&mut world, &late, &name, &bytes, &mut Blind);
    }
    assert!(gave_up <= seeds().count().div_ceil(10), "{gave_up} fetches gave up");
}

#[test]
fn forged_object_pieces_are_rejected_and_the_fetch_still_completes() {
    let (mut forged, mut whole) = (0, 0);
    for seed in seeds() {
        // Every third agent damages most of its datagrams, and holds the object like others.
        let mut world = fabric(seed, 600_000);
        run(&mut world, 60, &mut Blind);
        let bytes = content(seed, 100_000);
        // The name follows from the bytes: here the forger and an honest agent hold the object.
        let name = world.put_object(2, "doc", bytes.clone()).unwrap();
        assert_eq!(world.put_object(4, "doc", bytes.clone()), Ok(name));
        let honest = [0, 1, 3];
        run(&mut world, 20, &mut Blind);
        for agent in &honest {
            world.fetch_object(*agent, name, &mut Blind).unwrap();
        }
        run_until_held(&mut world, &honest, &name, &bytes, &mut Blind);
        whole += honest.len();
        for agent in honest {
            let stats = world.stats(agent);
            forged += stats.rejected(Reject::Forged);
            assert!(stats.object_pieces_received == u64::from(name.pieces()), "seed {seed}");
        }
    }
    assert_eq!(whole, 3 * seeds().count());
    assert!(
        forged > seeds().count() as u64 * 2 / 5,
        "only {forged} forgeries were met: the test shows nothing"
    );
}

/// Returns the SQL of a summary function, padded to exactly `bytes` bytes.
fn text(bytes: usize, column: &str) -> String {
    let mut sql = format!("SELECT MIN(load) AS {column} FROM zone WHERE load IS NOT NULL");
    while sql.len() + 20 < bytes {
        sql += " AND load < 99999999";
    }
    let missing = bytes - sql.len();
    sql + &" ".repeat(missing)
}

fn root(world: &World, agent: usize, column: &str) -> Option<Value> {
    let summary = world.node(agent)?.table().summary(&ZonePath::root())?;
    summary.attributes.get(column).cloned()
}

/// Whether a summary function with this SQL is active at `agent`.
fn in_force(world: &World, agent: usize, sql: &str) -> bool {
    let functions = world.node(agent).unwrap().table().functions(&ZonePath::root()).unwrap();
    functions.iter().any(|function| function.function.sql() == sql)
}

#[test]
fn a_summary_function_with_long_sql_takes_effect_and_then_expires_at_every_agent() {
    let long = text(Function::SQL_BYTES_MAX, "load");
    for seed in seeds() {
        let mut world = fabric(seed, 0);
        run(&mut world, 25, &mut Blind);
        for agent in 0..AGENTS {
            world.set_attribute(agent, "load", Value::Int(agent as i64 + 5)).unwrap();
        }
        let short = NewFunction::from("SELECT MIN(load) AS load FROM zone");
        world.set_function(4, &ZonePath::root(), "least", Some(short)).unwrap();
        run(&mut world, 30, &mut Blind);
        let lasting = NewFunction { sql: &long, lasts: Some(Duration::from_secs(60)) };
        world.set_function(11, &ZonePath::root(), "least", Some(lasting)).unwrap();
        // Agents that know of the new text but have not fetched it keep using the old one.
        for _ in 0..40 {
            run(&mut world, 1, &mut Blind);
            for agent in 0..AGENTS {
                let holds = in_force(&world, agent, short.sql) || in_force(&world, agent, &long);
                assert!(holds, "agent {agent} of seed {seed} has neither");
            }
        }
        for agent in 0..AGENTS {
            assert!(in_force(&world, agent, &long), "agent {agent} of seed {seed}");
            assert_eq!(root(&world, agent, "load"), Some(Value::Int(5)), "{agent} of {seed}");
        }
        run(&mut world, 30, &mut Blind);
        for agent in 0..AGENTS {
            let table = world.node(agent).unwrap().table();
            assert_eq!(table.functions(&ZonePath::root()).unwrap().len(), 1, "{agent} of {seed}");
            let is_passed_on = table.held().any(|row| row.name() == "least");
            assert!(!is_passed_on, "agent {agent} of seed {seed} still holds its row");
        }
    }
}

#[test]
fn an_expired_summary_function_can_be_reinstalled_without_a_ttl_and_then_stays() {
    let mut world = fabric(1, 0);
    run(&mut world, 25, &mut Blind);
    let sql = "SELECT COUNT(*) AS n FROM zone";
    let brief = NewFunction { sql, lasts: Some(Duration::from_secs(20)) };
    world.set_function(2, &ZonePath::root(), "n", Some(brief)).unwrap();
    run(&mut world, 15, &mut Blind);
    assert!((0..AGENTS).all(|agent| in_force(&world, agent, sql)));
    // An agent that was down while the function lapsed does not bring it back.
    world.crash(9);
    run(&mut world, 15, &mut Blind);
    world.restart(9);
    run(&mut world, 30, &mut Blind);
    assert!(!(0..AGENTS).any(|agent| in_force(&world, agent, sql)));
    world.set_function(13, &ZonePath::root(), "n", Some(sql.into())).unwrap();
    run(&mut world, 200, &mut Blind);
    assert!((0..AGENTS).all(|agent| in_force(&world, agent, sql)));
}

#[test]
fn fetching_an_object_that_no_agent_holds_fails_with_not_found() {
    let mut world = fabric(1, 0);
    run(&mut world, 20, &mut Blind);
    let name = ObjectName::parse("object:00000000000000000000000000000007:5000").unwrap();
    world.fetch_object(3, name, &mut Blind).unwrap();
    run(&mut world, 40, &mut Blind);
    let state = world.node(3).unwrap().objects().state(&name);
    assert_eq!(state, ObjectState::Failed(spinglass_core::object::Failure::NotFound));
}
