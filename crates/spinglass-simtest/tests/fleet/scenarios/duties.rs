//! Busy clients of each feature, and faults that strike the member on which they depend.

use super::{MS, S, check_inside, fleet};
use crate::plan::{Duty, Faults, Features, Layout, Plan};

fn busy(features: Features, faults: Faults) -> Plan {
    let features = Features { busy: true, ..features };
    Plan { features, faults, duration: 60 * S, ..fleet(2, 4, 20_000.0, 100 * MS) }
}

fn store() -> Features {
    Features { store: true, ..Features::default() }
}

#[test]
fn a_holder_that_is_cut_off_stops_before_its_lock_passes_on() {
    let faults = Faults { target: Some(Duty::Lock), partitions: true, ..Faults::default() };
    check_inside(&busy(store(), faults));
}

#[test]
fn the_lock_of_a_crashed_holder_passes_on_and_watches_miss_no_change() {
    let faults = Faults { target: Some(Duty::Lock), crashes: true, ..Faults::default() };
    check_inside(&Plan { programs: vec![1, 0, 0, 0], duration: 30 * S, ..busy(store(), faults) });
}

#[test]
fn the_jobs_of_a_crashed_worker_are_done_by_others() {
    let faults = Faults { target: Some(Duty::Job), crashes: true, ..Faults::default() };
    check_inside(&busy(Features { jobs: true, ..Features::default() }, faults));
}

#[test]
fn mqtt_sessions_that_move_between_distant_agents_get_each_message_once() {
    let features = Features { mqtt: true, mqtt_roaming: true, ..Features::default() };
    check_inside(&Plan { round_trip: 400 * MS, ..busy(features, Faults::default()) });
}

#[test]
fn mqtt_sessions_outlast_restarts_of_their_agent() {
    let faults = Faults { target: Some(Duty::Session), restarts: true, ..Faults::default() };
    let features = Features { mqtt: true, mqtt_roaming: true, ..Features::default() };
    check_inside(&Plan { round_trip: 100 * MS, ..busy(features, faults) });
}

#[test]
fn a_lone_client_uses_the_store_and_reads_a_large_value_over_a_lossy_256_kbit_link() {
    let features = Features { large_value: Some(100_000), ..store() };
    let plan = fleet(2, 4, 256.0, 200 * MS);
    let layout = Layout::LoneClient;
    check_inside(&Plan { layout, round_trip: 80 * MS, loss: 0.05, features, ..plan });
}
