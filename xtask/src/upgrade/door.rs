//! An HTTP client for the agents' doors.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use serde_json::Value;

/// The timeout for HTTP connections and responses, longer than any response should take.
const PATIENCE: Duration = Duration::from_secs(10);
/// The read timeout on an event stream, and so the interval at which the reader checks its
/// deadline.
const GLANCE: Duration = Duration::from_millis(200);

/// A client for a running agent's HTTP API: its address, and the bearer token that authorizes
/// writes.
#[derive(Debug, Clone)]
pub(super) struct Door {
    pub(super) address: SocketAddr,
    pub(super) token: String,
}

impl Door {
    /// Sends an HTTP request to the agent. It uses HTTP/1.0, so that the response is not chunked
    /// and ends when the connection closes.
    fn send(&self, method: &str, path: &str, more: &str, body: &str) -> Result<TcpStream> {
        let mut stream = TcpStream::connect_timeout(&self.address, PATIENCE)?;
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.set_nodelay(true)?;
        let (token, length) = (&self.token, body.len());
        let request = format!(
            "{method} {path} HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\
             Content-Length: {length}\r\n{more}\r\n{body}"
        );
        stream.write_all(request.as_bytes())?;
        Ok(stream)
    }

    /// Sends a request, and returns the status and the body of the response.
    pub(super) fn request(
        &self,
        method: &str,
        path: &str,
        more: &str,
        body: &str,
    ) -> Result<(u16, String)> {
        let mut answer = String::new();
        self.send(method, path, more, body)?.read_to_string(&mut answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").context("the answer has no head")?;
        Ok((head.split(' ').nth(1).unwrap_or_default().parse()?, body.to_owned()))
    }

    fn ask(&self, method: &str, path: &str, more: &str, body: &str) -> Result<String> {
        let (status, body) = self.request(method, path, more, body)?;
        ensure!((200..300).contains(&status), "{method} {path}: {status} {body}");
        Ok(body)
    }

    /// Sets a key, and returns its revision.
    pub(super) fn put(&self, key: &str, value: &str) -> Result<u64> {
        let response = self.ask("PUT", &format!("/v1/kv/{key}"), "", value)?;
        serde_json::from_str::<Value>(&response)?["revision"].as_u64().context("no revision")
    }

    /// Reads a key. `None` if the agent says that there is no such key.
    pub(super) fn get(&self, key: &str) -> Result<Option<String>> {
        match self.request("GET", &format!("/v1/kv/{key}"), "", "")? {
            (200, value) => Ok(Some(value)),
            (404, _) => Ok(None),
            (status, body) => bail!("GET {key}: {status} {body}"),
        }
    }

    /// Takes a lock. `None` if another client holds it.
    pub(super) fn try_lock(&self, name: &str) -> Result<Option<HeldLock>> {
        let mut lines = BufReader::new(self.send("POST", &format!("/v1/locks/{name}"), "", "")?);
        let mut response = lines.by_ref().lines().map_while(Result::ok);
        let status = response.next().context("no response")?;
        if status.contains(" 409 ") {
            return Ok(None);
        }
        ensure!(status.contains(" 200 "), "lock {name}: {status}");
        let grant = response.find(|line| line.starts_with('{')).context("no grant")?;
        let fence = serde_json::from_str::<Value>(&grant)?["fence"].as_u64().context("no fence")?;
        lines.get_ref().set_nonblocking(true)?;
        Ok(Some(HeldLock { fence, lines }))
    }

    /// Sends a GET request for `path`, and parses the response as JSON.
    pub(super) fn json(&self, path: &str) -> Result<Value> {
        Ok(serde_json::from_str(&self.ask("GET", path, "", "")?)?)
    }

    /// Publishes a message through the agent's HTTP API. `query` is the URL's query string, such as
    /// `?keep=2`.
    pub(super) fn publish(&self, topic: &str, query: &str, message: &str) -> Result<()> {
        self.ask("POST", &format!("/v1/topics/{topic}{query}"), "", message).map(drop)
    }

    /// Publishes a message with a header.
    pub(super) fn publish_with(&self, topic: &str, headers: &str, message: &str) -> Result<()> {
        let headers = format!("Spinglass-Headers: {headers}\r\n");
        self.ask("POST", &format!("/v1/topics/{topic}"), &headers, message).map(drop)
    }

    /// Subscribes to a topic or a pattern.
    pub(super) fn subscribe(&self, topic: &str) -> Result<Subscription> {
        let stream = self.send("GET", &format!("/v1/topics/{topic}"), "", "")?;
        stream.set_read_timeout(Some(GLANCE))?;
        let mut subscription = Subscription { lines: BufReader::new(stream), line: Vec::new() };
        let end = Instant::now() + PATIENCE;
        // The head ends with an empty line.
        while let Some(line) = subscription.line_before(end)? {
            if line.is_empty() {
                return Ok(subscription);
            }
            let is_refused = line.starts_with("HTTP/") && !line.contains(" 200 ");
            ensure!(!is_refused, "GET {topic}: {line}");
        }
        bail!("GET {topic}: no answer")
    }
}

/// A lock that is held until this value is dropped, or until the agent reports its loss.
#[derive(Debug)]
pub(super) struct HeldLock {
    pub(super) fence: u64,
    lines: BufReader<TcpStream>,
}

impl HeldLock {
    /// Whether the lock is still held: the agent has neither reported its loss nor closed the
    /// connection.
    pub(super) fn is_held(&mut self) -> bool {
        self.lines.fill_buf().is_err_and(|error| error.kind() == std::io::ErrorKind::WouldBlock)
    }
}

/// An event of a topic's stream.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The text of a message received on the topic.
    Message(String),
    /// A gap: the agent reports lost or unread messages, and how many.
    Missed(String),
}

