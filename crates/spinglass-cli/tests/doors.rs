//! The agent's interfaces: its settings file, the facts about its machine, and HTTP.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::ops::Deref;
use std::os::unix::net::UnixDatagram;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::Value;
use spinglass_testbed::{Agent, HANG_LIMIT, Process, Signal, observe, wait_for};

fn spinglass() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.stdin(Stdio::null()).env_remove("SPINGLASS_SOCKET");
    command
}

/// Returns a temporary file path that is unique to this test process.
fn file(name: &str) -> PathBuf {
    spinglass_testbed::scratch(format!("doors-{name}"))
}

/// An agent with a settings file, and a client of its HTTP server.
struct Configured(Agent);

impl Deref for Configured {
    type Target = Agent;

    fn deref(&self) -> &Agent {
        &self.0
    }
}

impl Configured {
    fn start(name: &str, settings: &str, more: &[&str], environment: &[(&str, &str)]) -> Self {
        let path = file(&format!("{name}.toml"));
        let socket = file(&format!("{name}.sock"));
        let all = format!("socket = {socket:?}\nbind = \"127.0.0.1:0\"\n{settings}");
        std::fs::write(&path, all).expect("the file is written");
        let mut command = spinglass();
        command.args(["agent", "--json", "--http", "127.0.0.1:0", "--config"]).arg(&path);
        let log = std::fs::File::create(file(&format!("{name}.log"))).expect("the file is created");
        command.args(more).envs(environment.iter().copied()).stderr(log);
        Self(Agent::start(&mut command).removing(path))
    }

    /// Sends a GET request. Returns the status and the body.
    fn get(&self, path: &str, host: &str) -> (u16, String) {
        self.http("GET", path, &format!("Host: {host}"), "")
    }

    /// Sends an HTTP request to the agent and returns the status and body. Asserts that error
    /// responses are `application/problem+json`.
    fn http(&self, method: &str, path: &str, headers: &str, body: &str) -> (u16, String) {
        let door = self.at("http");
        let mut stream = TcpStream::connect(door).expect("connect succeeds");
        let length = body.len();
        let request = format!(
            "{method} {path} HTTP/1.1\r\n{headers}\r\nContent-Length: {length}\r\nConnection: \
             close\r\n\r\n{body}"
        );
        // The agent does not read a refused body to its end.
        let _ = stream.write_all(request.as_bytes());
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        let answer = String::from_utf8_lossy(&answer).into_owned();
        let status = answer.split(' ').nth(1).and_then(|status| status.parse::<u16>().ok());
        let kind = match status {
            Some(202 | 204) => "",
            Some(400..) => "content-type: application/problem+json",
            _ => "content-type: application/",
        };
        assert!(answer.contains(kind), "{method} {path}: {answer}");
        let body = answer.split_once("\r\n\r\n").map(|(_, body)| body.to_owned());
        (status.expect("an HTTP status code"), body.expect("an HTTP body"))
    }

    fn json(&self, path: &str) -> Value {
        let (status, body) = self.get(path, "localhost");
        assert_eq!(status, 200, "{path}: {body}");
        serde_json::from_str(&observe(body)).expect("valid JSON")
    }

    /// Waits until the agent's own table row has the attribute `name`, and returns the row.
    fn own_row(&self, region: &str, name: &str) -> Value {
        let mut row = Value::Null;
        wait_for(&format!("the own row has {name}"), || {
            let zone = self.json(&format!("/v1/zones{region}"));
            let rows = zone["rows"].as_array().cloned().unwrap_or_default();
            row = rows.into_iter().find(|row| row["own"] == true).unwrap_or_default();
            !row["attributes"][name].is_null()
        });
        row
    }
}

