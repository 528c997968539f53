//! The phases of a run, and its report.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::time::Duration;

use spinglass::env;
use spinglass::env::simulated::{self, Simulation, time};

use crate::dice::Dice;
use crate::findings::{Finding, Promise};
use crate::fleet::Fleet;
use crate::network::ip_of;
use crate::plan::Plan;
use crate::world::{Phase, World};
use crate::{dice, faults, log, workloads};

/// The time over which idle work is measured.
const SAMPLE_TIME: Duration = Duration::from_secs(10);
/// The time after which a fleet must be idle again.
const COOL_DOWN: Duration = Duration::from_secs(60);
/// The memory that a member may keep for the store's history, items and charts.
const KEPT_BYTES_MAX: f64 = 256e3;
/// How long a fleet may take to form on a network on which nothing says that it will.
const BEST_EFFORT_START: Duration = Duration::from_secs(20);
/// The time from a failed call within which an alarm must blame a network outside the range.
const LINK_ALARM_DELAY: Duration = Duration::from_secs(30);

pub(crate) struct Report {
    pub(crate) seed: u64,
    pub(crate) plan: Plan,
    pub(crate) findings: Vec<Finding>,
    /// A hash of the simulation's events, for checking that a seed reproduces the run.
    pub(crate) trace: u64,
    /// The highest load that a link was offered for ten seconds, as a multiple of its rate.
    peak_load: f64,
    simulated: Duration,
}

/// Returns the plan that a seed draws.
pub(crate) fn plan(seed: u64) -> Plan {
    dice::reseed(seed);
    Dice::named("plan").enter(Plan::draw)
}

/// Runs a plan. The seed decides what it leaves open, such as which datagrams are lost.
pub(crate) fn run(plan: Plan, seed: u64) -> Report {
    let is_alone = spinglass_testbed::chosen_seeds().is_some_and(|seeds| seeds.count() == 1);
    let _log = is_alone.then(log::start);
    dice::reseed(seed);
    let world = World::new(plan.clone());
    let played = catch_unwind(AssertUnwindSafe(|| play(seed, &world)));
    let (mut findings, peak_load) = (world.findings(), world.network.peak_load());
    let (trace, simulated) = played.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
        let detail = text.or_else(|| panic.downcast_ref().cloned()).unwrap_or_default();
        findings.push(Finding { promise: Promise::NoPanic, at: Duration::ZERO, detail });
        // The members' destructors need the simulation, which is gone.
        std::mem::forget(world);
        (0, Duration::ZERO)
    });
    Report { seed, plan, findings, trace, peak_load, simulated }
}

/// The largest clock error, in milliseconds, at which members still accept each other's table rows
/// without correcting their clocks.
const TOLERATED_CLOCK_ERROR_MS: f64 = 9_000.0;

fn play(seed: u64, world: &Rc<World>) -> (u64, Duration) {
    let (simulation, plan) = (Simulation::new(seed), &world.plan);
    simulation.set_network(world.network.clone());
    let mut far_off = Vec::new();
    for machine in 0..plan.machines {
        let is_wrong = plan.faults.wrong_clocks && dice::chance(0.3);
        let mut error_ms =
            if is_wrong { dice::scaled(100.0, 3e5) } else { dice::scaled(0.1, 20.0) };
        if error_ms > TOLERATED_CLOCK_ERROR_MS {
            far_off.push(machine);
            if !plan.outvotes(&far_off) {
                far_off.pop();
                error_ms = TOLERATED_CLOCK_ERROR_MS;
            }
        }
        let sign = if dice::chance(0.5) { 1 } else { -1 };
        if is_wrong {
            tracing::info!(
                "the clock of machine {machine} is {:.0} ms ahead",
                sign as f64 * error_ms
            );
        }
        simulation.add_machine(machine, ip_of(machine), sign * error_ms as i64);
    }
    let mut stages = Stages { simulation, fleet: Fleet::new(world), allocated: 0 };
    stages.run(start);
    let is_measured = plan.cools_down
        && !plan.faults.cold_start
        && plan.starts_in_range()
        && world.is_promised(Promise::IdleCost);
    let idle = is_measured.then(|| stages.sample());
    stages.run(load);
    stages.run(recover);
    if let Some(idle) = idle {
        stages.run(cool_down);
        // A member works harder for a while after it has seen a loss, also when it is idle.
        let excess = (0..3).map(|_| stages.sample().excess(idle, world));
        let excess: Option<Vec<String>> = excess.collect();
        if let Some(detail) = excess.and_then(|mut all| all.pop()) {
            world.report(Promise::IdleCost, detail);
        }
    }
    let peak = world.network.peak_load();
    if peak > 2.0 && plan.is_in_range() {
        world.report(Promise::LinkLoad, format!("a link was offered {peak:.1} times its rate"));
    }
    let result = (stages.simulation.fingerprint(), time());
    for member in world.members.borrow().iter() {
        member.kill();
    }
    result
}

/// Boots the machines in random order, and waits until the fleet is operational, unless the plan
/// applies load during startup (`cold_start`).
async fn start(fleet: Rc<Fleet>) {
    let plan = &fleet.world.plan;
    if plan.starts_in_range() {
        fleet.world.network.set_conditions(&plan.restored());
    }
    for machine in 0..plan.machines {
        let (fleet, delay) = (Rc::clone(&fleet), dice::seconds(0.01, plan.boot_time.as_secs_f64()));
        simulated::spawn(async move {
            env::sleep(delay).await;
            fleet.boot(machine);
        });
    }
    if !plan.faults.cold_start {
        env::sleep(plan.boot_time + Duration::from_millis(100)).await;
        if plan.starts_in_range() {
            fleet.settle(&fleet.workloads, plan.restored().recovery_bound(0)).await;
        } else {
            fleet.probe(&fleet.workloads, BEST_EFFORT_START).await;
        }
        env::sleep(workloads::subscription_delay(plan)).await;
    }
}

