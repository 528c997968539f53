//! The workers' side: it accepts jobs, queues them, and returns their outcomes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::rules::Action;
use spinglass_core::{Instant, MemberId, Pattern, Prng};

use super::TIMEOUT_MAX;
use super::channel::Channel;
use super::directory::{Entry, GroupId};
use super::endpoint::{Cx, Remote};
use super::wire::{Body, Kind, Message, Outcome, Packet, Work};

const CONNECTIONS_MAX: usize = 8192;
/// A member's further connection replaces its least recent one.
const MEMBER_CONNECTIONS_MAX: usize = 4;
/// A connection is forgotten after this silence. Its client has given it up by then.
const IDLE_MAX: Duration = Duration::from_secs(40);
/// Retransmissions pause after this silence, since a client that waits sends pings.
const QUIET_AFTER: Duration = Duration::from_secs(1);
/// A refused sender keeps its turn for this long. It asks again sooner, if it still has jobs.
const PLACE_KEPT: Duration = Duration::from_millis(100);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// Queued bytes of a worker, or unsent ones of a connection, from which jobs are refused.
const BUSY_BYTES: usize = 32 << 20;
/// Buffered bytes of all connections above which the largest ones are reset.
const BUFFERED_BYTES_MAX: usize = 256 << 20;

pub(super) type WorkerId = u64;
/// A client, and its number for the connection.
type ConnectionId = (MemberId, u64);

#[derive(Debug)]
struct Connection {
    channel: Channel,
    token: u64,
    address: SocketAddr,
    heard: Instant,
}

/// Where the outcome of a job goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Ticket {
    connection: ConnectionId,
    attempt: u64,
    worker: WorkerId,
}

#[derive(Debug)]
pub(super) struct Delivery {
    pub(super) ticket: Ticket,
    pub(super) sender: MemberId,
    pub(super) work: Work,
    pub(super) deadline: Option<Instant>,
}

#[derive(Debug)]
struct Worker {
    topics: Arc<str>,
    pattern: Option<Pattern>,
    group: GroupId,
    capacity: usize,
    is_open: bool,
    queue: VecDeque<Delivery>,
    queued_bytes: usize,
    running: usize,
    /// The number of its last job, so that equally busy workers take turns.
    last_job: u64,
    /// Senders that were refused, in order, and when they last asked. Each is owed a place.
    refused: VecDeque<(MemberId, Instant)>,
}

impl Worker {
    fn serves(&self, work: &Work) -> bool {
        let matches = |pattern: &Pattern| pattern.matches(&work.topic);
        self.is_open
            && self.group == work.group
            && (self.topics == work.topic || self.pattern.as_ref().is_some_and(matches))
    }

    fn load(&self) -> usize {
        self.queue.len() + self.running
    }

    /// Whether a place is left for a sender after those that were refused before it.
    fn has_room(&mut self, sender: MemberId, now: Instant) -> bool {
        self.refused.retain(|(_, at)| now < *at + PLACE_KEPT);
        let ahead = self.refused.iter().take_while(|(it, _)| *it != sender).count();
        self.load() + ahead < self.capacity && self.queued_bytes < BUSY_BYTES
    }

    fn refuse(&mut self, sender: MemberId, now: Instant) {
        match self.refused.iter_mut().find(|(it, _)| *it == sender) {
            Some((_, at)) => *at = now,
            None => self.refused.push_back((sender, now)),
        }
    }

    fn remove(&mut self, at: usize) -> Option<Delivery> {
        self.queue.remove(at).inspect(|it| self.queued_bytes -= it.work.content.bytes())
    }
}

#[derive(Debug)]
pub(super) struct Server {
    connections: BTreeMap<ConnectionId, Connection>,
    /// Connections that may have something to send.
    active: BTreeSet<ConnectionId>,
    workers: BTreeMap<WorkerId, Worker>,
    /// Workers that have got a job. The host empties this.
    pub(super) woken: BTreeSet<WorkerId>,
    pub(super) accepted: u64,
    sweep_at: Instant,
    rng: Prng,
}

impl Server {
    pub(super) const fn new(rng: Prng) -> Self {
        Self {
            connections: BTreeMap::new(),
            active: BTreeSet::new(),
            workers: BTreeMap::new(),
            woken: BTreeSet::new(),
            accepted: 0,
            sweep_at: Instant::START,
            rng,
        }
    }

    pub(super) fn add(&mut self, topics: &str, group: GroupId, capacity: usize) -> WorkerId {
        let worker = Worker {
            topics: topics.into(),
            pattern: Pattern::new(topics).ok().filter(|_| Pattern::has_wildcards(topics)),
            group,
            capacity,
            is_open: true,
            queue: VecDeque::new(),
            queued_bytes: 0,
            running: 0,
            last_job: 0,
            refused: VecDeque::new(),
        };
        let id = self.rng.next_u64();
        self.workers.insert(id, worker);
        id
    }

    pub(super) fn worker_ids(&self) -> Vec<WorkerId> {
        self.workers.keys().copied().collect()
    }

    pub(super) fn entries(&self) -> BTreeSet<Entry> {
        let open = self.workers.values().filter(|it| it.is_open);
        open.map(|it| Entry::new(&it.topics, it.group)).collect()
    }

    pub(super) fn is_open(&self, id: WorkerId) -> bool {
        self.workers.get(&id).is_some_and(|it| it.is_open)
    }

    /// Refuses further jobs for a worker.
    pub(super) fn close(&mut self, id: WorkerId) {
        self.workers.entry(id).and_modify(|it| it.is_open = false);
        self.woken.insert(id);
    }

