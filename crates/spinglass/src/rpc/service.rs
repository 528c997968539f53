//! Connects the endpoint to a node. Handles change it under a lock, and the node's task drives it.

use std::collections::BTreeMap;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Waker};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::{Driver, Instant, Now};
use tokio::sync::{oneshot, watch};

use super::client::CallId;
use super::discovery::{self, Discovery};
use super::endpoint::{Cx, Endpoint, Remote};
use super::overview::Names;
use super::queueing::Published;
use super::saved::SavedJobs;
use super::server::WorkerId;
use super::startup::StartupLog;
use super::wire::{Kind, Packet};
use super::{Reply, RpcError, RpcStats};
use super::{overview, saved};
use crate::{Alarm, Subscription, Table};
use spinglass_node::env;
use spinglass_node::runtime::clock::Clock;
use spinglass_node::runtime::layer::{Layer, Next, Turn};
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared as NodeShared;
use spinglass_node::start::Starting;
use std::ops::Deref;

const LOSS_ALARM: &str = "queue_messages_lost";
/// How long a publisher that is shutting down keeps reassigning queued jobs to idle workers. It
/// then has `DETACH_TIME` to permit workers to start the remaining jobs on their own.
const BALANCE_TIME: Duration = Duration::from_millis(250);
const DETACH_TIME: Duration = Duration::from_secs(2);
/// How long after a restart the workers on this machine may take to register again. The commands
/// try to reconnect four times a second.
const REREGISTER_TIME: Duration = Duration::from_secs(2);
/// The polling interval for infrequent waits, such as for worker discovery or for jobs to drain at
/// shutdown.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[derive(Debug)]
pub(super) struct State {
    pub(super) endpoint: Endpoint,
    pub(super) discovery: Discovery,
    pub(super) callers: BTreeMap<CallId, oneshot::Sender<Result<Reply, RpcError>>>,
    pub(super) workers: BTreeMap<WorkerId, Waker>,
    pub(super) marker: Option<Subscription>,
    pub(super) is_serving: bool,
    pub(super) is_closed: bool,
    /// Published messages held until the workers in other regions have been discovered, and their
    /// total size in bytes.
    pub(super) parked: (Vec<Published>, usize),
    /// The messages published so far; `None` once this node has learned the fleet's queue groups.
    pub(super) startup: Option<StartupLog>,
    /// `None` without a state file, and once the backlog has been saved.
    pub(super) saved: Option<SavedJobs>,
    /// The size of the jobs that could not be saved.
    pub(super) unsaved_bytes: usize,
    pub(super) names: Names,
    pub(super) is_publisher_waiting: bool,
    /// The count of lost queue group messages when the loss alarm was last raised.
    reported: u64,
    /// Whether a request or worker handle has modified this state since the last event-loop
    /// iteration.
    is_changed: bool,
    /// Whether congestion control has blocked a send, which is then retried in every event-loop
    /// iteration.
    is_blocked: bool,
    due: Option<Instant>,
    task: Option<Waker>,
}

#[derive(Debug)]
pub(crate) struct Service {
    state: Mutex<State>,
    /// Whether the fleet may have queue groups. It lets publishers skip the lock when there are
    /// none.
    pub(super) has_queues: AtomicBool,
    pub(super) clock: Clock,
    /// Held while the file of saved jobs is removed or written.
    /// It guards no data, so the public handles stay safe to unwind.
    pub(super) file_turn: AssertUnwindSafe<tokio::sync::Mutex<()>>,
}

