//! The highest rate that a group sustains, by steps of growing or falling load.

use std::time::Duration;

use anyhow::Result;
use clap::ValueEnum;
use serde::Serialize;

use crate::measure::{self, Load, Measured};
use crate::output::Format;
use crate::processes::Processes;

/// How a benchmark's sender times its messages: as fast as possible, evenly spaced, or in batches.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Sender {
    /// Each message as soon as the one before is accepted
    Eager,
    /// One message at a time, each when it is due
    Steady,
    /// All messages of a tick at once
    Batches,
}

/// A search for the highest message rate that a group sustains.
#[derive(Debug)]
pub(crate) struct Search<'a> {
    /// The member processes under test.
    pub(crate) processes: &'a mut Processes,
    /// The size of each published message, in bytes.
    pub(crate) size: usize,
    /// The duration in seconds of each trial in the rate search. The final, confirming run takes
    /// twice as long.
    pub(crate) seconds: f64,
    /// The interval at which a `Sender::Batches` sender publishes a batch of messages.
    pub(crate) tick: Duration,
    /// The number of trial runs that the rate search has made so far.
    pub(crate) steps: usize,
    /// The output format, which decides whether progress messages are printed.
    pub(crate) format: Format,
}

/// The rate at which the search for the highest sustained rate starts, in messages per second.
const FIRST_RATE: f64 = 8000.0;
/// The maximum number of trials that double or halve the rate, to find one that is sustained while
/// its double is not.
const OCTAVES_MAX: usize = 10;
/// The number of bisections between a sustained rate and its unsustained double. The result is
/// accurate to a factor of 2^(1/16), or 4 %.
const BISECTIONS: usize = 4;
/// The maximum number of runs that try to confirm the highest sustainable message rate. Each retry
/// lowers the rate by 5 %.
const CONFIRMATIONS_MAX: usize = 6;
/// The factor by which the rate is lowered after a confirming run fails to sustain it.
const CONFIRMATION_STEP: f64 = 0.95;
/// How long receivers may take to catch up after the sender has finished a benchmark trial.
pub(crate) const SETTLE_TIME: Duration = Duration::from_secs(2);
/// The pause between benchmark trials, so that late packets from one do not disturb the next.
pub(crate) const REST_TIME: Duration = Duration::from_millis(300);
/// The pause after a step that overloaded the group, so that it can recover.
const RECOVERY_TIME: Duration = Duration::from_secs(2);
/// The sampling interval for receive rates. The measurement requires one, but the rate search
/// ignores the samples.
pub(crate) const BIN: Duration = Duration::from_secs(1);

impl<'a> Search<'a> {
    /// Creates a search for the highest sustained rate, with a sender that does not batch its
    /// messages.
    pub(crate) const fn new(
        processes: &'a mut Processes,
        size: usize,
        seconds: f64,
        format: Format,
    ) -> Self {
        Self { processes, size, seconds, tick: Duration::ZERO, steps: 0, format }
    }
}

impl Search<'_> {
    /// Finds the highest message rate that the group sustains with this kind of sender, and returns
    /// the confirming run's measurements. On a busy machine, the group may fall behind even in that
    /// run.
    ///
    /// # Errors
    /// A member does not answer.
    pub(crate) async fn run(&mut self, sender: Sender) -> Result<Measured> {
        match sender {
            Sender::Eager => self.eager().await,
            Sender::Steady => self.highest(Duration::ZERO).await,
            Sender::Batches => self.highest(self.tick).await,
        }
    }

    /// Measures a sender that publishes as fast as possible, after a discarded warm-up run in which
    /// flow control learns the group's rate.
    async fn eager(&mut self) -> Result<Measured> {
        self.step(Load::eager(self.seconds, self.size)).await?;
        self.step(Load::eager(self.seconds * 2.0, self.size)).await
    }

    async fn highest(&mut self, tick: Duration) -> Result<Measured> {
        let (mut low, mut high) = (None, None);
        let mut rate = FIRST_RATE;
        for _ in 0..OCTAVES_MAX {
            if self.try_twice(rate, tick).await? {
                low = Some(rate);
                rate *= 2.0;
            } else {
                high = Some(rate);
                rate /= 2.0;
            }
            if low.is_some() && high.is_some() {
                break;
            }
        }
        // Without a sustained rate, the next lower one is the last to try; and the highest one that
        // was tried is the result if nothing was too much.
        let mut low = low.unwrap_or(rate);
        if let Some(mut high) = high {
            for _ in 0..BISECTIONS {
                let middle = (low * high).sqrt();
                let half = if self.try_twice(middle, tick).await? { &mut low } else { &mut high };
                *half = middle;
            }
        }
        let mut confirmed = self.step(self.load(low, self.seconds * 2.0, tick)).await?;
        for _ in 0..CONFIRMATIONS_MAX {
            if confirmed.is_sustained() {
                break;
            }
            low *= CONFIRMATION_STEP;
            confirmed = self.step(self.load(low, self.seconds * 2.0, tick)).await?;
        }
        Ok(confirmed)
    }

    fn load(&self, rate: f64, seconds: f64, tick: Duration) -> Load {
        Load { tick, ..Load::for_seconds(seconds, self.size, rate) }
    }

    /// Returns whether the group sustains `rate` in either of two trials, since unrelated load on
    /// the machine may spoil one.
    async fn try_twice(&mut self, rate: f64, tick: Duration) -> Result<bool> {
        let load = self.load(rate, self.seconds, tick);
        Ok(self.step(load).await?.is_sustained() || self.step(load).await?.is_sustained())
    }

    async fn step(&mut self, load: Load) -> Result<Measured> {
        self.steps += 1;
        let watched: Vec<usize> = (1..self.processes.count()).collect();
        let measured = measure::run(self.processes, load, BIN, SETTLE_TIME, &watched).await?;
        let is_sustained = measured.is_sustained();
        let offered = if load.is_eager() {
            "as fast as possible".to_owned()
        } else {
            format!("{:>9.0} messages/s offered", load.rate)
        };
        self.format.say(&format!(
            "    {offered}, {:>9.0} at the slowest: {} (published in {:.2} s, oldest on arrival \
             {:.0} ms, {:.2} us/delivery)",
            measured.rate(),
            if is_sustained { "sustained" } else { "too much" },
            measured.published_seconds,
            measured.ages().quantile_ms(1.0),
            measured.processor_us_per_delivery()
        ));
        tokio::time::sleep(if is_sustained { REST_TIME } else { RECOVERY_TIME }).await;
        Ok(measured)
    }
}
