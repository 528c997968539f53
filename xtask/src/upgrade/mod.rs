//! `cargo xtask upgrade`: agents of a released commit and of this tree in one fleet.
//!
//! A fleet has two regions of two agents each, on loopback. It begins with the released program on
//! all of them. Under steady traffic the first agent of each region is upgraded, and the mixed
//! fleet must do everything that the released one does, in both directions. Then the other agents
//! follow, and at last all go back to the released program, one by one. This runs twice: with a
//! group key, and with certificates. A third fleet is upgraded while it serves keys, locks and
//! services, and a fourth while it serves items, requests and MQTT: see [`store`] and
//! [`messaging`].
//!
//! Each check prints a line in the form of the bars. The traffic counts gaps, and the watch counts
//! members that were missing for longer than their restart takes. Every wait has a limit, and its
//! error names the thing that did not come.

mod agent;
mod checks;
mod credentials;
mod door;
mod fleet;
mod messaging;
mod messaging_traffic;
mod mqtt;
mod options;
pub(crate) mod programs;
mod relay;
mod store;
mod store_traffic;
mod traffic;
mod watch;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};

use crate::bars::Line;
use fleet::Fleet;
use options::{Options, Scenario};
use programs::{Programs, Version};

/// The agents to upgrade first: one of each region.
const FIRST: [usize; 2] = [0, 2];
/// The indices of the agents that are upgraded after those in `FIRST`.
const REST: [usize; 2] = [1, 3];

/// How the test fleet authenticates its members: by a shared key or by certificates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    /// Members authenticate with a shared group key.
    Plain,
    /// Members authenticate with individual certificates, and access rules apply.
    Certified,
}

/// Prints the result of each upgrade check, and tracks whether all have passed.
#[derive(Debug)]
struct Report {
    /// The prefix of each upgrade check's printed name, which identifies the earlier release and
    /// the scenario.
    prefix: String,
    is_good: bool,
}

impl Report {
    fn print(&mut self, line: &Line) {
        println!("{line}");
        self.is_good &= line.passes;
    }

    fn name(&self, check: &str) -> String {
        format!("upgrade.{}.{check}", self.prefix)
    }

    /// Runs a check, and prints how long it took or why it failed. Returns whether it succeeded.
    fn check(&mut self, name: &str, check: impl FnOnce() -> Result<()>) -> bool {
        let begun = Instant::now();
        let (measured, context) = match check() {
            Ok(()) => ("works", format!("{:.1}s", begun.elapsed().as_secs_f64())),
            Err(error) => ("fails", format!("{error:#}")),
        };
        let line = Line::yes_or_no(self.name(name), measured, "works", context);
        self.print(&line);
        line.passes
    }

    /// Prints a count of violations, as a check that passes only if the count is 0.
    fn count(&mut self, name: &str, measured: usize, context: String) {
        let measured = measured as f64;
        self.print(&Line::at_most(self.name(name), measured, 0.0, context));
    }
}

/// Runs the rolling upgrade scenarios on fleets that mix agents of an earlier and the current
/// version. Returns `false` if a check fails.
///
/// # Errors
/// A program does not build, or a fleet does not even start.
pub(crate) fn upgrade(words: &[&str]) -> Result<bool> {
    let options = Options::parse(words)?;
    let mut is_good = true;
    for release in &options.releases {
        let released = options.released.get(release.name).map(PathBuf::as_path);
        let programs = Programs::new(*release, released, options.today.as_deref())?;
        for scenario in &options.scenarios {
            let prefix = format!("{}.{}", release.name, scenario.name());
            let mut report = Report { prefix, is_good: true };
            run(&programs, *scenario, &mut report)?;
            is_good &= report.is_good;
        }
    }
    Ok(is_good)
}

fn run(programs: &Programs, scenario: Scenario, report: &mut Report) -> Result<()> {
    let mode = if scenario == Scenario::Certified { Mode::Certified } else { Mode::Plain };
    let options = if scenario == Scenario::Messaging { &mqtt::OPTIONS[..] } else { &[] };
    let mut fleet = Fleet::start(programs, mode, &report.prefix, options)?;
    fleet.begin_traffic();
    match scenario {
        Scenario::Plain | Scenario::Certified => upgrade_and_downgrade(&mut fleet, report),
        Scenario::Store => store::run(&mut fleet, report),
        Scenario::Messaging => messaging::run(&mut fleet, report)?,
    }
    let tally = fleet.end_traffic();
    let received = format!("{} messages heard", tally.received);
    report.count("gaps", tally.gaps.len(), with_faults(received, &tally.gaps));
    let missing = fleet.missing();
    let longest = format!("longest {:.1}s more than the restart", missing.longest.as_secs_f64());
    report.count("missing", missing.late.len(), with_faults(longest, &missing.late));
    if !report.is_good {
        fleet.keep_files();
    }
    Ok(())
}

fn upgrade_and_downgrade(fleet: &mut Fleet<'_>, report: &mut Report) {
    if !move_to(fleet, report, "upgrade", Version::Today, &FIRST) {
        return;
    }
    checks::all(fleet, report);
    let steps: [(&str, Version, &[usize]); 3] = [
        ("upgrade_rest", Version::Today, &REST),
        ("downgrade", Version::Released, &REST),
        ("downgrade_rest", Version::Released, &FIRST),
    ];
    for (name, version, agents) in steps {
        if !move_to(fleet, report, name, version, agents) {
            break;
        }
    }
}

/// Restarts the given agents one by one with the binary of `version`, and reports that as the check
/// `name`.
fn move_to(
    fleet: &mut Fleet<'_>,
    report: &mut Report,
    name: &str,
    version: Version,
    agents: &[usize],
) -> bool {
    report.check(name, || agents.iter().try_for_each(|agent| fleet.restart(*agent, version)))
}

/// Appends the first three fault descriptions to a summary line.
fn with_faults(summary: String, faults: &[String]) -> String {
    const SHOWN: usize = 3;
    faults.iter().take(SHOWN).fold(summary, |text, fault| text + "; " + fault)
}

/// Retries a check until it succeeds. After `limit`, returns the check's last error.
fn until<T>(what: &str, limit: Duration, mut check: impl FnMut() -> Result<T>) -> Result<T> {
    const PAUSE: Duration = Duration::from_millis(100);
    let end = Instant::now() + limit;
    loop {
        match check() {
            Ok(value) => return Ok(value),
            Err(error) if Instant::now() > end => {
                bail!("{what}: not within {} s: {error:#}", limit.as_secs());
            }
            Err(_) => std::thread::sleep(PAUSE),
        }
    }
}
