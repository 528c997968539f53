//! One worker's queue, and how fast its program takes jobs from it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Instant, MemberId, Pattern};

use super::{ArrivedJob, BUSY_BYTES};
use crate::rpc::directory::Entry;
use crate::rpc::wire::{Outcome, Work};

/// How long a busy worker keeps a rejected sender's position in its waiting list. A sender that
/// still has jobs retries within this time.
const PLACE_KEPT: Duration = Duration::from_millis(100);
/// After its second failure in a row, a worker takes no job for this time. It doubles with each
/// further one up to the maximum, so that a broken worker leaves the jobs to others.
const PAUSE: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// A worker's options.
#[derive(Debug, Clone, Copy, Default)]
pub(in crate::rpc) struct WorkerTerms {
    pub(in crate::rpc) capacity: usize,
    pub(in crate::rpc) repeats: u32,
    pub(in crate::rpc) retries: u32,
    pub(in crate::rpc) deadline: Option<Duration>,
}

/// Whether a queued job's sender has permitted the worker to start it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Permit {
    /// The job may not start. Its sender knows that it has not, and may move it to another worker.
    None,
    /// The worker has asked the job's sender for a permit, and awaits the answer.
    Claimed,
    /// The sender has permitted the job to start. The worker returns the permission unless it
    /// starts the job soon.
    Granted,
    /// The job may start at any time, because its sender has left.
    Permanent,
}

#[derive(Debug)]
pub(super) struct Queued {
    pub(super) delivery: ArrivedJob,
    pub(super) permit: Permit,
    /// When the job was queued, or its permission to start last changed.
    pub(super) since: Instant,
}

impl Queued {
    pub(super) const fn may_begin(&self) -> bool {
        matches!(self.permit, Permit::Granted | Permit::Permanent)
    }
}

#[derive(Debug)]
pub(super) struct Worker {
    pub(super) topics: Arc<str>,
    pub(super) group_name: Option<String>,
    pattern: Option<Pattern>,
    pub(super) entry: Entry,
    pub(super) terms: WorkerTerms,
    failures_in_a_row: u32,
    pub(super) paused_until: Option<Instant>,
    pub(super) is_open: bool,
    pub(super) queue: VecDeque<Queued>,
    queued_bytes: usize,
    pub(super) running: usize,
    /// The sequence number of the last job assigned to this worker, so that equally busy workers
    /// are chosen round-robin.
    pub(super) last_job: u64,
    /// The senders refused as busy, in order, with the time of their last attempt. One queue slot
    /// is reserved for each.
    pub(super) refused: VecDeque<(MemberId, Instant)>,
    /// Whether the application is currently waiting for this worker's next job.
    pub(super) is_waiting: bool,
    /// Whether the application polls for jobs without blocking, and so cannot wait for a sender's
    /// permission to start one.
    pub(super) is_polled: bool,
    pub(super) was_read: bool,
    /// The number of recent job-start permits that expired unused although the application had
    /// asked for a job. Each doubles the permit timeout.
    pub(super) missed: u32,
    /// When the application took its current job; cleared when it asks for the next. `job_time` is
    /// the moving average of that interval.
    pub(super) taken_at: Option<Instant>,
    job_time: Option<Duration>,
    /// The moving average of the time from asking a sender for permission to start a job until it
    /// is granted.
    claim_time: Option<Duration>,
}

fn smoothed(mean: Option<Duration>, sample: Duration) -> Duration {
    (mean.unwrap_or(sample) * 3 + sample) / 4
}

impl Worker {
    pub(super) fn new(topics: &str, entry: Entry, terms: WorkerTerms) -> Self {
        Self {
            topics: topics.into(),
            group_name: None,
            pattern: Pattern::new(topics).ok().filter(|_| Pattern::has_wildcards(topics)),
            entry,
            terms,
            failures_in_a_row: 0,
            paused_until: None,
            is_open: true,
            queue: VecDeque::new(),
            queued_bytes: 0,
            running: 0,
            last_job: 0,
            refused: VecDeque::new(),
            is_waiting: false,
            is_polled: false,
            was_read: false,
            missed: 0,
            taken_at: None,
            job_time: None,
            claim_time: None,
        }
    }

    pub(super) fn serves(&self, work: &Work) -> bool {
        let matches = |pattern: &Pattern| pattern.matches(&work.topic);
        self.is_open
            && self.entry.group == work.group
            && (self.topics == work.topic || self.pattern.as_ref().is_some_and(matches))
    }

