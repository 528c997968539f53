//! The command line of `cargo xtask upgrade`.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail, ensure};

use super::programs::{RELEASES, Release};

const USAGE: &str = "usage: cargo xtask upgrade [8424810] [13de4b8a] [be049dba] [49de5fac] \
                     [plain] [certified] [store] [messaging] [--released COMMIT=PROGRAM]... \
                     [--today PROGRAM]";

/// A test scenario that upgrades one fleet from an earlier version to the current one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Scenario {
    /// Tests topics and the fleet-wide table across the upgrade, with a shared group key.
    Plain,
    /// Tests topics and the fleet-wide table across the upgrade, with certificates and access
    /// rules.
    Certified,
    /// Tests the key-value store, locks and service discovery across the upgrade.
    Store,
    /// Tests items, requests, queue groups and MQTT across the upgrade.
    Messaging,
}

impl Scenario {
    pub(super) const ALL: [Self; 4] = [Self::Plain, Self::Certified, Self::Store, Self::Messaging];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Plain => "plain",
            Self::Certified => "certified",
            Self::Store => "store",
            Self::Messaging => "messaging",
        }
    }
}

/// The parsed arguments of `cargo xtask upgrade`: the scenarios to run, and any prebuilt binaries.
#[derive(Debug, Default)]
pub(super) struct Options {
    /// The earlier releases to upgrade from, each with at least one scenario to run.
    pub(super) runs: Vec<(Release, Vec<Scenario>)>,
    /// The paths of prebuilt binaries given with `--released`, by release name.
    pub(super) released: BTreeMap<&'static str, PathBuf>,
    pub(super) today: Option<PathBuf>,
}

impl Options {
    pub(super) fn parse(words: &[&str]) -> Result<Self> {
        let (mut options, mut releases, mut scenarios) = (Self::default(), Vec::new(), Vec::new());
        let release = |name: &str| RELEASES.into_iter().find(|release| release.name == name);
        let mut words = words.iter().copied();
        while let Some(word) = words.next() {
            if word == "--today" {
                options.today = Some(program(words.next().context(USAGE)?)?);
            } else if word == "--released" {
                let value = words.next().context(USAGE)?;
                // A program without a commit is that of the first release.
                let (name, path) = value.split_once('=').unwrap_or((RELEASES[0].name, value));
                let release =
                    release(name).with_context(|| format!("no release {name}\n{USAGE}"))?;
                options.released.insert(release.name, program(path)?);
            } else if let Some(release) = release(word) {
                releases.push(release);
            } else if let Some(scenario) = Scenario::ALL.iter().find(|it| it.name() == word) {
                scenarios.push(*scenario);
            } else {
                bail!("unknown argument {word}\n{USAGE}");
            }
        }
        for release in
            RELEASES.into_iter().filter(|it| releases.is_empty() || releases.contains(it))
        {
            let mut chosen = release.scenarios.to_vec();
            chosen.retain(|it| scenarios.is_empty() || scenarios.contains(it));
            if !chosen.is_empty() {
                options.runs.push((release, chosen));
            }
        }
        ensure!(
            !options.runs.is_empty(),
            "nothing to run: this release lacks the features of this scenario"
        );
        Ok(options)
    }
}

fn program(path: &str) -> Result<PathBuf> {
    let program = fs::canonicalize(path).ok().filter(|path| path.is_file());
    program.with_context(|| format!("there is no program {path}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runs(words: &[&str]) -> Result<Vec<(&'static str, usize)>> {
        let runs = Options::parse(words)?.runs.into_iter();
        Ok(runs.map(|(release, scenarios)| (release.name, scenarios.len())).collect())
    }

    #[test]
    fn upgrade_command_arguments_select_releases_and_scenarios() {
        assert_eq!(
            runs(&[]).unwrap(),
            [("8424810", 2), ("13de4b8a", 3), ("be049dba", 4), ("49de5fac", 4)]
        );
        assert_eq!(runs(&["store"]).unwrap(), [("13de4b8a", 1), ("be049dba", 1), ("49de5fac", 1)]);
        assert_eq!(runs(&["messaging"]).unwrap(), [("be049dba", 1), ("49de5fac", 1)]);
        assert_eq!(runs(&["plain", "8424810"]).unwrap(), [("8424810", 1)]);
        for words in [&["8424810", "store"][..], &["stor"], &["--today"], &["--released", "a=b"]] {
            assert!(runs(words).is_err(), "{words:?}");
        }
    }
}
