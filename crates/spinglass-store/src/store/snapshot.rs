//! Consistent snapshots of keys, and their JSON format for backups.
//!
//! ```json
//! {"format":"spinglass-kv","version":1,"revision":12,"prefix":"","keys":[
//! {"key":"alive/web1","revision":12,"ttl":30,"text":"yes"},
//! {"key":"logo","revision":3,"hex":"89504e47"}
//! ]}
//! ```

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spinglass_crypto::text_of;

use super::command::KeyChange;
use super::state::{
    ENTRY_BYTES, Entries, Entry, KEY_BYTES_MAX, STORE_BYTES_MAX, VALUE_BYTES_MAX, with_prefix,
};
use crate::ordered::Position;

const FORMAT: &str = "spinglass-kv";
const VERSION: u32 = 1;
/// The size limit, in bytes of keys and values, of each batch in which a snapshot is imported into
/// the store.
const BATCH_BYTES: usize = 1 << 20;

/// Keys and values as of one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Snapshot {
    /// The store revision at which the keys were read. A [watch](crate::store::Store::watch) from
    /// it misses no later change.
    pub revision: Position,
    /// The keys with their values, sorted by key.
    pub entries: Vec<(String, Entry)>,
    /// The prefix under which all keys were read; `None` if that is unknown, as in a backup of
    /// version 0.1.
    pub prefix: Option<String>,
}

/// The reason why a backup can't be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid backup: {0}")]
pub struct InvalidSnapshot(String);

impl InvalidSnapshot {
    fn of_json(error: &serde_json::Error) -> Self {
        Self(error.to_string().replace(char::is_control, " "))
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "the JSON object that `spinglass kv export` writes")]
struct Document {
    format: String,
    version: u32,
    #[serde(default)]
    revision: u64,
    prefix: Option<String>,
    keys: Vec<Record>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `key`, and `text` or `hex`")]
struct Record {
    key: String,
    #[serde(default)]
    revision: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    ttl: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hex: Option<String>,
}

impl Record {
    fn new(key: &str, entry: &Entry) -> Self {
        let text = str::from_utf8(&entry.value).ok().map(String::from);
        let digits = entry.value.iter().flat_map(|byte| [byte >> 4, byte & 15]);
        let digits = digits.filter_map(|digit| char::from_digit(digit.into(), 16));
        let hex = text.is_none().then(|| digits.collect());
        let ttl = entry.lasts.map(|ttl| u32::try_from(ttl.as_secs()).unwrap_or(u32::MAX));
        Self { key: key.into(), revision: entry.revision.0, ttl, text, hex }
    }

    fn into_entry(self) -> Result<(String, Entry), InvalidSnapshot> {
        let Self { key, revision, ttl, text, hex } = self;
        let invalid = |problem: &str| InvalidSnapshot(format!("key {key:?} {problem}"));
        let value = match (text, hex) {
            (Some(text), None) => Bytes::from(text),
            (None, Some(hex)) => const_hex::decode(hex)
                .map(Bytes::from)
                .map_err(|_| invalid("needs pairs of hexadecimal digits in `hex`"))?,
            _ => return Err(invalid("needs exactly one of `text` and `hex`")),
        };
        if !(1..=KEY_BYTES_MAX).contains(&key.len()) {
            return Err(invalid(&format!("must have 1 to {KEY_BYTES_MAX} bytes")));
        }
        if value.len() > VALUE_BYTES_MAX {
            return Err(invalid(&format!("has a value of more than {VALUE_BYTES_MAX} bytes")));
        }
        if ttl == Some(0) {
            return Err(invalid("has a `ttl` of 0: use at least 1 second, or remove it"));
        }
        let ttl = ttl.map(|ttl| Duration::from_secs(ttl.into()));
        Ok((key, Entry { value, revision: Position(revision), lasts: ttl }))
    }
}

fn size(key: &str, entry: &Entry) -> usize {
    key.len() + entry.value.len() + ENTRY_BYTES
}

impl Snapshot {
    /// Creates a snapshot from key-value entries and the revision at which they were read.
    #[must_use]
    pub const fn new(revision: Position, entries: Vec<(String, Entry)>) -> Self {
        Self { revision, entries, prefix: None }
    }

