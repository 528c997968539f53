//! A row: named values, sorted by name, and immutable once built.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use crate::value::Value;

/// An attribute's name: 1 to [`Name::BYTES_MAX`] bytes of `a` to `z`, digits, `_`, `.` and `&`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(Arc<str>);

impl Name {
    /// The longest name, in bytes.
    pub const BYTES_MAX: usize = 63;

    /// Validates an attribute name and lowercases it, as SQL does. Returns `None` if it is empty,
    /// too long or has illegal characters.
    #[must_use]
    pub fn new(text: &str) -> Option<Self> {
        let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"_.&".contains(&byte);
        if text.is_empty() || text.len() > Self::BYTES_MAX || !text.bytes().all(is_legal) {
            return None;
        }
        let is_small = !text.bytes().any(|byte| byte.is_ascii_uppercase());
        Some(Self(if is_small { text.into() } else { text.to_ascii_lowercase().into() }))
    }

    /// Returns the attribute name as a lowercase string slice.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the two names are equal. Names are short, so an inlined loop is faster than a
    /// library call.
    #[inline]
    fn is(&self, other: &Self) -> bool {
        let (own, other) = (self.0.as_bytes(), other.0.as_bytes());
        own.len() == other.len() && own.iter().zip(other).all(|(own, other)| own == other)
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// An immutable map from attribute names to values. A null attribute counts as absent, so it is not
/// stored.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub struct Row {
    attributes: Vec<(Name, Value)>,
}

impl Row {
    /// A row without attributes.
    #[must_use]
    pub const fn empty() -> Self {
        Self { attributes: Vec::new() }
    }

    /// Creates a row from attributes that must already be sorted by name, unique and non-null.
    pub(crate) fn of_sorted(mut attributes: Vec<(Name, Value)>) -> Self {
        attributes.shrink_to_fit();
        Self { attributes }
    }

    /// An attribute's value; `None` if it is absent.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Value> {
        let at = self.attributes.binary_search_by(|(own, _)| own.as_str().cmp(name)).ok()?;
        self.attributes.get(at).map(|(_, value)| value)
    }

    /// Looks up an attribute, trying index `hint` first and updating it on a miss. Rows of one zone
    /// look alike, so the index seldom changes.
    #[inline]
    pub(crate) fn find(&self, name: &Name, hint: &mut usize) -> Option<&Value> {
        if let Some((own, value)) = self.attributes.get(*hint)
            && own.is(name)
        {
            return Some(value);
        }
        let at = self.attributes.binary_search_by(|(own, _)| own.cmp(name)).ok()?;
        *hint = at;
        self.attributes.get(at).map(|(_, value)| value)
    }

    /// Iterates over the attributes in name order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&Name, &Value)> {
        self.attributes.iter().map(|(name, value)| (name, value))
    }

    /// How many attributes there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.attributes.len()
    }

    /// Whether there is no attribute.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.attributes.is_empty()
    }
}

/// Builds a [`Row`]: the last value set for a name is the one that holds.
#[derive(Debug, Default)]
pub struct RowBuilder {
    attributes: Vec<(Name, Value)>,
}

impl RowBuilder {
    /// Sets an attribute; null removes it.
    #[must_use]
    pub fn with(mut self, name: Name, value: Value) -> Self {
        self.set(name, value);
        self
    }

    /// Sets an attribute; null removes it.
    pub fn set(&mut self, name: Name, value: Value) {
        match self.attributes.binary_search_by(|(own, _)| own.cmp(&name)) {
            Ok(at) if value == Value::Null => {
                self.attributes.remove(at);
            }
            Ok(at) => {
                if let Some((_, old)) = self.attributes.get_mut(at) {
                    *old = value;
                }
            }
            Err(_) if value == Value::Null => (),
            Err(at) => self.attributes.insert(at, (name, value)),
        }
    }

    /// Consumes the builder and returns an immutable row with the attributes set so far.
    #[must_use]
    pub fn build(mut self) -> Row {
        self.attributes.shrink_to_fit();
        Row { attributes: self.attributes }
    }
}

impl From<&Row> for RowBuilder {
    fn from(row: &Row) -> Self {
        Self { attributes: row.attributes.clone() }
    }
}

impl FromIterator<(Name, Value)> for Row {
    fn from_iter<I: IntoIterator<Item = (Name, Value)>>(attributes: I) -> Self {
        let mut builder = RowBuilder::default();
        for (name, value) in attributes {
            builder.set(name, value);
        }
        builder.build()
    }
}

impl fmt::Debug for Row {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> Name {
        Name::new(text).unwrap()
    }

    #[test]
    fn the_last_value_of_a_column_wins_and_null_removes_it() {
        let row: Row = [("b", 1), ("a", 2), ("b", 3)]
            .map(|(text, number)| (name(text), Value::Int(number)))
            .into_iter()
            .collect();
        assert_eq!(row.get("b"), Some(&Value::Int(3)));
        assert_eq!(row.len(), 2);
        let row = RowBuilder::from(&row).with(name("b"), Value::Null).build();
        assert_eq!(row.get("b"), None);
    }

    #[test]
    fn column_names_are_lowercased_and_validated() {
        assert_eq!(name("Load").as_str(), "load");
        assert_eq!(Name::new(""), None);
        assert_eq!(Name::new("a b"), None);
        assert_eq!(Name::new(&"a".repeat(64)), None);
    }
}
