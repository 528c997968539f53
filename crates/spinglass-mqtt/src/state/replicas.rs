//! This agent's replicas of all persistent sessions of the fleet, including its own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::clock::Clock;
use crate::protocol::calls::Changes;
use crate::protocol::replica::{Checkpoint, Filters, Phase, Replica, ReplicaPage, Row};
use crate::protocol::wire::{ClientKey, RunId};

/// Beyond this much memory, further sessions of other agents are not replicated here.
const BYTES_MAX: usize = 256 << 20;
const PAGE_BYTES: usize = 256 << 10;

#[derive(Debug)]
struct Slot {
    replica: Replica,
    bytes: usize,
    /// The revision at which the slot was created or last announced, and that of its filters.
    revision: u64,
    filters_revision: u64,
    is_announced: bool,
    /// When the last earlier copy of the session expires. Until then the slot supersedes it.
    kept_until_ms: i64,
}

#[derive(Debug, Default)]
pub(super) struct Replicas {
    slots: BTreeMap<ClientKey, Slot>,
    by_revision: BTreeMap<u64, ClientKey>,
    /// For each run, the last checkpoint that applies to all of its sessions here.
    checkpoints: BTreeMap<RunId, Arc<Checkpoint>>,
    revision: u64,
    /// The revision of the last change that other agents have to fetch.
    announced: u64,
    bytes: usize,
}

/// Collects replicas, which share their checkpoints.
struct PageWriter {
    page: ReplicaPage,
    indices: BTreeMap<(RunId, u64), usize>,
}

impl PageWriter {
    fn new(clock: &Clock) -> Self {
        let (now_ms, wall_ms) = (clock.before(0), clock.wall_ms());
        let page = ReplicaPage { now_ms, wall_ms, ..ReplicaPage::default() };
        Self { page, indices: BTreeMap::new() }
    }

    fn index(&mut self, run: RunId, checkpoint: &Checkpoint) -> usize {
        *self.indices.entry((run, checkpoint.revision)).or_insert_with(|| {
            self.page.checkpoints.push(checkpoint.clone());
            self.page.checkpoints.len() - 1
        })
    }

    fn add(&mut self, client: ClientKey, replica: Replica, needs_filters: bool) {
        let checkpoint = self.index(replica.summary.owner.run, &replica.checkpoint);
        let filters = needs_filters.then(|| Filters::clone(&replica.filters));
        self.page.rows.push(Row { client, summary: replica.summary, filters, checkpoint });
    }

    fn complete(&mut self, run: RunId, checkpoint: &Checkpoint) {
        let index = self.index(run, checkpoint);
        self.page.complete.push((run, index));
    }
}

fn expires_ms(Replica { summary, .. }: &Replica, closed_ms: i64) -> i64 {
    summary.closed_ms.unwrap_or(closed_ms).saturating_add(i64::from(summary.expiry) * 1000)
}

fn bytes_of(Replica { summary, filters, .. }: &Replica) -> usize {
    let progress = &summary.progress;
    let entries = progress.backlog.len() + progress.ahead.len() + progress.open.len();
    let filters = filters.keys().map(|it| 64 + it.len()).sum::<usize>();
    2 * size_of::<Slot>() + 48 * (entries + progress.unreleased.len()) + filters
}

impl Replicas {
    pub(super) const fn announced(&self) -> u64 {
        self.announced
    }

    pub(super) const fn next_revision(&mut self) -> u64 {
        self.revision += 1;
        self.revision
    }

    /// The replica as it was received. Its checkpoint may be out of date.
    pub(super) fn peek(&self, client: ClientKey) -> Option<&Replica> {
        self.slots.get(&client).map(|it| &it.replica)
    }

    pub(super) fn get(&self, client: ClientKey) -> Option<Replica> {
        let mut replica = self.peek(client)?.clone();
        let latest = self.checkpoints.get(&replica.summary.owner.run);
        if let Some(latest) = latest.filter(|it| it.revision > replica.checkpoint.revision) {
            replica.checkpoint = Arc::clone(latest);
        }
        Some(replica)
    }

