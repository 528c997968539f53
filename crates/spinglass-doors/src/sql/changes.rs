//! The changes of a transaction: they are recorded first, and made when the transaction commits.
//!
//! Invariant: until then only the session that makes a change sees it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use spinglass::{KeyChange, Value, ZonePath};

use super::error::PgError;
use super::quota::{ClientQuota, Reservation};
use super::read_set::ReadSet;

/// The most savepoints in a transaction.
const SAVEPOINTS_MAX: usize = 1000;

/// A change that a transaction makes when it commits.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Change {
    /// Sets attributes in this agent's own row of the membership table.
    Set(Vec<(String, Value)>),
    /// Publishes `payload` on `topic`, as requested by `NOTIFY` or `pg_notify`.
    Notify { topic: String, payload: String },
    /// Subscribes the session to a topic, or to a pattern of topics.
    Listen(String),
    /// Ends the session's subscription to one topic, or all of its subscriptions if `None`.
    Unlisten(Option<String>),
    /// Installs a summary function, which aggregates a zone's rows with SQL. `ttl` is its time to
    /// live.
    Install { zone: ZonePath, name: String, sql: String, ttl: Option<Duration> },
    /// Removes the summary (aggregation) function `name` from `zone`.
    Remove { zone: ZonePath, name: String },
    /// Changes keys of the fleet's store.
    Keys(Vec<KeyChange>),
}

/// The uncommitted attribute values that a transaction has set in this agent's membership table
/// row.
pub(super) type Own = BTreeMap<String, Value>;

/// A transaction's changes, in order.
#[derive(Debug, Default)]
pub(super) struct Changes {
    list: Vec<(Change, Reservation)>,
    own: Arc<Own>,
    pub(super) reads: ReadSet,
    savepoints: Vec<Savepoint>,
}

#[derive(Debug)]
struct Savepoint {
    name: String,
    /// The number of changes before the savepoint.
    changes: usize,
    /// The sequence number of the first portal (cursor or bound statement) opened after the
    /// savepoint.
    portal: u64,
}

impl Change {
    fn bytes(&self) -> usize {
        let more = match self {
            Self::Set(row) => row.iter().map(|(name, value)| name.len() + size_of(value)).sum(),
            Self::Notify { topic, payload } => topic.len() + payload.len(),
            Self::Listen(topic) | Self::Unlisten(Some(topic)) => topic.len(),
            Self::Unlisten(None) => 0,
            Self::Install { name, sql, .. } => name.len() + sql.len(),
            Self::Remove { name, .. } => name.len(),
            Self::Keys(changes) => changes.iter().map(size_of_change).sum(),
        };
        size_of_val(self) + more
    }
}

/// The memory that a pending key change occupies, in bytes, including its key and value.
fn size_of_change(change: &KeyChange) -> usize {
    size_of_val(change) + change.key.len() + change.value.as_ref().map_or(0, |value| value.len())
}

