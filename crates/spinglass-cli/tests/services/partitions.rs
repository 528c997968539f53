//! A partitioned service on machines that come, are drained and are cut off: its data moves along,
//! and no partition is served twice.

use std::fs;

use serde_json::Value;
use spinglass_testbed::wait_for;

use crate::agents::PATIENT_SQL;
use crate::machines::fleet::{Fleet, address, is_installed};

const PARTITIONS: usize = 12;

fn declare(fleet: &Fleet, machine: usize, partitions: usize) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/services/shard");
    let hook = |name| format!("moves.{name} = 'sh {script} {name} {}'\n", address(machine));
    let text = format!(
        "[service.orders]\nport = 9000\ncheck = 'none'\ndrain = '10ms'\ncopies = 2\n\
         partitions = {partitions}\n{}",
        ["copy", "own", "release", "drop"].map(hook).concat()
    );
    fs::write(fleet.folder.join(address(machine)).join("orders.toml"), text)
        .expect("the file is written");
}

/// The roles and addresses of each partition's servers, as the first machine sees them.
fn roles(fleet: &Fleet) -> Vec<Vec<(String, String)>> {
    let plan: Value = serde_json::from_str(&fleet.http(1, "/v1/services/orders/partitions").1)
        .unwrap_or_default();
    let all: Vec<Vec<Value>> =
        serde_json::from_value(plan["partitions"].clone()).unwrap_or_default();
    let text = |value: &Value| value.as_str().expect("a JSON string").replace(":9000", "");
    let part = |it: &Value| (text(&it["role"]), text(&it["address"]));
    all.iter().map(|parts| parts.iter().map(part).collect()).collect()
}

/// Waits until these machines own all partitions. Returns the owner of each.
fn owners(fleet: &Fleet, machines: &[usize]) -> Vec<String> {
    let (expected, mut owners) = (machines.iter().map(|it| address(*it)), Vec::new());
    wait_for(&format!("{machines:?} own all partitions"), || {
        let all = roles(fleet).into_iter().flatten();
        owners = all.filter(|(role, _)| role == "owner").map(|(_, at)| at).collect();
        owners.len() == PARTITIONS
            && expected.clone().all(|it| owners.contains(&it))
            && owners.iter().all(|owner| expected.clone().any(|it| it == *owner))
    });
    owners
}

fn settle(fleet: &Fleet) {
    wait_for("nothing moves", || {
        let mut trial = fleet.ours(1, "service policy try orders");
        let tried = trial.arg("SELECT * FROM instances").output().expect("spinglass runs").stdout;
        String::from_utf8_lossy(&tried).contains("\n0 partitions get another owner")
            && roles(fleet).iter().all(|it| it.iter().map(|it| &it.0).eq(["owner", "copy"]))
    });
}

fn assert_all_apis_agree(fleet: &Fleet, owners: &[String]) {
    let route: Value = serde_json::from_str(&fleet.http(1, "/v1/services/orders/route?key=ada").1)
        .expect("valid JSON");
    let partition = route["partition"].as_u64().expect("a JSON integer");
    let owner = &owners[partition as usize];
    assert_eq!(route["owner"]["address"], format!("{owner}:9000"));
    assert_eq!(fleet.says(3, "service route orders ada").trim(), format!("{owner}:9000"));
    assert_eq!(fleet.http(1, "/v1/services/other/route?key=ada").0, 404);
    let sql =
        format!("SELECT address FROM partitions WHERE partition = {partition} AND role = 'owner'");
    let name = format!("p{partition}.orders.service.spinglass");
    for (program, words, last) in
        [("psql", "-h 127.0.0.1 -p 7754 -Atc", sql), ("dig", "+short @127.0.0.1 -p 7753", name)]
    {
        if is_installed(program) {
            let said = fleet
                .run_at(2, program)
                .args(words.split(' '))
                .arg(last)
                .envs([PATIENT_SQL])
                .output()
                .expect("the program runs");
            assert_eq!(String::from_utf8_lossy(&said.stdout).trim(), owner, "{said:?}");
        }
    }
}

#[test]
fn partition_data_follows_ownership_as_servers_join_drain_and_fail() {
    let Some(fleet) = Fleet::new("partitions", 3) else { return };
    for folder in [address(1), address(2), address(3), "serving".into()] {
        fs::create_dir(fleet.folder.join(folder)).expect("mkdir succeeds");
    }
    let _agents = [1, 2, 3].map(|it| fleet.agent(it, &format!("--services-from {}", address(it))));
    for machine in 1..=3 {
        fleet.wait_for_members(machine, 3);
    }
    let file = |owner: &str, partition: usize| fleet.folder.join(format!("{owner}/{partition}"));
    let have_all = |machines: &[usize]| {
        for (partition, owner) in owners(&fleet, machines).iter().enumerate() {
            assert_eq!(fs::read_to_string(file(owner, partition)).unwrap(), partition.to_string());
        }
    };
    // The first instance plans for all, until it is cut off.
    declare(&fleet, 3, PARTITIONS);
    for (partition, owner) in owners(&fleet, &[3]).iter().enumerate() {
        fs::write(file(owner, partition), partition.to_string()).unwrap();
    }
    declare(&fleet, 1, PARTITIONS);
    declare(&fleet, 2, 16);
    wait_for("the mistake is reported", || {
        fleet.http(2, "/v1/alarms").1.contains("12 partitions, not 16")
    });
    declare(&fleet, 2, PARTITIONS);
    have_all(&[1, 2, 3]);
    settle(&fleet);
    assert_all_apis_agree(&fleet, &owners(&fleet, &[1, 2, 3]));
    assert!(fleet.says(1, "service partitions orders --forget /n2:9000").contains("not a failed"));

    assert!(fleet.says(2, "service drain orders").contains("drained"));
    have_all(&[1, 3]);
    fleet.says(2, "service undrain orders");
    have_all(&[1, 2, 3]);
    settle(&fleet);
    fleet.namespace(0).ip("link set p3 down");
    have_all(&[1, 2]);
    assert_eq!(fs::read_to_string(fleet.folder.join("twice")).unwrap(), "");
}
