//! Runs one server of a partitioned service: follows the assignment, runs the hooks, and plans for
//! all while it holds the service's lock.
//!
//! Invariants:
//! - A server that fails, or has no answer from the store for its lease, releases all its
//!   partitions.
//! - If the assignment has vanished or was replaced, the server releases all, and neither owns nor
//!   plans until every lease under the previous one is over.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use spinglass_core::table::ZonePath;
use tokio::sync::watch;

use super::assignment::{Assignment, Layout};
use super::duties::{Duties, Duty, LEASE, Step};
use super::planner::{Planner, RELEASE_WITHIN};
use super::{PartitionError, PartitionHooks, Partitions, key_of};
use crate::services::{Health, Offer};
use spinglass_node::alarms::Alarm;
use spinglass_node::env::{Instant, sleep, timeout};
use spinglass_store::store::{Guard, Locked};

const ALARM: &str = "partitions";
/// The minimum interval between reads of the partition assignment. It doubles up to `READ_EVERY`
/// while nothing changes.
const READ_SOON: Duration = Duration::from_millis(10);
const READ_EVERY: Duration = Duration::from_secs(1);
/// The maximum interval between checks of this server's partition lease and its service's health.
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// The delay before a failed partition hook, or an attempt to become the planner, is retried.
const AGAIN: Duration = Duration::from_secs(3);
/// The delay before a new service's first assignment, so that instances that start together all get
/// partitions from the outset.
const GATHER: Duration = Duration::from_secs(2);
/// How long a server that must release all its partitions does so sequentially, before it runs the
/// hooks concurrently.
const RELEASE_IN_TURN_FOR: Duration = Duration::from_secs(1);
/// The maximum number of release hooks that run concurrently once sequential release has taken too
/// long.
const RELEASES_MAX: usize = 128;

/// This server's latest copy of the partition assignment, and its record of lease expiries and lost
/// assignments.
#[derive(Debug, Default)]
struct Known {
    /// The last partition assignment read from the store, and when that read began, which is when
    /// the lease starts.
    plan: Option<(Instant, Arc<Assignment>)>,
    /// The number of times that this server's lease on its partitions has expired.
    lapses: u64,
    /// When the partition assignment was first found missing from the store; `None` while it is
    /// present.
    missing_since: Option<Instant>,
    /// When the store's partition assignment was last found to be missing, or replaced by an
    /// unrelated one.
    replaced_at: Option<Instant>,
}

pub(super) struct Runner<'a, H> {
    partitions: &'a Partitions,
    offer: &'a Offer,
    hooks: &'a H,
    service: String,
    /// The name of this service instance, under which the partition assignment lists it.
    name: String,
    layout: Layout,
    known: watch::Sender<Known>,
    /// The record of which partitions this server is serving; `None` until the first assignment is
    /// read.
    duties: watch::Sender<Option<Duties>>,
    /// The time of the last failed hook call for each partition, used to delay retries.
    failed: watch::Sender<BTreeMap<u16, Instant>>,
}

impl<'a, H: PartitionHooks> Runner<'a, H> {
    pub(super) fn new(
        partitions: &'a Partitions,
        offer: &'a Offer,
        name: String,
        layout: Layout,
        hooks: &'a H,
    ) -> Self {
        let (service, (known, duties, failed)) = (offer.service().name, Default::default());
        Self { partitions, offer, hooks, service, name, layout, known, duties, failed }
    }

    /// Serves this server's assigned partitions until the future `end` completes, and then releases
    /// them all.
    pub(super) async fn run(self, end: impl Future<Output = ()>) {
        let work = async {
            tokio::join!(self.follow(), self.hand_over(), self.confirm(), self.copy(), self.lead())
        };
        tokio::select! {
            biased;
            _ = work => (),
            () = end => (),
        }
        self.release_all(|_| true).await;
        self.partitions.services.alarms().clear(ALARM);
    }

