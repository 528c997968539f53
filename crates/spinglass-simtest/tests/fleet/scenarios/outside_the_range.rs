//! Networks on which only safety, the alarm about the link, and recovery are promised.

use super::{MS, S, check_outside, fleet, topics};
use crate::plan::{Faults, Features, Layout, Plan};

#[test]
fn a_fleet_recovers_from_a_link_so_slow_that_gossip_alone_could_saturate_it() {
    let (none, topics) = (Features::default(), topics(25, 10, 3.0, 120));
    check_outside(&Plan {
        faults: Faults { pauses: true, partitions: true, churn: true, ..Faults::default() },
        features: Features { topics, store: true, ordered: true, requests: true, ..none },
        ..fleet(3, 10, 256.0, 60 * MS)
    });
}

#[test]
fn a_region_that_spans_a_narrow_link_stays_safe_while_programs_come_and_go() {
    let none = Features::default();
    check_outside(&Plan {
        layout: Layout::OneRegion,
        faults: Faults { restarts: true, churn: true, killed_programs: true, ..Faults::default() },
        features: Features { store: true, jobs: true, mqtt: true, table: true, ..none },
        ..fleet(2, 7, 256.0, 200 * MS)
    });
}

#[test]
fn many_members_that_join_together_behind_a_narrow_link_see_one_order() {
    check_outside(&Plan {
        programs: vec![2; 8],
        boot_time: 10 * MS,
        duration: 7 * S,
        features: Features { ordered: true, ..Features::default() },
        ..fleet(3, 8, 490.0, 100 * MS)
    });
}

#[test]
fn heavy_loss_between_sites_raises_the_alarm_and_leaves_no_cost_behind() {
    let features = Features { store: true, requests: true, items: true, ..Features::default() };
    check_outside(&Plan {
        round_trip: 200 * MS,
        loss: 0.5,
        degrades: true,
        duration: 60 * S,
        features,
        cools_down: true,
        ..fleet(3, 5, 4_000.0, 170 * MS)
    });
}
