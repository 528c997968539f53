//! The jobs that a member has published for queue groups, from their acceptance to their end.
//!
//! ```text
//!  publish ─▶ a queue's log ─▶ the client's calls ─▶ workers
//!                   ▲   └─ too old ─┐   │ failed or lost
//!                 retry ◀───────── failed list
//! ```
//!
//! Messages whose groups are not known yet wait in the queue [`Entry::UNROUTED`]. This state does
//! no I/O; [`writer`] does it in rounds. `docs/internals/jobs.md` has the design.

mod coverage;
mod files;
mod groups;
mod import;
mod log;
mod opening;
mod queue;
mod record;
mod review;
pub(super) mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use spinglass_core::Instant;
use spinglass_node::env;
use spinglass_node::history_log::Limits;
use tokio::sync::mpsc;

pub(super) use self::coverage::{Backfill, Coverage, End, has_room_for_id};
pub(super) use self::files::FailedFile;
use self::files::Folder;
pub(super) use self::groups::Ending;
use self::groups::Groups;
pub(super) use self::queue::Urgency;
use self::queue::{Failing, Queue, Source};
pub(super) use self::record::{Failure, Record, Routing, StoredJob, to_bytes};
use super::client::{CallId, Client, Ended, Progress};
use super::completion::Tally;
use super::directory::{Entry, GroupId, QueuePolicy};
use super::wire::Work;
use super::{NAME_BYTES_MAX, RpcError};

/// A queue is read only while fewer of its jobs than this wait for a worker with room.
const WAITING_MAX: usize = 256;
/// The messages that get their groups in one turn of the event loop.
const ROUTED_MAX: usize = 4096;
/// A queue is full only above this many segments, so that one backlog does not stop other queues.
const SEGMENTS_MIN: u64 = 3;
const SEGMENTS: u64 = 16;
const SEGMENT_BYTES: std::ops::RangeInclusive<u64> = 64 << 10..=32 << 20;

#[derive(Debug)]
pub(super) struct Jobs {
    folder: Folder,
    limits: Limits,
    /// The size that all queues may have together, by the limits and the free space.
    bytes_max: u64,
    disk_bytes: u64,
    queues: BTreeMap<Entry, Queue>,
    /// A new queue begins here, after the numbers of those that were dropped.
    first_sequence: u64,
    /// The queue and the sequence number of each active job.
    calls: BTreeMap<CallId, (Entry, u64)>,
    /// The active jobs of durable groups, which stay in their journals.
    borrowed: BTreeMap<CallId, Borrowed>,
    /// The unread jobs of the durable groups that this member dispatches.
    pub(super) journal_backlogs: BTreeMap<Entry, JournalBacklog>,
    pub(super) groups: Groups,
    /// The groups that have got a queue since names were last asked for.
    newly_used: BTreeSet<Entry>,
    pub(super) tally: Tally,
    last_id: u64,
    /// The last message that has got its groups, and the last from this member's start.
    routed_id: u64,
    startup_id: u64,
    /// The file of 0.1.4 to remove once its jobs are synced.
    imported: Option<PathBuf>,
    phase: Phase,
    /// The number of changes that a caller may wait for, and of those that one does wait for.
    revision: u64,
    awaited: u64,
    written: u64,
    /// The unrouted messages before this one include some that no group has yet.
    unserved_until: u64,
    /// Whether a file was found damaged, and that is not reported yet.
    has_damage: bool,
    alarms: review::Raised,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    Running,
    /// No further job is offered.
    Stopping,
    /// No job is active, and the next checkpoints say so.
    Closed,
}

#[derive(Debug)]
struct Borrowed {
    entry: Entry,
    job: StoredJob,
    ended: mpsc::UnboundedSender<u64>,
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct JournalBacklog {
    pub(super) jobs: u64,
    pub(super) oldest_ms: Option<u64>,
}

pub(super) fn unix_ms() -> u64 {
    u64::try_from(env::unix_time().as_millis()).unwrap_or(u64::MAX)
}

fn work_of(job: &StoredJob, group: GroupId) -> Work {
    let (topic, content) = (Arc::clone(&job.topic), job.content.clone());
    Work { id: job.id, topic, group, again: job.again, content }
}

fn failure(reason: impl Into<String>, progress: Progress) -> Failure {
    Failure { attempts: progress.attempts(), reason: reason.into(), failed_ms: unix_ms() }
}

impl Jobs {
    pub(super) const fn is_durable(&self) -> bool {
        self.folder.is_durable()
    }