impl Service {
    pub(crate) fn new(clock: Clock, seed: u64, saved: Option<SavedJobs>) -> Self {
        let mut endpoint = Endpoint::new(seed);
        for entry in saved.iter().flat_map(SavedJobs::entries) {
            endpoint.client.directory.restore(entry, clock.monotonic());
        }
        let state = State {
            endpoint,
            discovery: Discovery::default(),
            callers: BTreeMap::new(),
            workers: BTreeMap::new(),
            marker: None,
            is_serving: false,
            is_closed: false,
            parked: (Vec::new(), 0),
            startup: Some(StartupLog::default()),
            saved,
            unsaved_bytes: 0,
            names: Names::default(),
            is_publisher_waiting: false,
            reported: 0,
            is_changed: false,
            is_blocked: false,
            due: None,
            task: None,
        };
        Self {
            state: Mutex::new(state),
            has_queues: AtomicBool::new(true),
            clock,
            file_turn: AssertUnwindSafe::default(),
        }
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs `change` on the locked request/reply state, and wakes the node's task to act on it.
    pub(super) fn change<T>(&self, change: impl FnOnce(&mut State, Instant) -> T) -> T {
        let mut state = self.lock();
        let result = change(&mut state, self.clock.monotonic());
        state.is_changed = true;
        let task = state.task.take();
        drop(state);
        task.into_iter().for_each(Waker::wake);
        result
    }

    /// Registers the waker of the node's task, and returns whether the request/reply state has
    /// changes to process.
    fn poll(&self, cx: &Context<'_>) -> bool {
        let mut state = self.lock();
        state.task.get_or_insert_with(|| cx.waker().clone());
        state.is_changed
    }

    pub(crate) fn stats(&self) -> RpcStats {
        let Endpoint { client, server, .. } = &self.lock().endpoint;
        RpcStats { jobs_accepted: server.accepted, ..client.stats }
    }

    /// Bytes of published messages that no worker of their queue group has accepted yet.
    pub(crate) fn unaccepted_bytes(&self) -> usize {
        let state = self.lock();
        state.parked.1 + state.endpoint.client.unaccepted_bytes() + state.unsaved_bytes
    }

    /// Stops this node's workers from taking jobs, and waits up to `limit` for running jobs to
    /// finish and for outgoing jobs to be accepted. Saves the rest if it can, and returns the
    /// unused time.
    pub(crate) async fn drain(&self, limit: Duration) -> Duration {
        let started = self.change(|state, now| {
            let server = &mut state.endpoint.server;
            server.worker_ids().into_iter().for_each(|id| server.return_jobs(id, now));
            now
        });
        let left = || limit.saturating_sub(self.clock.monotonic().since(started));
        let is_accepted = |state: &State| {
            state.endpoint.server.is_flushed()
                && state.parked.1 + state.endpoint.client.unaccepted_bytes() == 0
        };
        let is_over = |state: &State| is_accepted(state) && !state.endpoint.client.owes_permits();
        // Until they are detached, jobs can still move from busy workers to idle ones.
        let reserve = DETACH_TIME.min(limit / 2);
        self.wait_until(is_accepted, left().saturating_sub(reserve)).await;
        self.wait_until(is_over, left().saturating_sub(reserve).min(BALANCE_TIME)).await;
        let may_save = self.lock().saved.is_some();
        self.change(|state, now| {
            // Afterwards, it is not known which jobs a worker has begun.
            state.withdraw_backlog(now);
            state.endpoint.client.detach_all(now);
        });
        let is_detached = |state: &State| {
            state.endpoint.server.is_flushed() && !state.endpoint.client.owes_permits()
        };
        self.wait_until(|state| if may_save { is_detached(state) } else { is_over(state) }, left())
            .await;
        self.save_backlog().await;
        self.change(|state, _| state.endpoint.client.count_stranded_as_lost());
        let bytes = self.unaccepted_bytes();
        if bytes > 0 {
            tracing::warn!(
                bytes,
                "messages that no worker of their queue group has accepted are lost"
            );
        }
        left()
    }

    /// Waits until a condition holds or the node has stopped, for at most `limit`.
    pub(super) async fn wait_until(&self, holds: impl Fn(&State) -> bool, limit: Duration) {
        let (started, is_over) = (self.clock.monotonic(), |it: &State| it.is_closed || holds(it));
        while self.clock.monotonic().since(started) < limit && !is_over(&self.lock()) {
            env::sleep(POLL_INTERVAL).await;
        }
    }

    /// Marks the service as closed, which fails all pending requests and ends every worker's stream
    /// of jobs.
    fn close(&self) {
        let mut state = self.lock();
        (state.is_closed, state.task) = (true, None);
        state.callers.clear();
        std::mem::take(&mut state.workers).into_values().for_each(Waker::wake);
    }

    /// Updates the worker directory from the membership table, and queues the messages that were
    /// waiting for worker discovery.
    pub(super) fn refresh(shared: &Shared, state: &mut State, driver: &mut Driver, now: Instant) {
        let expects_others = shared.seeds.has_others() || shared.remembered > 0;
        let client = &mut state.endpoint.client;
        let had_far_queues = state.discovery.has_far_queues;
        let directory = state.discovery.update(driver, expects_others, now);
        if directory.as_ref().is_some_and(|it| !it.vanished.is_empty()) {
            state.endpoint.server.worker_vanished_at = Some(now);
        }
        let is_changed = client.directory.expire(now)
            || directory.is_some()
            || had_far_queues != state.discovery.has_far_queues;
        if is_changed {
            directory.into_iter().for_each(|directory| client.set_directory(directory, now));
            state.startup.iter_mut().for_each(|log| log.replay(client, now));
            state.is_changed = true;
        }
        client.is_complete = state.discovery.is_complete(now);
        if state.discovery.knows_far(now) {
            for message in std::mem::take(&mut state.parked).0 {
                let groups = state.endpoint.client.directory.queue_groups(&message.topic);
                state.enqueue(message, groups, now);
                state.is_changed = true;
            }
        }
        if state.end_startup(shared.remembered > 0, now) || is_changed {
            let has_queues = state.startup.is_some()
                || state.discovery.has_far_queues
                || state.endpoint.client.directory.has_queue_groups();
            shared.rpc.has_queues.store(has_queues, Ordering::Release);
        }
    }

    /// Runs one event-loop iteration for requests: processes packets and timers, wakes callers and
    /// sends the output. Returns when the next is due.
    fn turn(
        shared: &Arc<Shared>,
        driver: &mut Driver,
        status: &watch::Sender<NodeStatus>,
        now: Now,
    ) -> Option<Instant> {
        let received = receive(shared, driver);
        let mut state = shared.rpc.lock();
        Self::refresh(shared, &mut state, driver, now.monotonic);
        let node = driver.node();
        let allows = |member, action: &Action<'_>| node.allows(member, action) == Some(true);
        let room = |(member, address), in_flight| match member == node.id() {
            true => usize::MAX,
            false => node.direct_room(now, address, in_flight),
        };
        state.endpoint.client.round_trip = state.discovery.round_trip(node, now);
        let mut cx = Cx {
            now: now.monotonic,
            packet_bytes: node.direct_bytes_max(),
            allows: &allows,
            is_member: &|member| node.members().any(|it| it.id == member),
            rtt: &|member| node.rtt(member),
            room: &room,
            is_blocked: false,
            out: Vec::new(),
        };
        let is_due = state.is_blocked || state.due.is_some_and(|due| due <= cx.now);
        if std::mem::take(&mut state.is_changed) || is_due || !received.is_empty() {
            cx.now = shared.rpc.clock.monotonic();
            for (from, payload) in received {
                state.endpoint.receive(from, &payload, &mut cx);
            }
            state.due = state.endpoint.poll(&mut cx);
            state.is_blocked = cx.is_blocked;
            while let Some(at) = cx.out.iter().position(|((to, _), _)| *to == node.id()) {
                let (own, packet) = cx.out.remove(at);
                state.endpoint.receive(own, &packet.encode().into(), &mut cx);
                state.is_changed = true;
            }
        }
        let is_asking = std::mem::take(&mut state.endpoint.client.wants_far)
            && state.discovery.begin_query(cx.now);
        if is_asking {
            let table = Table::new(Arc::clone(&shared.node), status.subscribe());
            let round_trip = state.discovery.round_trip(node, now);
            let query = discovery::query(table, node.table().region().clone(), round_trip);
            let shared = Arc::clone(shared);
            env::spawn(async move {
                let result = query.await;
                shared.rpc.change(|state, now| state.discovery.on_result(result, now));
            });
        }
        state.notify(shared);
        let (due, out) = (state.due, cx.out);
        state.advertise_backlog(driver, now);
        drop(state);
        if is_asking {
            driver.measure_zones(now);
        }
        out.iter().for_each(|(to, packet)| send(shared, driver, *to, packet, now));
        due
    }
}

/// Takes the packets that have arrived with a valid signature or tag.
fn receive(shared: &Shared, driver: &mut Driver) -> Vec<(Remote, Bytes)> {
    let signed = std::iter::from_fn(|| driver.node_mut().poll_direct());
    let mut all: Vec<_> = signed.map(|it| ((it.sender, it.address), it.payload.into())).collect();
    let located = |(from, payload)| Some(((from, driver.node().address_of(from)?), payload));
    all.extend(shared.connections.take_tagged().into_iter().filter_map(located));
    all
}

/// A node with its service of requests and queue groups.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) node: Arc<NodeShared>,
    pub(crate) rpc: Service,
}

