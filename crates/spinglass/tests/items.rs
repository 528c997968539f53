//! Items on real sockets.

use std::time::{Duration, Instant};

use spinglass::items::{ITEM_BYTES_MAX, ItemError, ItemEvent, ItemWatch, TTL_MAX};
use spinglass::{Draft, Filter, Node, SigningKey};
use spinglass_testbed::{patiently, wait_until};
use tokio::time::sleep;

use crate::common::members;

pub(crate) const HOUR: Duration = Duration::from_secs(3600);

fn ship(speed: i64) -> Draft {
    Draft::from("").header("speed", speed).expect("a valid name")
}

/// Queries the items on `topics`, asserts that the result is complete, and returns their keys.
pub(crate) async fn keys(node: &Node, topics: &str) -> Vec<String> {
    let answer = patiently(node.items().query(topics, None, HOUR)).await.expect("rules allow it");
    assert!(answer.complete);
    answer.items.iter().map(|item| item.key().into()).collect()
}

/// Returns the next item watch event as text, such as "entered a", skipping notices of an
/// incomplete sync.
pub(crate) async fn next(watch: &mut ItemWatch) -> String {
    loop {
        return match patiently(watch.next()).await.expect("the node runs") {
            ItemEvent::Entered(item) => format!("entered {}", item.key()),
            ItemEvent::Changed(item) => format!("changed {}", item.key()),
            ItemEvent::Left(item) => format!("left {}", item.key()),
            ItemEvent::Synced { complete: true } => "synced".into(),
            _ => continue,
        };
    }
}

#[tokio::test]
async fn an_item_watch_reports_items_that_start_matching_change_and_stop_matching() {
    let nodes = members(3, |_, builder| builder).await;
    let items = nodes[0].items();
    items.put("harbour/ships", "a", ship(20), HOUR).await.unwrap();
    items.put("harbour/ships", "b", ship(1), HOUR).await.unwrap();
    let mut watch =
        nodes[1].items().watch("harbour/#", Filter::parse("speed > 15").ok()).await.unwrap();
    assert_eq!([next(&mut watch).await, next(&mut watch).await], ["entered a", "synced"]);
    for (key, speed, event) in [("a", 21, "changed a"), ("b", 16, "entered b"), ("a", 0, "left a")]
    {
        items.put("harbour/ships", key, ship(speed), HOUR).await.unwrap();
        assert_eq!(next(&mut watch).await, event);
    }
    assert_eq!(items.delete("harbour/ships", "b").await, Ok(true));
    assert_eq!(next(&mut watch).await, "left b");
    items.put("harbour/ships", "c", ship(30), HOUR).await.unwrap();
    assert_eq!(next(&mut watch).await, "entered c");
    items.put("harbour/ships", "c", ship(30), Duration::from_secs(2)).await.unwrap();
    // On a busy machine, the short version may expire before it is reported.
    while next(&mut watch).await != "left c" {}
    assert_eq!(nodes[2].stats().await.protocol.packets_received, 0, "it uses no items");
    drop(nodes);
    assert_eq!(patiently(watch.next()).await, Err(ItemError::Closed));
}

#[tokio::test]
async fn items_outlive_their_publisher_which_can_delete_them_after_a_restart() {
    let key = |at: usize| SigningKey::from_seed([at as u8; 32]);
    let mut nodes = members(3, |at, builder| builder.signing_key(key(at))).await;
    assert!(keys(&nodes[0], "ships").await.is_empty());
    let publisher = nodes.pop().unwrap();
    for key in ["a", "b"] {
        publisher.items().put("ships", key, ship(1), HOUR).await.unwrap();
    }
    publisher.close().await.unwrap();
    assert_eq!(keys(&nodes[1], "#").await, ["a", "b"]);
    let again = Node::builder().signing_key(key(2)).seeds([nodes[0].local_addr()]);
    let again = again.start().await.unwrap();
    assert_eq!(again.items().delete("ships", "a").await, Ok(false));
    assert_eq!(keys(&again, "ships").await, ["b"]);
    assert_eq!(keys(&nodes[1], "ships").await, ["b"]);
}

