//! The benchmarks between network namespaces: what they count and leave behind, not how fast it is.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::machines::require::{Need, require};

const LAB: &str = env!("CARGO_BIN_EXE_spinglass-lab");
const SPINGLASS: &str = env!("CARGO_BIN_EXE_spinglass");

fn lab(words: &str) -> Command {
    let mut command = Command::new(LAB);
    command.args(words.split(' ')).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn namespaces_of(process: u32) -> usize {
    let all = Command::new("ip").args(["netns", "list"]).output().expect("ip runs").stdout;
    String::from_utf8_lossy(&all).matches(&format!("spinglass-{process}-")).count()
}

fn report(command: &mut Command) -> Value {
    let child = command.args(["--network", "bridge", "--json"]).spawn().expect("spinglass runs");
    let process = child.id();
    let output = child.wait_with_output().expect("the process exits");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(namespaces_of(process), 0);
    serde_json::from_slice(&output.stdout).expect("the report is JSON")
}

#[test]
fn benchmark_members_on_a_network_bridge_use_unicast_and_mtu_sized_datagrams() {
    if !require(&[Need::Namespaces]) {
        return;
    }
    let words = "bench multicast --members 2 --latency-only --latency-messages 5 --seconds 0.1";
    let row = &report(&mut lab(words))[0];
    assert_eq!(row["mode"], "unicast trees");
    assert!(row["datagram_bytes"].as_u64().unwrap() <= 1472, "{row}");
    assert_eq!(row["latency_samples"], 5);
    assert!(row["raw_udp"]["arrived_share"].as_f64().unwrap() > 0.0, "{row}");
}

#[test]
fn library_cli_http_and_baseline_benchmark_runs_deliver_all_messages() {
    if !require(&[Need::Namespaces, Need::Program("setpriv")]) {
        return;
    }
    let words = "lab opponents cost --members 2 --seconds 0.1 --through library,commands,http";
    let report = report(lab(words).args(["--baseline", SPINGLASS]));
    let runs = report["runs"].as_array().unwrap();
    let roles: Vec<&Value> = runs.iter().map(|run| &run["role"]).collect();
    assert_eq!(roles, ["ours", "ours", "ours", "baseline"]);
    assert!(runs.iter().all(|run| run["delivered_share"] == 1.0), "{report}");
}

#[test]
fn a_benchmark_in_which_all_members_send_counts_each_message_once() {
    if !require(&[Need::Namespaces, Need::Program("setpriv")]) {
        return;
    }
    let words = "lab opponents eager --members 3 --seconds 0.005 --size 100 --all-send";
    let report = report(lab(words).args(["--through", "library,http"]));
    for path in 0..2 {
        assert_eq!(report["ours"][path]["delivered_share"], 1.0, "{report}");
    }
}

#[test]
fn a_limited_link_caps_the_rate_and_the_busiest_link_is_reported() {
    if !require(&[Need::Namespaces]) {
        return;
    }
    let report = report(&mut lab("lab opponents eager --members 2 --seconds 2 --link 1"));
    let figure = |name: &str| report["ours"][0][name].as_f64().unwrap();
    // The link carries 122 messages a second, after a burst of 96.
    assert!(figure("messages_per_second") < 122.0 + 96.0 / 2.0, "{report}");
    // The sender's link carries each message, and the receiver's only acknowledgments.
    assert!(figure("busiest_bytes_per_message") > 1024.0, "{report}");
}

#[test]
fn an_interrupted_benchmark_removes_its_network_namespaces() {
    if !require(&[Need::Namespaces]) {
        return;
    }
    let words = "lab opponents cost --network bridge --members 2 --rate 1 --seconds 60";
    let mut child = lab(words).spawn().unwrap();
    let mut progress = BufReader::new(child.stderr.take().unwrap()).lines();
    assert!(progress.any(|line| line.unwrap().contains("2 members")));
    let before = namespaces_of(child.id());
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    assert_eq!((before, namespaces_of(child.id())), (3, 0));
}

#[test]
fn a_bridge_benchmark_without_privileges_fails_and_asks_for_root() {
    if !require(&[Need::Namespaces, Need::Program("setpriv")]) {
        return;
    }
    let mut command = Command::new("setpriv");
    command.args(["--bounding-set=-sys_admin", "--inh-caps=-sys_admin", LAB]);
    let output = command.args(["bench", "udp", "--network", "bridge"]).output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("run as root"), "{error}");
}

#[test]
fn invalid_benchmark_options_are_rejected_with_the_reason() {
    for (words, reason) in [
        ("lab opponents rate --all-send", "only for eager"),
        ("lab opponents eager --link 25", "--link needs --network bridge"),
        ("lab opponents eager --through http", "needs --network bridge"),
        ("lab opponents asleep --network bridge --through http", "neither asleep"),
        ("lab opponents eager --network bridge --through http --size 41", "42 or more"),
        ("lab opponents eager --baseline nowhere", "no such file"),
        ("bench multicast --network bridge --datagram 1473", "at most 1472"),
    ] {
        let output = lab(words).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && error.contains(reason), "{words}: {error}");
    }
}
