//! A fleet whose agents are processes.

use std::time::Duration;

use anyhow::{Context as _, Result};

use super::{
    COUNT, FORM_TIME, Idle, Outage, Plan, ROUNDS_MAX, Report, SEEDS, SETTLE_ROUNDS, SUMMARY,
};
use crate::agent_program;
use crate::clock::monotonic_ns;
use crate::member::protocol::{Counters, Order, Setup, Watch};
use crate::output::Format;
use crate::processes::{Launcher, Processes, Program};

/// The number of gossip rounds for which the agents run before the experiment kills them all.
const ROUNDS_BEFORE_OUTAGE: u32 = 45;
/// The minimum time for which agents run before the experiment kills them all, so that each has
/// saved its known peers to disk.
const BEFORE_OUTAGE_MIN: Duration = Duration::from_secs(6);

/// Measures the propagation time of table updates and the resource use of idle agents, with one
/// process per agent.
pub(super) async fn updates(plan: &Plan, report: &mut Report, format: Format) -> Result<()> {
    let mut processes = form(plan, &setups(plan), report, format).await?;
    let (name, sql) = SUMMARY;
    processes.order(0, &Order::Install { name: name.into(), sql: sql.into() }).await?;
    tokio::time::sleep(plan.round * SETTLE_ROUNDS).await;
    for (number, source) in (1..).zip(plan.sources()) {
        let load = f64::from(number);
        processes.forget_changes();
        processes.order_all(&watch(name, load)).await?;
        processes.order(source, &Order::Load { load }).await?;
        let last = processes.await_reached(plan.round * ROUNDS_MAX).await?;
        let set = processes.change_of(source).context("the agent did not report its change")?;
        report.rounds.push(plan.rounds_between(set, last));
        format.say(&format!("update {number}: {:.1} rounds", plan.rounds_between(set, last)));
    }
    tokio::time::sleep(plan.round * SETTLE_ROUNDS).await;
    report.idle = Some(idle(plan, &mut processes).await?);
    processes.end().await;
    Ok(())
}

/// Kills all agents, restarts them without seeds, and measures how long they take to form one fleet
/// again.
pub(super) async fn outage(plan: &Plan, report: &mut Report, format: Format) -> Result<()> {
    let mut setups = setups(plan);
    for (agent, setup) in setups.iter_mut().enumerate() {
        setup.state = Some(plan.memory.path().join(agent.to_string()));
    }
    let processes = form(plan, &setups, report, format).await?;
    tokio::time::sleep(BEFORE_OUTAGE_MIN.max(plan.round * ROUNDS_BEFORE_OUTAGE)).await;
    let addresses = processes.addresses();
    processes.end().await;
    format.say("all are killed; starting them again, without seeds");
    for (agent, setup) in setups.iter_mut().enumerate() {
        // The former seeds come back at other addresses.
        setup.bind = addresses.get(agent).copied().filter(|_| agent >= SEEDS);
    }
    let remembered = remembered(plan)?;
    let begin = monotonic_ns();
    let since = |at_ns: u64| at_ns.saturating_sub(begin) as f64 / 1e9;
    let mut processes = Processes::start_each(&launcher()?, &setups, 0).await?;
    let up_seconds = since(monotonic_ns());
    processes.order_all(&watch(COUNT, plan.agents as f64)).await?;
    let whole = processes.await_reached(FORM_TIME).await?;
    report.outage = Some(Outage { up_seconds, whole_seconds: since(whole), remembered });
    processes.end().await;
    Ok(())
}

/// Mean number of addresses in an agent's saved state.
fn remembered(plan: &Plan) -> Result<f64> {
    let mut addresses = 0;
    for agent in 0..plan.agents {
        let path = plan.memory.path().join(format!("{agent}.peers"));
        let text = std::fs::read_to_string(&path);
        let text =
            text.with_context(|| format!("agent {agent} has not saved the members that it knew"))?;
        addresses += text.lines().skip(1).count();
    }
    Ok(addresses as f64 / plan.agents as f64)
}

fn setups(plan: &Plan) -> Vec<Setup> {
    let group_key = spinglass_crypto::random();
    let round_ms = u64::try_from(plan.round.as_millis()).unwrap_or(u64::MAX);
    let setup = |index| Setup {
        group_key,
        index,
        regions: vec![plan.region(index)],
        table_round_ms: round_ms,
        ..Setup::default()
    };
    (0..plan.agents).map(setup).collect()
}

/// Returns a launcher for the real agent executable, so that measured memory is that of the shipped
/// program.
fn launcher() -> Result<Launcher> {
    Ok(Launcher { program: Program::Ours(agent_program()?), places: Vec::new() })
}

fn watch(name: &str, number: f64) -> Order {
    Order::Watch(Watch { name: name.into(), number })
}

/// Starts the agent processes, and waits until the root zone's summary counts all of them at each
/// agent.
async fn form(
    plan: &Plan,
    setups: &[Setup],
    report: &mut Report,
    format: Format,
) -> Result<Processes> {
    format.say(&format!("starting {} agents, each a process", plan.agents));
    let begin = monotonic_ns();
    let mut processes =
        Processes::start_each(&launcher()?, setups, SEEDS.min(setups.len())).await?;
    processes.order_all(&watch(COUNT, plan.agents as f64)).await?;
    let whole = processes.await_reached(FORM_TIME).await?;
    report.join_seconds = whole.saturating_sub(begin) as f64 / 1e9;
    format.say(&format!("one system after {:.1} s", report.join_seconds));
    Ok(processes)
}

async fn idle(plan: &Plan, processes: &mut Processes) -> Result<Idle> {
    let (before, used) = (counters(processes).await?, processes.processor_seconds());
    let begin = monotonic_ns();
    tokio::time::sleep(plan.idle).await;
    let processor_seconds = processes.processor_seconds() - used;
    let seconds = monotonic_ns().saturating_sub(begin) as f64 / 1e9;
    let after = counters(processes).await?;
    let agents = plan.agents as f64;
    let resident = processes.resident();
    let mean = |bytes: u64| bytes as f64 / resident.len().max(1) as f64;
    let per_second = |after: u64, before: u64| (after - before) as f64 / seconds / agents;
    Ok(Idle {
        seconds,
        resident_bytes: mean(resident.iter().map(|agent| agent.bytes).sum()),
        resident_bytes_max: resident.iter().map(|agent| agent.bytes).max().unwrap_or(0) as f64,
        private_bytes: mean(resident.iter().map(|agent| agent.private_bytes).sum()),
        processor_percent: processor_seconds / seconds / agents * 100.0,
        bytes_per_second: per_second(after.bytes_sent, before.bytes_sent),
        datagrams_per_second: per_second(after.datagrams_sent, before.datagrams_sent),
    })
}

/// The sums of all agents' counters.
async fn counters(processes: &mut Processes) -> Result<Counters> {
    let mut sum = Counters::default();
    for tally in processes.tallies().await? {
        sum.bytes_sent += tally.stats.bytes_sent;
        sum.datagrams_sent += tally.stats.datagrams_sent;
    }
    Ok(sum)
}
