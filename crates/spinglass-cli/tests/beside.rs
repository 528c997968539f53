//! `send`, `recv` and the agent's APIs together: every client of an agent receives each message of
//! the others once.

use std::io::{BufRead as _, BufReader, Read, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread::spawn;
use std::time::{Duration, Instant};

use serde_json::Value;
use spinglass::Node;
use spinglass_testbed::{Agent, HANG_LIMIT, Process, SHELL_WAITS};

use crate::agents::psql_command;
use crate::machines::require::{Need, require};

fn spinglass(socket: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.env("SPINGLASS_SOCKET", socket).stdin(Stdio::null());
    command
}

fn file(name: &str) -> PathBuf {
    spinglass_testbed::scratch(format!("beside-{name}"))
}

/// Starts an agent at free ports.
fn agent(socket: &Path, more: &[&str]) -> Agent {
    let mut command = spinglass(socket);
    command.args(["agent", "--json", "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0"]);
    Agent::start(command.args(["--sql", "127.0.0.1:0", "--no-facts"]).args(more))
}

/// A channel of the text lines that a client under test prints or receives.
struct Lines(Receiver<String>);

impl Lines {
    fn of(stream: impl Read + Send + 'static) -> Self {
        let (sender, lines) = channel();
        spawn(move || {
            let mut stream = BufReader::new(stream);
            let mut line = Vec::new();
            while stream.read_until(b'\n', &mut line).is_ok_and(|bytes| bytes > 0) {
                if sender.send(String::from_utf8_lossy(&line).trim_end().to_owned()).is_err() {
                    return;
                }
                line.clear();
            }
        });
        Self(lines)
    }

    /// Waits for the next output line that contains any of `words`, and panics on timeout.
    fn next_of(&self, words: &[&str]) -> String {
        let until = Instant::now() + HANG_LIMIT;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            let line = self.0.recv_timeout(left);
            let line = line.unwrap_or_else(|error| panic!("none of {words:?} came: {error}"));
            if words.iter().any(|word| line.contains(word)) {
                return line;
            }
        }
    }
}

/// Starts `recv` in the background. Returns the lines of its standard output and standard error.
fn recv(socket: &Path, arguments: &[&str]) -> (Process, Lines, Lines) {
    let mut command = spinglass(socket);
    command.arg("recv").args(arguments).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command.spawn().expect("the program that cargo built runs");
    let out = Lines::of(process.stdout.take().expect("stdout is piped"));
    let errors = Lines::of(process.stderr.take().expect("stderr is piped"));
    (process.into(), out, errors)
}

/// Publishes `message` with `spinglass send`, once `members` members and local clients are present.
/// Returns its standard error.
fn send(socket: &Path, members: usize, arguments: &[&str], message: &[u8]) -> String {
    let mut command = spinglass(socket);
    command.args(["send", "--patience", &HANG_LIMIT.as_secs().to_string()]);
    command.args(["--members", &members.to_string()]).args(arguments);
    command.stdin(Stdio::piped()).stderr(Stdio::piped());
    let mut process = command.spawn().expect("the program that cargo built runs");
    let mut input = process.stdin.take().expect("stdin is piped");
    // `send` may fail before it has read everything.
    let _ = input.write_all(message);
    drop(input);
    let said = process.wait_with_output().expect("the process exits");
    assert!(said.status.success(), "{}", String::from_utf8_lossy(&said.stderr));
    String::from_utf8_lossy(&said.stderr).into_owned()
}

fn request(door: &str, head: &str, body: &str) -> TcpStream {
    let mut stream = TcpStream::connect(door).expect("connect succeeds");
    let length = body.len();
    let request = format!("{head}\r\nHost: localhost\r\nContent-Length: {length}\r\n\r\n{body}");
    stream.write_all(request.as_bytes()).expect("the request is sent");
    stream
}

/// Starts psql. Returns its input, for statements, and the lines that it prints.
fn psql(port: &str) -> (Process, ChildStdin, Lines) {
    let mut command = psql_command();
    command.args(["-X", "-At", "-h", "127.0.0.1", "-U", "me", "-d", "spinglass", "-p", port]);
    command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut process = command.spawn().expect("psql is installed");
    let lines = Lines::of(process.stdout.take().expect("stdout is piped"));
    let input = process.stdin.take().expect("stdin is piped");
    (process.into(), input, lines)
}