/// A reader of the server-sent event stream of an HTTP subscription to a topic.
#[derive(Debug)]
pub(super) struct Subscription {
    lines: BufReader<TcpStream>,
    line: Vec<u8>,
}

impl Subscription {
    /// Reads the next line of the event stream. Returns `None` if no complete line arrives by the
    /// deadline.
    fn line_before(&mut self, end: Instant) -> Result<Option<String>> {
        use std::io::ErrorKind::{TimedOut, WouldBlock};
        loop {
            match self.lines.read_until(b'\n', &mut self.line) {
                Ok(0) => bail!("the stream has ended"),
                Ok(_) if self.line.ends_with(b"\n") => {
                    let line = String::from_utf8_lossy(&self.line).trim_end().to_owned();
                    self.line.clear();
                    return Ok(Some(line));
                }
                Ok(_) => bail!("the stream has ended within a line"),
                Err(error) if matches!(error.kind(), TimedOut | WouldBlock) => {
                    if Instant::now() >= end {
                        return Ok(None);
                    }
                }
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Waits for the next event. Returns `None` after `limit`.
    pub(super) fn next(&mut self, limit: Duration) -> Result<Option<Event>> {
        let end = Instant::now() + limit;
        while let Some(line) = self.line_before(end)? {
            if let Some(message) = line.strip_prefix("data:") {
                return Ok(Some(Event::Message(message.trim_start().to_owned())));
            }
            if line.strip_prefix("event:").is_some_and(|kind| kind.trim() == "missed") {
                // The rest of an event must not be taken for the next one.
                let rest = self.line_before(Instant::now() + PATIENCE)?;
                let count = rest.context("an event is cut short")?;
                return Ok(Some(Event::Missed(count)));
            }
        }
        Ok(None)
    }

    /// Waits for a message that begins with `start`, and passes over others.
    pub(super) fn receives(&mut self, start: &str, limit: Duration) -> Result<bool> {
        let end = Instant::now() + limit;
        while let Some(event) = self.next(end.saturating_duration_since(Instant::now()))? {
            if matches!(event, Event::Message(message) if message.starts_with(start)) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
