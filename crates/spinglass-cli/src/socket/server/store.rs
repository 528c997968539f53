//! The agent's side of the store's requests.

use std::pin::pin;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::StreamExt as _;
use rustix::io::Errno;
use rustix::net::SendFlags;
use spinglass::internal::store_details;
use spinglass::{
    Availability, KeyChange, Node, Position, STORE_BYTES_MAX, Snapshot, Store, StoreRole, Survivors,
};
use spinglass_agent::internal::keepers;
use spinglass_agent::kv::{self, Feed, Start};
use spinglass_agent::types::EntryInfo;
use spinglass_agent::{Agent, Caller, Error, ErrorKind};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::net::UnixStream;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use super::charged::{write_answer, write_lines};
use super::streams::{self, Streams, reply};
use super::{items, journal, lock, ordered, requests};
use crate::socket::protocol::{
    Answer, KeyValue, Request, StoreRequest, StoreStatus, SurvivorsInfo, WatchRequest,
};

/// How long a key watch may go without updates before it checks for a store outage.
const OUTAGE_CHECK: Duration = Duration::from_secs(5);
/// The number of buffered bytes at which watch updates are written to the client before their
/// revision is complete.
const WRITE_BYTES: usize = 64 << 10;

type Client = BufReader<UnixStream>;

/// Answers a request to the store.
///
/// # Errors
/// The store refuses it, or is unavailable.
pub(crate) async fn answer(agent: &Agent, request: StoreRequest) -> Result<Answer> {
    let (store, owner) = (agent.store()?, &Caller::owner());
    Ok(match request {
        StoreRequest::Get { key } => {
            let entry = agent.get_key(&key).await?;
            Answer::Entries(entry.map(|entry| EntryInfo::new(key, &entry)).into_iter().collect())
        }
        StoreRequest::List { prefix } => {
            let batches = kv::batches(agent.snapshot(&prefix).await?, agent.budget())?;
            Answer::Entries(batches.concat().await)
        }
        StoreRequest::Set { key, value, expected, ttl } => {
            let (expected, ttl) = (expected.map(Position), ttl.map(Duration::from_secs));
            let revision = agent.set_key(owner, &key, value.bytes()?.into(), expected, ttl).await?;
            Answer::Revision(revision.0)
        }
        StoreRequest::SetAll { entries } => {
            let changes = entries.into_iter().map(change).collect::<Result<_>>()?;
            Answer::Revision(agent.change_keys(owner, changes).await?.0)
        }
        StoreRequest::Delete { key, expected } => {
            Answer::Revision(agent.delete_key(owner, &key, expected.map(Position)).await?.0)
        }
        StoreRequest::DeletePrefix { prefix } => {
            Answer::Deleted(agent.delete_prefix(owner, &prefix).await?)
        }
        StoreRequest::DeleteAll => Answer::Deleted(agent.delete_all_keys(owner).await?),
        StoreRequest::Locks => Answer::Locks(agent.locks().await?),
        StoreRequest::Status => Answer::StoreStatus(Box::new(status(&*agent.node()?, store).await)),
        StoreRequest::Dismiss => {
            agent.dismiss_store_alarms(owner).await?;
            Answer::Done
        }
        StoreRequest::Survivors => {
            let Survivors { left, members, is_complete, .. } = store.survivors().await?;
            let left = left.iter().map(ToString::to_string).collect();
            Answer::Survivors(SurvivorsInfo { left, members, complete: is_complete })
        }
        StoreRequest::Recover => {
            agent.recover_store(owner).await?;
            Answer::Done
        }
    })
}

/// Waits until the client has closed its connection. One that has only stopped sending still waits
/// for its answer.
pub(super) async fn until_closed(client: &mut Client) {
    let is_closed = |client: &Client| {
        rustix::net::send(client.get_ref(), &[], SendFlags::DONTWAIT) == Err(Errno::PIPE)
    };
    if !is_closed(client) && client.fill_buf().await.is_ok() && !is_closed(client) {
        std::future::pending::<()>().await;
    }
}

fn change(KeyValue { key, value, ttl }: KeyValue) -> Result<KeyChange> {
    let (value, ttl) = (Some(value.bytes()?.into()), ttl.map(Duration::from_secs));
    Ok(KeyChange { key, expected: None, value, lasts: ttl })
}

/// A request that takes over its connection: a lock, a watch, a snapshot or an ordered topic.
#[derive(Debug)]
pub(crate) struct Session {
    request: Request,
    agent: Agent,
    permit: Option<OwnedSemaphorePermit>,
}

impl Session {
    pub(crate) fn new(request: Request, agent: &Agent, streams: &Streams) -> Self {
        Self { request, agent: agent.clone(), permit: streams.permit() }
    }

    /// Serves this session's long-lived request on `client`, until it completes or the client
    /// disconnects.
    pub(crate) async fn run(self, mut client: Client) -> Result<()> {
        let Self { request, agent, permit } = self;
        if permit.is_none() {
            return reply(&mut client, &Answer::Error(streams::too_many())).await;
        }
        match request {
            Request::Call(call) => requests::call(&agent, call, client).await,
            Request::Serve(offer) => requests::serve(&agent, offer, client).await,
            Request::Jobs { topic, waits } => {
                requests::count_jobs(&agent, &topic, waits, client).await
            }
            Request::Journal(request) => journal::serve(&agent, request, client).await,
            Request::Lock(options) => lock::serve(&agent, &options, client).await,
            Request::Read { ordered: topic, after } => {
                ordered::send_events(&agent, &topic, after, client).await
            }
            Request::Snapshot { prefix, displaced } => {
                send_snapshot(&agent, &prefix, displaced, client).await
            }
            Request::WatchFrom(request) => watch(&agent, &request, client).await,
            Request::QueryItems { selection, within } => {
                items::query(&agent, selection, within, client).await
            }
            Request::WatchItems { selection } => items::watch(&agent, selection, client).await,
            _ => Ok(()),
        }
    }
}