/// Checks that subscribers using server-sent events, WebSocket, SQL `LISTEN` and `spinglass recv`
/// all get each message once and in the same order, whether it is sent by POST, WebSocket, `NOTIFY`
/// or `spinglass send`.
#[test]
fn clients_of_one_agent_receive_each_others_messages() {
    let socket = file("clients.sock");
    let agent = agent(&socket, &["--region", "/usa/ithaca"]);
    let at = &agent.started;
    let door = at["http"].as_str().expect("HTTP is enabled");
    let sql =
        at["sql"].as_str().and_then(|at| at.rsplit(':').next()).expect("the address has a port");

    let events = Lines::of(request(door, "GET /v1/topics/news HTTP/1.1", ""));
    events.next_of(&["200 OK"]);
    let upgrade = "GET /v1/topics/news/ws HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                   Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
    let mut web_socket = request(door, upgrade, "");
    let frames = Lines::of(web_socket.try_clone().expect("the socket is cloned"));
    frames.next_of(&["101 Switching"]);
    let (_psql, mut statements, notices) = psql(sql);
    writeln!(statements, "LISTEN news;\nSELECT 'listens';").expect("psql reads its input");
    notices.next_of(&["listens"]);
    let (_recv, received, _) = recv(&socket, &["news"]);

    // Each message ends with a newline, so that a WebSocket frame ends its line, too.
    send(&socket, 3, &["--whole", "news"], b"by-send\n");
    let posted = Lines::of(request(door, "POST /v1/topics/news HTTP/1.1", "by-post\n"));
    posted.next_of(&["202 Accepted"]);
    // A short masked text frame, with a mask of zeros.
    let mut frame = vec![0x81, 0x80 | 13, 0, 0, 0, 0];
    frame.extend(b"by-websocket\n");
    web_socket.write_all(&frame).expect("the request is sent");
    let all = ["by-send", "by-post", "by-websocket", "by-notify"];
    received.next_of(&all[2..3]);
    writeln!(statements, "NOTIFY news, 'by-notify\n';").expect("psql reads its input");
    events.next_of(&all[3..]);
    writeln!(statements, "SELECT 1;").expect("psql reads its input");
    drop(statements);

    frames.next_of(&all[3..]);
    let output: Vec<_> = std::iter::from_fn(|| notices.0.recv_timeout(HANG_LIMIT).ok()).collect();
    let output = output.join("\n");
    for word in all {
        assert_eq!(output.matches(word).count(), 1, "LISTEN receives {word} once: {output}");
    }
    // A duplicate would come before the last message, and take its place.
    let (_recv, again, _) = recv(&socket, &["--buffered", "--count", "4", "news"]);
    for word in all {
        assert!(again.next_of(&all).contains(word), "{word} is next");
    }
}

/// Binary payloads and headers pass through the agent unchanged, and options work as they do when
/// the command runs its own node.
#[test]
fn payloads_and_headers_pass_through_an_agent_unchanged() {
    let socket = file("bytes.sock");
    let _agent = agent(&socket, &["--region", "/eu"]);
    let message: Vec<u8> = (0..2_000_000_u32).map(|at| (at.wrapping_mul(at) >> 7) as u8).collect();
    let mut command = spinglass(&socket);
    command.args(["recv", "--raw", "--count", "1", "--where", "price > 10", "reports"]);
    let mut receiver = Process::spawn(command.stdout(Stdio::piped()));
    let (_recv, lines, _) = recv(&socket, &["--json", "reports"]);
    let mut out = receiver.stdout.take().expect("stdout is piped");
    let reader = spawn(move || {
        let mut got = Vec::new();
        out.read_to_end(&mut got).map(|_| got)
    });
    send(&socket, 4, &["--header", "price=9", "reports"], b"cheap");
    send(&socket, 4, &["--header", "price=11.5", "--whole", "reports"], &message);
    assert!(
        reader.join().expect("the thread does not panic").expect("the output is read") == message
    );
    let line = lines.next_of(&["11.5"]);
    let event: Value = serde_json::from_str(&line).expect("valid JSON");
    assert_eq!(event["bytes"], message.len());
    let hex = event["hex"].as_str().expect("`hex` is a string");
    assert!(hex.starts_with("000000") && hex.len() == 2 * message.len());
}

