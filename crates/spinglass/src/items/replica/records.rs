//! The records of one source. The result of merging them does not depend on their order.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::items::message::Digest;
use crate::items::record::Record;

/// The maximum number of checkpoints kept from a publisher's different incarnations. Beyond it, the
/// oldest is dropped.
const CHECKPOINTS_MAX: usize = 256;

/// A callback invoked with a record and `true` when it becomes live, or `false` when it expires or
/// is deleted.
pub(super) type Emit<'a> = &'a mut dyn FnMut(&Arc<Record>, bool);

/// The count, content bytes and memory cost of a set of item records.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) count: usize,
    pub(super) content_bytes: usize,
    pub(super) cost: usize,
}

impl Usage {
    fn add(&mut self, record: &Record) {
        self.count += 1;
        self.content_bytes += record.content_bytes();
        self.cost += record.cost();
    }

    fn remove(&mut self, record: &Record) {
        self.count -= 1;
        self.content_bytes -= record.content_bytes();
        self.cost -= record.cost();
    }
}

/// The latest record of each key. Expired records and tombstones stay until a checkpoint drops
/// them, so the digest does not depend on any clock.
#[derive(Debug, Default)]
pub(super) struct Records {
    by_key: BTreeMap<Arc<str>, Arc<Record>>,
    checkpoints: Vec<Arc<Record>>,
    pub(super) digest: Digest,
    pub(super) live: Usage,
    pub(super) dead: Usage,
    /// The last known wall-clock time in Unix milliseconds. Records that expire after it are live.
    clock_ms: u64,
    /// A lower bound on the expiry times of all live records, which lets most clock updates skip
    /// the scan.
    next_expiry_ms: u64,
}

impl Records {
    pub(super) fn cost(&self) -> usize {
        self.live.cost + self.dead.cost + self.checkpoints.iter().map(|it| it.cost()).sum::<usize>()
    }

    pub(super) fn get(&self, key: &str) -> Option<&Arc<Record>> {
        self.by_key.get(key)
    }

    pub(super) const fn is_live(&self, record: &Record) -> bool {
        record.header.expires_ms > self.clock_ms
    }

    pub(super) fn live_records(&self) -> impl Iterator<Item = &Arc<Record>> {
        self.by_key.values().filter(|record| self.is_live(record))
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Arc<Record>> {
        self.checkpoints.iter().chain(self.by_key.values())
    }

    /// Whether merging the record would change anything.
    pub(super) fn is_new(&self, record: &Record) -> bool {
        let is_obsolete = |it: &Arc<Record>| it.rank() == record.rank() || it.drops(record);
        self.get(&record.key).is_none_or(|held| held.rank() < record.rank())
            && !self.checkpoints.iter().any(is_obsolete)
    }

    /// The memory that merging a new record would free.
    pub(super) fn cost_replaced_by(&self, record: &Record) -> usize {
        if record.is_checkpoint() {
            return self.all().filter(|it| record.drops(it)).map(|it| it.cost()).sum();
        }
        self.get(&record.key).map_or(0, |it| it.cost())
    }

    /// Inserts a record, which [must be new](Self::is_new), updates the digest, and reports the
    /// item changes to `emit`.
    pub(super) fn merge(&mut self, record: Arc<Record>, emit: Emit<'_>) {
        self.digest.head = self.digest.head.max(record.header.version);
        self.digest.retain_ms = self.digest.retain_ms.max(record.header.retain_ms);
        self.digest.hash ^= record.fingerprint;
        if record.is_checkpoint() {
            self.apply_checkpoint(record, emit);
        } else {
            self.replace(&record, emit);
        }
        self.digest.bytes = self.cost() as u64;
    }

    fn replace(&mut self, record: &Arc<Record>, emit: Emit<'_>) {
        let old = self.by_key.insert(Arc::clone(&record.key), Arc::clone(record));
        let old_live = old.filter(|old| self.release(old));
        if self.is_live(record) {
            self.live.add(record);
            self.next_expiry_ms = self.next_expiry_ms.min(record.header.expires_ms);
            emit(record, true);
        } else {
            self.dead.add(record);
            old_live.inspect(|old| emit(old, false));
        }
    }

    /// Subtracts a removed record from the digest hash and usage counters. Returns whether it was
    /// live.
    fn release(&mut self, record: &Record) -> bool {
        self.digest.hash ^= record.fingerprint;
        let is_live = self.is_live(record);
        (if is_live { &mut self.live } else { &mut self.dead }).remove(record);
        is_live
    }

    fn apply_checkpoint(&mut self, checkpoint: Arc<Record>, emit: Emit<'_>) {
        let mut by_key = std::mem::take(&mut self.by_key);
        by_key.retain(|_, record| {
            let is_dropped = checkpoint.drops(record);
            if is_dropped && self.release(record) {
                emit(record, false);
            }
            !is_dropped
        });
        self.by_key = by_key;
        for old in self.checkpoints.extract_if(.., |old| checkpoint.drops(old)) {
            self.digest.hash ^= old.fingerprint;
        }
        self.checkpoints.push(checkpoint);
        self.checkpoints.sort_by_key(|it| it.rank());
        if self.checkpoints.len() > CHECKPOINTS_MAX {
            self.digest.hash ^= self.checkpoints.remove(0).fingerprint;
        }
    }

    /// Sets the wall-clock time and expires records accordingly. Setting the clock back revives
    /// records that expired too early.
    pub(super) fn set_clock(&mut self, wall_ms: u64, emit: Emit<'_>) {
        let before_ms = std::mem::replace(&mut self.clock_ms, wall_ms);
        if (before_ms..self.next_expiry_ms).contains(&wall_ms) {
            return;
        }
        (self.live, self.dead, self.next_expiry_ms) =
            (Usage::default(), Usage::default(), u64::MAX);
        for record in self.by_key.values() {
            let is_live = self.is_live(record);
            if is_live {
                self.next_expiry_ms = self.next_expiry_ms.min(record.header.expires_ms);
            }
            (if is_live { &mut self.live } else { &mut self.dead }).add(record);
            if is_live != (record.header.expires_ms > before_ms) {
                emit(record, is_live);
            }
        }
    }

    /// Divides the records into `count` buckets by key hash, and returns the XOR of the record
    /// hashes in each.
    pub(super) fn buckets(&self, count: usize) -> Vec<u64> {
        let mut buckets = vec![0; count];
        for record in self.all() {
            buckets[bucket(record, count)] ^= record.fingerprint;
        }
        buckets
    }

    /// The records in the buckets that differ from another replica's.
    pub(super) fn differing(&self, theirs: &[u64]) -> impl Iterator<Item = &Arc<Record>> {
        let ours = self.buckets(theirs.len());
        self.all().filter(move |record| {
            let at = bucket(record, ours.len());
            ours[at] != theirs[at]
        })
    }
}

/// Returns the record's bucket index among `count`. Buckets are contiguous key-hash ranges, so each
/// page completes some of them.
const fn bucket(record: &Record, count: usize) -> usize {
    ((record.key_hash as u128 * count as u128) >> 64) as usize
}
