//! Agents move to a second network when the first stays up and carries nothing.

use spinglass_testbed::{Process, connect, wait_for};

use super::fleet::Fleet;

fn start_on_two_networks(fleet: &Fleet) -> [Process; 3] {
    let (switch, machines) = (fleet.namespace(0), [1, 2, 3]);
    switch.add_switch("br1");
    for at in machines {
        let port = switch.interface(&format!("q{at}")).port_of("br1");
        connect(&fleet.namespace(at).interface("eth1").address(&format!("10.89.0.{at}")), &port);
    }
    let options = "--bind 0.0.0.0:7710 --seeds 10.88.0.1,10.88.0.2,10.89.0.1,10.89.0.2";
    machines.map(|at| fleet.agent(at, options))
}

#[test]
fn an_agent_and_the_only_live_seed_reconnect_over_the_backup_network() {
    let Some(fleet) = Fleet::new("lastseed", 3) else { return };
    let [_seed, dead, _other] = start_on_two_networks(&fleet);
    for at in [1, 3] {
        fleet.wait_for_members(at, 3);
    }
    drop(dead);
    fleet.namespace(0).ip("link set br0 down");
    wait_for("both meet on the backup network", || {
        let count = |at| fleet.members(at).iter().filter(|it| it.starts_with("10.89.")).count();
        [1, 3].map(count) == [2; 2]
    });
}

#[test]
fn a_fleet_moves_to_its_backup_network_and_back() {
    let Some(fleet) = Fleet::new("backup", 3) else { return };
    let (switch, machines) = (fleet.namespace(0), [1, 2, 3]);
    let _agents = start_on_two_networks(&fleet);
    for (ports, network) in
        [("master br0", "10.88."), ("nomaster", "10.89."), ("master br0", "10.88.")]
    {
        for at in &machines {
            switch.ip(&format!("link set p{at} {ports}"));
        }
        wait_for(&format!("all meet on {network}"), || {
            let count = |at| fleet.members(at).iter().filter(|it| it.starts_with(network)).count();
            machines.map(count) == [3; 3]
        });
    }
    switch.ip("link set p3 nomaster");
    wait_for("the isolated agent says so", || fleet.says(3, "status --json").contains("stranded"));
}
