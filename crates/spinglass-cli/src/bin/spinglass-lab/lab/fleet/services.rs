//! Services on a fleet in this process: their cost, and how soon a dead machine is out of use.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use serde::Serialize;
use spinglass::{Catalogue, Node, Store, usable};
use spinglass_core::Prng;
use spinglass_doors::services::{Check, Declaration, Keeper, Kind, Origin};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{Idle, Plan, SETTLE_ROUNDS, inside};
use crate::output::Format;

const WITHIN: Duration = Duration::from_secs(120);

#[derive(Debug, Serialize)]
pub(super) struct Served {
    services: u16,
    /// Memory and traffic of an agent, beyond those without services.
    pub(super) more_bytes: f64,
    pub(super) more_bytes_per_second: f64,
    deaths: usize,
    /// The time until the last agent of the region stops using a dead machine.
    pub(super) gone_p50_s: Option<f64>,
    pub(super) gone_p99_s: Option<f64>,
}

fn name(number: u16) -> String {
    format!("service-{number}")
}

async fn offer(node: Arc<Node>, services: u16) -> Result<(Arc<Node>, Keeper)> {
    let keeper = Keeper::new(&node, Store::new(&node), None);
    for number in 0..services {
        let check = Some(Check::new(Kind::None));
        let declaration = Declaration { check, ..Declaration::new(8000 + number) };
        keeper.add(&name(number), declaration, Origin::Command).await?;
    }
    Ok((node, keeper))
}

/// Lets every agent offer services, and then kills some.
pub(super) async fn measure(
    plan: &Plan,
    nodes: Vec<Arc<Node>>,
    before: &Idle,
    format: Format,
) -> Result<Served> {
    let mut agents = Vec::new();
    // One thread runs all agents, so only a few may be busy at a time.
    for some in nodes.chunks(32) {
        let offers: JoinSet<_> =
            some.iter().map(|it| offer(Arc::clone(it), plan.services)).collect();
        for offered in offers.join_all().await {
            agents.push(offered?);
        }
    }
    sleep(plan.round * SETTLE_ROUNDS).await;
    let after = inside::idle(plan, &nodes).await?;
    drop(nodes);
    let (mut rng, mut times) = (Prng::new(plan.seed).fork("deaths"), Vec::new());
    for death in 0..plan.deaths {
        let (node, keeper) = agents.swap_remove(rng.index(agents.len()));
        let (dead, region) = (node.id(), node.table().region().await?);
        let died = Instant::now();
        // The node goes first, so that it can't withdraw its services.
        drop(node);
        let is_gone = |seen: &Arc<Catalogue>| {
            usable(&seen.get(&name(0))).iter().all(|it| it.member != Some(dead))
        };
        for (node, _) in &agents {
            let mut seen = node.services().watch();
            timeout(WITHIN, seen.wait_for(is_gone))
                .await
                .context("a dead machine stays in use")??;
        }
        times.push(died.elapsed().as_secs_f64());
        format.say(&format!("death {}: out of use after {:.1?}", death + 1, died.elapsed()));
        drop(keeper);
        let seeds = agents.iter().take(3).map(|(node, _)| node.local_addr()).collect();
        let node = inside::agent(plan, plan.agents + death, region.to_string(), seeds).await?;
        agents.push(offer(node, plan.services).await?);
        sleep(plan.round * 2).await;
    }
    times.sort_by(f64::total_cmp);
    let at =
        |percent: usize| times.get((times.len() * percent).div_ceil(100).checked_sub(1)?).copied();
    Ok(Served {
        services: plan.services,
        more_bytes: after.resident_bytes - before.resident_bytes,
        more_bytes_per_second: after.bytes_per_second - before.bytes_per_second,
        deaths: plan.deaths,
        gone_p50_s: at(50),
        gone_p99_s: at(99),
    })
}
