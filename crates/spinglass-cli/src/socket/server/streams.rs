//! Streams over the agent's socket, of a subscription's events or of messages to publish. `send`
//! and `recv` use them to go through the agent.
//!
//! ```text
//!  recv ── {"request":"subscribe",...} ──▶ agent     send ── {"request":"publish",...} ──▶ agent
//!       ◀── "begun" ──────────────────────                ◀── "begun" ────────────────────
//!       ◀── [incarnation, event] JSON line                 ── length u32, bytes ──────────▶
//!       ◀── the message's bytes ───────────                ◀── {"taken": count} ───────────
//! ```
//!
//! [`delivery_codec`] has a shorter form for consecutive messages of one stream. A subscriber that
//! gets `"awaits_progress"` in place of `"begun"` reports its [progress](crate::socket::progress).
//!
//! A slow reader falls behind in the publishers' histories, like any subscriber; a writer that is
//! faster than the agent waits.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use bytes::Bytes;
use futures_util::future::{Fuse, FusedFuture as _, FutureExt as _, maybe_done};
use serde::{Deserialize, Serialize};
use spinglass::{Draft, Durability, Group, Keep, Node, Row};
use spinglass_agent::budget::Budget;
use spinglass_agent::internal::with_own_jobs;
use spinglass_agent::topics::Publisher;
use spinglass_agent::{Agent, Caller, Error, ErrorKind};
use spinglass_doors::clients_max;
use tokio::io::{
    AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader, BufWriter,
};
use tokio::net::UnixStream;
use tokio::net::unix::OwnedWriteHalf;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use super::charged::read_message;
use crate::error::Code;
use crate::socket::delivery::Delivery;
use crate::socket::delivery_codec;
use crate::socket::endpoint::{unexpected, write_line};
use crate::socket::protocol::{AgentInfo, Answer, Hex, Request};
use crate::socket::subscription::Deliveries;

/// Maximum number of messages that the agent accepts before it acknowledges them.
pub(crate) const UNACKNOWLEDGED_MAX: u64 = 64;
/// How often a stream that waits for its jobs checks that its client is still there.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);
/// How long a stopping agent may take from closing its node to its exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(30);
/// The buffer size in bytes for reading or writing a message stream on the agent's socket, enough
/// for a full burst.
pub(crate) const BATCH_BYTES: usize = 128 << 10;

/// The options of a publish stream: the topic, and the headers and retention of its messages.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Publication {
    pub(crate) topic: String,
    #[serde(default)]
    for_all: bool,
    /// The headers to attach to each published message, in the binary encoding of table rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    headers: Option<Hex>,
    /// Which of the topic's messages to retain for later subscribers; `None` leaves the setting
    /// unchanged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    keep: Option<Kept>,
    /// Whether the client supports [`Answer::Flushed`], which confirms that its messages were sent
    /// to the network.
    #[serde(default)]
    confirms: bool,
    /// Whether the client wants the outcomes of its jobs after [`Answer::Done`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    waits: bool,
    /// Whether subscribers get gaps where the agent would have to wait for them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    lossy: bool,
    /// Whether an agent without a history on disk must refuse the stream.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    needs_disk: bool,
}

/// Selects which of a topic's messages are retained for later subscribers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kept {
    /// Retain this many of the most recent messages.
    Last(usize),
    /// Retain the latest message for each key, where the key is the payload up to this separator
    /// byte.
    Latest(u8),
}

impl From<Kept> for Keep {
    fn from(kept: Kept) -> Self {
        match kept {
            Kept::Last(messages) => Self::Last(messages),
            Kept::Latest(separator) => Self::Latest(separator),
        }
    }
}

impl Publication {
    pub(crate) fn new(topic: &str, for_all: bool, headers: &Row, keep: Option<Kept>) -> Self {
        let mut row = Vec::new();
        headers.encode(&mut row);
        let headers = (!headers.is_empty()).then(|| Hex::of(&row));
        Self {
            topic: topic.into(),
            for_all,
            headers,
            keep,
            confirms: false,
            waits: false,
            lossy: false,
            needs_disk: false,
        }
    }

