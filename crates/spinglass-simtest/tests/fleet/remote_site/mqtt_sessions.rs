//! Persistent MQTT sessions and missed messages that cross the link.

use std::cell::Cell;
use std::future::poll_fn;
use std::rc::Rc;
use std::time::Duration;

use spinglass::Node;
use spinglass::env::simulated::{self, time};
use spinglass::env::{sleep, timeout};
use spinglass_mqtt::{Broker, Client, Connect, Message, RetainHandling, Rights, SubscribeOptions};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const S: Duration = Duration::from_secs(1);

pub(super) fn link(round_trip_ms: u64, kbit: u32) -> Link {
    let (round_trip, byte_time) = (Duration::from_millis(round_trip_ms), S / 125 / kbit);
    Link { round_trip, byte_time, is_duplex: true, queue: Some(S / 5), ..Link::default() }
}

pub(super) fn login(device: usize) -> Connect {
    let mut login = Connect::default();
    (login.id, login.rights, login.session_expiry) = (device.to_string(), Rights::all(), 86_400);
    login
}

pub(super) async fn start_broker(machine: usize) -> (Node, Broker) {
    let node = builder(machine).state_file("/simulated/state").start().await.unwrap();
    let broker = Broker::start(&node, Some("/simulated/state.mqtt".into())).await.unwrap();
    broker.ready().await;
    (node, broker)
}

async fn subscriber(broker: &Broker, device: usize, topic: &str) -> Client {
    let mut client = broker.connect(login(device)).unwrap();
    let mut options = SubscribeOptions::default();
    (options.qos, options.retain_handling) = (1, RetainHandling::Never);
    client.subscribe(&[(topic.into(), options)]).await.remove(0).unwrap();
    client
}

fn publish(client: &mut Client, topic: &str, bytes: usize) {
    let mut message = Message::default();
    (message.topic, message.payload, message.qos) = (topic.into(), vec![7; bytes].into(), 1);
    client.publish(message, None).unwrap();
}

/// Creates `devices` persistent MQTT sessions with one queued message each, and stops their agent
/// after `wait`.
async fn fill_and_stop(devices: usize, bytes: usize, wait: Duration) {
    let (node, broker) = start_broker(SEED).await;
    sleep(15 * S).await;
    for device in 0..devices {
        let topic = format!("to/{device}");
        publish(&mut subscriber(&broker, device, &topic).await, &topic, bytes);
    }
    sleep(wait).await;
    broker.stop().await;
    // A narrow link may not have carried all messages yet. They are in the history.
    let _ = node.leave(4 * S).await;
}

/// Starts an MQTT broker on `machine`, and returns how many of its sessions have one queued message
/// 90 s into the simulation.
async fn count_sessions(machine: usize) -> usize {
    let (_node, broker) = start_broker(machine).await;
    sleep(90 * S - time()).await;
    broker.clients().iter().filter(|it| it.queued == 1).count()
}

#[test]
fn thousands_of_mqtt_sessions_are_handed_over_across_a_high_latency_link() {
    let taken = simulation_with(1, 2, &link(700, 20_000)).block_on(async {
        drop(spawn(SEED, fill_and_stop(2_000, 20, 20 * S)));
        spawn(REMOTE, count_sessions(REMOTE)).await.unwrap()
    });
    assert_eq!(taken, 2_000);
}

#[test]
fn a_broker_behind_a_narrow_link_does_not_delay_session_handover_to_a_near_one() {
    let taken = simulation_with(1, 3, &link(200, 256)).block_on(async {
        drop(spawn(SEED, fill_and_stop(100, 9_000, S)));
        let [far, near] = [REMOTE, 2].map(|machine| spawn(machine, count_sessions(machine)));
        far.await.unwrap() + near.await.unwrap()
    });
    assert_eq!(taken, 100);
}

#[test]
fn mqtt_sessions_left_on_a_stopped_broker_migrate_over_a_slow_link_once_it_restarts() {
    const DEVICES: usize = 40;
    let seed = spinglass_testbed::seeds(1..2).start;
    let served = simulation_with(seed, 2, &link(200, 256)).block_on(async {
        let remote = spawn(REMOTE, async {
            let ((_node, broker), admitted) = (start_broker(REMOTE).await, Rc::new(Cell::new(0)));
            sleep(35 * S - time()).await;
            for device in 0..DEVICES {
                let (broker, admitted) = (broker.clone(), Rc::clone(&admitted));
                simulated::spawn(async move {
                    while broker.admit(login(device)).await.is_err() {}
                    admitted.set(admitted.get() + 1);
                });
            }
            // The messages cross the link in their stream and in their sessions: 23 s in all.
            sleep(70 * S).await;
            (admitted.get(), broker.clients().iter().filter(|it| it.queued == 1).count())
        });
        spawn(SEED, fill_and_stop(DEVICES, 9_000, Duration::ZERO)).await.unwrap();
        sleep(8 * S).await;
        drop(spawn(SEED, async {
            let _running = start_broker(SEED).await;
            sleep(600 * S).await;
        }));
        remote.await.unwrap()
    });
    assert_eq!(served, (DEVICES, DEVICES));
}

#[test]
fn a_client_that_moves_before_its_replica_waits_for_its_agent_until_that_counts_as_lost() {
    for (outage, is_resumed) in [(3 * S, true), (60 * S, false)] {
        let link = link(2, 100_000);
        let cut_off = Rc::clone(&link.cut_off);
        let is_present = simulation_with(1, 2, &link).block_on(async move {
            drop(spawn(SEED, async move {
                let (_node, broker) = start_broker(SEED).await;
                sleep(20 * S - time()).await;
                let _client = broker.admit(login(0)).await.unwrap();
                cut_off.set(Some(SEED));
                sleep(outage).await;
                cut_off.set(None);
                sleep(600 * S).await;
            }));
            let moved = spawn(REMOTE, async {
                let (_node, broker) = start_broker(REMOTE).await;
                sleep(20 * S + S / 10 - time()).await;
                broker.admit(login(0)).await.unwrap().session_present()
            });
            moved.await.unwrap()
        });
        assert_eq!(is_present, is_resumed, "{outage:?}");
    }
}

