//! Standard input as messages, read ahead on a thread of its own: reading it cannot be cancelled.

use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read as _};
use std::thread;

use anyhow::{Context as _, Result, bail};
use bytes::Bytes;
use spinglass::MESSAGE_BYTES_MAX;
use tokio::sync::mpsc;

use crate::error::Code;

/// The maximum bytes per read of standard input. `READ_AHEAD` is the number of batches buffered
/// ahead.
const READ_BYTES: usize = 128 << 10;
const READ_AHEAD: usize = 2;

type Batch = VecDeque<Bytes>;

/// A source of messages to send, read ahead from standard input by a background thread.
#[derive(Debug)]
pub(crate) struct Input {
    read: mpsc::Receiver<Result<Batch>>,
    /// The buffered input messages to return next: those requeued for resending, then the rest of
    /// the last batch read.
    ready: Batch,
}

impl Input {
    /// Reads all input as one message, or each line as a message.
    pub(crate) fn new(whole: bool) -> Self {
        let (sender, read) = mpsc::channel(READ_AHEAD);
        thread::spawn(move || read_all(io::stdin().lock(), whole, &sender));
        Self { read, ready: VecDeque::new() }
    }

    /// Creates an input that yields only `message`, without reading standard input.
    pub(crate) fn single(message: Bytes) -> Self {
        let (_, read) = mpsc::channel(1);
        Self { read, ready: [message].into() }
    }

    /// The next message, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// Standard input can't be read, or the message is too large.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>> {
        if self.ready.is_empty() {
            self.ready = self.read.recv().await.transpose()?.unwrap_or_default();
        }
        Ok(self.try_next())
    }

    /// Returns the next message if one is already buffered, without waiting for input.
    pub(crate) fn try_next(&mut self) -> Option<Bytes> {
        self.ready.pop_front()
    }

    /// Requeues `messages` at the front of the input, so that they are returned next.
    pub(crate) fn put_back(&mut self, mut messages: VecDeque<Bytes>) {
        messages.append(&mut self.ready);
        self.ready = messages;
    }
}

fn read_all(input: impl io::Read, whole: bool, sender: &mpsc::Sender<Result<Batch>>) {
    let (mut input, mut line) = (BufReader::with_capacity(READ_BYTES, input), 1);
    while let Some(first) = read_message(&mut input, (!whole).then_some(line)).transpose() {
        let batch = first.map(|first| with_buffered_lines(first, &mut input));
        line += batch.as_ref().map_or(0, |batch| batch.len() as u64);
        let is_last = whole || batch.is_err();
        if sender.blocking_send(batch).is_err() || is_last {
            return;
        }
    }
}

/// Returns a batch of `first` and all complete lines already in the buffer, without a further read
/// that might block.
fn with_buffered_lines(first: Bytes, input: &mut BufReader<impl io::Read>) -> Batch {
    let end = input.buffer().iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
    let (mut lines, mut batch) =
        (Bytes::copy_from_slice(&input.buffer()[..end]), Batch::from([first]));
    input.consume(end);
    while let Ok(length @ 1..) = (&lines[..]).skip_until(b'\n') {
        let mut line = lines.split_to(length);
        line.truncate(length - 1);
        batch.push_back(line);
    }
    batch
}

/// Reads one line as a message, or all the input if `line` is `None`. `line` is the line number for
/// error messages.
fn read_message(input: &mut impl BufRead, line: Option<u64>) -> Result<Option<Bytes>> {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn batches(input: impl io::Read) -> Vec<Result<Batch>> {
        let (sender, mut read) = mpsc::channel(16);
        read_all(input, false, &sender);
        std::iter::from_fn(|| read.try_recv().ok()).collect()
    }

    #[test]
    fn each_read_yields_its_complete_lines_as_one_batch() {
        let read = batches(b"a\n\nb\r\nc".chain(&b"d\ne\nf"[..]));
        let read: Vec<Batch> = read.into_iter().map(Result::unwrap).collect();
        assert_eq!(read, [&["a", "", "b\r"][..], &["cd", "e"], &["f"]]);
    }

    #[test]
    fn an_oversized_input_line_is_reported_by_number_after_earlier_lines_are_returned() {
        let [Ok(first), Err(error)] = &batches(b"a\nb\nc\n".chain(io::repeat(b'x')))[..] else {
            panic!("expected one batch and one error");
        };
        assert_eq!(*first, ["a", "b", "c"]);
        assert!(error.to_string().starts_with("line 4 is too large"), "{error}");
    }
}
