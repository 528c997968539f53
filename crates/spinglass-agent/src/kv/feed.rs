//! Snapshots and watches in pieces, so that a full store never occupies the agent's thread or its
//! memory all at once.

use futures_util::stream::{self, Stream};
use serde::{Deserialize, Serialize};
use spinglass::{Entry, OrderedError, Position, Snapshot, Store, StoreError, Watch, WatchEvent};
use tokio::task::yield_now;

use crate::budget::{Budget, Charge};
use crate::types::EntryInfo;
use crate::{Error, ErrorKind, Result};

/// The bytes of store entries that are encoded before yielding to other tasks. One large value may
/// exceed this.
const BATCH_BYTES: usize = 16 << 10;
/// The overhead in bytes that each store entry adds to a batch's size, besides its key and value.
const ENTRY_OVERHEAD: usize = 64;

fn weight(key: &str, entry: Option<&Entry>) -> usize {
    ENTRY_OVERHEAD + key.len() + entry.map_or(0, |entry| entry.value.len())
}

/// The memory that an entry of a snapshot or a revision takes. Its value is shared with the store
/// until that overwrites it, so it counts only while memory is short.
fn memory(key: &str, entry: Option<&Entry>, budget: &Budget) -> usize {
    let value = entry.filter(|_| budget.is_memory_short());
    size_of::<(String, Entry)>() + key.len() + value.map_or(0, |entry| entry.value.len())
}

/// The entries of a snapshot in order, in small batches, none of which is empty.
///
/// # Errors
/// The budget has no room for the snapshot.
pub fn batches(
    snapshot: Snapshot,
    budget: &Budget,
) -> Result<impl Stream<Item = Vec<EntryInfo>> + Send + use<>> {
    let sizes = snapshot.entries.iter().map(|(key, entry)| memory(key, Some(entry), budget));
    let charge = budget.charge(sizes.sum())?;
    let state = (snapshot.entries.into_iter(), charge);
    Ok(stream::unfold(state, |(mut entries, charge)| async move {
        yield_now().await;
        let (mut batch, mut bytes) = (Vec::new(), 0);
        while bytes < BATCH_BYTES
            && let Some((key, entry)) = entries.next()
        {
            bytes += weight(&key, Some(&entry));
            batch.push(EntryInfo::new(key, &entry));
        }
        (!batch.is_empty()).then_some((batch, (entries, charge)))
    }))
}

/// A watch that ends with [`ErrorKind::Closed`] can resume at the next agent.
fn end_of_watch(error: StoreError) -> Error {
    match error {
        StoreError::Group(OrderedError::Closed) => Error::new(ErrorKind::Closed, error.to_string()),
        _ => Error::new(ErrorKind::Unavailable, error.to_string()),
    }
}

/// The point in the store's history from which a [`Feed`] starts reporting keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Start {
    /// Begin with a snapshot of the current keys and values, followed by their changes.
    Current,
    /// Begin with the first change after this revision.
    After(Position),
    /// Begin the watch with a reset event and a full snapshot, because the revision of the client's
    /// cached keys is unknown.
    Reset,
}

impl Start {
    /// Waits for the store, and returns the effective start and the store's id. The start becomes
    /// `Reset` if the client's `known` store id differs.
    ///
    /// # Errors
    /// The agent is leaving, or may not use the store.
    pub async fn in_store(
        self,
        store: &Store,
        known: Option<&str>,
    ) -> Result<(Self, Option<String>)> {
        // Once a read has succeeded, the agent knows which store it is in.
        store.get("-").await.map_err(end_of_watch)?;
        let id = store.report().id.map(|id| id.to_string());
        Ok((if known.is_some() && known != id.as_deref() { Self::Reset } else { self }, id))
    }
}

