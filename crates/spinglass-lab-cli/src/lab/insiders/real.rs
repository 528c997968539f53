//! Insiders with real processes: some of 32 certified members turn hostile while the first one
//! publishes.

use std::time::Duration;

use anyhow::{Result, ensure};
use serde::Serialize;

use crate::credentials::Credentials;
use crate::measure::{self, Load};
use crate::member::protocol::{Setup, Tally};
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::processes::Processes;

/// The sender's rate in messages per second, as in the paper on the Drum multicast protocol.
const RATE: f64 = 40.0;
const BIN: Duration = Duration::from_millis(500);
/// How long members may take at the end to catch up with the sender.
const SETTLE_TIME: Duration = Duration::from_secs(5);

/// The parameters of `lab insiders --real`, in which some certified member processes turn hostile.
#[derive(Debug)]
pub(super) struct Experiment {
    /// The number of member processes, including the sender and the hostile ones.
    pub(super) members: usize,
    /// The number of members that turn hostile during the experiment, taken from the end of the
    /// member list.
    pub(super) badboys: usize,
    /// How long the sender publishes, in seconds.
    pub(super) seconds: u64,
    /// The size of each published message, in bytes.
    pub(super) bytes: usize,
}

/// The delivery, latency and forgery counts measured at the honest members in `lab
/// insiders --real`.
#[derive(Debug, Serialize)]
struct Report {
    members: usize,
    badboys: usize,
    rate: f64,
    size: usize,
    seconds: u64,
    /// The expected number of deliveries: messages sent times honest receivers.
    expected: u64,
    /// The number of messages that honest receivers got.
    heard: u64,
    heard_percent: f64,
    /// The number of forged or duplicate messages that were delivered, which must be zero.
    forged: u64,
    gaps: u64,
    p50_ms: f64,
    p99_ms: f64,
    /// The number of inputs, such as datagrams, packets and table rows, that honest members
    /// rejected.
    refused: u64,
    /// How many times an honest member declared another member dead, summed over all honest
    /// members.
    removed: u64,
}

/// Runs the experiment with hostile members as real processes.
///
/// # Errors
/// The processes can't be run.
pub(super) async fn run(experiment: &Experiment, format: Format) -> Result<Verdict> {
    let Experiment { members, badboys, seconds, bytes } = *experiment;
    ensure!(badboys + 1 < members, "--badboys must leave a sender and an honest receiver");
    format.say(&format!(
        "{members} certified processes on loopback by unicast trees, {bytes} B messages at \
         {RATE}/s for {seconds} s; {badboys} of them turn hostile"
    ));
    let credentials = Credentials::issue(members)?;
    let folder = Some(credentials.folder().to_owned());
    let setup = Setup { credentials: folder, ..Spread::choose(Mode::Trees)?.setup(None) };
    let mut processes = Processes::start_with(members, badboys, &setup).await?;
    let load = Load::for_seconds(seconds as f64, bytes, RATE);
    let honest: Vec<usize> = (1..members - badboys).collect();
    let measured = measure::run(&mut processes, load, BIN, SETTLE_TIME, &honest).await?;
    processes.end().await;
    let receivers = measured.receivers.get(..honest.len()).unwrap_or_default();
    let report = report(experiment, load.count, receivers);
    format.print(&report, text)?;
    let is_good = report.heard == report.expected && report.forged == 0 && report.gaps == 0;
    Ok(is_good.into())
}

fn report(experiment: &Experiment, count: u64, receivers: &[Tally]) -> Report {
    let sum = |figure: fn(&Tally) -> u64| receivers.iter().map(figure).sum::<u64>();
    let mut ages = crate::statistics::Histogram::default();
    for tally in receivers {
        ages.merge(&crate::statistics::Histogram::from_buckets(&tally.ages));
    }
    let expected = count * receivers.len() as u64;
    let received = sum(|tally| tally.messages);
    let Experiment { members, badboys, seconds, bytes } = *experiment;
    Report {
        members,
        badboys,
        rate: RATE,
        size: bytes,
        seconds,
        expected,
        heard: received,
        heard_percent: 100.0 * received as f64 / expected.max(1) as f64,
        forged: sum(|tally| tally.disordered),
        gaps: sum(|tally| tally.gaps),
        p50_ms: ages.quantile_ms(0.5),
        p99_ms: ages.quantile_ms(0.99),
        refused: sum(|tally| tally.stats.refused),
        removed: sum(|tally| tally.stats.removed),
    }
}

fn text(report: &Report) -> String {
    let header =
        ["members", "hostile", "heard", "forged", "p50 ms", "p99 ms", "refused", "removed"];
    let row = vec![
        report.members.to_string(),
        report.badboys.to_string(),
        format!("{} of {}", report.heard, report.expected),
        report.forged.to_string(),
        format!("{:.1}", report.p50_ms),
        format!("{:.1}", report.p99_ms),
        report.refused.to_string(),
        report.removed.to_string(),
    ];
    table(&header, &[row])
}
