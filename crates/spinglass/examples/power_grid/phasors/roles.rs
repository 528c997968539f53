//! Contracts, and the roles that subscribe to the shares that contracts name.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use spinglass::items::TTL_MAX;
use spinglass::{Draft, Event, Message, Node, Rating, Subscription, Value, Wanted};
use tokio::time::timeout;

use super::c37::Frame;
use super::demo::{TIMEOUT, wait_until};
use super::sensors::{ANGLES, CONFIGS, FAULTS, frames_topic};
use super::server::{self, Feed, Feeds};
use super::tally::{SharedTally, Tally};
use super::{RATE, spawn};

/// The name of each subscriber role, and the fraction of sensor frames that it subscribes to.
pub(super) const ROLES: [(&str, f64); 3] = [("control", 1.0), ("relay", 0.2), ("market", 0.02)];
pub(super) const CONTROL: usize = 0;
pub(super) const RELAY: usize = 1;
pub(super) const MARKET: usize = 2;
/// The highest bus number of a consumer. Each consumer has a contract with one of the ten
/// higher-numbered generator buses.
pub(super) const CONSUMERS: u16 = 29;
const CONTRACTS: &str = "grid/contracts";

pub(super) const fn producer_of(consumer: u16) -> u16 {
    CONSUMERS + 1 + consumer % 10
}

pub(super) async fn put_contract(market: &Node, consumer: u16) -> Result<()> {
    let mut contract = Draft::from("")
        .header("producer", i64::from(producer_of(consumer)))?
        .header("consumer", i64::from(consumer))?;
    for (role, share) in ROLES {
        contract = contract.header(role, share)?;
    }
    Ok(market.items().put(CONTRACTS, &consumer.to_string(), contract, TTL_MAX).await?)
}

/// Waits for `count` contracts, and returns the fraction of frames that `role` should receive from
/// each bus they name.
async fn read_contracts(node: &Node, role: &str, count: usize) -> Result<BTreeMap<u16, f64>> {
    let query = async || node.items().query(CONTRACTS, None, TIMEOUT).await;
    wait_until("all contracts are known", async || Ok(query().await?.items.len() == count)).await?;
    let mut shares = BTreeMap::new();
    for contract in query().await?.items {
        let fields = contract.fields();
        for party in ["producer", "consumer"] {
            let (Some(Value::Int(bus)), Some(Value::Float(share))) =
                (fields.get(party), fields.get(role))
            else {
                bail!("contract {} lacks {party} or {role}", contract.key());
            };
            shares.insert(u16::try_from(*bus)?, share.get());
        }
    }
    Ok(shares)
}

/// Subscribes `node` to the sensor frames that the contracts assign to `role`, and serves them over
/// C37.118 unless it is the market.
pub(super) async fn start(
    node: &Node,
    role: usize,
    contracts: usize,
    tally: &SharedTally,
) -> Result<()> {
    let name = ROLES[role].0;
    if role == CONTROL {
        let angles = node.topic(ANGLES).subscribe();
        listen(angles, role, tally, |tally, message| {
            tally.on_angle(&Frame::parse(message.payload)?)
        });
    }
    if role != MARKET {
        listen(node.topic(FAULTS).subscribe(), role, tally, move |tally, message| {
            tally.roles[role].alarms += usize::from(message.stream.topic.is_for_all());
            Ok(())
        });
    }
    let mut configs = node.topic(CONFIGS).subscribe_to(Wanted::buffered());
    let mut shares = read_contracts(node, name, contracts).await?;
    let mut feeds = Feeds::new();
    while !shares.is_empty() {
        let event = timeout(TIMEOUT, configs.next()).await.ok().flatten();
        let event = event.with_context(|| format!("{name} lacks configurations: {shares:?}"))?;
        let Event::Message(message) = event else { continue };
        let config = Frame::parse(message.payload)?;
        let Some((bus, share)) = shares.remove_entry(&config.id()) else { continue };
        let feed = Feed::new(config.with_rate((f64::from(RATE) * share).round() as u16));
        feeds.insert(bus, feed.clone());
        let wanted = Wanted::live().share(Rating::new(share)?);
        let frames = node.topic(&frames_topic(bus)).subscribe_to(wanted);
        listen(frames, role, tally, move |tally, message| {
            let frame = Frame::parse(message.payload)?;
            feed.send(frame.clone());
            tally.on_frame(role, &frame)
        });
    }
    // A configuration frame cannot state the market's 0.6 frames per second.
    if role != MARKET {
        let output = server::serve(feeds).await?;
        println!("{name} serves C37.118 at {output}");
        tally.lock().await.roles[role].output = Some(output);
    }
    Ok(())
}

/// Spawns a task that passes each message to `handle` and counts the packets that `role` lost in
/// gaps.
fn listen(
    mut subscription: Subscription,
    role: usize,
    tally: &SharedTally,
    handle: impl Fn(&mut Tally, Message) -> Result<()> + Send + Sync + 'static,
) {
    let tally = Arc::clone(tally);
    spawn("subscriber", async move {
        while let Some(event) = subscription.next().await {
            match event {
                Event::Message(message) => handle(&mut *tally.lock().await, message)?,
                Event::Gap(gap) => tally.lock().await.roles[role].gaps += gap.packets,
                _ => (),
            }
        }
        Ok(())
    });
}
