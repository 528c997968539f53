//! `cargo xtask bars`: runs the real programs, and compares their figures with targets.
//!
//! Each bar runs `spinglass ... --json`, or a benchmark or test by cargo, and reads figures from
//! its report. [`table`], [`astrolabe`] and [`security`] define figures and targets. Nothing here
//! depends on a protocol.

mod adhoc;
mod astrolabe;
mod bugs;
mod console;
mod cost;
mod doors;
mod figure;
mod hour;
mod house;
mod lab;
mod order;
mod pace;
mod ratings;
mod security;
mod services;
mod speed;
mod table;

use std::fmt;
use std::process::Command;

use anyhow::{Context as _, Result, bail};
use serde_json::Value;

use crate::profile::Profile;
use crate::shell::{cargo, root, run_quietly, run_shown};
use crate::threats::THREATS;
use figure::Figure;
pub(crate) use figure::Line;

/// Iterates over all benchmarks (bars) that run a program and read its JSON report.
fn all() -> impl Iterator<Item = &'static Bar> {
    table::BARS
        .iter()
        .chain(astrolabe::BARS)
        .chain(security::BARS)
        .chain(doors::BARS)
        .chain(lab::BARS)
        .chain(ratings::BARS)
        .chain(speed::BARS)
        .chain(pace::BARS)
        .chain(order::BARS)
        .chain(services::BARS)
        .chain(adhoc::BARS)
}

/// A benchmark with pass or fail targets, which checks one measurable claim of the project.
#[derive(Debug)]
pub(crate) struct Bar {
    /// The name of the benchmark target, such as `core.perturb`.
    pub(crate) name: &'static str,
    /// A one-line description of the benchmark, shown by `--list`.
    pub(crate) about: &'static str,
    /// The program runs whose reports supply this benchmark's measurements.
    pub(crate) runs: &'static [Run],
}

/// One benchmark run: a program that prints its report as its last line of JSON.
#[derive(Debug)]
pub(crate) struct Run {
    /// Distinguishes this run from the benchmark's other runs; empty if there is only one.
    pub(crate) label: &'static str,
    /// The command for the full-size measurement.
    pub(crate) full: Program,
    /// The command for `--quick`, which takes a few seconds and suits every change; `None` if there
    /// is none.
    pub(crate) quick: Option<Program>,
    /// The measurements to read from the JSON report, with their targets.
    pub(crate) figures: &'static [Figure],
    /// JSON pointers to the sample sizes and seeds in the report, which are printed after every
    /// measurement.
    pub(crate) context: &'static [&'static str],
}

/// Selects the build of `spinglass` that benchmarks run.
#[derive(Debug, Clone, Copy)]
enum Build {
    /// The optimized `dist` build, as shipped in packages.
    Release,
    /// The debug build that the tests have already produced, for benchmarks that do not depend on
    /// speed.
    Tests,
}

impl Build {
    const fn program(self) -> &'static str {
        match self {
            Self::Release => "dist/spinglass",
            Self::Tests => "debug/spinglass",
        }
    }

    /// Builds `spinglass`, and `spinglass-lab`, which it starts for experiments.
    fn make(self) -> Result<()> {
        let mut command = match self {
            Self::Release => cargo(&["build", "--profile", "dist", "--bins"]),
            Self::Tests => Profile::Dev.programs(),
        };
        if !run_shown(command.arg("--quiet"))?.success {
            bail!("the programs do not build");
        }
        Ok(())
    }
}

/// The command that a benchmark run executes to produce its report.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Program {
    /// The command `spinglass`, with these arguments and `--json`.
    Spinglass(&'static str),
    /// A cargo bench target that prints a JSON report when given `--json`.
    Bench {
        /// The cargo package that contains the bench target.
        package: &'static str,
        /// The name of the cargo bench target.
        name: &'static str,
        /// Extra arguments for the benchmark, separated by whitespace.
        words: &'static str,
    },
    /// A benchmark program in `opponents/` that compares a competing system with Spinglass.
    Opponent {
        /// The name of the other system's folder in `opponents/`.
        name: &'static str,
        /// The command-line arguments of the competing system's benchmark program.
        words: &'static str,
    },
    /// A cargo test used as a benchmark, whose workload size is set by an environment variable.
    Test {
        /// The cargo package that contains the test.
        package: &'static str,
        /// The name filter that selects the test to run.
        name: &'static str,
        /// The environment variable that sets the test's amount of work, and its value.
        setting: (&'static str, &'static str),
    },
}

