//! `spinglass bench multicast`: the highest rate that every member sustains, and its cost.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;

use super::udp::{self, Limit};
use super::{Datagram, Options};
use crate::credentials::Credentials;
use crate::measure::{self, Load, Measured, Times};
use crate::member::HEADER_BYTES;
use crate::member::protocol::Setup;
use crate::network::Spread;
use crate::output::{Format, Verdict, table};
use crate::processes::{Processes, Program};
use crate::search::{BIN, REST_TIME, SETTLE_TIME, Search, Sender};
use crate::testbed::{Network, Testbed};

/// The multicast benchmark's results for one combination of group size, message size, datagram size
/// and sender.
#[derive(Debug, Serialize)]
struct Row {
    members: usize,
    size: usize,
    datagram_bytes: usize,
    network: Network,
    mode: &'static str,
    certified: bool,
    ordered: bool,
    sender: Sender,
    messages_per_second: f64,
    /// Whether all members kept up at this rate. `None` if only the latency was measured.
    sustained: Option<bool>,
    /// Whether a member missed a message. Such a run has no rate.
    failed: bool,
    /// The delivery latencies and queueing delays measured at the rate `messages_per_second`.
    times: Times,
    cpu_us_per_delivery: f64,
    wire_bytes_per_delivery: f64,
    deliveries: u64,
    steps: usize,
    seconds: f64,
    p50_us: f64,
    p99_us: f64,
    latency_samples: u64,
    raw_udp: Limit,
}

/// The publishing rate of the latency run, in messages per second.
const LATENCY_RATE: f64 = 200.0;

/// Runs `bench multicast`: measures the highest sustained rate, its cost and the latency for each
/// combination of options.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(options: &Options, format: Format) -> Result<Verdict> {
    let spread = options.network.spread(options.mode)?;
    let place = options.network.description();
    format.say(&format!("members are processes {place}; packets go by {}", spread.name()));
    let mut rows = Vec::new();
    for members in &options.members {
        let testbed = Testbed::build(options.network, *members)?;
        for size in &options.size {
            for datagram in &options.datagram {
                for sender in &options.sender {
                    let row =
                        measure_row(&testbed, *size, *datagram, *sender, &spread, options, format)
                            .await?;
                    format.say(&describe(&row));
                    rows.push(row);
                }
            }
        }
    }
    format.print(&rows, |rows| as_table(rows))?;
    Ok(if rows.iter().any(|row| row.failed) { Verdict::Bad } else { Verdict::Good })
}

async fn measure_row(
    testbed: &Testbed,
    size: usize,
    datagram: Datagram,
    sender: Sender,
    spread: &Spread,
    options: &Options,
    format: Format,
) -> Result<Row> {
    let (members, size) = (testbed.members(), size.max(HEADER_BYTES));
    let credentials = options.certified.then(|| Credentials::issue(members)).transpose()?;
    let folder = credentials.as_ref().map(|credentials| credentials.folder().to_owned());
    let setup = Setup {
        credentials: folder,
        keyless: options.certified,
        // The pace of a program is the default one, but batches test what lies below the pace.
        usual: sender != Sender::Batches,
        ordered: options.ordered,
        ..spread.setup(datagram.0)
    };
    let mut processes =
        Processes::launch(&testbed.launcher(Program::Own), members, 0, &setup).await?;
    let datagram_bytes = processes.datagram_bytes();
    let mut search = Search {
        processes: &mut processes,
        size,
        seconds: options.seconds,
        tick: Duration::from_millis(options.tick_ms),
        steps: 0,
        format,
    };
    let best = if options.latency_only { None } else { Some(search.run(sender).await?) };
    let steps = search.steps;
    let ages = match options.latency_messages {
        0 => None,
        count => {
            tokio::time::sleep(REST_TIME).await;
            let load = Load::steady(count, size, LATENCY_RATE);
            let watched: Vec<usize> = (1..members).collect();
            Some(measure::run(&mut processes, load, BIN, SETTLE_TIME, &watched).await?.ages())
        }
    };
    processes.end().await;
    let raw_udp = udp::measure(testbed, size, datagram_bytes, spread, options.seconds).await?;
    let quantile = |share| ages.as_ref().map_or(0.0, |ages| ages.quantile(share) as f64 / 1e3);
    let best = best.as_ref();
    Ok(Row {
        members,
        size,
        datagram_bytes,
        network: options.network,
        mode: spread.name(),
        certified: options.certified,
        ordered: options.ordered,
        sender,
        messages_per_second: best.filter(|it| it.is_whole()).map_or(0.0, Measured::rate),
        failed: best.is_some_and(|it| !it.is_whole()),
        sustained: best.map(Measured::is_sustained),
        times: best.map(Measured::times).unwrap_or_default(),
        cpu_us_per_delivery: best.map_or(0.0, Measured::processor_us_per_delivery),
        wire_bytes_per_delivery: best.map_or(0.0, Measured::wire_bytes_per_delivery),
        deliveries: best.map_or(0, Measured::deliveries),
        steps,
        seconds: best.map_or(0.0, |best| best.load.seconds()),
        p50_us: quantile(0.5),
        p99_us: quantile(0.99),
        latency_samples: ages.as_ref().map_or(0, |ages| ages.count()),
        raw_udp,
    })
}

