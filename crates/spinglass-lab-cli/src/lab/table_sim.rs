//! `spinglass lab table-sim`: the table under every kind of fault at once, a run per seed.

use anyhow::Result;
use clap::Args;
use serde::Serialize;
use spinglass_sim::table_swarm::{TableSwarmReport, table_swarm};

use super::seeds::{Chosen, Run, Runs, failure};
use crate::output::{Format, Verdict};

/// Command-line options of `spinglass lab table-sim`, which injects faults into a simulated
/// membership table.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab table-sim --seeds 200    seeds 1 to 200
  spinglass lab table-sim --seed 1234    one of them again

A run draws its agents, zones, network, clocks and hosts from the seed; attributes are set and
functions come and go during the faults. Then the faults end, and all tables must become correct.")]
pub(crate) struct TableSim {
    /// Number of seeds to run, starting with --first
    #[arg(long, default_value_t = 50)]
    seeds: u64,
    #[command(flatten)]
    chosen: Chosen,
}

/// The results of `lab table-sim`: totals over all fault-injection runs of the membership table,
/// and the reports of failed seeds.
#[derive(Debug, Serialize)]
struct Report {
    seeds: u64,
    first: u64,
    events: u64,
    rows: u64,
    removed: u64,
    failed: usize,
    failures: Vec<TableSwarmReport>,
}

/// Runs `lab table-sim`: for each random seed, injects faults and checks that all agents'
/// membership tables converge correctly.
///
/// # Errors
/// There is no seed to run, or standard output can't be written.
pub(super) fn table_sim(options: &TableSim, format: Format) -> Result<Verdict> {
    let (mut events, mut rows, mut removed) = (0, 0, 0);
    let runs = options.chosen.run(options.seeds, format, |seed| {
        let report = table_swarm(seed);
        events += report.events;
        rows += report.rows;
        removed += report.removed;
        let about = format!("{} (trace {:016x})", report.knobs, report.trace);
        Run { about, is_good: report.violations.is_empty(), report }
    })?;
    let Runs { first, seeds, failures } = runs;
    let failed = failures.len();
    let report = Report { seeds, first, events, rows, removed, failed, failures };
    format.print(&report, text)?;
    Ok((report.failed == 0).into())
}

fn text(report: &Report) -> String {
    let mut text = String::new();
    for run in &report.failures {
        text += &failure(run.seed, &run.knobs, &run.violations, &run.replay);
    }
    text + &format!(
        "{} seeds from {}: {} failed; {} protocol events, {} rows looked at, {} removals\n",
        report.seeds, report.first, report.failed, report.events, report.rows, report.removed
    )
}
