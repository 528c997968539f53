//! The failure detector, simulated: which agents are removed, how soon, and which never are.

use std::time::Duration;

use spinglass_core::Config;
use spinglass_sim::{Blind, Lossy, Network, Setup, World};
use spinglass_testbed::sweep;

/// Creates a simulated fleet with a single region, in which every agent knows all others.
fn region(agents: usize, seed: u64, network: Network) -> World {
    let mut config = Config::lan();
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(agents, config, seed);
    setup.region_members = 0;
    let mut world = World::new(setup, network);
    run(&mut world, 5);
    world
}

fn run(world: &mut World, seconds: u64) {
    world.run(Duration::from_secs(seconds), &mut Blind);
}

/// Whether `agent` holds a row of `other`.
fn holds(world: &World, agent: usize, other: usize) -> bool {
    let table = world.node(agent).expect("the node is up").table();
    table.row(table.region(), &format!("n{other:07}")).is_some()
}

/// The number of living, healthy agents that hold no row of `other`.
fn missing(world: &World, other: usize) -> usize {
    let is_well =
        |agent: &usize| world.node(*agent).is_some() && !world.network.lossy.contains_key(agent);
    let others = (0..world.len()).filter(is_well).filter(|agent| *agent != other);
    others.filter(|agent| !holds(world, *agent, other)).count()
}

/// All agents that a living, healthy agent has removed.
fn removed(world: &World) -> Vec<usize> {
    (0..world.len()).filter(|other| missing(world, *other) > 0).collect()
}

#[test]
fn all_agents_remove_crashed_agents_within_15_seconds() {
    for seed in sweep(0..3, 0..20) {
        let mut world = region(64, seed, Network { loss_ppm: 50_000, ..Network::default() });
        let dead = [7, 19, 40];
        for agent in &dead {
            world.crash(*agent);
        }
        run(&mut world, 15);
        for agent in dead {
            assert_eq!(missing(&world, agent), 61, "agent {agent} of seed {seed}");
        }
        run(&mut world, 60);
        assert_eq!(removed(&world), dead, "seed {seed}");
    }
}

#[test]
fn a_failure_verdict_reaches_all_agents_without_waiting_for_a_gossip_round() {
    let mut world = region(64, 1, Network::default());
    for dead in 0..10 {
        world.crash(dead);
        let step = Duration::from_millis(50);
        assert!((0..300).any(|_| {
            world.run(step, &mut Blind);
            missing(&world, dead) > 0
        }));
        world.run(step, &mut Blind);
        assert_eq!(missing(&world, dead), 63 - dead);
    }
}

#[test]
fn uniform_packet_loss_removes_no_member() {
    for (seed, loss_ppm) in [(0, 50_000), (1, 200_000), (2, 300_000)] {
        let mut world = region(64, seed, Network { loss_ppm, ..Network::default() });
        run(&mut world, 300);
        assert_eq!(removed(&world), [0; 0], "seed {seed}");
    }
}

/// Service discovery omits machines that are removed or marked silent, so packet loss must cause
/// neither. Set `DETECTOR_SECONDS=3600` to simulate an hour.
#[test]
fn packet_loss_marks_no_member_as_silent() {
    let mut world = region(64, 1, Network { loss_ppm: 50_000, ..Network::default() });
    for _ in 0..2 * std::env::var("DETECTOR_SECONDS").map_or(120, |it| it.parse().unwrap()) {
        world.run(Duration::from_millis(500), &mut Blind);
        let mut nodes = (0..64).map(|agent| world.node(agent).unwrap());
        assert!(nodes.all(|node| node.silent().is_empty() && node.member_count() == 64));
    }
}

#[test]
fn an_isolated_member_accuses_no_healthy_one_after_it_returns() {
    for seed in sweep(0..2, 0..8) {
        let mut world = region(64, seed, Network::default());
        for _ in 0..6 {
            for agent in 0..16 {
                world.block(agent, Duration::from_millis(8192));
            }
            run(&mut world, 10);
        }
        let healthy: Vec<_> = removed(&world).into_iter().filter(|other| *other >= 16).collect();
        assert_eq!(healthy, [0; 0], "seed {seed}");
        // The blocked agents return by themselves.
        run(&mut world, 100);
        assert_eq!(removed(&world), [0; 0], "seed {seed}");
    }
}

#[test]
fn blocked_links_between_a_few_agents_cause_no_removal() {
    let mut world = region(32, 1, Network::default());
    world.network.blocked = (0..3).flat_map(|to| [(4, to), (to, 4)]).collect();
    run(&mut world, 200);
    assert_eq!(removed(&world), [0; 0]);
}

#[test]
fn a_flapping_member_is_removed_and_stays_out_until_it_is_stable() {
    for seed in sweep(0..1, 0..4) {
        let mut world = region(64, seed, Network::default());
        let mut returns = 0;
        for _ in 0..8 {
            let was_out = missing(&world, 9) == 63;
            world.network.lossy.insert(9, Lossy { in_ppm: 1_000_000, out_ppm: 0 });
            run(&mut world, 20);
            assert_eq!(missing(&world, 9), 63, "seed {seed}");
            world.network.lossy.clear();
            run(&mut world, 20);
            returns += usize::from(was_out && missing(&world, 9) == 0);
        }
        assert_eq!((returns, removed(&world)), (0, vec![9]), "seed {seed}");
        run(&mut world, 100);
        assert_eq!(removed(&world), [0; 0], "seed {seed}");
    }
}

#[test]
fn a_member_that_loses_most_of_its_datagrams_is_removed() {
    for seed in sweep(0..1, 0..4) {
        for lossy in [Lossy { in_ppm: 800_000, out_ppm: 0 }, Lossy { in_ppm: 0, out_ppm: 800_000 }]
        {
            let mut world = region(64, seed, Network::default());
            world.network.lossy.insert(9, lossy);
            run(&mut world, 60);
            assert_eq!(removed(&world), [9], "seed {seed}, {lossy:?}");
        }
    }
}
