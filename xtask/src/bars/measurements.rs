//! Measurements that take several programs or builds: the commands `measure NAME ...`.
//!
//! Each returns a report, as a program would. The targets are in `xtask/bars.toml`.

use std::fs;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Instant;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::{Value, json};

use super::figure::largest;
use super::program::{Build, last_lines, report, test_command};
use super::verdicts::with_clients;
use crate::console::{install_clients, test_in_browser};
use crate::patches::Tree;
use crate::profile::Profile;
use crate::shell::{Finished, cargo, root, run_quietly, run_shown};

/// The patch in `xtask/bugs` that leaves out members' signatures.
pub(super) const UNSIGNED: &str = "unsigned";

/// Takes the command's arguments, and returns a report.
type Measurement = fn(&[&str]) -> Result<Value>;

pub(super) fn named(name: &str) -> Result<Measurement> {
    Ok(match name {
        "signatures" => signatures,
        "ordering" => ordering,
        "unused-groups" => unused_groups,
        "pauses" => pauses,
        "program" => |_| program(),
        "demos" => demos,
        "fuzz" => fuzz,
        "test" => |words| Ok(marked(&with_clients(&words.concat(), &["--nocapture"])?)),
        "console-agents" => |words| {
            install_clients()?;
            Ok(marked(&with_clients(&words.concat(), &["--exact", "--nocapture"])?))
        },
        "console-fleet" => console_fleet,
        "console-simulated" => |_| Ok(marked(&test_in_browser(&install_clients()?)?)),
        _ => bail!("unknown command `measure {name}`"),
    })
}

/// Runs a build of `spinglass` with `words` and `more`, and returns its report.
fn spinglass(program: &Path, words: &[&str], more: &[&str]) -> Result<Value> {
    let mut command = Command::new(program);
    let ran = run_quietly(command.args(words).args(more).arg("--json").current_dir(root()))?;
    ensure!(ran.success, "spinglass {} fails:\n{}", words.join(" "), last_lines(&ran));
    report(&ran)
}

fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted[sorted.len() / 2]
}

/// Runs a benchmark three times with certificates, rules and signatures, and three times in a build
/// without them. The builds take turns, so that other load affects both.
fn signatures(words: &[&str]) -> Result<Value> {
    let (signed, unsigned) = (Tree::working()?, Tree::with_bug(UNSIGNED)?);
    for tree in [&signed, &unsigned] {
        let build = ["build", "--profile", "dist", "--quiet", "-p", "spinglass-cli", "--bins"];
        ensure!(run_shown(&mut tree.enter(cargo(&build)))?.success, "the program does not build");
    }
    let (mut with, mut without) = (Vec::new(), Vec::new());
    for _ in 0..3 {
        without.push(spinglass(&unsigned.program(), words, &[])?);
        with.push(spinglass(&signed.program(), words, &["--certified"])?);
    }
    let medians = |reports: &[Value]| -> Result<Value> {
        let of = |at| reports.iter().map(|it| largest(it, at)).collect::<Result<Vec<_>>>();
        let (rates, times) = (of("/0/messages_per_second")?, of("/0/cpu_us_per_delivery")?);
        Ok(json!({"rate": median(&rates), "cpu_us": median(&times)}))
    };
    Ok(json!({"signed": medians(&with)?, "unsigned": medians(&without)?}))
}

/// Runs a benchmark five times each with and without total order, in turn: single runs differ by a
/// quarter on a shared host. A rate that was not sustained counts as zero.
fn ordering(words: &[&str]) -> Result<Value> {
    let program = Build::Dist.make()?;
    let (mut plain, mut ordered) = (Vec::new(), Vec::new());
    for _ in 0..5 {
        for (rates, option) in [(&mut plain, &[][..]), (&mut ordered, &["--ordered"])] {
            let found = spinglass(&program, words, option)?;
            let counts = found.pointer("/0/sustained") == Some(&Value::Bool(true));
            rates.push(if counts { largest(&found, "/0/messages_per_second")? } else { 0.0 });
        }
    }
    ensure!(median(&plain) > 0.0, "most plain runs were late: the machine is too busy");
    Ok(json!({"over_plain": median(&ordered) / median(&plain), "plain": plain, "ordered": ordered}))
}

/// Measures an idle agent's whole cost with separate processes, and the small overhead of unused
/// ordered groups with all agents in one process.
fn unused_groups(words: &[&str]) -> Result<Value> {
    let program = Build::Dist.make()?;
    let whole = spinglass(&program, words, &["--real"])?;
    let more = spinglass(&program, words, &["--in-process", "--unused-groups"])?;
    Ok(json!({"idle": whole["idle"], "added": more["unused_groups"]}))
}

/// Runs a test that measures the store's stalls, with the optimised program.
fn pauses(words: &[&str]) -> Result<Value> {
    let [name, settings @ ..] = words else { bail!("expected TEST") };
    let mut test = test_command(Profile::Dev, "spinglass-cli", name, &["--nocapture"], settings)?;
    let ran = run_shown(test.env("MEASURED_PROGRAM", Build::Dist.make()?))?;
    let line = ran.stdout.iter().find_map(|line| line.split_once("PAUSES "));
    Ok(serde_json::from_str(line.context("the test printed no figures")?.1)?)
}

