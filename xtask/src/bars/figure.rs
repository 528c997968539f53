//! Figures of reports: their location, their targets, and the lines that are printed about them.

use std::fmt;

use serde_json::Value;

/// A measurement to read from a benchmark's JSON report, with the target that it must meet.
#[derive(Debug)]
pub(crate) struct Figure {
    /// The measurement's name, which is printed after the benchmark's name and a dot.
    pub(crate) name: &'static str,
    /// The JSON pointer to the measurement in the benchmark's report. `*` selects every element of
    /// an array, of which the worst is used.
    pub(crate) at: &'static str,
    /// The condition that the measured value must meet.
    pub(crate) target: Target,
}

/// The condition that a benchmark measurement must meet to pass.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Target {
    /// The measured value must be at least this number.
    AtLeast(f64),
    /// The measured value must be at most this number.
    AtMost(f64),
    /// The measured value must equal the value at this JSON pointer in the same report.
    SameAs(&'static str),
    /// The measured value must be at most this factor times the value at the given JSON pointer.
    AtMostTimes(f64, &'static str),
    /// The largest measured value may exceed the smallest by at most this fraction.
    SpreadAtMost(f64),
    /// The measured values must be strictly decreasing. The ratio of the last to the first is
    /// printed.
    Falls,
    /// The measurement has no target, and is only printed.
    Report,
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

    fn nothing_at(name: &str, pointer: &str) -> Self {
        Self::missing(name, &format!("the report has nothing at {pointer}"))
    }

    /// Creates a result line that passes if `measured` is at least `least`.
    pub(crate) fn at_least(name: String, measured: f64, least: f64, context: String) -> Self {
        let target = format!(">={least}");
        Self { name, measured: shown(measured), target, passes: measured >= least, context }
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
}

impl fmt::Display for Line {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, measured, target, passes, context } = self;
        let verdict = if *passes { "PASS" } else { "SHORT" };
        write!(formatter, "BAR {name} {measured} {target} {verdict}")?;
        if context.is_empty() { Ok(()) } else { write!(formatter, " ({context})") }
    }
}

impl Figure {
    /// Reads this measurement from a benchmark's JSON report, and checks it against its target.
    pub(crate) fn measure(&self, bar: &str, report: &Value, context: &str) -> Line {
        let name = format!("{bar}.{}", self.name);
        let found = numbers(report, self.at);
        let largest = found.iter().copied().fold(f64::NEG_INFINITY, f64::max);
        let smallest = found.iter().copied().fold(f64::INFINITY, f64::min);
        if found.is_empty() {
            return Line::nothing_at(&name, self.at);
        }
        let other = |pointer: &str| numbers(report, pointer).first().copied();
        let (worst, target, passes) = match self.target {
            Target::AtLeast(least) => (smallest, format!(">={least}"), smallest >= least),
            Target::AtMost(most) => (largest, format!("<={most}"), largest <= most),
            Target::Report => (largest, "-".to_owned(), true),
            Target::SpreadAtMost(most) => {
                let spread = largest / smallest - 1.0;
                (spread, format!("<={most}"), spread <= most)
            }
            Target::Falls => {
                let ratio = found.last().unwrap_or(&0.0) / found.first().unwrap_or(&1.0);
                (ratio, "falling".to_owned(), found.is_sorted_by(|a, b| a > b))
            }
            Target::SameAs(pointer) => match other(pointer) {
                Some(wanted) => (smallest, format!("={wanted}"), smallest == wanted),
                None => return Line::nothing_at(&name, pointer),
            },
            Target::AtMostTimes(times, pointer) => match other(pointer) {
                Some(unit) => (largest / unit, format!("<={times}"), largest <= times * unit),
                None => return Line::nothing_at(&name, pointer),
            },
        };
        Line { name, measured: shown(worst), target, passes, context: context.to_owned() }
    }
}

/// Formats the report's values at `pointers`, such as sample sizes and seeds, as `name=value`
/// pairs.
pub(crate) fn context(report: &Value, pointers: &[&str]) -> String {
    let one = |pointer: &&str| {
        let name = pointer.rsplit('/').find(|part| *part != "*").unwrap_or(pointer);
        let values: Vec<String> = at(report, pointer).into_iter().map(plain).collect();
        if values.is_empty() { None } else { Some(format!("{name}={}", values.join(","))) }
    };
    pointers.iter().filter_map(one).collect::<Vec<_>>().join(" ")
}

fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Formats a number: four significant digits below a thousand, whole numbers above.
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

/// Returns all numbers at a JSON pointer in a benchmark's report, with booleans as 0 or 1.
fn numbers(report: &Value, pointer: &str) -> Vec<f64> {
    let number = |value: &Value| value.as_f64().or_else(|| value.as_bool().map(f64::from));
    at(report, pointer).into_iter().filter_map(number).collect()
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

    fn line(at: &'static str, target: Target) -> String {
        let report = json!({"n": 3, "whole": true, "of": 3, "points": [{"p": 0.5}, {"p": 0.25}]});
        Figure { name: "x", at, target }.measure("core.y", &report, "n=3").to_string()
    }

    #[test]
    fn the_worst_element_of_a_reported_array_is_compared_with_the_benchmark_target() {
        let least = line("/points/*/p", Target::AtLeast(0.3));
        assert_eq!(least, "BAR core.y.x 0.2500 >=0.3 SHORT (n=3)");
        let most = line("/points/*/p", Target::AtMost(0.5));
        assert_eq!(most, "BAR core.y.x 0.5000 <=0.5 PASS (n=3)");
        assert_eq!(line("/points/1/p", Target::Report), "BAR core.y.x 0.2500 - PASS (n=3)");
    }

    #[test]
    fn a_benchmark_result_can_be_a_boolean_and_its_target_can_be_another_report_field() {
        assert_eq!(line("/whole", Target::AtLeast(1.0)), "BAR core.y.x 1 >=1 PASS (n=3)");
        assert_eq!(line("/n", Target::SameAs("/of")), "BAR core.y.x 3 =3 PASS (n=3)");
    }

    #[test]
    fn benchmark_targets_can_compare_measurements_by_ratio_spread_or_trend() {
        assert_eq!(
            line("/points/0/p", Target::AtMostTimes(2.0, "/points/1/p")),
            "BAR core.y.x 2 <=2 PASS (n=3)"
        );
        let spread = line("/points/*/p", Target::SpreadAtMost(0.1));
        assert_eq!(spread, "BAR core.y.x 1 <=0.1 SHORT (n=3)");
        assert_eq!(line("/points/*/p", Target::Falls), "BAR core.y.x 0.5000 falling PASS (n=3)");
    }

    #[test]
    fn a_measurement_missing_from_the_report_fails_its_benchmark_target() {
        assert!(line("/nowhere", Target::Report).contains(" SHORT (the report has nothing"));
        assert!(line("/n", Target::SameAs("/nowhere")).contains(" SHORT "));
    }

    #[test]
    fn benchmark_parameters_are_labelled_with_the_last_segment_of_their_json_pointer() {
        let report = json!({"seed": 7, "points": [{"n": 1}, {"n": 2}]});
        assert_eq!(context(&report, &["/seed", "/points/*/n", "/none"]), "seed=7 n=1,2");
    }
}
