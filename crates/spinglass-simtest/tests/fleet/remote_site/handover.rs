//! A keeper's handover across a long path.

use std::time::Duration;

use spinglass::VotingRole;
use spinglass::env::{sleep, timeout};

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
                store.leave().await;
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
