//! Refuses rules that can never apply, at the moment when a person writes them.
//!
//! A signed policy is read without these checks. It may be older than they are, and a member that
//! refused it would fall back to rules that were meant to be replaced.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

use spinglass_summary::Name;

use super::action::split;
use super::pattern::{LEVEL, ONE, REST, TAIL};
use super::{ActionPattern, Effect, NamePattern, Policy, Rule, RuleError, WordPattern};
use crate::attributes::is_reserved;
use crate::crypto::identity::SpiffeId;
use crate::interest::pattern::Pattern;

/// The only front end that checks `door`.
const CHECKED_DOOR: &str = "relay";

/// A denying rule that never decides, because earlier rules allow all that it is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OverriddenDeny {
    /// The index of the denying rule.
    pub deny: usize,
    /// The index of the first rule that overrides it.
    pub allow: usize,
}

impl NamePattern {
    /// Like [`parse`](Self::parse), but refuses a pattern that no certificate can match.
    ///
    /// # Errors
    /// The text is not a pattern, or can never match.
    pub fn parse_strict(text: &str) -> Result<Self, RuleError> {
        let pattern = Self::parse(text)?;
        let shortest_match = text.replace(TAIL, "a").replace(ONE, "a");
        SpiffeId::parse(&shortest_match).map_err(|_| RuleError::NoMember)?;
        Ok(pattern)
    }
}

impl ActionPattern {
    /// Like [`parse`](Self::parse), but refuses a pattern that would do nothing in a rule with this
    /// effect, and writes `+` and `#` as stars where these mean the same.
    ///
    /// # Errors
    /// The text is not a pattern, or can never match.
    pub fn parse_strict(text: &str, effect: Effect) -> Result<Self, RuleError> {
        let pattern = Self::parse(text)?;
        match &pattern {
            Self::Publish(_) | Self::Subscribe(_) => {
                let (verb, topics) = split(text);
                check_wildcards(topics, effect)?;
                return Self::parse(&format!("{verb} {}", with_stars(topics)));
            }
            Self::Write { attribute, .. } => {
                check_attribute(attribute)?;
                if effect == Effect::Deny && is_reserved(attribute.as_str()) {
                    return Err(RuleError::ReservedAttribute);
                }
            }
            Self::Install { function, zone, below } => {
                check_word(function)?;
                if below.is_some_and(|level| zone.depth_max() <= usize::from(level)) {
                    return Err(RuleError::NoZone);
                }
            }
            Self::Door(door) => {
                check_word(door)?;
                if effect == Effect::Deny && !door.matches(CHECKED_DOOR) {
                    return Err(RuleError::UncheckedDoor);
                }
            }
            Self::Join(_) | Self::Rotate | Self::Respond | Self::Govern => (),
        }
        Ok(pattern)
    }
}

fn check_wildcards(topics: &str, effect: Effect) -> Result<(), RuleError> {
    // As in a subscription, `c++` names a plain topic. But a rule that denies `secret#` would
    // protect none of the topics that its author meant.
    if effect == Effect::Allow && !Pattern::has_wildcards(topics) {
        return Ok(());
    }
    let mut levels = topics.split('/').peekable();
    while let Some(level) = levels.next() {
        let is_wildcard = level == LEVEL || (level == REST && levels.peek().is_none());
        if !is_wildcard && level.contains(['+', '#']) {
            return Err(RuleError::Wildcard);
        }
    }
    Ok(())
}

/// Gives equal patterns one spelling, which every release reads alike in a signed policy. The first
/// level stays, since only stars match internal topics there.
fn with_stars(topics: &str) -> String {
    let star = |(index, level)| match level {
        LEVEL if index > 0 => ONE,
        REST if index > 0 => TAIL,
        _ => level,
    };
    topics.split('/').enumerate().map(star).collect::<Vec<_>>().join("/")
}

fn check_attribute(attribute: &WordPattern) -> Result<(), RuleError> {
    let stem = attribute.stem();
    // `Name` turns capitals into small letters, so no attribute has any.
    let is_name = Name::new(stem).is_some_and(|name| name.as_str() == stem);
    if stem.is_empty() || is_name { Ok(()) } else { Err(RuleError::NoName) }
}

fn check_word(word: &WordPattern) -> Result<(), RuleError> {
    let is_legal =
        |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_.".contains(&byte);
    if word.stem().bytes().all(is_legal) { Ok(()) } else { Err(RuleError::NoName) }
}

impl Policy {
    /// Finds a denying rule that stands too late to deny anything.
    ///
    /// An overridden allowing rule is no fault: a deny on top is the way to suspend a member.
    #[must_use]
    pub fn overridden_deny(&self) -> Option<OverriddenDeny> {
        for (deny, rule) in self.rules().iter().enumerate() {
            if rule.effect == Effect::Deny
                && let Some(allow) =
                    overriding_allow(self.rules().get(..deny).unwrap_or_default(), rule)
            {
                return Some(OverriddenDeny { deny, allow });
            }
        }
        None
    }
}

/// If `earlier` rules decide every case of `rule`, returns the first that allows one of them.
fn overriding_allow(earlier: &[Rule], rule: &Rule) -> Option<usize> {
    let mut allows = Vec::new();
    for who in &rule.who {
        for what in &rule.what {
            let covers = |other: &Rule| {
                other.who.iter().any(|it| it.covers(who))
                    && other.what.iter().any(|it| it.covers(what))
            };
            let deciding = earlier.iter().position(covers)?;
            if earlier.get(deciding)?.effect == Effect::Allow {
                allows.push(deciding);
            }
        }
    }
    allows.into_iter().min()
}
