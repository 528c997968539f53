//! The requests about journals on the agent's socket, and their client.
//!
//! ```text
//!  publish   ◀── opened ──   ── id length u8, id, length u32, bytes ──▶   ◀── receipts ──
//!  read      ◀── opened ──   ◀── events, as for a subscription ──   ── offset u64 ──▶
//!  export    ◀── done ──     ◀── length u32, bytes ──   ◀── length 0, then an answer ──
//!  import    ── the file, then the end of the stream ──▶   ◀── an answer ──
//! ```

use std::time::Duration;

use anyhow::{Result, bail};
use serde::{Deserialize, Serialize};
use spinglass_agent::journals::JournalInfo;
use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::client::{Client, Subscription};
use super::endpoint::{LINE_BYTES_MAX, unexpected};
use super::protocol::{Answer, Request};
use super::server::streams::Publication;
use crate::error::{Code, NoAnswer};

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "journal")]
pub(crate) enum JournalRequest {
    List,
    Set { level: String, bytes: Option<u64>, age: Option<Duration> },
    Ack { level: String, name: String, offset: u64 },
    Forget { level: String, name: String },
    Delete { level: String },
    Recover { level: String },
    Export { level: String },
    Import,
    Publish { publication: Publication },
    Read(Reading),
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Reading {
    pub(crate) filter: String,
    pub(crate) durable: Option<String>,
    pub(crate) from: Option<u64>,
    /// Without a name or an offset, the level need not have a journal.
    pub(crate) since: Option<Duration>,
    /// A condition on the headers.
    pub(crate) only: Option<String>,
    /// The last offset that the command has printed through an earlier connection.
    pub(crate) printed: Option<u64>,
    /// The token of that connection's named reader.
    pub(crate) token: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum JournalAnswer {
    Done,
    Journals(Vec<JournalInfo>),
    /// The name of the holder that continues the journal.
    Recovered(String),
    Opened(Opened),
    /// The level has no journal.
    NoJournal,
    /// It may have one, which does not answer.
    Unanswered,
    Receipts(Receipts),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Opened {
    /// A notice for the user, if the request has created the journal.
    pub(crate) notice: Option<String>,
    /// The offset at which a reader begins.
    pub(crate) first_offset: u64,
    /// Identifies a named reader.
    pub(crate) token: u64,
}

/// The receipts for a publisher's next messages.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Receipts {
    pub(crate) count: usize,
    /// Those that the journal already had.
    pub(crate) repeats: u64,
    pub(crate) last_offset: u64,
}

/// Reads the agent's next answer. Cancel-safe, as long as `line` is kept.
///
/// # Errors
/// The agent refuses. If it is gone, the error is a [`NoAnswer`].
pub(crate) async fn next_answer(
    stream: &mut (impl AsyncBufRead + Unpin),
    line: &mut Vec<u8>,
) -> Result<JournalAnswer> {
    if stream.take(LINE_BYTES_MAX).read_until(b'\n', line).await.is_err() || !line.ends_with(b"\n")
    {
        bail!(NoAnswer::new("the agent closed the connection: it is stopping, or has crashed"));
    }
    match Answer::parse(&std::mem::take(line))? {
        Answer::Journal(answer) => Ok(answer),
        Answer::Error(error) => bail!(error),
        Answer::Failure(failure) => bail!(failure),
        _ => Err(unexpected()),
    }
}

/// A connection on which the agent has answered a request for the first time.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) stream: BufReader<UnixStream>,
    pub(crate) answer: JournalAnswer,
}

impl Session {
    /// # Errors
    /// No agent runs, or it refuses.
    pub(crate) async fn open(client: &Client, request: JournalRequest) -> Result<Self> {
        let mut stream = client.open_stream(&Request::Journal(request)).await?;
        let answer = next_answer(&mut stream, &mut Vec::new()).await?;
        Ok(Self { stream, answer })
    }

    pub(crate) fn into_events(self) -> Subscription {
        Subscription::of_journal(self.stream)
    }
}

/// Whether an error only says that the agent is away.
pub(crate) fn is_outage(error: &anyhow::Error) -> bool {
    error.is::<NoAnswer>() || Code::of(error) == Code::NoAgent
}