impl Deref for Shared {
    type Target = NodeShared;

    fn deref(&self) -> &NodeShared {
        &self.node
    }
}

/// Adds requests and queue groups to a node that is about to run.
pub(crate) fn start(node: &mut Starting) -> Arc<Shared> {
    let jobs = node.state_file().map(SavedJobs::beside);
    let rpc = Service::new(node.clock(), env::random(), jobs);
    let shared = Arc::new(Shared { node: Arc::clone(node.shared()), rpc });
    node.spawn(saved::resume(Arc::clone(&shared)));
    node.spawn(overview::answer_calls(Arc::clone(&shared)));
    node.add_layer(RpcLayer(Arc::clone(&shared)));
    shared
}

/// Sends a packet with a tag if it can, which costs a hundredth of a signature. Packets outside a
/// channel are too rare to be worth a handshake.
fn send(shared: &Shared, driver: &mut Driver, (to, address): Remote, packet: &Packet, now: Now) {
    let bytes = Bytes::from(packet.encode());
    let may_tag = matches!(packet.kind, Kind::ToServer | Kind::ToClient);
    match may_tag.then(|| shared.connections.tag(to, bytes.clone(), now.monotonic)).flatten() {
        Some(tagged) => driver.send_tagged(now, address, &tagged),
        None => driver.send_direct(now, to, address, &bytes),
    }
}

