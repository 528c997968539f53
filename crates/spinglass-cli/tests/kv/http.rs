//! Keys, watches and locks by HTTP.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::atomic::{AtomicU16, Ordering};

use rustix::process::Signal;
use spinglass_testbed::HANG_LIMIT;

use super::{Scene, set, stdout};

/// An address for an agent's HTTP server that no other test uses.
pub(super) struct Http(pub(super) String);

impl Http {
    pub(super) fn new() -> Self {
        static PORT: AtomicU16 = AtomicU16::new(17_780);
        // Process ids have at most 22 bits.
        let ip = Ipv4Addr::from(0x7f40_0000 | std::process::id());
        Self(format!("{ip}:{}", PORT.fetch_add(1, Ordering::Relaxed)))
    }

    pub(super) fn options(&self) -> [&str; 2] {
        ["--http", &self.0]
    }

    /// Sends a request. Returns the status, and the connection at the start of the body.
    fn send(&self, version: &str, request: &str, header: &str) -> (u16, BufReader<TcpStream>) {
        let mut stream = TcpStream::connect(&self.0).unwrap();
        stream.set_read_timeout(Some(HANG_LIMIT)).unwrap();
        let header = if header.is_empty() { String::new() } else { format!("{header}\r\n") };
        let body = if request.starts_with("PUT") { "new" } else { "" };
        let headers = format!("Host: localhost\r\nContent-Length: {}\r\n{header}", body.len());
        stream
            .write_all(format!("{request} HTTP/{version}\r\n{headers}\r\n{body}").as_bytes())
            .unwrap();
        let mut stream = BufReader::new(stream);
        let head = stream.by_ref().lines().map(Result::unwrap);
        let head: Vec<String> = head.take_while(|line| !line.is_empty()).collect();
        (head[0].split(' ').nth(1).unwrap().parse().unwrap(), stream)
    }

    /// Sends `request` as HTTP/1.0, which avoids chunked encoding, and returns the response's
    /// status and body.
    pub(super) fn call(&self, request: &str, header: &str) -> (u16, String) {
        let (status, stream) = self.send("1.0", request, header);
        (status, std::io::read_to_string(stream).unwrap())
    }

    /// Watches store keys over HTTP, resuming at `last_id`. Returns the events, each as `TYPE
    /// KEY #ID`, up to the first that contains `last`.
    fn events(&self, query: &str, last_id: &str, last: &str) -> Vec<String> {
        let request = format!("GET /v1/kv?watch=true&{query}");
        let (status, stream) = self.send("1.0", &request, &format!("Last-Event-ID: {last_id}"));
        assert_eq!(status, 200);
        let (mut events, mut words) = (Vec::<String>::new(), Vec::new());
        for line in stream.lines().map(Result::unwrap) {
            match line.split_once(": ") {
                Some(("event", kind)) => words.push(kind.to_owned()),
                Some(("id", id)) => words.push(format!("#{id}")),
                Some(("data", data)) => {
                    let data: serde_json::Value = serde_json::from_str(data).unwrap();
                    words.extend(data["key"].as_str().map(String::from));
                }
                _ => events.push(std::mem::take(&mut words).join(" ")),
            }
            // An empty event is the comment that is sent after a long silence.
            if events.last().is_some_and(|event| event.is_empty() || event.contains(last)) {
                break;
            }
        }
        events
    }
}

