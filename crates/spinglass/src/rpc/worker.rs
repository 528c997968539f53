//! Workers, and the jobs that they take.

use std::fmt;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{Driver, Instant, Now};

use super::directory::{ATTRIBUTE, Advert, Entry, GroupId, QueuePolicy};
use super::discovery::{MARKER_TOPIC, NEWS_TIME, NEWS_TOPIC};
use super::server::{ArrivedJob, Ticket, WorkerId, WorkerTerms};
use super::service::Service;
use super::wire::{Outcome, Work};
use super::{
    CAPACITY_DEFAULT, CAPACITY_MAX, DURABLE_REPEATS, NAME_BYTES_MAX, Pending, REASON_BYTES_MAX,
    REPEATS_MAX, RETRIES_MAX, RpcError, SERVED_MAX, TIMEOUT_MAX, check_topic,
};
use super::{Shared, durable, jobs};
use crate::{Draft, MemberId, Name, Pattern, Row, SetError, TooLarge};
use spinglass_journal::Journals;
use spinglass_node::pubsub::topic::TopicHandle;
use spinglass_node::runtime::inbox::{Act, Command};

/// The time from node startup during which new workers wait for the node to discover its region's
/// members.
const JOIN_TIME: Duration = Duration::from_secs(3);

/// Configures a worker for requests or a queue group. Awaiting it starts the worker, and returns
/// once the region's members know of it.
#[derive(Debug)]
#[must_use = "a worker only starts when it is awaited"]
pub struct WorkerBuilder {
    shared: Arc<Shared>,
    topics: TopicHandle,
    group: Option<String>,
    capacity: usize,
    repeats: Option<u32>,
    retries: u32,
    deadline: Option<Duration>,
    policy: QueuePolicy,
    /// Set for a durable queue group. Journals ignore the poisoning of their locks.
    journals: Option<AssertUnwindSafe<Journals>>,
}

impl WorkerBuilder {
    pub(crate) fn new(shared: &Arc<Shared>, topics: TopicHandle) -> Self {
        let (shared, policy) = (Arc::clone(shared), QueuePolicy::Persistent);
        Self {
            shared,
            topics,
            group: None,
            capacity: CAPACITY_DEFAULT,
            repeats: None,
            retries: 0,
            deadline: None,
            policy,
            journals: None,
        }
    }

    pub(crate) fn queue_group(self, group: &str) -> Self {
        Self { group: Some(group.into()), ..self }
    }

    /// Sets the maximum number of jobs that the worker holds, running or queued. Default: 256. A
    /// queued job moves to another worker that becomes idle first.
    pub fn capacity(self, capacity: usize) -> Self {
        Self { capacity, ..self }
    }

    /// Sets how many times a queue group job is redelivered, marked [`Job::again`], after a worker
    /// that started it is lost or abandons it. After that it goes to the failed list. Default: 0,
    /// and 5 in a durable group. Use the same value for all workers of a group.
    pub fn repeats(self, repeats: u32) -> Self {
        Self { repeats: Some(repeats), ..self }
    }

    /// Sets how many times a queue group job that [fails](Job::fail) here is tried again before it
    /// goes to the failed list. The delay is 1 s, and doubles up to ten minutes. Default: 0.
    pub fn retries(self, retries: u32) -> Self {
        Self { retries, ..self }
    }

    /// Sets the time after which an attempt of a queue group job counts as failed. The program must
    /// stop it by itself, since it takes up capacity until then: see [`Job::time_left`].
    pub fn deadline(self, deadline: Duration) -> Self {
        Self { deadline: Some(deadline), ..self }
    }

    pub(crate) fn durable(self, journals: Journals) -> Self {
        Self { journals: Some(AssertUnwindSafe(journals)), ..self }
    }

    pub(crate) fn policy(self, policy: QueuePolicy) -> Self {
        Self { policy, ..self }
    }

    fn terms(&self) -> WorkerTerms {
        let default = if self.journals.is_some() { DURABLE_REPEATS } else { 0 };
        let Self { capacity, retries, deadline, .. } = *self;
        WorkerTerms { capacity, repeats: self.repeats.unwrap_or(default), retries, deadline }
    }

