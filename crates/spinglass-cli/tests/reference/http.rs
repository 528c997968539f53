//! The HTTP reference, generated from `openapi.json`, and that document beside a real agent.

use serde_json::Value;
use spinglass_testbed::wait_for;

use super::schema::{entries, field_rows, items, text, type_name, violations};
use super::{Folder, HttpAgent, check_page, populated_agent};
use crate::requests::start_worker;

/// The HTTP status codes whose responses have no body.
const EMPTY: [&str; 3] = ["101", "202", "204"];

fn document() -> Value {
    let text = include_str!("../../../spinglass-doors/src/http/openapi.json");
    serde_json::from_str(text).expect("the document is JSON")
}

/// Iterates over the operations in the API specification `api`, as HTTP method, path and
/// definition.
fn operations(api: &Value) -> impl Iterator<Item = (String, &str, &Value)> {
    entries(&api["paths"]).flat_map(|(path, methods)| {
        let methods = entries(methods).filter(|(method, _)| *method != "parameters");
        methods.map(|(method, operation)| (method.to_uppercase(), path.as_str(), operation))
    })
}

fn table(first: &str, second: &str, rows: &str) -> String {
    match rows {
        "" => String::new(),
        rows => format!("\n| {first} | {second} | meaning |\n|---|---|---|\n{rows}"),
    }
}

fn json_schema(body: &Value) -> &Value {
    &body["content"]["application/json"]["schema"]
}

fn section(operation: &Value, shared_parameters: &Value) -> String {
    let parameters = items(shared_parameters).chain(items(&operation["parameters"])).map(|it| {
        let [name, location, meaning] = ["name", "in", "description"].map(|key| text(&it[key]));
        format!("| `{name}` | {} in {location} | {meaning} |\n", type_name(&it["schema"]))
    });
    let responses = entries(&operation["responses"]).map(|(status, response)| {
        let bodies = entries(&response["content"]).map(|(media, it)| match media.as_str() {
            "application/json" | "application/problem+json" => type_name(&it["schema"]),
            media => format!("`{media}`"),
        });
        let bodies = Vec::from_iter(bodies).join(" or ");
        format!("| {status} | {bodies} | {} |\n", text(&response["description"]))
    });
    let about = format!("{}. {}", text(&operation["summary"]), text(&operation["description"]));
    let fields = |title, body| table(title, "type", &field_rows(json_schema(body), ""));
    [
        format!("{}\n", about.trim_end()),
        table("parameter", "type", &String::from_iter(parameters)),
        fields("request field", &operation["requestBody"]),
        table("status", "body", &String::from_iter(responses)),
        fields("response field", &operation["responses"]["200"]),
    ]
    .concat()
}

#[test]
fn the_http_reference_page_matches_the_openapi_document() {
    let api = document();
    let about = text(&api["info"]["description"]);
    let mut body = format!("{about}\n`/openapi.json` has this page's content.\n\n## Operations\n");
    for (method, path, operation) in operations(&api) {
        let section = section(operation, &api["paths"][path]["parameters"]);
        body += &format!("\n### `{method} {path}`\n\n{section}");
    }
    body += "\n## Types\n";
    for (name, schema) in entries(&api["components"]["schemas"]) {
        body += &format!("\n### {name}\n{}", table("field", "type", &field_rows(schema, "")));
    }
    check_page("http", "HTTP API", &body);
}

#[test]
fn every_response_with_a_body_has_a_schema() {
    for (method, path, operation) in operations(&document()) {
        for (status, response) in entries(&operation["responses"]) {
            let mut bodies = entries(&response["content"]).peekable();
            let has_schema = bodies.peek().is_some() && bodies.all(|it| it.1["schema"].is_object());
            assert!(has_schema || EMPTY.contains(&status.as_str()), "{method} {path}: {status}");
        }
    }
}