fn describe(row: &Row) -> String {
    let doubt = match row.sustained {
        _ if row.failed => " (FAILED: a member missed messages)",
        Some(false) => " (not sustained: is the machine busy?)",
        _ => "",
    };
    let Times { p50_ms, p99_ms, queued_p50_ms, held_ms, .. } = row.times;
    let at_this_rate = match row.sender {
        Sender::Batches => String::new(),
        Sender::Eager | Sender::Steady => format!(
            " at p50 {p50_ms:.1} ms, p99 {p99_ms:.1} ms (waiting for the pace {queued_p50_ms:.1} \
             ms, publishing held back up to {held_ms:.1} ms)"
        ),
    };
    format!(
        "  {} members, {} B, datagrams of {} B: {:.0} messages/s{doubt}{at_this_rate}, {:.2} \
         us/delivery; at {LATENCY_RATE} messages/s p50 {:.0} us, p99 {:.0} us; raw UDP {:.0} \
         messages/s",
        row.members,
        row.size,
        row.datagram_bytes,
        row.messages_per_second,
        row.cpu_us_per_delivery,
        row.p50_us,
        row.p99_us,
        row.raw_udp.messages_per_second
    )
}

/// A column of the results table: its title, and the function that formats its cell for a row.
type Column = (&'static str, fn(&Row) -> String);

const COLUMNS: [Column; 10] = [
    ("members", |row| row.members.to_string()),
    ("size", |row| row.size.to_string()),
    ("datagram", |row| row.datagram_bytes.to_string()),
    ("messages/s", |row| format!("{:.0}", row.messages_per_second)),
    ("CPU us/del.", |row| format!("{:.2}", row.cpu_us_per_delivery)),
    ("wire B/del.", |row| format!("{:.0}", row.wire_bytes_per_delivery)),
    ("p50 us", |row| format!("{:.0}", row.p50_us)),
    ("p99 us", |row| format!("{:.0}", row.p99_us)),
    ("raw UDP/s", |row| format!("{:.0}", row.raw_udp.messages_per_second)),
    ("raw us/del.", |row| format!("{:.2}", row.raw_udp.cpu_us_per_delivery)),
];
/// Extra latency columns of the results table, shown if any sender runs with the default flow
/// control.
const AT_THE_RATE: [Column; 5] = [
    ("sender", |row| format!("{:?}", row.sender).to_lowercase()),
    ("p50 ms", |row| format!("{:.1}", row.times.p50_ms)),
    ("p99 ms", |row| format!("{:.1}", row.times.p99_ms)),
    ("queued ms", |row| format!("{:.1}", row.times.queued_p50_ms)),
    ("held ms", |row| format!("{:.1}", row.times.held_ms)),
];

fn as_table(rows: &[Row]) -> String {
    let is_usual = rows.iter().any(|row| row.sender != Sender::Batches);
    let more = if is_usual { &AT_THE_RATE[..] } else { &[] };
    let columns: Vec<&Column> = COLUMNS.iter().chain(more).collect();
    let header: Vec<&str> = columns.iter().map(|(title, _)| *title).collect();
    let cells = |row: &Row| columns.iter().map(|(_, cell)| cell(row)).collect();
    let rows: Vec<Vec<String>> = rows.iter().map(cells).collect();
    table(&header, &rows)
}
