//! `cargo xtask test`: the tests of Rust, Python and the console, with one build of the workspace.
//!
//! Many stages wait more than they compute, so they overlap. Programs are installed and the console
//! is tested during the build. After it, the Rust tests, the Python tests and the doctests run side
//! by side. Only the Rust tests print as they go: the others print when they end.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;
use std::thread::{self, Scope, ScopedJoinHandle};

use anyhow::{Result, bail, ensure};
use serde_json::Value;

use crate::count::{Count, announce};
use crate::profile::Profile;
use crate::selection::{Crate, Selection};
use crate::shell::{build_tool, run_beside, run_for_data, run_shown};
use crate::{checks, clients, console, python, runner};

/// The tasks that `cargo xtask test --check` runs beside the tests, with their arguments. These
/// bars do not depend on how fast or busy the machine is.
pub(crate) const CI_TASKS: [(&str, &str); 2] = [
    (
        "quick bars",
        "bars --quick --as-tests core.analysis core.determinism core.hostile core.bimodality \
         table.rounds table.suspicion table.unstable table.sqlite",
    ),
    ("checks", "check"),
];

/// Runs all tests, and other `tasks` of xtask while they wait. Prints `N passed, N failed, N
/// skipped`.
///
/// Missing programs that tests need are installed if possible. `.ci/run` installs the C compiler,
/// which cargo needs before this program exists.
pub(crate) fn all(tasks: &[(&str, &str)]) -> bool {
    let (mut count, everything) = (Count::default(), &Selection::default());
    thread::scope(|scope| {
        let building = beside(scope, build);
        let (clients, tools) = install(&mut count);
        let mut others = Vec::new();
        if let Some(clients) = clients.clone() {
            others.push(beside(scope, move |count| {
                count.stage("console", |count| console::test(&clients, count));
            }));
        }
        count.merge(join(building));
        let has_module = count.check("build of the Python module", python::build_in_place);
        if let Some(tools) = tools.filter(|_| has_module) {
            let pytest = tools.module(python::PYTEST);
            others.push(beside(scope, |count| run_stage("Python tests", pytest, count)));
        }
        // One after another, since each needs the lock of cargo's target folder. Clippy holds it
        // for minutes, but in a folder of its own it would compile the C libraries again.
        others.push(beside(scope, |count| {
            run_stage("doctests", doctests(everything), count);
            for (name, words) in tasks {
                count.stage(name, |count| run_task(name, words, count));
            }
        }));
        count.stage("Rust tests", |count| {
            runner::run(Profile::Dev, everything, clients.as_deref(), count)
        });
        for other in others {
            count.merge(join(other));
        }
    });
    count.conclude()
}

/// Runs Rust tests of one crate. It installs nothing, and skips tests whose prerequisites are
/// missing.
pub(crate) fn one_crate(words: &[&str]) -> Result<bool> {
    let crates = Crate::all()?;
    let selection = Selection::parse(words, &crates)?;
    let Some(only) = &selection.only else {
        let names: Vec<&str> = crates.iter().map(|known| known.name.as_str()).collect();
        bail!("name a crate first: {}", names.join(", "));
    };
    let mut count = Count::default();
    runner::build_and_run(Profile::Dev, &selection, clients::installed().as_deref(), &mut count);
    if only.has_library && !selection.only_unit_tests && selection.filters.is_empty() {
        run_stage("doctests", doctests(&selection), &mut count);
    }
    Ok(count.conclude())
}

/// `cargo xtask python`: runs only the checks and tests of the Python package.
pub(crate) fn python_alone(pytest_arguments: &[&str]) -> Result<bool> {
    let mut count = Count::default();
    if let Some(tools) = python::prepare(&mut count)? {
        let tests = run_shown(tools.module(python::PYTEST).args(pytest_arguments))?;
        count.add_run("Python tests", &tests);
        checks::check_python(&tools, &mut count)?;
    }
    Ok(count.conclude() && count.passed > 0)
}

/// Runs `cargo xtask reference`: regenerates the reference pages by running their tests with
/// `UPDATE_REFERENCE=1`.
pub(crate) fn update_reference() -> Result<bool> {
    let words = ["test", "--workspace", "--test", "all", "reference_page_matches"];
    Ok(run_shown(Profile::Dev.cargo(&words).env("UPDATE_REFERENCE", "1"))?.success)
}

/// Starts stages on another thread, with a count of their own.
fn beside<'scope>(
    scope: &'scope Scope<'scope, '_>,
    stages: impl FnOnce(&mut Count) + Send + 'scope,
) -> ScopedJoinHandle<'scope, Count> {
    scope.spawn(|| {
        let mut count = Count::default();
        stages(&mut count);
        count
    })
}

