//! Bars of ordered groups and the fleet's store.

use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use super::Program::{Spinglass, Test};
use super::figure::Line;
use super::table::{at_least, at_most, report};
use super::{Bar, Build, Run};
use crate::count::Count;
use crate::profile::Profile;
use crate::shell::{is_there, root, run_quietly, run_shown};

/// The name of the benchmark that compares with Corosync, and so needs it and its client library
/// and headers.
pub(super) const BESIDE: &str = "order.beside";

/// Defines a benchmark run in which the rate of ordered messages must reach a given multiple of
/// Corosync's.
macro_rules! beside {
    ($members:literal, $times:literal) => {
        Run {
            label: $members,
            full: Spinglass(concat!(
                "lab opponents rate --ordered --members ",
                $members,
                " --against opponents/corosync/target/release/spinglass-opponent-corosync"
            )),
            quick: None,
            figures: &[
                at_least("over_corosync", "/ours/*/rate_over_best", $times),
                report("msgs_per_s", "/ours/*/messages_per_second"),
            ],
            context: &["/runs/*/name", "/runs/*/sender", "/runs/*/messages_per_second"],
        }
    };
}

/// Defines a benchmark run that measures totally ordered throughput while members pause, as in
/// Figure 1 of the Spinglass paper. Messages in flight at the end count as missing, so larger,
/// slower groups need more samples.
macro_rules! asleep {
    ($members:literal, $samples:literal, $sequencer:literal, $share:literal) => {
        Run {
            label: concat!($sequencer, $members),
            full: Spinglass(concat!(
                "lab perturb --real --size 1024 --asleep 0.9,0.5 --samples ",
                $samples,
                " --members ",
                $members,
                " --ordered ",
                $sequencer
            )),
            quick: None,
            figures: &[
                at_least("rate_share", "/worst_rate_share", $share),
                at_most("slowest_ms", "/runs/*/slowest_ms", 1000.0),
            ],
            context: &["/runs/*/sleepers", "/runs/*/asleep"],
        }
    };
}

/// The benchmark targets for ordered groups that are read from a program's JSON report.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: BESIDE,
        about: "rates to 8, 16 and 32 members in one order, over those of Corosync's groups",
        runs: &[beside!("8", 2.0), beside!("16", 5.0), beside!("32", 8.0)],
    },
    Bar {
        name: "order.asleep",
        about: "the rate at healthy members while one, a quarter, or the sequencer sleep",
        runs: &[
            asleep!("32", "30", "awake", 0.995),
            asleep!("64", "30", "awake", 0.995),
            asleep!("96", "120", "awake", 0.995),
            asleep!("32", "30", "asleep", 0.98),
        ],
    },
    Bar {
        name: "order.followers",
        about: "300 followers in one process get the state, and then each message",
        runs: &[Run {
            label: "",
            full: Test {
                package: "spinglass",
                name: "many_learners_each_get",
                setting: ("FOLLOWERS", "300"),
            },
            quick: None,
            figures: &[report("follow_s", "/follow_s"), report("slowest_ms", "/slowest_ms")],
            context: &["/followers"],
        }],
    },
    Bar {
        name: "order.latency",
        about: "ordered messages of three members, 200 a second",
        runs: &[Run {
            label: "",
            full: Spinglass("bench multicast --members 3 --ordered --latency-only"),
            quick: None,
            figures: &[
                at_most("p50_us", "/*/p50_us", 1000.0),
                at_most("p99_us", "/*/p99_us", 4000.0),
            ],
            context: &["/*/latency_samples"],
        }],
    },
];

/// The number of runs per configuration whose median is used: single runs differ by a quarter on a
/// shared host.
const RATE_RUNS: usize = 5;

