//! Conventions of the command line: help, aliases, `status`, and errors as JSON.

use std::process::{Command, Output};

use serde_json::Value;
use spinglass_testbed::{Agent, wait_for};

use super::{PROGRAM, Scene, failure, set, status, stdout};

fn run(line: &str) -> Output {
    let mut command = Command::new(PROGRAM);
    command.args(line.split(' ')).env("SPINGLASS_SOCKET", "no-such-agent.sock").output().unwrap()
}

fn ask(agent: &Agent, line: &str) -> Output {
    agent.ask(&line.split(' ').collect::<Vec<_>>())
}

fn overview(agent: &Agent) -> Value {
    serde_json::from_slice(&ask(agent, "status --json").stdout).unwrap()
}

#[track_caller]
fn assert_error(output: &Output, exit_code: i32, code: &str) {
    let text = String::from_utf8_lossy(&output.stderr);
    let json: Value = serde_json::from_str(&text).expect(&text);
    assert_eq!(json["error"]["code"], code, "{text}");
    assert!(json["error"]["message"].is_string() && output.stdout.is_empty(), "{text}");
    assert_eq!(output.status.code(), Some(exit_code), "{text}");
}

#[test]
fn help_has_section_headings_and_the_version_command_matches_the_flag() {
    let help = stdout(run("--help"));
    assert!(help.starts_with("Spinglass ") && help.contains("\nMessaging:\n  send, pub"), "{help}");
    assert!(stdout(run("agent --help")).contains("\nSecurity:\n"));
    assert!(stdout(run("send --json --help")).contains("\nDelivery:\n"));
    assert_eq!(stdout(run("version")), stdout(run("--version")));
}

#[test]
fn the_data_directory_is_created_and_persists_the_store_across_a_restart() {
    let scene = Scene::new("data-dir");
    let directory = scene.folder.join("var/lib/data");
    let options = ["--data-dir", directory.to_str().unwrap(), "--keep-identity"];
    let agent = scene.named_agent(0, &options);
    for line in ["kv put a 1", "kv put b 2", "kv put c 3", "kv del a", "kv rm b", "leave"] {
        stdout(ask(&agent, line));
    }
    assert!(directory.join("state.key").is_file());
    let agent = scene.named_agent(1, &options);
    let keys: Vec<Value> = serde_json::from_str(&stdout(ask(&agent, "kv ls --json"))).unwrap();
    assert_eq!(keys.iter().map(|entry| &entry["key"]).collect::<Vec<_>>(), ["c"]);
    scene.agent(2, &["--join", &agent.address]).wait_for("/", "nmembers", "2");
}

#[test]
fn pub_accepts_a_message_argument_and_sub_prints_a_hint_for_nats_wildcards() {
    let scene = Scene::new("argument");
    let agent = scene.agent(0, &[]);
    let recv = ["sub", "--buffered", "--count", "1", "news", "orders.*"];
    let mut subscriber = scene.start("out", &mut scene.spinglass(&agent, &recv));
    stdout(agent.ask(&["pub", "--keep", "1", "--members", "3", "news", "two\nlines"]));
    assert!(subscriber.finish().success());
    assert_eq!(scene.read("out"), "two\nlines\n");
    assert!(scene.read("out.err").contains("\"orders/+\""));
}

#[test]
fn an_oversized_input_line_is_identified_in_the_error() {
    let scene = Scene::new("oversized");
    let agent = scene.agent(0, &[]);
    let input = format!("one\n\n{}", "x".repeat(spinglass::MESSAGE_BYTES_MAX + 1));
    let error = failure(scene.feed(&agent, &["send", "news"], input.as_bytes()));
    assert!(error.contains("line 3 is too large"), "{error}");
}

#[test]
fn with_the_json_flag_cli_errors_are_printed_as_json_with_a_code() {
    for line in ["--json nonsense", "kv get --json", "agent --json --pace fast", "lab --json x"] {
        assert_error(&run(line), 2, "usage");
    }
    for line in ["status --json", "kv ls --json", "lock --json a -- true"] {
        assert_error(&run(line), 1, "no_agent");
    }
    assert!(failure(run("lock a -- echo --json")).starts_with("spinglass: "));
    let scene = Scene::new("codes");
    let agent = scene.agent(0, &[]);
    set(&agent, "taken", "yes");
    for (line, code) in [
        ("kv get missing", "not_found"),
        ("kv cas taken 0 no", "conflict"),
        ("service remove missing", "not_found"),
        ("table get missing", "not_found"),
        ("table set ! 1", "invalid"),
        ("query nonsense", "invalid"),
        ("send a/+ hello", "invalid"),
    ] {
        assert_error(&ask(&agent, &format!("{line} --json")), 1, code);
    }
    let nested = ["lock", "a", "--", PROGRAM, "lock", "a", "--try", "--json", "--", "true"];
    assert_error(&scene.spinglass(&agent, &nested).output().unwrap(), 1, "conflict");
}

#[test]
fn status_reports_services_and_does_not_bootstrap_the_store() {
    let scene = Scene::new("status");
    let agent = scene.agent(0, &[]);
    wait_for("the agent has started", || overview(&agent)["status"] == "ok");
    let text = stdout(ask(&agent, "status"));
    assert!(text.contains(&format!("status0 at {}", agent.address)), "{text}");
    assert!(text.contains("1 alive in the fleet, 0 failed"), "{text}");
    assert_eq!(status(&agent)["availability"], "unused");
    stdout(ask(&agent, "service add web --port 1 --check ttl:1h"));
    stdout(ask(&agent, "service report web fail"));
    wait_for("the service is down", || agent.text(&["status"]).contains("web has no healthy"));
    failure(ask(&agent, "status"));
    stdout(ask(&agent, "service add web --port 2 --check none"));
    wait_for("one instance is healthy", || overview(&agent)["status"] == "degraded");
    stdout(ask(&agent, "status"));
}

#[test]
fn status_still_responds_and_reports_failing_when_the_store_loses_quorum() {
    let scene = Scene::new("status-quorum");
    let [agent, second, third] = scene.fleet(&[]);
    assert_eq!(overview(&agent)["members"]["alive"], 3);
    drop((second, third));
    wait_for("the quorum is lost", || overview(&agent)["store"]["usable"] == false);
    let report = overview(&agent);
    assert!(report["status"] == "failing" && report["services"].is_array(), "{report}");
    failure(ask(&agent, "status"));
}
