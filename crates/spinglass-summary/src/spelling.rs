//! Values that arrive as text, from a person or a protocol without types.
//!
//! Such a text becomes a number or a truth value only if that is written with the same characters.
//! Others, such as `01234` and `1.10`, stay text. They *spell* a value, and count as that wherever
//! one is compared, sorted or calculated with.

use alloc::format;

use crate::value::Value;

/// A longer text spells no number.
const NUMERAL_BYTES_MAX: usize = 64;

impl Value {
    /// Returns the value that is written as `text`: a number or a truth value if no character
    /// would change, and otherwise the text.
    ///
    /// ```
    /// # use spinglass_summary::Value;
    /// assert_eq!(Value::of_text("1.5"), Value::float(1.5));
    /// assert_eq!(Value::of_text("1.50"), Value::text("1.50"));
    /// ```
    #[must_use]
    pub fn of_text(text: &str) -> Self {
        match meaning(text) {
            Some(value) if is_usual(text, &value) => value,
            _ => Self::text(text),
        }
    }

    /// Returns the number or truth value that a text stands for, if [`of_text`](Self::of_text)
    /// keeps that text only for its spelling. Conditions and summaries use this in its place.
    #[must_use]
    #[inline]
    pub fn spelled(&self) -> Option<Self> {
        let text = self.as_text()?;
        meaning(text).filter(|value| !is_usual(text, value))
    }

    pub(crate) fn spells_number(&self) -> bool {
        matches!(self.spelled(), Some(Self::Int(_) | Self::Float(_)))
    }
}

fn meaning(text: &str) -> Option<Value> {
    match text {
        "true" | "True" | "TRUE" => Some(Value::Bool(true)),
        "false" | "False" | "FALSE" => Some(Value::Bool(false)),
        _ => number(text),
    }
}

/// Reads a finite number in any decimal spelling.
pub(crate) fn number(text: &str) -> Option<Value> {
    let is_numeral =
        text.starts_with(|first: char| first.is_ascii_digit() || "+-.".contains(first));
    if !is_numeral || text.len() > NUMERAL_BYTES_MAX {
        return None;
    }
    if let Ok(int) = text.parse() {
        return Some(Value::Int(int));
    }
    text.parse().ok().filter(|float: &f64| float.is_finite()).map(Value::float)
}

/// Whether all front ends write `value` as `text`. They differ in their exponents.
fn is_usual(text: &str, value: &Value) -> bool {
    match value {
        Value::Bool(_) => text == "true" || text == "false",
        _ => !text.contains('e') && format!("{value}") == text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_usual_spelling_of_a_value_loses_its_text() {
        for (text, value) in [
            ("0", Value::Int(0)),
            ("-9007199254740993", Value::Int(-9_007_199_254_740_993)),
            ("0.0004", Value::float(0.0004)),
            ("2.0", Value::float(2.0)),
            ("true", Value::Bool(true)),
        ] {
            assert_eq!(Value::of_text(text), value);
            assert_eq!(Value::text(text).spelled(), None, "{text}");
        }
        for (text, value) in [
            ("01234", Value::Int(1234)),
            ("+15550100", Value::Int(15_550_100)),
            ("-0", Value::Int(0)),
            ("1.10", Value::float(1.1)),
            (".5", Value::float(0.5)),
            ("12345e7", Value::float(12345e7)),
            ("1e-7", Value::float(1e-7)),
            ("89000000000000000012", Value::float(8.9e19)),
            ("True", Value::Bool(true)),
        ] {
            assert_eq!(Value::of_text(text), Value::text(text));
            assert_eq!(Value::text(text).spelled(), Some(value), "{text}");
        }
        for text in ["", "-", "nan", "+inf", "1e999", "1.2.3", "0x10", " 1", "yes"] {
            assert_eq!(
                (Value::of_text(text), Value::text(text).spelled()),
                (Value::text(text), None)
            );
        }
    }
}
