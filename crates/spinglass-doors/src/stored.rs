//! The fleet's store in the form for programs. HTTP, the agent's socket and `--json` all use it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use spinglass::{Entry, Lock, Store, StoreError};
use tokio::time::timeout;

use crate::json::hex;
use crate::kv::{Feed, Start, TIMEOUT, UpdateKind};

/// A key with its value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryTold {
    /// The key.
    pub key: String,
    /// Its revision, which rises with each change.
    pub revision: u64,
    /// The seconds after which it goes by itself, unless it is set again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
    /// The value.
    #[serde(flatten)]
    pub value: ValueTold,
}

/// A value. Bytes that are no text are in hex.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueTold {
    /// A text.
    Text(String),
    /// Other bytes, two digits each.
    Hex(String),
}

/// A lock that is held.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockTold {
    /// Its name.
    pub name: String,
    /// The agent that holds it for one of its callers.
    pub holder: String,
    /// The fencing token.
    pub fence: u64,
    /// How many callers wait for it.
    pub waiting: usize,
}

/// A change of a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeTold {
    /// It was set.
    Set(EntryTold),
    /// It was deleted.
    Deleted(String),
}

/// The reason why the store does not answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotStored {
    /// It refuses.
    #[error(transparent)]
    Refused(#[from] StoreError),
    /// Too few of the agents that hold it answer.
    #[error(
        "the store does not answer: most of the agents that keep it must run, and hear each other; \
         `spinglass doctor` shows them"
    )]
    Silent,
}

/// Waits for the store, but not for ever.
///
/// # Errors
/// It refuses, or does not answer in time.
pub async fn soon<T>(answer: impl Future<Output = Result<T, StoreError>>) -> Result<T, NotStored> {
    timeout(TIMEOUT, answer).await.map_or(Err(NotStored::Silent), |answer| Ok(answer?))
}

impl ValueTold {
    /// Describes bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        match std::str::from_utf8(bytes) {
            Ok(text) => Self::Text(text.into()),
            Err(_) => Self::Hex(hex(bytes)),
        }
    }
}

impl EntryTold {
    /// Describes a key.
    #[must_use]
    pub fn new(key: String, entry: &Entry) -> Self {
        let (revision, ttl) = (entry.revision.0, entry.lasts.map(|lasts| lasts.as_secs()));
        Self { key, revision, ttl, value: ValueTold::new(&entry.value) }
    }
}

/// All keys that begin with a text.
///
/// # Errors
/// As [`soon`].
pub async fn entries(store: &Store, prefix: &str) -> Result<Vec<EntryTold>, NotStored> {
    let entries = soon(store.list(prefix)).await?.into_iter();
    Ok(entries.map(|(key, entry)| EntryTold::new(key, &entry)).collect())
}

/// All locks that are held.
///
/// # Errors
/// As [`soon`].
pub async fn locks(store: &Store) -> Result<Vec<LockTold>, NotStored> {
    Ok(describe_locks(soon(store.locks()).await?))
}

/// Describes the result of [`Store::locks`].
#[must_use]
pub fn describe_locks(locks: Vec<(String, Lock)>) -> Vec<LockTold> {
    let describe = |(name, lock): (String, Lock)| LockTold {
        name,
        holder: lock.holder.member.to_string(),
        fence: lock.fence.0,
        waiting: lock.waiting.len(),
    };
    locks.into_iter().map(describe).collect()
}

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
    /// The keys that it knew before a reset, and that have not been in the new state.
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
    pub async fn next(&mut self) -> Option<ChangeTold> {
        let begin = || Feed::new(&self.store, &self.prefix, Start::Current);
        let feed = self.feed.get_or_insert_with(begin);
        loop {
            if !self.is_in_reset
                && let Some(key) = self.stale.pop_first()
            {
                return Some(ChangeTold::Deleted(key));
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
                    return Some(ChangeTold::Set(entry));
                }
                UpdateKind::Deleted { key, .. } => {
                    self.known.remove(&key);
                    return Some(ChangeTold::Deleted(key));
                }
                UpdateKind::Progress => (),
            }
        }
    }
}