    /// Removes a queue group, which the next confirmation includes.
    pub(super) fn remove_group(&mut self, entry: Entry) {
        self.groups.remove(entry, unix_ms() / 1000);
        self.revision += 1;
    }

    pub(super) fn is_running(&self) -> bool {
        self.phase == Phase::Running
    }

    pub(super) const fn new_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    fn queue(&mut self, entry: Entry) -> &mut Queue {
        self.queues
            .entry(entry)
            .or_insert_with(|| Queue::new(self.folder.is_durable(), self.first_sequence))
    }

    fn drop_void_queues(&mut self) {
        for (_, queue) in self.queues.extract_if(.., |_, queue| queue.is_void()) {
            self.first_sequence = self.first_sequence.max(queue.next());
        }
    }

    pub(super) fn push(&mut self, entry: Entry, job: StoredJob) {
        let is_unserved = job.routing.as_ref().is_some_and(|routing| match routing {
            Routing::PersistentExcept(served) => served.is_empty(),
            Routing::All | Routing::Transient => true,
        });
        if !self.queues.contains_key(&entry) {
            self.newly_used.insert(entry);
        }
        self.revision += 1;
        self.queue(entry).push(job);
        if is_unserved {
            self.unserved_until = self.queue(entry).next();
        }
    }

    fn segment_bytes(&self) -> u64 {
        (self.bytes_max / SEGMENTS).clamp(*SEGMENT_BYTES.start(), *SEGMENT_BYTES.end())
    }

    fn lacks_space(&self, queue: &Queue) -> bool {
        self.disk_bytes >= self.bytes_max
            && queue.disk_bytes() > SEGMENTS_MIN * self.segment_bytes()
    }

    /// Whether a queue has room again only once workers have taken jobs.
    fn is_exhausted(&self, entry: Entry) -> bool {
        self.queues.get(&entry).is_some_and(|queue| {
            self.lacks_space(queue) || queue.is_tail_full() && !self.is_durable()
        })
    }

    /// Whether the publishers of a queue must wait. For a gateway's group, only the disk's speed
    /// makes them.
    pub(super) fn is_full(&self, entry: Entry) -> bool {
        let Some(queue) = self.queues.get(&entry) else { return false };
        if entry.group.policy == QueuePolicy::Transient {
            return queue.is_tail_full() && self.is_durable();
        }
        queue.is_tail_full() || queue.is_failed_list_full() || self.lacks_space(queue)
    }

    /// Whether an earlier process has left jobs for a gateway's group.
    pub(super) fn has_transient(&self) -> bool {
        self.queues.keys().any(|entry| entry.group.policy == QueuePolicy::Transient)
    }

    pub(super) fn has_unrouted(&self) -> bool {
        self.queues.get(&Entry::UNROUTED).is_some_and(|queue| queue.unread() > 0)
    }

    /// Queues a message for the known groups that `routing` selects.
    pub(super) fn route(&mut self, client: &mut Client, job: &StoredJob, routing: &Routing) {
        for entry in client.directory.queue_entries(&job.topic) {
            match (entry.group.policy, routing) {
                (QueuePolicy::Persistent, Routing::Transient)
                | (QueuePolicy::Transient, Routing::PersistentExcept(_)) => (),
                (_, Routing::PersistentExcept(served))
                    if served.contains(&entry.group.encode()) => {}
                _ => self.add(client, entry, job),
            }
        }
    }

    /// A gateway's group loses the jobs that it has no room for, since it must not stop publishers.
    pub(super) fn add(&mut self, client: &mut Client, entry: Entry, job: &StoredJob) {
        client.stats.queued += 1;
        let is_transient = entry.group.policy == QueuePolicy::Transient;
        if is_transient && job.topic.len() > NAME_BYTES_MAX {
            return;
        }
        if is_transient && self.is_exhausted(entry) {
            client.stats.queued_lost += 1;
        } else {
            self.push(entry, StoredJob { routing: None, ..job.clone() });
        }
    }

