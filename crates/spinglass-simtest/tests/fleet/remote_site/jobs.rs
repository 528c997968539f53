//! Jobs of a publisher that has just started, and does not know the fleet's queue groups yet.

use std::time::Duration;

use spinglass::env::{sleep, timeout};

use super::{REMOTE, SEED, builder, simulation, spawn};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const JOBS: u8 = 40;

#[test]
fn jobs_published_right_after_a_start_or_restart_reach_an_existing_queue_group_once() {
    // The publisher's machine, the worker's machine, and the round trip in milliseconds.
    let cases = [(REMOTE, 2, 400), (REMOTE, 2, 1_100), (2, REMOTE, 400), (2, 3, 2)];
    for seed in spinglass_testbed::seeds(0..3) {
        for case @ (publisher, worker, round_trip_ms) in cases {
            let mut done = simulation(seed, 4, round_trip_ms * MS).0.block_on(async move {
                drop(spawn(SEED, async {
                    let _node = builder(SEED).start().await.unwrap();
                    std::future::pending::<()>().await;
                }));
                let done = spawn(worker, work(worker));
                sleep(20 * S).await;
                for first in [0, JOBS] {
                    spawn(publisher, publish(publisher, first)).await.unwrap();
                    sleep(2 * S).await;
                }
                done.await.unwrap()
            });
            done.sort_unstable();
            assert_eq!(done, Vec::from_iter(0..2 * JOBS), "seed {seed}: {case:?}");
        }
    }
}

async fn work(machine: usize) -> Vec<u8> {
    let node = builder(machine).start().await.unwrap();
    let (mut worker, mut done) =
        (node.topic("jobs").subscribe_queue("workers").await.unwrap(), Vec::new());
    while let Some(Some(job)) = timeout(60 * S, worker.next()).await {
        done.push(job.payload[0]);
    }
    done
}

async fn publish(machine: usize, first: u8) {
    let node = builder(machine).state_file("/simulated/state").start().await.unwrap();
    let topic = node.topic("jobs");
    for number in first..first + JOBS {
        topic.publish(vec![number]).await.unwrap();
        sleep(200 * MS).await;
    }
    topic.wait_for_jobs().await.unwrap();
    node.close().await.unwrap();
}

/// The worker holds two jobs and takes a second for each, so most wait at their publisher.
async fn work_slowly(machine: usize) -> Vec<(u8, bool)> {
    let node = builder(machine).start().await.unwrap();
    let worker = node.topic("jobs").subscribe_queue("workers").capacity(2);
    let (mut worker, mut done) = (worker.await.unwrap(), Vec::new());
    while let Some(Some(job)) = timeout(60 * S, worker.next()).await {
        sleep(S).await;
        done.push((job.payload[0], job.again));
    }
    done
}

#[test]
fn waiting_jobs_outlive_orderly_restarts_of_their_publisher_and_run_once() {
    for seed in spinglass_testbed::seeds(0..3) {
        for publisher in [REMOTE, 2] {
            let mut done = simulation(seed, 3, 100 * MS).0.block_on(async move {
                let done = spawn(SEED, work_slowly(SEED));
                sleep(10 * S).await;
                // The second run ends before it has learned the fleet.
                for (jobs, uptime) in [(JOBS, 6 * S), (0, MS), (0, 6 * S), (0, 60 * S), (0, 10 * S)]
                {
                    let run = spawn(publisher, async move {
                        let node = builder(publisher)
                            .state_file("/simulated/state")
                            .start()
                            .await
                            .unwrap();
                        for number in 0..jobs {
                            node.topic("jobs").publish(vec![number]).await.unwrap();
                        }
                        sleep(uptime).await;
                        node.close().await.unwrap();
                    });
                    run.await.unwrap();
                    sleep(S).await;
                }
                done.await.unwrap()
            });
            done.sort_unstable();
            let unmarked = done.iter().filter(|(_, again)| !again).map(|it| it.0);
            assert!(unmarked.is_sorted_by(|a, b| a < b), "seed {seed}: {done:?}");
            done.dedup_by_key(|it| it.0);
            assert_eq!(done.len(), usize::from(JOBS), "seed {seed}: {done:?}");
        }
    }
}

