//! `cargo xtask bars`: runs the real programs, and compares their figures with targets.
//!
//! `xtask/bars.toml` lists the benchmarks (bars) with their commands, figures and targets. A
//! command prints a report in JSON, from which the figures are read. With `--record`, the results
//! go to a file, from which the tables of the manual are generated.

mod bugs;
mod catalogue;
mod figure;
mod measurements;
mod program;
mod results;
mod tables;
mod verdicts;

use anyhow::{Result, bail, ensure};
use serde_json::Value;

use catalogue::{Bar, Run};
pub(crate) use figure::Line;
use program::{Build, Outcome};
use results::{Results, Source};
pub(crate) use tables::faults as stale_tables;

/// The current name of a renamed benchmark, and its former name, which still works.
const FORMER: (&str, &str) = ("console.agents", "doors.console");

const OPTIONS: [&str; 5] = ["--list", "--quick", "--as-tests", "--record", "--tables"];

/// Runs the named benchmarks (bars), or lists them. Returns `false` if any misses its target.
pub(crate) fn bars(words: &[&str]) -> Result<bool> {
    let (options, names): (Vec<&str>, Vec<&str>) = words.iter().partition(|w| w.starts_with('-'));
    if let Some(unknown) = options.iter().find(|word| !OPTIONS.contains(word)) {
        bail!("no option {unknown}: there are {}", OPTIONS.join(", "));
    }
    let [list, quick, as_tests, record, only_tables] = OPTIONS.map(|it| options.contains(&it));
    let bars = catalogue::load()?;
    if list {
        for Bar { name, about, runs } in &bars {
            let quick = if runs.iter().any(|run| run.quick.is_some()) { "quick" } else { "" };
            println!("{name:<18} {quick:<6} {about}");
        }
        return Ok(true);
    }
    if only_tables {
        return tables::update(&bars, &Results::load()?).map(|()| true);
    }
    ensure!(!(record && (quick || as_tests)), "--record takes only full runs of optimised builds");
    let all = || bars.iter().flat_map(|bar| &bar.runs);
    if let Some(unknown) = names.iter().find(|it| !all().any(|run| is_named(&run.name, it))) {
        bail!("no bar {unknown}: see cargo xtask bars --list");
    }
    let runs: Vec<_> = all()
        .filter(|run| names.is_empty() || names.iter().any(|filter| is_named(&run.name, filter)))
        .filter_map(|run| {
            let program = if quick { run.quick.as_ref()? } else { &run.full };
            Some((run, program, if as_tests { Build::Tests } else { run.build }))
        })
        .collect();
    let source = record.then(Source::current).transpose()?;
    program::prepare(runs.iter().map(|(_, program, build)| (*program, *build)))?;
    let mut good = true;
    for (run, program, build) in &runs {
        eprintln!("xtask: {}: {program}", run.name);
        match program.run(&run.name, *build) {
            Ok(Outcome::Verdict(passes)) => good &= passes,
            Ok(Outcome::Report(report)) => {
                good &= print_figures(run, &report);
                if let Some(source) = &source {
                    // Saving after each run keeps the results of an interrupted series.
                    let mut results = Results::load()?;
                    results.record(run, &report, source)?;
                    tables::update(&bars, &results)?;
                }
            }
            Err(error) => {
                eprintln!("  {error:#}");
                println!("{}", Line::missing(&run.name, "no report"));
                good = false;
            }
        }
    }
    if record && runs.iter().any(|(run, ..)| is_named(&run.name, "deployed")) {
        tables::draw_plots()?;
    }
    Ok(good)
}

/// Whether `filter` is this name or a prefix of whole parts, such as `core` for `core.loss.20`.
fn is_named(name: &str, filter: &str) -> bool {
    let is = |name: &str| {
        name == filter || name.strip_prefix(filter).is_some_and(|rest| rest.starts_with('.'))
    };
    is(name) || (name == FORMER.0 && is(FORMER.1))
}

/// Prints a line for each figure of a run. Returns whether all meet their targets.
fn print_figures(run: &Run, report: &Value) -> bool {
    let context = figure::context(report, &run.context);
    let mut good = true;
    for figure in &run.figures {
        good &= figure.line(&run.name, report, &context).print();
    }
    good
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shell::root;

    #[test]
    fn benchmarks_are_selected_by_full_name_or_family_prefix() {
        assert!(is_named("core.loss.20", "core") && is_named("core.loss.20", "core.loss"));
        assert!(!is_named("core.perturb", "core.per"));
        assert!(is_named("console.agents", "console") && is_named("console.agents", "doors"));
        assert!(is_named("console.agents", "doors.console"));
        assert!(!is_named("console.fleet", "doors"));
    }

    #[test]
    fn every_benchmark_is_listed_in_the_documentation() {
        let read = |page| std::fs::read_to_string(root().join(page)).unwrap();
        let text = tables::PAGES.map(read).concat();
        for Bar { name, .. } in catalogue::load().unwrap() {
            let is_listed = ['`', '.'].iter().any(|end| text.contains(&format!("`{name}{end}")));
            assert!(is_listed, "no page of docs/lab names {name}");
        }
    }
}