impl Program {
    fn command(self, build: Build) -> Command {
        match self {
            Self::Spinglass(words) => {
                let mut command = Command::new(root().join("target").join(build.program()));
                command.args(words.split_whitespace()).arg("--json").current_dir(root());
                command
            }
            Self::Bench { package, name, words } => {
                let bench =
                    ["bench", "--quiet", "--package", package, "--bench", name, "--", "--json"];
                let mut command = cargo(&bench);
                command.args(words.split_whitespace());
                command
            }
            Self::Opponent { name, words } => {
                let manifest = format!("opponents/{name}/Cargo.toml");
                let run = ["run", "--quiet", "--release", "--manifest-path", &manifest, "--"];
                let mut command = cargo(&run);
                command.arg("--json").args(words.split_whitespace());
                command
            }
            Self::Test { package, name, setting: (variable, value) } => {
                let mut command = Profile::Dev.cargo(&["test", "--quiet", "--package", package]);
                command.args(["--test", "all", name, "--", "--include-ignored", "--nocapture"]);
                // A bar must not pass because its test was skipped.
                command.env(variable, value).env("TESTS_REQUIRE_ALL", "1");
                command
            }
        }
    }
}

/// Formats the command as a person would type it.
impl fmt::Display for Program {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Spinglass(words) => {
                let words: Vec<&str> = words.split_whitespace().collect();
                write!(formatter, "spinglass {} --json", words.join(" "))
            }
            Self::Bench { package, name, words } => {
                write!(formatter, "cargo bench -p {package} --bench {name} -- --json")?;
                if words.is_empty() { Ok(()) } else { write!(formatter, " {words}") }
            }
            Self::Opponent { name, words } => {
                let manifest = format!("opponents/{name}/Cargo.toml");
                write!(formatter, "cargo run --release --manifest-path {manifest} -- --json")?;
                if words.is_empty() { Ok(()) } else { write!(formatter, " {words}") }
            }
            Self::Test { package, name, setting: (variable, value) } => {
                write!(formatter, "{variable}={value} cargo test -p {package} --test all {name}")?;
                write!(formatter, " -- --include-ignored")
            }
        }
    }
}

impl Run {
    fn program(&self, quick: bool) -> Option<Program> {
        if quick { self.quick } else { Some(self.full) }
    }
}

/// A benchmark implemented as a function, because it needs its own builds or has no JSON report.
struct Built {
    name: &'static str,
    about: &'static str,
    run: fn(&str) -> Result<bool>,
}

