//! Messages, requests and locks across routers that let no stranger in.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Locked, Node, Store, StoreOptions, VotingRole};

use super::{CENTRE, Machine, ROUND_TRIP, S, simulate};
use crate::gateway::Gateway;

const NATS: [Gateway; 3] = [Gateway::Nat, Gateway::AddressNat, Gateway::SymmetricNat];
const ALL: [Gateway; 6] = [
    Gateway::Star,
    Gateway::Firewall,
    Gateway::AddressFirewall,
    Gateway::Nat,
    Gateway::AddressNat,
    Gateway::SymmetricNat,
];

fn serve_echo(machine: &Machine) {
    drop(machine.run(async |node| {
        let mut worker = node.topic("echo").serve().await.unwrap();
        while let Some(job) = worker.next().await {
            let payload = job.payload.clone();
            job.reply(payload).unwrap();
        }
    }));
}

/// Has each of `publishers` send `count` messages while `meanwhile` runs. Asserts that all arrive,
/// and returns their delays in ascending order.
async fn delays(
    (publishers, subscribers): (&[Machine], &[Machine]),
    count: usize,
    meanwhile: impl Future<Output = ()>,
) -> Vec<Duration> {
    let expected = count * publishers.len();
    let receivers: Vec<_> = subscribers.iter().map(|it| it.receive(expected)).collect();
    sleep(10 * S).await;
    for publisher in publishers {
        publisher.publish(count);
    }
    meanwhile.await;
    let mut all = Vec::new();
    for (index, receiver) in receivers.into_iter().enumerate() {
        let delays = receiver.await.unwrap();
        assert_eq!(delays.len(), expected, "at subscriber {index}");
        all.extend(delays);
    }
    all.sort_unstable();
    println!(
        "median {:?}, 99 % {:?}, longest {:?}",
        all[all.len() / 2],
        all[all.len() * 99 / 100],
        all.last()
    );
    all
}

#[test]
fn a_branch_gets_the_messages_of_every_machine_in_the_centre() {
    for gateway in ALL {
        simulate(gateway, 1, 2, async |machines, _| {
            let delays = delays(machines.split_at(CENTRE), 20, async {}).await;
            assert!(delays.last() < Some(&S));
        });
    }
}

#[test]
fn two_branches_exchange_messages_requests_and_query_results() {
    for gateway in ALL {
        // The last machine of a site of four does not represent it.
        simulate(gateway, 2, 4, async |machines, _| {
            let (asker, worker) = (CENTRE + 3, CENTRE + 7);
            serve_echo(&machines[worker]);
            let pair = (&machines[asker..=asker], &machines[worker..=worker]);
            assert!(delays(pair, 20, async {}).await.last() < Some(&S));
            let answers = machines[asker].run(async |node| {
                // Every mapping that only those messages kept open expires.
                sleep(40 * S).await;
                let hosts = node.table().query("SELECT id FROM hosts").await.unwrap();
                (hosts.rows.len(), node.topic("echo").request(vec![7; 100_000]).await.map(drop))
            });
            assert_eq!(answers.await.unwrap(), (machines.len(), Ok(())));
        });
    }
}

#[test]
fn a_new_port_costs_no_message_no_lock_and_at_most_five_seconds() {
    for gateway in NATS {
        simulate(gateway, 2, 1, async |machines, state| {
            let store = |role| StoreOptions::default().agent().role(role);
            for (index, machine) in machines[..3].iter().enumerate() {
                drop(machine.run(async move |node| {
                    let options = store(VotingRole::Auto).machine(&index.to_string());
                    let _store = Store::with_options(node, options);
                    std::future::pending::<()>().await;
                }));
            }
            let end = time() + 70 * S;
            let is_kept = machines[CENTRE].run(async move |node| {
                let store = Store::with_options(node, store(VotingRole::Client));
                sleep(20 * S).await;
                let Ok(Locked::Held(guard)) = store.lock("x", false, None).await else { panic!() };
                timeout(end - time(), guard.lost()).await.is_none()
            });
            sleep(20 * S).await;
            let publishers = [machines[4].clone(), machines[CENTRE + 1].clone()];
            let restart = async {
                sleep(5 * S).await;
                state.borrow_mut().gateways.restart();
            };
            let delays = delays((&publishers, &machines[CENTRE..=CENTRE]), 100, restart).await;
            assert!(delays.last() <= Some(&(5 * S)));
            assert!(is_kept.await.unwrap());
        });
    }
}

