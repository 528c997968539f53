//! Some members are stopped most of the time: do the others get as much as before, and what do the
//! sleepers get?
//!
//! First, eager senders publish to a calm group and to one with a sleeper, in turn. Then a steady
//! one publishes half of our calm rate, the same to every system. After each step the sleeper wakes
//! and has some time to catch up, so that no step begins with the backlog of the one before.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde::Serialize;

use super::{Contender, DRAIN_TIME, Opponents, System};
use crate::measure::{self, Load, Measured};
use crate::member::protocol::Tally;
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;
use crate::search::{BIN, REST_TIME};
use crate::sleepers::Sleepers;
use crate::statistics::median;
use crate::testbed::{Network, Testbed};

/// The fraction of time slots in which a deliberately paused member (sleeper) is stopped.
const ASLEEP: f64 = 0.8;
/// The random seed that decides when the benchmark pauses members.
const SEED: u64 = 1;
/// The number of pairs of full-speed runs, without and with paused members. It is odd, so that the
/// median is a measured value.
const PAIRS: usize = 5;
/// How long a paused member is given to catch up after it resumes.
const CATCH_UP_TIME: Duration = Duration::from_secs(10);

/// One messaging system's throughput and losses with and without paused members.
#[derive(Debug, Serialize)]
struct Run {
    #[serde(flatten)]
    system: System,
    members: usize,
    sleepers: usize,
    /// Messages per second at the slowest healthy member while no member is paused.
    /// `asleep_per_second` is the rate while some are.
    calm_per_second: f64,
    asleep_per_second: f64,
    asleep_over_calm: f64,
    /// The sender's publishing rate, in messages per second, during the run with paused members.
    offered_per_second: f64,
    /// The lowest share of the offered messages that a healthy member received.
    healthy_share: f64,
    /// The slowest healthy member's receive rate, divided by the offered rate.
    healthy_over_offered: f64,
    /// The fraction of messages that the worst-off paused member still lacks after catching up.
    sleeper_missed_share: f64,
    /// The number of messages that paused members neither received nor saw reported as a gap.
    #[serde(rename = "sleeper_untold")]
    sleeper_unreported: u64,
}

#[derive(Debug, Serialize)]
struct Report {
    network: Network,
    size: usize,
    seconds: f64,
    ours: Vec<Run>,
    others: Vec<Run>,
}

/// Measures how paused members affect each messaging system's throughput, and prints the
/// comparison.
///
/// # Errors
/// A member can't be started, or does not answer.
pub(super) async fn run(options: &Opponents, format: Format) -> Result<Verdict> {
    let (size, seconds) = (options.size(), options.seconds());
    let mut report =
        Report { network: options.network, size, seconds, ours: Vec::new(), others: Vec::new() };
    let outcome = all(options, format, &mut report).await;
    if !report.ours.is_empty() {
        format.print(&report, as_table)?;
    }
    outcome
}

/// Measures each messaging system at each group size, and appends the results to `report`.
async fn all(options: &Opponents, format: Format, report: &mut Report) -> Result<Verdict> {
    for members in &options.members {
        let least = usize::from(options.sleepers) + 2;
        ensure!(
            *members >= least,
            "it takes {least} members or more: one sends, and one stays awake"
        );
        let testbed = Testbed::build(options.network, *members)?.limited(options.link)?;
        for _ in 0..options.runs {
            let mut offered = None;
            for contender in Contender::all(options) {
                let run = one(options, &testbed, &contender, offered).await?;
                offered = Some(run.offered_per_second);
                format.say(&describe(&run));
                if run.system.ours { &mut report.ours } else { &mut report.others }.push(run);
            }
        }
    }
    Ok(Verdict::Good)
}

