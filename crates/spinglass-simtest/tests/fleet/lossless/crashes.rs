//! A history outlives its process, and its machine's power.

use spinglass::env::sleep;
use spinglass::{Durability, SyncError};
use spinglass_testbed::sweep;

use super::outages::cut_off_after_a_loss;
use super::{S, Setup};
use crate::dice;

#[test]
fn confirmed_messages_of_an_outage_outlive_crashes_and_power_failures() {
    for seed in sweep(0..12, 0..500) {
        dice::reseed(seed);
        let (machines, message_bytes) = (dice::count(2, 6), dice::count(10, 20_000));
        Setup { seed, message_bytes, ..Setup::new(machines, 3) }.run(async move |fleet| {
            let all = Vec::from_iter(1..machines);
            fleet.subscribe(all.clone()).await;
            fleet.talk(&[0], S * dice::index(3) as u32).await;
            fleet.cut_off(&[0]);
            for _ in 0..dice::count(1, 3) {
                fleet.burst(0, dice::count(1, 100)).await;
                if dice::chance(0.5) {
                    fleet.confirm(0, Durability::Synced).await.unwrap();
                    fleet.power_off(0);
                } else {
                    fleet.confirm(0, Durability::Written).await.unwrap();
                    fleet.kill(0);
                }
                sleep(dice::seconds(1.0, 20.0)).await;
                fleet.start(0).await;
                // Messages that were only written are synced by now.
                sleep(3 * S).await;
            }
            fleet.heal();
            fleet.talk(&[0], S * dice::index(2) as u32).await;
            fleet.complete(&all).await;
            for inbox in fleet.inboxes.values() {
                assert!(inbox.numbers.borrow().is_sorted());
            }
        });
    }
}

#[test]
fn the_last_messages_before_a_crash_precede_later_ones_although_calls_fail_at_first() {
    Setup::new(3, 3).run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.talk(&[0], S).await;
        fleet.cut_off(&[0]);
        fleet.burst(0, 5).await;
        fleet.confirm(0, Durability::Written).await.unwrap();
        fleet.kill(0);
        fleet.links.borrow_mut().blocked.extend([(1, 0), (1, 2)]);
        fleet.heal();
        fleet.start(0).await;
        fleet.talk(&[0], 8 * S).await;
        fleet.links.borrow_mut().blocked.clear();
        fleet.complete(&[1]).await;
        assert!(fleet.inboxes[&1].numbers.borrow().is_sorted());
    });
}

#[test]
fn a_power_failure_before_the_sync_loses_no_written_message_without_a_gap() {
    let lossy_runs = std::rc::Rc::new(std::cell::Cell::new(0));
    for seed in sweep(0..12, 0..500) {
        let lossy_runs = lossy_runs.clone();
        Setup { seed, message_bytes: 700, ..Setup::new(3, 3) }.run(async move |fleet| {
            fleet.subscribe([1]).await;
            fleet.cut_off(&[0]);
            for _ in 0..dice::count(1, 30) {
                fleet.burst(0, 3).await;
                fleet.confirm(0, Durability::Written).await.unwrap();
                sleep(dice::seconds(0.001, 0.2)).await;
            }
            fleet.power_off(0);
            sleep(5 * S).await;
            fleet.start(0).await;
            fleet.heal();
            sleep(30 * S).await;
            let missing = fleet.missing(1);
            assert!(missing.is_empty() || !fleet.gaps(1).is_empty(), "{missing:?}");
            lossy_runs.set(lossy_runs.get() + u32::from(!missing.is_empty()));
        });
    }
    assert!(lossy_runs.get() > 0);
}

#[test]
fn a_full_disk_is_an_error_and_an_alarm_and_heals_without_a_loss() {
    Setup::new(3, 3).run(async |fleet| {
        fleet.subscribe([1]).await;
        fleet.cut_off(&[0]);
        fleet.with_disk(0, |disk| disk.is_full = true);
        fleet.talk(&[0], 5 * S).await;
        assert!(matches!(fleet.confirm(0, Durability::Synced).await, Err(SyncError::Disk(_))));
        assert!(fleet.has_alarm(0, "history_disk").await);
        fleet.with_disk(0, |disk| disk.is_full = false);
        sleep(10 * S).await;
        fleet.confirm(0, Durability::Synced).await.unwrap();
        assert!(!fleet.has_alarm(0, "history_disk").await);
        fleet.power_off(0);
        fleet.start(0).await;
        fleet.heal();
        fleet.complete(&[1]).await;
    });
}

#[test]
fn a_crashed_publisher_is_waited_for_if_it_has_a_state_file() {
    Setup::new(4, 4).run(async |fleet| {
        cut_off_after_a_loss(fleet).await;
        fleet.confirm(0, Durability::Written).await.unwrap();
        fleet.kill(0);
        fleet.heal();
        sleep(120 * S).await;
        assert!(fleet.has_alarm(3, "history_silent").await);
        fleet.start(0).await;
        fleet.complete(&[1, 3]).await;
    });
}

#[test]
fn without_a_state_file_the_wait_ends_with_a_restart_or_the_historys_age() {
    for restarts in [true, false] {
        Setup { is_durable: false, ..Setup::new(4, 4) }.run(async move |fleet| {
            cut_off_after_a_loss(fleet).await;
            fleet.kill(0);
            fleet.heal();
            sleep(20 * S).await;
            if restarts {
                fleet.start(0).await;
            }
            sleep(if restarts { 15 * S } else { fleet.setup.history_age }).await;
            assert_eq!((fleet.missing(3), fleet.gaps(3)), (vec![30], vec![Some(1)]), "{restarts}");
        });
    }
}
