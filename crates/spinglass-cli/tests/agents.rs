//! Agents as processes on this machine, and the commands that talk to them.

use std::net::UdpSocket;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;
use spinglass_testbed::{Agent, wait_for};

/// `PGOPTIONS` with the longest timeout that an agent allows. A busy machine exceeds the default.
pub(crate) const PATIENT_SQL: (&str, &str) = ("PGOPTIONS", "-c statement_timeout=60s");

pub(crate) fn psql_command() -> Command {
    let mut command = Command::new("psql");
    command.envs([PATIENT_SQL]);
    command
}

pub(crate) fn start_agent(name: &str, region: &str, seeds: &str) -> Agent {
    start_agent_with(name, region, &["--seeds", seeds])
}

/// Starts an agent on loopback, with the attribute `load`.
pub(crate) fn start_agent_with(name: &str, region: &str, more: &[&str]) -> Agent {
    let socket = spinglass_testbed::scratch(format!("{name}.sock"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["join", "--json", "--bind", "127.0.0.1:0"]).args(more);
    command.args(["--name", name, "--region", region, "--set", "load=5", "--socket"]).arg(&socket);
    Agent::start(&mut command).removing(socket)
}

#[test]
fn agents_in_three_regions_share_one_table() {
    let first = start_agent("web1", "/usa/ithaca", "127.0.0.1:1");
    let seed = first.address.as_str();
    let second = start_agent("web2", "/usa/ithaca", seed);
    let third = start_agent("db1", "/usa/boston", seed);
    let fourth = start_agent("fr1", "/eu/paris", seed);
    for agent in [&first, &second, &third, &fourth] {
        agent.wait_for("/", "nmembers", "4");
    }

    let sql = "SELECT MIN(load) AS load FROM zone";
    assert!(third.ask(&["summary", "install", "load", sql]).status.success());
    first.wait_for("/", "load", "5");
    assert!(fourth.ask(&["table", "set", "load", "-0.5"]).status.success());
    for agent in [&first, &second, &third, &fourth] {
        agent.wait_for("/", "load", "-0.5");
    }
    assert_eq!(second.text(&["table", "get", "load", "--zone", "/usa"]), "5");
    let tree = first.text(&["table"]);
    assert!(tree.contains("├─ eu") && tree.contains("└─ usa") && tree.contains("web1 *"), "{tree}");
    let explained = first.text(&["summary", "explain", "load"]);
    assert!(explained.contains("yields   load 5"), "{explained}");
    assert!(first.text(&["summary", "list"]).contains(sql));

    read_beyond_the_path(&first, &fourth);

    assert!(first.ask(&["summary", "remove", "load"]).status.success());
    assert!(fourth.ask(&["leave"]).status.success());
    first.wait_for("/", "nmembers", "3");
    let tree = first.text(&["table"]);
    assert!(!tree.contains("eu") && !first.text(&["summary", "list"]).contains(sql), "{tree}");
}

/// Checks that `first` (in `/usa/ithaca`) and `fourth` (in `/eu/paris`) can read remote zones and
/// query their hosts.
fn read_beyond_the_path(first: &Agent, fourth: &Agent) {
    let paris = first.text(&["table", "show", "/eu/paris"]);
    assert!(paris.starts_with("/eu/paris") && paris.contains("fr1"), "{paris}");
    let ithaca = fourth.text(&["table", "show", "/usa/ithaca"]);
    assert!(ithaca.contains("web1") && ithaca.contains("web2"), "{ithaca}");
    assert_eq!(fourth.text(&["table", "get", "load", "--zone", "/usa/boston"]), "5");

    let query = |agent: &Agent, sql: &str| -> Value {
        let output = agent.ask(&["query", sql, "--json"]);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{sql}: {error}");
        serde_json::from_slice(&output.stdout).expect("valid JSON")
    };
    let all = query(first, "SELECT id, zone, load FROM hosts ORDER BY load, id");
    let ids: Vec<_> =
        all["rows"].as_array().expect("`rows` is an array").iter().map(|row| &row["id"]).collect();
    assert_eq!(ids, ["fr1", "db1", "web1", "web2"]);
    assert_eq!(all["rows"][0]["zone"], "/eu/paris");
    // The summary of the least load rules out every zone, so no zone is asked for a lower one, as
    // soon as each zone's row comes from the function.
    wait_for("no zone is asked", || {
        let none = query(fourth, "SELECT id FROM hosts WHERE load < -1");
        assert_eq!(none["rows"], Value::Array(Vec::new()));
        none["asked"] == 0
    });
    let listed =
        fourth.text(&["query", "SELECT id, load FROM hosts WHERE load = 5", "--zone", "/usa"]);
    assert!(listed.contains("web2") && listed.contains("3 rows"), "{listed}");
}

#[test]
fn a_query_reports_zones_that_do_not_answer() {
    let first = start_agent("here", "/usa", "127.0.0.1:1");
    let second = start_agent("there", "/eu", &first.address);
    first.wait_for("/", "nmembers", "2");
    second.wait_for("/", "nmembers", "2");
    drop(second);
    let output = first.ask(&["query", "SELECT id FROM hosts", "--within", "1"]);
    let (text, error) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert_eq!(output.status.code(), Some(1), "{text}{error}");
    assert!(text.contains("here") && text.contains("0 of 1 zones"), "{text}");
    assert!(error.contains("rows are missing: 1 of the 1 zones"), "{error}");
}

#[test]
fn agents_discover_each_other_by_ip_multicast_without_seeds() {
    // A port of its own keeps this test's group apart.
    let free = UdpSocket::bind("127.0.0.1:0")
        .expect("a port is free")
        .local_addr()
        .expect("the socket is bound")
        .port();
    let group = format!("239.192.77.13:{free}");
    let network = ["--interface", "127.0.0.1", "--multicast", &group];
    let first = start_agent_with("web3", "/usa/ithaca", &network);
    let second = start_agent_with("web4", "/usa/boston", &network);
    for agent in [&first, &second] {
        agent.wait_for("/", "nmembers", "2");
    }
}

#[test]
fn agents_join_by_host_name_and_rejoin_from_saved_peers() {
    let folder = spinglass_testbed::scratch("state");
    std::fs::create_dir_all(&folder).expect("mkdir succeeds");
    let state = folder.to_str().expect("a UTF-8 path");
    let first = start_agent("web5", "/usa/ithaca", "127.0.0.1:1");
    let port = first.address.rsplit(':').next().expect("the address has a port");
    let seeds = format!("localhost:{port}");
    let mut second =
        start_agent_with("web6", "/usa/boston", &["--seeds", &seeds, "--state", state]);
    second.wait_for("/", "nmembers", "2");
    assert!(second.ask(&["leave"]).status.success());
    first.wait_for("/", "nmembers", "1");
    // An agent saves the members that it knows just before it ends.
    second.process.finish();
    drop(second);
    let second = start_agent_with("web6", "/usa/boston", &["--state", state]);
    for agent in [&first, &second] {
        agent.wait_for("/", "nmembers", "2");
    }
    drop(second);
    std::fs::remove_dir_all(&folder).expect("the folder is removed");
}

#[test]
fn files_and_long_summary_functions_are_fetched_across_regions_as_objects() {
    let first = start_agent("doc1", "/usa/ithaca", "127.0.0.1:1");
    let seed = first.address.as_str();
    let second = start_agent("doc2", "/usa/ithaca", seed);
    let third = start_agent("doc3", "/eu/paris", seed);
    for agent in [&first, &second, &third] {
        agent.wait_for("/", "nmembers", "3");
    }

    let scratch = |name: &str| spinglass_testbed::scratch(name);
    let (file, copy) = (scratch("object.bin"), scratch("copy.bin"));
    let content: Vec<u8> = (0..200_000_u32).map(|at| (at.wrapping_mul(at) / 7) as u8).collect();
    std::fs::write(&file, &content).expect("the file is written");
    let name = first.text(&["table", "set", "doc", "--file", file.to_str().expect("a UTF-8 path")]);
    assert!(name.starts_with("object:") && name.ends_with(":200000"), "{name}");
    let sql = "SELECT FIRST(1, doc) AS doc FROM zone";
    assert!(first.ask(&["summary", "install", "doc", sql]).status.success());
    second.wait_for_output(&["table", "get", "doc", "--of", "doc1"], &name);
    third.wait_for_output(&["table", "get", "doc", "--zone", "/", "--of", "usa"], &name);

    let to = copy.to_str().expect("a UTF-8 path");
    let fetched = second.ask(&["table", "get", "doc", "--of", "doc1", "--to", to, "--json"]);
    assert!(fetched.status.success(), "{fetched:?}");
    let report: Value = serde_json::from_slice(&fetched.stdout).expect("valid JSON");
    assert_eq!((&report["bytes"], &report["object"]), (&200_000.into(), &name.as_str().into()));
    assert!(std::fs::read(&copy).expect("the file is read") == content);
    // Its owner dies. An agent that has fetched the object keeps it, also for another continent,
    // and may name it, too.
    assert!(second.ask(&["table", "set", "doc", &name]).status.success());
    drop(first);
    let get = ["table", "get", "doc", "--zone", "/", "--of", "usa", "--to", to];
    let fetched = third.ask(&get);
    assert!(fetched.status.success(), "{fetched:?}");
    assert!(std::fs::read(&copy).expect("the file is read") == content);

    let sql = format!("SELECT MIN(load) AS load FROM zone{}", " ".repeat(4096 - 34));
    let install = third.ask(&["summary", "install", "load", &sql, "--for", "2h"]);
    assert!(install.status.success(), "{install:?}");
    second.wait_for("/", "load", "5");
    assert!(second.text(&["summary", "list"]).contains("load (/, 1h 59m left)"));
    for file in &[file, copy] {
        drop(std::fs::remove_file(file));
    }
}

#[test]
fn rejected_commands_report_the_reason() {
    let agent = start_agent("alone", "/usa", "127.0.0.1:1");
    let refused = |arguments: &[&str], why: &str| {
        let output = agent.ask(arguments);
        let error = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(1), "{arguments:?}: {error}");
        assert!(error.contains(why), "{arguments:?}: {error}");
    };
    refused(&["table", "set", "id", "x"], "is filled in by the agent itself");
    refused(&["table", "set", "a b", "x"], "invalid attribute name");
    refused(&["table", "set", "a", &"x".repeat(800)], "the limit is 707");
    refused(&["table", "show", "/eu"], "there is no zone /eu");
    refused(&["query", "SELECT id FROM host"], "there is one table here: write FROM hosts");
    refused(&["query", "SELECT id FROM hosts", "--zone", "/eu"], "there is no zone /eu");
    refused(&["query", "SELECT id FROM hosts", "--within", "61"], "takes 0 to 60 seconds");
    refused(&["table", "get", "nothing"], "no attribute nothing");
    agent.wait_for_output(&["table", "get", "load"], "5");
    refused(&["table", "get", "load", "--to", "/tmp/x"], "invalid object name \"5\"");
    refused(&["table", "set", "doc", "--file", "/no/such/file"], "cannot read /no/such/file");
    refused(&["summary", "install", "x", "SELECT MAX(load FROM zone"], "line 1, column 17");
    refused(&["summary", "install", "x", "DROP TABLE zone"], "line 1, column 1");
    refused(&["summary", "remove", "x"], "no summary is called");
    refused(&["join"], "an agent listens at");
}

