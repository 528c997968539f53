//! This machine's failures, and which of them it shares with the fleet.
//!
//! A shared address keeps its place until it expires. Withdrawing it for a newer one would leave a
//! tombstone at every agent, so a flood of addresses would fill their indexes.

use std::collections::{BTreeMap, VecDeque};

use crate::Key;
use crate::items::TIMES_MAX;
use crate::verdict::Threshold;

pub(crate) const ENTRIES_MAX: usize = 20_000;
/// The maximum number of addresses whose login failures this machine publishes. Half is reserved
/// for addresses that have failed more than once.
pub(crate) const SHARED_MAX: usize = 5_000;

#[derive(Debug, Default)]
pub(crate) struct Entry {
    /// When this machine began to count the address's login failures, in milliseconds. It is part
    /// of the published report's key, so that a restarted machine does not overwrite an earlier
    /// report before fetching it.
    pub(crate) series: u64,
    /// The timestamps of the address's login failures, in ascending order and without duplicates.
    pub(crate) times: Vec<u64>,
    pub(crate) expires_ms: u64,
    is_shared: bool,
    is_queued: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Ledger {
    entries: BTreeMap<Key, Entry>,
    shared: usize,
    /// The keys of the entries whose failure reports must be published again, in order.
    queue: VecDeque<Key>,
}

impl Ledger {
    pub(crate) fn times(&self, key: Key) -> &[u64] {
        self.entries.get(&key).map_or(&[], |entry| &entry.times)
    }

    /// Records `count` login failures for `key`. Returns `false` if the address has failed
    /// repeatedly but cannot be published because of `SHARED_MAX`.
    pub(crate) fn record(&mut self, key: Key, count: usize, rule: &Threshold, now: u64) -> bool {
        // A time identifies a failure, so simultaneous ones take the free milliseconds before now.
        let free = (0..=now).rev().filter(|time| self.times(key).binary_search(time).is_err());
        let times: Vec<_> = free.take(count).collect();
        let entry = self.merge(key, now, &times, rule, now);
        let is_repeated = entry.times.len() > 1;
        let limit = if is_repeated { SHARED_MAX } else { SHARED_MAX / 2 };
        let is_shared = self.share(key, limit);
        self.enqueue(key);
        is_shared || !is_repeated
    }

    /// Restores login failure timestamps from a report that the local agent has published, possibly
    /// before the login guard restarted.
    pub(crate) fn adopt(
        &mut self,
        key: Key,
        series: u64,
        times: &[u64],
        rule: &Threshold,
        now: u64,
    ) {
        let own = self.merge(key, series, times, rule, now);
        let has_more = own.times.iter().any(|time| !times.contains(time));
        if self.share(key, SHARED_MAX) && has_more {
            self.enqueue(key);
        }
    }

    fn merge(
        &mut self,
        key: Key,
        series: u64,
        times: &[u64],
        rule: &Threshold,
        now: u64,
    ) -> &Entry {
        let entry = self.entries.entry(key).or_insert_with(|| Entry { series, ..Entry::default() });
        entry.times.extend(times);
        entry.times.retain(|time| time.abs_diff(now) < rule.lifetime_ms());
        entry.times.sort_unstable();
        entry.times.dedup();
        entry.times = thin(&entry.times, rule);
        entry.expires_ms = entry.times.last().map_or(0, |it| now.min(*it) + rule.lifetime_ms());
        entry
    }

    fn share(&mut self, key: Key, limit: usize) -> bool {
        let Some(entry) = self.entries.get_mut(&key) else { return false };
        if !entry.is_shared && self.shared < limit {
            entry.is_shared = true;
            self.shared += 1;
        }
        entry.is_shared
    }

    /// Queues the login failures of `key` for republishing, if they are shared with the fleet and
    /// not already queued.
    pub(crate) fn enqueue(&mut self, key: Key) {
        if let Some(entry) = self.entries.get_mut(&key).filter(|it| it.is_shared && !it.is_queued) {
            entry.is_queued = true;
            self.queue.push_back(key);
        }
    }

    pub(crate) fn keys(&self) -> Vec<Key> {
        self.entries.keys().copied().collect()
    }

    /// Pops the next entry whose login failures are waiting to be published.
    pub(crate) fn dequeue(&mut self) -> Option<(Key, &Entry)> {
        let key = self.queue.pop_front()?;
        let entry = self.entries.get_mut(&key)?;
        entry.is_queued = false;
        Some((key, entry))
    }

    /// Evicts a tenth of the tracked addresses if their limit is reached, choosing unpublished ones
    /// with the fewest login failures. Returns the evicted keys.
    pub(crate) fn make_room(&mut self) -> Vec<Key> {
        if self.entries.len() < ENTRIES_MAX {
            return Vec::new();
        }
        let unshared = self.entries.iter().filter(|(_, entry)| !entry.is_shared);
        let mut ranked: Vec<_> =
            unshared.map(|(key, entry)| (entry.times.len(), entry.expires_ms, *key)).collect();
        ranked.select_nth_unstable(ENTRIES_MAX / 10);
        let least = ranked[..ENTRIES_MAX / 10].iter();
        least.filter_map(|(.., key)| Some(self.entries.remove_entry(key)?.0)).collect()
    }

    pub(crate) fn expire(&mut self, now: u64) {
        self.entries.retain(|_, entry| entry.expires_ms > now);
        self.queue.retain(|key| self.entries.contains_key(key));
        self.shared = self.entries.values().filter(|entry| entry.is_shared).count();
    }
}

/// Downsamples failure timestamps, keeping the first and the last `rule.failures` of each period of
/// `rule.within_ms`.
///
/// Any window is the end of one period and the start of the next, so it still reaches the threshold
/// if it did before. If only the latest times were kept, a client could lift its own ban by failing
/// again at a machine that does not enforce it.
fn thin(times: &[u64], rule: &Threshold) -> Vec<u64> {
    let mut kept = Vec::new();
    for period in times.chunk_by(|one, next| one / rule.within_ms == next / rule.within_ms) {
        let (first, rest) = period.split_at(period.len().min(rule.failures));
        kept.extend(first.iter().chain(&rest[rest.len().saturating_sub(rule.failures)..]));
    }
    kept[kept.len().saturating_sub(TIMES_MAX)..].to_vec()
}
