//! The revisions at which a transaction first read keys of the store, so that its commit does not
//! overwrite later changes.

use std::collections::HashMap;
use std::hash::BuildHasher as _;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rusqlite::types::Value as Cell;
use spinglass::Position;

use super::error::PgError;

/// Maximum number of keys that a transaction may look up individually if it also writes keys.
const KEYS_MAX: usize = 65_536;

/// The revision that a key had when a transaction first read it: exact, or an upper bound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Read {
    /// The key had this revision; 0 if it did not exist.
    Exactly(Position),
    /// The key was read in a scan of the whole table, in which no key had a revision above this
    /// one.
    AtMost(Position),
}

/// The revisions of the keys that one transaction has read, used to detect write conflicts at
/// commit. Clones share the same set.
#[derive(Debug, Clone, Default)]
pub(super) struct ReadSet(Arc<Mutex<Reads>>);

#[derive(Debug, Default)]
struct Reads {
    /// The revision at which each key was first read, indexed by the key's hash to save memory. At
    /// worst, a collision makes a commit fail.
    keys: HashMap<u64, Position>,
    /// The highest key revision seen in the transaction's first full scan of the `kv` table.
    scan: Option<Position>,
}

impl ReadSet {
    fn lock(&self) -> MutexGuard<'_, Reads> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records the revision of `rows` fetched from `kv`, by a lookup of `key` or, if it is `None`,
    /// by a full scan.
    pub(super) fn note(&self, key: Option<&str>, rows: &[Vec<Cell>]) {
        let mut reads = self.lock();
        if reads.scan.is_some() || reads.keys.len() > KEYS_MAX {
            return;
        }
        let revisions = rows.iter().filter_map(|row| match row[..] {
            [_, _, Cell::Integer(revision), ..] => Some(Position(revision.cast_unsigned())),
            _ => None,
        });
        let highest = revisions.max().unwrap_or_default();
        match key.map(|key| reads.keys.hasher().hash_one(key)) {
            Some(hash) => _ = reads.keys.entry(hash).or_insert(highest),
            None => reads.scan = Some(highest),
        }
    }

    /// The revision at which the transaction first read `key`, if it did. Fails if it has looked up
    /// more than `KEYS_MAX` keys.
    pub(super) fn first(&self, key: &str) -> Result<Option<Read>, PgError> {
        let reads = self.lock();
        if reads.keys.len() > KEYS_MAX {
            let text = format!("a transaction that changes keys may look up {KEYS_MAX} at most");
            return Err(PgError::new("54000", &text).with_hint("COMMIT more often"));
        }
        let exact = reads.keys.get(&reads.keys.hasher().hash_one(key));
        Ok(exact.copied().map(Read::Exactly).or_else(|| reads.scan.map(Read::AtMost)))
    }
}
