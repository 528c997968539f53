//! Lets a publisher wait until queue groups have finished its messages.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::directory::GroupId;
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
    /// The number of jobs abandoned because their last allowed worker was lost, no worker existed,
    /// or the backlog was full.
    pub lost: u64,
}

/// Counts the outcomes of one publisher's jobs. It equals only its clones.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tracker(Arc<Mutex<JobCounts>>);

impl Tracker {
    fn lock(&self) -> MutexGuard<'_, JobCounts> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PartialEq for Tracker {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

#[derive(Debug, Default)]
pub(super) struct Tally {
    topics: BTreeMap<Arc<str>, JobCounts>,
    others: JobCounts,
}

impl Tally {
    pub(super) fn count(
        &mut self,
        (topic, group): (&Arc<str>, GroupId),
        tracker: Option<&Tracker>,
        end: Result<&Reply, &RpcError>,
    ) {
        if !group.needs_claims() {
            return;
        }
        let counts = match self.topics.len() < TOPICS_MAX {
            true => self.topics.entry(Arc::clone(topic)).or_default(),
            false => self.topics.get_mut(topic).unwrap_or(&mut self.others),
        };
        let mut tracked = tracker.map(Tracker::lock);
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
            return *tracker.lock();
        }
        let Tally { topics, others } = &self.shared().rpc.lock().endpoint.client.tally;
        *topics.get(name).unwrap_or(others)
    }

    /// Waits until the jobs that were published so far have an outcome.
    pub(crate) async fn wait_for_jobs(&self, name: &str) -> Result<JobCounts, Closed> {
        let mut last = None;
        let mut is_over = || {
            let state = self.shared().rpc.lock();
            let client = &state.endpoint.client;
            let is_queued = state.parked.0.is_empty()
                && !state.startup.as_ref().is_some_and(|log| log.awaits_group(name));
            last = last.or_else(|| is_queued.then_some(client.last_call));
            let is_over =
                last.is_some_and(|last| !client.has_open_jobs(name, last, self.tracker()));
            if state.is_closed { Err(Closed) } else { Ok(is_over) }
        };
        while !is_over()? {
            env::sleep(POLL_INTERVAL).await;
        }
        Ok(self.job_counts(name))
    }

    /// Waits until all pending jobs, on any topic, have been accepted or abandoned.
    pub(crate) async fn flush(&self) -> Result<(), Closed> {
        let service = &self.shared().rpc;
        while !service.lock().is_closed {
            if service.unaccepted_bytes() == 0 {
                return Ok(());
            }
            env::sleep(POLL_INTERVAL).await;
        }
        Err(Closed)
    }
}
