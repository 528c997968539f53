//! Bars of the doors: a newcomer's ten minutes, standard clients, the cost of an agent with open
//! doors, and whether misbehaving clients delay it.

use std::fs;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result};

use super::Program::Spinglass;
use super::figure::Line;
use super::table::{at_least, at_most, report};
use super::{Bar, Run};
use crate::clients;
use crate::profile::Profile;
use crate::shell::{cargo, root, run_quietly};

/// The number of bytes in a megabyte.
const MB: f64 = 1e6;

/// The benchmark targets for the agent's client front ends: SQL latency, idle cost, and behaviour
/// under abuse.
pub(super) const BARS: &[Bar] = &[Bar {
    name: "doors.agent",
    about: "1,000 hosts by SQL, an idle agent with all doors open, and the same while it is abused",
    runs: &[Run {
        label: "",
        full: Spinglass("lab doors"),
        quick: Some(Spinglass("lab doors --agents 100 --seconds 3")),
        figures: &[
            at_most("hosts_p50_ms", "/hosts_p50_ms", 1000.0),
            report("hosts_most_ms", "/hosts_most_ms"),
            at_least("local_per_core_second", "/local_per_core_second", 2000.0),
            report("local_per_second", "/local_per_second"),
            at_most("connections_bytes", "/connections_bytes", 20.0 * MB),
            at_most("idle_bytes", "/resident_bytes", 20.0 * MB),
            at_most("idle_processor_percent", "/processor_percent", 0.5),
            report("quiet_most_ms", "/quiet/most_ms"),
            at_most("abused_late_ms", "/abused/most_ms", 10.0),
            report("abused_p99_ms", "/abused/p99_ms"),
            at_most("abused_bytes", "/abused_resident_bytes", 200.0 * MB),
            report("after_bytes", "/after_resident_bytes"),
        ],
        context: &["/agents", "/hosts", "/half_open", "/malformed", "/endless", "/slow"],
    }],
}];

/// The names of the tests that run PostgreSQL clients against an agent, and of the test that runs
/// the tutorial.
const CLIENTS: [&str; 7] = [
    "psql_can_query_update_and_describe_the_fleet_tables",
    "psycopg_works_with_the_agents_sql_server",
    "asyncpg_sqlalchemy_and_odbc_work_with_the_agents_sql_server",
    "jdbc_and_isql_work_with_the_agents_sql_server",
    "password_authenticated_sql_users_get_the_permissions_in_the_users_file",
    "remote_sql_clients_need_tls_and_a_password_or_a_certificate",
    "the_tutorials_commands_produce_their_documented_output",
];
/// Maximum size of the program in bytes, and maximum time of a clean build in seconds.
const PROGRAM_BYTES_MAX: f64 = 25e6;
const BUILD_SECONDS_MAX: f64 = 360.0;

/// Runs the named test of a PostgreSQL client against an agent. Returns whether it passed.
fn test(name: &str) -> Result<bool> {
    let environment = clients::python()?.context("Python's clients can't be had")?;
    let name = format!("clients::{name}");
    let words = ["test", "--quiet", "--package", "spinglass-cli", "--test", "all", &name, "--"];
    let mut command = Profile::Dev.cargo(&words);
    command.arg("--exact").env("SPINGLASS_CLIENTS", environment);
    Ok(run_quietly(&mut command)?.success)
}

/// Tests each PostgreSQL client against running agents, and prints the results.
pub(super) fn run_clients(bar: &str) -> Result<bool> {
    clients::install()?;
    let mut good = true;
    for name in CLIENTS {
        let passes = test(name)?;
        let verdict = if passes { "passes" } else { "fails" };
        println!("{}", Line::yes_or_no(format!("{bar}.{name}"), verdict, "passes", String::new()));
        good &= passes;
    }
    Ok(good)
}

/// Measures the agent's program: its size, and the time of a clean release build.
pub(super) fn run_program(bar: &str) -> Result<bool> {
    let folder = root().join("target/clean");
    fs::remove_dir_all(&folder).ok();
    let begin = Instant::now();
    let words = [
        "build",
        "--release",
        "--quiet",
        "--no-default-features",
        "--features=small-pages",
        "--target-dir",
    ];
    let built = run_quietly(cargo(&words).arg(&folder))?;
    let seconds = begin.elapsed().as_secs_f64();
    let (program, stripped) = (folder.join("release/spinglass"), folder.join("stripped"));
    let strip = run_quietly(Command::new("strip").arg("-o").arg(&stripped).arg(program))?;
    let bytes = fs::metadata(&stripped).context("there is no program")?.len() as f64;
    fs::remove_dir_all(&folder).ok();
    let size = Line::at_most(format!("{bar}.bytes"), bytes, PROGRAM_BYTES_MAX, String::new());
    let build =
        Line::at_most(format!("{bar}.build_seconds"), seconds, BUILD_SECONDS_MAX, String::new());
    println!("{size}\n{build}");
    Ok(built.success && strip.success && size.passes && build.passes)
}
