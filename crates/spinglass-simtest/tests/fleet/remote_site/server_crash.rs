//! A server fails in the data centre. The remote site's failure detector does not see that.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Locked, Store, VotingRole};
use spinglass_testbed::seeds;

use super::{Link, REMOTE, SEED, simulation, simulation_with, start};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const CRASH: Duration = Duration::from_secs(40);

/// Starts a store server that writes a key about once a second. The server on machine `SEED` writes
/// first, and so creates the store.
fn start_server(machine: usize) {
    drop(start(machine, Some(VotingRole::Server), async move |store| {
        sleep(if machine == SEED { 10 * S } else { 20 * S }).await;
        for _ in 0..200 {
            timeout(5 * S, store.set("key", "value", None)).await;
            sleep(S).await;
        }
    }));
}

/// Runs `client` at the remote site in several simulations, each of which cuts off one store
/// server. Other traffic adds `delay` to the link from 3 s before that.
fn with_each_crash<T: 'static>(
    round_trip: Duration,
    delay: Duration,
    client: impl AsyncFn(&Store) -> T + Copy + 'static,
) -> Vec<T> {
    let run = |(seed, crashed)| {
        let (simulation, link) = simulation(seed, 4, round_trip);
        simulation.block_on(async move {
            for machine in SEED..4 {
                start_server(machine);
            }
            let result = start(REMOTE, Some(VotingRole::Client), async move |store| {
                sleep(20 * S).await;
                client(store).await
            });
            sleep(CRASH - 3 * S).await;
            link.upload_delay.set(delay);
            sleep(3 * S).await;
            link.cut_off.set(Some(crashed));
            result.await.unwrap()
        })
    };
    seeds(6..10).flat_map(|seed| (SEED..4).map(move |crashed| (seed, crashed))).map(run).collect()
}

#[test]
fn a_remote_client_keeps_its_lock_when_a_server_crashes_while_its_uplink_is_congested() {
    let are_kept = with_each_crash(80 * MS, S, async |store| {
        let lock = store.lock("lock", false, None).await.unwrap();
        let Locked::Held(guard) = lock else { panic!("the lock is free") };
        timeout(CRASH + 20 * S - time(), guard.lost()).await.is_none()
    });
    assert!(!are_kept.contains(&false), "{are_kept:?}");
}

#[test]
fn a_write_to_a_lost_server_fails_early_and_the_next_one_succeeds() {
    let times = with_each_crash(600 * MS, Duration::ZERO, async |store| {
        store.set("other", "before", None).await.unwrap();
        sleep(CRASH - time()).await;
        if store.set("other", "after", None).await.is_err() {
            store.set("other", "after", None).await.unwrap();
        }
        time() - CRASH
    });
    println!("a write succeeds after {times:.1?}");
    assert!(times.iter().all(|time| *time < 9 * S));
}

/// The remote voting replica responds to the leader, but needs a minute to fetch the writes that it
/// has missed.
#[test]
fn the_store_reports_no_quorum_while_its_only_other_voter_catches_up() {
    let link = Link { round_trip: 80 * MS, byte_time: 8 * MS / 1_000, ..Link::default() };
    let states = simulation_with(1, 3, &link).block_on(async move {
        for machine in [REMOTE, 2] {
            start_server(machine);
        }
        let leader = start(SEED, Some(VotingRole::Server), async move |store| {
            sleep(10 * S).await;
            store.set("key", "value", None).await.unwrap();
            sleep(CRASH - time()).await;
            link.cut_off.set(Some(REMOTE));
            for _ in 0..70 {
                store.set("large", vec![7; 100_000], None).await.unwrap();
            }
            sleep(15 * S).await;
            link.cut_off.set(None);
            sleep(15 * S).await;
            link.cut_off.set(Some(2));
            assert!(timeout(15 * S, store.set("key", "value", None)).await.is_none());
            let during = store.report().availability;
            timeout(100 * S, store.set("key", "value", None)).await.unwrap().unwrap();
            sleep(5 * S).await;
            [during, store.report().availability]
        });
        leader.await.unwrap()
    });
    assert_eq!(states, [spinglass::Availability::NoQuorum, spinglass::Availability::Available]);
}
