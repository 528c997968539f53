//! The client side of ordered topics.

use anyhow::{Result, bail};
use spinglass_agent::journals::OrderedEventInfo;
use tokio::io::BufReader;
use tokio::net::UnixStream;
use tokio::time::sleep;

use super::client::{Client, next};
use super::endpoint::unexpected;
use super::protocol::{Answer, Request};
use super::reconnect::{Outage, RECONNECT_INTERVAL};
use crate::output::Format;

/// The events of an ordered topic. They continue without a gap after a restart of the agent.
#[derive(Debug)]
pub(crate) struct Events<'a> {
    topic: &'a str,
    client: &'a Client,
    format: Format,
    agent: BufReader<UnixStream>,
    /// The position of the last event; `None` until the agent has named the start.
    after: Option<u64>,
    outage: Outage,
}

impl<'a> Events<'a> {
    /// # Errors
    /// No agent runs.
    pub(crate) async fn open(topic: &'a str, client: &'a Client, format: Format) -> Result<Self> {
        let agent =
            client.open_stream(&Request::Read { ordered: topic.into(), after: None }).await?;
        Ok(Self { topic, client, format, agent, after: None, outage: Outage::default() })
    }

    /// # Errors
    /// The agent refuses, or the journal was deleted.
    pub(crate) async fn next(&mut self) -> Result<OrderedEventInfo> {
        loop {
            match next(&mut self.agent).await {
                Ok(Some(Answer::Revision(start))) => {
                    self.after = Some(start);
                    self.outage.end();
                }
                Ok(Some(Answer::Ordered(event))) => {
                    if let OrderedEventInfo::Message { position, .. }
                    | OrderedEventInfo::Skipped(position) = event
                    {
                        self.after = Some(position);
                    }
                    return Ok(event);
                }
                Ok(Some(Answer::Error(error))) => bail!(error),
                Ok(Some(_)) => return Err(unexpected()),
                Ok(None) | Err(_) => self.reconnect().await,
            }
        }
    }

    async fn reconnect(&mut self) {
        if self.outage.begin() {
            self.format.say("spinglass: the agent has ended: waiting for it to return");
        }
        let request = Request::Read { ordered: self.topic.into(), after: self.after };
        loop {
            sleep(RECONNECT_INTERVAL).await;
            if let Ok(agent) = self.client.open_stream(&request).await {
                self.agent = agent;
                return;
            }
        }
    }
}
