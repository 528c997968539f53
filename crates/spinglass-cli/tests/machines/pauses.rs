//! How long the fleet's store does not answer after an agent dies that orders its changes, after
//! one that only keeps them, and while one joins.
//!
//! `PAUSES_DEATHS=100` kills so many of each, and `JOINS=10` has so many join. The figures are
//! printed, and not judged here: a busy machine adds to them.

use std::io::BufReader;
use std::os::unix::net::UnixStream;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use spinglass_testbed::{Process, Signal, wait_for};

use super::chaos::{ask, number};
use super::fleet::{Fleet, address};

const MACHINES: usize = 5;
const VALUE_BYTES: u64 = 4_096;
/// How long write latency is measured after an agent is killed.
const WATCH: Duration = Duration::from_secs(3);

/// Returns the status of the store's consensus group as JSON, as the agent on `machine` reports it.
fn group(fleet: &Fleet, machine: usize) -> Value {
    let groups: Value =
        serde_json::from_str(&fleet.says(machine, "ordered --json")).unwrap_or_default();
    let groups = groups.as_array().cloned().unwrap_or_default();
    groups.into_iter().find(|group| group["topic"] == "&store").unwrap_or_default()
}

/// Returns the machine whose agent is the store's leader (sequencer), according to the agent on
/// `machine`.
fn sequencer(fleet: &Fleet, machine: usize) -> Option<usize> {
    let sequencer = group(fleet, machine)["sequencer"].clone();
    let members: Value = serde_json::from_str(&fleet.says(machine, "members --json")).ok()?;
    let member = members.as_array()?.iter().find(|member| member["id"] == sequencer)?;
    let at = member["address"].as_str()?;
    (1..=MACHINES).find(|machine| at.starts_with(&format!("{}:", address(*machine))))
}

/// A client that writes store keys over the socket of one machine's agent.
struct Writer(BufReader<UnixStream>);

impl Writer {
    fn at(fleet: &Fleet, machine: usize) -> Self {
        let socket = fleet.folder.join(format!("{machine}.sock"));
        let socket = UnixStream::connect(socket).expect("connect succeeds");
        let mut writer = Self(BufReader::new(socket));
        writer.write("beat", "00");
        writer
    }

    fn write(&mut self, key: &str, hex: &str) {
        let request = json!({ "request": "store", "store": "set", "key": key, "value": hex });
        let answer = ask(&mut self.0, &request).expect("the agent answers");
        assert!(answer["revision"].is_number(), "{answer}");
    }
}

/// Writes to the store through `writers`, round-robin, while `happens` runs. Returns the longest
/// gap between two completed writes.
fn longest_pause(writers: &mut [Writer], happens: impl FnOnce() + Send) -> Duration {
    let (mut last, mut longest) = (Instant::now(), Duration::ZERO);
    scope(|scope| {
        let happening = scope.spawn(happens);
        for turn in (0..writers.len()).cycle().take_while(|_| !happening.is_finished()) {
            writers[turn].write("beat", "00");
            longest = longest.max(last.elapsed());
            last = Instant::now();
            sleep(Duration::from_millis(1));
        }
    });
    longest
}

/// Joins a fourth agent to a store of `mebibytes` MiB. Returns the join's duration, the longest
/// write stall during it, and the longest in an equal period afterwards.
fn join(mebibytes: u64) -> Option<[Duration; 3]> {
    let fleet = Fleet::new("joins", 4)?;
    let mut agents: Vec<Process> = (1..=3).map(|machine| fleet.agent(machine, "")).collect();
    for machine in 1..=3 {
        fleet.wait_for_members(machine, 3);
    }
    // A client at each agent: one of them gives the state.
    let mut writers = [1, 2, 3].map(|machine| Writer::at(&fleet, machine));
    for part in 0..(mebibytes << 20) / VALUE_BYTES {
        writers[0].write(&format!("large/{part}"), &"61".repeat(VALUE_BYTES as usize));
    }
    agents.push(fleet.agent(4, ""));
    fleet.wait_for_members(4, 4);
    let begun = Instant::now();
    let get = || assert_eq!(fleet.says(4, "kv get large/0").trim().len() as u64, VALUE_BYTES);
    let joining = longest_pause(&mut writers, get);
    let took = begun.elapsed();
    Some([took, joining, longest_pause(&mut writers, || sleep(took))])
}

#[test]
fn the_store_accepts_writes_during_state_transfer_to_a_new_agent() {
    let joins = (0..number("JOINS", 1)).map(|_| join(number("JOIN_MEBIBYTES", 1)));
    let Some(joins) = joins.collect::<Option<Vec<_>>>() else { return };
    let millis = |time: Duration| (time.as_micros() / 100) as f64 / 10.0;
    let [took, joining, calm] =
        [0, 1, 2].map(|at| joins.iter().map(|it| millis(it[at])).collect::<Vec<_>>());
    let over_calm = joining.iter().sum::<f64>() / calm.iter().sum::<f64>();
    let report =
        json!({ "join_ms": took, "joining_ms": joining, "calm_ms": calm, "over_calm": over_calm });
    println!("PAUSES {report}");
}

#[test]
fn the_store_goes_on_accepting_writes_after_its_leader_or_a_follower_is_killed() {
    let Some(fleet) = Fleet::new("pauses", MACHINES) else { return };
    let mut agents: Vec<Process> = (1..=MACHINES).map(|machine| fleet.agent(machine, "")).collect();
    for machine in 1..=MACHINES {
        fleet.wait_for_members(machine, MACHINES);
    }
    assert!(!fleet.says(1, "kv set beat 0").contains("error"));
    let deaths = number("PAUSES_DEATHS", 1) as usize;
    let mut pauses = [Vec::new(), Vec::new()];
    for death in 0..2 * deaths {
        let watcher = death % MACHINES + 1;
        wait_for("all keep the store", || {
            let keepers = group(&fleet, watcher)["keepers"].as_array().map_or(0, Vec::len);
            keepers == MACHINES && sequencer(&fleet, watcher).is_some()
        });
        let orders = sequencer(&fleet, watcher).expect("a sequencer is elected");
        let others = |machine: &usize| *machine != orders;
        let is_other = death % 2;
        let killed = if is_other == 0 { orders } else { (1..=MACHINES).find(others).unwrap() };
        let writer =
            (1..=MACHINES).rfind(|it| *it != killed && others(it)).expect("another machine exists");
        pauses[is_other].push(longest_pause(&mut [Writer::at(&fleet, writer)], || {
            agents[killed - 1].signal(Signal::KILL);
            sleep(WATCH);
        }));
        agents[killed - 1] = fleet.agent(killed, "");
        fleet.wait_for_members(killed, MACHINES);
    }
    let [orders, keeps] = pauses.map(|mut pauses| {
        pauses.sort();
        let at =
            |part: usize| pauses[(pauses.len() * part / 100).min(pauses.len() - 1)].as_millis();
        json!({ "p50_ms": at(50), "p99_ms": at(99) })
    });
    println!("PAUSES {}", json!({ "deaths": deaths, "sequencer": orders, "other": keeps }));
}
