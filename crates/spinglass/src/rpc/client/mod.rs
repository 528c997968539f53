//! The senders' side. A *call* is a request or a queue group's message; it waits in a lane, and is
//! sent in one or more *attempts*.
//!
//! Invariant: once an attempt may have run, all later ones are marked `again`, and no error says
//! that the call has not run.

mod backlog;
mod balance;
mod dispatch;
mod peer;
mod permits;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::{Draft, Instant, MemberId, Prng};

use self::peer::{Attempt, Peer};
use super::directory::{Directory, Entry, GroupId, QueuePolicy};
use super::endpoint::Cx;
use super::wire::{Body, Kind, Message, Outcome, Packet, Work};
use super::{RETRIES_MAX, Reply, RpcError, RpcStats, TIMEOUT_DEFAULT, TIMEOUT_DEFAULT_MAX};

/// The maximum number of unfinished requests. `BACKLOG_BYTES_MAX` limits their size.
const BACKLOG_MAX: usize = 16_384;
const BACKLOG_BYTES_MAX: usize = 64 << 20;
/// A failed job is tried again after this time, which doubles with each failure up to the maximum.
const RETRY_DELAY: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(600);
/// An unused connection to a worker's member is closed after this long. An unresponsive one is
/// closed after `SILENCE_MAX`.
const IDLE_MAX: Duration = Duration::from_secs(20);
const SILENCE_MAX: Duration = Duration::from_secs(30);
/// The initial backoff after a worker answers `Busy`. It doubles up to `BUSY_DOUBLINGS_MAX` times.
const BUSY_PAUSE: Duration = Duration::from_millis(2);
const BUSY_DOUBLINGS_MAX: u32 = 4;
/// How long to send no jobs to a worker after it answers that it no longer serves the topic.
const ABSENCE: Duration = Duration::from_millis(250);
/// The maximum number of retries of a request whose workers die. It is bounded because the request
/// itself may be crashing them.
const RETRIES: u32 = 3;
/// Round trips that are added to the default timeout: two to find the worker, one to connect, one
/// for the job, and one for a retransmission.
const DEFAULT_ROUND_TRIPS: u32 = 5;

pub(super) type CallId = u64;
/// The key of a queue of unsent jobs: the first worker advertisement that matches them (or their
/// queue group if none does), and their target member, if any.
type LaneKey = (Result<Entry, GroupId>, Option<MemberId>);

/// A request's deadline, retry setting and optional target member.
#[derive(Debug, Clone, Copy)]
pub(super) struct Terms {
    pub(super) deadline: Instant,
    /// When the request was made, if it uses the default timeout, which is extended as longer round
    /// trips are measured.
    pub(super) default_since: Option<Instant>,
    pub(super) retries: bool,
    pub(super) target: Option<MemberId>,
}

#[derive(Debug, Clone, Copy)]
enum Place {
    Nowhere,
    Waiting(LaneKey),
    Sent(MemberId, u64),
    /// It has failed, and is tried again at this time.
    Delayed(Instant),
}

/// The past of a job, which outlives its sender's process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Progress {
    /// Whether an attempt may have run.
    pub(super) again: bool,
    pub(super) losses: u32,
    pub(super) failures: u32,
    /// The member that holds it, and so knows whether it is done.
    pub(super) worker: Option<[u8; 16]>,
}

impl Progress {
    pub(super) const fn attempts(self) -> u32 {
        self.losses.saturating_add(self.failures)
    }
}

/// A call with its result.
#[derive(Debug)]
pub(super) struct Ended {
    pub(super) id: CallId,
    pub(super) group: GroupId,
    pub(super) progress: Progress,
    pub(super) result: Result<Reply, RpcError>,
}

impl Ended {
    /// Whether no worker has reported an outcome.
    pub(super) const fn is_lost(&self) -> bool {
        !matches!(self.result, Ok(_) | Err(RpcError::Failed { .. }))
    }
}

