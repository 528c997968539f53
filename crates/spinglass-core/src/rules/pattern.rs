//! Patterns of members' names, zones, topics and words.

use alloc::sync::Arc;
use core::fmt;

use crate::crypto::identity::{SpiffeId, TrustDomain, is_segment};
use crate::id::NAME_BYTES_MAX;
use crate::interest::pattern::INNER;
use crate::rules::RuleError;
use crate::rules::action::{KEEP, RECOVER};
use crate::zone::REGION_BYTES_MAX;
use crate::zone::{DEPTH_MAX, ZonePath};

/// Maximum length of an access rule's pattern, in bytes, since it is encoded with a one-byte length
/// prefix.
pub const PATTERN_BYTES_MAX: usize = 255;

/// Matches any one segment.
pub(super) const ONE: &str = "*";
/// Matches all segments that follow.
pub(super) const TAIL: &str = "**";
/// A subscription's spelling of [`ONE`], for topics.
pub(super) const LEVEL: &str = "+";
/// A subscription's spelling of [`TAIL`], for topics.
pub(super) const REST: &str = "#";

/// Whether `text` matches `pattern` segment by segment. A trailing `**` matches `tail_min` or more
/// segments.
fn matches<'a>(
    pattern: impl Iterator<Item = &'a str>,
    mut text: impl Iterator<Item = &'a str>,
    tail_min: usize,
) -> bool {
    for wanted in pattern {
        if wanted == TAIL {
            return text.count() >= tail_min;
        }
        let Some(got) = text.next() else { return false };
        if wanted != ONE && wanted != got {
            return false;
        }
    }
    text.next().is_none()
}

/// Whether `wide` matches all that the pattern `narrow` matches.
fn covers<'a>(
    wide: impl Iterator<Item = &'a str>,
    mut narrow: impl Iterator<Item = &'a str>,
    tail_min: usize,
) -> bool {
    for wanted in wide {
        if wanted == TAIL {
            return narrow.count() >= tail_min;
        }
        let Some(got) = narrow.next() else { return false };
        if got == TAIL || (wanted != ONE && wanted != got) {
            return false;
        }
    }
    narrow.next().is_none()
}

/// Checks that each wildcard is a whole segment, that `**` comes only last, and that all other
/// segments satisfy `legal`.
fn check<'a>(
    segments: impl Iterator<Item = &'a str>,
    legal: impl Fn(&str) -> bool,
) -> Result<(), RuleError> {
    let mut segments = segments.peekable();
    while let Some(segment) = segments.next() {
        match segment {
            ONE => (),
            TAIL if segments.peek().is_none() => (),
            _ if segment.contains('*') => return Err(RuleError::Star),
            _ if legal(segment) => (),
            _ => return Err(RuleError::Segment),
        }
    }
    Ok(())
}

/// A pattern that matches members' SPIFFE IDs, such as `spiffe://example.org/usa/*/n1` or
/// `spiffe://example.org/usa/**`.
///
/// `*` is one segment; `**`, at the end, is one or more: every name ends with a node, so
/// `spiffe://example.org/usa/**` matches all members in `/usa`, but not a node `usa` of the root.
#[derive(Clone, PartialEq, Eq)]
pub struct NamePattern {
    text: Arc<str>,
    /// The position of the path, after the trust domain and its slash.
    path: usize,
}

impl NamePattern {
    /// Parses a pattern of member names, such as `spiffe://example.org/usa/**`.
    ///
    /// # Errors
    /// The text is not a pattern.
    pub fn parse(text: &str) -> Result<Self, RuleError> {
        if text.len() > PATTERN_BYTES_MAX {
            return Err(RuleError::TooLong);
        }
        let rest = text.strip_prefix("spiffe://").ok_or(RuleError::Who)?;
        let (domain, path) = rest.split_once('/').ok_or(RuleError::Who)?;
        TrustDomain::parse(domain).map_err(|_| RuleError::Who)?;
        check(path.split('/'), is_segment)?;
        Ok(Self { text: text.into(), path: text.len() - path.len() })
    }

