//! Bars of speed: rates and costs as any program gets them, beside Zenoh and NATS in one run.
//!
//! Members are in network namespaces with an MTU of 1,500 and use unicast, unless a name says
//! otherwise. That needs root.
//!
//! The other systems' members are programs of their own, which [`build`] builds. NATS also needs
//! its server, Debian's package `nats-server`.

use anyhow::{Result, bail, ensure};

use super::Program::Spinglass;
use super::figure::Figure;
use super::table::{at_least, at_most, report};
use super::{Bar, Program, Run};
use crate::shell::{cargo, root, run_shown};
use crate::upgrade::programs::{RELEASES, Released};

/// The messaging systems that the speed benchmarks compare with, by their folder names in
/// `opponents/`.
const SYSTEMS: [&str; 2] = ["zenoh", "nats"];

/// Expands to the path at which [`build`] puts the `spinglass` binary of the baseline release
/// `be049dba`.
macro_rules! baseline {
    () => {
        "target/baseline-be049dba/release/spinglass"
    };
}

/// Builds a `lab opponents` command that compares with both Zenoh and NATS.
macro_rules! beside {
    ($($words:expr),+) => {
        Spinglass(concat!(
            "lab opponents ",
            $($words,)+
            " --against opponents/zenoh/target/release/spinglass-opponent-zenoh",
            " --against opponents/nats/target/release/spinglass-opponent-nats"
        ))
    };
}

/// Defines a benchmark run in which a new sender publishes at full speed on a bridged network. Its
/// unicast (`/ours/0`) and IP multicast (`/ours/1`) results are compared with the baseline release,
/// and with other systems with and without TLS.
macro_rules! deployed {
    ($label:literal, $words:literal) => {
        deployed!(
            $label,
            $words,
            at_least("over_best", "/ours/0/rate_over_best", 0.7),
            at_least("over_best_tls", "/ours/0/rate_over_best_tls", 1.0),
            at_most("p50_ms", "/ours/0/p50_ms", 10.0),
            at_most("p99_ms", "/ours/0/p99_ms", 40.0),
            report("over_baseline", "/ours/0/rate_over_baseline"),
            at_least("multicast_over_best", "/ours/1/rate_over_best", 0.7),
            at_most("multicast_p50_ms", "/ours/1/p50_ms", 10.0)
        )
    };
    ($label:literal, $words:literal, $($figure:expr),+) => {
        Run {
            label: $label,
            full: beside!(
                "eager --network bridge --runs 3 --mode trees,multicast --tls ",
                $words,
                " --baseline ",
                baseline!()
            ),
            quick: None,
            figures: &[
                report("msgs_per_s", "/ours/0/messages_per_second"),
                $($figure,)+
                report("multicast_msgs_per_s", "/ours/1/messages_per_second"),
                DELIVERED,
            ],
            context: OTHERS,
        }
    };
}

/// Defines a run in which the peak message rate on loopback must reach a given multiple of the best
/// other system's.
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
const OTHERS: &[&str] =
    &["/others/*/name", "/others/*/protection", "/others/*/messages_per_second"];
const DELIVERED: Figure = at_least("delivered", "/ours/*/delivered_share", 1.0);
const P50_OVER_BEST: Figure = at_most("p50_over_best", "/ours/*/p50_over_best", 1.0);
const ALL_SEND: &[Figure] = &[
    report("msgs_per_s", "/ours/0/messages_per_second"),
    at_least("over_best", "/ours/0/rate_over_best", 0.5),
    report("over_best_tls", "/ours/0/rate_over_best_tls"),
    DELIVERED,
];
const AGENTS: &[Figure] = &[
    report("library_msgs_per_s", "/ours/0/messages_per_second"),
    report("commands_msgs_per_s", "/ours/1/messages_per_second"),
    report("http_msgs_per_s", "/ours/2/messages_per_second"),
    DELIVERED,
];
const AT_HALF_RATE: Figure = at_least("at_half_rate", "/ours/*/healthy_over_offered", 0.99);
const ASLEEP: &[Figure] = &[
    AT_HALF_RATE,
    at_least("over_calm", "/ours/*/asleep_over_calm", 0.99),
    at_most("missed", "/ours/*/sleeper_missed_share", 0.05),
    at_most("untold", "/ours/*/sleeper_untold", 0.0),
    report("others_missed", "/others/*/sleeper_missed_share"),
];
const ASLEEP_CONTEXT: &[&str] = &["/ours/*/calm_per_second", "/ours/*/offered_per_second"];
const CPU_OVER_BEST: Figure = at_most("cpu_over_best", "/ours/*/cpu_over_best", 1.0);

const fn run(
    label: &'static str,
    full: Program,
    figures: &'static [Figure],
    context: &'static [&'static str],
) -> Run {
    Run { label, full, quick: None, figures, context }
}

