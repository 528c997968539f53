//! Starts and stops machines and their members, and probes that their operations succeed.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass::env::simulated::disk::Disk;
use spinglass::env::simulated::{self, Process, time};
use tokio::sync::watch;

use crate::dice::Dice;
use crate::findings::Promise;
use crate::member::{Kind, Member, State};
use crate::workloads::{self, Failure, Workload};
use crate::world::World;

const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a run waits for probes of what it was not promised, which exercise the members.
const UNPROMISED_WAIT: Duration = Duration::from_secs(8);
/// An operation that has failed for this long must show in the status.
pub(crate) const STATUS_DELAY: Duration = Duration::from_secs(15);

pub(crate) struct Fleet {
    pub(crate) world: Rc<World>,
    pub(crate) workloads: Vec<Rc<dyn Workload>>,
    /// A helper process on each simulated machine, through which the test manipulates that
    /// machine's disk.
    operators: Vec<Process>,
}

impl Fleet {
    pub(crate) fn new(world: &Rc<World>) -> Rc<Self> {
        let operators = (0..world.plan.machines).map(|it| Process::start(it, Duration::ZERO, 1.0));
        let (operators, workloads) = (operators.collect(), workloads::of(world));
        let fleet = Self { world: Rc::clone(world), workloads, operators };
        for machine in 0..world.plan.machines {
            fleet.with_disk(machine, |disk| disk.sync_time = Some(world.plan.disk_sync));
        }
        Rc::new(fleet)
    }

    pub(crate) fn with_disk(&self, machine: usize, change: impl FnOnce(&mut Disk)) {
        self.operators[machine].enter(|| simulated::with_disk(change));
    }

    /// Returns the members on `machine` whose simulated processes are alive.
    pub(crate) fn members_of(&self, machine: usize) -> Vec<Rc<Member>> {
        let members = self.world.members.borrow();
        let alive = members.iter().filter(|it| it.machine == machine && !it.process.is_dead());
        alive.cloned().collect()
    }

    /// Starts a machine's agent and programs, unless they exist.
    pub(crate) fn boot(self: &Rc<Self>, machine: usize) {
        let members = self.members_of(machine);
        for (kind, wanted) in [(Kind::Agent, 1), (Kind::Program, self.world.plan.programs[machine])]
        {
            for _ in members.iter().filter(|member| member.kind == kind).count()..wanted {
                self.start(kind, machine);
            }
        }
    }

    pub(crate) fn start(self: &Rc<Self>, kind: Kind, machine: usize) -> Rc<Member> {
        // Unlike the member's number, this name does not depend on when other machines restart.
        let members = self.world.members.borrow();
        let earlier = members.iter().filter(|it| (it.kind, it.machine) == (kind, machine)).count();
        let (name, number) = (format!("{kind:?} {machine} {earlier}"), members.len());
        drop(members);
        let member = Rc::new(Dice::named(&name).enter(|| Member::new(number, kind, machine)));
        self.world.members.borrow_mut().push(Rc::clone(&member));
        tracing::info!("{member} starts");
        let (fleet, own) = (Rc::clone(self), Rc::clone(&member));
        member
            .process
            .enter(|| simulated::spawn(async move { fleet.run_member(own, &name).await }));
        member
    }

    async fn run_member(&self, member: Rc<Member>, name: &str) {
        let parts = match member.start(&self.world.plan).await {
            Ok(parts) => parts,
            Err(error) => {
                return self
                    .world
                    .report(Promise::NoPanic, format!("{member} cannot start: {error}"));
            }
        };
        if member.state() == State::Starting {
            member.started_at.set(time());
            member.state.send_replace(State::Running);
            for workload in &self.workloads {
                let mut dice = Dice::named(&format!("{name} {:?}", workload.promise()));
                dice.enter(|| Rc::clone(workload).attach(&member));
            }
            let watched = Rc::clone(&member);
            member.spawn(async move { watched.watch_status().await });
        }
        member.until(State::Stopping).await;
        // Its clients end first.
        env::sleep(Duration::from_millis(1)).await;
        let is_clean = parts.stop().await;
        member.state.send_replace(if is_clean { State::Closed } else { State::Ended });
    }

    /// Stops a member as a service manager does, which kills it if it takes too long.
    pub(crate) async fn stop(&self, member: &Member) {
        tracing::info!("{member} stops");
        if member.state() < State::Stopping {
            member.state.send_replace(State::Stopping);
        }
        env::timeout(Duration::from_secs(40), member.until(State::Closed)).await;
        member.kill();
    }

    /// Cuts a machine's power.
    pub(crate) fn crash(&self, machine: usize) {
        tracing::info!("machine {machine} loses its power");
        let members = self.members_of(machine);
        self.with_disk(machine, Disk::power_off);
        for member in &members {
            member.kill();
        }
    }

    /// Retries each workload's probe at every running member until it passes. Returns those that
    /// still fail after the time limit `bound`, by member and workload.
    pub(crate) async fn probe(
        &self,
        workloads: &[Rc<dyn Workload>],
        bound: Duration,
    ) -> BTreeMap<(usize, usize), Failure> {
        let deadline = time() + bound;
        let is_starting =
            || self.world.members.borrow().iter().any(|it| it.state() == State::Starting);
        while is_starting() && time() < deadline {
            env::sleep(PROBE_INTERVAL / 10).await;
        }
        let failures: Rc<RefCell<BTreeMap<(usize, usize), Failure>>> = Rc::default();
        let (is_over, patient_until) = (watch::Sender::new(()), time() + UNPROMISED_WAIT);
        for member in self.world.running() {
            for (index, workload) in workloads.iter().enumerate() {
                let (key, failures) = ((member.number, index), Rc::clone(&failures));
                let unanswered = Failure::new(workload.promise(), "a call does not return");
                failures.borrow_mut().insert(key, unanswered);
                let (workload, prober) = (Rc::clone(workload), Rc::clone(&member));
                let probe = async move {
                    while let Err(failure) = Rc::clone(&workload).probe(Rc::clone(&prober)).await {
                        let members = prober.node().member_count();
                        tracing::info!(
                            "{prober}, which counts {members} members: {}",
                            failure.detail
                        );
                        failures.borrow_mut().insert(key, failure);
                        env::sleep(PROBE_INTERVAL).await;
                    }
                    failures.borrow_mut().remove(&key);
                };
                let mut ended = is_over.subscribe();
                member.spawn(async move {
                    tokio::select! {
                        biased;
                        _ = ended.changed() => (),
                        () = probe => (),
                    }
                });
            }
        }
        let is_awaited =
            |it: &Failure| time() < patient_until || self.world.is_promised(it.promise);
        while failures.borrow().values().any(is_awaited) && time() < deadline {
            env::sleep(PROBE_INTERVAL / 4).await;
        }
        failures.take()
    }

    /// Reports the probes that do not pass within the time limit `bound`.
    pub(crate) async fn settle(&self, workloads: &[Rc<dyn Workload>], bound: Duration) {
        let mut failures = self.probe(workloads, bound).await;
        failures.retain(|_, failure| self.world.is_promised(failure.promise));
        for ((member, _), Failure { promise, detail }) in failures {
            let member = self.world.member(member);
            self.world.report(promise, format!("at {member}, after {bound:.0?}: {detail}"));
            if promise.is_about_calls()
                && member.is_agent()
                && member.unwell_at.get() + STATUS_DELAY < time()
            {
                self.world.report(Promise::Status, format!("{member} says ok, but {detail}"));
            }
        }
    }
}
