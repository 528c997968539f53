//! Late binding: a job waits in a worker's queue, but belongs to its sender until it is about to
//! begin. So the sender can move it to an idle worker, or away from a dead one, without a repeat.

use std::time::Duration;

use spinglass_core::Instant;

use super::worker::{Permit, Queued};
use super::{ConnectionId, Server, Ticket, WorkerId};
use crate::rpc::endpoint::Cx;
use crate::rpc::wire::{Body, Kind, Outcome, Packet};

/// A worker returns its permission to start a job if it has not used it within this time plus a few
/// round trips.
const UNUSED_MAX: Duration = Duration::from_millis(20);
const ROUND_TRIPS: u32 = 4;
/// The maximum number of doublings of the timeout for an unused job-start permit, for an
/// application that requests jobs and then does not take them.
const DOUBLINGS_MAX: u32 = 12;
/// How long a sender, which normally pings, may be silent before its unstarted jobs are set aside
/// so that they do not block others.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// How long a silent sender's jobs stay set aside before they may run without it, which gives the
/// failure detector time to decide.
const ADOPT_AFTER: Duration = Duration::from_secs(12);

impl Server {
    /// Requests and returns senders' permits to start queued jobs, and reports idle workers to
    /// senders. Returns when to run again.
    pub(super) fn review_queues(&mut self, cx: &Cx<'_>) -> Option<Instant> {
        self.loaded.retain(|id| self.workers.get(id).is_some_and(|it| !it.queue.is_empty()));
        if self.loaded.is_empty() && self.watchers.is_empty() {
            return None;
        }
        let idle = self.workers.iter().filter(|(_, it)| it.is_idle());
        for id in idle.map(|(id, _)| *id).collect::<Vec<_>>() {
            let entry = self.workers[&id].entry;
            if self.steal_for(id).is_none() {
                for connection in self.watchers.remove(&entry).into_iter().flatten() {
                    self.send(connection, 0, Body::Idle(entry), cx.now);
                }
            }
        }
        self.loaded.clone().into_iter().filter_map(|id| self.review_queue(id, cx)).min()
    }

    /// Moves a queued job from a busy worker on this member to the `idle` one.
    fn steal_for(&mut self, idle: WorkerId) -> Option<()> {
        let busy = *self.loaded.iter().find(|id| {
            let busy = &self.workers[id];
            !busy.wants_job()
                && busy
                    .queue
                    .front()
                    .is_some_and(|it| self.workers[&idle].serves(&it.delivery.work))
        })?;
        let mut job = self.workers.get_mut(&busy)?.remove(0)?;
        job.delivery.ticket.worker = idle;
        self.woken.insert(busy);
        self.enqueue(job);
        Some(())
    }

    fn review_queue(&mut self, id: WorkerId, cx: &Cx<'_>) -> Option<Instant> {
        let (worker, now) = (self.workers.get_mut(&id)?, cx.now);
        let (mut at, mut due, mut messages) = (0, now + SILENCE_MAX / 4, Vec::new());
        let demand = worker.demand(now);
        let mut permits = worker.queue.iter().filter(|it| it.permit != Permit::None).count();
        while let Some(job) = worker.queue.get_mut(at) {
            let ticket = job.delivery.ticket;
            let connection = self.connections.get_mut(&ticket.connection);
            let slack =
                connection.as_ref().map_or(Duration::ZERO, |it| it.round_trip * ROUND_TRIPS);
            if !job.may_begin()
                && connection.as_ref().is_none_or(|it| now >= it.last_seen + SILENCE_MAX + slack)
            {
                if let Some((job, connection)) = worker.remove(at).zip(connection) {
                    connection.parked.push(Queued { since: now, ..job });
                }
                self.woken.insert(id);
                due = now;
                continue;
            }
            let expires = job.since + (UNUSED_MAX + slack) * (1 << worker.missed);
            match job.permit {
                Permit::None if permits < demand => {
                    (job.permit, job.since, permits) = (Permit::Claimed, now, permits + 1);
                    messages.push((ticket, Body::Claim(worker.terms.repeats)));
                }
                Permit::Granted if worker.is_polled => (),
                Permit::Granted if now >= expires => {
                    (job.permit, due) = (Permit::None, now);
                    messages.push((ticket, Body::Waiting));
                    let has_missed = std::mem::take(&mut worker.is_waiting);
                    worker.missed = DOUBLINGS_MAX.min(worker.missed + u32::from(has_missed));
                    self.woken.insert(id);
                }
                Permit::Granted => due = due.min(expires),
                Permit::None | Permit::Claimed | Permit::Permanent => (),
            }
            at += 1;
        }
        for (Ticket { connection, attempt, .. }, body) in messages {
            self.send(connection, attempt, body, now);
        }
        Some(due)
    }

