//! Runs whose plan is stated, not drawn. Each checks all that is promised for its plan.
//!
//! The seed only decides what the plan leaves open, so a change of timing changes no test's
//! subject.

mod brokers;
mod duties;
mod histories;
mod outside_the_range;
mod transport;

use std::time::Duration;

use crate::gateway::Gateway;
use crate::plan::{Faults, Features, KBIT, Layout, Link, Plan, Tiny, TopicLoad};
use crate::run;

const MS: Duration = Duration::from_millis(1);
const S: Duration = Duration::from_secs(1);

/// Sites with a region each, between which the narrowest link has this rate and queue. Nothing is
/// lost, nothing fails, and no workload runs.
fn fleet(sites: usize, machines: usize, kbit: f64, queue: Duration) -> Plan {
    let link = |site| {
        let rate = if site == 1 { kbit * KBIT } else { 100_000.0 * KBIT };
        Link { up: rate, down: rate, queue, competition: 0.0 }
    };
    Plan {
        sites,
        machines,
        programs: vec![0; machines],
        layout: Layout::Regions,
        gateway: Gateway::Routed,
        round_trip: 20 * MS,
        jitter: Duration::ZERO,
        links: (0..sites).map(link).collect(),
        loss: 0.0,
        local_loss: 0.0,
        reordering: 0.0,
        duplication: 0.0,
        mtu: 1_500,
        degrades: false,
        boot_time: 2 * S,
        disk_sync: 5 * MS,
        tiny: Tiny::default(),
        duration: 15 * S,
        faults: Faults::default(),
        features: Features::default(),
        cools_down: false,
        churn_interval: 0.2,
    }
}

/// Messages of up to `bytes` on some topics, to which all members subscribe.
const fn topics(topics: usize, publishers: usize, kbit: f64, bytes: usize) -> Option<TopicLoad> {
    let rate = kbit * KBIT;
    Some(TopicLoad {
        topics,
        publishers,
        rate,
        bytes,
        subscribers: 1.0,
        transient_subscriptions: 0,
        full_speed: false,
        slow_readers: false,
    })
}

fn check_inside(plan: &Plan) {
    assert!(plan.is_in_range(), "{plan}");
    check(plan);
}

fn check_outside(plan: &Plan) {
    assert!(!plan.is_in_range(), "{plan}");
    check(plan);
}

fn check(plan: &Plan) {
    for seed in spinglass_testbed::seeds(0..1) {
        let report = run::run(plan.clone(), seed);
        println!("{report}");
        assert!(report.findings.is_empty(), "{report}");
    }
}
