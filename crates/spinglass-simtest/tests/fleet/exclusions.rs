//! The regions of the operating range in which today's code is known to break promises.
//!
//! Seeds in such a region still run, and all its other promises are checked.

use crate::findings::Promise::{self, *};
use crate::plan::Plan;

pub(crate) struct Exclusion {
    pub(crate) name: &'static str,
    /// The issue that removes it.
    pub(crate) issue: u32,
    pub(crate) contains: fn(&Plan) -> bool,
    pub(crate) promises: &'static [Promise],
    pub(crate) failing_seed: Option<u64>,
}

impl Exclusion {
    pub(crate) fn covers(&self, plan: &Plan, promise: Promise) -> bool {
        self.promises.contains(&promise) && (self.contains)(plan)
    }
}

/// The promises that something arrives or succeeds, as opposed to those that nothing wrong happens.
pub(crate) const PROGRESS: &[Promise] = &[
    FirstLossReported,
    NoGap,
    Backpressure,
    ShortLivedSender,
    LockKept,
    JobsKept,
    JobsBalanced,
    MqttKept,
    CallsSucceed,
    LinkLoad,
    IdleCost,
    Status,
    Membership,
    Delivery,
    Retained,
    Queries,
    Services,
    Store,
    Failover,
    OrderedTopics,
    Items,
    Requests,
    MqttRetained,
];

/// Whether a promise may be broken in a run in which the members have flooded a link, as they do
/// until issue 68. Timeouts then expire, and a newcomer to an ordered topic founds a second group.
pub(crate) fn follows_from_flood(promise: Promise) -> bool {
    promise != LinkLoad && PROGRESS.contains(&promise) || promise == TotalOrder
}

pub(crate) const EXCLUSIONS: &[Exclusion] = &[
    Exclusion {
        name: "links too narrow for an idle fleet",
        issue: 68,
        contains: |plan| plan.idle_utilization() > if plan.has_regions { 3.0 } else { 0.8 },
        promises: PROGRESS,
        failing_seed: Some(2875),
    },
    Exclusion {
        name: "many members behind a narrow link",
        issue: 68,
        contains: |plan| plan.peak_idle_utilization() > 0.8,
        promises: &[LinkLoad],
        failing_seed: Some(2242),
    },
    Exclusion {
        name: "MQTT sessions",
        issue: 70,
        contains: |plan| {
            let Plan { features, faults, .. } = plan;
            features.mqtt_roaming || features.mqtt && (faults.crashes || faults.restarts)
        },
        promises: &[MqttSession],
        failing_seed: Some(128),
    },
    Exclusion {
        name: "MQTT roaming, bursts and partitions",
        issue: 70,
        contains: |plan| {
            let Plan { features, faults, loss, .. } = plan;
            let is_cut = faults.partitions || faults.pauses && (faults.cold_start || *loss > 0.1);
            features.mqtt_roaming || features.mqtt_burst || features.mqtt && is_cut
        },
        promises: &[MqttKept],
        // Few seeds here fail, and none is known for today's traces.
        failing_seed: None,
    },
    Exclusion {
        name: "MQTT order after a move",
        issue: 70,
        contains: |plan| plan.features.mqtt_roaming,
        promises: &[MqttOrder],
        // About one seed in a hundred here fails, and none is known for today's traces.
        failing_seed: None,
    },
    Exclusion {
        name: "workers that end",
        issue: 70,
        contains: |plan| plan.features.jobs && (plan.faults.crashes || plan.faults.restarts),
        promises: &[JobsKept],
        // About one seed in thousands loses a job, and none is known for today's traces.
        failing_seed: None,
    },
    Exclusion {
        name: "workers",
        issue: 70,
        contains: |plan| plan.features.jobs || plan.features.new_workers,
        promises: &[JobsBalanced, WorkerReady],
        failing_seed: Some(3012),
    },
];
