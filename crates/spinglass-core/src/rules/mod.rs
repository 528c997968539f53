//! Access rules: an ordered list that says which members may do what.
//!
//! The first rule that applies to a member and an action decides; without one, the action is
//! denied. A member checks the [`Policy`] before it acts, and every member that receives the result
//! checks it again before it relays, stores or delivers anything. So a decision depends only on the
//! policy, the name and the action, not on a clock or other state.
//!
//! A policy comes from a file or in a signed directive. [`Policy::encode`] writes it for a
//! directive, in a canonical form of at most `POLICY_BYTES_MAX` bytes.
//!
//! ```text
//!  policy = version u8 (1) | rule*
//!  rule   = effect u8 (0 deny, 1 allow) | count u8 | who text* | count u8 | what text*
//!  text   = length u8 | UTF-8
//! ```

mod action;
mod pattern;
mod strict;

use alloc::string::ToString as _;
use alloc::vec::Vec;
use core::fmt;

use crate::codec::{Malformed, Put, Reader};
use crate::crypto::identity::SpiffeId;

pub use action::{Action, ActionPattern};
pub use pattern::{NamePattern, PATTERN_BYTES_MAX};
pub(crate) use pattern::{TopicPattern, WordPattern};
pub use strict::OverriddenDeny;

/// Maximum number of rules in a policy.
pub const RULES_MAX: usize = 256;
/// Maximum number of names, and of actions, in a rule.
pub const PATTERNS_MAX: usize = 32;
/// Maximum bytes of an encoded policy.
pub(crate) const POLICY_BYTES_MAX: usize = 16_384;

/// The version byte that begins an encoded access policy.
const VERSION: u8 = 1;

/// Why a text is not a valid rule, or rules are not a valid policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum RuleError {
    /// The action does not begin with a known verb, such as `join` or `publish`.
    Verb,
    /// A member pattern does not have the form `spiffe://DOMAIN/...`.
    Who,
    /// A pattern has a `*` that is only part of a segment, or a `**` that is not at the end.
    Star,
    /// A segment is empty or has characters that are not allowed.
    Segment,
    /// A zone does not begin with a slash.
    Zone,
    /// A topic is missing, or has blanks at its ends or control characters in it.
    Topic,
    /// The name of an attribute, function or front end is missing, contains whitespace, or has a
    /// wildcard outside a pattern.
    Word,
    /// The action does not have the form `WORD in ZONE`.
    In,
    /// The zone depth after `below` is not a number from 0 to 8.
    Level,
    /// The access rule's action is followed by unexpected text.
    Rest,
    /// A pattern is longer than any name may be.
    TooLong,
    /// A rule has no members or no actions.
    Empty,
    /// Too many rules, or too many patterns in one, or too many bytes in all.
    TooMany,
    /// A `+` or `#` is only part of a level of a topic, or a `#` is not at the end.
    Wildcard,
    /// No certificate can have a name that the pattern matches.
    NoMember,
    /// No attribute, function or front end can have this name.
    NoName,
    /// No zone that the pattern matches is deeper than the level after `below`.
    NoZone,
    /// The rule denies a front end that does not check the rules.
    UncheckedDoor,
    /// The rule denies an attribute that the agent sets itself, without regard to the rules.
    ReservedAttribute,
}

impl fmt::Display for RuleError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Verb => {
                "an action is one of: join ZONE, write ATTRIBUTE in ZONE, publish TOPIC, subscribe \
                 TOPIC, keep TOPIC, recover TOPIC, install FUNCTION in ZONE [below LEVEL], rotate, \
                 respond, govern, door NAME"
            }
            Self::Who => {
                "members are written spiffe://DOMAIN/ZONE/NODE, with * for one name and ** for any \
                 rest, such as spiffe://example.org/usa/**"
            }
            Self::Star => {
                "* stands alone between slashes, ** at the end; only words such as attributes may \
                 end with a star, as in net.*"
            }
            Self::Segment => {
                "a name between slashes is empty, or has forbidden characters: write zones in \
                 small letters, and * or ** as the wildcards of members and zones"
            }
            Self::Zone => "a zone is written with a slash in front, such as /usa/ithaca",
            Self::Topic => "a topic is missing, or has blanks at its ends: say publish trades/**",
            Self::Word => "a name is missing, or has blanks or stars in it",
            Self::In => "say where: NAME in ZONE, such as write load in /usa/**",
            Self::Level => "below takes a level from 0 (the root) to 8",
            Self::Rest => "something follows that does not belong there",
            Self::TooLong => "it is longer than any name",
            Self::Empty => "a rule needs at least one member and one action",
            Self::Wildcard => {
                "write + and # alone between slashes, and # at the end, as in grid/+/hz and grid/#"
            }
            Self::NoMember => {
                "it can never match: write the member's zone in small letters, with at most 8 names"
            }
            Self::NoName => {
                "it can never match: names have small letters, digits, _ and dots, those of \
                 functions also -; their only wildcard is a star at the end, as in net.*"
            }
            Self::NoZone => {
                "it can never match: none of these zones is below that level; end the zone with \
                 /**, or lower the level"
            }
            Self::ReservedAttribute => {
                "it would deny nothing, since only the agent itself sets this attribute: remove it"
            }
            Self::UncheckedDoor => {
                "it would deny nothing, since only `door relay` is checked: remove it, and close \
                 that front end in the agent's settings"
            }
            Self::TooMany => {
                return write!(
                    formatter,
                    "a policy has at most {RULES_MAX} rules, each of at most {PATTERNS_MAX} names \
                     and as many actions, and {POLICY_BYTES_MAX} bytes in all"
                );
            }
        };
        formatter.write_str(text)
    }
}

