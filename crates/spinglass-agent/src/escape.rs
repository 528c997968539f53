//! Escapes text from other members where it is shown as text: in terminals, logs, headers and error
//! messages.
//!
//! A member chooses its own name. Shown raw, a name could move a terminal's cursor, start a new
//! line in a log, or reverse the letters around it. JSON has escapes of its own, and needs none of
//! this.

use std::borrow::Cow;
use std::fmt::Write as _;

/// Escapes all characters that are not visible: controls such as `\n` and `\u{1b}`, marks that
/// change the direction of writing, and characters without width.
#[must_use]
pub fn plain(text: &str) -> Cow<'_, str> {
    escaped(text, is_hidden)
}

/// Escapes control and invisible characters like `plain`, but keeps line breaks and tabs.
#[must_use]
pub fn plain_lines(text: &str) -> Cow<'_, str> {
    escaped(text, |it| is_hidden(it) && it != '\n' && it != '\t')
}

/// Encodes the text for the value of an HTTP header, or the id of a server-sent event: `%` and all
/// characters except printable ASCII are written as in URLs, such as `%0A`.
#[must_use]
pub fn header(text: &str) -> Cow<'_, str> {
    let is_fit = |byte: u8| (0x20..0x7f).contains(&byte) && byte != b'%';
    if text.bytes().all(is_fit) {
        return Cow::Borrowed(text);
    }
    let mut value = String::with_capacity(text.len() + 8);
    for byte in text.bytes() {
        if is_fit(byte) {
            value.push(char::from(byte));
        } else {
            let _ = write!(value, "%{byte:02X}");
        }
    }
    Cow::Owned(value)
}

fn escaped(text: &str, is_hidden: impl Fn(char) -> bool) -> Cow<'_, str> {
    if !text.contains(&is_hidden) {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len() + 8);
    for letter in text.chars() {
        if is_hidden(letter) {
            shown.extend(letter.escape_default());
        } else {
            shown.push(letter);
        }
    }
    Cow::Owned(shown)
}

/// Whether a character affects the text around it, or is invisible: Unicode's categories Cc, Cf, Zl
/// and Zp, tags, and letters without width.
const fn is_hidden(letter: char) -> bool {
    matches!(letter,
            '\0'..='\u{1f}' | '\u{7f}'..='\u{9f}' | '\u{ad}' | '\u{34f}'
            | '\u{600}'..='\u{605}' | '\u{61c}' | '\u{6dd}' | '\u{70f}'
            | '\u{890}'..='\u{891}' | '\u{8e2}' | '\u{115f}'..='\u{1160}'
            | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}' | '\u{200b}'..='\u{200f}'
            | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{3164}' | '\u{feff}'
            | '\u{ffa0}' | '\u{fff0}'..='\u{fffb}' | '\u{110bd}' | '\u{110cd}'
            | '\u{13430}'..='\u{1343f}' | '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}'
            | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_invisible_characters_are_escaped_and_printable_ones_kept() {
        for (text, shown) in [
            ("web1", "web1"),
            ("Zürich, 東京 🚀 שלום", "Zürich, 東京 🚀 שלום"),
            ("C:\\new \"a\"", "C:\\new \"a\""),
            ("x\nroot \x1b[31mred", "x\\nroot \\u{1b}[31mred"),
            ("a\r\tb\u{7f}\u{9b}1m", "a\\r\\tb\\u{7f}\\u{9b}1m"),
            ("user\u{202e}gpj.exe", "user\\u{202e}gpj.exe"),
            ("a\u{200b}b\u{2066}c\u{feff}", "a\\u{200b}b\\u{2066}c\\u{feff}"),
            ("a\u{2028}b\u{e0041}", "a\\u{2028}b\\u{e0041}"),
        ] {
            assert_eq!(plain(text), shown);
        }
        assert_eq!(plain_lines("a\n\tb\x1b[2J"), "a\n\tb\\u{1b}[2J");
    }

    #[test]
    fn http_header_values_are_percent_encoded_to_printable_ascii() {
        assert_eq!(header("a b/c"), "a b/c");
        assert_eq!(header("a\r\nSet-Cookie: x 100%"), "a%0D%0ASet-Cookie: x 100%25");
        assert_eq!(header("東"), "%E6%9D%B1");
    }
}
