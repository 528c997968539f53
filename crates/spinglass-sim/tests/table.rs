//! The hierarchical table, simulated: the final view of every agent, whatever happens before.

use std::time::Duration;

use spinglass_core::Config;
use spinglass_core::TableConfig;
use spinglass_core::table::{Value, ZonePath};
use spinglass_sim::{Blind, Network, Setup, World};
use spinglass_testbed::sweep;

use crate::seeds;

const LOAD: &str = "SELECT MIN(load) AS load, MAX(most) AS most FROM zone";

/// Agents in regions of five, three regions per zone; they join through agent 0.
fn fabric(agents: usize, seed: u64, network: Network) -> World {
    let mut config = Config::lan();
    // Multicast is nearly idle, so most traffic is the table's.
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(agents, config, seed);
    setup.config.table = TableConfig::default();
    setup.acquainted = false;
    (setup.region_members, setup.zone_children) = (5, 3);
    World::new(setup, network)
}

fn rounds(world: &mut World, rounds: u64) {
    world.run(Duration::from_secs(rounds), &mut Blind);
}

/// An attribute of the root's summary, as an agent sees it.
fn root(world: &World, agent: usize, name: &str) -> Option<Value> {
    let summary = world.node(agent)?.table().summary(&ZonePath::root())?;
    summary.attributes.get(name).cloned()
}

fn count(world: &World, agent: usize) -> i64 {
    root(world, agent, "nmembers").and_then(|value| value.as_int()).unwrap_or(0)
}

#[test]
fn agents_that_join_through_one_seed_converge_on_one_table() {
    let mut world = fabric(45, 1, Network::default());
    rounds(&mut world, 40);
    for agent in 0..45 {
        assert_eq!(count(&world, agent), 45, "agent {agent}");
        world.node(agent).unwrap().check_invariants();
    }
}

#[test]
fn an_attribute_set_at_any_agent_appears_in_every_agents_root_summary() {
    let mut world = fabric(45, 2, Network { loss_ppm: 100_000, ..Network::default() });
    rounds(&mut world, 60);
    world.set_summary(17, &ZonePath::root(), "load", Some(LOAD)).unwrap();
    for agent in 0..45 {
        world.set_attribute(agent, "load", Value::Int(100 + agent as i64)).unwrap();
        world.set_attribute(agent, "most", Value::Int(agent as i64)).unwrap();
    }
    rounds(&mut world, 40);
    world.set_attribute(44, "load", Value::Int(-7)).unwrap();
    rounds(&mut world, 30);
    for agent in 0..45 {
        assert_eq!(root(&world, agent, "load"), Some(Value::Int(-7)), "agent {agent}");
        assert_eq!(root(&world, agent, "most"), Some(Value::Int(44)), "agent {agent}");
    }
}

#[test]
fn crashed_zone_representatives_are_replaced_and_member_counts_stay_correct() {
    let mut world = fabric(45, 3, Network::default());
    rounds(&mut world, 60);
    // Two of each region's three representatives, and in one region all three.
    let dead: Vec<usize> = (0..45).filter(|agent| agent % 5 < 2 || *agent == 22).collect();
    for agent in &dead {
        world.crash(*agent);
    }
    rounds(&mut world, 120);
    for agent in (0..45).filter(|agent| !dead.contains(agent)) {
        assert_eq!(count(&world, agent), 26, "agent {agent}");
    }
    for agent in &dead {
        world.restart(*agent);
    }
    rounds(&mut world, 90);
    for agent in 0..45 {
        assert_eq!(count(&world, agent), 45, "agent {agent}");
    }
}

#[test]
fn partitions_merge_without_restoring_removed_entries() {
    seeds::each(sweep(0..2, 0..8), |seed| {
        let mut world = fabric(45, seed, Network::default());
        rounds(&mut world, 60);
        world.set_summary(1, &ZonePath::root(), "load", Some(LOAD)).unwrap();
        rounds(&mut world, 40);
        let functions = |world: &World, agent: usize| -> Vec<String> {
            let table = world.node(agent).unwrap().table();
            let functions = table.functions(&ZonePath::root()).unwrap();
            functions.into_iter().map(|function| function.name).collect()
        };
        // The cut also runs through a region.
        world.network.parts = (0..45).map(|agent| u8::from(agent >= 22)).collect();
        rounds(&mut world, 60);
        world.set_summary(1, &ZonePath::root(), "load", None).unwrap();
        world.crash(44);
        rounds(&mut world, 540);
        assert_eq!((count(&world, 0), count(&world, 43)), (22, 22), "seed {seed}");
        assert_eq!(functions(&world, 43), ["core", "load"], "seed {seed}");
        world.network.parts.clear();
        rounds(&mut world, 30);
        for agent in 0..44 {
            assert_eq!(count(&world, agent), 44, "agent {agent} of seed {seed}");
            assert_eq!(functions(&world, agent), ["core"], "agent {agent} of seed {seed}");
        }
    });
}

#[test]
fn an_agent_that_leaves_is_removed_from_all_tables_within_20_gossip_rounds() {
    let mut world = fabric(45, 4, Network::default());
    rounds(&mut world, 60);
    world.leave(44, &mut Blind);
    rounds(&mut world, 20);
    for agent in 0..44 {
        assert_eq!(count(&world, agent), 44, "agent {agent}");
    }
    // A whole zone leaves, including the last agents of its regions, which could remove it.
    for agent in 30..44 {
        world.leave(agent, &mut Blind);
        rounds(&mut world, 1);
        world.crash(agent);
    }
    rounds(&mut world, 20);
    for agent in 0..30 {
        assert_eq!(count(&world, agent), 30, "agent {agent}");
        let zones = world.node(agent).unwrap().table().rows(&ZonePath::root()).unwrap();
        assert_eq!(zones.len(), 2, "agent {agent}");
    }
}
