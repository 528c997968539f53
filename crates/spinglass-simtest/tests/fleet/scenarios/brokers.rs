//! MQTT brokers whose clients go from agent to agent.

use super::{MS, S, check_inside, check_outside, fleet};
use crate::gateway::Gateway;
use crate::plan::{Duty, Faults, Features, Layout, Plan};

fn roaming() -> Features {
    Features { mqtt: true, mqtt_roaming: true, ..Features::default() }
}

fn lone_broker_and_seven_others(kbit: f64) -> Plan {
    Plan {
        layout: Layout::LoneClient,
        gateway: Gateway::Nat,
        faults: Faults { new_ports: true, ..Faults::default() },
        features: Features { store: true, table: true, ..roaming() },
        ..fleet(2, 8, kbit, 200 * MS)
    }
}

#[test]
fn a_lone_broker_does_not_overload_a_link_of_twice_its_load() {
    check_inside(&lone_broker_and_seven_others(850.0));
}

#[test]
fn a_lone_broker_stays_safe_behind_a_link_that_is_narrower_than_its_load() {
    check_outside(&lone_broker_and_seven_others(300.0));
}

#[test]
fn sessions_lose_nothing_behind_an_overloaded_link_while_agents_restart() {
    check_outside(&Plan {
        layout: Layout::OneRegion,
        round_trip: 740 * MS,
        faults: Faults { restarts: true, ..Faults::default() },
        features: Features { mqtt_burst: true, ..roaming() },
        ..fleet(3, 4, 280.0, 200 * MS)
    });
}

#[test]
fn a_roaming_publisher_keeps_its_order_through_partitions_of_two_agents() {
    check_inside(&Plan {
        duration: 58 * S,
        disk_sync: S,
        faults: Faults { partitions: true, hung_disks: true, ..Faults::default() },
        features: roaming(),
        ..fleet(1, 2, 100_000.0, 10 * MS)
    });
}

#[test]
fn a_session_gets_the_messages_of_agents_that_crash_while_the_fleet_starts() {
    let target = Some(Duty::Session);
    check_inside(&Plan {
        duration: 40 * S,
        boot_time: 40 * S,
        round_trip: 180 * MS,
        loss: 0.05,
        faults: Faults { target, cold_start: true, crashes: true, ..Faults::default() },
        features: roaming(),
        ..fleet(2, 5, 6_000.0, 100 * MS)
    });
}
