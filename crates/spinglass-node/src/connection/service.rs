//! Connects the endpoint to a node. Handles change it under a lock, and the node's task drives it.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Waker};

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::{Instant, MemberId, Node as CoreNode, Now, TopicId};
use spinglass_crypto::SigningKey;
use tokio::sync::{mpsc, oneshot};

use super::client::CallId;
use super::endpoint::{Cx, Endpoint, Network, Path, Transmit};
use super::handles::{Incoming, Responder};
use super::{CallError, Priority, UNRESTRICTED};
use crate::runtime::clock::Clock;
use crate::runtime::layer::{Layer, Next, Turn};

/// The maximum size of a connection's packets. Larger ones, possible on loopback, would only make
/// the send window use more memory.
const PACKET_BYTES_MAX: usize = 8 << 10;
/// The maximum bytes that one stream of a connection sends per event-loop iteration, since it
/// shares the outgoing queue with probes.
const TURN_BYTES_MAX: usize = 128 << 10;

/// A caller that waits for an answer.
#[derive(Debug)]
pub(super) struct Caller {
    pub(super) server: MemberId,
    pub(super) answer_topic: Arc<str>,
    pub(super) result: oneshot::Sender<Result<Bytes, CallError>>,
}

/// A registered listener for incoming calls, with the topic that authorizes its callers.
#[derive(Debug)]
pub(super) struct Service {
    /// The topic on which the access rules must allow a member to publish for it to call this
    /// service.
    pub(super) topic: Arc<str>,
    pub(super) calls: mpsc::Sender<Incoming>,
}

#[derive(Debug)]
pub(super) struct State {
    pub(super) endpoint: Endpoint,
    pub(super) callers: BTreeMap<CallId, Caller>,
    pub(super) services: BTreeMap<TopicId, Service>,
    pub(super) is_closed: bool,
    /// Whether a call or response handle has modified this state since the last event-loop
    /// iteration.
    is_changed: bool,
    task: Option<Waker>,
}

/// A node's reliable request/response connections to other members, shared between its task and
/// call handles.
#[derive(Debug)]
pub struct Connections {
    state: Mutex<State>,
    pub(super) clock: Clock,
}

impl Connections {
    pub fn new(clock: Clock, seed: u64) -> Arc<Self> {
        let state = State {
            endpoint: Endpoint::new(seed),
            callers: BTreeMap::new(),
            services: BTreeMap::new(),
            is_closed: false,
            is_changed: false,
            task: None,
        };
        Arc::new(Self { state: Mutex::new(state), clock })
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `change` on the locked connection state, and wakes the node's task to act on it.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut State, Instant) -> T) -> T {
        let mut state = self.lock();
        let result = change(&mut state, self.clock.monotonic());
        state.is_changed = true;
        let task = state.task.take();
        drop(state);
        if let Some(waker) = task {
            waker.wake();
        }
        result
    }

    /// Authenticates datagrams for a member by their session key. Returns `None` until that is
    /// agreed on.
    pub fn tag(&self, to: MemberId, payloads: &[Bytes], now: Instant) -> Option<Vec<Vec<u8>>> {
        let tagged = self.lock().endpoint.client.tag(to, payloads, now);
        if tagged.is_none() {
            self.change(|_, _| ());
        }
        tagged
    }

    /// Takes the payloads that members have [tagged](Self::tag) for this one.
    pub fn take_tagged(&self) -> Vec<(MemberId, Bytes)> {
        std::mem::take(&mut self.lock().endpoint.server.tagged)
    }

    /// Delivers completed results to their callers and incoming requests to their services,
    /// refusing those that the access rules deny.
    fn dispatch(self: &Arc<Self>, mut state: MutexGuard<'_, State>, network: &dyn Network) {
        let State { endpoint: Endpoint { client, server }, callers, services, .. } = &mut *state;
        for (id, result) in client.finished.drain(..) {
            let Some(caller) = callers.remove(&id) else { continue };
            let is_allowed =
                |answer| network.may_publish(caller.server, &caller.answer_topic).then_some(answer);
            let result = result.and_then(|answer| is_allowed(answer).ok_or(CallError::Refused));
            // The caller may have stopped waiting.
            let _ = caller.result.send(result);
        }
        let route = |(ticket, service, request)| {
            let responder = Responder::new(Arc::clone(self), ticket);
            let service = services.get(&service);
            let service = service.filter(|it| network.may_publish(ticket.caller(), &it.topic));
            let incoming = Incoming { caller: ticket.caller(), request, responder };
            (service.map(|it| it.calls.clone()), incoming)
        };
        let routed: Vec<_> = server.requests.drain(..).map(route).collect();
        // A responder that is dropped refuses its call, and takes the lock for that.
        drop(state);
        for (service, incoming) in routed {
            if let Some(calls) = service {
                drop(calls.try_send(incoming));
            }
        }
    }
}

