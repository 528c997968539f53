//! `send --ack quorum`: keeps many messages in flight, until the level's journal has them all.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use bytes::{BufMut as _, Bytes, BytesMut};
use serde::Serialize;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::time::{Instant, sleep_until};

use super::input::Input;
use crate::error::Code;
use crate::output::Format;
use crate::socket::client::Client;
use crate::socket::endpoint::unexpected;
use crate::socket::journal::{
    JournalAnswer, JournalRequest, Receipts, Session, is_outage, next_answer,
};
use crate::socket::reconnect::Outage;
use crate::socket::server::streams::{BATCH_BYTES, Publication};

const IN_FLIGHT_MAX: usize = 1 << 15;
const IN_FLIGHT_BYTES_MAX: usize = 32 << 20;
/// The command says that it waits after this time without a receipt.
const QUIET: Duration = Duration::from_secs(5);
/// An id leaves room for a message's number.
const ID_BYTES_MAX: usize = 200;

/// The output of `send --ack quorum --json`.
#[derive(Debug, Default, Serialize)]
pub(super) struct Sent {
    pub(super) messages: u64,
    bytes: u64,
    /// The messages that the journal already had, by their ids.
    repeats: u64,
    /// The offset of the last message.
    pub(super) offset: Option<u64>,
}

struct Sending<'a> {
    input: Input,
    id: Option<&'a str>,
    format: Format,
    /// The messages that have receipts.
    sent: Sent,
    /// The messages that follow those.
    in_flight: VecDeque<Bytes>,
    in_flight_bytes: usize,
    /// Earlier messages that an agent has taken, and ended without acknowledging.
    abandoned: u64,
}

/// # Errors
/// No agent runs, it refuses, or some messages have no receipt.
pub(super) async fn send(
    publication: Publication,
    id: Option<&str>,
    input: Input,
    client: &Client,
    format: Format,
) -> Result<Sent> {
    let (sent, in_flight) = (Sent::default(), VecDeque::new());
    let mut sending =
        Sending { input, id, format, sent, in_flight, in_flight_bytes: 0, abandoned: 0 };
    let (request, mut outage) = (JournalRequest::Publish { publication }, Outage::default());
    loop {
        let result = match Session::open(client, request.clone()).await {
            Ok(session) => {
                outage.end();
                sending.through(session).await
            }
            Err(error) => Err(error),
        };
        match result {
            Ok(()) => break,
            Err(error) if is_outage(&error) && client.used_socket().is_some() => {
                sending.on_outage();
                outage.wait(format).await.map_err(|error| sending.explain(error))?;
            }
            Err(error) => return Err(sending.explain(error)),
        }
    }
    let advice = "some messages have no receipt, and may or may not be in the journal: \
                  --ack quorum with --id repeats them safely";
    ensure!(sending.abandoned == 0, Code::UnknownOutcome.with(advice));
    if let repeats @ 1.. = sending.sent.repeats {
        format.say(&format!(
            "spinglass: the journal already had the ids of {repeats} messages, and left them out"
        ));
    }
    Ok(sending.sent)
}

