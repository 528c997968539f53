//! The protocol under seeded faults. `SEEDS` chooses the seeds.

mod world;

use spinglass_core::Prng;
use spinglass_testbed::sweep;

use self::world::{World, ms};
use super::RpcError;

const ONCE: Option<(u64, bool)> = Some((2000, false));
const RETRY: Option<(u64, bool)> = Some((2000, true));

fn chaos(seed: u64) -> (usize, usize) {
    let rng = &mut Prng::new(seed).fork("workload");
    let mut world = World::new(seed, &[0, 1, 3, 64]);
    (world.repeats, world.are_others_gone) = (seed as u32 % 3, seed % 4 == 3);
    (world.delay, world.jitter_us) = (ms(200 >> rng.below(9)), 30_000 >> rng.below(12));
    (world.replay_ppm, world.blocked_ppm) = (50_000, 500_000 >> rng.below(12));
    for _ in 0..100 {
        let (at, number) = (rng.index(4), rng.below(12));
        match rng.below(24) {
            0 => world.restart(at),
            1 | 2 => world.set_serving(at, number > 3),
            3 | 4 => world.members[at].side = number / 8,
            5 => world.members[at].paused_until = world.now + ms(50_000 >> number),
            6 => world.loss_ppm = 500_000 >> number,
            7 => world.members[at].job_time = ms(2048 >> number),
            8..=10 => world.learn(at),
            11..=15 => world.run(ms(if number == 0 && at == 0 { 45_000 } else { 1024 >> number })),
            kind => _ = world.call(at, 8000 >> number, [ONCE, RETRY, None][kind as usize % 3]),
        }
    }
    (world.loss_ppm, world.blocked_ppm) = (0, 0);
    for at in 0..4 {
        (world.members[at].side, world.members[at].job_time) = (0, ms(1));
        world.set_serving(at, true);
    }
    for at in 0..4 {
        world.learn(at);
    }
    world.run(ms(65_000));
    let before = world.check();
    for at in 0..4 {
        world.call(at, 10, ONCE);
    }
    world.run(ms(2000));
    assert_eq!(world.check(), before, "the healed fleet does not work");
    before
}

#[test]
fn under_random_faults_every_job_ends_and_any_rerun_is_flagged_as_a_duplicate() {
    let seeds = sweep(0..10, 0..200);
    let (mut failed, mut repeated) = (0, 0);
    for seed in seeds.clone() {
        let counts = std::panic::catch_unwind(|| chaos(seed));
        let counts = counts.unwrap_or_else(|_| panic!("seed {seed} failed"));
        (failed, repeated) = (failed + counts.0, repeated + counts.1);
    }
    assert!(seeds.count() < 10 || failed > 0 && repeated > 0, "the faults have no effect");
}

/// Submits `count` jobs from member 0, one per simulated millisecond.
fn steady(world: &mut World, count: usize, request: Option<(u64, bool)>) {
    for _ in 0..count {
        world.call(0, 100, request);
        world.run(ms(1));
    }
}

#[test]
fn a_dead_worker_fails_only_its_accepted_jobs_and_none_if_retry_is_enabled() {
    for (request, failures) in [(RETRY, 0..=0), (ONCE, 1..=3), (None, 1..=3)] {
        let mut world = World::new(1, &[0, 256, 256, 256, 256]);
        for it in &mut world.members {
            it.job_time = ms(12);
        }
        steady(&mut world, 500, request);
        world.members[2].side = 1;
        steady(&mut world, 1000, request);
        world.run(ms(32_000));
        assert!(failures.contains(&world.check().0), "{request:?}: {:?}", world.check());
    }
}

#[test]
fn a_worker_that_leaves_gracefully_causes_no_lost_or_duplicate_jobs() {
    let mut world = World::new(1, &[0, 256, 256]);
    for it in &mut world.members {
        it.job_time = ms(20);
    }
    steady(&mut world, 300, None);
    world.set_serving(1, false);
    steady(&mut world, 300, None);
    world.run(ms(5000));
    assert!(world.check() == (0, 0) && world.calls.values().all(|it| it.runs == [false]));
}

#[test]
fn requests_spread_evenly_over_equal_workers_and_take_about_two_packets_each() {
    let mut world = World::new(1, &[0, 256, 256, 256]);
    steady(&mut world, 3000, ONCE);
    assert!(world.packets < 6100, "{}", world.packets);
    assert!(world.members[1..].iter().all(|it| it.jobs.abs_diff(1000) <= 10));
    world.members[1].job_time = ms(200);
    steady(&mut world, 3000, ONCE);
    assert!(world.members[1].jobs < 1100, "a slow worker gets less");
}

