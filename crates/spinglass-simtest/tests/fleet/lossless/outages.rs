//! An outage loses nothing that a publisher still holds.

use std::time::Duration;

use spinglass::Wanted;
use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass_testbed::sweep;

use super::{Fleet, S, STEP, Setup, Topics};
use crate::dice;

/// Cuts `side` off while machine 0 publishes, and stops publishing before the network returns.
fn outages(setup: Setup, side: &'static [usize]) {
    for seconds in [1, 3, 6, 20, 120] {
        for topics in [Topics::One, Topics::Fresh] {
            Setup { topics, seed: seconds.into(), ..setup }.run(async move |fleet| {
                let all = Vec::from_iter(1..setup.machines);
                fleet.subscribe(all.clone()).await;
                fleet.talk(&[0], 3 * S).await;
                fleet.cut_off(side);
                fleet.talk(&[0], seconds * S / 2).await;
                sleep(seconds * S / 2).await;
                fleet.heal();
                let took = fleet.complete(&all).await;
                assert!(took <= 5 * S, "{took:?}");
                fleet.talk(&[0], 3 * S).await;
                fleet.complete(&all).await;
            });
        }
    }
}

#[test]
fn a_subscriber_that_was_cut_off_gets_everything_from_a_publisher_that_is_quiet_again() {
    outages(Setup::new(3, 3), &[2]);
}

#[test]
fn a_publisher_that_was_cut_off_reaches_all_subscribers_afterwards() {
    outages(Setup::new(6, 3), &[0]);
}

#[test]
fn a_site_that_was_cut_off_gets_everything() {
    outages(Setup::new(6, 3), &[3, 4, 5]);
}

#[test]
fn both_parts_of_a_split_region_get_everything() {
    outages(Setup::new(8, 8), &[5, 6, 7]);
}

/// Gossip brings the messages of the shortest of these outages, and the history the others.
#[test]
fn a_publisher_that_starts_during_an_outage_in_another_region_is_found() {
    for side in [&[5][..], &[3, 4, 5], &[0]] {
        for seconds in [0, 2, 4, 6, 30] {
            Setup { topics: Topics::Fresh, ..Setup::new(6, 3) }.run(async move |fleet| {
                fleet.subscribe([5]).await;
                fleet.cut_off(side);
                sleep(5 * S).await;
                fleet.burst(0, 200).await;
                sleep(seconds * S).await;
                fleet.heal();
                fleet.complete(&[5]).await;
            });
        }
    }
}

#[test]
fn a_site_that_is_cut_off_again_while_it_catches_up_loses_nothing() {
    for connected in [600, 1200, 1800] {
        Setup { topics: Topics::Fresh, ..Setup::new(6, 3) }.run(async move |fleet| {
            fleet.links.borrow_mut().delay = Duration::from_millis(40);
            fleet.subscribe(3..6).await;
            fleet.talk(&[0], 3 * S).await;
            for _ in 0..2 {
                fleet.cut_off(&[3, 4, 5]);
                fleet.talk(&[0], 30 * S).await;
                fleet.heal();
                fleet.talk(&[0], Duration::from_millis(connected)).await;
            }
            fleet.complete(&[3, 4, 5]).await;
        });
    }
}

/// Only the later of machine 0's last two messages has left it before it is cut off.
pub(super) async fn cut_off_after_a_loss(fleet: &mut Fleet) {
    fleet.subscribe([1, 3]).await;
    fleet.talk(&[0], 3 * S).await;
    fleet.cut_off(&[0]);
    fleet.burst(0, 1).await;
    sleep(Duration::from_millis(2)).await;
    fleet.heal();
    fleet.links.borrow_mut().blocked.extend((1..fleet.setup.machines).map(|it| (it, 0)));
    fleet.burst(0, 1).await;
    sleep(Duration::from_millis(3)).await;
    fleet.cut_off(&[0]);
    fleet.links.borrow_mut().blocked.clear();
}

#[test]
fn a_publisher_that_is_cut_off_while_its_packets_are_missing_is_waited_for() {
    for setup in [Setup::new(4, 4), Setup::new(6, 3)] {
        setup.run(async |fleet| {
            cut_off_after_a_loss(fleet).await;
            sleep(120 * S).await;
            assert_eq!(fleet.missing(3), [30, 31]);
            fleet.heal();
            fleet.complete(&[1, 3]).await;
        });
    }
}

#[test]
fn a_publisher_that_hears_nobody_is_waited_for_although_some_of_its_packets_arrive() {
    Setup::new(3, 2).run(async |fleet| {
        fleet.subscribe([1, 2]).await;
        fleet.talk(&[0], 3 * S).await;
        fleet.links.borrow_mut().blocked.extend([(1, 0), (2, 0)]);
        for _ in 0..6 {
            fleet.cut_off(&[0]);
            fleet.talk(&[0], 10 * S).await;
            fleet.heal();
            fleet.talk(&[0], STEP).await;
        }
        fleet.links.borrow_mut().blocked.clear();
        fleet.complete(&[1, 2]).await;
    });
}

