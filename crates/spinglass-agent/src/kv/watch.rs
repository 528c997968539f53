//! A watch for clients that cannot resume from a revision.

use std::collections::BTreeSet;

use spinglass::Store;

use super::{Feed, Start, UpdateKind};
use crate::types::ChangeInfo;

/// Every change of the keys with a prefix, for clients that cannot resume. Where a [`Feed`] has a
/// reset, this reports the current state, and then deletes the keys that are no longer in it.
#[derive(Debug)]
pub struct Watch {
    store: Store,
    prefix: String,
    /// Begins with the first call of `next`.
    feed: Option<Feed>,
    /// The keys that the client knows.
    known: BTreeSet<String>,
    /// The keys that the client knew before a reset, and that have not been in the new state.
    stale: BTreeSet<String>,
    is_in_reset: bool,
}

impl Watch {
    /// Begins with the present values, as if they were set now.
    #[must_use]
    pub fn new(store: Store, prefix: String) -> Self {
        let (known, stale) = Default::default();
        Self { store, prefix, feed: None, known, stale, is_in_reset: false }
    }

    /// The next change. `None` once the agent leaves, or the store is replaced.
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
