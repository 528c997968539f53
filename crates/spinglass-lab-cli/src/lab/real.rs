//! `spinglass lab real`: members as processes in network namespaces, compared with other systems'
//! members in the same network and under the same load.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::fabric::{DATAGRAM_BYTES_MAX, Fabric};
use crate::lab::{loss, perturb};
use crate::measure::{self, Load, positive};
use crate::member::protocol::Setup;
use crate::network::Mode;
use crate::output::{Format, Verdict, table};
use crate::plan::{group_size, share};
use crate::processes::{Launcher, Processes, Program, check_theirs};

/// Command-line options of `spinglass lab real`, which compares messaging systems in network
/// namespaces.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab real figure1
  spinglass lab real loss --loss 0.05,0.2 --against ./gossipsub-member
  spinglass lab real latency --members 16 --seconds 5

It needs root, and the packages iproute2 and nftables: each member is in a network namespace, all
are on one bridge, and each link drops packets independently. A member of another system is a
program that reads commands from its standard input: docs/lab/add-a-system.md.")]
pub(crate) struct Real {
    /// The scenario
    #[arg(value_enum)]
    scenario: Scenario,
    /// Group size
    #[arg(long, default_value_t = 32, value_parser = group_size)]
    members: usize,
    /// Programs of other systems' members, which run after ours
    #[arg(long, value_name = "PROGRAM")]
    against: Vec<PathBuf>,
    /// Shares of the 100 ms slots in which one member is stopped, in figure1
    #[arg(long, value_delimiter = ',', value_parser = share, default_value = "0,0.3,0.6,0.9")]
    asleep: Vec<f64>,
    /// Shares of packets that each link loses, in loss
    #[arg(long, value_delimiter = ',', value_parser = share, default_value = "0.01,0.05,0.2")]
    loss: Vec<f64>,
    /// Seconds of each run
    #[arg(long, default_value_t = 20.0, value_parser = positive)]
    seconds: f64,
    /// Messages per second [default: 200 in figure1, else 100]
    #[arg(long, value_parser = positive)]
    rate: Option<f64>,
    /// Bytes per message [default: 7168 in figure1, else 1024]
    #[arg(long)]
    size: Option<usize>,
}

/// The scenario that `lab real` measures with real processes: a paused member, packet loss or
/// latency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
enum Scenario {
    /// One member is stopped now and then: what do the others receive?
    Figure1,
    /// Every link loses packets; does everything arrive, and when?
    Loss,
    /// How old are messages when they arrive, and what do they cost?
    Latency,
}

/// One messaging system's delivery, latency and cost at one pause fraction or loss rate.
#[derive(Debug, Clone, Default, Serialize)]
struct Run {
    who: String,
    /// The varied parameter: the fraction of time that one member was paused, or the fraction of
    /// packets lost.
    x: f64,
    /// The fraction of messages delivered to the members that were never paused.
    delivered: f64,
    /// The fraction of messages received by the worst unpaused member. In the `figure1` scenario,
    /// its fraction of the offered rate.
    worst: f64,
    /// The highest coefficient of variation of throughput among unpaused members. Measured only in
    /// the `figure1` scenario.
    variation: f64,
    /// The median delivery latency. Latencies are not measured in the `figure1` scenario.
    p50_ms: f64,
    p99_ms: f64,
    max_ms: f64,
    /// The bytes that all members sent to the network, per delivered message. `processor_us` is
    /// their CPU time per delivery.
    wire_bytes: f64,
    processor_us: f64,
    /// The total number of message deliveries over all receivers.
    #[serde(skip)]
    deliveries: u64,
}

#[derive(Debug, Serialize)]
struct Report {
    scenario: Scenario,
    members: usize,
    rate: f64,
    size: usize,
    /// The lowest delivered fraction at any unpaused member in the Spinglass runs.
    ours_worst: f64,
    runs: Vec<Run>,
}

/// The minimum fraction of messages that every unpaused Spinglass member must receive for the
/// scenario to pass.
const SHARE_MIN: f64 = 0.98;
/// The throughput sampling rate in the `figure1` scenario: one sample every half second.
const SAMPLES_PER_SECOND: f64 = 2.0;
const OURS: &str = "Spinglass";
/// The report's label for Spinglass running without IP multicast, as the other systems do.
const OURS_UNICAST: &str = "Spinglass, unicast";

impl Real {
    fn rate(&self) -> f64 {
        self.rate.unwrap_or(if self.scenario == Scenario::Figure1 { 200.0 } else { 100.0 })
    }

    fn size(&self) -> usize {
        self.size.unwrap_or(if self.scenario == Scenario::Figure1 { 7168 } else { 1024 })
    }

    fn xs(&self) -> &[f64] {
        match self.scenario {
            Scenario::Figure1 => &self.asleep,
            Scenario::Loss => &self.loss,
            Scenario::Latency => &[0.0],
        }
    }
}

