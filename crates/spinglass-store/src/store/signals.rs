//! Notifications from a replica's state machine to the tasks that wait for it.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::{Notify, watch};

use super::identity::StoreId;
use super::program_log::Recorder;
use crate::ordered::Position;

/// The notifications by which a replica's state machine wakes the tasks that wait for changes.
#[derive(Debug, Default)]
pub(super) struct Signals {
    /// The id of the store; [`StoreId::LEGACY`] until it is known to be upgraded.
    id: AtomicU64,
    /// Publishes the revision of the last applied client command.
    pub(super) changed: watch::Sender<Position>,
    /// Notified when a lock is released or passed on, or a waiter is removed.
    pub(super) locks: watch::Sender<()>,
    /// Notified when the store's replicated metadata, such as its id or successor, has changed.
    pub(super) identity: Notify,
    /// Notified when the replicated expiry clock has ticked, or a new timer needs an earlier tick.
    pub(super) timers: Notify,
    /// Collects the applied commands for the task that writes a program's log.
    pub(super) recorder: Recorder,
    /// The active watches on store keys, by key prefix.
    watchers: Mutex<BTreeMap<String, Vec<Arc<Slot>>>>,
}

#[derive(Debug, Default)]
struct Slot {
    /// The first matching revision since the watcher last polled; 0 if there is none.
    first: AtomicU64,
    wake: Notify,
}

impl Slot {
    fn mark(&self, revision: u64) {
        let _ = self.first.compare_exchange(0, revision, Ordering::Relaxed, Ordering::Relaxed);
        self.wake.notify_one();
    }
}

impl Signals {
    pub(super) fn new(changed: watch::Sender<Position>, id: StoreId) -> Self {
        Self { id: id.0.into(), changed, ..Self::default() }
    }

    pub(super) fn id(&self) -> StoreId {
        StoreId(self.id.load(Ordering::Relaxed))
    }

    pub(super) fn set_id(&self, id: StoreId) {
        self.id.store(id.0, Ordering::Relaxed);
    }

    fn watchers(&self) -> MutexGuard<'_, BTreeMap<String, Vec<Arc<Slot>>>> {
        self.watchers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Wakes the watchers whose prefix matches a changed key.
    pub(super) fn on_key(&self, key: &str, revision: Position) {
        let watchers = self.watchers();
        let mut bound = Bound::Included(key);
        // Each step goes to the nearest prefix below, skipping all that can't match.
        while let Some((prefix, slots)) =
            watchers.range::<str, _>((Bound::Unbounded, bound)).next_back()
        {
            bound = if key.starts_with(prefix) {
                for slot in slots {
                    slot.mark(revision.0);
                }
                Bound::Excluded(prefix)
            } else {
                let common = key.chars().zip(prefix.chars()).take_while(|(a, b)| a == b);
                Bound::Included(&key[..common.map(|(a, _)| a.len_utf8()).sum()])
            };
        }
    }

    /// Wakes all tasks waiting on the replica, after its whole state was replaced or it has
    /// stopped.
    pub(super) fn on_everything(&self) {
        for slot in self.watchers().values().flatten() {
            slot.mark(1);
        }
        self.locks.send_replace(());
        self.identity.notify_one();
        self.timers.notify_one();
    }
}

/// A watcher's registration to be woken when keys under its prefix change.
#[derive(Debug)]
pub(super) struct Watcher {
    signals: Arc<Signals>,
    prefix: String,
    slot: Arc<Slot>,
    /// Whether the watcher had read to the end of the store's change history when it last polled.
    is_current: AtomicBool,
}

impl Watcher {
    pub(super) fn new(signals: &Arc<Signals>, prefix: &str) -> Self {
        let slot = Arc::<Slot>::default();
        signals.watchers().entry(prefix.into()).or_default().push(Arc::clone(&slot));
        Self { signals: Arc::clone(signals), prefix: prefix.into(), slot, is_current: false.into() }
    }

    pub(super) fn prefix(&self) -> &str {
        &self.prefix
    }

    pub(super) fn is_of(&self, signals: &Arc<Signals>) -> bool {
        Arc::ptr_eq(&self.signals, signals)
    }

    /// Returns the revision after which a watch should resume reading. It skips revisions that did
    /// not affect the watched prefix, so their compaction does not matter. Call it with the state
    /// locked.
    pub(super) fn skip(&self, after: Position, last: Position) -> Position {
        let first = self.slot.first.swap(0, Ordering::Relaxed);
        match (self.is_current.swap(false, Ordering::Relaxed), first) {
            (false, _) => after,
            (true, 0) => after.max(last),
            (true, first) => after.max(Position(first - 1)),
        }
    }

    /// Marks the watcher as having read to the end of the store's change history. Call it with the
    /// state locked.
    pub(super) fn set_current(&self) {
        self.is_current.store(true, Ordering::Relaxed);
    }

    pub(super) async fn woken(&self) {
        self.slot.wake.notified().await;
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let mut watchers = self.signals.watchers();
        let Some(slots) = watchers.get_mut(&self.prefix) else { return };
        slots.retain(|slot| !Arc::ptr_eq(slot, &self.slot));
        if slots.is_empty() {
            watchers.remove(&self.prefix);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_key_change_wakes_exactly_the_watchers_with_a_matching_prefix(
            prefixes in prop::collection::vec("[abü]{0,3}", 0..20),
            key in "[abü]{1,4}",
        ) {
            let signals = Arc::<Signals>::default();
            let watchers: Vec<_> = prefixes.iter().map(|it| Watcher::new(&signals, it)).collect();
            signals.on_key(&key, Position(7));
            for watcher in watchers {
                let is_woken = watcher.slot.first.load(Ordering::Relaxed) == 7;
                prop_assert_eq!(is_woken, key.starts_with(watcher.prefix()));
            }
            prop_assert!(signals.watchers().is_empty());
        }
    }
}
