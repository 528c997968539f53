//! Processes and many topics: each process subscribes to some, sends on some, and counts what
//! arrives.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;
use tokio::time::sleep;

use super::{OFF_MAX, Shares};
use crate::lab::loss::{BIN, SETTLE_TIME};
use crate::member::protocol::{Order, Setup, Tally, Topics};
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;

/// The number of member processes if `--members` is not given.
const PROCESSES: usize = 64;
/// How long all members may take to learn the others' subscriptions.
const SUBSCRIBE_TIME: Duration = Duration::from_secs(10);

/// The deliveries, sampling error and traffic across many topics at one packet loss rate.
#[derive(Debug, Serialize)]
struct Run {
    loss: f64,
    published: u64,
    /// The number of messages that all members together got.
    delivered: u64,
    /// The largest difference between the received and the requested share of a topic's messages.
    worst_off: f64,
    gaps: u64,
    /// Packets that reached members which neither subscribe to their topic nor pass them on to any
    /// that does.
    untaken: u64,
    /// The network overhead: bytes that a member has sent since it started, per message delivered
    /// to it.
    bytes_per_delivery: f64,
}

/// The parameters of `lab shares --real` on many topics, and its results for each packet loss rate.
#[derive(Debug, Serialize)]
struct Report {
    members: usize,
    topics: usize,
    each: usize,
    rate: f64,
    bytes: usize,
    seconds: f64,
    runs: Vec<Run>,
    worst_off: f64,
    gaps: u64,
    untaken: u64,
}

/// Measures, at each packet loss rate, delivery to member processes that subscribe to `each` of
/// many topics.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(options: &Shares, each: usize, format: Format) -> Result<Verdict> {
    let members = options.members.unwrap_or(PROCESSES);
    let topics = Topics { count: options.topics(), each, members };
    let mut runs = Vec::new();
    for loss in &options.loss {
        format.say(&format!(
            "{members} processes on loopback, {} topics with {} messages a second each for {} s, \
             of which everybody takes {each}; {:.0} % dropped",
            topics.count,
            options.rate,
            options.seconds,
            loss * 100.0
        ));
        runs.push(one(options, topics, *loss).await?);
    }
    let worst_off = runs.iter().map(|run| run.worst_off).fold(0.0, f64::max);
    let sum = |get: fn(&Run) -> u64| runs.iter().map(get).sum();
    let (gaps, untaken) = (sum(|run| run.gaps), sum(|run| run.untaken));
    let Shares { rate, bytes, seconds, .. } = *options;
    let topics = topics.count;
    let report =
        Report { members, topics, each, rate, bytes, seconds, runs, worst_off, gaps, untaken };
    format.print(&report, text)?;
    Ok((report.worst_off <= OFF_MAX && report.gaps == 0).into())
}

async fn one(options: &Shares, topics: Topics, loss: f64) -> Result<Run> {
    let fractions = options.ratings.iter().map(|fraction| fraction.share()).collect();
    // By IP multicast each packet would reach every member.
    let spread = Spread::choose(Mode::Trees)?;
    let setup = Setup {
        drop_probability: loss,
        ratings: fractions,
        topics: Some(topics),
        ..spread.setup(None)
    };
    let mut processes = Processes::start(topics.members, &setup).await?;
    sleep(SUBSCRIBE_TIME).await;
    let before: u64 = processes.tallies().await?.iter().map(|tally| tally.stats.untaken).sum();
    processes.begin_step(BIN).await?;
    let count = (options.seconds * options.rate).round().max(1.0) as u64;
    let Shares { bytes, rate, .. } = *options;
    processes.order_all(&Order::Emit { count, bytes, rate, tick_us: 0 }).await?;
    sleep(Duration::from_secs_f64(options.seconds) + SETTLE_TIME).await;
    let tallies = processes.tallies().await?;
    processes.end().await;
    let sum = |get: fn(&Tally) -> u64| -> u64 { tallies.iter().map(get).sum() };
    let delivered = sum(|tally| tally.messages);
    Ok(Run {
        loss,
        published: count * topics.count as u64,
        delivered,
        worst_off: tallies.iter().map(|tally| tally.worst_off).fold(0.0, f64::max),
        gaps: sum(|tally| tally.gaps),
        untaken: sum(|tally| tally.stats.untaken) - before,
        bytes_per_delivery: sum(|tally| tally.stats.bytes_sent) as f64 / delivered.max(1) as f64,
    })
}

fn text(report: &Report) -> String {
    let header = ["lost", "published", "delivered", "worst off by", "gaps", "astray", "B/delivery"];
    let rows = report.runs.iter().map(|run| {
        vec![
            format!("{:.0} %", run.loss * 100.0),
            run.published.to_string(),
            run.delivered.to_string(),
            format!("{:.4}", run.worst_off),
            run.gaps.to_string(),
            run.untaken.to_string(),
            format!("{:.0}", run.bytes_per_delivery),
        ]
    });
    table(&header, &rows.collect::<Vec<_>>())
}
