//! One measured step of members as processes: the sender publishes numbered messages, and every
//! member counts.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;
use tokio::time::Instant;

use crate::clock::monotonic_ns;
use crate::member::protocol::{Order, Tally};
use crate::processes::Processes;
use crate::statistics::Histogram;

/// The workload of one benchmark step: how many messages the sender publishes, how large and how
/// fast.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Load {
    /// The number of messages to publish. It is 0 for an eager (full-speed) sender until the step
    /// has run.
    pub(crate) count: u64,
    /// The size of each published message, in bytes.
    pub(crate) bytes: usize,
    /// The target publishing rate in messages per second; 0 means as fast as the group accepts
    /// messages.
    pub(crate) rate: f64,
    /// The interval between the sender's batches of messages; zero disables batching.
    pub(crate) tick: Duration,
    /// How long an eager (full-speed) sender publishes. The number of messages is then a result of
    /// the run.
    pub(crate) time: Duration,
    /// Whether every member publishes the workload, rather than only the first member.
    pub(crate) all_send: bool,
}

impl Load {
    /// Creates a workload of `count` messages of `bytes` bytes, evenly spaced at `rate` per second
    /// without batching.
    pub(crate) const fn steady(count: u64, bytes: usize, rate: f64) -> Self {
        Self { count, bytes, rate, tick: Duration::ZERO, time: Duration::ZERO, all_send: false }
    }

    /// Creates a steady workload that publishes messages of `bytes` bytes at `rate` per second for
    /// `seconds`.
    pub(crate) fn for_seconds(seconds: f64, bytes: usize, rate: f64) -> Self {
        // In range: a rate times a short time.
        Self::steady((seconds * rate).round().max(1.0) as u64, bytes, rate)
    }

    /// Creates a workload that publishes messages of `bytes` bytes as fast as possible for
    /// `seconds`.
    pub(crate) fn eager(seconds: f64, bytes: usize) -> Self {
        let time = Duration::from_secs_f64(seconds);
        Self { count: 0, bytes, rate: 0.0, tick: Duration::ZERO, time, all_send: false }
    }

    /// Whether the sender publishes as fast as possible, rather than at a fixed rate.
    pub(crate) const fn is_eager(&self) -> bool {
        self.rate == 0.0
    }

    /// Returns the planned duration of publishing, in seconds.
    pub(crate) fn seconds(&self) -> f64 {
        if self.is_eager() { self.time.as_secs_f64() } else { self.count as f64 / self.rate }
    }

    fn order(&self) -> Order {
        let Self { count, bytes, rate, tick, .. } = *self;
        if self.is_eager() {
            return Order::Eager { bytes, seconds: self.seconds() };
        }
        let tick_us = u64::try_from(tick.as_micros()).unwrap_or(0);
        Order::Emit { count, bytes, rate, tick_us }
    }
}

/// Parses a rate per second, or a number of seconds.
pub(crate) fn positive(text: &str) -> Result<f64, String> {
    let value: f64 = text.parse().map_err(|error| format!("{error}"))?;
    let ok = (1e-3..=1e9).contains(&value);
    if ok { Ok(value) } else { Err("it must lie between 0.001 and 1000000000".into()) }
}

/// Latency percentiles from the publish call to delivery, and the part spent waiting for the
/// sender's flow control.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Times {
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    pub(crate) slowest_ms: f64,
    /// The median time that sampled messages waited in the sender's queue; 0 if unknown.
    pub(crate) queued_p50_ms: f64,
    pub(crate) queued_p99_ms: f64,
    /// The longest backpressure delay of any message at the sender, in milliseconds, including time
    /// spent waiting behind earlier blocked publish calls.
    pub(crate) held_ms: f64,
}

