//! The state of a run that faults and workloads share.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use tokio::sync::watch;

use crate::dice;
use crate::findings::{Finding, Promise};
use crate::member::Member;
use crate::network::Network;
use crate::plan::{Duty, Plan};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    /// The machines boot, and their members discover each other.
    Start,
    /// Clients use the fleet while faults happen.
    Load,
    /// Faults and load have ended, and clients wait for outstanding deliveries and for their calls
    /// to succeed.
    Recovery,
    /// The final phase, in which the clients have stopped and the fleet should return to its idle
    /// cost.
    Idle,
}

pub(crate) struct World {
    pub(crate) plan: Plan,
    pub(crate) network: Network,
    /// Every agent or program process started in this simulation, indexed by member number. A
    /// restart adds an entry.
    pub(crate) members: RefCell<Vec<Rc<Member>>>,
    /// The total bytes of the large messages published so far, which may still be in transit.
    pub(crate) backlog_bytes: Cell<usize>,
    /// The total bytes of retained messages, which members are expected to keep in memory even when
    /// idle.
    pub(crate) retained_bytes: Cell<usize>,
    /// The total size of the members' histories at the last sample. They outlast a run.
    pub(crate) history_bytes: Cell<u64>,
    /// The first call that failed under load, and when.
    pub(crate) failed_call: RefCell<Option<(Duration, String)>>,
    /// The members that have each duty at present.
    holders: RefCell<BTreeSet<(Duty, usize)>>,
    phase: watch::Sender<Phase>,
    findings: RefCell<Vec<Finding>>,
}

impl World {
    pub(crate) fn new(plan: Plan) -> Rc<Self> {
        Rc::new(Self {
            network: Network::new(&plan),
            plan,
            members: RefCell::default(),
            backlog_bytes: Cell::new(0),
            retained_bytes: Cell::new(0),
            history_bytes: Cell::new(0),
            failed_call: RefCell::default(),
            holders: RefCell::default(),
            phase: watch::Sender::new(Phase::Start),
            findings: RefCell::default(),
        })
    }

    pub(crate) fn phase(&self) -> Phase {
        *self.phase.borrow()
    }

    pub(crate) fn enter(&self, phase: Phase) {
        tracing::info!("the phase {phase:?} begins");
        self.phase.send_replace(phase);
    }

    /// Waits until the simulation has reached or passed `phase`.
    pub(crate) async fn until(&self, phase: Phase) {
        drop(self.phase.subscribe().wait_for(|present| *present >= phase).await);
    }

    /// Waits for the load phase to begin, and then sleeps for `time` or until that phase ends.
    /// Returns whether the load phase is still running.
    pub(crate) async fn pause_in_load(&self, time: Duration) -> bool {
        self.until(Phase::Load).await;
        spinglass::env::timeout(time, self.until(Phase::Recovery)).await.is_none()
    }

    /// Pauses a client for a random time from `low` to `high` seconds, or near `low` in a busy run.
    /// Returns whether the load phase is still running.
    pub(crate) async fn pause_client(&self, low: f64, high: f64) -> bool {
        let high = if self.plan.features.busy { high.min(low * 10.0) } else { high };
        self.pause_in_load(dice::seconds(low, high)).await
    }

    /// Makes a member a target of faults while `work` runs.
    pub(crate) async fn holding<T>(
        &self,
        duty: Duty,
        member: &Member,
        work: impl Future<Output = T>,
    ) -> T {
        self.holders.borrow_mut().insert((duty, member.number));
        let output = work.await;
        self.holders.borrow_mut().remove(&(duty, member.number));
        output
    }

    /// The running members that have a duty.
    pub(crate) fn holders(&self, duty: Duty) -> Vec<Rc<Member>> {
        let mut members = self.running();
        members.retain(|member| self.holders.borrow().contains(&(duty, member.number)));
        members
    }

    /// Records that a client's call has failed under load, which may have been promised not to.
    pub(crate) fn on_failed_call(&self, must_succeed: bool, detail: String) {
        if must_succeed {
            self.report(Promise::CallsSucceed, detail.clone());
        }
        self.failed_call.borrow_mut().get_or_insert((time(), detail));
    }

    pub(crate) fn add_backlog(&self, bytes: usize) {
        self.backlog_bytes.set(self.backlog_bytes.get() + bytes);
    }

    pub(crate) fn add_retained(&self, bytes: usize) {
        self.add_backlog(bytes);
        self.retained_bytes.set(self.retained_bytes.get() + bytes);
    }

    /// Whether a guarantee applies to this run. In an overfull region, refused members can make no
    /// progress, and need only report that.
    pub(crate) fn is_promised(&self, promise: Promise) -> bool {
        let is_report = matches!(promise, Promise::Status | Promise::LimitShown);
        !self.plan.overflows() || is_report || promise.is_safety()
    }

    pub(crate) fn member(&self, number: usize) -> Rc<Member> {
        Rc::clone(&self.members.borrow()[number])
    }

    /// The members that have started, and have neither ended nor begun to stop.
    pub(crate) fn running(&self) -> Vec<Rc<Member>> {
        self.members.borrow().iter().filter(|member| member.is_running()).cloned().collect()
    }

    /// Whether this is the oldest running member, which makes the probes that one member suffices
    /// for.
    pub(crate) fn is_first(&self, member: &Member) -> bool {
        self.running().first().is_some_and(|first| first.number == member.number)
    }

    pub(crate) fn agents(&self) -> Vec<Rc<Member>> {
        self.running().into_iter().filter(|member| member.is_agent()).collect()
    }

    /// Records the first violation of a guarantee, if that guarantee applies to this run.
    pub(crate) fn report(&self, promise: Promise, detail: String) {
        let mut findings = self.findings.borrow_mut();
        if self.is_promised(promise) && findings.iter().all(|finding| finding.promise != promise) {
            tracing::error!("{promise:?} is broken: {detail}");
            findings.push(Finding { promise, at: time(), detail });
        }
    }

    pub(crate) fn findings(&self) -> Vec<Finding> {
        self.findings.borrow().clone()
    }
}
