//! The founder of an ordered topic is cut off for so long that its group drops it.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{OrderedEvent, VotingRole};

use super::{REMOTE, SEED, simulation, start};

const S: Duration = Duration::from_secs(1);
const CUT: Duration = Duration::from_secs(40);
const HEALED: Duration = Duration::from_secs(80);

#[test]
fn it_returns_to_its_group_before_that_counts_as_abandoned() {
    for seed in spinglass_testbed::seeds(0..4) {
        let (simulation, link) = simulation(seed, 3, Duration::from_millis(20));
        let (members, took) = simulation.block_on(async move {
            for machine in [SEED, 2] {
                drop(start(machine, Some(VotingRole::Auto), async |store| {
                    sleep(25 * S).await;
                    let group = store.ordered("trades").await.unwrap();
                    loop {
                        drop(timeout(S, group.publish("trade")).await);
                        sleep(S).await;
                    }
                }));
            }
            let founder = start(REMOTE, Some(VotingRole::Auto), async move |store| {
                sleep(10 * S).await;
                let group = store.ordered("trades").await.unwrap();
                sleep(CUT - time()).await;
                link.cut_off.set(Some(REMOTE));
                sleep(HEALED - time()).await;
                let mut events = group.subscribe().await.unwrap();
                link.cut_off.set(None);
                // It first gets the view that has dropped it.
                loop {
                    let event = timeout(60 * S, events.next()).await.flatten().unwrap();
                    if let OrderedEvent::View(view) = event
                        && view.members.len() != 2
                        && time() > HEALED
                    {
                        return (view.members.len(), time() - HEALED);
                    }
                }
            });
            founder.await.unwrap()
        });
        println!("seed {seed}: in a group of {members} after {took:?}");
        assert!(members == 3 && took < 10 * S, "seed {seed}");
    }
}