/// The raw measurements of one benchmark step: timings, CPU and network use, and each receiver's
/// counts.
#[derive(Debug)]
pub(crate) struct Measured {
    /// The workload that was published, with `count` set to the actual total of all senders.
    pub(crate) load: Load,
    /// How long the slowest sender took to publish its messages, in seconds.
    pub(crate) published_seconds: f64,
    /// How long messages were held back before the sender's node accepted them.
    pub(crate) held: Histogram,
    /// How long sampled messages waited for pacing after the node accepted them. Only members with
    /// default settings report this.
    pub(crate) queued: Histogram,
    /// Seconds until the last message reached the slowest of the receivers that the benchmark waits
    /// for.
    pub(crate) delivered_seconds: f64,
    /// The CPU time that each process used during the measurement, in seconds.
    pub(crate) processor_seconds: Vec<f64>,
    /// Bytes that all members handed to the network.
    pub(crate) wire_bytes: u64,
    /// Each receiver's message counts and latencies for this benchmark step.
    pub(crate) receivers: Vec<Tally>,
    /// The number of messages that each receiver published itself, and so does not receive.
    own: Vec<u64>,
}

impl Measured {
    /// Returns the number of delivered messages, summed over all receivers.
    pub(crate) fn deliveries(&self) -> u64 {
        self.receivers.iter().map(|tally| tally.messages).sum()
    }

    /// Whether every receiver got every message, in order, with no gap.
    pub(crate) fn is_whole(&self) -> bool {
        self.receivers.iter().zip(&self.own).all(|(tally, own)| {
            tally.messages + own == self.load.count && tally.gaps == 0 && tally.disordered == 0
        })
    }

    /// Returns the lowest message count at any receiver, including the messages that it published
    /// itself.
    fn least_messages(&self) -> u64 {
        let all = self.receivers.iter().zip(&self.own);
        all.map(|(tally, own)| tally.messages + own).min().unwrap_or(0)
    }

    /// The share of the messages that arrived at the worst receiver.
    pub(crate) fn delivered_share(&self) -> f64 {
        self.least_messages() as f64 / self.load.count.max(1) as f64
    }

    /// Whether the group sustained the rate: every receiver got every message within [`LAG_MAX`] of
    /// its publication, and the sender kept to its schedule.
    pub(crate) fn is_sustained(&self) -> bool {
        let is_on_time = self.published_seconds <= self.load.seconds() + LAG_MAX;
        self.is_whole() && self.ages().quantile_ms(1.0) <= LAG_MAX * 1e3 && is_on_time
    }

    /// Messages per second at the slowest receiver.
    pub(crate) fn rate(&self) -> f64 {
        self.least_messages() as f64 / self.delivered_seconds.max(1e-9)
    }

    /// Returns the messages per second at the slowest of `receivers`, all of which must be among
    /// those that the step waited for.
    pub(crate) fn rate_of(&self, receivers: &[Tally]) -> f64 {
        let slowest = receivers.iter().map(|tally| tally.messages).min().unwrap_or(0);
        slowest as f64 / self.delivered_seconds.max(1e-9)
    }

    /// Processor microseconds per delivery, over all processes.
    pub(crate) fn processor_us_per_delivery(&self) -> f64 {
        self.processor_seconds.iter().sum::<f64>() * 1e6 / self.deliveries().max(1) as f64
    }

    /// Processor microseconds of the busiest process, per message at the average receiver. That
    /// limits a fleet, in which each member has its own cores.
    pub(crate) fn busiest_us_per_message(&self) -> f64 {
        self.processor_seconds.iter().copied().fold(0.0, f64::max) * 1e6 / self.mean_messages()
    }

    /// The number of messages at the average receiver, including its own. It is at least 1.
    pub(crate) fn mean_messages(&self) -> f64 {
        let all = self.deliveries() + self.own.iter().sum::<u64>();
        (all as f64 / self.receivers.len().max(1) as f64).max(1.0)
    }

    /// Bytes on the wire per delivery.
    pub(crate) fn wire_bytes_per_delivery(&self) -> f64 {
        self.wire_bytes as f64 / self.deliveries().max(1) as f64
    }

    /// Returns the percentiles of delivery latency and of sender-side queueing delay for this
    /// benchmark run.
    pub(crate) fn times(&self) -> Times {
        let ages = self.ages();
        Times {
            p50_ms: ages.quantile_ms(0.5),
            p99_ms: ages.quantile_ms(0.99),
            slowest_ms: ages.quantile_ms(1.0),
            queued_p50_ms: self.queued.quantile_ms(0.5),
            queued_p99_ms: self.queued.quantile_ms(0.99),
            held_ms: self.held.quantile_ms(1.0),
        }
    }

