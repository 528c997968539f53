//! Large transfers to the remote site, over 1 Mbit/s, while the data centre uses the store.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::{sleep, timeout};
use spinglass::{Event, Keep, Locked, Node, Start, Store, Subscription, VotingRole};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn, start_node};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const BYTE_TIME: Duration = Duration::from_micros(8);
/// The time at which the transfer begins.
const START: Duration = Duration::from_secs(40);
const MEGABYTE: usize = 1_000_000;

#[derive(Debug)]
struct Outcome {
    /// The transfer's duration relative to the minimum that its payload needs. The bytes on the
    /// link are likewise relative to the payload size.
    time: f64,
    bytes: f64,
    slowest_local_write: Duration,
}

impl Outcome {
    fn is_well(&self) -> bool {
        self.time < 2.0 && self.bytes < 2.0 && self.slowest_local_write < 600 * MS
    }
}

/// Returns a link with a round trip of 80 ms, whose 1 Mbit/s is shared by both directions.
fn narrow_link() -> Link {
    Link { round_trip: 80 * MS, byte_time: BYTE_TIME, ..Link::default() }
}

/// Runs `send` in the data centre and `receive` at the remote agent to transfer `bytes`. Measures
/// the transfer, and the latency of local store writes meanwhile.
fn run(
    link: Link,
    (role, bytes): (VotingRole, usize),
    send: impl AsyncFnOnce(&Node, &Store) + 'static,
    receive: impl AsyncFnOnce(&Node, &Store) + 'static,
) -> Outcome {
    let seed = spinglass_testbed::seeds(1..2).start;
    let outcome = simulation_with(seed, 3, &link).block_on(async move {
        let counted = link.bytes.clone();
        let remote = start_node(REMOTE, Some(role), async move |node, store| {
            sleep(20 * S).await;
            store.get("small").await.unwrap();
            receive(node, store).await;
            (time() - START, counted.get())
        });
        drop(start_node(2, Some(VotingRole::Auto), async |_, store| {
            sleep(15 * S).await;
            store.get("small").await.unwrap();
            std::future::pending::<()>().await;
        }));
        let local = start_node(SEED, Some(VotingRole::Auto), async move |node, store| {
            sleep(10 * S).await;
            store.set("small", "value", None).await.unwrap();
            sleep(START - time()).await;
            link.bytes.set(0);
            let mut slowest_local_write = Duration::ZERO;
            let write = async {
                sleep(500 * MS).await;
                loop {
                    let begun = time();
                    store.set("small", "value", None).await.unwrap();
                    slowest_local_write = slowest_local_write.max(time() - begun);
                    sleep(500 * MS).await;
                }
            };
            let (took, carried) = tokio::select! {
                biased;
                (result, ()) = async { tokio::join!(remote, send(node, store)) } => result.unwrap(),
                () = write => unreachable!(),
            };
            let time = took.div_duration_f64(link.byte_time * bytes as u32);
            Outcome { time, bytes: carried as f64 / bytes as f64, slowest_local_write }
        });
        local.await.unwrap()
    });
    println!("{bytes} bytes to a {role:?}: {outcome:?}");
    outcome
}

fn write_and_read(link: Link, role: VotingRole, count: usize, bytes: usize) -> Outcome {
    let write = async move |_: &Node, store: &Store| {
        for number in (0..count).rev() {
            store.set(&format!("large{number}"), vec![7; bytes], None).await.unwrap();
        }
    };
    let read = async |_: &Node, store: &Store| {
        sleep(START - time()).await;
        while !matches!(store.get("large0").await, Ok(Some(_))) {
            assert!(time() < START + 120 * S, "the remote agent does not serve");
            sleep(200 * MS).await;
        }
    };
    run(link, (role, count * bytes), write, read)
}

#[test]
fn a_remote_voter_catches_up_after_large_writes_without_delaying_local_writes() {
    let cases = [(1, MEGABYTE), (20, 100_000), (200, 10_000)];
    let is_well =
        |(count, bytes)| write_and_read(narrow_link(), VotingRole::Auto, count, bytes).is_well();
    assert_eq!(cases.map(is_well), [true; 3]);
}

/// The last packets of the writes are queued for the link for longer than any member buffers them
/// for repair.
#[test]
fn a_remote_voting_replica_catches_up_over_a_lossy_link() {
    let link = || Link { is_duplex: true, queue: Some(100 * MS), loss: 0.01, ..narrow_link() };
    let cases = [(1, MEGABYTE), (20, 100_000), (200, 10_000)];
    let times =
        cases.map(|(count, bytes)| write_and_read(link(), VotingRole::Auto, count, bytes).time);
    assert!(times.iter().all(|time| *time < 2.0), "{times:?}");
}