/// A folder of certificates, removed with the test.
struct Papers(PathBuf);

impl Papers {
    fn new(name: &str, policy: &str) -> Self {
        let folder = spinglass_testbed::scratch(name);
        std::fs::create_dir_all(&folder).expect("mkdir succeeds");
        std::fs::write(folder.join("policy.toml"), policy).expect("the file is written");
        let papers = Self(folder);
        papers.run(&["ca", "init", "example.org", "--dir", "ca"]);
        papers
    }

    fn run(&self, arguments: &[&str]) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
        let output = command.current_dir(&self.0).args(arguments).output().expect("spinglass runs");
        assert!(output.status.success(), "{arguments:?}: {output:?}");
    }

    /// Issues a certificate for `name` in `/usa`, and starts an agent with it but without a group
    /// key.
    fn agent(&self, name: &str, seeds: &str) -> Agent {
        self.run(&["ca", "issue", &format!("/usa/{name}"), "--ca", "ca", "--out", name]);
        self.start(name, &["--seeds", seeds])
    }

    /// Starts an agent that has a certificate already.
    fn start(&self, name: &str, more: &[&str]) -> Agent {
        let file = |name: &str| self.0.join(name).display().to_string();
        let (key, certificate) = (file(&format!("{name}.key")), file(&format!("{name}.crt")));
        let (trust, policy) = (file("ca/ca.crt"), file("policy.toml"));
        let papers = ["--identity", &key, "--certificate", &certificate, "--trust", &trust];
        start_agent_with(name, "/usa", &[&papers[..], &["--policy", &policy], more].concat())
    }
}