/// Drives a node's reliable connections from its event loop: passes in datagrams, runs timers and
/// sends the output.
#[derive(Debug)]
pub struct ConnectionLayer {
    connections: Arc<Connections>,
    signer: Arc<SigningKey>,
    /// Whether congestion control has blocked a send, which is then retried in every event-loop
    /// iteration.
    is_blocked: bool,
    due: Option<Instant>,
}

impl ConnectionLayer {
    pub fn new(connections: &Arc<Connections>, signer: &Arc<SigningKey>) -> Self {
        let (connections, signer) = (Arc::clone(connections), Arc::clone(signer));
        Self { connections, signer, is_blocked: false, due: None }
    }

    /// Feeds received datagrams to the connections and runs their due timers. Returns the datagrams
    /// to send, and when to step again.
    pub fn step(
        &mut self,
        received: Vec<(MemberId, Vec<u8>)>,
        network: &dyn Network,
        now: Instant,
    ) -> (Vec<Transmit>, Option<Instant>) {
        let mut state = self.connections.lock();
        let is_due = self.is_blocked || self.due.is_some_and(|due| due <= now);
        if !std::mem::take(&mut state.is_changed) && !is_due && received.is_empty() {
            return (Vec::new(), self.due);
        }
        let (now, signer) = (self.connections.clock.monotonic(), &*self.signer);
        let mut cx = Cx { now, signer, network, is_blocked: false, out: Vec::new() };
        let received = Vec::from_iter(received.into_iter().map(|(from, it)| (from, it.into())));
        state.endpoint.receive(&received, &mut cx);
        self.due = state.endpoint.poll(&mut cx);
        self.is_blocked = cx.is_blocked;
        self.connections.dispatch(state, network);
        (cx.out, self.due)
    }
}

impl Network for (&CoreNode, Now) {
    fn own(&self) -> MemberId {
        self.0.id()
    }

    fn packet_bytes(&self) -> usize {
        self.0.unsigned_bytes_max().min(PACKET_BYTES_MAX)
    }

    fn path(&self, to: MemberId) -> Option<Path> {
        let address = self.0.address_of(to).filter(|_| to != self.0.id())?;
        Some(Path { address, rtt: self.0.rtt(to) })
    }

    fn room(&self, to: SocketAddr, lane: Priority, in_flight: usize) -> usize {
        self.0.unsigned_room(self.1, to, lane == Priority::High, in_flight).min(TURN_BYTES_MAX)
    }

    fn may_publish(&self, member: MemberId, topic: &str) -> bool {
        topic == UNRESTRICTED || self.0.allows(member, &Action::Publish(topic)) == Some(true)
    }
}

impl Layer for ConnectionLayer {
    fn poll(&mut self, cx: &Context<'_>) -> bool {
        let mut state = self.connections.lock();
        state.task.get_or_insert_with(|| cx.waker().clone());
        state.is_changed
    }

    fn turn(&mut self, Turn { driver, now, .. }: &mut Turn<'_>) -> Next {
        let received = std::iter::from_fn(|| driver.node_mut().poll_unsigned()).collect();
        let (out, due) = self.step(received, &(driver.node(), *now), now.monotonic);
        for (address, priority, payload) in out {
            driver.send_unsigned(*now, address, priority == Priority::High, &payload);
        }
        Next::By(due)
    }

    fn close(&mut self) {
        let mut state = self.connections.lock();
        (state.is_closed, state.task) = (true, None);
        state.callers.clear();
        let services = std::mem::take(&mut state.services);
        // Their queues may hold responders, which take the lock.
        drop((state, services));
    }
}
