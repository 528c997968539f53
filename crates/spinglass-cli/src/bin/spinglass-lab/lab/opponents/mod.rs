//! `spinglass lab opponents`: Spinglass and other systems under the same load, in turn in one run.
//!
//! Members are processes on loopback, and every system is at its defaults.

mod asleep;

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::measure::{self, Load, Measured, Times, positive};
use crate::member::HEADER_BYTES;
use crate::member::protocol::Setup;
use crate::network::{Mode, Spread};
use crate::output::{Format, Verdict, table};
use crate::plan::group_size;
use crate::processes::{Launcher, Processes, Program, check_theirs};
use crate::search::{BIN, REST_TIME, SETTLE_TIME, Search, Sender};
use crate::statistics::median;

/// Options of `lab opponents`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab opponents rate --members 8,16,32 --against ./zenoh-member --against ./nats-member
  spinglass lab opponents cost --members 32 --rate 200 --against ./nats-member
  spinglass lab opponents asleep --against ./zenoh-member
  spinglass lab opponents rate --runs 10

A rate counts if every member has every message within 0.25 s of its publication. A member of
another system is a program that reads commands from its standard input: docs/lab/opponents.md.")]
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
    /// Bytes per message [default: 7168 in asleep, else 1024]
    #[arg(long)]
    size: Option<usize>,
    /// Messages per second, in cost
    #[arg(long, default_value_t = 200.0, value_parser = positive)]
    rate: f64,
    /// Seconds of a step of the search, in rate, or of a run [default: 2 in rate, else 10]
    #[arg(long, value_parser = positive)]
    seconds: Option<f64>,
    /// How often everything is repeated; medians are compared
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=100))]
    runs: u16,
    /// How our packets are spread
    #[arg(long, value_enum, default_value_t = Mode::Auto)]
    mode: Mode,
    /// Use total order, as Corosync does
    #[arg(long, conflicts_with = "mode")]
    ordered: bool,
}

/// The measurements.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
enum What {
    /// The highest rate of an eager and of a steady sender
    Rate,
    /// Latency and processor time of a steady sender at a given rate
    Cost,
    /// One member is stopped in 80 % of all slots of 100 ms: what do the others get, and it?
    Asleep,
}

/// A system that takes part, by its members' program.
#[derive(Debug)]
struct Contender(Program);

/// A system's name, and how it protects messages, which stands beside each of its figures.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct System {
    name: String,
    protection: String,
    ours: bool,
}

/// The result of one run of one system.
#[derive(Debug, Clone, Serialize)]
struct Run {
    #[serde(flatten)]
    system: System,
    members: usize,
    sender: Sender,
    messages_per_second: f64,
    /// Whether the rate counts.
    sustained: bool,
    cpu_us_per_delivery: f64,
    times: Times,
}

/// Our figures for a size of the group and a sender, as medians over the runs, and their ratios to
/// the best of the other systems.
#[derive(Debug, Clone, Serialize)]
struct Comparison {
    members: usize,
    sender: Sender,
    /// A rate that does not count is 0.
    messages_per_second: f64,
    /// The lowest rate of all runs over the median.
    least_over_median: f64,
    cpu_us_per_delivery: f64,
    p50_ms: f64,
    p99_ms: f64,
    /// Our rate over the highest one of the others, by whichever sender.
    rate_over_best: Option<f64>,
    /// At a given rate: ours over the lowest of the others.
    p50_over_best: Option<f64>,
    cpu_over_best: Option<f64>,
}

#[derive(Debug, Serialize)]
struct Report {
    what: What,
    size: usize,
    /// The offered rate, in cost.
    rate: Option<f64>,
    seconds: f64,
    runs: Vec<Run>,
    ours: Vec<Comparison>,
}