#[test]
fn settings_come_from_the_command_line_the_environment_and_a_file() {
    let settings = "region = \"/usa/ithaca\"\nname = \"file\"\npace = 1000000\n\
                    [attributes]\nrole = \"db\"\nweight = 3\ntags = [\"a\", \"b\"]\nload = 7\n";
    let environment = [("SPINGLASS_NAME", "environment"), ("SPINGLASS_REGION", "/usa/boston")];
    let agent =
        Configured::start("all", settings, &["--region", "/eu", "--set", "weight=4"], &environment);
    assert_eq!(agent.started["region"], "/eu", "the command line goes first");
    let row = agent.own_row("/eu", "role");
    assert_eq!(row["name"], "environment", "the environment goes before the file");
    assert_eq!(row["attributes"]["role"], "db");
    assert_eq!(row["attributes"]["weight"], 4);
    assert_eq!(row["attributes"]["tags"], serde_json::json!(["a", "b"]));
    // Facts about the machine, except for attributes that the user has set.
    let row = agent.own_row("/eu", "memory");
    assert!(row["attributes"]["cpus"].as_i64().is_some_and(|cpus| cpus >= 1));
    assert_eq!(row["attributes"]["load"], 7);
}

#[test]
fn rejected_http_requests_report_the_reason() {
    let agent = Configured::start("refused", "region = \"/usa\"\n", &[], &[]);
    let json = "Host: localhost\r\nContent-Type: application/json";
    let unread = "Host: localhost\r\nSpinglass-Headers: price";
    let nameless = "Host: localhost\r\nSpinglass-Headers: {\"a b\": 1}";
    let large = "x".repeat(2 << 20);
    let long =
        format!("Host: localhost\r\nSpinglass-Headers: {{\"a\": \"{}\"}}", "x".repeat(2_000));
    let function = r#"{"zone": "/", "name": "x", "sql": "SELECT MAXX(a) AS b FROM zone"}"#;
    for (method, path, headers, body, status, says) in [
        ("GET", "/v1/zones/eu", "Host: localhost", "", 404, "no zone /eu"),
        ("GET", "/v1/query", "Host: localhost", "", 400, "sql"),
        ("GET", "/nothing", "Host: localhost", "", 404, "openapi.json"),
        ("POST", "/v1/zones", "Host: localhost", "", 405, "openapi.json"),
        ("GET", "/v1/agent", "Host: example.org", "", 403, "127.0.0.1"),
        ("PATCH", "/v1/self", "Host: localhost\r\nOrigin: http://evil", "{}", 403, "origins"),
        ("PATCH", "/v1/self", "Host: localhost", "{}", 415, "application/json"),
        ("PATCH", "/v1/self", json, "{", 400, "JSON"),
        ("PATCH", "/v1/self", json, r#"{"a b": 1}"#, 400, "a-z"),
        ("PATCH", "/v1/self", json, r#"{"a": {}}"#, 400, "a value is"),
        ("PATCH", "/v1/self", json, r#"{"before": 1, "id": "x"}"#, 400, "id"),
        ("PUT", "/v1/summaries", json, function, 400, "did you mean MAX"),
        ("POST", "/v1/explain", json, function, 400, "did you mean MAX"),
        ("DELETE", "/v1/summaries", "Host: localhost", "", 400, "zone"),
        ("DELETE", "/v1/summaries?zone=/&name=x", "Host: localhost", "", 400, "no summary"),
        ("POST", "/v1/topics/a", "Host: localhost", &large, 413, "length limit"),
        ("GET", "/v1/topics/a/ws", "Host: localhost", "", 400, "WebSockets"),
        ("GET", "/v1/topics/a?buffered=x", "Host: localhost", "", 400, "buffered"),
        ("GET", "/v1/topics/%23%2Fa", "Host: localhost", "", 400, "it is the last"),
        ("POST", "/v1/topics/a%2F+", "Host: localhost", "x", 400, "a pattern"),
        ("POST", "/v1/topics/a?keep=-1", "Host: localhost", "x", 400, "keep"),
        ("POST", "/v1/topics/a", unread, "x", 400, "spinglass-headers: expected"),
        ("POST", "/v1/topics/a", nameless, "x", 400, "not a header name"),
        ("POST", "/v1/topics/a", &long, "x", 400, "the limit is 1024"),
        ("GET", "/v1/topics/a?where=price%20%3E", "Host: localhost", "", 400, "column 8"),
    ] {
        let (got, said) = agent.http(method, path, headers, body);
        assert!(got == status && said.contains(says), "{method} {path}: {got} {said}");
    }
    assert_eq!(agent.http("PATCH", "/v1/self", json, r#"{"a": [1]}"#).0, 204);
    // A refused request has changed nothing.
    assert!(agent.own_row("/usa", "a")["attributes"]["before"].is_null());
}

#[test]
fn late_pattern_subscribers_get_retained_messages_over_http() {
    let one = Configured::start("keeps", "region = \"/usa\"\n", &[], &[]);
    let seed = one.at("address").to_owned();
    let other = Configured::start("comes", "region = \"/usa\"\n", &["--seeds", &seed], &[]);
    for (topic, hz) in [("grid%2Fny", "50.0"), ("grid%2Fnj", "49.9"), ("market", "42")] {
        for (hz, count) in [("30", 1), (hz, 2)] {
            let path = format!("/v1/topics/{topic}?keep={count}");
            let headers = format!("Host: localhost\r\nSpinglass-Headers: {{\"hz\": {hz}}}");
            assert_eq!(one.http("POST", &path, &headers, hz).0, 202);
        }
    }
    let door = other.at("http");
    let mut stream = TcpStream::connect(door).expect("connect succeeds");
    stream.set_read_timeout(Some(HANG_LIMIT)).expect("the timeout is set");
    let path = "/v1/topics/grid%2F+?buffered=true&where=hz%3E40";
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("the request is sent");
    let lines = BufReader::new(stream).lines().map(|line| line.expect("a line is read"));
    let mut fields: Vec<String> = lines.filter(|line| line.starts_with("data: ")).take(2).collect();
    fields.sort();
    assert_eq!(fields, ["data: 49.9", "data: 50.0"]);
    // A second client gets the same messages; as JSON with the details of each.
    let mut stream = TcpStream::connect(door).expect("connect succeeds");
    stream.set_read_timeout(Some(HANG_LIMIT)).expect("the timeout is set");
    let path = "/v1/topics/grid%2Fny?buffered=true&where=hz%3E40&json=true";
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("the request is sent");
    let mut lines = BufReader::new(stream).lines().map(|line| line.expect("a line is read"));
    let line = lines.find(|line| line.starts_with("data: ")).expect("an event arrives");
    let event: Value = serde_json::from_str(&line["data: ".len()..]).expect("valid JSON");
    assert_eq!((&event["topic"], &event["text"]), (&"grid/ny".into(), &"50.0".into()));
    assert_eq!(event["headers"], serde_json::json!({"hz": 50.0}));
}

#[test]
fn the_agent_notifies_its_supervisor_of_readiness() {
    let path = file("supervisor.sock");
    let supervisor = UnixDatagram::bind(&path).expect("the folder for such files is there");
    supervisor.set_read_timeout(Some(HANG_LIMIT)).expect("the timeout is set");
    let to = path.to_str().expect("a UTF-8 path");
    let _agent = Configured::start("notify", "", &[], &[("NOTIFY_SOCKET", to)]);
    let mut said = [0; 64];
    let length = supervisor.recv(&mut said).expect("a notification arrives");
    assert_eq!(said.split_at(length).0.trim_ascii_end(), b"READY=1");
    let _ = std::fs::remove_file(&path);
}

#[cfg(target_os = "linux")]
#[test]
fn an_abstract_notify_socket_works_and_children_do_not_inherit_it() {
    use std::os::linux::net::SocketAddrExt as _;

    let name = format!("spinglass-doors-{}", std::process::id());
    let address = std::os::unix::net::SocketAddr::from_abstract_name(&name).unwrap();
    let supervisor = UnixDatagram::bind_addr(&address).unwrap();
    supervisor.set_read_timeout(Some(HANG_LIMIT)).unwrap();
    let environment = [("NOTIFY_SOCKET", &*format!("@{name}"))];
    let agent = Configured::start("abstract", "", &[], &environment);
    let mut message = [0; 64];
    let length = supervisor.recv(&mut message).expect("a notification arrives");
    assert_eq!(&message[..length], b"READY=1\n");

    let seen = file("abstract.env");
    let check = format!("run:echo ${{NOTIFY_SOCKET-unset}} >>{}", seen.display());
    let added = agent.ask(&["service", "add", "web", "--port", "80", "--check", &check]);
    assert!(added.status.success(), "{added:?}");
    let lines = || std::fs::read_to_string(&seen).unwrap_or_default();
    wait_for("the check has run", || lines().contains('\n'));
    assert!(lines().starts_with("unset\n"), "{}", lines());
    std::fs::remove_file(&seen).unwrap();
}

/// The settings come through a pipe, which holds up the agent's start until the signal is sent.
#[test]
fn sighup_during_start_up_reloads_the_settings_afterwards() {
    let (path, next, log) = (file("early.toml"), file("early.next"), file("early.log"));
    assert!(Command::new("mkfifo").arg(&path).status().unwrap().success());
    let socket = file("early.sock");
    let mut command = spinglass();
    command.args(["agent", "--bind", "127.0.0.1:0", "--seeds", "127.0.0.1:1", "--config"]);
    command.arg(&path).arg("--socket").arg(&socket).stdout(Stdio::null());
    let agent = Process::spawn(command.stderr(std::fs::File::create(&log).unwrap()));
    let mut pipe = std::fs::File::options().write(true).open(&path).unwrap();
    std::fs::write(&next, "[attributes]\nrole = \"new\"\n").unwrap();
    std::fs::rename(&next, &path).unwrap();
    agent.signal(Signal::HUP);
    pipe.write_all(b"[attributes]\nrole = \"old\"\n").expect("the agent lives");
    drop(pipe);
    wait_for("the new settings apply", || {
        let mut query = spinglass();
        query.args(["query", "SELECT role FROM hosts", "--socket"]).arg(&socket);
        String::from_utf8_lossy(&observe(query.output().unwrap()).stdout).contains("new")
    });
    agent.terminate();
    for path in &[path, log] {
        std::fs::remove_file(path).unwrap();
    }
}

#[test]
fn invalid_settings_are_reported_with_their_line() {
    let path = file("wrong.toml");
    let checked = |settings: &str| {
        std::fs::write(&path, settings).expect("the file is written");
        let mut command = spinglass();
        command.args(["agent", "--check-config", "--config"]).arg(&path);
        let output = command.output().expect("the program that cargo built runs");
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let wrong = [
        ("\nregoin = \"/usa\"", "line 2: there is no setting \"regoin\"; do you mean \"region\"?"),
        ("quux = 1", "`spinglass agent --print-config` shows all"),
        ("pace = \"fast\"", "invalid value 'fast' for pace (line 1)"),
        ("reply_ports = \"nevr\"", "[possible values: never, flooded, always]"),
        ("wan = 3", "line 1: wan is true or false"),
        ("name = [\"a\"]", "line 1: name takes one value, and no list"),
        ("name = \"a", "TOML parse error at line 1"),
        ("[attributes]\nx = {}", "the attribute x: a value is true, false, a number"),
        ("certificate = \"x.crt\"", "certificate needs more settings: trust"),
    ];
    for (settings, expected) in wrong {
        let (code, error) = checked(settings);
        assert_eq!(code, Some(2), "{settings}: {error}");
        assert!(error.contains(expected), "{settings}: {error}");
    }
    // A setting that the command line excludes is ignored, and no error.
    std::fs::write(&path, "facts = \"5s\"\nno_http = true\n").expect("the file is written");
    let mut command = spinglass();
    command.args(["agent", "--no-facts", "--http", "127.0.0.1:0", "--check-config", "--config"]);
    assert!(command.arg(&path).output().expect("spinglass runs").status.success());
    assert_eq!(checked("name = \"a\"\nseeds = [\"b\", \"127.0.0.1:7710\"]\n").0, Some(0));
    let _ = std::fs::remove_file(&path);
}

#[test]
fn print_config_is_valid_toml_and_matches_the_packaged_file() {
    let output = spinglass().args(["agent", "--print-config"]).output();
    let printed = output.expect("the program that cargo built runs").stdout;
    let printed = String::from_utf8_lossy(&printed).into_owned();
    let kept = include_str!("../../../deploy/agent.toml");
    assert_eq!(printed, kept, "spinglass agent --print-config > deploy/agent.toml");
    let parsed: toml::Table = printed.parse().expect("valid TOML");
    assert_eq!(parsed.keys().collect::<Vec<_>>(), ["attributes"], "nothing is set");
    for key in ["region", "seeds", "rotate_every", "facts", "socket"] {
        assert!(printed.contains(&format!("\n# {key} = ")), "{key}");
    }
}

#[test]
fn the_http_api_serves_the_agents_state() {
    let first = Configured::start("first", "region = \"/usa\"\nname = \"web1\"\n", &[], &[]);
    let address = first.at("address");
    let seeds = format!("region = \"/eu\"\nname = \"db1\"\nseeds = [{address:?}]\n");
    let second = Configured::start("second", &seeds, &[], &[]);
    wait_for("both have met", || {
        second.get("/readyz", "127.0.0.1").0 == 200 && first.text(&["members"]).contains("usa")
    });
    for agent in &[&first, &second] {
        agent.wait_for("/", "nmembers", "2");
    }
    assert_eq!(second.json("/readyz")["status"], "ready");
    assert_eq!(first.json("/healthz")["status"], "ok");
    let root = second.json("/v1/zones/");
    assert_eq!((&root["path"], &root["summary"]["nmembers"]), (&"/".into(), &2.into()));
    assert_eq!(second.json("/v1/zones")[1]["path"], "/eu");
    assert_eq!(second.json("/v1/members")[0]["region"], "/eu");
    let hosts = second.json("/v1/query?sql=SELECT+id,+zone+FROM+hosts+ORDER+BY+id");
    let ids: Vec<_> =
        hosts["rows"].as_array().expect("`rows` is an array").iter().map(|it| &it["id"]).collect();
    assert_eq!(ids, ["db1", "web1"]);
    let (status, metrics) = first.get("/metrics", "[::1]:7780");
    assert!(status == 200 && metrics.contains("\nspinglass_members 2.0\n"), "{metrics}");

    let problem = |path: &str, host: &str| {
        let (status, body) = first.get(path, host);
        let problem: Value = serde_json::from_str(&body).expect("valid JSON");
        assert_eq!(problem["status"], status);
        (status, problem["detail"].as_str().expect("`detail` is a string").to_owned())
    };
    assert_eq!(problem("/v1/zones", "rebound.example").0, 403);
    assert_eq!(problem("/nothing", "localhost").0, 404);
    assert!(problem("/v1/zones/mars", "localhost").1.contains("there is no zone /mars"));
    assert!(problem("/v1/query", "localhost").1.contains("sql"));
    assert!(problem("/v1/query?sql=DROP", "localhost").1.contains("SELECT"));

    // Silent connections take no room from others, up to a limit.
    let door = first.at("http");
    let silent: Vec<_> =
        (0..60).map(|_| TcpStream::connect(door).expect("connect succeeds")).collect();
    assert_eq!(first.json("/healthz")["status"], "ok");
    drop(silent);

    // A long query does not keep an agent from its good-bye.
    let door = second.at("http");
    let mut asking = TcpStream::connect(door).expect("connect succeeds");
    let long = "/v1/query?sql=SELECT+id+FROM+hosts&within_ms=60000";
    write!(asking, "GET {long} HTTP/1.1\r\nHost: localhost\r\n\r\n").expect("the request is sent");
    assert_eq!(second.text(&["leave"]), "it has left");
    wait_for("it is gone", || first.json("/v1/zones/")["summary"]["nmembers"] == 1);
    // An agent whose only peer falls silent instead reports that it is cut off.
    assert!(!first.json("/v1/alarms").to_string().contains("cut_off"), "it left in order");

    // An agent that finds none of its seeds is not ready.
    let alone = Configured::start("alone", "seeds = [\"127.0.0.1:9\"]\n", &[], &[]);
    assert_eq!(alone.get("/readyz", "localhost").0, 503);
    let beyond = spinglass().args(["agent", "--http", "0.0.0.0:0"]).output();
    let error = beyond.expect("the program that cargo built runs").stderr;
    assert!(String::from_utf8_lossy(&error).contains("a loopback address"));
}

#[test]
fn sighup_reloads_the_settings() {
    let (token, log) = (file("again.token"), file("again.log"));
    let secret =
        |letter: &str| std::fs::write(&token, letter.repeat(20)).expect("the file is written");
    let settings = |more: &str| {
        format!("log_format = \"json\"\nhttp_token = {token:?}\n{more}\n[attributes]\n")
    };
    secret("a");
    let first = settings("") + "role = \"web\"\nrack = 7";
    let agent =
        Configured::start("again", &first, &["--region", "/again", "--seeds", "127.0.0.1:1"], &[]);
    let head = std::fs::read_to_string(file("again.toml")).expect("the file is read");
    let head = head.strip_suffix(&first).expect("the file ends with the settings").to_owned();
    // The agent logs the outcome last.
    let said = |lines: &str| lines.matches("the settings ").count();
    let again = |settings: &str| {
        let before = said(&std::fs::read_to_string(&log).expect("the file is read"));
        std::fs::write(file("again.toml"), format!("{head}{settings}"))
            .expect("the file is written");
        agent.process.signal(Signal::HUP);
        let lines = || std::fs::read_to_string(&log).expect("the file is read");
        wait_for("the agent logs the reload", || said(&observe(lines())) > before);
        lines()
    };
    let change = |secret: &str| {
        let headers = format!(
            "Host: localhost\r\nAuthorization: Bearer {}\r\nContent-Type: application/json",
            secret.repeat(20)
        );
        agent.http("PATCH", "/v1/self", &headers, r#"{"seen": 1}"#).0
    };
    assert_eq!((change("a"), change("b")), (204, 401));

    secret("b");
    let lines = again(&(settings("facts = \"30s\"\nlog_level = \"debug\"") + "role = \"db\""));
    for line in lines.lines() {
        let line: Value = serde_json::from_str(line).expect("a line is JSON");
        assert!(line["timestamp"].is_string() && line["message"].is_string(), "{line}");
    }
    let late =
        lines.lines().find(|line| line.contains("need a restart")).expect("a warning is logged");
    assert!(late.contains(r#""settings":"facts""#) && late.contains("WARN"), "{late}");
    let row = agent.own_row("/again", "role");
    assert_eq!(row["attributes"]["role"], "db", "{row}");
    assert!(row["attributes"]["rack"].is_null(), "{row}");
    assert_eq!((change("a"), change("b")), (401, 204));

    secret("c");
    let lines = again(&(settings("rolle = 1") + "role = \"cache\""));
    let last = lines.lines().last().expect("the log is not empty");
    assert!(last.contains("stay as they were") && last.contains("rolle"), "{last}");
    assert_eq!(agent.own_row("/again", "role")["attributes"]["role"], "db");

    // If one attribute does not fit, all stay as they are.
    let much = format!("role = \"cache\"\nrack = \"{}\"", "x".repeat(4000));
    let lines = again(&(settings("") + &much));
    let last = lines.lines().last().expect("the log is not empty");
    assert!(last.contains("stay as they were") && last.contains("bytes"), "{last}");
    assert_eq!(agent.own_row("/again", "role")["attributes"]["role"], "db");
    assert_eq!((change("b"), change("c")), (204, 401), "nothing of a wrong file holds");
}

/// Kills one of three agents, and checks that the failure and the later restart appear in the HTTP
/// API and the fleet summary.
#[test]
fn surviving_agents_report_a_failed_machine() {
    let start = |name: &str, seed: &str| {
        let settings = format!(
            "region = \"/eu/paris\"\nname = {name:?}\nseeds = [{seed:?}]\nfacts = \"1s\"\n"
        );
        Configured::start(&format!("past-{name}"), &settings, &[], &[])
    };
    let first = start("m1", "127.0.0.1:1");
    let seed = first.at("address");
    let [second, third] = ["m2", "m3"].map(|name| start(name, seed));
    let fleet = |agent: &Configured| agent.json("/v1/zones/")["rows"][0]["attributes"].clone();
    let cpus = &first.own_row("/eu/paris", "cpus")["attributes"]["cpus"];
    let cpus = cpus.as_i64().expect("a JSON integer");
    wait_for("the root sums up three machines", || fleet(&third)["fleet_cpus"] == 3 * cpus);
    assert_eq!(fleet(&third)["fleet_down"], 0);
    let kinds = |agent: &Configured, since: &str| -> Vec<(String, String)> {
        let history = agent.json(&format!("/v1/history{since}"));
        let events = history["events"].as_array().expect("a JSON array").clone();
        let text =
            |event: &Value, name: &str| event[name].as_str().expect("a JSON string").to_owned();
        events.iter().map(|event| (text(event, "kind"), text(event, "name"))).collect()
    };
    let is_there =
        |kind: &str, name: &str| kinds(&first, "").contains(&(kind.to_owned(), name.to_owned()));
    wait_for("the others joined", || is_there("joined", "m2") && is_there("joined", "m3"));

    second.process.signal(Signal::KILL);
    for agent in [&first, &third] {
        wait_for("it is known to be down", || agent.json("/v1/down")[0]["name"] == "m2");
    }
    let down = first.json("/v1/down")[0].clone();
    assert_eq!((&down["zone"], &down["reason"]), (&"/eu/paris".into(), &"failed".into()));
    assert_eq!(
        (&down["member"], &down["attributes"]["cpus"]),
        (&second.started["id"], &cpus.into())
    );
    let since = format!("?since={}", down["since"].as_str().expect("a JSON string"));
    assert_eq!(kinds(&first, &since), [("failed".to_owned(), "m2".to_owned())]);
    let (status, said) = first.get("/v1/history?since=yesterday", "localhost");
    assert!(status == 400 && said.contains("2026-01-31"), "{said}");
    wait_for("the root knows", || {
        fleet(&third)["fleet_down"] == 1 && fleet(&third)["fleet_cpus"] == 2 * cpus
    });

    let charts = first.json("/v1/charts");
    let series = charts["series"].as_object().expect("a JSON object");
    let lengths = series.values().map(|values| values.as_array().expect("a JSON array").len());
    assert_eq!((charts["every"].as_i64(), series.len()), (Some(10), 8));
    assert!(lengths.clone().min() == lengths.max(), "{charts}");

    // It comes back, as another member.
    let _again = start("m2", seed);
    wait_for("nothing is down", || first.json("/v1/down") == serde_json::json!([]));
    wait_for("it has restarted", || is_there("restarted", "m2") && !is_there("failed", "m2"));
    wait_for("the root knows that, too", || fleet(&first)["fleet_down"] == 0);
    let installed = first.text(&["summary", "install", "fleet", "--no-wait"]);
    assert_eq!(installed, "installed; gossip spreads it");
}
