//! Jobs wait through crashes, restarts, outages and damage.

use std::rc::Rc;

use spinglass::env::{sleep, timeout};
use spinglass::internal::{Removal, queue_groups, remove_queue_group};
use spinglass::{Durability, SyncError};

use super::{GROUP, Ledger, MS, S, SOUND, TOPIC, Work, payload_of, until};
use crate::journals::{Setup, finish};

const SETUP: Setup = Setup::new(3, 2);
const WORKER: usize = 1;
const SHOP: usize = 4;

#[test]
fn accepted_jobs_outlive_their_publishers_crash_and_its_worker_runs_none_twice() {
    for is_power_failure in [false, true] {
        SETUP.run(async move |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, Work { time: 300 * MS, ..SOUND }).await;
            fleet.send_jobs(SHOP, &ledger, 0..500, 8).await;
            sleep(3 * S).await;
            if is_power_failure {
                fleet.power_off(SHOP);
            } else {
                fleet.kill(SHOP);
            }
            fleet.start(SHOP).await;
            ledger.until_done(500).await;
            sleep(60 * S).await;
            assert_eq!(ledger.run_count(), 500);
            assert!(fleet.job_files(SHOP).is_empty());
        });
    }
}

#[test]
fn a_backlog_without_workers_outlives_crashes_and_hours_and_then_runs_mostly_unmarked() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            fleet.send_jobs(SHOP, &ledger, 0..1, 8).await;
            ledger.until_done(1).await;
            sleep(20 * S).await;
            fleet.kill(WORKER);
            fleet.cut_off(&[SHOP]);
            sleep(120 * S).await;
            for first in [1, 5_001] {
                fleet.send_jobs(SHOP, &ledger, first..first + 5_000, 1_000).await;
                sleep(30 * S).await;
                fleet.power_off(SHOP);
                fleet.start(SHOP).await;
            }
            sleep(3_600 * S).await;
            assert!(fleet.has_alarm(SHOP, "queue_without_workers"));
            fleet.cut_off(&[]);
            until("the backlog shows under its name", async || {
                let groups = fleet.groups(0).await;
                groups.iter().any(|it| (&*it.name, it.workers, it.waiting) == (GROUP, 0, 10_000))
            })
            .await;
            fleet.start(WORKER).await;
            fleet.begin_working(WORKER, &ledger, SOUND);
            ledger.until_done(10_001).await;
            // It may not have noticed the worker's end before its first crash.
            assert!(ledger.run_count() == 10_001 && ledger.marked_count() < 2_000);
            assert!(!fleet.has_alarm(SHOP, "queue_without_workers"));
        });
    }
}

#[test]
fn a_member_that_never_saw_a_worker_learns_the_group_from_the_member_that_had_one() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.kill(SHOP);
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            fleet.stop(WORKER).await;
            fleet.start(WORKER).await;
            fleet.start(SHOP).await;
            sleep(300 * S).await;
            fleet.send_jobs(SHOP, &ledger, 0..10, 8).await;
            sleep(100 * S).await;
            fleet.begin_working(WORKER, &ledger, SOUND);
            ledger.until_done(10).await;
        });
    }
}

#[test]
fn a_site_learns_new_groups_before_it_is_cut_off_although_it_has_not_published() {
    for has_earlier_group in [false, true] {
        Setup { has_sites: true, ..SETUP }.run(async move |fleet| {
            if has_earlier_group {
                drop(fleet.spawn(2, async |node| {
                    let _worker = node.topic("other").subscribe_queue("other").await;
                    std::future::pending::<()>().await;
                }));
                sleep(100 * S).await;
            }
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            sleep(10 * S).await;
            fleet.cut_off(&[SHOP]);
            for first in [0, 10] {
                fleet.send_jobs(SHOP, &ledger, first..first + 10, 8).await;
                sleep(100 * S).await;
            }
            fleet.cut_off(&[]);
            ledger.until_done(20).await;
        });
    }
}

