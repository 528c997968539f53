//! `cargo xtask release --check`: builds the packages and the downloads of a release, and tries
//! them as users do. It publishes nothing.
//!
//! [`packages`] checks the packages for Rust programs, and [`downloads`] builds the programs for
//! machines. [`tried`] runs the downloads. [`wheels`] builds and tries the packages for pip.

mod downloads;
mod notices;
mod packages;
mod tried;
mod wheels;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use tempfile::TempDir;

use crate::shell::{Finished, cargo, root, run_quietly, run_within};

/// The timeout for a program that the release check runs as a smoke test.
const TRY_TIME: Duration = Duration::from_secs(120);

/// A step of the release check: its name, and the function that runs it and returns a summary.
type Step = (&'static str, fn(&Release) -> Result<String>);

/// The release check steps that `--quick` runs. Cheap steps come first, and later ones may need
/// their output.
const QUICK: &[Step] = &[
    ("packages say what they are", packages::metadata),
    ("packages hold what they must", packages::contents),
];
const PACKAGES: &[Step] = &[
    ("cargo publish --dry-run", packages::dry_run),
    ("a program uses the packages", packages::program),
    ("cargo add --git", packages::add_by_git),
    ("cargo install --git", packages::install_by_git),
];
const DOWNLOADS: &[Step] = &[
    ("static programs", downloads::programs),
    ("an archive of them", downloads::archive),
    ("a package for Debian", downloads::deb),
    ("checksums", downloads::checksums),
    ("the archive's programs run", tried::archive),
    ("the package's programs run", tried::deb),
];
const WHEELS: &[Step] = &[
    ("the wheel spinglass", wheels::library),
    ("the wheel spinglass-cli", wheels::programs),
    ("pip install git+", wheels::install_by_git),
];

/// The scratch folder and options of one run of `cargo xtask release --check`.
#[derive(Debug)]
pub(crate) struct Release {
    /// A temporary folder outside the workspace, to test packages as a user would; removed at the
    /// end.
    scratch: TempDir,
    /// Whether the release check builds programs without optimisation, which takes a fifth of the
    /// time.
    unoptimised: bool,
}

/// Builds and tests the release artifacts without publishing them, printing a line for each step.
/// Returns whether all steps passed.
///
/// # Errors
/// An argument is unknown, or the folder for temporary files can't be created.
pub(crate) fn release(words: &[&str]) -> Result<bool> {
    let Some((&"--check", options)) = words.split_first() else {
        bail!("nothing is published by this program: only --check is there");
    };
    let known = ["--quick", "--packages", "--downloads", "--wheels", "--unoptimised"];
    if let Some(word) = options.iter().find(|word| !known.contains(word)) {
        bail!("release --check knows no {word}: {}", known.join(", "));
    }
    let has = |option| options.contains(&option);
    let parts: [(&str, &[&[Step]]); 3] = [
        ("--packages", &[QUICK, PACKAGES]),
        ("--downloads", &[DOWNLOADS]),
        ("--wheels", &[WHEELS]),
    ];
    let wants_all = !parts.iter().any(|(option, _)| has(*option));
    let chosen = parts.into_iter().filter(|(option, _)| wants_all || has(*option));
    let chosen = chosen.flat_map(|(_, steps)| steps).copied();
    let steps = if has("--quick") { vec![QUICK] } else { chosen.collect() };
    let scratch = TempDir::with_prefix("spinglass-release-").context("no temporary folder")?;
    let unoptimised = has("--unoptimised");
    let release = Release { scratch, unoptimised };
    let mut is_good = true;
    for (name, step) in steps.into_iter().flatten() {
        match step(&release) {
            Ok(said) => println!("release: {name}: {said}"),
            Err(error) => {
                println!("release: {name}: FAILED: {error:#}");
                is_good = false;
            }
        }
    }
    Ok(is_good)
}

impl Release {
    /// Returns the name of the cargo profile with which the release check builds.
    const fn profile(&self) -> &'static str {
        if self.unoptimised { "dev" } else { "dist" }
    }

    /// The folder where cargo puts programs of this profile.
    const fn profile_folder(&self) -> &'static str {
        if self.unoptimised { "debug" } else { "dist" }
    }

    /// Builds a cargo command for the release check's smoke-test builds.
    fn cargo(&self, arguments: &[&str], folder: &Path) -> Result<Command> {
        let settings = self.scratch.path().join("profile.toml");
        if !settings.exists() {
            fs::write(&settings, packages::profile()?)?;
        }
        let mut command = cargo(&["--config"]);
        command.arg(settings).args(arguments).current_dir(folder);
        command.env("CARGO_TARGET_DIR", root().join("target")).env("CARGO_INCREMENTAL", "0");
        Ok(command)
    }

    /// Creates a named subfolder of the scratch folder for one step of the release check.
    fn folder(&self, name: &str) -> Result<PathBuf> {
        let folder = self.scratch.path().join(name);
        fs::create_dir_all(&folder).with_context(|| format!("{}", folder.display()))?;
        Ok(folder)
    }
}

/// Runs a program to its end. Returns its standard output.
///
/// # Errors
/// The program can't be run, or fails: the error shows the last lines of its standard error.
fn done(command: &mut Command) -> Result<Vec<String>> {
    let finished = run_quietly(command)?;
    checked(command, finished)
}

/// Runs a program that might hang, for at most `TRY_TIME`, and returns its standard output.
fn done_soon(command: &mut Command) -> Result<Vec<String>> {
    let finished = run_within(command, TRY_TIME)?;
    checked(command, finished)
}

fn checked(command: &Command, finished: Finished) -> Result<Vec<String>> {
    const LAST_LINES: usize = 20;
    let last = finished.stderr.len().saturating_sub(LAST_LINES);
    let words = command.get_args().map(|word| word.to_string_lossy()).collect::<Vec<_>>().join(" ");
    let program = command.get_program().display();
    let said =
        finished.stderr.iter().skip(last).fold(String::new(), |all, line| all + "\n  " + line);
    ensure!(finished.success, "{program} {words}:{said}");
    Ok(finished.stdout)
}
