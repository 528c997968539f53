//! Services on a fleet in this process: their cost, and how soon a dead machine is out of use.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde::Serialize;
use spinglass::{Catalogue, MemberId, Node, Store, usable};
use spinglass_agent::services::{Check, Declaration, Kind, Origin, Registry};
use spinglass_core::Prng;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{Idle, Plan, SETTLE_ROUNDS, inside};
use crate::output::Format;

const WITHIN: Duration = Duration::from_secs(120);

#[derive(Debug, Serialize)]
pub(super) struct Served {
    services: u16,
    /// The extra resident memory per agent, in bytes, compared with running no services.
    pub(super) more_bytes: f64,
    pub(super) more_bytes_per_second: f64,
    deaths: usize,
    /// The median time in seconds until the last agent of the region stops using a dead machine's
    /// services.
    pub(super) gone_p50_s: Option<f64>,
    pub(super) gone_p99_s: Option<f64>,
}

fn name(number: u16) -> String {
    format!("service-{number}")
}

async fn offer(node: Arc<Node>, services: u16) -> Result<(Arc<Node>, Registry)> {
    let registry = Registry::new(&node, Store::new(&node), None);
    // The first read starts the catalogue, as an agent's listeners do.
    drop(node.services().watch());
    for number in 0..services {
        let check = Some(Check::new(Kind::None));
        let declaration = Declaration { check, ..Declaration::new(8000 + number) };
        registry.add(&name(number), declaration, Origin::File("lab.toml".into())).await?;
    }
    Ok((node, registry))
}

/// An agent on a thread of its own. When this is dropped, it stops without a leave message.
struct Mortal {
    id: MemberId,
    _guard: oneshot::Sender<()>,
}

impl Mortal {
    async fn start(plan: &Plan, number: usize, seeds: Vec<SocketAddr>) -> Result<Self> {
        let ((guard, ended), (id_sender, id_receiver)) = (oneshot::channel(), oneshot::channel());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (agent, services) = (inside::agent(plan, number, plan.region(0), seeds), plan.services);
        std::thread::spawn(move || {
            let started =
                runtime.block_on(async { offer(Arc::new(agent.start().await?), services).await });
            match started {
                Ok((node, _keeper)) => {
                    let _ = id_sender.send(Ok(node.id()));
                    // The node's task never runs again after this, so it sends nothing more.
                    let _ = runtime.block_on(ended);
                }
                Err(error) => drop(id_sender.send(Err(error))),
            }
        });
        Ok(Self { id: id_receiver.await??, _guard: guard })
    }
}

/// Kills and replaces agents in the first region. Returns, for each, the seconds until no agent
/// there used its services.
async fn deaths(
    plan: &Plan,
    agents: Vec<(Arc<Node>, Registry)>,
    format: Format,
) -> Result<Vec<f64>> {
    let (mut near, mut far) = (Vec::new(), Vec::new());
    for agent in agents {
        let is_near = agent.0.table().region().await?.to_string() == plan.region(0);
        if is_near { &mut near } else { &mut far }.push(agent);
    }
    // Several wait for their turn, so that all agents know each one well before it dies.
    let waiting = (near.len() / 8).max(1).min(plan.deaths);
    near.truncate(near.len().saturating_sub(waiting).max(1));
    let seeds: Vec<_> = near.iter().take(3).map(|(node, _)| node.local_addr()).collect();
    let (mut rng, mut times) = (Prng::new(plan.seed).fork("deaths"), Vec::new());
    let mut mortals = VecDeque::new();
    for turn in 0..(plan.deaths + waiting).saturating_sub(1) {
        mortals.push_back(Mortal::start(plan, plan.agents + turn, seeds.clone()).await?);
        sleep(plan.round + plan.round * u32::try_from(rng.index(100))? / 100).await;
        if mortals.len() == waiting
            && let Some(mortal) = mortals.pop_front()
        {
            let id = mortal.id;
            await_use(&near, id, true).await.context("a new machine is not used")?;
            let died = Instant::now();
            drop(mortal);
            await_use(&near, id, false).await.context("a dead machine stays in use")?;
            times.push(died.elapsed().as_secs_f64());
            format.say(&format!("death {}: out of use after {:.1?}", times.len(), died.elapsed()));
        }
    }
    Ok(times)
}

/// Waits until the service instance on member `id` is usable at all `agents` or, if `wanted` is
/// false, at none.
async fn await_use(agents: &[(Arc<Node>, Registry)], id: MemberId, wanted: bool) -> Result<()> {
    let is_so = |seen: &Arc<Catalogue>| {
        usable(&seen.get(&name(0))).iter().any(|it| it.member == Some(id)) == wanted
    };
    for (node, _) in agents {
        timeout(WITHIN, node.services().watch().wait_for(is_so)).await??;
    }
    Ok(())
}

/// Registers services at every agent and measures their idle cost, then kills some agents and times
/// how long their services stay in use.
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
        sleep(plan.round).await;
    }
    sleep(plan.round * SETTLE_ROUNDS).await;
    let after = inside::idle(plan, &nodes).await?;
    for node in nodes {
        let region = node.table().region().await?.to_string();
        let neighbours = (0..plan.agents).filter(|it| plan.region(*it) == region).count();
        let seen = node.services().watch().borrow().get(&name(plan.services - 1)).len();
        ensure!(seen == neighbours, "an agent sees {seen} of {neighbours} servers in its region");
    }
    let mut times = deaths(plan, agents, format).await?;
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
