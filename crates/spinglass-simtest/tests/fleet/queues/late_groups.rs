//! A publisher that learns of a group late gives it all messages since its beginning.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::sleep;
use spinglass::{Event, Node};
use spinglass_testbed::sweep;

use super::{GROUP, Ledger, MS, S, SOUND, TOPIC, number_of, payload_of};
use crate::dice;
use crate::journals::{Fleet, Setup};

const SETUP: Setup = Setup::new(3, 2);
const WORKER: usize = 1;
const SHOP: usize = 4;

impl Fleet {
    /// Publishes numbers from 1,000 on, until `is_on` is cleared. The cell counts them.
    fn keep_selling(&self, pause: Duration, bytes: usize, is_on: &Rc<Cell<bool>>) -> Rc<Cell<u64>> {
        let (is_on, count) = (Rc::clone(is_on), Rc::new(Cell::new(0)));
        let sold = Rc::clone(&count);
        drop(self.spawn(SHOP, async move |node| {
            while is_on.get() {
                for _ in 0..5 {
                    node.topic(TOPIC).publish(payload_of(1_000 + sold.get(), bytes)).await.unwrap();
                    sold.set(sold.get() + 1);
                }
                sleep(pause).await;
            }
        }));
        count
    }
}

async fn expect_exactly(ledger: &Ledger, numbers: std::ops::Range<u64>) {
    ledger.until_done(numbers.clone().count()).await;
    sleep(30 * S).await;
    assert_eq!(
        Vec::from_iter(ledger.done.borrow().iter().copied()),
        Vec::from_iter(numbers.clone())
    );
    assert_eq!(ledger.run_count(), numbers.count());
}

#[test]
fn a_group_that_began_during_an_outage_gets_each_job_once_and_none_from_before() {
    for seed in sweep(0..4, 0..100) {
        Setup { seed, has_sites: seed % 2 == 1, ..SETUP }.run(async |fleet| {
            let (ledger, is_on) = (Rc::<Ledger>::default(), Rc::new(Cell::new(true)));
            let watching = fleet.spawn(0, async |node| {
                let mut events = node.topic(TOPIC).subscribe();
                while let Some(event) = events.next().await {
                    assert!(!matches!(event, Event::Message(it) if it.headers.iter().count() > 0));
                }
            });
            sleep(20 * S).await;
            fleet.cut_off(&[SHOP]);
            fleet.send_jobs(SHOP, &ledger, 0..10, 8).await;
            sleep(S).await;
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            let sold = fleet.keep_selling(dice::seconds(0.02, 0.2), dice::count(8, 3_000), &is_on);
            sleep(dice::seconds(1.0, 30.0)).await;
            fleet.cut_off(&[]);
            sleep(30 * S).await;
            is_on.set(false);
            sleep(S).await;
            expect_exactly(&ledger, 1_000..1_000 + sold.get()).await;
            assert_eq!(ledger.marked_count(), 0);
            drop(watching);
        });
    }
}

#[test]
fn a_new_group_gets_the_jobs_that_another_region_sends_before_it_has_heard_of_it() {
    Setup { has_sites: true, ..SETUP }.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        fleet.links.borrow_mut().delay = 100 * MS;
        sleep(20 * S).await;
        // This worker is alone in its region, and so is ready at once.
        fleet.begin_working(SHOP - 1, &ledger, SOUND);
        sleep(200 * MS).await;
        for number in 0..100 {
            fleet.send_jobs(SHOP, &ledger, number..number + 1, 8).await;
            sleep(100 * MS).await;
        }
        expect_exactly(&ledger, 0..100).await;
    });
}

#[test]
fn a_publisher_that_has_never_met_its_fleet_keeps_its_jobs_through_a_power_failure() {
    for has_sites in [false, true] {
        Setup { has_sites, ..SETUP }.run(async |fleet| {
            let ledger = Rc::<Ledger>::default();
            fleet.kill(SHOP);
            fleet.start_worker(WORKER, &ledger, SOUND).await;
            fleet.cut_off(&[SHOP]);
            for first in [0, 100] {
                fleet.start(SHOP).await;
                sleep(60 * S).await;
                fleet.send_jobs(SHOP, &ledger, first..first + 100, 8).await;
                sleep(5 * S).await;
                fleet.power_off(SHOP);
            }
            fleet.start(SHOP).await;
            fleet.cut_off(&[]);
            expect_exactly(&ledger, 0..200).await;
            fleet.stop(SHOP).await;
            fleet.start(SHOP).await;
            expect_exactly(&ledger, 0..200).await;
        });
    }
}

#[test]
fn a_late_group_with_two_matching_patterns_gets_each_job_once() {
    SETUP.run(async |fleet| {
        let ledger = Rc::<Ledger>::default();
        sleep(20 * S).await;
        fleet.cut_off(&[SHOP]);
        let other = Rc::clone(&ledger);
        drop(fleet.spawn(2, async move |node: &Node| {
            let mut worker = node.topic(TOPIC).subscribe_queue(GROUP).await.unwrap();
            while let Some(job) = worker.next().await {
                other.begin(number_of(&job.payload), job.again);
                other.done.borrow_mut().insert(number_of(&job.payload));
            }
        }));
        sleep(10 * S).await;
        fleet.send_jobs(SHOP, &ledger, 0..10, 8).await;
        fleet.start_worker(WORKER, &ledger, SOUND).await;
        fleet.send_jobs(SHOP, &ledger, 10..20, 8).await;
        fleet.cut_off(&[]);
        expect_exactly(&ledger, 0..20).await;
    });
}

#[test]
fn a_crash_while_a_late_group_gets_its_jobs_repeats_few_and_keeps_their_ids() {
    SETUP.run(async |fleet| {
        let (ledger, ids) = (Rc::<Ledger>::default(), Rc::new(RefCell::new(BTreeMap::new())));
        sleep(20 * S).await;
        fleet.cut_off(&[SHOP]);
        let (runs, known) = (Rc::clone(&ledger), Rc::clone(&ids));
        drop(fleet.spawn(WORKER, async move |node: &Node| {
            let mut worker = node.topic(TOPIC).subscribe_queue(GROUP).await.unwrap();
            while let Some(job) = worker.next().await {
                let number = number_of(&job.payload);
                assert_eq!(*known.borrow_mut().entry(number).or_insert(job.id), job.id);
                runs.begin(number, job.again);
                runs.done.borrow_mut().insert(number);
            }
        }));
        sleep(10 * S).await;
        fleet.send_jobs(SHOP, &ledger, 0..10_000, 1_000).await;
        sleep(5 * S).await;
        fleet.with_disk(SHOP, |disk| disk.sync_time = Some(20 * MS));
        fleet.cut_off(&[]);
        while ledger.done.borrow().len() < 100 {
            sleep(MS).await;
        }
        fleet.kill(SHOP);
        fleet.start(SHOP).await;
        ledger.until_done(10_000).await;
        sleep(30 * S).await;
        assert!(ledger.run_count() < 12_000, "{}", ledger.run_count());
    });
}
