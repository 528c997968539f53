//! Generates the tables of the benchmark pages from the recorded results and the targets.
//!
//! `xtask/tables.txt` has a template for each table, and describes their format. In a page, a table
//! stands between the comments `<!-- generated: NAME -->` and `<!-- end -->`.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use anyhow::{Context as _, Result, bail, ensure};

use super::catalogue::{self, Bar, Run};
use super::figure::{Scale, Target, largest};
use super::is_named;
use super::results::{self, Recorded, Results};
use crate::shell::{root, run_shown};

pub(super) const PAGES: [&str; 3] = ["README.md", "docs/lab/benchmarks.md", "docs/lab/research.md"];
const TEMPLATES: &str = "xtask/tables.txt";
const BEGIN: &str = "<!-- generated: ";
const END: &str = "<!-- end -->";
const MISSED: &str = "**missed**";
const NO_RESULTS: &str = "No results are recorded yet.\n";
const ABSENT: &str = "–";

/// Rewrites the tables of all pages.
pub(super) fn update(bars: &[Bar], results: &Results) -> Result<()> {
    for (page, text) in outdated(bars, results)? {
        fs::write(root().join(page), text)?;
    }
    Ok(())
}

/// Lists the pages whose tables differ from the results, and results of runs that no longer exist.
pub(crate) fn faults() -> Result<Vec<String>> {
    let (bars, results) = (catalogue::load()?, Results::load()?);
    let is_run = |name: &str| bars.iter().flat_map(|bar| &bar.runs).any(|run| run.name == name);
    let orphans = results.0.keys().filter(|name| !is_run(name));
    let orphans = orphans.map(|name| format!("{}: no bar has a run {name}", results::FILE));
    let pages = outdated(&bars, &results)?.into_iter();
    let pages = pages.map(|(page, _)| format!("{page}: run `cargo xtask bars --tables`"));
    Ok(orphans.chain(pages).collect())
}

pub(super) fn draw_plots() -> Result<()> {
    let script = "tests/benchmarks/plot.py";
    let drawn = run_shown(Command::new("python3").args(["-B", script]).current_dir(root()))?;
    ensure!(drawn.success, "the results are saved, but the plots are old: run {script} again");
    Ok(())
}

/// Returns each page that must change, with its new text.
fn outdated(bars: &[Bar], results: &Results) -> Result<Vec<(&'static str, String)>> {
    let templates = fs::read_to_string(root().join(TEMPLATES))?;
    let mut changed = Vec::new();
    for page in PAGES {
        let old = fs::read_to_string(root().join(page))?;
        let new = Tables { bars, results, templates: &templates }.fill(&old).context(page)?;
        if new != old {
            changed.push((page, new));
        }
    }
    Ok(changed)
}

struct Tables<'a> {
    bars: &'a [Bar],
    results: &'a Results,
    templates: &'a str,
}

impl Tables<'_> {
    fn fill(&self, mut page: &str) -> Result<String> {
        let mut filled = String::new();
        while let Some((before, rest)) = page.split_once(BEGIN) {
            let (name, rest) = rest.split_once(" -->").context("a comment does not end")?;
            page = rest.split_once(END).with_context(|| format!("{name} lacks {END}"))?.1;
            let table = self.table(name).with_context(|| format!("[{name}] in {TEMPLATES}"))?;
            filled += &format!("{before}{BEGIN}{name} -->\n{table}{END}");
        }
        Ok(filled + page)
    }

    /// Generates one table. Rows without results are left out.
    fn table(&self, name: &str) -> Result<String> {
        let (_, rest) = self.templates.split_once(&format!("\n[{name}]\n")).context("not found")?;
        let (mut table, mut has_rows) = (String::new(), false);
        for line in rest.split("\n\n[").next().unwrap_or(rest).lines() {
            let text = match line.strip_prefix('@').and_then(|it| it.split_once(' ')) {
                Some((prefix, row)) => {
                    let Some(row) = self.row(prefix, row)? else { continue };
                    has_rows = true;
                    row
                }
                None => line.to_owned(),
            };
            table += &format!("{text}\n");
        }
        Ok(format!("\n{}\n", if has_rows { &table } else { NO_RESULTS }))
    }

    fn row(&self, prefix: &str, template: &str) -> Result<Option<String>> {
        let runs = self.bars.iter().flat_map(|bar| &bar.runs);
        let runs = runs.filter(|run| is_named(&run.name, prefix));
        let runs = Vec::from_iter(runs.map(|run| (run, self.results.0.get(&run.name))));
        ensure!(!runs.is_empty(), "no bar {prefix}");
        let mut row = Row { prefix, template, runs, sources: BTreeSet::new() };
        let (mut text, mut rest) = (String::new(), template);
        while let Some((before, after)) = rest.split_once('{') {
            let (field, after) = after.split_once('}').context("a brace is not closed")?;
            text += before;
            text += &row.field(field).with_context(|| format!("{{{field}}} of {prefix}"))?;
            rest = after;
        }
        Ok(row.runs.iter().any(|(_, result)| result.is_some()).then(|| text + rest))
    }
}

struct Row<'a> {
    prefix: &'a str,
    template: &'a str,
    /// The runs whose names begin with the prefix, and their results.
    runs: Vec<(&'a Run, Option<&'a Recorded>)>,
    /// The sources of the values in this row so far.
    sources: BTreeSet<String>,
}

