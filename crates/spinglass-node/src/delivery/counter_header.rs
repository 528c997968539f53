//! Headers that carry a counter, such as a sequence number.

use spinglass_core::table::Value;
use spinglass_core::{Draft, Message};

/// Reads the header `name` as a non-negative integer; `None` if it is missing or invalid.
pub fn count_of(message: &Message, name: &str) -> Option<u64> {
    u64::try_from(message.headers.get(name)?.as_int()?).ok()
}

/// Removes the integer header `name` from a message, and returns its value.
pub(crate) fn take_count(message: &mut Message, name: &str) -> Option<u64> {
    let count = count_of(message, name)?;
    let others = message.headers.iter().filter(|(other, _)| other.as_str() != name);
    message.headers = others.map(|(name, value)| (name.clone(), value.clone())).collect();
    Some(count)
}

/// Adds the integer header `name` with the value `count`. `name` must be a valid header name.
pub fn with_count(draft: Draft, name: &str, count: u64) -> Draft {
    let count = Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
    draft.header(name, count).unwrap_or_default()
}
