//! Arrays in PostgreSQL's text form, such as `{1,2}` and `{{a,"b c"},{NULL,d}}`.

use pgwire::api::Type;
use serde_json::Value as Json;

use super::parameters::{DIMENSIONS_MAX, item};

/// Reads an array as a JSON list. A text that is a JSON list already is accepted, too. `None` if
/// the text is neither, or if an element can't be read.
pub(super) fn array(text: &str, element: &Type) -> Option<Json> {
    let text = text.trim();
    // PostgreSQL writes the bounds before the elements if they are unusual: `[0:1]={a,b}`.
    let text = match text.split_once("={") {
        Some((bounds, _)) if bounds.starts_with('[') => text.get(bounds.len() + 1..)?,
        _ => text,
    };
    if text.starts_with('[') {
        return serde_json::from_str(text).ok().filter(Json::is_array);
    }
    let mut reader = Reader { rest: text, element };
    let array = reader.array(DIMENSIONS_MAX)?;
    reader.rest.is_empty().then_some(array)
}

struct Reader<'a> {
    rest: &'a str,
    element: &'a Type,
}

impl Reader<'_> {
    /// Skips whitespace, then consumes the character `sign` if it is next. Returns whether it was.
    fn takes(&mut self, sign: char) -> bool {
        self.rest = self.rest.trim_start();
        let after = self.rest.strip_prefix(sign);
        self.rest = after.unwrap_or(self.rest);
        after.is_some()
    }

    fn array(&mut self, dimensions: usize) -> Option<Json> {
        let inner = dimensions.checked_sub(1)?;
        let mut items = Vec::new();
        if !self.takes('{') {
            return None;
        }
        if self.takes('}') {
            return Some(Json::Array(items));
        }
        loop {
            self.rest = self.rest.trim_start();
            let next = if self.rest.starts_with('{') { self.array(inner)? } else { self.item()? };
            // The arrays in an array have the same length.
            let length = |item: &Json| item.as_array().map(Vec::len);
            if items.last().is_some_and(|last| length(last) != length(&next)) {
                return None;
            }
            items.push(next);
            if self.takes('}') {
                return Some(Json::Array(items));
            }
            if !self.takes(',') {
                return None;
            }
        }
    }

    /// Parses one quoted or unquoted element of a PostgreSQL array literal.
    fn item(&mut self) -> Option<Json> {
        let is_quoted = self.takes('"');
        let (mut text, mut is_escaped) = (String::new(), false);
        let mut letters = self.rest.char_indices();
        let end = loop {
            match letters.next()? {
                (_, '\\') => {
                    text.push(letters.next()?.1);
                    is_escaped = true;
                }
                (at, '"') if is_quoted => break at,
                (_, '"' | '{') if !is_quoted => return None,
                (at, ',' | '}') if !is_quoted => break at,
                (_, letter) => text.push(letter),
            }
        };
        self.rest = self.rest.get(end + usize::from(is_quoted)..)?;
        if is_quoted {
            return item(&text, self.element);
        }
        let text = if is_escaped { &text } else { text.trim_end() };
        match text {
            "" => None,
            null if !is_escaped && null.eq_ignore_ascii_case("null") => Some(Json::Null),
            text => item(text, self.element),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn array_literals_parse_by_element_type_and_malformed_ones_are_rejected() {
        for (text, element, json) in [
            ("{1.5,2}", Type::FLOAT8, "[1.5,2.0]"),
            ("{t,f,NULL}", Type::BOOL, "[true,false,null]"),
            ("{{1,2},{3,4}}", Type::INT4, "[[1,2],[3,4]]"),
            (
                "{{a,\"b, {c}\"}, {\"d\\\"\", \"null\"}}",
                Type::TEXT,
                "[[\"a\",\"b, {c}\"],[\"d\\\"\",\"null\"]]",
            ),
            ("{1,2}", Type::TEXT, "[\"1\",\"2\"]"),
            ("[0:1]={7,8}", Type::INT8, "[7,8]"),
            ("{}", Type::INT8, "[]"),
            ("[1, \"a\"]", Type::TEXT, "[1,\"a\"]"),
        ] {
            assert_eq!(array(text, &element).unwrap().to_string(), json, "{text}");
        }
        for wrong in
            ["", "1", "{1", "{1}}", "{1,}", "{a}", "{{1},{2,3}}", "{1,{2}}", "{{{{{{{1}}}}}}}"]
        {
            assert_eq!(array(wrong, &Type::INT4), None, "{wrong}");
        }
    }
}
