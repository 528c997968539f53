//! Bars of the console: what a user sees in a browser, how soon, and what it costs the agent.
//!
//! Two bars have real agents. The third one has 1,000 simulated machines in 30 regions, which
//! answer as an agent does (`console/dev`).

use std::process::Command;

use anyhow::Result;

use super::Build;
use super::figure::Line;
use crate::console::{install_clients, test_in_browser};
use crate::profile::Profile;
use crate::shell::{Finished, root, run_quietly};

/// The name of a measurement that a test prints, and its maximum allowed value.
type Most = (&'static str, f64);

/// The name of the browser test that checks the web console against two real agents.
const AGENTS: &str = "clients::a_browser_shows_the_console";
/// The path of the script that tests the web console against a fleet of agents. `SECONDS` is how
/// long it measures an open page's cost.
const FLEET: &str = "crates/spinglass-cli/tests/clients/with_fleet.py";
const SECONDS: &str = "20";

const FIRST_CONTENT: Most = ("first_content_ms", 300.0);
const AGENTS_MOST: [Most; 2] = [FIRST_CONTENT, ("page_bytes", 150e3)];
const FLEET_MOST: [Most; 3] =
    [FIRST_CONTENT, ("failure_shown_ms", 2000.0), ("page_processor_percent", 1.0)];
const SIMULATED_MOST: [Most; 8] = [
    FIRST_CONTENT,
    ("failure_shown_ms", 2000.0),
    // 60 frames a second take 16.7 ms each, measured with a coarse timer.
    ("frame_ms", 17.0),
    ("clicks.down", 2.0),
    ("clicks.load", 2.0),
    ("clicks.version", 2.0),
    ("clicks.time", 2.0),
    ("clicks.publishers", 2.0),
];

/// Runs the web console's browser test with two agents (every page, changes, a token, topics), and
/// checks load time and page size.
pub(super) fn run_agents(bar: &str) -> Result<bool> {
    let environment = install_clients()?;
    let words = ["test", "--quiet", "--package", "spinglass-cli", "--test", "all", AGENTS, "--"];
    let mut command = Profile::Dev.cargo(&words);
    command.args(["--exact", "--nocapture"]).env("SPINGLASS_CLIENTS", environment);
    Ok(report(bar, &run_quietly(&mut command)?, &AGENTS_MOST))
}

/// Measures the web console with fleets of 3 and 40 agents, one of which dies. Returns whether all
/// targets are met.
pub(super) fn run_fleet(bar: &str) -> Result<bool> {
    let environment = install_clients()?;
    Build::Release.make()?;
    let program = root().join("target").join(Build::Release.program());
    let mut good = true;
    for agents in ["3", "40"] {
        let mut python = Command::new(environment.join("bin/python"));
        python.arg(root().join(FLEET)).arg(&program).args([agents, SECONDS]);
        good &= report(&format!("{bar}.{agents}"), &run_quietly(&mut python)?, &FLEET_MOST);
    }
    Ok(good)
}

/// Measures the web console with 1,000 simulated machines, including the clicks needed to answer
/// common operator questions.
pub(super) fn run_simulated(bar: &str) -> Result<bool> {
    Ok(report(bar, &test_in_browser(&install_clients()?)?, &SIMULATED_MOST))
}

/// Prints the results and measurements of the web console's tests. Returns whether they passed and
/// met all limits.
fn report(bar: &str, ran: &Finished, figures: &[Most]) -> bool {
    let verdict = if ran.success { "passes" } else { "fails" };
    let pages = Line::yes_or_no(format!("{bar}.pages"), verdict, "passes", String::new());
    println!("{pages}");
    let mut good = pages.passes;
    if !good {
        ran.stderr.iter().rev().take(20).rev().for_each(|line| eprintln!("  {line}"));
    }
    for (name, most) in figures {
        let mark = format!("MEASURED {name} ");
        let reported = ran.stdout.iter().filter_map(|line| line.split_once(&mark));
        let found = reported.filter_map(|(_, value)| value.trim().parse::<f64>().ok());
        let name = format!("{bar}.{name}");
        let line = match found.reduce(f64::max) {
            Some(found) => Line::at_most(name, found, *most, String::new()),
            None => Line::missing(&name, "the test did not say"),
        };
        println!("{line}");
        good &= line.passes;
    }
    good
}
