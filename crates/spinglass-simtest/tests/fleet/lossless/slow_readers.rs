//! A publisher waits for a slow reader only once its history is full, and never for a paused one.

use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::{ReaderState, Wanted};
use spinglass_testbed::sweep;

use super::{Fleet, NarrowLink, S, STEP, Setup, Topics};
use crate::dice;

/// A reader that takes this long for a message reads 100 KB a second.
const WORK: Duration = Duration::from_millis(10);
const SETUP: Setup = Setup {
    message_bytes: 1000,
    history_bytes: 2 << 20,
    queue_bytes: 256 << 10,
    ..Setup::new(3, 3)
};

/// Publishes four times the small history, and returns how long that takes.
async fn flood(fleet: &mut Fleet) -> Duration {
    let began = time();
    fleet.burst(0, 8_000).await;
    time() - began
}

#[test]
fn nobody_waits_for_a_slow_reader_while_the_history_has_room() {
    Setup { history_bytes: 64 << 20, ..SETUP }.run(async |fleet| {
        fleet.subscribe([1, 2]).await;
        fleet.inboxes[&2].work.set(WORK);
        let took = flood(fleet).await + fleet.complete(&[1]).await;
        assert!(took < 5 * S, "{took:?}");
        sleep(2 * S).await;
        let readers = fleet.on(0, async |node| node.history().await.readers).await;
        assert!(readers.len() == 1 && readers[0].bytes > 5_000_000, "{readers:?}");
        fleet.complete(&[2]).await;
    });
}

#[test]
fn a_backlog_that_fits_into_the_queue_shows_at_the_readers_member() {
    SETUP.run(async |fleet| {
        fleet.subscribe([1, 2]).await;
        fleet.inboxes[&2].work.set(S);
        fleet.burst(0, 200).await;
        sleep(10 * S).await;
        let readers = async |node: &spinglass::Node| node.history().await.readers;
        assert_eq!(fleet.on(1, readers).await, []);
        let [reader] = &fleet.on(2, readers).await[..] else { panic!("not one reader") };
        assert_eq!((reader.topics.as_str(), reader.state), ("orders", ReaderState::Queued));
        assert!(reader.bytes > 0 && reader.age >= 9 * S, "{reader:?}");
    });
}

#[test]
fn readers_of_any_speed_lose_nothing_when_the_history_is_full() {
    for seed in sweep(0..8, 0..500) {
        dice::reseed(seed);
        let (machines, region) = (dice::count(2, 12), [3, 12][dice::index(2)]);
        let (message_bytes, is_durable) = (dice::count(500, 100_000), dice::chance(0.5));
        Setup { seed, machines, region, message_bytes, is_durable, ..SETUP }.run(
            async move |fleet| {
                let all = Vec::from_iter(1..machines);
                fleet.links.borrow_mut().loss = [0.0, 0.01][dice::index(2)];
                fleet.subscribe(all.clone()).await;
                for inbox in fleet.inboxes.values() {
                    let bytes_per_second = dice::scaled(50_000.0, 5_000_000.0);
                    inbox.work.set(S.mul_f64(message_bytes as f64 / bytes_per_second));
                }
                fleet.burst(0, (8 << 20) / message_bytes).await;
                fleet.complete(&all).await;
            },
        );
    }
}

#[test]
fn a_publisher_that_waits_for_a_reader_raises_an_alarm() {
    SETUP.run(async |fleet| {
        fleet.subscribe([1, 2]).await;
        fleet.inboxes[&2].work.set(WORK);
        let alarms = fleet.spawn(0, async |node| {
            sleep(30 * S).await;
            node.alarms()
        });
        flood(fleet).await;
        let alarms = alarms.await.unwrap();
        assert!(alarms.iter().any(|it| it.kind == "history_full"), "{alarms:?}");
        fleet.complete(&[1, 2]).await;
    });
}

#[derive(Debug, Clone, Copy)]
enum Excuse {
    Paused,
    CutOff,
    WithoutLease,
    LossyTopic,
}

