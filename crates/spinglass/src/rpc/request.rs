//! Requests to one worker, and to all.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::Instant;
use tokio::sync::oneshot;

use super::Shared;
use super::client::{CallId, Terms};
use super::directory::GroupId;
use super::service::POLL_INTERVAL;
use super::{Pending, RpcError, TIMEOUT_DEFAULT, TIMEOUT_MAX, check_topic};
use crate::{Draft, MemberId, Pattern, Row};
use spinglass_node::env;
use spinglass_node::pubsub::topic::TopicHandle;

/// The name and id of a member whose workers answer requests or process queue group jobs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Responder {
    /// The member's name, or its host's if it has none.
    pub name: Arc<str>,
    /// The id of the member that runs the worker.
    pub id: MemberId,
}

/// A worker's successful response to a request: its headers, its payload and the member that sent
/// it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reply {
    /// The member whose worker sent this reply.
    pub worker: Responder,
    /// The named values that the worker attached to its reply.
    pub headers: Row,
    /// The application-defined bytes that the worker returned.
    pub payload: Bytes,
}

/// The results of a request to all members that serve a topic, sorted by member name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Replies {
    /// One reply from each member that has replied.
    pub replies: Vec<Reply>,
    /// The members that were asked and gave no reply, each with its error.
    pub missing: Vec<(Responder, RpcError)>,
    /// Whether the workers of some regions are unknown, and were not asked.
    pub is_partial: bool,
}

/// A request to one worker, sent when awaited. Dropping the future cancels the request unless the
/// worker has started it.
#[derive(Debug)]
#[must_use = "a request is only sent when it is awaited"]
pub struct Request {
    shared: Arc<Shared>,
    topic: TopicHandle,
    content: Draft,
    /// How long to wait for the reply; `None` selects the default, which depends on the round-trip
    /// time.
    timeout: Option<Duration>,
    retries: bool,
}

/// A request to one worker at each member that serves the topic. Awaiting sends it.
#[derive(Debug)]
#[must_use = "a request is only sent when it is awaited"]
pub struct RequestAll(Request);

impl Request {
    pub(crate) fn new(shared: &Arc<Shared>, topic: TopicHandle, content: Draft) -> Self {
        Self { shared: Arc::clone(shared), topic, content, timeout: None, retries: false }
    }

    pub(crate) const fn into_all(self) -> RequestAll {
        RequestAll(self)
    }

    /// The time to wait for the reply, over all attempts. Default: 2 s and five round trips of the
    /// longest path, up to 10 s.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self }
    }

    /// Sends the request to another worker if one stops or falls silent after accepting it.
    pub fn retry(self) -> Self {
        Self { retries: true, ..self }
    }

    /// Validates the request, and returns the instant at which its timeout starts.
    fn check(&self) -> Result<Instant, RpcError> {
        let name = self.topic.name();
        check_topic(name)?;
        if Pattern::has_wildcards(name) {
            return Err(RpcError::Invalid(format!("{name:?} is a pattern: name a single topic")));
        } else if self.timeout.is_some_and(|it| it.is_zero() || it > TIMEOUT_MAX) {
            return Err(RpcError::Invalid(
                "the timeout must be above zero, and at most 24 h".into(),
            ));
        }
        self.content.check()?;
        self.topic.may_publish().map_err(|_| RpcError::Denied(format!("publish {name}")))?;
        Ok(self.shared.rpc.clock.monotonic())
    }

    fn start(&self, begun: Instant, target: Option<MemberId>) -> Result<Call<'_>, RpcError> {
        let deadline = begun + self.timeout.unwrap_or(TIMEOUT_DEFAULT);
        let default_since = self.timeout.is_none().then_some(begun);
        let terms = Terms { deadline, default_since, retries: self.retries, target };
        let (shared, (caller, result)) = (&self.shared, oneshot::channel());
        shared.rpc.change(|state, now| {
            if state.is_closed {
                return Err(RpcError::Closed);
            }
            let id = state.endpoint.client.request(
                &self.topic.name().into(),
                self.content.clone(),
                terms,
                now,
            )?;
            state.callers.insert(id, caller);
            Ok(Call { shared, open: Some(id), result })
        })
    }
}

impl IntoFuture for Request {
    type Output = Result<Reply, RpcError>;
    type IntoFuture = Pending<Reply>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move { self.start(self.check()?, None)?.reply().await })
    }
}

impl RequestAll {
    /// The time to wait for replies. Default: as for [one worker](Request::timeout).
    pub fn timeout(self, timeout: Duration) -> Self {
        Self(self.0.timeout(timeout))
    }

    /// Discovers the members that serve the topic, and whether that list may be incomplete. Leaves
    /// half of the timeout for replies.
    async fn responders(&self, begun: Instant) -> Result<(BTreeSet<Responder>, bool), RpcError> {
        let Request { shared, topic, timeout, .. } = &self.0;
        loop {
            let found = shared.rpc.change(|state, now| {
                let (client, is_complete) =
                    (&mut state.endpoint.client, state.discovery.is_complete(now));
                client.wants_far = true;
                let timeout = timeout.unwrap_or_else(|| client.default_timeout());
                let workers = client.directory.workers(topic.name(), GroupId::RESPONDERS);
                let members: BTreeSet<_> = workers.map(|(_, it)| it.member.clone()).collect();
                match members.is_empty() {
                    _ if state.is_closed => Some(Err(RpcError::Closed)),
                    true if is_complete => Some(Err(RpcError::NoResponders)),
                    true => (now >= begun + timeout).then_some(Err(RpcError::NoResponders)),
                    false if is_complete => Some(Ok((members, state.discovery.is_partial))),
                    false => (now >= begun + timeout / 2).then_some(Ok((members, true))),
                }
            });
            if let Some(found) = found {
                return found;
            }
            env::sleep(POLL_INTERVAL).await;
        }
    }
}

impl IntoFuture for RequestAll {
    type Output = Result<Replies, RpcError>;
    type IntoFuture = Pending<Replies>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let begun = self.0.check()?;
            let (members, is_partial) = self.responders(begun).await?;
            let calls: Vec<_> = members.iter().map(|it| self.0.start(begun, Some(it.id))).collect();
            let mut all = Replies { is_partial, ..Replies::default() };
            for (member, call) in members.into_iter().zip(calls) {
                match async { call?.reply().await }.await {
                    Ok(reply) => all.replies.push(reply),
                    Err(error) => all.missing.push((member, error)),
                }
            }
            Ok(all)
        })
    }
}

/// An open request, which is cancelled when dropped.
struct Call<'a> {
    shared: &'a Shared,
    open: Option<CallId>,
    result: oneshot::Receiver<Result<Reply, RpcError>>,
}

impl Call<'_> {
    async fn reply(mut self) -> Result<Reply, RpcError> {
        let result = (&mut self.result).await;
        self.open = None;
        result.unwrap_or(Err(RpcError::Closed))
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        if let Some(id) = self.open {
            self.shared
                .rpc
                .change(|state, now| state.endpoint.client.finish(id, Err(RpcError::Closed), now));
        }
    }
}