/// On this link, transmitting one datagram takes longer than the idle time after which a stream's
/// last packet is announced.
#[test]
fn a_remote_voting_replica_catches_up_over_a_250_kbit_link() {
    let link = Link { is_duplex: true, queue: Some(100 * MS), loss: 0.01, ..narrow_link() };
    let outcomes = [(10, 100_000), (1, MEGABYTE), (100, 10_000)].map(|(count, bytes)| {
        let link = Link { byte_time: 4 * BYTE_TIME, ..link.clone() };
        write_and_read(link, VotingRole::Auto, count, bytes)
    });
    assert!(outcomes.iter().all(|it| it.time < 2.0 && it.bytes < 2.5), "{outcomes:?}");
}

#[test]
fn a_remote_client_reads_a_large_value_and_delays_no_local_write() {
    assert!(write_and_read(narrow_link(), VotingRole::Client, 1, MEGABYTE).is_well());
}

#[test]
fn a_topic_backlogged_on_a_narrow_link_does_not_delay_local_store_writes() {
    let publish = async |node: &Node, _: &Store| {
        let topic = node.topic("bulk");
        for number in 0..3 {
            topic.publish(vec![number; MEGABYTE]).await.unwrap();
        }
    };
    let receive = async |node: &Node, _: &Store| receive(node.topic("bulk").subscribe(), 3).await;
    assert!(run(narrow_link(), (VotingRole::Auto, 3 * MEGABYTE), publish, receive).is_well());
}

/// The publisher's rate limit keeps its send queue, which both topics share, from ever becoming
/// empty.
#[test]
fn a_busy_local_topic_does_not_starve_large_messages_for_a_remote_subscriber() {
    let link = narrow_link();
    let has_arrived = simulation_with(1, 3, &link).block_on(async {
        drop(spawn(2, async {
            let node = builder(2).start().await.unwrap();
            let mut local = node.topic("local").subscribe();
            while local.next().await.is_some() {}
        }));
        drop(spawn(SEED, async {
            let node = builder(SEED).pace(400_000, 64 << 10).start().await.unwrap();
            let (local, bulk) = (node.topic("local"), node.topic("bulk"));
            sleep(20 * S).await;
            for number in 0..3 {
                bulk.publish(vec![number; MEGABYTE / 2]).await.unwrap();
            }
            while local.publish(vec![0; 1_000]).await.is_ok() {}
        }));
        let remote = spawn(REMOTE, async {
            let node = builder(REMOTE).start().await.unwrap();
            timeout(50 * S, receive(node.topic("bulk").subscribe(), 3)).await.is_some()
        });
        remote.await.unwrap()
    });
    assert!(has_arrived);
}

/// Publishes a message that needs 10 s to cross the link, and closes the publisher. One remote
/// subscriber is too few to slow the publisher, so the message waits in that path's queue. Returns
/// whether the close succeeded, and whether the local and the remote subscriber got the message.
fn close_within(deadline: Duration, is_cut_off: bool) -> [bool; 3] {
    let link = Link { loss: 0.02, ..narrow_link() };
    simulation_with(1, 3, &link).block_on(async move {
        let is_closed = spawn(2, async move {
            let node = builder(2).start().await.unwrap();
            sleep(20 * S).await;
            link.cut_off.set(is_cut_off.then_some(REMOTE));
            node.topic("bulk").publish(vec![0; MEGABYTE]).await.unwrap();
            node.close_within(deadline).await.is_ok()
        });
        let [local, remote] = [SEED, REMOTE].map(|machine| {
            spawn(machine, async move {
                let node = builder(machine).start().await.unwrap();
                let mut bulk = node.topic("bulk").subscribe();
                let message =
                    async { while !matches!(bulk.next().await.unwrap(), Event::Message(_)) {} };
                let received = timeout(60 * S, message).await;
                sleep(30 * S).await;
                received.is_some()
            })
        });
        [is_closed.await, local.await, remote.await].map(Result::unwrap)
    })
}

#[test]
fn closing_a_publisher_waits_until_its_last_message_has_crossed_a_slow_link() {
    assert_eq!(close_within(30 * S, false), [true; 3]);
}

