//! Patterns of topics, as MQTT has them: `grid/ny/+/frequency`, `grid/#`.
//!
//! Members that have not named a topic themselves know only a hash of it. So a row holds a tag for
//! each pattern, computed from its text, and a member that knows a topic's text computes the tags
//! of all patterns that match it: 511 for eight levels. If two patterns share a tag, subscribers of
//! one also receive the other's packets, but no message is lost.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;

use crate::rng::{FNV_BASIS, fnv1a, mix};

/// The maximum number of wildcard subscriptions per member.
pub const PATTERNS_MAX: usize = 64;
/// Patterns like `orders/#` have a limit of their own, since a journal's leader needs one each.
pub(crate) const LEVEL_PATTERNS_MAX: usize = 2048;
/// The maximum number of `/`-separated levels in a topic pattern.
const LEVELS_MAX: usize = 8;
/// Maximum bytes of a pattern, and of a topic that patterns can match.
pub(crate) const TEXT_BYTES_MAX: usize = 255;

/// The wildcard that matches any one level of a topic name.
const ANY: &str = "+";
/// The wildcard that matches all remaining levels of a topic name, if any.
const REST: &str = "#";
/// The first character of internal topic names, which leading wildcards do not match.
pub(crate) const INNER: char = '&';
/// The separator between the levels of a topic name.
const SEPARATOR: char = '/';

/// A short hash that stands for a topic or pattern in a table row's subscriptions.
pub(crate) type Tag = [u8; 4];

/// An MQTT-style topic pattern, with levels separated by `/`. `+` matches any one level, and a
/// final `#` matches zero or more remaining levels. A pattern without wildcards matches only the
/// identical name. Wildcards do not match a first level that begins with `&`, which marks internal
/// topics.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pattern(Arc<str>);

/// Why a text is not a valid pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PatternError {
    /// The pattern is empty, or longer than 255 bytes.
    Length,
    /// The pattern has more than eight levels.
    TooManyLevels,
    /// A wildcard (`+` or `#`) is mixed with other characters instead of occupying a whole topic
    /// level.
    PartOfLevel,
    /// The `#` wildcard is not at the end of the topic pattern.
    NotLast,
    /// This member has reached the limit on wildcard subscriptions.
    TooMany,
}

impl fmt::Display for PatternError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Length => "a pattern has 1 to 255 bytes",
            Self::TooManyLevels => "a pattern has at most 8 levels: end it with a # sooner",
            Self::PartOfLevel => "+ and # stand for whole levels, as in grid/+/hz and grid/#",
            Self::NotLast => "# stands for all levels that are left, so it is the last",
            Self::TooMany => "this member already has 64 patterns, or 2,048 of whole first levels",
        })
    }
}

impl core::error::Error for PatternError {}

impl Pattern {
    /// Parses and validates a topic pattern.
    ///
    /// # Errors
    /// The text is not a valid pattern.
    pub fn new(text: &str) -> Result<Self, PatternError> {
        if text.is_empty() || text.len() > TEXT_BYTES_MAX {
            return Err(PatternError::Length);
        }
        let levels: Vec<&str> = text.split(SEPARATOR).collect();
        if levels.len() > LEVELS_MAX {
            return Err(PatternError::TooManyLevels);
        }
        let is_part = |level: &&str| level.len() > 1 && level.contains([ANY, REST].map(first));
        if levels.iter().any(is_part) {
            return Err(PatternError::PartOfLevel);
        }
        if levels.iter().rev().skip(1).any(|level| *level == REST) {
            return Err(PatternError::NotLast);
        }
        Ok(Self(text.into()))
    }

    /// Whether a text, read as a pattern, has wildcards.
    #[must_use]
    pub fn has_wildcards(text: &str) -> bool {
        text.split(SEPARATOR).any(|level| level == ANY || level == REST)
    }

    /// Whether it matches all topics of one first level, and no others.
    pub(crate) fn is_whole_level(&self) -> bool {
        self.0.split_once(SEPARATOR).is_some_and(|(level, rest)| level != ANY && rest == REST)
    }

    /// The pattern's text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the pattern matches this topic name.
    #[must_use]
    pub fn matches(&self, topic: &str) -> bool {
        let is_inner = topic.starts_with(INNER) && self.0.starts_with([ANY, REST].map(first));
        if topic.len() > TEXT_BYTES_MAX || is_inner {
            return false;
        }
        let mut levels = topic.split(SEPARATOR);
        for wanted in self.0.split(SEPARATOR) {
            if wanted == REST {
                return true;
            }
            if !levels.next().is_some_and(|level| wanted == ANY || wanted == level) {
                return false;
            }
        }
        levels.next().is_none()
    }

    /// The short hash by which table rows list this pattern.
    pub(crate) fn tag(&self) -> Tag {
        let levels = self.0.split(SEPARATOR).enumerate();
        finish(levels.fold(FNV_BASIS, |print, (at, level)| extend(print, at, level)))
    }
}

fn first(text: &str) -> char {
    text.chars().next().unwrap_or_default()
}

/// The patterns that may match a topic.
#[derive(Debug, Clone)]
pub(crate) enum Matching {
    /// Any pattern may match, since only the topic's id is known and not its name.
    Any,
    /// The sorted hashes of all patterns that match the topic.
    Tags(Vec<Tag>),
}

