//! The remote agent is a keeper of a busy store, and others in the data centre could replace it.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{SigningKey, Store, StoreOptions, VotingRole};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn, start, start_node};

const S: Duration = Duration::from_secs(1);
const MACHINES: usize = 8;

#[test]
fn a_remote_voting_replica_is_not_replaced_because_of_packet_loss() {
    for seed in spinglass_testbed::seeds(0..2) {
        let link = Link { round_trip: Duration::from_millis(600), loss: 0.05, ..Link::default() };
        let (is_keeper, views) = simulation_with(seed, MACHINES, &link).block_on(async {
            for machine in SEED..MACHINES {
                drop(start(machine, Some(VotingRole::Auto), async move |store| {
                    sleep(if machine == SEED { 10 * S } else { 15 * S }).await;
                    loop {
                        store.set("key", "value", None).await.unwrap();
                        sleep(2 * S + S / machine as u32).await;
                    }
                }));
            }
            let remote = start_node(REMOTE, Some(VotingRole::Auto), async |node, store| {
                sleep(15 * S).await;
                store.get("key").await.unwrap();
                let view = || node.ordered_groups().remove(0).1.view;
                while time() < 40 * S || !view().keepers.contains(&node.id()) {
                    assert!(time() < 120 * S, "the remote agent gets no vote");
                    sleep(S).await;
                }
                println!("a keeper by {:.0?}", time());
                // The keeper that it has replaced leaves with the next view.
                sleep(3 * S).await;
                let first = view().number;
                sleep(60 * S).await;
                (view().keepers.contains(&node.id()), view().number - first)
            });
            remote.await.unwrap()
        });
        assert_eq!((is_keeper, views), (true, 0), "seed {seed}");
    }
}

/// Each site has a candidate for creating the store, whose announcements (beacons) take long to
/// reach the other site.
#[test]
fn two_distant_sites_that_begin_to_write_at_once_create_only_one_store() {
    let has_one_store = |seed| {
        let link = Link { round_trip: Duration::from_millis(1_080), loss: 0.1, ..Link::default() };
        simulation_with(seed, 2, &link).block_on(async move {
            let writers = [REMOTE, SEED].map(|machine| {
                spawn(machine, async move {
                    // Either may have the lower id.
                    let key = SigningKey::from_seed([(2 * seed as usize + machine) as u8; 32]);
                    let node = builder(machine).signing_key(key).start().await.unwrap();
                    let store = Store::with_options(&node, StoreOptions::default().agent());
                    sleep(20 * S).await;
                    store.set("key", "value", None).await.ok()?;
                    let id = store.report().id;
                    sleep(30 * S).await;
                    id
                })
            });
            let mut ids = Vec::new();
            for writer in writers {
                ids.push(writer.await.unwrap());
            }
            ids.iter().all(|id| id.is_some() && *id == ids[0])
        })
    };
    let split: Vec<u64> =
        spinglass_testbed::seeds(0..8).filter(|seed| !has_one_store(*seed)).collect();
    assert!(split.is_empty(), "{split:?}");
}