/// The benchmark targets for throughput, latency and processor time, compared with Zenoh and NATS.
pub(super) const BARS: &[Bar] = &[
    Bar {
        name: "speed.rate",
        about: "an eager sender's rate as deployed, over the best of Zenoh and NATS, and its p50",
        runs: &[
            deployed!(
                "2x1KB",
                "--members 2",
                at_least("over_baseline", "/ours/0/rate_over_baseline", 1.0),
                report("over_best", "/ours/0/rate_over_best")
            ),
            deployed!("8x1KB", "--members 8"),
            deployed!("16x1KB", "--members 16"),
            deployed!("32x1KB", "--members 32"),
            deployed!("32x7KB", "--members 32 --size 7168"),
            deployed!(
                "16x100B",
                "--members 16 --size 100",
                at_least("over_best", "/ours/0/rate_over_best", 2.0),
                report("over_baseline", "/ours/0/rate_over_baseline")
            ),
        ],
    },
    Bar {
        name: "speed.ramp",
        about: "the time in which a new sender reaches 90 % of its final rate",
        runs: &[run(
            "",
            Spinglass("lab opponents eager --network bridge --members 2,8,32 --seconds 9 --runs 3"),
            &[at_most("seconds", "/ours/*/ramp_seconds", 1.0), DELIVERED],
            &["/ours/*/members", "/ours/*/ramp_seconds"],
        )],
    },
    Bar {
        name: "speed.senders",
        about: "the rate while all members send at once, beside Zenoh and NATS",
        runs: &[
            run(
                "8",
                beside!("eager --network bridge --runs 3 --all-send --tls --members 8"),
                ALL_SEND,
                OTHERS,
            ),
            run(
                "32",
                beside!("eager --network bridge --runs 3 --all-send --tls --members 32"),
                ALL_SEND,
                OTHERS,
            ),
        ],
    },
    Bar {
        name: "speed.agents",
        about: "the rate through agents: from `send` to `recv`, and by HTTP",
        runs: &[
            run(
                "2",
                Spinglass(
                    "lab opponents eager --network bridge --runs 3 --members 2 \
                     --through library,commands,http",
                ),
                AGENTS,
                &["/ours/*/p50_ms"],
            ),
            run(
                "8",
                Spinglass(
                    "lab opponents eager --network bridge --runs 3 --members 8 \
                     --through library,commands,http",
                ),
                AGENTS,
                &["/ours/*/p50_ms"],
            ),
        ],
    },
    Bar {
        name: "speed.cost",
        about: "latency and processor time of 200 messages/s to 32 members, over Zenoh's",
        runs: &[
            run(
                "32",
                Spinglass(
                    "lab opponents cost --network bridge --members 32 --rate 200 --runs 3 \
                     --against opponents/zenoh/target/release/spinglass-opponent-zenoh",
                ),
                &[
                    at_most("p50_over_zenoh", "/ours/0/p50_over_best", 1.2),
                    at_most("cpu_over_zenoh", "/ours/0/cpu_over_best", 1.0),
                ],
                &["/ours/0/p50_ms", "/ours/0/cpu_us_per_delivery"],
            ),
            run(
                "all",
                beside!("cost --network bridge --members 32 --mode trees,multicast --tls"),
                &[report("cpu_over_best", "/ours/0/cpu_over_best")],
                &[
                    "/runs/*/name",
                    "/runs/*/protection",
                    "/runs/*/cpu_us_per_delivery",
                    "/runs/*/times/p50_ms",
                ],
            ),
        ],
    },
    Bar {
        name: "speed.asleep",
        about: "one or eight of 32 members sleep 80 %: the others get as much as before",
        runs: &[
            run("", beside!("asleep --network bridge --members 32"), ASLEEP, ASLEEP_CONTEXT),
            run(
                "quarter",
                Spinglass("lab opponents asleep --network bridge --members 32 --sleepers 8"),
                &[at_least("over_calm", "/ours/*/asleep_over_calm", 0.9), AT_HALF_RATE],
                ASLEEP_CONTEXT,
            ),
        ],
    },
    Bar {
        name: "speed.loopback",
        about: "highest rates, costs and a sleeper on loopback, over the best of Zenoh and NATS",
        runs: &[
            rate!("1KB", "rate --members 8,16,32,64 --size 1024", 1.5),
            rate!("100B", "rate --members 16 --size 100", 2.0),
            rate!("7KB", "rate --members 32 --size 7168", 1.3),
            run(
                "again",
                Spinglass("lab opponents rate --members 32 --runs 10"),
                &[at_least("least_over_median", "/ours/*/least_over_median", 0.8)],
                CONTEXT,
            ),
            run(
                "cost32",
                beside!("cost --members 32 --rate 200"),
                &[P50_OVER_BEST, at_most("p99_ms", "/ours/*/p99_ms", 2.0), CPU_OVER_BEST],
                CONTEXT,
            ),
            run("cost64", beside!("cost --members 64 --rate 200"), &[CPU_OVER_BEST], CONTEXT),
            run(
                "cost8000",
                beside!("cost --members 32 --rate 8000"),
                &[at_most("cpu_us", "/ours/*/cpu_us_per_delivery", 3.5)],
                CONTEXT,
            ),
            run("asleep", beside!("asleep --members 32"), ASLEEP, ASLEEP_CONTEXT),
        ],
    },
];

/// Builds the benchmark programs for other systems and the baseline release, if `commands` refer to
/// them.
pub(super) fn build(commands: &[String]) -> Result<()> {
    let is_named = |path: &str| commands.iter().any(|command| command.contains(path));
    let mut systems = SYSTEMS.into_iter().filter(|name| is_named(&format!("opponents/{name}/")));
    systems.try_for_each(build_member)?;
    if is_named(baseline!()) && !root().join(baseline!()).exists() {
        let [_, _, release, ..] = RELEASES;
        let released = Released::below(&root().join("target"), release);
        released.unpack()?;
        let mut command = cargo(&["build", "--quiet", "--release", "--locked"]);
        command.args(["--package", "spinglass-cli", "--bins", "--target-dir"]);
        command.arg(root().join("target/baseline-be049dba")).current_dir(&released.source);
        ensure!(run_shown(&mut command)?.success, "the baseline does not build");
    }
    Ok(())
}

/// Builds the benchmark program for another system, from its folder in `opponents/`.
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