#[test]
fn every_api_route_is_documented() {
    let (api, router) = (document(), include_str!("../../../spinglass-doors/src/http/mod.rs"));
    let routes = router.split(".route(\"").skip(1).filter_map(|rest| rest.split('"').next());
    let routes: Vec<_> = routes.filter(|it| it.starts_with("/v") && !it.ends_with('/')).collect();
    assert!(routes.len() > 30, "the router has moved");
    for route in routes {
        assert!(api["paths"][route.replace('*', "")].is_object(), "openapi.json lacks {route}");
    }
}

/// Returns the query string and body of a valid sample request for an API operation, and the
/// expected response status.
fn example(method: &str, path: &str) -> (&'static str, &'static str, u16) {
    match (method, path) {
        (_, "/v1/query" | "/v1/sql") => ("?sql=SELECT+id+FROM+hosts", "", 200),
        (_, "/v1/explain") => ("", r#"{"zone":"/","sql":"SELECT MAX(x) AS x FROM zone"}"#, 200),
        (_, "/v3/discovery:endpoints") => ("", r#"{"resource_names": ["web"]}"#, 200),
        ("PUT", "/v1/self/services/{name}") => ("", r#"{"port": 8080}"#, 200),
        (_, "/v1/topics/{topic}/request") => ("?all=true&timeout=1m", "hello", 200),
        ("POST", "/v1/topics/{topic}") => ("?ack=quorum", "hello", 200),
        ("GET", "/v1/items") => ("?topic=ships&timeout=0", "", 200),
        ("DELETE", "/v1/items") => ("?topic=ships&key=absent", "", 200),
        ("DELETE", "/v1/queues/{group}/failed") | (_, "/v1/queues/{group}/retry") => {
            ("?all=true", "", 200)
        }
        ("DELETE", "/v1/kv") => ("?prefix=absent", "", 200),
        ("PATCH", "/v1/journals/{level}") => ("", r#"{"seconds_max": 3600}"#, 200),
        // The service has no partitions.
        (_, "/v1/services/{name}/route") => ("?key=k", "", 404),
        (_, "/v1/services/{name}/partitions") => ("", "", 404),
        _ => ("", "", 200),
    }
}

#[test]
fn an_agents_responses_match_their_schemas() {
    let (api, folder) = (document(), Folder::new("reference-http"));
    let agent = populated_agent(&folder);
    let _worker = start_worker(&folder, &mut agent.command(&["serve", "topic", "--", "cat"]));
    let _queue = start_worker(&folder, &mut agent.command(&["recv", "jobs", "--queue", "group"]));
    let _lock = agent.request("POST", "/v1/locks/job", "");
    let options = ["--region", "/eu", "--no-dns", "--seeds", agent.at("address")];
    let _peer = HttpAgent::start(&folder, "web2", &options);
    agent.http("POST", "/v1/topics/news", "hello");
    agent.http("PUT", "/v1/items?topic=ships&key=a&ttl=1h", r#"{"speed": 17}"#);
    for list in ["/v1/locks", "/v1/members", "/v1/topics"] {
        wait_for(list, || agent.json(list)[0].is_object());
    }
    let values = [("{name}", "web"), ("{path}", "eu"), ("{verb}", "undrain"), ("{", ""), ("}", "")];
    let mut found = Vec::new();
    for (method, path, operation) in operations(&api) {
        if json_schema(&operation["responses"]["200"]).is_null() {
            continue;
        }
        let (query, body, status) = example(&method, path);
        let url = values.iter().fold(path.to_owned(), |url, (from, to)| url.replace(from, to));
        let mut response = (0, String::new());
        wait_for(&format!("{path} is available"), || {
            response = agent.http(&method, &format!("{url}{query}"), body);
            response.0 != 503
        });
        assert_eq!(response.0, status, "{method} {url}: {}", response.1);
        let mut bodies = entries(&operation["responses"][status.to_string()]["content"]);
        let (_, body) = bodies.find(|(media, _)| media.ends_with("json")).unwrap();
        let value = serde_json::from_str(&response.1).unwrap();
        found.extend(violations(&api, &body["schema"], &value, path));
    }
    assert!(found.is_empty(), "{found:#?}");
}