/// One event of a [`Feed`]: a key change or a reset, with the revision to resume from, if any.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Update {
    /// The change that this event reports.
    pub kind: UpdateKind,
    /// The revision after which a client may resume once it has this update. Only the last update
    /// of a revision or snapshot has one, so that resuming never skips part of either.
    pub resume: Option<u64>,
}

/// The change that an [`Update`] reports: a key set or deleted, a reset, or only progress.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum UpdateKind {
    /// Changes are missing: the client must forget all keys. The current state follows.
    Reset,
    /// A key was set, or is reported as part of a snapshot.
    Set(EntryInfo),
    /// A key was deleted.
    Deleted {
        /// The deleted key.
        key: String,
        /// The revision of the deletion.
        revision: u64,
    },
    /// A progress notification: a snapshot or revision contained no watched keys, so only the
    /// watch's resume revision advances.
    Progress,
}

/// An adapter for a store [`Watch`] that yields its snapshots and revisions one key at a time.
#[derive(Debug)]
pub struct Feed {
    watch: Watch,
    must_reset: bool,
    /// The revision that is being delivered.
    revision: Option<Position>,
    /// The key updates from the current store snapshot or revision that the watch has not yet
    /// returned.
    pending: std::vec::IntoIter<(String, Option<Entry>)>,
    /// The memory of `pending`.
    charge: Charge,
    /// The bytes delivered since the feed last yielded to other tasks.
    bytes: usize,
}

impl Feed {
    /// Watches the keys that begin with a prefix.
    #[must_use]
    pub fn new(store: &Store, budget: &Budget, prefix: &str, start: Start) -> Self {
        let after = if let Start::After(revision) = start { Some(revision) } else { None };
        let (watch, must_reset) = (store.watch(prefix, after), start == Start::Reset);
        let (pending, charge) = (Vec::new().into_iter(), budget.account());
        Self { watch, must_reset, revision: None, pending, charge, bytes: 0 }
    }

    /// Waits for the next update of the watched keys. Cancel-safe.
    ///
    /// # Errors
    /// The watch has ended: the agent is leaving, the store was replaced, or the budget has no
    /// room for a snapshot.
    pub async fn next(&mut self) -> Result<Update> {
        if self.bytes >= BATCH_BYTES {
            self.bytes = 0;
            yield_now().await;
        }
        loop {
            if let Some(revision) = self.revision {
                return Ok(self.pop(revision));
            }
            let (revision, changes, is_reset): (_, Vec<_>, _) =
                match self.watch.next().await.map_err(end_of_watch)? {
                    WatchEvent::Snapshot { snapshot, is_reset, .. } => {
                        let entries = snapshot.entries.into_iter();
                        let entries = entries.map(|(key, entry)| (key, Some(entry)));
                        (snapshot.revision, entries.collect(), is_reset)
                    }
                    WatchEvent::Changes { revision, changes, .. } => (revision, changes, false),
                    _ => continue,
                };
            let budget = self.charge.budget();
            let sizes = changes.iter().map(|(key, entry)| memory(key, entry.as_ref(), budget));
            self.charge.resize_buffer(sizes.sum())?;
            (self.revision, self.pending) = (Some(revision), Vec::into_iter(changes));
            if std::mem::take(&mut self.must_reset) || is_reset {
                return Ok(Update { kind: UpdateKind::Reset, resume: None });
            }
        }
    }

    fn pop(&mut self, revision: Position) -> Update {
        let kind = self.pending.next().map_or(UpdateKind::Progress, |(key, entry)| {
            self.bytes += weight(&key, entry.as_ref());
            match entry {
                Some(entry) => UpdateKind::Set(EntryInfo::new(key, &entry)),
                None => UpdateKind::Deleted { key, revision: revision.0 },
            }
        });
        let is_last = self.pending.len() == 0;
        if is_last {
            (self.revision, self.pending) = (None, Vec::new().into_iter());
            self.charge.release();
        }
        Update { kind, resume: is_last.then_some(revision.0) }
    }
}
