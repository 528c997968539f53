//! Agents return to the store promptly after they were cut off or restarted.

use spinglass_testbed::wait_for;

use super::chaos::{Teardown, plug};
use super::fleet::{Fleet, address};

#[test]
fn an_isolated_agent_counts_towards_the_store_quorum_as_soon_as_it_reconnects() {
    let Some(fleet) = Fleet::new("cuts", 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let seeds = [1, 2, 3].map(address).join(",");
    let _agents = [1, 2, 3].map(|it| fleet.agent(it, &format!("--seeds {seeds} --store-expect 3")));
    let kv = |machine: usize, words: &str| fleet.says(machine, &format!("kv {words}"));
    for machine in [1, 2, 3] {
        fleet.wait_for_members(machine, 3);
        assert!(kv(machine, "set last 0").starts_with("revision"));
    }
    wait_for("three keepers", || {
        kv(1, "status --json").replace(' ', "").contains(r#"failures":1"#)
    });
    for (cut, back, stays) in [(1, 3, 2), (2, 1, 3), (3, 2, 1)] {
        plug(&fleet, cut, 1);
        plug(&fleet, back, 0);
        assert_eq!(kv(back, "get last").trim(), (cut - 1).to_string());
        fleet.wait_for_members(stays, 2);
        assert!(kv(stays, &format!("set last {cut}")).starts_with("revision"));
        wait_for("the cut agent is not ready", || fleet.http(cut, "/readyz").0 == 503);
        wait_for("the other is ready", || fleet.http(back, "/readyz").0 == 200);
    }
}

#[test]
fn a_sole_seed_agent_becomes_ready_alone_and_rejoins_the_store_after_a_restart() {
    let Some(fleet) = Fleet::new("seed", 2) else { return };
    let _teardown = Teardown(&fleet, 2);
    let start = |machine: usize| {
        let agent = fleet.agent(machine, &format!("--seeds {}", address(1)));
        wait_for("it is ready", || fleet.http(machine, "/readyz").0 == 200);
        agent
    };
    let first = start(1);
    assert!(fleet.says(1, "kv set colour blue").starts_with("revision"));
    let second = start(2);
    first.terminate();
    let _first = start(1);
    second.terminate();
    assert_eq!(fleet.says(1, "kv get colour"), "blue\n");
}
