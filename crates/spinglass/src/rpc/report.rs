//! One member's part of the fleet's queue groups: its workers, and the jobs that it has published.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_core::{Driver, Now};

use super::directory::{BACKLOG_ATTRIBUTE, Backlog, Entry};
use super::service::{Shared, State};
use crate::{Name, Value};

/// A member's row shows that it has a job of this age.
const BACKLOG_AGE: Duration = Duration::from_secs(2);

/// A queue group on one topic or pattern.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueGroup {
    /// The group's name, or its hash behind `#` if no member that knows it has answered.
    pub name: String,
    /// The topic or pattern of its workers, or else the topic of one of its jobs.
    pub topic: String,
    /// Whether its jobs lie in a journal.
    pub is_durable: bool,
    /// The number of its workers.
    pub workers: u64,
    /// The number of its jobs that no worker has begun.
    pub waiting: u64,
    /// The number of those that a worker may have begun.
    pub running: u64,
    /// The length of its failed list.
    pub failed: u64,
    /// The age of the oldest job that is waiting or running.
    pub oldest: Duration,
    /// Whether a member knows that it was removed. It then shows only with workers or jobs.
    pub is_removed: bool,
}

impl QueueGroup {
    /// The number of its jobs that are waiting or running.
    #[must_use]
    pub const fn backlog(&self) -> u64 {
        self.waiting.saturating_add(self.running)
    }

    pub(super) const fn is_gone(&self) -> bool {
        self.is_removed && self.workers == 0 && self.backlog() == 0 && self.failed == 0
    }

    fn add(&mut self, other: Self) {
        if self.name.is_empty() {
            (self.name, self.topic) = (other.name, other.topic);
        }
        self.workers = self.workers.saturating_add(other.workers);
        self.waiting = self.waiting.saturating_add(other.waiting);
        self.running = self.running.saturating_add(other.running);
        self.failed = self.failed.saturating_add(other.failed);
        self.oldest = self.oldest.max(other.oldest);
        self.is_removed |= other.is_removed;
    }
}

/// A group's name is empty if it is not known.
pub(super) type Report = BTreeMap<Entry, QueueGroup>;

pub(super) fn name_or_hash(name: &str, entry: Entry) -> String {
    if name.is_empty() { format!("#{:08x}", entry.group.encode()) } else { name.into() }
}

/// Adds reports up, and names every group.
pub(super) fn sum(reports: impl IntoIterator<Item = Report>) -> Report {
    let mut all = Report::new();
    for (entry, group) in reports.into_iter().flatten() {
        all.entry(entry).or_default().add(group);
    }
    for (entry, group) in &mut all {
        (group.name, group.is_durable) = (name_or_hash(&group.name, *entry), entry.is_durable());
    }
    all
}

pub(super) fn sorted(report: Report) -> Vec<QueueGroup> {
    let mut groups: Vec<_> = report.into_values().filter(|it| !it.is_gone()).collect();
    groups.sort_by(|a, b| (&a.name, &a.topic).cmp(&(&b.name, &b.topic)));
    groups
}

impl State {
    pub(super) fn report(&mut self) -> Report {
        let mut report = self.jobs.report(&self.endpoint.client);
        for (entry, group) in &mut report {
            if let Some(known) = self.jobs.groups.get(*entry).filter(|it| !it.name.is_empty()) {
                (group.name, group.topic) = (known.name.clone(), known.topic.clone());
            }
        }
        for (entry, name, topics) in self.endpoint.server.queue_workers() {
            let group = report.entry(entry).or_default();
            (group.name, group.topic) = (name.into(), topics.into());
            group.workers += 1;
        }
        report
    }

    /// Shows in this member's row whether it has something to report, and its notices.
    pub(super) fn advertise_backlog(&mut self, shared: &Shared, driver: &mut Driver, now: Now) {
        let (id, notices) = (driver.node().id(), self.jobs.notices());
        let has_jobs = self.jobs.has_news(BACKLOG_AGE);
        let has_saved_jobs = has_jobs && self.jobs.has_saved_jobs();
        let has_news = !notices.is_empty() || has_jobs;
        let value =
            if has_news { Backlog::encode(id, has_saved_jobs, &notices) } else { Value::Null };
        if value == self.shown_backlog {
            return;
        }
        let mut show = |value| {
            let attribute = Name::new(BACKLOG_ATTRIBUTE).map(|name| (name, value));
            driver.set_attributes(now, attribute.as_slice()).is_ok()
        };
        // If the row is full, the notices go first. Then only this member shows its jobs.
        self.has_notices = show(value.clone()) && !notices.is_empty();
        if !self.has_notices && !notices.is_empty() {
            show(Backlog::encode(id, has_saved_jobs, &[]));
        }
        self.shown_backlog = value;
        self.update_marker(shared);
    }

    /// Frees the room that the notices take in the row. The next review shows them if they fit.
    pub(super) fn hide_notices(&mut self, driver: &mut Driver, now: Now) {
        let has_saved_jobs = self.jobs.has_news(BACKLOG_AGE) && self.jobs.has_saved_jobs();
        let value = Backlog::encode(driver.node().id(), has_saved_jobs, &[]);
        let attribute = Name::new(BACKLOG_ATTRIBUTE).map(|name| (name, value.clone()));
        if driver.set_attributes(now, attribute.as_slice()).is_ok() {
            (self.shown_backlog, self.has_notices) = (value, false);
        }
    }
}
