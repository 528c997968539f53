//! The loss experiment with real processes, each of which drops packets on its own.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;

use crate::measure::{self, Load, Measured};
use crate::member::protocol::{Setup, Tally};
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;

/// The parameters of `lab loss --real`, in which every receiving process drops a fraction of its
/// packets.
#[derive(Debug)]
pub(super) struct Experiment {
    /// The number of member processes, including the sender.
    pub(super) members: usize,
    /// The sender's publishing rate, in messages per second.
    pub(super) rate: f64,
    /// The size of each published message, in bytes.
    pub(super) size: usize,
    /// The packet loss rates to test, from 0 to 1, with one run each. Every receiver drops this
    /// fraction.
    pub(super) losses: Vec<f64>,
    /// How long the sender publishes in each run, in seconds.
    pub(super) seconds: f64,
    /// Whether packets are disseminated by IP multicast or by unicast trees.
    pub(super) mode: Mode,
}

/// The sampling interval for receive rates. The measurement requires one, but this experiment
/// ignores the samples.
pub(super) const BIN: Duration = Duration::from_secs(1);
/// How long to wait for each message to arrive or be reported as lost: at most 100 rounds of 100 ms
/// before a packet is given up, plus some slack.
pub(super) const SETTLE_TIME: Duration = Duration::from_secs(12);

/// The delivery, latency and repair counts measured at one packet loss rate.
#[derive(Debug, Serialize)]
pub(super) struct Run {
    pub(super) loss: f64,
    pub(super) published: u64,
    pub(super) deliveries: u64,
    pub(super) gaps: u64,
    pub(super) missing: u64,
    #[serde(rename = "missing_untold")]
    pub(super) missing_unreported: u64,
    pub(super) disordered: u64,
    pub(super) p50_ms: f64,
    pub(super) p99_ms: f64,
    pub(super) max_ms: f64,
    pub(super) repairs: u64,
    pub(super) measured_loss: f64,
    pub(super) settle_seconds: f64,
}

/// The parameters of `lab loss --real`, and its results for each loss rate.
#[derive(Debug, Serialize)]
struct Report {
    members: usize,
    rate: f64,
    size: usize,
    seconds: f64,
    datagram_bytes: usize,
    mode: &'static str,
    runs: Vec<Run>,
}

/// Runs the loss experiment with real processes. It passes if every missing message was reported as
/// a gap, and none is missing at up to 20 % loss.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(experiment: &Experiment, format: Format) -> Result<Verdict> {
    let spread = Spread::choose(experiment.mode)?;
    let mut report = Report {
        members: experiment.members,
        rate: experiment.rate,
        size: experiment.size,
        seconds: experiment.seconds,
        datagram_bytes: 0,
        mode: spread.name(),
        runs: Vec::new(),
    };
    for loss in &experiment.losses {
        format.say(&format!(
            "{} processes on loopback by {}, {} B messages at {}/s for {} s, {:.0} % dropped",
            experiment.members,
            spread.name(),
            experiment.size,
            experiment.rate,
            experiment.seconds,
            loss * 100.0
        ));
        let setup = Setup { drop_probability: *loss, ..spread.setup(None) };
        let mut processes = Processes::start(experiment.members, &setup).await?;
        report.datagram_bytes = processes.datagram_bytes();
        let load = Load::for_seconds(experiment.seconds, experiment.size, experiment.rate);
        let watched: Vec<usize> = (1..experiment.members).collect();
        let measured = measure::run(&mut processes, load, BIN, SETTLE_TIME, &watched).await?;
        processes.end().await;
        report.runs.push(conclude(*loss, &measured));
    }
    format.print(&report, as_table)?;
    let all_reported =
        report.runs.iter().all(|run| run.missing_unreported == 0 && run.disordered == 0);
    let whole = report.runs.iter().all(|run| run.missing == 0 || run.loss > WHOLE_UP_TO);
    Ok((all_reported && whole).into())
}

/// The highest packet loss rate at which every message must still be delivered.
const WHOLE_UP_TO: f64 = 0.2;

/// Aggregates the receivers' tallies into the results of the run with packet loss rate `loss`.
pub(super) fn conclude(loss: f64, measured: &Measured) -> Run {
    let ages = measured.ages();
    let sum = |figure: fn(&Tally) -> u64| measured.receivers.iter().map(figure).sum::<u64>();
    let count = measured.load.count;
    let tails = measured.receivers.iter().map(|tally| (count.saturating_sub(tally.next), tally));
    let tail: u64 = tails.clone().map(|(missing, _)| missing).sum();
    let tail_unreported: u64 =
        tails.filter(|(_, t)| !t.gap_at_end).map(|(missing, _)| missing).sum();
    let losses = measured.receivers.iter().map(|tally| f64::from(tally.stats.loss_ppm) / 1e6);
    Run {
        loss,
        published: count,
        deliveries: measured.deliveries(),
        gaps: sum(|tally| tally.gaps),
        missing: sum(|tally| tally.missing) + tail,
        missing_unreported: sum(|tally| tally.missing_untold) + tail_unreported,
        disordered: sum(|tally| tally.disordered),
        p50_ms: ages.quantile_ms(0.5),
        p99_ms: ages.quantile_ms(0.99),
        max_ms: ages.quantile_ms(1.0),
        repairs: sum(|tally| tally.stats.repairs_received),
        measured_loss: losses.sum::<f64>() / measured.receivers.len().max(1) as f64,
        settle_seconds: (measured.delivered_seconds - measured.published_seconds).max(0.0),
    }
}

fn as_table(report: &Report) -> String {
    let header = [
        "loss",
        "published",
        "deliveries",
        "gaps",
        "missing",
        "unreported",
        "p50 ms",
        "p99 ms",
        "max ms",
        "repairs",
        "loss seen",
    ];
    let row = |run: &Run| {
        vec![
            format!("{:.0} %", run.loss * 100.0),
            run.published.to_string(),
            run.deliveries.to_string(),
            run.gaps.to_string(),
            run.missing.to_string(),
            run.missing_unreported.to_string(),
            format!("{:.1}", run.p50_ms),
            format!("{:.1}", run.p99_ms),
            format!("{:.1}", run.max_ms),
            run.repairs.to_string(),
            format!("{:.1} %", run.measured_loss * 100.0),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    table(&header, &rows)
}
