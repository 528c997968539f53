//! Experiments: their runs, results and reports.
//!
//! An experiment is a list of runs. Each is a function of its job (protocol, group size, x, seed)
//! and nothing else, so runs can be parallel, and finished ones need not be repeated.

pub mod adhoc;
pub mod astrolabe;
pub mod bimodality;
pub mod buffers;
mod classic;
pub mod detector;
pub mod fec;
pub mod figure1;
pub mod figure2;
pub mod figure3;
pub mod micropartitions;
pub mod ratings;
pub mod scaling;
pub mod troubles;

use std::collections::BTreeMap;

use crate::report::Report;

/// One run of an experiment.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Job {
    /// The protocol and its variant.
    pub protocol: String,
    /// The number of members in the simulated group.
    pub members: usize,
    /// The value of the parameter that the experiment varies, which is plotted on the x axis.
    pub x: f64,
    /// The random seed, which makes the run reproducible.
    pub seed: u64,
}

/// A run's results, by name.
pub type Measured = BTreeMap<String, f64>;

/// Builds a run's `Measured` map from pairs of metric name and value.
fn named(all: &[(&str, f64)]) -> Measured {
    all.iter().map(|(name, value)| ((*name).to_owned(), *value)).collect()
}

/// The results of all finished runs.
#[derive(Debug, Default)]
pub struct Results {
    runs: Vec<(Job, Measured)>,
}

impl Results {
    /// Records the measurements of a finished job.
    pub fn add(&mut self, job: Job, measured: Measured) {
        self.runs.push((job, measured));
    }

    /// Iterates over all finished jobs and their measurements.
    pub fn runs(&self) -> impl Iterator<Item = &(Job, Measured)> {
        self.runs.iter()
    }

    /// A run's results, if it has finished.
    #[must_use]
    pub fn of(&self, job: &Job) -> Option<&Measured> {
        self.runs.iter().find(|(done, _)| done == job).map(|(_, measured)| measured)
    }

    /// The plot points of metric `measure` for one protocol and group size: one per x value,
    /// aggregated over all random seeds.
    #[must_use]
    pub(crate) fn along_x(&self, protocol: &str, members: usize, measure: &str) -> Vec<Point> {
        let is_it = |job: &Job| job.protocol == protocol && job.members == members;
        self.points(is_it, |job| job.x, measure)
    }

    /// The plot points of metric `measure` for one protocol: one per group size, aggregated over
    /// all random seeds.
    #[must_use]
    pub(crate) fn along_members(&self, protocol: &str, measure: &str) -> Vec<Point> {
        self.points(|job| job.protocol == protocol, |job| job.members as f64, measure)
    }

    fn points(
        &self,
        is_it: impl Fn(&Job) -> bool,
        at: impl Fn(&Job) -> f64,
        measure: &str,
    ) -> Vec<Point> {
        let mut values: Vec<(f64, f64)> = Vec::new();
        for (job, measured) in self.runs.iter().filter(|(job, _)| is_it(job)) {
            values.extend(measured.get(measure).map(|value| (at(job), *value)));
        }
        values.sort_by(|a, b| a.0.total_cmp(&b.0).then(a.1.total_cmp(&b.1)));
        values.chunk_by(|a, b| a.0 == b.0).filter_map(Point::of).collect()
    }
}

/// A point of a figure: the mean over the seeds, and their range.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Point {
    /// The position on the x axis.
    pub x: f64,
    /// The mean over all seeds.
    pub mean: f64,
    /// The minimum and maximum of the values that `mean` averages, drawn as an error bar.
    pub range: (f64, f64),
    /// The number of runs, one per random seed, that this point aggregates.
    pub seeds: usize,
}

impl Point {
    /// Creates a point from a single exact value, which has no error bar.
    #[must_use]
    pub const fn exact(x: f64, mean: f64) -> Self {
        Self { x, mean, range: (mean, mean), seeds: 1 }
    }

    fn of(values: &[(f64, f64)]) -> Option<Self> {
        let x = values.first()?.0;
        let ys = values.iter().map(|(_, y)| *y);
        let least = ys.clone().fold(f64::INFINITY, f64::min);
        let most = ys.clone().fold(f64::NEG_INFINITY, f64::max);
        let mean = ys.sum::<f64>() / values.len() as f64;
        Some(Self { x, mean, range: (least, most), seeds: values.len() })
    }
}

