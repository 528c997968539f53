//! Agents with wrong clocks, simulated: every agent stays in every table, and an agent corrects its
//! time only if most others contradict it.

use std::time::Duration;

use spinglass_core::{Config, Prng};
use spinglass_sim::{Blind, Network, Setup, World};

const MINUTE_MS: i64 = 60_000;

/// A region of agents whose clocks are ahead by these offsets, in milliseconds.
fn region(ahead_ms: &[i64], acquainted: bool, seed: u64) -> World {
    let mut config = Config::lan();
    config.multicast.round = Duration::from_secs(60);
    let mut setup = Setup::new(ahead_ms.len(), config, seed);
    (setup.region_members, setup.acquainted) = (0, acquainted);
    let mut world = World::new(setup, Network { loss_ppm: 20_000, ..Network::default() });
    // The clocks show a date long after 1970, as on real hosts, so that some can be behind.
    run(&mut world, 1);
    for (agent, ahead_ms) in ahead_ms.iter().enumerate() {
        world.set_clock(agent, 1_800_000_000_000 + ahead_ms);
    }
    world
}

fn run(world: &mut World, seconds: u64) {
    world.run(Duration::from_secs(seconds), &mut Blind);
}

/// How far an agent's corrected time is ahead of the true time, in milliseconds.
fn error_ms(world: &World, agent: usize) -> i64 {
    let node = world.node(agent).expect("the node is up");
    let dated = node.date(world.local_now(agent)).wall_ms;
    dated as i64 - world.now().wall_ms as i64 - 1_800_000_000_000
}

/// The number of members that agents lack in their tables, summed over all agents.
fn missing(world: &World) -> usize {
    let held = (0..world.len()).map(|agent| world.node(agent).expect("node is up").member_count());
    held.map(|held| world.len() - held).sum()
}

/// Generates the agents' clock offsets, in milliseconds. A random minority is off by a minute or
/// more, as real clocks can be.
fn minority_wrong(agents: usize, rng: &mut Prng) -> Vec<i64> {
    let wrong = rng.index(agents.div_ceil(2));
    let far = [5 * MINUTE_MS, -5 * MINUTE_MS, 61 * MINUTE_MS, -1_000_000 * MINUTE_MS, MINUTE_MS];
    let mut off: Vec<i64> = (0..wrong).map(|_| far[rng.index(far.len())]).collect();
    // The right clocks jitter by up to 2 s, which causes no correction.
    off.resize_with(agents, || rng.below(4_000) as i64 - 2_000);
    let places = off.len();
    for last in 1..places {
        off.swap(last, rng.index(last + 1));
    }
    off
}

#[test]
fn a_minority_with_wrong_clocks_is_corrected_and_stays_in_the_group() {
    for seed in 0..12 {
        let mut rng = Prng::new(seed).fork("clocks");
        let agents = [3, 4, 5, 8][rng.index(4)];
        let off = minority_wrong(agents, &mut rng);
        let mut world = region(&off, seed % 2 == 0, seed);
        run(&mut world, 90);
        let errors: Vec<i64> = (0..agents).map(|agent| error_ms(&world, agent)).collect();
        let is_right = |error: &i64| error.abs() < 15_000;
        assert!(errors.iter().all(is_right), "seed {seed}: {off:?} became {errors:?}");
        let corrections = (0..agents).map(|it| world.node(it).unwrap().clock_correction_ms());
        for (off, correction) in off.iter().zip(corrections) {
            assert_eq!(*off != 0 && off.abs() > 2_000, correction != 0, "seed {seed}: {off}");
        }
        run(&mut world, 60);
        assert_eq!(missing(&world), 0, "seed {seed}: {off:?}");
    }
}

#[test]
fn all_members_follow_a_majority_with_wrong_clocks_and_none_is_removed() {
    for seed in 0..4 {
        let ahead_ms = if seed % 2 == 0 { 7 * MINUTE_MS } else { -7 * MINUTE_MS };
        let off = [0, ahead_ms, ahead_ms, 0, ahead_ms];
        let mut world = region(&off, false, seed);
        run(&mut world, 90);
        assert_eq!(missing(&world), 0, "seed {seed}");
        for agent in 0..5 {
            assert!((error_ms(&world, agent) - ahead_ms).abs() < 15_000, "seed {seed}");
        }
    }
}

#[test]
fn the_clock_that_is_ahead_in_a_pair_is_corrected_within_seconds() {
    for seed in 0..10 {
        let off = if seed % 2 == 0 { [0, 5 * MINUTE_MS] } else { [5 * MINUTE_MS, 0] };
        let mut world = region(&off, false, seed);
        run(&mut world, 12);
        assert_eq!([error_ms(&world, 0) / 1000, error_ms(&world, 1) / 1000], [0, 0]);
        assert_eq!(missing(&world), 0, "seed {seed}");
    }
}

#[test]
fn drifting_or_stepped_clocks_remove_no_member() {
    for seed in 0..3 {
        let mut rng = Prng::new(seed).fork("steps");
        let mut world = region(&[0; 4], true, seed);
        run(&mut world, 30);
        let mut off = [0, 0];
        for minute in 0..15 {
            // The first agent's clock is sometimes set, by hand or by NTP. The second one gains a
            // second per minute.
            if rng.chance_ppm(300_000) {
                off[0] = [0, 5 * MINUTE_MS, -5 * MINUTE_MS, 24 * 60 * MINUTE_MS][rng.index(4)];
            }
            off[1] = 1_000 * minute;
            for (agent, off) in off.into_iter().enumerate() {
                world.set_clock(agent, 1_800_000_000_000 + off);
            }
            run(&mut world, 60);
            assert_eq!(missing(&world), 0, "seed {seed}, minute {minute}, {off:?}");
            let errors: Vec<i64> = (0..4).map(|agent| error_ms(&world, agent)).collect();
            assert!(errors.iter().all(|error| error.abs() < 15_000), "seed {seed}: {errors:?}");
        }
    }
}
