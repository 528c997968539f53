//! The bars of the source tree: its promises to users who upgrade, to readers and to developers.
//!
//! `house.loop` and `house.program` measure this tree and the released commit on the same machine,
//! one after the other. `core.bugs` and `security.threats` show that all bugs are caught.
//!
//! Two more promises are shown by hand: a new call with a message and a counter touches at most six
//! files, and a reader who is new to the project finds the answers to the four questions of
//! ARCHITECTURE.md in the code, each within five minutes.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::PathBuf;
use std::time::{Instant, SystemTime};

use anyhow::{Context as _, Result, ensure};
use serde_json::json;

use super::figure::{Figure, Line, Target};
use crate::shell::{Finished, cargo, root, run_quietly};
use crate::tidy::{Source, riddles, source_files};
use crate::upgrade::programs::{RELEASES, Released, target};
use crate::{supply, upgrade};

/// Maximum share of comment lines that begin with a bare pronoun.
const RIDDLES_PERCENT_MAX: f64 = 0.2;
/// The switch for deliberate bugs.
const SWITCH: &str = "spinglass_bug";
/// The file that a developer changes, and the tests to run then.
const CHANGED: &str = "crates/spinglass-core/src/lib.rs";
const TESTS: [&str; 5] = ["test", "--package", "spinglass-core", "--package", "spinglass-sim"];
/// Maximum time of these tests, build included, over that of the released commit.
const LOOP_RATIO_MAX: f64 = 0.5;
/// Maximum time of a clean build over that of the released commit. Builds of one tree differ by a
/// few percent, so "no slower" allows for 5 %.
const PROGRAM_RATIO_MAX: f64 = 1.05;
/// The figure of `doors.program` that tells the time of a clean build.
const BUILD_SECONDS: &str = "BAR doors.program.build_seconds ";

/// Runs mixed fleets, with a group key and with certificates.
pub(super) fn run_upgrade(bar: &str) -> Result<bool> {
    let good = upgrade::upgrade(&[])?;
    let verdict = if good { "passes" } else { "fails" };
    println!("{}", Line::yes_or_no(bar.to_owned(), verdict, "passes", String::new()));
    Ok(good)
}

/// Counts comment lines that begin with a bare pronoun, which `cargo xtask tidy` refuses.
pub(super) fn run_comments(bar: &str) -> Result<bool> {
    let sources = product()?;
    let lines = sources.iter().flat_map(|source| source.text.lines());
    let comments = lines.filter(|line| line.trim_start().starts_with("//")).count();
    let found: usize = sources.iter().map(|source| riddles(source).len()).sum();
    let percent = 100.0 * found as f64 / comments as f64;
    let context = format!("lines={found} of {comments}");
    let line = Line::at_most(format!("{bar}.percent"), percent, RIDDLES_PERCENT_MAX, context);
    println!("{line}");
    Ok(line.passes)
}

/// Counts lines with switches for deliberate bugs.
pub(super) fn run_bugs(bar: &str) -> Result<bool> {
    let sources = product()?;
    let lines = sources.iter().flat_map(|source| source.text.lines());
    let found = lines.filter(|line| line.contains(SWITCH)).count();
    let context = format!("files={}", sources.len());
    let line = Line::at_most(format!("{bar}.lines"), found as f64, 0.0, context);
    println!("{line}");
    Ok(line.passes)
}

/// The source files in `crates/*/src`.
fn product() -> Result<Vec<Source>> {
    let mut sources = source_files()?;
    sources.retain(|source| {
        let folders: Vec<_> = source.path.iter().take(3).collect();
        matches!(folders.as_slice(), [first, _, third] if *first == "crates" && *third == "src")
    });
    ensure!(!sources.is_empty(), "there are no source files");
    Ok(sources)
}

/// Measures how long a developer waits for the tests of core and simulator after a change in core.
///
/// The target holds for `same_tests`: the build, and a run of the tests that both trees have. That
/// is the whole wait, for the same work on both sides, so a new test does not count as a slower
/// loop. Two ratios are only reported: `build` is the build alone, and `all_tests` adds the tests
/// that only one of the trees has, of which this one has more.
pub(super) fn run_loop(bar: &str) -> Result<bool> {
    let (released, today) = trees()?;
    let (old_tests, tests) = (released.tests()?, today.tests()?);
    let old = released.time_loop(&missing(&old_tests, &tests))?;
    let new = today.time_loop(&missing(&tests, &old_tests))?;
    let most = Target::AtMost(LOOP_RATIO_MAX);
    let good = compare(bar, "same_tests", most, new.same_tests, old.same_tests);
    compare(bar, "build", Target::Report, new.build, old.build);
    compare(bar, "all_tests", Target::Report, new.all_tests, old.all_tests);
    let context = format!("tests={} released_tests={}", tests.len(), old_tests.len());
    let failed = Line::at_most(format!("{bar}.failed"), new.failed as f64, 0.0, context);
    println!("{failed}");
    Ok(good && failed.passes)
}

/// Measures a clean build of the program that the README's first command runs.
pub(super) fn run_program(bar: &str) -> Result<bool> {
    let (released, today) = trees()?;
    let old = released.clean_build()?;
    let new = today.clean_build()?;
    Ok(compare(bar, "build", Target::AtMost(PROGRAM_RATIO_MAX), new, old))
}

