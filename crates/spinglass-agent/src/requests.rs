//! Requests, workers and queue groups, and the forms of replies in JSON.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::Draft;
use spinglass::rpc::{
    JobCounts, Replies, Reply, Request, RequestAll, Responder, RpcError, RpcStats, Worker,
    WorkerBuilder,
};

use crate::json::row_to_json;
use crate::types::ValueInfo;
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

impl Agent {
    /// Sends a request to one worker that serves `topic`, and waits for its reply. With `retry`,
    /// another worker takes over if the first stops before replying.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, or there is no reply.
    pub async fn request(
        &self,
        caller: &Caller,
        topic: &str,
        message: Draft,
        timeout: Duration,
        retry: bool,
    ) -> Result<Reply> {
        self.request_within(caller, topic, message, Some(timeout), retry).await
    }

    /// Sends a request to one worker. If no timeout is given, the default applies, which depends on
    /// the round-trip time.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, or there is no reply.
    pub async fn request_within(
        &self,
        caller: &Caller,
        topic: &str,
        message: Draft,
        timeout: Option<Duration>,
        retry: bool,
    ) -> Result<Reply> {
        caller.authorize(Permission::Write)?;
        let request = self.node()?.topic(topic).request(message);
        let request = timeout.into_iter().fold(request, Request::timeout);
        Ok(if retry { request.retry() } else { request }.await?)
    }

    /// Sends a request to one worker at each member that serves `topic`, and collects the replies
    /// within `timeout`.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, or no member serves the topic.
    pub async fn request_all(
        &self,
        caller: &Caller,
        topic: &str,
        message: Draft,
        timeout: Duration,
    ) -> Result<Replies> {
        self.request_all_within(caller, topic, message, Some(timeout)).await
    }

    /// Sends a request to one worker at each member that serves the topic. If no timeout is given,
    /// the default applies, which depends on the round-trip time.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, or no member serves the topic.
    pub async fn request_all_within(
        &self,
        caller: &Caller,
        topic: &str,
        message: Draft,
        timeout: Option<Duration>,
    ) -> Result<Replies> {
        caller.authorize(Permission::Write)?;
        let request = self.node()?.topic(topic).request_all(message);
        Ok(timeout.into_iter().fold(request, RequestAll::timeout).await?)
    }

    /// Starts a worker for the requests on a topic or a pattern or, in the queue group `queue`, for
    /// its published messages. This counts as a write, since a worker takes jobs from others.
    ///
    /// # Errors
    /// It is denied, an argument is invalid, or the agent serves too many topics.
    pub async fn serve(
        &self,
        caller: &Caller,
        topics: &str,
        queue: Option<&str>,
        capacity: usize,
    ) -> Result<Worker> {
        Ok(self.worker(caller, topics, queue)?.capacity(capacity).await?)
    }

    /// Returns a builder for the worker that [`serve`](Self::serve) would start, so that further
    /// options can be set.
    ///
    /// # Errors
    /// It is denied, or the agent is shutting down.
    pub fn worker(
        &self,
        caller: &Caller,
        topics: &str,
        queue: Option<&str>,
    ) -> Result<WorkerBuilder> {
        caller.authorize(Permission::Write)?;
        let topics = self.node()?.topic(topics);
        Ok(queue.map_or_else(|| topics.serve(), |group| topics.subscribe_queue(group)))
    }

    /// Returns a builder for a worker of a durable queue group.
    ///
    /// # Errors
    /// It is denied, or the agent has no store or is shutting down.
    pub fn durable_worker(
        &self,
        caller: &Caller,
        topics: &str,
        group: &str,
    ) -> Result<WorkerBuilder> {
        caller.authorize(Permission::Write)?;
        self.store()?;
        Ok(self.node()?.subscribe_durable_queue(topics, group))
    }

    /// Counts this agent's messages on `topic` by their outcome in queue groups. With `waits`, it
    /// first waits for those still being processed.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub async fn job_counts(&self, topic: &str, waits: bool) -> Result<JobCounts> {
        let topic = self.node()?.topic(topic);
        Ok(if waits { topic.wait_for_jobs().await? } else { topic.job_counts() })
    }

    /// Returns the node's statistics on request-reply calls and queue-group messages.
    ///
    /// # Errors
    /// The agent is shutting down.
    pub fn rpc_stats(&self) -> Result<RpcStats> {
        Ok(self.node()?.rpc_stats())
    }
}

/// The JSON form of a worker's reply to a request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReplyInfo {
    /// The name of the fleet member on which the replying worker runs.
    pub worker: String,
    /// The id of the fleet member on which the replying worker runs.
    pub worker_id: String,
    /// The headers that the worker attached to its reply, by name.
    pub headers: Map<String, Json>,
    /// The reply's payload: as text if it is valid UTF-8, otherwise as hexadecimal.
    #[serde(flatten)]
    pub payload: ValueInfo,
}

impl From<Reply> for ReplyInfo {
    fn from(reply: Reply) -> Self {
        Self {
            worker: reply.worker.name.to_string(),
            worker_id: reply.worker.id.to_string(),
            headers: row_to_json(&reply.headers),
            payload: ValueInfo::new(&reply.payload),
        }
    }
}

/// A member that did not reply to a request sent to all members, and the reason.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MissingInfo {
    /// The name of the member that has not replied.
    pub worker: String,
    /// The id of the member that has not replied.
    pub worker_id: String,
    /// Why there is no reply, as a stable code such as `timeout` or `busy`.
    pub code: String,
    /// Why there is no reply, as a human-readable message.
    pub message: String,
}

impl MissingInfo {
    fn new(member: Responder, error: RpcError) -> Self {
        let error = Error::from(error);
        let code = match error.kind() {
            ErrorKind::NoResponders => "no_responders",
            ErrorKind::NoReply => "timeout",
            ErrorKind::Busy => "busy",
            ErrorKind::WorkerFailed => "worker_failed",
            ErrorKind::WorkerLost => "worker_lost",
            ErrorKind::Denied => "denied",
            _ => "failed",
        };
        Self {
            worker: member.name.to_string(),
            worker_id: member.id.to_string(),
            code: code.into(),
            message: error.to_string(),
        }
    }
}

/// The result of a request to all members.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RepliesInfo {
    /// Whether the set of replies is complete: the request's recipients were known in every region,
    /// and all of them have replied.
    pub complete: bool,
    /// The replies received, sorted by the name of the replying member.
    pub replies: Vec<ReplyInfo>,
    /// The members that have not replied.
    pub missing: Vec<MissingInfo>,
}

impl From<Replies> for RepliesInfo {
    fn from(all: Replies) -> Self {
        Self {
            complete: all.missing.is_empty() && !all.is_partial,
            replies: all.replies.into_iter().map(ReplyInfo::from).collect(),
            missing: all
                .missing
                .into_iter()
                .map(|(member, error)| MissingInfo::new(member, error))
                .collect(),
        }
    }
}