/// An error from validating an experiment's settings.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum SettingError {
    /// The named setting is an empty list, but needs at least one value.
    #[error("{0} is empty: give at least one value")]
    Empty(&'static str),
    /// A value is too small or too large.
    #[error("{name} is {value}: it must be from {least} to {most}")]
    OutOfBounds {
        /// The setting's name.
        name: &'static str,
        /// The rejected value.
        value: f64,
        /// The lowest valid value.
        least: f64,
        /// The highest valid value.
        most: f64,
    },
}

/// Checks that all values of a setting are within bounds.
fn within(
    name: &'static str,
    values: impl IntoIterator<Item = f64>,
    least: f64,
    most: f64,
) -> Result<(), SettingError> {
    let out = values.into_iter().find(|value| !(least..=most).contains(value));
    out.map_or(Ok(()), |value| Err(SettingError::OutOfBounds { name, value, least, most }))
}

/// Checks that a list is not empty.
const fn some<T>(name: &'static str, values: &[T]) -> Result<(), SettingError> {
    if values.is_empty() { Err(SettingError::Empty(name)) } else { Ok(()) }
}

/// A configured experiment that can list its jobs, run each one, and build a report from the
/// results.
pub trait Experiment: Sync {
    /// Checks that every setting is within its bounds and that no required list is empty.
    ///
    /// # Errors
    /// Fails at the first invalid setting, with its bounds.
    fn check(&self) -> Result<(), SettingError>;

    /// All runs of the experiment.
    fn jobs(&self) -> Vec<Job>;

    /// Runs one job and returns its measurements, which depend only on the job and the settings.
    fn run(&self, job: &Job) -> Measured;

    /// Makes the report from the results.
    fn report(&self, results: &Results) -> Report;
}

/// Builds a job for every combination of protocol, group size, x value and seed, in the order of
/// `members`, so that small groups run first.
fn jobs(protocols: &[&str], members: &[usize], xs: &[f64], seeds: &[u64]) -> Vec<Job> {
    let mut jobs = Vec::new();
    for members in members {
        for protocol in protocols {
            for x in xs {
                for seed in seeds {
                    let protocol = (*protocol).to_owned();
                    jobs.push(Job { protocol, members: *members, x: *x, seed: *seed });
                }
            }
        }
    }
    jobs
}

/// Slope of the least-squares line.
#[must_use]
pub fn slope(points: &[(f64, f64)]) -> f64 {
    let count = points.len().max(1) as f64;
    let (x, y) = points.iter().fold((0.0, 0.0), |(x, y), point| (x + point.0, y + point.1));
    let (x, y) = (x / count, y / count);
    let both = points.iter().map(|point| (point.0 - x) * (point.1 - y)).sum::<f64>();
    let squares = points.iter().map(|point| (point.0 - x).powi(2)).sum::<f64>();
    if squares == 0.0 { 0.0 } else { both / squares }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plot_points_average_over_seeds_and_are_sorted_by_x() {
        let mut results = Results::default();
        for (x, seed, value) in [(0.5, 1, 3.0), (0.1, 1, 1.0), (0.5, 2, 5.0)] {
            let job = Job { protocol: "a".into(), members: 4, x, seed };
            results.add(job, Measured::from([("rate".to_owned(), value)]));
        }
        let points = results.along_x("a", 4, "rate");
        let values: Vec<_> = points.iter().map(|it| (it.x, it.mean, it.range, it.seeds)).collect();
        assert_eq!(values, [(0.1, 1.0, (1.0, 1.0), 1), (0.5, 4.0, (3.0, 5.0), 2)]);
        assert!(results.along_x("b", 4, "rate").is_empty());
    }

    #[test]
    fn the_fitted_slope_of_collinear_points_is_exact() {
        assert!((slope(&[(1.0, 5.0), (2.0, 7.0), (4.0, 11.0)]) - 2.0).abs() < 1e-12);
        assert_eq!(slope(&[(1.0, 5.0)]), 0.0);
    }
}