    /// Polls the store for the partition assignment, which renews this server's lease, and raises
    /// or clears the `partitions` alarm.
    async fn follow(&self) {
        let (mut pause, mut is_alarmed) = (READ_SOON, false);
        let mut store = None;
        loop {
            let (asked, before) = (Instant::now(), self.plan().map(|it| it.number));
            let read = self.read().await;
            let current = self.partitions.store.report().id;
            let previous = current.and_then(|id| store.replace(id));
            if previous.is_some() && previous != current && before.is_some() {
                self.note_replaced();
            }
            match read {
                Ok(plan) => self.learn(asked, plan),
                // The store has an alarm of its own.
                Err(PartitionError::Silent) => (),
                Err(PartitionError::Unknown(_)) => self.restore().await,
                Err(ref error) => {
                    self.alarm(&error.to_string(), "until then this machine serves no partition");
                    is_alarmed = true;
                }
            }
            self.failed.send_modify(|all| all.retain(|_, at| at.elapsed() < 3 * AGAIN));
            let is_well = self.failed.borrow().is_empty();
            is_alarmed |= !is_well;
            if is_well && self.may_serve() && std::mem::take(&mut is_alarmed) {
                self.partitions.services.alarms().clear(ALARM);
            }
            let is_same = self.plan().map(|it| it.number) == before;
            pause = if is_same { (pause * 2).min(READ_EVERY) } else { READ_SOON };
            sleep(pause).await;
        }
    }

    /// Reads the partition assignment from the store, and checks that its layout matches this
    /// server's. Times out after one lease, when the result would be useless.
    async fn read(&self) -> Result<Assignment, PartitionError> {
        let read = timeout(LEASE, self.partitions.read(&self.service)).await;
        let plan = read.ok_or(PartitionError::Silent)??;
        let (own, running) = (self.layout, plan.layout);
        if own.partitions != running.partitions {
            return Err(PartitionError::Count { own: own.partitions, running: running.partitions });
        }
        if own.has_data != running.has_data { Err(PartitionError::Data) } else { Ok(plan) }
    }

    /// Writes `plan` by compare-and-swap, ignoring the result. The next read shows the outcome:
    /// another server may have won, and a timed-out write may still apply.
    async fn write(&self, plan: &Assignment) {
        let _ = timeout(LEASE, self.partitions.write(&self.service, plan)).await;
    }

    fn learn(&self, asked: Instant, plan: Assignment) {
        let is_successor = self.due(|all, before| {
            Some(before.number == plan.number || all.is_successor(before, &plan, self.has_lease()))
        });
        if is_successor == Some(false) {
            self.note_replaced();
        }
        let is_served = self.hooks.extend_lease(LEASE.saturating_sub(asked.elapsed()));
        let has_lapsed = !is_served || !self.has_lease();
        self.duties.send_modify(|duties| {
            let duties = duties.get_or_insert_with(|| Duties::new(self.name.clone(), &plan));
            if has_lapsed {
                duties.lapse();
            }
        });
        self.known.send_modify(|known| {
            (known.plan, known.missing_since) = (Some((asked, Arc::new(plan))), None);
            known.lapses += u64::from(has_lapsed);
        });
    }

    /// Writes this server's last known assignment, if any, back to a store that has none. A fresh
    /// assignment would not know where the data is.
    async fn restore(&self) {
        self.known.send_modify(|known| _ = known.missing_since.get_or_insert_with(Instant::now));
        let Some(plan) = self.plan() else { return };
        self.note_replaced();
        self.write(&plan.restored()).await;
    }

    fn note_replaced(&self) {
        if !self.is_waiting_for_leases() {
            let service = &self.service;
            tracing::warn!("the assignment of {service} was lost or replaced: releasing all");
        }
        self.known.send_modify(|known| known.replaced_at = Some(Instant::now()));
    }

    /// Whether other servers may still hold leases under a partition assignment that was recently
    /// lost or replaced.
    fn is_waiting_for_leases(&self) -> bool {
        self.known.borrow().replaced_at.is_some_and(|at| at.elapsed() < RELEASE_WITHIN)
    }

    fn has_lease(&self) -> bool {
        self.known.borrow().plan.as_ref().is_some_and(|(at, _)| at.elapsed() < LEASE)
    }

