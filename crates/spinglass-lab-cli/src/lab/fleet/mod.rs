//! `spinglass lab fleet`: agents on real sockets, in three levels. Measures how fast an update
//! reaches all of them, the cost of an idle one, and whether they form one system again after an
//! outage.

mod inside;
mod processes;
mod services;
mod unused;

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde::Serialize;
use spinglass_core::{Config, Prng};
use spinglass_sim::Setup as Shape;

use crate::measure::positive;
use crate::output::{Format, Verdict, table};
use crate::scratch::scratch;
use tempfile::TempDir;

/// Command-line options of `spinglass lab fleet`, which measures a fleet of real agents.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab fleet --agents 300 --real             a process each
  spinglass lab fleet --agents 300 --real --zone 64
  spinglass lab fleet --agents 2000 --in-process      all in this process
  spinglass lab fleet --agents 300 --real --outage    all killed, and started again

An update sets an attribute at a random agent; it has arrived when the root's summary shows it at
every agent. After an outage no agent has a seed: it has its --state file, and the first agents come
back at other addresses.")]
pub(crate) struct Fleet {
    /// Number of agents
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u32).range(2..=5000))]
    agents: u32,
    /// Each agent is a process
    #[arg(long, required_unless_present = "in_process")]
    real: bool,
    /// All agents are in this process, on one thread; multicast rests
    #[arg(long, conflicts_with = "real")]
    in_process: bool,
    /// Kill all agents, start all again without seeds, and wait until they are one system
    #[arg(long, requires = "real")]
    outage: bool,
    /// Finally register this many services at each agent, and measure what that adds
    #[arg(long, default_value_t = 0, conflicts_with = "real")]
    #[arg(value_parser = clap::value_parser!(u16).range(0..=160))]
    services: u16,
    /// Finally enable ordered groups at each agent, use none, and measure what that adds
    #[arg(long, conflicts_with_all = ["real", "services"])]
    unused_groups: bool,
    /// Then kill this many agents, one by one, and measure how long their services stay in use
    #[arg(long, default_value_t = 0, requires = "services")]
    deaths: usize,
    /// Agents per region, and zones per zone
    #[arg(long, default_value_t = 7, value_parser = clap::value_parser!(u32).range(2..=256))]
    zone: u32,
    /// Number of updates, each at a random agent
    #[arg(long, default_value_t = 5)]
    updates: usize,
    /// The table's round, in milliseconds
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u64).range(50..=60_000))]
    round_ms: u64,
    /// Seconds for which idle agents are watched
    #[arg(long, default_value_t = 30.0, value_parser = positive)]
    idle_seconds: f64,
    /// The seed that chooses the updated agents
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

/// The number of seed agents through which each other agent initially joins the fleet.
const SEEDS: usize = 3;
/// How long the agents may take to form one fleet, at the start and after an outage. Two thousand
/// agents that start alone at the same time take some five minutes.
const FORM_TIME: Duration = Duration::from_secs(900);
/// The number of gossip rounds after which a table update that has not reached every agent counts
/// as lost.
const ROUNDS_MAX: u32 = 120;
/// The number of gossip rounds to wait after the last change before measuring idle agents, so that
/// traffic has settled.
const SETTLE_ROUNDS: u32 = 20;
/// The name and SQL of the summary function installed at the root zone. Each measured update sets
/// the `load` attribute that it aggregates.
const SUMMARY: (&str, &str) = ("load", "SELECT MAX(load) AS load FROM zone");
/// The summary attribute that holds the number of agents in a zone.
const COUNT: &str = "nmembers";
/// Maximum number of files that an agent keeps open in this process: its pipes, or its socket.
const FILES_PER_AGENT: u64 = 4;

/// The measured memory, CPU use and network traffic of an idle agent.
#[derive(Debug, Serialize)]
struct Idle {
    seconds: f64,
    /// Bytes of memory per agent.
    resident_bytes: f64,
    /// Bytes of memory of the largest agent.
    resident_bytes_max: f64,
    /// Mean bytes per agent without the pages of the program's file, which all agents share.
    private_bytes: f64,
    /// The mean CPU use per idle agent, in percent of one core.
    processor_percent: f64,
    bytes_per_second: f64,
    datagrams_per_second: f64,
}

/// How quickly the fleet formed again after all agents were killed and restarted without seeds.
#[derive(Debug, Serialize)]
struct Outage {
    /// Seconds from the first agent's restart until every agent is running and listening.
    up_seconds: f64,
    /// Seconds from the first agent's restart until the root zone's summary counts all agents, at
    /// every agent.
    whole_seconds: f64,
    /// The mean number of peer addresses that an agent had saved to disk before the outage.
    remembered: f64,
}

/// The results of `lab fleet`: time to join, update propagation delay, idle cost and outage
/// recovery.
#[derive(Debug, Serialize)]
struct Report {
    agents: usize,
    zone: u32,
    levels: usize,
    round_ms: u64,
    mode: &'static str,
    /// Seconds from the first agent's start until the root zone's summary counted all agents, at
    /// every agent.
    join_seconds: f64,
    /// For each measured table update, the number of gossip rounds that it took to reach every
    /// agent.
    rounds: Vec<f64>,
    rounds_median: Option<f64>,
    rounds_max: Option<f64>,
    idle: Option<Idle>,
    outage: Option<Outage>,
    services: Option<services::Served>,
    unused_groups: Option<unused::Unused>,
    seed: u64,
}

