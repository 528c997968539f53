//! Figures of reports: their location, their targets, and the lines that are printed about them.

use std::fmt;

use anyhow::{Context as _, Result, bail, ensure};
use serde::Deserialize;
use serde_json::Value;

/// A measurement to read from a report, with the target that it must meet.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Figure {
    pub(super) name: String,
    /// A JSON pointer, in which `*` selects every element. The worst of them counts.
    at: String,
    scale: Scale,
    pub(super) target: Target,
}

/// The condition that a measurement must meet to pass.
#[derive(Debug, Clone)]
pub(super) enum Target {
    AtLeast(f64),
    AtMost(f64),
    /// The value must equal the one at this pointer.
    SameAs(String),
    /// The largest value may exceed the smallest by at most this fraction.
    SpreadAtMost(f64),
    /// The values must be strictly decreasing. The ratio of the last to the first is printed.
    Falls,
    /// The value is only printed.
    None,
}

/// Factors and divisors, such as `* 100 / /seconds`. Each is a number, or a pointer to the largest
/// of some values.
#[derive(Debug, Clone)]
pub(super) struct Scale(Vec<(bool, String)>);

impl Scale {
    pub(super) fn parse(words: &[&str]) -> Result<Self> {
        let step = |pair: &[&str]| match *pair {
            [sign @ ("*" | "/"), by] if by.starts_with('/') || by.parse::<f64>().is_ok() => {
                Ok((sign == "/", by.to_owned()))
            }
            _ => bail!("`{}` is neither a factor nor a target", pair.join(" ")),
        };
        words.chunks(2).map(step).collect::<Result<_>>().map(Self)
    }

    pub(super) fn apply(&self, value: f64, report: &Value) -> Result<f64> {
        self.0.iter().try_fold(value, |value, (divides, by)| {
            let by = by.parse().or_else(|_| largest(report, by))?;
            // Zero of zero is no excess, and a negative divisor must not turn one into a pass.
            Ok(if *divides && value != 0.0 { value / by.max(0.0) } else { value * by })
        })
    }
}

impl TryFrom<String> for Figure {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        Self::parse(&text).map_err(|error| format!("invalid figure: {error}"))
    }
}

impl Figure {
    fn parse(text: &str) -> Result<Self> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let [name, at, rest @ ..] = &words[..] else { bail!("it needs a name and a pointer") };
        ensure!(at.starts_with('/'), "the pointer `{at}` does not begin with a slash");
        let (scale, target) = match rest {
            [scale @ .., "spread", "<=", most] => (scale, Target::SpreadAtMost(most.parse()?)),
            [scale @ .., "<=", most] => (scale, Target::AtMost(most.parse()?)),
            [scale @ .., ">=", least] => (scale, Target::AtLeast(least.parse()?)),
            [scale @ .., "=", other] => (scale, Target::SameAs((*other).to_owned())),
            [scale @ .., "falls"] => (scale, Target::Falls),
            scale => (scale, Target::None),
        };
        let (name, at) = ((*name).to_owned(), (*at).to_owned());
        Ok(Self { name, at, scale: Scale::parse(scale)?, target })
    }

    /// Returns the figure's value in a report, and whether it meets the target.
    pub(super) fn measure(&self, report: &Value) -> Result<(f64, bool)> {
        let scaled = numbers(report, &self.at)?.into_iter().map(|it| self.scale.apply(it, report));
        let found: Vec<f64> = scaled.collect::<Result<_>>()?;
        let most = found.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        let least = found.iter().copied().fold(f64::INFINITY, f64::min);
        Ok(match &self.target {
            Target::AtLeast(bound) => (least, least >= *bound),
            Target::AtMost(bound) => (most, most <= *bound),
            Target::SameAs(other) => (least, least == largest(report, other)?),
            Target::SpreadAtMost(bound) => (most / least - 1.0, most / least - 1.0 <= *bound),
            Target::Falls => (found[found.len() - 1] / found[0], found.is_sorted_by(|a, b| a > b)),
            Target::None => (most, true),
        })
    }

    /// Measures the figure, and describes the outcome.
    pub(super) fn line(&self, run: &str, report: &Value, context: &str) -> Line {
        let name = format!("{run}.{}", self.name);
        let (value, passes) = match self.measure(report) {
            Ok(measured) => measured,
            Err(error) => return Line::missing(&name, &error.to_string()),
        };
        let target = match &self.target {
            Target::AtLeast(least) => format!(">={least}"),
            Target::AtMost(most) | Target::SpreadAtMost(most) => format!("<={most}"),
            Target::SameAs(other) => format!("={}", largest(report, other).unwrap_or(f64::NAN)),
            Target::Falls => "falling".to_owned(),
            Target::None => "-".to_owned(),
        };
        Line { name, measured: shown(value), target, passes, context: context.to_owned() }
    }
}

/// One line of benchmark output: a measurement, its target, and whether it passes.
#[derive(Debug)]
pub(crate) struct Line {
    name: String,
    measured: String,
    target: String,
    /// Whether the benchmark measurement meets its target.
    pub(crate) passes: bool,
    context: String,
}

impl Line {
    /// Creates a failing result line for a value that could not be measured.
    pub(crate) fn missing(name: &str, why: &str) -> Self {
        Self {
            name: name.to_owned(),
            measured: "-".to_owned(),
            target: "-".to_owned(),
            passes: false,
            context: why.to_owned(),
        }
    }

