//! A pack, a partitioned service and a `once` handler under the failures of the store and its
//! agents. The third machine holds all three when it fails: it must have stopped before another
//! one starts, and in the end everything must be served again.

use std::collections::BTreeMap;
use std::fs;
use std::thread::sleep;
use std::time::Duration;

use spinglass_testbed::{Process, Signal, wait_for};

use crate::machines::chaos::{Teardown, plug};
use crate::machines::fleet::{Fleet, address};
use crate::machines::require::{Need, require};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/services/holder");
const PARTITIONS: usize = 30;
const VICTIM: usize = 3;

/// The parsed log in which the test's hooks record when each machine starts and stops serving a
/// partition or role.
#[derive(Debug, Default)]
struct Journal {
    /// The machines that currently serve each partition or the `primary` role, keyed by its name.
    holders: BTreeMap<String, Vec<usize>>,
    /// For each partition or role, the machine that last started to serve it and the term in which
    /// it did.
    terms: BTreeMap<String, (usize, u64)>,
    /// The term with which `demote` ran last.
    demoted_term: u64,
    /// The status, such as `hung` or `done`, logged by each run of the handler that should run once
    /// per event.
    runs: Vec<String>,
}

impl Journal {
    /// Parses the hooks' log. Panics if two machines ever served the same partition or role, or ran
    /// the handler, at the same time.
    fn read(fleet: &Fleet) -> Self {
        let text = fs::read_to_string(fleet.folder.join("journal")).unwrap_or_default();
        let mut journal = Self::default();
        for line in text.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            let words: Vec<&str> = line.split_whitespace().collect();
            let machine: usize = words[2].parse().expect("a machine number");
            if words[1] == "once" {
                assert_ne!(words[0], "overlap", "two runs of the handler overlap:\n{text}");
                journal.runs.push(words[0].into());
                continue;
            }
            let holders = journal.holders.entry(words[1].into()).or_default();
            holders.retain(|holder| *holder != machine);
            if words[0] == "start" {
                assert!(holders.is_empty(), "{holders:?} has not stopped before {line}in\n{text}");
                holders.push(machine);
                let term = words[3].parse().expect("a numeric term");
                let before = journal.terms.insert(words[1].into(), (machine, term));
                let rises = before.is_none_or(|it| it.0 == machine || it.1 < term);
                assert!(rises, "the term does not rise at {line}in\n{text}");
            } else if words[1] == "primary" {
                journal.demoted_term = words[3].parse().expect("a numeric term");
            }
        }
        journal
    }

    /// Counts the service partitions and primary roles that `machines` currently hold.
    fn served_by(&self, machines: &[usize]) -> usize {
        self.holders.values().flatten().filter(|holder| machines.contains(holder)).count()
    }

    fn primary(&self) -> Option<usize> {
        self.holders.get("primary")?.first().copied()
    }

    fn count(&self, run: &str) -> usize {
        self.runs.iter().filter(|it| *it == run).count()
    }
}

/// Starts an agent on `machine`, first writing a settings file with the `once` handler unless the
/// machine already has one.
fn agent(fleet: &Fleet, machine: usize, seeds: &[usize]) -> Process {
    let handler = format!(
        "[[on]]\nevent = 'topic:work'\nonce = true\n\
         run = 'sh {SCRIPT} once ${{SPINGLASS_NAME#n}}'\n"
    );
    let file = format!("agent{machine}.toml");
    if !fleet.folder.join(&file).exists() {
        fs::write(fleet.folder.join(&file), handler).expect("the folder is writable");
    }
    fs::create_dir_all(fleet.folder.join(format!("services{machine}"))).expect("mkdir succeeds");
    fs::create_dir_all(fleet.folder.join(format!("state{machine}"))).expect("mkdir succeeds");
    let seeds: Vec<String> = seeds.iter().map(|seed| address(*seed)).collect();
    let options = format!(
        "--config {file} --services-from services{machine} --state state{machine} --keep-identity \
         --seeds {}",
        seeds.join(",")
    );
    fleet.agent(machine, &options)
}

/// Waits until the agent on `machine` reports `count` voting replicas (keepers) of the store.
fn wait_for_keepers(fleet: &Fleet, machine: usize, count: usize) {
    wait_for("the store has all its keepers", || {
        fleet.says(machine, "kv get nothing");
        let groups = serde_json::from_str(&fleet.says(machine, "ordered --json"));
        let groups: serde_json::Value = groups.unwrap_or_default();
        groups[0]["keepers"].as_array().is_some_and(|keepers| keepers.len() == count)
    });
}