#[tokio::test]
async fn a_slow_item_watcher_skips_intermediate_updates_and_gets_the_current_state() {
    let node = Node::builder().start().await.unwrap();
    let items = node.items();
    items.put("ships", "a", ship(0), HOUR).await.unwrap();
    let mut watch = items.watch("ships", None).await.unwrap();
    assert_eq!([next(&mut watch).await, next(&mut watch).await], ["entered a", "synced"]);
    items.delete("ships", "a").await.unwrap();
    for speed in 0..1_500 {
        items.put("ships", "b", ship(speed), HOUR).await.unwrap();
    }
    assert_eq!([next(&mut watch).await, next(&mut watch).await], ["entered b", "left a"]);
}

#[tokio::test]
async fn an_item_query_is_marked_incomplete_when_the_node_reaches_no_seed() {
    let silent = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let node = Node::builder().seeds(silent.local_addr().ok()).start().await.unwrap();
    node.items().put("ships", "a", ship(0), HOUR).await.unwrap();
    let answer = patiently(node.items().query("ships", None, HOUR)).await.unwrap();
    assert_eq!((answer.items.len(), answer.complete), (1, false));
}

#[tokio::test]
async fn item_operations_with_invalid_arguments_or_beyond_limits_are_refused() {
    let node = Node::builder().start().await.unwrap();
    let (items, long) = (node.items(), "x".repeat(256));
    for (topic, key, ttl) in [
        ("a/#", "k", HOUR),
        ("", "k", HOUR),
        (&long[..249], "k", HOUR),
        ("a", "", HOUR),
        ("a", &long, HOUR),
        ("a", "k", Duration::ZERO),
        ("a", "k", TTL_MAX + HOUR),
    ] {
        assert!(matches!(items.put(topic, key, "", ttl).await, Err(ItemError::Invalid(_))));
    }
    let put =
        async |key: usize, bytes| items.put("0", &key.to_string(), vec![0; bytes], HOUR).await;
    assert!(matches!(put(0, ITEM_BYTES_MAX + 1).await, Err(ItemError::TooLarge(_))));
    for key in 0..64 {
        put(key, 65_000).await.unwrap();
    }
    assert_eq!((put(64, 65_000).await, put(0, 65_000).await), (Err(ItemError::Quota), Ok(())));
    let mut watches = Vec::new();
    for pattern in 0..16 {
        watches.push(items.watch(&format!("{pattern}/+"), None).await.unwrap());
    }
    assert_eq!(items.watch("0/#", None).await.err(), Some(ItemError::TooManyTopics));
    watches.pop();
    assert_eq!(keys(&node, "0/#").await.len(), 64);
}

