//! One worker's queue, and how fast its program takes jobs from it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::{Instant, MemberId, Pattern};

use super::{BUSY_BYTES, Delivery};
use crate::rpc::directory::{Entry, GroupId};
use crate::rpc::wire::Work;

/// A refused sender keeps its turn for this long. It asks again sooner, if it still has jobs.
const PLACE_KEPT: Duration = Duration::from_millis(100);

/// Whether a queued job may begin.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Permit {
    /// No. Its sender knows that it has not begun, and may give it to another worker.
    None,
    /// The worker has asked the job's sender for a permit, and awaits the answer.
    Claimed,
    /// Yes. The worker gives that up if it does not begin soon.
    Granted,
    /// Yes, for good: its sender is a released one, or has left.
    Permanent,
}

#[derive(Debug)]
pub(super) struct Queued {
    pub(super) delivery: Delivery,
    pub(super) permit: Permit,
    /// When the permit last changed.
    pub(super) since: Instant,
}

impl Queued {
    pub(super) const fn may_begin(&self) -> bool {
        matches!(self.permit, Permit::Granted | Permit::Permanent)
    }
}

#[derive(Debug)]
pub(super) struct Worker {
    topics: Arc<str>,
    pattern: Option<Pattern>,
    pub(super) entry: Entry,
    pub(super) capacity: usize,
    pub(super) repeats: u32,
    pub(super) is_open: bool,
    pub(super) queue: VecDeque<Queued>,
    queued_bytes: usize,
    pub(super) running: usize,
    /// The number of its last job, so that equally busy workers take turns.
    pub(super) last_job: u64,
    /// Senders that were refused, in order, and when they last asked. Each is owed a place.
    pub(super) refused: VecDeque<(MemberId, Instant)>,
    /// Whether the worker's program has asked for a job, and has not got one.
    pub(super) is_waiting: bool,
    /// Whether the worker's program only looks for jobs, and cannot wait for a permit.
    pub(super) is_polled: bool,
    pub(super) was_read: bool,
    /// Permits that its program has lately asked for, and has not used in time.
    pub(super) missed: u32,
    /// When the worker's program took a job, until it asks for the next one; and the mean of that
    /// time.
    pub(super) taken_at: Option<Instant>,
    job_time: Option<Duration>,
    /// The mean time from a claim to its grant.
    claim_time: Option<Duration>,
}

fn smoothed(mean: Option<Duration>, sample: Duration) -> Duration {
    (mean.unwrap_or(sample) * 3 + sample) / 4
}

impl Worker {
    pub(super) fn new(topics: &str, group: GroupId, capacity: usize, repeats: u32) -> Self {
        Self {
            topics: topics.into(),
            pattern: Pattern::new(topics).ok().filter(|_| Pattern::has_wildcards(topics)),
            entry: Entry::new(topics, group),
            capacity,
            repeats,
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
        self.is_waiting && self.running < self.capacity
    }

    /// Whether the worker would begin a further job at once.
    pub(super) fn is_idle(&self) -> bool {
        self.is_open && self.wants_job() && self.queue.is_empty()
    }

    /// Whether a place is left for a sender after those that were refused before it.
    pub(super) fn has_room(&mut self, sender: MemberId, now: Instant) -> bool {
        self.refused.retain(|(_, at)| now < *at + PLACE_KEPT);
        let ahead = self.refused.iter().take_while(|(it, _)| *it != sender).count();
        self.load() + ahead < self.capacity && self.queued_bytes < BUSY_BYTES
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

    /// Begins the next job that has a permit, and whose sender still waits.
    pub(super) fn take(&mut self, now: Instant) -> Option<Delivery> {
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

    pub(super) fn grant(&mut self, at: usize, now: Instant) {
        if let Some(job) = self.queue.get_mut(at).filter(|it| it.permit == Permit::Claimed) {
            // One claim that an outage has delayed must not make the worker claim its whole queue.
            let most =
                self.claim_time.map_or(Duration::MAX, |it| it * 2 + Duration::from_millis(1));
            self.claim_time = Some(smoothed(self.claim_time, now.since(job.since).min(most)));
            (job.permit, job.since) = (Permit::Granted, now);
        }
    }

    /// The number of queued jobs that should have or await a permit: those that the program would
    /// begin within two round trips. Only these are in doubt if it crashes.
    pub(super) fn demand(&self, now: Instant) -> usize {
        let present_job = self.taken_at.map(|at| now.since(at));
        let is_active = self.is_waiting || present_job.is_some();
        let ahead = match self.claim_time.zip(self.job_time).filter(|_| is_active) {
            _ if self.is_polled => return usize::MAX,
            Some((claim, job)) => {
                2 * claim.as_nanos() / job.max(present_job.unwrap_or_default()).as_nanos().max(1)
            }
            None => 0,
        };
        usize::from(self.wants_job()) + ahead.min(self.capacity as u128) as usize
    }
}
