//! Tests that returned early because the machine lacks a requirement.
//!
//! Test runners count such a test as passed. It leaves a line in a log, by `require` in
//! `crates/spinglass/tests/require.rs`, so that `cargo xtask test` can count it as skipped.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};

/// Whether a test with a missing prerequisite fails instead of being skipped, as it does under
/// `.ci/run`.
pub(crate) fn are_failures() -> bool {
    std::env::var_os("TESTS_REQUIRE_ALL").is_some_and(|value| value == "1")
}

/// A temporary file in which the tests of one run record that they were skipped. It is deleted on
/// drop.
#[derive(Debug)]
pub(crate) struct SkipLog(PathBuf);

impl SkipLog {
    /// Creates an empty file for recording skipped tests, and passes its path to the tests that
    /// this command runs.
    pub(crate) fn attach(command: &mut Command) -> Result<Self> {
        let path = spinglass_testbed::scratch("skips");
        fs::write(&path, "").with_context(|| format!("cannot create {}", path.display()))?;
        command.env("TESTS_SKIP_LOG", &path);
        Ok(Self(path))
    }

    /// One line for each skipped test: its name, and its missing requirements.
    pub(crate) fn read(&self) -> Result<Vec<String>> {
        Ok(parse(&fs::read_to_string(&self.0).context("cannot read the log of skipped tests")?))
    }
}

impl Drop for SkipLog {
    fn drop(&mut self) {
        fs::remove_file(&self.0).ok();
    }
}

/// Parses the skip log into one entry per test. A test that continues without an optional part can
/// have several lines.
fn parse(log: &str) -> Vec<String> {
    let mut tests: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (test, missing) in log.lines().filter_map(|line| line.split_once('\t')) {
        tests.entry(test).or_default().insert(missing);
    }
    let describe = |(test, missing): (&str, BTreeSet<&str>)| {
        format!("{test}: needs {}", Vec::from_iter(missing).join("; "))
    };
    tests.into_iter().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_skipped_for_several_missing_prerequisites_is_counted_once() {
        let log = "cli b\tpsql\ncli a\troot\ncli b\tdig\ncli b\tdig\n";
        assert_eq!(parse(log), ["cli a: needs root", "cli b: needs dig; psql"]);
    }
}
