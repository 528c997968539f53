//! The commands that benchmarks run, and the builds that they need.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};
use serde::Deserialize;
use serde_json::Value;

use super::{measurements, verdicts};
use crate::profile::Profile;
use crate::shell::{Finished, cargo, root, run_quietly, run_shown};
use crate::upgrade::programs::Released;

/// The folder in which [`prepare`] builds the release `be049dba`, for comparisons.
const BASELINE: &str = "target/baseline-be049dba";
const BASELINE_COMMIT: &str = "be049dbac7276dfcc66dfc508bf0dea783ffdffa";
/// The word for the folder of the built programs, in a script's arguments.
const PROGRAMS: &str = "$PROGRAMS";

/// A build of `spinglass`.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Build {
    /// As shipped in packages.
    #[default]
    Dist,
    /// As `cargo install` builds it.
    Release,
    /// The debug build that the tests have already produced.
    Tests,
}

impl Build {
    pub(super) fn folder(self) -> PathBuf {
        root().join(match self {
            Self::Dist => "target/dist",
            Self::Release => "target/release",
            Self::Tests => "target/debug",
        })
    }

    /// Builds `spinglass`, and `spinglass-lab`, which it starts for experiments.
    pub(super) fn make(self) -> Result<PathBuf> {
        let mut command = match self {
            Self::Dist => cargo(&["build", "--profile", "dist", "--bins"]),
            // The testbed has the link emulator.
            Self::Release => {
                let mut command = cargo(&["build", "--release", "-p", "spinglass-cli"]);
                command.args(["-p", "spinglass-python", "-p", "spinglass-testbed"]);
                command.args(["-p", "spinglass-bench"]);
                command
            }
            Self::Tests => Profile::Dev.programs(),
        };
        ensure!(run_shown(command.arg("--quiet"))?.success, "the programs do not build");
        Ok(self.folder().join("spinglass"))
    }
}

/// A command of `xtask/bars.toml`, as words.
#[derive(Debug)]
pub(super) struct Program(Vec<String>);

/// The result of a command.
pub(super) enum Outcome {
    Report(Value),
    /// The command has printed its own lines, and passes or fails.
    Verdict(bool),
}

impl Program {
    /// Splits a command into words, and replaces each `$NAME` by its entry in `shared`.
    pub(super) fn parse(text: &str, shared: &BTreeMap<String, String>) -> Result<Self> {
        let mut words = Vec::new();
        for word in text.split_whitespace() {
            let text = match word.strip_prefix('$').filter(|_| !word.starts_with(PROGRAMS)) {
                Some(name) => shared.get(name).with_context(|| format!("[words] lacks {word}"))?,
                None => word,
            };
            words.extend(text.split_whitespace().map(str::to_owned));
        }
        let program = Self(words);
        match program.words()[..] {
            ["measure", name, ..] => drop(measurements::named(name)?),
            ["verdict", name, ..] => drop(verdicts::named(name)?),
            _ => drop(program.command(Build::Dist)?),
        }
        Ok(program)
    }

    fn words(&self) -> Vec<&str> {
        self.0.iter().map(String::as_str).collect()
    }

    pub(super) fn is_verdict(&self) -> bool {
        self.words().starts_with(&["verdict"])
    }

    /// Runs the command for the benchmark run `name`.
    pub(super) fn run(&self, name: &str, build: Build) -> Result<Outcome> {
        match &self.words()[..] {
            ["verdict", it, rest @ ..] => verdicts::named(it)?(name, rest).map(Outcome::Verdict),
            ["measure", it, rest @ ..] => measurements::named(it)?(rest).map(Outcome::Report),
            _ => report(&run_quietly(&mut self.command(build)?)?).map(Outcome::Report),
        }
    }

    fn command(&self, build: Build) -> Result<Command> {
        let folder = build.folder();
        let mut command;
        match &self.words()[..] {
            ["spinglass", rest @ ..] => {
                command = Command::new(folder.join("spinglass"));
                command.args(rest).arg("--json");
            }
            ["isolated", "spinglass", rest @ ..] => {
                command = Command::new("unshare");
                command.args(["--net", "sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]);
                command.arg(folder.join("spinglass")).args(rest).arg("--json");
            }
            ["python3", rest @ ..] => {
                command = Command::new("python3");
                let words = rest.iter().map(|it| it.replace(PROGRAMS, &folder.to_string_lossy()));
                command.arg("-B").args(words).env("LINK_EMULATOR", folder.join("link-emulator"));
            }
            ["bench", package, name] => {
                command = cargo(&["bench", "--quiet", "--package", package, "--bench", name]);
                command.args(["--", "--json"]);
            }
            ["opponent", name, rest @ ..] => {
                command = cargo(&["run", "--quiet", "--release", "--manifest-path"]);
                command.arg(format!("opponents/{name}/Cargo.toml"));
                command.args(["--", "--json"]).args(rest);
            }
            ["test", package, name, settings @ ..] => {
                let options = ["--include-ignored", "--nocapture"];
                command = test_command(Profile::Dev, package, name, &options, settings)?;
                // A bar must not pass because its test was skipped.
                command.env("TESTS_REQUIRE_ALL", "1");
            }
            _ => bail!("unknown command `{self}`"),
        }
        command.current_dir(root());
        Ok(command)
    }
}

impl fmt::Display for Program {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0.join(" "))
    }
}

