//! Values as people write and read them, and in JSON.

use anyhow::{Context as _, Result};
use serde_json::Value as Json;
use spinglass::{NamePattern, ObjectName, Value};
use spinglass_agent::json::of_raw_json;

/// Parses a `NAME=VALUE` argument into an attribute name and a typed value.
pub(crate) fn assignment(text: &str) -> Result<(String, Value)> {
    let (name, value) = text.split_once('=').context("write NAME=VALUE")?;
    Ok((name.into(), parse(value)?))
}

/// Parses a value that a person typed: `null`, a JSON list, or as [`Value::of_text`] does.
pub(crate) fn parse(text: &str) -> Result<Value> {
    if text.starts_with('[') {
        let json = serde_json::from_str(text).context("a list is written as in JSON")?;
        return Ok(of_raw_json(json)?);
    }
    Ok(if text == "null" { Value::Null } else { Value::of_text(text) })
}

/// Formats a value for people: text without quotes, a list's items separated by spaces.
pub(crate) fn shown(json: &Json) -> String {
    match json {
        Json::Null => "-".into(),
        Json::String(text) => text.clone(),
        Json::Array(items) => items.iter().map(shown).collect::<Vec<_>>().join(" "),
        other => other.to_string(),
    }
}

pub(crate) fn pattern(who: &str) -> Result<NamePattern> {
    NamePattern::parse(who).with_context(|| format!("invalid member name or pattern {who:?}"))
}

/// Parses a reference to an object (a shared file), which begins with `object:`.
pub(crate) fn object_name(text: &str) -> Result<ObjectName> {
    ObjectName::parse(text)
        .with_context(|| format!("invalid object name {text:?}: it must begin with \"object:\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn value_types_are_inferred_from_text() -> Result<()> {
        assert_eq!(parse("3")?, Value::Int(3));
        assert_eq!(parse("-0.5")?, Value::float(-0.5));
        assert_eq!(parse("true")?, Value::Bool(true));
        assert_eq!(parse("01234")?, Value::text("01234"));
        assert_eq!(parse("[89000000000000000012]")?, Value::list(["89000000000000000012".into()]));
        assert_eq!(parse("null")?, Value::Null);
        assert_eq!(parse("nan")?, Value::text("nan"));
        assert_eq!(parse("ithaca, NY")?, Value::text("ithaca, NY"));
        assert_eq!(parse(r#"[1, "a"]"#)?, Value::list([Value::Int(1), Value::text("a")]));
        assert!(parse("[1, ").is_err());
        Ok(())
    }
}
