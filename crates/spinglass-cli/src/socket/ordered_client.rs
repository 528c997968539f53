//! The client side of ordered topics.

use anyhow::{Result, bail};
use spinglass_agent::journals::OrderedEventInfo;
use tokio::io::BufReader;
use tokio::net::UnixStream;

use super::client::{Client, next};
use super::endpoint::unexpected;
use super::protocol::{Answer, Request};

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
            Some(Answer::Error(error)) => bail!(error),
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
    let mut agent = client.open_stream(&Request::Read { ordered: topic.into() }).await?;
    match next(&mut agent).await? {
        Some(Answer::Begun) => Ok(Events(agent)),
        Some(Answer::Error(error)) => bail!(error),
        Some(_) => Err(unexpected()),
        None => bail!("the agent has ended"),
    }
}
