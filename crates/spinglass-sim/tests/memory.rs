//! Memory per agent, of which the simulator must hold a million.

use std::time::Duration;

use allocation_counter::measure;
use spinglass_sim::scenario::rounds::{Parameters, fabric};
use spinglass_sim::{Blind, World};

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
