//! A fleet whose agents are all in this process, on one thread.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use rustix::process::{Pid, getpid};
use spinglass::{Builder, Config, GroupKeys, Node, ZonePath};
use spinglass_core::Prng;
use tokio::task::JoinSet;

use super::{COUNT, FORM_TIME, Idle, Plan, ROUNDS_MAX, Report, SEEDS, SETTLE_ROUNDS, SUMMARY};
use crate::clock::monotonic_ns;
use crate::member::protocol::Watch;
use crate::member::reach;
use crate::output::Format;
use crate::processes::{processor_seconds, resident};

/// A gossip interval so long that it effectively disables multicast repair. No agent publishes in
/// this experiment, so thousands of agents would only exchange empty digests.
const MULTICAST_ROUND: Duration = Duration::from_secs(3600);

/// Measures the propagation time of table updates and the resource use of idle agents, with all
/// agents in this process.
pub(super) async fn updates(plan: &Plan, report: &mut Report, format: Format) -> Result<()> {
    format.say(&format!("starting {} agents in this process", plan.agents));
    let begin = monotonic_ns();
    let nodes = start(plan).await?;
    let whole = await_root(&nodes, COUNT, plan.agents as f64, FORM_TIME).await?;
    report.join_seconds = whole.saturating_sub(begin) as f64 / 1e9;
    format.say(&format!("one system after {:.1} s", report.join_seconds));
    // Every agent subscribes to these. The cost of more topics depends on it.
    let takers = nodes.iter().filter(|_| plan.unused_groups);
    let _events: Vec<_> = takers.map(|node| spinglass_agent::events::subscribe(node)).collect();
    let first = nodes.first().context("a fleet has an agent")?;
    let (name, sql) = SUMMARY;
    first.table().install(&ZonePath::root(), name, sql).await?;
    tokio::time::sleep(plan.round * SETTLE_ROUNDS).await;
    for (number, source) in (1..).zip(plan.sources()) {
        let load = f64::from(number);
        let source = nodes.get(source).context("the source is one of them")?;
        let set = monotonic_ns();
        source.table().set(name, load).await?;
        let last = await_root(&nodes, name, load, plan.round * ROUNDS_MAX).await?;
        report.rounds.push(plan.rounds_between(set, last));
        format.say(&format!("update {number}: {:.1} rounds", plan.rounds_between(set, last)));
    }
    tokio::time::sleep(plan.round * SETTLE_ROUNDS).await;
    let idle = report.idle.insert(idle(plan, &nodes).await?);
    if plan.unused_groups {
        report.unused_groups = Some(super::unused::measure(plan, &nodes, idle).await?);
    }
    if plan.services > 0 {
        report.services = Some(super::services::measure(plan, nodes, idle, format).await?);
    }
    Ok(())
}

async fn start(plan: &Plan) -> Result<Vec<Arc<Node>>> {
    let mut rng = Prng::new(plan.seed).fork("seeds");
    let mut nodes: Vec<Arc<Node>> = Vec::with_capacity(plan.agents);
    for number in 0..plan.agents {
        // Random seeds: the same few for thousands of agents would become a bottleneck.
        let chosen: [usize; SEEDS] = std::array::from_fn(|_| rng.index(nodes.len()));
        let seeds = chosen.iter().filter_map(|seed| Some(nodes.get(*seed)?.local_addr())).collect();
        let started = agent(plan, number, plan.region(number), seeds).start().await;
        nodes.push(Arc::new(started.with_context(|| format!("agent {number}"))?));
    }
    Ok(nodes)
}

pub(super) fn agent(plan: &Plan, number: usize, region: String, seeds: Vec<SocketAddr>) -> Builder {
    let mut config = Config::lan();
    config.table.round = plan.round;
    config.multicast.round = MULTICAST_ROUND;
    Node::builder()
        .config(config)
        .group_key(GroupKeys::from_key(plan.key))
        .region(region)
        .name(format!("n{number:04}"))
        .seeds(seeds)
}

/// Waits until the root attribute `name` has the given value at every agent. Returns the time at
/// which the last agent saw it.
async fn await_root(nodes: &[Arc<Node>], name: &str, number: f64, limit: Duration) -> Result<u64> {
    let mut waiting = JoinSet::new();
    for node in nodes {
        let mut table = node.table();
        let watch = Watch { name: name.into(), number };
        waiting.spawn(async move { reach(&mut table, Some(&watch)).await });
    }
    let Ok(reached) = tokio::time::timeout(limit, waiting.join_all()).await else {
        bail!("not every agent's root said that {name} is {number} within {limit:?}");
    };
    let mut last = 0;
    for at_ns in reached {
        last = last.max(at_ns?);
    }
    Ok(last)
}

pub(super) async fn idle(plan: &Plan, nodes: &[Arc<Node>]) -> Result<Idle> {
    let own: Pid = getpid();
    let used = || processor_seconds(own).context("this process cannot be inspected");
    let (before, seconds_before, begin) = (sent(nodes).await, used()?, monotonic_ns());
    tokio::time::sleep(plan.idle).await;
    let processor_seconds = used()? - seconds_before;
    let seconds = monotonic_ns().saturating_sub(begin) as f64 / 1e9;
    let after = sent(nodes).await;
    let agents = plan.agents as f64;
    let resident = resident(own).context("this process cannot be inspected")?;
    let per_second = |after: u64, before: u64| (after - before) as f64 / seconds / agents;
    Ok(Idle {
        seconds,
        resident_bytes: resident.bytes as f64 / agents,
        resident_bytes_max: resident.bytes as f64 / agents,
        private_bytes: resident.private_bytes as f64 / agents,
        processor_percent: processor_seconds / seconds / agents * 100.0,
        bytes_per_second: per_second(after.0, before.0),
        datagrams_per_second: per_second(after.1, before.1),
    })
}

/// Bytes and datagrams that all agents have sent so far.
async fn sent(nodes: &[Arc<Node>]) -> (u64, u64) {
    let mut sum = (0, 0);
    for node in nodes {
        let stats = node.stats().await.protocol;
        sum = (sum.0 + stats.bytes_sent, sum.1 + stats.datagrams_sent);
    }
    sum
}
