//! Readers that are slower than their publishers, and power failures.

use super::{MS, S, check_inside, fleet, topics};
use crate::plan::{Faults, Features, Plan, Tiny, TopicLoad};

fn crashes() -> Faults {
    Faults { crashes: true, ..Faults::default() }
}

#[test]
fn slow_readers_lose_nothing_of_publishers_at_full_speed_with_small_histories() {
    let topics = topics(2, 1, 100_000.0, 2_000).map(|load| TopicLoad {
        full_speed: true,
        slow_readers: true,
        ..load
    });
    check_inside(&Plan {
        tiny: Tiny { history: true, ..Tiny::default() },
        features: Features { topics, ..Features::default() },
        ..fleet(1, 6, 100_000.0, 10 * MS)
    });
}

/// The subscribers lack messages when the power fails, since they are cut off or slow.
#[test]
fn confirmed_messages_reach_their_subscribers_after_power_failures() {
    let topics = topics(3, 4, 600.0, 700).map(|load| TopicLoad { slow_readers: true, ..load });
    check_inside(&Plan {
        duration: 20 * S,
        disk_sync: 200 * MS,
        faults: Faults { partitions: true, ..crashes() },
        features: Features { topics, ..Features::default() },
        ..fleet(1, 4, 100_000.0, 10 * MS)
    });
}

/// No other machine has a copy that could hide a missing sync.
#[test]
fn the_only_keeper_of_a_store_loses_no_write_in_a_power_failure() {
    let features = Features { store: true, busy: true, ..Features::default() };
    let plan = fleet(1, 1, 100_000.0, 10 * MS);
    check_inside(&Plan { duration: 60 * S, faults: crashes(), features, ..plan });
}