impl Matching {
    /// Computes the hashes of all possible patterns that match this topic name.
    pub(crate) fn of(topic: &str) -> Self {
        let mut tags = Vec::new();
        if topic.len() <= TEXT_BYTES_MAX {
            let levels: Vec<&str> = topic.split(SEPARATOR).take(LEVELS_MAX + 1).collect();
            gather(FNV_BASIS, 0, &levels, &mut tags);
        }
        tags.sort_unstable();
        tags.dedup();
        Self::Tags(tags)
    }

    pub(crate) fn has(&self, tag: Tag) -> bool {
        match self {
            Self::Any => true,
            Self::Tags(tags) => tags.binary_search(&tag).is_ok(),
        }
    }
}

/// Recursively collects into `tags` the hashes of all patterns that match a topic's `levels`.
/// `print` is the hash of the pattern prefix chosen for the levels before `at`.
fn gather(print: u64, at: usize, levels: &[&str], tags: &mut Vec<Tag>) {
    let is_inner = at == 0 && levels.first().is_some_and(|level| level.starts_with(INNER));
    if at < LEVELS_MAX && !is_inner {
        tags.push(finish(extend(print, at, REST)));
    }
    let Some(level) = levels.get(at) else {
        tags.push(finish(print));
        return;
    };
    if at < LEVELS_MAX {
        gather(extend(print, at, level), at + 1, levels, tags);
        if !is_inner {
            gather(extend(print, at, ANY), at + 1, levels, tags);
        }
    }
}

/// Extends a topic pattern's incremental hash by one level, so that common prefixes are hashed only
/// once.
fn extend(print: u64, at: usize, level: &str) -> u64 {
    let separator = if at > 0 { "/" } else { "" };
    fnv1a(print, separator.bytes().chain(level.bytes()))
}

fn finish(print: u64) -> Tag {
    (mix(print.into(), 0) as u32).to_le_bytes()
}

#[cfg(test)]
mod tests {
    use alloc::string::String;

    use proptest::prelude::*;

    use super::*;

    fn matches(pattern: &str, topic: &str) -> bool {
        Pattern::new(pattern).unwrap().matches(topic)
    }

    #[test]
    fn the_plus_wildcard_matches_one_topic_level_and_hash_matches_all_remaining_levels() {
        assert!(matches("grid/ny/+/hz", "grid/ny/7/hz") && matches("grid/ny/+/hz", "grid/ny//hz"));
        assert!(!matches("grid/ny/+/hz", "grid/ny/hz") && !matches("grid/ny/+/hz", "grid/ny/7/mw"));
        assert!(matches("grid/#", "grid/ny/7/hz") && matches("grid/#", "grid"));
        assert!(!matches("grid/#", "gridlock") && !matches("grid/+", "grid"));
        assert!(matches("#", "") && matches("#", "a/b") && matches("+/+", "/"));
        assert!(matches("a/b", "a/b") && !matches("a/b", "a/b/c"));
        assert!(!matches("#", "&a/b") && !matches("+/b", "&a/b") && matches("&a/#", "&a/b"));
        let deep = "a/b/c/d/e/f/g/h/i/j";
        assert!(matches("a/#", deep) && matches("a/b/c/d/e/f/g/#", deep));
    }

    #[test]
    fn invalid_topic_patterns_return_specific_errors() {
        let why = |text: &str| Pattern::new(text).unwrap_err();
        assert_eq!(why(""), PatternError::Length);
        assert_eq!(why(&"x".repeat(256)), PatternError::Length);
        assert_eq!(why("a/b/c/d/e/f/g/h/#"), PatternError::TooManyLevels);
        assert_eq!([why("a/b+"), why("a#")], [PatternError::PartOfLevel; 2]);
        assert_eq!([why("#/a"), why("a/#/b")], [PatternError::NotLast; 2]);
        assert!(Pattern::has_wildcards("a/+") && Pattern::has_wildcards("#"));
        assert!(!Pattern::has_wildcards("c++/a#"));
    }

    fn level() -> impl Strategy<Value = String> {
        prop_oneof!["[abc]", Just(String::new()), "[a-d]{2}", Just("&".into())]
    }

    proptest! {
        /// A pattern's hash is among those computed from a topic name exactly if the pattern
        /// matches the topic.
        #[test]
        fn a_topic_name_yields_the_hashes_of_exactly_the_patterns_that_match_it(
            topic in prop::collection::vec(level(), 1..11),
            wild in prop::collection::vec(0..4_u8, 8),
            cut in 1..9_usize,
            rest: bool,
        ) {
            let mut levels: Vec<&str> = topic.iter().map(String::as_str).collect();
            levels.truncate(cut);
            let mut levels: Vec<&str> = levels
                .into_iter()
                .zip(&wild)
                .map(|(level, wild)| match wild { 0 => ANY, 1 => "a", _ => level })
                .collect();
            if rest {
                levels.truncate(LEVELS_MAX - 1);
                levels.push(REST);
            }
            let text = levels.join("/");
            prop_assume!(!text.is_empty());
            let pattern = Pattern::new(&text).unwrap();
            let topic = topic.join("/");
            let matching = Matching::of(&topic);
            let (has, matches) = (matching.has(pattern.tag()), pattern.matches(&topic));
            prop_assert_eq!(has, matches, "{} {}", text, topic);
            let Matching::Tags(tags) = &matching else { unreachable!() };
            prop_assert!(tags.len() <= 511);
        }
    }
}