#[test]
fn a_list_is_incomplete_while_a_member_with_saved_jobs_is_down() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, Work { fails: |_| true, ..SOUND }).await;
            fleet.send_jobs(SHOP, &ledger, 0..1, 8).await;
            sleep(10 * S).await;
            let list = async |node: &spinglass::Node| queue_groups(node).await.unwrap().is_complete;
            assert!(finish(fleet.spawn(0, list)).await);
            fleet.stop(SHOP).await;
            sleep(600 * S).await;
            assert!(!finish(fleet.spawn(0, list)).await);
            fleet.start(SHOP).await;
            until("the list is complete", async || finish(fleet.spawn(0, list)).await).await;
        });
    }
}

#[test]
fn a_removed_group_gets_no_more_jobs_and_its_backlog_is_kept_as_failed() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            let remove = async |node: &spinglass::Node| remove_queue_group(node, GROUP).await;
            assert_eq!(finish(fleet.spawn(0, remove)).await.unwrap(), Removal::HasWorkers);
            fleet.stop(WORKER).await;
            fleet.start(WORKER).await;
            sleep(30 * S).await;
            fleet.send_jobs(SHOP, &ledger, 0..3, 8).await;
            sleep(30 * S).await;
            assert_eq!(finish(fleet.spawn(0, remove)).await.unwrap(), Removal::Removed);
            sleep(30 * S).await;
            for machine in [SHOP, 3, 2] {
                fleet.send_jobs(machine, &ledger, 10..20, 8).await;
            }
            sleep(30 * S).await;
            let reasons: Vec<_> = fleet.failed(0).await.into_iter().map(|it| it.reason).collect();
            assert_eq!(reasons, ["its queue group was removed"; 3]);
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            fleet.send_jobs(SHOP, &ledger, 20..21, 8).await;
            sleep(30 * S).await;
            assert_eq!(Vec::from_iter(ledger.done.take()), [20]);
        });
    }
}

#[test]
fn a_removal_holds_despite_a_crash_right_after_it_and_a_member_that_saw_the_worker_longer() {
    SETUP.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.cut_off(&[SHOP]);
        fleet.stop(WORKER).await;
        fleet.start(WORKER).await;
        fleet.send_jobs(SHOP, &ledger, 0..3, 8).await;
        let remove = async |node: &spinglass::Node| remove_queue_group(node, GROUP).await.unwrap();
        until("the group is removed", async || {
            finish(fleet.spawn(0, remove)).await == Removal::Removed
        })
        .await;
        fleet.kill(0);
        fleet.start(0).await;
        sleep(90 * S).await;
        fleet.cut_off(&[]);
        sleep(60 * S).await;
        let reasons: Vec<_> = fleet.failed(0).await.into_iter().map(|it| it.reason).collect();
        assert_eq!(reasons, ["its queue group was removed"; 3]);
    });
}

#[test]
fn a_full_queue_makes_its_publisher_wait_and_loses_nothing() {
    Setup { history: Some((4 << 20, 86_400 * S)), ..SETUP }.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.stop(WORKER).await;
        let mut sending = fleet.spawn(SHOP, async |node| {
            for number in 0..4_000 {
                node.topic(TOPIC).publish(payload_of(number, 10_000)).await.unwrap();
                sleep(MS).await;
            }
        });
        assert!(timeout(100 * S, &mut sending).await.is_none());
        assert!(fleet.has_alarm(SHOP, "queue_full"));
        fleet.start(WORKER).await;
        fleet.begin_working(WORKER, &ledger, SOUND);
        ledger.until_done(4_000).await;
        sleep(2 * S).await;
        assert!(!fleet.has_alarm(SHOP, "queue_full"));
    });
}

