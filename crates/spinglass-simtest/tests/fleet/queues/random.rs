//! Publishers and workers under random crashes, power failures, restarts and partitions.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;

use spinglass::Node;
use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass_testbed::sweep;

use super::{Ledger, MS, PATIENCE, S, SOUND, TOPIC, Work, number_of, payload_of, publish};
use crate::dice::{self, chance, seconds};
use crate::journals::{Fleet, Setup};

const MACHINES: usize = 5;
const WORKERS: [usize; 3] = [1, 2, 3];
const PUBLISHERS: [usize; 3] = [0, 3, 4];

struct Load {
    ledger: Rc<Ledger>,
    work: Work,
    next: Cell<u64>,
    is_on: Cell<bool>,
}

impl Load {
    async fn publish_some(&self, node: &Node) {
        let count = if self.work.time < 20 * MS && chance(0.03) {
            1_500
        } else {
            dice::count(1, 20) as u64
        };
        let first = self.next.replace(self.next.get() + count);
        let (numbers, bytes) = (Vec::from_iter(first..first + count), dice::count(8, 300));
        if !self.work.is_durable {
            return publish(node, &self.ledger, numbers, bytes).await;
        }
        let Ok(journal) = node.journals().open(TOPIC).await else { return };
        let mut receipts = Vec::new();
        for number in numbers {
            let Ok(receipt) = journal.publish(TOPIC, payload_of(number, bytes)).await else {
                return;
            };
            receipts.push((number, receipt));
        }
        for (number, receipt) in receipts {
            if receipt.await.is_ok() {
                self.ledger.accepted.borrow_mut().insert(number);
            }
        }
    }

    fn attach_publisher(self: &Rc<Self>, fleet: &Fleet, machine: usize) {
        let load = Rc::clone(self);
        drop(fleet.spawn(machine, async move |node| {
            while load.is_on.get() {
                load.publish_some(node).await;
                sleep(seconds(0.01, 8.0)).await;
            }
        }));
    }

    async fn restart(self: &Rc<Self>, fleet: &mut Fleet, machine: usize) {
        fleet.start(machine).await;
        if WORKERS.contains(&machine) {
            fleet.begin_working(machine, &self.ledger, self.work);
        }
        if PUBLISHERS.contains(&machine) {
            self.attach_publisher(fleet, machine);
        }
    }
}

async fn run(fleet: &mut Fleet, is_durable: bool) {
    let options = match dice::index(3) {
        0 => SOUND.options,
        1 => |builder: super::WorkerBuilder| builder.repeats(3).capacity(1),
        _ => |builder: super::WorkerBuilder| builder.retries(1).capacity(16),
    };
    let work = Work { is_durable, time: seconds(0.001, 0.5), fails: |it| it % 97 == 50, options };
    let (ledger, next, is_on) = (Rc::default(), Cell::new(0), Cell::new(true));
    let load = Rc::new(Load { ledger, work, next, is_on });
    // A publisher may meet faults before it has learned the group.
    if !is_durable && chance(0.5) {
        fleet.cut_off(&[PUBLISHERS[2]]);
        load.ledger.is_group_late.set(true);
    }
    for machine in WORKERS {
        fleet.start_worker(machine, &load.ledger, work).await;
    }
    for machine in PUBLISHERS {
        load.attach_publisher(fleet, machine);
    }
    sleep(10 * S).await;
    let mut machine = 0;
    for _ in 0..40 {
        // Faults in a row at one machine hit its recovery.
        if chance(0.5) {
            machine = dice::index(MACHINES);
        }
        match (fleet.running.contains_key(&machine), dice::index(6)) {
            (false, _) => load.restart(fleet, machine).await,
            (true, 0) => fleet.kill(machine),
            (true, 1) => fleet.power_off(machine),
            (true, 2 | 3) => fleet.stop(machine).await,
            (true, 4) => fleet.cut_off(&[machine]),
            (true, _) => fleet.cut_off(&[]),
        }
        sleep(if chance(0.05) { 80 * S } else { seconds(0.005, 6.0) + MS }).await;
    }
    load.is_on.set(false);
    fleet.cut_off(&[]);
    for machine in 0..MACHINES {
        if !fleet.running.contains_key(&machine) {
            load.restart(fleet, machine).await;
        }
    }
    let deadline = time() + PATIENCE;
    loop {
        sleep(10 * S).await;
        let failed =
            BTreeSet::from_iter(fleet.failed(0).await.iter().map(|it| number_of(&it.payload)));
        let (accepted, done) =
            (load.ledger.accepted.borrow().clone(), load.ledger.done.borrow().clone());
        let missing =
            Vec::from_iter(accepted.difference(&done).filter(|it| !failed.contains(it)).take(20));
        if missing.is_empty() {
            assert!(!accepted.is_empty());
            return;
        }
        assert!(time() < deadline, "jobs have vanished: {missing:?} {:?}", fleet.groups(0).await);
    }
}

#[test]
fn under_random_faults_every_accepted_job_is_done_or_failed_and_reruns_are_marked() {
    for seed in sweep(0..8, 0..500) {
        let setup = Setup { seed, has_sites: seed % 2 == 1, ..Setup::new(3, MACHINES - 3) };
        setup.run(async move |fleet| run(fleet, seed % 8 >= 6).await);
    }
}
