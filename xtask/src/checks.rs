//! `cargo xtask check`: tidiness, formatting and lints.

use std::process::Command;

use anyhow::Result;

use crate::count::{Count, announce, announce_words};
use crate::shell::{cargo, root, run_shown};
use crate::{clients, console, python, tidy};

const LINTED_PYTHON: &[&str] = &[
    "crates/spinglass-cli/tests/clients/front_ends.py",
    "crates/spinglass-cli/tests/clients/with_crowds.py",
    "crates/spinglass-cli/tests/clients/with_libreoffice.py",
    "crates/spinglass-cli/tests/clients/with_operator.py",
    "crates/spinglass-cli/tests/clients/with_queries.py",
    "crates/spinglass-cli/tests/clients/with_values.py",
    "crates/spinglass-cli/tests/guard",
    "crates/spinglass-cli/tests/mqtt",
    "crates/spinglass-cli/tests/services",
    "opponents/bind",
    "opponents/etcd",
    "tests/benchmarks",
    "tests/objects",
    "tests/released/13de4b8a",
    "tests/released/49de5fac",
    "tests/released/be049dba",
    "tests/released/dff61fb9",
    "tests/scale",
    "tests/testbed",
];

const CLIPPY: &str = "clippy --workspace --keep-going --all-targets -- -D warnings";

/// Runs every check and prints `N passed, N failed, N skipped`.
pub(crate) fn all() -> bool {
    let mut count = Count::default();
    count.stage("tidiness", tidy_into);
    for (name, words) in [("formatting", "fmt --all --check"), ("lints", CLIPPY)] {
        let mut command = cargo(&Vec::from_iter(words.split(' ')));
        announce(name, &command);
        count.check(name, || Ok(run_shown(&mut command)?.success));
    }
    count.stage("sources of the console", console::check_sources);
    count.stage("Python scripts", check_scripts);
    count.stage("Python package", |count| {
        python::prepare(count)?.map_or(Ok(()), |tools| check_python(&tools, count))
    });
    count.conclude()
}

/// Lints the Python scripts of tests and benchmarks.
fn check_scripts(count: &mut Count) -> Result<()> {
    let clients = clients::installed().map_or_else(clients::python, |it| Ok(Some(it)))?;
    count.requirement("ruff, among the clients in Python", clients.is_some());
    let Some(clients) = clients else { return Ok(()) };
    let mut ruff = Command::new(clients.join("bin/ruff"));
    ruff.args(["check", "--no-cache"]).args(LINTED_PYTHON).current_dir(root());
    announce_words("lints of Python", &format!("ruff check {}", LINTED_PYTHON.join(" ")));
    count.one("lints of Python", run_shown(&mut ruff)?.success);
    Ok(())
}

/// Checks the lints, format and types of the Python package.
pub(crate) fn check_python(tools: &python::Tools, count: &mut Count) -> Result<()> {
    for (name, arguments) in python::CHECKS {
        count.one(name, run_shown(&mut tools.module(arguments))?.success);
    }
    Ok(())
}

/// `cargo xtask tidy`: runs only the checks of the sources.
pub(crate) fn tidy_alone() -> Result<bool> {
    let mut count = Count::default();
    tidy_into(&mut count)?;
    Ok(count.conclude())
}

fn tidy_into(count: &mut Count) -> Result<()> {
    for (name, faults) in tidy::all()? {
        println!("xtask: tidy: {name}");
        for fault in &faults {
            eprintln!("  {fault}");
        }
        count.one(name, faults.is_empty());
    }
    Ok(())
}