/// Checks that the agent retains messages from `spinglass send --keep` for later subscribers, and
/// that without an agent the command warns that they are lost.
#[test]
fn the_send_commands_keep_flag_retains_messages_or_warns_if_no_agent_runs() {
    let socket = file("kept.sock");
    let _agent = agent(&socket, &["--region", "/usa/ithaca"]);
    assert_eq!(send(&socket, 2, &["--keep", "1", "--whole", "prices"], b"42"), "");
    let (_recv, later, _) = recv(&socket, &["--buffered", "--count", "1", "prices"]);
    assert_eq!(later.next_of(&[""]), "42");
    let alone = file("nobody.sock");
    let said = send(&alone, 1, &["--bind", "127.0.0.1:0", "--keep", "1", "prices"], b"42");
    assert!(said.contains("nobody keeps"), "{said}");
}

/// Starts a publisher's agent, and returns it with the options by which another joins it.
fn publishing_agent(socket: &Path) -> (Agent, [String; 4]) {
    let agent = agent(socket, &["--region", "/dc"]);
    let joins = ["--region", "/dc", "--seeds", agent.at("address")].map(str::to_owned);
    (agent, joins)
}

#[test]
fn recv_and_event_streams_resume_without_loss_or_repeats_after_their_agent_is_killed() {
    let (there, here) = (file("resume-there.sock"), file("resume-here.sock"));
    let (_publisher, joins) = publishing_agent(&there);
    let start = || agent(&here, &joins.each_ref().map(String::as_str));
    let stream = |agent: &Agent, id: &str| {
        let lines =
            Lines::of(request(agent.at("http"), &format!("GET /v1/topics/news HTTP/1.1{id}"), ""));
        lines.next_of(&["200 OK"]);
        lines
    };
    let first = start();
    let (events, (_recv, printed, said)) =
        (stream(&first, ""), recv(&here, &["--since", "1h", "news"]));
    send(&there, 2, &["news"], b"m1\nm2\nm3\n");
    // The client's last event is in the middle of a packet.
    events.next_of(&["data: m2"]);
    let id = events.next_of(&["id: "]).replace("id:", "\r\nLast-Event-ID:");
    assert_eq!([(); 3].map(|()| printed.next_of(&["m"])), ["m1", "m2", "m3"]);
    drop(first);
    said.next_of(&["the agent is gone"]);
    send(&there, 1, &["news"], b"m4\n");
    // Older than that, a new subscription does not get it.
    std::thread::sleep(Duration::from_secs(1));
    let second = start();
    let events = stream(&second, &id);
    assert_eq!(printed.next_of(&["m"]), "m4");
    send(&there, 1, &["news"], b"m5\n");
    assert_eq!(printed.next_of(&["m"]), "m5");
    assert_eq!([(); 3].map(|()| events.next_of(&["data: "])), ["data: m3", "data: m4", "data: m5"]);
    let unknown = stream(&second, "\r\nLast-Event-ID: news");
    assert_eq!(unknown.next_of(&["event: ", "data: "]), "event: missed");
}

#[test]
fn every_client_can_ask_for_older_messages() {
    let (there, here) = (file("since-there.sock"), file("since-here.sock"));
    let (_publisher, joins) = publishing_agent(&there);
    send(&there, 1, &["orders/1"], b"old\n");
    std::thread::sleep(Duration::from_secs(1));
    let agent = agent(&here, &joins.each_ref().map(String::as_str));
    let (_recv, printed, _) = recv(&here, &["--since", "1h", "orders/#"]);
    assert_eq!(printed.next_of(&[""]), "old");
    let path = "GET /v1/topics/orders%2F1?since=1h HTTP/1.1";
    assert_eq!(Lines::of(request(agent.at("http"), path, "")).next_of(&["data: "]), "data: old");
    let (_psql, mut statements, notices) = psql(agent.port("sql"));
    writeln!(statements, "SET spinglass.since = '1h';\nLISTEN \"orders/1\";").expect("psql reads");
    // psql shows notifications only after a statement.
    spinglass_testbed::wait_for("the notification", || {
        writeln!(statements, "SELECT 'asked';").expect("psql reads its input");
        notices.next_of(&["asked", "old"]).contains("old")
    });
}

