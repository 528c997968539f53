//! The fleet's queue groups and their failed lists, and the forms of both in JSON.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::internal::{self, FailedJob, QueueGroup, QueueOverview, Removal, Selection};

use crate::json::{PublishTime, row_to_json};
use crate::types::ValueInfo;
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

/// The number of failed jobs in a list, unless the caller chooses one.
pub const LIST_DEFAULT: usize = 100;

/// The JSON form of a queue group on one topic or pattern.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct QueueInfo {
    /// The group's name, or its hash behind `#` if no member that knows it has answered.
    pub group: String,
    /// The topic or pattern.
    pub topic: String,
    /// Whether its jobs lie in a journal.
    pub durable: bool,
    /// The number of its workers.
    pub workers: u64,
    /// The number of its jobs that are waiting or running.
    pub backlog: u64,
    /// Those that no worker has begun.
    pub waiting: u64,
    /// Those that a worker may have begun.
    pub running: u64,
    /// The length of its failed list.
    pub failed: u64,
    /// The age of the oldest job of the backlog in seconds.
    pub oldest: Option<f64>,
}

impl From<QueueGroup> for QueueInfo {
    fn from(group: QueueGroup) -> Self {
        let backlog = group.backlog();
        let QueueGroup {
            name, topic, is_durable, workers, waiting, running, failed, oldest, ..
        } = group;
        let oldest = (backlog > 0).then_some(oldest.as_millis() as f64 / 1000.0);
        Self {
            group: name,
            topic,
            durable: is_durable,
            workers,
            backlog,
            waiting,
            running,
            failed,
            oldest,
        }
    }
}

/// The JSON form of the fleet's queue groups.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct QueueList {
    /// Whether every member with workers or a backlog has answered.
    pub complete: bool,
    /// Sorted by group and topic.
    pub queues: Vec<QueueInfo>,
}

/// The JSON form of a job on a failed list.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FailedJobInfo {
    /// The name of its queue group.
    pub group: String,
    /// The topic of its message.
    pub topic: String,
    /// The id that its workers have seen, in decimal.
    pub id: String,
    /// The id of the member that keeps it.
    pub from: String,
    /// The number of times that it may have run.
    pub attempts: u32,
    /// The last attempt's error, or why there was none.
    pub reason: String,
    /// When it was put on the list.
    pub time: Option<String>,
    /// The headers of its message.
    pub headers: Map<String, Json>,
    /// The size of its whole payload.
    pub bytes: usize,
    /// Whether only the start of the payload follows.
    pub truncated: bool,
    /// Its payload, as text or hexadecimal.
    #[serde(flatten)]
    pub payload: ValueInfo,
}

impl From<FailedJob> for FailedJobInfo {
    fn from(job: FailedJob) -> Self {
        let truncated = job.payload.len() < job.bytes;
        // A cut inside a character must not turn a text into hexadecimal.
        let whole = match str::from_utf8(&job.payload) {
            Err(error) if truncated && error.error_len().is_none() => error.valid_up_to(),
            _ => job.payload.len(),
        };
        Self {
            id: job.id.to_string(),
            from: job.keeper().to_string(),
            time: PublishTime::at(job.failed_ms).map(|time| time.to_string()),
            headers: row_to_json(&job.headers()),
            payload: ValueInfo::new(&job.payload[..whole]),
            truncated,
            group: job.group,
            topic: job.topic,
            attempts: job.attempts,
            reason: job.reason,
            bytes: job.bytes,
        }
    }
}

/// The JSON form of the fleet's failed jobs.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FailedList {
    /// Whether every member with jobs has answered.
    pub complete: bool,
    /// The earliest failure first.
    pub jobs: Vec<FailedJobInfo>,
}

/// The JSON form of the result of retrying or discarding failed jobs.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct AffectedInfo {
    /// Whether every member with jobs has answered.
    pub complete: bool,
    /// The number of jobs.
    pub jobs: u64,
}

/// A way to take jobs off a failed list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Remedy {
    /// They are queued again, with the mark `again`.
    Retry,
    /// They are deleted.
    Discard,
}

