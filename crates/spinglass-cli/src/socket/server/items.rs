//! The agent's side of the requests about items.

use std::time::Duration;

use anyhow::Result;
use spinglass_agent::items::{ItemInfo, ItemUpdate};
use spinglass_agent::{Agent, Caller, Error, ErrorKind};
use tokio::io::{AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::reply;
use crate::error::Failure;
use crate::socket::items::{ItemWrite, Selection};
use crate::socket::protocol::Answer;

type Client = BufReader<UnixStream>;

pub(super) async fn write(agent: &Agent, writes: Vec<ItemWrite>) -> Result<Answer> {
    let results = agent.write_items(&Caller::owner(), writes).await?.into_iter();
    let results = results.map(|result| result.map_err(|error| Failure::of(&error.into())));
    Ok(Answer::ItemsWritten(results.collect()))
}

/// Answers an item query: sends each matching item to `client` as `Entered`, followed by `Synced`.
pub(super) async fn query(
    agent: &Agent,
    Selection { topics, condition }: Selection,
    within: Duration,
    mut client: Client,
) -> Result<()> {
    let listing = match agent.query_items(&topics, condition.as_deref(), within).await {
        Ok(listing) => listing,
        Err(error) => return fail(client, error).await,
    };
    for item in &listing.items {
        send(&mut client, ItemUpdate::Entered(ItemInfo::new(item, listing.now))).await?;
    }
    send(&mut client, ItemUpdate::Synced { complete: listing.complete }).await
}

/// Streams updates of the items that match `selection` until the client disconnects.
pub(super) async fn watch(agent: &Agent, selection: Selection, mut client: Client) -> Result<()> {
    let mut feed = match agent.watch_items(&selection.topics, selection.condition.as_deref()).await
    {
        Ok(feed) => feed,
        Err(error) => return fail(client, error).await,
    };
    loop {
        let update = tokio::select! {
            update = feed.next() => update,
            _ = client.read_u8() => return Ok(()),
        };
        match update {
            Ok(update) => send(&mut client, update).await?,
            Err(error) => return fail(client, error).await,
        }
    }
}

async fn send(client: &mut Client, update: ItemUpdate) -> Result<()> {
    reply(client, &Answer::Item(Box::new(update))).await
}

/// Sends `error` to the client. If the agent is stopping, only closes the connection, so that a
/// watcher reconnects.
async fn fail(mut client: Client, error: Error) -> Result<()> {
    if error.kind() == ErrorKind::Closed {
        return Ok(());
    }
    reply(&mut client, &Answer::Failure(Failure::of(&error.into()))).await
}