#[test]
fn a_job_that_the_disk_refuses_is_not_confirmed_and_is_written_later() {
    SETUP.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.stop(WORKER).await;
        fleet.with_disk(SHOP, |disk| disk.is_full = true);
        let send = fleet.spawn(SHOP, async |node| {
            node.topic(TOPIC).publish(payload_of(0, 8)).await.unwrap();
            node.topic(TOPIC).confirm(Durability::Written).await
        });
        assert!(matches!(finish(send).await, Err(SyncError::Disk(_))));
        sleep(5 * S).await;
        assert!(fleet.has_alarm(SHOP, "queue_disk"));
        fleet.with_disk(SHOP, |disk| disk.is_full = false);
        sleep(5 * S).await;
        assert!(!fleet.has_alarm(SHOP, "queue_disk"));
        fleet.power_off(SHOP);
        fleet.start(SHOP).await;
        fleet.start(WORKER).await;
        fleet.begin_working(WORKER, &ledger, SOUND);
        ledger.until_done(1).await;
    });
}

#[test]
fn damage_costs_only_the_jobs_that_it_hits_and_raises_an_alarm() {
    Setup { history: Some((16 << 20, 86_400 * S)), ..SETUP }.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.stop(WORKER).await;
        for first in (0..3_000).step_by(500) {
            fleet.send_jobs(SHOP, &ledger, first..first + 500, 1_000).await;
        }
        fleet.stop(SHOP).await;
        let files = fleet.job_files(SHOP);
        assert!(files.len() > 1, "{files:?}");
        fleet.with_disk(SHOP, |disk| disk.content_mut(&files[0]).unwrap()[100_000] ^= 1);
        fleet.start(SHOP).await;
        fleet.start(WORKER).await;
        fleet.begin_working(WORKER, &ledger, SOUND);
        ledger.until_done(2_999).await;
        sleep(2 * S).await;
        assert!(fleet.has_alarm(SHOP, "file_damaged"));
    });
}

#[test]
fn the_saved_jobs_of_0_1_4_are_imported_once_wherever_a_crash_comes() {
    const FILE: &[u8] =
        include_bytes!("../../../../../tests/released/dff61fb9/stored/jobs/j1/state.jobs");
    let path = std::path::Path::new("/simulated/state.jobs");
    SETUP.run(async move |fleet| {
        fleet.kill(SHOP);
        for uptime_ms in 0..30 {
            // The file comes back, as if its removal had not happened yet.
            fleet.with_disk(SHOP, |disk| disk.replace(path, FILE));
            fleet.start(SHOP).await;
            sleep(uptime_ms * MS).await;
            fleet.power_off(SHOP);
        }
        fleet.start(SHOP).await;
        sleep(30 * S).await;
        let waiting: Vec<_> = fleet.groups(0).await.iter().map(|it| it.waiting).collect();
        assert_eq!(waiting, [3]);
        assert!(fleet.with_disk(SHOP, |disk| disk.read(path)).is_none());
    });
}

#[test]
fn durable_jobs_outlive_their_publisher_their_worker_and_the_journals_leader() {
    SETUP.run(async |fleet| {
        let (ledger, work) =
            (Rc::<Ledger>::default(), Work { is_durable: true, time: 100 * MS, ..SOUND });
        fleet.start_worker(3, &ledger, work).await;
        let sending = fleet.spawn(SHOP, async |node| {
            let journal = node.journals().open(TOPIC).await.unwrap();
            for number in 0..300 {
                journal.publish(TOPIC, payload_of(number, 8)).await.unwrap().await.unwrap();
            }
        });
        finish(sending).await;
        let leader = fleet.holders().await[0];
        assert!((1..290).contains(&ledger.done.borrow().len()));
        for machine in [SHOP, 3, leader] {
            fleet.power_off(machine);
        }
        sleep(100 * S).await;
        fleet.begin_working((leader + 1) % 3, &ledger, work);
        ledger.until_done(300).await;
        assert!(ledger.run_count() < 305, "{}", ledger.run_count());
    });
}
