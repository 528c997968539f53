//! Functions that return arrays of texts.

use std::fmt::Write as _;

use rusqlite::functions::FunctionFlags;
use rusqlite::{Connection, Result};
use serde_json::Value as Json;

use super::{text, user};

pub(super) fn load(connection: &Connection, flags: FunctionFlags) -> Result<()> {
    for arguments in [2, 3] {
        connection.create_scalar_function("string_to_array", arguments, flags, move |context| {
            let null = if arguments == 3 { text(context, 2) } else { None };
            let Some(all) = text(context, 0) else { return Ok(None) };
            let mut json = String::from("[");
            let mut push = |item: &str| {
                let comma = if json.len() == 1 { "" } else { "," };
                let item = if null.as_deref() == Some(item) { Json::Null } else { item.into() };
                let _ = write!(json, "{comma}{item}");
            };
            match text(context, 1) {
                _ if all.is_empty() => {}
                None => {
                    for letter in all.chars() {
                        push(letter.encode_utf8(&mut [0; 4]));
                    }
                }
                Some(by) if by.is_empty() => push(&all),
                Some(by) => {
                    for part in all.split(&by) {
                        push(part);
                    }
                }
            }
            json.push(']');
            Ok(Some(json))
        })?;
    }
    // The translation replaces the function where it is allowed.
    connection.create_scalar_function("unnest", -1, flags, |_| {
        Err::<Option<i64>, _>(user(
            "unnest is not supported here: call it in FROM, or in a list of columns without \
             aggregates and window functions",
        ))
    })?;
    connection.create_scalar_function("parse_ident", 1, flags, |context| {
        let Some(name) = text(context, 0) else { return Ok(None) };
        let parts = parts(&name);
        let parts =
            parts.ok_or_else(|| user(format!("string is not a valid identifier: \"{name}\"")))?;
        Ok(Some(Json::from(parts).to_string()))
    })
}

/// Splits a qualified name into its parts, and removes their quotes.
fn parts(name: &str) -> Option<Vec<String>> {
    let (mut parts, mut rest) = (Vec::new(), name.trim());
    loop {
        let part = if let Some(quoted) = rest.strip_prefix('"') {
            let mut part = String::new();
            let mut letters = quoted.char_indices().peekable();
            let end = loop {
                match letters.next()? {
                    (_, '"') if letters.next_if(|(_, next)| *next == '"').is_some() => {
                        part.push('"');
                    }
                    (at, '"') => break at,
                    (_, letter) => part.push(letter),
                }
            };
            rest = quoted.get(end + 1..)?;
            part
        } else {
            let end = rest.find(|it: char| !it.is_alphanumeric() && it != '_' && it != '$');
            let (part, more) = rest.split_at(end.unwrap_or(rest.len()));
            rest = more;
            part.to_lowercase()
        };
        if part.is_empty() {
            return None;
        }
        parts.push(part);
        match rest.strip_prefix('.') {
            Some(more) => rest = more,
            None => return rest.is_empty().then_some(parts),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn qualified_names_split_at_unquoted_dots() {
        assert_eq!(parts("Public.\"a \"\"b\"\".c\"").unwrap(), ["public", "a \"b\".c"]);
        assert_eq!(parts("\"/usa/ithaca\"").unwrap(), ["/usa/ithaca"]);
        for wrong in ["", "a.", "a b", "\"a", "\"\""] {
            assert_eq!(parts(wrong), None, "{wrong}");
        }
    }
}