    /// Asks the agent to confirm which messages it has sent to the network.
    pub(crate) fn with_confirmations(self) -> Self {
        Self { confirms: true, ..self }
    }

    /// Asks the agent for the outcomes of this stream's jobs.
    pub(crate) fn with_outcomes(self, waits: bool) -> Self {
        Self { waits, ..self }
    }

    pub(crate) fn with_lossy(self, lossy: bool) -> Self {
        Self { lossy, ..self }
    }

    pub(crate) fn with_disk(self, needs_disk: bool) -> Self {
        Self { needs_disk, ..self }
    }

    /// The headers of each message.
    pub(super) fn headers(&self) -> Result<Row> {
        let Some(encoded) = &self.headers else { return Ok(Row::empty()) };
        let headers =
            Row::decode(&mut encoded.bytes()?.as_slice()).ok().context("invalid headers")?;
        Draft { headers: headers.clone(), payload: Bytes::new() }.check()?;
        Ok(headers)
    }

    /// Validates the headers and creates a publisher for the topic. Returns the publisher and the
    /// headers to attach to each message.
    fn begin(&self, agent: &Agent) -> Result<(Publisher, Row)> {
        let headers = self.headers()?;
        if self.needs_disk {
            agent.check_durable()?;
        }
        let publisher = agent.publisher(&Caller::owner(), &self.topic)?.lossy(self.lossy);
        Ok((publisher.keep(self.keep.map(Keep::from)).for_all(self.for_all), headers))
    }
}

/// A semaphore that limits the number of long-lived client streams on the agent's socket.
#[derive(Debug, Clone)]
pub(crate) struct Streams(Arc<Semaphore>);

/// An accepted subscribe or publish stream, holding one of the agent's limited stream permits.
#[derive(Debug)]
pub(crate) struct Stream {
    kind: Kind,
    budget: Budget,
    _permit: OwnedSemaphorePermit,
}

#[derive(Debug)]
enum Kind {
    /// A stream that sends a subscription's events to the client.
    Subscribed { deliveries: Deliveries, continuations: bool, reports_progress: bool },
    /// A stream that publishes the client's messages, attaching `headers` to each.
    Published { publisher: Publisher, headers: Row, confirms: bool, jobs: Option<Group> },
}

/// The refusal of a client past the limit.
pub(super) fn too_many() -> String {
    format!("{} commands go through this agent: end some", clients_max())
}

impl Default for Streams {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(clients_max())))
    }
}

impl Streams {
    /// Validates a subscribe or publish request and sets up its stream. Fails if too many
    /// streams are open.
    pub(crate) fn begin(&self, request: &Request, agent: &Agent) -> Result<Stream> {
        let permit = self.permit().ok_or_else(|| Code::Exhausted.with(too_many()))?;
        let kind = match request {
            Request::Subscribe(options) | Request::SubscribeFrom(options) => Kind::Subscribed {
                deliveries: options.subscribe(agent)?,
                reports_progress: options.reports_progress,
                continuations: options.continuations,
            },
            Request::Publish(options) => {
                let (publisher, headers) = options.begin(agent)?;
                let (publisher, jobs) = with_own_jobs(publisher);
                let jobs = options.waits.then_some(jobs);
                Kind::Published { publisher, headers, confirms: options.confirms, jobs }
            }
            _ => return Err(unexpected()),
        };
        Ok(Stream { kind, budget: agent.budget().clone(), _permit: permit })
    }