    fn plan(&self) -> Option<Arc<Assignment>> {
        self.known.borrow().plan.as_ref().map(|(_, plan)| Arc::clone(plan))
    }

    fn due<T>(&self, select: impl FnOnce(&Duties, &Assignment) -> Option<T>) -> Option<T> {
        select(self.duties.borrow().as_ref()?, &*self.plan()?)
    }

    fn is_due(&self, partition: u16) -> bool {
        self.failed.borrow().get(&partition).is_none_or(|at| at.elapsed() >= AGAIN)
    }

    fn may_serve(&self) -> bool {
        self.has_lease()
            && !self.is_waiting_for_leases()
            && self.offer.service().health != Health::Failing
    }

    /// Waits until the partition assignment is next read from the store, or for `CHECK_EVERY` at
    /// most.
    async fn rest(&self) {
        let _ = timeout(CHECK_EVERY, self.known.subscribe().changed()).await;
    }

    /// Runs the hook for `duty`, and cancels it once `is_wanted` returns false. Returns whether it
    /// succeeded.
    async fn run_while(&self, duty: Duty, is_wanted: impl Fn() -> bool) -> bool {
        let unwanted = async {
            while is_wanted() {
                self.rest().await;
            }
        };
        tokio::select! {
            biased;
            is_done = self.run_hook(duty) => is_done,
            () = unwanted => false,
        }
    }

    async fn run_hook(&self, duty: Duty) -> bool {
        // Hooks that never wait must not keep this task from reading.
        tokio::task::yield_now().await;
        let Err(error) = self.hooks.run(duty).await else { return true };
        self.alarm(&error, "fix the hook or the service: the agent tries again");
        self.failed.send_modify(|all| _ = all.insert(duty.partition, Instant::now()));
        false
    }

    fn alarm(&self, error: &str, advice: &str) {
        let says = format!("partitions of {} wait: {error}", self.service);
        self.partitions.services.alarms().raise(Alarm::new(ALARM, says, advice));
    }

    /// Loops forever, running the hooks that start and stop serving partitions as the assignment
    /// and the lease require.
    async fn hand_over(&self) {
        loop {
            let may_serve = self.may_serve();
            let due = self.due(|all, plan| all.urgent(plan, may_serve, |it| self.is_due(*it)));
            let Some(duty) = due else {
                self.rest().await;
                continue;
            };
            if duty.step == Step::Release && !self.keeps_any() {
                self.release_all(|partition| self.is_due(partition)).await;
            } else {
                self.take_step(duty).await;
            }
        }
    }

    /// Whether this server is to continue serving any partition.
    fn keeps_any(&self) -> bool {
        let any = |all: &Duties, plan: &Assignment| {
            (0..plan.layout.partitions).find(|partition| all.is_to_serve(plan, *partition))
        };
        self.may_serve() && self.due(any).is_some()
    }

    /// Runs the hook that starts or stops serving one partition, and records the result.
    async fn take_step(&self, duty: Duty) {
        let lapses = self.known.borrow().lapses;
        let is_wanted = || {
            let is_assigned = self.due(|all, plan| Some(all.is_to_serve(plan, duty.partition)));
            duty.step == Step::Release
                || self.may_serve()
                    && is_assigned == Some(true)
                    && self.known.borrow().lapses == lapses
        };
        self.duties.send_modify(|all| {
            for all in all.iter_mut() {
                all.begin(&duty);
            }
        });
        if self.run_while(duty, is_wanted).await && is_wanted() {
            self.duties.send_modify(|all| {
                for all in all.iter_mut() {
                    all.end(&duty);
                }
            });
        }
    }