/// Runs the measurement. If a run fails, those before it are still reported.
///
/// # Errors
/// A member can't be started, or does not answer.
pub(super) async fn run(options: &Opponents, format: Format) -> Result<Verdict> {
    options.against.iter().try_for_each(|program| check_theirs(program))?;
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
        size: options.size(),
        rate: (options.what == What::Cost).then_some(options.rate),
        seconds: options.seconds(),
        ours: compare(options.what, &runs),
        runs,
    };
    format.print(&report, as_table)?;
    outcome
}

/// Measures all systems in turn, and adds their runs.
async fn all(options: &Opponents, format: Format, runs: &mut Vec<Run>) -> Result<Verdict> {
    for members in &options.members {
        for _ in 0..options.runs {
            for contender in options.contenders() {
                for run in one(options, *members, &contender, format).await? {
                    format.say(&describe(&run));
                    runs.push(run);
                }
            }
        }
    }
    Ok(Verdict::Good)
}

impl Opponents {
    fn size(&self) -> usize {
        let usual = if self.what == What::Asleep { 7168 } else { 1024 };
        self.size.unwrap_or(usual).max(HEADER_BYTES)
    }

    fn seconds(&self) -> f64 {
        self.seconds.unwrap_or(if self.what == What::Rate { 2.0 } else { 10.0 })
    }

    /// This system, and then the others.
    fn contenders(&self) -> Vec<Contender> {
        let others = self.against.iter().map(|program| Program::Theirs(program.clone()));
        std::iter::once(Program::Own).chain(others).map(Contender).collect()
    }
}

impl Contender {
    /// Starts a group on loopback.
    async fn start(
        &self,
        members: usize,
        (mode, ordered): (Mode, bool),
    ) -> Result<(Processes, System)> {
        let spread = Spread::choose(mode)?;
        let launcher = Launcher { program: self.0.clone(), places: Vec::new() };
        let setup = Setup { usual: true, ordered, ..spread.setup(None) };
        let processes = Processes::launch(&launcher, members, 0, &setup).await;
        let processes = processes.with_context(|| format!("cannot start {}", self.name()))?;
        let (name, protection) = match (&self.0, processes.about()) {
            (_, Some(about)) => (about.name.clone(), about.protection.clone()),
            (Program::Theirs(_), None) => (self.name(), "unknown".into()),
            (_, None) => {
                let way = if ordered { "one order" } else { spread.name() };
                (format!("Spinglass, {way}"), "signed and sealed".into())
            }
        };
        let ours = !matches!(self.0, Program::Theirs(_));
        Ok((processes, System { name, protection, ours }))
    }

    fn name(&self) -> String {
        match &self.0 {
            Program::Theirs(path) => {
                path.file_stem().unwrap_or_default().to_string_lossy().into_owned()
            }
            Program::Own | Program::Ours(_) => "Spinglass".into(),
        }
    }
}

/// Measures one system once.
async fn one(
    options: &Opponents,
    members: usize,
    contender: &Contender,
    format: Format,
) -> Result<Vec<Run>> {
    let (mut processes, system) = contender.start(members, (options.mode, options.ordered)).await?;
    let (size, seconds) = (options.size(), options.seconds());
    format.say(&format!("{}: {members} members, {size} B messages", system.name));
    let result = |sender, measured: &Measured| Run {
        system: system.clone(),
        members,
        sender,
        messages_per_second: measured.rate(),
        sustained: measured.is_sustained(),
        cpu_us_per_delivery: measured.processor_us_per_delivery(),
        times: measured.times(),
    };
    let mut runs = Vec::new();
    if options.what == What::Cost {
        let load = Load::for_seconds(seconds, size, options.rate);
        let watched: Vec<usize> = (1..members).collect();
        let measured = measure::run(&mut processes, load, BIN, SETTLE_TIME, &watched).await?;
        runs.push(result(Sender::Steady, &measured));
    } else {
        // The eager sender comes last, since too much of it may leave a group in trouble.
        for sender in [Sender::Steady, Sender::Eager] {
            let mut search = Search::new(&mut processes, size, seconds, format);
            runs.push(result(sender, &search.run(sender).await?));
        }
    }
    processes.end().await;
    tokio::time::sleep(REST_TIME).await;
    Ok(runs)
}