/// Builds the command for a package's integration tests. `settings` are `VARIABLE=VALUE`.
pub(super) fn test_command(
    profile: Profile,
    package: &str,
    filter: &str,
    options: &[&str],
    settings: &[&str],
) -> Result<Command> {
    let target = if package == "spinglass-simtest" { "fleet" } else { "all" };
    let mut command = profile.cargo(&["test", "--quiet", "--package", package, "--test", target]);
    command.args([filter, "--"]).args(options);
    for setting in settings {
        let (variable, value) = setting.split_once('=').context("a setting is VARIABLE=VALUE")?;
        command.env(variable, value);
    }
    Ok(command)
}

/// Parses a program's last line of JSON.
pub(super) fn report(ran: &Finished) -> Result<Value> {
    let line = ran.stdout.iter().rev().find(|line| line.starts_with(['{', '[']));
    let line = line.with_context(|| format!("no report:\n{}", last_lines(ran)))?;
    serde_json::from_str(line).context("the report is not JSON")
}

/// The ends of a program's output and error output, which explain a failure.
pub(super) fn last_lines(ran: &Finished) -> String {
    let ends = [&ran.stdout, &ran.stderr].map(|lines| &lines[lines.len().saturating_sub(20)..]);
    ends.concat().join("\n")
}

/// Builds all that these commands run, so that no build disturbs a measurement.
pub(super) fn prepare<'a>(programs: impl Iterator<Item = (&'a Program, Build)>) -> Result<()> {
    let (mut builds, mut systems, mut needs_baseline) = (BTreeSet::new(), BTreeSet::new(), false);
    for (program, build) in programs {
        let words = program.words();
        if matches!(words[..], ["spinglass" | "isolated" | "python3", ..]) {
            builds.insert(build);
        }
        needs_baseline |= words.iter().any(|word| word.starts_with(BASELINE));
        let built = words.iter().filter_map(|word| word.split_once("/target/release/"));
        systems.extend(built.map(|(folder, _)| root().join(folder)));
    }
    builds.into_iter().try_for_each(|build| build.make().map(drop))?;
    let release = || cargo(&["build", "--quiet", "--release", "--locked", "--target-dir"]);
    for folder in systems {
        let built = run_shown(release().arg(folder.join("target")).current_dir(&folder))?;
        ensure!(built.success, "{} does not build", folder.display());
    }
    if needs_baseline && !root().join(BASELINE).join("release/spinglass").exists() {
        let released = Released::below(&root().join("target"), BASELINE_COMMIT);
        released.unpack()?;
        let mut command = release();
        command.arg(root().join(BASELINE)).args(["--package", "spinglass-cli", "--bins"]);
        let built = run_shown(command.current_dir(&released.source))?;
        ensure!(built.success, "the baseline does not build");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(text: &str) -> Command {
        let shared = [("BOTH".to_owned(), "--a --b".to_owned())].into();
        Program::parse(text, &shared).unwrap().command(Build::Release).unwrap()
    }

    #[test]
    fn shared_words_and_the_folder_of_programs_are_filled_in() {
        let spinglass = command("spinglass lab  $BOTH");
        assert_eq!(Vec::from_iter(spinglass.get_args()), ["lab", "--a", "--b", "--json"]);
        let script = command("python3 a.py $PROGRAMS/spinglass");
        assert_eq!(script.get_args().last().unwrap(), root().join("target/release/spinglass"));
    }

    #[test]
    fn a_test_gets_its_setting_and_may_not_be_skipped() {
        let test = command("test a b C=1");
        for variable in ["C", "TESTS_REQUIRE_ALL"] {
            assert!(test.get_envs().any(|it| it == (variable.as_ref(), Some("1".as_ref()))));
        }
        assert!(test.get_args().any(|word| word == crate::profile::FEATURES));
    }
}
