//! Requests about items, and their client.

use std::time::Duration;

use anyhow::{Result, bail};
use serde::{Deserialize, Serialize};
pub(crate) use spinglass_agent::items::ItemWrite;
use spinglass_agent::items::{ItemInfo, ItemUpdate};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::client::Client;
use super::endpoint::{ANSWER_TIMEOUT, LINE_BYTES_MAX, unexpected};
use super::protocol::{Answer, Request};
use crate::error::{Code, Failure};

/// The maximum number of item writes in one request, so that they fit into one JSON line even at 64
/// KiB each, escaped.
pub(crate) const BATCH_MAX: usize = 256;

/// The result of putting or deleting an item (a keyed record that expires): `false` if the item to
/// delete did not exist.
pub(crate) type Written = Result<bool, Failure>;

/// Selects items (keyed records that expire) by topic name or pattern, and by an optional
/// condition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Selection {
    pub(crate) topics: String,
    pub(crate) condition: Option<String>,
}

impl Client {
    /// Sends item puts and deletes to the agent in order, in batches. A refused write does not stop
    /// the others.
    pub(crate) async fn write_items(&self, writes: &[ItemWrite]) -> Result<Vec<Written>> {
        let mut results = Vec::new();
        for batch in writes.chunks(BATCH_MAX) {
            results.extend(self.write_item_batch(batch).await?);
        }
        Ok(results)
    }

    /// Sends `batch` to the agent as one request, even if it is empty, and returns each write's
    /// result.
    pub(crate) async fn write_item_batch(&self, batch: &[ItemWrite]) -> Result<Vec<Written>> {
        let request = Request::WriteItems { writes: batch.to_vec() };
        match self.call(&request).await? {
            Answer::ItemsWritten(written) => Ok(written),
            _ => Err(unexpected()),
        }
    }

    /// Fetches the items that currently match `selection`, and whether the list is known to be
    /// complete.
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

    /// Opens a stream of the items that match `selection` and of their later changes, which lasts
    /// until the agent stops.
    pub(crate) async fn watch_items(&self, selection: Selection) -> Result<ItemStream> {
        ItemStream::open(self, &Request::WatchItems { selection }).await
    }
}

/// A stream of item updates from the agent, in response to a query or a watch.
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
        match Answer::parse(&std::mem::take(&mut self.line))? {
            Answer::Item(update) => Ok(Some(*update)),
            Answer::Failure(failure) => bail!(failure),
            Answer::Error(error) => bail!(error),
            _ => Err(unexpected()),
        }
    }
}
