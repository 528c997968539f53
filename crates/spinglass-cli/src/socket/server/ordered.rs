//! Serves the streams of `send --ordered` and `recv --ordered`.

use std::collections::VecDeque;

use anyhow::{Result, ensure};
use spinglass::{MESSAGE_BYTES_MAX, Sent};
use spinglass_agent::ordered::describe;
use spinglass_agent::{Agent, Caller};
use tokio::io::{AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::reply;
use crate::socket::protocol::Answer;

/// The maximum number of uncommitted messages that one client may have in flight on an ordered
/// topic.
const PENDING_MAX: usize = 256;

/// Sends a client the events of an ordered topic.
pub(super) async fn send_events(
    agent: &Agent,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let group = match agent.join_ordered(&Caller::owner(), topic).await {
        Ok(group) => group,
        Err(error) => return reply(&mut client, &Answer::Error(error.to_string())).await,
    };
    let mut events = group.subscribe().await?;
    reply(&mut client, &Answer::Begun).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            _ = client.read_u8() => None,
        };
        let Some(event) = event else { return Ok(()) };
        if let Some(event) = describe(event) {
            reply(&mut client, &Answer::Ordered(event)).await?;
        }
    }
}

/// Publishes a client's messages on an ordered topic.
pub(super) async fn publish(
    agent: &Agent,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let answer = match publish_from(agent, topic, &mut client).await {
        Ok(position) => Answer::Revision(position),
        Err(error) => Answer::Error(format!("{error:#}")),
    };
    reply(&mut client, &answer).await
}

async fn publish_from(
    agent: &Agent,
    topic: &str,
    client: &mut BufReader<UnixStream>,
) -> Result<u64> {
    let group = agent.join_ordered(&Caller::owner(), topic).await?;
    reply(client, &Answer::Begun).await?;
    let (mut pending, mut last) = (VecDeque::<Sent>::new(), 0);
    // The read fails after the last message.
    while let Ok(length) = client.read_u32().await {
        ensure!(
            length as usize <= MESSAGE_BYTES_MAX,
            "a message has at most {MESSAGE_BYTES_MAX} bytes"
        );
        let mut message = vec![0; length as usize];
        client.read_exact(&mut message).await?;
        pending.push_back(group.send(message).await?);
        if pending.len() >= PENDING_MAX
            && let Some(sent) = pending.pop_front()
        {
            last = sent.position().await?.0;
        }
    }
    for sent in pending {
        last = sent.position().await?.0;
    }
    Ok(last)
}
