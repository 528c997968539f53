//! Tests of the HTTP server from a client's side: streams of messages, and refusals with a reason.

#![expect(clippy::unwrap_used, reason = "whatever fails here fails the test")]

use std::net::SocketAddr;
use std::sync::Arc;

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use spinglass::{Event, KeyChange, Node, Store};
use spinglass_agent::{Agent, Caller};
use spinglass_doors::http::{self, Settings};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::{Bytes, Message};
use tokio_tungstenite::{WebSocketStream, client_async};

const TOKEN: &str = "a-token-of-the-test";

/// A test fixture of two connected nodes: a publisher, and an agent that serves the HTTP API. Each
/// of the agent's subscriptions buffers `queue` events.
struct Doors {
    publisher: Node,
    _agent: Arc<Node>,
    at: SocketAddr,
    _serving: JoinSet<()>,
}

/// Serves HTTP until the returned tasks are dropped.
async fn serve(agent: &Arc<Node>, store: Option<Store>) -> (SocketAddr, JoinSet<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    let (_, token) = watch::channel(Some(TOKEN.to_owned()));
    let claims = Arc::new(|_: &str| ());
    let settings = Settings {
        has_seeds: false,
        token,
        is_open: false,
        claims,
        experiment: None,
        store,
        keeper: None,
        dns: spinglass_doors::dns::Counts::default(),
    };
    let mut serving = JoinSet::new();
    serving.spawn(http::serve(listener, Arc::downgrade(agent), settings));
    (at, serving)
}

impl Doors {
    async fn open(queue: usize) -> Self {
        Self::with_history(queue, 64 << 20).await
    }

    async fn with_history(queue: usize, history_bytes: usize) -> Self {
        let here: SocketAddr = "127.0.0.1:0".parse().unwrap();
        let publisher = Node::builder().bind(here).history_bytes_max(history_bytes);
        let publisher = publisher.start().await.unwrap();
        let agent = Node::builder().bind(here).seeds([publisher.local_addr()]);
        let agent = Arc::new(agent.subscription_limits(queue, 64 << 20).start().await.unwrap());
        publisher.wait_for_members(2).await.unwrap();
        agent.wait_for_members(2).await.unwrap();
        let (at, serving) = serve(&agent, None).await;
        Self { publisher, _agent: agent, at, _serving: serving }
    }

    /// Sends an HTTP request line and headers. Returns the response's headers in lowercase, and a
    /// reader for its body.
    async fn ask(&self, head: &str) -> (String, Lines<BufReader<TcpStream>>) {
        let mut stream = TcpStream::connect(self.at).await.unwrap();
        stream.write_all(head.as_bytes()).await.unwrap();
        stream.write_all(b"\r\n\r\n").await.unwrap();
        let mut lines = BufReader::new(stream).lines();
        let mut answer = String::new();
        while let Some(line) = lines.next_line().await.unwrap().filter(|line| !line.is_empty()) {
            answer += &format!("{}\n", line.to_lowercase());
        }
        (answer, lines)
    }

    async fn web_socket(&self, path: &str, more: &str) -> WebSocketStream<TcpStream> {
        let socket = TcpSocket::new_v4().unwrap();
        // Little data fits between the two sides.
        socket.set_recv_buffer_size(4096).unwrap();
        let stream = socket.connect(self.at).await.unwrap();
        let url = format!("ws://{}{path}", self.at);
        let mut request = url.into_client_request().unwrap();
        if !more.is_empty() {
            request.headers_mut().insert("spinglass-token", more.parse().unwrap());
        }
        client_async(request, stream).await.unwrap().0
    }
}

