//! The client side of ordered topics.

use anyhow::{Context as _, Result, bail};
use spinglass_agent::ordered::OrderedEventInfo;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;

use super::client::{Client, next};
use super::endpoint::unexpected;
use super::protocol::{Answer, Request};

const UNCONFIRMED: &str =
    "the agent has closed the connection: the last messages may not be committed";

/// A stream of a totally ordered topic's events, received over the agent's socket.
#[derive(Debug)]
pub(crate) struct Events(BufReader<UnixStream>);

impl Events {
    /// Waits for the ordered topic's next event from the agent.
    ///
    /// # Errors
    /// The agent has ended.
    pub(crate) async fn next(&mut self) -> Result<OrderedEventInfo> {
        match next(&mut self.0).await? {
            Some(Answer::Ordered(event)) => Ok(event),
            Some(_) => Err(unexpected()),
            None => bail!("the agent has ended"),
        }
    }
}

/// Subscribes to a totally ordered topic through the local agent.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn read_ordered(topic: &str, client: &Client) -> Result<Events> {
    begun(client, &Request::Read { ordered: topic.into() }).await.map(Events)
}

/// Opens a stream for publishing to a totally ordered topic through the local agent.
///
/// # Errors
/// No agent runs, or it refuses.
pub(crate) async fn write_ordered(topic: &str, client: &Client) -> Result<Writer> {
    begun(client, &Request::Write { ordered: topic.into() }).await.map(Writer)
}

/// A connection for publishing messages to a totally ordered topic through the agent.
#[derive(Debug)]
pub(crate) struct Writer(BufReader<UnixStream>);

impl Writer {
    /// Sends a message to the agent for the ordered topic, without waiting for it to commit.
    ///
    /// # Errors
    /// The agent has ended.
    pub(crate) async fn send(&mut self, message: &[u8]) -> Result<()> {
        self.0.get_mut().write_u32(u32::try_from(message.len())?).await.context(UNCONFIRMED)?;
        self.0.get_mut().write_all(message).await.context(UNCONFIRMED)
    }

    /// Waits until all messages are committed. Returns the position of the last one.
    ///
    /// # Errors
    /// The agent refuses a message, or has ended.
    pub(crate) async fn finish(mut self) -> Result<u64> {
        self.0.get_mut().shutdown().await?;
        match next(&mut self.0).await? {
            Some(Answer::Revision(position)) => Ok(position),
            Some(Answer::Error(error)) => bail!(error),
            Some(_) => Err(unexpected()),
            None => bail!(UNCONFIRMED),
        }
    }
}

async fn begun(client: &Client, request: &Request) -> Result<BufReader<UnixStream>> {
    let mut agent = client.open_stream(request).await?;
    match next(&mut agent).await? {
        Some(Answer::Begun) => Ok(agent),
        Some(Answer::Error(error)) => bail!(error),
        Some(_) => Err(unexpected()),
        None => bail!("the agent has ended"),
    }
}
