//! Runs a selection of the Rust tests: with nextest, as `.config/nextest.toml` schedules them, or
//! else with `cargo test`.

use std::path::Path;
use std::thread;

use anyhow::{Result, ensure};

use crate::count::{Count, announce};
use crate::profile::Profile;
use crate::selection::Selection;
use crate::shell::{is_there, run_for_data, run_shown};
use crate::skips::SkipLog;
use crate::times::{self, TestTime, TimeLog};

/// How many tests of the groups that mostly wait run at once, by `.config/nextest.toml`.
const WAITING_TESTS: usize = 12 + 8;
pub(crate) const SLOWEST_SHOWN: usize = 20;

/// Builds the selected tests and runs them. `clients` is the folder of the client libraries.
pub(crate) fn build_and_run(
    profile: Profile,
    selection: &Selection<'_>,
    clients: Option<&Path>,
    count: &mut Count,
) {
    if count.stage("build", |_| build(profile, selection)).is_some() {
        count.stage("tests", |count| run(profile, selection, clients, count));
    }
}

/// Builds the selected tests, and checks that each filter matches one.
fn build(profile: Profile, selection: &Selection<'_>) -> Result<()> {
    let words = [&["test"][..], &selection.targets(), &["--", "--list"]].concat();
    let listed = run_for_data(&mut profile.cargo(&words))?;
    ensure!(listed.success, "the tests do not build");
    let names = || listed.stdout.iter().filter_map(|line| line.strip_suffix(": test"));
    ensure!(names().next().is_some(), "there are no such tests");
    for filter in &selection.filters {
        ensure!(names().any(|name| name.contains(filter)), "no test has {filter:?} in its name");
    }
    Ok(())
}

/// Runs the selected tests, and prints the slowest.
pub(crate) fn run(
    profile: Profile,
    selection: &Selection<'_>,
    clients: Option<&Path>,
    count: &mut Count,
) -> Result<()> {
    let has_nextest = is_there("cargo-nextest", "--version");
    let verb: &[&str] = if has_nextest { &["nextest", "run"] } else { &["test"] };
    let mut command = profile.cargo(&[verb, &selection.targets(), &["--no-fail-fast"]].concat());
    if has_nextest {
        command.args((profile == Profile::Sweep).then_some("--profile=sweep"));
        // This level names the ignored tests, but also those that a filter leaves out.
        command.args(selection.filters.is_empty().then_some("--status-level=skip"));
    }
    if !selection.shows_output && has_nextest {
        let at_once = thread::available_parallelism().map_or(1, usize::from) + WAITING_TESTS;
        command.arg(format!("--test-threads={at_once}"));
    }
    command.arg("--").args(&selection.filters);
    if selection.shows_output {
        command.arg("--nocapture").env("RUST_TEST_THREADS", "1");
    }
    command.envs(clients.map(|clients| ("SPINGLASS_CLIENTS", clients)));
    command.env_remove("NEXTEST_RETRIES");
    let skip_log = SkipLog::attach(&mut command)?;
    let name = selection.only.as_ref().map_or("workspace", |only| &only.name);
    let time_log = TimeLog::attach(&mut command, name)?;
    announce("tests", &command);
    let skipped = count.skipped;
    count.add_run("tests", &run_shown(&mut command)?);
    if !selection.filters.is_empty() {
        // Nextest counts the tests that a filter leaves out as skipped.
        count.skipped = skipped;
    }
    count.reclassify(skip_log.read()?);
    print_slowest(&time_log)
}

fn print_slowest(log: &TimeLog) -> Result<()> {
    let tests = log.finish()?;
    let by_processor = slowest(&tests, |test| test.processor);
    let by_elapsed = slowest(&tests, |test| test.elapsed);
    for (kind, tests) in [("processor", by_processor), ("elapsed", by_elapsed)] {
        if tests.len() > 1 {
            let (file, table) = (log.0.display(), times::table(tests));
            print!("xtask: the tests with the most {kind} time (all are in {file}):\n{table}");
        }
    }
    Ok(())
}

/// The tests with the most `seconds`, among those with at least one.
pub(crate) fn slowest(tests: &[TestTime], seconds: fn(&TestTime) -> f64) -> Vec<&TestTime> {
    let mut tests: Vec<&TestTime> = tests.iter().filter(|test| seconds(test) >= 1.0).collect();
    tests.sort_by(|a, b| seconds(b).total_cmp(&seconds(a)));
    tests.truncate(SLOWEST_SHOWN);
    tests
}
