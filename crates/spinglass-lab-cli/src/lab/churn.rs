//! `spinglass lab churn`: the cost of agents that come and go.

use anyhow::{Result, ensure};
use clap::Args;
use spinglass_sim::scenario::churn::{Parameters, Period, Report, run};

use crate::output::{Format, Verdict, table};
use crate::plan::share;

/// Command-line options of `spinglass lab churn`, which simulates agents joining and leaving.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab churn                   1,000 agents in zones of 64
  spinglass lab churn --agents 100000   hours

Half of the replaced agents leave, and half crash. A minute without churn comes first.")]
pub(crate) struct Churn {
    /// Number of agents
    #[arg(long, default_value_t = 1000)]
    #[arg(value_parser = clap::value_parser!(u32).range(16..=1 << 20))]
    agents: u32,
    /// The share of them that is replaced each minute
    #[arg(long, default_value = "0.01", value_parser = share)]
    replaced: f64,
    /// How long the churn lasts, in minutes
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..))]
    minutes: u16,
    /// The random seed
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// Runs `lab churn`: simulates agents being replaced, and reports the traffic, update delay and
/// false removals.
///
/// # Errors
/// Too many agents would be replaced, or standard output can't be written.
pub(super) fn churn(options: &Churn, format: Format) -> Result<Verdict> {
    let Churn { agents, replaced, minutes, seed } = *options;
    ensure!(
        replaced * f64::from(minutes) <= 0.5,
        "at most half of the agents can be replaced in all: lower --replaced or --minutes"
    );
    let seconds = 60 * u64::from(minutes);
    let report = run(&Parameters { agents: agents as usize, replaced, seconds, seed });
    format.print(&report, text)?;
    Ok((report.churn.false_removals == 0).into())
}

fn text(report: &Report) -> String {
    let row = |(name, period): (&str, &Period)| {
        vec![
            name.into(),
            format!("{:.0}", period.bytes_per_second),
            format!("{:.2}", period.update_seconds),
            period.false_removals.to_string(),
        ]
    };
    let rows = [("calm", &report.calm), ("churn", &report.churn)].map(row);
    table(&["period", "B/s", "update s", "false removals"], &rows)
}
