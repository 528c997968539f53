//! The queue groups that a member knows, also while they have no worker.
//!
//! A member remembers each group that it has seen. Those that have served or removed a group, or
//! have jobs for it, show its vacancy in their rows as a *notice*, so that newcomers learn of it.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::coverage::{Backfill, Coverage, End};
use super::record;
use crate::rpc::directory::{Directory, Entry, GROUPS_MAX, Notice};
use crate::rpc::endpoint::Remote;

/// A worker that is still seen this many seconds after its group's removal has opened it again.
const REOPENED_AFTER: u64 = 120;

/// Times are since 1970, in seconds unless their names say otherwise.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::rpc) struct Group {
    /// Empty until a member that knows it has answered.
    pub(in crate::rpc) name: String,
    pub(in crate::rpc) topic: String,
    /// `None` while it has workers.
    vacant_since: Option<u64>,
    /// The last time at which it certainly had a worker.
    staffed_at: u64,
    /// When it last got a worker after having none. It has ended if its removal is later. The end
    /// of a worker cannot decide that, since a member that is cut off notices it late.
    opened_at: u64,
    removed_at: u64,
    /// Whether this member has served or removed it.
    is_own: bool,
    /// When this member learned of it, or its own first worker was ready.
    known_ms: u64,
    /// When it began, according to other members.
    reported_ms: Option<u64>,
    coverage: Coverage,
    /// Whether it has a worker in this region, whose end is noticed at once.
    #[serde(skip)]
    is_near: bool,
    /// A member that has shown a notice about it, and may know its name.
    #[serde(skip)]
    pub(in crate::rpc) witness: Option<Remote>,
}

/// The reason why a group gets no more jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::rpc) enum Ending {
    Removed,
    Expired,
}

impl Group {
    pub(in crate::rpc) const fn is_own(&self) -> bool {
        self.is_own
    }

    pub(in crate::rpc) const fn known_ms(&self) -> u64 {
        self.known_ms
    }

    pub(in crate::rpc) fn began_ms(&self) -> u64 {
        self.reported_ms.map_or(self.known_ms, |reported| reported.min(self.known_ms))
    }

    pub(in crate::rpc) const fn coverage(&self) -> Coverage {
        self.coverage
    }

    fn open(&mut self, now: u64) {
        (self.staffed_at, self.opened_at) = (now, now.max(self.removed_at.saturating_add(1)));
    }

    /// The seconds for which it has had no worker.
    pub(super) fn vacancy(&self, now: u64) -> Option<u64> {
        self.vacant_since.map(|since| now.saturating_sub(since))
    }
}

#[derive(Debug, Default)]
pub(in crate::rpc) struct Groups {
    all: BTreeMap<Entry, Group>,
    /// A group ends after this many seconds without a worker.
    age: u64,
    /// Messages until this time may have gone to groups that this member has not remembered.
    unknown_until_ms: u64,
    /// Whether the file lacks a change.
    pub(super) is_dirty: bool,
}

impl Groups {
    pub(super) fn new(age: u64) -> Self {
        Self { age, ..Self::default() }
    }

    /// Reads the file. Returns whether it is intact.
    pub(super) fn load(&mut self, file: &Bytes, now: u64) -> bool {
        let parse = |body: Bytes| postcard::from_bytes::<Vec<(Entry, Group)>>(&body).ok();
        let Some(all) = record::record_of(file).and_then(parse) else {
            self.unknown_until_ms = now * 1000;
            return false;
        };
        for (entry, mut group) in all {
            group.vacant_since.get_or_insert(now);
            if let Coverage::Partial(Backfill { end: end @ End::Open, .. }) = &mut group.coverage {
                *end = End::ProcessStart;
            }
            self.all.insert(entry, group);
        }
        true
    }

    pub(super) fn to_file(&self) -> Vec<u8> {
        record::file_of(&[&record::to_bytes(&Vec::from_iter(&self.all))])
    }

    pub(in crate::rpc) fn get(&self, entry: Entry) -> Option<&Group> {
        self.all.get(&entry)
    }

    pub(in crate::rpc) fn iter(&self) -> impl Iterator<Item = (Entry, &Group)> {
        self.all.iter().map(|(entry, group)| (*entry, group))
    }

    /// Changes a group, and adds it as one that has been vacant since `since` if it is unknown.
    fn update(&mut self, entry: Entry, since: u64, change: impl FnOnce(&mut Group)) {
        if self.all.len() >= GROUPS_MAX && !self.all.contains_key(&entry) {
            self.unknown_until_ms = self.unknown_until_ms.max(since.saturating_mul(1000));
            return;
        }
        let before = self.all.get(&entry).cloned();
        // Without a known removal, any opening is later than that.
        let new = || Group {
            vacant_since: Some(since),
            staffed_at: since,
            opened_at: 1,
            ..Group::default()
        };
        let group = self.all.entry(entry).or_insert_with(new);
        change(group);
        self.is_dirty |= before.as_ref() != Some(group);
    }

    pub(super) fn ensure(&mut self, entry: Entry, now: u64) {
        if !self.all.contains_key(&entry) {
            self.update(entry, now, |_| ());
        }
    }

    pub(in crate::rpc) fn name(&mut self, entry: Entry, name: &str, topic: &str) {
        if self.all.contains_key(&entry) {
            self.update(entry, 0, |group| (group.name, group.topic) = (name.into(), topic.into()));
        }
    }

    /// Notes that the group's first worker is ready, so that nothing earlier is owed to it.
    pub(in crate::rpc) fn begin(&mut self, entry: Entry, now_ms: u64) {
        self.update(entry, now_ms / 1000, |group| group.known_ms = now_ms);
    }

