//! `cargo xtask check`: tidiness, lints, the released API, documentation, macOS and packages.

use std::process::Command;

use anyhow::Result;

use crate::count::{Count, announce, announce_words, timed};
use crate::shell::{cargo, root, run_shown};
use crate::{clients, console, macos, python, release, tidy};

const LINTED_PYTHON: &[&str] = &[
    "crates/spinglass-cli/tests/clients/with_libreoffice.py",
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
    "tests/scale",
    "tests/testbed",
];

/// Runs every check and prints `N passed, N failed, N skipped`.
pub(crate) fn all() -> Result<bool> {
    let mut count = Count::default();
    check_rust(&mut count)?;
    timed("console", || console::check_sources(&mut count))?;
    check_scripts(&mut count)?;
    timed("Python package", || check_python(&mut count))?;
    Ok(count.conclude())
}

fn check_rust(count: &mut Count) -> Result<()> {
    tidy_into(count)?;
    let steps: [(&str, &[&str]); 4] = [
        ("formatting", &["fmt", "--all", "--check"]),
        ("lints", &["clippy", "--workspace", "--all-targets", "--", "-D", "warnings"]),
        ("released API", &["clippy", "--workspace", "--test", "api", "--", "-D", "warnings"]),
        ("documentation", &["doc", "--workspace", "--no-deps"]),
    ];
    for (name, arguments) in steps {
        let mut command = cargo(arguments);
        command.env("RUSTDOCFLAGS", "-D warnings");
        announce(name, &command);
        count.one(name, timed(name, || run_shown(&mut command))?.success);
    }
    match timed("macOS", macos::check)? {
        Some(compiles) => count.one("the library compiles for macOS", compiles),
        None => count.requirement("macOS: rustup target add aarch64-apple-darwin", false),
    }
    announce_words("packages", "cargo xtask release --check --quick");
    count.one("packages", timed("packages", || release::release(&["--check", "--quick"]))?);
    Ok(())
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
pub(crate) fn check_python(count: &mut Count) -> Result<()> {
    let Some(tools) = python::prepare(count)? else { return Ok(()) };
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
