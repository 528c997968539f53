//! Sets of kinds: the kinds of value that an expression can have, as far as its text shows.
//!
//! Rows have no schema, so a column can have any kind, and a value of the wrong kind counts as null
//! in an evaluation. The parser refuses only expressions that never work, such as `'a' + 1`.

use alloc::string::String;

use crate::value::Value;

/// A bit set of the value types that an expression may have. Null is implicitly in every set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Kinds(u8);

impl Kinds {
    pub(crate) const NONE: Self = Self(0);
    pub(crate) const BOOL: Self = Self(1);
    pub(crate) const INT: Self = Self(2);
    pub(crate) const FLOAT: Self = Self(4);
    pub(crate) const TIME: Self = Self(8);
    pub(crate) const TEXT: Self = Self(16);
    pub(crate) const BYTES: Self = Self(32);
    pub(crate) const LIST: Self = Self(64);
    pub(crate) const ANY: Self = Self(127);
    /// The value types that arithmetic operators accept: int and float.
    pub(crate) const NUMBER: Self = Self::INT.or(Self::FLOAT);
    /// The value types that can serve as a condition: booleans, and numbers, which are true unless
    /// zero.
    pub(crate) const TRUTH: Self = Self::BOOL.or(Self::NUMBER);
    /// The value types that the SQL function `CONTAINS` can search in.
    pub(crate) const RUN: Self = Self::TEXT.or(Self::LIST);
    /// The value types that have a length: text, bytes and lists.
    pub(crate) const LONG: Self = Self::RUN.or(Self::BYTES);
    /// The value types that the concatenation operator `||` accepts: text and numbers.
    pub(crate) const JOINABLE: Self = Self::TEXT.or(Self::NUMBER);

    /// The union of both sets.
    pub(crate) const fn or(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The intersection of both sets.
    pub(crate) const fn and(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// Whether the two sets have a value type in common. If this set has only null, it is
    /// compatible with any other.
    pub(crate) const fn can_be(self, other: Self) -> bool {
        self.0 == 0 || self.0 & other.0 != 0
    }

    /// Whether any value type in this set is comparable with any type in the other set.
    pub(crate) const fn compare_with(self, other: Self) -> bool {
        let numbers = self.and(Self::NUMBER).0 != 0 && other.and(Self::NUMBER).0 != 0;
        self.can_be(other) || other.0 == 0 || numbers
    }

    /// Describes the value types in this set for error messages, such as "text, bytes or list".
    pub(crate) fn names(self) -> String {
        const NAMES: [&str; 7] = ["bool", "int", "float", "time", "text", "bytes", "list"];
        if self.0 == Self::NUMBER.0 {
            return String::from("number");
        }
        let mut names = String::new();
        for (bit, name) in NAMES.iter().enumerate().filter(|(bit, _)| self.0 >> bit & 1 == 1) {
            let is_last = self.0 >> bit == 1;
            names.push_str(match (names.is_empty(), is_last) {
                (true, _) => "",
                (false, true) => " or ",
                (false, false) => ", ",
            });
            names.push_str(name);
        }
        names
    }

    /// Returns the set that contains only the type of `value`.
    pub(crate) const fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::NONE,
            Value::Bool(_) => Self::BOOL,
            Value::Int(_) => Self::INT,
            Value::Float(_) => Self::FLOAT,
            Value::Time(_) => Self::TIME,
            Value::Text(_) => Self::TEXT,
            Value::Bytes(_) => Self::BYTES,
            Value::List(_) => Self::LIST,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn null_is_compatible_with_every_sql_type() {
        assert!(Kinds::NONE.can_be(Kinds::TEXT));
        assert!(Kinds::NONE.compare_with(Kinds::TEXT) && Kinds::TEXT.compare_with(Kinds::NONE));
        assert!(!Kinds::TEXT.compare_with(Kinds::INT));
        assert!(Kinds::FLOAT.compare_with(Kinds::INT));
    }

    #[test]
    fn sets_of_sql_types_are_described_in_words() {
        assert_eq!(Kinds::NUMBER.names(), "number");
        assert_eq!(Kinds::LONG.names(), "text, bytes or list");
        assert_eq!(Kinds::TIME.names(), "time");
    }
}
