//! Connects the endpoint to a node. Handles change it under a lock, and the node's task drives it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Waker};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::rules::Action;
use spinglass_core::{Driver, Instant, Now};
use tokio::sync::{oneshot, watch};

use super::backfill;
use super::client::CallId;
use super::directory::{Entry, GroupId};
use super::discovery::{self, Discovery};
use super::endpoint::{Cx, Endpoint, Remote};
use super::jobs::{Jobs, unix_ms, writer};
use super::overview;
use super::server::WorkerId;
use super::wire::{Kind, Packet};
use super::{Reply, RpcError, RpcStats};
use crate::{Alarm, StartError, Subscription, Table, Value};
use spinglass_node::env;
use spinglass_node::pubsub::topic::TopicHandle;
use spinglass_node::runtime::clock::Clock;
use spinglass_node::runtime::layer::{Layer, Next, Turn};
use spinglass_node::runtime::status::NodeStatus;
use spinglass_node::shared::Shared as NodeShared;
use spinglass_node::start::Starting;
use std::ops::Deref;

const LOSS_ALARM: &str = "queue_messages_lost";
/// The interval at which the age of jobs and groups is checked.
const REVIEW_EVERY: Duration = Duration::from_secs(1);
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
    /// The subscription that shows a new queue group to other regions, and when it ends.
    pub(super) news: Option<(Subscription, Instant)>,
    pub(super) is_serving: bool,
    pub(super) is_closed: bool,
    pub(super) jobs: Jobs,
    /// Whether this node has yet to learn the fleet's queue groups.
    pub(super) is_starting: bool,
    /// The value of [`BACKLOG_ATTRIBUTE`](super::directory::BACKLOG_ATTRIBUTE) in this node's row.
    pub(super) shown_backlog: Value,
    pub(super) has_notices: bool,
    /// When this node may next ask for the names of groups.
    pub(super) ask_names_at: Instant,
    /// The groups for which a task reads the history.
    pub(super) backfills: BTreeSet<Entry>,
    pub(super) review_at: Instant,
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
    pub(super) signals: writer::Signals,
}

