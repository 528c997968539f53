//! The experiment of Figure 1 with real processes: the throughput of healthy members while others
//! are stopped and continued.

use std::time::Duration;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use serde::Serialize;

use crate::measure::{self, Load};
use crate::member::protocol::{Setup, Tally};
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;
use crate::sleepers::Sleepers;
use crate::statistics::{Histogram, coefficient_of_variation, mean};

/// The parameters of `lab perturb --real`, in which some member processes are repeatedly paused.
#[derive(Debug)]
pub(super) struct Experiment {
    /// The number of member processes, including the sender.
    pub(super) members: usize,
    /// The sender's publishing rate, in messages per second.
    pub(super) rate: f64,
    /// The size of each published message, in bytes.
    pub(super) size: usize,
    /// The number of 500 ms throughput samples evaluated per run.
    pub(super) samples: usize,
    /// The fractions of time for which the perturbed members are paused, with one run each.
    pub(super) asleep: Vec<f64>,
    /// Whether packets are disseminated by IP multicast or by unicast trees.
    pub(super) mode: Mode,
    /// The random seed that decides when members are paused.
    pub(super) seed: u64,
}

/// Whether the sequencer of a totally ordered group is among the members that the experiment
/// pauses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Sequencer {
    /// It is healthy
    Awake,
    /// It is the first sleeper
    Asleep,
}

/// The length of one throughput sample, the same as in the papers whose experiment this reproduces.
const BIN: Duration = Duration::from_millis(500);
/// How long healthy members may take at the end to catch up with the sender.
const SETTLE_TIME: Duration = Duration::from_secs(2);
/// The wait between runs, in which previously paused members catch up on missed messages.
pub(super) const REST_TIME: Duration = Duration::from_secs(3);
/// The divisor of the group size that gives the number of paused members in the experiment's second
/// series of runs. The first series pauses a single member.
const QUARTER: usize = 4;

/// The throughput, latency and losses measured for one number of paused members and one pause
/// fraction.
#[derive(Debug, Serialize)]
pub(super) struct Run {
    pub(super) sleepers: usize,
    pub(super) asleep: f64,
    /// The worst healthy member's mean receive rate, as a fraction of the offered rate.
    /// `mean_rate_share` averages over all healthy members.
    pub(super) worst_rate_share: f64,
    pub(super) mean_rate_share: f64,
    /// The highest coefficient of variation of throughput among the healthy members.
    /// `median_variation` is their median.
    pub(super) worst_variation: f64,
    pub(super) median_variation: f64,
    /// The maximum delivery latency at any member that was not paused, in milliseconds.
    slowest_ms: f64,
    healthy_gaps: u64,
    /// The number of messages that healthy members missed without a gap notice. An ordered group
    /// notifies only the sender of messages that it omits.
    #[serde(rename = "healthy_missing_untold")]
    healthy_missing_unreported: u64,
    sleeper_gaps: u64,
    #[serde(rename = "sleeper_missing_untold")]
    sleeper_missing_unreported: u64,
    /// The total number of message deliveries over all receivers, including paused ones.
    #[serde(skip)]
    pub(super) deliveries: u64,
}

/// The results of `lab perturb --real`: every run, and the worst rate and variation among them.
#[derive(Debug, Serialize)]
struct Report {
    members: usize,
    rate: f64,
    size: usize,
    samples: usize,
    datagram_bytes: usize,
    mode: &'static str,
    seed: u64,
    worst_rate_share: f64,
    worst_variation: f64,
    runs: Vec<Run>,
}

/// The pass threshold for each healthy member's mean receive rate, as a fraction of the sender's
/// rate.
pub(super) const RATE_SHARE_MIN: f64 = 0.99;
/// The highest coefficient of variation of a healthy member's throughput at which the experiment
/// passes.
pub(super) const VARIATION_MAX: f64 = 0.05;

/// Runs `lab perturb --real`: measures healthy members' throughput while other member processes are
/// repeatedly paused.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(
    experiment: &Experiment,
    ordered: Option<Sequencer>,
    format: Format,
) -> Result<Verdict> {
    let spread = Spread::choose(experiment.mode)?;
    format.say(&format!(
        "{} processes on loopback by {}, {} B messages at {}/s, {} samples of 500 ms each run",
        experiment.members,
        spread.name(),
        experiment.size,
        experiment.rate,
        experiment.samples
    ));
    let founder = if ordered == Some(Sequencer::Asleep) { experiment.members - 1 } else { 0 };
    let setup = Setup { ordered: ordered.is_some(), founder, ..spread.setup(None) };
    let mut processes = Processes::start(experiment.members, &setup).await?;
    let datagram_bytes = processes.datagram_bytes();
    let mut runs = Vec::new();
    for sleepers in [1, experiment.members / QUARTER] {
        for asleep in &experiment.asleep {
            let run = perturb(&mut processes, experiment, sleepers, *asleep).await?;
            format.say(&describe(&run));
            runs.push(run);
            tokio::time::sleep(REST_TIME).await;
        }
    }
    processes.end().await;
    let report = Report {
        members: experiment.members,
        rate: experiment.rate,
        size: experiment.size,
        samples: experiment.samples,
        datagram_bytes,
        mode: spread.name(),
        seed: experiment.seed,
        worst_rate_share: runs.iter().map(|run| run.worst_rate_share).fold(f64::MAX, f64::min),
        worst_variation: runs.iter().map(|run| run.worst_variation).fold(0.0, f64::max),
        runs,
    };
    format.print(&report, as_table)?;
    let good = report.worst_rate_share >= RATE_SHARE_MIN && report.worst_variation <= VARIATION_MAX;
    Ok(good.into())
}

