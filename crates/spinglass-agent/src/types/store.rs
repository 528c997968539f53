//! Responses about keys and locks.

use serde::{Deserialize, Serialize};
use spinglass::{Entry, Lock};

use crate::hex;

/// A key with its value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryInfo {
    /// The entry's key.
    pub key: String,
    /// The key's revision, which rises with each change.
    pub revision: u64,
    /// The seconds after which the key expires, unless it is set again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl: Option<u64>,
    /// The entry's value.
    #[serde(flatten)]
    pub value: ValueInfo,
}

/// A value. Bytes that are not UTF-8 are in hex.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueInfo {
    /// A value that is valid UTF-8.
    Text(String),
    /// Other bytes, two digits each.
    Hex(String),
}

/// A lock that is held.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockInfo {
    /// The lock's name.
    pub name: String,
    /// The agent that holds the lock for one of its callers.
    pub holder: String,
    /// The fencing token.
    pub fence: u64,
    /// How many callers wait for the lock.
    pub waiting: usize,
}

/// A change of a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeInfo {
    /// The key was set.
    Set(EntryInfo),
    /// The key was deleted.
    Deleted(String),
}

impl ValueInfo {
    /// Describes bytes.
    #[must_use]
    pub fn new(bytes: &[u8]) -> Self {
        match std::str::from_utf8(bytes) {
            Ok(text) => Self::Text(text.into()),
            Err(_) => Self::Hex(hex::encode(bytes)),
        }
    }
}

impl EntryInfo {
    /// Describes a key.
    #[must_use]
    pub fn new(key: String, entry: &Entry) -> Self {
        let (revision, ttl) = (entry.revision.0, entry.lasts.map(|lasts| lasts.as_secs()));
        Self { key, revision, ttl, value: ValueInfo::new(&entry.value) }
    }
}

/// Describes the result of [`spinglass::Store::locks`].
#[must_use]
pub fn describe_locks(locks: Vec<(String, Lock)>) -> Vec<LockInfo> {
    let describe = |(name, lock): (String, Lock)| LockInfo {
        name,
        holder: lock.holder.member.to_string(),
        fence: lock.fence.0,
        waiting: lock.waiting.len(),
    };
    locks.into_iter().map(describe).collect()
}