fn declare(fleet: &Fleet, machine: usize, name: &str, settings: &str) {
    let path = fleet.folder.join(format!("services{machine}/{name}"));
    let text = format!("[service.{name}]\ncheck = 'none'\n{settings}\n");
    fs::write(&path, text).expect("the folder is writable");
    fs::rename(&path, path.with_extension("toml")).expect("the file is renamed");
}

/// Declares a partitioned service and a failover group on `machines`, and waits until both are
/// served. The first machine becomes the primary.
fn declare_all(fleet: &Fleet, machines: &[usize]) {
    let hook = |name, machine| format!("'sh {SCRIPT} {name} {machine}'");
    for machine in machines {
        let (start, stop) = (hook("start", machine), hook("stop", machine));
        let moves = format!("moves = {{ own = {start}, release = {stop} }}");
        declare(
            fleet,
            *machine,
            "orders",
            &format!("port = 2\npartitions = {PARTITIONS}\n{moves}"),
        );
    }
    for machine in machines {
        let (start, stop) = (hook("start", machine), hook("stop", machine));
        let pack = format!("port = 1\npack = {{ promote = {start}, demote = {stop} }}");
        declare(fleet, *machine, "ledger", &pack);
        wait_for("there is a primary", || Journal::read(fleet).primary().is_some());
    }
    wait_for("every machine has both services, and partitions", || {
        let journal = Journal::read(fleet);
        let is_ready = |machine: &usize| {
            journal.served_by(&[*machine]) > PARTITIONS / 6
                && fleet.says(*machine, "service list --own").contains("ledger")
        };
        machines.iter().all(is_ready) && journal.served_by(machines) == PARTITIONS + 1
    });
    // From now on each stop hook takes 1.5 s, so they do not fit into a lease one after the other.
    fs::write(fleet.folder.join("slow"), "").expect("the folder is writable");
}