    /// The first message of a stream that a session at the stream's own agent may need.
    pub(super) fn first_needed_at_origin(&self, run: RunId) -> u64 {
        let mut first = u64::MAX;
        for (_, replica) in self.iter() {
            let owner = replica.summary.owner.run;
            if owner.0 == run.0 && replica.is_rebuildable() {
                let latest = self.checkpoints.get(&owner);
                let latest = latest.filter(|it| it.revision > replica.checkpoint.revision);
                first = first.min(replica.position_at(run, latest.unwrap_or(&replica.checkpoint)));
            }
        }
        first
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (ClientKey, &Replica)> {
        self.slots.iter().map(|(client, it)| (*client, &it.replica))
    }

    /// Merges a replica in. If it is `announced`, other agents will fetch the result.
    pub(super) fn merge(&mut self, client: ClientKey, new: Replica, announced: bool, now_ms: i64) {
        let replica = match self.get(client) {
            Some(old) => old.merge(new),
            None => new,
        };
        let (revision, bytes) = (self.next_revision(), bytes_of(&replica));
        let slot = self.slots.entry(client).or_insert_with(|| {
            self.by_revision.insert(revision, client);
            Slot {
                replica: Replica::default(),
                bytes: 0,
                revision,
                filters_revision: revision,
                is_announced: false,
                kept_until_ms: i64::MIN,
            }
        });
        let old = std::mem::replace(&mut slot.replica, replica);
        self.bytes = self.bytes - std::mem::replace(&mut slot.bytes, bytes) + bytes;
        slot.kept_until_ms = slot.kept_until_ms.max(expires_ms(&old, now_ms));
        if !Arc::ptr_eq(&old.filters, &slot.replica.filters)
            || old.summary.owner != slot.replica.summary.owner
        {
            slot.filters_revision = revision;
        }
        if announced {
            self.by_revision.remove(&std::mem::replace(&mut slot.revision, revision));
            self.by_revision.insert(revision, client);
            (slot.is_announced, self.announced) = (true, revision);
        }
    }

    /// Sets the checkpoint of this agent's own run, once all its sessions are merged in.
    pub(super) fn announce_checkpoint(&mut self, run: RunId, checkpoint: Arc<Checkpoint>) {
        self.announced = self.next_revision();
        self.checkpoints.insert(run, checkpoint);
    }

    pub(super) fn checkpoint(&self, run: RunId) -> Option<&Checkpoint> {
        self.checkpoints.get(&run).map(Arc::as_ref)
    }

    /// Returns the changes that this run has announced after the revision `since`, and the replicas
    /// of the owners that `is_forwarded` selects.
    pub(super) fn changes(
        &self,
        run: RunId,
        Changes { since, completed, .. }: Changes,
        is_forwarded: impl Fn(RunId) -> bool,
        clock: &Clock,
    ) -> ReplicaPage {
        let (mut writer, mut bytes) = (PageWriter::new(clock), 0);
        for (revision, client) in self.by_revision.range(since.saturating_add(1)..) {
            if bytes >= PAGE_BYTES {
                return ReplicaPage { revision: revision - 1, ..writer.page };
            }
            let slot = &self.slots[client];
            if slot.is_announced || is_forwarded(slot.replica.summary.owner.run) {
                bytes += slot.bytes;
                let needs_filters = slot.replica.summary.owner.run != run
                    || Some(slot.filters_revision) > completed;
                if let Some(it) = self.get(*client) {
                    writer.add(*client, it, needs_filters);
                }
            }
        }
        writer.complete(run, &self.checkpoints.get(&run).cloned().unwrap_or_default());
        ReplicaPage { revision: self.revision, ..writer.page }
    }

    pub(super) fn page_of(&self, client: ClientKey, clock: &Clock) -> ReplicaPage {
        let mut writer = PageWriter::new(clock);
        if let Some(it) = self.get(client) {
            writer.add(client, it, true);
        }
        writer.page
    }

    /// Returns the replicas of all runs but this one, whose sessions are saved whole.
    pub(super) fn snapshot(&self, own: RunId, clock: &Clock) -> ReplicaPage {
        let mut writer = PageWriter::new(clock);
        for (client, replica) in self.iter() {
            if replica.summary.owner.run != own || replica.summary.phase == Phase::Ended {
                writer.add(client, replica.clone(), true);
            }
        }
        let others = self.checkpoints.iter().filter(|(run, _)| **run != own);
        for (run, checkpoint) in others {
            writer.complete(*run, checkpoint);
        }
        writer.page
    }

    /// Merges a page that was written `age_ms` ago, or later. Returns whether all of it had room.
    pub(super) fn read(&mut self, page: ReplicaPage, age_ms: u64, clock: &Clock) -> bool {
        let checkpoints: Vec<_> = page.checkpoints.into_iter().map(Arc::new).collect();
        let age_of = |ms: i64| page.now_ms.saturating_sub(ms).try_into().unwrap_or(0_u64);
        let mut has_room = true;
        for Row { client, mut summary, filters, checkpoint } in page.rows {
            let Some(checkpoint) = checkpoints.get(checkpoint).cloned() else { continue };
            let old = self.peek(client);
            if old.is_none() && self.bytes > BYTES_MAX {
                has_room = false;
                continue;
            }
            let old = old.filter(|it| it.is_rebuildable());
            let has_same_filters =
                old.is_some_and(|it| it.summary.stamps.of_filters() == summary.stamps.of_filters());
            let filters = match (filters, old) {
                _ if summary.phase == Phase::Ended => Arc::default(),
                (_, Some(old)) if has_same_filters => Arc::clone(&old.filters),
                (Some(filters), _) => Arc::new(filters),
                (None, Some(old)) if old.summary.owner == summary.owner => Arc::clone(&old.filters),
                // Without its filters, its positions say nothing.
                (None, _) => {
                    summary.phase = Phase::Unreplicated;
                    Arc::default()
                }
            };
            let closed_age = summary.closed_ms.map(age_of);
            summary.closed_ms = closed_age.map(|it| clock.before(it.saturating_add(age_ms)));
            summary.owed_since_ms =
                clock.no_later_than(age_of(summary.owed_since_ms), page.wall_ms);
            summary.streams_since_ms =
                clock.no_later_than(age_of(summary.streams_since_ms), page.wall_ms);
            self.merge(client, Replica { summary, filters, checkpoint }, false, clock.before(0));
        }
        for (run, index) in page.complete {
            self.checkpoints.extend(checkpoints.get(index).map(|it| (run, Arc::clone(it))));
        }
        has_room
    }

    /// Whether a session has expired, if its owner was last seen at `seen_ms`.
    pub(super) fn has_expired(replica: &Replica, seen_ms: i64, now_ms: i64) -> bool {
        expires_ms(replica, seen_ms) <= now_ms
    }

    /// Drops what has expired. The clients of owners that `is_known` rejects count as disconnected.
    pub(super) fn expire(&mut self, is_known: impl Fn(RunId) -> bool, now_ms: i64) {
        let mut owners = BTreeSet::new();
        self.slots.retain(|_, slot| {
            let summary = &mut slot.replica.summary;
            if !is_known(summary.owner.run) {
                summary.closed_ms.get_or_insert(now_ms);
            }
            let is_kept = summary.closed_ms.is_none()
                || now_ms < slot.kept_until_ms.max(expires_ms(&slot.replica, now_ms));
            if is_kept {
                owners.insert(slot.replica.summary.owner.run);
            } else {
                self.by_revision.remove(&slot.revision);
                self.bytes -= slot.bytes;
            }
            is_kept
        });
        self.checkpoints.retain(|run, _| owners.contains(run));
    }

    pub(super) fn check_invariants(&self) {
        assert_eq!(self.bytes, self.slots.values().map(|it| it.bytes).sum::<usize>());
        assert_eq!(self.by_revision.len(), self.slots.len());
        assert!(self.by_revision.iter().all(|(it, client)| self.slots[client].revision == *it));
    }
}