impl Drop for Papers {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

const OPERATED: &str = r#"
[[rule]]
who = "spiffe://example.org/usa/a1"
allow = ["rotate", "respond", "govern", "install * in /**"]

[[rule]]
who = "spiffe://example.org/**"
allow = ["join /**", "write * in /**"]
"#;

#[test]
fn key_rotation_and_fleet_wide_admin_commands_require_authorization() {
    let papers = Papers::new("directives", OPERATED);
    papers.run(&["ca", "issue", "/usa/a1", "--ca", "ca", "--out", "a1"]);
    let first = papers.start("a1", &["--seeds", "127.0.0.1:1", "--in-memory"]);
    let [second, third] = ["a2", "a3"].map(|name| papers.agent(name, &first.address));
    for agent in [&first, &second, &third] {
        agent.wait_for("/", "nmembers", "3");
    }
    let refused = second.ask(&["keys", "rotate"]);
    assert!(!refused.status.success(), "{refused:?}");
    assert_eq!(third.text(&["keys", "show"]), "epoch 0");
    let given = first.ask(&["keys", "rotate"]);
    let warning = String::from_utf8_lossy(&given.stderr);
    assert!(given.status.success() && warning.contains("in memory alone"), "{given:?}");
    for agent in [&first, &second, &third] {
        agent.wait_for_output(&["keys", "show"], "epoch 1");
    }
    papers.run(&["ca", "revoke", "a3.crt", "--ca", "ca"]);
    let list = papers.0.join("ca/revoked.crl").display().to_string();
    let given = first.ask(&["respond", "revoke", &list]);
    assert!(given.status.success(), "{given:?}");
    second.wait_for("/", "nmembers", "2");
    assert!(first.ask(&["respond", "rekey"]).status.success());
    second.wait_for_output(&["keys", "show"], "epoch 2");
    assert_eq!(third.text(&["keys", "show"]), "epoch 1", "nobody gave it the key");
    let who = "spiffe://example.org/usa/a2";
    assert!(first.ask(&["respond", "quarantine", who, "--for", "1h"]).status.success());
    let standing = first.text(&["respond", "list"]);
    for said in ["epoch 2", "1 revocations", who] {
        assert!(standing.contains(said), "{standing}");
    }
    first.wait_for("/", "nmembers", "1");
    assert!(first.ask(&["respond", "release", who]).status.success());
    second.wait_for("/", "nmembers", "2");
    let again = first.ask(&["respond", "release", who]);
    assert!(String::from_utf8_lossy(&again.stderr).contains("no such directive"), "{again:?}");
    rules_come_and_go(&papers, &first, &second);
    clearing_forgets_functions(&first, &second);
}

#[test]
fn a_revoked_agent_stays_out_after_all_agents_were_killed() {
    let papers = Papers::new("lock-out", &OPERATED.replace("a1", "b1"));
    let file = |name: &str| papers.0.join(name).display().to_string();
    let start = |name: &str, seeds: &str| {
        papers.start(name, &["--seeds", seeds, "--state", &file(&format!("{name}.state"))])
    };
    for name in ["b1", "b2", "b3"] {
        papers.run(&["ca", "issue", &format!("/usa/{name}"), "--ca", "ca", "--out", name]);
    }
    let first = start("b1", "127.0.0.1:1");
    let [absent, revoked] = ["b2", "b3"].map(|name| start(name, &first.address));
    first.wait_for("/", "nmembers", "3");
    drop(absent);
    papers.run(&["ca", "revoke", "b3.crt", "--ca", "ca"]);
    for command in [&["respond", "revoke", &file("ca/revoked.crl")][..], &["respond", "rekey"]] {
        let given = first.ask(command);
        assert!(given.status.success() && given.stderr.is_empty(), "{given:?}");
    }
    drop((first, revoked));
    let saved = std::fs::metadata(file("b1.state.directives")).expect("the file exists");
    assert_eq!(saved.mode() & 0o777, 0o600);

    let first = start("b1", "127.0.0.1:1");
    assert_eq!(first.text(&["keys", "show"]), "epoch 1");
    assert!(first.text(&["respond", "list"]).contains("1 revocations"));
    let [revoked, absent] = ["b3", "b2"].map(|name| start(name, &first.address));
    absent.wait_for_output(&["keys", "show"], "epoch 1");
    wait_for("it has the revocation", || absent.text(&["respond", "list"]).contains("revocations"));
    first.wait_for("/", "nmembers", "2");
    assert_eq!(revoked.text(&["keys", "show"]), "epoch 0");
}

fn rules_come_and_go(papers: &Papers, first: &Agent, second: &Agent) {
    let file = papers.0.join("strict.toml");
    std::fs::write(&file, OPERATED.replace("write * in /**", "write load in /**"))
        .expect("the file is written");
    let strict = file.display().to_string();
    assert!(!second.ask(&["respond", "rules", &strict]).status.success(), "it may not govern");
    assert!(sets_odd(second));
    let given = first.ask(&["respond", "rules", &strict]);
    assert!(given.status.success(), "{given:?}");
    wait_for("rules hold", || !sets_odd(second));
    assert!(first.text(&["respond", "list"]).contains("use 2 rules"));
    assert!(first.ask(&["respond", "rules", "--lift"]).status.success());
    wait_for("rules hold no longer", || sets_odd(second));
}

fn sets_odd(agent: &Agent) -> bool {
    agent.ask(&["table", "set", "odd", "1"]).status.success()
}

fn clearing_forgets_functions(first: &Agent, second: &Agent) {
    let odd = ["summary", "install", "odd", "SELECT MAX(odd) AS odd FROM zone"];
    assert!(!second.ask(&odd).status.success(), "no rule lets it");
    assert!(first.ask(&odd).status.success());
    second.wait_for("/", "odd", "1");
    assert!(first.ask(&["respond", "clear"]).status.success());
    assert!(first.text(&["respond", "list"]).contains("forget what was signed"));
    let lists_odd = |agent: &Agent| agent.text(&["summary", "list"]).contains("odd");
    wait_for("nobody has the function", || !lists_odd(first) && !lists_odd(second));
    second.wait_for("/", "nmembers", "2");
}
