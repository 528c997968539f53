//! A member that subscribes to many topics, sends on some of them, and counts messages by topic.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use spinglass::{Event, Group, Node, Rating, Subscription};
use spinglass_core::Prng;

use super::emit::{self, Emission};
use super::node::{counters, start};
use super::payload::Header;
use super::protocol::{Order, Report, Setup, Step, Tally, Topics};
use super::{Orders, builder, send_report};

/// One subscription of this member: the requested fraction of the topic's messages, and counts of
/// what arrived.
struct Taken {
    fraction: Rating,
    came: Arc<Came>,
}

/// Counts of the messages and gap notices received on one topic.
#[derive(Default)]
struct Came {
    messages: AtomicU64,
    gaps: AtomicU64,
}

/// Runs a member that subscribes to and publishes on many topics, until the controller's commands
/// end.
///
/// # Errors
/// The node does not start, or a command can't be carried out.
pub(super) async fn run(setup: &Setup, topics: Topics, orders: &mut Orders) -> Result<()> {
    let node = start(setup, builder(setup)).await?;
    let taken = take(&node, setup, topics)?;
    let sent = (setup.index..topics.count).step_by(topics.members.max(1));
    let sent: Vec<Group> = sent.map(|topic| node.group(&name(topic))).collect();
    let (mut step, mut of_each) = (Step::default(), 0);
    while let Some(order) = orders.next().await? {
        match order {
            Order::Await { members, .. } => {
                node.wait_for_members(members).await?;
                send_report(&Report::Ready)?;
            }
            Order::Step(begun) => step = begun,
            Order::Emit { count, bytes, rate, tick_us } => {
                of_each = count;
                let tick = Duration::from_micros(tick_us);
                let (step, time) = (step.number, Duration::MAX);
                let emission = Emission { step, count, bytes, rate, tick, time };
                emit::in_background(emit::numbered(sent.clone(), emission));
            }
            Order::Tell => {
                let stats = counters(&node).await;
                let tally = Tally { step: step.number, stats, ..tally(&taken, of_each) };
                send_report(&Report::Tally(Box::new(tally)))?;
            }
            other => bail!("a member of many topics does not {other:?}"),
        }
    }
    Ok(())
}

fn name(topic: usize) -> String {
    format!("topic/{topic}")
}

/// Subscribes this benchmark member to a random selection of the topics on which other members
/// publish.
fn take(node: &Node, setup: &Setup, topics: Topics) -> Result<Vec<Taken>> {
    let mut rng = Prng::new(setup.index as u64).fork("topics");
    let others = (0..topics.count).filter(|topic| topic % topics.members.max(1) != setup.index);
    let mut others: Vec<usize> = others.collect();
    let mut taken = Vec::new();
    while taken.len() < topics.each && !others.is_empty() {
        let group = node.group(&name(others.swap_remove(rng.index(others.len()))));
        let share = setup.ratings.get(taken.len() % setup.ratings.len().max(1));
        let fraction = Rating::new(share.copied().unwrap_or(1.0))?;
        group.set_share(fraction);
        let came = Arc::<Came>::default();
        tokio::spawn(count(group.subscribe(), Arc::clone(&came)));
        taken.push(Taken { fraction, came });
    }
    Ok(taken)
}

async fn count(mut subscription: Subscription, came: Arc<Came>) {
    while let Some(event) = subscription.next().await {
        match event {
            Event::Message(message) if Header::split(&message.payload).is_some() => {
                came.messages.fetch_add(1, Ordering::Relaxed);
            }
            Event::Gap(_) | Event::Lagged(_) => {
                came.gaps.fetch_add(1, Ordering::Relaxed);
            }
            _ => (),
        }
    }
}

/// Sums messages and gaps over all subscriptions, and finds the largest deviation from a requested
/// fraction, given `of_each` messages published per topic.
fn tally(taken: &[Taken], of_each: u64) -> Tally {
    let mut tally = Tally::default();
    for Taken { fraction, came } in taken {
        let messages = came.messages.load(Ordering::Relaxed);
        let share = messages as f64 / of_each.max(1) as f64;
        tally.messages += messages;
        tally.gaps += came.gaps.load(Ordering::Relaxed);
        tally.worst_off = tally.worst_off.max((share - fraction.share()).abs());
    }
    tally
}