    pub(super) fn load(&self) -> usize {
        self.queue.len() + self.running
    }

    pub(super) const fn wants_job(&self) -> bool {
        self.is_waiting && self.paused_until.is_none() && self.running < self.terms.capacity
    }

    /// Whether the worker is idle, and would start another job immediately.
    pub(super) fn is_idle(&self) -> bool {
        self.is_open && self.wants_job() && self.queue.is_empty()
    }

    /// Whether the worker can accept a job from `sender` after reserving a slot for each sender
    /// that was refused earlier.
    pub(super) fn has_room(&mut self, sender: MemberId, now: Instant) -> bool {
        self.refused.retain(|(_, at)| now < *at + PLACE_KEPT);
        let ahead = self.refused.iter().take_while(|(it, _)| *it != sender).count();
        self.load() + ahead < self.terms.capacity && self.queued_bytes < BUSY_BYTES
    }

    pub(super) fn refuse(&mut self, sender: MemberId, now: Instant) {
        match self.refused.iter_mut().find(|(it, _)| *it == sender) {
            Some((_, at)) => *at = now,
            None => self.refused.push_back((sender, now)),
        }
    }

    pub(super) fn push(&mut self, job: Queued) {
        self.queued_bytes += job.delivery.work.content.bytes();
        self.queue.push_back(job);
    }

    pub(super) fn remove(&mut self, at: usize) -> Option<Queued> {
        self.queue.remove(at).inspect(|it| self.queued_bytes -= it.delivery.work.content.bytes())
    }

    /// Dequeues the next job that is permitted to start and has not timed out, and counts it as
    /// running.
    pub(super) fn take(&mut self, now: Instant) -> Option<ArrivedJob> {
        if let Some(at) = self.taken_at.take() {
            self.job_time = Some(smoothed(self.job_time, now.since(at)));
        }
        self.is_waiting = true;
        self.wants_job().then_some(())?;
        let next = || self.remove(self.queue.iter().position(Queued::may_begin)?);
        let job = std::iter::from_fn(next)
            .find(|it| it.delivery.deadline.is_none_or(|deadline| now < deadline))?;
        (self.running, self.missed) = (self.running + 1, self.missed.saturating_sub(1));
        (self.is_waiting, self.taken_at) = (false, Some(now));
        Some(job.delivery)
    }

    /// Counts the outcome of a queue group's job.
    pub(super) fn on_outcome(&mut self, outcome: &Outcome, now: Instant) {
        match outcome {
            Outcome::Reply(_) => (self.failures_in_a_row, self.paused_until) = (0, None),
            Outcome::Failed(_) | Outcome::Abandoned if self.is_open => {
                self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
                if let Some(doublings) = self.failures_in_a_row.checked_sub(2) {
                    let pause = PAUSE.saturating_mul(2_u32.saturating_pow(doublings));
                    self.paused_until = Some(now + pause.min(PAUSE_MAX));
                }
            }
            _ => (),
        }
    }

    pub(super) fn grant(&mut self, at: usize, now: Instant) {
        if let Some(job) = self.queue.get_mut(at).filter(|it| it.permit == Permit::Claimed) {
            // One claim that an outage has delayed must not make the worker claim its whole queue.
            let most =
                self.claim_time.map_or(Duration::MAX, |it| it * 2 + Duration::from_millis(1));
            self.claim_time = Some(smoothed(self.claim_time, now.since(job.since).min(most)));
            (job.permit, job.since) = (Permit::Granted, now);
        }
    }

    /// Returns how many queued jobs should have their sender's permission to start prefetched:
    /// those expected to start within two round trips. Only these have an unknown outcome if the
    /// worker crashes.
    pub(super) fn demand(&self, now: Instant) -> usize {
        let present_job = self.taken_at.map(|at| now.since(at));
        let is_active = self.is_waiting || present_job.is_some();
        let ahead = match self.claim_time.zip(self.job_time).filter(|_| is_active) {
            _ if self.paused_until.is_some() => 0,
            _ if self.is_polled => return usize::MAX,
            Some((claim, job)) => {
                2 * claim.as_nanos() / job.max(present_job.unwrap_or_default()).as_nanos().max(1)
            }
            None => 0,
        };
        usize::from(self.wants_job()) + ahead.min(self.terms.capacity as u128) as usize
    }
}