#[test]
fn a_subscription_that_begins_in_the_past_waits_for_a_publisher_that_it_cannot_call_yet() {
    Setup::new(3, 3).run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.talk(&[0], 3 * S).await;
        fleet.links.borrow_mut().blocked.extend([(1, 0), (1, 2)]);
        fleet.begin_reading(1, Wanted::live().since(60 * S));
        fleet.talk(&[0], 20 * S).await;
        fleet.links.borrow_mut().blocked.clear();
        fleet.complete(&[1]).await;
    });
}

#[test]
fn the_link_of_a_returning_site_carries_the_missed_messages_at_most_twice() {
    for topics in [Topics::One, Topics::Fresh] {
        Setup { topics, message_bytes: 1000, ..Setup::new(23, 20) }.run(async move |fleet| {
            let site = Vec::from_iter(0..20);
            fleet.links.borrow_mut().delay = STEP / 10;
            fleet.subscribe(site.clone()).await;
            fleet.talk(&[22], 3 * S).await;
            fleet.cut_off(&site);
            fleet.talk(&[22], 40 * S).await;
            fleet.links.borrow_mut().bytes_sent.clear();
            fleet.heal();
            let took = fleet.complete(&site).await;
            let sent: usize = fleet.links.borrow().bytes_sent.range(20..).map(|it| it.1).sum();
            let times = sent as f64 / (400.0 * 1100.0);
            // With many topics, each member is also sent their names.
            let times_max = if topics == Topics::One { 2.0 } else { 6.0 };
            assert!(times <= times_max && took <= 6 * S, "{times:.2} times, in {took:?}");
        });
    }
}

#[test]
fn random_outages_on_lossy_networks_lose_nothing() {
    for seed in sweep(0..6, 0..300) {
        dice::reseed(seed);
        let machines = dice::count(3, 10);
        let region = [machines, machines, 2, 3, 4][dice::index(5)];
        let topics = [Topics::One, Topics::Fresh][dice::index(2)];
        Setup { seed, topics, ..Setup::new(machines, region) }.run(async move |fleet| {
            let (all, publishers) =
                (Vec::from_iter(0..machines), [0, 1 + dice::index(machines - 1)]);
            fleet.links.borrow_mut().delay = Duration::from_millis([0, 0, 10, 40][dice::index(4)]);
            fleet.links.borrow_mut().loss = [0.0, 0.0, 0.01, 0.05][dice::index(4)];
            fleet.subscribe(all.clone()).await;
            for _ in 0..2 {
                fleet.talk(&publishers, S * dice::index(15) as u32).await;
                let (one, mut side) = (dice::index(machines), all.clone());
                match dice::index(3) {
                    0 => side = vec![one],
                    1 if region < machines => side.retain(|it| it / region == one / region),
                    _ => side.retain(|_| dice::chance(0.5)),
                }
                let time = S.mul_f64([5.0, 15.0, 60.0][dice::index(3)] * dice::unit());
                println!("{side:?} for {time:?}");
                fleet.cut_off(&side);
                fleet.talk(&publishers, time).await;
                fleet.heal();
            }
            fleet.talk(&publishers, S * dice::index(3) as u32).await;
            fleet.complete(&all).await;
        });
    }
}

#[test]
fn a_large_backlog_is_fetched_within_two_seconds_on_a_local_network() {
    Setup { message_bytes: 64 << 10, ..Setup::new(4, 4) }.run(async |fleet| {
        fleet.subscribe([1, 2, 3]).await;
        fleet.talk(&[0], S).await;
        fleet.cut_off(&[3]);
        fleet.talk(&[0], 40 * S).await;
        sleep(15 * S).await;
        fleet.heal();
        let lacking = fleet.missing(3).len();
        for _ in 0..50 {
            if fleet.missing(3).len() == lacking {
                sleep(STEP).await;
            }
        }
        let took = fleet.complete(&[3]).await;
        assert!(took <= 2 * S, "{took:?}");
    });
}

#[test]
fn a_member_that_returns_reads_only_the_publishers_of_its_topics() {
    Setup::new(40, 10).run(async |fleet| {
        fleet.subscribe([39]).await;
        fleet.cut_off(&[39]);
        fleet.talk(&[0, 11, 22], S).await;
        for machine in 1..9 {
            fleet
                .on(machine, async |node| node.topic("other").publish("text").await.unwrap())
                .await;
        }
        sleep(30 * S).await;
        let before = fleet.catch_ups(39).await;
        fleet.heal();
        fleet.complete(&[39]).await;
        sleep(30 * S).await;
        // A notice is sent five times, and begins again when its sender rejoins.
        let catch_ups = fleet.catch_ups(39).await - before;
        assert!((3..=3 * 8).contains(&catch_ups), "{catch_ups}");
    });
}