    /// Whether the pattern matches this member.
    #[must_use]
    pub fn matches(&self, name: &SpiffeId) -> bool {
        let (front, path) = self.text.split_at(self.path);
        let domain = front.strip_prefix("spiffe://").and_then(|rest| rest.strip_suffix('/'));
        domain == Some(name.domain().as_str()) && matches(path.split('/'), name.segments(), 1)
    }

    /// Whether the pattern matches every member that `other` matches.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let (front, path) = self.text.split_at(self.path);
        let (other_front, other_path) = other.text.split_at(other.path);
        front == other_front && covers(path.split('/'), other_path.split('/'), 1)
    }
}

/// A pattern that matches zone paths, such as `/`, `/usa`, `/usa/*` or `/usa/**`.
///
/// `*` is one name; `**`, at the end, is any number, none included: `/usa/**` is `/usa` and every
/// zone in it.
#[derive(Clone, PartialEq, Eq)]
pub struct ZonePattern(Arc<str>);

impl ZonePattern {
    /// Parses a pattern of zone paths, such as `/usa/**`.
    ///
    /// # Errors
    /// The text is not a pattern.
    pub fn parse(text: &str) -> Result<Self, RuleError> {
        if text.len() > REGION_BYTES_MAX {
            return Err(RuleError::TooLong);
        }
        let path = text.strip_prefix('/').ok_or(RuleError::Zone)?;
        if !path.is_empty() {
            let is_name = |name: &str| {
                !name.is_empty() && ZonePath::parse(name).is_ok_and(|zone| zone.last_name() == name)
            };
            check(path.split('/'), is_name)?;
            if path.split('/').filter(|name| *name != TAIL).count() > DEPTH_MAX {
                return Err(RuleError::TooLong);
            }
        }
        Ok(Self(text.into()))
    }

    /// Whether the pattern matches this zone.
    #[must_use]
    pub(crate) fn matches(&self, zone: &ZonePath) -> bool {
        matches(self.names(), zone.names(), 0)
    }

    /// Whether the pattern matches every zone that `other` matches.
    pub(super) fn covers(&self, other: &Self) -> bool {
        covers(self.names(), other.names(), 0)
    }

    /// The depth of the deepest zone that the pattern matches.
    pub(super) fn depth_max(&self) -> usize {
        if self.0.ends_with(TAIL) { DEPTH_MAX } else { self.names().count() }
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.0.split('/').filter(|name| !name.is_empty())
    }
}

/// A pattern that matches topic names in an access rule, such as `grid/ny`, `grid/*` or `grid/**`.
///
/// A topic is any text; slashes separate its segments. `*` is one of them; `**`, at the end, is any
/// number, none included: `grid/**` is `grid` and all below it. `+` and a final `#` mean what they
/// mean in a subscription: the same as the stars, except that a first level of them skips internal
/// topics.
#[derive(Clone, PartialEq, Eq)]
pub struct TopicPattern(Arc<str>);

impl TopicPattern {
    /// Parses a pattern of topic names, such as `grid/**`.
    ///
    /// # Errors
    /// The text is not a pattern.
    pub fn parse(text: &str) -> Result<Self, RuleError> {
        if text.is_empty() || text.trim() != text || text.chars().any(char::is_control) {
            return Err(RuleError::Topic);
        }
        if text.len() > PATTERN_BYTES_MAX {
            return Err(RuleError::TooLong);
        }
        check(text.split('/'), |_| true)?;
        Ok(Self(text.into()))
    }

    /// Whether the pattern matches this topic.
    #[must_use]
    pub(crate) fn matches(&self, topic: &str) -> bool {
        let (pattern, topic) = without_right(&self.0, topic);
        let is_skipped = skips_internal(pattern) && topic.starts_with(INNER);
        !is_skipped && matches(levels(pattern), topic.split('/'), 0)
    }

    /// Whether it matches all topics of a subscription's pattern.
    pub(super) fn matches_all(&self, topics: &str) -> bool {
        self.covers(&Self(topics.into()))
    }

