//! Reads `xtask/bars.toml`, whose first lines describe its format.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;

use super::figure::Figure;
use super::program::{Build, Program};
use crate::shell::root;

const FILE: &str = "xtask/bars.toml";

/// A benchmark, which checks one measurable claim of the project.
#[derive(Debug)]
pub(super) struct Bar {
    pub(super) name: String,
    pub(super) about: String,
    pub(super) runs: Vec<Run>,
}

/// One command of a benchmark, and the figures of its report.
#[derive(Debug)]
pub(super) struct Run {
    /// The bar's name, followed by the run's label if it has one.
    pub(super) name: String,
    pub(super) full: Program,
    pub(super) quick: Option<Program>,
    pub(super) build: Build,
    pub(super) figures: Vec<Figure>,
    pub(super) context: Vec<String>,
    pub(super) keep: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    words: BTreeMap<String, String>,
    bar: Vec<BarEntry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BarEntry {
    name: String,
    about: String,
    full: Option<String>,
    quick: Option<String>,
    #[serde(default)]
    build: Build,
    #[serde(default)]
    figures: Vec<Figure>,
    #[serde(default)]
    context: String,
    #[serde(default)]
    keep: String,
    #[serde(default)]
    run: Vec<RunEntry>,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct RunEntry {
    label: Option<String>,
    full: String,
    quick: Option<String>,
    figures: Option<Vec<Figure>>,
    context: Option<String>,
}

/// Loads all benchmarks, in the order of the file.
pub(super) fn load() -> Result<Vec<Bar>> {
    parse(&fs::read_to_string(root().join(FILE))?).with_context(|| format!("{FILE} is invalid"))
}

pub(super) fn parse(text: &str) -> Result<Vec<Bar>> {
    let File { words, bar } = toml::from_str(text)?;
    let bars: Vec<Bar> = bar.into_iter().map(|it| it.resolve(&words)).collect::<Result<_>>()?;
    let mut names = BTreeSet::new();
    for run in bars.iter().flat_map(|bar| &bar.runs) {
        ensure!(names.insert(&run.name), "two runs are named {}", run.name);
    }
    Ok(bars)
}

impl BarEntry {
    fn resolve(self, words: &BTreeMap<String, String>) -> Result<Bar> {
        let Self { name, about, full, quick, build, figures, context, keep, run } = self;
        ensure!(full.is_some() || (quick.is_none() && !run.is_empty()), "{name} lacks `full`");
        let own = full.map(|full| RunEntry { full, quick, ..RunEntry::default() });
        let split = |text: &str| text.split_whitespace().map(str::to_owned).collect();
        let runs = own.into_iter().chain(run).map(|entry| {
            let name = entry.label.map_or_else(|| name.clone(), |it| format!("{name}.{it}"));
            let program = |text: &str| Program::parse(text, words).context(name.clone());
            let (full, quick) = (program(&entry.full)?, entry.quick.as_deref().map(program));
            let quick = quick.transpose()?;
            let figures = entry.figures.unwrap_or_else(|| figures.clone());
            ensure!(
                figures.is_empty() == full.is_verdict(),
                "{name}: a `verdict` has no figures, and every other command needs some"
            );
            let context = split(entry.context.as_ref().unwrap_or(&context));
            Ok(Run { name, full, quick, build, figures, context, keep: split(&keep) })
        });
        let runs = runs.collect::<Result<_>>()?;
        Ok(Bar { name, about, runs })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BAR: &str = "[[bar]]\nname = 'a'\nabout = ''\nfull = 'spinglass x'\n";

    #[test]
    fn a_run_inherits_the_figures_of_its_bar_unless_it_has_its_own() {
        let runs = "figures = ['x /x']\nrun = [{ label = 'b', full = 'spinglass y' }, \
                    { label = 'c', full = 'spinglass z', figures = ['y /y', 'z /z'] }]";
        let bars = parse(&format!("{BAR}{runs}")).unwrap();
        let found = Vec::from_iter(bars[0].runs.iter().map(|it| (&*it.name, it.figures.len())));
        assert_eq!(found, [("a", 1), ("a.b", 1), ("a.c", 2)]);
    }

    #[test]
    fn mistakes_in_the_file_are_refused_with_the_reason() {
        for (rest, reason) in [
            ("figurs = []", "unknown field `figurs`"),
            ("run = [{ full = 'spinglass y', target = 1 }]", "unknown field `target`"),
            ("figures = ['x /x < 1']", "invalid figure"),
            ("", "needs some"),
            ("figures = ['x /x']\nquick = 'make all'", "unknown command"),
            ("figures = ['x /x']\nquick = 'spinglass $NONE'", "$NONE"),
            ("figures = ['x /x']\nrun = [{ full = 'spinglass y' }]", "two runs are named a"),
        ] {
            let error = format!("{:#}", parse(&format!("{BAR}{rest}")).unwrap_err());
            assert!(error.contains(reason), "{rest}: {error}");
        }
    }
}
