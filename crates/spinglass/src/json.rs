//! Typed JSON payloads.

use serde::{Deserialize, Serialize};

use serde_json::Value as Json;
use spinglass_core::table::Value;

use crate::rpc::{Job, Reply};
use crate::{Draft, Message};

/// Serializes `value` as the JSON payload of a message, request or reply.
///
/// ```
/// use spinglass::JsonPayload as _;
///
/// let message = spinglass::json(&("IBM", 12.5))?;
/// assert_eq!(message.json::<(&str, f64)>()?, ("IBM", 12.5));
/// # Ok::<(), serde_json::Error>(())
/// ```
///
/// # Errors
/// JSON cannot represent the value.
pub fn json<T: Serialize + ?Sized>(value: &T) -> Result<Draft, serde_json::Error> {
    serde_json::to_vec(value).map(Draft::from)
}

/// A message whose payload may be JSON.
pub trait JsonPayload {
    /// Deserializes the message's JSON payload into a `T`.
    ///
    /// # Errors
    /// It is not JSON of this type.
    fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, serde_json::Error>;
}

macro_rules! json_payloads {
    ($($message:ty),*) => {
        $(impl JsonPayload for $message {
            fn json<'a, T: Deserialize<'a>>(&'a self) -> Result<T, serde_json::Error> {
                serde_json::from_slice(&self.payload)
            }
        })*
    };
}

json_payloads!(Draft, Job, Message, Reply);

/// Converts a table value to JSON. Times become ISO 8601 strings, bytes hexadecimal strings, and
/// non-finite numbers strings.
#[must_use]
pub fn to_json(value: &Value) -> Json {
    match value {
        Value::Null => Json::Null,
        Value::Bool(truth) => Json::Bool(*truth),
        Value::Int(number) => Json::from(*number),
        Value::Float(number) => {
            let number = number.get();
            serde_json::Number::from_f64(number)
                .map_or_else(|| Json::String(number.to_string()), Json::Number)
        }
        Value::Text(text) => Json::from(&**text),
        Value::List(items) => Json::Array(items.iter().map(to_json).collect()),
        Value::Time(_) | Value::Bytes(_) => Json::String(value.to_string()),
    }
}