    /// Whether it may match any topic of a subscription's pattern.
    pub(super) fn matches_any(&self, topics: &str) -> bool {
        let (mut own, mut other) = (levels(&self.0), levels(topics));
        loop {
            match (own.next(), other.next()) {
                (Some(TAIL), _) | (_, Some(TAIL)) | (None, None) => return true,
                (Some(a), Some(b)) if a == b || a == ONE || b == ONE => (),
                _ => return false,
            }
        }
    }

    /// Whether the pattern matches every topic that `other` matches.
    pub(super) fn covers(&self, other: &Self) -> bool {
        let (wide, narrow) = without_right(&self.0, &other.0);
        let misses_internal = skips_internal(wide) && narrow.starts_with([INNER, '*']);
        !misses_internal && covers(levels(wide), levels(narrow), 0)
    }

    /// Whether the pattern can match other topics than the one that it spells.
    pub(crate) fn has_wildcards(&self) -> bool {
        levels(&self.0).any(|level| level == ONE || level == TAIL)
    }
}

/// Splits a pattern of topics into its levels, with stars for all wildcards.
fn levels(pattern: &str) -> impl Iterator<Item = &str> {
    let last = pattern.matches('/').count();
    pattern.split('/').enumerate().map(move |(index, level)| match level {
        LEVEL => ONE,
        REST if index == last => TAIL,
        _ => level,
    })
}

fn skips_internal(pattern: &str) -> bool {
    pattern == REST || pattern.split('/').next() == Some(LEVEL)
}

/// Removes the prefix that stands for `keep` or `recover`, if both texts have it. The first level
/// is then the one that the rule's author wrote.
fn without_right<'a>(pattern: &'a str, topic: &'a str) -> (&'a str, &'a str) {
    let strip = |prefix: &str| pattern.strip_prefix(prefix).zip(topic.strip_prefix(prefix));
    strip(KEEP).or_else(|| strip(RECOVER)).unwrap_or((pattern, topic))
}

/// A pattern that matches the name of an attribute, function or front end, such as `load`, `net.*`
/// or `*`.
///
/// A star at the end stands for any rest, an empty one included.
#[derive(Clone, PartialEq, Eq)]
pub struct WordPattern(Arc<str>);

impl WordPattern {
    /// Parses a single name with an optional trailing wildcard, such as `net.*`.
    ///
    /// # Errors
    /// The text is not a pattern.
    pub fn parse(text: &str) -> Result<Self, RuleError> {
        let word = text.strip_suffix('*').unwrap_or(text);
        if text.is_empty() || word.contains(|c: char| c.is_whitespace() || c.is_control()) {
            return Err(RuleError::Word);
        }
        if word.contains('*') {
            return Err(RuleError::Star);
        }
        if text.len() > NAME_BYTES_MAX {
            return Err(RuleError::TooLong);
        }
        Ok(Self(text.into()))
    }

    /// Whether the pattern matches this attribute, function or front end name.
    #[must_use]
    pub(crate) fn matches(&self, word: &str) -> bool {
        match self.0.strip_suffix('*') {
            Some(front) => word.starts_with(front),
            None => word == &*self.0,
        }
    }

    /// Whether the pattern matches every name that `other` matches.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.matches(&other.0)
    }

    /// The pattern without its star.
    pub(super) fn stem(&self) -> &str {
        self.0.strip_suffix('*').unwrap_or(&self.0)
    }
}

macro_rules! shown_as_text {
    ($($pattern:ident: $text:tt),*) => {$(
        impl $pattern {
            /// The pattern as text.
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.$text
            }
        }

        impl fmt::Display for $pattern {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(&self.$text)
            }
        }

        impl fmt::Debug for $pattern {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(&self.$text)
            }
        }
    )*};
}

