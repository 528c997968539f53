//! A member with a node. It counts what it receives, and publishes what it is ordered to.

use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU32;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use spinglass::{
    Builder, Config, Event, Group, GroupKeys, Node, Rating, ReplyPorts, Sighting, Sightings, Table,
    Value, ZonePath,
};
use spinglass_core::Seen;
use tokio::task::JoinSet;
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::emit;
use super::load::{self, emission};
use super::ordered::Part;
use super::protocol::{Counters, Order, Report, Root, RootZone, Setup, Watch};
use super::tally::Counting;
use super::{Orders, send_report};
use crate::allocator;
use crate::clock::monotonic_ns;

/// The topic on which benchmark messages are published.
const TOPIC: &str = "measured";
/// A benchmark sender's rate limit, as bytes per second and burst bytes. It far exceeds what a
/// machine can send, so the commands or the receivers set the actual rate.
const PACE: (u64, usize) = (2 << 30, 4 << 20);
/// A sender with default settings (`Setup::usual`) traces one in this many of its packets to
/// measure pacing delay.
const FOLLOWED_ONE_IN: NonZeroU32 = NonZeroU32::new(16).expect("16 is non-zero");
/// The capacity of a benchmark subscriber's event queue. It holds seconds of the fastest streams
/// while the process is paused, so that the benchmark measures the network and not this queue.
const WAITING_EVENTS_MAX: usize = 1 << 20;
/// The maximum total size of the events queued in a benchmark member's subscription, in bytes.
const WAITING_BYTES_MAX: usize = 512 << 20;

/// Starts a node, then executes the controller's commands and counts received messages until the
/// commands end.
///
/// # Errors
/// The node does not start, or a command can't be carried out.
pub async fn run(setup: &Setup, builder: Builder, orders: &mut Orders) -> Result<()> {
    let node = start(setup, builder).await?;
    let group = node.group(TOPIC);
    // In the paper's experiments, a perturbed member never slows the sender down.
    group.set_lossy(!setup.usual);
    if let Some(share) = setup.ratings.get(setup.index % setup.ratings.len().max(1)) {
        group.set_share(Rating::new(*share)?);
    }
    let mut subscription = group.subscribe();
    // An agent returns free memory in the same way.
    let mut beside = JoinSet::new();
    beside.spawn(allocator::keep_giving_back());
    let mut events = Vec::new();
    let mut counting = Counting::new(super::protocol::Step::default());
    let mut progress = ticks(setup.progress_ms);
    let (mut table, mut watches_root, mut last) = (node.table(), false, Vec::new());
    let mut watched = node.table();
    let mut watch: Option<Watch> = None;
    // The first member always sends, and following would cost the others time.
    let follows = setup.usual && setup.index == 0;
    let mut sent = match follows {
        true => Some(node.follow_messages(FOLLOWED_ONE_IN).await?),
        false => None,
    };
    let mut part = None;
    loop {
        tokio::select! {
            order = orders.next() => match order? {
                Some(Order::Await { members, .. }) if setup.ordered => {
                    node.wait_for_members(members).await?;
                    part = Some(Part::join(&group, setup.index == setup.founder, members).await?);
                    // The messages come in order instead.
                    subscription = node.group("").subscribe();
                    send_report(&Report::Ready)?;
                }
                Some(Order::WatchRoot) => watches_root = true,
                Some(Order::Watch(asked)) => watch = Some(asked),
                Some(order) => match (emission(&order, counting.step().number), &part) {
                    (Some(emission), Some(Part { group, .. })) => {
                        let by = [group.clone()];
                        emit::in_background(async move { load::numbered(&by, emission).await });
                    }
                    (Some(emission), None) => {
                        let by = vec![group.clone()];
                        emit::in_background(emit::numbered_from(setup.index, by, emission));
                    }
                    (None, _) => obey(order, &node, &group, &mut counting).await?,
                },
                None => break,
            },
            count = subscription.next_batch(&mut events) => {
                if count == 0 {
                    bail!("the node has stopped");
                }
                count_events(&mut counting, &mut events);
            }
            () = Part::count(part.as_mut(), &mut counting), if part.is_some() => (),
            changed = table.changed(), if watches_root => {
                changed?;
                let zones = root_zones(&table).await?;
                if zones != last {
                    last.clone_from(&zones);
                    send_report(&Report::Root(Root { at_ns: monotonic_ns(), zones }))?;
                }
            }
            reached = reach(&mut watched, watch.as_ref()), if watch.is_some() => {
                watch = None;
                send_report(&Report::Reached { at_ns: reached? })?;
            }
            waited = next_sent(sent.as_mut()), if follows => counting.on_sent(waited),
            _ = progress.tick(), if setup.progress_ms > 0 => {
                send_report(&Report::Progress(counting.progress(&counters(&node).await)))?;
            }
        }
    }
    // The controller does not wait, so unsent messages no longer matter.
    let _ = node.close_within(CLOSE_TIME).await;
    Ok(())
}

