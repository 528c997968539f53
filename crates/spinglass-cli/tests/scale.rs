//! Many topics and short-lived senders, with real agents in a network namespace.

use std::process::Command;

use crate::machines::require::{Need, require};

#[test]
fn twenty_thousand_topics_cross_regions_while_the_store_stays_available() {
    run("regions", "20000");
}

#[test]
fn all_messages_arrive_when_ten_short_lived_senders_start_per_second() {
    run("senders", "100");
}

fn run(measurement: &str, count: &str) {
    if !require(&[Need::Namespaces, Need::Program("python3")]) {
        return;
    }
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/scale/measure.py");
    let arguments = ["-B", script, env!("CARGO_BIN_EXE_spinglass"), measurement, "--count", count];
    let output = Command::new("python3").args(arguments).output().expect("Python starts");
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}
