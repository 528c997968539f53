//! Watches: every change under a prefix, in order.

use std::collections::VecDeque;

use super::backend::Backend;
use super::history::Batch;
use super::replica::Replica;
use super::rpc::{Answer, Call};
use super::signals::Watcher;
use super::snapshot::Snapshot;
use super::state::Entry;
use super::{Store, StoreError};
use crate::ordered::{OrderedError, Position};

/// An event from a [`Watch`]: a full snapshot of the watched keys, or the changes of one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum WatchEvent {
    /// A full snapshot of the keys under the watched prefix, which replaces the watcher's previous
    /// state.
    Snapshot {
        /// The watched keys, and the revision after which change events continue.
        snapshot: Snapshot,
        /// Whether changes were missed, since the store's history does not reach back to them.
        is_reset: bool,
    },
    /// The changes to watched keys in one store revision.
    Changes {
        /// The store revision of these changes. A watch started from it resumes right after them.
        revision: Position,
        /// Keys with their new entries; `None` for a deletion.
        changes: Vec<(String, Option<Entry>)>,
    },
}

/// A stream of changes to the store's keys under a prefix. Each watch reads independently from the
/// store's bounded history.
#[derive(Debug)]
pub struct Watch {
    store: Store,
    prefix: String,
    /// The revision up to which all changes are in `ready` or were returned. `None` if a snapshot
    /// must be fetched first.
    after: Option<Position>,
    is_reset: bool,
    ready: VecDeque<WatchEvent>,
    /// The agent's count of store replacements when the watch first reached a store, to detect a
    /// later replacement.
    epoch: Option<u64>,
    watcher: Option<Watcher>,
}

impl Store {
    /// Watches the keys that begin with a prefix: from a revision on, or first with a snapshot.
    #[must_use]
    pub fn watch(&self, prefix: &str, after: Option<Position>) -> Watch {
        Watch {
            store: self.clone(),
            prefix: prefix.into(),
            after,
            is_reset: false,
            ready: VecDeque::new(),
            epoch: None,
            watcher: None,
        }
    }
}

impl Watch {
    /// Waits for the next event. No event is lost if the call is cancelled.
    ///
    /// # Errors
    /// The store [was replaced](StoreError::Replaced), or this agent stops.
    pub async fn next(&mut self) -> Result<WatchEvent, StoreError> {
        let store = self.store.clone();
        loop {
            if let Some(event) = self.ready.pop_front() {
                return Ok(event);
            }
            let backend = store.backend_in(&mut self.epoch).await?;
            match store.while_routed(&backend, self.fetch(&backend)).await {
                Ok(()) | Err(OrderedError::Unknown) => (),
                Err(error) => return Err(error.into()),
            }
        }
    }

    async fn fetch(&mut self, backend: &Backend) -> Result<(), OrderedError> {
        let Some(after) = self.after else {
            let snapshot = backend.snapshot(&self.prefix).await?;
            (self.after, self.watcher) = (Some(snapshot.revision), None);
            self.ready.push_back(WatchEvent::Snapshot { snapshot, is_reset: self.is_reset });
            return Ok(());
        };
        let batch = match backend {
            Backend::Local(replica) => self.read_local(replica, after).await?,
            Backend::Remote(remote) => {
                self.watcher = None;
                match remote.ask(Call::Changes { prefix: self.prefix.clone(), after }).await? {
                    Answer::Changes(batch) => Some(batch),
                    _ => None,
                }
            }
        };
        (self.after, self.is_reset) = (batch.as_ref().map(|batch| batch.until), batch.is_none());
        let revisions = batch.into_iter().flat_map(|batch| batch.revisions);
        self.ready
            .extend(revisions.map(|(revision, changes)| WatchEvent::Changes { revision, changes }));
        Ok(())
    }

    async fn read_local(
        &mut self,
        replica: &Replica,
        after: Position,
    ) -> Result<Option<Batch>, OrderedError> {
        self.watcher.take_if(|watcher| !watcher.is_of(&replica.signals));
        if self.watcher.is_none() && !replica.has_reached(after).await? {
            return Ok(None);
        }
        let watcher =
            self.watcher.get_or_insert_with(|| Watcher::new(&replica.signals, &self.prefix));
        let batch = replica.changes(watcher, after);
        if batch.as_ref().is_some_and(|batch| batch.until == after) {
            watcher.woken().await;
        }
        Ok(batch)
    }
}
