//! Agents publish short and long jobs to a queue group, of which each agent has a worker.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass::env::simulated::time;
use spinglass_agent::Caller;

use super::subscription_delay;
use super::{Failure, Probe, Workload};
use crate::dice::{self, chance, seconds};
use crate::findings::Promise;
use crate::member::{Member, State};
use crate::plan::Duty;
use crate::world::World;

const TOPIC: &str = "jobs";
const JOBS_MAX: usize = 40;

struct Job {
    publisher: usize,
    published_at: Duration,
    /// The agents whose workers had run long enough for the publisher to know them when it
    /// published this job.
    known_workers: Vec<usize>,
    unmarked_runs: usize,
    is_done: bool,
}

/// One run of a job. A worker that stops in order reports its job as done; a killed one does not.
struct Run<'a> {
    jobs: &'a Jobs,
    worker: &'a Member,
    number: usize,
}

impl Drop for Run<'_> {
    fn drop(&mut self) {
        self.jobs.jobs.borrow_mut()[self.number].is_done |= self.worker.state() != State::Ended;
    }
}

pub(super) struct Jobs {
    world: Rc<World>,
    jobs: RefCell<Vec<Job>>,
    /// The workers that have no job, and since when.
    idle: RefCell<BTreeMap<usize, Duration>>,
}

impl Jobs {
    pub(super) fn new(world: Rc<World>) -> Self {
        Self { world, jobs: RefCell::default(), idle: RefCell::default() }
    }

    async fn work(self: Rc<Self>, member: Rc<Member>) {
        let (agent, caller) = (member.agent(), Caller::owner());
        let worker = agent.worker(&caller, TOPIC, Some("workers")).expect("an agent may serve");
        // A job is in doubt if its worker is lost just as it begins, and then needs a repeat.
        let repeats = if self.world.plan.is_calm() { 0 } else { 10 };
        let Ok(mut worker) = worker.repeats(repeats).await else { return };
        self.idle.borrow_mut().insert(member.number, time());
        while let Some(job) = worker.next().await {
            self.idle.borrow_mut().remove(&member.number);
            let number = job.payload[0].into();
            self.begin(&member, number, job.again);
            let _run = Run { jobs: &self, worker: &member, number };
            let length = if chance(0.1) { seconds(1.0, 8.0) } else { seconds(0.001, 0.1) };
            self.world.holding(Duty::Job, &member, env::sleep(length)).await;
            self.idle.borrow_mut().insert(member.number, time());
        }
    }

    fn begin(&self, worker: &Member, number: usize, is_marked: bool) {
        let (world, plan) = (&self.world, &self.world.plan);
        let job = &mut self.jobs.borrow_mut()[number];
        job.unmarked_runs += usize::from(!is_marked);
        if job.unmarked_runs > 1 {
            world.report(Promise::JobsMarked, format!("{worker} repeats job {number} unmarked"));
        }
        let patience = Duration::from_secs(3) + plan.operation_bound();
        let idle = self.idle.borrow();
        let could_have = |(other, since): &(&usize, &Duration)| {
            job.published_at.max(**since) + patience < time()
                && plan.site_of(world.member(**other).machine) == plan.site_of(worker.machine)
        };
        if let Some((other, _)) = idle.iter().find(could_have).filter(|_| plan.is_calm()) {
            let detail =
                format!("job {number} waited at {worker}; {} was idle", world.member(*other));
            world.report(Promise::JobsBalanced, detail);
        }
    }

    async fn publish(self: Rc<Self>, member: Rc<Member>) -> Option<()> {
        let publisher = member.agent().publisher(&Caller::owner(), TOPIC).ok()?;
        let delay = subscription_delay(&self.world.plan);
        while self.world.pause_in_load(seconds(0.5, 30.0)).await {
            for _ in 0..dice::count(1, 10) {
                let number = Some(self.jobs.borrow().len()).filter(|it| *it < JOBS_MAX)?;
                let is_settled = |it: &Member| {
                    it.started_at.get().max(it.paused_until.get()).saturating_add(delay) <= time()
                };
                let mut workers = self.world.agents();
                workers.retain(|worker| is_settled(worker) && is_settled(&member));
                self.jobs.borrow_mut().push(Job {
                    publisher: member.number,
                    published_at: time(),
                    known_workers: workers.iter().map(|worker| worker.number).collect(),
                    unmarked_runs: 0,
                    is_done: false,
                });
                publisher.publish(vec![number as u8]).await.ok()?;
            }
        }
        Some(())
    }
}

impl Workload for Jobs {
    fn promise(&self) -> Promise {
        Promise::JobsKept
    }

    fn attach(self: Rc<Self>, member: &Rc<Member>) {
        if member.is_agent() {
            member.spawn(Rc::clone(&self).work(Rc::clone(member)));
            let publish = self.publish(Rc::clone(member));
            member.spawn(async move { _ = publish.await });
        }
    }

    fn probe(self: Rc<Self>, member: Rc<Member>) -> Probe {
        Box::pin(async move {
            let is_owed = |job: &Job| {
                job.publisher == member.number
                    && job.known_workers.iter().any(|it| self.world.member(*it).is_running())
            };
            match self.jobs.borrow().iter().position(|job| is_owed(job) && !job.is_done) {
                Some(number) => {
                    Err(Failure::new(self.promise(), format!("job {number} is not done")))
                }
                None => Ok(()),
            }
        })
    }
}
