//! `cargo xtask test`: runs every check, cheap ones first.

use std::path::Path;
use std::process::Command;

use anyhow::Result;

use crate::shell::{Finished, cargo, is_there, root, run_shown};
use crate::{clients, console, release, tidy};

/// The results of tests and checks so far.
#[derive(Debug, Default)]
struct Count {
    passed: u64,
    failed: u64,
    skipped: u64,
    /// The names of what failed.
    failures: Vec<String>,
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

    /// Adds the results of a test runner. One that fails without any counts as one failure.
    fn add_run(&mut self, name: &str, finished: &Finished) {
        let (before, failures) = (self.failed, self.failures.len());
        for line in finished.stdout.iter().chain(&finished.stderr) {
            if let Some(counts) = closing_line(line) {
                self.passed += counts.passed;
                self.failed += counts.failed;
                self.skipped += counts.skipped;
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
        println!("{} passed, {} failed, {} skipped", self.passed, self.failed, self.skipped);
        if self.failed > 0 {
            println!("Failed: {}.", self.failures.join(", "));
        }
        self.failed == 0
    }
}

/// Parses the last line of a test runner: nextest's or the standard harness's.
fn closing_line(line: &str) -> Option<Count> {
    // Nextest indents the harness's line of each try that failed, and counts the test itself.
    let is_closing = line.starts_with("test result:")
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
        failures: Vec::new(),
    })
}

/// Runs every check and prints `N passed, N failed, N skipped`.
///
/// The tests need `openssl`, to check that its certificates and ours are compatible, and
/// PostgreSQL's clients. Missing ones are installed if possible. `.ci/run` installs the C compiler,
/// which cargo needs before this program exists.
pub(crate) fn test() -> Result<bool> {
    let mut count = Count::default();
    let missing = clients::install()?;
    let name = match missing.as_slice() {
        [] => "programs that tests run".into(),
        missing => format!("programs that tests run: apt-get install {}", missing.join(" ")),
    };
    count.one(&name, missing.is_empty());
    let python = clients::python()?;
    count.one("Python with its clients of PostgreSQL's", python.is_some());
    let steps: [(&str, &[&str]); 3] = [
        ("formatting", &["fmt", "--all", "--check"]),
        ("lints", &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
        ("documentation", &["doc", "--workspace", "--no-deps"]),
    ];
    for (name, arguments) in steps {
        let mut command = cargo(arguments);
        command.env("RUSTDOCFLAGS", "-D warnings");
        announce(name, &command);
        count.one(name, run_shown(&mut command)?.success);
    }
    tidy_into(&mut count)?;
    if let Some(clients) = &python {
        let mut ruff = Command::new(clients.join("bin/ruff"));
        ruff.args(["check", "--no-cache"]).args(LINTED_PYTHON).current_dir(root());
        announce_words("lints of Python", &format!("ruff check {}", LINTED_PYTHON.join(" ")));
        count.one("lints of Python", run_shown(&mut ruff)?.success);
        announce_words("console", "cargo xtask console --check");
        for (name, passes) in console::check(clients)? {
            count.one(name, passes);
        }
    }
    announce_words("packages", "cargo xtask release --check --quick");
    count.one("packages", release::release(&["--check", "--quick"])?);
    run_tests(&mut count, python.as_deref())?;
    Ok(count.conclude())
}

fn run_tests(count: &mut Count, clients: Option<&Path>) -> Result<()> {
    let nextest = is_there("cargo-nextest", "--version");
    // Tests with real programs wait half of their time.
    let at_once = std::thread::available_parallelism().map_or(1, usize::from) * 2;
    let at_once = at_once.to_string();
    let runner: &[&str] = if nextest {
        &["nextest", "run", "--workspace", "--no-fail-fast", "--test-threads", &at_once]
    } else {
        &["test", "--workspace", "--all-targets", "--no-fail-fast"]
    };
    for (name, arguments) in [("tests", runner), ("documentation tests", DOC_TESTS)] {
        let mut command = cargo(arguments);
        command.envs(clients.map(|clients| ("SPINGLASS_CLIENTS", clients)));
        announce(name, &command);
        count.add_run(name, &run_shown(&mut command)?);
    }
    Ok(())
}

const LINTED_PYTHON: &[&str] =
    &["crates/spinglass-cli/tests/services", "opponents/bind", "opponents/etcd"];
const DOC_TESTS: &[&str] = &["test", "--workspace", "--doc", "--no-fail-fast"];

fn announce(name: &str, command: &Command) {
    let words = command.get_args().map(|word| word.to_string_lossy());
    announce_words(name, &format!("cargo {}", words.collect::<Vec<_>>().join(" ")));
}

fn announce_words(name: &str, words: &str) {
    println!("xtask: {name}: {words}");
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
    fn closing_lines_are_read() {
        let read = |line| closing_line(line).map(|c| (c.passed, c.failed, c.skipped));
        let nextest =
            "     Summary [   1.20s] 12 tests run: 10 passed (1 slow), 2 failed, 3 skipped";
        assert_eq!(read(nextest), Some((10, 2, 3)));
        let harness = "test result: ok. 7 passed; 0 failed; 1 ignored; 0 measured; 0 filtered out";
        assert_eq!(read(harness), Some((7, 0, 1)));
        assert_eq!(read("3 passed"), None);
        assert_eq!(read("    test result: FAILED. 0 passed; 1 failed; 0 ignored"), None);
    }
}
