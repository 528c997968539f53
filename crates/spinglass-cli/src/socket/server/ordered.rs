//! Serves the stream of `recv --ordered`.

use anyhow::Result;
use spinglass_agent::{Agent, Error, ErrorKind};
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::store::until_closed;
use super::streams::reply;
use crate::socket::protocol::Answer;

/// Sends a client the events of an ordered topic.
pub(super) async fn send_events(
    agent: &Agent,
    topic: &str,
    after: Option<u64>,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let opened = tokio::select! {
        biased;
        () = until_closed(&mut client) => return Ok(()),
        opened = agent.read_ordered(topic, after) => opened,
    };
    let mut reader = match opened {
        Ok(reader) => reader,
        Err(error) => return refuse(client, error).await,
    };
    reply(&mut client, &Answer::Revision(reader.start())).await?;
    loop {
        let events = tokio::select! {
            biased;
            () = until_closed(&mut client) => return Ok(()),
            events = reader.next_batch() => events,
        };
        let events = match events {
            Ok(events) => events,
            Err(error) => return refuse(client, error).await,
        };
        let mut lines = Vec::new();
        for event in events {
            serde_json::to_writer(&mut lines, &Answer::Ordered(event))?;
            lines.push(b'\n');
        }
        client.write_all(&lines).await?;
    }
}

/// If the agent is stopping, this only closes the connection, and the client waits for its return.
async fn refuse(mut client: BufReader<UnixStream>, error: Error) -> Result<()> {
    match error.kind() {
        ErrorKind::Closed => Ok(()),
        _ => reply(&mut client, &Answer::Error(error.to_string())).await,
    }
}
