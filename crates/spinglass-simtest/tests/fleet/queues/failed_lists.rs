//! Jobs that fail, grow old or lose their workers are kept, and can be retried.

use std::rc::Rc;

use spinglass::env::sleep;
use spinglass::internal::{Selection, discard_jobs, retry_jobs};

use super::{GROUP, Ledger, MS, S, SOUND, Work, number_of, until};
use crate::journals::{Setup, finish};

const SETUP: Setup = Setup::new(3, 2);
const WORKER: usize = 1;
const SHOP: usize = 4;

fn selection(id: Option<u64>) -> Selection {
    Selection { group: Some(GROUP.into()), id }
}

#[test]
fn failed_jobs_outlive_a_power_failure_and_any_member_retries_or_discards_them() {
    for is_durable in [false, true] {
        Setup { has_sites: true, ..SETUP }.run(async move |fleet| {
            let (ledger, sound) = (Rc::<Ledger>::default(), Work { is_durable, ..SOUND });
            fleet.start_worker(WORKER, &ledger, Work { fails: |it| it % 4 == 0, ..sound }).await;
            fleet.send_jobs(SHOP, &ledger, 0..12, 2_000).await;
            sleep(10 * S).await;
            for machine in 0..5 {
                fleet.power_off(machine);
                fleet.start(machine).await;
            }
            fleet.start_worker(2, &ledger, sound).await;
            sleep(30 * S).await;
            let failed = fleet.failed(3).await;
            let numbers = Vec::from_iter(failed.iter().map(|it| number_of(&it.payload)));
            assert_eq!(numbers, [0, 4, 8]);
            let job = &failed[0];
            assert_eq!((&*job.group, job.attempts, job.bytes), (GROUP, 1, 2_000));
            assert_eq!(job.reason, "a1: no such customer");
            assert!((0..5).any(|machine| fleet.has_alarm(machine, "jobs_failed")));

            let id = Some(job.id);
            let discard = fleet.spawn(3, async move |node| discard_jobs(node, selection(id)).await);
            assert_eq!(finish(discard).await.unwrap().jobs, 1);
            let retry = fleet.spawn(3, async |node| retry_jobs(node, selection(None)).await);
            assert_eq!(finish(retry).await.unwrap().jobs, 2);
            ledger.until_done(11).await;
            sleep(20 * S).await;
            assert!(!ledger.done.borrow().contains(&0) && fleet.failed(3).await.is_empty());
            assert!((0..5).all(|machine| !fleet.has_alarm(machine, "jobs_failed")));
        });
    }
}

#[test]
fn the_job_of_a_dead_worker_goes_to_the_failed_list_and_its_others_to_the_next_worker() {
    SETUP.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, Work { time: 100 * S, ..SOUND }).await;
        fleet.send_jobs(SHOP, &ledger, 0..20, 8).await;
        sleep(S).await;
        fleet.kill(WORKER);
        fleet.start_worker(2, &ledger, SOUND).await;
        sleep(60 * S).await;
        let [job] = &fleet.failed(0).await[..] else { panic!() };
        assert!(number_of(&job.payload) == 0 && job.reason.contains("worker was lost"), "{job:?}");
        assert_eq!((ledger.done.borrow().len(), ledger.marked_count()), (19, 0));
    });
}

#[test]
fn retries_have_growing_delays_and_an_attempt_ends_at_its_deadline() {
    let fails = Work { fails: |_| true, options: |it| it.retries(3), ..SOUND };
    let hangs = Work {
        time: 1_500 * MS,
        fails: |_| true,
        options: |it| it.retries(3).deadline(S),
        ..SOUND
    };
    for (work, seconds, reason) in [(fails, [1, 2, 4], "customer"), (hangs, [2, 3, 5], "deadline")]
    {
        SETUP.run(async move |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, work).await;
            fleet.send_jobs(SHOP, &ledger, 0..1, 8).await;
            sleep(60 * S).await;
            let runs = ledger.runs.borrow()[&0].clone();
            let pauses = runs.array_windows().map(|[first, second]| (second.0 - first.0).as_secs());
            assert_eq!(Vec::from_iter(pauses), seconds);
            let [job] = &fleet.failed(0).await[..] else { panic!() };
            assert!(job.attempts == 4 && job.reason.contains(reason), "{job:?}");
        });
    }
}

#[test]
fn a_broken_worker_leaves_most_jobs_to_a_slow_sound_one() {
    for machine in [WORKER, 2] {
        SETUP.run(async move |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.start_worker(WORKER, &ledger, Work { time: 200 * MS, ..SOUND }).await;
            fleet.start_worker(machine, &ledger, Work { fails: |_| true, ..SOUND }).await;
            fleet.send_jobs(SHOP, &ledger, 0..200, 8).await;
            sleep(120 * S).await;
            let failed = fleet.failed(0).await.len();
            let done = ledger.done.borrow().len();
            assert!(done + failed == 200 && failed < 15, "{done} are done, {failed} have failed");
        });
    }
}

#[test]
fn old_jobs_go_to_the_failed_list_up_to_its_bound_and_their_group_ends() {
    Setup { history: Some((1 << 30, 600 * S)), ..SETUP }.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.stop(WORKER).await;
        sleep(10 * S).await;
        fleet.send_jobs(SHOP, &ledger, 0..10_050, 8).await;
        sleep(400 * S).await;
        assert!(fleet.has_alarm(SHOP, "queue_without_workers") && fleet.failed(0).await.is_empty());
        sleep(300 * S).await;
        let counts = async || fleet.groups(0).await.first().map(|it| (it.waiting, it.failed));
        until("the list is full", async || counts().await == Some((50, 10_000))).await;
        assert!(fleet.has_alarm(SHOP, "queue_full"));
        finish(fleet.spawn(SHOP, async |node| discard_jobs(node, selection(None)).await))
            .await
            .unwrap();
        fleet.send_jobs(SHOP, &ledger, 20_000..20_010, 8).await;
        sleep(30 * S).await;
        assert_eq!(counts().await, Some((0, 50)));
    });
}
