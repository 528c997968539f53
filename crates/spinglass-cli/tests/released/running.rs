//! Agents as processes, for the tests of their doors.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value as Json;

use super::{Folder, said, spinglass};

/// The longest time that anything here takes.
const PATIENCE: Duration = Duration::from_secs(60);
/// The interval between two looks.
const INTERVAL: Duration = Duration::from_millis(100);

/// A running agent, killed with the test.
pub(crate) struct Agent {
    process: Child,
    socket: PathBuf,
    /// The line in which the agent tells its addresses.
    pub(crate) started: Json,
    /// Keeps the agent's standard output open.
    _out: BufReader<ChildStdout>,
}

impl Agent {
    pub(crate) fn start(folder: &Folder, name: &str, more: &[&str]) -> Self {
        let socket = folder.0.join(format!("{name}.sock"));
        let mut command = spinglass();
        command.args(["agent", "--json", "--name", name, "--bind", "127.0.0.1:0", "--socket"]);
        command.arg(&socket).args(["--http", "127.0.0.1:0", "--sql", "127.0.0.1:0"]).args(more);
        let mut process = command.stdout(Stdio::piped()).spawn().expect("the program runs");
        let mut out = BufReader::new(process.stdout.take().expect("it is piped"));
        let mut line = String::new();
        out.read_line(&mut line).expect("it tells its addresses");
        let started = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
        Self { process, socket, started, _out: out }
    }

    /// The address of a door, or of the agent itself.
    pub(crate) fn at(&self, door: &str) -> &str {
        self.started[door].as_str().expect("it has this door")
    }

    /// Makes the agent read its settings again.
    pub(crate) fn reload(&self) {
        kill_process(Pid::from_child(&self.process), Signal::HUP).expect("the agent runs");
    }

    /// A command about this agent.
    pub(crate) fn command(&self, words: &[&str]) -> Command {
        let mut command = spinglass();
        command.args(words).env("SPINGLASS_SOCKET", &self.socket);
        command
    }

    /// Runs a command about this agent. Returns its standard output.
    pub(crate) fn run(&self, words: &[&str]) -> String {
        let output = self.command(words).output().expect("the program runs");
        // `query` and `doctor` also report what is missing by their exit code.
        let has_run = output.status.code().is_some_and(|code| code < 2);
        assert!(has_run && !output.stdout.is_empty(), "{words:?}: {}", said(&output));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Sends a request. Returns the status, the head and the body.
    pub(crate) fn ask(&self, method: &str, path: &str, body: &str) -> (u16, String) {
        let mut stream = self.request(method, path, body);
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("it answers");
        let (head, body) = answer.split_once("\r\n\r\n").expect("an answer has a head");
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
        (status.expect("it has a status"), body.to_owned())
    }

    /// The first event of a stream.
    pub(crate) fn event(&self, path: &str) -> String {
        let end = Instant::now() + PATIENCE;
        let lines = BufReader::new(self.request("GET", path, "")).lines().map_while(Result::ok);
        // Quiet streams have comments.
        let mut lines = lines.take_while(|_| Instant::now() < end);
        let event = lines.find(|line| line.starts_with("data:"));
        let event = event.unwrap_or_else(|| panic!("{path} has no event"));
        event["data:".len()..].trim_start().to_owned()
    }

    /// Sends a request, and returns the open connection.
    pub(crate) fn request(&self, method: &str, path: &str, body: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.at("http")).expect("the door is open");
        stream.set_read_timeout(Some(PATIENCE)).expect("it takes one");
        let kind = if body.starts_with('{') { "application/json" } else { "text/plain" };
        let length = body.len();
        // HTTP 1.0 has the answer end with the connection.
        write!(
            stream,
            "{method} {path} HTTP/1.0\r\nHost: localhost\r\nContent-Type: {kind}\r\n\
             Spinglass-Headers: {{\"price\": 2}}\r\nContent-Length: {length}\r\n\r\n{body}"
        )
        .expect("the door reads");
        stream
    }

    pub(crate) fn json(&self, path: &str) -> Json {
        let (status, body) = self.ask("GET", path, "");
        assert_eq!(status, 200, "{path}: {body}");
        serde_json::from_str(&body).unwrap_or_else(|error| panic!("{path}: {error}: {body}"))
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        // It may have ended already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Waits until a condition holds.
pub(crate) fn wait_for(what: &str, mut holds: impl FnMut() -> bool) {
    let mut looks = PATIENCE.as_millis() / INTERVAL.as_millis();
    while !holds() {
        assert!(looks > 0, "not within {} s: {what}", PATIENCE.as_secs());
        looks -= 1;
        sleep(INTERVAL);
    }
}
