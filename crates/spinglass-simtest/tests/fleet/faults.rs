//! The faults of a run. Each kind strikes on a schedule of its own, so they also overlap.

use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use spinglass::env::simulated::disk::Disk;
use spinglass::env::simulated::time;
use tokio::sync::mpsc;

use crate::dice::{self, Dice, chance, seconds};
use crate::fleet::Fleet;
use crate::member::{Kind, Member};
use crate::plan::{Faults, PROGRAMS_MAX, SHORT_LIVED_MAX};

const TARGET_POLL_INTERVAL: Duration = Duration::from_millis(50);

type Fault = fn(Rc<Fleet>) -> Pin<Box<dyn Future<Output = ()>>>;

/// Injects faults during the simulation's load phase. Returns once the last one is undone.
pub(crate) async fn apply(fleet: Rc<Fleet>) {
    let plan = &fleet.world.plan;
    let Faults { crashes, restarts, pauses, partitions, hung_disks, full_disks, .. } = plan.faults;
    let kinds: [(bool, Fault); 7] = [
        (crashes, |fleet| Box::pin(crash(fleet))),
        (restarts, |fleet| Box::pin(restart(fleet))),
        (pauses, |fleet| Box::pin(pause(fleet))),
        (partitions, |fleet| Box::pin(partition(fleet))),
        (hung_disks, |fleet| Box::pin(break_disk(fleet, "hung", |disk| &mut disk.is_hung))),
        (full_disks, |fleet| Box::pin(break_disk(fleet, "full", |disk| &mut disk.is_full))),
        (plan.faults.new_ports, |fleet| Box::pin(restart_gateways(fleet))),
    ];
    // The channel closes when all tasks have ended.
    let (running, mut all_ended) = mpsc::channel::<()>(1);
    let longest_interval = plan.duration.as_secs_f64() / 2.0;
    for (kind, (_, fault)) in kinds.into_iter().enumerate().filter(|(_, (is_on, _))| *is_on) {
        let (fleet, running) = (Rc::clone(&fleet), running.clone());
        Dice::named(&format!("fault {kind}")).spawn(async move {
            while fleet.world.pause_in_load(seconds(0.05, longest_interval)).await {
                fault(Rc::clone(&fleet)).await;
            }
            drop(running);
        });
    }
    let mean_interval = plan.churn_interval;
    for program in 0..if plan.faults.churn { SHORT_LIVED_MAX } else { 0 } {
        let mut dice = Dice::named(&format!("program {program}"));
        let interval = dice.enter(|| seconds(mean_interval / 2.0, mean_interval * 2.0));
        if !fleet.world.pause_in_load(interval).await {
            break;
        }
        let (fleet, running) = (Rc::clone(&fleet), running.clone());
        dice.spawn(async move {
            run_program(fleet).await;
            drop(running);
        });
    }
    drop(running);
    all_ended.recv().await;
}

/// Sleeps for a random fault duration of up to 60 s, or 5 minutes in a long run, or until the load
/// phase ends. A target is mostly out for long enough that its duty must pass on.
async fn outage(fleet: &Fleet) {
    let is_long = fleet.world.plan.faults.target.is_some() && chance(0.7);
    let (least, most) = match fleet.world.plan.duration > Duration::from_secs(100) {
        true => (30.0, 300.0),
        false => (if is_long { 15.0 } else { 0.1 }, 60.0),
    };
    fleet.world.pause_in_load(seconds(least, most)).await;
}

fn any_machine(fleet: &Fleet) -> usize {
    dice::index(fleet.world.plan.machines)
}

/// Chooses one of the candidates. If the plan has a target, waits for a member with that duty.
async fn victim(fleet: &Fleet, is_candidate: fn(&Member) -> bool) -> Option<Rc<Member>> {
    let world = &fleet.world;
    loop {
        let target = world.plan.faults.target;
        let mut members = target.map_or_else(|| world.running(), |duty| world.holders(duty));
        members.retain(|member| is_candidate(member));
        if !members.is_empty() {
            return dice::pick(&members);
        }
        world.pause_in_load(TARGET_POLL_INTERVAL).await.then_some(())?;
    }
}

/// Cuts the power of one machine, or sometimes of a whole site.
async fn crash(fleet: Rc<Fleet>) {
    let Some(victim) = victim(&fleet, |_| true).await else { return };
    let (plan, first, is_site) = (&fleet.world.plan, victim.machine, chance(0.2));
    let is_struck =
        |it: &usize| *it == first || is_site && plan.site_of(*it) == plan.site_of(first);
    let machines = (0..plan.machines).filter(is_struck);
    for machine in machines.clone() {
        fleet.crash(machine);
    }
    outage(&fleet).await;
    for machine in machines {
        fleet.boot(machine);
    }
}

async fn restart(fleet: Rc<Fleet>) {
    let Some(agent) = victim(&fleet, Member::is_agent).await else { return };
    fleet.stop(&agent).await;
    outage(&fleet).await;
    fleet.boot(agent.machine);
}

async fn pause(fleet: Rc<Fleet>) {
    let Some(member) = victim(&fleet, |_| true).await else { return };
    tracing::info!("{member} is paused");
    member.paused_until.set(Duration::MAX);
    member.process.set_paused(true);
    outage(&fleet).await;
    tracing::info!("{member} continues");
    member.paused_until.set(time());
    member.process.set_paused(false);
}

/// Cuts a target's machine, one site or a random set of machines off from the others.
async fn partition(fleet: Rc<Fleet>) {
    let plan = &fleet.world.plan;
    let Some(victim) = victim(&fleet, |_| true).await else { return };
    let machines: Vec<usize> = if plan.faults.target.is_some() {
        vec![victim.machine]
    } else if plan.sites > 1 && chance(0.5) {
        (0..plan.machines).filter(|it| plan.site_of(*it) == plan.site_of(victim.machine)).collect()
    } else {
        (0..plan.machines).filter(|_| chance(0.4)).collect()
    };
    tracing::info!("the machines {machines:?} are cut off");
    fleet.world.network.partition(|machine| machines.contains(&machine));
    outage(&fleet).await;
    tracing::info!("the partition heals");
    fleet.world.network.partition(|_| false);
}

async fn restart_gateways(fleet: Rc<Fleet>) {
    tracing::info!("the gateways restart");
    fleet.world.network.restart_gateways();
    fleet.world.pause_in_load(seconds(5.0, 30.0)).await;
}

async fn break_disk(fleet: Rc<Fleet>, name: &str, condition: fn(&mut Disk) -> &mut bool) {
    let machine = any_machine(&fleet);
    tracing::info!("the disk of machine {machine} is {name}");
    fleet.with_disk(machine, |disk| *condition(disk) = true);
    outage(&fleet).await;
    tracing::info!("the disk of machine {machine} is no longer {name}");
    fleet.with_disk(machine, |disk| *condition(disk) = false);
}

/// Runs a short-lived program, which then leaves or is killed.
async fn run_program(fleet: Rc<Fleet>) {
    let machine = any_machine(&fleet);
    let has_room = (1..=PROGRAMS_MAX).contains(&fleet.members_of(machine).len());
    if !has_room || fleet.world.plan.is_lone_client(machine) {
        return;
    }
    let program = fleet.start(Kind::ShortLived, machine);
    fleet.world.pause_in_load(seconds(0.1, 60.0)).await;
    if fleet.world.plan.faults.killed_programs && chance(0.5) {
        tracing::info!("{program} is killed");
        program.kill();
    } else {
        fleet.stop(&program).await;
    }
}
