//! A fleet that has gone quiet still notices changes, losses and failures in time.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Node, ZonePath};

use super::lost::alarmed;
use super::{CENTRE, S, simulate};
use crate::gateway::Gateway;

#[test]
fn a_lost_site_of_any_size_is_reported_within_30_seconds() {
    for size in [1, 6, 16] {
        simulate(Gateway::Routed, 1, size, async |machines, state| {
            state.borrow_mut().cut_off = (CENTRE..machines.len()).collect();
            let since = time();
            while alarmed(&machines[..CENTRE]) < CENTRE {
                assert!(time() - since < 30 * S);
                sleep(S / 10).await;
            }
            println!("{} machines: {:?}", machines.len() - CENTRE, time() - since);
        });
    }
}

#[test]
fn a_change_reaches_every_one_of_many_quiet_sites_within_two_rounds() {
    simulate(Gateway::Routed, 20, 1, async |machines, _| {
        let install = async |node: &Node| {
            node.table()
                .install(&ZonePath::root(), "top", "SELECT MAX(level) AS level FROM zone")
                .await
        };
        machines[0].run(install).await.unwrap().unwrap();
        for level in 1..8 {
            sleep(25 * S).await;
            let set = async move |node: &Node| node.table().set("level", level).await;
            machines[CENTRE + level as usize].run(set).await.unwrap().unwrap();
            let read = async |node: &Node| {
                let root = node.table().zone(&ZonePath::root()).await.unwrap();
                root.summary.attributes.get("level")?.as_int()
            };
            let since = time();
            for machine in machines {
                while machine.run(read).await.unwrap() != Some(level) {
                    assert!(time() - since < 2 * S, "change {level}");
                    sleep(S / 50).await;
                }
            }
            println!("{:?}", time() - since);
        }
    });
}

/// The shortest outages are over before any probe fails.
#[test]
fn a_single_message_that_an_outage_of_any_length_takes_arrives_soon_after_it() {
    for size in [1, 4] {
        simulate(Gateway::Routed, 1, size, async |machines, state| {
            for outage in [5, 300, 1_000, 1_700, 3_000, 7_000, 15_000].map(Duration::from_millis) {
                let received = machines.last().unwrap().receive(1);
                sleep(10 * S).await;
                state.borrow_mut().cut_off = (CENTRE..machines.len()).collect();
                machines[4].publish(1);
                sleep(outage).await;
                state.borrow_mut().cut_off.clear();
                let delays = received.await.unwrap();
                println!("{outage:?}: {delays:?}");
                assert!(matches!(delays[..], [delay] if delay < outage + 5 * S));
                sleep(40 * S).await;
            }
        });
    }
}

#[test]
fn the_idle_traffic_of_many_branches_stays_within_its_budget() {
    for (gateway, sites, budget) in
        [(Gateway::Nat, 1, 650), (Gateway::Routed, 20, 1_500), (Gateway::Nat, 20, 2_900)]
    {
        simulate(gateway, sites, 1, async move |_, state| {
            sleep(60 * S).await;
            state.borrow_mut().site_bytes = 0;
            sleep(60 * S).await;
            let rate = state.borrow().site_bytes / sites / 60;
            println!("{sites} branches: {rate} bytes a second each");
            assert!(rate < budget);
        });
    }
}

/// On their own, 15 agents would each send a probe every second.
#[test]
fn the_agents_at_rest_share_the_search_for_a_lost_site() {
    simulate(Gateway::Routed, 10, 1, async |_, state| {
        state.borrow_mut().cut_off.insert(CENTRE);
        sleep(90 * S).await;
        state.borrow_mut().calls_to_lost = 0;
        sleep(60 * S).await;
        let rate = state.borrow().calls_to_lost / 60;
        println!("{rate} datagrams a second");
        assert!((1..14).contains(&rate));
    });
}

#[test]
fn a_lost_site_adds_little_to_the_traffic_of_the_others() {
    const SITES: usize = 4;
    for gateway in [Gateway::Routed, Gateway::Nat] {
        simulate(gateway, SITES, 1, async |_, state| {
            let rate = async |sites: usize| {
                sleep(120 * S).await;
                state.borrow_mut().site_bytes = 0;
                sleep(300 * S).await;
                state.borrow().site_bytes / sites / 300
            };
            let before = rate(SITES).await;
            state.borrow_mut().cut_off.insert(CENTRE);
            let after = rate(SITES - 1).await;
            println!("{before}, then {after} bytes a second each");
            assert!(after < before + before / 4);
        });
    }
}
