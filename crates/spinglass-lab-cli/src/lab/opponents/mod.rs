//! `spinglass lab opponents`: Spinglass and other systems under the same load, in turn in one run.
//!
//! Members are processes, on loopback or in network namespaces, at their defaults.

mod asleep;
mod compare;
mod contender;
mod ramp;
mod text;
mod tls;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::measure::{self, Load, Measured, Times, positive};
use crate::member::HEADER_BYTES;
use crate::member::agent::{LINE_BYTES_MIN, Through};
use crate::network::Mode;
use crate::output::{Format, Verdict};
use crate::plan::group_size;
use crate::processes::check_theirs;
use crate::search::{BIN, REST_TIME, SETTLE_TIME, Search, Sender};
use crate::testbed::{Network, Testbed};
use compare::{Comparison, Medians, compare, medians};
use contender::{Contender, System};

/// How long to wait for queued messages to arrive after a full-speed sender has stopped publishing.
const DRAIN_TIME: Duration = Duration::from_secs(10);

/// Command-line options of `spinglass lab opponents`, which benchmarks Spinglass against other
/// messaging systems.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab opponents eager --network bridge --runs 3 --against ./zenoh-member --tls
  spinglass lab opponents eager --network bridge --mode trees,multicast --baseline ./old/spinglass
  spinglass lab opponents eager --network bridge --members 8 --through commands,http --all-send
  spinglass lab opponents eager --network bridge --link 25 --members 4,8,16 --seconds 10
  spinglass lab opponents rate --members 8,16,32 --against ./zenoh-member --against ./nats-member
  spinglass lab opponents cost --members 32 --rate 200 --against ./nats-member
  spinglass lab opponents asleep --against ./zenoh-member
  spinglass lab opponents rate --runs 10

A run in which one of our members misses a message has failed: it has no rate, and the exit code is
1. Except in eager, a rate counts only if every message arrives within 0.25 s of its publication.
A member of another system is a program that reads commands from its standard input:
docs/lab/add-a-system.md.")]
pub(crate) struct Opponents {
    /// The measurement
    #[arg(value_enum)]
    what: What,
    /// Group sizes
    #[arg(long, value_delimiter = ',', default_value = "32", value_parser = group_size)]
    members: Vec<usize>,
    /// Programs of other systems' members, which run after ours
    #[arg(long, value_name = "PROGRAM")]
    against: Vec<PathBuf>,
    /// Run each of these systems with TLS, too; needs openssl
    #[arg(long, requires = "against")]
    tls: bool,
    /// Another version's program `spinglass`, which runs as a further system, in the first of
    /// --mode and of --through
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    baseline: Option<PathBuf>,
    /// The program `spinglass` to measure [default: this version]
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    program: Option<PathBuf>,
    /// The network between the members
    #[arg(long, value_enum, default_value_t = Network::Loopback)]
    network: Network,
    /// Megabits per second that each member can send; needs --network bridge [default: no limit]
    #[arg(long, value_name = "MBIT", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    link: Option<u32>,
    /// Every member sends, in eager; the rate is that of all together
    #[arg(long, conflicts_with_all = ["ordered", "baseline"])]
    all_send: bool,
    /// How our members publish and receive; several ways take turns. Agents need --network bridge
    #[arg(long, value_enum, value_delimiter = ',', default_value = "library")]
    through: Vec<Through>,
    /// Bytes per message [default: 7168 in asleep, else 1024]
    #[arg(long)]
    size: Option<usize>,
    /// Messages per second, in cost
    #[arg(long, default_value_t = 200.0, value_parser = positive)]
    rate: f64,
    /// Members that are stopped, in asleep
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    sleepers: u16,
    /// Seconds of a run, or of a step of the search [default: 2 in rate and eager, else 10]
    #[arg(long, value_parser = positive)]
    seconds: Option<f64>,
    /// How often everything is repeated; medians are compared
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=100))]
    runs: u16,
    /// How our packets are spread; several ways take turns
    #[arg(long, value_enum, value_delimiter = ',', default_value = "auto")]
    mode: Vec<Mode>,
    /// Use total order, as Corosync does
    #[arg(long, conflicts_with = "mode")]
    ordered: bool,
}

