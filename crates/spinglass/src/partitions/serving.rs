//! Runs one server of a partitioned service: follows the assignment, runs the hooks, and plans for
//! all while it holds the service's lock.
//!
//! Invariant: a server that fails, or has no answer from the store for its lease, releases all its
//! partitions.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::table::ZonePath;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::assignment::{Assignment, Layout};
use super::duties::{Duties, Duty, LEASE, Step};
use super::planner::Planner;
use super::{PartitionError, PartitionHooks, Partitions, key_of};
use crate::alarms::Alarm;
use crate::services::{Health, Offer};
use crate::store::{Guard, Locked};

const ALARM: &str = "partitions";
/// The least and the greatest time between two reads. It doubles while nothing changes.
const READ_SOON: Duration = Duration::from_millis(10);
const READ_EVERY: Duration = Duration::from_secs(1);
/// The time between two looks at the lease and the service's health.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// The pause after a hook failed.
const AGAIN: Duration = Duration::from_secs(3);
/// The wait of a new service, so that instances that start together share its partitions at once.
const GATHER: Duration = Duration::from_secs(2);

/// The last assignment, and when the store was asked for it.
type Known = Option<(Instant, Arc<Assignment>)>;

pub(super) struct Serving<'a, H> {
    partitions: &'a Partitions,
    offer: &'a Offer,
    hooks: &'a H,
    service: String,
    /// The server's name.
    name: String,
    layout: Layout,
    known: watch::Sender<Known>,
    /// They begin with the first assignment.
    duties: watch::Sender<Option<Duties>>,
    /// Partitions whose hooks failed, and when.
    failed: watch::Sender<BTreeMap<u16, Instant>>,
}

impl<'a, H: PartitionHooks> Serving<'a, H> {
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

    /// Serves until `end`, and then releases all partitions.
    pub(super) async fn run(self, end: impl Future<Output = ()>) {
        let work = async {
            tokio::join!(self.follow(), self.hand_over(), self.confirm(), self.copy(), self.lead())
        };
        tokio::select! {
            _ = work => (),
            () = end => (),
        }
        let mut next = 0;
        while let Some(duty) = self.due(|all, plan| all.urgent(plan, false, |it| *it >= next)) {
            next = duty.partition + 1;
            self.run_hook(duty).await;
        }
        self.partitions.services.alarms().clear(ALARM);
    }

    /// Reads the assignment again and again, and keeps the alarm up to date.
    async fn follow(&self) {
        let (mut pause, mut is_alarmed) = (READ_SOON, false);
        loop {
            let (asked, before) = (Instant::now(), self.plan().map(|it| it.number));
            let read = self.partitions.read(&self.service).await.and_then(|it| self.checked(it));
            match read {
                Ok(plan) => self.learn(asked, plan),
                Err(PartitionError::Unknown(_)) => (),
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

    fn checked(&self, plan: Assignment) -> Result<Assignment, PartitionError> {
        let (own, running) = (self.layout, plan.layout);
        if own.partitions != running.partitions {
            return Err(PartitionError::Count { own: own.partitions, running: running.partitions });
        }
        if own.has_data != running.has_data { Err(PartitionError::Data) } else { Ok(plan) }
    }

    fn learn(&self, asked: Instant, plan: Assignment) {
        self.duties.send_if_modified(|duties| {
            duties.get_or_insert_with(|| Duties::new(self.name.clone(), &plan));
            false
        });
        self.known.send_replace(Some((asked, Arc::new(plan))));
    }

    fn plan(&self) -> Option<Arc<Assignment>> {
        self.known.borrow().as_ref().map(|(_, plan)| Arc::clone(plan))
    }

    fn due<T>(&self, look: impl FnOnce(&Duties, &Assignment) -> Option<T>) -> Option<T> {
        look(self.duties.borrow().as_ref()?, &*self.plan()?)
    }

    fn is_due(&self, partition: u16) -> bool {
        self.failed.borrow().get(&partition).is_none_or(|at| at.elapsed() >= AGAIN)
    }

    fn may_serve(&self) -> bool {
        let is_fresh = self.known.borrow().as_ref().is_some_and(|(at, _)| at.elapsed() < LEASE);
        is_fresh && self.offer.service().health != Health::Failing
    }

    /// Waits for the next answer of the store, but not for long.
    async fn rest(&self) {
        let _ = timeout(LOOK_EVERY, self.known.subscribe().changed()).await;
    }

    /// Runs a hook, and ends it once it is not wanted any more. Returns whether it succeeded.
    async fn run_while(&self, duty: Duty, is_wanted: impl Fn() -> bool) -> bool {
        let unwanted = async {
            while is_wanted() {
                self.rest().await;
            }
        };
        tokio::select! {
            is_done = self.run_hook(duty) => is_done,
            () = unwanted => false,
        }
    }

    async fn run_hook(&self, duty: Duty) -> bool {
        // Hooks that never wait must not keep this task from reading.
        tokio::task::yield_now().await;
        let Err(error) = self.hooks.run(duty).await else { return true };
        self.alarm(&error, "mend the hook or the service: the agent tries again");
        self.failed.send_modify(|all| _ = all.insert(duty.partition, Instant::now()));
        false
    }

    fn alarm(&self, error: &str, advice: &str) {
        let says = format!("partitions of {} wait: {error}", self.service);
        self.partitions.services.alarms().raise(Alarm::new(ALARM, says, advice));
    }

    /// Owns and releases partitions.
    async fn hand_over(&self) {
        loop {
            let may_serve = self.may_serve();
            let due = self.due(|all, plan| all.urgent(plan, may_serve, |it| self.is_due(*it)));
            let Some(duty) = due else {
                self.rest().await;
                continue;
            };
            self.duties.send_modify(|all| all.iter_mut().for_each(|all| all.begin(&duty)));
            if self.run_while(duty, || duty.step == Step::Release || self.may_serve()).await {
                self.duties.send_modify(|all| all.iter_mut().for_each(|all| all.end(&duty)));
            }
        }
    }

    /// Changes the last known assignment. Returns whether the store has the result; if another
    /// server was faster, it does not.
    async fn change(&self, change: impl FnOnce(&Duties, &mut Assignment)) -> bool {
        let changed = self.due(|duties, before| {
            let mut plan = before.clone();
            change(duties, &mut plan);
            (plan != *before).then_some(plan)
        });
        let Some(plan) = changed else { return true };
        self.partitions.write(&self.service, &plan).await.is_ok()
    }

    /// Tells the others what this server has owned and released.
    async fn confirm(&self) {
        loop {
            self.change(Duties::confirm).await;
            self.rest().await;
        }
    }

    /// Copies and drops partitions, one at a time.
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

    /// Plans for all servers whenever this one gets the lock.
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

    async fn plan_for_all(&self, guard: &Guard) {
        let (mut planner, begun) = (Planner::default(), Instant::now());
        while guard.is_held() {
            let (asked, root) = (Instant::now(), ZonePath::root());
            let read = self.partitions.read(&self.service).await.and_then(|it| self.checked(it));
            let before = match read {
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
            let mut plan = before.clone();
            plan.layout = self.layout;
            planner.plan(begun.elapsed(), &mut plan, &all);
            if plan != before {
                // After a conflict, the next round plans anew.
                let _ = self.partitions.write(&self.service, &plan).await;
            }
            let _ = timeout(READ_EVERY, self.known.subscribe().changed()).await;
        }
    }
}
