//! Beyond a history's size or age, or without its publisher, a loss is a gap.

use spinglass::Wanted;
use spinglass::env::sleep;

use super::{Fleet, S, Setup, Topics};

#[test]
fn what_the_history_has_dropped_is_a_gap_at_once_and_the_rest_arrives() {
    for topics in [Topics::One, Topics::Fresh] {
        let setup = Setup { topics, message_bytes: 1000, ..Setup::new(3, 3) };
        Setup { history_bytes: 256 << 10, ..setup }.run(async |fleet| {
            fleet.subscribe([1, 2]).await;
            fleet.talk(&[0], S).await;
            fleet.cut_off(&[2]);
            fleet.talk(&[0], 40 * S).await;
            fleet.heal();
            fleet.talk(&[0], 3 * S).await;
            sleep(2 * S).await;
            let missing = fleet.missing(2);
            assert!(!missing.is_empty() && missing.last() < Some(&380), "{missing:?}");
            assert_eq!(fleet.gaps(2).into_iter().sum::<Option<u64>>(), Some(missing.len() as u64));
        });
    }
}

#[test]
fn an_outage_beyond_the_historys_age_is_a_gap_also_on_topics_that_stay_quiet() {
    for (topics, gaps) in [(Topics::One, vec![Some(10)]), (Topics::Fresh, vec![Some(1); 10])] {
        Setup { topics, history_age: 10 * S, ..Setup::new(3, 3) }.run(async move |fleet| {
            fleet.subscribe([1, 2]).await;
            fleet.talk(&[0], S).await;
            fleet.cut_off(&[2]);
            fleet.talk(&[0], S).await;
            sleep(60 * S).await;
            fleet.heal();
            sleep(10 * S).await;
            assert_eq!(fleet.gaps(2), gaps);
        });
    }
}

#[test]
fn a_bulk_transfer_does_not_erase_the_messages_of_a_quiet_topic() {
    Setup { history_bytes: 1 << 20, ..Setup::new(3, 3) }.run(async |fleet| {
        fleet.subscribe([2]).await;
        fleet.cut_off(&[2]);
        fleet.talk(&[0], 2 * S).await;
        let bulk = async |node: &spinglass::Node| {
            for _ in 0..200 {
                node.topic("bulk").publish(vec![0; 50_000]).await.unwrap();
                sleep(S / 10).await;
            }
        };
        fleet.on(0, bulk).await;
        fleet.heal();
        fleet.complete(&[2]).await;
    });
}

#[test]
fn a_history_returns_its_space_after_its_age_and_an_idle_fleet_reads_none() {
    Setup { topics: Topics::Fresh, history_age: 60 * S, ..Setup::new(6, 3) }.run(async |fleet| {
        fleet.subscribe(1..6).await;
        fleet.talk(&[0], 30 * S).await;
        let bytes =
            async |fleet: &Fleet| fleet.on(0, async |node| node.history().await.bytes).await;
        let (full, catch_ups) = (bytes(fleet).await, fleet.catch_ups(5).await);
        sleep(50 * S).await;
        let part = bytes(fleet).await;
        assert!((full / 4..full * 3 / 4).contains(&part), "{part} of {full}");
        sleep(20 * S).await;
        assert_eq!((bytes(fleet).await, fleet.catch_ups(5).await), (0, catch_ups));
    });
}

/// Machine 3 has missed messages that only machine 0 holds, and gets its new ones through others.
#[test]
fn a_publisher_that_cannot_be_called_does_not_stop_its_new_messages_for_long() {
    for setup in [Setup::new(4, 4), Setup::new(6, 3)] {
        setup.run(async move |fleet| {
            fleet.subscribe(1..setup.machines).await;
            fleet.talk(&[0], S).await;
            fleet.cut_off(&[3]);
            fleet.talk(&[0], 20 * S).await;
            fleet.links.borrow_mut().blocked.insert((3, 0));
            fleet.heal();
            fleet.talk(&[0], 90 * S).await;
            let (missing, last) = (fleet.missing(3), fleet.sent.len() as u32 - 1);
            assert!(missing.last() < Some(&(last - 5)), "{missing:?}");
            assert_eq!(missing.is_empty(), fleet.gaps(3).is_empty());
        });
    }
}

/// The sender names the packets from just before the subscription, which nobody can supply.
#[test]
fn a_new_subscription_to_a_busy_publisher_without_a_history_begins_without_a_gap() {
    Setup { history_bytes: 0, ..Setup::new(4, 4) }.run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.talk(&[0], 5 * S).await;
        // A member without any subscription would have been sent those packets.
        drop(fleet.spawn(2, async |node| node.topic("other").subscribe().next().await));
        fleet.talk(&[0], S).await;
        fleet.burst(0, 200).await;
        sleep(S / 5).await;
        let before = fleet.sent.len() as u32;
        fleet.begin_reading(2, Wanted::live());
        fleet.talk(&[0], 5 * S).await;
        assert_eq!(fleet.gaps(2), []);
        assert_eq!(fleet.missing(2), Vec::from_iter(0..before));
    });
}
