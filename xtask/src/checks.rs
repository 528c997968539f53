//! `cargo xtask test`: runs every check.
//!
//! The compiler works at low priority while programs are installed and the console is tested, both
//! of which often wait. The Rust tests run after that, as `.config/nextest.toml` schedules them.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::Instant;

use anyhow::Result;

use crate::shell::{Finished, at_low_priority, cargo, is_there, root, run_shown};
use crate::skips::{self, SkipLog};
use crate::{clients, console, macos, python, release, tidy};

/// The results of tests and checks so far.
#[derive(Debug, Default)]
struct Count {
    passed: u64,
    failed: u64,
    skipped: u64,
    /// The names of what failed.
    failures: Vec<String>,
    /// The tests and checks that lacked a requirement, each with that requirement.
    skips: Vec<String>,
}

impl Count {
    fn one(&mut self, name: &str, success: bool) {
        if success {
            self.passed += 1;
        } else {
            self.failed += 1;
            self.failures.push(name.into());
            eprintln!("xtask: {name} failed");
        }
    }

    /// Counts a requirement of later checks. A missing one fails under `.ci/run`.
    fn requirement(&mut self, name: &str, is_met: bool) {
        if is_met || skips::are_failures() {
            self.one(name, is_met);
        } else {
            self.skipped += 1;
            self.skips.push(name.into());
        }
    }

    /// Counts tests as skipped that their runner has counted as passed.
    fn reclassify(&mut self, skips: Vec<String>) {
        self.passed = self.passed.saturating_sub(skips.len() as u64);
        self.skipped += skips.len() as u64;
        self.skips.extend(skips);
    }

    fn merge(&mut self, other: Self) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
        self.failures.extend(other.failures);
        self.skips.extend(other.skips);
    }

    /// Adds the results of a test runner. One that fails without any counts as one failure.
    fn add_run(&mut self, name: &str, finished: &Finished) {
        let (before, failures) = (self.failed, self.failures.len());
        for line in finished.stdout.iter().chain(&finished.stderr) {
            if let Some(counts) = closing_line(line) {
                self.merge(counts);
            }
        }
        if !finished.success && self.failed == before {
            self.one(name, false);
        }
        if self.failed > before && self.failures.len() == failures {
            self.failures.push(name.into());
        }
    }

    /// Prints the counts, and what failed: its own lines may be far above. True if nothing did.
    fn conclude(&self) -> bool {
        for skip in &self.skips {
            println!("Skipped: {skip}");
        }
        println!("{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped);
        if self.failed > 0 {
            println!("Failed: {}.", self.failures.join(", "));
        }
        self.failed == 0
    }
}

/// Parses the last line of a test runner: nextest's, pytest's or the standard harness's.
fn closing_line(line: &str) -> Option<Count> {
    // Nextest indents the harness's line of each try that failed, and counts the test itself.
    let is_closing = line.starts_with("test result:")
        || (line.starts_with("==") && line.ends_with("==") && line.contains(" in "))
        || (line.trim().starts_with("Summary [") && line.contains("tests run:"));
    if !is_closing {
        return None;
    }
    let words: Vec<&str> =
        line.split(|c: char| !c.is_alphanumeric()).filter(|w| !w.is_empty()).collect();
    let number_before = |word: &str| {
        let place = words.iter().position(|w| *w == word)?;
        words.get(place.checked_sub(1)?)?.parse::<u64>().ok()
    };
    Some(Count {
        passed: number_before("passed").unwrap_or(0),
        failed: number_before("failed").unwrap_or(0),
        skipped: number_before("skipped").or_else(|| number_before("ignored")).unwrap_or(0),
        ..Count::default()
    })
}

