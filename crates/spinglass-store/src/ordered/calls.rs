//! The calls by which members fetch snapshots and missing payloads from each other.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;

use super::control::ControlMessage;
use super::engine::{Engine, Fetch};
use super::snapshot_transfer::core_id;
use spinglass_node::connection::{CallError, Incoming, Listener, Priority, Request};
use spinglass_node::pubsub::topic::TopicHandle;

/// The maximum number of incoming snapshot or payload requests answered per event-loop iteration.
const SERVED_MAX: usize = 16;

type Answer = Pin<Box<dyn Future<Output = Result<Bytes, CallError>> + Send>>;

/// An ordered group member's outgoing and incoming remote calls for snapshots and missing payloads.
pub(super) struct Calls {
    /// The topic of the group's log. Each member accepts calls under its own subtopic of it.
    log: TopicHandle,
    own_topic: Arc<str>,
    listener: Listener,
    incoming: Vec<Incoming>,
    open: Vec<(Fetch, Answer)>,
    ended: Vec<(Fetch, Result<Bytes, CallError>)>,
}

impl Calls {
    pub(super) fn new(log: &TopicHandle, own: MemberId) -> Self {
        let topic = log.for_member(own);
        Self {
            log: log.clone(),
            own_topic: topic.name().into(),
            listener: log.shared().connections.listen(topic.topic(), topic.name()),
            incoming: Vec::new(),
            open: Vec::new(),
            ended: Vec::new(),
        }
    }

    /// Polls for incoming and completed calls. Returns whether [`receive`](Self::receive) has any
    /// to process.
    pub(super) fn poll(&mut self, cx: &mut Context<'_>) -> bool {
        while self.incoming.len() < SERVED_MAX
            && let Poll::Ready(Some(call)) = self.listener.poll_recv(cx)
        {
            self.incoming.push(call);
        }
        self.open.retain_mut(|(fetch, answer)| {
            let Poll::Ready(result) = answer.as_mut().poll(cx) else { return true };
            self.ended.push((fetch.clone(), result));
            false
        });
        !self.incoming.is_empty() || !self.ended.is_empty()
    }

    /// Serves incoming snapshot and payload requests from `engine`, and passes it the results of
    /// completed outgoing calls.
    pub(super) fn receive(&mut self, engine: &mut Engine, now: Duration) {
        for Incoming { caller, request, responder } in self.incoming.drain(..) {
            if let Some(answer) = engine.serve(spinglass_order::MemberId(caller.0), request) {
                responder.respond(Priority::High, answer);
            }
        }
        for (fetch, result) in self.ended.drain(..) {
            engine.on_fetched(now, &fetch, result);
        }
    }

    /// Starts a remote call for each fetch that `engine` has queued. A snapshot request cancels any
    /// earlier one.
    pub(super) fn send(&mut self, engine: &mut Engine) {
        let is_for_snapshot = |it: &Fetch| matches!(it.request, ControlMessage::Wants(_));
        while let Some(fetch) = engine.poll_fetch() {
            let (to, is_snapshot) = (core_id(fetch.to), is_for_snapshot(&fetch));
            self.open.retain(|(earlier, _)| !is_snapshot || !is_for_snapshot(earlier));
            let request = Request {
                to,
                service: self.log.for_member(to).topic(),
                answer_topic: Arc::clone(&self.own_topic),
                priority: if is_snapshot { Priority::Normal } else { Priority::High },
                body: fetch.request.encode(),
                answer_bytes_max: fetch.answer_bytes_max,
            };
            let answer = Arc::clone(&self.log.shared().connections).fetch(request, fetch.patience);
            self.open.push((fetch, Box::pin(answer)));
        }
    }
}
