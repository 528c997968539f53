//! Machines with wrong clocks: all others still see them, and they report the error themselves.

use std::path::Path;
use std::process::Command;

use spinglass_testbed::{Process, wait_for};

use super::fleet::{Fleet, address};
use super::require::{Need, require};

/// The library of Debian's package `faketime`, which makes a program see another time.
const FAKETIME: &str = "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1";

fn faketime() -> Need<'static> {
    Need::Other("Debian's package faketime", Path::new(FAKETIME).exists())
}

/// Starts an agent whose wall clock is off; its monotonic clock is right.
fn agent_at(fleet: &Fleet, machine: usize, off: &str, more: &str) -> Process {
    let mut words =
        format!("agent --bind {}:7710 --group-key key --name n{machine} {more}", address(machine));
    if machine > 1 {
        words += &format!(" --seeds {}", address(1));
    }
    let mut command: Command = fleet.ours(machine, &words);
    command.envs([
        ("LD_PRELOAD", FAKETIME),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
        ("FAKETIME", off),
    ]);
    fleet.start(machine, command)
}

fn says_clock(fleet: &Fleet, machine: usize) -> bool {
    fleet.http(machine, "/v1/alarms").1.contains("\"clock\"")
}

#[test]
fn machines_with_clock_skew_stay_members_and_raise_an_alarm() {
    if !require(&[faketime()]) {
        return;
    }
    let Some(fleet) = Fleet::new("clocks", 5) else { return };
    let _right: Vec<Process> = (1..=3).map(|machine| fleet.agent(machine, "")).collect();
    let _ahead = agent_at(&fleet, 4, "+5m", "");
    let _behind = agent_at(&fleet, 5, "-2h", "");
    for machine in 1..=5 {
        fleet.wait_for_members(machine, 5);
    }
    for (machine, what) in [(4, "5 min ahead"), (5, "2 h behind")] {
        wait_for("it says so", || says_clock(&fleet, machine));
        let doctor = fleet.says(machine, "doctor");
        assert!(doctor.contains(what), "{doctor}");
        assert!(fleet.log(machine).contains(what), "{}", fleet.log(machine));
        wait_for("it is ready all the same", || fleet.http(machine, "/readyz").0 == 200);
        let metrics = fleet.http(machine, "/metrics").1;
        assert!(metrics.contains("spinglass_alarms{kind=\"clock\"} 1"), "{metrics}");
    }
    assert!(!(1..=3).any(|machine| says_clock(&fleet, machine)));
}

#[test]
fn a_machine_rejoins_after_restarting_with_its_clock_set_back() {
    if !require(&[faketime()]) {
        return;
    }
    let Some(fleet) = Fleet::new("lives", 3) else { return };
    fleet.says(2, "keygen --identity own");
    let _others = [fleet.agent(1, ""), fleet.agent(3, "")];
    let identity = "--identity own";
    let first = fleet.agent(2, identity);
    fleet.wait_for_members(3, 3);
    drop(first);
    let _second = agent_at(&fleet, 2, "-1d", identity);
    fleet.wait_for_members(2, 3);
}
