//! Addresses that change, vanish and return under a running agent.

use spinglass_testbed::wait_for;

use super::fleet::{Fleet, address};

/// Runs `ip` with the arguments `does` in the network namespace of `machine`.
fn interface(fleet: &Fleet, machine: usize, does: &str) {
    fleet.namespace(machine).ip(does);
}

/// Waits until a machine's agent lists exactly these addresses.
fn wait_for_addresses(fleet: &Fleet, machine: usize, addresses: &[&str]) {
    let mut expected: Vec<_> = addresses.iter().map(|address| format!("{address}:7710")).collect();
    expected.sort();
    wait_for(&format!("n{machine} lists {expected:?}"), || {
        let mut members = fleet.members(machine);
        members.sort();
        members == expected
    });
}

#[test]
fn an_ip_change_is_followed_with_a_wildcard_bind_but_fails_readiness_with_a_fixed_one() {
    let Some(fleet) = Fleet::new("moved", 3) else { return };
    let _first = fleet.agent(1, "");
    let _bound = fleet.agent(2, "");
    let _moving = fleet.agent(3, "--bind 0.0.0.0:7710");
    fleet.wait_for_members(1, 3);
    let (first, bound) = (address(1), address(2));
    for (old, new) in [("10.88.0.3", "10.88.0.33"), ("10.88.0.33", "10.88.0.3")] {
        interface(&fleet, 3, &format!("addr del {old}/24 dev eth0"));
        interface(&fleet, 3, &format!("addr add {new}/24 dev eth0"));
        wait_for_addresses(&fleet, 1, &[&first, &bound, new]);
        wait_for_addresses(&fleet, 3, &[&first, &bound, new]);
    }

    interface(&fleet, 2, &format!("addr del {bound}/24 dev eth0"));
    wait_for("n2 reports that its address is gone", || {
        let (code, says) = fleet.http(2, "/readyz");
        code == 503 && says.contains(&bound)
    });
    wait_for_addresses(&fleet, 1, &[&first, "10.88.0.3"]);
    interface(&fleet, 2, &format!("addr add {bound}/24 dev eth0"));
    wait_for_addresses(&fleet, 1, &[&first, &bound, "10.88.0.3"]);
    wait_for("n2 is ready again", || fleet.http(2, "/readyz").0 == 200);
}

#[test]
fn an_agent_may_start_before_its_network_is_up() {
    let Some(fleet) = Fleet::new("late", 2) else { return };
    interface(&fleet, 2, "link set eth0 down");
    interface(&fleet, 2, "addr flush dev eth0");
    let _first = fleet.agent(1, "");
    let _late = fleet.agent(2, "--bind 0.0.0.0:7710");
    wait_for("n2 says that it has no address", || {
        fleet.http(2, "/v1/alarms").1.contains("\"address\"")
    });
    interface(&fleet, 2, "link set eth0 up");
    interface(&fleet, 2, "addr add 10.88.0.22/24 dev eth0");
    wait_for_addresses(&fleet, 1, &[&address(1), "10.88.0.22"]);
    wait_for("no alarm stands", || fleet.http(2, "/v1/alarms").1 == "[]");
}

#[test]
fn ip_multicast_membership_survives_an_address_change_of_the_interface() {
    let Some(fleet) = Fleet::new("group", 2) else { return };
    let _first = fleet.agent(1, "--interface 10.88.0.1");
    let join = "--bind 0.0.0.0:7710 --interface 10.88.0.2 --seeds 10.88.0.1";
    let _moving = fleet.agent(2, join);
    fleet.wait_for_members(1, 2);
    interface(&fleet, 2, "addr del 10.88.0.2/24 dev eth0");
    interface(&fleet, 2, "addr add 10.88.0.22/24 dev eth0");
    wait_for_addresses(&fleet, 1, &[&address(1), "10.88.0.22"]);
    let mut netstat = fleet.run_at(2, "ip");
    let groups = netstat.args(["maddress", "show", "dev", "eth0"]).output().expect("ip runs");
    let groups = String::from_utf8_lossy(&groups.stdout).into_owned();
    assert!(groups.contains("239.192.77.10"), "{groups}");
}
