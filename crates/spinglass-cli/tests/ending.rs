//! An agent stops on request, however busy its clients keep it, and leaves gracefully if it can.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Command, Stdio};

use spinglass_testbed::{Agent, observe, wait_for};

/// Exit code of an agent that was interrupted.
const INTERRUPTED: i32 = 130;
/// The capacity of a pipe's buffer, in bytes.
const PIPE_BYTES: usize = 64 << 10;
/// The startup message of a PostgreSQL client: version 3.0, user `me`.
const LOGIN: &[u8] = b"\0\0\0\x11\0\x03\0\0user\0me\0\0";

fn start(name: &str, log: impl Into<Stdio>, more: &[&str]) -> Agent {
    let socket = spinglass_testbed::scratch(format!("sg-end-{name}"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["agent", "--json", "--region", "/usa", "--bind", "127.0.0.1:0"]);
    command.args(["--name", name, "--sql", "127.0.0.1:0", "--no-http", "--socket"]).arg(socket);
    Agent::start(command.args(more).stderr(log))
}

/// Opens an SQL connection to the agent and runs one statement. Returns the connection and the
/// response.
fn ask(agent: &Agent, sql: &str) -> (TcpStream, String) {
    let mut client = TcpStream::connect(agent.at("sql")).expect("connect succeeds");
    client.write_all(LOGIN).expect("the request is sent");
    say(&mut client, sql);
    // One `ReadyForQuery` is for the login, one for the statement.
    let (mut received, mut ready) = (Vec::new(), 0);
    while ready < 2 {
        let mut head = [0; 5];
        client.read_exact(&mut head).expect("the agent responds");
        let length = u32::from_be_bytes([head[1], head[2], head[3], head[4]]);
        let mut body = vec![0; length as usize - 4];
        client.read_exact(&mut body).expect("the agent responds");
        ready += usize::from(head[0] == b'Z');
        received.extend(body);
    }
    (client, String::from_utf8_lossy(&received).into_owned())
}

/// Sends `sql` as a PostgreSQL simple query message, without reading the response.
fn say(client: &mut TcpStream, sql: &str) {
    let length = u32::try_from(sql.len() + 5).expect("the length fits u32").to_be_bytes();
    let message = [&b"Q"[..], &length, sql.as_bytes(), b"\0"].concat();
    client.write_all(&message).expect("the request is sent");
}

/// Checks that an agent exits on SIGTERM even while a thread is blocked writing its log to a full
/// pipe.
#[test]
fn an_agent_exits_even_if_its_log_pipe_is_full() {
    let key = spinglass_testbed::scratch("sg-end.key");
    let mut keygen = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    keygen.args(["keygen", "--group"]).arg(&key).stdout(Stdio::null());
    assert!(keygen.status().expect("the program that cargo built runs").success());
    let (reader, mut writer) = std::io::pipe().expect("a pipe is created");
    writer.write_all(&[b'\n'; PIPE_BYTES]).expect("the pipe is filled");
    let key = key.to_str().expect("a UTF-8 path");
    let more = ["--group-key", key, "--log-level", "debug"];
    let agent = start("unheard", writer, &more);
    // The agent logs bytes that are no message of the protocol.
    let mut client = TcpStream::connect(agent.at("sql")).expect("connect succeeds");
    client.write_all(&[0xff; 64]).expect("the request is sent");
    assert_eq!(agent.process.terminate().code(), Some(INTERRUPTED));
    drop(reader);
    std::fs::remove_file(key).expect("the file is removed");
}

/// Stops an agent while long-running statements occupy all its query threads and one client never
/// reads its rows.
#[test]
fn an_agent_leaves_gracefully_under_client_load() {
    let stays = start("stays", Stdio::null(), &[]);
    let leaves = start("leaves", Stdio::null(), &["--seeds", &stays.address]);
    wait_for_response(&stays, "SELECT kind FROM events WHERE kind = 'up'", "SELECT 1");
    let endless = "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) \
                   SELECT count(*) FROM r, hosts";
    let many = "SELECT hex(zeroblob(500)) FROM generate_series(1, 15000)";
    let clients = [many, endless, endless, endless, endless, endless].map(|sql| {
        let (mut client, _) = ask(&leaves, "SET statement_timeout = '60s'");
        say(&mut client, sql);
        client
    });
    assert_eq!(leaves.process.terminate().code(), Some(0));
    let down =
        wait_for_response(&stays, "SELECT detail FROM events WHERE kind = 'down'", "SELECT 1");
    assert!(down.contains("Left"), "{down:?}");
    drop(clients);
}

/// Retries an SQL statement until the response contains the given text, and returns that response.
fn wait_for_response(agent: &Agent, sql: &str, expected: &str) -> String {
    let mut last = String::new();
    wait_for(&format!("{sql} gives {expected}"), || {
        last = observe(ask(agent, sql).1);
        last.contains(expected)
    });
    last
}
