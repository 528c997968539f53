//! `spinglass top` in a terminal, beside a real agent. The program `script` makes the terminal.

use std::io::{Read as _, Write as _};
use std::process::{Command, Stdio};

use spinglass_testbed::{Agent, HANG_LIMIT};

use crate::machines::require::{Need, require};

/// Starts an agent without an HTTP server.
fn start() -> Agent {
    let socket = spinglass_testbed::scratch("top.sock");
    let mut command = Command::new(env!("CARGO_BIN_EXE_spinglass"));
    command.args(["agent", "--json", "--bind", "127.0.0.1:0", "--seeds", "127.0.0.1:1"]);
    command.args(["--name", "web1", "--region", "/usa/ithaca", "--no-http", "--no-sql"]);
    Agent::start(command.args(["--set", "role=db", "--socket"]).arg(&socket)).removing(socket)
}

#[test]
fn the_top_command_draws_the_agents_state_until_the_user_quits() {
    if !require(&[Need::Program("script")]) {
        return;
    }
    let agent = start();
    let top = env!("CARGO_BIN_EXE_spinglass");
    let command = format!(
        "stty cols 80 rows 24; exec timeout --foreground {} {top} top --socket {}",
        HANG_LIMIT.as_secs(),
        agent.socket.display()
    );
    let mut terminal = Command::new("script")
        .args(["--quiet", "--return", "--flush", "--command", &command, "/dev/null"])
        .env("TERM", "xterm")
        .env("NO_COLOR", "1")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("script runs");
    let mut out = terminal.stdout.take().expect("stdout is piped");
    let mut keys = terminal.stdin.take().expect("stdin is piped");
    let (mut drawn, mut part) = (String::new(), [0; 4096]);
    // The last line is drawn last.
    while !drawn.contains("search") {
        let read = out.read(&mut part).expect("the output is read");
        assert!(read > 0, "{drawn}");
        drawn += &String::from_utf8_lossy(&part[..read]);
    }
    for expected in ["1 machine is up", "web1 in /usa/ithaca", "role"] {
        assert!(drawn.contains(expected), "{expected}: {drawn}");
    }
    assert!(!drawn.contains("\x1b[38;"), "there is a colour: {drawn}");
    keys.write_all(b"q").expect("the key is sent");
    let mut rest = String::new();
    out.read_to_string(&mut rest).expect("the output is read");
    assert!(rest.contains("\x1b[?1049l"), "the shell's screen is back: {rest}");
    assert!(terminal.wait().expect("the process exits").success());
}