async fn one(
    options: &Opponents,
    testbed: &Testbed,
    contender: &Contender<'_>,
    offered: Option<f64>,
) -> Result<Run> {
    let mut group = contender.start(testbed).await?;
    let (processes, members) = (&mut group.processes, testbed.members());
    let (size, seconds) = (options.size(), options.seconds());
    let sleepers = usize::from(options.sleepers);
    let (mut calm, mut asleep) = (Vec::new(), Vec::new());
    // The first run teaches the sender the group's rate, and does not count.
    step(processes, Load::eager(seconds, size), sleepers, 0.0).await?;
    for _ in 0..PAIRS {
        for (share, rates) in [(0.0, &mut calm), (ASLEEP, &mut asleep)] {
            let measured = step(processes, Load::eager(seconds, size), sleepers, share).await?;
            let healthy = healthy(&measured, sleepers);
            let is_whole = |it: &Tally| it.messages == measured.load.count && it.gaps == 0;
            ensure!(
                !group.system.ours || healthy.iter().all(is_whole),
                "the run has failed: a healthy member missed messages"
            );
            rates.push(measured.rate_of(healthy));
        }
    }
    let (calm_per_second, asleep_per_second) = (median(calm), median(asleep));
    let offered_per_second = offered.unwrap_or(calm_per_second / 2.0).max(1.0);
    let load = Load::for_seconds(seconds, size, offered_per_second);
    let measured = step(processes, load, sleepers, ASLEEP).await?;
    let slept = processes.tallies_of(&Vec::from_iter(members - sleepers..members)).await?;
    group.processes.end().await;
    let published = measured.load.count.max(1) as f64;
    let healthy = healthy(&measured, sleepers);
    let worst = |tallies: &[Tally]| tallies.iter().map(|tally| tally.messages).min().unwrap_or(0);
    Ok(Run {
        system: group.system,
        members,
        sleepers,
        calm_per_second,
        asleep_per_second,
        asleep_over_calm: asleep_per_second / calm_per_second,
        offered_per_second,
        healthy_share: worst(healthy) as f64 / published,
        healthy_over_offered: measured.rate_of(healthy) / offered_per_second,
        sleeper_missed_share: 1.0 - worst(&slept) as f64 / published,
        sleeper_unreported: slept.iter().map(|it| unreported(it, measured.load.count)).sum(),
    })
}

/// Returns the delivery counts of the receivers that are never paused: all but the last `sleepers`.
fn healthy(measured: &Measured, sleepers: usize) -> &[Tally] {
    &measured.receivers[..measured.receivers.len().saturating_sub(sleepers)]
}

/// Returns how many of the `published` messages a paused member missed without getting a gap
/// notice.
fn unreported(sleeper: &Tally, published: u64) -> u64 {
    let after_last = if sleeper.gap_at_end { 0 } else { published.saturating_sub(sleeper.next) };
    sleeper.missing_untold + after_last
}

/// Publishes `load` while the last `sleepers` members are paused for the fraction `asleep` of the
/// time, then lets them catch up.
async fn step(
    processes: &mut Processes,
    load: Load,
    sleepers: usize,
    asleep: f64,
) -> Result<Measured> {
    let awake = processes.count() - sleepers;
    let watched: Vec<usize> = (1..awake).collect();
    let stop =
        |processes: &Processes| Sleepers::start(processes.pids().split_off(awake), asleep, SEED);
    let measured = measure::run_while(processes, load, BIN, DRAIN_TIME, &watched, stop).await?;
    tokio::time::sleep(if asleep > 0.0 { CATCH_UP_TIME } else { REST_TIME }).await;
    Ok(measured)
}

fn describe(run: &Run) -> String {
    format!(
        "{}: {:.0} messages/s, {:.0} with {} of {} asleep; of {:.0} a second one misses {:.1} %",
        run.system.name,
        run.calm_per_second,
        run.asleep_per_second,
        run.sleepers,
        run.members,
        run.offered_per_second,
        run.sleeper_missed_share * 100.0
    )
}

fn as_table(report: &Report) -> String {
    let header = [
        "system",
        "messages are",
        "members",
        "calm/s",
        "asleep/s",
        "offered/s",
        "healthy get",
        "it misses",
        "unreported",
    ];
    let row = |run: &Run| {
        vec![
            run.system.name.clone(),
            run.system.protection.clone(),
            run.members.to_string(),
            format!("{:.0}", run.calm_per_second),
            format!("{:.0}", run.asleep_per_second),
            format!("{:.0}", run.offered_per_second),
            format!("{:.2} %", run.healthy_share * 100.0),
            format!("{:.2} %", run.sleeper_missed_share * 100.0),
            run.sleeper_unreported.to_string(),
        ]
    };
    let rows: Vec<Vec<String>> = report.ours.iter().chain(&report.others).map(row).collect();
    table(&header, &rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_missing_at_the_end_of_a_benchmark_are_silent_loss_without_a_gap_notice() {
        let sleeper = Tally { next: 90, missing_untold: 2, ..Tally::default() };
        assert_eq!(unreported(&sleeper, 100), 12);
        assert_eq!(unreported(&Tally { gap_at_end: true, ..sleeper }, 100), 2);
    }
}
