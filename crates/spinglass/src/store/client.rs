//! The store's client for agents without a replica: each call goes to an agent that has one.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use spinglass_core::{Draft, MESSAGE_BYTES_MAX, MemberId, Node as CoreNode, TopicId};
use tokio::sync::{Notify, oneshot};

use super::codec;
use super::rpc::{ANSWERS, Answer, CALLS, Call, REPLICA, View};
use super::server::{LONG_POLL, URGENT_BYTES};
use super::snapshot::Snapshot;
use super::state::State;
use crate::env::{self, Instant, Scoped};
use crate::node::NodeHandle;
use crate::ordered::{OrderedError, Position};
use crate::pubsub::counter_header::with_count;
use crate::pubsub::event::Event;
use crate::pubsub::group::Group;
use crate::pubsub::subscription::Subscription;

/// The least time after which a call is sent again. It doubles each time.
const RESEND_AFTER: Duration = Duration::from_millis(500);
/// The time without an answer after which later calls go to another server. A lease has time for
/// several such changes.
const SUSPECT_AFTER: Duration = Duration::from_millis(1_400);
/// Round trips to the server that are added to it: the call, the server's commit, and one repair.
const CALL_ROUND_TRIPS: u32 = 4;
/// The time for which a change is still sent to its server. No other server may get it.
const CHANGE_TIMEOUT: Duration = Duration::from_secs(15);
/// The time for which a transfer extends these. A change's last copy then still reaches its server
/// while that has the result.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(40);

type Waiting = BTreeMap<u64, (MemberId, oneshot::Sender<Answer>)>;

/// Sends calls and matches their answers.
#[derive(Debug)]
pub(super) struct Client {
    calls: Group,
    /// The topic of large answers.
    answers: TopicId,
    next: AtomicU64,
    waiting: Mutex<Waiting>,
    /// Notified when a server becomes suspect.
    suspicion: Arc<Notify>,
    _receiver: Scoped,
}

impl Client {
    pub(super) fn new(node: &NodeHandle, own: MemberId, suspicion: Arc<Notify>) -> Arc<Self> {
        let topic = node.topic(ANSWERS).for_member(own);
        let answers = topic.subscribe();
        Arc::new_cyclic(|client| Self {
            calls: node.topic(CALLS),
            answers: topic.topic(),
            // Calls of this agent's earlier runs must not be taken for later ones.
            next: AtomicU64::new(env::random() >> 1),
            waiting: Mutex::default(),
            suspicion,
            _receiver: Scoped::spawn(receive(Weak::clone(client), answers)),
        })
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A connection to a run of a server's replica; run 0 for a released agent.
    pub(super) fn connect(self: &Arc<Self>, server: MemberId, run: u64) -> Remote {
        let (client, calls) = (Arc::clone(self), self.calls.for_member(server));
        Remote { client, server, run, calls, is_suspect: Arc::default() }
    }
}

async fn receive(client: Weak<Client>, mut answers: Subscription) {
    while let Some(event) = answers.next().await {
        let Some(client) = client.upgrade() else { continue };
        match event {
            Event::Message(message) => {
                let Some((id, answer)) = Answer::read(&message.payload) else { continue };
                let mut waiting = client.waiting();
                if waiting.get(&id).is_some_and(|(server, _)| *server == message.stream.sender) {
                    let _ = waiting.remove(&id).map(|(_, caller)| caller.send(answer));
                }
            }
            Event::MemberDown { id, .. } => client.waiting().retain(|_, (server, _)| *server != id),
            _ => (),
        }
    }
}

/// Forgets a call, also when its caller is cancelled.
struct Pending<'a>(&'a Client, u64);

impl Drop for Pending<'_> {
    fn drop(&mut self) {
        self.0.waiting().remove(&self.1);
    }
}

/// A connection to one server: cheap to clone.
#[derive(Debug, Clone)]
pub(super) struct Remote {
    client: Arc<Client>,
    pub(super) server: MemberId,
    pub(super) run: u64,
    calls: Group,
    is_suspect: Arc<AtomicBool>,
}

impl Remote {
    pub(super) fn is_suspect(&self) -> bool {
        self.is_suspect.load(Ordering::Relaxed)
    }

    pub(super) const fn is_released(&self) -> bool {
        self.run == 0
    }

    /// Notes that the server does not answer as it should. A change may still take effect.
    pub(super) fn suspect(&self) -> OrderedError {
        if !self.is_suspect.swap(true, Ordering::Relaxed) {
            self.client.suspicion.notify_one();
        }
        OrderedError::Unknown
    }

