//! Requests from the data centre to a worker at the remote site.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Group, Node};

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const MEGABYTE: usize = 1_000_000;

/// Starts an echo worker at the remote site, and runs `ask` in the data centre with the worker's
/// topic. The remote site also subscribes to the topic `bulk`.
fn run<T: 'static>(link: &Link, ask: impl AsyncFnOnce(&Node, Group) -> T + 'static) -> T {
    simulation_with(1, 2, link).block_on(async {
        drop(spawn(REMOTE, async {
            let node = builder(REMOTE).start().await.unwrap();
            let _bulk = node.topic("bulk").subscribe();
            let mut worker = node.topic("echo").serve().await.unwrap();
            while let Some(job) = worker.next().await {
                let payload = job.payload.clone();
                job.reply(payload).unwrap();
            }
        }));
        let result = spawn(SEED, async {
            let node = builder(SEED).start().await.unwrap();
            sleep(20 * S).await;
            ask(&node, node.topic("echo")).await
        });
        result.await.unwrap()
    })
}

#[test]
fn the_default_timeout_suffices_for_a_first_request_over_a_high_latency_path() {
    let answers = [600, 1_100].map(|round_trip_ms| {
        let link = Link { round_trip: round_trip_ms * MS, ..Link::default() };
        let one = run(&link, async |_, echo| echo.request("hello").await.map(drop));
        let all = run(&link, async |_, echo| echo.request_all("hello").await);
        (one, all.map(|all| (all.replies.len(), all.is_partial)))
    });
    assert_eq!(answers, [(Ok(()), Ok((1, false))), (Ok(()), Ok((1, false)))]);
}

#[test]
fn an_explicit_request_timeout_is_not_extended() {
    let link = Link { round_trip: 1_100 * MS, ..Link::default() };
    let (result, took) = run(&link, async |_, echo| {
        let begun = time();
        (echo.request("hello").timeout(2 * S).await, time() - begun)
    });
    assert!(result.is_err() && took < 2 * S + 10 * MS, "{result:?} after {took:?}");
}

#[test]
fn a_large_request_succeeds_over_slow_lossy_and_high_latency_links() {
    // Microseconds per byte, per cent of loss, the round trip in milliseconds, and seconds allowed.
    let cases = [(64, 0, 2, 260), (2, 0, 20, 8), (0, 20, 2, 12), (0, 0, 200, 8), (0, 2, 300, 30)];
    let are_well = cases.map(|case @ (byte_us, loss, round_trip_ms, limit)| {
        let (byte_time, round_trip) = (Duration::from_micros(byte_us), round_trip_ms * MS);
        let link = Link { byte_time, round_trip, loss: f64::from(loss) / 100.0, ..Link::default() };
        let (result, took) = run(&link, async |_, echo| {
            let begun = time();
            (echo.request(vec![7; MEGABYTE]).timeout(600 * S).await.map(drop), time() - begun)
        });
        let queue = link.longest_wait.get();
        println!("{case:?}: {result:?} after {took:?}, with a queue of {queue:?}");
        result.is_ok() && took < limit * S && queue < 700 * MS
    });
    assert_eq!(are_well, [true; 5]);
}

#[test]
fn requests_and_a_bulk_stream_share_a_link_without_starving_each_other() {
    let round_trip = 80 * MS;
    let byte_time = Duration::from_nanos(800);
    let link = Link { round_trip, byte_time, is_duplex: true, ..Link::default() };
    let (slowest, large, published) = run(&link, async |node, echo| {
        let (bulk, published) = (node.topic("bulk"), std::cell::Cell::new(0));
        let publish = async {
            while bulk.publish(vec![0; 1_000]).await.is_ok() {
                published.set(published.get() + 1_000);
            }
        };
        let ask = async {
            echo.request("first").await.unwrap();
            sleep(5 * S).await;
            let mut slowest = Duration::ZERO;
            for _ in 0..50 {
                sleep(200 * MS).await;
                let begun = time();
                echo.request("small").await.unwrap();
                slowest = slowest.max(time() - begun);
            }
            let (begun, before) = (time(), published.get());
            echo.request(vec![7; MEGABYTE]).timeout(60 * S).await.unwrap();
            (slowest, time() - begun, published.get() - before)
        };
        tokio::select! {
            biased;
            result = ask => result,
            () = publish => unreachable!(),
        }
    });
    println!("small requests: {slowest:?}; a large one: {large:?}, beside {published} bytes");
    assert!(slowest < 3 * round_trip + 100 * MS);
    // The request and its reply need 2.4 s of the link, which carries 1.25 MB a second.
    assert!(large < 10 * S && published > MEGABYTE);
}

#[test]
fn only_the_first_requests_to_a_member_are_signed_also_after_a_long_pause() {
    let signatures = run(&Link::default(), async |node, echo| {
        let mut counts = Vec::new();
        for _ in 0..2 {
            let before = node.stats().await.protocol.signatures_made;
            for _ in 0..50 {
                assert_eq!(echo.request("hello").await.unwrap().payload, "hello");
            }
            counts.push(node.stats().await.protocol.signatures_made - before);
            sleep(400 * S).await;
        }
        counts
    });
    assert!(signatures.iter().all(|count| (1..15).contains(count)), "{signatures:?}");
}
