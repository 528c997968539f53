//! `spinglass lab rounds --scale`: the cost of an agent in ever larger systems.

use std::time::Instant;

use anyhow::{Context as _, Result, bail};
use rustix::process::getpid;
use serde::Serialize;
use spinglass_sim::scenario::rounds::{Parameters, fabric, measure};

use super::rounds::Rounds;
use crate::output::{Format, Verdict, table};
use crate::processes::resident;

/// The simulated fleet sizes, in agents. The largest consists of four full three-level zone trees
/// under one root.
const AGENTS: [usize; 4] = [1 << 10, 10 << 10, 100 << 10, 1 << 20];
/// The branching factor of the simulated zone tree. Zones of 32 to 64 children cost least.
const ZONE: usize = 64;

/// The memory, traffic and update delay measured for one simulated fleet size.
#[derive(Debug, Serialize)]
struct Size {
    parameters: Parameters,
    /// The growth of this process's resident memory since before the simulation, including the
    /// simulator's own overhead.
    resident_bytes: u64,
    /// The memory per agent once every agent's tables are built. `bytes_per_agent` is measured
    /// after the last update.
    built_bytes_per_agent: f64,
    bytes_per_agent: f64,
    /// The growth of memory per agent from the smallest simulated fleet to this one, divided by the
    /// growth of log(agents). A value of 1 means logarithmic scaling.
    growth_over_log: f64,
    /// The number of table rows per agent. The simulator shares one copy of each row among all
    /// agents.
    rows: f64,
    bytes_per_round: f64,
    datagrams_per_round: f64,
    last_rounds: f64,
    mean_rounds: f64,
    never: usize,
    build_seconds: f64,
    run_seconds: f64,
}

/// Runs `lab rounds --scale`: measures the cost per agent for each fleet size between
/// `--agents-min` and `--agents-max`.
///
/// # Errors
/// No size is within the bounds, another option has several values, or standard output can't be
/// written.
pub(super) fn scale(options: &Rounds, format: Format) -> Result<Verdict> {
    let allowed = options.agents_min..=options.agents_max;
    let systems: Vec<usize> =
        AGENTS.into_iter().filter(|agents| allowed.contains(agents)).collect();
    if systems.is_empty() {
        bail!(
            "systems have {AGENTS:?} agents: none is within --agents-min {} and --agents-max {}",
            options.agents_min,
            options.agents_max
        );
    }
    let (&[representatives], &[loss], &[crash]) =
        (&*options.representatives, &*options.loss, &*options.crash)
    else {
        bail!("--scale compares sizes: give one value each of --representatives, --loss, --crash");
    };
    let before = resident_bytes()?;
    let mut sizes: Vec<Size> = Vec::new();
    for agents in systems {
        let Rounds { updates, seed, .. } = *options;
        let parameters =
            Parameters { agents, branching: ZONE, representatives, loss, crash, updates, seed };
        format.say(&format!("{agents} agents ..."));
        let size = one(parameters, before, sizes.first(), format)?;
        sizes.push(size);
    }
    format.print(&sizes, |sizes| text(sizes))?;
    Ok(sizes.iter().all(|size| size.never == 0).into())
}

fn one(
    parameters: Parameters,
    before: u64,
    smallest: Option<&Size>,
    format: Format,
) -> Result<Size> {
    let bar = format.bar(100);
    let started = Instant::now();
    let mut world = fabric(&parameters);
    let build_seconds = started.elapsed().as_secs_f64();
    let built = resident_bytes()?.saturating_sub(before);
    let started = Instant::now();
    let report = measure(&mut world, &parameters, &mut |share| {
        bar.set_position((share * 100.0) as u64);
    });
    let run_seconds = started.elapsed().as_secs_f64();
    let resident_bytes = resident_bytes()?.saturating_sub(before).max(built);
    bar.finish_and_clear();
    let agents = parameters.agents;
    let bytes_per_agent = resident_bytes as f64 / agents as f64;
    let growth = |smallest: &Size| {
        let logarithms = (agents as f64).ln() / (smallest.parameters.agents as f64).ln();
        bytes_per_agent / smallest.bytes_per_agent / logarithms
    };
    Ok(Size {
        resident_bytes,
        built_bytes_per_agent: built as f64 / agents as f64,
        bytes_per_agent,
        growth_over_log: smallest.map_or(1.0, growth),
        rows: report.rows,
        bytes_per_round: report.bytes_per_round,
        datagrams_per_round: report.datagrams_per_round,
        last_rounds: report.last_rounds,
        mean_rounds: report.mean_rounds,
        never: report.never,
        build_seconds,
        run_seconds,
        parameters,
    })
}

fn resident_bytes() -> Result<u64> {
    let resident = resident(getpid()).context("this system does not report memory use")?;
    Ok(resident.bytes)
}

fn text(sizes: &[Size]) -> String {
    let header = [
        "agents",
        "B/agent",
        "over log",
        "MB",
        "rows",
        "B/round",
        "msgs/round",
        "last",
        "mean",
        "never",
        "build s",
        "run s",
    ];
    let row = |size: &Size| {
        vec![
            size.parameters.agents.to_string(),
            format!("{:.0}", size.bytes_per_agent),
            format!("{:.2}", size.growth_over_log),
            format!("{:.0}", size.resident_bytes as f64 / 1e6),
            format!("{:.0}", size.rows),
            format!("{:.0}", size.bytes_per_round),
            format!("{:.1}", size.datagrams_per_round),
            format!("{:.2}", size.last_rounds),
            format!("{:.2}", size.mean_rounds),
            size.never.to_string(),
            format!("{:.1}", size.build_seconds),
            format!("{:.1}", size.run_seconds),
        ]
    };
    let rows: Vec<Vec<String>> = sizes.iter().map(row).collect();
    format!(
        "what an agent costs, and rounds until agents have received an update:\n{}",
        table(&header, &rows)
    )
}
