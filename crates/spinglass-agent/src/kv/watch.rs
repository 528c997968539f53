//! A watch for clients that cannot resume from a revision.

use std::collections::BTreeSet;

use spinglass::Store;

use super::{Feed, Start, UpdateKind};
use crate::types::ChangeInfo;

/// Watches the keys with a prefix, for clients that cannot resume from a revision. Instead of a
/// [`Feed`] reset, it reports all current keys, then deletions for those that are gone.
#[derive(Debug)]
pub struct Watch {
    store: Store,
    prefix: String,
    /// The underlying feed of store updates, created by the first call of `next`.
    feed: Option<Feed>,
    /// The keys that have been reported to the client as set, and not since as deleted.
    known: BTreeSet<String>,
    /// The keys reported before a watch reset that have not yet appeared in the new snapshot. Those
    /// left at its end are reported as deleted.
    stale: BTreeSet<String>,
    is_in_reset: bool,
}

impl Watch {
    /// Creates a watch of the keys with `prefix`. It first reports their current values, as if they
    /// had just been set.
    #[must_use]
    pub fn new(store: Store, prefix: String) -> Self {
        let (known, stale) = Default::default();
        Self { store, prefix, feed: None, known, stale, is_in_reset: false }
    }

    /// Waits for the next change to a watched key. Returns `None` once the agent leaves the fleet
    /// or the store is replaced.
    pub async fn next(&mut self) -> Option<ChangeInfo> {
        let begin = || Feed::new(&self.store, &self.prefix, Start::Current);
        let feed = self.feed.get_or_insert_with(begin);
        loop {
            if !self.is_in_reset
                && let Some(key) = self.stale.pop_first()
            {
                return Some(ChangeInfo::Deleted(key));
            }
            let update = feed.next().await.ok()?;
            self.is_in_reset &= update.resume.is_none();
            match update.kind {
                UpdateKind::Reset => {
                    self.stale.append(&mut self.known);
                    self.is_in_reset = true;
                }
                UpdateKind::Set(entry) => {
                    self.stale.remove(&entry.key);
                    self.known.insert(entry.key.clone());
                    return Some(ChangeInfo::Set(entry));
                }
                UpdateKind::Deleted { key, .. } => {
                    self.known.remove(&key);
                    return Some(ChangeInfo::Deleted(key));
                }
                UpdateKind::Progress => (),
            }
        }
    }
}
