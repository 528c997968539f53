//! The MQTT broker with real agents and clients, in namespaces of their own.
//!
//! Each script also runs alone, as root: `python3 -B SCRIPT BINARY [PART OF A NAME ...]`.
//! `compare.py` needs the Python in `target/clients`. No test runs `benchmark.py`.

use std::process::Command;

use crate::machines::require::{Need, clients, require};

#[test]
fn three_libraries_get_the_results_of_mosquitto_or_a_documented_difference() {
    run("compare.py", &["mosquitto", "mosquitto_pub", "mosquitto_passwd", "node", "openssl"]);
}

#[test]
fn each_statement_of_the_standards_holds_or_is_listed() {
    run("standards.py", &["mosquitto_passwd", "openssl"]);
}

#[test]
fn retained_messages_and_wills_survive_kills_and_partitions() {
    run("failures.py", &[]);
}

#[test]
fn agents_act_as_one_broker_and_share_topics_with_native_clients() {
    run("fleet.py", &["mosquitto_passwd", "openssl"]);
}

#[test]
fn limits_hold_and_bad_clients_harm_no_others() {
    run("limits.py", &[]);
}

fn run(script: &str, programs: &[&str]) {
    let mut needs = vec![Need::Namespaces, Need::Clients];
    needs.extend(programs.iter().copied().map(Need::Program));
    if !require(&needs) {
        return;
    }
    let python = clients().expect("they are required").join("bin/python");
    let script = format!("{}/tests/mqtt/{script}", env!("CARGO_MANIFEST_DIR"));
    let arguments = ["-B", &script, env!("CARGO_BIN_EXE_spinglass")];
    let output = Command::new(python).args(arguments).output().expect("Python starts");
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}