/// Runs every check and prints `N passed, N failed, N skipped`.
///
/// Missing programs that tests need are installed if possible. `.ci/run` installs the C compiler,
/// which cargo needs before this program exists.
pub(crate) fn test() -> Result<bool> {
    let nextest = is_there("cargo-nextest", "--version");
    let (mut count, mut beside) = (Count::default(), Count::default());
    let clients = thread::scope(|scope| {
        let clients = scope.spawn(|| install_and_check_console(&mut beside));
        let compiled = compile(&mut count);
        let clients = clients.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        compiled.and(clients)
    })?;
    count.merge(beside);
    run_tests(&mut count, nextest, clients.as_deref())?;
    timed("Python package", || check_python(&mut count, &[]))?;
    Ok(count.conclude())
}

/// Installs programs and clients, and runs the checks that need no Rust. Returns the folder with
/// the clients.
fn install_and_check_console(count: &mut Count) -> Result<Option<PathBuf>> {
    let missing = timed("programs", clients::install)?;
    let name = match missing.as_slice() {
        [] => "programs that tests run".into(),
        missing => format!("programs that tests run: apt-get install {}", missing.join(" ")),
    };
    count.requirement(&name, missing.is_empty());
    let python = timed("clients", clients::python)?;
    count.requirement("clients in Python and Node.js, and the console's checks", python.is_some());
    if let Some(clients) = &python {
        let mut ruff = Command::new(clients.join("bin/ruff"));
        ruff.args(["check", "--no-cache"]).args(LINTED_PYTHON).current_dir(root());
        announce_words("lints of Python", &format!("ruff check {}", LINTED_PYTHON.join(" ")));
        count.one("lints of Python", run_shown(&mut ruff)?.success);
        announce_words("console", "cargo xtask console --check");
        for (name, passes) in timed("console", || console::check(clients))? {
            count.one(name, passes);
        }
    }
    Ok(python)
}