/// The benchmark targets that need their own builds or have no report. None of them has a quick
/// run.
const BUILT: [Built; 26] = [
    Built {
        name: "core.bugs",
        about: "each deliberate protocol bug is caught by the simulator's seeds",
        run: bugs::run,
    },
    Built {
        name: "store.bugs",
        about: "each deliberate bug of the store is caught by its simulation",
        run: bugs::run_store,
    },
    Built {
        name: "security.threats",
        about: "each defence of the threat model has a test that fails without it",
        run: threats,
    },
    Built {
        name: "security.cost",
        about: "throughput with certificates, rules and signatures, compared with none of them",
        run: cost::run,
    },
    Built {
        name: "doors.clients",
        about: "psql, psycopg, asyncpg, SQLAlchemy, ODBC, JDBC; a newcomer's ten minutes",
        run: doors::run_clients,
    },
    Built {
        name: "doors.program",
        about: "the size of the program, and the time of a clean build",
        run: doors::run_program,
    },
    Built {
        name: "console.agents",
        about: "the console of two agents in a browser: every page, changes, topics, its size",
        run: console::run_agents,
    },
    Built {
        name: "console.fleet",
        about: "that of 3 and 40 agents: every page, a death, the cost of an open page",
        run: console::run_fleet,
    },
    Built {
        name: "console.simulated",
        about: "that of 1,000 machines in 30 regions: every page, its speed, operators' questions",
        run: console::run_simulated,
    },
    Built {
        name: "order.rate",
        about: "an eager sender's rate to 8, 16 and 32 members in one order, over that without",
        run: order::run_rate,
    },
    Built {
        name: "order.unused",
        about: "traffic, memory and processor time that ordered groups add to agents that use none",
        run: order::run_unused,
    },
    Built {
        name: "order.seeds",
        about: "10,000 seeds of ordered groups with all faults",
        run: order::run_seeds,
    },
    Built {
        name: "order.chaos",
        about: "the store's history while five machines fail at random for ten minutes",
        run: order::run_chaos,
    },
    Built {
        name: "order.join",
        about: "the store's longest silence while an agent joins and gets 16 MiB, over the usual",
        run: order::run_join,
    },
    Built {
        name: "order.pauses",
        about: "the store's silence after the deaths of 100 sequencers and 100 others",
        run: order::run_pauses,
    },
    Built {
        name: "order.store",
        about: "writes to the store beside etcd, in memory and on disk",
        run: order::run_store,
    },
    Built {
        name: "services.dns",
        about: "answers by DNS per second of a core, beside BIND",
        run: services::run_dns,
    },
    Built {
        name: "pace.real",
        about: "5 of 5 demos with 64 processes are whole on two processors, beside two busy loops",
        run: pace::run_real,
    },
    Built {
        name: "hour.printed",
        about: "every printed command of README.md and docs/ runs",
        run: hour::run_printed,
    },
    Built {
        name: "hour.stranger",
        about: "from the built program to a message, a row, the console, and a second machine",
        run: hour::run_stranger,
    },
    Built {
        name: "hour.demo",
        about: "20 of 20 demos are whole: idle, beside busy processes, on one processor",
        run: hour::run_demos,
    },
    Built {
        name: "hour.machines",
        about: "clocks, addresses, links, disks, keys and names of real machines",
        run: hour::run_machines,
    },
    Built {
        name: "hour.deploy",
        about: "nginx, Prometheus with its alerts, the service's unit, the image's steps",
        run: hour::run_deploy,
    },
    Built {
        name: "hour.release",
        about: "packages, a static program, the Debian package and checksums, made and tried",
        run: hour::run_release,
    },
    Built {
        name: "hour.fuzz",
        about: "ten minutes of each fuzz target of the SQL door, and its memory",
        run: hour::run_fuzz,
    },
    Built {
        name: "house.upgrade",
        about: "agents of the released commit and of this tree in one fleet, upgraded and back",
        run: house::run_upgrade,
    },
];

/// The current name of a renamed benchmark, and its former name, which still works.
const FORMER: (&str, &str) = ("console.agents", "doors.console");

const OPTIONS: [&str; 3] = ["--list", "--quick", "--as-tests"];

/// Runs the named benchmarks (bars), or lists them. Returns `false` if any misses its target.
pub(crate) fn bars(words: &[&str]) -> Result<bool> {
    let (options, names): (Vec<&str>, Vec<&str>) = words.iter().partition(|w| w.starts_with('-'));
    if let Some(unknown) = options.iter().find(|word| !OPTIONS.contains(word)) {
        bail!("no option {unknown}: there are {}", OPTIONS.join(", "));
    }
    if options.contains(&"--list") {
        list();
        return Ok(true);
    }
    if let Some(unknown) = names.iter().find(|name| !is_a_bar(name)) {
        bail!("no bar {unknown}: see cargo xtask bars --list");
    }
    let quick = options.contains(&"--quick");
    let build = if options.contains(&"--as-tests") { Build::Tests } else { Build::Release };
    let chosen = |name: &str| names.is_empty() || names.iter().any(|wish| is_named(name, wish));
    let runs: Vec<(&Bar, &Run, Program)> = all()
        .filter(|bar| chosen(bar.name))
        .flat_map(|bar| bar.runs.iter().map(move |run| (bar, run)))
        .filter_map(|(bar, run)| Some((bar, run, run.program(quick)?)))
        .collect();
    if runs.iter().any(|(.., program)| matches!(program, Program::Spinglass(_))) {
        build.make()?;
    }
    let commands: Vec<String> = runs.iter().map(|(.., program)| program.to_string()).collect();
    speed::build(&commands)?;
    if runs.iter().any(|(bar, ..)| bar.name == order::BESIDE) {
        speed::build_member("corosync")?;
    }
    let mut good = true;
    for (bar, run, program) in runs {
        good &= perform(bar, run, program, build)?;
    }
    for bar in BUILT.iter().filter(|bar| chosen(bar.name) && !quick) {
        good &= (bar.run)(bar.name)?;
    }
    Ok(good)
}