impl Agent {
    /// Waits until the jobs of the messages so far are synced, which a journal's receipt does not
    /// show.
    ///
    /// # Errors
    /// The disk has failed, or the agent is shutting down.
    pub async fn confirm_jobs(&self) -> Result<()> {
        Ok(internal::confirm_jobs(&*self.node()?).await?)
    }

    /// Lists the queue groups of the whole fleet.
    ///
    /// # Errors
    /// The agent is shutting down, or the fleet's table does not answer.
    pub async fn queues(&self) -> Result<QueueList> {
        let QueueOverview { groups, is_complete } = internal::queue_groups(&*self.node()?).await?;
        Ok(QueueList {
            complete: is_complete,
            queues: groups.into_iter().map(Into::into).collect(),
        })
    }

    /// A mistyped name must not look like a group without failed jobs.
    async fn check_queue_group(&self, group: &str) -> Result<()> {
        let list = self.queues().await?;
        if list.complete && list.queues.iter().all(|queue| queue.group != group) {
            let text =
                format!("the queue group {group:?} is unknown: `spinglass queues` lists them");
            return Err(Error::new(ErrorKind::NotFound, text));
        }
        Ok(())
    }

    /// Lists failed jobs: of all groups or of one, or the one with an id, whose payload is whole.
    ///
    /// # Errors
    /// As [`queues`](Self::queues), or the group is unknown.
    pub async fn failed_jobs(
        &self,
        group: Option<String>,
        id: Option<u64>,
        limit: usize,
    ) -> Result<FailedList> {
        let selection = Selection { group: group.clone(), id };
        let list = internal::failed_jobs(&*self.node()?, selection, limit).await?;
        if let Some(group) = group.filter(|_| list.jobs.is_empty()) {
            self.check_queue_group(&group).await?;
        }
        Ok(FailedList {
            complete: list.is_complete,
            jobs: list.jobs.into_iter().map(Into::into).collect(),
        })
    }

    /// Retries or discards a group's failed job with an id, or all of them.
    ///
    /// # Errors
    /// The caller may not write, no failed job has the id, or the table does not answer.
    pub async fn remedy_jobs(
        &self,
        caller: &Caller,
        remedy: Remedy,
        group: &str,
        id: Option<u64>,
    ) -> Result<AffectedInfo> {
        caller.authorize(Permission::Write)?;
        let (node, selection) = (self.node()?, Selection { group: Some(group.into()), id });
        let affected = match remedy {
            Remedy::Retry => internal::retry_jobs(&node, selection).await?,
            Remedy::Discard => internal::discard_jobs(&node, selection).await?,
        };
        if affected.jobs == 0 {
            self.check_queue_group(group).await?;
        }
        if let Some(id) = id.filter(|_| affected.jobs == 0 && affected.is_complete) {
            let text = format!("{group:?} has no failed job {id}: see `spinglass queues failed`");
            return Err(Error::new(ErrorKind::NotFound, text));
        }
        // One that is found is the only one.
        let complete = affected.is_complete || id.is_some() && affected.jobs > 0;
        Ok(AffectedInfo { complete, jobs: affected.jobs })
    }

    /// Ends a queue group that has no worker. Its waiting jobs go to its failed list.
    ///
    /// # Errors
    /// The caller may not write, or the group is unknown or in use.
    pub async fn remove_queue_group(&self, caller: &Caller, group: &str) -> Result<()> {
        caller.authorize(Permission::Write)?;
        let (kind, text) = match internal::remove_queue_group(&*self.node()?, group).await? {
            Removal::Removed => return Ok(()),
            Removal::Unknown => (ErrorKind::NotFound, "is unknown: `spinglass queues` lists them"),
            Removal::HasWorkers => (ErrorKind::Conflict, "has workers: stop them first"),
            Removal::HasJobs => (
                ErrorKind::Conflict,
                "has jobs in its journal: first let a worker take them, such as `spinglass recv \
                 --durable-queue`",
            ),
        };
        Err(Error::new(kind, format!("the queue group {group:?} {text}")))
    }
}
