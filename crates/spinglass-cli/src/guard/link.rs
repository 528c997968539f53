//! The guard's connections to its agent: one for reports, and a watch for each of its two topics.

use anyhow::{Context as _, Result, bail};
use spinglass_agent::items::ItemUpdate;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

use crate::error::Code;
use crate::socket::client::{self, Client};
use crate::socket::endpoint::{ANSWER_TIMEOUT, unexpected};
use crate::socket::guard::{EVIDENCE_TOPIC, GuardAck, GuardReport, OLDER_AGENT, ORDERS_TOPIC};
use crate::socket::items::{ItemStream, Selection};
use crate::socket::protocol::{Answer, Request};

const AGENT_GONE: &str = "the agent has closed the connection";

#[derive(Debug)]
pub(super) struct Link {
    reports: BufReader<UnixStream>,
    watches: [ItemStream; 2],
    /// For the watches on manual orders and on failure reports: whether the agent has all items, or
    /// `None` during the initial fetch.
    complete: [Option<bool>; 2],
}

impl Link {
    pub(super) async fn open(client: &Client) -> Result<(Self, GuardAck)> {
        let mut reports = client.open_stream(&Request::Guard).await?;
        let ack = exchange(&mut reports, "").await?;
        let watch = |it: &str| client.watch_items(Selection { topics: it.into(), condition: None });
        let watches = [watch(ORDERS_TOPIC).await?, watch(EVIDENCE_TOPIC).await?];
        Ok((Self { reports, watches, complete: [None; 2] }, ack))
    }

    /// Whether the initial fetch of manual bans and pardons has finished. Until then, a pardon may
    /// be missing.
    pub(super) const fn has_orders(&self) -> bool {
        self.complete[0].is_some()
    }

    /// Whether the initial fetch of login failure reports has finished. Until then, publishing
    /// could duplicate a report from an earlier run.
    pub(super) const fn has_evidence(&self) -> bool {
        self.complete[1].is_some()
    }

    pub(super) fn is_complete(&self) -> bool {
        self.complete == [Some(true); 2]
    }

    /// Waits for the next update to manual bans and pardons or to failure reports, preferring the
    /// former. Cancel-safe.
    pub(super) async fn next(&mut self) -> Result<ItemUpdate> {
        let [orders, evidence] = &mut self.watches;
        let (index, update) = tokio::select! {
            biased;
            update = orders.next() => (0, update),
            update = evidence.next() => (1, update),
        };
        let update = update?.context(AGENT_GONE)?;
        if let ItemUpdate::Synced { complete } = update {
            self.complete[index] = Some(complete);
        }
        Ok(update)
    }

    pub(super) async fn report(&mut self, report: &GuardReport) -> Result<GuardAck> {
        exchange(&mut self.reports, &(serde_json::to_string(report)? + "\n")).await
    }
}

async fn exchange(agent: &mut BufReader<UnixStream>, line: &str) -> Result<GuardAck> {
    let answer = timeout(ANSWER_TIMEOUT, async {
        agent.write_all(line.as_bytes()).await?;
        client::next(agent).await?.context(AGENT_GONE)
    });
    match answer.await.context("the agent does not answer")?? {
        Answer::Guard(ack) => Ok(ack),
        Answer::Failure(failure) => bail!(failure),
        Answer::Error(_) => {
            bail!(Code::Unsupported.with(OLDER_AGENT))
        }
        _ => Err(unexpected()),
    }
}
