//! An agent's retained messages and items outlive its restart.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use spinglass::env::{sleep, timeout};
use spinglass::{Durability, Event, Keep, Wanted};
use spinglass_agent::{Agent, Caller};
use spinglass_testbed::sweep;

use super::{Fleet, S, Setup, within};
use crate::dice;

const KEPT: usize = 3;
const DAY: Duration = Duration::from_secs(24 * 3600);

impl Fleet {
    /// Runs an agent on the node of machine 0.
    async fn agent(&self) -> Agent {
        let (process, node) = self.running[&0].clone();
        let agent = Agent::new(Arc::downgrade(&node));
        let restore = async move { agent.with_files(&node, Path::new("/simulated/state")).await };
        within(process, restore).await.unwrap()
    }

    async fn restart_agent(&mut self) -> Agent {
        self.power_off(0);
        sleep(dice::seconds(0.1, 40.0)).await;
        self.start(0).await;
        self.agent().await
    }

    async fn send(&mut self, agent: &Agent, keep: Option<Keep>, count: usize) {
        let (agent, first) = (agent.clone(), self.sent.len());
        self.sent.extend(std::iter::repeat_n(0, count));
        let send = async move |_: &_| {
            let publisher = agent.publisher(&Caller::owner(), "orders").unwrap().keep(keep);
            for number in first..first + count {
                let mut payload = (number as u32).to_le_bytes().to_vec();
                payload.resize(2000, number as u8);
                publisher.publish(payload).await.unwrap();
            }
            publisher.confirm(Durability::Synced).await.unwrap();
        };
        self.on(0, send).await;
    }

    /// The numbers and times of the messages that a new subscription finds retained.
    async fn retained(&self, machine: usize) -> Vec<(u32, u64)> {
        let read = async |node: &spinglass::Node| {
            let mut events = node.topic("orders").subscribe_to(Wanted::buffered().with_own());
            let mut found = Vec::new();
            while let Some(Some(event)) = timeout(15 * S, events.next()).await {
                assert!(node.loss(&event).is_none(), "{event:?}");
                if let Event::Message(message) = event {
                    assert!(message.headers.is_empty(), "{:?}", message.headers);
                    let number = u32::from_le_bytes(*message.payload.first_chunk().unwrap());
                    found.push((number, message.published_ms().unwrap()));
                }
            }
            found
        };
        self.on(machine, read).await
    }

    async fn items(&self, machine: usize) -> Vec<(String, std::time::SystemTime)> {
        let query = async |node: &spinglass::Node| {
            let answer = node.items().query("incidents", None, 20 * S).await.unwrap();
            answer.items.iter().map(|item| (item.key().to_owned(), item.updated())).collect()
        };
        self.on(machine, query).await
    }
}

#[test]
fn retained_messages_return_after_a_power_failure_and_no_subscriber_gets_them_twice() {
    for seed in sweep(0..4, 0..200) {
        Setup { seed, ..Setup::new(5, 3) }.run(async |fleet| {
            let mut agent = fleet.agent().await;
            fleet.begin_reading(3, Wanted::buffered());
            fleet.subscribe([1]).await;
            fleet.send(&agent, Some(Keep::Last(KEPT)), 10).await;
            for _ in 0..2 {
                sleep(15 * S).await;
                let before = fleet.retained(2).await;
                assert_eq!(before.last().unwrap().0 as usize, fleet.sent.len() - 1, "{before:?}");
                agent = fleet.restart_agent().await;
                sleep(dice::seconds(0.01, 15.0)).await;
                let first = dice::index(5);
                for machine in [first, (first + 2) % 5, (first + 4) % 5] {
                    // A member that still holds earlier packets delivers them too.
                    let after = fleet.retained(machine).await;
                    assert!(after.len() >= KEPT, "at {machine}: {after:?}");
                    assert!(after.is_sorted_by(|a, b| a.0 < b.0), "at {machine}: {after:?}");
                    for (after, before) in after.iter().rev().zip(before.iter().rev()) {
                        assert_eq!(after.0, before.0);
                        assert!(after.1.abs_diff(before.1) < 100, "{after:?} was {before:?}");
                    }
                }
                // The topic's setting has returned too, so this message is retained.
                fleet.send(&agent, None, 1).await;
            }
            fleet.complete(&[1, 3]).await;
        });
    }
}

#[test]
fn items_and_their_deletions_outlive_a_power_failure_of_their_only_holder() {
    for seed in sweep(0..4, 0..200) {
        Setup { seed, ..Setup::new(3, 3) }.run(async |fleet| {
            let agent = fleet.agent().await;
            let put = async move |_: &_| {
                // Enough replacements for several snapshots.
                for round in 0..30 {
                    let (key, value) = (format!("key{}", round % 3), vec![round; 50_000].into());
                    agent.put_item(&Caller::owner(), "incidents", &key, value, DAY).await.unwrap();
                }
            };
            fleet.on(0, put).await;
            let before = fleet.items(0).await;
            assert_eq!(before.len(), 3);
            let agent = fleet.restart_agent().await;
            assert_eq!(fleet.items(1).await, before);

            // Machine 1 misses the deletion, and must not bring the item back.
            fleet.cut_off(&[1]);
            let delete =
                async move |_: &_| agent.delete_item(&Caller::owner(), "incidents", "key0").await;
            assert!(fleet.on(0, delete).await.unwrap());
            fleet.restart_agent().await;
            fleet.heal();
            sleep(60 * S).await;
            for machine in 0..3 {
                assert_eq!(fleet.items(machine).await, before[1..], "at {machine}");
            }
        });
    }
}

#[test]
fn an_item_that_a_full_disk_refuses_is_an_error_and_is_saved_later() {
    Setup::new(2, 2).run(async |fleet| {
        let agent = fleet.agent().await;
        let put = async |fleet: &Fleet, key: &'static str| {
            let (agent, owner) = (agent.clone(), Caller::owner());
            let put =
                async move |_: &_| agent.put_item(&owner, "incidents", key, "".into(), DAY).await;
            fleet.on(0, put).await
        };
        put(fleet, "first").await.unwrap();
        fleet.with_disk(0, |disk| disk.is_full = true);
        for key in ["second", "third"] {
            put(fleet, key).await.unwrap_err();
        }
        assert!(fleet.has_alarm(0, "items_file").await);
        fleet.with_disk(0, |disk| disk.is_full = false);
        sleep(5 * S).await;
        assert!(!fleet.has_alarm(0, "items_file").await);
        fleet.restart_agent().await;
        assert_eq!(fleet.items(0).await.len(), 3);
    });
}

#[test]
fn retained_messages_that_exceed_the_bound_of_their_file_raise_an_alarm() {
    Setup::new(1, 1).run(async |fleet| {
        let agent = fleet.agent().await;
        for topic in 0..64 {
            let agent = agent.clone();
            let send = async move |_: &_| {
                let publisher = agent.publisher(&Caller::owner(), &topic.to_string()).unwrap();
                publisher.keep(Some(Keep::Last(1))).publish(vec![0; 1 << 20]).await.unwrap();
            };
            fleet.on(0, send).await;
        }
        assert!(fleet.has_alarm(0, "retained_full").await);
    });
}
