//! A blocking Unix socket that carries one JSON value per line.

use std::io::{self, BufRead as _, BufReader, ErrorKind, Write as _};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The maximum length of one JSON message. It is large because a message may contain a whole
/// command line.
const LINE_BYTES_MAX: usize = 32 << 20;

/// The result of waiting for a message.
#[derive(Debug)]
pub(super) enum Received<T> {
    Message(T),
    /// No complete message arrived before the timeout, or a signal interrupted the wait.
    Nothing,
    /// The peer is gone, or sent an invalid line.
    Closed,
}

/// The receiving side of a blocking Unix socket that carries one JSON message per line.
#[derive(Debug)]
pub(super) struct Channel {
    reader: BufReader<UnixStream>,
    /// The part of the next line that has arrived.
    line: Vec<u8>,
}

impl Channel {
    pub(super) fn new(socket: UnixStream) -> Self {
        Self { reader: BufReader::new(socket), line: Vec::new() }
    }

    pub(super) fn socket(&self) -> &UnixStream {
        self.reader.get_ref()
    }

    /// Waits for the next message, without a limit if `timeout` is `None`.
    pub(super) fn receive<T: DeserializeOwned>(
        &mut self,
        timeout: Option<Duration>,
    ) -> Received<T> {
        let timeout = timeout.map(|timeout| timeout.max(Duration::from_millis(1)));
        if self.socket().set_read_timeout(timeout).is_err() {
            return Received::Closed;
        }
        while !self.line.ends_with(b"\n") {
            let bytes = match self.reader.fill_buf().map_err(|error| error.kind()) {
                Ok(bytes) if !bytes.is_empty() && self.line.len() < LINE_BYTES_MAX => bytes,
                Err(ErrorKind::Interrupted | ErrorKind::WouldBlock) => return Received::Nothing,
                _ => return Received::Closed,
            };
            let end = bytes.iter().position(|byte| *byte == b'\n').map_or(bytes.len(), |at| at + 1);
            self.line.extend_from_slice(&bytes[..end]);
            self.reader.consume(end);
        }
        let line = std::mem::take(&mut self.line);
        serde_json::from_slice(&line).map_or(Received::Closed, Received::Message)
    }

    /// The next message; `None` once the peer is gone.
    pub(super) fn next<T: DeserializeOwned>(&mut self) -> Option<T> {
        loop {
            match self.receive(None) {
                Received::Message(message) => return Some(message),
                Received::Nothing => (),
                Received::Closed => return None,
            }
        }
    }
}

/// Writes `message` to the socket as one line of JSON.
pub(super) fn send(mut socket: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    socket.write_all((serde_json::to_string(message)? + "\n").as_bytes())
}
