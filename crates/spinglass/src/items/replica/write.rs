//! This member's writes: values, tombstones and checkpoints.

use std::sync::Arc;

use spinglass_core::Draft;
use spinglass_core::table::Row;

use super::records::Records;
use super::{Limits, Now, Replica, Source, SourceId};
use crate::items::record::{Header, Record};
use crate::items::saved::SavedSource;
use crate::items::{ItemError, TTL_MAX};

/// How long a restarted publisher postpones compaction, to learn of its earlier records from other
/// replicas.
const RECOVERY_MS: u64 = 15_000;

impl Source {
    /// Whether expired and deleted records use enough memory to justify compaction. Waits until
    /// items from before a restart are recovered, since a checkpoint drops unknown ones.
    pub(super) fn wants_checkpoint(&self, limits: &Limits, now: Now) -> bool {
        self.records.dead.cost > limits.garbage_bytes.max(self.records.live.cost / 2)
            && now.ms >= self.recovering_until
            && self.fetch.as_ref().is_none_or(|fetch| fetch.is_fruitless())
    }
}

impl Replica {
    /// Delays compaction by `RECOVERY_MS`. Called while this member is partitioned, and so may lack
    /// some of its own earlier records.
    pub(in crate::items) fn postpone_checkpoints(&mut self, now: Now) {
        for source in self.sources.values_mut() {
            source.recovering_until = now.ms + RECOVERY_MS;
        }
    }

    /// Creates or replaces an item.
    pub(in crate::items) fn put(
        &mut self,
        topic: &str,
        key: &str,
        value: &Draft,
        ttl_ms: u64,
        now: Now,
    ) -> Result<(), ItemError> {
        let id = self.open(topic, now)?;
        let record =
            self.sign(&id, key, &value.headers, &value.payload, now.wall_ms + ttl_ms, now)?;
        let records = &self.sources[&id].records;
        let old = records.get(key).filter(|old| records.is_live(old));
        let growth = record.content_bytes().saturating_sub(old.map_or(0, |it| it.content_bytes()));
        if old.is_none() && records.live.count >= self.limits.items
            || growth > 0 && records.live.content_bytes + growth > self.limits.content_bytes
        {
            return Err(ItemError::Quota);
        }
        let growth = record.cost().saturating_sub(records.cost_replaced_by(&record));
        if growth > 0 && self.bytes + growth > self.limits.index_bytes {
            return Err(ItemError::Full);
        }
        self.commit(&id, record);
        Ok(())
    }

    /// Deletes an item, and returns whether it was live here. Always writes a tombstone, since the
    /// item may date from before a restart.
    pub(in crate::items) fn delete(
        &mut self,
        topic: &str,
        key: &str,
        now: Now,
    ) -> Result<bool, ItemError> {
        let id = self.open(topic, now)?;
        let records = &self.sources[&id].records;
        let was_live = records.get(key).is_some_and(|old| records.is_live(old));
        let tombstone = self.sign(&id, key, &Row::empty(), &[], 0, now)?;
        self.commit(&id, tombstone);
        Ok(was_live)
    }

    /// Takes back the records of an earlier run. If that had another key, the live ones are signed
    /// anew, with their dates.
    pub(in crate::items) fn restore(
        &mut self,
        saved: SavedSource,
        now: Now,
    ) -> Result<(), ItemError> {
        let mut records = Records::default();
        records.set_clock(now.wall_ms, &mut |_, _| ());
        for record in saved.records {
            if records.is_new(&record) {
                records.merge(record, &mut |_, _| ());
            }
        }
        let id = self.open(&saved.id.0, now)?;
        if id == saved.id {
            for record in records.all() {
                if self.sources[&id].records.is_new(record) {
                    self.merge_own(&id, Arc::clone(record));
                }
            }
            return Ok(());
        }
        for old in records.live_records() {
            let Header { written_ms, expires_ms, .. } = old.header;
            let (fields, then) = (old.fields(), Now { wall_ms: written_ms, ..now });
            let record = self.sign(&id, &old.key, &fields, old.payload(), expires_ms, then)?;
            self.commit(&id, record);
        }
        Ok(())
    }

    /// Creates this member's record set for `topic` if needed, expires its items, and compacts it
    /// if it holds too many dead records.
    fn open(&mut self, topic: &str, now: Now) -> Result<SourceId, ItemError> {
        let id = (topic.into(), self.id());
        self.admit(&id);
        let source = self.sources.get_mut(&id).ok_or(ItemError::Full)?;
        if source.author.is_none() {
            source.author = Some(self.local.author.clone());
            source.recovering_until = now.ms + RECOVERY_MS;
        }
        source.set_clock(&id.0, now.wall_ms, &mut self.changes);
        // At this bound, a checkpoint waits for nothing.
        if source.records.dead.cost > self.limits.source_bytes / 3 {
            self.compact(&id, now);
        }
        Ok(id)
    }

    /// Writes a checkpoint that makes all replicas drop this publisher's expired records and
    /// tombstones on the topic.
    pub(super) fn compact(&mut self, id: &SourceId, now: Now) {
        let live = self.sources[id].records.live_records().take(self.limits.checkpoint_entries);
        let entries = Record::checkpoint_of(live.map(|record| &**record));
        if let Ok(checkpoint) = self.sign(id, "", &Row::empty(), &entries, 0, now) {
            self.commit(id, checkpoint);
        }
    }

    fn sign(
        &self,
        id: &SourceId,
        key: &str,
        fields: &Row,
        payload: &[u8],
        expires_ms: u64,
        now: Now,
    ) -> Result<Record, ItemError> {
        let digest = self.sources[id].records.digest;
        let latest = digest.head.max(self.version).max(u128::from(self.local.incarnation) << 64);
        // The record must outlast those that it replaces, also unknown ones of an earlier run.
        let unknown_ms = if self.local.is_ephemeral { 0 } else { TTL_MAX.as_millis() as u64 };
        let header = Header {
            version: latest.saturating_add(1),
            written_ms: now.wall_ms,
            expires_ms,
            retain_ms: digest.retain_ms.max(expires_ms).max(now.wall_ms + unknown_ms),
        };
        Record::sign(&*self.local.signer, &id.0, header, key, fields, payload, &self.limits)
            .map_err(|_| ItemError::Invalid("a field is nested too deeply: use the payload".into()))
    }

    fn commit(&mut self, id: &SourceId, record: Record) {
        if self.sources.get(id).is_some_and(|source| source.updates.is_empty()) {
            self.updated.push_back(id.clone());
        }
        self.version = record.header.version;
        let record = Arc::new(record);
        self.merge_own(id, Arc::clone(&record));
        if let Some(source) = self.sources.get_mut(id) {
            source.updates.push(&record);
        }
        self.signed.push((id.clone(), record));
    }

    fn merge_own(&mut self, id: &SourceId, record: Arc<Record>) {
        let Some(source) = self.sources.get_mut(id) else { return };
        let cost_before = source.records.cost();
        source.merge(&id.0, record, &mut self.changes);
        self.bytes = self.bytes + source.records.cost() - cost_before;
    }
}