/// Measures the time of a clean release build, and the size of the stripped program.
fn program() -> Result<Value> {
    let folder = root().join("target/clean");
    fs::remove_dir_all(&folder).ok();
    let mut build = cargo(&["build", "--release", "--quiet", "--no-default-features"]);
    build.args(["--features=small-pages", "--target-dir"]).arg(&folder);
    let begin = Instant::now();
    ensure!(run_shown(&mut build)?.success, "the program does not build");
    let seconds = begin.elapsed().as_secs_f64();
    let (program, stripped) = (folder.join("release/spinglass"), folder.join("stripped"));
    let strip = run_shown(Command::new("strip").arg("-o").arg(&stripped).arg(program))?;
    ensure!(strip.success, "the program cannot be stripped");
    let bytes = fs::metadata(&stripped)?.len();
    fs::remove_dir_all(&folder).ok();
    Ok(json!({"bytes": bytes, "build_seconds": seconds}))
}

/// A process that is killed when this is dropped.
struct Load(Child);

impl Drop for Load {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Counts the demos in which every healthy member of at least eight verifies its copy. They run on
/// the given processors, or `all`, beside some busy loops.
fn demos(words: &[&str]) -> Result<Value> {
    let [count, processors, loops, options @ ..] = words else {
        bail!("expected COUNT PROCESSORS BUSY_LOOPS")
    };
    let program = Build::Release.make()?;
    let pinned = || {
        let mut command = Command::new("env");
        if *processors != "all" {
            command.args(["taskset", "-c", processors]);
        }
        command.stdin(Stdio::null());
        command
    };
    let stress = || pinned().args(["stress-ng", "--cpu", loops, "--quiet"]).spawn().map(Load);
    let mut load = (*loops != "0").then(stress).transpose()?;
    let (mut whole, mut members) = (0, Vec::new());
    for _ in 0..count.parse::<u32>()? {
        let ran = run_quietly(pinned().arg(&program).arg("demo").args(options).arg("--json"))?;
        let found = report(&ran).unwrap_or_default();
        let count = |name: &str| found[name].as_u64().unwrap_or(0);
        if ran.success && count("verified") == count("healthy") && count("members") >= 8 {
            whole += 1;
        } else {
            eprintln!("{}", last_lines(&ran));
        }
        members.push(count("members"));
    }
    if let Some(Load(load)) = &mut load {
        ensure!(load.try_wait()?.is_none(), "stress-ng has ended: is its package installed?");
    }
    Ok(json!({"whole": whole, "members": members}))
}

/// Runs a fuzz target for some seconds, and reports whether it passes and its peak memory.
fn fuzz(words: &[&str]) -> Result<Value> {
    let [target, seconds] = words else { bail!("expected TARGET SECONDS") };
    let mut fuzz = cargo(&["fuzz", "run", "--sanitizer", "none", target, "--"]);
    fuzz.arg(format!("-max_total_time={seconds}")).env("RUSTC_BOOTSTRAP", "1");
    let ran = run_quietly(fuzz.current_dir(root().join("fuzz")))?;
    // Each line of libFuzzer's output gives the memory.
    let memory = |line: &String| line.split_once("rss: ")?.1.split_once("Mb")?.0.parse().ok();
    let megabytes: Option<u64> = ran.stderr.iter().filter_map(memory).max();
    Ok(json!({"passes": ran.success, "megabytes": megabytes}))
}

/// Tests the console against some agents, and measures an open page's cost for some seconds.
fn console_fleet(words: &[&str]) -> Result<Value> {
    let mut python = Command::new(install_clients()?.join("bin/python"));
    python.arg(root().join("crates/spinglass-cli/tests/clients/with_fleet.py"));
    Ok(marked(&run_quietly(python.arg(Build::Dist.make()?).args(words))?))
}

/// Reports whether a test passes, and the largest value of each line `MEASURED NAME VALUE`.
fn marked(ran: &Finished) -> Value {
    if !ran.success {
        eprintln!("{}", last_lines(ran));
    }
    let mut found = json!({"passes": ran.success});
    for line in &ran.stdout {
        if let Some((name, value)) =
            line.split_once("MEASURED ").and_then(|it| it.1.split_once(' '))
            && let Ok(value) = value.trim().parse::<f64>()
        {
            found[name] = found[name].as_f64().unwrap_or(value).max(value).into();
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_of_a_tests_printed_values_is_reported() {
        let lines = ["test a ... MEASURED ms 3.5", "MEASURED ms 2", "MEASURED other x"];
        let ran = Finished { stdout: lines.map(Into::into).into(), stderr: vec![], success: true };
        assert_eq!(marked(&ran), json!({"passes": true, "ms": 3.5}));
    }
}