    fn check(&self) -> Result<Entry, RpcError> {
        let name = self.topics.name();
        check_topic(name)?;
        if Pattern::has_wildcards(name) {
            Pattern::new(name).map_err(|error| RpcError::Invalid(error.to_string()))?;
        } else {
            self.topics
                .may_subscribe()
                .map_err(|_| RpcError::Denied(format!("subscribe {name}")))?;
        }
        if !(1..=CAPACITY_MAX).contains(&self.capacity) {
            return Err(RpcError::Invalid(format!("the capacity must be 1 to {CAPACITY_MAX}")));
        }
        let WorkerTerms { repeats, retries, deadline, .. } = self.terms();
        if repeats > REPEATS_MAX {
            return Err(RpcError::Invalid(format!("repeats must be 0 to {REPEATS_MAX}")));
        } else if retries > RETRIES_MAX {
            return Err(RpcError::Invalid(format!("retries must be 0 to {RETRIES_MAX}")));
        } else if deadline.is_some_and(|it| it.is_zero() || it > TIMEOUT_MAX) {
            return Err(RpcError::Invalid("a deadline must be above 0, and at most 24 h".into()));
        } else if (repeats > 0 || retries > 0 || deadline.is_some()) && self.group.is_none() {
            return Err(RpcError::Invalid(
                "repeats, retries and deadlines need a queue group: requests have retry and timeout"
                    .into(),
            ));
        }
        let Some(group) = &self.group else { return Ok(Entry::new(name, GroupId::RESPONDERS)) };
        if !(1..=NAME_BYTES_MAX).contains(&group.len()) {
            return Err(RpcError::Invalid(format!(
                "a queue group's name must have 1 to {NAME_BYTES_MAX} bytes"
            )));
        }
        let denied = |_| RpcError::Denied(format!("subscribe {MARKER_TOPIC}"));
        self.topics.named(MARKER_TOPIC).may_subscribe().map_err(denied)?;
        Ok(match self.journals {
            Some(_) => Entry::durable(name, group),
            None => Entry::new(name, GroupId::new(group, self.policy)),
        })
    }
}

impl IntoFuture for WorkerBuilder {
    type Output = Result<Worker, RpcError>;
    type IntoFuture = Pending<Worker>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let (entry, shared) = (self.check()?, Arc::clone(&self.shared));
            if let Some((journals, name)) = self.journals.as_ref().zip(self.group.as_ref()) {
                durable::create(journals, self.topics.name(), name).await?;
            }
            let node = Arc::clone(&shared);
            let start = move |driver: &mut Driver, now: Now| {
                let mut state = shared.rpc.lock();
                let id = state.endpoint.server.add(self.topics.name(), entry, self.terms());
                let is_new = entry.group.needs_claims()
                    && !entry.is_durable()
                    && !state.jobs.groups.is_alive(entry, jobs::unix_ms() / 1000);
                if let Some(name) = self.group.as_ref().filter(|_| entry.group.needs_claims()) {
                    if is_new {
                        let news =
                            TopicHandle::new(Arc::clone(&shared.node), NEWS_TOPIC).subscribe();
                        state.news = Some((news, now.monotonic + NEWS_TIME));
                    }
                    state.jobs.groups.own(entry, jobs::unix_ms() / 1000);
                    state.jobs.groups.name(entry, name, self.topics.name());
                }
                state.endpoint.server.name_group(id, self.group);
                drop(state);
                let worker = Worker { shared, id };
                advertise(&worker.shared, driver, now).map(|()| (worker, is_new))
            };
            let started = node.act(start).await.filter(|_| !node.inbox.is_closing());
            let (worker, is_new) = started.ok_or(RpcError::Closed)??;
            wait_until_known(&node, entry).await;
            if is_new {
                node.rpc.lock().jobs.groups.begin(entry, jobs::unix_ms());
            }
            Ok(worker)
        })
    }
}

async fn wait_until_known(shared: &Shared, entry: Entry) {
    let join_time = JOIN_TIME.saturating_sub(shared.rpc.clock.monotonic().since(Instant::START));
    shared.rpc.wait_until(|state| state.discovery.is_joined, join_time).await;
    let members = shared.inspect(|node| {
        node.members().filter(|it| it.id != node.id()).map(|it| (it.id, it.address)).collect()
    });
    let members = members.await.unwrap_or_default();
    shared.rpc.change(|state, now| state.endpoint.announcements.begin(entry, members, now));
    shared.rpc.wait_until(|it| !it.endpoint.announcements.is_running(entry), Duration::MAX).await;
}