#[test]
fn requests_go_to_another_region_only_while_no_local_worker_is_reachable() {
    let mut world = World::new(1, &[0, 256, 256]);
    world.members[2].is_near = false;
    world.learn(0);
    for (side, far_jobs) in [(0, 0), (1, 100), (0, 100)] {
        world.members[1].side = side;
        world.run(ms(600));
        steady(&mut world, 100, ONCE);
        world.run(ms(2000));
        assert_eq!((world.check(), world.members[2].jobs), ((0, 0), far_jobs));
    }
}

#[test]
fn a_full_worker_makes_requests_wait_and_then_fail_as_busy() {
    let mut world = World::new(1, &[0, 0, 1]);
    world.members[2].job_time = ms(3000);
    let calls = [(0, 9000), (1, 1000), (0, 1000), (1, 9000)].map(|(at, timeout)| {
        world.run(ms(10));
        world.call(at, 1, Some((timeout, true)))
    });
    world.run(ms(9000));
    let results = calls.map(|id| world.calls[&id].result.clone().unwrap());
    assert_eq!(results, [Ok(()), Err(RpcError::Busy), Err(RpcError::Busy), Ok(())]);
    assert_eq!(world.check(), (2, 0));
}

#[test]
fn a_busy_sender_does_not_starve_another() {
    let mut world = World::new(1, &[0, 0, 1]);
    world.members[2].job_time = ms(100);
    for _ in 0..200 {
        world.call(0, 1, Some((60_000, false)));
    }
    for _ in 0..10 {
        world.run(ms(1000));
        world.call(1, 1, Some((500, false)));
    }
    world.run(ms(15_000));
    assert_eq!(world.check(), (0, 0));
}

#[test]
fn a_request_that_timed_out_in_a_partition_does_not_run_after_it() {
    let mut world = World::new(1, &[0, 1]);
    for side in [0, 1] {
        world.members[1].side = side;
        world.call(0, 1, ONCE);
        world.run(ms(100 + side * 2000));
    }
    world.members[1].side = 0;
    world.run(ms(5000));
    assert_eq!((world.check(), world.members[1].jobs), ((1, 0), 1));
}

#[test]
fn packets_replayed_after_a_worker_restart_do_not_run_a_request_again() {
    for seed in 0..10 {
        let mut world = World::new(seed, &[0, 1]);
        world.replay_ppm = 1_000_000;
        world.call(0, 1, ONCE);
        world.run(ms(3));
        world.restart(1);
        world.hasten_replays();
        world.run(ms(100));
        assert_eq!(world.check(), (0, 0));
    }
}

#[test]
fn a_request_that_may_have_run_does_not_fail_as_busy() {
    let mut world = World::new(1, &[0, 1, 1]);
    for it in &mut world.members {
        it.job_time = ms(5000);
    }
    let calls = [(); 2].map(|()| world.call(0, 1, RETRY));
    world.run(ms(100));
    world.members[1].side = 1;
    world.run(ms(3000));
    assert!(calls.iter().all(|id| world.calls[id].result == Some(Err(RpcError::Timeout))));
}

#[test]
fn a_job_waits_for_as_long_as_its_queue_group_has_no_worker() {
    for seconds in [55, 650] {
        let mut world = World::new(1, &[0, 1]);
        world.set_serving(1, false);
        world.call(0, 1, None);
        for _ in 0..seconds {
            world.learn(0);
            world.run(ms(1000));
        }
        assert!(world.knows_group(0));
        world.set_serving(1, true);
        world.learn(0);
        world.run(ms(1000));
        assert_eq!(world.check(), (0, 0));
    }
}

/// Builds a simulation whose workers each run one job at a time, taking `job_ms` milliseconds per
/// job.
fn sequential(seed: u64, capacities: &[usize], job_ms: u64, repeats: u32) -> World {
    let mut world = World::new(seed, capacities);
    world.repeats = repeats;
    for at in 0..capacities.len() {
        (world.members[at].concurrency, world.members[at].job_time) = (1, ms(job_ms));
        world.set_serving(at, true);
    }
    world
}

