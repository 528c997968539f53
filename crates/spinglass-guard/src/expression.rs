//! One regular expression of a pattern, and where it finds the address in a message.
//!
//! A client may write an address into its user name. The expression then has two readings: its
//! greedy and its lazy form find different addresses. If a logger has truncated the real address,
//! only the injected one is left. So a second pair of forms reads a message as the start of a
//! longer one.

use std::sync::LazyLock;

use anyhow::{Result, ensure};
use regex::{Captures, Regex};

use crate::address::Address;
use crate::ascii;

const PLACEHOLDER: &str = "<ADDRESS>";
/// Takes in a port or punctuation too, so that the real address has a reading whatever follows it.
const ADDRESS: &str = "(?P<address>(?-U:[0-9A-Fa-f:.]+))";
/// The length of the longest IPv6 address as text.
const ADDRESS_BYTES_MAX: usize = 45;

/// Matches one token of a valid expression. An `atom` is a class, an escape or a single character.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    let structure = r"\(\?P?<[^>]+>|\(\?[a-zA-Z-]*[:)]|\{[\d\s,]*\}|[()|*+?]";
    let class = r"\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]])*\]";
    let escape = r"\\(?:[bxuU]\{[^}]*\}|x..|u.{4}|U.{8}|.)";
    ascii::regex(&format!("(?s){structure}|(?P<atom>{class}|{escape}|.)")).expect("it is valid")
});

/// The expression finds the address at more than one place.
#[derive(Debug)]
pub(crate) struct Ambiguous;

/// The only reading of a message.
#[derive(Debug)]
pub(crate) struct Found<'a> {
    pub(crate) address: Address,
    /// The message from the address on.
    pub(crate) place: &'a str,
    pub(crate) groups: Captures<'a>,
}

#[derive(Debug, Clone)]
pub(crate) struct Expression {
    whole: Forms,
    /// Matches every beginning of a message that `whole` matches.
    beginning: Forms,
    /// Matches every line that has such a message in it.
    anywhere: Regex,
}

impl Expression {
    pub(crate) fn new(text: &str) -> Result<Self> {
        ensure!(text.matches(PLACEHOLDER).count() == 1, "it must contain {PLACEHOLDER} once");
        let is_lazy = [".*?", ".+?"].iter().any(|lazy| text.contains(lazy));
        ensure!(!is_lazy, "lazy repetition hides ambiguous lines: use .* or .+");
        // Unbalanced parentheses could escape the anchors.
        ascii::regex(text)?;
        let whole = text.replace(PLACEHOLDER, ADDRESS);
        let beginning =
            TOKEN.replace_all(&whole, |token: &Captures<'_>| match token.name("atom") {
                Some(atom) => format!(r"(?:{}|\z)", atom.as_str()),
                None => token[0].to_owned(),
            });
        let anywhere = TOKEN.replace_all(&whole, |token: &Captures<'_>| {
            if is_assertion(&token[0]) { "(?:)".to_owned() } else { token[0].to_owned() }
        });
        Ok(Self {
            whole: Forms::new(&whole)?,
            beginning: Forms::new(&beginning)?,
            anywhere: ascii::regex(&anywhere)?,
        })
    }

    /// Whether a part of `line` may match. This check is far quicker than parsing its prefix.
    pub(crate) fn may_match(&self, line: &str) -> bool {
        self.anywhere.is_match(line)
    }

    /// Returns the address in `message`, if the expression matches it.
    pub(crate) fn find<'a>(&self, message: &'a str) -> Result<Option<Found<'a>>, Ambiguous> {
        let Some(groups) = self.whole.captures(message)? else { return Ok(None) };
        let Some(word) = groups.name("address") else { return Ok(None) };
        let place = &message[word.start()..];
        Ok(leading_address(place, word.len()).map(|address| Found { address, place, groups }))
    }

    /// Whether `message` could be the start of a longer one whose address is not that at `place`.
    pub(crate) fn could_continue_otherwise(&self, message: &str, place: &str) -> bool {
        let Ok(groups) = self.beginning.captures(message) else { return true };
        let Some(groups) = groups else { return false };
        // At the very end, an address may have lost digits, or may be yet to come.
        let Some(word) = groups.name("address").filter(|it| it.end() < message.len()) else {
            return true;
        };
        let other = &message[word.start()..];
        !std::ptr::eq(other, place) && leading_address(other, word.len()).is_some()
    }
}

/// Whether a token looks at what is beside a position, which a line's prefix would change.
fn is_assertion(token: &str) -> bool {
    matches!(token, "^" | "$" | r"\A" | r"\z" | r"\B" | r"\<" | r"\>") || token.starts_with(r"\b")
}

/// An anchored expression, compiled with greedy and with lazy repetition.
#[derive(Debug, Clone)]
struct Forms {
    greedy: Regex,
    lazy: Regex,
}

impl Forms {
    fn new(text: &str) -> Result<Self> {
        let anchored = format!("^(?:{text})$");
        let lazy = ascii::builder(&anchored).swap_greed(true).build()?;
        Ok(Self { greedy: ascii::regex(&anchored)?, lazy })
    }

    fn captures<'a>(&self, message: &'a str) -> Result<Option<Captures<'a>>, Ambiguous> {
        let Some(greedy) = ascii::captures(&self.greedy, message) else { return Ok(None) };
        let start = |groups: &Captures<'_>| groups.name("address").map(|it| it.start());
        if self.lazy.captures(message).is_none_or(|lazy| start(&lazy) != start(&greedy)) {
            return Err(Ambiguous);
        }
        Ok(Some(greedy))
    }
}

/// Parses the address with which the first `word_bytes` of `text` begin. A port or punctuation may
/// follow it, but not the rest of a host name, which the client may have chosen.
fn leading_address(text: &str, word_bytes: usize) -> Option<Address> {
    for end in (1..=word_bytes.min(ADDRESS_BYTES_MAX)).rev() {
        let (address, rest) = text.split_at(end);
        let is_name = |it: &char| it.is_alphanumeric() || matches!(it, '.' | '-' | '_');
        let continues_name = rest.chars().take_while(is_name).any(char::is_alphabetic);
        let ends_here =
            end == word_bytes || rest.starts_with(':') || rest.starts_with('.') && !continues_name;
        if ends_here && let Ok(address) = address.parse() {
            return Some(address);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_beginning_of_a_matching_message_is_recognized() {
        let text = concat!(
            r"(?i)é\x41\x{42}\u0043 (?P<count>\d{1,3}) (?<x>a|bc)+ ",
            r"[\]a[:digit:]]+[^]]\]\b{end-half} ",
            r"(?-i:\(\?\{\|\\) <ADDRESS>(:\d+)?$",
        );
        let expression = Expression::new(text).unwrap();
        let message = r"éabc 12 abc ]a1x] (?{|\ 192.0.2.7:80";
        assert!(expression.find(message).unwrap().is_some());
        assert!(expression.may_match(&format!("prefix{message}x")));
        assert!(!expression.may_match(&message[2..]));
        for (end, _) in message.char_indices() {
            let beginning = &message[..end];
            assert!(expression.beginning.greedy.is_match(beginning), "{beginning}");
            assert!(!expression.beginning.greedy.is_match(&format!("{beginning}\0\0")), "{end}");
        }
    }
}