    /// Tries to reserve a slot for a long-lived client stream; `None` if all are taken.
    pub(crate) fn permit(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.0).try_acquire_owned().ok()
    }

    /// Returns the agent's region and address, and its numbers of known members and open client
    /// streams.
    pub(crate) async fn agent_info(
        &self,
        node: &Node,
        datagram: Option<usize>,
    ) -> Result<AgentInfo> {
        Ok(AgentInfo {
            region: node.table().region().await?.to_string(),
            address: node.local_addr().to_string(),
            development: node.is_development(),
            members: node.member_count(),
            streams: clients_max() - self.0.available_permits(),
            datagram,
        })
    }
}

impl Stream {
    /// Sends subscription events to the client, or publishes its messages, until it disconnects or
    /// the node stops.
    pub(crate) async fn run(self, mut connection: BufReader<UnixStream>) -> Result<()> {
        match self.kind {
            Kind::Subscribed { deliveries, continuations, reports_progress } => {
                let begun = if reports_progress { Answer::AwaitsProgress } else { Answer::Begun };
                reply(&mut connection, &begun).await?;
                send_deliveries(connection.into_inner(), deliveries, continuations).await
            }
            Kind::Published { publisher, headers, confirms, jobs } => {
                reply(&mut connection, &Answer::Begun).await?;
                let ended =
                    publish(&mut connection, &publisher, &headers, confirms, &self.budget).await;
                let refused = |error| Answer::Error(format!("{error:#}"));
                let jobs = jobs.filter(|_| ended.is_ok());
                reply(&mut connection, &ended.map_or_else(refused, |()| Answer::Done)).await?;
                match jobs {
                    Some(jobs) => send_outcomes(&mut connection, &jobs).await,
                    None => Ok(()),
                }
            }
        }
    }
}

/// Waits for a stream's jobs. The client has closed its half, so only a write shows its exit.
async fn send_outcomes(connection: &mut BufReader<UnixStream>, topic: &Group) -> Result<()> {
    let mut outcomes = pin!(topic.wait_for_jobs());
    loop {
        reply(connection, &Answer::Begun).await?;
        if let Ok(counts) = tokio::time::timeout(PROBE_INTERVAL, &mut outcomes).await {
            return reply(connection, &Answer::Jobs(counts?.into())).await;
        }
    }
}

pub(crate) async fn reply(connection: &mut BufReader<UnixStream>, answer: &Answer) -> Result<()> {
    write_line(connection, answer).await
}

/// Encodes batches of subscription events onto `connection`, until the subscription ends or the
/// client disconnects.
pub(crate) async fn send_deliveries(
    connection: UnixStream,
    deliveries: Deliveries,
    continuations: bool,
) -> Result<()> {
    let Deliveries { batches, mut progress } = deliveries;
    let (mut client, out) = connection.into_split();
    // Reports matter most while a write is blocked.
    let read_reports = async {
        while client.read_u8().await.is_ok() {
            progress.report();
        }
    };
    tokio::select! {
        written = write_batches(out, batches, continuations) => written,
        () = read_reports => Ok(()),
    }
}

async fn write_batches(
    out: OwnedWriteHalf,
    mut batches: mpsc::Receiver<Vec<Delivery>>,
    continuations: bool,
) -> Result<()> {
    let mut out = BufWriter::with_capacity(BATCH_BYTES, out);
    while let Some(batch) = batches.recv().await {
        let (mut head, mut previous) = (Vec::new(), None);
        for delivery in &batch {
            head.clear();
            let previous = previous.replace(delivery).filter(|_| continuations);
            delivery_codec::encode(delivery, previous, &mut head)?;
            out.write_all(&head).await?;
            out.write_all(&delivery.payload).await?;
        }
        if batches.is_empty() {
            out.flush().await?;
        }
    }
    Ok(out.flush().await?)
}

