//! Regions of one to four agents, where few members can detect a death. The tests measure the time
//! until a death is known, and check that no living agent is removed and that an agent knows when
//! it is cut off.

use std::time::Duration;

use spinglass_core::Config;
use spinglass_sim::{Blind, Network, Setup, World};
use spinglass_testbed::sweep;

/// Seconds within which every living agent stops counting a dead one.
const KNOWN_SECONDS: u64 = 15;

/// `count` regions of `of` agents each under the root, after the agents have found each other.
fn regions(of: usize, count: usize, seed: u64, loss_ppm: u32) -> World {
    let mut config = Config::lan();
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(of * count, config, seed);
    setup.region_members = of;
    let mut world = World::new(setup, Network { loss_ppm, ..Network::default() });
    run(&mut world, 30 + seed % 10);
    world
}

fn run(world: &mut World, seconds: u64) {
    world.run(Duration::from_secs(seconds), &mut Blind);
}

/// The lowest and the highest member count among the living agents.
fn counted(world: &World) -> (usize, usize) {
    let living = (0..world.len()).filter_map(|agent| world.node(agent));
    let counts: Vec<_> = living.map(|node| node.member_count()).collect();
    (*counts.iter().min().expect("an agent is up"), *counts.iter().max().expect("an agent is up"))
}

/// Seconds until all living agents agree on this count, or `u64::MAX` after two minutes.
fn seconds_until(world: &mut World, count: usize) -> u64 {
    let found = (0..120).find(|_| {
        let is_so = counted(world) == (count, count);
        run(world, u64::from(!is_so));
        is_so
    });
    found.unwrap_or(u64::MAX)
}

/// The agents that report that they are cut off from all other members.
fn cut_off(world: &World) -> Vec<usize> {
    let says_so = |agent: &usize| world.node(*agent).is_some_and(|node| node.is_isolated());
    (0..world.len()).filter(says_so).collect()
}

/// The longest time until the deaths of these agents are known, in seconds, over all seeds. It
/// depends strongly on when within a gossip round an agent dies.
fn longest(of: usize, count: usize, loss_ppm: u32, dead: &[usize]) -> u64 {
    let seconds = sweep(0..3, 0..5).map(|seed| {
        let mut world = regions(of, count, seed, loss_ppm);
        assert_eq!(counted(&world), (world.len(), world.len()), "regions of {of}, seed {seed}");
        for agent in dead {
            world.crash(*agent);
        }
        let left = world.len() - dead.len();
        seconds_until(&mut world, left)
    });
    let longest = seconds.max().expect("at least one seed ran");
    println!("{count} regions of {of}, {dead:?} dead, loss {loss_ppm}: {longest} s");
    longest
}

#[test]
fn all_agents_detect_a_crash_in_time_in_regions_of_one_to_four_agents() {
    for of in 1..=4 {
        assert!(longest(of, 3, 0, &[of]) <= KNOWN_SECONDS);
        assert!(longest(of, 3, 50_000, &[of]) <= KNOWN_SECONDS);
    }
    // The only other agent dies: one of the same region, then one of another region.
    assert!(longest(2, 1, 0, &[1]) <= KNOWN_SECONDS);
    assert!(longest(1, 2, 0, &[1]) <= KNOWN_SECONDS);
}

#[test]
fn the_crash_of_most_or_all_of_a_region_is_detected_in_time() {
    assert!(longest(3, 3, 0, &[3, 4]) <= KNOWN_SECONDS);
    assert!(longest(4, 3, 0, &[4, 5]) <= KNOWN_SECONDS);
    // The last agent of a zone speaks for it once it knows that the zone's three speakers are gone.
    // A speaker's row that the agent has not received can hide its first row.
    assert!(longest(4, 3, 0, &[4, 5, 6]) <= KNOWN_SECONDS + 15);
    assert!(longest(2, 3, 0, &[2, 3]) <= KNOWN_SECONDS);
    assert!(longest(3, 3, 0, &[3, 4, 5]) <= KNOWN_SECONDS);
    // Agents elsewhere don't know the address of the region's fourth agent: it could still be
    // alive.
    assert!(longest(4, 3, 0, &[4, 5, 6, 7]) <= KNOWN_SECONDS + 10);
}

#[test]
fn loss_and_pauses_remove_no_member_of_a_small_region() {
    for (of, loss_ppm) in [(1, 50_000), (1, 200_000), (2, 100_000), (2, 200_000), (3, 200_000)] {
        for seed in sweep(1..2, 1..3) {
            let mut world = regions(of, 3, seed, loss_ppm);
            world.set_sleep(of, 500_000);
            for second in 0..100 {
                run(&mut world, 1);
                let all = (3 * of, 3 * of);
                assert_eq!(counted(&world), all, "regions of {of}, seed {seed}, {second} s");
            }
            assert_eq!(cut_off(&world), [0; 0]);
        }
    }
}

#[test]
fn small_regions_merge_again_after_short_and_long_network_partitions() {
    for of in 1..=4 {
        for seconds in [20, 70] {
            let mut world = regions(of, 4, seconds, 0);
            // The split separates whole regions, and divides the second one if it has several
            // agents.
            world.network.parts = (0..4 * of).map(|agent| u8::from(agent * 2 < 3 * of)).collect();
            run(&mut world, seconds);
            world.network.parts.clear();
            let whole = seconds_until(&mut world, 4 * of);
            println!("regions of {of}, {seconds} s apart: whole after {whole} s");
            // A member that a quorum removed must first show for a while that it is well.
            assert!(whole <= 60, "regions of {of}, {seconds} s apart: whole after {whole} s");
        }
    }
}

#[test]
fn only_an_unexpectedly_isolated_agent_reports_that_it_is_cut_off() {
    for of in 1..=4 {
        let mut world = regions(of, 3, of as u64, 0);
        assert_eq!(cut_off(&world), [0; 0]);
        world.network.parts = (0..3 * of).map(|agent| u8::from(agent == 0)).collect();
        run(&mut world, KNOWN_SECONDS);
        assert_eq!(cut_off(&world), [0], "regions of {of}");
        run(&mut world, 60);
        assert_eq!(cut_off(&world), [0], "regions of {of}");
        world.network.parts.clear();
        assert!(seconds_until(&mut world, 3 * of) <= 30, "regions of {of}");
        assert_eq!(cut_off(&world), [0; 0], "regions of {of}");
    }
    let mut first = regions(1, 1, 1, 0);
    run(&mut first, 60);
    assert_eq!(cut_off(&first), [0; 0]);
    for (of, count) in [(2, 1), (1, 2)] {
        let mut left = regions(of, count, 1, 0);
        left.leave(1, &mut Blind);
        run(&mut left, 1);
        left.crash(1);
        run(&mut left, 60);
        assert_eq!((cut_off(&left), counted(&left)), (vec![], (1, 1)));
    }
}

/// After the restart, the version counter of the zone's summary row starts again, far below the
/// version that the other agents removed.
#[test]
fn a_region_rejoins_the_fleet_after_all_its_agents_have_restarted() {
    for of in 1..=3 {
        let mut world = regions(of, 3, of as u64, 0);
        run(&mut world, 600);
        for agent in of..2 * of {
            world.crash(agent);
        }
        assert!(seconds_until(&mut world, 2 * of) <= KNOWN_SECONDS);
        for agent in of..2 * of {
            world.restart(agent);
        }
        let seconds = seconds_until(&mut world, 3 * of);
        assert!(seconds <= 8, "regions of {of}: {seconds} s");
    }
}