/// Prints this tree's seconds over those of the released commit, and judges the ratio.
fn compare(bar: &str, name: &'static str, target: Target, new: f64, old: f64) -> bool {
    let context = format!("seconds={new:.1} released_seconds={old:.1}");
    let figure = Figure { name, at: "/ratio", target };
    let line = figure.measure(bar, &json!({"ratio": new / old}), &context);
    println!("{line}");
    line.passes
}

/// The tests whose function `others` lacks. The same test may be in another module there.
fn missing<'a>(tests: &'a [String], others: &[String]) -> Vec<&'a str> {
    let others: BTreeSet<&str> = others.iter().map(|test| function(test)).collect();
    tests.iter().map(String::as_str).filter(|test| !others.contains(function(test))).collect()
}

/// The name of a test without its module.
fn function(test: &str) -> &str {
    test.rsplit("::").next().unwrap_or(test)
}

/// A tree to measure.
#[derive(Debug)]
struct Tree {
    source: PathBuf,
    /// Cargo's target folder.
    target: PathBuf,
}

/// The seconds of a developer's loop, and the number of tests that failed.
#[derive(Debug)]
struct Loop {
    /// The build of the tests after a change.
    build: f64,
    /// The build, and a run of the tests that both trees have.
    same_tests: f64,
    /// The build, and a run of all tests.
    all_tests: f64,
    failed: usize,
}

/// The released commit, and this tree.
fn trees() -> Result<(Tree, Tree)> {
    let target = target()?;
    let released = Released::below(&target, RELEASES[0]);
    released.unpack()?;
    let released = Tree { source: released.source, target: released.target };
    Ok((released, Tree { source: root(), target }))
}

impl Tree {
    /// Runs cargo, and measures the seconds.
    fn cargo(&self, words: &[&str]) -> Result<(f64, Finished)> {
        eprintln!("xtask: {}: cargo {}", self.source.display(), words.join(" "));
        let mut command = cargo(words);
        command.current_dir(&self.source).env("CARGO_TARGET_DIR", &self.target);
        let begun = Instant::now();
        let finished = run_quietly(&mut command)?;
        Ok((begun.elapsed().as_secs_f64(), finished))
    }

    /// Builds the tests of core and simulator, and lists them.
    fn tests(&self) -> Result<Vec<String>> {
        let (_, listed) = self.cargo(&[&TESTS[..], &["--", "--list"]].concat())?;
        ensure!(listed.success, "the tests do not build:\n{}", listed.stderr.join("\n"));
        let names = listed.stdout.iter().filter_map(|line| line.strip_suffix(": test"));
        // Documentation tests have spaces in their names, and can't be chosen by them.
        Ok(names.filter(|name| !name.contains(' ')).map(str::to_owned).collect())
    }

    /// Marks a file of the core as changed, and measures the loop. `only` are the tests that the
    /// other tree lacks.
    fn time_loop(&self, only: &[&str]) -> Result<Loop> {
        let changed = self.source.join(CHANGED);
        File::options().append(true).open(changed)?.set_modified(SystemTime::now())?;
        let (build, built) = self.cargo(&[&TESTS[..], &["--no-run"]].concat())?;
        ensure!(built.success, "the tests do not build:\n{}", built.stderr.join("\n"));
        let skipped: Vec<&str> = only.iter().flat_map(|test| ["--skip", test]).collect();
        let (same, failed) = self.time_tests(&skipped)?;
        let same_tests = build + same;
        if only.is_empty() {
            return Ok(Loop { build, same_tests, all_tests: same_tests, failed });
        }
        let (others, more_failed) = self.time_tests(only)?;
        Ok(Loop { build, same_tests, all_tests: same_tests + others, failed: failed + more_failed })
    }

    /// Runs the chosen tests. Returns the seconds, and the number of tests that failed.
    fn time_tests(&self, chosen: &[&str]) -> Result<(f64, usize)> {
        let words = [&TESTS[..], &["--no-fail-fast", "--", "--exact"], chosen].concat();
        let (seconds, ran) = self.cargo(&words)?;
        let is_failure = |line: &&String| line.starts_with("test ") && line.ends_with(" FAILED");
        let failures: Vec<&String> = ran.stdout.iter().filter(is_failure).collect();
        failures.iter().for_each(|line| eprintln!("  {line}"));
        let is_over = ran.success || !failures.is_empty();
        ensure!(is_over, "the tests do not run:\n{}", ran.stderr.join("\n"));
        Ok((seconds, failures.len()))
    }

    /// Measures a clean build by the tree's own bar `doors.program`, without the downloads.
    fn clean_build(&self) -> Result<f64> {
        let (_, fetched) = self.cargo(&["fetch", "--locked", "--target", &supply::host()?])?;
        ensure!(fetched.success, "cargo can't download:\n{}", fetched.stderr.join("\n"));
        let bar =
            ["run", "--quiet", "--locked", "--package", "xtask", "--", "bars", "doors.program"];
        let (_, measured) = self.cargo(&bar)?;
        let figure = measured.stdout.iter().find_map(|line| line.strip_prefix(BUILD_SECONDS));
        let seconds = figure.and_then(|figure| figure.split(' ').next()?.parse().ok());
        seconds.with_context(|| format!("no clean build:\n{}", measured.stderr.join("\n")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_the_same_in_another_module() {
        let tests = ["a::b::one", "two", "c::three"].map(str::to_owned);
        let others = ["one", "d::three", "four"].map(str::to_owned);
        assert_eq!(missing(&tests, &others), ["two"]);
        assert_eq!(missing(&others, &tests), ["four"]);
    }
}
