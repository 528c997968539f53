//! Rates of this agent and means over its region, for the last hour.

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};
use spinglass::{Row, Stats, Value};

use crate::types::iso_8601;

/// The sampling interval of the chart series.
pub(super) const EVERY: Duration = Duration::from_secs(10);
/// The maximum number of samples kept per chart series, which covers one hour.
const VALUES_MAX: usize = 360;

/// A counter whose rate is charted: the name of the series, and the function that reads the
/// counter.
type Counted = (&'static str, fn(&Stats) -> u64);

const COUNTED: [Counted; 6] = [
    ("messages_published", |stats| stats.protocol.messages_published),
    ("messages_delivered", |stats| stats.protocol.messages_delivered),
    ("received_bytes", |stats| stats.protocol.bytes_received),
    ("sent_bytes", |stats| stats.protocol.bytes_sent),
    ("packets_lost", |stats| stats.protocol.packets_lost),
    ("repairs_sent", |stats| stats.protocol.repairs_sent),
];
const SERIES: usize = COUNTED.len() + 2;

/// Time series for the last hour: this agent's traffic rates, and its region's mean load and memory
/// use.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChartsInfo {
    /// The sampling interval of the series, in seconds.
    pub every: u64,
    /// The time of the last value, in ISO 8601.
    pub ends: String,
    /// The samples of each series by name, oldest first. `None` marks a missing sample, as when the
    /// agent was suspended.
    pub series: BTreeMap<String, Vec<Option<f64>>>,
}

/// One sample of every chart series, with NaN for a missing value. Using `f32` keeps an hour of
/// samples within 12 KB.
type Moment = [f32; SERIES];

#[derive(Debug)]
pub(super) struct Charts {
    ends: SystemTime,
    moments: VecDeque<Moment>,
    /// The counter values at the latest sample, from which the next rates are computed. `None`
    /// before the first sample.
    counts: Option<[u64; COUNTED.len()]>,
}

/// The load and memory of a region's machines.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(super) struct Usage {
    load: f64,
    cpus: f64,
    memory_used: f64,
    memory: f64,
}

impl Usage {
    /// Sums load, CPUs and memory over agents' table rows. Machines that do not publish these
    /// attributes are skipped.
    pub(super) fn of<'a>(rows: impl Iterator<Item = &'a Row>) -> Self {
        let mut usage = Self::default();
        for row in rows {
            let number = |name| {
                let value = row.get(name)?;
                match value.spelled().as_ref().unwrap_or(value) {
                    Value::Int(number) => Some(*number as f64),
                    Value::Float(number) => Some(number.get()).filter(|number| number.is_finite()),
                    _ => None,
                }
            };
            if let (Some(load), Some(cpus)) = (number("load"), number("cpus")) {
                (usage.load, usage.cpus) = (usage.load + load, usage.cpus + cpus);
            }
            if let (Some(share), Some(memory)) = (number("memory_used"), number("memory")) {
                usage.memory_used += share * memory;
                usage.memory += memory;
            }
        }
        usage
    }
}

impl Charts {
    pub(super) const fn new(now: SystemTime) -> Self {
        Self { ends: now, moments: VecDeque::new(), counts: None }
    }

    /// Appends a sample for the time since the last call, which should be [`EVERY`]. After a longer
    /// time, the skipped samples are marked as missing.
    pub(super) fn add(&mut self, now: SystemTime, stats: &Stats, usage: Usage) {
        let counts = COUNTED.map(|(_, count)| count(stats));
        let Some(before) = self.counts.replace(counts) else {
            self.ends = now;
            return;
        };
        // After a step back of the clock, the interval is the usual one.
        let passed = now.duration_since(self.ends).unwrap_or(EVERY);
        let steps = (passed.as_secs_f64() / EVERY.as_secs_f64()).round().max(1.0) as usize;
        for _ in 1..steps.min(VALUES_MAX) {
            self.push([f32::NAN; SERIES]);
        }
        let mut moment = [f32::NAN; SERIES];
        // The counters do not show when in a longer time they rose.
        if steps == 1 {
            let seconds = passed.max(EVERY / 2).as_secs_f64();
            for (value, (now, before)) in moment.iter_mut().zip(counts.iter().zip(before)) {
                *value = (now.saturating_sub(before) as f64 / seconds) as f32;
            }
        }
        let Usage { load, cpus, memory_used, memory } = usage;
        // NaN without any machine.
        let [.., mean_load, mean_memory] = &mut moment;
        (*mean_load, *mean_memory) = ((load / cpus) as f32, (memory_used / memory) as f32);
        self.push(moment);
        self.ends = now;
    }

