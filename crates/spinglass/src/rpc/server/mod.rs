//! The workers' side: it accepts jobs, queues them, and returns their outcomes.

mod permits;
mod runs;
mod worker;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::{Draft, Instant, MemberId, Prng};
use spinglass_node::budget::{Budget, Charge};

use self::runs::{JobKey, Route, Runs};
pub(super) use self::worker::WorkerTerms;
use self::worker::{Permit, Queued, Worker};
use super::TIMEOUT_MAX;
use super::channel::Channel;
use super::directory::Entry;
use super::endpoint::{Cx, Header, Remote};
use super::wire::{Body, Kind, Message, Outcome, Packet, Work};

const CONNECTIONS_MAX: usize = 8192;
/// The maximum number of connections from one member. A new one evicts the least recently active.
const MEMBER_CONNECTIONS_MAX: usize = 4;
/// A connection is dropped after this long without a packet from its client, which has abandoned it
/// by then.
const IDLE_MAX: Duration = Duration::from_secs(40);
/// Retransmissions to a client pause after this long without a packet from it, since a waiting
/// client sends pings.
const QUIET_AFTER: Duration = Duration::from_secs(1);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// New jobs are refused as busy once a worker's queue or a connection's buffers hold this many
/// bytes.
const BUSY_BYTES: usize = 32 << 20;
/// Buffered bytes of all connections above which the largest ones are reset.
const BUFFERED_BYTES_MAX: usize = 256 << 20;

pub(super) type WorkerId = u64;
/// Identifies a connection by the client's member id and the random number that the client chose
/// for it.
type ConnectionId = (MemberId, u64);

#[derive(Debug)]
struct Connection {
    channel: Channel,
    token: u64,
    address: SocketAddr,
    last_seen: Instant,
    round_trip: Duration,
    /// The client's random per-process id, used to detect restarts. `None` unless workers must ask
    /// this client before starting its jobs.
    instance: Option<u64>,
    /// Jobs removed from worker queues because their sender became unresponsive before permitting
    /// them to start.
    parked: Vec<Queued>,
}

impl Connection {
    fn bytes(&self) -> usize {
        let parked = self.parked.iter().map(|it| it.delivery.work.content.bytes());
        self.channel.bytes() + parked.sum::<usize>()
    }
}

/// Identifies a job's worker, and the connection and attempt to which its outcome must be reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Ticket {
    connection: ConnectionId,
    attempt: u64,
    worker: WorkerId,
    /// `None` unless it is a job of a persistent queue group.
    job: Option<JobKey>,
}

impl Ticket {
    const fn route(self) -> Route {
        (self.connection, self.attempt)
    }
}

#[derive(Debug)]
pub(super) struct ArrivedJob {
    pub(super) ticket: Ticket,
    pub(super) sender: MemberId,
    pub(super) work: Work,
    pub(super) deadline: Option<Instant>,
}

#[derive(Debug)]
pub(super) struct Server {
    connections: BTreeMap<ConnectionId, Connection>,
    /// The client connections that may have packets to send, and so need polling.
    active: BTreeSet<ConnectionId>,
    workers: BTreeMap<WorkerId, Worker>,
    /// Workers that may have queued jobs.
    loaded: BTreeSet<WorkerId>,
    /// For each advertised topic and group, the client connections to notify when one of its
    /// workers becomes idle.
    watchers: BTreeMap<Entry, BTreeSet<ConnectionId>>,
    runs: Runs,
    /// The workers that take no job for a while, after failures.
    paused: BTreeSet<WorkerId>,
    /// Whether any job has run without its sender, which may not know that.
    has_adopted: bool,
    /// When a member with workers last disappeared from the worker directory. The node's task sets
    /// it.
    pub(super) worker_vanished_at: Option<Instant>,
    /// Set when [`Self::take`] has created work that requires polling the server. The caller clears
    /// it.
    pub(super) needs_poll: bool,
    /// The workers to wake because a job may be ready for them. The node's task drains this set.
    pub(super) woken: BTreeSet<WorkerId>,
    pub(super) accepted: u64,
    sweep_at: Instant,
    rng: Prng,
}

impl Server {
    pub(super) fn new(rng: Prng) -> Self {
        Self {
            connections: BTreeMap::new(),
            active: BTreeSet::new(),
            workers: BTreeMap::new(),
            loaded: BTreeSet::new(),
            watchers: BTreeMap::new(),
            runs: Runs::default(),
            paused: BTreeSet::new(),
            has_adopted: false,
            worker_vanished_at: None,
            needs_poll: false,
            woken: BTreeSet::new(),
            accepted: 0,
            sweep_at: Instant::START,
            rng,
        }
    }