/// Eight publishers update 10,000 items 500 times a second, at 5 % loss. `ITEM_MEMBERS=32` gives
/// the benchmark's size; otherwise, the fleet has a tenth of the items and 8 members.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_in_four_regions_converge_on_the_same_items_under_load_and_loss() {
    let size = std::env::var("ITEM_MEMBERS").ok().map(|count| count.parse().unwrap());
    let (count, total, updates) = size.map_or((8, 1_000, 200), |count| (count, 10_000, 5_000));
    let nodes =
        members(count, |at, it| it.region(format!("/r{}", at % 4)).datagram_bytes(1200)).await;
    for (seed, node) in (0..).zip(&nodes) {
        node.drop_packets(0.05, seed).unwrap();
    }
    futures_util::future::join_all(nodes.iter().map(|node| keys(node, "ships"))).await;
    let put = async |key: usize, speed| {
        let value = Draft { payload: vec![0; 100].into(), ..ship(speed) };
        nodes[key % 8].items().put("ships", &format!("{key:05}"), value, HOUR).await.unwrap();
    };
    for key in 0..total {
        put(key, 0).await;
    }
    wait_until("all have all items", async || {
        nodes.iter().all(|node| node.items().stats().items == total)
    })
    .await;
    let (reader, moving) = (nodes[count - 1].items(), Filter::parse("speed > 0").ok());
    let mut watch = reader.watch("ships", moving.clone()).await.unwrap();
    let mut delays = Vec::new();
    let read = async {
        while delays.len() < updates {
            if let ItemEvent::Entered(item) = patiently(watch.next()).await.unwrap() {
                delays.push(item.updated().elapsed().unwrap_or_default());
            }
        }
    };
    let write = async {
        let mut interval = tokio::time::interval(Duration::from_millis(2));
        for key in 0..updates {
            interval.tick().await;
            put(key, 1).await;
        }
    };
    tokio::join!(read, write);
    delays.sort_unstable();
    println!("p99 {:?}, index {} bytes", delays[updates * 99 / 100], reader.stats().bytes);
    let expected = reader.query("ships", None, HOUR).await.unwrap().items;
    for run in 0..size.map_or(1, |_| 3) {
        let (started, seeds) = (Instant::now(), [nodes[0].local_addr()]);
        let new =
            Node::builder().region("/r1").datagram_bytes(1200).seeds(seeds).start().await.unwrap();
        new.drop_packets(0.05, run).unwrap();
        let answer = patiently(new.items().query("ships", None, HOUR)).await.unwrap();
        assert!(answer.complete && answer.items == expected, "{} items", answer.items.len());
        println!("a new member has all after {:?}", started.elapsed());
    }
    if size.is_some() {
        nodes[0].drop_packets(1.0, 0).unwrap();
        for key in 0..16 {
            nodes[key % 8].items().delete("ships", &format!("{key:05}")).await.unwrap();
        }
        sleep(Duration::from_secs(60)).await;
        nodes[0].drop_packets(0.05, 0).unwrap();
        let healed = Instant::now();
        let agree = async || nodes.iter().all(|node| node.items().stats().items == total - 16);
        wait_until("all agree", agree).await;
        println!("all agree {:?} after an outage", healed.elapsed());
    }
}

#[tokio::test]
async fn an_item_filter_reads_built_in_columns_unless_a_field_has_the_same_name() {
    let node = members(1, |_, builder| builder.name("dock")).await.remove(0);
    let old = Draft::from("x").header("age", 7_000).unwrap().header("Call-Sign", "PD").unwrap();
    node.items().put("ships", "a", old, HOUR).await.unwrap();
    node.items().put("ships", "b", "y", HOUR).await.unwrap();
    for (condition, key) in [
        ("KEY = 'a'", "a"),
        ("call_sign = 'PD'", "a"),
        ("age = 7000", "a"),
        ("age < 3600 AND updated < expires", "b"),
        ("topic = 'ships' AND publisher = 'dock' AND payload = 'y'", "b"),
    ] {
        let filter = Filter::parse(condition).unwrap();
        let found = node.items().query("ships", Some(&filter), HOUR).await.unwrap();
        assert!(found.items.iter().map(|it| it.key()).eq([key]), "{condition}");
    }
}

#[tokio::test]
async fn a_watch_on_a_node_that_stops_ends_without_reporting_deletions() {
    // Watches go on running while a stopping node writes its state file.
    let directory = tempfile::tempdir().unwrap();
    let node = Node::builder().state_file(directory.path().join("state")).start().await.unwrap();
    // The subscriptions of a stopping node end in no particular order, so one topic proves little.
    let mut watches = Vec::new();
    for number in 0..32 {
        let topic = format!("orders/{number}");
        node.items().put(&topic, "a", ship(1), HOUR).await.unwrap();
        watches.push(node.items().watch(&topic, None).await.unwrap());
    }
    let mut readers = tokio::task::JoinSet::new();
    for mut watch in watches {
        assert_eq!([next(&mut watch).await, next(&mut watch).await], ["entered a", "synced"]);
        readers.spawn(async move {
            while let Ok(event) = watch.next().await {
                assert!(!matches!(event, ItemEvent::Left(_)), "{event:?}");
            }
        });
    }
    node.leave(HOUR).await.unwrap();
    patiently(readers.join_all()).await;
}
