//! A PostgreSQL primary with a synchronous standby and a third agent that only votes, by
//! `deploy/postgresql/pack`. Whatever fails, another primary comes, and has every acknowledged row.
//!
//! `PACKS_FAILURES=50` goes through so many failures. The figures are printed as JSON.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use spinglass_testbed::{Process, Signal, raise_priority, wait_for};

use crate::machines::chaos::{Stop, Teardown, number};
use crate::machines::fleet::{Fleet, address};
use crate::machines::require::{Need, require};

const MACHINES: usize = 3;
/// The machine that runs no PostgreSQL server, and whose agent only votes in the store.
const VOTER: usize = 1;

/// The folder with PostgreSQL's server programs.
fn programs() -> Option<PathBuf> {
    let found = fs::read_dir("/usr/lib/postgresql").ok()?;
    let mut found = found.filter_map(|entry| Some(entry.ok()?.path().join("bin")));
    found.find(|folder| folder.join("initdb").exists())
}

/// Returns the code block of the PostgreSQL failover guide that begins with `start`.
fn documented(start: &str) -> &'static str {
    let manual = include_str!("../../../../docs/guides/postgres-failover.md");
    manual[manual.find(start).expect("the manual has the block")..]
        .split("```")
        .next()
        .expect("a split has a first part")
}

fn data(fleet: &Fleet, machine: usize) -> String {
    fleet.folder.join(format!("data{machine}")).display().to_string()
}

fn path(programs: &Path) -> String {
    let ours = Path::new(env!("CARGO_BIN_EXE_spinglass")).parent().expect("the path has a parent");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../deploy/postgresql");
    format!(
        "{script}:{}:{}:{}",
        ours.display(),
        programs.display(),
        std::env::var("PATH").expect("PATH is set")
    )
}

