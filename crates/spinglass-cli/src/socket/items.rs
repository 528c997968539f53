//! Requests about items, and their client.

use std::time::Duration;

use anyhow::{Error, Result, bail};
use serde::{Deserialize, Serialize};
use spinglass_agent::items::{ItemInfo, ItemUpdate};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::client::{Client, UNKNOWN_REQUEST};
use super::endpoint::{ANSWER_TIMEOUT, LINE_BYTES_MAX, unexpected};
use super::protocol::{Answer, Request};
use crate::error::{Code, Failure};

/// Writes in one request. At 64 KiB each, escaped, they fit into a line.
pub(crate) const BATCH_MAX: usize = 256;

/// A change of one of the agent's items.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ItemWrite {
    /// `json` is an object. It becomes the payload, and its scalar members the fields.
    Put {
        topic: String,
        key: String,
        json: String,
        ttl_ms: u64,
    },
    Delete {
        topic: String,
        key: String,
    },
}

/// The result of a write: `false` for the deletion of an item that the agent did not hold.
pub(crate) type Written = Result<bool, Failure>;

/// The items of a topic or a pattern that match a condition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Selection {
    pub(crate) topics: String,
    pub(crate) condition: Option<String>,
}

impl Client {
    /// Applies writes in order, in batches. A refused write does not stop the others.
    pub(crate) async fn write_items(&self, writes: &[ItemWrite]) -> Result<Vec<Written>> {
        let mut results = Vec::new();
        for batch in writes.chunks(BATCH_MAX) {
            results.extend(self.write_item_batch(batch).await?);
        }
        Ok(results)
    }

    /// Sends one request, even if the batch is empty.
    pub(crate) async fn write_item_batch(&self, batch: &[ItemWrite]) -> Result<Vec<Written>> {
        let request = Request::WriteItems { writes: batch.to_vec() };
        match self.call(&request).await.map_err(explain_older_agent)? {
            Answer::ItemsWritten(written) => Ok(written),
            _ => Err(unexpected()),
        }
    }

    /// The present matches, and whether they are complete.
    pub(crate) async fn query_items(
        &self,
        selection: Selection,
        within: Duration,
    ) -> Result<(Vec<ItemInfo>, bool)> {
        let request = Request::QueryItems { selection, within };
        let (mut stream, mut items) = (ItemStream::open(self, &request).await?, Vec::new());
        loop {
            let next = timeout(within.saturating_add(ANSWER_TIMEOUT), stream.next()).await;
            match next.map_err(|_| Code::Unavailable.with("the agent does not answer"))?? {
                Some(ItemUpdate::Entered(item)) => items.push(item),
                Some(ItemUpdate::Synced { complete }) => return Ok((items, complete)),
                Some(_) => return Err(unexpected()),
                None => bail!(Code::Unavailable.with("the agent has ended")),
            }
        }
    }

    /// Starts a watch that runs until the agent stops.
    pub(crate) async fn watch_items(&self, selection: Selection) -> Result<ItemStream> {
        ItemStream::open(self, &Request::WatchItems { selection }).await
    }
}

/// The updates of a watch.
#[derive(Debug)]
pub(crate) struct ItemStream {
    agent: BufReader<UnixStream>,
    line: Vec<u8>,
}

impl ItemStream {
    async fn open(client: &Client, request: &Request) -> Result<Self> {
        Ok(Self { agent: client.open_stream(request).await?, line: Vec::new() })
    }

    /// The next update, or `None` if the agent is gone. Cancel-safe.
    pub(crate) async fn next(&mut self) -> Result<Option<ItemUpdate>> {
        let room = LINE_BYTES_MAX - self.line.len() as u64;
        let read = (&mut self.agent).take(room).read_until(b'\n', &mut self.line).await;
        if read.is_err() || !self.line.ends_with(b"\n") {
            return Ok(None);
        }
        match serde_json::from_slice(&std::mem::take(&mut self.line))? {
            Answer::Item(update) => Ok(Some(*update)),
            Answer::Failure(failure) => bail!(failure),
            Answer::Error(error) => Err(explain_older_agent(Error::msg(error))),
            _ => Err(unexpected()),
        }
    }
}

fn explain_older_agent(error: Error) -> Error {
    if !error.to_string().starts_with(UNKNOWN_REQUEST) {
        return error;
    }
    Code::Unsupported.with("the agent's release has no items: upgrade and restart it").into()
}