fn threats(bar: &str) -> Result<bool> {
    let mut good = true;
    for threat in &THREATS {
        let outcome = threat.outcome()?.to_string();
        let context = format!("bug={}", threat.bug);
        let line = Line::yes_or_no(format!("{bar}.{}", threat.id), &outcome, "pass", context);
        println!("{line}");
        good &= line.passes;
    }
    Ok(good)
}

fn list() {
    for bar in all() {
        let quick = if bar.runs.iter().any(|run| run.quick.is_some()) { "quick" } else { "" };
        println!("{:<18} {quick:<6} {}", bar.name, bar.about);
    }
    for Built { name, about, .. } in &BUILT {
        println!("{name:<18} {:<6} {about}", "");
    }
}

fn names() -> impl Iterator<Item = &'static str> {
    all().map(|bar| bar.name).chain(BUILT.iter().map(|bar| bar.name))
}

/// Whether the command-line argument `wish` selects the benchmark `name`, by its full name or its
/// family, such as `core`.
fn is_named(name: &str, wish: &str) -> bool {
    let is = |name: &str| {
        name == wish || name.strip_prefix(wish).is_some_and(|rest| rest.starts_with('.'))
    };
    is(name) || (name == FORMER.0 && is(FORMER.1))
}

fn is_a_bar(wish: &str) -> bool {
    names().any(|name| is_named(name, wish))
}

/// Executes one run of a benchmark and prints its measurements. Returns whether all meet their
/// targets.
fn perform(bar: &Bar, run: &Run, program: Program, build: Build) -> Result<bool> {
    let name = if run.label.is_empty() {
        bar.name.to_owned()
    } else {
        format!("{}.{}", bar.name, run.label)
    };
    eprintln!("xtask: {name}: {program}");
    let finished = run_quietly(&mut program.command(build))?;
    let report = finished.stdout.iter().rev().find(|line| line.starts_with(['{', '[']));
    let Some(report) = report else {
        for line in finished.stderr.iter().rev().take(3).rev() {
            eprintln!("  {line}");
        }
        println!("{}", Line::missing(&name, "no report"));
        return Ok(false);
    };
    let report: Value = serde_json::from_str(report).context("the report is not JSON")?;
    Ok(print_figures(&name, run, &report))
}

fn print_figures(name: &str, run: &Run, report: &Value) -> bool {
    let context = figure::context(report, run.context);
    let mut good = true;
    for figure in run.figures {
        let line = figure.measure(name, report, &context);
        println!("{line}");
        good &= line.passes;
    }
    good
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn benchmarks_are_selected_by_full_name_or_family_prefix() {
        assert!(is_a_bar("core") && is_a_bar("core.perturb") && is_a_bar("core.bugs"));
        assert!(!is_a_bar("core.per") && !is_a_bar("nothing"));
        assert!(is_named("console.agents", "console") && is_named("console.agents", "doors"));
        assert!(is_named("console.agents", "doors.console"));
        assert!(!is_named("console.fleet", "doors"));
    }

    #[test]
    fn benchmark_programs_are_displayed_as_shell_commands() {
        let words = Program::Spinglass("lab  flat");
        assert_eq!(words.to_string(), "spinglass lab flat --json");
        let bench = Program::Bench { package: "a", name: "b", words: "--c 1" };
        assert_eq!(bench.to_string(), "cargo bench -p a --bench b -- --json --c 1");
        let test = Program::Test { package: "a", name: "b", setting: ("C", "1") };
        assert_eq!(test.to_string(), "C=1 cargo test -p a --test all b -- --include-ignored");
        let command = test.command(Build::Release);
        let mut settings = Vec::from_iter(command.get_envs().filter(|(_, value)| value.is_some()));
        settings.retain(|(name, _)| !name.to_string_lossy().ends_with("RUSTC_WRAPPER"));
        let one = Some("1".as_ref());
        assert_eq!(settings, [("C".as_ref(), one), ("TESTS_REQUIRE_ALL".as_ref(), one)]);
        assert!(test.command(Build::Tests).get_args().any(|word| word == crate::profile::FEATURES));
    }

    #[test]
    fn every_benchmark_is_listed_in_the_documentation() {
        let text = std::fs::read_to_string(root().join("docs/lab/research.md")).unwrap();
        for name in names() {
            assert!(text.contains(&format!("`{name}`")), "docs/lab/research.md lacks {name}");
        }
    }
}