#[test]
fn a_subscription_gets_nothing_from_before_its_start_in_a_catch_up() {
    Setup { topics: Topics::Fresh, ..Setup::new(3, 3) }.run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.talk(&[0], 5 * S).await;
        fleet.cut_off(&[2]);
        fleet.talk(&[0], 5 * S).await;
        sleep(S).await;
        fleet.subscribe([2]).await;
        fleet.talk(&[0], S).await;
        sleep(15 * S).await;
        fleet.heal();
        sleep(15 * S).await;
        assert_eq!(fleet.missing(2), Vec::from_iter(0..100));
    });
}

/// The subscriber reads the start of one message before it learns that earlier ones are its due.
#[test]
fn a_subscription_that_goes_back_inside_a_large_message_gets_whole_messages() {
    for seed in sweep(0..40, 0..1000) {
        let message_bytes = 5_000 + 997 * (seed as usize % 40);
        Setup { seed, message_bytes, ..Setup::new(3, 3) }.run(async move |fleet| {
            fleet.subscribe([1]).await;
            fleet.talk(&[0], 2 * S).await;
            fleet.cut_off(&[2]);
            fleet.talk(&[0], 2 * S).await;
            let first = fleet.sent.len() as u32;
            fleet.begin_reading(2, Wanted::live());
            fleet.talk(&[0], S + STEP * (seed % 30) as u32).await;
            fleet.links.borrow_mut().loss = 0.2;
            fleet.heal();
            fleet.talk(&[0], 5 * S).await;
            sleep(20 * S).await;
            assert!(fleet.missing(2).last() < Some(&first), "{:?}", fleet.missing(2));
        });
    }
}

/// The subscriber asks for the packets of "so long ago", and its question is slower than it thinks.
#[test]
fn a_new_subscription_gets_its_first_messages_when_the_path_suddenly_grows_longer() {
    Setup::new(2, 1).run(async |fleet| {
        fleet.links.borrow_mut().delay = STEP;
        // With another subscription, its region has already heard of the publisher's history.
        let _other = fleet.on(1, async |node| node.topic("other").subscribe()).await;
        fleet.talk(&[0], 30 * S).await;
        let first = fleet.sent.len() as u32;
        fleet.links.borrow_mut().delay = Duration::from_millis(550);
        fleet.begin_reading(1, Wanted::live());
        fleet.talk(&[0], 3 * S).await;
        fleet.links.borrow_mut().delay = STEP;
        fleet.talk(&[0], 10 * S).await;
        sleep(20 * S).await;
        let missing = fleet.missing(1);
        assert!(missing.last() < Some(&first), "{:?} from {first}", missing.last());
        assert_eq!(fleet.gaps(1), []);
    });
}

#[test]
fn a_publisher_that_reaches_nobody_is_not_slowed_by_the_silence() {
    for setup in [Setup::new(2, 2), Setup::new(4, 4), Setup::new(4, 1)] {
        Setup { message_bytes: 10_000, ..setup }.run(async move |fleet| {
            fleet.subscribe(1..setup.machines).await;
            fleet.burst(0, 100).await;
            fleet.cut_off(&[0]);
            let began = time();
            fleet.burst(0, 2000).await;
            let took = time() - began;
            assert!(took < 15 * S, "{took:?}");
            fleet.heal();
            fleet.complete(&Vec::from_iter(1..setup.machines)).await;
        });
    }
}

/// Each machine publishes during a partition only, so no later message reveals a loss.
async fn publish_while_split(fleet: &mut Fleet, side: &[usize], time: Duration) {
    let all = Vec::from_iter(0..fleet.setup.machines);
    fleet.subscribe(all.clone()).await;
    fleet.talk(&all, STEP).await;
    sleep(30 * S).await;
    fleet.cut_off(side);
    for _ in 0..2 {
        fleet.talk(&all, STEP).await;
        sleep(time / 2).await;
    }
    fleet.heal();
    fleet.complete(&all).await;
}

/// Each part reaches the other's zones through members of its own, and they merge step by step.
#[test]
fn a_partition_that_runs_through_regions_loses_nothing() {
    for seed in sweep(0..6, 0..400) {
        dice::reseed(seed);
        let (machines, region) = (dice::count(6, 14), 2 + dice::index(8));
        let side: Vec<_> = (0..machines).filter(|_| dice::chance(0.5)).collect();
        let (time, delay) = (dice::seconds(4.0, 120.0), dice::seconds(0.001, 0.25));
        println!("{side:?} for {time:?}, with a delay of {delay:?}");
        Setup { seed, ..Setup::new(machines, region) }.run(async move |fleet| {
            fleet.links.borrow_mut().delay = delay;
            publish_while_split(fleet, &side, time).await;
        });
    }
}