/// Compares our runs with those of the others, for each size of the group and each sender.
fn compare(what: What, runs: &[Run]) -> Vec<Comparison> {
    let mut groups: Vec<(usize, Sender)> = Vec::new();
    for run in runs.iter().filter(|run| run.system.ours) {
        if !groups.contains(&(run.members, run.sender)) {
            groups.push((run.members, run.sender));
        }
    }
    let compared = groups.into_iter().map(|(members, sender)| {
        let ours: Vec<&Run> = runs
            .iter()
            .filter(|run| run.system.ours && run.members == members && run.sender == sender)
            .collect();
        let others: Vec<&Run> =
            runs.iter().filter(|run| !run.system.ours && run.members == members).collect();
        let of_ours = |figure: fn(&Run) -> f64| of(&ours, figure);
        let lowest = |figure: fn(&Run) -> f64| {
            let best = each_system(&others, figure).into_iter().reduce(f64::min)?;
            (what == What::Cost).then_some(of_ours(figure) / best)
        };
        let rate = of_ours(counted);
        let highest = |figure| each_system(&others, figure).into_iter().reduce(f64::max);
        // If no rate of the others counts, their late messages count for them.
        let best = highest(counted).filter(|best| *best > 0.0);
        let best = best.or_else(|| highest(|run| run.messages_per_second));
        let least = ours.iter().map(|run| counted(run)).fold(f64::MAX, f64::min);
        Comparison {
            members,
            sender,
            messages_per_second: rate,
            least_over_median: if rate > 0.0 { least / rate } else { 0.0 },
            cpu_us_per_delivery: of_ours(cpu),
            p50_ms: of_ours(p50),
            p99_ms: of_ours(|run| run.times.p99_ms),
            rate_over_best: best
                .filter(|_| what == What::Rate)
                .map(|best| if best > 0.0 { rate / best } else { 0.0 }),
            p50_over_best: lowest(p50),
            cpu_over_best: lowest(cpu),
        }
    });
    compared.collect()
}

/// A run's rate, if it counts.
fn counted(run: &Run) -> f64 {
    if run.sustained { run.messages_per_second } else { 0.0 }
}

const fn cpu(run: &Run) -> f64 {
    run.cpu_us_per_delivery
}

const fn p50(run: &Run) -> f64 {
    run.times.p50_ms
}

/// The median of a figure.
fn of(runs: &[&Run], figure: fn(&Run) -> f64) -> f64 {
    median(runs.iter().map(|run| figure(run)).collect())
}

/// The median of a figure for each system and sender.
fn each_system(runs: &[&Run], figure: fn(&Run) -> f64) -> Vec<f64> {
    let mut systems: Vec<(&System, Sender)> = Vec::new();
    for run in runs {
        if !systems.contains(&(&run.system, run.sender)) {
            systems.push((&run.system, run.sender));
        }
    }
    let median = |(system, sender): (&System, Sender)| {
        let own = runs.iter().filter(|run| run.system == *system && run.sender == sender);
        of(&own.copied().collect::<Vec<_>>(), figure)
    };
    systems.into_iter().map(median).collect()
}

fn describe(run: &Run) -> String {
    let Times { p50_ms, p99_ms, queued_p50_ms, held_ms, .. } = run.times;
    format!(
        "  {:?} sender, {}: {:.0} messages/s{}, {:.2} us/delivery, p50 {p50_ms:.1} ms, p99 \
         {p99_ms:.1} ms (waiting for the pace {queued_p50_ms:.1} ms, publishing held back up to \
         {held_ms:.1} ms)",
        run.sender,
        run.system.protection,
        run.messages_per_second,
        if run.sustained { "" } else { ", which do not count" },
        run.cpu_us_per_delivery,
    )
}