/// Publishes events until the `once` handler runs on the machine that will fail (`VICTIM`), where
/// it hangs while the others wait for its lock.
fn start_handler(fleet: &Fleet) {
    wait_for("the handler runs at the victim", || {
        let before = Journal::read(fleet).runs.len();
        let mut send = fleet.run_at(VICTIM, "sh");
        let program = env!("CARGO_BIN_EXE_spinglass");
        send.args(["-c", r#"echo event | "$0" send work"#, program]);
        assert!(send.output().expect("send runs").status.success());
        wait_for("the handler runs", || Journal::read(fleet).runs.len() > before);
        Journal::read(fleet).count("hung") == 1
    });
}

/// Starts three agents, making the one that will fail (`VICTIM`) the primary and an owner of
/// partitions.
fn start(fleet: &Fleet) -> Vec<Process> {
    let agents = (1..=3).map(|machine| agent(fleet, machine, &[1, 2, 3])).collect();
    for machine in 1..=3 {
        fleet.wait_for_members(machine, 3);
    }
    for machine in 1..=3 {
        wait_for_keepers(fleet, machine, 3);
    }
    declare_all(fleet, &[VICTIM, 1, 2]);
    agents
}

fn wait_until_served_by(fleet: &Fleet, machines: &[usize]) {
    wait_for(&format!("{machines:?} serve everything"), || {
        Journal::read(fleet).served_by(machines) == PARTITIONS + 1
    });
}

fn wait_until_handled(fleet: &Fleet) {
    wait_for("the event is handled", || Journal::read(fleet).count("done") > 0);
}

/// Waits until the failed machine (`VICTIM`) serves partitions again, and checks that the `once`
/// handler completed exactly once.
fn wait_until_back(fleet: &Fleet) {
    fs::remove_file(fleet.folder.join("slow")).expect("the file is removed");
    wait_for("the victim serves partitions again", || {
        let journal = Journal::read(fleet);
        journal.served_by(&[VICTIM]) > 1 && journal.served_by(&[1, 2, 3]) == PARTITIONS + 1
    });
    assert_eq!(Journal::read(fleet).count("done"), 1);
}

/// Runs a failover scenario: applies `fail` to the primary's machine, waits until the others take
/// over, applies `heal`, and waits until it serves again.
fn fail_over(
    test: &str,
    fail: impl FnOnce(&Fleet, &Process),
    heal: impl FnOnce(&Fleet, &mut Process),
) {
    let Some(fleet) = Fleet::new(test, 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let mut agents = start(&fleet);
    start_handler(&fleet);
    fail(&fleet, &agents[VICTIM - 1]);
    wait_until_served_by(&fleet, &[1, 2]);
    wait_until_handled(&fleet);
    heal(&fleet, &mut agents[VICTIM - 1]);
    wait_until_back(&fleet);
}

fn restart(fleet: &Fleet, victim: &mut Process) {
    victim.wait().expect("the process exits");
    *victim = agent(fleet, VICTIM, &[1, 2, 3]);
}

#[test]
fn service_roles_fail_over_when_their_holder_is_cut_off() {
    fail_over("cut", |fleet, _| plug(fleet, VICTIM, 1), |fleet, _| plug(fleet, VICTIM, 0));
}

#[test]
fn service_roles_fail_over_when_their_holder_is_frozen() {
    fail_over(
        "frozen",
        |_, agent| agent.signal(Signal::STOP),
        |_, agent| agent.signal(Signal::CONT),
    );
}

#[test]
fn service_roles_fail_over_when_their_holder_crashes() {
    fail_over("crash", |_, agent| agent.signal(Signal::KILL), restart);
}

#[test]
fn service_roles_fail_over_when_their_holder_stops_cleanly() {
    fail_over("stop", |_, agent| agent.signal(Signal::TERM), restart);
}

/// Drops all traffic to the primary's machine, so that its writes reach the store but it never
/// learns their outcome.
#[test]
fn service_roles_fail_over_when_their_holder_can_send_but_not_receive() {
    if !require(&[Need::Program("tc")]) {
        return;
    }
    let queue = |fleet: &Fleet, words: &str| {
        let status = fleet.run_at(0, "tc").args(words.split(' ')).status();
        assert!(status.expect("tc runs").success());
    };
    fail_over(
        "deaf",
        |fleet, _| queue(fleet, "qdisc add dev p3 root pfifo limit 0"),
        |fleet, _| queue(fleet, "qdisc del dev p3 root"),
    );
}

/// Waits until `machines` serve every partition and the primary role, each in a higher term than in
/// `before`.
fn wait_for_new_terms(fleet: &Fleet, before: &Journal, machines: &[usize]) {
    wait_for("everything is served in a new term", || {
        let now = Journal::read(fleet);
        let is_new = |(what, start): (&String, &(usize, u64))| before.terms[what].1 < start.1;
        now.terms.iter().all(is_new) && now.served_by(machines) == PARTITIONS + 1
    });
}

/// On a busy machine, the victim may have lost its lease since the start.
fn make_victim_primary(fleet: &Fleet) {
    let is_primary = || Journal::read(fleet).primary() == Some(VICTIM);
    if is_primary() {
        return;
    }
    for machine in [1, 2] {
        fleet.says(machine, "service drain ledger");
    }
    wait_for("the victim is the primary", is_primary);
    for machine in [1, 2] {
        fleet.says(machine, "service undrain ledger");
    }
}

#[test]
fn a_service_role_never_has_two_holders_when_one_crashes_and_restarts_at_once() {
    let Some(fleet) = Fleet::new("restart", 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let mut agents = start(&fleet);
    start_handler(&fleet);
    make_victim_primary(&fleet);
    let term = Journal::read(&fleet).terms["primary"].1;
    agents[VICTIM - 1].signal(Signal::KILL);
    restart(&fleet, &mut agents[VICTIM - 1]);
    wait_for("a primary is elected", || Journal::read(&fleet).terms["primary"].1 > term);
    wait_until_handled(&fleet);
    wait_until_back(&fleet);
}

#[test]
fn a_service_role_never_has_two_holders_when_one_dies_with_its_watchdogs_and_restarts() {
    let Some(fleet) = Fleet::new("all", 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let mut agents = start(&fleet);
    start_handler(&fleet);
    make_victim_primary(&fleet);
    fleet.namespace(VICTIM).signal_all(Signal::STOP);
    fleet.namespace(VICTIM).signal_all(Signal::KILL);
    // The store now needs the victim, so nobody takes over however long its restart takes.
    plug(&fleet, 2, 1);
    restart(&fleet, &mut agents[VICTIM - 1]);
    wait_for("the victim is demoted", || Journal::read(&fleet).primary().is_none());
    // Without a renewal, the next write is the one that begins the next term.
    let demoted = Journal::read(&fleet).demoted_term;
    let mut renewed = 0;
    wait_for("the lease is written", || {
        let entry = serde_json::from_str(&fleet.says(1, "kv get --json &pack/ledger"));
        let entry: serde_json::Value = entry.unwrap_or_default();
        renewed = entry["revision"].as_u64().unwrap_or_default();
        renewed > demoted
    });
    plug(&fleet, 2, 0);
    wait_for("a primary is elected", || Journal::read(&fleet).primary().is_some());
    let term = Journal::read(&fleet).terms["primary"].1;
    assert!(term > renewed, "the lease was not renewed for the time of the demotion");
    wait_until_handled(&fleet);
    wait_until_back(&fleet);
}

#[test]
fn primaries_and_partition_owners_stop_without_a_quorum_and_resume_when_it_returns() {
    let Some(fleet) = Fleet::new("quorum", 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let _agents = start(&fleet);
    start_handler(&fleet);
    let before = Journal::read(&fleet);
    plug(&fleet, 1, 1);
    plug(&fleet, 2, 2);
    wait_for("nothing is served", || Journal::read(&fleet).served_by(&[1, 2, 3]) == 0);
    // Longer than a handler may run: those that only wait must not give up.
    sleep(Duration::from_secs(25));
    plug(&fleet, 1, 0);
    plug(&fleet, 2, 0);
    wait_for("a primary is elected", || {
        Journal::read(&fleet).terms["primary"].1 > before.terms["primary"].1
    });
    wait_until_handled(&fleet);
    wait_until_back(&fleet);
}

#[test]
fn a_service_role_never_has_two_holders_when_its_store_key_is_deleted_or_rolled_back() {
    let Some(fleet) = Fleet::new("keys", 3) else { return };
    let _teardown = Teardown(&fleet, 3);
    let _agents = start(&fleet);
    let change = |words: &[&str]| {
        let output = fleet.ours(1, "kv").args(words).output().expect("spinglass runs");
        assert!(output.status.success(), "{output:?}");
    };
    let (before, backup) = (Journal::read(&fleet), fleet.says(1, "kv get &partitions/orders"));
    change(&["delete", "&pack/ledger"]);
    change(&["delete", "&partitions/orders"]);
    wait_for_new_terms(&fleet, &before, &[1, 2, 3]);

    fs::remove_file(fleet.folder.join("slow")).expect("the file is removed");
    assert!(fleet.says(VICTIM, "service drain orders").contains("drained"));
    wait_for("the others serve all partitions", || {
        let journal = Journal::read(&fleet);
        journal.served_by(&[1, 2]) + usize::from(journal.primary() == Some(VICTIM)) > PARTITIONS
    });
    fs::write(fleet.folder.join("slow"), "").expect("the folder is writable");
    // The backup names the victim as an owner.
    change(&["set", "&partitions/orders", backup.trim()]);
    fleet.says(VICTIM, "service undrain orders");
    wait_for("the victim serves partitions again", || {
        let journal = Journal::read(&fleet);
        journal.served_by(&[VICTIM]) > 1 && journal.served_by(&[1, 2, 3]) == PARTITIONS + 1
    });
}

/// Checks that primaries and partition owners get new terms when a network split heals, and the
/// larger side's store replaces the one that two isolated machines were using.
#[test]
fn primary_and_partition_owners_get_new_terms_when_the_store_is_replaced() {
    let Some(fleet) = Fleet::new("replaced", 5) else { return };
    let _teardown = Teardown(&fleet, 5);
    let small = [VICTIM, 4];
    for machine in &small {
        plug(&fleet, *machine, 1);
    }
    // The others have no handler: while there are two stores, each would grant its lock.
    for machine in [1, 2, 5] {
        fs::write(fleet.folder.join(format!("agent{machine}.toml")), "")
            .expect("the file is written");
    }
    // Agents with the same seeds found only one store. Each list has its majority on its own side.
    let seeds = |machine| if small.contains(&machine) { [VICTIM, 4, 1] } else { [1, 2, VICTIM] };
    let _agents: Vec<Process> = (1..=5).map(|it| agent(&fleet, it, &seeds(it))).collect();
    wait_for_keepers(&fleet, 1, 3);
    fleet.says(1, "kv set store large");
    declare_all(&fleet, &small);
    start_handler(&fleet);
    let before = Journal::read(&fleet);
    for machine in &small {
        plug(&fleet, *machine, 0);
    }
    wait_for("the small store gives way", || fleet.says(4, "kv get store") == "large\n");
    wait_for_new_terms(&fleet, &before, &small);
    wait_until_handled(&fleet);
}

#[test]
fn a_failed_demotion_of_a_primary_raises_an_alarm_and_is_retried() {
    let Some(fleet) = Fleet::new("stuck", 1) else { return };
    let _teardown = Teardown(&fleet, 1);
    let _agent = agent(&fleet, 1, &[1]);
    let hooks = format!("promote = 'sh {SCRIPT} start 1', demote = 'sh {SCRIPT} stop 1'");
    declare(&fleet, 1, "ledger", &format!("port = 1\npack = {{ {hooks} }}"));
    wait_for("there is a primary", || Journal::read(&fleet).primary().is_some());
    let stuck = fleet.folder.join("stuck-1");
    fs::write(&stuck, "").expect("the folder is writable");
    fleet.says(1, "service drain ledger --no-wait");
    let has_alarm = || fleet.http(1, "/v1/alarms").1.contains("ledger may still be a primary");
    wait_for("the alarm is raised", has_alarm);
    fs::remove_file(stuck).expect("the file is removed");
    wait_for("it is demoted", || Journal::read(&fleet).primary().is_none() && !has_alarm());
}
