//! The task that does the disk operations of all queues, in rounds.

use std::io;
use std::panic::AssertUnwindSafe;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use spinglass_core::Instant;
use spinglass_node::env::{self, fs, shared_file};
use spinglass_node::storage::{Disk, advice_for};
use tokio::sync::watch;

use super::queue::{Queue, Round, Terms};
use super::{Jobs, Phase, Urgency, files};
use crate::Alarm;
use crate::rpc::client::Client;
use crate::rpc::directory::Entry;
use crate::rpc::service::{Service, Shared};

const ALARM: &str = "queue_disk";
/// A job that nobody waits for is synced after this time.
const DELAY: Duration = Duration::from_millis(100);
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// A caller gives up after this time, as for the history.
const CONFIRM_WITHIN: Duration = Duration::from_secs(10);

/// The channels to and from the task. They guard no data, so handles stay safe to unwind.
#[derive(Debug, Default)]
pub(in crate::rpc) struct Signals {
    urgency: AssertUnwindSafe<watch::Sender<Urgency>>,
    outcome: AssertUnwindSafe<watch::Sender<Outcome>>,
}

/// The result of the last round.
#[derive(Debug, Clone, Default)]
struct Outcome {
    revision: u64,
    error: Option<String>,
}

#[derive(Debug)]
struct Plan {
    revision: u64,
    groups: Option<(PathBuf, Vec<u8>)>,
    rounds: Vec<(Entry, Round)>,
    imported: Option<PathBuf>,
    folder: PathBuf,
    free_bytes: Option<u64>,
}

impl Plan {
    const fn is_empty(&self) -> bool {
        self.groups.is_none() && self.rounds.is_empty() && self.imported.is_none()
    }

    fn run(&mut self) -> io::Result<()> {
        let mut result = Ok(());
        for (entry, round) in &mut self.rounds {
            // A routed message may leave its first queue only once it is safe in the others.
            if result.is_ok() || *entry != Entry::UNROUTED {
                let own = round.run();
                result = result.and(own);
            }
        }
        self.free_bytes = shared_file::free_bytes(&self.folder).ok();
        result?;
        if let Some((path, file)) = &self.groups {
            files::replace(path, file)?;
        }
        self.imported.as_deref().map_or(Ok(()), fs::remove)
    }
}

impl Jobs {
    fn urgency(&mut self, now: Instant) -> Urgency {
        if self.awaited > self.written || self.imported.is_some() {
            return Urgency::Now;
        } else if self.phase == Phase::Closed {
            return Urgency::Never;
        }
        let groups = (self.groups.is_dirty && self.is_durable()).then_some(Urgency::Soon);
        let queues = self.queues.values_mut().map(|queue| queue.urgency(now));
        queues.chain(groups).max().unwrap_or_default()
    }

    fn plan(&mut self, client: &Client, now: Instant) -> Plan {
        let (folder, is_importing) = (&self.folder, self.imported.is_some());
        let (segment_bytes, is_closed) = (self.segment_bytes(), self.phase == Phase::Closed);
        let terms = Terms { folder, client, segment_bytes, is_closed, is_importing, now };
        // The unrouted queue has the lowest key.
        let rounds =
            self.queues.iter_mut().rev().map(|(entry, it)| (*entry, it.plan(*entry, terms)));
        let rounds = rounds.filter(|(_, round)| !round.is_empty()).collect();
        let has_groups = std::mem::take(&mut self.groups.is_dirty) && folder.is_durable();
        Plan {
            revision: self.revision,
            groups: has_groups.then(|| (folder.groups_path(), self.groups.to_file())),
            rounds,
            imported: self.imported.clone(),
            folder: folder.path(),
            free_bytes: None,
        }
    }

    fn complete(&mut self, plan: Plan, is_whole: bool) {
        for (entry, round) in plan.rounds {
            self.has_damage |= self.queue(entry).complete(round);
        }
        if is_whole {
            (self.written, self.imported) = (plan.revision, None);
        } else {
            self.groups.is_dirty |= plan.groups.is_some();
        }
        self.disk_bytes = self.queues.values().map(Queue::disk_bytes).sum();
        if let Some(free) = plan.free_bytes {
            let share = free.saturating_add(self.disk_bytes) / self.limits.disk_part();
            self.bytes_max = self.limits.bytes().min(share);
        }
        self.drop_void_queues();
    }
}

impl Service {
    /// Wakes the task if the queues need it sooner than it knows.
    pub(in crate::rpc) fn request_round(&self, jobs: &mut Jobs, now: Instant) {
        let new = jobs.urgency(now);
        self.signals.urgency.send_if_modified(|known| {
            let is_sooner = new > *known;
            *known = new.max(*known);
            is_sooner
        });
    }

    /// Waits until all jobs so far are synced. A node without a folder promises nothing.
    ///
    /// # Errors
    /// A text for the operator, if the disk fails or hangs. The writes are still tried.
    pub(crate) async fn confirm(&self) -> Result<(), String> {
        let mut outcomes = self.signals.outcome.subscribe();
        let revision = {
            let jobs = &mut self.lock().jobs;
            if !jobs.is_durable() || jobs.written >= jobs.revision {
                return Ok(());
            }
            jobs.awaited = jobs.revision;
            self.request_round(jobs, self.clock.monotonic());
            jobs.revision
        };
        let attempted = outcomes.wait_for(|outcome| outcome.revision >= revision);
        match env::timeout(CONFIRM_WITHIN, attempted).await {
            Some(Ok(outcome)) => outcome.error.clone().map_or(Ok(()), Err),
            Some(Err(_)) | None => Err("the jobs are not synced yet: check the disk".into()),
        }
    }
}

pub(in crate::rpc) async fn run(shared: Arc<Shared>) {
    let (service, disk) = (&shared.rpc, Disk::new(&shared.alarms));
    let mut urgency = service.signals.urgency.subscribe();
    loop {
        // The service holds the sender.
        let _ = urgency.wait_for(|it| *it > Urgency::Never).await;
        env::timeout(DELAY, urgency.wait_for(|it| *it == Urgency::Now)).await;
        let mut plan = {
            let state = &mut *service.lock();
            service.signals.urgency.send_replace(Urgency::Never);
            state.jobs.plan(&state.endpoint.client, service.clock.monotonic())
        };
        let (plan, result) = if plan.is_empty() {
            (plan, Ok(()))
        } else {
            let run = move || {
                let result = plan.run();
                (plan, result)
            };
            let Ok(ran) = disk.run(run).await else { return };
            ran
        };
        let alarm = result.err().map(|error| {
            let says =
                format!("the jobs in {} can't be written or read: {error}", plan.folder.display());
            Alarm::new(ALARM, says, advice_for(&error))
        });
        let error = alarm.as_ref().map(|alarm| format!("{}; {}", alarm.says, alarm.advice));
        let outcome = Outcome { revision: plan.revision, error };
        service.change(|state, now| {
            state.jobs.complete(plan, alarm.is_none());
            service.request_round(&mut state.jobs, now);
        });
        let former = service.signals.outcome.send_replace(outcome);
        if let Some(alarm) = alarm {
            shared.alarms.raise(alarm);
            env::sleep(RETRY_AFTER).await;
        } else if former.error.is_some() {
            shared.alarms.clear(ALARM);
        }
    }
}
