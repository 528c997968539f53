//! The limit for comparison: one sender at full speed to many receiving processes, by raw UDP.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::Serialize;

use super::Options;
use crate::member::protocol::{Order, Setup};
use crate::network::Spread;
use crate::output::{Format, Verdict, table};
use crate::processes::{Processes, Program};
use crate::testbed::{Network, Testbed};

/// The result of a run with raw UDP.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Limit {
    /// The number of processes in the benchmark, including the sender.
    pub(super) members: usize,
    /// The size of each benchmark message, in bytes.
    pub(super) size: usize,
    /// The size of each UDP datagram in the benchmark, in bytes.
    pub(super) datagram_bytes: usize,
    /// How the benchmark sent its packets: by IP multicast, or by unicast to each receiver.
    pub(super) mode: &'static str,
    /// Messages per second that arrived at the slowest receiver.
    pub(super) messages_per_second: f64,
    /// Processor microseconds per arrived message, over all processes.
    pub(super) cpu_us_per_delivery: f64,
    /// The share of the sent bytes that arrived.
    pub(super) arrived_share: f64,
    /// How long the sender was sending, in seconds.
    pub(super) seconds: f64,
}

/// How long the UDP benchmark waits for in-flight datagrams after the sender has finished.
const SETTLE_TIME: Duration = Duration::from_millis(200);

/// Measures raw UDP throughput and CPU cost from one sender to all other processes of `testbed`,
/// for one message size.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn measure(
    testbed: &Testbed,
    size: usize,
    datagram_bytes: usize,
    spread: &Spread,
    seconds: f64,
) -> Result<Limit> {
    let members = testbed.members();
    let setup = Setup { raw: true, ..spread.setup(None) };
    let mut processes =
        Processes::launch(&testbed.launcher(Program::Own), members, 0, &setup).await?;
    let to: Vec<SocketAddr> = match spread.multicast() {
        Some(group) => vec![group],
        None => processes.addresses().into_iter().skip(1).collect(),
    };
    // A datagram holds as many whole messages as fit; a larger message takes several datagrams.
    let segment_bytes =
        if size <= datagram_bytes { datagram_bytes / size * size } else { datagram_bytes };
    processes.begin_step(Duration::from_secs(1)).await?;
    let processor_before = processes.processor_seconds();
    processes.order(0, &Order::Flood { to: to.clone(), segment_bytes, seconds }).await?;
    processes.await_published(Duration::from_secs_f64(seconds * 4.0 + 10.0)).await?;
    tokio::time::sleep(SETTLE_TIME).await;
    let processor_seconds = processes.processor_seconds() - processor_before;
    let tallies = processes.tallies().await?;
    processes.end().await;
    let (sender, receivers) = tallies.split_first().context("there is no sender")?;
    let rate = |bytes: u64| bytes as f64 / size as f64 / seconds;
    let arrived: u64 = receivers.iter().map(|tally| tally.bytes).sum();
    let slowest = receivers.iter().map(|tally| tally.bytes).min().unwrap_or(0);
    let copies = if spread.multicast().is_some() { receivers.len() } else { 1 };
    Ok(Limit {
        members,
        size,
        datagram_bytes: segment_bytes,
        mode: spread.name(),
        messages_per_second: rate(slowest),
        cpu_us_per_delivery: processor_seconds * 1e6 / (arrived as f64 / size as f64).max(1.0),
        arrived_share: arrived as f64 / (sender.stats.bytes_sent as f64 * copies as f64).max(1.0),
        seconds,
    })
}

/// Runs `bench udp`: measures raw UDP fan-out for each combination of options, and prints the
/// results.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(options: &Options, format: Format) -> Result<Verdict> {
    let spread = options.network.spread(options.mode)?;
    let largest = match options.network {
        Network::Loopback => spinglass_core::DATAGRAM_BYTES_MAX,
        Network::Bridge => spinglass::DATAGRAM_BYTES_PATH,
    };
    let mut limits = Vec::new();
    for members in &options.members {
        let testbed = Testbed::build(options.network, *members)?;
        for size in &options.size {
            for datagram in &options.datagram {
                let bytes = datagram.0.unwrap_or(largest);
                let size = (*size).max(1);
                limits.push(measure(&testbed, size, bytes, &spread, options.seconds).await?);
            }
        }
    }
    format.print(&limits, |limits| {
        let header = ["members", "size", "datagram", "messages/s", "CPU us/delivery", "arrived"];
        let row = |limit: &Limit| {
            vec![
                limit.members.to_string(),
                limit.size.to_string(),
                limit.datagram_bytes.to_string(),
                format!("{:.0}", limit.messages_per_second),
                format!("{:.2}", limit.cpu_us_per_delivery),
                format!("{:.0} %", limit.arrived_share * 100.0),
            ]
        };
        let rows: Vec<Vec<String>> = limits.iter().map(row).collect();
        format!("raw UDP by {}, no protocol:\n{}", spread.name(), table(&header, &rows))
    })?;
    Ok(Verdict::Good)
}
