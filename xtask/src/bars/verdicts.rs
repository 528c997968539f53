//! Benchmarks without figures, which only pass or fail: the commands `verdict NAME ...`.

use anyhow::{Context as _, Result, bail, ensure};

use super::bugs;
use super::figure::Line;
use super::program::{last_lines, test_command};
use crate::count::Count;
use crate::profile::Profile;
use crate::shell::{Finished, run_quietly, run_shown};
use crate::threats::THREATS;
use crate::{clients, release, upgrade};

/// Takes the bar's name and the command's arguments, prints lines, and returns whether all pass.
type Verdict = fn(&str, &[&str]) -> Result<bool>;

pub(super) fn named(name: &str) -> Result<Verdict> {
    Ok(match name {
        "bugs" => |bar, _| bugs::run(bar),
        "store-bugs" => |bar, _| bugs::run_store(bar),
        "fleet-bugs" => |bar, _| bugs::run_fleet(bar),
        "threats" => threats,
        "clients" => sql_clients,
        "module" => module,
        "test" => |bar, words| test(bar, Profile::Dev, words),
        "sweep" => |bar, words| test(bar, Profile::Sweep, words),
        "release" => |bar, _| Ok(print(bar, release::release(&["--check"])?, "")),
        "upgrade" => |bar, _| Ok(print(bar, upgrade::upgrade(&[])?, "")),
        _ => bail!("unknown command `verdict {name}`"),
    })
}

fn print(name: &str, passes: bool, context: &str) -> bool {
    let verdict = if passes { "passes" } else { "fails" };
    Line::yes_or_no(name.to_owned(), verdict, "passes", context.to_owned()).print()
}

fn threats(bar: &str, _: &[&str]) -> Result<bool> {
    let mut good = true;
    for threat in &THREATS {
        let (outcome, context) = (threat.outcome()?.to_string(), format!("bug={}", threat.bug));
        good &= Line::yes_or_no(format!("{bar}.{}", threat.id), &outcome, "pass", context).print();
    }
    Ok(good)
}

/// Runs tests of `spinglass-cli` that need the clients in Python.
pub(super) fn with_clients(filter: &str, options: &[&str]) -> Result<Finished> {
    let environment = clients::python()?.context("Python's clients cannot be installed")?;
    let words = ["test", "--package", "spinglass-cli", "--test", "all", filter, "--"];
    run_quietly(Profile::Dev.cargo(&words).args(options).env("SPINGLASS_CLIENTS", environment))
}

/// Runs each of the named tests of PostgreSQL clients.
fn sql_clients(bar: &str, names: &[&str]) -> Result<bool> {
    clients::install()?;
    let mut good = true;
    for name in names {
        let ran = with_clients(&format!("clients::{name}"), &["--exact"])?;
        good &= print(&format!("{bar}.{name}"), ran.success, "");
    }
    Ok(good)
}

/// Runs the tests of one module of `spinglass-cli`, and prints a line for each.
fn module(bar: &str, words: &[&str]) -> Result<bool> {
    let [module] = words else { bail!("expected MODULE") };
    clients::install()?;
    let ran = with_clients(module, &["--nocapture"])?;
    let mut good = ran.success;
    let outcomes = ran.stdout.iter().filter_map(|line| line.strip_prefix("test "));
    for (name, outcome) in outcomes.filter_map(|line| line.split_once(" ... ")) {
        let outcome = outcome.rsplit(' ').next().unwrap_or(outcome);
        good &= Line::yes_or_no(format!("{bar}.{name}"), outcome, "ok", String::new()).print();
    }
    if !good {
        eprintln!("{}", last_lines(&ran));
    }
    Ok(good)
}

fn test(bar: &str, profile: Profile, words: &[&str]) -> Result<bool> {
    let [package, name, settings @ ..] = words else { bail!("expected PACKAGE FILTER") };
    let ran = run_shown(&mut test_command(profile, package, name, &["--nocapture"], settings)?)?;
    let mut count = Count::default();
    count.add_run(name, &ran);
    ensure!(!ran.success || count.passed > 0, "no test of {package} matches {name:?}");
    Ok(print(bar, ran.success, &settings.join(" ")))
}
