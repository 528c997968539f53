//! Serves the stream of `recv --ordered`.

use anyhow::Result;
use spinglass_agent::{Agent, Error};
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::store::until_closed;
use super::streams::reply;
use crate::socket::protocol::Answer;

/// Sends a client the events of an ordered topic.
pub(super) async fn send_events(
    agent: &Agent,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let refusal = |error: Error| Answer::Error(error.to_string());
    let opened = tokio::select! {
        biased;
        () = until_closed(&mut client) => return Ok(()),
        opened = agent.read_ordered(topic, None) => opened,
    };
    let mut reader = match opened {
        Ok(reader) => reader,
        Err(error) => return reply(&mut client, &refusal(error)).await,
    };
    reply(&mut client, &Answer::Begun).await?;
    loop {
        let events = tokio::select! {
            biased;
            () = until_closed(&mut client) => return Ok(()),
            events = reader.next_batch() => events,
        };
        let events = match events {
            Ok(events) => events,
            Err(error) => return reply(&mut client, &refusal(error)).await,
        };
        let mut lines = Vec::new();
        for event in events {
            serde_json::to_writer(&mut lines, &Answer::Ordered(event))?;
            lines.push(b'\n');
        }
        client.write_all(&lines).await?;
    }
}