/// Waits until the node sends a traced packet, and returns how long rate limiting delayed the
/// packet's first message. Cancel-safe.
async fn next_sent(sightings: Option<&mut Sightings>) -> Duration {
    let Some(sightings) = sightings else { return std::future::pending().await };
    loop {
        match sightings.next().await {
            Some(Sighting { seen: Seen::Made { waited }, .. }) => return waited,
            Some(_) => (),
            // The node has stopped, which its subscription reports, too.
            None => return std::future::pending().await,
        }
    }
}

/// Waits until an attribute of the root zone's summary has the value in `watch`, and returns the
/// monotonic time at which it did. Cancel-safe.
///
/// # Errors
/// The node has stopped.
pub async fn reach(table: &mut Table, watch: Option<&Watch>) -> Result<u64> {
    let Some(Watch { name, number }) = watch else { return std::future::pending().await };
    loop {
        let root = table.zone(&ZonePath::root()).await?;
        let says = match root.summary.attributes.get(name) {
            Some(Value::Int(says)) => *says as f64 == *number,
            Some(Value::Float(says)) => says.get() == *number,
            _ => false,
        };
        if says {
            return Ok(monotonic_ns());
        }
        table.changed().await?;
    }
}

/// The grace period in which a benchmark member may finish sending after its command input closes.
const CLOSE_TIME: Duration = Duration::from_millis(100);

/// Starts a benchmark member's node, and reports its address to the controller.
///
/// # Errors
/// The node does not start.
pub async fn start(setup: &Setup, builder: Builder) -> Result<Node> {
    let node = builder.start().await?;
    let largest = match node.local_addr().ip().is_loopback() {
        true => spinglass::DATAGRAM_BYTES_LOOPBACK,
        false => spinglass::DATAGRAM_BYTES_PATH,
    };
    let datagram_bytes = setup.datagram_bytes.unwrap_or(largest);
    send_report(&Report::Bound { address: node.local_addr(), datagram_bytes })?;
    Ok(node)
}

/// Returns a node builder configured from a benchmark member's `setup`, without certificates.
pub fn builder(setup: &Setup) -> Builder {
    let mut builder = Node::builder().seeds(setup.seeds.iter().copied());
    if !setup.usual {
        builder =
            builder.subscription_limits(WAITING_EVENTS_MAX, WAITING_BYTES_MAX).pace(PACE.0, PACE.1);
    }
    if !setup.keyless {
        builder = builder.group_key(GroupKeys::from_key(setup.group_key));
    }
    if setup.table_round_ms > 0 || setup.round_ms > 0 {
        let mut config = Config::lan();
        if setup.table_round_ms > 0 {
            config.table.round = Duration::from_millis(setup.table_round_ms);
        }
        if setup.round_ms > 0 {
            config.multicast.round = Duration::from_millis(setup.round_ms);
        }
        builder = builder.config(config).pace(PACE.0, PACE.1);
    }
    if !setup.finds_pace && !setup.usual {
        builder = builder.fixed_pace();
    }
    if !setup.regions.is_empty() {
        let region = setup.regions.get(setup.index % setup.regions.len());
        builder = builder.region(region.cloned().unwrap_or_default());
        builder = builder.name(format!("n{:02}", setup.index));
    }
    if let Some(address) = setup.bind {
        builder = builder.bind(address);
    }
    if let Some(path) = &setup.state {
        builder = builder.state_file(path);
    }
    if let Some(bytes) = setup.datagram_bytes {
        builder = builder.datagram_bytes(bytes);
    }
    if let Some(SocketAddr::V4(group)) = setup.multicast {
        let interface = match setup.bind {
            Some(SocketAddr::V4(bind)) => *bind.ip(),
            _ => Ipv4Addr::LOCALHOST,
        };
        builder = builder.multicast(group, interface);
    }
    if let Some(nines) = setup.nines {
        builder = builder.reliability(nines);
    }
    if setup.drop_probability > 0.0 {
        builder = builder.drop_probability(setup.drop_probability, std::process::id().into());
    }
    if let Some(path) = &setup.record {
        builder = builder.record(path);
    }
    if setup.fixed_port {
        builder = builder.reply_ports(ReplyPorts::Never);
    }
    builder
}

