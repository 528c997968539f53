//! Answers of a running agent: by HTTP, by commands with `--json`, by SQL, and its metrics.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value as Json;
use spinglass_testbed::wait_for;

use super::running::HttpAgent;
use super::{Folder, hold, shape, spinglass};

/// The HTTP path of a query for all hosts with all their attributes.
const HOSTS: &str = "/v1/query?sql=SELECT+*+FROM+hosts";
/// The GET routes whose responses are compared with earlier releases, once the test fleet has
/// converged.
const READ: [&str; 16] = [
    "/healthz",
    "/readyz",
    "/v1/agent",
    "/v1/stats",
    "/v1/members",
    "/v1/zones",
    "/v1/zones/",
    "/v1/zones/eu",
    HOSTS,
    "/v1/query?sql=SELECT+id+FROM+hosts&zone=/eu&within_ms=2000",
    "/v1/summaries",
    "/v1/summaries?zone=/",
    "/v1/topics",
    "/v1/topics/news?json=true&buffered=true",
    "/v1/topics/news?where=price%3E1&buffered=true&json=true",
    "/v1/topics/%23?json=true&buffered=true",
];

/// The non-GET requests whose responses are compared with earlier releases, as method, path and
/// body.
const CHANGE: [(&str, &str, &str); 5] = [
    ("PATCH", "/v1/self", r#"{"rack": 7, "tags": ["a"], "up": true}"#),
    (
        "PUT",
        "/v1/summaries",
        r#"{"zone": "/", "name": "racks", "sql": "SELECT MAX(rack) AS rack FROM zone",
            "seconds": 3600}"#,
    ),
    ("POST", "/v1/explain", r#"{"zone": "/", "sql": "SELECT MAX(rack) AS rack FROM zone"}"#),
    ("POST", "/v1/topics/news?keep=3", "first"),
    ("POST", "/v1/topics/news?for_all=true", "second"),
];

/// The commands that need a running agent and whose JSON output is compared with earlier releases.
const ASK: [&[&str]; 14] = [
    &["table"],
    &["table", "show", "/eu"],
    &["table", "set", "weight", "3"],
    &["table", "get", "rack"],
    &["query", "SELECT * FROM hosts"],
    &["summary", "install", "most", "SELECT MAX(weight) AS weight FROM zone", "--for", "1h"],
    &["summary", "list"],
    &["summary", "explain", "most"],
    &["summary", "remove", "most"],
    &["members"],
    &["doctor"],
    &["keys", "show"],
    &["respond", "list"],
    &["leave"],
];

/// The commands that need no agent and whose JSON output is compared with earlier releases.
const ALONE: [&str; 10] = [
    "keygen --group group.key --identity me.key --public me.pub",
    "ca init example.org --dir ca",
    "ca certify-zone /usa --ca ca --dir usa",
    "ca issue /usa/n1 --ca usa --out n1",
    "ca verify n1.crt --root ca/ca.crt",
    "ca revoke n1.crt --ca usa",
    "ca show n1.crt ca/ca.crt usa/revoked.crl",
    "plan --members 1000 --loss 0.05 --reliability 1e-9",
    "policy show --policy policy.toml",
    "man man1",
];

const POLICY: &str = "[[rule]]\nwho = \"spiffe://example.org/**\"\nallow = [\"join /**\"]\n";

/// Starts two agents in two regions, and checks their HTTP, metrics, SQL and CLI output against the
/// fields recorded from earlier releases.
#[test]
fn agent_responses_keep_all_fields_of_earlier_releases() {
    let folder = Folder::new("answers");
    let first = HttpAgent::start(
        &folder,
        "web1",
        &["--region", "/usa", "--seeds", "127.0.0.1:1", "--set", "role=db", "--dns", "127.0.0.1:0"],
    );
    let seeds = ["--region", "/eu", "--no-facts", "--seeds", first.at("address")];
    let second = HttpAgent::start(&folder, "db1", &seeds);
    let knows_both = |agent: &HttpAgent| agent.json("/v1/zones/")["summary"]["nmembers"] == 2;
    wait_for("both agents know each other", || knows_both(&first) && knows_both(&second));
    wait_for("the agent is ready", || first.http("GET", "/readyz", "").0 == 200);

    let mut found = BTreeSet::new();
    shape("agent --json", &first.started, &mut found);
    for (method, path, body) in CHANGE {
        let (status, body) = first.http(method, path, body);
        assert!(status < 300, "{method} {path}: {status} {body}");
        let place =
            format!("{method} {}", path.split('?').next().expect("a split has a first part"));
        found.insert(format!("{place} {status}"));
        if let Ok(json) = serde_json::from_str(&body) {
            shape(&place, &json, &mut found);
        }
    }
    // An agent shows new attributes at once, and others find them with its next row.
    let found_by = |agent: &HttpAgent| agent.json(HOSTS)["rows"].to_string();
    let has = |name: &str| found_by(&first).contains(name) && found_by(&second).contains(name);
    wait_for("hosts have facts and new attributes", || has("memory_used") && has("rack"));
    let proved = || first.json("/v1/zones/")["summary"]["&functions"].is_string();
    wait_for("the root's summary names the functions that made it", proved);
    read(&first, &second, &mut found);
    hold("http.txt", "Answers by HTTP: the names and types of their values.", &found);

    let is_measured = || first.json("/v1/paths")[0]["rtt"].is_number();
    wait_for("the path to the other region is measured", is_measured);
    hold("metrics.txt", "Metrics, their kinds and labels.", &metrics(&first));
    hold("sql.txt", "Columns of the tables that SQL clients see.", &columns(&first));

    let mut found = BTreeSet::new();
    for words in ASK {
        let printed = first.run(&[words, &["--json"]].concat());
        let json = serde_json::from_str(&printed);
        let json: Json = json.unwrap_or_else(|error| panic!("{words:?}: {error}: {printed}"));
        let name = words.iter().take_while(|word| word.bytes().all(|it| it.is_ascii_lowercase()));
        let name: Vec<&str> = name.copied().take(2).collect();
        shape(&name.join(" "), &json, &mut found);
        if words.starts_with(&["table", "set"]) {
            wait_for("hosts have the weight", || found_by(&first).contains("weight"));
        }
    }
    std::fs::write(folder.0.join("policy.toml"), POLICY).expect("the file is written");
    for words in ALONE {
        let json = serde_json::from_str(&folder.run(&format!("{words} --json")));
        let name: Vec<&str> = words.split(' ').take(2).collect();
        shape(&name.join(" "), &json.expect("valid JSON"), &mut found);
    }
    hold("json.txt", "Output of commands with --json: the names and types of values.", &found);
}

/// Requests every route in `READ` and the static pages, and adds the response fields and documented
/// routes to `found`.
fn read(agent: &HttpAgent, other: &HttpAgent, found: &mut BTreeSet<String>) {
    for path in READ {
        let route = path.split('?').next().expect("a split has a first part");
        let json = if path.contains("/news") || path.contains("/%23") {
            // The own messages of an agent are kept for others.
            serde_json::from_str(&other.event(path)).expect("valid JSON")
        } else {
            agent.json(path)
        };
        shape(&format!("GET {route}"), &json, found);
    }
    for path in ["/", "/console.css", "/console.js", "/openapi.json", "/metrics"] {
        assert_eq!(agent.http("GET", path, "").0, 200, "{path}");
        found.insert(format!("GET {path}"));
    }
    let problem = serde_json::from_str(&agent.http("GET", "/v1/zones/mars", "").1);
    shape("problem", &problem.expect("valid JSON"), found);
    let document = agent.json("/openapi.json");
    let paths = document["paths"].as_object().expect("`paths` is an object");
    for (path, methods) in paths {
        for (method, about) in methods.as_object().into_iter().flatten() {
            let route = format!("{} {path}", method.to_uppercase());
            for parameter in about["parameters"].as_array().into_iter().flatten() {
                let name = parameter["name"].as_str().expect("a parameter has a name");
                found.insert(format!("{route} ?{name}"));
            }
            found.insert(route);
        }
    }
}

/// Scrapes `/metrics` and returns the metric names with their types and labels, but no values.
pub(super) fn metrics(agent: &HttpAgent) -> BTreeSet<String> {
    let (status, text) = agent.http("GET", "/metrics", "");
    assert_eq!(status, 200, "{text}");
    let kinds = text.lines().filter_map(|line| line.strip_prefix("# TYPE "));
    let samples = text.lines().filter(|line| !line.starts_with('#'));
    let samples = samples.filter_map(|line| line.rsplit_once(' ').map(|(name, _)| name));
    kinds.chain(samples).map(str::to_owned).collect()
}

/// Returns the table, name and type of every column in the agent's public SQL schema.
fn columns(agent: &HttpAgent) -> BTreeSet<String> {
    let (host, port) = agent.at("sql").rsplit_once(':').expect("an address has a port");
    let sql = "SELECT table_name, column_name, data_type FROM information_schema.columns \
               WHERE table_schema = 'public'";
    let output = Command::new("psql")
        .args(["-X", "-A", "-t", "-F", " ", "-h", host, "-p", port, "-U", "me", "-c", sql])
        .output()
        .expect("psql is installed");
    assert!(output.status.success(), "{}", super::said(&output));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    text.lines().map(str::to_owned).collect()
}

/// Checks the exit codes that scripts rely on: 0 for success, 1 for failure and 2 for a usage
/// error.
#[test]
fn exit_codes_are_unchanged_from_earlier_releases() {
    let folder = Folder::new("codes");
    let code = |words: &str| {
        let output = spinglass().args(words.split(' ')).current_dir(&folder.0).output();
        output.expect("spinglass runs").status.code()
    };
    std::fs::write(folder.0.join("policy.toml"), POLICY).expect("the file is written");
    let check = "policy check --policy policy.toml --who spiffe://example.org/usa/n1 --action";
    assert_eq!(code(&format!("{check} rotate")), Some(1), "denied");
    assert_eq!(code("policy show --policy policy.toml"), Some(0), "done");
    assert_eq!(code("members"), Some(1), "there is no agent");
    assert_eq!(code("agent --no-such-option"), Some(2), "wrong usage");
}