    /// Passes the unrouted messages to their groups, if those are known. Returns whether any was.
    pub(super) fn route_all(&mut self, client: &mut Client, are_known: bool) -> bool {
        let mut routed = 0;
        while let Some(queue) = self.queues.get_mut(&Entry::UNROUTED) {
            queue.is_staffed = are_known && self.phase == Phase::Running;
            let may_route = queue.is_staffed && queue.may_offer() && routed < ROUTED_MAX;
            let Some((job, progress)) = may_route.then(|| queue.take()).flatten() else { break };
            let routing = job.routing.clone().unwrap_or(Routing::All);
            self.note_routed(job.id);
            self.route(client, &StoredJob { again: progress.again, ..job }, &routing);
            routed += 1;
        }
        routed > 0
    }

    /// Turns unread jobs into calls, as far as workers need them. Returns whether it has. While
    /// memory is short, each queue has one call, and its other jobs stay on disk.
    pub(super) fn feed(
        &mut self,
        client: &mut Client,
        is_memory_short: bool,
        now: Instant,
    ) -> bool {
        let before = self.calls.len();
        for (entry, queue) in &mut self.queues {
            while self.phase == Phase::Running
                && *entry != Entry::UNROUTED
                && let Some(job) = queue.peek()
            {
                let waiting = match entry.group.policy {
                    QueuePolicy::Persistent => client.waiting_for(&job.topic, entry.group),
                    QueuePolicy::Transient => Some(0),
                };
                queue.is_staffed = waiting.is_some();
                client.wants_far |= waiting.is_none();
                if waiting.is_none_or(|waiting| waiting >= WAITING_MAX) || !queue.may_offer() {
                    break;
                }
                if is_memory_short && queue.active().next().is_some() {
                    break;
                }
                let Some((job, progress)) = queue.take() else { break };
                if job.topic.len() > NAME_BYTES_MAX {
                    let reason = format!("a job's topic has at most {NAME_BYTES_MAX} bytes");
                    self.tally.count(&job, Err(&RpcError::Invalid(reason.clone())));
                    let failure = failure(reason, progress);
                    queue.fail(Failing { job, failure, source: Source::Log });
                    continue;
                }
                let call = client.offer(work_of(&job, entry.group), progress, now);
                self.calls.insert(call, (*entry, job.sequence));
                queue.activate(call, job);
            }
        }
        self.calls.len() > before
    }

    /// Takes the result of a call. Returns whether that was a job that nothing keeps.
    pub(super) fn on_ended(&mut self, ended: &Ended) -> bool {
        let (entry, job, source) = if let Some((entry, sequence)) = self.calls.remove(&ended.id) {
            let Some(job) = self.queue(entry).deactivate(sequence) else { return false };
            if entry.group.policy == QueuePolicy::Transient {
                return ended.is_lost();
            }
            self.tally.count(&job, ended.result.as_ref());
            (entry, job, Source::Log)
        } else if let Some(Borrowed { entry, job, ended }) = self.borrowed.remove(&ended.id) {
            (entry, job, Source::Journal(ended))
        } else {
            return false;
        };
        let (reason, source) = match (&ended.result, source) {
            (Ok(_), Source::Log) => return false,
            (Ok(_), Source::Journal(reader)) => {
                // The journal's next reader offers it again.
                let _ = reader.send(job.sequence);
                return false;
            }
            (Err(RpcError::Failed { worker, reason }), source) => {
                (format!("{}: {reason}", worker.name), source)
            }
            (Err(RpcError::WorkerLost), source) => {
                ("its worker was lost, and the job may have run".into(), source)
            }
            (Err(error), source) => (error.to_string(), source),
        };
        self.revision += 1;
        self.queue(entry).fail(Failing { job, failure: failure(reason, ended.progress), source });
        false
    }

    /// Whether a durable group's job on this topic may be offered now.
    pub(super) fn may_borrow(&self, client: &mut Client, entry: Entry, topic: &str) -> bool {
        let waiting = client.waiting_for(topic, entry.group);
        client.wants_far |= waiting.is_none();
        self.phase == Phase::Running
            && waiting.is_some_and(|waiting| waiting < WAITING_MAX)
            && self.queues.get(&entry).is_none_or(Queue::may_fail)
    }

    /// Offers a job of a journal. `ended` gets its number once it is done or on the failed list.
    pub(super) fn borrow(
        &mut self,
        client: &mut Client,
        entry: Entry,
        job: StoredJob,
        ended: &mpsc::UnboundedSender<u64>,
        now: Instant,
    ) {
        client.stats.queued += 1;
        let call = client.offer(work_of(&job, entry.group), Progress::default(), now);
        self.borrowed.insert(call, Borrowed { entry, job, ended: ended.clone() });
    }

