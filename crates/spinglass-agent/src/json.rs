//! Converts values of the table to JSON and back, and messages to JSON.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};
use std::{fmt, io};

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value as Json};
pub use spinglass::internal::to_json;
use spinglass::{Row, Value};

use crate::budget::SMALL_BYTES;

/// The error for JSON that cannot be converted to a table value, such as an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a value is null, true, false, a number, text or a list of these")]
pub struct InvalidValue;

/// Converts a table row to a JSON object, keyed by attribute name.
#[must_use]
pub fn row_to_json(row: &Row) -> Map<String, Json> {
    row.iter().map(|(name, value)| (name.as_str().to_owned(), to_json(value))).collect()
}

/// Converts a JSON scalar or array to a table attribute value.
///
/// # Errors
/// It is or contains an object, or a number that is too large.
pub fn of_json(json: &Json) -> Result<Value, InvalidValue> {
    Ok(match json {
        Json::Null => Value::Null,
        Json::Bool(truth) => Value::Bool(*truth),
        Json::Number(number) => match (number.as_i64(), number.as_f64()) {
            (Some(number), _) => Value::Int(number),
            (None, Some(number)) => Value::float(number),
            (None, None) => return Err(InvalidValue),
        },
        Json::String(text) => Value::text(text),
        Json::Array(items) => {
            Value::list(items.iter().map(of_json).collect::<Result<Vec<_>, _>>()?)
        }
        Json::Object(_) => return Err(InvalidValue),
    })
}

/// The members of a JSON object, each as it was written.
pub type Members = BTreeMap<String, Box<RawValue>>;

/// Converts like [`of_json`], but keeps a whole number beyond 64 bits as a text, where a float
/// would change its last digits.
///
/// # Errors
/// It is or contains an object, or a number that is too large.
pub fn of_raw_json(json: &RawValue) -> Result<Value, InvalidValue> {
    // Each level parses its text again. No value may be nested this deeply.
    of_nested(json, 8)
}

fn of_nested(json: &RawValue, depth_left: usize) -> Result<Value, InvalidValue> {
    let text = json.get();
    if text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-') && text != "-0" {
        return Ok(Value::of_text(text));
    }
    if !text.starts_with('[') || depth_left == 0 {
        return of_json(&serde_json::from_str(text).map_err(|_| InvalidValue)?);
    }
    let items: Vec<&RawValue> = serde_json::from_str(text).map_err(|_| InvalidValue)?;
    let items = items.into_iter().map(|item| of_nested(item, depth_left - 1));
    Ok(Value::list(items.collect::<Result<Vec<_>, _>>()?))
}

/// The time at which a message was published, written as in RFC 3339 with milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct PublishTime(SystemTime);

impl PublishTime {
    /// The start of the year 10000, which RFC 3339 cannot write.
    const END_MS: u64 = 253_402_300_800_000;

    /// `None` if the time is unknown, or its publisher's clock is absurd.
    #[must_use]
    pub fn of(message: &spinglass::Message) -> Option<Self> {
        Self::at(message.published_ms()?)
    }

    /// `None` if the time is absurd.
    #[must_use]
    pub fn at(unix_ms: u64) -> Option<Self> {
        (unix_ms < Self::END_MS)
            .then(|| Self(SystemTime::UNIX_EPOCH + Duration::from_millis(unix_ms)))
    }
}

impl fmt::Display for PublishTime {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        humantime::format_rfc3339_millis(self.0).fmt(formatter)
    }
}

impl From<PublishTime> for String {
    fn from(time: PublishTime) -> Self {
        time.to_string()
    }
}

impl TryFrom<String> for PublishTime {
    type Error = humantime::TimestampError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        humantime::parse_rfc3339(&text).map(Self)
    }
}

/// A message for a command's JSON output: the fields of its metadata, followed by its payload as
/// `text`, and also as `hex` if it is not UTF-8.
#[doc(hidden)]
#[derive(Debug, Serialize)]
pub struct MessageJson<'a, Metadata> {
    #[serde(flatten)]
    metadata: Metadata,
    text: Cow<'a, str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hex: Option<String>,
}

impl<'a, Metadata> MessageJson<'a, Metadata> {
    /// Encodes a message for `recv --json`, where it always has `text`, with replacement characters
    /// for invalid UTF-8.
    pub fn for_command(metadata: Metadata, payload: &'a [u8]) -> Self {
        let hex = str::from_utf8(payload).is_err().then(|| const_hex::encode(payload));
        Self { metadata, text: String::from_utf8_lossy(payload), hex }
    }
}

/// Adds a payload to a message's object for the HTTP API, where it has either `text` or `hex`.
#[doc(hidden)]
#[must_use]
pub fn with_payload(mut object: Json, payload: &[u8]) -> Json {
    match str::from_utf8(payload) {
        Ok(text) => object["text"] = text.into(),
        Err(_) => object["hex"] = const_hex::encode(payload).into(),
    }
    object
}

/// Encodes `value` between two texts. A long result is measured first, and gets exactly its size.
/// A buffer that grew by doubling would take up to twice the memory that the budget counts.
///
/// # Errors
/// `value` has no form in JSON.
#[doc(hidden)]
pub fn encode_between(before: &str, value: &impl Serialize, after: &str) -> io::Result<String> {
    let mut first = FirstPass { start: before.into(), bytes: before.len() };
    serde_json::to_writer(&mut first, value)?;
    let mut text = first.start;
    if text.len() < first.bytes {
        text = Vec::with_capacity(first.bytes + after.len());
        text.extend(before.as_bytes());
        serde_json::to_writer(&mut text, value)?;
    }
    text.extend(after.as_bytes());
    String::from_utf8(text).map_err(io::Error::other)
}

/// Counts all bytes, and keeps them while they are few.
struct FirstPass {
    start: Vec<u8>,
    bytes: usize,
}

impl io::Write for FirstPass {
    fn write(&mut self, part: &[u8]) -> io::Result<usize> {
        self.bytes += part.len();
        if self.bytes <= SMALL_BYTES {
            self.start.extend(part);
        }
        Ok(part.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_of_any_length_is_whole_and_a_long_one_has_no_spare_capacity() {
        for length in [0, SMALL_BYTES - 8, SMALL_BYTES - 7, SMALL_BYTES - 6, 5 * SMALL_BYTES] {
            let value = Json::from(["é\n".into(), "x".repeat(length)]);
            let text = encode_between("<", &value, ">").unwrap();
            assert_eq!(text, format!("<{value}>"));
            assert!(length <= SMALL_BYTES || text.capacity() == text.len());
        }
    }
}
