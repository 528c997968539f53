//! Many paths share the link.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Event, Node, Store, StoreOptions, VotingRole};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
/// The time at which the fleet has formed.
const START: Duration = Duration::from_secs(30);

fn link(kbit: u32, queue: Duration) -> Link {
    let (round_trip, byte_time) = (80 * MS, 8 * MS / kbit);
    Link { round_trip, byte_time, is_duplex: true, queue: Some(queue), ..Link::default() }
}

async fn publish(node: &Node, count: u32, interval: Duration) {
    for number in 0..count {
        sleep((START + interval * number).saturating_sub(time())).await;
        node.topic("news").publish(vec![7; 300]).await.unwrap();
    }
    std::future::pending::<()>().await;
}

/// Receives `count` messages and returns their mean delivery latency. Panics on a gap.
async fn receive(node: &Node, count: u32, interval: Duration) -> Duration {
    let (mut events, mut number, mut delays) = (node.topic("news").subscribe(), 0, Duration::ZERO);
    while number < count {
        match events.next().await.unwrap() {
            Event::Message(_) => {
                delays += time() - (START + interval * number);
                number += 1;
            }
            Event::Gap(gap) => panic!("{gap:?}"),
            _ => (),
        }
    }
    // Others may need its packets.
    sleep(10 * S).await;
    delays / count
}

/// Each subscriber is alone in its region, so eight copies of each message are sent at once. They
/// use an eighth of the link's capacity, but its queue holds only one copy.
#[test]
fn a_low_rate_stream_to_many_regions_stays_fast_despite_a_short_link_queue() {
    const MESSAGES: u32 = 60;
    let slowest = simulation_with(1, 9, &link(256, 10 * MS)).block_on(async {
        drop(spawn(REMOTE, async {
            publish(&builder(REMOTE).start().await.unwrap(), MESSAGES, S).await;
        }));
        let subscribe = |machine| {
            spawn(machine, async move {
                let node = builder(machine).region(format!("/r{machine}")).start().await.unwrap();
                receive(&node, MESSAGES, S).await
            })
        };
        let mut slowest = Duration::ZERO;
        for delay in (SEED..9).map(subscribe).collect::<Vec<_>>() {
            slowest = slowest.max(delay.await.unwrap());
        }
        slowest
    });
    println!("the slowest subscriber waits {slowest:.0?} on average");
    assert!(slowest < 300 * MS);
}

/// Three servers are in the data centre, and five replicas at the remote site.
#[test]
fn replicas_behind_a_full_link_do_not_stall_a_local_quorum() {
    let link = Link { further_machines: 4..8, ..link(256, 100 * MS) };
    let slowest = simulation_with(1, 8, &link).block_on(async {
        let start = |machine| {
            spawn(machine, async move {
                let (region, role) = match machine {
                    SEED..4 => ("/central", VotingRole::Server),
                    _ => ("/remote", VotingRole::Auto),
                };
                // Two slow syncs at once would stall the quorum too.
                spinglass::env::simulated::with_disk(|disk| disk.sync_time = Some(5 * MS));
                let builder = builder(machine).region(region).state_file("/simulated/state");
                let node = builder.start().await.unwrap();
                let options = StoreOptions::default().machine(&machine.to_string());
                let store = Store::with_options(&node, options.agent().role(role));
                sleep(if machine == SEED { 10 * S } else { 15 * S }).await;
                store.get("key").await.unwrap();
                sleep(START - time()).await;
                let mut slowest = Duration::ZERO;
                while time() < START + 20 * S || machine != SEED {
                    let begun = time();
                    if machine == SEED {
                        store.set("key", vec![7; 4_000], None).await.unwrap();
                    }
                    slowest = slowest.max(time() - begun);
                    sleep(50 * MS).await;
                }
                slowest
            })
        };
        (0..8).map(start).collect::<Vec<_>>().remove(SEED).await.unwrap()
    });
    assert!(slowest < 100 * MS, "a write takes {slowest:?}");
}

/// Random loss on many lightly used paths looks like a shared bottleneck link, until one path
/// delivers at a higher rate.
#[test]
fn a_1_mb_request_completes_in_12_s_in_a_group_with_20_percent_packet_loss() {
    let link = Link { round_trip: 2 * MS, loss: 0.2, ..Link::default() };
    let run = |seed| {
        simulation_with(seed, 7, &link).block_on(async {
            let start = |machine| {
                spawn(machine, async move {
                    let node = builder(machine).region("/").start().await.unwrap();
                    let (echo, _news) = (node.topic("echo"), node.topic("news").subscribe());
                    if machine == SEED {
                        let mut worker = echo.serve().await.unwrap();
                        worker.next().await.unwrap().reply("done").unwrap();
                    }
                    while time() < START || machine != REMOTE {
                        node.topic("news").publish("hello").await.unwrap();
                        sleep(S).await;
                    }
                    let begun = time();
                    echo.request(vec![7; 1_000_000]).timeout(600 * S).await.unwrap();
                    time() - begun
                })
            };
            (0..7).map(start).collect::<Vec<_>>().remove(REMOTE).await.unwrap()
        })
    };
    let times: Vec<Duration> = spinglass_testbed::seeds(0..4).map(run).collect();
    println!("{times:.1?}");
    assert!(times.iter().all(|time| *time < 12 * S));
}
