//! The store's promise while packets are lost and agents die: every call takes effect at one moment
//! between its begin and its end.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use spinglass::{Builder, Node, OrderedError, Position, Store, StoreError};
use spinglass_testbed::{patiently, wait_until};
use tokio::time::{sleep, timeout};

use crate::common::history::{Call, KEYS, check};
use crate::common::members;

type Calls = Arc<Mutex<Vec<Call>>>;

/// The timeout after which a test client treats a store request as lost, since its agent may be
/// dead.
const PATIENCE: Duration = Duration::from_secs(10);

/// Reads and writes store keys, recording each completed request in `history`, until `stop` is set.
async fn work(store: Store, client: usize, history: Calls, stop: Arc<AtomicBool>) {
    for number in 0.. {
        if stop.load(Ordering::Relaxed) {
            return;
        }
        let key = (client + number) % KEYS;
        let (name, begun) = (format!("key{key}"), Instant::now());
        let is_write = (client + number / KEYS).is_multiple_of(2);
        let done = if is_write {
            let value = format!("{client}/{number}");
            let set = timeout(PATIENCE, store.set(&name, value.clone(), None)).await;
            set.ok().and_then(Result::ok).map(|revision| (revision, value))
        } else {
            let entry = timeout(PATIENCE, store.get(&name)).await;
            entry.ok().and_then(Result::ok).map(|entry| match entry {
                Some(entry) => (entry.revision, String::from_utf8_lossy(&entry.value).into()),
                None => (Position(0), String::new()),
            })
        };
        let ended = Instant::now();
        if let Some((revision, value)) = done {
            let revision = revision.0;
            let call = Call { key, is_write, begun, ended, revision, value };
            history.lock().expect("no client panics").push(call);
        }
        sleep(Duration::from_millis(3)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_store_stays_linearizable_while_agents_die_and_packets_are_lost() {
    let lossy = |index: usize, builder: Builder| builder.drop_probability(0.03, index as u64);
    let mut nodes: Vec<Node> = members(5, lossy).await;
    let stores: Vec<Store> = nodes.iter().map(Store::new).collect();
    let (history, stop) = (Calls::default(), Arc::new(AtomicBool::new(false)));
    let clients: Vec<_> = (0..8)
        .map(|client| {
            let store = stores[client % 3].clone();
            tokio::spawn(work(store, client, Arc::clone(&history), Arc::clone(&stop)))
        })
        .collect();
    let serves = async || {
        let before = history.lock().unwrap().len();
        wait_until("200 more calls end", async || history.lock().unwrap().len() > before + 200)
            .await;
    };
    // Two of five agents die, one after the other; another one comes.
    serves().await;
    let keepers = |store: &Store| store.status().map(|status| status.view.keepers.len());
    wait_until("all keep the store", async || stores.iter().all(|it| keepers(it) == Some(5))).await;
    serves().await;
    drop(nodes.pop());
    serves().await;
    let late = lossy(9, Node::builder().seeds([nodes[0].local_addr()])).start().await.unwrap();
    let store = Store::new(&late);
    assert!(matches!(patiently(store.get("key0")).await, Ok(Some(_))));
    drop(nodes.pop());
    serves().await;
    serves().await;
    stop.store(true, Ordering::Relaxed);
    for client in clients {
        client.await.unwrap();
    }
    let calls = history.lock().unwrap().clone();
    check(&calls);
    // This agent may get the state just now, which leaves the fate of its calls open.
    let mut absent = Err(StoreError::Group(OrderedError::Unknown));
    while absent == Err(StoreError::Group(OrderedError::Unknown)) {
        let set = store.set("key0", "x", Some(Position(1)));
        absent = patiently(set).await;
    }
    assert!(matches!(absent, Err(StoreError::Conflict(_))), "{absent:?}");
}

/// Whether the linearizability checker accepts these operations, each given as `w` (write) or `r`
/// (read), start time, end time, revision and value.
fn is_linearizable(calls: &[(char, u64, u64, u64, &str)]) -> bool {
    let start = Instant::now();
    let call = |&(kind, begun, ended, revision, value): &(char, u64, u64, u64, &str)| Call {
        key: 0,
        is_write: kind == 'w',
        begun: start + Duration::from_secs(begun),
        ended: start + Duration::from_secs(ended),
        revision,
        value: value.into(),
    };
    let calls: Vec<Call> = calls.iter().map(call).collect();
    std::panic::catch_unwind(|| check(&calls)).is_ok()
}

#[test]
fn the_linearizability_checker_accepts_concurrent_calls_and_finds_each_violation() {
    let (first, second) = (('w', 1, 2, 5, "a"), ('w', 3, 9, 7, "b"));
    let with = |calls: &[_]| is_linearizable(&[&[first, second], calls].concat());
    assert!(with(&[('r', 0, 20, 0, ""), ('r', 4, 8, 5, "a"), ('r', 5, 6, 7, "b")]));
    assert!(with(&[('r', 10, 11, 8, "a write without an answer")]));
    assert!(!with(&[('r', 10, 11, 5, "a")]), "a stale read");
    assert!(!with(&[('r', 10, 11, 0, "")]), "a lost key");
    assert!(!with(&[('r', 4, 5, 7, "b"), ('r', 6, 7, 5, "a")]), "reads that go back");
    assert!(!with(&[('r', 1, 2, 7, "b")]), "a read of a later write");
    assert!(!with(&[('w', 10, 11, 6, "c")]), "a write before an earlier one");
    assert!(!with(&[('r', 10, 11, 7, "c")]), "two values of a revision");
    assert!(!with(&[('r', 10, 11, 8, "a")]), "a write that is applied twice");
}
