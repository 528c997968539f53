//! Standard input as messages, read ahead on a thread of its own: reading it cannot be cancelled.

use std::collections::VecDeque;
use std::io::{self, BufRead as _, Read as _};
use std::thread;

use anyhow::{Context as _, Result, bail};
use bytes::Bytes;
use spinglass::MESSAGE_BYTES_MAX;
use tokio::sync::mpsc;

use crate::error::Code;

/// Maximum number of messages read ahead.
const READ_AHEAD: usize = 256;

/// Messages to send.
#[derive(Debug)]
pub(crate) struct Input {
    read: mpsc::Receiver<Result<Bytes>>,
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

    /// One message, instead of standard input.
    pub(crate) fn single(message: Bytes) -> Self {
        let (_, read) = mpsc::channel(1);
        Self { read, again: [message].into() }
    }

    /// The next message, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// Standard input can't be read, or the message is too large.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        if let Some(message) = self.again.pop_front() {
            return Ok(Some(message));
        }
        self.read.recv().await.transpose()
    }

    /// Puts messages back, so that they come next.
    pub(crate) fn put_back(&mut self, mut messages: VecDeque<Bytes>) {
        messages.append(&mut self.again);
        self.again = messages;
    }
}

fn read_all(whole: bool, sender: &mpsc::Sender<Result<Bytes>>) {
    let mut input = io::stdin().lock();
    for line in 1.. {
        let Some(message) = read_message(&mut input, (!whole).then_some(line)).transpose() else {
            return;
        };
        let is_last = whole || message.is_err();
        if sender.blocking_send(message).is_err() || is_last {
            return;
        }
    }
}

/// Reads the line with this number or, without a number, all the input.
fn read_message(input: &mut io::StdinLock<'_>, line: Option<u64>) -> Result<Option<Bytes>> {
    // The extra byte is the newline, or shows that the message is too large.
    let (mut input, mut message) = (input.take(MESSAGE_BYTES_MAX as u64 + 1), Vec::new());
    let read = match line {
        Some(_) => input.read_until(b'\n', &mut message),
        None => input.read_to_end(&mut message),
    };
    if read.context("cannot read standard input")? == 0 && line.is_some() {
        return Ok(None);
    }
    message.pop_if(|last| line.is_some() && *last == b'\n');
    if message.len() > MESSAGE_BYTES_MAX {
        let part = line.map_or_else(|| "the input".into(), |line| format!("line {line}"));
        let text = format!("{part} is too large: a message has at most {MESSAGE_BYTES_MAX} bytes");
        bail!(Code::Invalid.with(text));
    }
    Ok(Some(message.into()))
}
