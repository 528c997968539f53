//! The remote member begins to follow items that were written long before.

use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{Builder, Draft};
use spinglass_testbed::seeds;

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const TOPICS: usize = 200;
const KEYS: usize = 10;

async fn publish(builder: Builder) {
    let node = builder.start().await.unwrap();
    for number in 0..TOPICS * KEYS {
        let (topic, key) = (format!("items/{}", number / KEYS), number.to_string());
        node.items().put(&topic, &key, Draft::from(vec![7; 100]), 3_600 * S).await.unwrap();
    }
    std::future::pending::<()>().await;
}

/// The number of items in the first answer that is marked as complete.
async fn list() -> usize {
    let node = builder(REMOTE).start().await.unwrap();
    sleep(30 * S).await;
    let answer = node.items().query("items/#", None, 300 * S).await.unwrap();
    println!("{} items after {:.0?}", answer.items.len(), time() - 30 * S);
    assert!(answer.complete);
    answer.items.len()
}

/// The link is too narrow to carry the announcements of all 200 topics within the time that the
/// querying member waits for them.
#[test]
fn an_item_query_marked_complete_has_the_items_of_all_topics_despite_a_narrow_link() {
    let mut counts = Vec::new();
    for seed in seeds(0..3) {
        for (round_trip, loss) in [(80 * MS, 0.0), (600 * MS, 0.02)] {
            let (byte_time, queue) = (8 * MS / 256, Some(100 * MS));
            let link =
                Link { round_trip, byte_time, queue, loss, is_duplex: true, ..Link::default() };
            counts.push(simulation_with(seed, 2, &link).block_on(async {
                drop(spawn(SEED, publish(builder(SEED))));
                spawn(REMOTE, list()).await.unwrap()
            }));
        }
    }
    assert!(counts.iter().all(|count| *count == TOPICS * KEYS), "{counts:?}");
}

/// The seed still answers, so the reader sees no congestion, and its wait for announcements ends.
#[test]
fn an_item_query_waits_for_a_holder_of_its_region_whose_link_suddenly_stalls() {
    const READER: usize = 2;
    for (pattern, count) in [("items/7", KEYS), ("items/#", TOPICS * KEYS)] {
        let link = Link { round_trip: MS, ..Link::default() };
        let delay = Rc::clone(&link.upload_delay);
        let list = async move {
            let node = builder(READER).start().await.unwrap();
            sleep(30 * S).await;
            delay.set(3 * S);
            let recover = async {
                sleep(2 * S + 200 * MS).await;
                delay.set(Duration::ZERO);
            };
            let items = node.items();
            tokio::join!(items.query(pattern, None, 300 * S), recover).0.unwrap()
        };
        let answer = simulation_with(0, 3, &link).block_on(async {
            drop(spawn(SEED, async {
                let _node = builder(SEED).start().await.unwrap();
                std::future::pending::<()>().await;
            }));
            drop(spawn(REMOTE, publish(builder(REMOTE).region("/central"))));
            spawn(READER, list).await.unwrap()
        });
        assert_eq!((answer.complete, answer.items.len()), (true, count), "{pattern}");
    }
}
