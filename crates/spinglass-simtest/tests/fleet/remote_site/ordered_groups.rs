//! An ordered group stays one through outages and departures.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Founders, Node, Ordered, OrderedError, OrderedEvent, VotingRole};

use super::{REMOTE, SEED, simulation, start_node};
use crate::dice;

const S: Duration = Duration::from_secs(1);
const CUT: Duration = Duration::from_secs(40);
const HEALED: Duration = Duration::from_secs(80);

/// Waits until an earlier membership has ended.
async fn join(node: &Node, is_founder: bool) -> Ordered {
    let founders = if is_founder { Founders::of(1) } else { Founders::none() };
    loop {
        match node.topic("trades").ordered(founders).join().await {
            Err(OrderedError::Joined) => sleep(S / 10).await,
            joined => return joined.unwrap(),
        }
    }
}

#[test]
fn a_member_expelled_in_a_partition_rejoins_its_group_instead_of_creating_a_new_one() {
    for seed in spinglass_testbed::seeds(0..4) {
        let (simulation, link) = simulation(seed, 3, Duration::from_millis(20));
        let (members, took) = simulation.block_on(async move {
            for machine in [SEED, 2] {
                drop(start_node(machine, Some(VotingRole::Auto), async |node, _| {
                    sleep(25 * S).await;
                    let group = join(node, false).await;
                    loop {
                        drop(timeout(S, group.publish("trade")).await);
                        sleep(S).await;
                    }
                }));
            }
            let founder = start_node(REMOTE, Some(VotingRole::Auto), async move |node, _| {
                sleep(10 * S).await;
                let group = join(node, true).await;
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

/// Each leader that leaves causes an election, which pauses the ordered group at this round trip of
/// 700 ms.
#[test]
fn the_last_member_can_still_publish_in_order_after_the_other_voters_leave_together() {
    for seed in spinglass_testbed::seeds(0..8) {
        let (simulation, _) = simulation(seed, 4, Duration::from_millis(700));
        let positions = simulation.block_on(async move {
            for machine in 1..4 {
                drop(start_node(machine, Some(VotingRole::Auto), async move |node, _| {
                    sleep(10 * S).await;
                    let group = join(node, machine == SEED).await;
                    sleep(60 * S - time() + dice::seconds(0.01, 2.0)).await;
                    drop(group);
                    sleep(1_000 * S).await;
                }));
            }
            let last = start_node(REMOTE, Some(VotingRole::Auto), async |node, _| {
                sleep(30 * S).await;
                let group = join(node, false).await;
                let first = group.publish("first").await.unwrap();
                sleep(90 * S - time()).await;
                (first, timeout(20 * S, group.publish("second")).await)
            });
            last.await.unwrap()
        });
        assert!(matches!(positions, (first, Some(Ok(second))) if second > first), "seed {seed}");
    }
}

/// When all members leave at once, no view follows the one that has only the last of them.
#[test]
fn the_last_member_of_an_ordered_group_does_not_wait_for_a_successor() {
    for seed in spinglass_testbed::seeds(0..4) {
        let took = simulation(seed, 2, Duration::from_millis(1)).0.block_on(async {
            let members = [REMOTE, SEED].map(|machine| {
                start_node(machine, Some(VotingRole::Auto), async move |node, _| {
                    sleep(20 * S).await;
                    let group = join(node, machine == SEED).await;
                    sleep(40 * S - time()).await;
                    assert_eq!(group.status().view.members.len(), 2);
                    drop(group);
                    sleep(S / 10).await;
                    let _group = timeout(60 * S, join(node, machine == SEED)).await.unwrap();
                    let took = time() - 40 * S;
                    sleep(30 * S).await;
                    took
                })
            });
            let [first, second] = members;
            first.await.unwrap().max(second.await.unwrap())
        });
        assert!(took < 12 * S, "seed {seed}: joining again took {took:?}");
    }
}
