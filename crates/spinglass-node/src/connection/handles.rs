//! The handles by which layers make calls and answer them.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::{MemberId, TopicId};
use tokio::sync::{mpsc, oneshot};

use super::client::CallId;
use super::server::Ticket;
use super::service::{Caller, Connections, Service};
use super::{CallError, Priority, Request};
use crate::env;

/// The maximum number of incoming calls queued for one service's listener. Further calls are
/// refused.
const WAITING_MAX: usize = 4096;

/// The receiving end of the queue of incoming calls to one service.
pub type Listener = mpsc::Receiver<Incoming>;

impl Connections {
    /// Registers a listener for calls to `service`, replacing any earlier one. Only members allowed
    /// to publish on `topic` may call.
    pub fn listen(&self, service: TopicId, topic: &str) -> Listener {
        let (calls, listener) = mpsc::channel(WAITING_MAX);
        let mut state = self.lock();
        let mut ended = std::mem::take(&mut state.services);
        if !state.is_closed {
            let open = ended.iter().filter(|(_, it)| !it.calls.is_closed()).map(|(id, _)| *id);
            let open: Vec<_> = open.filter(|id| *id != service).collect();
            state.services.extend(open.iter().filter_map(|id| ended.remove_entry(id)));
            state.services.insert(service, Service { topic: topic.into(), calls });
        }
        // Their queues may hold responders, which take the lock.
        drop((state, ended));
        listener
    }

    /// Queues a request to another member, and returns a handle for awaiting the response or
    /// cancelling the call.
    pub fn call(self: &Arc<Self>, request: &Request) -> Call {
        let (result, receiver) = oneshot::channel();
        let (server, answer_topic) = (request.to, Arc::clone(&request.answer_topic));
        let id = self.change(|state, now| {
            let id = (!state.is_closed).then(|| state.endpoint.client.call(request, now))?;
            state.callers.insert(id, Caller { server, answer_topic, result });
            Some(id)
        });
        Call { connections: Arc::clone(self), server, id, result: receiver, has_effect: false }
    }

    /// Ends the pause after a failed connection to a member that is active again.
    pub(crate) fn reconnect(&self, member: MemberId) {
        self.change(|state, now| state.endpoint.client.end_backoff(member, now));
    }

    /// Makes a read-only call and awaits the response, retrying once if the connection is reset.
    pub async fn fetch(
        self: Arc<Self>,
        request: Request,
        patience: Duration,
    ) -> Result<Bytes, CallError> {
        let first = self.call(&request).answer(patience).await;
        match first {
            Err(CallError::Reset) => self.call(&request).answer(patience).await,
            result => result,
        }
    }
}

/// An open call. Dropping it cancels the call, but its request may still arrive unless it
/// [has an effect](Self::with_effect).
#[derive(Debug)]
pub struct Call {
    connections: Arc<Connections>,
    server: MemberId,
    /// The call's id; `None` once the call has ended.
    id: Option<CallId>,
    result: oneshot::Receiver<Result<Bytes, CallError>>,
    has_effect: bool,
}

impl Call {
    /// Marks a request that changes something: it is not retransmitted once the call is dropped.
    pub const fn with_effect(mut self, has_effect: bool) -> Self {
        self.has_effect = has_effect;
        self
    }

    /// Waits for the response. Fails with a [timeout](CallError::Timeout) after `patience` plus a
    /// few RTT-based timeouts without progress; the call then stays open.
    pub async fn answer(&mut self, patience: Duration) -> Result<Bytes, CallError> {
        let Some(id) = self.id else { return Err(CallError::Unavailable) };
        let mut wait = patience;
        loop {
            if let Some(result) = env::timeout(wait, &mut self.result).await {
                self.id = None;
                return result.unwrap_or(Err(CallError::Unavailable));
            }
            let (state, now) = (self.connections.lock(), self.connections.clock.monotonic());
            let deadline = state.endpoint.client.deadline(self.server, id, patience);
            wait = deadline.map_or(patience, |deadline| deadline.since(now));
            if wait.is_zero() {
                return Err(CallError::Timeout);
            }
        }
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        let Some(id) = self.id else { return };
        self.connections.change(|state, now| {
            state.callers.remove(&id);
            if self.has_effect {
                state.endpoint.client.revoke(self.server, id, now);
            } else {
                state.endpoint.client.cancel(self.server, id, now);
            }
        });
    }
}

/// A call from another member.
#[derive(Debug)]
pub struct Incoming {
    pub caller: MemberId,
    pub request: Bytes,
    pub responder: Responder,
}

/// Answers one call. Dropping it refuses the call.
#[derive(Debug)]
pub struct Responder {
    connections: Arc<Connections>,
    ticket: Ticket,
    answer: Option<(Priority, Bytes)>,
}

impl Responder {
    pub(super) const fn new(connections: Arc<Connections>, ticket: Ticket) -> Self {
        Self { connections, ticket, answer: None }
    }

    pub fn respond(mut self, priority: Priority, answer: Bytes) {
        self.answer = Some((priority, answer));
    }
}

impl Drop for Responder {
    fn drop(&mut self) {
        let (ticket, answer) = (self.ticket, self.answer.take());
        self.connections.change(|state, now| state.endpoint.server.respond(ticket, answer, now));
    }
}
