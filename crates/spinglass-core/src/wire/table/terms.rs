//! The attributes of a summary function's row: its text, and how long it is in force.

use spinglass_summary::{Function, Row, Value};

use super::object_name::ObjectName;

/// Name of the row attribute that holds a summary function's SQL inline.
pub(crate) const SQL: &str = "sql";
/// Name of the row attribute that refers to the object holding a summary function's SQL, when that
/// is too long for the row.
pub(crate) const OBJECT: &str = "object";
/// Name of the row attribute that holds the TTL, in milliseconds from the row's publication.
pub(crate) const TTL_MS: &str = "lasts_ms";

/// The parsed content of a summary function's row: its SQL, or the name of the object that holds
/// the SQL, and its expiry time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Terms {
    /// The parsed summary function, if its SQL is inline in the row and this build can parse it.
    pub(crate) function: Option<Function>,
    pub(crate) object: Option<ObjectName>,
    /// When the function or directive expires, in Unix milliseconds, or `None` if it has no TTL.
    pub(crate) lapses_ms: Option<u64>,
}

impl Terms {
    pub(crate) fn of(attributes: &Row, issued_ms: u64) -> Self {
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
    /// Extracts the expiry time from a directive's row, which contains no SQL.
    pub(crate) fn of_directive(attributes: &Row, issued_ms: u64) -> Self {
        Self { lapses_ms: lapses_ms(attributes, issued_ms), ..Self::default() }
    }
}

/// Returns the expiry time of a summary function or directive, in Unix milliseconds. An invalid TTL
/// makes it expire at once.
pub(crate) fn lapses_ms(attributes: &Row, issued_ms: u64) -> Option<u64> {
    let ttl = attributes.get(TTL_MS)?.as_int().and_then(|ttl| u64::try_from(ttl).ok());
    Some(issued_ms.saturating_add(ttl.unwrap_or(0)))
}