impl Sending<'_> {
    /// The number of the first message in flight, from 1.
    const fn first_in_flight(&self) -> u64 {
        self.sent.messages + self.abandoned + 1
    }

    fn has_capacity(&self) -> bool {
        self.in_flight.len() < IN_FLIGHT_MAX && self.in_flight_bytes < IN_FLIGHT_BYTES_MAX
    }

    async fn through(&mut self, session: Session) -> Result<()> {
        let JournalAnswer::Opened(opened) = session.answer else { return Err(unexpected()) };
        if let Some(notice) = opened.notice {
            self.format.say(&format!("spinglass: {notice}"));
        }
        // The agent has nothing to say before the first message, so nothing is buffered.
        let (answers, mut output) = session.stream.into_inner().into_split();
        let (mut answers, mut line, mut unsent) =
            (BufReader::new(answers), Vec::new(), BytesMut::new());
        // The messages before a faulty line still get their receipts.
        let mut end_of_input: Option<Result<()>> = None;
        let (mut is_writing, mut quiet_until) = (true, None);
        loop {
            if end_of_input.is_some() && unsent.is_empty() && std::mem::take(&mut is_writing) {
                // The next answer shows whether the agent is gone.
                let _ = output.shutdown().await;
            }
            let wants_input =
                is_writing && end_of_input.is_none() && unsent.is_empty() && self.has_capacity();
            let notice_at = quiet_until.unwrap_or_else(Instant::now);
            tokio::select! {
                biased;
                answer = next_answer(&mut answers, &mut line) => match answer? {
                    JournalAnswer::Receipts(receipts) if receipts.count > 0 => {
                        self.on_receipts(receipts);
                        quiet_until = (!self.in_flight.is_empty()).then(|| Instant::now() + QUIET);
                    }
                    JournalAnswer::Done => return end_of_input.unwrap_or_else(|| Err(unexpected())),
                    _ => (),
                },
                written = output.write_buf(&mut unsent), if is_writing && !unsent.is_empty() => {
                    is_writing = written.is_ok();
                }
                message = self.input.next(), if wants_input => match message {
                    Ok(Some(message)) => {
                        if self.in_flight.is_empty() {
                            quiet_until = Some(Instant::now() + QUIET);
                        }
                        self.encode_batch(message, &mut unsent);
                    }
                    end => end_of_input = Some(end.map(drop)),
                },
                () = sleep_until(notice_at), if quiet_until.is_some() => {
                    quiet_until = None;
                    self.format.say(
                        "spinglass: waiting for the journal. The agent keeps the messages, and \
                         forwards them even if this command ends",
                    );
                }
            }
        }
    }

    fn encode_batch(&mut self, first: Bytes, out: &mut BytesMut) {
        let mut next = Some(first);
        while let Some(message) = next {
            // With one id for all, the journal would drop every line but the first.
            let id = match (self.id, self.first_in_flight() + self.in_flight.len() as u64) {
                (None, _) => String::new(),
                (Some(id), 1) => id.into(),
                (Some(id), number) => format!("{id}#{number}"),
            };
            out.put_u8(id.len() as u8);
            out.put_slice(id.as_bytes());
            out.put_u32(message.len() as u32);
            out.put_slice(&message);
            self.in_flight_bytes += message.len();
            self.in_flight.push_back(message);
            let has_room = self.has_capacity() && out.len() < BATCH_BYTES;
            next = if has_room { self.input.try_next() } else { None };
        }
    }

    fn on_receipts(&mut self, receipts: Receipts) {
        for message in self.in_flight.drain(..receipts.count.min(self.in_flight.len())) {
            self.in_flight_bytes -= message.len();
            self.sent.messages += 1;
            self.sent.bytes += message.len() as u64;
        }
        self.sent.repeats += receipts.repeats;
        self.sent.offset = Some(receipts.last_offset);
    }

    /// Messages with ids are sent again. Others might then enter the journal twice.
    fn on_outage(&mut self) {
        let (first, count) = (self.first_in_flight(), self.in_flight.len() as u64);
        let in_flight = std::mem::take(&mut self.in_flight);
        self.in_flight_bytes = 0;
        if self.id.is_some() {
            self.input.put_back(in_flight);
        } else if count > 0 {
            let last = first + count - 1;
            eprintln!("spinglass: the agent ended before messages {first} to {last} had receipts");
            self.abandoned += count;
        }
    }

    fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        match self.first_in_flight() {
            1 if self.in_flight.is_empty() => error,
            first => error.context(format!("the messages from number {first} on have no receipt")),
        }
    }
}

/// Parses the value of `--id`.
pub(super) fn id(text: &str) -> Result<String> {
    if text.is_empty() || text.len() > ID_BYTES_MAX {
        bail!("an id has 1 to {ID_BYTES_MAX} bytes");
    }
    Ok(text.into())
}
