//! Requests of `kv` to the agent.

use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use spinglass_agent::kv::{SNAPSHOT_TIMEOUT, UNKNOWN_OUTCOME};
use spinglass_agent::types::EntryInfo;
use tokio::io::BufReader;
use tokio::net::UnixStream;
use tokio::time::timeout;

use crate::error::{Code, NoAnswer};
use crate::socket::client::{Client, next};
use crate::socket::endpoint::{ANSWER_TIMEOUT, unexpected};
use crate::socket::protocol::{Answer, Request, StoreRequest};

/// Sends one store request to the local agent and waits for its answer. An unanswered write is
/// reported as having an unknown outcome.
pub(super) async fn call(client: &Client, request: StoreRequest) -> Result<Answer> {
    let is_write = request.is_write();
    client.call(&Request::Store(request)).await.map_err(|error| {
        if is_write && error.is::<NoAnswer>() {
            anyhow!(Code::UnknownOutcome.with(format!("{error}; {UNKNOWN_OUTCOME}")))
        } else {
            error
        }
    })
}

/// The keys with a prefix, and the revision at which they were read.
pub(super) async fn snapshot(
    client: &Client,
    prefix: &str,
    displaced: bool,
) -> Result<(u64, Vec<EntryInfo>)> {
    let mut agent =
        client.open_stream(&Request::Snapshot { prefix: prefix.into(), displaced }).await?;
    match next_within(&mut agent, ANSWER_TIMEOUT).await? {
        Answer::Begun => (),
        Answer::Error(error) => bail!(error),
        _ => return Err(unexpected()),
    }
    let mut entries = Vec::new();
    loop {
        match next_within(&mut agent, SNAPSHOT_TIMEOUT + ANSWER_TIMEOUT).await? {
            Answer::Entries(batch) => entries.extend(batch),
            Answer::Revision(revision) => return Ok((revision, entries)),
            Answer::Error(error) if displaced => bail!(Code::NotFound.with(error)),
            Answer::Error(error) => bail!(Code::Unavailable.with(error)),
            _ => return Err(unexpected()),
        }
    }
}

async fn next_within(agent: &mut BufReader<UnixStream>, limit: Duration) -> Result<Answer> {
    let answer = timeout(limit, next(agent)).await;
    let answer =
        answer.map_err(|_| anyhow!(Code::Unavailable.with("the agent does not answer")))??;
    answer.ok_or_else(|| anyhow!(Code::Unavailable.with("the agent has ended")))
}
