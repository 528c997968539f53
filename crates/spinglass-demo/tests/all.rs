//! The program behind `cargo demo`, as a user runs it.

use std::process::{Command, Stdio};

use serde_json::Value;

fn demo(arguments: &str) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass-demo"));
    command.args(arguments.split(' ')).stdin(Stdio::null());
    command
}

/// Runs the demo with five members, of which three are healthy receivers. Returns its report.
fn verified_by_three(arguments: &str) -> Value {
    let mut demo = demo(arguments);
    let output = demo.args(["--members", "5", "--json", "--svg", "/dev/null"]).output();
    let output = output.expect("the program that cargo built runs");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).expect("the report is JSON");
    assert_eq!((&report["healthy"], &report["verified"]), (&3.into(), &3.into()), "{report}");
    report
}

#[test]
fn every_healthy_member_verifies_its_copy() {
    assert_eq!(verified_by_three("--seconds 2")["file_bytes"], 2 << 20);
}

#[test]
fn every_healthy_member_verifies_its_copy_across_emulated_continents() {
    let report = verified_by_three("--wan --seconds 4");
    let bytes = report["links"].as_array().unwrap().iter().map(|it| it["bytes"].as_u64().unwrap());
    assert!(bytes.sum::<u64>() > 2 * report["file_bytes"].as_u64().unwrap(), "{report}");
}

#[test]
fn the_console_is_forwarded_to_the_full_program_with_all_options() {
    let output = demo("--members 4 --console --loss 0.1").env("CARGO", "echo").output().unwrap();
    let arguments = String::from_utf8_lossy(&output.stdout);
    assert!(arguments.starts_with("run --release --package spinglass-cli "), "{output:?}");
    assert!(arguments.ends_with(" -- demo --members 4 --console --loss 0.1\n"), "{output:?}");
    assert!(String::from_utf8_lossy(&output.stderr).contains("first build"), "{output:?}");
}

#[test]
fn without_cargo_the_console_fails_and_names_the_command_that_has_it() {
    let output = demo("--console").env_remove("CARGO").output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("`spinglass demo --console`"), "{error}");
}
