//! Counts the results of tests and checks, and records the times of their stages.

use std::process::Command;

use anyhow::Result;

use crate::shell::Finished;
use crate::skips;
use crate::times::{self, Stage};

/// The results of tests and checks so far.
#[derive(Debug, Default)]
pub(crate) struct Count {
    pub(crate) passed: u64,
    failed: u64,
    pub(crate) skipped: u64,
    /// The names of the tests and checks that failed.
    failures: Vec<String>,
    /// The tests and checks that lacked a requirement, each with that requirement.
    skips: Vec<String>,
    stages: Vec<Stage>,
}

impl Count {
    /// Runs one stage and records its times. An error counts as a failure, so that later stages
    /// still run.
    pub(crate) fn stage<T>(
        &mut self,
        name: &str,
        work: impl FnOnce(&mut Self) -> Result<T>,
    ) -> Option<T> {
        let (result, stage) = Stage::measure(name, || work(self));
        self.stages.push(stage);
        if let Err(error) = &result {
            eprintln!("xtask: {name}: {error:#}");
            self.one(name, false);
        }
        result.ok()
    }

    /// Runs a stage that is one check, which returns whether it passed.
    pub(crate) fn check(&mut self, name: &str, check: impl FnOnce() -> Result<bool>) -> bool {
        let outcome = self.stage(name, |_| check());
        outcome.inspect(|success| self.one(name, *success)).unwrap_or(false)
    }

    pub(crate) fn one(&mut self, name: &str, success: bool) {
        if success {
            self.passed += 1;
        } else {
            self.failed += 1;
            self.failures.push(name.into());
            eprintln!("xtask: {name} failed");
        }
    }

    /// Records whether a prerequisite of later checks is met. A missing one counts as a skip, or as
    /// a failure under `.ci/run`.
    pub(crate) fn requirement(&mut self, name: &str, is_met: bool) {
        if is_met || skips::are_failures() {
            self.one(name, is_met);
        } else {
            self.skipped += 1;
            self.skips.push(name.into());
        }
    }

    /// Moves tests that skipped themselves from the passed count, where their runner put them, to
    /// the skipped count.
    pub(crate) fn reclassify(&mut self, skips: Vec<String>) {
        self.passed = self.passed.saturating_sub(skips.len() as u64);
        self.skipped += skips.len() as u64;
        self.skips.extend(skips);
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.passed += other.passed;
        self.failed += other.failed;
        self.skipped += other.skipped;
        self.failures.extend(other.failures);
        self.skips.extend(other.skips);
        self.stages.extend(other.stages);
    }

    /// Adds the counts from a test runner's output to the totals. A runner that fails without
    /// reporting a failed test counts as one failure.
    pub(crate) fn add_run(&mut self, name: &str, finished: &Finished) {
        let (before, failures) = (self.failed, self.failures.len());
        let lines = || finished.stdout.iter().chain(&finished.stderr);
        // Nextest counts each test itself, and may also show the harness's line for it.
        let is_nextest = lines().any(|line| is_nextest_summary(line));
        for line in lines().filter(|line| !is_nextest || is_nextest_summary(line)) {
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

    /// Prints the times, the totals, and the names of skips and failures, whose own output may be
    /// far above. Returns `true` if nothing failed.
    pub(crate) fn conclude(&self) -> bool {
        times::print_stages(&self.stages);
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

/// Parses the last line of a test runner: nextest's, pytest's, the standard harness's or xtask's.
fn closing_line(line: &str) -> Option<Count> {
    let without_numbers = line.replace(|c: char| c.is_ascii_digit(), "");
    let is_closing = line.starts_with("test result:")
        || (line.starts_with("==") && line.ends_with("==") && line.contains(" in "))
        || without_numbers == " passed,  failed,  skipped"
        || is_nextest_summary(line);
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

fn is_nextest_summary(line: &str) -> bool {
    line.trim().starts_with("Summary [") && line.contains(" run: ")
}

pub(crate) fn announce(name: &str, command: &Command) {
    let words = command.get_args().map(|word| word.to_string_lossy());
    announce_words(name, &format!("cargo {}", words.collect::<Vec<_>>().join(" ")));
}

pub(crate) fn announce_words(name: &str, words: &str) {
    println!("xtask: {name}: {words}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_with_a_missing_prerequisite_is_counted_as_skipped_rather_than_passed() {
        let stdout = vec!["test result: ok. 7 passed; 0 failed; 1 ignored".to_owned()];
        let mut count = Count::default();
        count.add_run("tests", &Finished { stdout, stderr: Vec::new(), success: true });
        count.reclassify(vec!["a: needs root".into(), "b: needs dig".into()]);
        assert_eq!((count.passed, count.failed, count.skipped), (5, 0, 3));
        assert_eq!(count.skips.len(), 2);
    }

    #[test]
    fn a_test_whose_output_nextest_shows_is_counted_once() {
        let stdout = vec!["test result: ok. 1 passed; 0 failed; 0 ignored".to_owned()];
        let stderr = vec!["  Summary [ 0.01s] 1 test run: 1 passed, 0 skipped".to_owned()];
        let mut count = Count::default();
        count.add_run("tests", &Finished { stdout, stderr, success: true });
        assert_eq!(count.passed, 1);
    }

    #[test]
    fn an_error_in_a_stage_counts_as_one_failure() {
        let mut count = Count::default();
        assert!(!count.check("first", || anyhow::bail!("no such program")));
        assert!(count.check("second", || Ok(true)));
        assert_eq!((count.passed, count.failed), (1, 1));
        assert_eq!(count.failures, ["first"]);
    }

    #[test]
    fn the_summary_lines_of_test_runners_are_parsed() {
        let read = |line| closing_line(line).map(|c| (c.passed, c.failed, c.skipped));
        let nextest =
            "     Summary [   1.20s] 12 tests run: 10 passed (1 slow), 2 failed, 3 skipped";
        assert_eq!(read(nextest), Some((10, 2, 3)));
        let harness = "test result: ok. 7 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out";
        assert_eq!(read(harness), Some((7, 0, 1)));
        assert_eq!(read("=== 1 failed, 60 passed, 2 skipped in 27.30s ==="), Some((60, 1, 2)));
        assert_eq!(read("   Summary [   0.01s] 1 test run: 1 passed, 0 skipped"), Some((1, 0, 0)));
        assert_eq!(read("25 passed, 1 failed, 2 skipped"), Some((25, 1, 2)));
        assert_eq!(read("3 passed"), None);
        assert_eq!(read("    test result: FAILED. 0 passed; 1 failed; 0 ignored"), None);
    }
}
