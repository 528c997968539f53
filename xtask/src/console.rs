//! `cargo xtask console`: builds the page that agents serve, and checks it.
//!
//! Its sources are in `console/`, and the built files in the sources of `spinglass-doors`, so that
//! building an agent needs no Node.js.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use anyhow::{Context as _, Result, bail, ensure};

use crate::count::Count;
use crate::shell::{Finished, is_there, root, run_beside, run_shown};
use crate::{clients, times};

/// The npm scripts that check the web console's sources, fastest first.
const CHECKS: [(&str, &[&str]); 2] = [
    ("the console's built files match its sources", &["run", "build", "--", "--check"]),
    ("the console's types, lints and format", &["run", "check"]),
];
/// The folder with the screenshots for docs/guides/console.md.
const PICTURES: &str = "docs/console";

/// Runs `cargo xtask console`: builds the web console, checks it, or takes its screenshots. Returns
/// whether that succeeded.
pub(crate) fn console(options: &[&str]) -> Result<bool> {
    match options {
        [] => {
            prepare()?;
            npm(&["run", "build"])
        }
        ["--check"] => {
            let (mut count, clients) = (Count::default(), install_clients()?);
            check_sources(&mut count)?;
            test(&clients, &mut count)?;
            Ok(count.conclude())
        }
        ["--pictures"] => {
            let clients = install_clients()?;
            prepare()?;
            let mut tests = browser_tests(&clients, "test_pictures.py");
            Ok(run_shown(tests.env("PICTURES", root().join(PICTURES)))?.success)
        }
        _ => bail!("cargo xtask console takes --check or --pictures, or nothing"),
    }
}

/// Installs a browser and its automation library for the web console's tests. Returns the path of
/// the Python environment.
///
/// # Errors
/// They can't be installed.
pub(crate) fn install_clients() -> Result<PathBuf> {
    clients::install()?;
    clients::python()?.context("Python's clients can't be had")
}

/// Checks the web console's types, lints and format, and that its built files match its sources.
///
/// # Errors
/// The packages can't be installed.
pub(crate) fn check_sources(count: &mut Count) -> Result<()> {
    let has_node = is_there("npm", "--version");
    count.requirement("Node.js 26, for the console's checks", has_node);
    if has_node {
        prepare()?;
        for (name, words) in CHECKS {
            count.one(name, npm(words)?);
        }
    }
    Ok(())
}

/// Runs the web console's unit and browser tests. `clients` is the Python environment that drives
/// the browser.
///
/// # Errors
/// The packages can't be installed.
pub(crate) fn test(clients: &Path, count: &mut Count) -> Result<()> {
    prepare()?;
    count.one("the console's units", npm(&["test"])?);
    let has_browser = std::env::var_os("CHROMIUM").is_some()
        || ["chromium-headless-shell", "chromium"].iter().any(|name| is_there(name, "--version"));
    count.requirement("chromium, for the console's tests in a browser", has_browser);
    if has_browser {
        let failures = test_at_once(clients)?;
        let name = [String::from("the console in a browser")].into_iter().chain(failures.clone());
        count.one(&name.collect::<Vec<_>>().join("; "), failures.is_empty());
    }
    Ok(())
}

/// Runs the browser test files in parallel, since each is idle half of the time, and prints each
/// file's output when it finishes. Returns the files that failed, each with its failed tests.
fn test_at_once(clients: &Path) -> Result<Vec<String>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder().join("tests"))? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.starts_with("test_") && name.ends_with(".py") {
            files.push(name);
        }
    }
    ensure!(!files.is_empty(), "the console has no browser tests");
    // The same order everywhere.
    files.sort();
    let next = AtomicUsize::new(0);
    let work = || -> Result<Vec<String>> {
        let mut failures = Vec::new();
        while let Some(file) = files.get(next.fetch_add(1, Ordering::Relaxed)) {
            let run = run_beside(&format!("console: {file}"), browser_tests(clients, file))?;
            if !run.success {
                let is_heading = |it: &&String| it.starts_with("FAIL:") || it.starts_with("ERROR:");
                failures.push(file.clone());
                failures.extend(run.stdout.iter().filter(is_heading).cloned());
            }
        }
        Ok(failures)
    };
    thread::scope(|scope| {
        let other = scope.spawn(|| (work(), times::spent()));
        let here = work();
        let (there, spent) = other.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        times::add(spent);
        Ok([here?, there?].concat())
    })
}

/// Runs all browser tests sequentially against a simulated agent. The output contains their
/// measurements.
///
/// # Errors
/// The packages can't be installed.
pub(crate) fn test_in_browser(clients: &Path) -> Result<Finished> {
    prepare()?;
    run_shown(&mut browser_tests(clients, "test_*.py"))
}

/// Builds the command that runs the Python test files matching a pattern.
fn browser_tests(clients: &Path, pattern: &str) -> Command {
    println!("xtask: console: python -m unittest discover -s tests -p {pattern}");
    let mut python = Command::new(clients.join("bin/python"));
    python.args(["-m", "unittest", "discover", "-s", "tests", "-p", pattern]);
    python.env("PYTHONDONTWRITEBYTECODE", "1").current_dir(folder()).stdin(Stdio::null());
    python
}

fn folder() -> PathBuf {
    root().join("console")
}

fn npm(words: &[&str]) -> Result<bool> {
    println!("xtask: console: npm {}", words.join(" "));
    let mut npm = Command::new("npm");
    Ok(run_shown(npm.args(words).current_dir(folder()).stdin(Stdio::null()))?.success)
}

/// Installs the npm packages in the web console's lock file, unless they are already installed.
pub(crate) fn prepare() -> Result<()> {
    // Debian's Node.js is too old, so it is not among the packages that the tests install.
    ensure!(is_there("npm", "--version"), "Node.js is missing: install version 26 or later");
    let locked = fs::read(folder().join("package-lock.json"))?;
    // A copy of the list from which the packages there were installed.
    let installed = folder().join("node_modules/.installed");
    if fs::read(&installed).is_ok_and(|former| former == locked) {
        return Ok(());
    }
    ensure!(npm(&["ci", "--silent"])?, "the console's packages can't be installed");
    Ok(fs::write(installed, locked)?)
}
