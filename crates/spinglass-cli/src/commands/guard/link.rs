//! The guard's connections to its agent: one for reports, and a watch for each of its two topics.

use anyhow::{Context as _, Error, Result, bail};
use spinglass_agent::items::{ItemUpdate, ItemWrite};
use spinglass_guard::protocol::{AgentLink, EVIDENCE_TOPIC, GuardAck, GuardReport, ORDERS_TOPIC};
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::time::timeout;

use crate::error::Code;
use crate::socket::client::{self, Client};
use crate::socket::endpoint::{ANSWER_TIMEOUT, unexpected};
use crate::socket::items::{ItemStream, Selection};
use crate::socket::protocol::{Answer, Request};

const AGENT_GONE: &str = "the agent has closed the connection";

#[derive(Debug)]
pub(super) struct Link {
    client: Client,
    reports: BufReader<UnixStream>,
    watches: [ItemStream; 2],
    /// Whether the agent has the full set of manual bans and unbans, and of login failure reports.
    /// Each is `None` during its initial fetch.
    complete: [Option<bool>; 2],
}

impl Link {
    pub(super) async fn open(client: &Client) -> Result<(Self, GuardAck)> {
        let mut reports = client.open_stream(&Request::Guard).await?;
        let ack = exchange(&mut reports, "").await?;
        let watch = |it: &str| client.watch_items(Selection { topics: it.into(), condition: None });
        let watches = [watch(ORDERS_TOPIC).await?, watch(EVIDENCE_TOPIC).await?];
        Ok((Self { client: client.clone(), reports, watches, complete: [None; 2] }, ack))
    }
}

impl AgentLink for Link {
    fn has_orders(&self) -> bool {
        self.complete[0].is_some()
    }

    fn has_evidence(&self) -> bool {
        self.complete[1].is_some()
    }

    fn is_complete(&self) -> bool {
        self.complete == [Some(true); 2]
    }

    async fn next(&mut self) -> Result<ItemUpdate> {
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

    async fn write(&self, writes: &[ItemWrite]) -> Result<Vec<Option<String>>> {
        let results = self.client.write_items(writes).await?;
        Ok(results.into_iter().map(|result| Some(result.err()?.to_string())).collect())
    }

    fn is_denied(error: &Error) -> bool {
        Code::of(error) == Code::Denied
    }

    async fn report(&mut self, report: &GuardReport) -> Result<GuardAck> {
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
        _ => Err(unexpected()),
    }
}
