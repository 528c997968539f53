//! Memory per agent, of which the simulator must hold a million, and the memory of a history.

use std::time::Duration;

use allocation_counter::measure;
use spinglass_core::Config;
use spinglass_sim::scenario::rounds::{Parameters, fabric};
use spinglass_sim::{Blind, Network, Setup, World};

/// The memory limit per simulated agent in this test, where each holds 30 rows and has met about 20
/// members. A million agents must fit into 20 GiB, with about 200 rows (16 bytes each) and 90
/// members (92 bytes each) per agent: 21.3 GB in all.
const AGENT_BYTES_MAX: usize = 12_100;
/// The extra memory per agent, in bytes, allowed for one more level of ten zones: the level's
/// header, its row entries, and a longer zone path.
const LEVEL_BYTES_MAX: usize = 500;
/// Rounds after which most agents of a region of ten have met each other.
const ROUNDS: u32 = 20;

/// Builds a converged fleet with ten children per zone and runs it for `rounds`. Returns it with
/// its heap memory per agent, in bytes.
fn tree(levels: u32, rounds: u32) -> (World, usize) {
    let parameters = Parameters {
        agents: 10_usize.pow(levels),
        branching: 10,
        representatives: 3,
        loss: 0.0,
        crash: 0.0,
        updates: 1,
        seed: 1,
    };
    let mut made = None;
    // Counts the bytes requested, so that each run has the same result.
    let taken = measure(|| {
        let world = made.insert(fabric(&parameters));
        world.run(Duration::from_secs(rounds.into()), &mut Blind);
    });
    let world = made.expect("the world was built");
    let bytes = usize::try_from(taken.bytes_current).expect("a world takes memory");
    let agents = world.len();
    (world, bytes / agents)
}

#[test]
fn memory_per_simulated_agent_is_bounded_and_barely_grows_with_another_zone_level() {
    let (_, settled) = tree(3, 0);
    let (_, larger) = tree(4, 0);
    assert!(larger <= settled + LEVEL_BYTES_MAX, "{settled} bytes, then {larger}");
    let (world, running) = tree(3, ROUNDS);
    assert!(running <= AGENT_BYTES_MAX, "{running} bytes per agent of {}", world.len());
}

/// The heap memory of a publisher with a history of `limit` bytes and 200 s, some time after it has
/// sent `count` messages of `bytes` on as many topics, and after the history's age.
fn publisher(limit: usize, (count, bytes): (usize, usize), topics: usize) -> [i64; 2] {
    let mut world = World::new(Setup::new(1, Config::lan(), 1), Network::default());
    world.keep_history(0, limit, Duration::from_secs(200));
    let full = measure(|| {
        for number in 0..count {
            let topic = world.topic(&format!("orders/{}", number % topics));
            world.publish(0, topic, vec![0; bytes], &mut Blind).expect("the queue has room");
            world.run(Duration::from_millis(if bytes > 1 { 5000 } else { 5 }), &mut Blind);
        }
        world.run(Duration::from_secs(60), &mut Blind);
    });
    let freed = measure(|| world.run(Duration::from_secs(200), &mut Blind));
    [full.bytes_current, full.bytes_current + freed.bytes_current]
}

#[test]
fn a_history_stays_within_its_memory_and_returns_it_after_its_age() {
    let cases = [(1 << 20, (5000, 1), 1), (1 << 20, (5000, 1), 5000), (32 << 20, (3, 16 << 20), 1)];
    for (limit, messages, topics) in cases {
        let [with, without] = [limit, 0].map(|limit| publisher(limit, messages, topics));
        let (taken, left, limit) = (with[0] - without[0], with[1] - without[1], limit as i64);
        assert!((limit / 3..=limit).contains(&taken), "{messages:?} on {topics}: {taken}");
        assert!(left < 16 << 10, "{messages:?} on {topics}: {left} bytes are left");
    }
}