#[derive(Debug)]
struct Call {
    work: Work,
    created: Instant,
    /// When the request times out; `None` for a message published to a queue group.
    deadline: Option<Instant>,
    default_since: Option<Instant>,
    /// The maximum number of times that the job is redelivered after a worker that started it is
    /// lost.
    repeats: u32,
    target: Option<MemberId>,
    place: Place,
    losses: u32,
    failures: u32,
}

impl Call {
    const fn progress(&self) -> Progress {
        let Self { losses, failures, .. } = *self;
        Progress { again: self.work.again, losses, failures, worker: None }
    }
}

#[derive(Debug)]
struct Lane {
    calls: BTreeSet<CallId>,
    is_busy: bool,
    /// When a worker was last known to exist for the jobs in this queue.
    staffed: Instant,
}

#[derive(Debug)]
struct Backlog {
    calls: usize,
    bytes: usize,
}

#[derive(Debug)]
pub(super) struct Client {
    pub(super) directory: Directory,
    /// Whether the directory of workers is current enough to conclude that a topic has none.
    pub(super) is_complete: bool,
    /// Set when a job finds no free worker in this region. The node's task clears it, and queries
    /// other regions for workers.
    pub(super) wants_far: bool,
    /// The round-trip time to the farthest worker, which the node's task keeps up to date.
    pub(super) round_trip: Duration,
    calls: BTreeMap<CallId, Call>,
    deadlines: BTreeSet<(Instant, CallId)>,
    lanes: BTreeMap<LaneKey, Lane>,
    backlogs: BTreeMap<GroupId, Backlog>,
    peers: BTreeMap<MemberId, Peer>,
    /// A random id by which workers detect that this sender has restarted. It exceeds every job
    /// attempt number.
    instance: u64,
    is_detached: bool,
    /// Until then no job is given up for lack of workers, since they are restarting.
    awaits_workers_until: Instant,
    balance_at: Option<Instant>,
    delayed: BTreeSet<(Instant, CallId)>,
    last_call: CallId,
    last_attempt: u64,
    /// The results of finished jobs, which the node's task drains and delivers to the callers.
    pub(super) finished: Vec<Ended>,
    pub(super) stats: RpcStats,
    rng: Prng,
}

impl Client {
    pub(super) fn new(mut rng: Prng) -> Self {
        Self {
            directory: Directory::default(),
            is_complete: false,
            wants_far: false,
            round_trip: Duration::ZERO,
            calls: BTreeMap::new(),
            deadlines: BTreeSet::new(),
            lanes: BTreeMap::new(),
            backlogs: BTreeMap::new(),
            peers: BTreeMap::new(),
            // Ids differ between runs, and fit the numbers of JSON.
            last_call: rng.below(1 << 52),
            instance: rng.next_u64() >> 3 | 1 << 61,
            is_detached: false,
            awaits_workers_until: Instant::START,
            balance_at: None,
            delayed: BTreeSet::new(),
            last_attempt: 0,
            finished: Vec::new(),
            stats: RpcStats::default(),
            rng,
        }
    }

    pub(super) fn set_directory(&mut self, mut directory: Directory, now: Instant) {
        directory.inherit(&self.directory, now);
        self.directory = directory;
        for peer in self.peers.values_mut() {
            peer.slots.retain(|entry, slot| slot.open > 0 || peer.advert.entries.contains(entry));
            for slot in peer.slots.values_mut() {
                slot.absent_until = now;
            }
        }
        let unmatched = self.lanes.iter().filter(|((entry, _), _)| entry.is_err());
        for id in unmatched.flat_map(|(_, lane)| lane.calls.clone()).collect::<Vec<_>>() {
            self.enqueue(id, now);
        }
    }

    fn full(&self, group: GroupId) -> Option<&Backlog> {
        self.backlogs
            .get(&group)
            .filter(|it| it.calls >= BACKLOG_MAX || it.bytes >= BACKLOG_BYTES_MAX)
    }

