//! Texts of functions, and their lifetimes.
//!
//! A function's row contains its text if there is room; a longer text is an object that the row
//! names. Until the object has arrived, the previous version stays in force. A row may also give
//! the function a lifetime from its issue on. Then it lapses at each agent by that agent's own
//! clock. A clock can only end a function, never bring it back.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use core::time::Duration;

use spinglass_summary::{Function, Name, Row, RowBuilder, Value};

use super::functions::name_id;
use crate::table::object::ObjectName;
use crate::wire::table::row::{RowKey, TableRow};
use crate::wire::table::terms::{OBJECT, SQL, TTL_MS};

/// The SQL and optional TTL of a summary function to be installed in a zone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewFunction<'a> {
    /// The function's SQL text, at most [`Function::SQL_BYTES_MAX`] bytes.
    pub sql: &'a str,
    /// The summary function's TTL, in whole milliseconds. With `None`, it stays until it is removed
    /// or replaced.
    pub lasts: Option<Duration>,
}

impl<'a> From<&'a str> for NewFunction<'a> {
    /// Creates a summary function definition from `sql`, without a TTL.
    fn from(sql: &'a str) -> Self {
        Self { sql, lasts: None }
    }
}

impl NewFunction<'_> {
    /// Builds the attributes of the summary function's table row, with either its SQL or the name
    /// of the `object` that holds the SQL.
    pub(super) fn attributes(&self, name: &str, object: Option<ObjectName>) -> Row {
        let mut builder = RowBuilder::default();
        let legal = |name| Name::new(name).expect("the name is valid");
        builder.set(name_id(), Value::text(name));
        match object {
            Some(object) => builder.set(legal(OBJECT), object.to_value()),
            None => builder.set(legal(SQL), Value::text(self.sql)),
        }
        if let Some(ttl) = self.lasts {
            let ttl = i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX);
            builder.set(legal(TTL_MS), Value::Int(ttl));
        }
        builder.build()
    }
}

/// A cache of summary functions whose SQL is downloaded as an object, and of the earlier versions
/// that apply until it arrives.
#[derive(Debug, Default)]
pub(super) struct Texts {
    /// The summary function parsed from each downloaded object, or `None` if the object is not a
    /// valid one.
    known: BTreeMap<ObjectName, Option<Function>>,
    /// For each summary function whose newest SQL is still missing, the latest earlier row whose
    /// SQL is available.
    before: BTreeMap<RowKey, Arc<TableRow>>,
    /// Counts changes to this cache, which can alter the effective summary functions although no
    /// table row changed.
    changes: u32,
}

impl Texts {
    pub(super) const fn changes(&self) -> u32 {
        self.changes
    }

    /// Returns the effective version of the summary function in `row`: that row's own, or the
    /// previous one while its SQL is still missing.
    pub(super) fn in_force<'a>(
        &'a self,
        row: &'a Arc<TableRow>,
    ) -> Option<(&'a Arc<TableRow>, &'a Function)> {
        let row = if self.awaits(row) { self.before.get(&row.key())? } else { row };
        Some((row, self.function(row)?))
    }

    fn function<'a>(&'a self, row: &'a TableRow) -> Option<&'a Function> {
        row.function().or_else(|| self.known.get(&row.object()?)?.as_ref())
    }

    /// Whether a summary function's row refers to a SQL object that has not been downloaded yet.
    pub(super) fn awaits(&self, row: &TableRow) -> bool {
        !row.is_removed() && row.object().is_some_and(|object| !self.known.contains_key(&object))
    }

    /// Keeps the `older` version of a replaced summary function as a fallback while the SQL of the
    /// `newer` one is missing.
    pub(super) fn on_replaced(&mut self, older: Arc<TableRow>, newer: &TableRow) {
        if !self.awaits(newer) {
            self.before.remove(&newer.key());
        } else if self.function(&older).is_some() {
            self.before.insert(newer.key(), older);
        }
    }

    pub(super) fn learn(&mut self, object: ObjectName, function: Option<Function>) {
        self.known.insert(object, function);
        self.changes = self.changes.wrapping_add(1);
    }

    /// Drops the cached SQL and fallback rows that no current summary function needs. `rows` must
    /// hold all function rows in the table.
    pub(super) fn prune<'a>(
        &mut self,
        rows: impl Iterator<Item = &'a Arc<TableRow>>,
        wall_ms: u64,
    ) {
        let (mut lines, mut objects) = (BTreeSet::new(), BTreeSet::new());
        for row in rows {
            objects.extend(row.object());
            if self.awaits(row) {
                lines.insert(row.key());
            }
        }
        let held = self.before.len() + self.known.len();
        self.before.retain(|key, row| lines.contains(key) && !row.has_lapsed(wall_ms));
        objects.extend(self.before.values().filter_map(|row| row.object()));
        self.known.retain(|object, _| objects.contains(object));
        let is_changed = self.before.len() + self.known.len() != held;
        self.changes = self.changes.wrapping_add(u32::from(is_changed));
    }

    /// Returns the SQL objects of earlier function versions that still apply because their
    /// replacements' SQL is missing.
    pub(super) fn objects_before(&self) -> impl Iterator<Item = ObjectName> {
        self.before.values().filter_map(|row| row.object())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::crypto::Hash;

    /// The change counter must advance with the cached SQL, because agents recompute a zone's
    /// summary only after a counted change.
    #[test]
    fn caching_or_pruning_a_summary_functions_sql_advances_the_change_counter() {
        let mut texts = Texts::default();
        let object = ObjectName::new(Hash::default(), 10).unwrap();
        let at_first = texts.changes();
        texts.learn(object, None);
        let with_text = texts.changes();
        assert_ne!(with_text, at_first);
        texts.prune(core::iter::empty(), 0);
        let without = texts.changes();
        assert_ne!(without, with_text);
        texts.prune(core::iter::empty(), 0);
        assert_eq!(texts.changes(), without);
    }
}
