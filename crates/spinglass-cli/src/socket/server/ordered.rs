//! Serves the streams of `send --ordered` and `recv --ordered`.

use std::collections::VecDeque;

use anyhow::{Result, ensure};
use spinglass::{MESSAGE_BYTES_MAX, Sent, Store};
use spinglass_doors::ordered::told;
use tokio::io::{AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;

use super::streams::say;
use crate::socket::protocol::Answer;

/// Messages of a command that may have no place yet.
const UNPLACED_MAX: usize = 256;

/// Tells a client the events of an ordered topic.
pub(super) async fn tell(
    store: &Store,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let group = match store.ordered(topic).await {
        Ok(group) => group,
        Err(error) => return say(&mut client, &Answer::Error(error.to_string())).await,
    };
    let mut events = group.subscribe().await?;
    say(&mut client, &Answer::Begun).await?;
    loop {
        let event = tokio::select! {
            event = events.next() => event,
            _ = client.read_u8() => None,
        };
        let Some(event) = event else { return Ok(()) };
        if let Some(told) = told(event) {
            say(&mut client, &Answer::Ordered(told)).await?;
        }
    }
}

/// Publishes a client's messages on an ordered topic.
pub(super) async fn publish(
    store: &Store,
    topic: &str,
    mut client: BufReader<UnixStream>,
) -> Result<()> {
    let answer = match publish_from(store, topic, &mut client).await {
        Ok(position) => Answer::Revision(position),
        Err(error) => Answer::Error(format!("{error:#}")),
    };
    say(&mut client, &answer).await
}

async fn publish_from(
    store: &Store,
    topic: &str,
    client: &mut BufReader<UnixStream>,
) -> Result<u64> {
    let group = store.ordered(topic).await?;
    say(client, &Answer::Begun).await?;
    let (mut unplaced, mut last) = (VecDeque::<Sent>::new(), 0);
    // The read fails after the last message.
    while let Ok(length) = client.read_u32().await {
        ensure!(
            length as usize <= MESSAGE_BYTES_MAX,
            "a message has at most {MESSAGE_BYTES_MAX} bytes"
        );
        let mut message = vec![0; length as usize];
        client.read_exact(&mut message).await?;
        unplaced.push_back(group.send(message).await?);
        if unplaced.len() >= UNPLACED_MAX
            && let Some(sent) = unplaced.pop_front()
        {
            last = sent.place().await?.0;
        }
    }
    for sent in unplaced {
        last = sent.place().await?.0;
    }
    Ok(last)
}
