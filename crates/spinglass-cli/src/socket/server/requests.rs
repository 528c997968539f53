//! The agent's side of requests and workers.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Mutex, MutexGuard, PoisonError};

use anyhow::{Context as _, Result};
use spinglass::Draft;
use spinglass::rpc::{Job, Worker};
use spinglass_agent::budget::{Budget, SMALL_BYTES};
use spinglass_agent::json::row_to_json;
use spinglass_agent::{Agent, Caller, Error, ErrorKind};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader, ReadHalf, WriteHalf, split};
use tokio::net::UnixStream;
use tokio::sync::Notify;

use super::charged::{read_line, write_answer};
use super::streams::reply;
use crate::error::Failure;
use crate::socket::endpoint::write_line;
use crate::socket::protocol::{Answer, Hex};
use crate::socket::requests::{Call, JobInfo, Offer, Outcome, Report};

type Client = BufReader<UnixStream>;

/// Forwards a client's call to workers and sends back the result. Cancels the call if the client
/// disconnects.
pub(super) async fn call(agent: &Agent, call: Call, mut client: Client) -> Result<()> {
    let result = tokio::select! {
        result = ask(agent, call) => result,
        _ = client.read_u8() => return Ok(()),
    };
    match result {
        Ok(answer) => write_answer(&mut client, answer, agent.budget()).await,
        Err(error) => fail(client, error).await,
    }
}

async fn ask(agent: &Agent, call: Call) -> Result<Answer> {
    let Call { topic, headers, payload, timeout, is_default_timeout, retry, all } = call;
    let timeout = (!is_default_timeout).then_some(timeout);
    let (owner, mut message) = (&Caller::owner(), Draft::from(payload.bytes()?));
    for (name, value) in headers {
        message =
            message.header(&name, value.value()?).map_err(|it| Error::invalid(it.to_string()))?;
    }
    Ok(if all {
        Answer::Replies(agent.request_all_within(owner, &topic, message, timeout).await?.into())
    } else {
        Answer::Reply(agent.request_within(owner, &topic, message, timeout, retry).await?.into())
    })
}

/// Sends the client the numbers of completed, failed and lost queue group messages on `topic`,
/// unless it disconnects first.
pub(super) async fn count_jobs(
    agent: &Agent,
    topic: &str,
    waits: bool,
    mut client: Client,
) -> Result<()> {
    tokio::select! {
        counts = agent.job_counts(topic, waits) => match counts {
            Ok(counts) => reply(&mut client, &Answer::Jobs(counts.into())).await,
            Err(error) => fail(client, error.into()).await,
        },
        _ = client.read_u8() => Ok(()),
    }
}

/// Registers the client as a worker, and relays jobs and their outcomes until it disconnects.
pub(super) async fn serve(agent: &Agent, offer: Offer, mut client: Client) -> Result<()> {
    let Offer { topic, queue, is_durable, concurrency, prefetch, repeats, retries, deadline } =
        offer;
    let start = async {
        let mut worker = match queue.as_deref().filter(|_| is_durable) {
            Some(group) => agent.durable_worker(&Caller::owner(), &topic, group)?,
            None => agent.worker(&Caller::owner(), &topic, queue.as_deref())?,
        };
        worker = worker.capacity(concurrency.saturating_add(prefetch)).retries(retries);
        if let Some(repeats) = repeats {
            worker = worker.repeats(repeats);
        }
        if let Some(deadline) = deadline {
            worker = worker.deadline(deadline);
        }
        Ok::<_, Error>(worker.await?)
    };
    let worker = match start.await {
        Ok(worker) => worker,
        Err(error) => return fail(client, error.into()).await,
    };
    reply(&mut client, &Answer::Begun).await?;
    let (running, (reports, out)) = (Running::default(), split(client));
    let send = async {
        // After a failed write, the reports that have arrived are still read.
        let _ = running.send_jobs(worker, concurrency, out).await;
        pending().await
    };
    // Both run at once, or a large job and a large reply would block each other.
    tokio::select! {
        biased;
        result = running.read_reports(reports, agent.budget()) => result,
        never = send => never,
    }
}

