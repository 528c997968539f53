//! The guarantees of queue groups: every accepted job is done or on a failed list, and at most one
//! of its runs lacks the mark `again`.

mod failed_lists;
mod late_groups;
mod outages;
mod random;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use spinglass::env::sleep;
use spinglass::internal::{FailedJob, QueueGroup, Selection, failed_jobs, queue_groups};
use spinglass::rpc::WorkerBuilder;
use spinglass::{Durability, Node};

use crate::journals::{Fleet, finish};

const S: Duration = Duration::from_secs(1);
const MS: Duration = Duration::from_millis(1);
const PATIENCE: Duration = Duration::from_secs(600);
const TOPIC: &str = "sales/new";
const GROUP: &str = "billing";

/// All that publishers and workers have seen.
#[derive(Debug, Default)]
struct Ledger {
    accepted: RefCell<BTreeSet<u64>>,
    /// Whether a publisher may not know the group. Only its history has the jobs then, and a mere
    /// write does not sync that.
    is_group_late: Cell<bool>,
    /// The time and the mark of each job's runs.
    runs: RefCell<BTreeMap<u64, Vec<(Duration, bool)>>>,
    done: RefCell<BTreeSet<u64>>,
}

impl Ledger {
    fn begin(&self, number: u64, again: bool) {
        let mut all = self.runs.borrow_mut();
        let runs = all.entry(number).or_default();
        runs.push((time(), again));
        let unmarked = runs.iter().filter(|(_, again)| !again).count();
        assert!(unmarked <= 1, "job {number} has run twice without the mark: {runs:?}");
    }

    fn run_count(&self) -> usize {
        self.runs.borrow().values().map(Vec::len).sum()
    }

    fn marked_count(&self) -> usize {
        self.runs.borrow().values().flatten().filter(|(_, again)| *again).count()
    }

    async fn until_done(&self, count: usize) {
        until("the jobs are done", async || self.done.borrow().len() >= count).await;
    }
}

/// The behaviour of a worker.
#[derive(Clone, Copy)]
struct Work {
    is_durable: bool,
    time: Duration,
    fails: fn(u64) -> bool,
    options: fn(WorkerBuilder) -> WorkerBuilder,
}

const SOUND: Work =
    Work { is_durable: false, time: MS, fails: |_| false, options: |builder| builder };

fn number_of(payload: &[u8]) -> u64 {
    u64::from_le_bytes(*payload.first_chunk().unwrap())
}

fn payload_of(number: u64, bytes: usize) -> Vec<u8> {
    let mut payload = number.to_le_bytes().to_vec();
    payload.resize(bytes.max(8), b'.');
    payload
}

async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    let deadline = time() + PATIENCE;
    while !holds().await {
        assert!(time() < deadline, "waiting in vain until {what}");
        sleep(S / 4).await;
    }
}

async fn work(node: &Node, ledger: &Ledger, work: Work) {
    let builder = match work.is_durable {
        true => node.subscribe_durable_queue("sales/#", GROUP),
        false => node.topic("sales/#").subscribe_queue(GROUP),
    };
    let Ok(mut worker) = (work.options)(builder).await else { return };
    while let Some(job) = worker.next().await {
        // A job that is dropped counts as done, and a killed process drops all that it has.
        let job = std::mem::ManuallyDrop::new(job);
        let number = number_of(&job.payload);
        ledger.begin(number, job.again);
        sleep(work.time).await;
        let job = std::mem::ManuallyDrop::into_inner(job);
        if (work.fails)(number) {
            job.fail("no such customer");
        } else {
            ledger.done.borrow_mut().insert(number);
        }
    }
}

/// Publishes jobs, which count as accepted once that is confirmed.
async fn publish(node: &Node, ledger: &Ledger, numbers: Vec<u64>, bytes: usize) {
    let topic = node.topic(TOPIC);
    for number in &numbers {
        if topic.publish(payload_of(*number, bytes)).await.is_err() {
            return;
        }
    }
    let durability =
        if ledger.is_group_late.get() { Durability::Synced } else { Durability::Written };
    if topic.confirm(durability).await.is_ok() {
        ledger.accepted.borrow_mut().extend(numbers);
    }
}

impl Fleet {
    fn begin_working(&self, machine: usize, ledger: &Rc<Ledger>, behaviour: Work) {
        let ledger = Rc::clone(ledger);
        drop(self.spawn(machine, async move |node| work(node, &ledger, behaviour).await));
    }

    async fn start_worker(&self, machine: usize, ledger: &Rc<Ledger>, behaviour: Work) {
        self.begin_working(machine, ledger, behaviour);
        sleep(10 * S).await;
    }

    async fn send_jobs(
        &self,
        machine: usize,
        ledger: &Rc<Ledger>,
        numbers: impl Iterator<Item = u64>,
        bytes: usize,
    ) {
        let (ledger, numbers) = (Rc::clone(ledger), numbers.collect());
        finish(self.spawn(machine, async move |node| publish(node, &ledger, numbers, bytes).await))
            .await;
    }

    async fn stop(&mut self, machine: usize) {
        let _ = finish(self.spawn(machine, async |node| node.leave(5 * S).await)).await;
        self.kill(machine);
    }

    async fn groups(&self, machine: usize) -> Vec<QueueGroup> {
        finish(self.spawn(machine, async |node| queue_groups(node).await.unwrap().groups)).await
    }

    async fn failed(&self, machine: usize) -> Vec<FailedJob> {
        let list = async |node: &Node| failed_jobs(node, Selection::default(), 10_000).await;
        finish(self.spawn(machine, list)).await.unwrap().jobs
    }

    fn job_files(&self, machine: usize) -> Vec<std::path::PathBuf> {
        let mut paths = self.with_disk(machine, |disk| disk.paths());
        paths.retain(|it| it.starts_with("/simulated/state.queues") && it.extension().is_some());
        paths
    }
}
