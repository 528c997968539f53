//! Runs an experiment's jobs in parallel, and stores finished runs in a file, so that they need not
//! be repeated.

use std::io::{self, Read, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

use serde::{Deserialize, Serialize};

use crate::experiment::{Experiment, Job, Measured, Results};

/// One row of the results CSV file: a job and one of its measurements.
#[derive(Debug, Serialize, Deserialize)]
struct Line {
    protocol: String,
    members: usize,
    x: f64,
    seed: u64,
    measure: String,
    value: f64,
}

/// Runs the unfinished jobs of an experiment on `threads` threads. Calls `done` for each finished
/// run, in the order in which they end; an error from `done` ends the experiment.
///
/// # Errors
/// Fails if `done` does.
pub fn run(
    experiment: &dyn Experiment,
    mut results: Results,
    threads: usize,
    mut done: impl FnMut(&Job, &Measured) -> io::Result<()>,
) -> io::Result<Results> {
    let jobs: Vec<Job> =
        experiment.jobs().into_iter().filter(|job| results.of(job).is_none()).collect();
    let next = AtomicUsize::new(0);
    thread::scope(|scope| {
        let (sender, ended) = mpsc::channel();
        for _ in 0..threads.max(1) {
            let (sender, jobs, next) = (sender.clone(), &jobs, &next);
            scope.spawn(move || {
                while let Some(job) = jobs.get(next.fetch_add(1, Ordering::Relaxed)) {
                    // The receiver is gone if a run could not be stored.
                    if sender.send((job, experiment.run(job))).is_err() {
                        return;
                    }
                }
            });
        }
        drop(sender);
        for (job, measured) in ended {
            done(job, &measured)?;
            results.add(job.clone(), measured);
        }
        Ok(results)
    })
}

/// The metric name of the CSV row that ends a run and holds its number of measurements. A run
/// without this row was truncated.
const END: &str = "measures";

/// Appends a job's measurements as CSV rows, followed by a row that marks the run as complete, and
/// flushes.
///
/// # Errors
/// Fails if the writer does.
pub fn write(to: &mut impl Write, job: &Job, measured: &Measured) -> io::Result<()> {
    let mut lines = csv::WriterBuilder::new().has_headers(false).from_writer(Vec::new());
    let count = (END.to_owned(), measured.len() as f64);
    let all = measured.iter().map(|(measure, value)| (measure.clone(), *value)).chain([count]);
    for (measure, value) in all {
        let Job { protocol, members, x, seed } = job.clone();
        let line = Line { protocol, members, x, seed, measure, value };
        lines.serialize(line).map_err(io::Error::other)?;
    }
    to.write_all(&lines.into_inner().map_err(|error| io::Error::other(error.to_string()))?)?;
    to.flush()
}

/// The header row of the results CSV file.
pub const HEADER: &str = "protocol,members,x,seed,measure,value\n";

/// Reads the runs from a CSV file written by [`write()`], skipping any that was only partly
/// written.
///
/// # Errors
/// Fails if the file can't be read.
pub fn read(from: impl Read) -> io::Result<Results> {
    let mut results = Results::default();
    let mut open: Option<(Job, Measured)> = None;
    for line in csv::ReaderBuilder::new().flexible(true).from_reader(from).deserialize() {
        let Ok(Line { protocol, members, x, seed, measure, value }) = line else { continue };
        let job = Job { protocol, members, x, seed };
        let (_, mut measured) = open.take_if(|(it, _)| *it == job).unwrap_or_default();
        if measure != END {
            measured.insert(measure, value);
            open = Some((job, measured));
        } else if value == measured.len() as f64 {
            results.add(job, measured);
        }
    }
    Ok(results)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiment::SettingError;
    use crate::report::Report;

    /// A stub experiment whose measurements are twice and a third of the job's `x`.
    struct Doubles;

    impl Experiment for Doubles {
        fn check(&self) -> Result<(), SettingError> {
            Ok(())
        }

        fn jobs(&self) -> Vec<Job> {
            let job = |x: u32| Job { protocol: "a, b".into(), members: 2, x: x.into(), seed: 1 };
            (0..20).map(job).collect()
        }

        fn run(&self, job: &Job) -> Measured {
            [("double", job.x * 2.0), ("third", job.x / 3.0)]
                .map(|(name, value)| (name.to_owned(), value))
                .into()
        }

        fn report(&self, _: &Results) -> Report {
            let (plots, notes, bars) = (Vec::new(), Vec::new(), Vec::new());
            Report { title: String::new(), about: String::new(), plots, notes, bars }
        }
    }

    #[test]
    fn a_resumed_experiment_skips_completed_runs() {
        let mut file = HEADER.as_bytes().to_vec();
        let first =
            run(&Doubles, Results::default(), 2, |job, measured| write(&mut file, job, measured));
        assert_eq!(first.unwrap().along_members("a, b", "double")[0].seeds, 20);
        let kept = read(file.as_slice()).unwrap();
        let job = &Doubles.jobs()[7];
        assert_eq!(kept.of(job), Some(&Doubles.run(job)), "values are kept to the last bit");
        let again = |kept| {
            let mut again = 0;
            let count = |_: &Job, _: &Measured| {
                again += 1;
                Ok(())
            };
            run(&Doubles, kept, 2, count).unwrap();
            again
        };
        assert_eq!(again(kept), 0);
        // The last line is cut off, so its run is repeated.
        let kept = read(&file[..file.len() - 9]).unwrap();
        assert_eq!(again(kept), 1);
    }

    #[test]
    fn a_failure_to_save_a_result_fails_the_experiment() {
        let full = run(&Doubles, Results::default(), 2, |_, _| Err(io::Error::other("full")));
        assert!(full.is_err());
    }
}
