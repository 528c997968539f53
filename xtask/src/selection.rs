//! The tests that a command line selects: `[CRATE] [--lib] [--nocapture] [FILTER ...]`.

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

use crate::shell::{cargo, run_for_data};

/// A crate of the workspace that has tests in Rust.
#[derive(Debug, Clone)]
pub(crate) struct Crate {
    pub(crate) name: String,
    pub(crate) has_library: bool,
}

impl Crate {
    pub(crate) fn all() -> Result<Vec<Self>> {
        let output = run_for_data(&mut cargo(&["metadata", "--format-version", "1", "--no-deps"]))?;
        let metadata: Value =
            serde_json::from_str(&output.stdout.concat()).context("cargo metadata failed")?;
        Ok(metadata["packages"].as_array().into_iter().flatten().filter_map(Self::of).collect())
    }

    fn of(package: &Value) -> Option<Self> {
        let targets = package["targets"].as_array()?;
        targets.iter().any(|target| target["test"] == true).then_some(Self {
            name: package["name"].as_str()?.into(),
            has_library: targets.iter().any(|target| target["kind"][0] == "lib"),
        })
    }
}

/// A selection of tests. The default is every test of the workspace.
#[derive(Debug, Default)]
pub(crate) struct Selection<'a> {
    /// The only crate to test.
    pub(crate) only: Option<Crate>,
    /// The crates to leave out, if no single one is selected.
    pub(crate) excluded: &'a [&'a str],
    pub(crate) only_unit_tests: bool,
    pub(crate) shows_output: bool,
    /// A test runs if its name contains one of these, or if there is none.
    pub(crate) filters: Vec<&'a str>,
}

impl<'a> Selection<'a> {
    /// Parses a command line. The first word that is not an option may name one of `crates`.
    pub(crate) fn parse(words: &[&'a str], crates: &[Crate]) -> Result<Self> {
        let mut selection = Self::default();
        for &word in words {
            match word {
                "--lib" => selection.only_unit_tests = true,
                "--nocapture" => selection.shows_output = true,
                _ if word.starts_with('-') => {
                    bail!("no option {word}: there are --lib and --nocapture");
                }
                _ if selection.only.is_some() || !selection.filters.is_empty() => {
                    selection.filters.push(word);
                }
                _ => {
                    let hint = "its tests are in Python: run `cargo xtask python`";
                    ensure!(word != "spinglass-python", hint);
                    selection.only = crates.iter().find(|known| known.name == word).cloned();
                    if selection.only.is_none() {
                        selection.filters.push(word);
                    }
                }
            }
        }
        Ok(selection)
    }

    /// Cargo's arguments that select the packages.
    pub(crate) fn packages(&self) -> Vec<&str> {
        let excluded = self.excluded.iter().flat_map(|name| ["--exclude", name]);
        match &self.only {
            Some(only) => vec!["--package", &only.name],
            None => std::iter::once("--workspace").chain(excluded).collect(),
        }
    }

    /// Cargo's arguments that select the packages and targets. No test runs an example.
    pub(crate) fn targets(&self) -> Vec<&str> {
        let targets = match &self.only {
            _ if !self.only_unit_tests => "--tests",
            Some(only) if !only.has_library => "--bins",
            _ => "--lib",
        };
        [self.packages(), vec![targets]].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<(String, Vec<&str>)> {
        let selection = Selection::parse(&Vec::from_iter(line.split(' ')), &Crate::all()?)?;
        Ok((selection.targets().join(" "), selection.filters.clone()))
    }

    #[test]
    fn only_the_first_word_names_a_crate_and_options_may_stand_anywhere() {
        for (line, targets, filters) in [
            ("spinglass", "--package spinglass --tests", vec![]),
            ("--lib spinglass a xtask", "--package spinglass --lib", vec!["a", "xtask"]),
            ("xtask a --lib", "--package xtask --bins", vec!["a"]),
            ("a --nocapture spinglass", "--workspace --tests", vec!["a", "spinglass"]),
        ] {
            assert_eq!(parse(line).unwrap(), (targets.to_owned(), filters), "{line}");
        }
    }

    #[test]
    fn unknown_options_and_the_python_package_are_refused() {
        for (line, error) in [
            ("spinglass --release", "no option --release"),
            ("spinglass-python", "cargo xtask python"),
        ] {
            assert!(parse(line).unwrap_err().to_string().contains(error), "{line}");
        }
    }
}