/// Runs the checks of the Rust sources, and builds the tests.
fn compile(count: &mut Count) -> Result<()> {
    tidy_into(count)?;
    let build = [&["test", "--no-run"], TESTED].concat();
    let steps: [(&str, &[&str]); 4] = [
        ("formatting", &["fmt", "--all", "--check"]),
        ("lints", &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
        ("documentation", &["doc", "--workspace", "--no-deps"]),
        ("build of the tests", &build),
    ];
    for (name, arguments) in steps {
        let mut command = cargo(arguments);
        command.env("RUSTDOCFLAGS", "-D warnings");
        announce(name, &command);
        count.one(name, timed(name, || run_shown(&mut at_low_priority(&command)))?.success);
    }
    match timed("macOS", macos::check)? {
        Some(compiles) => count.one("the library compiles for macOS", compiles),
        None => count.requirement("macOS: rustup target add aarch64-apple-darwin", false),
    }
    announce_words("packages", "cargo xtask release --check --quick");
    count.one("packages", timed("packages", || release::release(&["--check", "--quick"]))?);
    Ok(())
}

fn run_tests(count: &mut Count, nextest: bool, clients: Option<&Path>) -> Result<()> {
    // Enough for both groups of `.config/nextest.toml`, which set the real limits.
    let at_once = (thread::available_parallelism().map_or(1, usize::from) + 4).to_string();
    let runner: &[&str] = if nextest {
        // This level also names the ignored tests.
        &["nextest", "run", "--status-level", "skip", "--test-threads", &at_once]
    } else {
        &["test"]
    };
    let tests = [runner, TESTED, &["--no-fail-fast"]].concat();
    for (name, arguments) in [("tests", tests.as_slice()), ("documentation tests", DOC_TESTS)] {
        let mut command = cargo(arguments);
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

/// Runs a stage, and prints how long it took.
fn timed<T>(name: &str, stage: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = stage();
    println!("xtask: {name}: took {} s", start.elapsed().as_secs());
    result
}

const SLOWEST_SHOWN: usize = 20;
/// The targets with tests. Clippy checks the examples, which no test runs as programs.
const TESTED: &[&str] = &["--workspace", "--tests"];
const LINTED_PYTHON: &[&str] = &[
    "crates/spinglass-cli/tests/clients/with_libreoffice.py",
    "crates/spinglass-cli/tests/guard",
    "crates/spinglass-cli/tests/mqtt",
    "crates/spinglass-cli/tests/services",
    "opponents/bind",
    "opponents/etcd",
    "tests/objects",
    "tests/released/13de4b8a",
    "tests/released/be049dba",
];
const DOC_TESTS: &[&str] = &["test", "--workspace", "--doc", "--no-fail-fast"];

fn announce(name: &str, command: &Command) {
    let words = command.get_args().map(|word| word.to_string_lossy());
    announce_words(name, &format!("cargo {}", words.collect::<Vec<_>>().join(" ")));
}

fn announce_words(name: &str, words: &str) {
    println!("xtask: {name}: {words}");
}

/// `cargo xtask reference`: has the tests of the generated pages write them.
pub(crate) fn update_reference() -> Result<bool> {
    let mut command = cargo(&["test", "--workspace", "--test", "all", "reference_is_current"]);
    Ok(run_shown(command.env("UPDATE_REFERENCE", "1"))?.success)
}

/// `cargo xtask python`: runs only the checks of the Python package.
pub(crate) fn python_alone(pytest_arguments: &[&str]) -> Result<bool> {
    let mut count = Count::default();
    check_python(&mut count, pytest_arguments)?;
    Ok(count.conclude() && count.passed > 0)
}

fn check_python(count: &mut Count, pytest_arguments: &[&str]) -> Result<()> {
    announce_words("Python package", "cargo xtask python");
    let tools = python::Tools::install()?;
    count.requirement("Python 3.11 or later, with the package's tools", tools.is_some());
    let Some(tools) = tools else { return Ok(()) };
    let is_built = python::build_in_place()?;
    count.one("build of the Python module", is_built);
    if is_built {
        for (name, arguments) in python::CHECKS {
            count.one(name, run_shown(&mut tools.module(arguments))?.success);
        }
        let tests = run_shown(tools.module(python::PYTEST).args(pytest_arguments))?;
        count.add_run("tests of the Python package", &tests);
    }
    Ok(())
}

/// `cargo xtask tidy`: runs only the checks of the sources.
pub(crate) fn tidy_alone() -> Result<bool> {
    let mut count = Count::default();
    tidy_into(&mut count)?;
    Ok(count.conclude())
}

fn tidy_into(count: &mut Count) -> Result<()> {
    for (name, faults) in tidy::all()? {
        println!("xtask: tidy: {name}");
        for fault in &faults {
            eprintln!("  {fault}");
        }
        count.one(name, faults.is_empty());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_without_its_requirement_is_skipped_and_not_passed() {
        let stdout = vec!["test result: ok. 7 passed; 0 failed; 1 ignored".to_owned()];
        let mut count = Count::default();
        count.add_run("tests", &Finished { stdout, stderr: Vec::new(), success: true });
        count.reclassify(vec!["a: needs root".into(), "b: needs dig".into()]);
        assert_eq!((count.passed, count.failed, count.skipped), (5, 0, 3));
        assert_eq!(count.skips.len(), 2);
    }

    #[test]
    fn the_slowest_tests_come_first() {
        let line = |seconds| format!("    PASS [ {seconds:3}.500s] (  7/30) all test_{seconds}");
        let lines: Vec<String> = (0..30).map(line).chain(["Compiling".into()]).collect();
        let tests = slowest(&lines);
        assert_eq!((tests.len(), tests[0]), (SLOWEST_SHOWN, (29.5, "all test_29")));
    }

    #[test]
    fn closing_lines_are_read() {
        let read = |line| closing_line(line).map(|c| (c.passed, c.failed, c.skipped));
        let nextest =
            "     Summary [   1.20s] 12 tests run: 10 passed (1 slow), 2 failed, 3 skipped";
        assert_eq!(read(nextest), Some((10, 2, 3)));
        let harness = "test result: ok. 7 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out";
        assert_eq!(read(harness), Some((7, 0, 1)));
        assert_eq!(read("=== 1 failed, 60 passed, 2 skipped in 27.30s ==="), Some((60, 1, 2)));
        assert_eq!(read("3 passed"), None);
        assert_eq!(read("    test result: FAILED. 0 passed; 1 failed; 0 ignored"), None);
    }
}
