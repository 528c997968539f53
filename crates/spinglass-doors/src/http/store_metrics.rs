//! The metrics of the store, and of the agent's certificate.

use std::fmt;

use prometheus_client::encoding::{EncodeMetric, MetricEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::registry::Registry;
use spinglass::internal::{Histogram, certificate_expiry, store_details};
use spinglass::{Availability, STORE_BYTES_MAX};
use spinglass_agent::Agent;

/// A gauge that has no sample while its value is unknown, since 0 would trigger alerts.
#[derive(Debug)]
struct OptionalGauge(Option<u64>);

impl EncodeMetric for OptionalGauge {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        let value = self.0.map(|value| i64::try_from(value).unwrap_or(i64::MAX));
        value.map_or(Ok(()), |value| encoder.encode_gauge(&value))
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Gauge
    }
}

#[derive(Debug)]
struct HistogramSnapshot {
    sum: f64,
    buckets: Vec<(f64, u64)>,
}

impl HistogramSnapshot {
    fn of(histogram: &Histogram) -> Self {
        Self { sum: histogram.sum().as_secs_f64(), buckets: histogram.buckets() }
    }
}

impl EncodeMetric for HistogramSnapshot {
    fn encode(&self, mut encoder: MetricEncoder<'_>) -> fmt::Result {
        let count = self.buckets.iter().map(|(_, count)| count).sum();
        encoder.encode_histogram::<NoLabelSet>(self.sum, count, &self.buckets, None)
    }

    fn metric_type(&self) -> MetricType {
        MetricType::Histogram
    }
}

pub(super) fn register(registry: &mut Registry, agent: &Agent) {
    let (node, details) = (agent.node().ok(), agent.store().ok().map(store_details));
    let own = node.as_ref().map(|node| node.id());
    let used = details.as_ref().filter(|it| {
        !matches!(it.report.availability, Availability::Unused | Availability::Denied)
    });
    for (name, help, value) in [
        (
            "store_has_leader",
            "Whether this agent is in contact with a leader of the store",
            used.map(|it| it.leader.is_some().into()),
        ),
        (
            "store_is_leader",
            "Whether this agent is the store's leader",
            used.map(|it| (it.leader == own).into()),
        ),
        ("store_keepers", "Voting replicas of the store", used.map(|it| it.report.keepers)),
        (
            "store_tolerated_failures",
            "Further machines that may fail before the store loses its quorum",
            used.map(|it| it.report.tolerated_failures),
        ),
        (
            "store_size_bytes",
            "Size of this agent's replica, as it counts against the limit",
            used.and_then(|it| it.bytes),
        ),
        ("store_limit_bytes", "Size beyond which the store refuses writes", Some(STORE_BYTES_MAX)),
    ] {
        registry.register(name, help, OptionalGauge(value.map(|value| value as u64)));
    }
    let measurements = details.map(|it| it.measurements).unwrap_or_default();
    registry.register(
        "store_elections",
        "Elections of a leader that this agent's replica has seen",
        ConstCounter::new(measurements.elections()),
    );
    registry.register(
        "store_commit_duration_seconds",
        "Time from this replica's proposal of a command until it is committed and applied",
        HistogramSnapshot::of(&measurements.commits),
    );
    registry.register(
        "store_sync_duration_seconds",
        "Time to write and sync a batch of this replica's log",
        HistogramSnapshot::of(&measurements.syncs),
    );
    registry.register(
        "certificate_expiry_timestamp_seconds",
        "Unix time at which this agent's certificate, or one of its issuers, expires",
        OptionalGauge(node.and_then(|node| certificate_expiry(&node))),
    );
}