/// Parses a file's name. The result is absolute, so that it is not looked up in `PATH`.
fn existing_file(text: &str) -> Result<PathBuf, &'static str> {
    std::path::absolute(text).ok().filter(|path| path.is_file()).ok_or("there is no such file")
}

/// The benchmark that `lab opponents` runs on each messaging system.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
enum What {
    /// The highest rate of an eager and of a steady sender
    Rate,
    /// The rate that a new eager sender delivers, and its time to 90 % of the final rate
    Eager,
    /// Latency and processor time of a steady sender at a given rate
    Cost,
    /// Members are stopped in 80 % of all slots of 100 ms: what do the others get, and they?
    Asleep,
}

/// The throughput, CPU cost and latency of one messaging system in one benchmark run.
#[derive(Debug, Clone, Serialize)]
struct Run {
    #[serde(flatten)]
    system: System,
    members: usize,
    sender: Sender,
    messages_per_second: f64,
    /// Whether the sender and all receivers kept up with the message rate of this benchmark run.
    sustained: bool,
    /// Whether one of our members missed a message. Such a run has no rate. Another system's run
    /// counts with the messages that it has delivered.
    failed: bool,
    cpu_us_per_delivery: f64,
    busiest_cpu_us_per_message: f64,
    /// Bytes on the busiest member's link. Measured only in the `eager` benchmark, on a bridge.
    busiest_bytes_per_message: Option<f64>,
    times: Times,
    /// The share of the messages that arrived at the worst receiver.
    delivered_share: f64,
    /// Seconds until the sender reached 90 % of its final rate. Measured only in the `eager`
    /// benchmark.
    ramp_seconds: Option<f64>,
}

#[derive(Debug, Serialize)]
struct Report {
    what: What,
    network: Network,
    link_megabits_per_second: Option<u32>,
    all_send: bool,
    size: usize,
    /// The offered rate in messages per second. Set only in the `cost` benchmark.
    rate: Option<f64>,
    seconds: f64,
    runs: Vec<Run>,
    ours: Vec<Comparison>,
    others: Vec<Medians>,
}

/// Runs `lab opponents`, which benchmarks Spinglass against other messaging systems. If a run
/// fails, those before it are still reported.
///
/// # Errors
/// A member can't be started, or does not answer.
pub(super) async fn run(options: &Opponents, format: Format) -> Result<Verdict> {
    options.check()?;
    format.say(&format!("members are processes {}", options.network.description()));
    if options.what == What::Asleep {
        return asleep::run(options, format).await;
    }
    let mut runs = Vec::new();
    let outcome = all(options, format, &mut runs).await;
    if runs.is_empty() {
        return outcome;
    }
    let report = Report {
        what: options.what,
        network: options.network,
        link_megabits_per_second: options.link,
        all_send: options.all_send,
        size: options.size(),
        rate: (options.what == What::Cost).then_some(options.rate),
        seconds: options.seconds(),
        ours: compare(options.what, &runs),
        others: medians(options.what, &runs).into_iter().filter(|of| !of.system.ours).collect(),
        runs,
    };
    format.print(&report, text::report)?;
    outcome
}

/// Benchmarks each messaging system at each group size, and appends the results to `runs`.
async fn all(options: &Opponents, format: Format, runs: &mut Vec<Run>) -> Result<Verdict> {
    for members in &options.members {
        let testbed = Testbed::build(options.network, *members)?.limited(options.link)?;
        for _ in 0..options.runs {
            for contender in Contender::all(options) {
                for run in one(options, &testbed, &contender, format).await? {
                    format.say(&text::describe(&run));
                    runs.push(run);
                }
            }
        }
    }
    Ok(if runs.iter().any(|run| run.failed) { Verdict::Bad } else { Verdict::Good })
}

