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