    pub(super) fn request(
        &mut self,
        topic: &Arc<str>,
        content: Draft,
        terms: Terms,
        now: Instant,
    ) -> Result<CallId, RpcError> {
        self.stats.requests += 1;
        if self.full(GroupId::RESPONDERS).is_some() {
            self.stats.requests_failed += 1;
            return Err(RpcError::Overloaded);
        }
        Ok(self.add(topic, GroupId::RESPONDERS, content, Some(terms), now))
    }

    /// Queues a job for one worker of its group.
    pub(super) fn offer(&mut self, work: Work, progress: Progress, now: Instant) -> CallId {
        let id = self.add(&work.topic, work.group, work.content, None, now);
        if let Some(call) = self.calls.get_mut(&id) {
            (call.work.id, call.work.again) = (work.id, work.again || progress.again);
            (call.losses, call.failures) = (progress.losses, progress.failures);
            call.target = progress.worker.map(MemberId);
        }
        if progress.worker.is_some() {
            self.enqueue(id, now);
        }
        id
    }

    fn add(
        &mut self,
        topic: &Arc<str>,
        group: GroupId,
        content: Draft,
        terms: Option<Terms>,
        now: Instant,
    ) -> CallId {
        self.last_call += 1;
        let id = self.last_call;
        let backlog = self.backlogs.entry(group).or_insert(Backlog { calls: 0, bytes: 0 });
        (backlog.calls, backlog.bytes) = (backlog.calls + 1, backlog.bytes + content.bytes());
        self.deadlines.extend(terms.map(|it| (it.deadline, id)));
        let retries = terms.is_some_and(|it| it.retries) || group.policy == QueuePolicy::Transient;
        let call = Call {
            work: Work { id, topic: Arc::clone(topic), group, again: false, content },
            created: now,
            deadline: terms.map(|it| it.deadline),
            default_since: terms.and_then(|it| it.default_since),
            repeats: if retries { RETRIES } else { 0 },
            target: terms.and_then(|it| it.target),
            place: Place::Nowhere,
            losses: 0,
            failures: 0,
        };
        self.calls.insert(id, call);
        self.enqueue(id, now);
        id
    }

    pub(super) fn default_timeout(&self) -> Duration {
        (TIMEOUT_DEFAULT + self.round_trip * DEFAULT_ROUND_TRIPS).min(TIMEOUT_DEFAULT_MAX)
    }

    /// Extends the deadline of a request that uses the default timeout, if the measured round-trip
    /// time has grown.
    fn extend(&mut self, id: CallId) -> Option<()> {
        let (timeout, call) = (self.default_timeout(), self.calls.get_mut(&id)?);
        let later = call.default_since? + timeout;
        let former = call.deadline.filter(|deadline| *deadline < later)?;
        call.deadline = Some(later);
        self.deadlines.remove(&(former, id));
        self.deadlines.insert((later, id));
        Some(())
    }

    fn enqueue(&mut self, id: CallId, now: Instant) {
        self.detach(id, now);
        let Some(call) = self.calls.get_mut(&id) else { return };
        let first = self.directory.workers(&call.work.topic, call.work.group).next();
        let key = (first.map(|(entry, _)| entry).ok_or(call.work.group), call.target);
        let new = Lane { calls: BTreeSet::new(), is_busy: false, staffed: now };
        self.lanes.entry(key).or_insert(new).calls.insert(id);
        call.place = Place::Waiting(key);
    }

