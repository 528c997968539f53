//! The periodic review of queues: the age of jobs and groups, alarms, and the figures for lists.

use std::collections::BTreeMap;
use std::time::Duration;

use spinglass_core::Instant;
use spinglass_node::alarms::Alarms;

use super::queue::{FAILED_MAX, Failing, Source};
use super::{Ending, Jobs, Phase, failure, unix_ms};
use crate::Alarm;
use crate::rpc::RpcError;
use crate::rpc::client::Client;
use crate::rpc::directory::{Entry, Notice, QueuePolicy};
use crate::rpc::report::{QueueGroup, Report, name_or_hash};

/// A row shows a vacancy after this many seconds, so that a worker's restart does not change it.
const NOTICE_AFTER: u64 = 2;
const NOTICES_MAX: usize = 16;
/// The alarm about a group without workers is raised after this many seconds if jobs wait, and
/// otherwise after half of the time that the group has left.
const VACANCY_ALARM_AFTER: u64 = 60;
const NAMES_MAX: usize = 3;

/// The text of each alarm that stands.
#[derive(Debug, Default)]
pub(super) struct Raised(BTreeMap<&'static str, String>);

impl Raised {
    /// Raises an alarm that names groups, or clears it if there are none.
    fn set(&mut self, alarms: &Alarms, kind: &'static str, groups: &[String], texts: [&str; 2]) {
        let [says, advice] = texts;
        let mut names: Vec<_> = groups.iter().take(NAMES_MAX).map(|it| format!("{it:?}")).collect();
        if groups.len() > NAMES_MAX {
            names.push("others".into());
        }
        let says = format!("{says}: {}", names.join(", "));
        if groups.is_empty() {
            if self.0.remove(kind).is_some() {
                alarms.clear(kind);
            }
        } else if self.0.insert(kind, says.clone()).as_ref() != Some(&says) {
            alarms.raise(Alarm::new(kind, says, advice));
        }
    }
}

impl Jobs {
    /// Makes the directory list the groups that have not ended, also those without workers.
    pub(in crate::rpc) fn update_groups(&mut self, client: &mut Client, is_starting: bool) {
        let now_ms = unix_ms();
        let now = now_ms / 1000;
        self.groups.observe(&client.directory, now);
        let in_use =
            |entry| self.queues.contains_key(&entry) || self.journal_backlogs.contains_key(&entry);
        for (entry, queue) in &self.queues {
            if entry.group.needs_claims() && (queue.has_jobs() || queue.failed_count() > 0) {
                self.groups.ensure(*entry, now);
            }
        }
        self.groups.apply(&mut client.directory, in_use, now);
        self.groups.update_coverage(self.new_backfill(is_starting), now_ms);
    }

    /// Moves jobs to the failed list that are too old, or whose group has ended.
    pub(in crate::rpc) fn expire(&mut self, client: &mut Client, now: Instant) {
        if !self.is_durable() {
            // Those that never outgrow memory have no rounds.
            self.drop_void_queues();
        }
        let now_ms = unix_ms();
        let oldest_ms = now_ms.saturating_sub(self.limits.age.as_millis() as u64);
        for (entry, queue) in &mut self.queues {
            if !entry.group.needs_claims() || self.phase != Phase::Running {
                continue;
            }
            let ending = self.groups.ending(*entry, now_ms / 1000);
            let reason = match ending {
                Some(Ending::Removed) => "its queue group was removed",
                Some(Ending::Expired) => "its queue group has had no worker for the history's age",
                None => "no worker has taken it within the history's age",
            };
            let is_over = |client: &Client, job: &super::StoredJob| {
                job.queued_ms < oldest_ms
                    || ending.is_some() && client.waiting_for(&job.topic, entry.group).is_none()
            };
            let over = queue.active().take_while(|it| is_over(client, &it.job));
            let over: Vec<_> = over.map(|it| (it.call, it.job.sequence)).collect();
            let mut over = over.into_iter();
            while queue.may_fail() {
                let (job, progress) = if let Some((call, sequence)) = over.next() {
                    if client.is_begun(call) {
                        continue;
                    }
                    let Some((_, progress)) = client.withdraw(call, now) else { continue };
                    self.calls.remove(&call);
                    let Some(job) = queue.deactivate(sequence) else { continue };
                    (job, progress)
                } else if queue.peek().is_some_and(|job| is_over(client, job))
                    && let Some(taken) = queue.take()
                {
                    taken
                } else {
                    break;
                };
                self.tally.count(&job, Err(&RpcError::NoResponders));
                queue.fail(Failing {
                    job,
                    failure: failure(reason, progress),
                    source: Source::Log,
                });
            }
        }
    }

    fn has_backlog(&self, entry: Entry) -> bool {
        self.queues.get(&entry).is_some_and(|queue| queue.has_jobs() && !queue.is_staffed)
            || self.journal_backlogs.get(&entry).is_some_and(|backlog| backlog.jobs > 0)
    }

    /// The vacancies and removals that this member's row shows.
    pub(in crate::rpc) fn notices(&self) -> Vec<Notice> {
        let (now, mut notices) = (unix_ms() / 1000, Vec::new());
        for (entry, group) in self.groups.iter() {
            let is_shown = match self.groups.ending(entry, now) {
                Some(Ending::Removed) => group.is_own(),
                Some(Ending::Expired) => false,
                None => {
                    group.vacancy(now).is_some_and(|seconds| seconds >= NOTICE_AFTER)
                        && (group.is_own() || self.has_backlog(entry))
                }
            };
            if is_shown {
                notices.extend(self.groups.notice(entry));
            }
        }
        notices.sort_by_key(|it| std::cmp::Reverse(it.staffed_at.max(it.removed_at)));
        notices.truncate(NOTICES_MAX);
        notices
    }

    pub(in crate::rpc) fn name_of(&self, entry: Entry) -> String {
        name_or_hash(self.groups.get(entry).map_or("", |group| &group.name), entry)
    }

    pub(in crate::rpc) fn raise_alarms(&mut self, alarms: &Alarms) {
        let now = unix_ms() / 1000;
        let (mut failed, mut full, mut vacant) = (Vec::new(), Vec::new(), Vec::new());
        for (entry, queue) in self.queues.iter().filter(|(entry, _)| entry.group.needs_claims()) {
            if queue.failed_count() > 0 {
                failed.push(self.name_of(*entry));
            }
            let holds_publishers = entry.group.policy == QueuePolicy::Persistent;
            if holds_publishers && (queue.is_failed_list_full() || self.lacks_space(queue)) {
                full.push(self.name_of(*entry));
            }
        }
        let half = self.limits.age.as_secs() / 2;
        for (entry, group) in self.groups.iter() {
            let vacancy = group.vacancy(now).filter(|_| self.groups.ending(entry, now).is_none());
            let is_due = |seconds| match self.has_backlog(entry) {
                true => seconds >= half.min(VACANCY_ALARM_AFTER),
                false => seconds >= half && group.is_own(),
            };
            if vacancy.is_some_and(is_due) {
                vacant.push(self.name_of(entry));
            }
        }
        let advice = "see `spinglass queues failed`, and retry or discard them";
        let says = "jobs of this member are on the failed lists of queue groups";
        self.alarms.set(alarms, "jobs_failed", &failed, [says, advice]);
        let says = format!(
            "publishers wait, since jobs fill their share of the disk or {FAILED_MAX} have failed, \
             in the queue groups"
        );
        let advice = "add workers, retry or discard the failed jobs, or raise --history-max";
        self.alarms.set(alarms, "queue_full", &full, [&says, advice]);
        let says = "queue groups have no worker, and end after the history's age";
        let advice = "start a worker, or run `spinglass queues remove GROUP`";
        self.alarms.set(alarms, "queue_without_workers", &vacant, [says, advice]);
        if std::mem::take(&mut self.has_damage) {
            let says = format!("files of jobs in {} are damaged", self.folder.path().display());
            let advice = "check the disk. The intact jobs go on, and others may be lost";
            alarms.raise(Alarm::new("file_damaged", says, advice).loss());
        }
    }

    /// This member's jobs, and the vacant groups that it shows. Names are empty if unknown.
    pub(in crate::rpc) fn report(&mut self, client: &Client) -> Report {
        let (mut report, now_ms) = (Report::new(), unix_ms());
        let age = |queued_ms: u64| Duration::from_millis(now_ms.saturating_sub(queued_ms));
        let count = |group: &mut QueueGroup, call| match client.is_begun(call) {
            true => group.running += 1,
            false => group.waiting += 1,
        };
        for (entry, queue) in &mut self.queues {
            if *entry == Entry::UNROUTED || !queue.has_jobs() && queue.failed_count() == 0 {
                continue;
            }
            let group = report.entry(*entry).or_default();
            (group.waiting, group.failed) = (queue.unread(), queue.failed_count() as u64);
            group.oldest = queue.oldest_ms().map_or_default(age);
            group.topic = queue.peek().map_or_default(|job| job.topic.to_string());
            for active in queue.active() {
                count(group, active.call);
                if group.topic.is_empty() {
                    group.topic = active.job.topic.to_string();
                }
            }
        }
        for (entry, backlog) in &self.journal_backlogs {
            let group = report.entry(*entry).or_default();
            group.waiting += backlog.jobs;
            group.oldest = group.oldest.max(backlog.oldest_ms.map_or_default(age));
        }
        for (call, borrowed) in &self.borrowed {
            let group = report.entry(borrowed.entry).or_default();
            count(group, *call);
            group.oldest = group.oldest.max(age(borrowed.job.queued_ms));
        }
        for (entry, group) in self.groups.iter() {
            let is_vacant = group.vacancy(now_ms / 1000).is_some();
            let ending = self.groups.ending(entry, now_ms / 1000);
            if group.is_own() && is_vacant && ending != Some(Ending::Expired) {
                report.entry(entry).or_default().is_removed = ending.is_some();
            }
        }
        report
    }

    /// Whether other members should ask this one for its report.
    pub(in crate::rpc) fn has_news(&mut self, age: Duration) -> bool {
        let before = unix_ms().saturating_sub(age.as_millis() as u64);
        let mut queues = self.queues.iter_mut().filter(|(entry, _)| **entry != Entry::UNROUTED);
        !self.journal_backlogs.is_empty()
            || queues.any(|(_, it)| {
                it.failed_count() > 0 || it.oldest_ms().is_some_and(|it| it <= before)
            })
    }

    /// Whether a later process of this member would find jobs.
    pub(in crate::rpc) fn has_saved_jobs(&self) -> bool {
        self.is_durable() && self.queues.values().any(|it| it.has_jobs() || it.failed_count() > 0)
    }

    /// The groups that have or just had jobs, and whose names this member does not know.
    pub(in crate::rpc) fn take_unnamed(&mut self) -> Vec<Entry> {
        let mut used = std::mem::take(&mut self.newly_used);
        used.extend(self.queues.keys());
        let is_unnamed =
            |entry: &Entry| self.groups.get(*entry).is_some_and(|it| it.name.is_empty());
        used.into_iter().filter(is_unnamed).collect()
    }
}
