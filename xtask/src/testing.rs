//! `cargo xtask test`: the tests of Rust, Python and the console, with one build of the workspace.
//!
//! The compiler works at low priority while programs are installed and the console is tested, both
//! of which often wait. The Rust tests run after that, as `.config/nextest.toml` schedules them.

use std::path::{Path, PathBuf};
use std::thread;

use anyhow::{Result, ensure};

use crate::count::{Count, announce, announce_words, timed};
use crate::shell::{at_low_priority, cargo, is_there, root, run_shown};
use crate::skips::SkipLog;
use crate::{clients, console, python};

const SLOWEST_SHOWN: usize = 20;
const WORKSPACE: &[&str] = &["--workspace"];

/// Runs all tests and prints `N passed, N failed, N skipped`.
///
/// Missing programs that tests need are installed if possible. `.ci/run` installs the C compiler,
/// which cargo needs before this program exists.
pub(crate) fn all() -> Result<bool> {
    let (mut count, mut beside) = (Count::default(), Count::default());
    let clients = thread::scope(|scope| {
        let clients = scope.spawn(|| install_and_test_console(&mut beside));
        let built = build(&mut count);
        let clients = clients.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        built.and(clients)
    })?;
    count.merge(beside);
    run_rust(&mut count, WORKSPACE, clients.as_deref())?;
    timed("Python package", || test_python(&mut count, &[]))?;
    Ok(count.conclude())
}

/// Runs the Rust tests of one crate. It installs nothing, and skips tests whose prerequisites are
/// missing.
pub(crate) fn one_crate(name: &str) -> Result<bool> {
    let folder = if name == "xtask" { root() } else { root().join("crates") }.join(name);
    ensure!(
        folder.join("Cargo.toml").exists(),
        "there is no crate {name:?}: see the folder crates"
    );
    ensure!(name != "spinglass-python", "its tests are in Python: run `cargo xtask python`");
    let mut count = Count::default();
    run_rust(&mut count, &["--package", name], clients::installed().as_deref())?;
    Ok(count.conclude())
}

/// `cargo xtask python`: runs only the checks and tests of the Python package.
pub(crate) fn python_alone(pytest_arguments: &[&str]) -> Result<bool> {
    let mut count = Count::default();
    test_python(&mut count, pytest_arguments)?;
    crate::checks::check_python(&mut count)?;
    Ok(count.conclude() && count.passed > 0)
}

/// Runs `cargo xtask reference`: regenerates the reference pages by running their tests with
/// `UPDATE_REFERENCE=1`.
pub(crate) fn update_reference() -> Result<bool> {
    let mut command = cargo(&["test", "--workspace", "--test", "all", "reference_page_matches"]);
    Ok(run_shown(command.env("UPDATE_REFERENCE", "1"))?.success)
}

/// Installs the external programs and client libraries that tests need, and tests the web console.
/// Returns the client libraries' folder.
fn install_and_test_console(count: &mut Count) -> Result<Option<PathBuf>> {
    let missing = timed("programs", clients::install)?;
    let name = format!("programs that tests run: apt-get install {}", missing.join(" "));
    count.requirement(&name, missing.is_empty());
    let python = timed("clients", clients::python)?;
    count.requirement("clients in Python and Node.js, and the console's tests", python.is_some());
    if let Some(clients) = &python {
        timed("console", || console::test(clients, count))?;
    }
    Ok(python)
}

fn build(count: &mut Count) -> Result<()> {
    let (name, command) =
        ("build of the tests", cargo(&["test", "--no-run", "--workspace", "--tests"]));
    announce(name, &command);
    count.one(name, timed(name, || run_shown(&mut at_low_priority(&command)))?.success);
    Ok(())
}

/// Runs the Rust tests and doctests of these packages. Examples are not built as programs, since no
/// test runs them.
fn run_rust(count: &mut Count, packages: &[&str], clients: Option<&Path>) -> Result<()> {
    // Enough for all groups of `.config/nextest.toml`, which set the real limits.
    let at_once = (thread::available_parallelism().map_or(1, usize::from) + 7).to_string();
    let runner: &[&str] = if is_there("cargo-nextest", "--version") {
        // This level also names the ignored tests.
        &["nextest", "run", "--status-level", "skip", "--test-threads", &at_once]
    } else {
        &["test"]
    };
    let has_library = |name: &&str| root().join("crates").join(name).join("src/lib.rs").exists();
    let has_docs = packages == WORKSPACE || packages.iter().any(has_library);
    let stages = [
        Some(("tests", [runner, packages, &["--tests"]].concat())),
        has_docs.then(|| ("documentation tests", [&["test", "--doc"], packages].concat())),
    ];
    for (name, arguments) in stages.into_iter().flatten() {
        let mut command = cargo(&arguments);
        command.arg("--no-fail-fast");
        command.envs(clients.map(|clients| ("SPINGLASS_CLIENTS", clients)));
        command.env_remove("NEXTEST_RETRIES");
        let log = SkipLog::attach(&mut command)?;
        announce(name, &command);
        let finished = timed(name, || run_shown(&mut command))?;
        for (seconds, test) in slowest(&finished.stderr) {
            println!("xtask: slowest: {seconds:6.1} s  {test}");
        }
        count.add_run(name, &finished);
        count.reclassify(log.read()?);
    }
    Ok(())
}

/// The slowest tests that passed, with their seconds, from nextest's output.
fn slowest(lines: &[String]) -> Vec<(f64, &str)> {
    let timed = lines.iter().filter_map(|line| {
        let (seconds, test) = line.trim().strip_prefix("PASS [")?.split_once("s] ")?;
        Some((seconds.trim().parse().ok()?, test.rsplit(") ").next()?))
    });
    let mut tests: Vec<(f64, &str)> = timed.collect();
    tests.sort_by(|a, b| b.0.total_cmp(&a.0));
    tests.truncate(SLOWEST_SHOWN);
    tests
}

fn test_python(count: &mut Count, pytest_arguments: &[&str]) -> Result<()> {
    announce_words("Python package", "cargo xtask python");
    let Some(tools) = python::prepare(count)? else { return Ok(()) };
    let tests = run_shown(tools.module(python::PYTEST).args(pytest_arguments))?;
    count.add_run("tests of the Python package", &tests);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slow_test_summary_is_sorted_by_descending_duration_and_truncated() {
        let line = |seconds| format!("    PASS [ {seconds:3}.500s] (  7/30) all test_{seconds}");
        let lines: Vec<String> = (0..30).map(line).chain(["Compiling".into()]).collect();
        let tests = slowest(&lines);
        assert_eq!((tests.len(), tests[0]), (SLOWEST_SHOWN, (29.5, "all test_29")));
    }
}
