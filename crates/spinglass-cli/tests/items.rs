//! Items by the command line, HTTP and SQL, against agents that are processes.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Output, Stdio};

use serde_json::{Value, json};
use spinglass_testbed::{Process, wait_for};

use crate::agents::psql_command;
use crate::machines::require::{Need, require};
use crate::released::Folder;
use crate::released::running::HttpAgent;

fn start_put(agent: &HttpAgent, topic: &str) -> Child {
    let mut command = agent.command(&["item", "put", "--key", "id", "--ttl", "10m", topic]);
    command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
}

fn put(agent: &HttpAgent, topic: &str, lines: &str) -> Output {
    let mut child = start_put(agent, topic);
    child.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

fn ships(speeds: &[(u32, u32)]) -> String {
    speeds
        .iter()
        .map(|(id, speed)| json!({ "id": id, "speed": speed }).to_string() + "\n")
        .collect()
}

/// Runs `sql` against the agent with psql. Returns the result rows, followed by any warnings and
/// errors.
fn psql(agent: &HttpAgent, sql: &str) -> String {
    let url = format!("postgresql://{}", agent.at("sql"));
    let output = psql_command().args(["-XAtq", "-c", sql, &url]).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

#[test]
fn item_put_skips_invalid_lines_and_item_list_escapes_control_characters() {
    let folder = Folder::new("items-lines");
    let agent = HttpAgent::start(&folder, "a", &["--no-dns"]);
    let lines = [
        "\u{feff}{\"id\":1,\"Speed\":17.5,\"at\":[1],\"a b\":2,\"none\":null}\r",
        "",
        "{\"id\":",
        "[1]",
        "{}",
        r#"{"id":1.5}"#,
        r#"{"id":""}"#,
        &json!({ "id": 2, "name": "x".repeat(40_000) }).to_string(),
        r#"{"id":"x\n\u202e"}"#,
    ];
    let output = put(&agent, "t", &lines.join("\n"));
    let errors = String::from_utf8(output.stderr).unwrap();
    let refused = Vec::from_iter(errors.lines().filter_map(|it| it.split(": ").nth(1)));
    assert_eq!(refused, ["line 3", "line 4", "line 5", "line 6", "line 7", "line 8"], "{errors}");
    assert_eq!(output.status.code(), Some(1));
    let listed = agent.run(&["item", "list", "t"]).replace('\t', " ");
    let expected = [r#"t 1 a {"id":1,"speed":17.5}"#, r#"t x\n\u{202e} a {"id":"x\n\u{202e}"}"#];
    assert_eq!(Vec::from_iter(listed.lines()), expected);
    for words in [["watch", "t", "--where=>"], ["delete", "t/#", "1"]] {
        let output = agent.command(&["item", "--json"]).args(words).output().unwrap();
        let error: Value = serde_json::from_slice(&output.stderr).unwrap();
        assert_eq!(error["error"]["code"], "invalid", "{words:?}");
    }
}

#[test]
fn item_watch_and_item_put_continue_after_their_agent_restarts() {
    let folder = Folder::new("items-restart");
    let first = HttpAgent::start(&folder, "a", &["--no-dns"]);
    let start = || HttpAgent::start(&folder, "b", &["--no-dns", "--seeds", first.at("address")]);
    let (second, file) = (start(), folder.0.join("watch"));
    put(&first, "harbour/ships", &ships(&[(1, 20), (2, 20), (3, 20), (4, 20), (5, 1)]));
    let mut watch = second.command(&["item", "watch", "harbour/#", "--where", "speed > 15"]);
    let _watch = Process::spawn(watch.stdout(File::create(&file).unwrap()));
    let mut seen = 0;
    let mut expect = |expected: &[&str]| {
        let mut events = Vec::new();
        wait_for(&format!("{expected:?}"), || {
            let text = fs::read_to_string(&file).unwrap();
            let lines = text.lines().map(|line| Vec::from_iter(line.split('\t')));
            let lines = lines.filter_map(|it| Some(format!("{} {}", it[0], it.get(2)?)));
            events = lines.skip(seen).collect();
            events.len() >= expected.len()
        });
        events.sort();
        assert_eq!(events, expected);
        seen += events.len();
    };
    expect(&["entered 1", "entered 2", "entered 3", "entered 4"]);
    let mut feed = Process::from(start_put(&second, "harbour/ships"));
    let mut input = feed.stdin.take().unwrap();
    for (speed, event) in [(20, "entered 6"), (21, "changed 6"), (1, "left 6")] {
        input.write_all(ships(&[(6, speed)]).as_bytes()).unwrap();
        expect(&[event]);
    }
    let listing = || first.json("/v1/items?topic=harbour/ships&where=speed=1&timeout=0");
    wait_for("the other agent has the last version", || listing()["total"] == 2);

    drop(second);
    put(&first, "harbour/ships", &ships(&[(2, 30), (3, 1), (5, 20)]));
    first.run(&["item", "delete", "harbour/ships", "4", "--json"]);
    input.write_all(ships(&[(7, 20)]).as_bytes()).unwrap();
    let _second = start();
    expect(&["changed 2", "entered 5", "entered 7", "left 3", "left 4"]);
}

#[test]
fn items_can_be_put_listed_watched_and_deleted_over_http() {
    let folder = Folder::new("items-http");
    let agent = HttpAgent::start(&folder, "a", &["--no-dns"]);
    let stream = BufReader::new(agent.request("GET", "/v1/items?topic=t/%23&watch=true", ""));
    let lines = stream.lines().take(40).map(Result::unwrap);
    let mut events = lines.filter_map(|line| line.strip_prefix("event: ").map(String::from));
    assert_eq!(Vec::from_iter(events.by_ref().take(2)), ["reset", "synced"]);
    for (method, query, status, event) in [
        ("PUT", "key=a/b&ttl=600", 204, "entered"),
        ("PUT", "key=a/b&ttl=10m", 204, "changed"),
        ("PUT", "key=c&ttl=10m", 204, "entered"),
        ("PUT", "key=d&ttl=10m", 204, "entered"),
        ("DELETE", "key=d", 200, "left"),
    ] {
        let path = format!("/v1/items?topic=t/u&{query}");
        assert_eq!(agent.http(method, &path, r#"{"n":[1]}"#).0, status, "{query}");
        assert_eq!(events.next().unwrap(), event);
    }
    let list = agent.json("/v1/items?topic=t/u&limit=1");
    let found = json!([list["total"], list["items"][0]["text"], list["items"][1]]);
    assert_eq!(found, json!([2, r#"{"n":[1]}"#, null]));
    assert!(agent.http("GET", "/metrics", "").1.contains("spinglass_items 2\n"));
    for (method, query) in [
        ("PUT", "key=a"),
        ("PUT", "key=a&ttl=8d"),
        ("DELETE", "key=a&where=false"),
        ("GET", "where=("),
        ("GET", "timeout=61"),
        ("GET", "watch=true&limit=1"),
    ] {
        assert_eq!(
            agent.http(method, &format!("/v1/items?topic=t&{query}"), "{}").0,
            400,
            "{query}"
        );
    }
}

#[test]
fn an_sql_query_on_items_fetches_only_the_topics_that_it_names() {
    if !require(&[Need::Program("psql")]) {
        return;
    }
    let folder = Folder::new("items-sql");
    let first = HttpAgent::start(&folder, "a", &["--no-dns", "--region", "/eu"]);
    let options = ["--no-dns", "--region", "/us", "--seeds", first.at("address")];
    let second = HttpAgent::start(&folder, "b", &options);
    put(&first, "harbour/ships", r#"{"id":1,"speed":17.5,"moored":false,"publisher":"x"}"#);
    put(&first, "harbour/tugs", &ships(&[(2, 3)]));
    put(&first, "roads", &ships(&[(3, 90)]));
    // This returns when the agent has joined.
    second.run(&["item", "list", "other", "--timeout", "1m", "--json"]);
    let query = "SELECT key, publisher, age >= 0, speed, moored FROM items \
                 WHERE topic = 'harbour/ships'";
    assert_eq!(psql(&second, query), "1|a|t|17.5|f\n");
    let hasty = "SET statement_timeout = 1; SELECT key FROM items WHERE topic LIKE 'harbour/%'";
    assert!(psql(&second, hasty).contains("WARNING:  items may be missing"));
    for condition in [
        "topic LIKE 'harbour/%'",
        "topic IN ('harbour/ships', 'harbour/tugs')",
        "topic = 'harbour/ships' AND speed > 15 OR topic = 'harbour/tugs' AND speed < 5",
    ] {
        let sql = format!("SELECT key FROM items WHERE {condition} ORDER BY key");
        assert_eq!(psql(&second, &sql), "1\n2\n", "{condition}");
    }
    let column = "SELECT data_type FROM information_schema.columns \
                  WHERE table_name = 'items' AND column_name = 'speed'";
    assert_eq!(psql(&second, column), "double precision\n");
    let followed = json!(["harbour/#", "harbour/ships", "harbour/tugs", "other"]);
    assert_eq!(second.json("/v1/items/status")["followed"], followed);
}