#[test]
fn branches_keep_exchanging_messages_when_both_their_forwarders_fail() {
    simulate(Gateway::SymmetricNat, 2, 1, async |machines, _| {
        let fail = async {
            for seed in &machines[..2] {
                sleep(10 * S).await;
                seed.process.kill();
            }
        };
        let delays = delays(machines[CENTRE..].split_at(1), 200, fail).await;
        assert!(delays.last() <= Some(&(8 * S)));
    });
}

#[test]
fn a_hundred_edge_sites_get_a_light_topic_within_two_round_trips() {
    simulate(Gateway::SymmetricNat, 100, 1, async |machines, _| {
        let delays = delays((&machines[5..CENTRE], &machines[CENTRE..]), 50, async {}).await;
        assert!(delays[delays.len() * 99 / 100] <= 2 * ROUND_TRIP);
        let signed = async |node: &Node| {
            let before = node.stats().await.protocol.signatures_made;
            sleep(5 * S).await;
            node.stats().await.protocol.signatures_made - before
        };
        let mut total = 0;
        for count in machines[CENTRE..].iter().map(|it| it.run(signed)).collect::<Vec<_>>() {
            total += count.await.unwrap();
        }
        assert!(total <= 100 * 5 * 10, "the edges sign {total} challenges and rows in 5 s");
    });
}

#[test]
fn no_site_of_a_star_forwards_for_another() {
    simulate(Gateway::Star, 12, 1, async |machines, _| {
        let delays = delays((&machines[5..CENTRE], &machines[CENTRE..]), 50, async {}).await;
        assert!(delays.last() <= Some(&ROUND_TRIP), "each message crosses one link");
        for machine in &machines[CENTRE..] {
            let stats = machine.run(async |node| node.stats().await).await.unwrap();
            assert_eq!(stats.protocol.packets_forwarded, 0);
        }
    });
}

#[test]
fn a_sites_row_follows_its_new_port_within_seconds() {
    simulate(Gateway::Nat, 1, 1, async |machines, state| {
        let before = machines[CENTRE].node.local_addr();
        state.borrow_mut().gateways.restart();
        sleep(14 * S).await;
        let path = machines[5].run(async |node| node.table().rows().await).await.unwrap().unwrap();
        let row = path[0].1.iter().find(|row| row.name() == "site1").unwrap();
        assert_eq!(row.contacts(), [machines[CENTRE].node.local_addr()]);
        assert_ne!(row.contacts(), [before]);
    });
}

#[test]
fn requests_keep_succeeding_after_a_new_port_and_no_site_counts_as_lost() {
    for gateway in NATS {
        simulate(gateway, 2, 1, async |machines, state| {
            serve_echo(&machines[CENTRE]);
            sleep(10 * S).await;
            state.borrow_mut().gateways.restart();
            sleep(5 * S).await;
            for second in 5..30 {
                for asker in [4, CENTRE + 1] {
                    let ask = async |node: &Node| node.topic("echo").request("x").await.map(drop);
                    let answer = machines[asker].run(ask).await.unwrap();
                    assert_eq!(answer, Ok(()), "from {asker}, after {second} s");
                }
                assert!(machines.iter().all(|it| it.node.alarms().is_empty()), "after {second} s");
                sleep(S).await;
            }
        });
    }
}

#[test]
fn members_of_a_routed_network_name_no_forwarders() {
    simulate(Gateway::Routed, 2, 2, async |machines, _| {
        for machine in machines {
            let path = machine.run(async |node| node.table().rows().await).await.unwrap().unwrap();
            let mut rows = path.iter().flat_map(|(_, rows)| rows);
            assert!(rows.all(|row| row.attributes().get("&via").is_none()));
        }
    });
}