#[test]
fn a_reader_that_may_not_hold_the_publisher_back_gets_gaps_that_count_its_loss() {
    for excuse in [Excuse::Paused, Excuse::CutOff, Excuse::WithoutLease, Excuse::LossyTopic] {
        SETUP.run(async move |fleet| {
            let wanted = match excuse {
                Excuse::WithoutLease => Wanted::live().without_lease(),
                _ => Wanted::live(),
            };
            fleet.begin_reading(2, wanted);
            fleet.subscribe([1]).await;
            fleet.inboxes[&2].work.set(WORK);
            match excuse {
                Excuse::Paused => fleet.inboxes[&2].is_paused.set(true),
                Excuse::CutOff => fleet.cut_off(&[2]),
                Excuse::WithoutLease => (),
                Excuse::LossyTopic => {
                    fleet.on(0, async |node| node.topic("orders").set_lossy(true)).await;
                }
            }
            let took = flood(fleet).await + fleet.complete(&[1]).await;
            // The reader would take 80 s. So small a history waits for its messages to be 5 s old.
            assert!(took < 30 * S, "{excuse:?}: {took:?}");
            fleet.inboxes[&2].is_paused.set(false);
            fleet.heal();
            sleep(90 * S).await;
            let missing = fleet.missing(2).len() as u64;
            let (gaps, what) = (fleet.gaps(2), format!("{excuse:?} lacks {missing}"));
            assert!(missing > 0 && !gaps.is_empty(), "{what}");
            assert_eq!(gaps.into_iter().sum::<Option<u64>>(), Some(missing), "{what}");
        });
    }
}

#[test]
fn a_subscriber_behind_a_link_that_is_too_slow_loses_nothing_and_delays_no_other() {
    Setup { message_bytes: 1000, ..Setup::new(5, 5) }.run(async |fleet| {
        fleet.subscribe(1..5).await;
        let link = NarrowLink { machine: 4, byte_time: S / 125_000, busy_until: Duration::ZERO };
        fleet.links.borrow_mut().narrow = Some(link);
        for _ in 0..600 {
            fleet.burst(0, 20).await;
            sleep(STEP).await;
        }
        assert!(fleet.complete(&[1, 2, 3]).await < S);
        fleet.complete(&[4]).await;
    });
}

/// Each page takes a round trip and a turn of the disk, and so does each word of the lease.
#[test]
fn a_slow_subscriber_loses_nothing_over_a_long_path_from_a_slow_disk_with_a_small_history() {
    for region in [1, 3] {
        Setup { region, history_bytes: 1 << 20, ..SETUP }.run(async |fleet| {
            fleet.links.borrow_mut().delay = Duration::from_millis(350);
            fleet.with_disk(0, |disk| disk.delay = S);
            fleet.subscribe([1, 2]).await;
            fleet.inboxes[&2].work.set(2 * WORK);
            fleet.burst(0, 5_000).await;
            fleet.complete(&[1, 2]).await;
            assert!(fleet.catch_ups(2).await > 0);
        });
    }
}

/// The message is older than the subscription, so reading what is owed does not find it.
#[test]
fn a_late_message_from_before_the_subscription_is_no_gap_at_a_full_queue() {
    Setup { topics: Topics::Fresh, queue_bytes: 1000, ..Setup::new(3, 3) }.run(async |fleet| {
        let _earlier = fleet.on(2, async |node| node.groups("orders/#").unwrap().subscribe()).await;
        sleep(15 * S).await;
        fleet.links.borrow_mut().delay = 2 * S;
        fleet.burst(0, 1).await;
        sleep(STEP / 10).await;
        fleet.links.borrow_mut().delay = Duration::ZERO;
        fleet.cut_off(&[0]);
        sleep(S).await;
        fleet.begin_reading(2, Wanted::live());
        fleet.inboxes[&2].is_paused.set(true);
        for _ in 0..3 {
            sleep(STEP).await;
            fleet.burst(1, 100).await;
        }
        sleep(8 * STEP).await;
        fleet.heal();
        sleep(5 * S).await;
        fleet.inboxes[&2].is_paused.set(false);
        sleep(30 * S).await;
        assert_eq!(fleet.gaps(2), []);
        assert!(fleet.missing(2).iter().all(|number| *number == 0));
    });
}