/// The memory that an attribute value occupies, in bytes, including its heap data.
fn size_of(value: &Value) -> usize {
    let more = match value {
        Value::Text(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::List(items) => items.iter().map(size_of).sum(),
        _ => 0,
    };
    size_of_val(value) + more
}

impl Changes {
    /// Adds all of a statement's changes to the transaction, or none if they exceed the client's
    /// memory quota.
    ///
    /// # Errors
    /// The client already holds as much as it may.
    pub(super) fn add(&mut self, changes: Vec<Change>, share: &ClientQuota) -> Result<(), PgError> {
        let held = changes.into_iter().map(|change| {
            let held = share.hold(change.bytes())?;
            Ok((change, held))
        });
        let held = held.collect::<Result<Vec<_>, PgError>>()?;
        for (change, _) in &held {
            note(Arc::make_mut(&mut self.own), change);
        }
        self.list.extend(held);
        Ok(())
    }

    /// The attributes of the agent's own row that the transaction has set.
    pub(super) fn own(&self) -> Arc<Own> {
        Arc::clone(&self.own)
    }

    /// The number of topics that the transaction subscribes to, duplicates included.
    pub(super) fn listens(&self) -> usize {
        self.list.iter().filter(|(change, _)| matches!(change, Change::Listen(_))).count()
    }

    /// Removes all changes, and returns them.
    pub(super) fn take(&mut self) -> Vec<Change> {
        std::mem::take(self).list.into_iter().map(|(change, _)| change).collect()
    }

    pub(super) fn save(&mut self, name: &str, portal: u64) -> Result<(), PgError> {
        if self.savepoints.len() == SAVEPOINTS_MAX {
            let text = format!("a transaction has {SAVEPOINTS_MAX} savepoints at most");
            return Err(PgError::new("54000", &text));
        }
        let changes = self.list.len();
        self.savepoints.push(Savepoint { name: name.into(), changes, portal });
        Ok(())
    }

    /// Removes a savepoint and all later ones. The changes since then remain.
    pub(super) fn release(&mut self, name: &str) -> Result<(), PgError> {
        let at = self.find(name)?;
        self.savepoints.truncate(at);
        Ok(())
    }

    /// Rolls back to a savepoint, and keeps the savepoint. Returns the sequence number of the first
    /// portal opened after it.
    pub(super) fn go_back(&mut self, name: &str) -> Result<u64, PgError> {
        let at = self.find(name)?;
        self.savepoints.truncate(at + 1);
        let (changes, portal) =
            self.savepoints.last().map_or((0, 0), |point| (point.changes, point.portal));
        self.list.truncate(changes);
        let mut own = Own::new();
        for (change, _) in &self.list {
            note(&mut own, change);
        }
        self.own = Arc::new(own);
        Ok(portal)
    }

    fn find(&self, name: &str) -> Result<usize, PgError> {
        let at = self.savepoints.iter().rposition(|point| point.name == name);
        at.ok_or_else(|| PgError::new("3B001", &format!("savepoint \"{name}\" does not exist")))
    }
}

fn note(own: &mut Own, change: &Change) {
    if let Change::Set(row) = change {
        own.extend(row.iter().cloned());
    }
}

#[cfg(test)]
mod tests {
    use spinglass_agent::budget::Budget;

    use super::*;

    fn set(name: &str, value: i64) -> Vec<Change> {
        vec![Change::Set(vec![(name.into(), Value::Int(value))])]
    }

    #[test]
    fn rollback_to_a_savepoint_discards_later_changes() {
        let (share, mut changes) = (ClientQuota::of(&Budget::default()), Changes::default());
        let value = |changes: &Changes, name: &str| changes.own().get(name).cloned();
        changes.add(set("a", 1), &share).unwrap();
        changes.save("outer", 3).unwrap();
        changes.add(set("a", 2), &share).unwrap();
        changes.save("inner", 5).unwrap();
        changes.add(set("b", 1), &share).unwrap();
        assert_eq!(changes.go_back("inner").unwrap(), 5);
        assert_eq!((value(&changes, "a"), value(&changes, "b")), (Some(Value::Int(2)), None));
        changes.release("inner").unwrap();
        assert_eq!(changes.go_back("inner").unwrap_err().code, "3B001");
        assert_eq!(changes.go_back("outer").unwrap(), 3);
        assert_eq!(value(&changes, "a"), Some(Value::Int(1)));
        // The savepoint remains, and can be used again.
        changes.go_back("outer").unwrap();
        assert_eq!(changes.take(), set("a", 1));
        assert!(changes.take().is_empty() && changes.own().is_empty());
        assert_eq!(changes.release("outer").unwrap_err().code, "3B001");
    }

    #[test]
    fn a_statement_over_the_memory_quota_adds_none_of_its_changes() {
        let (share, mut changes) = (ClientQuota::of(&Budget::default()), Changes::default());
        let notify = |bytes| Change::Notify { topic: "t".into(), payload: "x".repeat(bytes) };
        changes.add(vec![notify(9 << 20)], &share).unwrap();
        assert_eq!(
            changes.add(vec![notify(1), notify(9 << 20)], &share).unwrap_err().code,
            "53200"
        );
        assert_eq!(changes.take().len(), 1);
        changes.add(vec![notify(9 << 20)], &share).unwrap();
    }
}
