//! Random faults over many seeds: crashes, restarts, sleepers, busy applications, partitions, mute
//! nodes, loss, repetition and late requests to join. All promises must hold throughout, and the
//! group must be whole soon after the faults end.
//!
//! `SEEDS` chooses the seeds.

use std::ops::Range;
use std::panic::catch_unwind;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::{available_parallelism, scope};
use std::time::Duration;

use spinglass_order::{Keep, Settings};

use crate::world::World;

const MS: Duration = Duration::from_millis(1);

fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.parse().ok()
}

#[test]
fn members_agree_on_the_message_order_under_random_faults() {
    let failed = failures(spinglass_testbed::sweep(0..16, 0..60));
    assert!(failed.is_empty(), "{} seeds fail: {failed:?}", failed.len());
}

/// Runs seeds on all processors, and returns those that fail.
fn failures(seeds: Range<u64>) -> Vec<u64> {
    let (next, failed) = (AtomicU64::new(seeds.start), Mutex::new(Vec::new()));
    let work = || loop {
        let seed = next.fetch_add(1, Ordering::Relaxed);
        if seed >= seeds.end {
            return;
        }
        if let Err(cause) = catch_unwind(|| run(seed)) {
            let cause = cause.downcast_ref::<String>().map(String::as_str);
            eprintln!("seed {seed} fails: {}", cause.unwrap_or("see above"));
            failed.lock().expect("the lock is not poisoned").push(seed);
        }
    };
    let threads = available_parallelism().map_or(1, usize::from);
    scope(|scope| {
        for _ in 0..threads {
            drop(scope.spawn(work));
        }
    });
    let mut failed = failed.into_inner().expect("the lock is not poisoned");
    failed.sort_unstable();
    failed
}

fn run(seed: u64) {
    // A short log, so that sleepers need the state.
    let keep = [Keep::Nothing, Keep::Nothing, Keep::Promises, Keep::Log][(seed / 4) as usize % 4];
    let settings = Settings { keep, log_entries_max: 200, ..Settings::lan() };
    let trace = number("ORDER_TRACE").unwrap_or(0);
    let nodes = 4 + seed as usize % 4;
    let mut world = World::new(seed, nodes, 3, settings);
    world.is_traced = trace > 1;
    world.network.loss = seed % 20;
    // A third of the groups has two learners, of which one becomes a member.
    let to_promote =
        seed.is_multiple_of(3).then(|| [world.add_follower(), world.add_follower()][0]);
    if keep == Keep::Nothing {
        world.run(3_000 * MS);
    }
    world.chatter = 30;
    let calm = world.plan.below(2_000) as u32;
    world.run(calm * MS);
    for turn in 0..25 {
        let is_up = |node: &usize| world.nodes[*node].is_awake(world.now) && turn >= seed % 25;
        if let Some(node) = to_promote.filter(is_up).filter(|node| world.nodes[*node].is_learner) {
            world.promote(node);
        }
        // In a fifth of the groups the rules change, which restarted nodes do not even learn.
        if seed % 5 == 4 && turn % 3 == 0 {
            let (node, is_barred) = (world.plan.below(nodes as u64), world.plan.percent(70));
            world.bar(node as usize, is_barred);
        }
        if seed % 7 == 6 {
            world.echo_joins();
        }
        let fault = disturb(&mut world);
        if trace > 0 {
            world.print(&fault);
        }
        let time = 100 + world.plan.below(1_500) as u32;
        world.run(time * MS);
    }
    mend(&mut world);
    if seed % 5 == 4 {
        for node in 0..nodes {
            world.bar(node, false);
        }
    }
    if trace > 0 {
        world.print("mended");
    }
    world.run(12_000 * MS);
    world.rescue();
    world.run(13_000 * MS);
    if trace > 0 {
        world.print("25 s later");
    }
    world.chatter = 0;
    world.run(5_000 * MS);
    world.check_whole();
    assert!(world.reads.confirmed > 100, "seed {seed}: few reads were confirmed");
    if keep == Keep::Promises {
        // Founders that have lost the log must not begin a second group.
        for node in 0..nodes {
            world.crash(node);
        }
        for node in 0..nodes {
            world.restart(node);
        }
        world.run(5_000 * MS);
    }
}

/// Injects or heals one randomly chosen fault, and returns a description of it for the trace.
fn disturb(world: &mut World) -> String {
    if world.settings.keep == Keep::Log && world.plan.percent(15) {
        cut_power(world);
        return "power cut".into();
    }
    let node = world.plan.below(world.nodes.len() as u64) as usize;
    let time = (50 + world.plan.below(6_000) as u32) * MS;
    let fault = world.plan.below(9);
    match fault {
        0 | 1 if !world.nodes[node].is_up => world.restart(node),
        0 | 1 if world.may_crash(node) => world.crash(node),
        2 | 3 => world.nodes[node].asleep_until = world.now + time,
        4 => world.nodes[node].busy_until = world.now + time,
        5 => {
            for part in 0..world.nodes.len() {
                world.network.parts[part] = world.plan.below(2) as u8;
            }
        }
        6 => world.network.mute[node] = true,
        7 => {
            world.network.loss = world.plan.below(30);
            world.network.repeats = world.plan.below(20);
            world.network.gaps = world.plan.below(10);
        }
        _ => world.network.heal(),
    }
    let (parts, mute) = (&world.network.parts, &world.network.mute);
    format!("fault {fault} at {node} for {time:?}; parts {parts:?}, mute {mute:?}")
}

/// Simulates a power cut: crashes and restarts all nodes, except those with nothing on disk yet. It
/// often strikes just after a delivery, which must survive.
fn cut_power(world: &mut World) {
    let last = |world: &World| world.nodes.iter().map(|node| node.app.at).max();
    let before = last(world);
    for _ in 0..world.plan.below(1_000) {
        if last(world) > before {
            break;
        }
        world.run(MS / 4);
    }
    let nodes = 0..world.nodes.len();
    let cut: Vec<usize> = nodes.clone().filter(|node| world.may_crash(*node)).collect();
    for node in cut {
        world.crash(node);
    }
    for node in nodes {
        if !world.nodes[node].is_up {
            world.restart(node);
        }
    }
}

fn mend(world: &mut World) {
    world.network.heal();
    for node in 0..world.nodes.len() {
        if !world.nodes[node].is_up {
            world.restart(node);
        }
        world.nodes[node].asleep_until = world.now;
        world.nodes[node].busy_until = world.now;
        world.carry_out(node);
    }
}