/// Drives the request/reply and queue group service from its node's event loop.
#[derive(Debug)]
struct RpcLayer(Arc<Shared>);

impl Layer for RpcLayer {
    fn poll(&mut self, cx: &Context<'_>) -> bool {
        self.0.rpc.poll(cx)
    }

    fn turn(&mut self, turn: &mut Turn<'_>) -> Next {
        Next::By(Service::turn(&self.0, turn.driver, turn.status, turn.now))
    }

    fn close(&mut self) {
        self.0.rpc.close();
    }
}

impl State {
    /// Drops the messages kept since the start once all queue groups are known, and until then asks
    /// other regions for theirs. Returns whether it has dropped them now.
    fn end_startup(&mut self, is_restart: bool, now: Instant) -> bool {
        let Some(log) = &self.startup else { return false };
        let awaits_far = !log.is_empty() && self.discovery.lacks_far_queues(now);
        let awaits_local = is_restart && now.since(Instant::START) < REREGISTER_TIME;
        self.endpoint.client.wants_far |= awaits_far;
        self.discovery.is_joined && !awaits_far && !awaits_local && self.startup.take().is_some()
    }

    /// Delivers finished requests to their callers, wakes workers and blocked publishers, and
    /// updates the alarm for lost queue group messages.
    fn notify(&mut self, shared: &Shared) {
        let Endpoint { client, server, .. } = &mut self.endpoint;
        for (id, result) in client.finished.drain(..) {
            // The caller may have stopped waiting.
            let _ = self.callers.remove(&id).map(|caller| caller.send(result));
        }
        while let Some(id) = server.woken.pop_first() {
            self.workers.remove(&id).into_iter().for_each(Waker::wake);
        }
        if std::mem::take(&mut self.is_publisher_waiting) {
            shared.inbox.wake_publishers();
        }
        if client.stats.queued_lost > self.reported {
            self.reported = client.stats.queued_lost;
            let says = "messages that were published here were not finished by their queue group";
            let advice = "check that its workers run and keep up, or use requests with retry";
            shared.alarms.raise(Alarm::new(LOSS_ALARM, says, advice).loss());
        }
    }
}
