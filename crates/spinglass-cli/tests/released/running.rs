//! Agents as processes, for the tests of their APIs.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::ops::Deref;
use std::time::Instant;

use serde_json::Value as Json;
use spinglass_testbed::{Agent, HANG_LIMIT};

use super::{Folder, said, spinglass};

/// An agent that serves HTTP and SQL, with an HTTP client for it.
pub(crate) struct HttpAgent(Agent);

impl Deref for HttpAgent {
    type Target = Agent;

    fn deref(&self) -> &Agent {
        &self.0
    }
}

impl HttpAgent {
    pub(crate) fn start(folder: &Folder, name: &str, more: &[&str]) -> Self {
        let socket = folder.0.join(format!("{name}.sock"));
        let mut command = spinglass();
        command.args(["agent", "--json", "--name", name, "--bind", "127.0.0.1:0", "--socket"]);
        command.arg(&socket).args(["--http", "127.0.0.1:0", "--sql", "127.0.0.1:0"]).args(more);
        Self(Agent::start(&mut command))
    }

    /// Runs a `spinglass` command against this agent, and returns its standard output.
    pub(crate) fn run(&self, words: &[&str]) -> String {
        let output = self.command(words).output().expect("the program runs");
        // `query` and `doctor` also report what is missing by their exit code.
        let has_run = output.status.code().is_some_and(|code| code < 2);
        assert!(has_run && !output.stdout.is_empty(), "{words:?}: {}", said(&output));
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Sends an HTTP request to the agent, and returns the response's status code and body.
    pub(crate) fn http(&self, method: &str, path: &str, body: &str) -> (u16, String) {
        let mut stream = self.request(method, path, body);
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("the agent responds");
        let (head, body) = answer.split_once("\r\n\r\n").expect("an answer has a head");
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
        (status.expect("an HTTP status code"), body.to_owned())
    }

    /// Opens the server-sent event stream at `path`, and returns the data of its first event.
    pub(crate) fn event(&self, path: &str) -> String {
        let end = Instant::now() + HANG_LIMIT;
        let lines = BufReader::new(self.request("GET", path, "")).lines().map_while(Result::ok);
        // Quiet streams have comments.
        let mut lines = lines.take_while(|_| Instant::now() < end);
        let event = lines.find(|line| line.starts_with("data:"));
        let event = event.unwrap_or_else(|| panic!("{path} has no event"));
        event["data:".len()..].trim_start().to_owned()
    }

    /// Sends a request, and returns the open connection.
    pub(crate) fn request(&self, method: &str, path: &str, body: &str) -> TcpStream {
        let mut stream = TcpStream::connect(self.at("http")).expect("connect succeeds");
        stream.set_read_timeout(Some(HANG_LIMIT)).expect("the timeout is set");
        let kind = if body.starts_with('{') { "application/json" } else { "text/plain" };
        let length = body.len();
        // HTTP 1.0 has the answer end with the connection.
        write!(
            stream,
            "{method} {path} HTTP/1.0\r\nHost: localhost\r\nContent-Type: {kind}\r\n\
             Spinglass-Headers: {{\"price\": 2}}\r\nContent-Length: {length}\r\n\r\n{body}"
        )
        .expect("the request is sent");
        stream
    }

    pub(crate) fn json(&self, path: &str) -> Json {
        let (status, body) = self.http("GET", path, "");
        assert_eq!(status, 200, "{path}: {body}");
        serde_json::from_str(&body).unwrap_or_else(|error| panic!("{path}: {error}: {body}"))
    }
}