impl Row<'_> {
    /// Returns the text for the content of one pair of braces.
    fn field(&mut self, field: &str) -> Result<String> {
        if field == "source" {
            if self.sources.is_empty() {
                self.sources.extend(self.runs.iter().flat_map(|it| Some(it.1?.source.to_string())));
            }
            return Ok(Vec::from_iter(self.sources.iter().cloned()).join("; "));
        }
        let (field, digits) = field.split_once(':').unwrap_or((field, "3"));
        let words: Vec<&str> = field.split_whitespace().collect();
        let [name, scale @ ..] = &words[..] else { bail!("the braces are empty") };
        let (scale, digits) = (Scale::parse(scale)?, digits.parse()?);
        if name.starts_with('/') {
            let [(_, result)] = self.runs[..] else { bail!("a pointer needs a single run") };
            let value = result.and_then(|Recorded { report, .. }| {
                scale.apply(largest(report, name).ok()?, report).ok()
            });
            return Ok(value.map_or_else(|| ABSENT.to_owned(), |it| rounded(it, digits)));
        }
        let full_name = format!("{}.{}", self.prefix, name.trim_start_matches('!'));
        let (figure, result) = (self.runs.iter())
            .flat_map(|(run, result)| run.figures.iter().map(move |it| (run, it, *result)))
            .find(|(run, figure, _)| format!("{}.{}", run.name, figure.name) == full_name)
            .map(|(_, figure, result)| (figure, result))
            .context("no such figure")?;
        let value = result.and_then(|it| {
            let in_report = || Some(figure.measure(&it.report).ok()?.0);
            it.figures.get(&figure.name).copied().or_else(in_report)
        });
        self.sources.extend(result.map(|it| it.source.to_string()));
        let target = match figure.target {
            Target::AtLeast(least) => Some(("≥", least, value.is_some_and(|it| it < least))),
            Target::AtMost(most) | Target::SpreadAtMost(most) => {
                Some(("≤", most, value.is_some_and(|it| it > most)))
            }
            Target::SameAs(_) | Target::Falls | Target::None => None,
        };
        let scaled = |value| scale.apply(value, &serde_json::Value::Null);
        if name.starts_with('!') {
            let (sign, bound, is_missed) = target.context("it has no numeric target")?;
            let bound = format!("{sign} {}", rounded(scaled(bound)?, 6));
            return Ok(if is_missed { format!("{bound}, {MISSED}") } else { bound });
        }
        let Some(value) = value else { return Ok(ABSENT.to_owned()) };
        let text = rounded(scaled(value)?, digits);
        // A miss is marked once: at the target if the row shows it, and otherwise here.
        let shows_target = ['}', ' '].map(|end| format!("{{!{name}{end}"));
        let shows_target = shows_target.iter().any(|it| self.template.contains(it));
        let is_missed = target.is_some_and(|(.., is_missed)| is_missed);
        Ok(if is_missed && !shows_target { format!("{text} ({MISSED})") } else { text })
    }
}

/// Rounds to significant digits, without trailing zeros, and with commas between thousands.
fn rounded(value: f64, digits: usize) -> String {
    let places = digits.saturating_sub(1);
    // Formatting alone would round a half to the even digit.
    let value = value * (1.0 + 1e-12);
    let mut text = format!("{value:.places$e}").parse().unwrap_or(value).to_string();
    let mut end = text.find('.').unwrap_or(text.len());
    while end > 3 + usize::from(value < 0.0) {
        end -= 3;
        text.insert(end, ',');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const BARS: &str = "[[bar]]\nname = 'a'\nabout = ''\nfull = 'spinglass x'\n\
                        figures = ['ms /ms <= 10', 'share /n / /of >= 0.5']\n";

    /// Records one result, and returns the table of this template.
    fn table(keep: &str, rows: &str) -> Result<String> {
        let other = "run = [{ label = 'b', full = 'spinglass y' }]";
        let bars = catalogue::parse(&format!("{BARS}keep = '{keep}'\n{other}"))?;
        let source = json!({"commit": "c0", "machine": {"processor": "P", "cores": 2}});
        let report = json!({"ms": 12.345, "n": 3, "of": 4});
        let result = Recorded::new(&bars[0].runs[0], &report, &serde_json::from_value(source)?);
        let results = Results([("a".to_owned(), result)].into());
        let templates = &format!("\n[t]\nhead\n{rows}\n\n[next]\n");
        let page = format!("{BEGIN}t -->\nold\n{END}");
        let page = Tables { bars: &bars, results: &results, templates }.fill(&page)?;
        Ok(page.replace(&format!("{BEGIN}t -->"), "").replace(END, "").trim().to_owned())
    }

    #[test]
    fn a_row_shows_values_targets_misses_and_its_source() {
        for keep in ["", "*", "ms n of"] {
            let rows = "@a {ms} ({!ms}) {share * 100} ({!share * 100}) {source}\n@a {ms:2} {b.ms}";
            let expected = "head\n12.3 (≤ 10, **missed**) 75 (≥ 50) `c0`, P, 2 cores\n\
                            12 (**missed**) –";
            assert_eq!(table(keep, rows).unwrap(), expected);
        }
    }

    #[test]
    fn a_table_without_results_is_left_out_but_its_template_is_checked() {
        assert_eq!(table("", "@a.b {ms}").unwrap(), NO_RESULTS.trim());
        assert!(format!("{:#}", table("", "@a.b {typo}").unwrap_err()).contains("no such figure"));
    }

    #[test]
    fn numbers_are_rounded_to_significant_digits() {
        let shown = [1_045_000.0, 968.8, 0.6974, 0.1, 0.0, -123_456.0].map(|it| rounded(it, 3));
        assert_eq!(shown, ["1,050,000", "969", "0.697", "0.1", "0", "-123,000"]);
    }
}