#[test]
fn http_store_requests_with_unknown_parameters_are_rejected_and_change_nothing() {
    let (scene, http) = (Scene::new("parameters"), Http::new());
    let agent = scene.agent(0, &http.options());
    set(&agent, "k", "old");
    for (request, header) in [
        ("PUT /v1/kv/k?cas=0", ""),
        ("PUT /v1/kv/k", "If-Match: \"ü\""),
        ("DELETE /v1/kv/k?cas=9", ""),
        ("DELETE /v1/kv", ""),
        ("DELETE /v1/kv?prefix=k&cas=9", ""),
        ("DELETE /v1/kv?prefix=k", "If-Match: \"9\""),
        ("GET /v1/kv/k?raw", ""),
        ("GET /v1/kv?recurse=true", ""),
        ("GET /v1/kv?from=1", ""),
        ("GET /v1/kv?watch=true", "Last-Event-ID: soon"),
        ("GET /v1/locks?name=job", ""),
        ("POST /v1/locks/job?ttl=5", ""),
    ] {
        assert_eq!(http.send("1.1", request, header).0, 400, "{request} {header}");
    }
    assert_eq!(agent.text(&["kv", "get", "k"]), "old");
    assert_eq!(http.call("DELETE /v1/kv?prefix=k", ""), (200, r#"{"deleted":1}"#.into()));
    assert_eq!(http.call("GET /v1/kv", ""), (200, "[]".into()));
}

#[test]
fn an_http_key_watch_resumed_from_any_event_id_skips_no_change() {
    let (scene, http) = (Scene::new("events"), Http::new());
    let agent = scene.agent(0, &http.options());
    let revisions = ["a/1", "a/2", "a/3"].map(|key| set(&agent, key, "v"));
    let state = http.events("prefix=a/", "", "a/3");
    assert_eq!(state[..2], ["set a/1 #0", "set a/2"]);
    let (_, id) = state[2].split_once('#').unwrap();
    assert_eq!(http.events("prefix=none/", "", "#"), [format!("#{id}")]);

    stdout(agent.ask(&["kv", "delete", "--prefix", "a/"]));
    let (_, store) = id.split_once('@').unwrap();
    let end = format!("set a/end #{}@{store}", set(&agent, "a/end", "v"));
    // The header overrides the query, which a browser repeats.
    let changes = http.events(&format!("prefix=a/&from={}", revisions[0]), id, "a/end");
    assert_eq!(changes[..2], ["deleted a/1", "deleted a/2"]);
    let (deletion, _) = changes[2].strip_prefix("deleted a/3 #").unwrap().split_once('@').unwrap();
    assert_eq!(http.events("prefix=a/", deletion, "a/end"), [end.as_str()]);
    assert_eq!(changes[3..], [end.as_str()]);
    assert_eq!(http.events(&format!("prefix=a/&from={deletion}"), "", "a/end"), [end.as_str()]);
    // A client that saw only a part of the first state must forget it.
    assert_eq!(http.events("prefix=a/", "0", "a/end"), ["reset #0", &end]);

    // The next store has the same revisions for other changes.
    drop(agent);
    let agent = scene.agent(0, &http.options());
    for key in &["b/1", "b/2", "b/3", "b/4", "b/5"] {
        drop(set(&agent, key, "v"));
    }
    assert_eq!(http.events("prefix=b/", id, "b/5")[..2], ["reset #0", "set b/1"]);
}

#[test]
fn a_lock_holders_http_connection_is_closed_when_its_lock_is_lost() {
    let (scene, http) = (Scene::new("holder"), Http::new());
    let [_holder, second, third] = scene.fleet(&http.options());
    let (status, mut stream) = http.send("1.1", "POST /v1/locks/job", "");
    assert_eq!((status, http.call("POST /v1/locks/job", "").0), (200, 409));
    second.process.signal(Signal::STOP);
    third.process.signal(Signal::STOP);
    let chunks = stream.by_ref().lines().map(Result::unwrap);
    let body: String = chunks.take_while(|line| line != "0").collect();
    assert!(body.contains("\"fence\":") && body.contains("{\"lost\":true}"), "{body}");
    // A connection that is merely idle would answer. A closed one may also be reset.
    let _ = stream.get_mut().write_all(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    let mut rest = Vec::new();
    let _ = stream.read_to_end(&mut rest);
    assert_eq!(String::from_utf8_lossy(&rest).trim(), "");
}