    /// Creates a result line that passes if `measured` is at most `most`.
    pub(crate) fn at_most(name: String, measured: f64, most: f64, context: String) -> Self {
        let target = format!("<={most}");
        Self { name, measured: shown(measured), target, passes: measured <= most, context }
    }

    /// Creates a result line that passes if the text `measured` equals `target`.
    pub(crate) fn yes_or_no(name: String, measured: &str, target: &str, context: String) -> Self {
        let passes = measured == target;
        Self { name, measured: measured.to_owned(), target: target.to_owned(), passes, context }
    }

    /// Prints the line, and returns whether it passes.
    pub(super) fn print(self) -> bool {
        println!("{self}");
        self.passes
    }
}

impl fmt::Display for Line {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, measured, target, passes, context } = self;
        let verdict = if *passes { "PASS" } else { "SHORT" };
        write!(formatter, "BAR {name} {measured} {target} {verdict}")?;
        if context.is_empty() { Ok(()) } else { write!(formatter, " ({context})") }
    }
}

/// Formats the report's values at `pointers`, such as sample sizes and seeds, as `name=value`
/// pairs.
pub(super) fn context(report: &Value, pointers: &[String]) -> String {
    let one = |pointer: &String| {
        let name = pointer.rsplit('/').find(|part| *part != "*").unwrap_or(pointer);
        let values: Vec<String> = at(report, pointer).into_iter().map(plain).collect();
        if values.is_empty() { None } else { Some(format!("{name}={}", values.join(","))) }
    };
    pointers.iter().filter_map(one).collect::<Vec<_>>().join(" ")
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Formats a number: four decimals below 1, two below 1,000, and none above.
fn shown(value: f64) -> String {
    let places = if value == value.trunc() || value.abs() >= 1000.0 {
        0
    } else if value.abs() >= 1.0 {
        2
    } else {
        4
    };
    format!("{value:.places$}")
}

/// Returns the largest number at a JSON pointer.
pub(super) fn largest(report: &Value, pointer: &str) -> Result<f64> {
    numbers(report, pointer)?.into_iter().reduce(f64::max).context("no number")
}

/// Returns the numbers at a JSON pointer, with booleans as 0 or 1. Fails if there is none.
fn numbers(report: &Value, pointer: &str) -> Result<Vec<f64>> {
    let number = |value: &Value| value.as_f64().or_else(|| value.as_bool().map(f64::from));
    let found: Vec<f64> = at(report, pointer).into_iter().filter_map(number).collect();
    ensure!(!found.is_empty(), "the report has nothing at {pointer}");
    Ok(found)
}

fn at<'a>(report: &'a Value, pointer: &str) -> Vec<&'a Value> {
    let mut found = vec![report];
    for part in pointer.split('/').skip(1) {
        let step = |value: &'a Value| -> Vec<&'a Value> {
            match (part, value) {
                ("*", Value::Array(elements)) => elements.iter().collect(),
                ("*", Value::Object(members)) => members.values().collect(),
                (name, Value::Object(members)) => members.get(name).into_iter().collect(),
                (index, Value::Array(elements)) => {
                    index.parse().ok().and_then(|i: usize| elements.get(i)).into_iter().collect()
                }
                _ => Vec::new(),
            }
        };
        found = found.into_iter().flat_map(step).collect();
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn line(figure: &str) -> String {
        let points = json!([{"p": 0.5}, {"p": 0.25}]);
        let report = json!({"n": 3, "whole": true, "of": 3, "zero": 0, "points": points});
        Figure::parse(figure).unwrap().line("core.y", &report, "n=3").to_string()
    }

    #[test]
    fn the_worst_value_of_a_figure_is_compared_with_its_target() {
        for (figure, expected) in [
            ("/points/*/p >= 0.3", "0.2500 >=0.3 SHORT"),
            ("/points/*/p <= 0.5", "0.5000 <=0.5 PASS"),
            ("/points/1/p", "0.2500 - PASS"),
            ("/whole >= 1", "1 >=1 PASS"),
            ("/n = /of", "3 =3 PASS"),
            ("/points/0/p / /points/1/p <= 2", "2 <=2 PASS"),
            ("/n * 10 / /points/*/p >= 61", "60 >=61 SHORT"),
            ("/zero / /zero <= 1", "0 <=1 PASS"),
            ("/n / -1 <= 1", "inf <=1 SHORT"),
            ("/points/*/p spread <= 0.1", "1 <=0.1 SHORT"),
            ("/points/*/p falls", "0.5000 falling PASS"),
        ] {
            assert_eq!(line(&format!("x {figure}")), format!("BAR core.y.x {expected} (n=3)"));
        }
    }

    #[test]
    fn a_measurement_missing_from_the_report_fails_its_benchmark_target() {
        for figure in ["x /nowhere", "x /n = /nowhere", "x /n / /nowhere"] {
            assert!(line(figure).ends_with(" SHORT (the report has nothing at /nowhere)"));
        }
    }

    #[test]
    fn benchmark_parameters_are_labelled_with_the_last_segment_of_their_json_pointer() {
        let report = json!({"seed": 7, "points": [{"n": 1}, {"n": 2}]});
        let pointers = ["/seed", "/points/*/n", "/none"].map(str::to_owned);
        assert_eq!(context(&report, &pointers), "seed=7 n=1,2");
    }
}