/// Measures one run in which the last `sleepers` members are paused for the fraction `asleep` of
/// the time.
///
/// # Errors
/// A member does not answer.
pub(super) async fn perturb(
    processes: &mut Processes,
    experiment: &Experiment,
    sleepers: usize,
    asleep: f64,
) -> Result<Run> {
    let Experiment { members, rate, size, samples, seed, .. } = *experiment;
    ensure!(sleepers + 1 < members, "it takes 3 members or more: one sends, and one sleeps");
    // The first and the last bin are ignored, since the stream begins and ends in them.
    let seconds = (samples + 2) as f64 * BIN.as_secs_f64();
    let load = Load::for_seconds(seconds, size, rate);
    let healthy: Vec<usize> = (1..members - sleepers).collect();
    let stop = |processes: &Processes| {
        Sleepers::start(processes.pids().split_off(members - sleepers), asleep, seed)
    };
    let measured = measure::run_while(processes, load, BIN, SETTLE_TIME, &healthy, stop).await?;
    let (awake, slept) = measured.receivers.split_at(members - sleepers - 1);
    let series: Vec<Vec<f64>> = awake.iter().map(|tally| rates(tally, samples)).collect();
    let shares: Vec<f64> = series.iter().map(|rates| mean(rates) / rate).collect();
    let mut variations: Vec<f64> =
        series.iter().map(|rates| coefficient_of_variation(rates)).collect();
    variations.sort_by(f64::total_cmp);
    let slowest = |tally: &Tally| Histogram::from_buckets(&tally.ages).quantile_ms(1.0);
    Ok(Run {
        sleepers,
        asleep,
        worst_rate_share: shares.iter().copied().fold(f64::MAX, f64::min),
        mean_rate_share: mean(&shares),
        worst_variation: variations.last().copied().unwrap_or(0.0),
        median_variation: variations.get(variations.len() / 2).copied().unwrap_or(0.0),
        slowest_ms: awake.iter().map(slowest).fold(0.0, f64::max),
        healthy_gaps: awake.iter().map(|tally| tally.gaps).sum(),
        healthy_missing_unreported: awake.iter().map(|tally| tally.missing_untold).sum(),
        sleeper_gaps: slept.iter().map(|tally| tally.gaps).sum(),
        sleeper_missing_unreported: slept.iter().map(|tally| tally.missing_untold).sum(),
        deliveries: measured.deliveries(),
    })
}

/// Returns a receiver's rate in messages per second for each of `samples` time bins, skipping the
/// first bin.
fn rates(tally: &Tally, samples: usize) -> Vec<f64> {
    let count = |bin: usize| f64::from(tally.bins.get(bin).copied().unwrap_or(0));
    (1..=samples).map(|bin| count(bin) / BIN.as_secs_f64()).collect()
}

fn describe(run: &Run) -> String {
    format!(
        "  {:>2} asleep {:.1}: mean {:.2} % of the offered rate, variation {:.2} % (worst healthy \
         member)",
        run.sleepers,
        run.asleep,
        run.worst_rate_share * 100.0,
        run.worst_variation * 100.0
    )
}

fn as_table(report: &Report) -> String {
    let header = [
        "sleepers",
        "asleep",
        "mean",
        "worst mean",
        "CV",
        "worst CV",
        "slowest",
        "gaps",
        "sleepers' gaps",
        "unreported",
    ];
    let row = |run: &Run| {
        vec![
            run.sleepers.to_string(),
            format!("{:.1}", run.asleep),
            format!("{:.2} %", run.mean_rate_share * 100.0),
            format!("{:.2} %", run.worst_rate_share * 100.0),
            format!("{:.2} %", run.median_variation * 100.0),
            format!("{:.2} %", run.worst_variation * 100.0),
            format!("{:.0} ms", run.slowest_ms),
            run.healthy_gaps.to_string(),
            run.sleeper_gaps.to_string(),
            (run.healthy_missing_unreported + run.sleeper_missing_unreported).to_string(),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    table(&header, &rows)
}
