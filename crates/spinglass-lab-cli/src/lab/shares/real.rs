//! Processes that sample a topic. Each drops packets on its own, and counts what arrives.

use anyhow::Result;
use serde::Serialize;

use super::{OFF_MAX, Shares};
use crate::lab::loss::{BIN, SETTLE_TIME};
use crate::measure::{self, Load};
use crate::member::protocol::Setup;
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;

/// The number of member processes if `--members` is not given.
const PROCESSES: usize = 32;
/// The maximum publishing rate in messages per second, low enough that each message gets its own
/// packet.
const RATE_MAX: f64 = 200.0;

/// The results of the members that requested the same fraction of the topic's messages.
#[derive(Debug, Clone, Serialize)]
struct OfFraction {
    rating: f64,
    members: usize,
    share: f64,
    worst_off: f64,
}

/// The fractions of messages that sampling subscribers received at one packet loss rate.
#[derive(Debug, Serialize)]
struct Run {
    loss: f64,
    published: u64,
    ratings: Vec<OfFraction>,
    worst_off: f64,
    gaps: u64,
    disordered: u64,
}

/// The parameters of `lab shares --real` on one topic, and its results for each packet loss rate.
#[derive(Debug, Serialize)]
struct Report {
    members: usize,
    rate: f64,
    bytes: usize,
    seconds: f64,
    mode: &'static str,
    runs: Vec<Run>,
    worst_off: f64,
    gaps: u64,
}

/// Measures, at each packet loss rate, whether member processes get the fraction of one topic's
/// messages that they request.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(options: &Shares, format: Format) -> Result<Verdict> {
    let members = options.members.unwrap_or(PROCESSES);
    let spread = Spread::choose(Mode::Auto)?;
    let fractions: Vec<f64> = options.ratings.iter().map(|fraction| fraction.share()).collect();
    let rate = RATE_MAX.min(options.rate);
    let mut runs = Vec::new();
    for loss in &options.loss {
        format.say(&format!(
            "{members} processes on loopback by {}, {rate} messages a second for {} s, {:.0} % \
             dropped",
            spread.name(),
            options.seconds,
            loss * 100.0
        ));
        let setup =
            Setup { drop_probability: *loss, ratings: fractions.clone(), ..spread.setup(None) };
        let mut processes = Processes::start(members, &setup).await?;
        let load = Load::for_seconds(options.seconds, options.bytes, rate);
        // Not all members take the last message, so this always waits for the whole time.
        let all: Vec<usize> = (1..members).collect();
        let measured = measure::run(&mut processes, load, BIN, SETTLE_TIME, &all).await?;
        processes.end().await;
        runs.push(conclude(*loss, &fractions, &measured));
    }
    let worst_off = runs.iter().map(|run| run.worst_off).fold(0.0, f64::max);
    let gaps = runs.iter().map(|run| run.gaps).sum();
    let (bytes, seconds, mode) = (options.bytes, options.seconds, spread.name());
    let report = Report { members, rate, bytes, seconds, mode, runs, worst_off, gaps };
    format.print(&report, text)?;
    Ok((report.worst_off <= OFF_MAX && report.gaps == 0).into())
}

fn conclude(loss: f64, fractions: &[f64], measured: &measure::Measured) -> Run {
    let published = measured.load.count;
    // The first member sends, so the receivers' numbers begin with 1.
    let got = measured.receivers.iter().enumerate().map(|(place, tally)| {
        let turn = (place + 1) % fractions.len().max(1);
        (turn, tally.messages as f64 / published as f64)
    });
    let got: Vec<(usize, f64)> = got.collect();
    let of_fraction = |(turn, fraction): (usize, &f64)| {
        let shares = got.iter().filter(|(own, _)| *own == turn).map(|(_, share)| *share);
        let shares: Vec<f64> = shares.collect();
        let off = shares.iter().map(|share| (share - fraction).abs());
        OfFraction {
            rating: *fraction,
            members: shares.len(),
            share: shares.iter().sum::<f64>() / shares.len().max(1) as f64,
            worst_off: off.fold(0.0, f64::max),
        }
    };
    let results: Vec<OfFraction> = fractions.iter().enumerate().map(of_fraction).collect();
    Run {
        loss,
        published,
        worst_off: results.iter().map(|of| of.worst_off).fold(0.0, f64::max),
        ratings: results,
        gaps: measured.receivers.iter().map(|tally| tally.gaps).sum(),
        disordered: measured.receivers.iter().map(|tally| tally.disordered).sum(),
    }
}

fn text(report: &Report) -> String {
    let header = ["lost", "rating", "members", "share", "worst off by", "gaps"];
    let rows = report.runs.iter().flat_map(|run| {
        run.ratings.iter().map(|of| {
            vec![
                format!("{:.0} %", run.loss * 100.0),
                of.rating.to_string(),
                of.members.to_string(),
                format!("{:.4}", of.share),
                format!("{:.4}", of.worst_off),
                run.gaps.to_string(),
            ]
        })
    });
    table(&header, &rows.collect::<Vec<_>>())
}
