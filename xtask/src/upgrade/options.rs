//! The command line of `cargo xtask upgrade`.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};

use super::programs::{RELEASES, Release};

const USAGE: &str = "usage: cargo xtask upgrade [dff61fb9] [plain] [certified] [store] [messaging] \
                     [--released COMMIT=PROGRAM]... [--today PROGRAM]";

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
    /// The releases to upgrade from.
    pub(super) releases: Vec<Release>,
    pub(super) scenarios: Vec<Scenario>,
    /// The paths of prebuilt binaries given with `--released`, by release name.
    pub(super) released: BTreeMap<&'static str, PathBuf>,
    pub(super) today: Option<PathBuf>,
}

impl Options {
    pub(super) fn parse(words: &[&str]) -> Result<Self> {
        let mut options = Self::default();
        let release = |name: &str| RELEASES.into_iter().find(|release| release.name == name);
        let mut words = words.iter().copied();
        while let Some(word) = words.next() {
            if word == "--today" {
                options.today = Some(program(words.next().context(USAGE)?)?);
            } else if word == "--released" {
                let value = words.next().context(USAGE)?;
                let (name, path) = value.split_once('=').context(USAGE)?;
                let release =
                    release(name).with_context(|| format!("no release {name}\n{USAGE}"))?;
                options.released.insert(release.name, program(path)?);
            } else if let Some(release) = release(word) {
                options.releases.push(release);
            } else if let Some(scenario) = Scenario::ALL.iter().find(|it| it.name() == word) {
                options.scenarios.push(*scenario);
            } else {
                bail!("unknown argument {word}\n{USAGE}");
            }
        }
        if options.releases.is_empty() {
            options.releases = RELEASES.into();
        }
        if options.scenarios.is_empty() {
            options.scenarios = Scenario::ALL.into();
        }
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

    #[test]
    fn upgrade_command_arguments_select_releases_and_scenarios() {
        let all = Options::parse(&[]).unwrap();
        assert_eq!((all.releases, all.scenarios), (RELEASES.into(), Scenario::ALL.into()));
        assert_eq!(Options::parse(&["store", "dff61fb9"]).unwrap().scenarios, [Scenario::Store]);
        for words in [&["49de5fac"][..], &["stor"], &["--today"], &["--released", "a=b"]] {
            assert!(Options::parse(words).is_err(), "{words:?}");
        }
    }
}
