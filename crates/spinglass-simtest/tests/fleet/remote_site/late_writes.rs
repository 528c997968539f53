//! Writes from the remote site that are delayed, or whose server fails before it answers.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Availability, KeyChange, Position, VotingRole};

use super::{Link, REMOTE, SEED, simulation, simulation_with, start, start_node};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const ROUND_TRIP: Duration = Duration::from_millis(80);
/// When the write under test begins.
const BEGIN: Duration = Duration::from_secs(40);
/// A write that begins this long after another was given up is not replaced by it.
const PROMISED: Duration = Duration::from_secs(5);
/// The time after which an agent's call fails.
const CALL_TIMEOUT: Duration = Duration::from_secs(15);

async fn sleep_until(moment: Duration) {
    sleep(moment.saturating_sub(time())).await;
}

/// Starts servers that stay, on the machines after `SEED`.
fn start_other_servers() {
    for machine in SEED + 1..4 {
        drop(start(machine, Some(VotingRole::Server), async |_| sleep(300 * S).await));
    }
}

fn start_servers() {
    start_other_servers();
    drop(start(SEED, Some(VotingRole::Server), async |store| {
        sleep(10 * S).await;
        store.set("other", "first", None).await.unwrap();
        sleep(300 * S).await;
    }));
}

#[test]
fn a_write_that_a_stalled_link_delivers_late_replaces_no_later_write() {
    for role in [VotingRole::Client, VotingRole::Auto] {
        for (patience, stall) in [(100 * MS, 5_300 * MS), (2 * S, 8 * S), (15 * S, 21 * S)] {
            let (simulation, link) = simulation(0, 4, ROUND_TRIP);
            let value = simulation.block_on(async move {
                start_other_servers();
                drop(start(REMOTE, Some(role), async move |store| {
                    sleep_until(BEGIN - S).await;
                    store.set("key", "first", None).await.unwrap();
                    sleep_until(BEGIN).await;
                    link.upload_delay.set(stall);
                    assert!(timeout(patience, store.set("key", "stale", None)).await.is_none());
                    sleep(100 * S).await;
                }));
                let server = start(SEED, Some(VotingRole::Server), async move |store| {
                    sleep(10 * S).await;
                    store.set("other", "first", None).await.unwrap();
                    sleep_until(BEGIN + patience + PROMISED).await;
                    store.set("key", "newer", None).await.unwrap();
                    sleep(30 * S).await;
                    store.get("key").await.unwrap().unwrap().value
                });
                server.await.unwrap()
            });
            assert_eq!(value, "newer", "as {role}, after a stall of {stall:?}");
        }
    }
}

/// The server fails before the client can have noticed it.
#[test]
fn a_write_whose_server_has_just_failed_is_answered_by_another_and_applied_once() {
    for failed in SEED..4 {
        for notice in [Duration::ZERO, S] {
            let (simulation, link) = simulation(0, 4, ROUND_TRIP);
            let result = simulation.block_on(async move {
                start_servers();
                let client = start(REMOTE, Some(VotingRole::Client), async |store| {
                    sleep_until(BEGIN - 5 * S).await;
                    store.set("other", "second", None).await.unwrap();
                    sleep_until(BEGIN).await;
                    // A second application would find that the key exists.
                    let (expected, value) = (Some(Position(0)), Some("value".into()));
                    let create = KeyChange { key: "key".into(), expected, value, lasts: None };
                    timeout(CALL_TIMEOUT, store.change(vec![create])).await
                });
                sleep_until(BEGIN - notice).await;
                link.cut_off.set(Some(failed));
                client.await.unwrap()
            });
            assert!(matches!(result, Some(Ok(_))), "{failed} fails {notice:?} before: {result:?}");
        }
    }
}

#[test]
fn a_large_write_of_a_client_commits_although_its_upload_takes_long() {
    let link = Link { round_trip: ROUND_TRIP, byte_time: 32 * MS / 1_000, ..Link::default() };
    simulation_with(0, 4, &link).block_on(async {
        start_servers();
        let client = start(REMOTE, Some(VotingRole::Client), async |store| {
            sleep_until(BEGIN).await;
            timeout(CALL_TIMEOUT, store.set("key", vec![7; 250_000], None)).await
        });
        client.await.unwrap().unwrap().unwrap();
    });
}

#[test]
fn an_alarm_stands_while_the_store_works_and_the_agents_own_call_waits() {
    let link = Link { round_trip: ROUND_TRIP, byte_time: 32 * MS / 1_000, ..Link::default() };
    simulation_with(0, 4, &link).block_on(async {
        start_servers();
        let client = start_node(REMOTE, Some(VotingRole::Client), async |node, store| {
            let has_alarm = || node.alarms().iter().any(|alarm| alarm.kind == "store_slow");
            sleep_until(BEGIN).await;
            assert!(
                timeout(CALL_TIMEOUT, store.set("key", vec![7; 600_000], None)).await.is_none()
            );
            assert_eq!(store.report().availability, Availability::Available);
            assert!(has_alarm());
            sleep(60 * S).await;
            assert!(!has_alarm());
        });
        client.await.unwrap();
    });
}
