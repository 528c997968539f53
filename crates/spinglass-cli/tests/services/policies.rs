//! Policies in SQL and as programs, at agents that are processes.

use std::fs;

use serde_json::Value;
use spinglass_testbed::{Agent, wait_for};

use super::{folder, refusal};
use crate::agents::start_agent_with;

/// Returns the load-balancing weight of each instance of the service `web` at `agent`, with 0 for
/// instances that clients do not use.
fn weights(agent: &Agent) -> Vec<u64> {
    let shown: Vec<Value> =
        serde_json::from_str(&agent.text(&["service", "show", "web", "--json"]))
            .expect("valid JSON");
    shown
        .iter()
        .map(|it| it["weight"].as_u64().filter(|_| it["used"] == true).unwrap_or(0))
        .collect()
}

fn offer(agent: &Agent, port: &str) {
    assert!(
        agent.ask(&["service", "add", "web", "--port", port, "--check", "none"]).status.success()
    );
}

#[test]
fn a_sql_load_balancing_policy_can_be_previewed_and_then_applies_on_all_agents() {
    let first = start_agent_with("sql1", "/", &["--seeds", "127.0.0.1:1", "--set", "build=1"]);
    let second = start_agent_with("sql2", "/", &["--seeds", &first.address, "--set", "build=3"]);
    offer(&first, "81");
    offer(&second, "82");
    wait_for("both are known", || weights(&first) == [100, 100]);
    let policy = |verb, sql| ["service", "policy", verb, "web", sql];
    let tried = first.text(&policy("try", "SELECT build AS weight FROM instances"));
    assert!(tried.contains("50.0 %  25.0 %") && tried.contains("50.0 %  75.0 %"), "{tried}");
    let misspelt = "SELECT * FROM instances WHERE biuld > 1";
    assert!(first.text(&policy("try", misspelt)).contains("no instance has a value of biuld"));
    assert!(refusal(&first, &policy("set", misspelt)).contains("leaves no instance"));
    assert!(refusal(&first, &policy("set", "SELECT FROM")).contains("line 1"));
    assert_eq!(weights(&first), [100, 100]);

    let newer = "SELECT build AS weight FROM instances WHERE build > 1";
    assert!(first.ask(&policy("set", newer)).status.success());
    wait_for("it holds at the other agent", || weights(&second) == [0, 3]);
    assert!(second.text(&["service", "show", "web"]).contains("the policy leaves it out"));
    assert!(second.text(&["service", "policy", "list"]).contains(newer));
    assert!(!second.text(&["summary", "list"]).contains(newer));
    assert!(second.ask(&["table", "set", "build", "1"]).status.success());
    wait_for("it leaves none, and is ignored", || weights(&first) == [100, 100]);
    assert!(first.text(&["doctor"]).contains("the policy of the service web is ignored"));
    assert_eq!(second.text(&["service", "policy", "remove", "web"]), "removed");
    assert!(refusal(&second, &["service", "policy", "remove", "web"]).contains("no policy"));

    let brief = policy("set", "SELECT 7 AS weight FROM instances");
    let set_for = |time| second.ask(&[&brief[..], &["--for", time]].concat()).status.success();
    assert!(set_for("1h"));
    wait_for("it holds", || weights(&second) == [7, 7]);
    assert!(set_for("2s"));
    wait_for("it lapses", || weights(&second) == [100, 100]);
}

#[test]
fn load_balancing_keeps_the_last_weights_when_the_policy_program_fails() {
    let files = folder("program");
    let (answer, program) = (format!("{files}/answer"), format!("cat {files}/answer"));
    fs::write(&answer, r#"{"weights": [1, 9]}"#).expect("the file is written");
    let words = ["--seeds", "127.0.0.1:1", "--service-policy", &format!("web={program}")];
    let agent = start_agent_with("program", "/", &words);
    offer(&agent, "81");
    offer(&agent, "82");
    wait_for("its answer holds", || weights(&agent) == [1, 9]);
    let trial = ["service", "policy", "try", "web", "--run", &program];
    assert!(agent.text(&trial).contains("90.0 %  90.0 %"));
    fs::write(&answer, "nonsense").expect("the file is written");
    assert!(refusal(&agent, &trial).contains("it must print"));
    assert!(agent.ask(&["table", "set", "rack", "1"]).status.success());
    wait_for("an alarm is raised", || agent.text(&["doctor"]).contains("policy program"));
    assert_eq!(weights(&agent), [1, 9]);
    fs::remove_dir_all(files).expect("the folder is removed");
}
