//! Two agents with one name, or with one identity.

use std::fs;

use spinglass_testbed::wait_for;

use super::fleet::Fleet;
use super::identities::Servers;

#[test]
fn duplicate_names_raise_an_alarm_and_commands_ask_for_an_id() {
    let Some(fleet) = Fleet::new("names", 2) else { return };
    let _first = fleet.agent(1, "--set role=web");
    let second = fleet.agent(2, "--name n1 --set role=db");
    for (machine, other) in [(1, "10.88.0.2:7710"), (2, "10.88.0.1:7710")] {
        wait_for("each reports the other", || {
            let says = fleet.says(machine, "doctor");
            says.contains("same name") && says.contains(other)
        });
        wait_for("it is ready all the same", || fleet.http(machine, "/readyz").0 == 200);
    }
    assert!(fleet.log(1).contains("same name") && fleet.log(2).contains("same name"));
    let asks = fleet.says(1, "table get role --of n1");
    let (id, _) = asks.split_once(" at 10.88.0.2:7710").expect("the error lists addresses");
    let id = id.rsplit(' ').next().expect("an id precedes the address");
    assert_eq!(fleet.says(1, &format!("table get role --of {id}")).trim(), "db");
    drop(second);
    wait_for("the alarm is over", || !fleet.http(1, "/v1/alarms").1.contains("same name"));
}

#[test]
fn two_agents_with_a_cloned_identity_both_raise_an_alarm() {
    let Some(fleet) = Fleet::new("clones", 3) else { return };
    let _first = fleet.agent(1, "");
    let identity = "--identity 2/identity --state 2/state";
    fs::create_dir(fleet.folder.join("2")).expect("mkdir succeeds");
    assert!(
        fleet
            .ours(2, "keygen --identity 2/identity")
            .output()
            .expect("keygen runs")
            .status
            .success()
    );
    let _original = fleet.agent(2, identity);
    fleet.wait_for_members(1, 2);
    fs::create_dir(fleet.folder.join("3")).expect("mkdir succeeds");
    for file in ["identity", "state"] {
        fs::copy(fleet.folder.join("2").join(file), fleet.folder.join("3").join(file))
            .expect("the disk is copied");
    }
    let _copy = fleet.agent(3, "--identity 3/identity --state 3/state");
    for (machine, other) in [(2, "10.88.0.3"), (3, "10.88.0.2")] {
        wait_for(&format!("n{machine} reports {other}"), || {
            let alarms = fleet.http(machine, "/v1/alarms").1;
            alarms.contains("\"identity\"") && alarms.contains(other)
        });
    }
}

#[test]
fn a_server_serves_again_once_a_copy_of_its_disk_has_stopped() {
    let Some(mut servers) = Servers::new("copy") else { return };
    servers.shell(4, "cp -a lib3/. lib4");
    servers.start(4);
    for (machine, verdict) in [(3, "others accept that one"), (4, "others accept this one")] {
        wait_for(&format!("the alarm at n{machine} names both addresses"), || {
            let alarms = servers.fleet.http(machine, "/v1/alarms").1;
            ["10.88.0.3:7710", "10.88.0.4:7710", verdict].iter().all(|it| alarms.contains(it))
        });
    }
    wait_for("the copy writes", || servers.fleet.says(4, "kv set by copy").starts_with("revision"));
    servers.stop(4);
    servers.assert_whole();
    wait_for("the original is ready", || servers.fleet.http(3, "/readyz").0 == 200);
    servers.stop(1);
    wait_for("the original votes", || servers.fleet.says(3, "kv get by") == "copy\n");
}
