//! Bars of speed: rates and costs as any program gets them, beside Zenoh and NATS in one run.
//!
//! The other systems' members are programs of their own, which [`build`] builds. NATS also needs
//! its server, Debian's package `nats-server`.

use anyhow::{Result, bail};

use super::Program::Spinglass;
use super::figure::Figure;
use super::table::{at_least, at_most, report};
use super::{Bar, Run};
use crate::shell::{cargo, root, run_shown};

/// The systems beside which ours is measured: their folders in `opponents/`.
const SYSTEMS: [&str; 2] = ["zenoh", "nats"];

/// A command of `lab opponents` with both systems.
macro_rules! beside {
    ($words:literal) => {
        Spinglass(concat!(
            "lab opponents ",
            $words,
            " --against opponents/zenoh/target/release/spinglass-opponent-zenoh",
            " --against opponents/nats/target/release/spinglass-opponent-nats"
        ))
    };
}

/// The highest rates, as multiples of the best of the other systems.
macro_rules! rate {
    ($label:literal, $words:literal, $times:literal) => {
        Run {
            label: $label,
            full: beside!($words),
            quick: None,
            figures: &[
                at_least("over_best", "/ours/*/rate_over_best", $times),
                report("msgs_per_s", "/ours/*/messages_per_second"),
                at_most("p50_ms", "/ours/*/p50_ms", 10.0),
            ],
            context: CONTEXT,
        }
    };
}

const CONTEXT: &[&str] = &[
    "/runs/*/name",
    "/runs/*/members",
    "/runs/*/sender",
    "/runs/*/messages_per_second",
    "/runs/*/sustained",
];
const CPU_OVER_BEST: Figure = at_most("cpu_over_best", "/ours/*/cpu_over_best", 1.0);

/// All these bars.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: "speed.rate",
        about: "rates of eager and steady senders over the best of Zenoh and NATS, and their p50",
        runs: &[
            rate!("1KB", "rate --members 8,16,32,64 --size 1024", 1.5),
            rate!("100B", "rate --members 16 --size 100", 2.0),
            rate!("7KB", "rate --members 32 --size 7168", 1.3),
            Run {
                label: "again",
                full: Spinglass("lab opponents rate --members 32 --runs 10"),
                quick: None,
                figures: &[at_least("least_over_median", "/ours/*/least_over_median", 0.8)],
                context: CONTEXT,
            },
        ],
    },
    Bar {
        name: "speed.cost",
        about: "latency and processor time of single messages, over the best of Zenoh and NATS",
        runs: &[
            Run {
                label: "32",
                full: beside!("cost --members 32 --rate 200"),
                quick: None,
                figures: &[
                    at_most("p50_over_best", "/ours/*/p50_over_best", 1.0),
                    at_most("p99_ms", "/ours/*/p99_ms", 2.0),
                    CPU_OVER_BEST,
                ],
                context: CONTEXT,
            },
            Run {
                label: "64",
                full: beside!("cost --members 64 --rate 200"),
                quick: None,
                figures: &[CPU_OVER_BEST],
                context: CONTEXT,
            },
            Run {
                label: "8000",
                full: beside!("cost --members 32 --rate 8000"),
                quick: None,
                figures: &[at_most("cpu_us", "/ours/*/cpu_us_per_delivery", 3.5)],
                context: CONTEXT,
            },
        ],
    },
    Bar {
        name: "speed.asleep",
        about: "one of 32 members sleeps 80 %: the others get as much as before, and it catches up",
        runs: &[Run {
            label: "",
            full: beside!("asleep --members 32"),
            quick: None,
            figures: &[
                at_least("over_calm", "/ours/*/asleep_over_calm", 0.99),
                at_most("missed", "/ours/*/sleeper_missed_share", 0.05),
                at_most("untold", "/ours/*/sleeper_untold", 0.0),
                report("others_missed", "/others/*/sleeper_missed_share"),
            ],
            context: &["/ours/*/calm_per_second", "/ours/*/offered_per_second"],
        }],
    },
];

/// Builds the other systems' members.
pub(super) fn build() -> Result<()> {
    SYSTEMS.into_iter().try_for_each(build_member)
}

/// Builds another system's member.
pub(super) fn build_member(system: &str) -> Result<()> {
    let folder = root().join("opponents").join(system);
    let mut command = cargo(&["build", "--quiet", "--release", "--locked"]);
    command.arg("--manifest-path").arg(folder.join("Cargo.toml"));
    command.arg("--target-dir").arg(folder.join("target"));
    if !run_shown(&mut command)?.success {
        bail!("the member of {system} does not build");
    }
    Ok(())
}
