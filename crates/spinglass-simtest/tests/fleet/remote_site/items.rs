//! The remote member begins to follow items that were written long before.

use std::time::Duration;

use spinglass::Draft;
use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass_testbed::seeds;

use super::{Link, REMOTE, SEED, builder, simulation_with, spawn};

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);
const TOPICS: usize = 200;
const KEYS: usize = 10;

async fn publish() {
    let node = builder(SEED).start().await.unwrap();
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
                drop(spawn(SEED, publish()));
                spawn(REMOTE, list()).await.unwrap()
            }));
        }
    }
    assert!(counts.iter().all(|count| *count == TOPICS * KEYS), "{counts:?}");
}
