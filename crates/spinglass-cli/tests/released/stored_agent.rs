//! The files that agents keep since 0.1.4: directives, waiting jobs, failed machines, the copy of a
//! store, and replicas of MQTT sessions. `make.py` of that release made them.

use std::fs;
use std::process::Command;

use serde_json::Value as Json;
use spinglass_testbed::wait_for;

use super::running::HttpAgent;
use super::stored_state::Stored;
use super::{for_releases_since, said};

const FIRST: &str = "dff61fb9";

fn json(agent: &HttpAgent, words: &[&str]) -> Json {
    serde_json::from_str(&agent.run(words)).expect("valid JSON")
}

fn texts(list: &Json) -> Vec<&str> {
    let items = list.as_array().expect("a JSON array").iter();
    items.map(|item| item.as_str().expect("a JSON string")).collect()
}

#[test]
fn directives_saved_by_an_earlier_release_apply() {
    for_releases_since(FIRST, apply_directives);
}

fn apply_directives(release: &str) {
    let stored = Stored::restore(release, "directives", "directives");
    let copy = |name: &str| {
        let path = stored.folder().copy(&format!("{release}/stored/directives/{name}"));
        path.display().to_string()
    };
    let (certificate, trust, policy) = (copy("d1.crt"), copy("ca.crt"), copy("policy.toml"));
    let identity = stored.folder().0.join("state.key").display().to_string();
    let mut options = vec!["--identity", &identity, "--certificate", &certificate];
    options.extend(["--trust", &trust, "--policy", &policy]);
    // The second start opens the file as today's agent has left it.
    for _ in 0..2 {
        let agent = stored.start_with(&options).remove(0);
        assert_eq!(json(&agent, &["respond", "list", "--json"]), stored.expected()["directives"]);
        assert_eq!(json(&agent, &["keys", "show", "--json"])["epoch"], stored.expected()["epoch"]);
        // The signed rules hold although a file may no longer have them, and `hash/#` now denies.
        for topic in ["stars/a", "hash/a"] {
            let output = agent.ask(&["item", "list", topic]);
            assert!(said(&output).contains(&format!("subscribe {topic}")), "{}", said(&output));
            assert!(!output.status.success(), "{topic}");
        }
        stored.assert_undamaged();
    }
}

#[test]
fn jobs_saved_by_an_earlier_release_reach_their_queue_group() {
    for_releases_since(FIRST, |release| {
        let stored = Stored::restore(release, "jobs", "jobs");
        let agent = stored.start().remove(0);
        stored.assert_undamaged();
        let jobs = texts(&stored.expected()["jobs"]);
        let count = jobs.len().to_string();
        let received = agent.text(&["recv", "orders", "--queue", "billing", "--count", &count]);
        assert_eq!(Vec::from_iter(received.lines()), jobs);
    });
}

#[test]
fn failed_machines_saved_by_an_earlier_release_are_listed() {
    for_releases_since(FIRST, |release| {
        let stored = Stored::restore(release, "failures", "failures");
        let agent = stored.start().remove(0);
        wait_for("the machine is listed", || agent.json("/v1/down")[0]["name"] == "f2");
        assert_eq!(agent.json("/v1/down")[0]["attributes"]["rack"], 7);
        stored.assert_undamaged();
    });
}

#[test]
fn the_store_is_recovered_from_the_copy_of_an_earlier_release() {
    for_releases_since(FIRST, |release| {
        let stored = Stored::restore(release, "displaced", "copy");
        // Without the log, the keys can only come from the copy.
        fs::remove_file(stored.folder().0.join("state.store")).expect("the log is removed");
        recover(&stored);
    });
}

#[test]
fn the_store_is_recovered_from_a_stale_log_of_an_earlier_release() {
    for_releases_since(FIRST, |release| recover(&Stored::restore(release, "displaced", "stale")));
}

fn recover(stored: &Stored) {
    let agent = stored.start().remove(0);
    wait_for("the store is recovered", || agent.ask(&["kv", "recover", "--yes"]).status.success());
    stored.assert_keys(&agent);
}

#[test]
fn the_replica_of_an_mqtt_session_of_an_earlier_release_is_resumed() {
    for_releases_since(FIRST, |release| {
        let stored = Stored::restore(release, "replica", "replica");
        let broker = stored.start_with(&["--mqtt", "127.0.0.1:0", "--mqtt-anonymous"]).remove(0);
        stored.assert_undamaged();
        let expected = texts(&stored.expected()["received"]);
        let mut subscriber = Command::new("mosquitto_sub");
        subscriber.args(["-h", "127.0.0.1", "-p", broker.port("mqtt"), "-V", "5", "-q", "1"]);
        subscriber.args(["-c", "-x", "604800", "-i", "roaming", "-t", "none"]);
        // The time limit only ends the wait for a message that is lost.
        subscriber.args(["-C", &expected.len().to_string(), "-W", "180"]);
        let output = subscriber.output().expect("mosquitto's clients are installed");
        assert_eq!(Vec::from_iter(said(&output).lines()), expected);
    });
}