#[test]
fn a_restarted_publisher_keeps_queueing_for_a_group_whose_worker_is_away() {
    const PUBLISHER: usize = 2;
    const WORKER: usize = 3;
    for seed in spinglass_testbed::seeds(0..3) {
        let mut done = simulation(seed, 4, 2 * MS).0.block_on(async {
            drop(spawn(SEED, async {
                let _node = builder(SEED).start().await.unwrap();
                std::future::pending::<()>().await;
            }));
            drop(spawn(WORKER, async {
                let node = builder(WORKER).start().await.unwrap();
                let _worker = node.topic("jobs").subscribe_queue("workers").await.unwrap();
                sleep(10 * S).await;
                node.close().await.unwrap();
            }));
            drop(spawn(PUBLISHER, async {
                for (number, before, after) in [(0, 15 * S, S), (1, 5 * S, 60 * S)] {
                    let builder = builder(PUBLISHER).state_file("/simulated/state");
                    let node = builder.start().await.unwrap();
                    sleep(before).await;
                    node.topic("jobs").publish(vec![number]).await.unwrap();
                    sleep(after).await;
                    node.close().await.unwrap();
                }
            }));
            sleep(40 * S).await;
            spawn(WORKER, work(WORKER)).await.unwrap()
        });
        done.sort_unstable();
        assert_eq!(done, [0, 1], "seed {seed}");
    }
}

#[test]
fn any_member_lists_the_workers_and_backlogs_of_all_regions() {
    for (publisher, asker) in [(REMOTE, 2), (2, REMOTE)] {
        let overview = simulation(1, 3, 300 * MS).0.block_on(async move {
            drop(spawn(SEED, work_slowly(SEED)));
            drop(spawn(publisher, async move {
                let node = builder(publisher).start().await.unwrap();
                sleep(20 * S).await;
                for number in 0..JOBS {
                    node.topic("jobs").publish(vec![number]).await.unwrap();
                }
                std::future::pending::<()>().await;
            }));
            let overview = spawn(asker, async move {
                let node = builder(asker).start().await.unwrap();
                sleep(30 * S).await;
                spinglass::internal::queue_groups(&node).await.unwrap()
            });
            overview.await.unwrap()
        });
        let [group] = &overview.groups[..] else { panic!("{overview:?}") };
        assert_eq!((&*group.name, &*group.topic, group.workers), ("workers", "jobs", 1));
        assert!(overview.is_complete && (25..40).contains(&group.backlog()), "{overview:?}");
        assert!((8 * S..15 * S).contains(&group.oldest), "{overview:?}");
    }
}

#[test]
fn a_publisher_that_tracks_its_own_jobs_ignores_those_of_others() {
    let (counts, all_failed) = simulation(1, 2, 2 * MS).0.block_on(async {
        let run = spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            let (shared, mut worker) =
                (node.topic("jobs"), node.topic("jobs").subscribe_queue("workers").await.unwrap());
            let own = spinglass::internal::with_own_jobs(&shared);
            sleep(5 * S).await;
            for (topic, job) in [(&shared, "hangs"), (&shared, "fails"), (&own, "works")] {
                topic.publish(job).await.unwrap();
            }
            let _hanging = worker.next().await.unwrap();
            worker.next().await.unwrap().fail("no");
            drop(worker.next().await);
            let counts = timeout(S, own.wait_for_jobs()).await;
            (counts.map(|it| it.map(|it| (it.done, it.failed))), shared.job_counts().failed)
        });
        run.await.unwrap()
    });
    assert_eq!((counts, all_failed), (Some(Ok((1, 0))), 1));
}

#[test]
fn a_publisher_without_state_that_stops_reports_the_job_that_a_silent_worker_has_begun() {
    let (simulation, link) = simulation(1, 3, 2 * MS);
    let (lost, has_alarm) = simulation.block_on(async move {
        drop(spawn(SEED, work_slowly(SEED)));
        let run = spawn(2, async move {
            let node = builder(2).start().await.unwrap();
            sleep(10 * S).await;
            node.topic("jobs").publish(vec![0]).await.unwrap();
            sleep(S / 2).await;
            link.cut_off.set(Some(SEED));
            sleep(S).await;
            let _ = node.leave(5 * S).await;
            (
                node.rpc_stats().queued_lost,
                node.alarms().iter().any(|it| it.kind == "queue_messages_lost"),
            )
        });
        run.await.unwrap()
    });
    assert_eq!((lost, has_alarm), (1, true));
}