fn ticks(progress_ms: u64) -> Interval {
    let mut ticks = interval(Duration::from_millis(progress_ms.max(1)));
    // A stopped process must not send its missed reports later.
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

async fn obey(order: Order, node: &Node, group: &Group, counting: &mut Counting) -> Result<()> {
    match order {
        Order::Await { members, .. } => {
            node.wait_for_members(members).await?;
            send_report(&Report::Ready)?;
        }
        Order::Step(step) => *counting = Counting::new(step),
        Order::Tell => {
            send_report(&Report::Tally(Box::new(counting.tally(counters(node).await))))?;
        }
        Order::Emit { .. } | Order::Eager { .. } => bail!("the loop that reads the orders emits"),
        Order::Stream { file, piece_bytes, rate } => {
            let step = counting.step().number;
            emit::in_background(emit::file(group.clone(), step, file, piece_bytes, rate));
        }
        Order::Line { text } => emit::line(group, counting.step().number, &text)
            .await
            .context("cannot publish a line")?,
        Order::Load { load } => {
            // The time before the change, since others may see it before this call returns.
            let at_ns = monotonic_ns();
            node.table().set("load", load).await?;
            send_report(&Report::Changed { at_ns })?;
        }
        Order::Install { name, sql } => {
            node.table().install(&ZonePath::root(), &name, sql.as_str()).await?;
        }
        Order::Drop { share } => node.drop_packets(share, std::process::id().into())?,
        Order::WatchRoot | Order::Watch(_) => {
            bail!("the loop that reads the orders watches the root")
        }
        Order::Flood { .. } => bail!("a member with a node does not flood"),
    }
    Ok(())
}

/// Reads the name, member count and load of each top-level zone from the table.
async fn root_zones(table: &Table) -> Result<Vec<RootZone>> {
    let zone = table.zone(&ZonePath::root()).await?;
    let rows = zone.rows.iter().map(|row| {
        let attributes = row.row.attributes();
        let members = attributes.get("nmembers").and_then(Value::as_int).unwrap_or(0);
        let load = match attributes.get("load") {
            Some(Value::Float(load)) => Some(load.get()),
            _ => None,
        };
        RootZone { name: row.row.name().to_owned(), members, load }
    });
    Ok(rows.collect())
}

fn count_events(counting: &mut Counting, events: &mut Vec<Event>) {
    let now = monotonic_ns();
    for event in events.drain(..) {
        match event {
            Event::Message(message) => counting.on_message(&message.payload, now),
            Event::Gap(gap) => counting.on_gap(gap.packets),
            // The application, not the network, lost these messages, but they count as lost all the
            // same.
            Event::Lagged(lagged) => counting.on_gap(lagged.messages),
            _ => (),
        }
    }
}

/// Collects the node's traffic, repair and loss counters for a benchmark report.
pub async fn counters(node: &Node) -> Counters {
    let spinglass::Stats { protocol: stats, runtime, .. } = node.stats().await;
    Counters {
        bytes_sent: stats.bytes_sent,
        datagrams_sent: stats.datagrams_sent,
        repairs_sent: stats.repairs_sent,
        repairs_received: stats.repairs_received,
        surplus: stats.repairs_surplus + stats.spread_surplus,
        signatures_checked: stats.signatures_checked,
        refused: stats.rejected.iter().sum(),
        reply_datagrams: runtime.reply_datagrams,
        removed: stats.agents_removed,
        loss_ppm: stats.loss_ppm,
        untaken: stats.packets_untaken,
    }
}
