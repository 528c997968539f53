//! The bars of the first hour: the commands that a new user types, the faults of real machines, and
//! the demo on a busy machine.

use std::process::{Child, Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use super::figure::Line;
use crate::profile::Profile;
use crate::shell::{Finished, cargo, root, run_quietly};
use crate::{clients, release};

/// The number of sequential demo runs for each load condition. Each run must verify every healthy
/// member's copy of the data.
const DEMOS: u32 = 20;
/// The time limit, in seconds, for a new user to send a first message, see a table row and open the
/// web console. `TWO_MACHINES_SECONDS_MAX` is the limit for adding a second machine.
const ONE_MACHINE_SECONDS_MAX: f64 = 180.0;
const TWO_MACHINES_SECONDS_MAX: f64 = 300.0;
/// How long each fuzz target of the SQL front end runs; `FUZZ_MEGABYTES_MAX` limits its memory.
const FUZZ_SECONDS: u32 = 600;
const FUZZ_MEGABYTES_MAX: f64 = 200.0;
const FUZZ_TARGETS: [&str; 2] = ["door_sql", "door_statement"];

/// Runs the tests of `spinglass-cli` whose names begin with `module`, and returns the output.
fn tests(module: &str) -> Result<Finished> {
    let environment = clients::python()?.context("Python's clients can't be had")?;
    let words = ["test", "--package", "spinglass-cli", "--test", "all", module, "--"];
    let mut command = Profile::Dev.cargo(&words);
    command.arg("--nocapture");
    run_quietly(command.env("SPINGLASS_CLIENTS", environment))
}

/// Runs the tests of a module, and prints a line for each.
fn run_module(bar: &str, module: &str) -> Result<bool> {
    clients::install()?;
    let ran = tests(module)?;
    let mut good = ran.success;
    let outcomes = ran.stdout.iter().filter_map(|line| line.strip_prefix("test "));
    for (name, outcome) in outcomes.filter_map(|line| line.split_once(" ... ")) {
        let outcome = outcome.rsplit(' ').next().unwrap_or(outcome);
        let line = Line::yes_or_no(format!("{bar}.{name}"), outcome, "ok", String::new());
        println!("{line}");
        good &= line.passes;
    }
    if !good {
        let said: Vec<&String> = ran.stdout.iter().chain(&ran.stderr).collect();
        said.iter().skip(said.len().saturating_sub(20)).for_each(|line| eprintln!("  {line}"));
    }
    Ok(good)
}

/// Tests every example command in README.md and docs/.
pub(super) fn run_printed(bar: &str) -> Result<bool> {
    run_module(bar, "printed::")
}

/// Runs the tests of real-machine faults in clocks, addresses, links, disks, keys and names, and
/// prints a result for each.
pub(super) fn run_machines(bar: &str) -> Result<bool> {
    run_module(bar, "machines::")
}

/// Builds and tests all release artifacts, and prints the result as a benchmark line.
pub(super) fn run_release(bar: &str) -> Result<bool> {
    let good = release::release(&["--check"])?;
    let verdict = if good { "passes" } else { "fails" };
    println!("{}", Line::yes_or_no(bar.to_owned(), verdict, "passes", String::new()));
    Ok(good)
}

/// Runs the deployment tests: the nginx and Prometheus configurations, the systemd unit, and the
/// container image's build steps.
pub(super) fn run_deploy(bar: &str) -> Result<bool> {
    run_module(bar, "deploy::")
}

/// Measures how long a new user's steps take: from the built program to a first message, a table
/// row and the console, and then to a second machine.
pub(super) fn run_stranger(bar: &str) -> Result<bool> {
    let ran =
        tests("machines::stranger::the_readme_quick_start_works_on_one_machine_and_then_on_two")?;
    let mut good = ran.success;
    let most = [("one", ONE_MACHINE_SECONDS_MAX), ("two", TWO_MACHINES_SECONDS_MAX)];
    for (name, most) in most {
        let mark = format!("MEASURED {name} ");
        let reported = ran.stdout.iter().find_map(|line| line.split_once(&mark));
        let found = reported.and_then(|(_, value)| value.trim().parse::<f64>().ok());
        let name = format!("{bar}.{name}_seconds");
        let line = match found {
            Some(found) => Line::at_most(name, found, most, String::new()),
            None => Line::missing(&name, "the test did not say"),
        };
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// A process that is killed when this is dropped.
pub(super) struct Beside(Child);

impl Beside {
    /// Starts a program with its arguments.
    pub(super) fn start(words: &[&str]) -> Result<Self> {
        let [program, arguments @ ..] = words else { bail!("there is no program to start") };
        let child = Command::new(program).args(arguments).stdin(Stdio::null()).spawn();
        Ok(Self(child.with_context(|| format!("apt-get install {program}"))?))
    }
}

impl Drop for Beside {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Runs the demo with default options under three conditions: an idle machine, competing CPU load,
/// and a single processor.
pub(super) fn run_demos(bar: &str) -> Result<bool> {
    // As `cargo install` builds it.
    let built = run_quietly(&mut cargo(&["build", "--release", "--quiet", "--bin", "spinglass"]))?;
    ensure!(built.success, "the program does not build:\n{}", built.stderr.join("\n"));
    let program = root().join("target/release/spinglass");
    let program = program.to_str().context("the path is no text")?;
    let conditions: [(&str, &[&str], &[&str]); 3] = [
        ("idle", &[], &[program]),
        ("busy", &["stress-ng", "--cpu", "4", "--quiet"], &[program]),
        ("one_processor", &[], &["taskset", "-c", "0", program]),
    ];
    let mut good = true;
    for (name, beside, demo) in conditions {
        let _beside = if beside.is_empty() { None } else { Some(Beside::start(beside)?) };
        let mut whole = 0;
        let mut members = Vec::new();
        for _ in 0..DEMOS {
            let [program, arguments @ ..] = demo else { continue };
            let ran = run_quietly(Command::new(program).args(arguments).args(["demo", "--json"]))?;
            let report =
                ran.stdout.last().and_then(|line| serde_json::from_str::<Value>(line).ok());
            let report = report.unwrap_or_default();
            let count = |name: &str| report[name].as_u64().unwrap_or(0);
            let is_whole = count("verified") == count("healthy") && count("members") >= 8;
            whole += u32::from(ran.success && is_whole);
            members.push(count("members"));
            if !ran.success {
                ran.stderr.iter().rev().take(3).rev().for_each(|line| eprintln!("  {line}"));
            }
        }
        let (least, most) = (members.iter().min(), members.iter().max());
        let context = format!("members={} to {}", least.unwrap_or(&0), most.unwrap_or(&0));
        let line =
            Line::at_least(format!("{bar}.{name}"), f64::from(whole), f64::from(DEMOS), context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Fuzzes the SQL front end, including typed parameters, and checks that it neither crashes nor
/// exceeds its memory limit.
pub(super) fn run_fuzz(bar: &str) -> Result<bool> {
    let mut good = true;
    for target in FUZZ_TARGETS {
        let mut fuzz = cargo(&["fuzz", "run", "--sanitizer", "none", target, "--"]);
        fuzz.arg(format!("-max_total_time={FUZZ_SECONDS}"));
        fuzz.env("RUSTC_BOOTSTRAP", "1").current_dir(root().join("fuzz"));
        let begun = Instant::now();
        let ran = run_quietly(&mut fuzz)?;
        let seconds = begun.elapsed().as_secs();
        // Each line of libFuzzer's output gives the memory.
        let megabytes = ran
            .stderr
            .iter()
            .filter_map(|line| line.split_once("rss: ")?.1.split_once("Mb")?.0.parse::<f64>().ok());
        let most = megabytes.fold(0.0, f64::max);
        let finding = if ran.success { "none" } else { "found" };
        let context = format!("seconds={seconds}");
        let finding = Line::yes_or_no(format!("{bar}.{target}.finding"), finding, "none", context);
        let memory = Line::at_most(
            format!("{bar}.{target}.megabytes"),
            most,
            FUZZ_MEGABYTES_MAX,
            String::new(),
        );
        println!("{finding}\n{memory}");
        good &= finding.passes && memory.passes && most > 0.0;
    }
    Ok(good)
}
