//! Group keys: two groups with different keys, and a change of keys while messages flow.

use std::fs;
use std::io::Write as _;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use spinglass_testbed::{Process, wait_for};

use super::fleet::{Fleet, address};

/// Starts an agent with its own copy of a key file, and with all three machines as seeds.
fn agent(fleet: &Fleet, machine: usize, key: &str) -> Process {
    let own = format!("key{machine}");
    copy(fleet, key, &own);
    let seeds = [1, 2, 3].map(address).join(",");
    fleet.agent(machine, &format!("--group-key {own} --seeds {seeds}"))
}

fn copy(fleet: &Fleet, from: &str, to: &str) {
    fs::copy(fleet.folder.join(from), fleet.folder.join(to)).expect("the file is copied");
}

#[test]
fn a_group_key_mismatch_is_reported_on_both_sides() {
    let Some(fleet) = Fleet::new("wrong-key", 3) else { return };
    fleet.keygen("other");
    let _first = fleet.agent(1, "");
    let _second = fleet.agent(2, "");
    fleet.wait_for_members(2, 2);
    let _third = fleet.agent(3, "--group-key other");
    for (machine, other) in [(1, 3), (3, 1)] {
        let names_it = |said: &str| {
            said.contains("another group's key")
                && said.contains(&format!("{}:7710", address(other)))
        };
        wait_for("the log names the key", || names_it(&fleet.log(machine)));
        let doctor = fleet.says(machine, "doctor");
        assert!(names_it(&doctor), "{doctor}");
    }
    // The third machine did not contact the second one.
    assert_eq!(fleet.http(2, "/v1/alarms"), (200, "[]".into()));
    wait_for("it is ready all the same", || fleet.http(1, "/readyz").0 == 200);
}

#[test]
fn rotating_the_group_key_by_rolling_restarts_loses_no_messages() {
    let Some(fleet) = Fleet::new("next-key", 5) else { return };
    let mut agents: Vec<Process> = (1..=3).map(|machine| agent(&fleet, machine, "key")).collect();
    fleet.wait_for_members(1, 3);
    copy(&fleet, "key", "old");
    let said = fleet.says(1, "keygen --group key --next");
    assert!(said.contains("epochs 0 and 1"), "{said}");
    restart_all(&fleet, &mut agents, "key");

    // A sender and a receiver that have both keys, and go on through the second step.
    let joins =
        |machine| format!("--group-key both --bind {} --seeds {}", address(machine), address(1));
    copy(&fleet, "key", "both");
    let _receiver = fleet.start(5, fleet.ours(5, &format!("recv lines {}", joins(5))));
    fleet.wait_for_members(1, 4);
    let mut sender = fleet.ours(4, &format!("send lines --members 5 {}", joins(4)));
    let mut sender = fleet.start(4, {
        sender.stdin(Stdio::piped());
        sender
    });
    let mut input = sender.stdin.take().expect("stdin is piped");
    let lines = std::thread::spawn(move || {
        let mut sent = 0_usize;
        // Sends until the test ends the sender, often enough that messages flow during every step.
        while writeln!(input, "line {sent}").is_ok() && sent < 100_000 {
            sent += 1;
            sleep(Duration::from_millis(20));
        }
        sent
    });
    wait_for("messages flow", || fleet.log(5).contains("line "));

    let said = fleet.says(1, "keygen --group key --drop-old");
    assert!(said.contains("epoch 1"), "{said}");
    restart_all(&fleet, &mut agents, "key");
    for machine in 1..=3 {
        assert_eq!(fleet.says(machine, "keys show"), "epoch 1\n");
        fleet.wait_for_members(machine, 5);
    }
    let received = fleet.log(5).lines().count();
    wait_for("messages still flow", || fleet.log(5).lines().count() > received + 10);
    drop(sender);
    lines.join().expect("the thread does not panic");
    let log = fleet.log(5);
    let numbers = log.lines().filter_map(|line| line.strip_prefix("line ")?.parse::<usize>().ok());
    let numbers: Vec<usize> = numbers.collect();
    assert!(numbers.windows(2).all(|pair| pair[1] == pair[0] + 1), "none is missing: {log}");

    // A machine that missed the change joins if it has both keys. With the old key alone, the
    // others report it.
    drop(agents.pop());
    let late = agent(&fleet, 3, "both");
    wait_for("it is let in", || fleet.members(3).len() >= 3);
    late.terminate();
    let _latest = agent(&fleet, 3, "old");
    let warning = "the older key of epoch 0, which is not held here, is in use at 10.88.0.3:7710";
    wait_for("the others report it", || fleet.says(1, "doctor").contains(warning));
}

/// Performs a rolling restart of the agents with another key file, waiting for each to rejoin
/// before the next restarts.
fn restart_all(fleet: &Fleet, agents: &mut Vec<Process>, key: &str) {
    for machine in 1..=agents.len() {
        agents.remove(0).terminate();
        agents.push(agent(fleet, machine, key));
        let seed = if machine == 1 { 2 } else { 1 };
        wait_for("it is back", || {
            fleet.members(machine).iter().any(|member| member.starts_with(&address(seed)))
        });
    }
}