impl core::error::Error for RuleError {}

/// The effect of a rule on the actions that it applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// The action is forbidden.
    Deny,
    /// The action is allowed.
    Allow,
}

/// An access rule, which allows or denies a set of actions to a set of members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// Whether the rule allows or denies the actions.
    pub effect: Effect,
    /// The rule applies to members whose name matches any of these 1 to [`PATTERNS_MAX`] patterns.
    pub who: Vec<NamePattern>,
    /// The rule applies to actions that match any of these 1 to [`PATTERNS_MAX`] patterns.
    pub what: Vec<ActionPattern>,
}

impl Rule {
    /// Whether the rule applies to this member and this action.
    #[must_use]
    pub fn is_about(&self, who: &SpiffeId, action: &Action<'_>) -> bool {
        let applies = match self.effect {
            Effect::Allow => ActionPattern::matches,
            Effect::Deny => ActionPattern::touches,
        };
        self.what.iter().any(|what| applies(what, action))
            && self.who.iter().any(|pattern| pattern.matches(who))
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(u8::from(self.effect == Effect::Allow));
        buffer.put_u8(u8::try_from(self.who.len()).unwrap_or(u8::MAX));
        for who in &self.who {
            buffer.put_text(who.as_str());
        }
        buffer.put_u8(u8::try_from(self.what.len()).unwrap_or(u8::MAX));
        for what in &self.what {
            buffer.put_text(&what.to_string());
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let effect = match reader.u8()? {
            0 => Effect::Deny,
            1 => Effect::Allow,
            _ => return Err(Malformed),
        };
        let who = texts(reader, |text| NamePattern::parse(text).ok())?;
        let what = texts(reader, |text| {
            // Only the canonical form is valid, with single blanks between words.
            ActionPattern::parse(text).ok().filter(|what| what.to_string() == text)
        })?;
        Ok(Self { effect, who, what })
    }
}

fn texts<T>(
    reader: &mut Reader<'_>,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Vec<T>, Malformed> {
    let count = usize::from(reader.u8()?);
    if !(1..=PATTERNS_MAX).contains(&count) {
        return Err(Malformed);
    }
    (0..count).map(|_| parse(reader.text(PATTERN_BYTES_MAX)?).ok_or(Malformed)).collect()
}

/// An ordered list of rules.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    rules: Vec<Rule>,
}

/// A policy's decision on an action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Decision {
    /// Whether the action is allowed.
    pub allowed: bool,
    /// The rule that decided, counted from 0; `None`: no rule applies, so the action is denied.
    pub rule: Option<usize>,
}

impl Policy {
    /// Makes a policy of these rules.
    ///
    /// # Errors
    /// A rule has no members or no actions, or a bound is exceeded.
    pub fn new(rules: Vec<Rule>) -> Result<Self, RuleError> {
        if rules.len() > RULES_MAX {
            return Err(RuleError::TooMany);
        }
        for rule in &rules {
            if rule.who.is_empty() || rule.what.is_empty() {
                return Err(RuleError::Empty);
            }
            if rule.who.len().max(rule.what.len()) > PATTERNS_MAX {
                return Err(RuleError::TooMany);
            }
            if rule.what.iter().any(|what| what.to_string().len() > PATTERN_BYTES_MAX) {
                return Err(RuleError::TooLong);
            }
        }
        let policy = Self { rules };
        let mut bytes = Vec::new();
        policy.encode(&mut bytes);
        if bytes.len() > POLICY_BYTES_MAX { Err(RuleError::TooMany) } else { Ok(policy) }
    }

    /// Returns the policy's access rules, in the order in which they are evaluated.
    #[must_use]
    pub fn rules(&self) -> &[Rule] {
        &self.rules
    }

    /// Decides by the first rule that applies whether a member of this name may do this.
    #[must_use]
    pub fn decide(&self, who: &SpiffeId, action: &Action<'_>) -> Decision {
        let first = self.rules.iter().enumerate().find(|(_, rule)| rule.is_about(who, action));
        Decision {
            allowed: first.is_some_and(|(_, rule)| rule.effect == Effect::Allow),
            rule: first.map(|(index, _)| index),
        }
    }

    /// Appends the policy in its canonical form.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(VERSION);
        for rule in &self.rules {
            rule.encode(buffer);
        }
    }

    /// Parses a policy, which must take up all of `bytes`.
    ///
    /// # Errors
    /// The bytes are malformed, or not in canonical form.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        if bytes.len() > POLICY_BYTES_MAX {
            return Err(Malformed);
        }
        let mut reader = Reader::new(bytes);
        if reader.u8()? != VERSION {
            return Err(Malformed);
        }
        let mut rules = Vec::new();
        while !reader.is_empty() {
            if rules.len() == RULES_MAX {
                return Err(Malformed);
            }
            rules.push(Rule::read(&mut reader)?);
        }
        Ok(Self { rules })
    }
}

impl fmt::Display for Effect {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Deny => "deny",
            Self::Allow => "allow",
        })
    }
}

impl fmt::Display for Decision {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verdict = if self.allowed { "allowed" } else { "denied" };
        match self.rule {
            Some(index) => write!(formatter, "{verdict} by rule {}", index + 1),
            None => write!(formatter, "{verdict}: no rule is about it"),
        }
    }
}

#[cfg(test)]
mod tests;