    /// Also returns its queued jobs to their senders.
    pub(super) fn return_jobs(&mut self, id: WorkerId, now: Instant) {
        self.close(id);
        while let Some(delivery) = self.take(id, now) {
            self.finish(delivery.ticket, Outcome::NotServing, now);
        }
    }

    pub(super) fn remove(&mut self, id: WorkerId, now: Instant) {
        self.return_jobs(id, now);
        self.workers.remove(&id);
    }

    /// Starts a worker's next job whose sender still waits.
    pub(super) fn take(&mut self, id: WorkerId, now: Instant) -> Option<Delivery> {
        let worker = self.workers.get_mut(&id)?;
        let mut queued = std::iter::from_fn(|| worker.remove(0));
        let delivery = queued.find(|it| it.deadline.is_none_or(|deadline| now < deadline))?;
        worker.running += 1;
        Some(delivery)
    }

    pub(super) fn finish(&mut self, ticket: Ticket, outcome: Outcome, now: Instant) {
        self.workers.entry(ticket.worker).and_modify(|it| it.running -= 1);
        self.send(ticket.connection, ticket.attempt, Body::Ended(outcome), now);
    }

    /// Whether no job runs, and all clients that still listen have their outcomes.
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
        (connection.address, connection.heard) = (from.1, cx.now);
        self.active.insert(id);
        let Ok(messages) = connection.channel.receive(packet, cx.now) else {
            self.connections.remove(&id);
            return;
        };
        let is_backed_up = connection.channel.bytes() >= BUSY_BYTES;
        for Message { attempt, body } in messages {
            match body {
                Body::Job(..) if is_backed_up => {
                    self.send(id, attempt, Body::Ended(Outcome::Busy), cx.now);
                }
                Body::Job(work, timeout_ms) => {
                    let answer = self.admit((id, attempt), work, timeout_ms, cx);
                    self.send(id, attempt, answer, cx.now);
                }
                Body::Cancel => self.cancel(id, attempt),
                Body::Ping | Body::Accepted(_) | Body::Ended(_) => (),
            }
        }
    }

    fn connect(&mut self, id: ConnectionId, address: SocketAddr, now: Instant) {
        let others = self.connections.range((id.0, 0)..=(id.0, u64::MAX));
        if others.clone().count() >= MEMBER_CONNECTIONS_MAX
            && let Some((&oldest, _)) = others.min_by_key(|(_, it)| it.heard)
        {
            self.connections.remove(&oldest);
        }
        if self.connections.len() < CONNECTIONS_MAX {
            let (channel, token) = (Channel::new(now), self.rng.next_u64().max(1));
            self.connections.insert(id, Connection { channel, token, address, heard: now });
        }
    }

    fn admit(
        &mut self,
        (connection, attempt): (ConnectionId, u64),
        work: Work,
        timeout_ms: u64,
        cx: &Cx<'_>,
    ) -> Body {
        if !(cx.allows)(connection.0, &Action::Publish(&work.topic)) {
            return Body::Ended(Outcome::Denied);
        }
        let (sender, now) = (connection.0, cx.now);
        let mut serving: Vec<_> =
            self.workers.iter_mut().filter(|(_, it)| it.serves(&work)).collect();
        let capacity = serving.iter().map(|(_, it)| it.capacity as u64).sum();
        serving.sort_by_key(|(_, it)| (it.load(), it.last_job));
        let Some(free) = serving.iter_mut().position(|(_, it)| it.has_room(sender, now)) else {
            serving.iter_mut().for_each(|(_, it)| it.refuse(sender, now));
            return Body::Ended(if capacity == 0 { Outcome::NotServing } else { Outcome::Busy });
        };
        serving.iter_mut().for_each(|(_, it)| it.refused.retain(|(it, _)| *it != sender));
        let (&id, worker) = serving.swap_remove(free);
        let timeout = Duration::from_millis(timeout_ms).min(TIMEOUT_MAX);
        let deadline = (timeout_ms > 0).then(|| cx.now + timeout);
        self.accepted += 1;
        worker.last_job = self.accepted;
        worker.queued_bytes += work.content.bytes();
        let ticket = Ticket { connection, attempt, worker: id };
        worker.queue.push_back(Delivery { ticket, sender: connection.0, work, deadline });
        self.woken.insert(id);
        Body::Accepted(capacity)
    }

    fn cancel(&mut self, connection: ConnectionId, attempt: u64) {
        for (&id, worker) in &mut self.workers {
            let ticket = Ticket { connection, attempt, worker: id };
            if let Some(at) = worker.queue.iter().position(|it| it.ticket == ticket) {
                worker.remove(at);
            }
        }
        self.connections.entry(connection).and_modify(|it| _ = it.channel.withdraw(attempt));
    }

    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        if cx.now >= self.sweep_at {
            self.sweep(cx.now);
        }
        let mut due = self.sweep_at;
        self.active.retain(|id| {
            let Some(it) = self.connections.get_mut(id) else { return false };
            cx.transmit(&mut it.channel, (id.0, it.address), (Kind::ToClient, id.1, it.token));
            let next = it.channel.due().filter(|_| cx.now < it.heard + QUIET_AFTER);
            next.map(|next| due = due.min(next)).is_some()
        });
        (!self.connections.is_empty()).then_some(due)
    }

    fn sweep(&mut self, now: Instant) {
        self.sweep_at = now + SWEEP_INTERVAL;
        self.connections.retain(|_, it| now < it.heard + IDLE_MAX);
        let mut sizes: Vec<_> =
            self.connections.iter().map(|(id, it)| (it.channel.bytes(), *id)).collect();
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