fn as_postgres(fleet: &Fleet, machine: usize, programs: &Path, words: &[&str]) {
    let mut command = fleet.run_at(machine, "setpriv");
    command.args(["--reuid", "postgres", "--regid", "postgres", "--init-groups"]).args(words);
    let output = command.env("PATH", path(programs)).output().expect("the program runs");
    assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Returns a per-test directory for PostgreSQL's Unix sockets, since other tests may run servers on
/// the same ports.
fn sockets(fleet: &Fleet) -> String {
    fleet.folder.join("sockets").display().to_string()
}

/// Initializes the data directory of the first PostgreSQL server, and creates an empty one for the
/// standby.
fn make(fleet: &Fleet, programs: &Path) {
    for folder in [data(fleet, 2), data(fleet, 3), sockets(fleet)] {
        fs::create_dir_all(&folder).expect("mkdir succeeds");
        let owned = Command::new("chown").args(["postgres:postgres", &folder]).status();
        assert!(owned.expect("chown runs").success());
    }
    let folder = data(fleet, 2);
    as_postgres(
        fleet,
        2,
        programs,
        &["initdb", "-D", &folder, "-A", "trust", "-U", "postgres", "-N"],
    );
    let settings = format!(
        "{}unix_socket_directories = '{}'\n",
        documented("listen_addresses"),
        sockets(fleet)
    );
    let file = format!("{folder}/postgresql.conf");
    let old = fs::read_to_string(&file).expect("the file is read");
    fs::write(&file, old + &settings).expect("the file is written");
    let hosts = format!("{folder}/pg_hba.conf");
    let old = fs::read_to_string(&hosts).expect("the file is read");
    fs::write(
        &hosts,
        old + "host all all 10.88.0.0/24 trust\nhost replication all 10.88.0.0/24 trust\n",
    )
    .expect("the file is written");
}

fn agent(fleet: &Fleet, programs: &Path, machine: usize) -> Process {
    let port = port(machine);
    let services = fleet.folder.join(format!("services{machine}"));
    fs::create_dir_all(&services).expect("mkdir succeeds");
    let declared = documented("[service.ledger]").replace("5432", &port.to_string());
    if machine != VOTER {
        fs::write(services.join("ledger.toml"), declared).expect("the file is written");
    }
    let words = format!(
        "agent --bind {0}:7710 --group-key key --name n{machine} --seeds {1} --services-from {2}",
        address(machine),
        address(if machine == 1 { 2 } else { 1 }),
        services.display()
    );
    let mut command = fleet.ours(machine, &words);
    command.env("PGDATA", data(fleet, machine)).env("PGPORT", port.to_string());
    command.env("PGHOST", sockets(fleet));
    command.env("PATH", path(programs));
    fleet.start(machine, command)
}

/// Returns the PostgreSQL port of `machine`. The ports differ because the servers share one
/// directory for Unix sockets.
const fn port(machine: usize) -> u16 {
    5430 + machine as u16
}

/// Returns the machine that runs the PostgreSQL primary, according to the agent on the machine
/// without a database.
fn primary(fleet: &Fleet) -> Option<usize> {
    let shown =
        fleet.ours(VOTER, "service show ledger --json").output().expect("spinglass runs").stdout;
    let shown: Value = serde_json::from_slice(&shown).ok()?;
    let is_it = |it: &&Value| it["used"] == true && it["tags"] == json!(["primary"]);
    let agent = shown.as_array()?.iter().find(is_it)?["agent"].as_str()?.to_owned();
    agent.strip_prefix('n')?.parse().ok()
}

fn sql(fleet: &Fleet, machine: usize, sql: &str) -> Option<String> {
    let mut psql = fleet.run_at(machine, "timeout");
    psql.args(["4", "psql"]);
    let (host, port) = (address(machine), port(machine).to_string());
    psql.args(["-h", &host, "-p", &port, "-U", "postgres", "-AtqXc", sql]);
    psql.env("PGCONNECT_TIMEOUT", "2").env("PGOPTIONS", "-c statement_timeout=3000");
    let output = psql.output().expect("psql is installed");
    // A commit that gives up its wait for the standby succeeds, with a warning: it may be lost.
    let is_acknowledged = output.status.success() && output.stderr.is_empty();
    is_acknowledged.then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// A row whose insertion a PostgreSQL server acknowledged, with the server's machine and the time
/// the insert began.
#[derive(Clone)]
struct Written {
    machine: usize,
    number: usize,
    begun: Instant,
}

/// Inserts rows into the PostgreSQL server on `machine`, primary or not, until `ended` is set.
/// Returns the acknowledged ones.
fn write(fleet: &Fleet, machine: usize, ended: &AtomicBool) -> Vec<Written> {
    let numbers = (machine..).step_by(2).take_while(|_| !ended.load(Ordering::Relaxed));
    let insert = |number| {
        sleep(Duration::from_millis(150));
        let written = Written { machine, number, begun: Instant::now() };
        sql(fleet, machine, &format!("INSERT INTO rows VALUES ({number})")).map(|_| written)
    };
    numbers.filter_map(insert).collect()
}

/// Sends a signal to all processes of a server, if it runs.
fn signal_server(fleet: &Fleet, machine: usize, signal: &str) {
    let read = |file: String| fs::read_to_string(file).unwrap_or_default();
    let file = read(format!("{}/postmaster.pid", data(fleet, machine)));
    let Some(pid) = file.lines().next() else { return };
    let children = read(format!("/proc/{pid}/task/{pid}/children"));
    let mut kill = Command::new("kill");
    kill.args([signal, pid]).args(children.split_whitespace()).output().expect("kill runs");
}

#[test]
fn after_postgresql_failover_the_new_primary_has_every_acknowledged_row() {
    let programs = programs();
    let needs = [Need::Other("a PostgreSQL server", programs.is_some()), Need::Program("setpriv")];
    if !require(&needs) {
        return;
    }
    let programs = programs.expect("PostgreSQL is installed");
    // A primary whose health check times out steps down.
    raise_priority();
    let Some(fleet) = Fleet::new("packs", MACHINES) else { return };
    let open = Command::new("chmod").args(["a+rx"]).arg(&fleet.folder).status();
    assert!(open.expect("chmod runs").success());
    let _teardown = Teardown(&fleet, MACHINES);
    make(&fleet, &programs);
    let folder = data(&fleet, 2);
    let first = port(2).to_string();
    let start = [
        "pg_ctl",
        "start",
        "-D",
        &folder,
        "-w",
        "-s",
        "-o",
        &format!("-p {first}"),
        "-l",
        &format!("{folder}/log"),
    ];
    as_postgres(&fleet, 2, &programs, &start);
    let mut agents: Vec<Process> = (1..=MACHINES).map(|it| agent(&fleet, &programs, it)).collect();
    for machine in 1..=MACHINES {
        fleet.wait_for_members(machine, MACHINES);
    }
    assert!(fleet.ours(VOTER, "kv set postgres/ledger n2").status().expect("kv runs").success());
    wait_for("there is a primary", || primary(&fleet).is_some());
    let ready = |machine: usize| {
        let both = fleet.says(VOTER, "kv get postgres/ledger");
        let groups: Value =
            serde_json::from_str(&fleet.says(VOTER, "ordered --json")).unwrap_or_default();
        // Only with all agents can any one of them be lost.
        let keepers = groups[0]["keepers"].as_array().map_or(0, Vec::len);
        let has_all = both.contains("n2") && both.contains("n3");
        let is_paused = |machine| fleet.says(machine, "ordered --json").contains("\"paused\":true");
        has_all
            && keepers == MACHINES
            && primary(&fleet) == Some(machine)
            && !(1..=MACHINES).any(is_paused)
    };
    wait_for("the standby has all", || ready(2));
    let create = "SET client_min_messages = error; CREATE TABLE IF NOT EXISTS rows (number int)";
    wait_for("the table is created", || sql(&fleet, 2, create).is_some());

    let ended = AtomicBool::new(false);
    let (mut pauses, failures) = (Vec::new(), number("PACKS_FAILURES", 2));
    // Each server, and the time from which on it had to refuse until the other one failed.
    let mut refusals: Vec<(usize, Range<Instant>)> = Vec::new();
    let acknowledged = scope(|scope| {
        let (fleet, ended) = (&fleet, &ended);
        let writers = [2, 3].map(|machine| scope.spawn(move || write(fleet, machine, ended)));
        let ending = Stop(ended);
        for failure in 0..failures {
            // A machine that was cut off rejoins its region later than the store.
            for machine in 1..=MACHINES {
                fleet.wait_for_members(machine, MACHINES);
            }
            let old = primary(fleet).expect("a primary is elected");
            let (new, begun) = (5 - old, Instant::now());
            let link = |state| fleet.namespace(0).ip(&format!("link set p{old} {state}"));
            match failure % 4 {
                0 => signal_server(fleet, old, "-KILL"),
                1 => link("down"),
                2 => agents[old - 1].signal(Signal::STOP),
                _ => {
                    agents[old - 1].signal(Signal::STOP);
                    signal_server(fleet, old, "-STOP");
                }
            }
            wait_for("the other one takes writes", || {
                sql(fleet, new, "INSERT INTO rows VALUES (0)").is_some()
            });
            let taken = Instant::now();
            wait_for("clients find it", || primary(fleet) == Some(new));
            pauses.push(begun.elapsed().as_secs_f64());
            eprintln!("failure {failure}: {:?}", begun.elapsed());
            link("up");
            signal_server(fleet, old, "-CONT");
            agents[old - 1].signal(Signal::CONT);
            wait_for("the former primary follows", || ready(new));
            sleep(Duration::from_secs(1));
            refusals.push((old, taken..Instant::now()));
        }
        drop(ending);
        writers.map(|writer| writer.join().expect("the thread does not panic")).concat()
    });
    let last = primary(&fleet).expect("a primary is elected");
    let mut rows = None;
    wait_for("the primary answers", || {
        rows = sql(&fleet, last, "SELECT number FROM rows");
        rows.is_some()
    });
    let rows = rows.unwrap_or_default();
    let rows: BTreeSet<usize> = rows.lines().filter_map(|line| line.parse().ok()).collect();
    let lost = acknowledged.iter().filter(|it| !rows.contains(&it.number)).count();
    let is_late = |it: &&Written| {
        refusals.iter().any(|(machine, time)| *machine == it.machine && time.contains(&it.begun))
    };
    let late = acknowledged.iter().filter(is_late).count();
    let report = json!({ "failures": failures, "acknowledged": acknowledged.len(), "lost": lost,
        "by_a_former_primary": late, "new_primary_s": pauses });
    println!("\n{report}");
    agents.clear();
    assert!(lost == 0 && late == 0 && acknowledged.len() > 10, "{report}");
}