/// The jobs in progress at one worker client, up to its capacity. Dropping this abandons them.
#[derive(Default)]
struct Running {
    jobs: Mutex<BTreeMap<u64, Job>>,
    withdrawal: Notify,
    has_ended: Notify,
}

impl Running {
    fn jobs(&self) -> MutexGuard<'_, BTreeMap<u64, Job>> {
        self.jobs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn send_jobs(
        &self,
        mut worker: Worker,
        concurrency: usize,
        mut out: WriteHalf<Client>,
    ) -> Result<()> {
        for ticket in 0..u64::MAX {
            let has_room = self.jobs().len() < concurrency;
            let job = tokio::select! {
                biased;
                () = self.withdrawal.notified() => {
                    worker.close();
                    continue;
                }
                job = worker.next(), if has_room => job,
                () = self.has_ended.notified(), if !has_room => continue,
            };
            let Some(job) = job else { break };
            let info = JobInfo {
                ticket,
                topic: job.topic.to_string(),
                sender: job.sender.to_string(),
                id: job.id,
                again: job.again,
                time_left: job.time_left(),
                headers: row_to_json(&job.headers),
                payload: Hex::of(&[]),
            };
            let payload = job.payload.clone();
            self.jobs().insert(ticket, job);
            write_job(&mut out, info, &payload).await?;
        }
        write_line(&mut out, &Answer::Done).await
    }

    async fn read_reports(&self, reports: ReadHalf<Client>, budget: &Budget) -> Result<()> {
        let mut reports = BufReader::new(reports);
        loop {
            let mut charge = budget.account();
            let line = read_line(&mut reports, &mut charge).await?;
            if line.is_empty() {
                return Ok(());
            }
            let Report::Ended { ticket, outcome } = serde_json::from_slice(&line)? else {
                self.withdrawal.notify_one();
                continue;
            };
            let job = self.jobs().remove(&ticket).context("there is no such job")?;
            match outcome {
                Outcome::Reply(payload) => job.reply(payload.bytes()?)?,
                Outcome::Failed(reason) => job.fail(&reason),
                Outcome::Abandoned => job.abandon(),
                Outcome::Returned => {
                    // The client ends, and must get no further job.
                    job.give_back();
                    return Ok(());
                }
            }
            self.has_ended.notify_one();
        }
    }
}

/// Writes a job's line, and encodes its payload into it part by part. A whole line for each worker
/// would take several times the memory of the jobs.
async fn write_job(out: &mut WriteHalf<Client>, info: JobInfo, payload: &[u8]) -> Result<()> {
    const AFTER_PAYLOAD: &str = "\"}}";
    let line = serde_json::to_string(&Answer::Job(info))?;
    let head = line.strip_suffix(AFTER_PAYLOAD).context("a job does not end with its payload")?;
    let mut unwritten = head.to_owned();
    for part in payload.chunks(SMALL_BYTES / 2) {
        if unwritten.len() >= SMALL_BYTES {
            out.write_all(std::mem::take(&mut unwritten).as_bytes()).await?;
        }
        unwritten += &const_hex::encode(part);
    }
    Ok(out.write_all((unwritten + AFTER_PAYLOAD + "\n").as_bytes()).await?)
}

impl Drop for Running {
    fn drop(&mut self) {
        for job in std::mem::take(&mut *self.jobs()).into_values() {
            job.abandon();
        }
    }
}

/// Sends `error` to the client. If the agent is stopping, only closes the connection, as a crash
/// would.
async fn fail(mut client: Client, error: anyhow::Error) -> Result<()> {
    if error.downcast_ref::<Error>().is_some_and(|it| it.kind() == ErrorKind::Closed) {
        return Ok(());
    }
    reply(&mut client, &Answer::Failure(Failure::of(&error))).await
}
