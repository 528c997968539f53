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
use super::row::{RowKey, TableRow};
use crate::table::object::ObjectName;

/// Attribute with the function's text.
const SQL: &str = "sql";
/// Attribute that names the object with the text.
const OBJECT: &str = "object";
/// Attribute with the lifetime in milliseconds, from the row's issue on.
const TTL_MS: &str = "lasts_ms";

/// A function to install.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NewFunction<'a> {
    /// The function's SQL text, at most [`Function::SQL_BYTES_MAX`] bytes.
    pub sql: &'a str,
    /// Lifetime, in whole milliseconds; `None`: until the function is removed or replaced.
    pub lasts: Option<Duration>,
}

impl<'a> From<&'a str> for NewFunction<'a> {
    /// The function of this text, which holds until it is removed.
    fn from(sql: &'a str) -> Self {
        Self { sql, lasts: None }
    }
}

impl NewFunction<'_> {
    /// The attributes of its row, with either its text or the name of the `object` that contains
    /// it.
    pub(super) fn attributes(&self, name: &str, object: Option<ObjectName>) -> Row {
        let mut builder = RowBuilder::default();
        let legal = |name| Name::new(name).expect("the name is valid");
        builder.set(name_id(), Value::text(name));
        match object {
            Some(object) => builder.set(legal(OBJECT), object.to_value()),
            None => builder.set(legal(SQL), Value::text(self.sql)),
        }
        if let Some(lasts) = self.lasts {
            let lasts = i64::try_from(lasts.as_millis()).unwrap_or(i64::MAX);
            builder.set(legal(TTL_MS), Value::Int(lasts));
        }
        builder.build()
    }
}

/// Content of a function's row: its text or the object with it, and the time at which it lapses.
#[derive(Debug, Clone, Default)]
pub(super) struct Terms {
    /// The function, if its text is in the row and this build understands it.
    pub(super) function: Option<Function>,
    pub(super) object: Option<ObjectName>,
    /// By the wall clock.
    pub(super) lapses_ms: Option<u64>,
}

impl Terms {
    pub(super) fn of(attributes: &Row, issued_ms: u64) -> Self {
        let sql = attributes.get(SQL).and_then(Value::as_text);
        let object = attributes.get(OBJECT).and_then(ObjectName::of_value);
        Self {
            function: sql.and_then(|sql| Function::parse(sql).ok()),
            object: object.filter(|object| object.bytes() <= Function::SQL_BYTES_MAX),
            lapses_ms: lapses_ms(attributes, issued_ms),
        }
    }
}

impl Terms {
    /// A directive has no text, but may lapse.
    pub(super) fn of_directive(attributes: &Row, issued_ms: u64) -> Self {
        Self { lapses_ms: lapses_ms(attributes, issued_ms), ..Self::default() }
    }
}

/// Time at which a function or a directive lapses. With an invalid lifetime it lapses at once.
pub(super) fn lapses_ms(attributes: &Row, issued_ms: u64) -> Option<u64> {
    let lasts = attributes.get(TTL_MS)?.as_int().and_then(|lasts| u64::try_from(lasts).ok());
    Some(issued_ms.saturating_add(lasts.unwrap_or(0)))
}

/// Texts that came as objects, and the rows in force until they come.
#[derive(Debug, Default)]
pub(super) struct Texts {
    /// Functions by object; `None`: the object is not a function.
    known: BTreeMap<ObjectName, Option<Function>>,
    /// For lines whose newest text is missing: the newest row whose text is here.
    before: BTreeMap<RowKey, Arc<TableRow>>,
    /// Counts what may change the functions in force without a new row.
    changes: u32,
}

impl Texts {
    pub(super) const fn changes(&self) -> u32 {
        self.changes
    }

    /// The row and the function in force for a line whose newest row is `row`.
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

    /// Whether a row's text is still missing.
    pub(super) fn awaits(&self, row: &TableRow) -> bool {
        !row.is_removed() && row.object().is_some_and(|object| !self.known.contains_key(&object))
    }

    /// Notes that a function's row was replaced.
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

    /// Forgets the texts and rows that no row in `rows` needs. `rows` are those of all functions
    /// held.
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

    /// Objects of older rows that are in force because the newer rows' texts are missing.
    pub(super) fn objects_before(&self) -> impl Iterator<Item = ObjectName> {
        self.before.values().filter_map(|row| row.object())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::security::crypto::Hash;

    /// Agents compute a zone's summary anew only after a change.
    #[test]
    fn adding_or_pruning_a_function_text_counts_as_a_change() {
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