/// Logs each running member's counters, so that rerunning the seed can explain an excessive idle
/// cost.
async fn log_counters(fleet: Rc<Fleet>) {
    let history_bytes = &fleet.world.history_bytes;
    history_bytes.set(0);
    for member in fleet.world.running() {
        let (limits, stats) = (member.node().limit_stats().await, member.node().stats().await);
        history_bytes.set(history_bytes.get() + limits.history_bytes);
        tracing::info!("{member} has {limits:?} {stats:?}");
        for topic in
            member.node().topics().await.iter().filter(|it| it.tally.messages_published > 0)
        {
            tracing::info!(
                "{member} has published {:?} on {:?}",
                topic.tally.messages_published,
                topic.text
            );
        }
        if member.is_agent() {
            tracing::info!("{member} is in {:?}", member.agent().ordered_groups());
        }
    }
}

async fn load(fleet: Rc<Fleet>) {
    let (world, plan) = (&fleet.world, &fleet.world.plan);
    world.network.set_conditions(plan);
    world.enter(Phase::Load);
    let end = async {
        env::sleep(plan.duration + Duration::from_millis(10)).await;
        check_link_alarm(world);
        world.network.set_conditions(&plan.restored());
        world.enter(Phase::Recovery);
    };
    tokio::join!(end, faults::apply(Rc::clone(&fleet)));
    for machine in 0..plan.machines {
        fleet.boot(machine);
    }
}

/// Checks that an alarm has followed a failed call for which only the network can be the cause.
fn check_link_alarm(world: &World) {
    let Some((failed_at, call)) = world.failed_call.take() else { return };
    let (plan, deadline) = (&world.plan, failed_at + LINK_ALARM_DELAY);
    let raised_at = world.members.borrow().iter().filter_map(|it| it.link_alarm_at.get()).min();
    let is_owed = !plan.is_in_range() && !plan.has_outages() && deadline <= time();
    if is_owed && raised_at.is_none_or(|at| at > deadline) {
        world.report(Promise::LinkAlarm, format!("no alarm follows at {failed_at:.0?}: {call}"));
    }
}

async fn recover(fleet: Rc<Fleet>) {
    let world = &fleet.world;
    let bound = world.plan.restored().recovery_bound(world.backlog_bytes.get());
    fleet.settle(&fleet.workloads, bound).await;
    world.enter(Phase::Idle);
    for workload in &fleet.workloads {
        Rc::clone(workload).finish(Rc::clone(&fleet)).await;
    }
}

/// Restarts any machine that the failover test left off, since the others would keep looking for
/// it, and waits for the fleet to become idle.
async fn cool_down(fleet: Rc<Fleet>) {
    for machine in 0..fleet.world.plan.machines {
        fleet.boot(machine);
    }
    env::sleep(COOL_DOWN).await;
}

/// Runs the stages of a simulation, and counts the memory that they leave allocated.
struct Stages {
    fleet: Rc<Fleet>,
    simulation: Simulation,
    allocated: i64,
}

/// The mean memory, task polls and traffic of an idle member.
#[derive(Clone, Copy)]
struct Cost {
    memory_bytes: f64,
    polls_per_second: f64,
    sent_bytes_per_second: f64,
}

impl Stages {
    fn run<F: Future<Output = ()> + 'static>(&mut self, stage: impl FnOnce(Rc<Fleet>) -> F) {
        let run = || self.simulation.block_on(stage(Rc::clone(&self.fleet)));
        self.allocated += allocation_counter::measure(run).bytes_current;
    }

    fn sample(&mut self) -> Cost {
        let world = Rc::clone(&self.fleet.world);
        let members = world.running();
        let polls = || members.iter().map(|member| member.process.polls()).sum::<u64>();
        let (polls_before, sent_before) = (polls(), world.network.sent_bytes());
        self.run(log_counters);
        self.run(|_| env::sleep(SAMPLE_TIME));
        self.run(log_counters);
        let (count, seconds) = (members.len().max(1) as f64, SAMPLE_TIME.as_secs_f64());
        let kept_bytes = self.simulation.disk_bytes() as f64 + world.history_bytes.get() as f64;
        Cost {
            memory_bytes: (self.allocated as f64 - kept_bytes) / count,
            polls_per_second: (polls() - polls_before) as f64 / count / seconds,
            sent_bytes_per_second: (world.network.sent_bytes() - sent_before) as f64
                / count
                / seconds,
        }
    }
}

impl Cost {
    /// Describes the first of memory, task polls and traffic that is well above the `idle`
    /// baseline; `None` if none is.
    fn excess(self, idle: Self, world: &World) -> Option<String> {
        let kept_bytes = KEPT_BYTES_MAX + 2.0 * world.retained_bytes.get() as f64;
        let costs = [
            ("bytes of memory", self.memory_bytes, idle.memory_bytes, kept_bytes),
            ("polls a second", self.polls_per_second, idle.polls_per_second, 20.0),
            ("bytes sent a second", self.sent_bytes_per_second, idle.sent_bytes_per_second, 1000.0),
        ];
        let (name, after, before, _) =
            costs.into_iter().find(|(_, after, before, slack)| *after > before * 1.5 + slack)?;
        Some(format!("a member needs {after:.0} {name}, and needed {before:.0}"))
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "seed {}, {} s: {}", self.seed, self.simulated.as_secs(), self.plan)?;
        if self.plan.is_in_range() {
            write!(formatter, " peak_load={:.1}", self.peak_load)?;
        }
        self.findings.iter().try_for_each(|finding| write!(formatter, "\n  {finding}"))
    }
}