    /// Calls the server. It executes a change once, however often that is sent.
    pub(super) async fn ask(&self, call: Call) -> Result<Answer, OrderedError> {
        let id = self.client.next.fetch_add(1, Ordering::Relaxed);
        let draft = with_count(Draft::from(call.encode(id)), REPLICA, self.run);
        if draft.payload.len() > MESSAGE_BYTES_MAX {
            return Err(OrderedError::TooLarge(draft.payload.len()));
        }
        let (patience, limit) = match call {
            Call::Change(_) => (SUSPECT_AFTER, CHANGE_TIMEOUT),
            Call::Wait(..) | Call::Watch(_) | Call::Changes { .. } => {
                (LONG_POLL + SUSPECT_AFTER, Duration::ZERO)
            }
            Call::Page { .. } | Call::See(View::Prefix(..)) => (4 * SUSPECT_AFTER, Duration::ZERO),
            Call::See(_) | Call::Alive(_) => (SUSPECT_AFTER, Duration::ZERO),
        };
        let (caller, mut answered) = oneshot::channel();
        self.client.waiting().insert(id, (self.server, caller));
        let _pending = Pending(&self.client, id);
        let (first_sent, mut wait) = (Instant::now(), RESEND_AFTER);
        let (mut begun, mut is_in_transit) = (first_sent, false);
        loop {
            if !is_in_transit {
                self.calls.publish(draft.clone()).await.map_err(|_| self.suspect())?;
            }
            match env::timeout(wait, &mut answered).await {
                Some(Ok(Answer::Failed) | Err(_)) => break,
                Some(Ok(answer)) => return Ok(answer),
                None => (),
            }
            is_in_transit =
                first_sent.elapsed() < TRANSFER_TIMEOUT && self.is_in_transit(&call, &draft).await;
            if is_in_transit {
                begun = Instant::now();
                continue;
            }
            let timeout = self.calls.shared().timeout_of(self.server).await;
            let patience = patience + timeout * CALL_ROUND_TRIPS;
            if begun.elapsed() >= patience.max(limit) {
                break;
            } else if begun.elapsed() >= patience {
                drop(self.suspect());
            }
            wait = (2 * wait).min(4 * RESEND_AFTER).max(timeout);
        }
        Err(self.suspect())
    }

    /// Whether a large call is still leaving, or a large answer still arriving, over a full path.
    /// A copy would only delay it.
    async fn is_in_transit(&self, call: &Call, draft: &Draft) -> bool {
        let is_large = draft.payload.len() > URGENT_BYTES;
        let may_be_large = matches!(call, Call::See(_) | Call::Page { .. } | Call::Changes { .. });
        let (calls, answers, server) = (self.calls.topic(), self.client.answers, self.server);
        let check = move |node: &CoreNode| {
            is_large && node.is_sending(calls) || may_be_large && node.is_arriving(answers, server)
        };
        (is_large || may_be_large) && self.calls.shared().inspect(check).await == Some(true)
    }

    /// Reads a part of the state. Returns also whether there is more.
    pub(super) async fn read_view(&self, view: View) -> Result<(bool, State), OrderedError> {
        let Answer::Seen(more, part) = self.ask(Call::See(view)).await? else {
            return Err(self.suspect());
        };
        Ok((more, codec::read_state(&part).ok_or_else(|| self.suspect())?))
    }

    /// Reads the keys with a prefix page by page. A released server reads each page again.
    pub(super) async fn snapshot(&self, prefix: &str) -> Result<Snapshot, OrderedError> {
        let (snapshot, mut all) = (env::random(), Snapshot::new(Position(0), Vec::new()));
        loop {
            let (prefix, after) = (prefix.into(), all.entries.last().map(|(key, _)| key.clone()));
            let (more, part) = if self.is_released() {
                let (more, part) = self.read_view(View::Prefix(prefix, after)).await?;
                all.revision =
                    part.entries.values().map(|it| it.revision).fold(all.revision, Ord::max);
                (more, part)
            } else {
                let page = self.ask(Call::Page { prefix, snapshot, after }).await?;
                let Answer::Page(revision, more, part) = page else { return Err(self.suspect()) };
                all.revision = revision;
                (more, codec::read_state(&part).ok_or_else(|| self.suspect())?)
            };
            all.entries.extend(part.entries.iter().map(|(key, it)| (key.clone(), it.clone())));
            if !more || part.entries.is_empty() {
                return Ok(all);
            }
        }
    }
}