/// Streams a snapshot of the store keys under `prefix` to `client`: `Begun`, the entries in
/// batches, and finally the revision.
async fn send_snapshot(
    agent: &Agent,
    prefix: &str,
    displaced: bool,
    mut client: Client,
) -> Result<()> {
    reply(&mut client, &Answer::Begun).await?;
    let snapshot = if displaced {
        displaced_keys(agent.store()?, prefix)
    } else {
        agent.snapshot(prefix).await.map_err(Into::into)
    };
    let begun = snapshot.and_then(|it| Ok((it.revision.0, kv::batches(it, agent.budget())?)));
    let (revision, batches) = match begun {
        Ok(begun) => begun,
        Err(error) => return reply(&mut client, &Answer::Error(error.to_string())).await,
    };
    let mut batches = pin!(batches);
    while let Some(batch) = batches.next().await {
        write_answer(&mut client, Answer::Entries(batch), agent.budget()).await?;
    }
    reply(&mut client, &Answer::Revision(revision)).await
}

fn displaced_keys(store: &Store, prefix: &str) -> Result<Snapshot> {
    let mut snapshot = store.displaced().context(
        "this agent holds no displaced store in memory. An agent with a disk saves it as a file \
         beside its state: `spinglass doctor` shows the alarm that says where it is",
    )?;
    snapshot.entries.retain(|(key, _)| key.starts_with(prefix));
    Ok(snapshot)
}

/// Serves a resumable watch on store keys: sends `Begun`, the store's id, and then each update.
async fn watch(agent: &Agent, request: &WatchRequest, mut client: Client) -> Result<()> {
    let store = agent.store()?;
    reply(&mut client, &Answer::Begun).await?;
    let start = match request.after {
        _ if request.reset => Start::Reset,
        Some(revision) => Start::After(Position(revision)),
        None => Start::Current,
    };
    let start = start.in_store(store, request.store.as_deref());
    let Some((start, id)) = wait_reporting_outage(store, start, &mut client).await? else {
        return Ok(());
    };
    let mut feed = Feed::new(store, agent.budget(), &request.prefix, start);
    reply(&mut client, &Answer::Watching(id)).await?;
    let mut lines = Vec::new();
    while let Some(update) = wait_reporting_outage(store, feed.next(), &mut client).await? {
        // The feed waits only between revisions, so no line stays in the buffer.
        let is_last = update.resume.is_some();
        serde_json::to_writer(&mut lines, &Answer::Update(update))?;
        lines.push(b'\n');
        if is_last || lines.len() >= WRITE_BYTES {
            write_lines(&mut client, std::mem::take(&mut lines), agent.budget()).await?;
        }
    }
    Ok(())
}

/// Awaits a store call for a watching client, and notifies the client once per store outage.
/// Returns `None` if the watch has ended, after sending any error.
async fn wait_reporting_outage<T>(
    store: &Store,
    call: impl Future<Output = Result<T, Error>>,
    client: &mut Client,
) -> Result<Option<T>> {
    let (mut call, mut was_unavailable) = (pin!(call), false);
    loop {
        let result = tokio::select! {
            result = timeout(OUTAGE_CHECK, &mut call) => result,
            _ = client.read_u8() => return Ok(None),
        };
        match result {
            Ok(Ok(value)) => return Ok(Some(value)),
            // The agent is stopping. The client resumes at the next one.
            Ok(Err(error)) if error.kind() == ErrorKind::Closed => return Ok(None),
            Ok(Err(error)) => {
                return reply(client, &Answer::Error(error.to_string())).await.map(|()| None);
            }
            Err(_) => {
                let outage = kv::outage(store);
                let is_news = !std::mem::replace(&mut was_unavailable, outage.is_some());
                if let Some(reason) = outage.filter(|_| is_news) {
                    reply(client, &Answer::Waiting(reason)).await?;
                }
            }
        }
    }
}

async fn status(node: &Node, store: &Store) -> StoreStatus {
    let details = store_details(store);
    let (keeper_list, report) = (keepers(node, &details).await, details.report);
    let is_available = matches!(report.availability, Availability::Available);
    let role = match report.role {
        StoreRole::Keeper => "keeper",
        StoreRole::Replica => "replica",
        StoreRole::Client => "client",
        _ => "none",
    };
    StoreStatus {
        id: report.id.map(|id| id.to_string()),
        usable: kv::is_usable(&report.availability),
        availability: report.availability.name().into(),
        reason: (!is_available).then(|| report.reason()),
        role: role.into(),
        file: report.file.map(|file| file.display().to_string()),
        members: report.members,
        keepers: report.keepers,
        durable_keepers: report.durable_keepers,
        machines: report.machines,
        failing_keepers: report.failing_keepers.iter().map(ToString::to_string).collect(),
        tolerated_failures: report.tolerated_failures,
        upgraded: report.is_upgraded,
        revision: report.revision.0,
        keeper_list,
        size_bytes: details.bytes,
        limit_bytes: Some(STORE_BYTES_MAX),
    }
}
