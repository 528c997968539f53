//! Lists, retries and discards the jobs on this member's failed lists.

use std::io;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use spinglass_core::rules::Action;
use spinglass_node::storage::Disk;

use super::directory::{Entry, GroupId, QueuePolicy};
use super::jobs::{FailedFile, Failure, StoredJob, unix_ms};
use super::report::name_or_hash;
use super::service::Shared;
use crate::{MemberId, Row};

/// A list has this much of each payload.
const PREVIEW_BYTES: usize = 1024;
pub(super) const LIST_MAX: usize = 10_000;
/// The jobs that are retried or discarded together have about this size.
const BATCH_BYTES: usize = 8 << 20;

/// Some of the fleet's failed jobs.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Selection {
    /// The name of their queue group; `None` for all.
    pub group: Option<String>,
    /// The id of one job; `None` for all.
    pub id: Option<u64>,
}

/// A job on a failed list.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FailedJob {
    /// The name of its queue group.
    pub group: String,
    /// The topic of its message.
    pub topic: String,
    /// The id that its workers have seen.
    pub id: u64,
    /// The number of times that it may have run.
    pub attempts: u32,
    /// The last attempt's error, or why there was none.
    pub reason: String,
    /// When it was put on the list, in milliseconds since 1970.
    pub failed_ms: u64,
    /// The size of its whole payload.
    pub bytes: usize,
    /// Its payload, of which a list has the start.
    pub payload: Vec<u8>,
    headers: Vec<u8>,
    keeper: [u8; 16],
}

impl FailedJob {
    /// The headers of its message.
    #[must_use]
    pub fn headers(&self) -> Row {
        Row::decode(&mut &self.headers[..]).unwrap_or_else(|_| Row::empty())
    }

    /// The member that keeps it: its publisher, or a journal's leader.
    #[must_use]
    pub const fn keeper(&self) -> MemberId {
        MemberId(self.keeper)
    }
}

/// The failed jobs of a fleet.
#[derive(Debug, Clone, Default)]
pub struct FailedJobs {
    /// The earliest failure first.
    pub jobs: Vec<FailedJob>,
    /// Whether every member with jobs has answered.
    pub is_complete: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Remedy {
    Retry,
    Discard,
}

/// This member's failed lists, as one caller may use them.
pub(super) struct Lists<'a> {
    pub(super) shared: &'a Arc<Shared>,
    pub(super) caller: MemberId,
}

impl Lists<'_> {
    fn select(&self, selection: &Selection) -> Vec<(Entry, u64, FailedFile)> {
        let jobs = &self.shared.rpc.lock().jobs;
        let is_named = |entry: Entry, name: &str| {
            jobs.name_of(entry) == name
                || name_or_hash("", entry) == name
                || entry.group == GroupId::new(name, QueuePolicy::Persistent)
        };
        let mut all =
            jobs.failed(|entry| selection.group.as_ref().is_none_or(|it| is_named(entry, it)));
        all.retain(|(_, id, _)| selection.id.is_none_or(|it| it == *id));
        all
    }

    async fn read(&self, file: &FailedFile) -> io::Result<Option<(StoredJob, Failure)>> {
        let (disk, file) = (Disk::new(&self.shared.alarms), file.clone());
        disk.run(move || file.read()).await.map_err(io::Error::other)?
    }

    /// Reading a job needs the right to subscribe to its topic, and changing it that to publish.
    async fn allows(&self, topic: &Arc<str>, is_change: bool) -> bool {
        let (caller, topic) = (self.caller, Arc::clone(topic));
        let allowed = self.shared.inspect(move |node| {
            let action =
                if is_change { Action::Publish(&topic) } else { Action::Subscribe(&topic) };
            caller == node.id() || node.allows(caller, &action) == Some(true)
        });
        allowed.await.unwrap_or(false)
    }

    pub(super) async fn list(
        &self,
        selection: &Selection,
        limit: usize,
    ) -> io::Result<Vec<FailedJob>> {
        let mut listed = Vec::new();
        for (entry, id, file) in self.select(selection) {
            if listed.len() >= limit.min(LIST_MAX) {
                break;
            }
            let (job, failure) = match self.read(&file).await? {
                Some((job, _)) if !self.allows(&job.topic, false).await => continue,
                Some(read) => read,
                None => {
                    let reason = "its file is damaged, so it can only be discarded".into();
                    (StoredJob::default(), Failure { attempts: 0, reason, failed_ms: 0 })
                }
            };
            let (payload, mut headers) = (&job.content.payload, Vec::new());
            let shown = if selection.id.is_some() { payload.len() } else { PREVIEW_BYTES };
            job.content.headers.encode(&mut headers);
            listed.push(FailedJob {
                group: self.shared.rpc.lock().jobs.name_of(entry),
                topic: job.topic.to_string(),
                id,
                attempts: failure.attempts,
                reason: failure.reason,
                failed_ms: failure.failed_ms,
                bytes: payload.len(),
                payload: payload[..shown.min(payload.len())].into(),
                headers,
                keeper: self.shared.id().0,
            });
        }
        Ok(listed)
    }

    /// Returns the number of jobs that it was applied to.
    pub(super) async fn apply(&self, remedy: Remedy, selection: &Selection) -> io::Result<u64> {
        let (mut count, mut unlisted, mut bytes) = (0, Vec::new(), 0);
        for (entry, id, file) in self.select(selection) {
            let job = self.read(&file).await?.map(|(job, _)| job);
            let is_allowed = match &job {
                Some(job) => self.allows(&job.topic, true).await,
                None => remedy == Remedy::Discard,
            };
            bytes += job.as_ref().map_or(0, |job| job.content.bytes());
            let file = self.shared.rpc.change(|state, _| {
                let file = is_allowed.then(|| state.jobs.unlist(entry, id))??;
                if let Some(job) = job.filter(|_| remedy == Remedy::Retry) {
                    if !state.jobs.groups.is_alive(entry, unix_ms() / 1000) {
                        // Otherwise it would return to the list at once.
                        state.jobs.groups.adopt(entry, unix_ms() / 1000);
                    }
                    // A power failure may bring it back to the list, so it always has the mark.
                    state.jobs.push(entry, StoredJob { again: true, queued_ms: unix_ms(), ..job });
                }
                Some(file)
            });
            count += u64::from(file.is_some());
            unlisted.extend(file);
            if bytes >= BATCH_BYTES {
                self.remove(std::mem::take(&mut unlisted)).await?;
                bytes = 0;
            }
        }
        self.remove(unlisted).await?;
        self.shared.rpc.change(|state, now| state.review_at = now);
        Ok(count)
    }

    /// Removes the files of jobs, once those that are retried are safe in their queues.
    async fn remove(&self, files: Vec<FailedFile>) -> io::Result<()> {
        self.shared.rpc.confirm().await.map_err(io::Error::other)?;
        let remove = move || files.iter().try_for_each(FailedFile::remove);
        Disk::new(&self.shared.alarms).run(remove).await.map_err(io::Error::other)?
    }
}