    /// Releases all served partitions that pass `is_due`. If that is slow, runs the hooks
    /// concurrently, since other servers take over after a fixed time.
    async fn release_all(&self, is_due: impl Fn(u16) -> bool) {
        let mut duties = self.due(|all, plan| Some(all.release_all(plan))).unwrap_or_default();
        duties.retain(|duty| is_due(duty.partition));
        let queue = Mutex::new(duties.into_iter());
        let next = || queue.lock().unwrap_or_else(PoisonError::into_inner).next();
        let worker = || {
            Box::pin(async {
                while let Some(duty) = next() {
                    self.take_step(duty).await;
                }
            })
        };
        let mut first = worker();
        if timeout(RELEASE_IN_TURN_FOR, &mut first).await.is_some() {
            return;
        }
        let mut workers: Vec<_> = (1..RELEASES_MAX).map(|_| worker()).chain([first]).collect();
        poll_fn(|context| {
            workers.retain_mut(|worker| worker.as_mut().poll(context).is_pending());
            if workers.is_empty() { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }

    /// Applies `change` to a copy of the last known partition assignment, and writes it to the
    /// store if it differs.
    async fn change(&self, change: impl FnOnce(&Duties, &mut Assignment)) {
        let changed = self.due(|duties, before| {
            let mut plan = before.clone();
            change(duties, &mut plan);
            (plan != *before).then_some(plan)
        });
        if let Some(plan) = changed {
            self.write(&plan).await;
        }
    }

    /// Loops forever, recording in the stored assignment which partitions this server has started
    /// or stopped serving.
    async fn confirm(&self) {
        loop {
            self.change(Duties::confirm).await;
            self.rest().await;
        }
    }

    /// Loops forever, running one hook at a time to copy or delete partition data, and recording
    /// each success in the assignment.
    async fn copy(&self) {
        loop {
            self.rest().await;
            let due = self.due(|all, plan| all.slow(plan, |it| self.is_due(*it)));
            let Some(duty) = due.filter(|_| self.may_serve()) else { continue };
            let is_wanted = || {
                let due = self.due(|all, plan| all.slow(plan, |it| *it == duty.partition));
                due.is_some_and(|it| (it.step, it.from) == (duty.step, duty.from))
                    && self.offer.service().health != Health::Failing
            };
            if self.run_while(duty, is_wanted).await {
                while is_wanted() && self.may_serve() {
                    self.change(|all, plan| all.confirm_slow(plan, &duty)).await;
                    self.rest().await;
                }
            }
        }
    }

    /// Competes for the service's planner lock, and plans the partition moves of all servers while
    /// holding it.
    async fn lead(&self) {
        let lock = key_of(&self.service);
        sleep(GATHER).await;
        loop {
            if let Ok(Locked::Held(guard)) = self.partitions.store.lock(&lock, true, None).await {
                self.plan_for_all(&guard).await;
            }
            sleep(AGAIN).await;
        }
    }

    /// Whether the planner may modify this assignment now. An initial one is created only after
    /// servers have had time to restore a lost one.
    fn may_plan(&self, plan: &Assignment) -> bool {
        let is_first = || {
            let known = self.known.borrow();
            known.plan.is_none() && known.missing_since.is_some_and(|at| at.elapsed() >= GATHER)
        };
        !self.is_waiting_for_leases() && (plan.number > 0 || is_first())
    }

    async fn plan_for_all(&self, guard: &Guard) {
        let (mut planner, begun) = (Planner::default(), Instant::now());
        while guard.is_held() {
            let (asked, root) = (Instant::now(), ZonePath::root());
            let before = match self.read().await {
                Ok(plan) => plan,
                Err(PartitionError::Unknown(_)) => Assignment::new(self.layout),
                Err(_) => return,
            };
            let Ok(all) = self.partitions.services.find_in(&root, &self.service).await else {
                return;
            };
            // Another server may have planned meanwhile, so the planner's waits do not count.
            if !guard.is_held() || asked.elapsed() > LEASE {
                return;
            }
            if self.may_plan(&before) {
                let mut plan = before.clone();
                plan.layout = self.layout;
                planner.plan(begun.elapsed(), &mut plan, &all);
                if plan != before {
                    self.write(&plan).await;
                }
            } else {
                planner = Planner::default();
            }
            let _ = timeout(READ_EVERY, self.known.subscribe().changed()).await;
        }
    }
}
