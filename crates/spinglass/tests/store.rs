//! The fleet's store on real sockets.

use spinglass::{Builder, Locked, Node, OrderedError, Position, Store, StoreError};
use spinglass_testbed::{observe, patiently, wait_until};

use crate::common::members;

async fn stores(count: usize) -> (Vec<Node>, Vec<Store>) {
    let nodes = members(count, |_, builder: Builder| builder).await;
    let stores = nodes.iter().map(Store::new).collect();
    (nodes, stores)
}

/// Waits until the store's only lock has a caller in its wait queue.
async fn until_one_waits(store: &Store) {
    let locks = async || store.locks().await.expect("the store serves");
    wait_until("one waits", async || !locks().await[0].1.waiting.is_empty()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn store_writes_and_deletes_at_one_agent_are_visible_at_the_others() {
    let (_nodes, stores) = stores(4).await;
    let first = patiently(stores[3].set("config/colour", "blue", None)).await.unwrap();
    let entry = patiently(stores[0].get("config/colour")).await.unwrap().unwrap();
    assert_eq!((&entry.value[..], entry.revision), (&b"blue"[..], first));
    let second = patiently(stores[1].set("config/colour", "red", Some(first))).await.unwrap();
    let late = patiently(stores[2].set("config/colour", "green", Some(first))).await;
    assert_eq!(late, Err(StoreError::Conflict(second)));
    let none = patiently(stores[2].set("config/size", "9", Some(Position(0)))).await;
    assert!(none.is_ok());
    let all = patiently(stores[0].list("config/")).await.unwrap();
    let keys: Vec<&str> = all.iter().map(|(key, _)| key.as_str()).collect();
    assert_eq!(keys, ["config/colour", "config/size"]);
    assert_eq!(patiently(stores[0].delete("config/colour", None)).await, Ok(second));
    assert_eq!(patiently(stores[3].get("config/colour")).await, Ok(None));
    assert!(stores[0].status().unwrap().view.keepers.len() >= 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lock_is_exclusive_and_passes_to_a_waiter_when_its_holders_agent_dies() {
    let (mut nodes, stores) = stores(4).await;
    let Locked::Held(guard) = patiently(stores[3].lock("db", true, None)).await.unwrap() else {
        panic!("it is free");
    };
    assert!(guard.is_held());
    assert!(matches!(patiently(stores[0].lock("db", false, None)).await, Ok(Locked::Busy)));
    let next = {
        let store = stores[0].clone();
        tokio::spawn(async move { store.lock("db", true, None).await })
    };
    until_one_waits(&stores[0]).await;
    assert!(!next.is_finished());
    let fence = guard.fence();
    // The agent dies with its lock.
    drop(nodes.pop());
    let Locked::Held(next) = patiently(next).await.unwrap().unwrap() else { panic!("it is free") };
    assert!(next.fence() > fence);
    patiently(guard.lost()).await;
    patiently(next.release(false)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn exactly_one_agent_gets_a_run_once_lock_for_the_same_job_id() {
    let (_nodes, stores) = stores(3).await;
    let runs = stores.iter().map(async |store| {
        match store.lock("backup", true, Some("2026-12-24")).await.unwrap() {
            Locked::Held(guard) => guard.release(true).await.map(|()| 1),
            _ => Ok(0),
        }
    });
    let runs = patiently(futures_util::future::join_all(runs)).await;
    let runs: Vec<i32> = runs.into_iter().map(Result::unwrap).collect();
    assert_eq!(runs.iter().sum::<i32>(), 1, "{runs:?}");
    assert_eq!(patiently(stores[0].locks()).await, Ok(vec![]));
}

/// Starts `count` nodes configured like a large fleet: at most five hold store replicas, and the
/// others send requests to them.
async fn guests(count: usize) -> (Vec<Node>, Vec<Store>) {
    let nodes = members(count, |_, builder: Builder| builder).await;
    let stores = nodes.iter().map(|node| Store::held_by_all_of(node, 1)).collect();
    (nodes, stores)
}

#[tokio::test(flavor = "multi_thread")]
async fn agents_without_a_replica_use_the_store_through_other_agents() {
    let (mut nodes, stores) = guests(8).await;
    let set = async |(number, store): (usize, &Store)| {
        // A busy machine can drop a member from the new group, which leaves its write open.
        let (key, mut is_open) = (format!("key{number}"), false);
        loop {
            match store.set(&key, "x", Some(Position(0))).await {
                Ok(_) => return,
                Err(StoreError::Conflict(_)) if is_open => return,
                Err(StoreError::Group(OrderedError::Unknown)) => is_open = true,
                Err(error) => panic!("{error}"),
            }
        }
    };
    patiently(futures_util::future::join_all(stores.iter().enumerate().map(set))).await;
    // A new store serves without a keeper that is slow to join.
    wait_until("five agents hold it", async || {
        stores.iter().filter_map(Store::status).count() >= 5
    })
    .await;
    let guests: Vec<usize> = (0..8).filter(|at| stores[*at].status().is_none()).collect();
    assert_eq!(guests.len(), 3, "five hold it");
    for store in &stores {
        assert_eq!(patiently(store.list("key")).await.unwrap().len(), 8);
    }
    let [first, second, third] = guests[..] else { panic!("three") };
    // Locks are passed on between guests, and a dead one's is free after a while.
    let Locked::Held(guard) = patiently(stores[first].lock("db", true, None)).await.unwrap() else {
        panic!("it is free");
    };
    assert!(guard.is_held());
    assert!(matches!(patiently(stores[second].lock("db", false, None)).await, Ok(Locked::Busy)));
    let next = {
        let store = stores[second].clone();
        tokio::spawn(async move { store.lock("db", true, None).await })
    };
    until_one_waits(&stores[0]).await;
    assert!(!next.is_finished());
    patiently(guard.release(false)).await.unwrap();
    let Locked::Held(next) = patiently(next).await.unwrap().unwrap() else { panic!("it is free") };
    drop(nodes.remove(second));
    let Locked::Held(last) = patiently(stores[third].lock("db", true, None)).await.unwrap() else {
        panic!("it is free");
    };
    assert!(last.fence() > next.fence());
    patiently(next.lost()).await;
    patiently(last.release(false)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn store_clients_fail_over_when_their_replica_dies() {
    let (mut nodes, mut stores) = guests(7).await;
    patiently(stores[0].set("key", "0", None)).await.unwrap();
    for store in &stores {
        patiently(store.get("key")).await.unwrap();
    }
    let guest = (0..7).find(|at| stores[*at].status().is_none()).expect("a client exists");
    let (guest_node, guest) = (nodes.remove(guest), stores.remove(guest));
    for number in 1..=3 {
        let holder = (0..nodes.len()).find(|at| stores[*at].status().is_some()).expect("a replica");
        let dead = nodes[holder].id();
        drop((nodes.remove(holder), stores.remove(holder)));
        // The outcome is unknown if the holder dies during the call.
        wait_until("the write succeeds", async || {
            observe(Vec::from_iter(stores.iter().map(Store::status)));
            guest.set("key", number.to_string(), None).await.is_ok()
        })
        .await;
        let entry = patiently(guest.get("key")).await.unwrap().expect("entry exists");
        assert_eq!(entry.value, number.to_string());
        // Otherwise most of them would be dead at once.
        let has_it = |store: &Store| {
            let keepers = store.status().map(|status| status.view.keepers);
            keepers.is_some_and(|it| it.contains(&dead) || it.len() < 3 && number < 3)
        };
        wait_until("the dead keeper is replaced", async || !stores.iter().any(has_it)).await;
    }
    // Few are left, so the guest takes the place of one that is gone.
    wait_until("the guest holds it", async || guest.status().is_some()).await;
    drop(guest_node);
}