    /// Removes a job from its send queue or, if it was already sent, cancels the attempt at its
    /// worker.
    fn detach(&mut self, id: CallId, now: Instant) -> Option<()> {
        let call = self.calls.get_mut(&id)?;
        match std::mem::replace(&mut call.place, Place::Nowhere) {
            Place::Nowhere => (),
            Place::Delayed(until) => _ = self.delayed.remove(&(until, id)),
            Place::Waiting(key) => {
                let lane = self.lanes.get_mut(&key)?;
                if lane.calls.remove(&id) && lane.calls.is_empty() {
                    self.lanes.remove(&key);
                }
            }
            Place::Sent(member, number) => {
                let peer = self.peers.get_mut(&member)?;
                let attempt = peer.end_attempt(number)?;
                if attempt.is_accepted || !peer.channel.withdraw(number) {
                    call.work.again |= attempt.may_run;
                    peer.channel.send(number, Body::Cancel, now);
                }
            }
        }
        Some(())
    }

    fn remove(&mut self, id: CallId, now: Instant) -> Option<Call> {
        self.detach(id, now);
        let call = self.calls.remove(&id)?;
        let group = call.work.group;
        if let Some(Backlog { calls: calls @ 2.., bytes, .. }) = self.backlogs.remove(&group) {
            let (calls, bytes) = (calls - 1, bytes - call.work.content.bytes());
            self.backlogs.insert(group, Backlog { calls, bytes });
        }
        Some(call)
    }

    pub(super) fn finish(&mut self, id: CallId, result: Result<Reply, RpcError>, now: Instant) {
        let Some(call) = self.remove(id, now) else { return };
        let (progress, Call { work, deadline, .. }) = (call.progress(), call);
        let result = result.map_err(|error| match error {
            RpcError::Busy if work.again => RpcError::Timeout,
            RpcError::NoResponders | RpcError::Denied(_) if work.again => RpcError::WorkerLost,
            error => error,
        });
        if let Some(deadline) = deadline {
            self.deadlines.remove(&(deadline, id));
            self.stats.requests_failed += u64::from(result.is_err());
        }
        self.finished.push(Ended { id, group: work.group, progress, result });
    }

    /// Ends a call whose worker has reported a failure, or lets it wait for its next attempt.
    fn on_failure(&mut self, id: CallId, error: RpcError, retries: u32, now: Instant) {
        let Some(call) = self.calls.get_mut(&id) else { return };
        (call.failures, call.work.again) = (call.failures + 1, true);
        if call.failures > retries.min(RETRIES_MAX) || !call.work.group.needs_claims() {
            return self.finish(id, Err(error), now);
        }
        let delay = RETRY_DELAY.saturating_mul(2_u32.saturating_pow(call.failures - 1));
        let until = now + delay.min(RETRY_DELAY_MAX);
        call.place = Place::Delayed(until);
        self.delayed.insert((until, id));
    }

    pub(super) fn receive(&mut self, member: MemberId, packet: Packet, now: Instant) {
        let peer = self.peers.get_mut(&member).filter(|it| it.connection == packet.connection);
        let Some(peer) =
            peer.filter(|it| packet.token != 0 && [0, packet.token].contains(&it.token))
        else {
            return;
        };
        (peer.token, peer.last_seen) = (packet.token, now);
        match (packet.kind == Kind::ToClient).then(|| peer.channel.receive(packet, now)) {
            Some(Ok(messages)) => {
                for it in messages {
                    self.on_message(member, it, now);
                }
            }
            _ => self.disconnect(member, now),
        }
    }