    pub(super) fn add(&mut self, topics: &str, entry: Entry, terms: WorkerTerms) -> WorkerId {
        let worker = Worker::new(topics, entry, terms);
        let id = self.rng.next_u64();
        self.workers.insert(id, worker);
        id
    }

    pub(super) fn name_group(&mut self, id: WorkerId, name: Option<String>) {
        self.workers.entry(id).and_modify(|it| it.group_name = name);
    }

    /// Returns the entry, the group's name and the topics of each worker of a queue group.
    pub(super) fn queue_workers(&self) -> impl Iterator<Item = (Entry, &str, &str)> {
        let open = self.workers.values().filter(|it| it.is_open);
        open.filter_map(|it| Some((it.entry, it.group_name.as_deref()?, &*it.topics)))
    }

    pub(super) fn worker_ids(&self) -> Vec<WorkerId> {
        self.workers.keys().copied().collect()
    }

    pub(super) fn entries(&self) -> BTreeSet<Entry> {
        let open = self.workers.values().filter(|it| it.is_open);
        open.map(|it| it.entry).collect()
    }

    pub(super) fn may_get_jobs(&self, id: WorkerId) -> bool {
        self.workers.get(&id).is_some_and(|it| it.is_open || !it.queue.is_empty())
    }

    pub(super) fn waiting_since(&self, id: WorkerId) -> Option<Instant> {
        Some(self.workers.get(&id)?.queue.front()?.since)
    }

    /// Refuses further jobs for a worker.
    pub(super) fn close(&mut self, id: WorkerId) {
        self.workers.entry(id).and_modify(|it| (it.is_open, it.paused_until) = (false, None));
        self.woken.insert(id);
    }

    /// Closes a worker to new jobs, and returns its queued jobs to their senders.
    pub(super) fn return_jobs(&mut self, id: WorkerId, now: Instant) {
        self.close(id);
        while let Some(job) = self.workers.get_mut(&id).and_then(|it| it.remove(0)) {
            let Ticket { connection, attempt, .. } = job.delivery.ticket;
            self.send(connection, attempt, Body::Ended(Outcome::NotServing), now);
        }
    }

    pub(super) fn remove(&mut self, id: WorkerId, now: Instant) {
        self.return_jobs(id, now);
        self.workers.remove(&id);
    }

    /// Dequeues a worker's next runnable job. `is_polled` means that the application is polling and
    /// will not wait for one.
    pub(super) fn take(
        &mut self,
        id: WorkerId,
        is_polled: bool,
        now: Instant,
    ) -> Option<ArrivedJob> {
        if is_polled && !self.workers.get(&id)?.was_read {
            self.assume_permits(id, now);
        }
        let worker = self.workers.get_mut(&id)?;
        let (was_waiting, mut delivery) = (worker.is_waiting, worker.take(now));
        (worker.is_polled, worker.was_read) = (is_polled, true);
        let has_waiting_jobs = self.loaded.len() > usize::from(self.loaded.contains(&id))
            || !worker.queue.is_empty()
            || !self.watchers.is_empty();
        self.needs_poll |= has_waiting_jobs && (delivery.is_some() || !was_waiting);
        if let Some(delivery) = &mut delivery
            && let Some(deadline) = self.begin_run(delivery.ticket, now)
        {
            (delivery.deadline, self.needs_poll) = (Some(deadline), true);
        }
        delivery
    }

    pub(super) fn finish(&mut self, ticket: Ticket, outcome: Outcome, now: Instant) {
        if let Some(worker) = self.workers.get_mut(&ticket.worker) {
            if worker.running == worker.terms.capacity {
                self.woken.insert(ticket.worker);
            }
            worker.running -= 1;
        }
        match ticket.job {
            Some(key) => self.finish_run(ticket, key, outcome, now),
            None => self.send(ticket.connection, ticket.attempt, Body::Ended(outcome), now),
        }
    }

    /// Whether no job is running, and all responsive clients have acknowledged their jobs'
    /// outcomes.
    pub(super) fn is_flushed(&self) -> bool {
        let mut active = self.active.iter().filter_map(|id| self.connections.get(id));
        active.all(|it| it.channel.is_flushed()) && self.workers.values().all(|it| it.running == 0)
    }

