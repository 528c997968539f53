//! The edges of the promised range: the longest paths, the narrowest links and the highest loss.

use super::{MS, S, check_inside, fleet, topics};
use crate::plan::{Faults, Features, Plan};

/// These fail if timeouts do not adapt to the round-trip time.
#[test]
fn all_documented_guarantees_hold_over_high_latency_network_paths() {
    let (none, calm) = (Features::default(), Faults::default());
    let distant = |machines| Plan { round_trip: 700 * MS, ..fleet(2, machines, 4_000.0, 90 * MS) };
    check_inside(&Plan { features: Features { requests: true, jobs: true, ..none }, ..distant(2) });
    check_inside(&Plan {
        disk_sync: 500 * MS,
        duration: 40 * S,
        faults: Faults {
            cold_start: true,
            crashes: true,
            hung_disks: true,
            failover: true,
            ..calm
        },
        features: Features { store: true, ordered: true, items: true, requests: true, ..none },
        ..distant(2)
    });
    check_inside(&Plan {
        round_trip: 250 * MS,
        faults: Faults { restarts: true, ..calm },
        features: Features {
            store: true,
            items: true,
            requests: true,
            jobs: true,
            mqtt: true,
            ..none
        },
        cools_down: true,
        ..distant(2)
    });
    check_inside(&Plan {
        faults: Faults { cold_start: true, pauses: true, partitions: true, ..calm },
        features: Features { table: true, topics: topics(100, 3, 3.0, 1_800), ..none },
        ..distant(4)
    });
    check_inside(&Plan {
        loss: 0.05,
        features: Features { services: true, store: true, retained: Some(100), ..none },
        ..distant(4)
    });
}

/// The publishers want several times the link's rate, on many paths. Each path's congestion window
/// alone does not keep their repairs and gossip from flooding it.
#[test]
fn gossip_and_repairs_do_not_multiply_the_load_of_an_overloaded_link() {
    for (sites, topics) in [(2, topics(2, 5, 4_000.0, 100_000)), (3, topics(17, 4, 4_000.0, 1_200))]
    {
        let features = Features { topics, jobs: true, ..Features::default() };
        check_inside(&Plan { loss: 0.02, features, ..fleet(sites, 12, 2_000.0, 100 * MS) });
    }
}

#[test]
fn members_that_join_together_do_not_flood_a_narrow_link() {
    let features = Features { store: true, requests: true, ..Features::default() };
    let plan = fleet(3, 12, 2_400.0, 100 * MS);
    check_inside(&Plan {
        boot_time: 10 * MS,
        round_trip: 180 * MS,
        duration: 3 * S,
        features,
        ..plan
    });
}

/// Paths that share a link advance at different speeds. Subscribers get gaps if slower paths still
/// forward packets that were already repaired, or if members that acknowledge data are suspected
/// because of lost probes.
#[test]
fn no_subscriber_falls_behind_on_a_link_that_its_publisher_fills() {
    for (sites, machines, topics) in
        [(3, 3, topics(2, 1, 60.0, 1 << 20)), (2, 6, topics(2, 3, 6_000.0, 3_500))]
    {
        let features = Features { topics, store: true, ..Features::default() };
        let plan = fleet(sites, machines, 2_000.0, 20 * MS);
        check_inside(&Plan { round_trip: 100 * MS, features, ..plan });
    }
}

/// Members of a region behind a saturated link get gaps if its representative declares a packet
/// lost too early, or if a neighbour that fetched the packet late discards it too early.
#[test]
fn members_behind_a_saturated_link_retransmit_late_recovered_packets_to_each_other() {
    let features = Features { topics: topics(6, 3, 1.0, 1 << 20), ..Features::default() };
    check_inside(&Plan { round_trip: MS, features, ..fleet(3, 8, 2_000.0, 15 * MS) });
}

/// A joining member repeats its request. It must not cause new snapshots faster than it can fetch
/// the first.
#[test]
fn a_distant_member_joins_a_busy_ordered_topic() {
    let features = Features { ordered: true, busy: true, ..Features::default() };
    let plan = fleet(3, 4, 2_000.0, 30 * MS);
    check_inside(&Plan { round_trip: 700 * MS, loss: 0.01, features, ..plan });
}

/// If congestion control mistakes this loss for a full link, low-rate streams wait in queues, and
/// no item query ever completes.
#[test]
fn all_documented_guarantees_hold_under_high_random_packet_loss() {
    let topics = topics(20, 4, 100.0, 20);
    check_inside(&Plan {
        round_trip: 200 * MS,
        jitter: 30 * MS,
        loss: 0.05,
        local_loss: 0.2,
        faults: Faults { restarts: true, partitions: true, ..Faults::default() },
        features: Features { topics, items: true, mqtt: true, ..Features::default() },
        ..fleet(3, 5, 4_000.0, 170 * MS)
    });
}

/// A link with a short queue drops many acknowledgments in a row while a large message waits for
/// it.
#[test]
fn lost_acknowledgments_do_not_count_as_an_outage() {
    let features = Features { topics: topics(3, 2, 1.0, 824_000), ..Features::default() };
    let plan = fleet(2, 2, 2_000.0, 10 * MS);
    check_inside(&Plan {
        programs: vec![0, 2],
        round_trip: MS,
        reordering: 0.07,
        features,
        ..plan
    });
}