#[tokio::test]
async fn a_shared_stream_refuses_past_its_bounds_and_frees_its_subscriptions_when_it_ends() {
    let doors = Doors::open(100).await;
    let status = async |request: &str| {
        let (answer, _) = doors.ask(&format!("{request} HTTP/1.1\r\nHost: localhost")).await;
        answer[9..12].to_owned()
    };
    assert_eq!(status("PUT /v1/events/a/x?topic=news").await, "404");
    assert_eq!(status(&format!("GET /v1/events?stream={}", "x".repeat(65))).await, "400");
    let first = doors.ask("GET /v1/events?stream=a HTTP/1.1\r\nHost: localhost").await;
    let _second = doors.ask("GET /v1/events?stream=b HTTP/1.1\r\nHost: localhost").await;
    assert_eq!(status("GET /v1/events?stream=a").await, "409");
    for number in 0..512 {
        assert_eq!(status(&format!("PUT /v1/events/a/{number}?topic=news")).await, "204");
    }
    assert_eq!(status("PUT /v1/events/b/x?topic=news").await, "429");
    drop(first);
    while status("PUT /v1/events/b/x?topic=news").await != "204" {
        tokio::time::sleep(std::time::Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn sse_delivers_empty_multiline_and_binary_messages() {
    let doors = Doors::open(100).await;
    let (answer, mut events) = doors.ask("GET /v1/topics/news HTTP/1.1\r\nHost: localhost").await;
    assert!(answer.contains("text/event-stream") && answer.contains("x-accel-buffering: no"));
    let json = "GET /v1/topics/news?json=true HTTP/1.1\r\nHost: localhost";
    let (_, mut objects) = doors.ask(json).await;
    for message in [&b""[..], b"two\nlines", b"\xff\x00", b"end"] {
        doors.publisher.group("news").publish(message.to_vec()).await.unwrap();
    }
    // Skips the lengths of the answer's chunks.
    let mut received = Vec::new();
    while received.last().is_none_or(|line| line != "data: end") {
        let line = events.next_line().await.unwrap().unwrap();
        if line.contains(": ") && !line.starts_with("id: ") {
            received.push(line);
        }
    }
    let expected =
        ["data: ", "data: two", "data: lines", "event: bytes", "data: ff00", "data: end"];
    assert_eq!(received, expected);
    let mut payloads = Vec::new();
    while payloads.len() < 4 {
        let line = objects.next_line().await.unwrap().unwrap();
        if let Some(object) = line.strip_prefix("data: ") {
            let object: Value = serde_json::from_str(object).unwrap();
            payloads.push(
                object["text"].as_str().or_else(|| object["hex"].as_str()).unwrap().to_owned(),
            );
        }
    }
    assert_eq!(payloads, ["", "two\nlines", "ff00", "end"]);
}

#[tokio::test]
async fn the_event_stream_reports_a_member_that_joins() {
    let doors = Doors::open(100).await;
    let (answer, mut events) = doors.ask("GET /v1/events HTTP/1.1\r\nHost: localhost").await;
    assert!(answer.starts_with("http/1.1 200"), "{answer}");
    let later = Node::builder().bind("127.0.0.1:0".parse::<SocketAddr>().unwrap()).name("late");
    let later = later.seeds([doors.publisher.local_addr()]).start().await.unwrap();
    while events.next_line().await.unwrap().unwrap() != "event: history" {}
    let line = events.next_line().await.unwrap().unwrap();
    let event: Value = serde_json::from_str(line.strip_prefix("data: ").unwrap()).unwrap();
    assert_eq!((&event["kind"], &event["name"]), (&"joined".into(), &"late".into()));
    assert_eq!(event["member"], later.id().to_string());
}

const LARGE_MESSAGES: u32 = 600;

async fn publish_large_messages(news: &spinglass::Group) {
    for number in 0..LARGE_MESSAGES {
        let mut message = number.to_string().into_bytes();
        message.resize(16 << 10, b' ');
        news.publish(message).await.unwrap();
    }
    news.flush().await.unwrap();
}

#[tokio::test]
async fn a_slow_web_socket_client_loses_nothing_and_resumes_after_its_last_id() {
    let doors = Doors::open(8).await;
    let mut socket = doors.web_socket("/v1/topics/news/ws?json=true", "").await;
    publish_large_messages(&doors.publisher.group("news")).await;
    let mut next = 0;
    while next < LARGE_MESSAGES {
        let Message::Text(text) = socket.next().await.unwrap().unwrap() else { continue };
        let object: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(object["text"].as_str().map(str::trim), Some(next.to_string().as_str()));
        assert!(object["time"].as_str().unwrap().ends_with('Z'));
        next += 1;
        if next == LARGE_MESSAGES / 2 {
            let id = object["id"].as_str().unwrap();
            socket =
                doors.web_socket(&format!("/v1/topics/news/ws?json=true&after={id}"), "").await;
        }
    }
}

#[tokio::test]
async fn a_web_socket_resumes_from_its_handshake_if_it_has_had_no_message() {
    let doors = Doors::open(8).await;
    let stream = TcpStream::connect(doors.at).await.unwrap();
    let url = format!("ws://{}/v1/topics/news/ws", doors.at);
    let (socket, handshake) = client_async(url, stream).await.unwrap();
    drop(socket);
    doors.publisher.group("news").publish("meanwhile").await.unwrap();
    doors.publisher.group("news").flush().await.unwrap();
    let id = handshake.headers()["last-event-id"].to_str().unwrap();
    let mut socket = doors.web_socket(&format!("/v1/topics/news/ws?after={id}"), "").await;
    assert_eq!(socket.next().await.unwrap().unwrap(), Message::text("meanwhile"));
}

/// The notice takes the place of the messages that the publisher's history has dropped.
#[tokio::test]
async fn a_slow_web_socket_client_of_a_lossy_topic_is_notified_of_missed_messages() {
    let doors = Doors::with_history(8, 256 << 10).await;
    let plain = doors.web_socket("/v1/topics/news/ws", "").await;
    let objects = doors.web_socket("/v1/topics/news/ws?json=true", "").await;
    let news = doors.publisher.group("news");
    news.set_lossy(true);
    publish_large_messages(&news).await;
    for (mut socket, is_json) in [(plain, false), (objects, true)] {
        let (mut next, mut notices, mut follows_notice) = (0, 0, false);
        while next < LARGE_MESSAGES {
            let text = match socket.next().await.unwrap().unwrap() {
                Message::Text(text) if is_json => {
                    let object: Value = serde_json::from_str(&text).unwrap();
                    assert_eq!(object["topic"], "news");
                    assert_ne!(object["missed"].is_string(), object["text"].is_string());
                    object["text"].as_str().map(String::from)
                }
                Message::Text(text) => Some(text.to_string()),
                Message::Ping(said) if said.starts_with(b"missed ") && !is_json => None,
                _ => continue,
            };
            let Some(text) = text else {
                (notices, follows_notice) = (notices + 1, true);
                continue;
            };
            let number: u32 = text.trim().parse().unwrap();
            assert_eq!(number > next, follows_notice, "{number} instead of {next}");
            (next, follows_notice) = (number + 1, false);
        }
        assert!(notices > 0, "it was too slow");
    }
}

#[tokio::test]
async fn the_server_closes_a_web_socket_with_a_code_and_a_reason() {
    let doors = Doors::open(100).await;
    let closed = async |mut socket: WebSocketStream<TcpStream>| loop {
        if let Message::Close(frame) = socket.next().await.unwrap().unwrap() {
            return frame.unwrap();
        }
    };
    let mut stranger = doors.web_socket("/v1/topics/news/ws", "").await;
    stranger.send(Message::text("hello")).await.unwrap();
    let frame = closed(stranger).await;
    assert!(frame.code == CloseCode::Policy && frame.reason.contains("token"), "{frame}");

    let mut trusted = doors.web_socket("/v1/topics/news/ws", TOKEN).await;
    let mut subscription = doors.publisher.group("news").subscribe();
    doors.publisher.stats().await;
    trusted.send(Message::text("hello")).await.unwrap();
    let is_hello = |event| matches!(event, Some(Event::Message(it)) if it.payload == "hello");
    while !is_hello(subscription.next().await) {}
    trusted.send(Message::Binary(Bytes::from(vec![0; 2 << 20]))).await.unwrap();
    let frame = closed(trusted).await;
    assert!(frame.code == CloseCode::Size && frame.reason.contains("1048576"), "{frame}");
}

#[tokio::test]
async fn each_rejected_request_gets_a_problem_response_with_the_reason() {
    let doors = Doors::open(100).await;
    let host = "HTTP/1.1\r\nHost: localhost";
    let long = "x".repeat(70_000);
    // hyper refuses these before the server's code sees them, and gives no body.
    for (head, status) in [
        (format!("GET /v1/query?sql=SELECT id {host}"), 400),
        (format!("GET /{long} {host}"), 414),
        (format!("GET / {host}\r\nno header"), 400),
    ] {
        let (answer, _) = doors.ask(&head).await;
        assert!(answer.starts_with(&format!("http/1.1 {status} ")), "{answer}");
    }
    for (head, status, says) in [
        (format!("GET /v1/topics/%FF {host}"), 400, "UTF-8"),
        (format!("GET /v1/zones/%FF {host}"), 400, "UTF-8"),
        (format!("DELETE /v1/zones {host}"), 405, "openapi"),
        (format!("GET /nothing {host}"), 404, "openapi"),
        ("GET / HTTP/1.1\r\nHost: example.org".to_owned(), 403, "--http-origin"),
        (format!("POST /v1/topics/a {host}\r\nContent-Length: 0"), 401, "Bearer TOKEN"),
    ] {
        let (answer, lines) = doors.ask(&head).await;
        let shown = head.chars().take(90).collect::<String>();
        assert!(answer.starts_with(&format!("http/1.1 {status} ")), "{shown}: {answer}");
        assert!(answer.contains("content-type: application/problem+json"), "{shown}: {answer}");
        let length = answer.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.unwrap().parse().unwrap()];
        lines.into_inner().read_exact(&mut body).await.unwrap();
        let problem: Value = serde_json::from_slice(&body).unwrap();
        assert_eq!(problem["status"], status, "{problem}");
        assert!(problem["detail"].as_str().unwrap().contains(says), "{shown}: {problem}");
        if status == 401 {
            assert!(answer.contains("www-authenticate: bearer realm="), "{answer}");
        }
        if status == 405 {
            assert!(answer.contains("allow: "), "{answer}");
        }
    }
    let wrong = format!("POST /v1/topics/a {host}\r\nContent-Length: 0\r\nAuthorization: Bearer x");
    let (answer, _) = doors.ask(&wrong).await;
    assert!(answer.contains("error=\"invalid_token\""), "{answer}");
    let right = format!(
        "POST /v1/topics/a {host}\r\nContent-Length: 0\r\nAuthorization: Basic bWU6\r\n\
         Spinglass-Token: {TOKEN}"
    );
    let (answer, _) = doors.ask(&right).await;
    assert!(answer.starts_with("http/1.1 202"), "a proxy's password is no matter: {answer}");
}

/// A test fixture: one agent that serves the HTTP API, and whose key-value store has not been
/// created yet.
struct StoreAgent {
    node: Arc<Node>,
    store: Store,
    at: SocketAddr,
    _serving: JoinSet<()>,
}

impl StoreAgent {
    async fn start() -> Self {
        let here: SocketAddr = "127.0.0.1:0".parse().unwrap();
        let node = Arc::new(Node::builder().bind(here).name("db1").start().await.unwrap());
        let store = Store::new(&node);
        let (at, serving) = serve(&node, Some(store.clone())).await;
        Self { node, store, at, _serving: serving }
    }

    async fn get(&self, path: &str) -> Value {
        let mut stream = TcpStream::connect(self.at).await.unwrap();
        let request = format!("GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
    }

    async fn sql(&self, sql: &str) -> Value {
        self.get(&format!("/v1/sql?sql={}", sql.replace('+', "%2B").replace(' ', "+"))).await
    }
}

#[tokio::test]
async fn browsing_an_unused_store_does_not_create_it() {
    let agent = StoreAgent::start().await;
    assert_eq!(agent.get("/v1/store/keys").await["keys"], json!([]));
    for table in ["kv", "locks", "partitions", "ordered"] {
        assert_eq!(agent.sql(&format!("SELECT * FROM {table}")).await["rows"], json!([]));
    }
    assert_eq!(agent.get("/v1/store").await["availability"], "unused");
}

#[tokio::test]
async fn keys_are_listed_in_pages_with_previews() {
    let agent = StoreAgent::start().await;
    let change = |number: u32| KeyChange {
        key: format!("k/{number:03}"),
        expected: None,
        value: Some("v".into()),
        lasts: None,
    };
    agent.store.change((0..200).map(change).collect()).await.unwrap();
    agent.store.set("&hidden", "v", None).await.unwrap();
    agent.store.set("x", vec![0xff_u8, 0], None).await.unwrap();
    agent.store.set("y", "€".repeat(1000), None).await.unwrap();
    let first = agent.get("/v1/store/keys").await;
    assert_eq!((&first["total"], &first["more"]), (&json!(202), &json!(true)));
    assert_eq!(first["keys"].as_array().unwrap().last().unwrap()["key"], "k/199");
    let second = agent.get("/v1/store/keys?after=k/199").await;
    assert_eq!(second["more"], false);
    assert_eq!(second["keys"][0]["hex"], "ff00");
    assert_eq!(second["keys"][1]["text"], "€".repeat(42));
    assert_eq!(second["keys"][1]["bytes"], 3000);
    assert_eq!(agent.get("/v1/store/keys?prefix=k/").await["more"], false);
    for query in ["internal=true", "prefix=%26"] {
        let page = agent.get(&format!("/v1/store/keys?{query}")).await;
        assert_eq!(page["keys"][0]["key"], "&hidden");
    }
    assert!(!agent.get("/v1/topics").await.to_string().contains('&'));
    assert!(agent.get("/v1/topics?internal=true").await.to_string().contains("&store"));
}

#[tokio::test]
async fn the_http_sql_endpoint_reads_the_store_and_rejects_writes() {
    let agent = StoreAgent::start().await;
    agent.store.set("a", "[1]", None).await.unwrap();
    let _lock = agent.store.lock("backup", false, None).await.unwrap();
    for sql in [
        "DELETE FROM kv WHERE key = 'a'",
        "SELECT 1; DELETE FROM kv WHERE key = 'a'",
        "UPDATE self SET role = 'db'",
        "SELECT pg_notify('news', 'hello')",
        "",
    ] {
        let problem = agent.sql(sql).await;
        assert_eq!(problem["status"], 400, "{sql}: {problem}");
        assert!(problem["detail"].as_str().unwrap().contains("read-only"), "{sql}: {problem}");
    }
    let holder = agent.node.id().to_string();
    for (sql, row) in [
        ("SELECT key, value, ttl FROM kv", json!(["a", "[1]", null])),
        ("SELECT count(*) FROM kv WHERE value = '[1]'", json!([1])),
        ("SELECT holder, holder_name FROM locks", json!([holder, "db1"])),
        ("SELECT paused, sequencer_name FROM ordered", json!([false, "db1"])),
    ] {
        let result = agent.sql(sql).await;
        assert_eq!(result["rows"], json!([row]), "{sql}: {result}");
        assert_eq!(result["truncated"], false);
    }
}

#[tokio::test]
async fn the_http_sql_endpoint_limits_result_rows_bytes_and_run_time() {
    let agent = StoreAgent::start().await;
    let endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)";
    let wide = format!("'{}'", "x".repeat(1019));
    for (column, rows) in [("i", 10_000), (wide.as_str(), 4096)] {
        let result = agent.sql(&format!("{endless} SELECT {column} AS c FROM n")).await;
        assert_eq!(result["truncated"], true, "{}", result["detail"]);
        assert_eq!(result["rows"].as_array().unwrap().len(), rows);
    }
    assert_eq!(agent.sql(&format!("{endless} SELECT count(*) FROM n")).await["status"], 504);
}

#[tokio::test]
async fn address_bans_are_listed_only_while_the_guard_process_is_attached() {
    let mut door = StoreAgent::start().await;
    let agent = Agent::new(Arc::downgrade(&door.node));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    door.at = listener.local_addr().unwrap();
    tokio::spawn(http::serve_agent(listener, agent.clone(), http::Options::default()));
    let guard = agent.attach_guard(&Caller::owner()).unwrap();
    let ban = json!({
        "rule": "ssh", "address": "192.0.2.7", "until": 4e9, "failures": 10, "machines": 3,
        "enforced": true, "manual": false,
    });
    guard.set_ban(serde_json::from_value(ban.clone()).unwrap());
    assert_eq!(door.get("/v1/bans").await, json!({ "running": true, "total": 1, "bans": [ban] }));
    assert_eq!(door.get("/v1/bans?prefix=10.").await["total"], 0);
    let sql = "SELECT address, failures, machines, enforced FROM bans WHERE until %3E now()";
    assert_eq!(door.sql(sql).await["rows"], json!([["192.0.2.7", 10, 3, true]]));
    drop(guard);
    assert_eq!(door.get("/v1/bans").await, json!({ "running": false, "total": 0, "bans": [] }));
}