/// Runs a `lab real` scenario for each system, in network namespaces that are removed afterwards,
/// even on interruption.
///
/// # Errors
/// The network or a member can't be started.
pub(super) async fn run(options: &Real, format: Format) -> Result<Verdict> {
    options.against.iter().try_for_each(|program| check_theirs(program))?;
    let fabric = Fabric::build(options.members)?;
    let mut runs = Vec::new();
    for (who, program, multicast) in contenders(options) {
        format.say(&format!(
            "{who}: {} processes in namespaces, {} B messages at {}/s",
            options.members,
            options.size(),
            options.rate()
        ));
        fabric.lose(0.0)?;
        let launcher = Launcher { program, places: fabric.places() };
        let setup = Setup {
            group_key: spinglass_crypto::random(),
            datagram_bytes: Some(DATAGRAM_BYTES_MAX),
            multicast: multicast.then(Fabric::multicast),
            ..Setup::default()
        };
        let mut processes = Processes::launch(&launcher, options.members, 0, &setup)
            .await
            .with_context(|| format!("cannot start {who}"))?;
        for x in options.xs() {
            let run = one(options, &fabric, &mut processes, &who, *x).await?;
            format.say(&describe(options.scenario, &run));
            runs.push(run);
            tokio::time::sleep(perturb::REST_TIME).await;
        }
        processes.end().await;
    }
    let ours = runs.iter().filter(|run| run.who.starts_with(OURS));
    let report = Report {
        scenario: options.scenario,
        members: options.members,
        rate: options.rate(),
        size: options.size(),
        ours_worst: ours.map(|run| run.worst).fold(f64::MAX, f64::min),
        runs,
    };
    format.print(&report, as_table)?;
    Ok((report.ours_worst >= SHARE_MIN).into())
}

/// The systems to run: name, program, and whether they use IP multicast.
fn contenders(options: &Real) -> Vec<(String, Program, bool)> {
    let ours = [(OURS, true), (OURS_UNICAST, false)];
    let ours = ours.map(|(name, multicast)| (name.to_owned(), Program::Own, multicast));
    let other = |program: &PathBuf| {
        let name = program.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        (name, Program::Theirs(program.clone()), false)
    };
    ours.into_iter().chain(options.against.iter().map(other)).collect()
}

async fn one(
    options: &Real,
    fabric: &Fabric,
    processes: &mut Processes,
    who: &str,
    x: f64,
) -> Result<Run> {
    let bytes_sent = || fabric.bytes_sent().map(|each| each.iter().sum::<u64>());
    let (bytes_before, processor_before) = (bytes_sent()?, processes.processor_seconds());
    let mut run = match options.scenario {
        Scenario::Figure1 => sleeping(options, processes, x).await?,
        Scenario::Loss | Scenario::Latency => {
            fabric.lose(x)?;
            let run = losing(options, processes, x).await?;
            fabric.lose(0.0)?;
            run
        }
    };
    let deliveries = run.deliveries.max(1) as f64;
    run.wire_bytes = (bytes_sent()? - bytes_before) as f64 / deliveries;
    run.processor_us = (processes.processor_seconds() - processor_before) * 1e6 / deliveries;
    Ok(Run { who: who.to_owned(), x, ..run })
}

async fn sleeping(options: &Real, processes: &mut Processes, asleep: f64) -> Result<Run> {
    let experiment = perturb::Experiment {
        members: options.members,
        rate: options.rate(),
        size: options.size(),
        samples: (options.seconds * SAMPLES_PER_SECOND) as usize,
        asleep: Vec::new(),
        mode: Mode::Auto,
        seed: 1,
    };
    let run = perturb::perturb(processes, &experiment, 1, asleep).await?;
    Ok(Run {
        delivered: run.mean_rate_share,
        worst: run.worst_rate_share,
        variation: run.worst_variation,
        deliveries: run.deliveries,
        ..Run::default()
    })
}

async fn losing(options: &Real, processes: &mut Processes, share: f64) -> Result<Run> {
    let load = Load::for_seconds(options.seconds, options.size(), options.rate());
    let watched: Vec<usize> = (1..options.members).collect();
    let measured = measure::run(processes, load, loss::BIN, loss::SETTLE_TIME, &watched).await?;
    let run = loss::conclude(share, &measured);
    let got = |messages: u64| messages as f64 / run.published.max(1) as f64;
    let worst = measured.receivers.iter().map(|tally| tally.messages).min();
    Ok(Run {
        delivered: got(run.deliveries) / measured.receivers.len().max(1) as f64,
        worst: got(worst.unwrap_or(0)),
        p50_ms: run.p50_ms,
        p99_ms: run.p99_ms,
        max_ms: run.max_ms,
        deliveries: run.deliveries,
        ..Run::default()
    })
}

fn describe(scenario: Scenario, run: &Run) -> String {
    let Run { x, worst, p50_ms, p99_ms, variation, .. } = run;
    let (x, worst) = (x * 100.0, worst * 100.0);
    match scenario {
        Scenario::Figure1 => format!(
            "  {x:>3.0} % asleep: {worst:.2} % of the offered rate, variation {:.2} % (worst \
             healthy member)",
            variation * 100.0
        ),
        Scenario::Loss | Scenario::Latency => format!(
            "  {x:>3.0} % lost: {worst:.2} % delivered (worst member), p50 {p50_ms:.1} ms, p99 \
             {p99_ms:.1} ms"
        ),
    }
}

fn as_table(report: &Report) -> String {
    let header = [
        "members of",
        "x",
        "mean",
        "worst",
        "worst CV",
        "p50 ms",
        "p99 ms",
        "max ms",
        "bytes",
        "CPU us",
    ];
    let row = |run: &Run| {
        vec![
            run.who.clone(),
            format!("{:.2}", run.x),
            format!("{:.2} %", run.delivered * 100.0),
            format!("{:.2} %", run.worst * 100.0),
            format!("{:.2} %", run.variation * 100.0),
            format!("{:.1}", run.p50_ms),
            format!("{:.1}", run.p99_ms),
            format!("{:.1}", run.max_ms),
            format!("{:.0}", run.wire_bytes),
            format!("{:.0}", run.processor_us),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    let what = "Bytes on the network and processor time are for each delivery.";
    format!("{}{what}\n", table(&header, &rows))
}
