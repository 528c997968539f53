//! Calls and snapshots of the store, on the connections that cross the remote site's link.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Node, Store, VotingRole};

use super::{Link, REMOTE, SEED, simulation_with, start_node};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
/// The simulated time by which the data centre's servers have written the test values to the store.
const START: Duration = Duration::from_secs(30);
const MEGABYTE: usize = 1_000_000;

fn link(kbit: u32, round_trip_ms: u32, loss: f64) -> Link {
    let (round_trip, byte_time) = (round_trip_ms * MS, 8 * MS / kbit);
    Link { round_trip, byte_time, loss, is_duplex: true, ..Link::default() }
}

/// Writes `values` values of 1 MB to a store of three servers, then runs `remote` at the remote
/// agent. Machine `SEED` publishes on the topic `bulk` at full speed once a message arrives on the
/// topic `wanted`.
fn run<T: 'static>(
    (seed, link): (u64, &Link),
    (values, role): (usize, VotingRole),
    remote: impl AsyncFnOnce(&Node, &Store) -> T + 'static,
) -> T {
    simulation_with(seed, 4, link).block_on(async move {
        for machine in 1..4 {
            drop(start_node(machine, Some(VotingRole::Server), async move |node, store| {
                sleep(10 * S).await;
                for number in (0..values).filter(|_| machine == SEED) {
                    store.set(&format!("large{number}"), vec![7; MEGABYTE], None).await.unwrap();
                }
                let (mut wanted, bulk) = (node.topic("wanted").subscribe(), node.topic("bulk"));
                while !matches!(wanted.next().await, Some(spinglass::Event::Message(_))) {}
                while machine == SEED && bulk.publish(vec![0; 10_000]).await.is_ok() {}
                std::future::pending::<()>().await;
            }));
        }
        sleep(START).await;
        start_node(REMOTE, Some(role), remote).await.unwrap()
    })
}

/// At 128 kbit/s, the 1 MB value alone takes 62 s to cross the link.
#[test]
fn a_large_read_over_a_slow_link_neither_times_out_nor_blocks_small_reads() {
    let client = (1, VotingRole::Client);
    let (took, slowest) = run((1, &link(128, 80, 0.0)), client, async |_, store| {
        sleep(10 * S).await;
        store.get("small").await.unwrap();
        let (begun, mut slowest) = (time(), Duration::ZERO);
        let small_reads = async {
            loop {
                sleep(2 * S).await;
                let begun = time();
                store.get("small").await.unwrap();
                slowest = slowest.max(time() - begun);
            }
        };
        tokio::select! {
            biased;
            read = store.get("large0") => assert_eq!(read.unwrap().unwrap().value.len(), MEGABYTE),
            () = small_reads => (),
        }
        (time() - begun, slowest)
    });
    println!("a large read took {took:?}, and the slowest small one {slowest:?}");
    assert!(took < 100 * S && slowest < 2 * S);
}

/// The snapshot holds 20 values of 1 MB each, plus 16 MiB of the store's history.
#[test]
fn a_new_replica_gets_its_snapshot_within_twice_the_time_that_the_link_needs() {
    let snapshot = 20 * MEGABYTE + (16 << 20);
    let is_well = |(round_trip_ms, loss)| {
        let link = link(20_000, round_trip_ms, loss);
        let took = run((1, &link), (20, VotingRole::Auto), async |_, store| {
            while store.status().is_none_or(|it| it.view.members.is_empty()) {
                drop(spinglass::env::timeout(S / 10, store.get("small")).await);
                sleep(S / 10).await;
                assert!(time() < START + 300 * S, "the replica does not serve");
            }
            time() - START
        });
        let time = took.div_duration_f64(link.byte_time * snapshot as u32);
        let bytes = link.bytes.get() as f64 / snapshot as f64;
        println!("{round_trip_ms} ms, {loss} loss: {time:.2} of the time, {bytes:.2} of the bytes");
        time < 2.0 && bytes < 1.5
    };
    assert_eq!([(80, 0.0), (300, 0.02), (600, 0.0)].map(is_well), [true; 3]);
}

#[test]
fn a_store_read_sharing_a_link_with_a_bulk_stream_takes_at_most_three_round_trips() {
    let is_well = |round_trip_ms| {
        let link = link(20_000, round_trip_ms, 0.0);
        let mut times = run((1, &link), (1, VotingRole::Client), async |node, store| {
            let mut bulk = node.topic("bulk").subscribe();
            spinglass::env::spawn(async move { while bulk.next().await.is_some() {} });
            sleep(10 * S).await;
            store.get("small").await.unwrap();
            node.topic("wanted").publish("").await.unwrap();
            let mut times = Vec::new();
            for _ in 0..20 {
                sleep(S / 2).await;
                let begun = time();
                store.get("small").await.unwrap();
                times.push(time() - begun);
            }
            times
        });
        times.sort_unstable();
        println!("at {round_trip_ms} ms, beside {} bytes: {times:.0?}", link.bytes.get());
        link.bytes.get() > 10 * MEGABYTE && times[18] < (3 * round_trip_ms + 100) * MS
    };
    assert_eq!([80, 300].map(is_well), [true; 2]);
}