    fn on_message(&mut self, member: MemberId, message: Message, now: Instant) -> Option<()> {
        self.on_permit_message(member, &message, now);
        let peer = self.peers.get_mut(&member)?;
        let attempt = peer.attempts.get_mut(&message.attempt)?;
        let slot = peer.slots.get_mut(&attempt.entry)?;
        match message.body {
            Body::Accepted(capacity) => {
                (attempt.is_accepted, slot.capacity, slot.refusals) = (true, capacity, 0);
                attempt.since = now;
            }
            Body::Ended(Outcome::Busy) => {
                let pause = BUSY_PAUSE * (1 << slot.refusals);
                slot.busy_until = now + pause + pause * self.rng.below(100) as u32 / 100;
                slot.refusals = BUSY_DOUBLINGS_MAX.min(slot.refusals + 1);
                // Others fill the worker, so one job at a time finds out when it has room.
                slot.capacity = slot.open - 1;
            }
            Body::Ended(Outcome::NotServing) => slot.absent_until = now + ABSENCE,
            Body::Ended(_) => slot.finished_at = now,
            _ => (),
        }
        let Body::Ended(outcome) = message.body else { return None };
        let attempt = peer.end_attempt(message.attempt)?;
        let (id, worker) = (attempt.call, peer.advert.member.clone());
        match outcome {
            Outcome::Reply(Draft { headers, payload }) => {
                self.finish(id, Ok(Reply { worker, headers, payload }), now);
            }
            Outcome::Failed(reason) => {
                self.on_failure(id, RpcError::Failed { worker, reason }, 0, now);
            }
            Outcome::Retry(reason, retries) => {
                self.on_failure(id, RpcError::Failed { worker, reason }, retries, now);
            }
            Outcome::Denied => {
                let right = format!("publish {}", self.calls.get(&id)?.work.topic);
                self.finish(id, Err(RpcError::Denied(right)), now);
            }
            Outcome::Abandoned => self.on_worker_lost(attempt, now),
            Outcome::Busy | Outcome::NotServing => self.enqueue(id, now),
        }
        Some(())
    }

    fn on_worker_lost(&mut self, attempt: Attempt, now: Instant) {
        let (id, is_begun) = (attempt.call, attempt.is_accepted && attempt.may_run);
        let Some(call) = self.calls.get_mut(&id) else { return };
        call.work.again |= is_begun;
        call.losses += u32::from(attempt.may_run);
        if call.losses <= if is_begun { call.repeats } else { call.repeats.max(RETRIES) } {
            self.stats.failovers += 1;
            self.enqueue(id, now);
        } else {
            self.finish(id, Err(RpcError::WorkerLost), now);
        }
    }

    fn disconnect(&mut self, member: MemberId, now: Instant) {
        let attempts = self.peers.get(&member).map(|it| it.attempts.clone()).unwrap_or_default();
        for it in attempts.values() {
            self.on_worker_lost(*it, now);
        }
        self.peers.remove(&member);
    }

    pub(super) fn poll(&mut self, cx: &mut Cx<'_>) -> Option<Instant> {
        let now = cx.now;
        while let Some(&(_, id)) = self.deadlines.first().filter(|(deadline, _)| *deadline <= now) {
            if self.extend(id).is_some() {
                continue;
            }
            let Call { place, ref work, .. } = self.calls[&id];
            let error = match place {
                Place::Waiting(key) if self.lanes[&key].is_busy => RpcError::Busy,
                Place::Waiting((Err(_), _)) if !work.again => RpcError::NoResponders,
                _ => RpcError::Timeout,
            };
            self.finish(id, Err(error), now);
        }
        while let Some(&(_, id)) = self.delayed.first().filter(|(until, _)| *until <= now) {
            self.enqueue(id, now);
        }
        self.peers.retain(|_, it| !it.attempts.is_empty() || now < it.used + IDLE_MAX);
        let recheck = self.dispatch(cx);
        self.balance(cx);
        let (mut due, mut silent) = (recheck.into_iter().chain(self.balance_at).min(), Vec::new());
        for (member, peer) in &mut self.peers {
            let before = peer.channel.silence();
            due = due.into_iter().chain(peer.poll(&mut self.rng, cx)).min();
            if peer.channel.silence() > before {
                silent.push((*member, peer.channel.silence()));
            }
        }
        for (member, silence) in silent {
            due = Some(now);
            match silence >= SILENCE_MAX {
                true => self.disconnect(member, now),
                false => self.fail_over(member, cx),
            }
        }
        let timers = self.deadlines.first().into_iter().chain(self.delayed.first());
        timers.map(|(time, _)| *time).chain(due).min()
    }
}
