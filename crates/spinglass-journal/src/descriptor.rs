//! The record in the store that names a journal's leader and holders.
//!
//! The store is the configuration master of Vertical Paxos: it hands out epochs and orders changes
//! of the holders. It is not on the path of any message.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use spinglass_node::env;
use spinglass_store::ordered::Position;
use spinglass_store::store::{Store, StoreError};

use crate::entry::{Id, Offset};
use crate::error::{JournalError, Malformed, put};
use crate::limits::NAME_BYTES_MAX;

const KEYS: &str = "&journal/";
const FORMAT: u8 = 1;
const LEAP: u64 = 1_000_000_000_000;
/// A call that the store has not answered by then is made again.
const STORE_PATIENCE: Duration = Duration::from_secs(5);

/// Orders all descriptors that a level has had.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Version {
    /// Rises with each creation and deletion.
    pub(crate) generation: u64,
    /// Rises with each attempt to lead.
    pub(crate) epoch: u64,
    /// Rises with each change of the holders.
    pub(crate) change: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Descriptor {
    pub(crate) level: String,
    /// A random number, which names the journal's files.
    pub(crate) id: u64,
    /// The id of the level's first journal. Generations are comparable only within one origin, and
    /// an import of keys may bring in another.
    pub(crate) origin: u64,
    pub(crate) version: Version,
    pub(crate) created_ms: u64,
    /// New offsets begin here or above, so that a recovery or a deletion lets none be used twice.
    pub(crate) floor: Offset,
    pub(crate) leader: Id,
    /// Includes the leader. Without any, the record says that the journal was deleted: a key that
    /// is merely missing must never make a holder drop its copy.
    pub(crate) holders: Vec<Id>,
}

impl Descriptor {
    pub(crate) const fn is_deleted(&self) -> bool {
        self.holders.is_empty()
    }

    pub(crate) fn deleted(&self) -> Self {
        let generation = self.version.generation.saturating_add(1);
        let version = Version { generation, ..Version::default() };
        Self { id: 0, version, holders: Vec::new(), ..self.clone() }
    }

    /// Whether this record shows that another journal of the level was deleted.
    pub(crate) const fn supersedes(&self, other: &Self) -> bool {
        self.origin == other.origin && self.version.generation > other.version.generation
    }

    pub(crate) fn led_by(&self, leader: Id) -> Self {
        let version = Version { epoch: self.version.epoch.saturating_add(1), ..self.version };
        Self { leader, version, ..self.clone() }
    }

    pub(crate) fn held_by(&self, holders: Vec<Id>) -> Self {
        let version = Version { change: self.version.change.saturating_add(1), ..self.version };
        Self { holders, version, ..self.clone() }
    }

    /// Raises the floor far above an offset, since it is unknown how many have followed that.
    pub(crate) fn leaping_from(self, known: Offset) -> Self {
        let floor = (known.max(self.floor) / LEAP + 1).saturating_mul(LEAP);
        Self { floor, ..self }
    }

    /// The pattern of all topics of the level.
    pub(crate) fn pattern(&self) -> String {
        format!("{}/#", self.level)
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![FORMAT];
        put(self, &mut bytes);
        bytes
    }

    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        match bytes.split_first() {
            Some((&FORMAT, rest)) => Ok(postcard::from_bytes(rest)?),
            _ => Err(Malformed),
        }
    }
}

/// The first level of a topic or a pattern, if that can have a journal.
pub(crate) fn level_of(topic: &str) -> Result<&str, JournalError> {
    let level = topic.split('/').next().unwrap_or_default();
    if level.is_empty() || level.starts_with('&') || level.contains(['+', '#']) {
        return Err(JournalError::invalid(format!(
            "a journal holds one first level, and {topic:?} names none: begin with a plain word, \
             as in sales/new or sales/#"
        )));
    }
    if level.len() > NAME_BYTES_MAX {
        let text = format!("the level of a journal has at most {NAME_BYTES_MAX} bytes");
        return Err(JournalError::Invalid(text));
    }
    Ok(level)
}

/// A level's key in the store, as it was read.
#[derive(Debug, Clone, Default)]
pub(crate) struct Stored {
    pub(crate) descriptor: Option<Descriptor>,
    revision: Position,
}

impl Stored {
    pub(crate) fn live(&self) -> Option<&Descriptor> {
        self.descriptor.as_ref().filter(|descriptor| !descriptor.is_deleted())
    }
}

/// The store has not answered. A write may have taken effect, or may still.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NoAnswer;

/// The store's futures are large and seldom needed, so they are boxed.
#[derive(Debug, Clone)]
pub(crate) struct Directory(Store);

impl Directory {
    pub(crate) const fn new(store: Store) -> Self {
        Self(store)
    }

    pub(crate) const fn store(&self) -> &Store {
        &self.0
    }

    pub(crate) async fn get(&self, level: &str) -> Result<Stored, NoAnswer> {
        let key = format!("{KEYS}{level}");
        let Some(Ok(entry)) = env::timeout(STORE_PATIENCE, Box::pin(self.0.get(&key))).await else {
            return Err(NoAnswer);
        };
        Ok(entry.map_or_else(Stored::default, |entry| stored(level, &entry.value, entry.revision)))
    }

    /// Returns once a level has a journal.
    pub(crate) async fn until_live(&self, level: &str) -> Result<(), NoAnswer> {
        let mut changes = self.0.watch(&format!("{KEYS}{level}"), None);
        loop {
            Box::pin(changes.next()).await.map_err(|_| NoAnswer)?;
            if self.get(level).await?.live().is_some() {
                return Ok(());
            }
        }
    }

    /// All levels that have or had a journal.
    pub(crate) async fn list(&self) -> Result<BTreeMap<String, Stored>, NoAnswer> {
        let Some(Ok(entries)) = env::timeout(STORE_PATIENCE, Box::pin(self.0.list(KEYS))).await
        else {
            return Err(NoAnswer);
        };
        let mut levels = BTreeMap::new();
        for (key, entry) in entries {
            let level = key.strip_prefix(KEYS).unwrap_or_default();
            levels.insert(level.to_owned(), stored(level, &entry.value, entry.revision));
        }
        Ok(levels)
    }

    /// Replaces a record unless it has changed since it was read. Returns whether it did.
    pub(crate) async fn swap(&self, old: &Stored, new: &Descriptor) -> Result<bool, NoAnswer> {
        let key = format!("{KEYS}{}", new.level);
        let write = Box::pin(self.0.set(&key, new.encode(), Some(old.revision)));
        match env::timeout(STORE_PATIENCE, write).await {
            Some(Ok(_)) => Ok(true),
            Some(Err(StoreError::Conflict(_))) => Ok(false),
            _ => Err(NoAnswer),
        }
    }
}

/// A value that was overwritten by mistake counts as missing, so the holders restore it.
fn stored(level: &str, value: &[u8], revision: Position) -> Stored {
    let descriptor = Descriptor::parse(value).ok().filter(|it| it.level == level);
    Stored { descriptor, revision }
}