    fn send(&mut self, id: ConnectionId, attempt: u64, body: Body, now: Instant) {
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.channel.send(attempt, body, now);
            self.active.insert(id);
        }
    }

    pub(super) fn receive(&mut self, from: Remote, packet: Packet, cx: &mut Cx<'_>) {
        let (id, token) = ((from.0, packet.connection), packet.token);
        if token == 0 && !self.connections.contains_key(&id) {
            self.connect(id, from.1, cx.now);
        }
        let connection = self.connections.get_mut(&id).filter(|it| [0, it.token].contains(&token));
        let Some(connection) = connection else {
            let reset = Packet { kind: Kind::Reset, connection: id.1, token, ..Packet::default() };
            return cx.out.push((from, reset));
        };
        (connection.address, connection.last_seen) = (from.1, cx.now);
        connection.round_trip = (cx.rtt)(from.0).map(|it| it.smoothed()).unwrap_or_default();
        self.active.insert(id);
        let Ok(messages) = connection.channel.receive(packet, cx.now) else {
            self.connections.remove(&id);
            return;
        };
        let is_backed_up = connection.channel.bytes() >= BUSY_BYTES;
        self.unpark(id, cx.now);
        for Message { attempt, body } in messages {
            match body {
                Body::Job(..) if is_backed_up => {
                    self.send(id, attempt, Body::Ended(Outcome::Busy), cx.now);
                }
                Body::Job(work, timeout_ms) => {
                    let answer = self.admit(id, attempt, work, timeout_ms, cx);
                    self.send(id, attempt, answer, cx.now);
                }
                Body::Cancel => self.cancel(id, attempt),
                Body::Ping if attempt > 0 => {
                    self.connections.entry(id).and_modify(|it| it.instance = Some(attempt));
                    self.send(id, attempt, Body::Ping, cx.now);
                }
                Body::Grant => {
                    let found = self.find(|it| (it.connection, it.attempt) == (id, attempt));
                    if let Some((worker, at)) = found {
                        worker.grant(at, cx.now);
                    }
                }
                Body::Detach => self.detach(id),
                Body::Watch(entry) if self.workers.values().any(|it| it.entry == entry) => {
                    self.watchers.entry(entry).or_default().insert(id);
                }
                _ => (),
            }
        }
    }

    fn connect(&mut self, id: ConnectionId, address: SocketAddr, now: Instant) {
        let others = self.connections.range((id.0, 0)..=(id.0, u64::MAX));
        if others.clone().count() >= MEMBER_CONNECTIONS_MAX
            && let Some((&oldest, _)) = others.min_by_key(|(_, it)| it.last_seen)
        {
            self.connections.remove(&oldest);
        }
        if self.connections.len() < CONNECTIONS_MAX {
            let (channel, token) = (Channel::new(now), self.rng.next_u64().max(1));
            self.connections.insert(
                id,
                Connection {
                    channel,
                    token,
                    address,
                    last_seen: now,
                    round_trip: Duration::ZERO,
                    instance: None,
                    parked: Vec::new(),
                },
            );
        }
    }

    fn admit(
        &mut self,
        connection: ConnectionId,
        attempt: u64,
        mut work: Work,
        timeout_ms: u64,
        cx: &Cx<'_>,
    ) -> Body {
        if !(cx.allows)(connection.0, &Action::Publish(&work.topic)) {
            return Body::Ended(Outcome::Denied);
        }
        let (sender, now) = (connection.0, cx.now);
        let job =
            work.group.needs_claims().then_some(JobKey { id: work.id, sender, group: work.group });
        if let Some(key) = job.filter(|_| work.again || self.has_adopted) {
            if self.runs.is_done(key) {
                return Body::Ended(Outcome::Reply(Draft::default()));
            } else if let Some(repeats) = self.runs.join(key, (connection, attempt)) {
                self.send(connection, attempt, Body::Claim(repeats), now);
                let serving = self.workers.values().filter(|it| it.serves(&work));
                return Body::Accepted(serving.map(|it| it.terms.capacity as u64).sum());
            } else if let Some((worker, at)) = self.find(|it| it.job == job) {
                worker.remove(at);
            }
        }
        let mut serving: Vec<_> =
            self.workers.iter_mut().filter(|(_, it)| it.serves(&work)).collect();
        let capacity = serving.iter().map(|(_, it)| it.terms.capacity as u64).sum();
        serving.sort_by_key(|(_, it)| (!it.is_idle(), it.load(), it.last_job));
        let Some(free) = serving.iter_mut().position(|(_, it)| it.has_room(sender, now)) else {
            for (_, it) in &mut serving {
                it.refuse(sender, now);
            }
            return Body::Ended(if capacity == 0 { Outcome::NotServing } else { Outcome::Busy });
        };
        for (_, it) in &mut serving {
            it.refused.retain(|(it, _)| *it != sender);
        }
        let (&id, worker) = serving.swap_remove(free);
        if let Some(budget) = cx.budget {
            let Some(charge) = charge_for(&work, worker, budget) else {
                return Body::Ended(Outcome::Busy);
            };
            work.content.payload = charge.attach(work.content.payload);
        }
        let timeout = Duration::from_millis(timeout_ms).min(TIMEOUT_MAX);
        let deadline = (timeout_ms > 0).then(|| cx.now + timeout);
        self.accepted += 1;
        worker.last_job = self.accepted;
        let permit = match self.connections.get(&connection).and_then(|it| it.instance) {
            None => Permit::Permanent,
            Some(_) if work.group.needs_claims() => Permit::None,
            Some(_) => Permit::Granted,
        };
        let ticket = Ticket { connection, attempt, worker: id, job };
        self.enqueue(Queued {
            delivery: ArrivedJob { ticket, sender, work, deadline },
            permit,
            since: now,
        });
        Body::Accepted(capacity)
    }

    fn enqueue(&mut self, job: Queued) {
        let id = job.delivery.ticket.worker;
        if let Some(worker) = self.workers.get_mut(&id) {
            if job.may_begin() {
                self.woken.insert(id);
            }
            self.loaded.insert(id);
            worker.push(job);
        }
    }

    /// Finds the queued job that `is_wanted` selects, marks its worker for waking, and returns that
    /// worker and the job's queue index.
    fn find(&mut self, is_wanted: impl Fn(Ticket) -> bool) -> Option<(&mut Worker, usize)> {
        let (id, at) = self.loaded.iter().find_map(|id| {
            let queue = &self.workers.get(id)?.queue;
            Some((*id, queue.iter().position(|it| is_wanted(it.delivery.ticket))?))
        })?;
        self.woken.insert(id);
        Some((self.workers.get_mut(&id)?, at))
    }

    fn cancel(&mut self, connection: ConnectionId, attempt: u64) {
        if let Some((worker, at)) =
            self.find(|it| (it.connection, it.attempt) == (connection, attempt))
        {
            worker.remove(at);
        }
        self.connections.entry(connection).and_modify(|it| _ = it.channel.withdraw(attempt));
    }

    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        if cx.now >= self.sweep_at {
            self.sweep(cx.now);
            self.review_parked(cx);
        }
        let runs_due = self.review_runs(cx.now);
        let mut due = self.review_queues(cx).map_or(self.sweep_at, |it| it.min(self.sweep_at));
        self.active.retain(|id| {
            let Some(it) = self.connections.get_mut(id) else { return false };
            let header = Header { kind: Kind::ToClient, connection: id.1, token: it.token };
            cx.transmit(&mut it.channel, (id.0, it.address), header);
            let next = it.channel.due().filter(|_| cx.now < it.last_seen + QUIET_AFTER);
            next.map(|next| due = due.min(next)).is_some()
        });
        (!self.connections.is_empty()).then_some(due).into_iter().chain(runs_due).min()
    }

    fn sweep(&mut self, now: Instant) {
        self.sweep_at = now + SWEEP_INTERVAL;
        self.connections.retain(|_, it| now < it.last_seen + IDLE_MAX);
        self.watchers.retain(|_, watchers| {
            watchers.retain(|id| self.connections.contains_key(id));
            !watchers.is_empty()
        });
        let mut sizes: Vec<_> = self.connections.iter().map(|(id, it)| (it.bytes(), *id)).collect();
        sizes.sort_unstable();
        let mut total = 0;
        for (bytes, id) in sizes {
            total += bytes;
            if total > BUFFERED_BYTES_MAX {
                self.connections.remove(&id);
            }
        }
    }
}

/// Charges a job to an agent's budget for clients. A worker's further jobs can wait at their
/// senders, so they get only the share of a queue.
fn charge_for(work: &Work, worker: &Worker, budget: &Budget) -> Option<Charge> {
    let bytes = work.content.bytes();
    if worker.load() == 0 {
        budget.charge_buffer(bytes).ok()
    } else if bytes <= budget.queue_share() {
        budget.charge(bytes).ok()
    } else {
        None
    }
}
