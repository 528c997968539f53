//! The regions of the operating range in which today's code is known to break promises.
//!
//! Seeds in such a region still run, and all its other promises are checked.

use crate::findings::Promise::{self, *};
use crate::plan::Plan;

pub(crate) struct Exclusion {
    pub(crate) name: &'static str,
    /// The number of the tracker issue whose fix will make this exclusion unnecessary.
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

/// The liveness guarantees, which say that something arrives or succeeds, as opposed to the safety
/// guarantees.
pub(crate) const PROGRESS: &[Promise] = &[
    FirstLossReported,
    NoGap,
    Backpressure,
    ShortLivedSender,
    LockKept,
    JobsKept,
    JobsBalanced,
    MqttKept,
    MqttSession,
    WorkerReady,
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

/// Whether a violation of this guarantee is excused when members overloaded a link, a known
/// problem. Overload makes timeouts expire, and can make a member that joins an ordered topic
/// create a second group.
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
];