    /// Lets a worker start all its queued jobs without their senders' permission, for an
    /// application that polls from the outset. The jobs are marked as possible duplicates, since
    /// their senders may be reassigning them.
    pub(super) fn assume_permits(&mut self, id: WorkerId, now: Instant) {
        let Some(worker) = self.workers.get_mut(&id) else { return };
        let (repeats, mut tickets) = (worker.terms.repeats, Vec::new());
        for job in worker.queue.iter_mut().filter(|it| !it.may_begin()) {
            (job.permit, job.delivery.work.again) = (Permit::Permanent, true);
            tickets.push(job.delivery.ticket);
        }
        self.needs_poll = true;
        for it in &tickets {
            self.send(it.connection, it.attempt, Body::Claim(repeats), now);
        }
    }

    /// Makes all jobs from `connection` runnable without their sender's permission, because that
    /// sender is shutting down.
    pub(super) fn detach(&mut self, connection: ConnectionId) {
        self.connections.entry(connection).and_modify(|it| it.instance = None);
        for (id, worker) in &mut self.workers {
            for job in
                worker.queue.iter_mut().filter(|it| it.delivery.ticket.connection == connection)
            {
                job.permit = Permit::Permanent;
                self.woken.insert(*id);
            }
        }
    }

    /// Puts the jobs that were set aside while their sender was unresponsive back into their
    /// workers' queues.
    pub(super) fn unpark(&mut self, id: ConnectionId, now: Instant) {
        let parked = self.connections.get_mut(&id).map(|it| std::mem::take(&mut it.parked));
        for job in parked.into_iter().flatten() {
            let Ticket { attempt, worker, .. } = job.delivery.ticket;
            match self.workers.get(&worker).is_some_and(|it| it.is_open) {
                true => self.enqueue(Queued { since: now, ..job }),
                false => self.send(id, attempt, Body::Ended(Outcome::NotServing), now),
            }
        }
    }

    /// Probes the unresponsive senders of queued jobs, and runs the jobs of those that are dead. It
    /// does not if a worker has also vanished, since that worker may be running them across a
    /// network partition.
    pub(super) fn review_parked(&mut self, cx: &mut Cx<'_>) {
        let mut gone = Vec::new();
        for (id, it) in &self.connections {
            let Some(first) = it.parked.first() else { continue };
            let query = Packet { kind: Kind::Query, connection: id.1, ..Packet::default() };
            cx.out.push(((id.0, it.address), query));
            let is_gone = cx.now >= first.since + ADOPT_AFTER && !(cx.is_member)(id.0);
            if is_gone && self.worker_vanished_at < Some(it.last_seen) {
                gone.push(*id);
            }
        }
        for id in gone {
            self.adopt(id);
        }
    }

    /// Drops a connection that its sender reports as closed. If the sender has restarted, runs its
    /// orphaned queue group jobs.
    pub(in crate::rpc) fn on_closed(&mut self, id: ConnectionId, instance: u64) {
        if self.connections.get(&id).is_some_and(|it| it.instance != Some(instance)) {
            self.adopt(id);
        }
        self.connections.remove(&id);
    }

    /// Queues a dead sender's queue group jobs to run without its permission. They are marked as
    /// possible duplicates, since the sender may have reassigned them.
    fn adopt(&mut self, id: ConnectionId) {
        let parked = self.connections.remove(&id).into_iter().flat_map(|it| it.parked);
        for mut job in parked.filter(|it| it.delivery.deadline.is_none()) {
            // A sender that has restarted may have sent it again already.
            if let Some(key) = job.delivery.ticket.job
                && (self.runs.is_done(key)
                    || self.runs.is_running(key)
                    || self.find(|it| it.job == Some(key)).is_some())
            {
                continue;
            }
            (job.permit, job.delivery.work.again) = (Permit::Permanent, true);
            self.has_adopted = true;
            self.enqueue(job);
        }
    }
}