/// Publishes the topics and groups that this member's workers serve in its membership table row,
/// where senders discover them.
fn advertise(shared: &Arc<Shared>, driver: &mut Driver, now: Now) -> Result<(), RpcError> {
    let mut state = shared.rpc.lock();
    let entries = state.endpoint.server.entries();
    state.endpoint.announcements.retain(&entries);
    // A gateway bounds its transient groups itself.
    if entries.iter().filter(|it| it.group.policy == QueuePolicy::Persistent).count() > SERVED_MAX {
        let text =
            format!("a member serves at most {SERVED_MAX} topics and queue groups: use a pattern");
        return Err(RpcError::Invalid(text));
    }
    let attribute =
        Name::new(ATTRIBUTE).map(|name| (name, Advert::encode(driver.node().id(), &entries)));
    let mut written = driver.set_attributes(now, attribute.as_slice());
    if matches!(written, Err(SetError::TooLarge { .. })) && state.has_notices {
        // Otherwise the notices of groups without workers would keep those very workers out.
        state.hide_notices(driver, now);
        written = driver.set_attributes(now, attribute.as_slice());
    }
    written.map_err(|error| match error {
        SetError::Denied(_) => {
            RpcError::Denied(format!("write {ATTRIBUTE} in {}", driver.node().table().region()))
        }
        SetError::Closed => RpcError::Closed,
        SetError::TooLarge { .. } => RpcError::Invalid(format!(
            "this member's row has no room for a worker beside those of {} other topics and queue \
             groups: serve a pattern, or set fewer attributes",
            entries.len().saturating_sub(1)
        )),
        error => RpcError::Invalid(format!("the worker cannot be announced: {error}")),
    })?;
    if state.is_serving == entries.is_empty() {
        state.is_serving = !entries.is_empty();
        shared.fast_rejoin_change(state.is_serving)(driver, now);
    }
    state.update_marker(shared);
    state.discovery.invalidate();
    Service::refresh(shared, &mut state, driver, now.monotonic);
    Ok(())
}

/// A stream of incoming requests or queue group messages to process. Dropping it returns unstarted
/// jobs to their senders.
pub struct Worker {
    shared: Arc<Shared>,
    id: WorkerId,
}

impl Worker {
    /// The next job; `None` once the worker is closed and has none left, or the node has stopped.
    /// Cancelling this call loses nothing.
    pub async fn next(&mut self) -> Option<Job> {
        std::future::poll_fn(|cx| self.poll(Some(cx.waker()))).await
    }

    /// Returns the next job if one is ready, without waiting. Until [`next`](Self::next) is called
    /// again, senders treat all of this worker's queued jobs as started. Jobs queued before the
    /// worker's first read may be marked as possible duplicates ([`Job::again`]).
    pub fn try_next(&mut self) -> Option<Job> {
        if let Poll::Ready(job) = self.poll(None) { job } else { None }
    }

    /// Returns how long the oldest job in this worker's queue has been waiting.
    #[doc(hidden)]
    #[must_use]
    pub fn longest_wait(&self) -> Duration {
        let since = self.shared.rpc.lock().endpoint.server.waiting_since(self.id);
        since.map_or(Duration::ZERO, |since| self.shared.rpc.clock.monotonic().since(since))
    }

    /// Accepts no further jobs. [`next`](Self::next) still returns the queued ones.
    pub fn close(&self) {
        self.shared.rpc.change(|state, _| state.endpoint.server.close(self.id));
        let shared = Arc::clone(&self.shared);
        // If the row cannot be changed, senders learn of the withdrawal from refusals.
        let withdraw = Act(Box::new(move |driver, now| drop(advertise(&shared, driver, now))));
        let _ = self.shared.inbox.command(Command::Act(withdraw));
    }

    fn poll(&self, waker: Option<&Waker>) -> Poll<Option<Job>> {
        let (mut state, now) = (self.shared.rpc.lock(), self.shared.rpc.clock.monotonic());
        if state.is_closed {
            return Poll::Ready(None);
        }
        let server = &mut state.endpoint.server;
        let delivery = server.take(self.id, waker.is_none(), now);
        let needs_poll = std::mem::take(&mut server.needs_poll);
        let is_pending = delivery.is_none() && server.may_get_jobs(self.id);
        state.workers.extend(waker.filter(|_| is_pending).map(|waker| (self.id, waker.clone())));
        drop(state);
        if needs_poll {
            self.shared.rpc.change(|_, _| ());
        }
        match is_pending {
            true => Poll::Pending,
            false => Poll::Ready(delivery.map(|it| Job::new(Arc::clone(&self.shared), it))),
        }
    }
}

