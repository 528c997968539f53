//! Runs a simulation for each of many seeds, and reports the seeds that fail.

use std::fmt::Display;
use std::ops::Range;

use anyhow::{Result, bail};
use clap::Args;

use crate::output::Format;

/// The command-line options that select a simulation's random seeds: the start of a range, or a
/// single seed.
#[derive(Debug, Args)]
pub(crate) struct Chosen {
    /// The first seed
    #[arg(long, default_value_t = 1)]
    first: u64,
    /// This seed alone
    #[arg(long)]
    seed: Option<u64>,
}

/// The outcome of a simulation with one random seed: its report, and whether it passed.
pub(super) struct Run<R> {
    pub(super) report: R,
    /// A description of the run's randomly drawn parameters and its trace hash.
    pub(super) about: String,
    pub(super) is_good: bool,
}

/// The outcome of a simulation over a range of random seeds: which ran, and the reports of those
/// that failed.
pub(super) struct Runs<R> {
    /// The first random seed of the range that was run.
    pub(super) first: u64,
    /// The number of seeds that ran.
    pub(super) seeds: u64,
    /// The reports of the seeds that failed.
    pub(super) failures: Vec<R>,
}

/// The number of failed simulation runs after which [`Chosen::run`] tries no further random seeds.
/// A few failures suffice to show a pattern.
const FAILURES_MAX: usize = 3;

impl Chosen {
    /// Whether `--seed` selects a single simulation run, which is then reported in full.
    pub(super) const fn is_single(&self) -> bool {
        self.seed.is_some()
    }

    /// Runs the simulation once per random seed, and stops early after [`FAILURES_MAX`] failed
    /// runs.
    ///
    /// # Errors
    /// There is no seed to run.
    pub(super) fn run<R>(
        &self,
        seeds: u64,
        format: Format,
        mut run: impl FnMut(u64) -> Run<R>,
    ) -> Result<Runs<R>> {
        let seeds = self.range(seeds)?;
        let mut runs = Runs { first: seeds.start, seeds: 0, failures: Vec::new() };
        for seed in seeds {
            let Run { report, about, is_good } = run(seed);
            runs.seeds += 1;
            if self.is_single() {
                format.say(&format!("seed {seed}: {about}"));
            }
            if !is_good {
                runs.failures.push(report);
                if runs.failures.len() >= FAILURES_MAX {
                    break;
                }
            }
        }
        Ok(runs)
    }

    /// Returns the random seeds to run: only `--seed` if given, otherwise `seeds` consecutive ones
    /// from `--first`.
    ///
    /// # Errors
    /// There is no seed to run.
    pub(super) fn range(&self, seeds: u64) -> Result<Range<u64>> {
        let (first, seeds) = self.seed.map_or((self.first, seeds), |seed| (seed, 1));
        match first.checked_add(seeds).filter(|_| seeds > 0) {
            Some(end) => Ok(first..end),
            None => bail!(
                "there is no seed to run: give --seeds 1 or more, and a --first that leaves room \
                 for so many"
            ),
        }
    }
}

/// Reports a failed seed: its parameters, the violations, and the command that runs it again.
pub(super) fn failure(
    seed: u64,
    knobs: &str,
    found: impl IntoIterator<Item = impl Display>,
    replay: &str,
) -> String {
    let mut text = format!("seed {seed} FAILED ({knobs}):\n");
    for what in found {
        text += &format!("  {what}\n");
    }
    text + &format!("  again: {replay}\n")
}