/// Reads a client's messages, passes each to `publish`, and acknowledges them. With `flushing`,
/// also confirms how many that publisher has sent.
pub(crate) async fn accept_messages<F: Future<Output = Result<()>>>(
    connection: &mut BufReader<UnixStream>,
    flushing: Option<&Publisher>,
    budget: &Budget,
    publish: impl Fn(Bytes) -> F,
) -> Result<()> {
    let mut connection = BufReader::with_capacity(BATCH_BYTES, connection);
    let (mut taken, mut acknowledged) = (0_u64, 0);
    let flush = |count| {
        async move { flushing?.confirm(Durability::Written).await.ok().map(|()| count) }.fuse()
    };
    let (mut pending, mut requested) = (pin!(Fuse::terminated()), 0);
    if flushing.is_some() {
        reply(connection.get_mut(), &Answer::Flushed(0)).await?;
    }
    loop {
        if pending.is_terminated() && requested < acknowledged {
            pending.set(flush(acknowledged));
            requested = acknowledged;
        }
        tokio::select! {
            biased;
            Some(count) = &mut pending => {
                reply(connection.get_mut(), &Answer::Flushed(count)).await?;
                continue;
            }
            _ = connection.fill_buf() => (),
        }
        // The read fails after the last message.
        let Ok(length) = connection.read_u32().await else { return Ok(()) };
        let (payload, _charge) = read_message(&mut connection, length as usize, budget).await?;
        let mut publishing = pin!(maybe_done(publish(payload)));
        if publishing.as_mut().now_or_never().is_none() && acknowledged < taken {
            // Earlier messages leave during the wait. After a crash, the client would repeat them.
            reply(connection.get_mut(), &Answer::Taken(taken)).await?;
            acknowledged = taken;
        }
        publishing.as_mut().await;
        if let Some(Err(error)) = publishing.take_output() {
            if flushing.is_some()
                && error.downcast_ref().map(Error::kind) == Some(ErrorKind::Closed)
            {
                // The agent is stopping. The client sends the rest once it is back.
                reply(connection.get_mut(), &Answer::Taken(taken)).await?;
                if let Some(count) = flush(taken).await {
                    reply(connection.get_mut(), &Answer::Flushed(count)).await?;
                }
                tokio::time::sleep(EXIT_TIMEOUT).await;
            }
            return Err(error);
        }
        taken += 1;
        if connection.buffer().is_empty() || taken - acknowledged >= UNACKNOWLEDGED_MAX {
            reply(connection.get_mut(), &Answer::Taken(taken)).await?;
            acknowledged = taken;
        }
    }
}

/// Publishes the messages from `connection` through `publisher`, then waits until they are sent
/// and synced.
async fn publish(
    connection: &mut BufReader<UnixStream>,
    publisher: &Publisher,
    headers: &Row,
    confirms: bool,
    budget: &Budget,
) -> Result<()> {
    let draft = |payload| Draft { headers: headers.clone(), payload };
    accept_messages(connection, confirms.then_some(publisher), budget, |payload| async move {
        Ok(publisher.publish(draft(payload)).await?)
    })
    .await?;
    let confirmed = publisher.confirm(Durability::Synced).await;
    if confirms && confirmed.as_ref().is_err_and(|error| error.kind() == ErrorKind::Closed) {
        // The agent stops with unsent messages. Its exit makes the client report them.
        tokio::time::sleep(EXIT_TIMEOUT).await;
    }
    Ok(confirmed?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn published_messages_are_acknowledged_before_the_next_one_waits() {
        let (mut client, agent) = UnixStream::pair().unwrap();
        client.write_all(b"\0\0\0\x01a\0\0\0\x01b\0\0\0\x01c").await.unwrap();
        agent.readable().await.unwrap();
        agent.writable().await.unwrap();
        let publish = |payload: Bytes| async move {
            if payload == "c" {
                std::future::pending::<()>().await;
            }
            Ok(())
        };
        let mut agent = BufReader::new(agent);
        assert!(
            accept_messages(&mut agent, None, &Budget::default(), publish).now_or_never().is_none()
        );
        drop(agent);
        let mut answers = String::new();
        client.read_to_string(&mut answers).await.unwrap();
        assert_eq!(answers, "{\"taken\":2}\n");
    }
}