/// Checks that `spinglass recv` switches to an agent that starts later, waits while the agent is
/// down, and resumes when it restarts.
#[test]
fn the_recv_command_switches_to_a_new_agent_and_survives_its_restart() {
    let script = r#"
        fail() { echo "$1"; cat said heard; exit 1; }
        until_says() { eventually grep "$1" "$2" || fail "no $1 in $2"; }
        cd "$FOLDER" && export XDG_RUNTIME_DIR=$FOLDER
        spinglass recv logs > heard 2> said &
        echo alone | spinglass send --patience $HANG_LIMIT logs 2> sent || fail "send: $(cat sent)"
        until_says alone heard
        spinglass agent --region /usa/ithaca > agent 2>&1 & agent=$!
        until_says 'continuing through it' said
        echo later | spinglass send --members 3 --patience $HANG_LIMIT logs
        until_says later heard
        kill -9 $agent
        until_says 'the agent is gone' said
        spinglass agent --region /usa/ithaca > agent 2>&1 &
        until_says 'is back' said
        echo again | spinglass send --members 3 --patience $HANG_LIMIT logs
        until_says again heard
        [ "$(cat heard)" = "$(printf 'alone\nlater\nagain')" ] || fail "not once each"
    "#;
    in_a_network_of_its_own("follows", script);
}

/// A helper subprocess that starts a node with the README's minimal settings, and prints whether it
/// found another member.
#[test]
#[ignore = "a subprocess of an_embedded_node_joins_the_local_agent_or_reports_a_missing_group_key"]
fn program() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let node = Node::builder().seed_names(["127.0.0.1:7710"]).start().await.unwrap();
        match node.wait_for_members_within(2, Duration::from_secs(4)).await {
            Ok(()) => println!("met in {}", node.table().region().await.unwrap()),
            Err(error) => println!("alone: {error}"),
        }
    });
}

/// Checks that an embedded node joins the local agent's group in any region, and gets an
/// explanatory error if the agent uses a custom group key.
#[test]
fn an_embedded_node_joins_the_local_agent_or_reports_a_missing_group_key() {
    let socket = file("program.sock");
    let said = || {
        let mut program = Command::new(std::env::current_exe().unwrap());
        program.args(["--exact", "beside::program", "--ignored", "--nocapture"]);
        let said = program.env("SPINGLASS_SOCKET", &socket).output().expect("the program runs");
        String::from_utf8_lossy(&said.stdout).into_owned()
    };
    let open = agent(&socket, &["--region", "/usa/ithaca"]);
    assert!(said().contains("met in /usa/ithaca"), "{}", said());
    drop(open);
    let key = file("group.key");
    let mut keygen = spinglass(&socket);
    let made = keygen.args(["keygen", "--group"]).arg(&key).output().expect("keygen runs");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let key = key.to_str().expect("a UTF-8 path");
    let _closed = agent(&socket, &["--region", "/usa/ithaca", "--group-key", key]);
    let alone = said();
    assert!(alone.contains("has a group key, and this member has not"), "{alone}");
    let _ = std::fs::remove_file(key);
}

/// Runs a shell script in a private network namespace, then kills its background jobs. Skipped
/// without user namespaces.
fn in_a_network_of_its_own(name: &str, script: &str) {
    if !require(&[Need::UserNamespaces]) {
        return;
    }
    let folder = file(name);
    std::fs::create_dir_all(&folder).expect("mkdir succeeds");
    let program =
        Path::new(env!("CARGO_BIN_EXE_spinglass")).parent().expect("the path has a parent");
    let path = std::env::var("PATH").unwrap_or_default();
    let script = format!(
        "{SHELL_WAITS}ip link set lo up\n\
         trap 'kill -9 $(jobs -p) 2> /dev/null; wait 2> /dev/null' EXIT\n{script}"
    );
    let mut command = Command::new("unshare");
    command.args(["-r", "-n", "bash", "-c"]).arg(script).env_remove("SPINGLASS_SOCKET");
    command.env("PATH", format!("{}:{path}", program.display())).env("FOLDER", &folder);
    let said = command.stdin(Stdio::null()).output().expect("spinglass runs");
    let stdout = String::from_utf8_lossy(&said.stdout);
    assert!(said.status.success(), "{stdout}{}", String::from_utf8_lossy(&said.stderr));
    // A folder that can't be removed does no harm.
    let _ = std::fs::remove_dir_all(folder);
}