/// Compares the throughput of a sender that publishes as fast as it can with and without total
/// ordering, in alternating runs.
pub(super) fn run_rate(bar: &str) -> Result<bool> {
    let mut good = true;
    for members in [8, 16, 32] {
        let mut rates = [Vec::new(), Vec::new()];
        for _ in 0..RATE_RUNS {
            for (rates, order) in rates.iter_mut().zip(["", "--ordered"]) {
                let found = measure(&format!(
                    "bench multicast --members {members} --sender eager --seconds 2 \
                     --latency-messages 0 {order}"
                ))?;
                let counts = found.pointer("/0/sustained") == Some(&Value::Bool(true));
                rates.push(if counts { number(&found, "/0/messages_per_second")? } else { 0.0 });
            }
        }
        let context = format!("plain={:.0?} ordered={:.0?}", rates[0], rates[1]);
        let [plain, ordered] = rates.map(|mut rates| {
            rates.sort_by(f64::total_cmp);
            rates[RATE_RUNS / 2]
        });
        ensure!(plain > 0.0, "most plain runs were late, so the machine is too busy: {context}");
        let line =
            Line::at_least(format!("{bar}.{members}.over_plain"), ordered / plain, 0.8, context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Measures the overhead of unused ordered-group support as a fraction of an idle agent's cost. The
/// small overhead is measured with all agents in one process, and the total cost with separate
/// processes.
pub(super) fn run_unused(bar: &str) -> Result<bool> {
    let fleet = "lab fleet --agents 256 --zone 16 --updates 0 --idle-seconds 60";
    let whole = measure(&format!("{fleet} --real"))?;
    let more = measure(&format!("{fleet} --in-process --unused-groups"))?;
    let mut good = true;
    for (added, of) in [
        ("bytes_per_second", "bytes_per_second"),
        ("bytes", "resident_bytes"),
        ("processor_percent", "processor_percent"),
    ] {
        let added = number(&more, &format!("/unused_groups/more_{added}"))?;
        let all = number(&whole, &format!("/idle/{of}"))?;
        let context = format!("added={added:.4} of={all:.4}");
        let line = Line::at_most(format!("{bar}.{of}"), added / all, 0.01, context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Runs the release build of `spinglass` with these arguments, and parses its JSON report.
fn measure(words: &str) -> Result<Value> {
    Build::Release.make()?;
    let mut program = Command::new(root().join("target").join(Build::Release.program()));
    let ran = run_quietly(program.args(words.split_whitespace()).arg("--json"))?;
    ensure!(ran.success, "spinglass {words} fails:\n{}", ran.stderr.join("\n"));
    Ok(serde_json::from_str(&ran.stdout.join("\n"))?)
}

fn number(report: &Value, pointer: &str) -> Result<f64> {
    report.pointer(pointer).and_then(Value::as_f64).with_context(|| format!("no {pointer}"))
}

/// Runs the ordering protocol's simulation for 10,000 random seeds, with all kinds of faults.
pub(super) fn run_seeds(bar: &str) -> Result<bool> {
    test(bar, Profile::Sweep, "spinglass-order", "faults", ("SEEDS", "0..10000"))
}

/// Runs the chaos test, in which five machines fail at random for ten minutes while clients use the
/// store.
pub(super) fn run_chaos(bar: &str) -> Result<bool> {
    test(bar, Profile::Dev, "spinglass-cli", "chaos", ("CHAOS_SECONDS", "600"))
}

/// Measures how long the store pauses after each of 100 leader crashes, and 100 crashes of other
/// voters.
pub(super) fn run_pauses(bar: &str) -> Result<bool> {
    let report = pauses("the_store_goes_on", &[("PAUSES_DEATHS", "100")])?;
    let mut good = true;
    for (killed, most) in [("sequencer", 1000.0), ("other", 100.0)] {
        let found = &report[killed];
        let longest = found["p99_ms"].as_f64().context("the report has no times")?;
        let context = format!("p50_ms={} deaths={}", found["p50_ms"], report["deaths"]);
        let line = Line::at_most(format!("{bar}.{killed}_p99_ms"), longest, most, context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

/// Compares the store's longest pause while agents join with its longest pause without a join.
pub(super) fn run_join(bar: &str) -> Result<bool> {
    let settings = [("JOINS", "10"), ("JOIN_MEBIBYTES", "16")];
    let report =
        pauses("the_store_accepts_writes_during_state_transfer_to_a_new_agent", &settings)?;
    let context = ["join_ms", "joining_ms", "calm_ms"].map(|it| format!("{it}={}", report[it]));
    let over = number(&report, "/over_calm")?;
    let line = Line::at_most(format!("{bar}.over_calm"), over, 1.5, context.join(" "));
    println!("{line}");
    Ok(line.passes)
}

/// Runs a test that measures the store's periods of unavailability with the optimized build, and
/// returns its measurements.
fn pauses(name: &str, settings: &[(&str, &str)]) -> Result<Value> {
    Build::Release.make()?;
    let mut test = test_command(Profile::Dev, "spinglass-cli", name);
    test.env("MEASURED_PROGRAM", root().join("target").join(Build::Release.program()));
    let tested = run_shown(test.envs(settings.iter().copied()))?;
    let report = tested.stdout.iter().find_map(|line| line.split_once("PAUSES "));
    Ok(serde_json::from_str(report.context("the test printed no figures")?.1)?)
}

/// Builds the `cargo test` command that runs the named test without capturing its output.
fn test_command(profile: Profile, package: &str, name: &str) -> Command {
    profile.cargo(&[
        "test",
        "--quiet",
        "--package",
        package,
        "--test",
        "all",
        name,
        "--",
        "--nocapture",
    ])
}

fn test(
    bar: &str,
    profile: Profile,
    package: &str,
    name: &str,
    (variable, value): (&str, &str),
) -> Result<bool> {
    let mut command = test_command(profile, package, name);
    let (finished, mut count) = (run_shown(command.env(variable, value))?, Count::default());
    count.add_run(name, &finished);
    ensure!(!finished.success || count.passed > 0, "no test of {package} matches {name:?}");
    let passes = finished.success;
    let (verdict, context) =
        (if passes { "passes" } else { "fails" }, format!("{variable}={value}"));
    println!("{}", Line::yes_or_no(bar.to_owned(), verdict, "passes", context));
    Ok(passes)
}

/// Benchmarks the store's writes against etcd's, in memory and on disk.
pub(super) fn run_store(bar: &str) -> Result<bool> {
    ensure!(is_there("etcd", "--version"), "install Debian's package etcd-server first");
    Build::Release.make()?;
    let program = root().join("target").join(Build::Release.program());
    let mut measure = Command::new("python3");
    measure.arg(root().join("opponents/etcd/measure.py")).arg(program);
    let output = measure.output().context("python3 can't be run")?;
    let said = String::from_utf8_lossy(&output.stdout);
    let Some(report) = said.lines().next_back().filter(|_| output.status.success()) else {
        bail!("no measurement: {}", String::from_utf8_lossy(&output.stderr));
    };
    let report: Value = serde_json::from_str(report)?;
    let mut good = true;
    for disk in ["memory", "disk"] {
        let found = &report[disk];
        let over = found["over_etcd"].as_f64().context("the report has no ratio")?;
        let context = format!("ours={} etcd={}", found["ours"], found["etcd"]);
        let line = Line::at_most(format!("{bar}.{disk}_over_etcd"), over, 1.0, context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}