#[test]
fn a_client_whose_agent_answers_does_not_wait_until_another_agent_counts_as_lost() {
    let link = link(2, 100_000);
    let cut_off = Rc::clone(&link.cut_off);
    let admitted_at = simulation_with(1, 3, &link).block_on(async move {
        for machine in [SEED, 2] {
            drop(spawn(machine, async move {
                let (_node, broker) = start_broker(machine).await;
                let _client = broker.connect(login(machine)).unwrap();
                sleep(600 * S).await;
            }));
        }
        let moved = spawn(REMOTE, async move {
            let (_node, broker) = start_broker(REMOTE).await;
            sleep(20 * S - time()).await;
            cut_off.set(Some(2));
            assert!(broker.admit(login(SEED)).await.unwrap().session_present());
            time()
        });
        moved.await.unwrap()
    });
    assert!(admitted_at < 22 * S, "{admitted_at:?}");
}

#[test]
fn a_publisher_that_moves_does_not_overtake_its_messages_on_a_narrow_link() {
    const EARLIER: u64 = 100;
    let queued = simulation_with(1, 2, &link(50, 256)).block_on(async {
        drop(spawn(SEED, async {
            let (_node, broker) = start_broker(SEED).await;
            sleep(20 * S - time()).await;
            let mut client = broker.admit(login(1)).await.unwrap();
            // They need over 30 s for the link.
            for _ in 0..EARLIER {
                publish(&mut client, "t", 10_000);
            }
            sleep(600 * S).await;
        }));
        let moved = spawn(REMOTE, async {
            let (_node, broker) = start_broker(REMOTE).await;
            drop(subscriber(&broker, 0, "t").await);
            sleep(22 * S - time()).await;
            let mut admitted = broker.admit(login(1)).await;
            while admitted.is_err() && time() < 120 * S {
                admitted = broker.admit(login(1)).await;
            }
            publish(&mut admitted.unwrap(), "t", 1);
            sleep(150 * S - time()).await;
            broker.clients().iter().map(|it| it.queued).sum::<u64>()
        });
        moved.await.unwrap()
    });
    assert_eq!(queued, EARLIER + 1);
}

#[test]
fn missed_mqtt_messages_cross_a_regions_link_only_once_for_all_of_its_agents() {
    const BYTES: usize = 4_000_000;
    let link = Link { further_machines: 2..5, ..link(50, 4_000) };
    let (cut_off, carried) = (Rc::clone(&link.cut_off), Rc::clone(&link.bytes));
    let queued = simulation_with(1, 5, &link).block_on(async move {
        let subscribers = [REMOTE, 2, 3, 4].map(|machine| {
            spawn(machine, async move {
                let node = builder(machine).region("/remote").start().await.unwrap();
                let broker = Broker::start(&node, None).await.unwrap();
                drop(subscriber(&broker, machine, "t").await);
                sleep(130 * S).await;
                broker.clients()[0].queued
            })
        });
        drop(spawn(SEED, async move {
            let (_node, broker) = start_broker(SEED).await;
            sleep(15 * S).await;
            cut_off.set(Some(SEED));
            sleep(10 * S).await;
            let mut client = broker.connect(login(SEED)).unwrap();
            for _ in 0..400 {
                publish(&mut client, "t", BYTES / 400);
            }
            sleep(45 * S).await;
            cut_off.set(None);
            carried.set(0);
            sleep(600 * S).await;
        }));
        let mut queued = Vec::new();
        for subscriber in subscribers {
            queued.push(subscriber.await.unwrap());
        }
        queued
    });
    assert_eq!(queued, [400; 4]);
    assert!(link.bytes.get() < 2 * BYTES, "{} bytes have crossed the link", link.bytes.get());
}

#[test]
fn a_shared_subscription_gets_each_message_once_even_from_a_broker_unaware_of_it() {
    let received = simulation_with(1, 2, &link(50, 4_000)).block_on(async {
        let first_run = spawn(REMOTE, async {
            let (node, broker) = start_broker(REMOTE).await;
            drop(subscriber(&broker, 0, "$share/group/t").await);
            broker.stop().await;
            node.leave(4 * S).await.unwrap();
        });
        first_run.await.unwrap();
        drop(spawn(SEED, async {
            let (_node, broker) = start_broker(SEED).await;
            let mut client = broker.connect(login(1)).unwrap();
            for number in 0..300 {
                publish(&mut client, "t", number);
                sleep(S / 10).await;
            }
            sleep(600 * S).await;
        }));
        sleep(10 * S).await;
        let second_run = spawn(REMOTE, async {
            let (_node, broker) = start_broker(REMOTE).await;
            let (mut client, mut sizes) = (broker.admit(login(0)).await.unwrap(), Vec::new());
            let mut new = Vec::new();
            while timeout(20 * S, poll_fn(|cx| client.poll_deliveries(cx, &mut new)))
                .await
                .is_some()
            {
                for delivery in std::mem::take(&mut new) {
                    client.acknowledge(delivery.packet_id.unwrap());
                    sizes.push(delivery.message.payload.len());
                }
            }
            sizes.sort_unstable();
            sizes
        });
        second_run.await.unwrap()
    });
    assert_eq!(received, Vec::from_iter(0..300));
}