impl Service {
    fn new(clock: Clock, seed: u64, mut jobs: Jobs) -> Self {
        let mut endpoint = Endpoint::new(seed);
        jobs.update_groups(&mut endpoint.client, true);
        if jobs.has_transient() {
            endpoint.client.await_workers(clock.monotonic());
        }
        let state = State {
            endpoint,
            discovery: Discovery::default(),
            callers: BTreeMap::new(),
            workers: BTreeMap::new(),
            marker: None,
            news: None,
            is_serving: false,
            is_closed: false,
            jobs,
            is_starting: true,
            shown_backlog: Value::Null,
            has_notices: false,
            ask_names_at: Instant::START,
            backfills: BTreeSet::new(),
            review_at: Instant::START,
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
            signals: writer::Signals::default(),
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
        if let Some(waker) = task {
            waker.wake();
        }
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
        for waker in std::mem::take(&mut state.workers).into_values() {
            waker.wake();
        }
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
        let notices = std::mem::take(&mut state.discovery.notices);
        for notice in &notices {
            state.jobs.groups.learn(*notice, unix_ms() / 1000);
        }
        if let Some(directory) = directory {
            client.set_directory(directory, now);
        }
        let is_due = now >= state.review_at;
        if is_changed || is_due || !notices.is_empty() {
            state.jobs.update_groups(client, state.is_starting);
            state.is_changed |= is_changed;
        }
        client.is_complete = state.discovery.is_complete(now);
        let has_started = state.end_startup(shared.remembered > 0, now);
        if is_due {
            state.review_at = now + REVIEW_EVERY;
            state.jobs.raise_alarms(&shared.alarms);
            state.endpoint.client.wants_far |= state.discovery.needs_survey(now);
            state.news.take_if(|(_, until)| now >= *until);
        }
        if has_started || is_changed || is_due || !notices.is_empty() {
            let has_queues = state.is_starting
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
        let is_review = now.monotonic >= state.review_at;
        Self::refresh(shared, &mut state, driver, now.monotonic);
        state.move_jobs(shared, is_review, now.monotonic);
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
            budget: shared.budget.get(),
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
        state.move_jobs(shared, false, cx.now);
        shared.rpc.request_round(&mut state.jobs, cx.now);
        let (due, out) = (state.due, cx.out);
        if is_review {
            state.advertise_backlog(shared, driver, now);
            overview::ask_for_names(shared, &mut state);
            backfill::begin(shared, &mut state);
        }
        drop(state);
        if is_asking {
            driver.measure_zones(now);
        }
        for run in out.chunk_by(|(to, a), (other, b)| to == other && a.kind == b.kind) {
            send(shared, driver, run, now);
        }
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
pub(crate) fn start(node: &mut Starting) -> Result<Arc<Shared>, StartError> {
    let jobs = Jobs::open(node.state_file(), node.shared().history.limits()).map_err(|source| {
        StartError::Jobs { path: node.state_file().map_or_default(Into::into), source }
    })?;
    let rpc = Service::new(node.clock(), env::random(), jobs);
    let shared = Arc::new(Shared { node: Arc::clone(node.shared()), rpc });
    node.spawn(writer::run(Arc::clone(&shared)));
    node.spawn(overview::answer_calls(Arc::clone(&shared)));
    node.add_layer(RpcLayer(Arc::clone(&shared)));
    Ok(shared)
}

/// Sends packets of one kind to one member, with tags if it can. A tag costs a hundredth of a
/// signature. Packets outside a channel are too rare to be worth a handshake.
fn send(shared: &Shared, driver: &mut Driver, run: &[(Remote, Packet)], now: Now) {
    let Some(((to, address), first)) = run.first() else { return };
    let packets = Vec::from_iter(run.iter().map(|(_, packet)| Bytes::from(packet.encode())));
    if matches!(first.kind, Kind::ToServer | Kind::ToClient)
        && let Some(tagged) = shared.connections.tag(*to, &packets, now.monotonic)
    {
        for datagram in tagged {
            driver.send_tagged(now, *address, &datagram);
        }
    } else {
        for packet in packets {
            driver.send_direct(now, *to, *address, &packet);
        }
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
    /// Ends the start once all queue groups are known, and until then asks other regions for
    /// theirs. Returns whether it has ended now.
    fn end_startup(&mut self, is_restart: bool, now: Instant) -> bool {
        if !self.is_starting {
            return false;
        }
        let awaits_far = self.jobs.has_unrouted() && self.discovery.lacks_far_queues(now);
        let awaits_local = is_restart && now.since(Instant::START) < REREGISTER_TIME;
        self.endpoint.client.wants_far |= awaits_far;
        self.is_starting = !self.discovery.is_joined || awaits_far || awaits_local;
        !self.is_starting
    }

    /// Passes messages to their groups, jobs to the client, and old ones to their failed lists.
    fn move_jobs(&mut self, shared: &Shared, is_review: bool, now: Instant) {
        let Self { jobs, discovery, endpoint: Endpoint { client, .. }, .. } = self;
        let knows_far = !discovery.has_far_queues || discovery.knows_far(now);
        client.wants_far |= !knows_far && jobs.has_unrouted();
        self.is_changed |= jobs.route_all(client, !self.is_starting && knows_far);
        self.is_changed |= jobs.feed(client, shared.is_memory_short(), now);
        if is_review && !self.is_starting {
            jobs.expire(client, now);
        }
    }

    /// Subscribes to the marker while other regions should ask for this member's row.
    pub(super) fn update_marker(&mut self, shared: &Shared) {
        let entries = self.endpoint.server.entries();
        if !self.has_notices && entries.iter().all(|entry| entry.group == GroupId::RESPONDERS) {
            self.marker = None;
        } else if self.marker.is_none() {
            let marker = TopicHandle::new(Arc::clone(&shared.node), discovery::MARKER_TOPIC);
            self.marker = Some(marker.subscribe());
        }
    }

    /// Delivers finished requests to their callers, wakes workers and blocked publishers, and
    /// updates the alarm for lost queue group messages.
    fn notify(&mut self, shared: &Shared) {
        let Endpoint { client, server, .. } = &mut self.endpoint;
        for ended in client.finished.drain(..) {
            match self.callers.remove(&ended.id) {
                // The caller may have stopped waiting.
                Some(caller) => _ = caller.send(ended.result),
                None => client.stats.queued_lost += u64::from(self.jobs.on_ended(&ended)),
            }
        }
        while let Some(id) = server.woken.pop_first() {
            if let Some(waker) = self.workers.remove(&id) {
                waker.wake();
            }
        }
        if std::mem::take(&mut self.is_publisher_waiting) {
            shared.inbox.wake_publishers();
        }
        if client.stats.queued_lost > self.reported {
            self.reported = client.stats.queued_lost;
            let says = "messages that were published here were not finished by their queue group";
            let advice = "check that its workers run and keep up, and give publishers a state file";
            shared.alarms.raise(Alarm::new(LOSS_ALARM, says, advice).loss());
        }
    }
}
