//! The Rust program of `tests/benchmarks/each_interface.py`. It uses only the public API.
//!
//! ```text
//! spinglass-bench KEY SEED serve
//! spinglass-bench KEY SEED WORK SIZE    prints a rate per second
//! ```

use std::cell::Cell;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use bytes::Bytes;
use futures_util::future::try_join_all;
use spinglass::{Draft, Locked, Node, Store, StoreOptions, VotingRole};

const RUN_TIME: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// The server's workers take a moment to be known.
const SETTLE_TIME: Duration = Duration::from_secs(1);
const TASKS: usize = 16;
/// A run of jobs has at most this many, and at most this many bytes.
const JOBS_MAX: usize = 100_000;
const JOB_BYTES_MAX: usize = 40_000_000;
const ITEM_TTL: Duration = Duration::from_secs(30);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let words = Vec::from_iter(std::env::args().skip(1));
    let [key, seed, work, size @ ..] = &words[..] else {
        bail!("usage: spinglass-bench KEY SEED serve | WORK SIZE");
    };
    let builder = Node::builder().seed_names([seed.as_str()]).group_key_file(key).region("/site");
    let node = builder.bind((Ipv4Addr::UNSPECIFIED, 0).into()).start().await?;
    node.wait_for_members_within(2, REQUEST_TIMEOUT).await?;
    node.wait_until_synchronized().await?;
    let Some(size) = size.first() else { return serve(&node).await };
    tokio::time::sleep(SETTLE_TIME).await;
    println!("{}", measure(&node, work, size.parse()?).await?);
    Ok(node.close().await?)
}

async fn serve(node: &Node) -> Result<()> {
    let mut requests = node.topic("rust/echo").serve().await?;
    let mut jobs = node.topic("rust/work").subscribe_queue("workers").await?;
    loop {
        tokio::select! {
            biased;
            Some(request) = requests.next() => {
                let payload = request.payload.clone();
                request.reply(payload)?;
            }
            Some(job) = jobs.next() => drop(job),
            else => return Ok(()),
        }
    }
}

async fn measure(node: &Node, work: &str, size: usize) -> Result<f64> {
    let body = Bytes::from(vec![b'x'; size]);
    match work {
        "requests" => {
            let topic = node.topic("rust/echo");
            let ask = async || Ok(topic.request(body.clone()).timeout(REQUEST_TIMEOUT).await?);
            repeat(TASKS, ask).await
        }
        "jobs" => {
            let (topic, count) = (node.topic("rust/work"), JOBS_MAX.min(JOB_BYTES_MAX / size));
            let began = Instant::now();
            for _ in 0..count {
                topic.publish(body.clone()).await?;
            }
            topic.wait_for_jobs().await?;
            Ok(rate(count, began))
        }
        "journal" => {
            let _store = client_of_store(node);
            let journal = node.journals().open("books").await?;
            let publish = async || Ok(journal.publish("books", body.clone()).await?.await?);
            publish().await?;
            repeat(TASKS, publish).await
        }
        "writes" => {
            let store = client_of_store(node);
            store.set("key", body.clone(), None).await?;
            repeat(TASKS, async || Ok(store.set("key", body.clone(), None).await?)).await
        }
        "reads" => {
            let store = client_of_store(node);
            store.set("key", body, None).await?;
            repeat(TASKS, async || Ok(store.get("key").await?)).await
        }
        "locks" => {
            let store = client_of_store(node);
            store.get("key").await?;
            let take = async || match store.lock("lock", true, None).await? {
                Locked::Held(guard) => Ok(guard.release(false).await?),
                _ => bail!("the lock was not granted"),
            };
            repeat(size, take).await
        }
        "items" => {
            let (topic, began) = (format!("rust{size}"), Instant::now());
            for key in 0..size {
                let ship = Draft::default().header("speed", 1)?;
                node.items().put(&topic, &key.to_string(), ship, ITEM_TTL).await?;
            }
            Ok(rate(size, began))
        }
        _ => bail!("unknown work {work:?}"),
    }
}

fn client_of_store(node: &Node) -> Store {
    Store::with_options(node, StoreOptions::default().role(VotingRole::Client))
}

/// Lets each of so many tasks repeat `step`, and returns their joint rate.
async fn repeat<T>(tasks: usize, step: impl AsyncFn() -> Result<T>) -> Result<f64> {
    let (began, count) = (Instant::now(), Cell::new(0));
    let task = async |_| {
        while began.elapsed() < RUN_TIME {
            step().await?;
            count.update(|count| count + 1);
        }
        anyhow::Ok(())
    };
    try_join_all((0..tasks).map(&task)).await?;
    Ok(rate(count.get(), began))
}

fn rate(count: usize, began: Instant) -> f64 {
    count as f64 / began.elapsed().as_secs_f64()
}
