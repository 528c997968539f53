//! Histories of the fleet's store.
//!
//! Each value is written once, and revisions name the order of the writes. So a history is right if
//! that order fits the times of the calls, and each reader sees the last write before its moment.

use std::collections::BTreeMap;
use std::time::Instant;

/// The number of distinct keys that the test clients cycle through.
pub(crate) const KEYS: usize = 3;

/// A completed store read or write, with its start and end times, and the revision and value that
/// it saw or wrote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) key: usize,
    pub(crate) is_write: bool,
    pub(crate) begun: Instant,
    pub(crate) ended: Instant,
    pub(crate) revision: u64,
    pub(crate) value: String,
}

/// Checks that the recorded store operations are linearizable.
///
/// Calls that did not return are not in the history. Such a write may take effect at any later
/// time, but only once.
pub(crate) fn check(history: &[Call]) {
    for key in 0..KEYS {
        let mut calls: Vec<&Call> = history.iter().filter(|call| call.key == key).collect();
        let (mut values, mut revisions) = (BTreeMap::from([(0, "")]), BTreeMap::from([("", 0)]));
        for call in &calls {
            // A write whose answer was lost may be known from its readers alone.
            let value = values.entry(call.revision).or_insert(&call.value);
            assert_eq!(*value, call.value, "two values of revision {}", call.revision);
            let revision = revisions.entry(&call.value).or_insert(call.revision);
            assert_eq!(*revision, call.revision, "two revisions of the write {:?}", call.value);
        }
        calls.sort_unstable_by_key(|call| call.ended);
        // For each call, the one with the highest revision of those that ended no later.
        let mut highest = calls.clone();
        for index in 1..highest.len() {
            if highest[index - 1].revision >= highest[index].revision {
                highest[index] = highest[index - 1];
            }
        }
        for call in &calls {
            let ended_before = calls.partition_point(|other| other.ended < call.begun);
            let Some(last) = ended_before.checked_sub(1) else { continue };
            let before = highest[last];
            let is_fresh = call.revision >= before.revision + u64::from(call.is_write);
            let gap = call.begun - before.ended;
            assert!(is_fresh, "{call:?} is stale: it began {gap:?} after {before:?}");
        }
    }
}
