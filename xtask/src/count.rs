//! Counts the results of tests and checks, and announces their stages.

use std::process::Command;
use std::time::Instant;

use crate::shell::Finished;
use crate::skips;

/// The results of tests and checks so far.
#[derive(Debug, Default)]
pub(crate) struct Count {
    pub(crate) passed: u64,
    failed: u64,
    skipped: u64,
    /// The names of the tests and checks that failed.
    failures: Vec<String>,
    /// The tests and checks that lacked a requirement, each with that requirement.
    skips: Vec<String>,
}

impl Count {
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
    }

    /// Adds the counts from a test runner's output to the totals. A runner that fails without
    /// reporting a failed test counts as one failure.
    pub(crate) fn add_run(&mut self, name: &str, finished: &Finished) {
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

    /// Prints the totals, and the names of skips and failures, whose own output may be far above.
    /// Returns `true` if nothing failed.
    pub(crate) fn conclude(&self) -> bool {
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

/// Runs one stage of the tests or checks, and prints how long it took.
pub(crate) fn timed<T>(name: &str, stage: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = stage();
    println!("xtask: {name}: took {} s", start.elapsed().as_secs());
    result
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
    fn the_summary_lines_of_test_runners_are_parsed() {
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