    pub(in crate::rpc) fn report_beginning(&mut self, entry: Entry, began_ms: u64) {
        if self.all.contains_key(&entry) {
            self.update(entry, 0, |group| group.reported_ms = Some(began_ms));
        }
    }

    pub(in crate::rpc) fn set_coverage(&mut self, entry: Entry, coverage: Coverage) {
        if self.all.contains_key(&entry) {
            self.update(entry, 0, |group| group.coverage = coverage);
        }
    }

    /// Notes which groups get this member's messages from now on. `new` is the backfill for those
    /// that have not until now.
    pub(super) fn update_coverage(&mut self, new: Backfill, now_ms: u64) {
        let entries: Vec<Entry> = self.all.keys().copied().filter(|it| !it.is_durable()).collect();
        let unknown_until_ms = self.unknown_until_ms;
        for entry in entries {
            let is_alive = self.is_alive(entry, now_ms / 1000);
            let Some(group) = self.all.get_mut(&entry) else { continue };
            group.coverage = match (group.coverage, is_alive) {
                (Coverage::None { since_ms }, true) => {
                    (group.known_ms, group.reported_ms) = (now_ms, None);
                    Coverage::Partial(Backfill { floor_ms: since_ms.max(unknown_until_ms), ..new })
                }
                (Coverage::Partial(_) | Coverage::Whole, false) => {
                    Coverage::None { since_ms: now_ms }
                }
                _ => continue,
            };
            self.is_dirty = true;
        }
    }

    pub(in crate::rpc) fn own(&mut self, entry: Entry, now: u64) {
        self.update(entry, now, |group| group.is_own = true);
    }

    /// Owns a group that is wanted now, whether or not it has ended before.
    pub(in crate::rpc) fn adopt(&mut self, entry: Entry, now: u64) {
        self.update(entry, now, |group| {
            group.open(now);
            group.is_own = true;
            group.vacant_since = group.vacant_since.map(|_| now);
        });
    }

    pub(in crate::rpc) fn remove(&mut self, entry: Entry, now: u64) {
        self.update(entry, now, |group| {
            // Other members have first seen its worker a little earlier or later than this one.
            group.removed_at = now.max(group.opened_at).saturating_add(1);
            group.is_own = true;
        });
    }

    pub(in crate::rpc) fn learn(&mut self, notice: Notice, now: u64) {
        let Notice { entry, staffed_at, opened_at, removed_at, source } = notice;
        if now < staffed_at.max(removed_at).saturating_add(self.age) {
            self.update(entry, staffed_at, |group| {
                group.vacant_since = group.vacant_since.map(|since| since.max(staffed_at));
                group.staffed_at = group.staffed_at.max(staffed_at);
                group.opened_at = group.opened_at.max(opened_at);
                group.removed_at = group.removed_at.max(removed_at);
            });
            self.all.entry(entry).and_modify(|group| group.witness = source);
        }
    }

    /// Notes which groups have workers now.
    pub(in crate::rpc) fn observe(&mut self, directory: &Directory, now: u64) {
        let staffed: BTreeMap<Entry, bool> = directory.staffed_groups().collect();
        for (entry, is_near) in &staffed {
            self.update(*entry, now, |group| {
                let has_outlived_removal = group.removed_at >= group.opened_at
                    && now > group.removed_at.saturating_add(REOPENED_AFTER);
                if group.vacant_since.take().is_some() || has_outlived_removal {
                    group.open(now);
                }
                group.is_near = *is_near;
            });
        }
        for (entry, group) in &mut self.all {
            if group.vacant_since.is_none() && !staffed.contains_key(entry) {
                if std::mem::take(&mut group.is_near) {
                    group.staffed_at = now;
                }
                (group.vacant_since, self.is_dirty) = (Some(now), true);
            }
        }
    }

    pub(in crate::rpc) fn ending(&self, entry: Entry, now: u64) -> Option<Ending> {
        let group = self.all.get(&entry)?;
        let vacancy = group.vacancy(now)?;
        if group.removed_at >= group.opened_at {
            Some(Ending::Removed)
        } else {
            // A journal keeps the jobs of a durable group until an operator removes it.
            (vacancy >= self.age && !entry.is_durable()).then_some(Ending::Expired)
        }
    }

    pub(in crate::rpc) fn is_alive(&self, entry: Entry, now: u64) -> bool {
        self.all.contains_key(&entry) && self.ending(entry, now).is_none()
    }

    pub(super) fn notice(&self, entry: Entry) -> Option<Notice> {
        let Group { staffed_at, opened_at, removed_at, .. } = *self.all.get(&entry)?;
        Some(Notice { entry, staffed_at, opened_at, removed_at, source: None })
    }

    /// Makes the directory list the groups that have not ended, and forgets those that ended long
    /// ago and are not `in_use`.
    pub(super) fn apply(
        &mut self,
        directory: &mut Directory,
        in_use: impl Fn(Entry) -> bool,
        now: u64,
    ) {
        let unknown = directory.vacant_groups().filter(|entry| !self.all.contains_key(entry));
        let mut forgotten: Vec<_> = unknown.collect();
        for (entry, group) in &self.all {
            directory.set_remembered(*entry, self.ending(*entry, now).is_none());
            let last = group.vacant_since.map(|since| since.max(group.removed_at));
            if last.is_some_and(|last| now >= last.saturating_add(self.age)) && !in_use(*entry) {
                forgotten.push(*entry);
            }
        }
        for entry in forgotten {
            directory.set_remembered(entry, false);
            self.all.remove(&entry);
            self.is_dirty = true;
        }
    }
}