fn join(stages: ScopedJoinHandle<'_, Count>) -> Count {
    stages.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Installs all that tests need, so that no two later stages install at once. Returns the folder of
/// the client libraries, and the tools of the Python package.
fn install(count: &mut Count) -> (Option<PathBuf>, Option<python::Tools>) {
    count.stage("installation of programs", |count| {
        let missing = clients::install()?;
        let name = format!("programs that tests run: apt-get install {}", missing.join(" "));
        count.requirement(&name, missing.is_empty());
        Ok(())
    });
    let clients = count.stage("installation of clients", |count| {
        let clients = clients::python()?;
        let name = "clients in Python and Node.js, and the console's tests";
        count.requirement(name, clients.is_some());
        Ok(clients)
    });
    let clients = clients.flatten();
    if clients.is_some() {
        count.stage("installation of the console's packages", |_| console::prepare());
    }
    (clients, count.stage("installation of Python tools", python::require_tools).flatten())
}

/// Builds the tests, and with them the Python module and the programs.
fn build(count: &mut Count) {
    let words = ["build", "--workspace", "--keep-going", "--lib", "--tests"];
    let mut command = Profile::Dev.cargo(&words);
    announce("build", &command);
    if count.check("build", || Ok(run_shown(&mut command)?.success)) {
        count.check("each crate reuses the build", || check_reuse().map(|()| true));
    }
}

/// Checks that the command for one crate compiles nothing after the build of the workspace.
fn check_reuse() -> Result<()> {
    for only in Crate::all()? {
        let name = only.name.clone();
        let selection = Selection { only: Some(only), ..Selection::default() };
        let words = ["test", "--no-run", "--quiet", "--message-format=json-render-diagnostics"];
        let mut command = Profile::Dev.cargo(&[&words[..], &selection.targets()].concat());
        let built = run_for_data(&mut command)?;
        ensure!(built.success, "the tests of {name} do not build");
        let compiled = Vec::from_iter(compiled(&built.stdout)).join(", ");
        ensure!(
            compiled.is_empty(),
            "the tests of {name} compiled {compiled} again; unless a file changed meanwhile, \
             xtask/features/Cargo.toml lacks a dependency or a feature that another crate has"
        );
    }
    Ok(())
}

/// The names of the targets that were not fresh, from cargo's JSON messages.
fn compiled(messages: &[String]) -> BTreeSet<String> {
    let messages = messages.iter().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let compiled = messages.filter(|message| message["fresh"] == false);
    compiled.filter_map(|message| Some(message["target"]["name"].as_str()?.into())).collect()
}

fn doctests(selection: &Selection<'_>) -> Command {
    Profile::Dev.cargo(&[&["test", "--doc", "--no-fail-fast"][..], &selection.packages()].concat())
}

/// Runs a test runner as a stage, and prints its output when it ends.
fn run_stage(name: &str, runner: Command, count: &mut Count) {
    count.stage(name, |count| run_beside(name, runner).map(|ran| count.add_run(name, &ran)));
}

/// Runs another task of xtask. It yields to the tests, but not so far that a busy machine starves
/// it.
fn run_task(name: &str, words: &str, count: &mut Count) -> Result<()> {
    let mut command = build_tool("nice");
    command.args(["-n", "5"]).arg(std::env::current_exe()?).args(words.split_whitespace());
    count.add_run(name, &run_beside(name, command)?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runner::{SLOWEST_SHOWN, slowest};
    use crate::times::TestTime;

    #[test]
    fn the_slow_test_summary_is_sorted_by_descending_duration_and_truncated() {
        let test = |seconds| TestTime {
            name: format!("test_{seconds}"),
            processor: 0.0,
            elapsed: f64::from(seconds),
        };
        let tests: Vec<TestTime> = (0..30).map(test).collect();
        let shown = slowest(&tests, |test| test.elapsed);
        assert_eq!((shown.len(), shown[0].name.as_str()), (SLOWEST_SHOWN, "test_29"));
        assert!(slowest(&tests, |test| test.processor).is_empty());
    }

    #[test]
    fn only_targets_that_cargo_compiled_are_named() {
        let messages = [
            r#"{"reason":"compiler-artifact","target":{"name":"bytes"},"fresh":true}"#,
            r#"{"reason":"compiler-artifact","target":{"name":"tokio"},"fresh":false}"#,
            r#"{"reason":"build-finished","success":true}"#,
        ];
        assert_eq!(Vec::from_iter(compiled(&messages.map(String::from))), ["tokio"]);
    }
}
