//! `spinglass lab run`: runs scenarios, and writes their results and reports.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use serde::Serialize;
use spinglass_lab::experiment::{Experiment, Results};
use spinglass_lab::report::{Bar, Report};
use spinglass_lab::run;
use spinglass_lab::scenario::{Extent, built_in, parse};

use crate::output::{Format, Verdict, table};

/// Command-line options of `spinglass lab run`, which runs an experiment described by a scenario
/// file.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  spinglass lab run                                 lists the scenarios
  spinglass lab run figure1 --small                 a little of everything, in seconds
  spinglass lab run figure1                         all of it, in minutes: results/figure1
  spinglass lab run mine.toml --output /tmp/mine    a scenario of your own

Each finished run is kept as a line of runs.csv: after an interruption the command continues there,
unless the scenario has changed. After a change of the program use --again. The report is
report.html, and report.md with its drawings.")]
pub(crate) struct Run {
    /// A scenario's name, or its file
    scenario: Option<String>,
    /// Run a little of everything
    #[arg(long)]
    small: bool,
    /// The directory for results [default: results/NAME, or results/NAME-small]
    #[arg(long, value_name = "FOLDER")]
    output: Option<PathBuf>,
    /// Number of runs at a time [default: the number of processors]
    #[arg(long)]
    threads: Option<usize>,
    /// Repeat finished runs
    #[arg(long)]
    again: bool,
}

/// The summary that `lab run --json` prints: the scenario, its number of runs, and whether each
/// target was met.
#[derive(Debug, Serialize)]
struct Output<'a> {
    scenario: String,
    small: bool,
    runs: usize,
    output: String,
    bars: BTreeMap<&'a str, BarInfo<'a>>,
}

#[derive(Debug, Serialize)]
struct BarInfo<'a> {
    #[serde(flatten)]
    bar: &'a Bar,
    holds: bool,
}

/// The name and TOML text of the scenario selected for `lab run`.
struct Chosen {
    name: String,
    text: String,
}

impl Chosen {
    /// Finds a built-in scenario, or reads a file.
    fn find(scenario: &str) -> Result<Self> {
        if let Some((name, text)) = built_in().find(|(name, _)| *name == scenario) {
            return Ok(Self { name: name.into(), text: text.into() });
        }
        let path = Path::new(scenario);
        if path.extension().is_none_or(|it| it != "toml") {
            bail!(
                "there is no scenario {scenario}: say {}, or a file that ends in .toml",
                names().join(", ")
            );
        }
        let text = fs::read_to_string(path).with_context(|| format!("cannot read {scenario}"))?;
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        Ok(Self { name, text })
    }
}

fn names() -> Vec<&'static str> {
    built_in().map(|(name, _)| name).collect()
}

/// Runs a scenario, or lists the built-in ones.
///
/// # Errors
/// The scenario does not exist or is invalid, or results can't be written.
pub(super) fn run_scenario(options: &Run, format: Format) -> Result<Verdict> {
    let Some(scenario) = &options.scenario else {
        format.print(&names(), |all| format!("scenarios: {}\n", all.join(", ")))?;
        return Ok(Verdict::Good);
    };
    let chosen = Chosen::find(scenario)?;
    let extent = if options.small { Extent::Small } else { Extent::Full };
    let experiment = parse(&chosen.text, extent).with_context(|| scenario.clone())?;
    let suffix = if options.small { "-small" } else { "" };
    let output = options.output.clone();
    let output = output.unwrap_or_else(|| Path::new("results").join(chosen.name.clone() + suffix));
    let results = run_all(options, &chosen, &*experiment, &output, format)?;
    let report = experiment.report(&results);
    let how = format!(
        "Made by `spinglass lab run {scenario}{}`: the same seeds give the same numbers.",
        if options.small { " --small" } else { "" }
    );
    keep(&report, &chosen.name, &how, &output)
        .with_context(|| format!("cannot write the report in {}", output.display()))?;
    print(&report, &chosen, options.small, results.runs().count(), &output, format)?;
    Ok(Verdict::from(report.bars.iter().all(Bar::holds)))
}

/// Runs the experiment's jobs that `runs.csv` has no result for yet, appending each result to that
/// file.
fn run_all(
    options: &Run,
    chosen: &Chosen,
    experiment: &dyn Experiment,
    output: &Path,
    format: Format,
) -> Result<Results> {
    let within = || format!("cannot write in {}", output.display());
    fs::create_dir_all(output).with_context(within)?;
    let (copy, path) = (output.join("scenario.toml"), output.join("runs.csv"));
    // A small run measures less than a full one at the same point of a figure, so the two don't
    // mix.
    let text = format!("# {}\n{}", if options.small { "small" } else { "full" }, chosen.text);
    let is_same = fs::read_to_string(&copy).is_ok_and(|before| before == text);
    let done = match File::open(&path) {
        Ok(file) if is_same && !options.again => run::read(file).unwrap_or_default(),
        _ => Results::default(),
    };
    fs::write(&copy, text).with_context(within)?;
    // Writes the file anew, which drops a line that was cut off.
    let mut file = File::create(&path).with_context(within)?;
    file.write_all(run::HEADER.as_bytes())?;
    for (job, measured) in done.runs() {
        run::write(&mut file, job, measured)?;
    }
    let threads = options.threads.unwrap_or_else(|| {
        std::thread::available_parallelism().map_or(1, std::num::NonZeroUsize::get)
    });
    let bar = format.bar(experiment.jobs().len() as u64);
    bar.set_position(done.runs().count() as u64);
    let results = run::run(experiment, done, threads, |job, measured| {
        run::write(&mut file, job, measured)?;
        bar.inc(1);
        Ok(())
    })?;
    bar.finish_and_clear();
    Ok(results)
}

fn keep(report: &Report, name: &str, how: &str, output: &Path) -> Result<()> {
    let drawings = report.drawings(name).map_err(anyhow::Error::msg)?;
    for (file, svg) in drawings {
        fs::write(output.join(file), svg)?;
    }
    fs::write(output.join("report.md"), report.markdown(name, how))?;
    fs::write(output.join("report.html"), report.page(name, how).map_err(anyhow::Error::msg)?)?;
    Ok(())
}

fn print(
    report: &Report,
    chosen: &Chosen,
    small: bool,
    runs: usize,
    output: &Path,
    format: Format,
) -> Result<()> {
    let it = Output {
        scenario: chosen.name.clone(),
        small,
        runs,
        output: output.display().to_string(),
        bars: report
            .bars
            .iter()
            .map(|bar| (bar.name.as_str(), BarInfo { bar, holds: bar.holds() }))
            .collect(),
    };
    format.print(&it, |it| {
        let rows: Vec<Vec<String>> = report
            .bars
            .iter()
            .map(|bar| {
                let verdict = if bar.holds() { "holds" } else { "DOES NOT HOLD" };
                vec![bar.name.clone(), format!("{:.4}", bar.value), bar.wanted(), verdict.into()]
            })
            .collect();
        let rows = table(&["what", "measured", "was to be", ""], &rows);
        let notes: String = report.notes.iter().map(|note| format!("  {note}\n")).collect();
        format!("{}\n{notes}{rows}{} runs, in {}\n", report.title, it.runs, it.output)
    })
}