#[test]
fn closing_a_publisher_fails_if_packets_are_still_queued_at_the_deadline() {
    assert_eq!(close_within(3 * S, false)[..2], [false, true]);
}

#[test]
fn closing_a_publisher_succeeds_although_packets_are_queued_for_a_dead_subscriber() {
    assert_eq!(close_within(5 * S, true), [true, true, false]);
}

/// Serving each of the 100 backlogged topics once takes the link a second, which a store write must
/// not wait for.
#[test]
fn store_writes_overtake_many_topics_that_are_backlogged_on_a_narrow_link() {
    let link = Link { is_duplex: true, queue: Some(100 * MS), ..narrow_link() };
    let mut times = simulation_with(1, 2, &link).block_on(async {
        drop(start_node(REMOTE, Some(VotingRole::Auto), async |node, store| {
            let mut bulk = node.groups("bulk/+").unwrap().subscribe();
            sleep(20 * S).await;
            store.get("small").await.unwrap();
            while bulk.next().await.is_some() {}
        }));
        let times = start_node(SEED, Some(VotingRole::Auto), async |node, store| {
            sleep(10 * S).await;
            store.set("small", "value", None).await.unwrap();
            sleep(START - time()).await;
            let publish = async {
                for number in (0..100).cycle() {
                    node.topic(&format!("bulk/{number}")).publish(vec![0; 5_000]).await.unwrap();
                }
            };
            let write = async {
                let mut times = Vec::new();
                for _ in 0..20 {
                    sleep(S).await;
                    let begun = time();
                    store.set("small", "value", None).await.unwrap();
                    times.push(time() - begun);
                }
                times
            };
            tokio::select! {
                biased;
                times = write => times,
                () = publish => unreachable!(),
            }
        });
        times.await.unwrap()
    });
    times.sort_unstable();
    println!("{times:.0?}");
    assert!(times[times.len() / 2] < 3 * link.round_trip + 100 * MS);
}

/// The messages are only seconds old when the subscription starts, so they count as recent packets
/// as well as retained ones.
#[test]
fn a_late_subscriber_gets_large_retained_messages() {
    let publish = async |node: &Node, _: &Store| {
        let topic = node.topic("map");
        topic.keep(Keep::Last(25));
        for number in 0..5 {
            topic.publish(vec![number; MEGABYTE / 2]).await.unwrap();
        }
        sleep(20 * S).await;
    };
    let receive = async |node: &Node, _: &Store| {
        sleep(START + 7 * S - time()).await;
        receive(node.topic("map").subscribe_from(Start::Buffered), 5).await;
    };
    assert!(run(narrow_link(), (VotingRole::Auto, 5 * MEGABYTE / 2), publish, receive).time < 3.0);
}

/// Waits for `count` numbered messages, without a gap.
async fn receive(mut subscription: Subscription, count: u8) {
    let mut numbers = Vec::new();
    while numbers.len() < count.into() {
        match subscription.next().await.unwrap() {
            Event::Message(message) => numbers.push(message.payload[0]),
            event => assert!(!matches!(event, Event::Gap(_)), "{event:?}"),
        }
    }
    assert!(numbers.into_iter().eq(0..count));
}

#[test]
fn all_voters_keep_their_locks_while_a_large_write_crosses_a_lossy_link() {
    for (seed, writer) in (0..).zip([SEED, REMOTE]) {
        let link = Link {
            round_trip: 80 * MS,
            byte_time: BYTE_TIME,
            is_duplex: true,
            loss: 0.01,
            ..Link::default()
        };
        simulation_with(seed, 3, &link).block_on(async move {
            let keepers = [REMOTE, SEED, 2].map(|machine| {
                start_node(machine, Some(VotingRole::Auto), async move |_, store| {
                    sleep(if machine == SEED { 10 * S } else { 20 * S }).await;
                    let lock = store.lock(&machine.to_string(), false, None).await.unwrap();
                    let Locked::Held(guard) = lock else { panic!("the lock is free") };
                    sleep(START - time()).await;
                    if machine == writer {
                        timeout(50 * S, store.set("key", vec![7; MEGABYTE], None))
                            .await
                            .unwrap()
                            .unwrap();
                        println!("the write at {writer} took {:?}", time() - START);
                    }
                    sleep(START + 60 * S - time()).await;
                    guard.is_held()
                })
            });
            for (machine, is_held) in keepers.into_iter().enumerate() {
                assert!(is_held.await.unwrap(), "at {machine}, after a write at {writer}");
            }
        });
    }
}