    /// Withdraws the jobs of a durable group that this member has stopped dispatching.
    pub(super) fn give_back(&mut self, client: &mut Client, entry: Entry, now: Instant) {
        self.journal_backlogs.remove(&entry);
        for (call, _) in self.borrowed.extract_if(.., |_, it| it.entry == entry) {
            client.withdraw(call, now);
        }
    }

    /// The size of the unread jobs. With a folder, only those count that have workers.
    pub(super) fn unread_bytes(&self, counts_unrouted: bool) -> usize {
        let counts = |entry: &Entry, queue: &Queue| match *entry == Entry::UNROUTED {
            true => counts_unrouted,
            false => queue.is_staffed || !self.is_durable(),
        };
        let queues = self.queues.iter().filter(|(entry, queue)| counts(entry, queue));
        queues.map(|(_, queue)| queue.unread_bytes()).sum()
    }

    pub(super) fn unwritten_bytes(&self) -> usize {
        self.queues.values().map(Queue::unwritten_bytes).sum()
    }

    pub(super) fn failed_count(&self) -> usize {
        self.queues.values().map(Queue::failed_count).sum()
    }

    /// The end of each queue that may have jobs on a topic. `None` until all messages so far have
    /// groups.
    pub(super) fn ends(&self, topic: &str) -> Option<Vec<(Entry, u64)>> {
        let unrouted = self.queues.get(&Entry::UNROUTED).filter(|queue| queue.unread() > 0);
        if unrouted.is_some_and(|queue| queue.position() < self.unserved_until) {
            return None;
        }
        let queues =
            self.queues.iter().filter(|(it, _)| it.group.needs_claims() && it.matches(topic));
        Some(queues.map(|(entry, queue)| (*entry, queue.next())).collect())
    }

    /// Whether a job before these ends is unread, on its way to the failed list, or active and
    /// selected.
    pub(super) fn has_open(
        &self,
        ends: &[(Entry, u64)],
        selects: impl Fn(&StoredJob) -> bool,
    ) -> bool {
        ends.iter().any(|(entry, end)| {
            self.queues.get(entry).is_some_and(|queue| {
                let mut active = queue.active().take_while(|it| it.job.sequence < *end);
                queue.unread() > 0 && queue.position() < *end
                    || active.any(|it| selects(&it.job))
                    || queue.is_failing()
            })
        })
    }

    /// The failed jobs of the selected queues, by their ids.
    pub(super) fn failed(&self, selects: impl Fn(Entry) -> bool) -> Vec<(Entry, u64, FailedFile)> {
        let mut all = Vec::new();
        for (entry, queue) in self.queues.iter().filter(|(entry, _)| selects(**entry)) {
            all.extend(queue.failed().iter().map(|(id, file)| (*entry, *id, file.clone())));
        }
        all
    }

    /// Takes a job off a failed list, and returns its file, which the caller removes.
    pub(super) fn unlist(&mut self, entry: Entry, id: u64) -> Option<FailedFile> {
        let file = self.queues.get_mut(&entry)?.unlist(id)?;
        self.disk_bytes = self.disk_bytes.saturating_sub(file.bytes());
        Some(file)
    }

    /// Stops offering jobs, and takes those back into the log that no worker has accepted.
    pub(super) fn withdraw_backlog(&mut self, client: &mut Client, now: Instant) {
        self.phase = Phase::Stopping;
        for call in client.backlog() {
            if self.calls.contains_key(&call)
                && let Some((_, progress)) = client.withdraw(call, now)
                && let Some((entry, sequence)) = self.calls.remove(&call)
            {
                self.queue(entry).suspend(sequence, progress);
            }
        }
    }

    /// Leaves all unfinished jobs to the next process. Their workers keep them.
    pub(super) fn close(&mut self, client: &mut Client, now: Instant) {
        for ended in client.take_ended_jobs() {
            self.on_ended(&ended);
        }
        self.withdraw_backlog(client, now);
        for (call, (entry, sequence)) in std::mem::take(&mut self.calls) {
            let unknown = Progress { again: true, ..Progress::default() };
            let progress = client.release(call, now).unwrap_or(unknown);
            self.queue(entry).suspend(sequence, progress);
        }
        self.phase = Phase::Closed;
        self.revision += 1;
    }
}
