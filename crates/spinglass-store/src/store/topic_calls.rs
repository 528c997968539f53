//! Calls and answers on topics, for a server to which no connection can be opened. Other members
//! relay and repair a topic's packets, so these pass a link that is broken between the two alone.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use bytes::Bytes;
use spinglass_core::{Draft, MemberId};
use tokio::sync::oneshot;

use super::client::{Patience, RETRY_AFTER, RETRY_AFTER_MAX, Remote};
use super::rpc::{ANSWERS, Answer, CONFIRMS, Call, REPLICA};
use spinglass_node::connection::CALL_TIMEOUTS;
use spinglass_node::delivery::counter_header::with_count;
use spinglass_node::delivery::event::Event;
use spinglass_node::delivery::subscription::Subscription;
use spinglass_node::env::{self, Scoped};
use spinglass_node::handle::NodeHandle;
use spinglass_node::pubsub::topic::TopicHandle;

/// The maximum number of callers whose reply topic a server caches. Beyond it, the cache is
/// cleared.
const CALLERS_MAX: usize = 4_096;
/// The maximum size in bytes of a store reply that is sent with priority over other messages.
const URGENT_BYTES: usize = 32 << 10;

type Waiting = BTreeMap<u64, (MemberId, oneshot::Sender<Answer>)>;

/// A store client's table of pending requests, which matches replies to them.
#[derive(Debug)]
pub(super) struct TopicCalls {
    waiting: Mutex<Waiting>,
    _receiver: Scoped,
}

impl TopicCalls {
    pub(super) fn new(answers: Subscription) -> Arc<Self> {
        Arc::new_cyclic(|calls| Self {
            waiting: Mutex::default(),
            _receiver: Scoped::spawn(receive(Weak::clone(calls), answers)),
        })
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn on_server_down(&self, down: MemberId) {
        self.waiting().retain(|_, (server, _)| *server != down);
    }

    pub(super) fn register(&self, id: u64, server: MemberId) -> Pending<'_> {
        Pending { calls: self, id, answered: self.expect_answer(id, server) }
    }

    fn expect_answer(&self, id: u64, server: MemberId) -> oneshot::Receiver<Answer> {
        let (caller, answered) = oneshot::channel();
        self.waiting().insert(id, (server, caller));
        answered
    }
}

async fn receive(calls: Weak<TopicCalls>, mut answers: Subscription) {
    while let Some(event) = answers.next().await {
        let Some(calls) = calls.upgrade() else { continue };
        match event {
            Event::Message(message) => {
                let Some((id, answer)) = Answer::read(&message.payload) else { continue };
                let mut waiting = calls.waiting();
                if waiting.get(&id).is_some_and(|(server, _)| *server == message.stream.sender) {
                    let _ = waiting.remove(&id).map(|(_, caller)| caller.send(answer));
                }
            }
            Event::MemberDown { id, .. } => calls.on_server_down(id),
            _ => (),
        }
    }
}

/// A store request that awaits its reply. Dropping this unregisters the request.
pub(super) struct Pending<'a> {
    calls: &'a TopicCalls,
    id: u64,
    answered: oneshot::Receiver<Answer>,
}

impl Pending<'_> {
    /// Waits until the server is declared down. Use it only while the request has not been
    /// published on the server's topic.
    pub(super) async fn server_down(&mut self) {
        let _ = (&mut self.answered).await;
    }

    /// Publishes a store request on the server's topic, and resends it until it is answered or
    /// times out.
    pub(super) async fn ask(
        &mut self,
        remote: &Remote,
        call: Bytes,
        Patience { started, suspect, fail, .. }: Patience,
    ) -> Option<Answer> {
        let draft = with_count(Draft::from(call), REPLICA, remote.run);
        let (draft, mut wait) = (with_count(draft, CONFIRMS, 1), RETRY_AFTER);
        loop {
            remote.calls.publish(draft.clone()).await.ok()?;
            while let Some(answer) = env::timeout(wait, &mut self.answered).await {
                let Ok(Answer::Challenge(token)) = answer else { return answer.ok() };
                self.answered = self.calls.expect_answer(self.id, remote.server);
                let confirmation = Draft::from(Call::Confirm(token).encode(self.id));
                // If there is no space, the server challenges the next copy of the call.
                drop(remote.calls.for_all().try_publish(confirmation));
            }
            let timeout = remote.calls.shared().timeout_of(remote.server).await;
            let suspect = suspect + timeout * CALL_TIMEOUTS;
            if started.elapsed() >= suspect.max(fail) {
                return None;
            } else if started.elapsed() >= suspect {
                drop(remote.suspect());
            }
            wait = (2 * wait).min(RETRY_AFTER_MAX).max(timeout);
        }
    }
}

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        self.calls.waiting().remove(&self.id);
    }
}

/// A store server's cache of reply topics, by client.
#[derive(Default)]
pub(super) struct AnswerTopics(BTreeMap<MemberId, TopicHandle>);

impl AnswerTopics {
    pub(super) fn send(&mut self, node: &NodeHandle, caller: MemberId, answer: Bytes) {
        if self.0.len() >= CALLERS_MAX {
            self.0.clear();
        }
        let topic = self.0.entry(caller).or_insert_with(|| node.topic(ANSWERS).for_member(caller));
        let topic = if answer.len() <= URGENT_BYTES { &topic.for_all() } else { topic };
        // If there is no space, the caller asks again.
        drop(topic.try_publish(Draft::from(answer)));
    }
}
