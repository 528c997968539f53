//! Passes topics between an ad hoc network and the fleet of this machine's agent.
//!
//! Invariants: a message crosses once, since each side marks those that came from the other; one
//! for the fleet waits while the agent is away; one that is older than the bridge does not cross,
//! since the bridge may have passed it before a restart.

use std::time::Duration;

use anyhow::{Result, bail};
use spinglass::adhoc::{AdHoc, Event, Message, Subscription};
use spinglass::{MemberId, Name, Pattern, Row, Value};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::commands::all_of;
use crate::socket::client::{Ack, Client, Connected};
use crate::socket::delivery::{Delivery, DeliveryKind};
use crate::socket::protocol::Hex;
use crate::socket::server::streams::Publication;
use crate::socket::subscription::SubscribeOptions;

/// The header that names the ad hoc node which signed a message.
const ORIGIN: &str = "adhoc_origin";
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn start(
    node: &AdHoc,
    patterns: &[Pattern],
    agent: &Client,
    tasks: &mut JoinSet<()>,
) -> Result<()> {
    for (place, pattern) in patterns.iter().enumerate() {
        tasks.spawn(to_fleet(
            node.subscribe(pattern.as_str())?,
            patterns[..place].to_vec(),
            agent.clone(),
        ));
    }
    if !patterns.is_empty() {
        let choice = all_of(patterns.iter().map(|it| it.as_str().into()).collect(), false);
        choice.check()?;
        tasks.spawn(from_fleet(node.clone(), choice, agent.clone()));
    }
    Ok(())
}

/// Forwards an ad hoc subscription's messages to the fleet's agent, except those that match an
/// `earlier` pattern and so are already forwarded.
async fn to_fleet(mut delivery: Subscription, earlier: Vec<Pattern>, agent: Client) {
    let begun = Instant::now();
    while let Some(event) = delivery.next().await {
        let message = match event {
            Event::Message(message) => message,
            Event::Gap(gap) => {
                tracing::warn!(
                    topic = gap.source.topic,
                    packets = gap.packets.len(),
                    "the bridge has a gap"
                );
                continue;
            }
        };
        let is_passed = earlier.iter().any(|pattern| pattern.matches(&message.source.topic));
        if !is_passed
            && message.source.bridged.is_none()
            && message.age <= begun.elapsed()
            && let Err(error) = hand_over(&message, &agent).await
        {
            tracing::warn!(topic = message.source.topic, "the fleet misses a message: {error:#}");
        }
    }
}

async fn hand_over(
    Message { source, sequence, payload, .. }: &Message,
    agent: &Client,
) -> Result<()> {
    let headers = [
        (ORIGIN, source.origin.to_string()),
        ("adhoc_id", format!("{:016x}/{sequence}", source.stream)),
    ];
    let headers: Row = headers
        .iter()
        .filter_map(|(name, text)| Some((Name::new(name)?, Value::text(text))))
        .collect();
    let publication = Publication::new(&source.topic, false, &headers, None);
    loop {
        if let Connected::Agent(mut agent) = agent.publish(&publication).await? {
            agent.send(payload.clone()).await?;
            if agent.listen().await? == Ack::Accepted {
                return Ok(());
            }
        }
        sleep(RETRY_INTERVAL).await;
    }
}

async fn from_fleet(node: AdHoc, choice: SubscribeOptions, agent: Client) {
    let mut said = String::new();
    loop {
        let fault = listen(&node, &choice, &agent)
            .await
            .err()
            .map(|it| format!("{it:#}"))
            .unwrap_or_default();
        if fault != said && !fault.is_empty() {
            tracing::warn!("the bridge waits: {fault}");
        }
        said = fault;
        sleep(RETRY_INTERVAL).await;
    }
}

/// Republishes the fleet's messages on the ad hoc network until the connection to the agent ends.
async fn listen(node: &AdHoc, choice: &SubscribeOptions, agent: &Client) -> Result<()> {
    let Connected::Agent(mut agent) = agent.subscribe(choice).await? else {
        bail!("no agent of this version runs here: start `spinglass agent`");
    };
    tracing::info!("the bridge is open");
    while let Some(Delivery { what, payload, .. }) = agent.next().await {
        match what {
            DeliveryKind::Message { topic, from, headers, .. } if !headers.contains_key(ORIGIN) => {
                let sender = MemberId(Hex(from.to_string()).bytes()?.as_slice().try_into()?);
                if let Err(error) = node.publish_for(Some(sender), &topic, &payload).await {
                    tracing::warn!(
                        topic = &*topic,
                        "a message of the fleet does not cross: {error}"
                    );
                }
            }
            DeliveryKind::Gap { topic, .. } | DeliveryKind::Lagged { topic, .. } => {
                tracing::warn!(topic = &*topic, "the bridge has missed messages of the fleet");
            }
            _ => (),
        }
    }
    Ok(())
}
