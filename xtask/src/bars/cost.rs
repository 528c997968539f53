//! The bar `security.cost`: compares throughput and processor time with a build whose members sign
//! and check nothing.
//!
//! That build has the patch `xtask/bugs/unsigned.patch`, which leaves out members' signatures; its
//! members have a common key, and no certificates or rules. Both builds run in turn, so that other
//! load on the machine affects both, and the medians are compared.

use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use super::figure::Line;
use crate::patches::Tree;
use crate::shell::{cargo, root, run_quietly};

/// The name of the patch that disables signatures, to measure their cost.
pub(super) const BUG: &str = "unsigned";
/// The minimum throughput with signatures, as a fraction of the throughput without them.
const SHARE_MIN: f64 = 0.8;
/// The number of benchmark runs for each build. It is odd, so that the median is an actual result.
const PAIRS: usize = 3;
/// The arguments of the throughput benchmark; `CERTIFIED` is the option that adds certificates,
/// rules and signatures.
const BENCH: &str = "bench multicast --members 32 --size 1024 --latency-messages 0 --json";
const CERTIFIED: &str = "--certified";

/// The throughput and processor time measured in one benchmark run.
#[derive(Debug, Clone, Copy)]
struct Measured {
    messages_per_second: f64,
    cpu_us_per_delivery: f64,
}

/// Builds the program with and without signatures, benchmarks the two alternately, and compares
/// median throughput and processor time.
pub(crate) fn run(bar: &str) -> Result<bool> {
    let (signed, unsigned) = (Tree::working()?, Tree::with_bug(BUG)?);
    build(&signed)?;
    build(&unsigned)?;
    let (mut with, mut without) = (Vec::new(), Vec::new());
    for pair in 1..=PAIRS {
        eprintln!("xtask: {bar}: {BENCH}, with signatures and without: {pair} of {PAIRS}");
        without.push(measure(&unsigned.program(), "")?);
        with.push(measure(&signed.program(), CERTIFIED)?);
    }
    let rate = |runs: &[Measured]| median(runs, |run| run.messages_per_second);
    let cpu = |runs: &[Measured]| median(runs, |run| run.cpu_us_per_delivery);
    let mut good = true;
    for (name, share, context) in [
        ("rate_share", rate(&with) / rate(&without), ("messages/s", rate(&with), rate(&without))),
        ("cpu_share", cpu(&without) / cpu(&with), ("us/delivery", cpu(&with), cpu(&without))),
    ] {
        let (unit, with, without) = context;
        let context = format!("{unit}: signed={with:.2} unsigned={without:.2} pairs={PAIRS}");
        let line = Line::at_least(format!("{bar}.{name}"), share, SHARE_MIN, context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Builds the `spinglass-cli` binaries from the given source tree with the `dist` profile.
fn build(tree: &Tree) -> Result<()> {
    let words = ["build", "--profile", "dist", "--quiet", "--package", "spinglass-cli", "--bins"];
    let built = run_quietly(&mut tree.enter(cargo(&words)))?;
    if !built.success {
        bail!("the program does not build:\n{}", built.stderr.join("\n"));
    }
    Ok(())
}

fn measure(binary: &Path, option: &str) -> Result<Measured> {
    let mut command = Command::new(binary);
    command.args(BENCH.split_whitespace()).args(option.split_whitespace()).current_dir(root());
    let finished = run_quietly(&mut command)?;
    let report = finished.stdout.iter().rev().find(|line| line.starts_with('['));
    let report = report.with_context(|| finished.stderr.join("\n"))?;
    let report: Value = serde_json::from_str(report).context("the report is not JSON")?;
    let number = |pointer| report.pointer(pointer).and_then(Value::as_f64);
    Ok(Measured {
        messages_per_second: number("/0/messages_per_second").context("no rate")?,
        cpu_us_per_delivery: number("/0/cpu_us_per_delivery").context("no processor time")?,
    })
}

fn median(runs: &[Measured], figure: impl Fn(&Measured) -> f64) -> f64 {
    let mut figures: Vec<f64> = runs.iter().map(figure).collect();
    figures.sort_by(f64::total_cmp);
    figures.get(figures.len() / 2).copied().unwrap_or(f64::NAN)
}
