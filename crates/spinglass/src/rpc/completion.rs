//! Lets a publisher wait until queue groups have finished its messages.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use super::jobs::StoredJob;
use super::service::POLL_INTERVAL;
use super::{Dispatcher, Reply, RpcError};
use crate::Closed;
use spinglass_node::env;

/// The maximum number of topics with their own job outcome counters. All further topics share one
/// set.
const TOPICS_MAX: usize = 4096;

/// Counts of the outcomes of the queue group jobs that this node has published on a topic since it
/// started. A message counts once per queue group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct JobCounts {
    /// The number of this node's queue group jobs that a worker has completed.
    pub done: u64,
    /// The number of this node's queue group jobs for which a worker has reported a failure.
    pub failed: u64,
    /// The number of jobs that are on a failed list for another reason, such as a lost worker.
    pub lost: u64,
}

/// Counts the outcomes of one publisher's jobs.
#[derive(Debug, Clone)]
pub(crate) struct Tracker {
    /// Stands for it in the jobs, also on disk.
    pub(super) id: u64,
    counts: Arc<Mutex<JobCounts>>,
}

fn lock(counts: &Mutex<JobCounts>) -> MutexGuard<'_, JobCounts> {
    counts.lock().unwrap_or_else(PoisonError::into_inner)
}

#[derive(Debug, Default)]
pub(super) struct Tally {
    topics: BTreeMap<Arc<str>, JobCounts>,
    others: JobCounts,
    trackers: BTreeMap<u64, Weak<Mutex<JobCounts>>>,
}

impl Tally {
    pub(super) fn new_tracker(&mut self, id: u64) -> Tracker {
        let counts = Arc::default();
        self.trackers.retain(|_, counts| counts.strong_count() > 0);
        self.trackers.insert(id, Arc::downgrade(&counts));
        Tracker { id, counts }
    }

    pub(super) fn count(&mut self, job: &StoredJob, end: Result<&Reply, &RpcError>) {
        let counts = match self.topics.len() < TOPICS_MAX {
            true => self.topics.entry(Arc::clone(&job.topic)).or_default(),
            false => self.topics.get_mut(&job.topic).unwrap_or(&mut self.others),
        };
        let tracker = self.trackers.get(&job.tracker).and_then(Weak::upgrade);
        let mut tracked = tracker.as_deref().map(lock);
        for counts in tracked.as_deref_mut().into_iter().chain([counts]) {
            match end {
                Ok(_) => counts.done += 1,
                Err(RpcError::Failed { .. }) => counts.failed += 1,
                Err(_) => counts.lost += 1,
            }
        }
    }
}

impl Dispatcher {
    /// The outcomes of the jobs on the topic `name`, or of those that this dispatcher tracks.
    pub(crate) fn job_counts(&self, name: &str) -> JobCounts {
        if let Some(tracker) = self.tracker() {
            return *lock(&tracker.counts);
        }
        let Tally { topics, others, .. } = &self.shared().rpc.lock().jobs.tally;
        *topics.get(name).unwrap_or(others)
    }

    /// Waits until the jobs that were published so far have an outcome.
    pub(crate) async fn wait_for_jobs(&self, name: &str) -> Result<JobCounts, Closed> {
        let (mut ends, tracker) = (None, self.tracker().map(|tracker| tracker.id));
        let is_own =
            |job: &StoredJob| *job.topic == *name && tracker.is_none_or(|id| id == job.tracker);
        let mut is_over = || {
            let state = self.shared().rpc.lock();
            ends = ends.take().or_else(|| state.jobs.ends(name));
            let is_over = ends.as_ref().is_some_and(|ends| !state.jobs.has_open(ends, is_own));
            if state.is_closed { Err(Closed) } else { Ok(is_over) }
        };
        while !is_over()? {
            env::sleep(POLL_INTERVAL).await;
        }
        Ok(self.job_counts(name))
    }

    /// Waits until all pending jobs, on any topic, have been accepted or have failed.
    pub(crate) async fn flush(&self) -> Result<(), Closed> {
        let service = &self.shared().rpc;
        while !service.lock().is_closed {
            let is_accepted = service.lock().unaccepted_bytes() == 0;
            if is_accepted && service.confirm().await.is_ok() {
                return Ok(());
            }
            env::sleep(POLL_INTERVAL).await;
        }
        Err(Closed)
    }
}