/// Runs `lab fleet`: starts agents on real sockets, and measures update propagation and idle cost,
/// or recovery from an outage.
///
/// # Errors
/// The agents can't be run, or do not become one system.
pub(super) async fn run(options: &Fleet, format: Format) -> Result<Verdict> {
    let agents = usize::try_from(options.agents)?;
    let files = u64::from(options.agents) * FILES_PER_AGENT;
    allow_files(files + 64).context("so many agents need more open files")?;
    let plan = Plan::new(options, agents, scratch("fleet")?);
    let mut report = Report {
        agents,
        zone: options.zone,
        levels: plan.region(0).split('/').count(),
        round_ms: options.round_ms,
        mode: if options.real { "processes" } else { "one process" },
        join_seconds: 0.0,
        rounds: Vec::new(),
        rounds_median: None,
        rounds_max: None,
        idle: None,
        outage: None,
        services: None,
        unused_groups: None,
        seed: options.seed,
    };
    if options.outage {
        processes::outage(&plan, &mut report, format).await?;
    } else if options.real {
        processes::updates(&plan, &mut report, format).await?;
    } else {
        inside::updates(&plan, &mut report, format).await?;
    }
    report.rounds.sort_by(f64::total_cmp);
    report.rounds_median = report.rounds.get(report.rounds.len() / 2).copied();
    report.rounds_max = report.rounds.last().copied();
    format.print(&report, text)?;
    Ok(Verdict::Good)
}

/// Raises this process's limit of open files, if needed.
pub(super) fn allow_files(files: u64) -> Result<()> {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_none_or(|current| current >= files) {
        return Ok(());
    }
    ensure!(
        maximum.is_none_or(|maximum| maximum >= files),
        "the system allows {maximum:?} at most"
    );
    setrlimit(Resource::Nofile, Rlimit { current: Some(files), maximum })?;
    Ok(())
}

/// The parameters of `lab fleet`, whether agents run in this process or as separate processes.
struct Plan {
    agents: usize,
    shape: Shape,
    updates: usize,
    services: u16,
    unused_groups: bool,
    deaths: usize,
    /// The group key of agents in this process.
    key: [u8; 32],
    round: Duration,
    idle: Duration,
    seed: u64,
    /// The directory for the agents' state, among the temporary files; removed on drop.
    memory: TempDir,
}

impl Plan {
    fn new(options: &Fleet, agents: usize, memory: TempDir) -> Self {
        let mut shape = Shape::new(agents, Config::lan(), options.seed);
        let zone = usize::try_from(options.zone).unwrap_or(usize::MAX);
        (shape.region_members, shape.zone_children) = (zone, zone);
        Self {
            agents,
            shape,
            updates: options.updates,
            services: options.services,
            unused_groups: options.unused_groups,
            deaths: options.deaths,
            key: spinglass_crypto::random(),
            round: Duration::from_millis(options.round_ms),
            idle: Duration::from_secs_f64(options.idle_seconds.clamp(1.0, 3600.0)),
            seed: options.seed,
            memory,
        }
    }

    fn region(&self, agent: usize) -> String {
        self.shape.region(agent).as_str().to_owned()
    }

    /// Returns, for each measured update, the index of the randomly chosen agent that makes it.
    fn sources(&self) -> Vec<usize> {
        let mut rng = Prng::new(self.seed).fork("fleet");
        (0..self.updates).map(|_| rng.index(self.agents)).collect()
    }

    /// Converts the interval between two monotonic timestamps, in nanoseconds, to a number of
    /// gossip rounds.
    fn rounds_between(&self, from_ns: u64, to_ns: u64) -> f64 {
        to_ns.saturating_sub(from_ns) as f64 / 1e9 / self.round.as_secs_f64()
    }
}

fn text(report: &Report) -> String {
    let mut rows = vec![
        vec!["agents".to_owned(), format!("{} as {}", report.agents, report.mode)],
        vec!["zones of about".to_owned(), report.zone.to_string()],
        vec!["one system after".to_owned(), format!("{:.1} s", report.join_seconds)],
    ];
    let mut row = |name: &str, value: String| rows.push(vec![name.to_owned(), value]);
    if let (Some(median), Some(most)) = (report.rounds_median, report.rounds_max) {
        row("rounds to everybody", format!("median {median:.1}, at most {most:.1}"));
    }
    if let Some(idle) = &report.idle {
        let (mean, most) = (idle.resident_bytes / 1e6, idle.resident_bytes_max / 1e6);
        let private = idle.private_bytes / 1e6;
        row(
            "memory per agent",
            format!(
                "{mean:.2} MB, at most {most:.2} MB; without the program's file {private:.2} MB"
            ),
        );
        row("processor per agent", format!("{:.3} % of a core", idle.processor_percent));
        let (bytes, datagrams) = (idle.bytes_per_second, idle.datagrams_per_second);
        row("sent per agent", format!("{bytes:.0} B/s in {datagrams:.1} datagrams/s"));
    }
    if let Some(served) = &report.services {
        let (memory, sent) = (served.more_bytes / 1e6, served.more_bytes_per_second);
        row("services add", format!("{memory:.2} MB and {sent:.0} B/s per agent"));
        if let (Some(median), Some(late)) = (served.gone_p50_s, served.gone_p99_s) {
            row("dead machines used for", format!("median {median:.1} s, p99 {late:.1} s"));
        }
    }
    if let Some(unused) = &report.unused_groups {
        let (memory, sent) = (unused.more_bytes / 1e3, unused.more_bytes_per_second);
        let used = unused.more_processor_percent;
        row("unused groups add", format!("{memory:.1} KB, {sent:.1} B/s, {used:.4} % of a core"));
    }
    if let Some(outage) = &report.outage {
        row("all up again after", format!("{:.1} s", outage.up_seconds));
        row("one system again after", format!("{:.1} s", outage.whole_seconds));
        row("addresses remembered", format!("{:.0}", outage.remembered));
    }
    table(&["fleet", ""], &rows)
}