    /// Returns the histogram of delivery latencies, merged over all receivers.
    pub(crate) fn ages(&self) -> Histogram {
        let mut ages = Histogram::default();
        for tally in &self.receivers {
            ages.merge(&Histogram::from_buckets(&tally.ages));
        }
        ages
    }
}

/// The maximum delivery latency, and the maximum sender lag behind schedule, in seconds, for a rate
/// to count as sustained.
const LAG_MAX: f64 = 0.25;
/// How long the sender may overrun its planned publishing time before the benchmark run fails.
const SENDER_GRACE: Duration = Duration::from_secs(30);

/// Runs one measurement: the senders publish the workload `load`, and the receivers listed in
/// `watched` then get up to `settle` to receive all of it.
///
/// # Errors
/// A member ended or does not answer.
pub(crate) async fn run(
    processes: &mut Processes,
    load: Load,
    bin: Duration,
    settle: Duration,
    watched: &[usize],
) -> Result<Measured> {
    run_while(processes, load, bin, settle, watched, |_| ()).await
}

/// Runs one measurement like [`run`], calling `begin` at its start. The guard that `begin` returns
/// is dropped once the awaited receivers have all messages, before results are collected.
///
/// # Errors
/// A member ended or does not answer.
pub(crate) async fn run_while<G>(
    processes: &mut Processes,
    load: Load,
    bin: Duration,
    settle: Duration,
    watched: &[usize],
    begin: impl FnOnce(&Processes) -> G,
) -> Result<Measured> {
    let bytes_before = wire_bytes(&processes.tallies().await?);
    processes.begin_step_confirmed(bin, watched).await?;
    let guard = begin(processes);
    let processor_before = processes.processor_seconds_by_process();
    let begin_ns = monotonic_ns();
    let senders = if load.all_send { processes.count() } else { 1 };
    for sender in 0..senders {
        processes.order(sender, &load.order()).await?;
    }
    let limit = Duration::from_secs_f64(load.seconds() * 4.0) + SENDER_GRACE;
    let mut own = vec![0; processes.count()];
    let (mut held, mut published_seconds) = (Histogram::default(), 0.0);
    let reports = processes.await_senders(senders, limit).await?;
    for (own, (published, seconds)) in own.iter_mut().zip(reports) {
        *own = published.count;
        held.merge(&published.held);
        published_seconds = seconds.max(published_seconds);
    }
    let count: u64 = own.iter().sum();
    let end = Instant::now() + settle;
    loop {
        let tallies = processes.tallies_of(watched).await?;
        let has_all = |(tally, index): (&Tally, &usize)| tally.next + own[*index] >= count;
        if tallies.iter().zip(watched).all(has_all) || Instant::now() > end {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let used = processes.processor_seconds_by_process().into_iter().zip(processor_before);
    let processor_seconds = used.map(|(now, before)| now - before).collect();
    drop(guard);
    let mut receivers = processes.tallies().await?;
    let wire_bytes = wire_bytes(&receivers).saturating_sub(bytes_before);
    let last_ns = watched.iter().filter_map(|index| receivers.get(*index)).map(|t| t.last_ns).max();
    let queued = Histogram::from_buckets(&receivers[0].queued);
    if !load.all_send {
        receivers.remove(0);
        own.remove(0);
    }
    let delivered_ns = last_ns.unwrap_or(0).saturating_sub(begin_ns);
    Ok(Measured {
        load: Load { count, ..load },
        published_seconds,
        held,
        queued,
        delivered_seconds: delivered_ns as f64 / 1e9,
        processor_seconds,
        wire_bytes,
        receivers,
        own,
    })
}

/// The interval between checks of whether the receivers have all messages.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

fn wire_bytes(tallies: &[Tally]) -> u64 {
    tallies.iter().map(|tally| tally.stats.bytes_sent).sum()
}
