//! Standard input as messages, read ahead on a thread of its own: reading it cannot be cancelled.

use std::collections::VecDeque;
use std::io::{self, BufRead as _, Read as _};
use std::thread;

use anyhow::{Context as _, Result};
use bytes::Bytes;
use spinglass::MESSAGE_BYTES_MAX;
use tokio::sync::mpsc;

/// Maximum number of messages read ahead.
const READ_AHEAD: usize = 256;

/// Messages to send.
#[derive(Debug)]
pub(crate) struct Input {
    read: mpsc::Receiver<io::Result<Vec<u8>>>,
    /// Messages to send first: they were sent before, but perhaps not received.
    again: VecDeque<Bytes>,
}

impl Input {
    /// Reads all input as one message, or each line as a message.
    pub(crate) fn new(whole: bool) -> Self {
        let (sender, read) = mpsc::channel(READ_AHEAD);
        thread::spawn(move || read_all(whole, &sender));
        Self { read, again: VecDeque::new() }
    }

    /// The next message, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// Standard input can't be read.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        if let Some(message) = self.again.pop_front() {
            return Ok(Some(message));
        }
        let message = self.read.recv().await.transpose();
        Ok(message.context("cannot read standard input")?.map(Bytes::from))
    }

    /// Puts messages back, so that they come next.
    pub(crate) fn put_back(&mut self, mut messages: VecDeque<Bytes>) {
        messages.append(&mut self.again);
        self.again = messages;
    }
}

fn read_all(whole: bool, sender: &mpsc::Sender<io::Result<Vec<u8>>>) {
    // One byte more than allowed, so that publishing says what is wrong.
    let most = MESSAGE_BYTES_MAX as u64 + 1;
    let mut input = io::stdin().lock();
    if whole {
        let mut message = Vec::new();
        let read = input.take(most).read_to_end(&mut message);
        // The receiver may be gone.
        let _ = sender.blocking_send(read.map(|_| message));
        return;
    }
    loop {
        let mut line = Vec::new();
        let message = match input.by_ref().take(most).read_until(b'\n', &mut line) {
            Ok(0) => return,
            Ok(_) => Ok(line),
            Err(error) => Err(error),
        };
        let failed = message.is_err();
        let message = message.map(|mut line| {
            if line.ends_with(b"\n") {
                line.pop();
            }
            line
        });
        if sender.blocking_send(message).is_err() || failed {
            return;
        }
    }
}
