//! The state of a run that faults and workloads share.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::time;
use tokio::sync::watch;

use crate::exclusions::{EXCLUSIONS, PROGRESS};
use crate::findings::{Finding, Promise};
use crate::member::Member;
use crate::network::Network;
use crate::plan::Plan;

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
    /// Whether the run also waits for guarantees that are known to fail under its conditions.
    pub(crate) is_thorough: bool,
    phase: watch::Sender<Phase>,
    findings: RefCell<Vec<Finding>>,
}

impl World {
    pub(crate) fn new(plan: Plan, is_thorough: bool) -> Rc<Self> {
        Rc::new(Self {
            network: Network::new(&plan),
            plan,
            members: RefCell::default(),
            backlog_bytes: Cell::new(0),
            retained_bytes: Cell::new(0),
            is_thorough,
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

    pub(crate) fn add_backlog(&self, bytes: usize) {
        self.backlog_bytes.set(self.backlog_bytes.get() + bytes);
    }

    pub(crate) fn add_retained(&self, bytes: usize) {
        self.add_backlog(bytes);
        self.retained_bytes.set(self.retained_bytes.get() + bytes);
    }

    /// Whether the run waits for this guarantee to be met: it applies to the run, and either is not
    /// a known failure or the run is thorough.
    pub(crate) fn insists_on(&self, promise: Promise) -> bool {
        let is_excluded = || EXCLUSIONS.iter().any(|known| known.covers(&self.plan, promise));
        self.is_promised(promise) && (self.is_thorough || !is_excluded())
    }

    /// Whether a guarantee applies to this run. In an overfull region, refused members can make no
    /// progress, and need only report that.
    fn is_promised(&self, promise: Promise) -> bool {
        !self.plan.overflows() || promise == Promise::Status || !PROGRESS.contains(&promise)
    }

    pub(crate) fn member(&self, number: usize) -> Rc<Member> {
        Rc::clone(&self.members.borrow()[number])
    }

    /// The members that have started, and have neither ended nor begun to stop.
    pub(crate) fn running(&self) -> Vec<Rc<Member>> {
        self.members.borrow().iter().filter(|member| member.is_running()).cloned().collect()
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