    /// States that the snapshot has all keys that began with `prefix`.
    #[must_use]
    pub fn with_prefix(self, prefix: &str) -> Self {
        Self { prefix: Some(prefix.into()), ..self }
    }

    /// The prefix under which the snapshot has all keys that existed, so that it may replace them.
    ///
    /// If [`prefix`](Self::prefix) is unknown, this is the longest one that the keys share, which
    /// cannot be shorter. Without keys it is then `None`.
    #[must_use]
    pub fn covered_prefix(&self) -> Option<&str> {
        if let Some(prefix) = &self.prefix {
            return Some(prefix);
        }
        let mut shared = self.entries.first()?.0.as_str();
        for (key, _) in &self.entries {
            let same = shared.chars().zip(key.chars()).take_while(|(one, other)| one == other);
            shared = shared.get(..same.map(|(it, _)| it.len_utf8()).sum())?;
        }
        Some(shared)
    }

    pub(super) fn of(revision: Position, entries: &Entries, prefix: &str) -> Self {
        let entries = with_prefix(entries, prefix, None);
        let entries = entries.map(|(key, entry)| (key.clone(), entry.clone()));
        Self::new(revision, entries.collect()).with_prefix(prefix)
    }

    /// Writes the snapshot as one JSON document, with a line for each key.
    ///
    /// # Errors
    /// Those of the writer.
    pub fn write_json(&self, mut to: impl io::Write) -> io::Result<()> {
        let revision = self.revision;
        write!(to, r#"{{"format":"{FORMAT}","version":{VERSION},"revision":{revision},"#)?;
        if let Some(prefix) = &self.prefix {
            write!(to, r#""prefix":{},"#, serde_json::to_string(prefix)?)?;
        }
        to.write_all(br#""keys":["#)?;
        for (index, (key, entry)) in self.entries.iter().enumerate() {
            to.write_all(if index == 0 { b"\n" } else { b",\n" })?;
            to.write_all(&serde_json::to_vec(&Record::new(key, entry))?)?;
        }
        to.write_all(b"\n]}\n")
    }

    /// Checks that `head` can be the beginning of a longer document, so that another kind of file
    /// need not be read to its end.
    ///
    /// # Errors
    /// It cannot.
    #[doc(hidden)]
    pub fn check_beginning(head: &[u8]) -> Result<(), InvalidSnapshot> {
        // The last character may be incomplete.
        let without_last = |cut: usize| text_of(&head[..head.len().saturating_sub(cut)]);
        let text =
            (0..4).find_map(|cut| without_last(cut).ok()).map_or_else(|| without_last(0), Ok);
        let text = text.map_err(|error| InvalidSnapshot(error.to_string()))?;
        match serde_json::from_str::<Document>(&text) {
            Err(error) if !error.is_eof() => Err(InvalidSnapshot::of_json(&error)),
            _ => Ok(()),
        }
    }

    /// Parses and validates a JSON snapshot written by [`write_json`](Self::write_json).
    ///
    /// # Errors
    /// The document is incomplete or invalid, or would not fit the store.
    pub fn from_json(json: &[u8]) -> Result<Self, InvalidSnapshot> {
        let json = text_of(json).map_err(|error| InvalidSnapshot(error.to_string()))?;
        let Document { format, version, revision, prefix, keys } =
            serde_json::from_str(&json).map_err(|error| InvalidSnapshot::of_json(&error))?;
        if (format.as_str(), version) != (FORMAT, VERSION) {
            return Err(InvalidSnapshot(format!(
                "this agent reads the format {FORMAT:?} in version {VERSION}, not {format:?} in \
                 version {version}"
            )));
        }
        let mut entries =
            keys.into_iter().map(Record::into_entry).collect::<Result<Vec<_>, _>>()?;
        let mut seen = BTreeSet::new();
        if let Some((key, _)) = entries.iter().find(|(key, _)| !seen.insert(key)) {
            return Err(InvalidSnapshot(format!("key {key:?} occurs twice")));
        }
        if entries.iter().map(|(key, entry)| size(key, entry)).sum::<usize>() > STORE_BYTES_MAX {
            let limit = STORE_BYTES_MAX >> 20;
            return Err(InvalidSnapshot(format!("it exceeds the store's {limit} MiB")));
        }
        entries.sort_by(|(one, _), (other, _)| one.cmp(other));
        Ok(Self { revision: Position(revision), entries, prefix })
    }

    /// The changes that set all these keys, in batches for
    /// [`Store::change`](crate::store::Store::change).
    #[must_use]
    pub fn batches(&self) -> Vec<Vec<KeyChange>> {
        let (mut batches, mut bytes) = (Vec::<Vec<KeyChange>>::new(), BATCH_BYTES);
        for (key, entry) in &self.entries {
            if bytes >= BATCH_BYTES {
                batches.push(Vec::new());
                bytes = 0;
            }
            bytes += size(key, entry);
            let (value, ttl) = (Some(entry.value.clone()), entry.lasts);
            let change = KeyChange { key: key.clone(), expected: None, value, lasts: ttl };
            if let Some(batch) = batches.last_mut() {
                batch.push(change);
            }
        }
        batches
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_json_backup_round_trips_arbitrary_values_and_rejects_truncation(
            keys in prop::collection::btree_map(".{1,20}", any::<(Vec<u8>, u64, u32)>(), 0..8),
            prefix: Option<String>,
        ) {
            let entry = |(key, (value, revision, ttl)): (String, (Vec<u8>, u64, u32))| {
                let ttl = (ttl % 2 == 1).then(|| Duration::from_secs(ttl.into()));
                (key, Entry { value: value.into(), revision: Position(revision), lasts: ttl })
            };
            let snapshot = Snapshot::new(Position(9), keys.into_iter().map(entry).collect());
            let snapshot = Snapshot { prefix, ..snapshot };
            let mut json = Vec::new();
            snapshot.write_json(&mut json).unwrap();
            prop_assert!(Snapshot::from_json(&json[..json.len() - 3]).is_err());
            for end in 0..json.len() {
                prop_assert_eq!(Snapshot::check_beginning(&json[..end]), Ok(()), "{}", end);
            }
            prop_assert_eq!(Snapshot::from_json(&json), Ok(snapshot));
        }
    }

    #[test]
    fn a_backup_without_a_prefix_covers_only_what_its_keys_share() {
        for (keys, covered) in [
            (&[][..], None),
            (&["shop/colour"], Some("shop/colour")),
            (&["shop/colour", "shop/size"], Some("shop/")),
            (&["stadt/ä", "stadt/ö"], Some("stadt/")),
            (&["mail/relay", "shop/size"], Some("")),
        ] {
            let records = keys.iter().map(|key| format!(r#"{{"key":"{key}","text":""}}"#));
            let records = records.collect::<Vec<_>>().join(",");
            let json = format!(r#"{{"format":"spinglass-kv","version":1,"keys":[{records}]}}"#);
            assert_eq!(Snapshot::from_json(json.as_bytes()).unwrap().covered_prefix(), covered);
        }
    }

    #[test]
    fn an_invalid_backup_is_refused_with_the_reason() {
        for (keys, reason) in [
            (r#"{"key":"a"}"#, "exactly one"),
            (r#"{"key":"a","hex":"abc"}"#, "pairs"),
            (r#"{"key":"","text":""}"#, "1 to 512"),
            (r#"{"key":"a","text":"","ttl":0}"#, "at least 1"),
            (r#"{"key":"a","value":""}"#, "unknown field"),
            (r#"{"key":"a","text":""},{"key":"a","text":""}"#, "twice"),
        ] {
            let json = format!(r#"{{"format":"spinglass-kv","version":1,"keys":[{keys}]}}"#);
            let error = Snapshot::from_json(json.as_bytes()).unwrap_err().to_string();
            assert!(error.contains(reason), "{error}");
        }
    }
}