shown_as_text!(NamePattern: text, ZonePattern: 0, TopicPattern: 0, WordPattern: 0);

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::format;
    use proptest::prelude::*;

    #[test]
    fn name_patterns_match_spiffe_ids_segment_by_segment() {
        let matches = |pattern: &str, name| {
            let pattern = NamePattern::parse(pattern).unwrap();
            pattern.matches(&SpiffeId::parse(name).unwrap())
        };
        let n1 = "spiffe://example.org/usa/ithaca/n1";
        for pattern in ["/usa/ithaca/n1", "/usa/*/n1", "/usa/ithaca/*", "/usa/**", "/**", "/*/*/*"]
        {
            assert!(matches(&format!("spiffe://example.org{pattern}"), n1), "{pattern}");
        }
        for pattern in ["/usa", "/usa/*", "/usa/ithaca", "/usa/ithaca/n1/**", "/USA/**", "/*/n1"] {
            assert!(!matches(&format!("spiffe://example.org{pattern}"), n1), "{pattern}");
        }
        assert!(!matches("spiffe://example.com/**", n1));
        assert!(!matches("spiffe://example.org/usa/**", "spiffe://example.org/usa"));
    }

    #[test]
    fn a_trailing_double_star_also_matches_zero_segments() {
        let zone = |pattern: &str, zone| {
            ZonePattern::parse(pattern).unwrap().matches(&ZonePath::parse(zone).unwrap())
        };
        assert!(zone("/", "/") && !zone("/", "/usa"));
        assert!(zone("/**", "/") && zone("/**", "/usa/ithaca"));
        assert!(zone("/usa/**", "/usa") && zone("/usa/**", "/usa/ithaca") && !zone("/usa/**", "/"));
        assert!(zone("/*", "/usa") && !zone("/*", "/") && !zone("/*", "/usa/ithaca"));
        let topic = |pattern: &str, topic| TopicPattern::parse(pattern).unwrap().matches(topic);
        assert!(topic("grid/**", "grid") && topic("grid/**", "grid/ny/1"));
        assert!(!topic("grid/**", "grids") && !topic("grid/*", "grid"));
        assert!(topic("**", "anything at all") && topic("grid/*/1", "grid/ny/1"));
        let word = |pattern: &str, word| WordPattern::parse(pattern).unwrap().matches(word);
        assert!(word("net.*", "net.rx") && word("*", "x") && word("load", "load"));
        assert!(!word("load", "loads") && !word("net.*", "net"));
    }

    #[test]
    fn invalid_rule_patterns_return_specific_errors() {
        let name = |text| NamePattern::parse(text).unwrap_err();
        assert_eq!(name("usa/**"), RuleError::Who);
        assert_eq!(name("spiffe://example.org"), RuleError::Who);
        assert_eq!(name("spiffe://*/**"), RuleError::Who);
        assert_eq!(name("spiffe://example.org/**/n1"), RuleError::Star);
        assert_eq!(name("spiffe://example.org/usa/n*"), RuleError::Star);
        assert_eq!(name("spiffe://example.org/usa//n1"), RuleError::Segment);
        assert_eq!(ZonePattern::parse("usa"), Err(RuleError::Zone));
        assert_eq!(ZonePattern::parse("/USA"), Err(RuleError::Segment));
        assert_eq!(ZonePattern::parse("/usa/"), Err(RuleError::Segment));
        assert_eq!(TopicPattern::parse(" grid"), Err(RuleError::Topic));
        assert_eq!(TopicPattern::parse("grid/n*"), Err(RuleError::Star));
        assert_eq!(WordPattern::parse("lo*ad"), Err(RuleError::Star));
        assert_eq!(WordPattern::parse("lo ad"), Err(RuleError::Word));
    }

    proptest! {
        #[test]
        fn a_spiffe_id_matches_its_exact_pattern_and_wildcard_patterns_on_its_prefixes(
            path in "([a-z]{1,3}/){0,4}[a-zA-Z0-9]{1,3}"
        ) {
            let text = format!("spiffe://example.org/{path}");
            let name = SpiffeId::parse(&text).unwrap();
            prop_assert!(NamePattern::parse(&text).unwrap().matches(&name));
            for (at, _) in text.match_indices('/').skip(2) {
                let tail = NamePattern::parse(&format!("{}/**", &text[..at])).unwrap();
                prop_assert!(tail.matches(&name));
                let below = NamePattern::parse(&format!("{text}/**")).unwrap();
                prop_assert!(!below.matches(&name));
            }
        }
    }
}