#[test]
fn a_lost_worker_fails_only_its_running_job_and_none_if_redelivery_is_allowed() {
    let long = Some((60_000, false));
    for (request, repeats, expected) in [(None, 0, (1, 0)), (None, 1, (0, 1)), (long, 0, (1, 0))] {
        for is_killed in [false, true] {
            let mut world = sequential(1, &[0, 256, 256], 200, repeats);
            for _ in 0..100 {
                world.call(0, 10, request);
            }
            world.run(ms(1_100));
            world.members[1].side = 1;
            if is_killed {
                world.restart(1);
            }
            world.run(ms(50_000));
            assert_eq!(world.check(), expected, "{request:?}, {repeats} repeats");
            assert!(world.calls.values().all(|it| it.runs.first() == Some(&false)));
        }
    }
}

#[test]
fn a_job_that_crashes_its_workers_fails_once_its_redelivery_limit_is_reached() {
    let mut world = sequential(1, &[0, 256], 10_000, 2);
    let id = world.call(0, 1, None);
    for _ in 0..5 {
        world.run(ms(1_000));
        world.restart(1);
    }
    assert_eq!(world.calls[&id].runs, [false, true, true]);
    assert_eq!(world.calls[&id].result, Some(Err(RpcError::WorkerLost)));
}

#[test]
fn an_idle_worker_takes_the_jobs_of_a_stuck_one_also_if_it_joins_later() {
    for request in [None, Some((60_000, false))] {
        let mut world = sequential(1, &[0, 0, 256, 256], 10, 0);
        world.members[2].job_time = ms(30_000);
        world.set_serving(3, false);
        for at in 0..2 {
            world.learn(at);
        }
        // Another sender's job, so that the worker looks idle to the first one.
        world.call(1, 1, request);
        world.run(ms(100));
        for _ in 0..40 {
            world.call(0, 1, request);
        }
        world.run(ms(500));
        world.set_serving(3, true);
        world.learn(0);
        world.run(ms(800));
        assert_eq!(world.members[3].jobs, 40, "{request:?}");
        for done in 41..50 {
            world.call(0, 1, request);
            world.run(ms(100));
            assert_eq!(world.members[3].jobs, done, "{request:?}");
        }
    }
}

#[test]
fn jobs_move_to_an_idle_remote_worker_from_a_stuck_worker_but_not_from_a_fast_one() {
    for (capacity, request) in [(1, None), (256, None), (1, ONCE), (256, ONCE)] {
        for (job_ms, far_jobs) in [(20, 0), (30_000, 39)] {
            let mut world = sequential(1, &[0, capacity, capacity], 10, 0);
            (world.members[1].job_time, world.members[2].is_near) = (ms(job_ms), false);
            world.learn(0);
            for _ in 0..40 {
                world.call(0, 1, request);
            }
            world.run(ms(1_900));
            assert_eq!(world.members[2].jobs, far_jobs, "{capacity} {request:?}");
        }
    }
}

#[test]
fn a_distant_worker_does_not_wait_a_round_trip_for_each_short_job() {
    let mut world = sequential(1, &[0, 256], 2, 0);
    world.delay = ms(50);
    for _ in 0..2_000 {
        world.call(0, 10, None);
    }
    world.run(ms(6_000));
    assert_eq!(world.check(), (0, 0));
}

#[test]
fn jobs_accepted_from_a_partitioned_sender_presumed_dead_run_exactly_once() {
    let mut world = sequential(1, &[0, 256], 100, 0);
    world.are_others_gone = true;
    for _ in 0..20 {
        world.call(0, 10, None);
    }
    world.run(ms(50));
    world.members[0].side = 1;
    world.run(ms(20_000));
    assert_eq!(world.members[1].jobs, 20);
    world.members[0].side = 0;
    world.run(ms(20_000));
    assert_eq!(world.check().1, 0);
}

#[test]
fn with_redelivery_all_100_000_jobs_finish_while_workers_crash_pause_and_join() {
    let mut world = sequential(1, &[0, 256, 256, 256, 256], 1, 10);
    let mut rng = Prng::new(1).fork("workload");
    for _ in 0..200 {
        for _ in 0..500 {
            world.call(0, 10, None);
        }
        world.run(ms(50));
        let at = 1 + rng.index(4);
        match rng.below(8) {
            0 | 1 => world.restart(at),
            2 => world.set_serving(at, at == 1),
            3 => world.members[at].paused_until = world.now + ms(3_000),
            _ => world.learn(0),
        }
        world.run(ms(500));
    }
    world.run(ms(60_000));
    let (failed, repeated) = world.check();
    assert!(failed == 0 && repeated > 0, "{failed} failed, {repeated} repeated");
}