impl Opponents {
    fn size(&self) -> usize {
        let usual = if self.what == What::Asleep { 7168 } else { 1024 };
        self.size.unwrap_or(usual).max(HEADER_BYTES)
    }

    fn seconds(&self) -> f64 {
        self.seconds.unwrap_or(if matches!(self.what, What::Rate | What::Eager) {
            2.0
        } else {
            10.0
        })
    }

    /// Refuses options that can't work, before a measurement of minutes begins.
    fn check(&self) -> Result<()> {
        ensure!(!self.all_send || self.what == What::Eager, "--all-send is only for eager");
        ensure!(self.sleepers == 1 || self.what == What::Asleep, "--sleepers is only for asleep");
        if self.through.iter().any(|through| *through != Through::Library) {
            ensure!(self.network == Network::Bridge, "--through agents needs --network bridge");
            ensure!(
                !self.ordered && self.what != What::Asleep,
                "--through agents measures neither asleep nor --ordered"
            );
            ensure!(
                self.size() >= LINE_BYTES_MIN,
                "--through agents needs a --size of {LINE_BYTES_MIN} or more"
            );
        }
        self.against.iter().try_for_each(|program| check_theirs(program))
    }
}

/// Starts one messaging system's members, runs the selected benchmark once, and returns a result
/// per sender mode.
async fn one(
    options: &Opponents,
    testbed: &Testbed,
    contender: &Contender<'_>,
    format: Format,
) -> Result<Vec<Run>> {
    let mut group = contender.start(testbed).await?;
    let (processes, system, members) = (&mut group.processes, &group.system, testbed.members());
    let (size, seconds) = (options.size(), options.seconds());
    format.say(&format!("{}: {members} members, {size} B messages", system.name));
    let has_failed = |measured: &Measured| system.ours && !measured.is_whole();
    let result = |sender, measured: &Measured| Run {
        system: system.clone(),
        members,
        sender,
        messages_per_second: if has_failed(measured) { 0.0 } else { measured.rate() },
        sustained: measured.is_sustained(),
        failed: has_failed(measured),
        cpu_us_per_delivery: measured.processor_us_per_delivery(),
        busiest_cpu_us_per_message: measured.busiest_us_per_message(),
        busiest_bytes_per_message: None,
        times: measured.times(),
        delivered_share: measured.delivered_share(),
        ramp_seconds: None,
    };
    let mut runs = Vec::new();
    let watched: Vec<usize> = (usize::from(!options.all_send)..members).collect();
    if options.what == What::Eager {
        let load = Load { all_send: options.all_send, ..Load::eager(seconds, size) };
        let before = testbed.bytes_sent()?;
        let measured = measure::run(processes, load, ramp::BIN, DRAIN_TIME, &watched).await?;
        let sent = testbed.bytes_sent()?.into_iter().zip(before);
        let most = sent.map(|(now, before)| now.saturating_sub(before)).max();
        runs.push(Run {
            ramp_seconds: Some(ramp::seconds(&measured.receivers, load.time)),
            busiest_bytes_per_message: most.map(|bytes| bytes as f64 / measured.mean_messages()),
            ..result(Sender::Eager, &measured)
        });
    } else if options.what == What::Cost {
        let load = Load::for_seconds(seconds, size, options.rate);
        let measured = measure::run(processes, load, BIN, SETTLE_TIME, &watched).await?;
        runs.push(result(Sender::Steady, &measured));
    } else {
        // The eager sender comes last, since too much of it may leave a group in trouble.
        for sender in [Sender::Steady, Sender::Eager] {
            let mut search = Search::new(processes, size, seconds, format);
            runs.push(result(sender, &search.run(sender).await?));
        }
    }
    group.processes.end().await;
    tokio::time::sleep(REST_TIME).await;
    Ok(runs)
}
