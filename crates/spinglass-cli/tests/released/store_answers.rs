//! Answers about the store, locks, ordered topics and services, which 13de4b8a added.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader};

use serde_json::Value as Json;
use spinglass_testbed::wait_for;

use super::answers::metrics;
use super::running::HttpAgent;
use super::{Folder, hold, shape};

/// The HTTP requests about the store, locks and services to check against earlier releases, in
/// order, as method, path and body.
const REQUESTS: [(&str, &str, &str); 27] = [
    ("PUT", "/v1/kv/config/colour", "blue"),
    ("PUT", "/v1/kv/alive?ttl=3600", "yes"),
    ("GET", "/v1/kv/config/colour", ""),
    ("GET", "/v1/kv/missing", ""),
    ("GET", "/v1/kv", ""),
    ("GET", "/v1/kv?prefix=config/", ""),
    ("DELETE", "/v1/kv/config/colour", ""),
    ("GET", "/v1/locks", ""),
    ("POST", "/v1/locks/backup", ""),
    ("POST", "/v1/ordered/trades", "buy"),
    ("GET", "/v1/ordered", ""),
    ("GET", "/v1/services", ""),
    ("GET", "/v1/services/web", ""),
    ("GET", "/v1/services/web?zone=/", ""),
    ("GET", "/v1/services/orders/route?key=ada", ""),
    ("GET", "/v1/services/orders/partitions", ""),
    ("GET", "/v1/self/services", ""),
    ("GET", "/v1/discovery/prometheus", ""),
    ("GET", "/v1/discovery/traefik", ""),
    ("PUT", "/v1/self/services/jobs", r#"{"port": 8081, "check": "ttl:1h"}"#),
    ("POST", "/v1/self/services/jobs/pass", ""),
    ("POST", "/v1/self/services/jobs/warn", ""),
    ("POST", "/v1/self/services/jobs/fail", ""),
    ("POST", "/v1/self/services/jobs/drain", ""),
    ("POST", "/v1/self/services/jobs/undrain", ""),
    ("DELETE", "/v1/self/services/jobs", ""),
    ("GET", "/v1/alarms", ""),
];

/// The store and service commands whose `--json` output is checked against earlier releases, in the
/// order in which they run.
const COMMANDS: [&str; 15] = [
    "kv set config/size 7",
    "kv cas config/new 0 8",
    "kv get config/size",
    "kv list",
    "kv delete config/size",
    "lock",
    "ordered",
    "service list",
    "service list --own",
    "service show web",
    "service route orders ada",
    "service partitions orders",
    "service drain web --no-wait",
    "service undrain web",
    "service remove web",
];

#[test]
fn store_and_service_responses_keep_all_fields_of_earlier_releases() {
    let folder = Folder::new("store");
    let first = HttpAgent::start(&folder, "web1", &["--no-dns"]);
    let _second = HttpAgent::start(&folder, "web2", &["--no-dns", "--seeds", first.at("address")]);
    wait_for("both agents meet", || first.json("/v1/zones/")["summary"]["nmembers"] == 2);
    wait_for("the store serves", || first.http("PUT", "/v1/kv/first", "1").0 == 200);
    for service in ["web --port 8080 --tag v2", "orders --port 9000 --partitions 4"] {
        let words = format!("service add {service} --check none");
        first.run(&words.split(' ').collect::<Vec<_>>());
    }
    wait_for("the partitions have an owner", || {
        let (status, route) = first.http("GET", "/v1/services/orders/route?key=ada", "");
        status == 200 && json(&route)["owner"].is_object()
    });

    let mut found = BTreeSet::new();
    let mut lock = BufReader::new(first.request("POST", "/v1/locks/backup?wait=true", "")).lines();
    let grant = lock.find(|line| line.as_ref().is_ok_and(|line| line.starts_with('{')));
    shape(
        "lock granted",
        &json(&grant.expect("the lock is granted").expect("a line is read")),
        &mut found,
    );
    shape("watch event", &json(&first.event("/v1/kv?watch=true&prefix=first")), &mut found);
    let is_added = |metric: &String| metric.contains("_ordered_") || metric.contains("_service_");
    found.extend(metrics(&first).into_iter().filter(is_added).map(|it| format!("metric {it}")));
    for (method, path, body) in REQUESTS {
        let (status, body) = first.http(method, path, body);
        found.insert(format!("{method} {path} {status}"));
        if let Ok(json) = serde_json::from_str(&body) {
            shape(&format!("{method} {path}"), &json, &mut found);
        }
    }
    for command in COMMANDS {
        let words: Vec<&str> = command.split(' ').chain(["--json"]).collect();
        shape(command, &json(&first.run(&words)), &mut found);
    }
    hold("store.txt", "Answers about the store, locks and services.", &found);
}

fn json(text: &str) -> Json {
    serde_json::from_str(text).unwrap_or_else(|error| panic!("{error}: {text}"))
}
