//! Responses about keys and locks.

use serde::{Deserialize, Serialize};
use spinglass::{Entry, Lock};

/// The JSON form of an entry in the key-value store: its key, revision, TTL and value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryInfo {
    /// The key under which the value is stored in the fleet's store.
    pub key: String,
    /// The key's revision, which rises with each change.
    pub revision: u64,
    /// The seconds after which the key expires, unless it is set again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
    /// The stored bytes: as text if they are valid UTF-8, otherwise as hexadecimal.
    #[serde(flatten)]
    pub value: ValueInfo,
}

/// The JSON form of a byte string: text if it is valid UTF-8, otherwise hexadecimal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueInfo {
    /// A value that is valid UTF-8.
    Text(String),
    /// A value that is not valid UTF-8, encoded as two hexadecimal digits per byte.
    Hex(String),
}

/// The JSON form of a held distributed lock: its holder, fencing token and number of waiters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockInfo {
    /// The name by which callers acquire the lock.
    pub name: String,
    /// The agent that holds the lock for one of its callers.
    pub holder: String,
    /// The fencing token, which rises with each new holder so that storage can reject a former one.
    pub fence: u64,
    /// How many callers wait for the lock.
    pub waiting: usize,
}

impl ValueInfo {
    /// Wraps `bytes` as `Text` if they are valid UTF-8, otherwise as `Hex`.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        match std::str::from_utf8(bytes) {
            Ok(text) => Self::Text(text.into()),
            Err(_) => Self::Hex(const_hex::encode(bytes)),
        }
    }
}

impl EntryInfo {
    /// Converts a store entry and its key to their JSON form.
    #[must_use]
    pub fn new(key: String, entry: &Entry) -> Self {
        let (revision, ttl) = (entry.revision.0, entry.lasts.map(|ttl| ttl.as_secs()));
        Self { key, revision, ttl, value: ValueInfo::new(&entry.value) }
    }
}

/// Converts the held locks returned by [`spinglass::Store::locks`] to their JSON form.
#[must_use]
pub(crate) fn describe_locks(locks: Vec<(String, Lock)>) -> Vec<LockInfo> {
    let describe = |(name, lock): (String, Lock)| LockInfo {
        name,
        holder: lock.holder.member.to_string(),
        fence: lock.fence.0,
        waiting: lock.waiting.len(),
    };
    locks.into_iter().map(describe).collect()
}
