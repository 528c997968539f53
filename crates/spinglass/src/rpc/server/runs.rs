//! The queue group jobs that this member's workers run or have finished.
//!
//! A sender that has restarted or was cut off sends jobs again whose outcome it lacks. Such a job
//! joins the run that is still under way, or gets its success at once.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use spinglass_core::{Instant, MemberId};

use super::{ConnectionId, Server, Ticket, WorkerId};
use crate::rpc::directory::GroupId;
use crate::rpc::wire::{Body, Outcome, WITHOUT_RETRIES};

const DONE_MAX: usize = 65_536;

/// The connection and the number of an attempt.
pub(super) type Route = (ConnectionId, u64);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct JobKey {
    pub(super) id: u64,
    pub(super) sender: MemberId,
    pub(super) group: GroupId,
}

#[derive(Debug)]
struct Run {
    key: JobKey,
    worker: WorkerId,
    /// The attempt that gets the outcome.
    route: Route,
    deadline: Option<Instant>,
    repeats: u32,
    retries: u32,
}

#[derive(Debug, Default)]
pub(super) struct Runs {
    /// By the attempt that has begun each.
    running: BTreeMap<Route, Run>,
    deadlines: BTreeSet<(Instant, Route)>,
    done: BTreeSet<JobKey>,
    done_order: VecDeque<JobKey>,
}

impl Runs {
    pub(super) fn is_done(&self, key: JobKey) -> bool {
        self.done.contains(&key)
    }

    pub(super) fn is_running(&self, key: JobKey) -> bool {
        self.running.values().any(|run| run.key == key)
    }

    /// Sends the outcome of a job's run to another attempt. Returns the repeats that it allows.
    pub(super) fn join(&mut self, key: JobKey, route: Route) -> Option<u32> {
        let run = self.running.values_mut().find(|run| run.key == key)?;
        run.route = route;
        Some(run.repeats)
    }

    fn remember(&mut self, key: JobKey) {
        if self.done.insert(key) {
            self.done_order.push_back(key);
        }
        if self.done_order.len() > DONE_MAX
            && let Some(oldest) = self.done_order.pop_front()
        {
            self.done.remove(&oldest);
        }
    }
}

impl Server {
    /// Notes that a worker has begun a job. Returns the attempt's deadline.
    pub(super) fn begin_run(&mut self, ticket: Ticket, now: Instant) -> Option<Instant> {
        let (key, terms) = (ticket.job?, self.workers.get(&ticket.worker)?.terms);
        let (route, deadline) = (ticket.route(), terms.deadline.map(|time| now + time));
        let (repeats, retries) = (terms.repeats, terms.retries);
        self.runs
            .running
            .insert(route, Run { key, worker: ticket.worker, route, deadline, repeats, retries });
        self.runs.deadlines.extend(deadline.map(|deadline| (deadline, route)));
        deadline
    }

    pub(super) fn finish_run(
        &mut self,
        ticket: Ticket,
        key: JobKey,
        outcome: Outcome,
        now: Instant,
    ) {
        if matches!(outcome, Outcome::Reply(_)) {
            self.runs.remember(key);
        }
        self.report_run(ticket.route(), outcome, now);
    }

    /// Reports a run's outcome, unless its deadline has done that.
    fn report_run(&mut self, origin: Route, outcome: Outcome, now: Instant) {
        let Some(run) = self.runs.running.remove(&origin) else { return };
        if let Some(deadline) = run.deadline {
            self.runs.deadlines.remove(&(deadline, origin));
        }
        if let Some(worker) = self.workers.get_mut(&run.worker) {
            worker.on_outcome(&outcome, now);
            self.paused.extend(worker.paused_until.map(|_| run.worker));
        }
        let (connection, attempt) = run.route;
        let instance = self.connections.get(&connection).and_then(|it| it.instance);
        let may_retry = run.retries > 0 && instance.is_some_and(|it| it & WITHOUT_RETRIES == 0);
        let outcome = match outcome {
            Outcome::Failed(reason) if may_retry => Outcome::Retry(reason, run.retries),
            outcome => outcome,
        };
        self.send(connection, attempt, Body::Ended(outcome), now);
    }

    /// Fails the runs whose deadlines have passed, and ends workers' pauses. Returns when to run
    /// again.
    pub(super) fn review_runs(&mut self, now: Instant) -> Option<Instant> {
        while let Some(&(_, origin)) = self.runs.deadlines.first().filter(|(at, _)| *at <= now) {
            let reason = "the attempt has not ended by its deadline";
            self.report_run(origin, Outcome::Failed(reason.into()), now);
        }
        let mut due = self.runs.deadlines.first().map(|(deadline, _)| *deadline);
        self.paused.retain(|id| {
            let Some(worker) = self.workers.get_mut(id) else { return false };
            worker.paused_until.take_if(|until| *until <= now);
            due = due.into_iter().chain(worker.paused_until).min();
            if worker.paused_until.is_none() {
                self.woken.insert(*id);
            }
            worker.paused_until.is_some()
        });
        due
    }
}
