//! Headers that carry a counter, such as a sequence number.

use spinglass_core::table::{Row, Value};
use spinglass_core::{Draft, Message};

/// The header by which a publisher asks a journal for a receipt. Other subscribers do not see it.
pub const JOURNAL_HEADER: &str = "&j";
/// The id of a message as a job of queue groups. Only its publisher reads it, from its history.
pub const JOB_HEADER: &str = "&q";
/// Marks the first multicast message after [direct records](crate::history_log::is_direct) of its
/// topic, with the milliseconds for which subscribers have to read those.
pub const AFTER_DIRECT_HEADER: &str = "&d";
/// Marks a message that reports the loss of a gateway, with a token for that gateway. A member
/// that still hears from it drops the message.
pub const PRESUMED_HEADER: &str = "&p";

/// Reads the header `name` as a non-negative integer; `None` if it is missing or invalid.
pub fn count_of(message: &Message, name: &str) -> Option<u64> {
    u64::try_from(message.headers.get(name)?.as_int()?).ok()
}

/// Removes the integer header `name` from a message, and returns its value.
pub fn take_count(message: &mut Message, name: &str) -> Option<u64> {
    let count = count_of(message, name)?;
    take(&mut message.headers, name);
    Some(count)
}

/// Removes a header, and returns its value.
pub fn take(headers: &mut Row, name: &str) -> Option<Value> {
    let value = headers.get(name)?.clone();
    let others = headers.iter().filter(|(other, _)| other.as_str() != name);
    *headers = others.map(|(name, value)| (name.clone(), value.clone())).collect();
    Some(value)
}

/// Adds the integer header `name` with the value `count`. `name` must be a valid header name.
pub fn with_count(draft: Draft, name: &str, count: u64) -> Draft {
    let count = Value::Int(i64::try_from(count).unwrap_or(i64::MAX));
    draft.header(name, count).unwrap_or_default()
}
