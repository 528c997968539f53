//! Bars of the pace: senders find the rate that most members can take, and keep to it.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::Program::Spinglass;
use super::figure::{Figure, Line};
use super::hour::Beside;
use super::table::{at_least, at_most, report};
use super::{Bar, Run};
use crate::shell::{cargo, root, run_quietly};

/// Builds the command for the flow control benchmark (`lab pace`) with 64 members that share two
/// processors, like processes on one machine.
macro_rules! crowded {
    ($words:literal) => {
        Spinglass(concat!("lab pace --members 64 --cores 2 --speed 0.2 ", $words))
    };
}

/// The benchmark targets for flow control: how quickly and fairly senders find a sustainable rate.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: "pace.find",
        about: "time until senders have found 90 % of the best fixed rate",
        runs: &[
            Run {
                label: "",
                full: Spinglass("lab pace --seconds 12"),
                quick: Some(Spinglass("lab pace --members 12 --speed 0.003 --seconds 8")),
                figures: &[at_most("seconds", FOUND, 3.0), report("best", "/reference")],
                context: CONTEXT,
            },
            Run {
                label: "crowded",
                full: crowded!("--seconds 12"),
                quick: None,
                figures: &[at_most("seconds", FOUND, 3.0), report("best", "/reference")],
                context: CONTEXT,
            },
            Run {
                label: "wide",
                full: Spinglass("lab pace --trip 100 --seconds 15"),
                quick: None,
                figures: &[at_most("seconds", FOUND, 6.0), report("best", "/reference")],
                context: CONTEXT,
            },
        ],
    },
    Bar {
        name: "pace.probe",
        about: "datagrams lost while senders search, in five seconds; gaps at healthy members",
        runs: &[
            Run {
                label: "",
                full: Spinglass("lab pace --beside nothing --seconds 10"),
                quick: None,
                figures: PROBE,
                context: CONTEXT,
            },
            Run {
                label: "crowded",
                full: crowded!("--beside nothing --seconds 10"),
                quick: None,
                figures: PROBE,
                context: CONTEXT,
            },
        ],
    },
    Bar {
        name: "pace.share",
        about: "the mean rate over 30 s, beside the best fixed one; offered two and ten times it",
        runs: &[
            Run {
                label: "",
                full: Spinglass("lab pace --offers 0,2,10"),
                quick: None,
                figures: &[at_least("share", SHARE, 0.9), GAPS, UNREPORTED],
                context: CONTEXT,
            },
            Run {
                label: "crowded",
                full: crowded!("--offers 0,2,10"),
                quick: None,
                figures: &[at_least("share", SHARE, 0.9), GAPS, UNREPORTED],
                context: CONTEXT,
            },
            Run {
                label: "wide",
                full: Spinglass("lab pace --trip 100 --offers 0,2,10"),
                quick: None,
                figures: &[at_least("share", SHARE, 0.85), GAPS, UNREPORTED],
                context: CONTEXT,
            },
        ],
    },
    Bar {
        name: "pace.fall",
        about: "all processors lose three quarters of their speed for five seconds",
        runs: &[Run {
            label: "",
            full: Spinglass("lab pace --fall-to 0.25 --seconds 25"),
            quick: None,
            figures: &[
                at_most("below_seconds", "/runs/*/below_seconds", 1.0),
                at_most("back_seconds", "/runs/*/back_seconds", 6.0),
                at_most("stall_seconds", "/runs/*/stall_seconds", 2.0),
            ],
            context: CONTEXT,
        }],
    },
    Bar {
        name: "pace.fair",
        about: "eight senders, one more each second: how evenly they share in any five seconds",
        runs: &[Run {
            label: "",
            full: Spinglass("lab pace --senders 8 --beside nothing --seconds 30"),
            quick: None,
            figures: &[at_least("jain", "/runs/*/fairness", 0.95), GAPS, UNREPORTED],
            context: CONTEXT,
        }],
    },
    Bar {
        name: "pace.minority",
        about: "the rate while a few members sleep, lie or are ten times slower, over that without",
        runs: &[
            minority("one_asleep", "lab pace --beside calm --asleep 0.04 --probability 0.9"),
            minority("quarter_asleep", "lab pace --beside calm --asleep 0.25"),
            minority("third_asleep", "lab pace --beside calm --asleep 0.3 --probability 0.9"),
            minority("one_slow", "lab pace --beside calm --slow 0.04"),
            minority("third_slow", "lab pace --beside calm --slow 0.3"),
            minority("liars", "lab pace --beside calm --hostile 0.3"),
            minority("of_200", "lab pace --beside calm --slow 0.3 --members 200 --seconds 20"),
        ],
    },
    Bar {
        name: "pace.loss",
        about: "the rate while datagrams are lost at random, beside that without loss",
        runs: &[
            lossy("5", "lab pace --beside calm --loss 0.05"),
            lossy("20", "lab pace --beside calm --loss 0.2"),
        ],
    },
];

const FOUND: &str = "/runs/*/find_seconds";
const SHARE: &str = "/runs/*/share";
const GAPS: Figure = at_most("gaps", "/runs/*/gaps", 0.0);
const UNREPORTED: Figure = at_most("untold", "/runs/*/untold", 0.0);
const PROBE: &[Figure] = &[at_most("early_loss", "/runs/*/early_loss", 0.03), GAPS, UNREPORTED];
const UNSLOWED: &[Figure] = &[at_least("share", SHARE, 0.97), GAPS];
const UNHARMED: &[Figure] = &[at_least("share", SHARE, 0.95), GAPS];
const CONTEXT: &[&str] = &["/parameters/members", "/parameters/seed"];

const fn minority(label: &'static str, words: &'static str) -> Run {
    Run { label, full: Spinglass(words), quick: None, figures: UNSLOWED, context: CONTEXT }
}

const fn lossy(label: &'static str, words: &'static str) -> Run {
    Run { label, full: Spinglass(words), quick: None, figures: UNHARMED, context: CONTEXT }
}

/// The number of demo runs with 64 processes on two processors that also run two busy loops.
const DEMOS: u32 = 5;

/// Runs the demo with 64 processes on two busy processors, and checks that every healthy member
/// gets all the data.
pub(super) fn run_real(bar: &str) -> Result<bool> {
    let built = run_quietly(&mut cargo(&["build", "--release", "--quiet", "--bins"]))?;
    ensure!(built.success, "the program does not build:\n{}", built.stderr.join("\n"));
    let program = root().join("target/release/spinglass");
    let program = program.to_str().context("the path is no text")?;
    let on_two = ["taskset", "-c", "0,1"];
    let _beside = Beside::start(&[&on_two[..], &["stress-ng", "--cpu", "2", "--quiet"]].concat())?;
    let mut whole = 0;
    for _ in 0..DEMOS {
        let mut demo = Command::new(on_two[0]);
        demo.args(&on_two[1..]).args([program, "demo", "--members", "64", "--json"]);
        let ran = run_quietly(&mut demo)?;
        let report = ran.stdout.last().and_then(|line| serde_json::from_str::<Value>(line).ok());
        let report = report.unwrap_or_default();
        let count = |name: &str| report[name].as_u64();
        let is_whole = count("verified").is_some() && count("verified") == count("healthy");
        whole += u32::from(ran.success && is_whole);
        if !ran.success {
            ran.stderr.iter().rev().take(3).rev().for_each(|line| eprintln!("  {line}"));
        }
    }
    let name = format!("{bar}.whole");
    let line = Line::at_least(name, f64::from(whole), f64::from(DEMOS), "members=64".to_owned());
    println!("{line}");
    Ok(line.passes)
}