fn as_table(report: &Report) -> String {
    let header = [
        "system",
        "messages are",
        "members",
        "sender",
        "messages/s",
        "counts",
        "CPU us/del.",
        "p50 ms",
        "p99 ms",
        "queued ms",
        "held ms",
    ];
    let row = |run: &Run| {
        vec![
            run.system.name.clone(),
            run.system.protection.clone(),
            run.members.to_string(),
            format!("{:?}", run.sender).to_lowercase(),
            format!("{:.0}", run.messages_per_second),
            if run.sustained { "yes" } else { "no" }.to_owned(),
            format!("{:.2}", run.cpu_us_per_delivery),
            format!("{:.1}", run.times.p50_ms),
            format!("{:.1}", run.times.p99_ms),
            format!("{:.1}", run.times.queued_p50_ms),
            format!("{:.1}", run.times.held_ms),
        ]
    };
    let rows: Vec<Vec<String>> = report.runs.iter().map(row).collect();
    let mut text = table(&header, &rows);
    for ours in &report.ours {
        let times = |ratio: Option<f64>, what: &str| {
            ratio.map(|ratio| format!(", {ratio:.2} times the best {what}")).unwrap_or_default()
        };
        text += &format!(
            "{} members, {:?} sender: {:.0} messages/s{}{}{}\n",
            ours.members,
            ours.sender,
            ours.messages_per_second,
            times(ours.rate_over_best, "rate of the others"),
            times(ours.p50_over_best, "p50"),
            times(ours.cpu_over_best, "processor time"),
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(name: &str, sender: Sender, rate: f64, sustained: bool) -> Run {
        Run {
            system: System { name: name.into(), protection: String::new(), ours: name == "ours" },
            members: 8,
            sender,
            messages_per_second: rate,
            sustained,
            cpu_us_per_delivery: rate / 100.0,
            times: Times { p50_ms: rate / 1000.0, ..Times::default() },
        }
    }

    #[test]
    fn rates_that_count_are_held_against_the_best_of_the_others() {
        let runs = [
            run("ours", Sender::Steady, 300.0, true),
            run("ours", Sender::Eager, 500.0, false),
            run("ours", Sender::Steady, 200.0, true),
            run("ours", Sender::Steady, 400.0, true),
            run("slow", Sender::Steady, 100.0, true),
            run("fast", Sender::Steady, 150.0, true),
            run("fast", Sender::Eager, 900.0, false),
        ];
        let compared = compare(What::Rate, &runs);
        let [steady, eager] = &compared[..] else { panic!("{compared:?}") };
        assert_eq!((steady.messages_per_second, steady.rate_over_best), (300.0, Some(2.0)));
        assert!((steady.least_over_median - 2.0 / 3.0).abs() < 1e-9);
        assert_eq!((eager.messages_per_second, eager.rate_over_best), (0.0, Some(0.0)));
        assert_eq!(steady.p50_over_best, None, "rates differ");
    }

    #[test]
    fn late_messages_count_for_others_that_have_no_rate() {
        let runs =
            [run("ours", Sender::Steady, 300.0, true), run("late", Sender::Eager, 100.0, false)];
        assert_eq!(compare(What::Rate, &runs)[0].rate_over_best, Some(3.0));
    }

    #[test]
    fn costs_at_one_rate_are_held_against_the_lowest_of_the_others() {
        let runs = [
            run("ours", Sender::Steady, 300.0, true),
            run("slow", Sender::Steady, 600.0, true),
            run("fast", Sender::Steady, 200.0, true),
        ];
        let compared = compare(What::Cost, &runs);
        assert_eq!(compared[0].cpu_over_best, Some(1.5));
        assert_eq!(compared[0].p50_over_best.map(|ratio| (ratio * 10.0).round()), Some(15.0));
        assert_eq!(compared[0].rate_over_best, None, "all have the same");
        assert_eq!(compare(What::Cost, &runs[..1])[0].cpu_over_best, None, "no others");
    }
}
