//! Regular expressions whose `\w`, `\d`, `\s` and `\b` know only ASCII.
//!
//! A client's look-alike digits and letters must not pass for a part of a log's own format. `.` and
//! negated classes still match whole characters, which turning Unicode off would end.

use std::sync::LazyLock;

use regex::{Captures, Regex, RegexBuilder};

static ESCAPE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?s)\\(?:b\{[a-z-]+\}|.)").expect("it is valid"));

pub(crate) fn regex(text: &str) -> Result<Regex, regex::Error> {
    builder(text).build()
}

pub(crate) fn builder(text: &str) -> RegexBuilder {
    let text = ESCAPE.replace_all(text, |escape: &Captures<'_>| match &escape[0] {
        r"\w" => "[[:word:]]".into(),
        r"\W" => "[[:^word:]]".into(),
        r"\d" => "[[:digit:]]".into(),
        r"\D" => "[[:^digit:]]".into(),
        r"\s" => "[[:space:]]".into(),
        r"\S" => "[[:^space:]]".into(),
        boundary if boundary[1..].starts_with(['b', 'B', '<', '>']) => format!("(?-u:{boundary})"),
        other => other.into(),
    });
    RegexBuilder::new(&text)
}

/// Like `Regex::captures`, which allocates even without a match. Most attempts fail at their first
/// bytes.
pub(crate) fn captures<'a>(regex: &Regex, text: &'a str) -> Option<Captures<'a>> {
    if regex.is_match(text) { regex.captures(text) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classes_know_only_ascii_and_a_dot_takes_a_whole_character() {
        let cases = [
            (r"^\d$", "7", "٧"),
            (r"^[\w.-]+$", "a_1.-", "é"),
            (r"^[^\s]\S$", "\u{a0}\u{a0}", " a"),
            (r"^\W\D$", "éé", "a1"),
            (r"a\b", "aé", "ab"),
            (r"\<a\b{end}", "éaé", "bab"),
            (r"^\\d.$", r"\dé", r"\7é"),
        ];
        for (text, matching, other) in cases {
            let regex = regex(text).unwrap();
            assert!(regex.is_match(matching) && !regex.is_match(other), "{text}");
        }
    }
}
