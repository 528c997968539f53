//! A keeper's handover across a long path.

use std::time::Duration;

use spinglass::env::{sleep, timeout};
use spinglass::{StoreError, VotingRole};

use super::{REMOTE, SEED, simulation, start};

const S: Duration = Duration::from_secs(1);

#[test]
fn the_last_voter_hands_the_store_over_to_a_distant_successor_before_leaving() {
    for (seed, round_trip_ms) in (0..).zip([10, 300, 600, 1_000, 2_000]) {
        let (simulation, _) = simulation(seed, 2, Duration::from_millis(round_trip_ms));
        let is_kept = simulation.block_on(async {
            let server = start(SEED, Some(VotingRole::Server), async |store| {
                sleep(20 * S).await;
                store.set("key", "value", None).await.unwrap();
                sleep(40 * S).await;
                store.leave().await.unwrap();
            });
            let successor = start(REMOTE, Some(VotingRole::Auto), async |store| {
                server.await.unwrap();
                matches!(timeout(60 * S, store.get("key")).await, Some(Ok(Some(_))))
            });
            successor.await.unwrap()
        });
        assert!(is_kept, "the store has ended with its keeper, at {round_trip_ms} ms");
    }
}

#[test]
fn leaving_fails_only_if_the_keeper_cannot_pass_its_vote_on() {
    for outage in [None, Some(Duration::ZERO), Some(30 * S)] {
        for leaver in 0..3 {
            let (simulation, link) = simulation(0, 3, Duration::from_millis(10));
            let left = simulation.block_on(async move {
                for other in (0..3).filter(|machine| *machine != leaver) {
                    drop(start(other, Some(VotingRole::Server), async |_| sleep(300 * S).await));
                }
                let left = start(leaver, Some(VotingRole::Server), async move |store| {
                    sleep(20 * S).await;
                    store.set("key", "value", None).await.unwrap();
                    sleep(20 * S).await;
                    if let Some(outage) = outage {
                        link.cut_off.set(Some(leaver));
                        sleep(outage).await;
                    }
                    store.leave().await
                });
                left.await.unwrap()
            });
            let expected = outage.map(|_| StoreError::NotHandedOver);
            assert_eq!(left.err(), expected, "machine {leaver}, after an outage of {outage:?}");
        }
    }
}

#[test]
fn the_only_keeper_fails_to_leave_if_a_client_stays() {
    for has_client in [false, true] {
        let (simulation, _) = simulation(0, 2, Duration::from_millis(10));
        let left = simulation.block_on(async move {
            if has_client {
                drop(start(REMOTE, Some(VotingRole::Client), async |_| sleep(300 * S).await));
            }
            let left = start(SEED, Some(VotingRole::Server), async |store| {
                sleep(20 * S).await;
                store.set("key", "value", None).await.unwrap();
                sleep(20 * S).await;
                store.leave().await
            });
            left.await.unwrap()
        });
        assert_eq!(left.is_err(), has_client);
    }
}
