//! Failures of real machines, each a network namespace: a file for each kind.

mod addresses;
mod backup_network;
pub(crate) mod chaos;
mod clocks;
mod deaths;
mod descriptors;
mod disks;
pub(crate) mod fleet;
pub(crate) mod identities;
mod item_links;
mod keys;
mod loopback;
mod pauses;
mod regions;
#[path = "../../../spinglass/tests/require.rs"]
pub(crate) mod require;
mod store_cuts;
mod stranger;
mod twins;
mod words;

use fleet::Fleet;
use spinglass_testbed::wait_for;

#[test]
fn two_machines_join_without_alarms() {
    let Some(fleet) = Fleet::new("meet", 2) else { return };
    let _first = fleet.agent(1, "");
    let _second = fleet.agent(2, "");
    fleet.wait_for_members(1, 2);
    let (code, body) = fleet.http(2, "/v1/alarms");
    assert_eq!((code, body.as_str()), (200, "[]"));
    wait_for("n2 is ready", || fleet.http(2, "/readyz").0 == 200);
    let (code, body) = fleet.http(2, "/readyz");
    assert!(code == 200 && !body.contains("alarms"), "{body}");
}