    fn push(&mut self, moment: Moment) {
        if self.moments.len() == VALUES_MAX {
            self.moments.pop_front();
        }
        self.moments.push_back(moment);
    }

    pub(super) fn info(&self) -> ChartsInfo {
        let names = COUNTED.iter().map(|(name, _)| *name).chain(["load", "memory_used"]);
        let info = |value: f32| {
            let rounded = (f64::from(value) * 1000.0).round() / 1000.0;
            Some(rounded).filter(|value| value.is_finite())
        };
        let series = names.enumerate().map(|(at, name)| {
            let values = self.moments.iter().filter_map(|moment| moment.get(at).copied());
            (name.to_owned(), values.map(info).collect())
        });
        ChartsInfo { every: EVERY.as_secs(), ends: iso_8601(self.ends), series: series.collect() }
    }
}

#[cfg(test)]
mod tests {
    use spinglass_core::table::{Name, RowBuilder};

    use super::*;

    fn at(seconds: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(seconds)
    }

    fn sent(bytes: u64) -> Stats {
        let mut stats = Stats::default();
        stats.protocol.bytes_sent = bytes;
        stats
    }

    fn row(attributes: &[(&str, f64)]) -> Row {
        let mut builder = RowBuilder::default();
        for (name, value) in attributes {
            builder.set(Name::new(name).unwrap(), Value::float(*value));
        }
        builder.build()
    }

    #[test]
    fn chart_rates_are_per_second_and_missed_samples_leave_gaps() {
        let mut charts = Charts::new(at(0));
        let usage = Usage { load: 3.0, cpus: 4.0, memory_used: 1.0, memory: 3.0 };
        for (seconds, bytes) in [(3, 500), (13, 600), (23, 650), (53, 9000), (63, 9020)] {
            charts.add(at(seconds), &sent(bytes), usage);
        }
        let info = charts.info();
        assert_eq!((info.every, &*info.ends), (10, "1970-01-01T00:01:03Z"));
        let expected = [Some(10.0), Some(5.0), None, None, None, Some(2.0)];
        assert_eq!(info.series["sent_bytes"], expected);
        assert_eq!(
            info.series["load"],
            [0.75, 0.75, f64::NAN, f64::NAN, 0.75, 0.75]
                .map(|value| { Some(value).filter(|value| !value.is_nan()) })
        );
        assert_eq!(info.series["memory_used"][0], Some(0.333));
        assert_eq!(info.series.len(), SERIES);
    }

    #[test]
    fn charts_keep_one_hour_of_samples_across_clock_jumps() {
        let mut charts = Charts::new(at(0));
        for step in 0..500 {
            charts.add(at(step * 10), &sent(step * 10), Usage::default());
        }
        assert_eq!(charts.info().series["sent_bytes"], [Some(1.0); VALUES_MAX]);
        assert_eq!(charts.info().series["load"], [None; VALUES_MAX], "no machine has any");
        charts.add(at(7), &sent(5010), Usage::default());
        assert_eq!(charts.info().series["sent_bytes"][VALUES_MAX - 1], Some(2.0));
        charts.add(at(1 << 40), &sent(5010), Usage::default());
        assert_eq!(charts.info().series["sent_bytes"], [None; VALUES_MAX]);
    }

    #[test]
    fn mean_cpu_and_memory_usage_is_weighted_by_machine_size() {
        let rows = [
            row(&[("load", 6.0), ("cpus", 6.0), ("memory", 100.0), ("memory_used", 0.5)]),
            row(&[("load", 0.0), ("cpus", 2.0), ("memory", 300.0), ("memory_used", 0.1)]),
            row(&[("load", 99.0)]),
        ];
        let expected = Usage { load: 6.0, cpus: 8.0, memory_used: 80.0, memory: 400.0 };
        assert_eq!(Usage::of(rows.iter()), expected);
    }
}