impl futures_core::Stream for Worker {
    type Item = Job;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Job>> {
        self.poll(Some(cx.waker()))
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.shared.rpc.change(|state, now| state.endpoint.server.remove(self.id, now));
        self.close();
    }
}

impl fmt::Debug for Worker {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Worker").finish_non_exhaustive()
    }
}

/// A request, or a message for a queue group. It takes up its worker's capacity while it exists.
///
/// Dropping a queue group's message finishes it. Dropping a request [abandons](Self::abandon) it.
pub struct Job {
    /// The topic that the job was sent to.
    pub topic: Arc<str>,
    /// The member that has sent the job.
    pub sender: MemberId,
    /// Identifies the job among those of its sender. All attempts have the same id.
    pub id: u64,
    /// Whether this job may be a duplicate: another delivery of it may have run, or may still run.
    pub again: bool,
    /// The named values that the sender attached to the request or message.
    pub headers: Row,
    /// The application-defined bytes of the request or message.
    pub payload: Bytes,
    end: End,
}

/// Reports a job's outcome when dropped.
struct End {
    shared: Arc<Shared>,
    ticket: Ticket,
    is_request: bool,
    deadline: Option<Instant>,
    outcome: Option<Outcome>,
}

impl Job {
    fn new(shared: Arc<Shared>, ArrivedJob { ticket, sender, work, deadline }: ArrivedJob) -> Self {
        let Work { id, topic, group, again, content: Draft { headers, payload } } = work;
        let is_request = group == GroupId::RESPONDERS;
        let end = End { shared, ticket, is_request, deadline, outcome: None };
        Self { topic, sender, id, again, headers, payload, end }
    }

    /// The approximate time until the request's sender times out, or until the
    /// [deadline](WorkerBuilder::deadline) of a queue group's job; `None` if there is none.
    #[must_use]
    pub fn time_left(&self) -> Option<Duration> {
        self.end.deadline.map(|deadline| deadline.since(self.end.shared.rpc.clock.monotonic()))
    }

    /// Sends `message` as the reply to a request. For a queue group's message, discards the reply
    /// and marks the job as done.
    ///
    /// # Errors
    /// The reply is too large. The sender gets that as a failure.
    pub fn reply(self, message: impl Into<Draft>) -> Result<(), TooLarge> {
        let is_awaited =
            self.end.is_request && self.time_left().is_some_and(|left| !left.is_zero());
        let reply = message.into();
        let checked = reply.check();
        match checked {
            Ok(()) if is_awaited => self.end_with(Outcome::Reply(reply)),
            Ok(()) => (),
            Err(error) => self.fail(&error.to_string()),
        }
        checked
    }

    /// Reports to the sender that the job has failed; the reason is truncated to 1 KiB. A queue
    /// group's job goes to the failed list, after any [retries](WorkerBuilder::retries).
    pub fn fail(self, reason: &str) {
        let kept = (0..=REASON_BYTES_MAX.min(reason.len())).rev().find_map(|end| reason.get(..end));
        self.end_with(Outcome::Failed(kept.unwrap_or_default().into()));
    }

    /// Abandons the job, as if the worker had died. If retries or redeliveries are enabled, another
    /// worker receives it.
    pub fn abandon(self) {
        self.end_with(Outcome::Abandoned);
    }

    /// Returns a job that the program has not touched, so that another worker gets it unmarked.
    #[doc(hidden)]
    pub fn give_back(self) {
        self.end_with(Outcome::NotServing);
    }

    fn end_with(self, outcome: Outcome) {
        let mut end = self.end;
        end.outcome = Some(outcome);
    }
}

impl Drop for End {
    fn drop(&mut self) {
        let is_done = !self.is_request && !std::thread::panicking();
        let default = if is_done { Outcome::Reply(Draft::default()) } else { Outcome::Abandoned };
        let outcome = self.outcome.take().unwrap_or(default);
        self.shared
            .rpc
            .change(|state, now| state.endpoint.server.finish(self.ticket, outcome, now));
    }
}

impl fmt::Debug for Job {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("Job")
            .field("topic", &self.topic)
            .field("id", &self.id)
            .finish_non_exhaustive()
    }
}
