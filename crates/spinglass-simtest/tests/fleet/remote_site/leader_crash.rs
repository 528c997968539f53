//! Locks over a long path, when the leader or the holder fails.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{LOCK_GRACE, Locked, VotingRole};

use super::{REMOTE, SEED, simulation, start};

const S: Duration = Duration::from_secs(1);
const CRASH: Duration = Duration::from_secs(40);

/// Cuts off the store's leader. Returns the time until both other agents can write again, and
/// whether both kept their locks.
fn run(seed: u64, round_trip: Duration) -> (Duration, bool) {
    let (simulation, link) = simulation(seed, 3, round_trip);
    simulation.block_on(async move {
        drop(start(SEED, Some(VotingRole::Auto), async |store| {
            sleep(10 * S).await;
            store.set("key", "value", None).await.unwrap();
            std::future::pending::<()>().await;
        }));
        let survivors = [REMOTE, 2].map(|machine| {
            start(machine, Some(VotingRole::Auto), async move |store| {
                sleep(20 * S).await;
                // A member more than a second away gets a vote only while the log is idle.
                while store.report().keepers < 3 {
                    sleep(S / 10).await;
                }
                let lock = store.lock(&machine.to_string(), false, None).await.unwrap();
                let Locked::Held(guard) = lock else { panic!("the lock is free") };
                sleep(CRASH + S / 100 - time()).await;
                let write = async {
                    while store.set("key", "other", None).await.is_err() {
                        sleep(S / 10).await;
                    }
                };
                timeout(20 * S, write).await;
                let took = time() - CRASH;
                let is_kept = timeout(CRASH + 30 * S - time(), guard.lost()).await.is_none();
                // The other survivor needs this one.
                sleep(CRASH + 31 * S - time()).await;
                (took, is_kept)
            })
        });
        sleep(CRASH).await;
        link.cut_off.set(Some(SEED));
        let [remote, central] = survivors;
        let (remote, central) = (remote.await.unwrap(), central.await.unwrap());
        (remote.0.max(central.0), remote.1 && central.1)
    })
}

#[test]
fn after_a_leader_crash_the_survivors_elect_a_new_one_in_time_to_keep_their_locks() {
    let mut is_well = true;
    for (seed, round_trip_ms) in (0..).zip([2, 80, 80, 300, 300, 300, 600, 600, 600, 1080, 1080]) {
        let (took, are_kept) = run(seed, Duration::from_millis(round_trip_ms));
        println!("at {round_trip_ms} ms: writes after {took:?}, locks kept: {are_kept}");
        is_well &= took < if round_trip_ms > 600 { 15 * S } else { 8 * S } && are_kept;
    }
    assert!(is_well);
}

/// Cuts off a holder at the remote site. Returns the times after which it counts its lock as lost,
/// and after which another agent gets it.
fn cut_off_holder(seed: u64, round_trip: Duration, role: VotingRole) -> (Duration, Duration) {
    let (simulation, link) = simulation(seed, 4, round_trip);
    simulation.block_on(async move {
        for machine in [SEED, 2] {
            drop(start(machine, Some(VotingRole::Auto), async |store| {
                sleep(10 * S).await;
                store.set("key", "value", None).await.unwrap();
                std::future::pending::<()>().await;
            }));
        }
        let holder = start(REMOTE, Some(role), async |store| {
            sleep(20 * S).await;
            let lock = store.lock("lock", false, None).await.unwrap();
            let Locked::Held(guard) = lock else { panic!("the lock is free") };
            guard.lost().await;
            time() - CRASH
        });
        let waiter = start(3, Some(VotingRole::Auto), async |store| {
            sleep(CRASH).await;
            assert!(matches!(store.lock("lock", true, None).await, Ok(Locked::Held(_))));
            time() - CRASH
        });
        sleep(CRASH).await;
        link.cut_off.set(Some(REMOTE));
        (holder.await.unwrap(), timeout(80 * S, waiter).await.unwrap().unwrap())
    })
}

#[test]
fn an_isolated_holder_loses_its_lock_before_another_gets_it_even_with_a_longer_lease() {
    let (replica, client) = (VotingRole::Auto, VotingRole::Client);
    let cases = [(2, replica, 4), (600, replica, 12), (1080, replica, 20), (600, client, 12)];
    for (seed, (round_trip_ms, role, held_seconds)) in (0..).zip(cases) {
        let (lost, granted) = cut_off_holder(seed, Duration::from_millis(round_trip_ms), role);
        println!("at {round_trip_ms} ms: lost after {lost:?}, granted again after {granted:?}");
        assert!(lost > held_seconds * S);
        assert!((lost + LOCK_GRACE..lost.mul_f64(1.3) + 12 * S).contains(&granted));
    }
}
