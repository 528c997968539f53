//! Answers about items, requests, MQTT and the store's status, which be049dba added.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

use spinglass_testbed::wait_for;

use super::answers::metrics;
use super::running::HttpAgent;
use super::{Folder, hold, shape};

/// The HTTP requests about items, workers, MQTT and store status to check against earlier releases,
/// in order, as method, path and body.
const REQUESTS: [(&str, &str, &str); 8] = [
    ("PUT", "/v1/items?topic=ships&key=2&ttl=10m", r#"{"speed": 18}"#),
    ("GET", "/v1/items?topic=ships", ""),
    ("DELETE", "/v1/items?topic=ships&key=2", ""),
    ("POST", "/v1/topics/echo/request?timeout=30s", "hello"),
    ("POST", "/v1/topics/echo/request?timeout=30s&all=true", "hello"),
    ("POST", "/v1/topics/unserved/request", "hello"),
    ("GET", "/v1/mqtt/clients", ""),
    ("GET", "/v1/store", ""),
];

/// The CLI commands whose `--json` output is checked against earlier releases, in the order in
/// which they run.
const COMMANDS: [&str; 7] = [
    "item list ships",
    "request echo hello --timeout 30s",
    "request echo hello --timeout 30s --all",
    "kv status",
    "kv export",
    "status",
    "version",
];

#[test]
fn responses_of_the_item_rpc_and_mqtt_apis_keep_all_fields_of_earlier_releases() {
    let folder = Folder::new("messaging");
    let options = ["--no-dns", "--store-expect", "1", "--mqtt", "127.0.0.1:0", "--mqtt-anonymous"];
    let agent = HttpAgent::start(&folder, "web1", &options);
    wait_for("the store serves", || agent.http("PUT", "/v1/kv/first", "1").0 == 200);
    let (host, port) = agent.at("mqtt").rsplit_once(':').expect("an address has a port");
    let session = ["-h", host, "-p", port, "-c", "-i", "sensor", "-t", "news", "-q", "1", "-E"];
    let subscribed = Command::new("mosquitto_sub").args(session).status();
    assert!(subscribed.expect("mosquitto's clients are installed").success());
    agent.http("PUT", "/v1/items?topic=ships&key=1&ttl=10m", r#"{"speed": 12}"#);
    let mut worker = agent.command(&["serve", "echo", "--", "cat"]);
    let mut worker = worker.stderr(Stdio::null()).spawn().expect("the program runs");
    wait_for("the worker serves", || agent.http("POST", "/v1/topics/echo/request", "").0 == 200);

    let mut found = BTreeSet::new();
    let mut describe = |place: &str, text: &str| {
        for json in serde_json::Deserializer::from_str(text).into_iter().map_while(Result::ok) {
            shape(place, &json, &mut found);
        }
    };
    let answers = REQUESTS.map(|(method, path, body)| {
        let (status, body) = agent.http(method, path, body);
        describe(&format!("{method} {path}"), &body);
        format!("{method} {path} {status}")
    });
    for command in COMMANDS {
        describe(command, &agent.run(&command.split(' ').chain(["--json"]).collect::<Vec<_>>()));
    }
    worker.kill().and_then(|()| worker.wait()).expect("the worker runs");
    found.extend(answers);
    let is_added = |metric: &String| metric.contains("_items") || metric.contains("_mqtt_");
    found.extend(metrics(&agent).into_iter().filter(is_added).map(|it| format!("metric {it}")));
    hold("messaging.txt", "Answers about items, requests, MQTT and the store's status.", &found);
}
