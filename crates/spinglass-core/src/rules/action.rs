//! Actions and patterns of them: `publish grid/ny`, `install load* in /usa/** below 1`.
//!
//! ```text
//!  join ZONE                          be a member of the region ZONE
//!  write ATTRIBUTE in ZONE            set the attribute in the member's row, in the region ZONE
//!  publish TOPIC                      send to the topic
//!  subscribe TOPIC                    receive from the topic
//!  keep TOPIC                         found the ordered group, and keep its log
//!  recover TOPIC                      go on with it after the loss of most keepers
//!  install FUNCTION in ZONE [below N] install or remove a summary function there; with `below`
//!                                     only in zones of more than N names
//!  rotate                             give the group a new link key
//!  respond                            give other directives (the command `respond`)
//!  govern                             replace the rules of all members
//!  door NAME                          use a front end, such as http or postgres
//! ```
//!
//! Patterns of `keep` and `recover` are those of `publish` on topics below [`KEEP`] and
//! [`RECOVER`], so agents that know no ordered groups can read all rules.

use alloc::format;
use core::fmt;

use crate::rules::RuleError;
use crate::rules::pattern::{TopicPattern, WordPattern, ZonePattern};
use crate::zone::{DEPTH_MAX, ZonePath};

/// Prefix of the pseudo-topics on which a publish right encodes the right to be a voting replica of
/// an ordered group.
pub(super) const KEEP: &str = "&order/&keep/";
/// Prefix of the pseudo-topics on which a publish right encodes the right to recover an ordered
/// group after quorum loss.
pub(super) const RECOVER: &str = "&order/&recover/";

/// An action that a member wants to take.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action<'a> {
    /// Be a member of a region.
    Join(ZonePath),
    /// Set an attribute of the member's own row.
    Write {
        /// The name of the attribute to be set.
        attribute: &'a str,
        /// The region that the row is in.
        zone: ZonePath,
    },
    /// Send to a topic.
    Publish(&'a str),
    /// Subscribe to the messages of the named topic.
    Subscribe(&'a str),
    /// Subscribe to every topic that a pattern such as `sales/#` matches.
    SubscribeAll(&'a str),
    /// Create a topic's ordered group, and store its log as a voting replica (keeper).
    Keep(&'a str),
    /// Recover a topic's ordered group after the loss of most of its voting replicas (keepers).
    Recover(&'a str),
    /// Install, replace or remove a summary function.
    Install {
        /// The function's name.
        function: &'a str,
        /// The zone; the function is evaluated there and in every zone below.
        zone: ZonePath,
    },
    /// Rotate the shared key that encrypts the fleet's traffic.
    Rotate,
    /// Issue signed fleet-wide commands (directives) other than key rotations and changes of the
    /// access rules.
    Respond,
    /// Replace the access rules of all members.
    Govern,
    /// Use the named client front end, such as `http` or `postgres`.
    Door(&'a str),
}

/// A pattern of actions in a rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ActionPattern {
    /// Matches joining any region whose path fits the pattern.
    Join(ZonePattern),
    /// Matches setting an attribute of a member's table row, by attribute name and region.
    Write {
        /// The pattern that the attribute's name must match.
        attribute: WordPattern,
        /// The pattern that the region of the written table row must match.
        zone: ZonePattern,
    },
    /// Matches publishing to any topic that fits the pattern.
    Publish(TopicPattern),
    /// Matches subscribing to any topic that fits the pattern.
    Subscribe(TopicPattern),
    /// Matches installing, replacing or removing a summary function, by function name and zone.
    Install {
        /// The pattern that the summary function's name must match.
        function: WordPattern,
        /// The pattern that the summary function's zone must match.
        zone: ZonePattern,
        /// If set, only zones whose path has more segments than this match. At most [`DEPTH_MAX`].
        below: Option<u8>,
    },
    /// Matches rotating the shared key that encrypts the fleet's traffic.
    Rotate,
    /// Matches issuing signed fleet-wide commands (directives) other than key rotations and changes
    /// of the access rules.
    Respond,
    /// Matches replacing the access rules of all members.
    Govern,
    /// Matches using any client front end, such as `http`, whose name fits the pattern.
    Door(WordPattern),
}

/// Splits an access rule's action into its verb, such as `publish`, and its arguments.
pub(super) fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    text.split_once(char::is_whitespace).map_or((text, ""), |(verb, rest)| (verb, rest.trim()))
}

/// Splits an action's arguments of the form `WORD in ZONE` into the word and the zone.
fn split_in(text: &str) -> Result<(&str, &str), RuleError> {
    let mut words = text.split_whitespace();
    match (words.next(), words.next(), words.next(), words.next()) {
        (Some(word), Some("in"), Some(zone), None) => Ok((word, zone)),
        _ => Err(RuleError::In),
    }
}

/// Splits the optional suffix `below LEVEL` off an access rule's `install` action, and parses the
/// level.
fn split_below(text: &str) -> Result<(&str, Option<u8>), RuleError> {
    let Some((front, level)) = text.rsplit_once(" below ") else { return Ok((text, None)) };
    let level = level.trim().parse().map_err(|_| RuleError::Level)?;
    if usize::from(level) > DEPTH_MAX { Err(RuleError::Level) } else { Ok((front, Some(level))) }
}

fn zone(text: &str) -> Result<ZonePath, RuleError> {
    let zone = ZonePath::parse(text).map_err(|_| RuleError::Zone)?;
    if text.starts_with('/') { Ok(zone) } else { Err(RuleError::Zone) }
}

fn nothing(rest: &str) -> Result<(), RuleError> {
    if rest.is_empty() { Ok(()) } else { Err(RuleError::Rest) }
}

impl<'a> Action<'a> {
    /// Parses an action in the syntax of access rules, such as `publish grid/ny`.
    ///
    /// # Errors
    /// The text is not an action.
    pub fn parse(text: &'a str) -> Result<Self, RuleError> {
        let (verb, rest) = split(text);
        let word = |text: &'a str| {
            WordPattern::parse(text)?;
            if text.contains('*') { Err(RuleError::Word) } else { Ok(text) }
        };
        let topic = |text: &'a str| if text.is_empty() { Err(RuleError::Topic) } else { Ok(text) };
        Ok(match verb {
            "join" => Self::Join(zone(rest)?),
            "write" => {
                let (attribute, text) = split_in(rest)?;
                Self::Write { attribute: word(attribute)?, zone: zone(text)? }
            }
            "publish" => Self::Publish(topic(rest)?),
            "subscribe" => Self::Subscribe(topic(rest)?),
            "keep" => Self::Keep(topic(rest)?),
            "recover" => Self::Recover(topic(rest)?),
            "install" => {
                let (function, text) = split_in(rest)?;
                Self::Install { function: word(function)?, zone: zone(text)? }
            }
            "rotate" => nothing(rest).map(|()| Self::Rotate)?,
            "respond" => nothing(rest).map(|()| Self::Respond)?,
            "govern" => nothing(rest).map(|()| Self::Govern)?,
            "door" => Self::Door(word(rest)?),
            _ => return Err(RuleError::Verb),
        })
    }
}

impl ActionPattern {
    /// Parses an action pattern of an access rule, such as `publish grid/**`.
    ///
    /// # Errors
    /// The text is not a pattern.
    pub fn parse(text: &str) -> Result<Self, RuleError> {
        let (verb, rest) = split(text);
        Ok(match verb {
            "join" => Self::Join(ZonePattern::parse(rest)?),
            "write" => {
                let (attribute, zone) = split_in(rest)?;
                Self::Write {
                    attribute: WordPattern::parse(attribute)?,
                    zone: ZonePattern::parse(zone)?,
                }
            }
            "publish" => Self::Publish(TopicPattern::parse(rest)?),
            "subscribe" => Self::Subscribe(TopicPattern::parse(rest)?),
            "keep" | "recover" => {
                let below = if verb == "keep" { KEEP } else { RECOVER };
                let topics = TopicPattern::parse(rest)?;
                Self::Publish(TopicPattern::parse(&format!("{below}{topics}"))?)
            }
            "install" => {
                let (rest, below) = split_below(rest)?;
                let (function, zone) = split_in(rest)?;
                Self::Install {
                    function: WordPattern::parse(function)?,
                    zone: ZonePattern::parse(zone)?,
                    below,
                }
            }
            "rotate" => nothing(rest).map(|()| Self::Rotate)?,
            "respond" => nothing(rest).map(|()| Self::Respond)?,
            "govern" => nothing(rest).map(|()| Self::Govern)?,
            "door" => Self::Door(WordPattern::parse(rest)?),
            _ => return Err(RuleError::Verb),
        })
    }

    /// Whether the pattern matches this action.
    #[must_use]
    pub fn matches(&self, action: &Action<'_>) -> bool {
        match (self, action) {
            (Self::Join(pattern), Action::Join(zone)) => pattern.matches(zone),
            (Self::Write { attribute, zone }, Action::Write { attribute: word, zone: path }) => {
                attribute.matches(word) && zone.matches(path)
            }
            (Self::Publish(pattern), Action::Publish(topic))
            | (Self::Subscribe(pattern), Action::Subscribe(topic)) => pattern.matches(topic),
            (Self::Subscribe(pattern), Action::SubscribeAll(topics)) => pattern.matches_all(topics),
            (Self::Publish(pattern), Action::Keep(topic)) => {
                pattern.matches(&format!("{KEEP}{topic}"))
            }
            (Self::Publish(pattern), Action::Recover(topic)) => {
                pattern.matches(&format!("{RECOVER}{topic}"))
            }
            (
                Self::Install { function, zone, below },
                Action::Install { function: word, zone: path },
            ) => {
                let is_deep_enough = below.is_none_or(|level| path.depth() > usize::from(level));
                is_deep_enough && function.matches(word) && zone.matches(path)
            }
            (Self::Rotate, Action::Rotate)
            | (Self::Respond, Action::Respond)
            | (Self::Govern, Action::Govern) => true,
            (Self::Door(pattern), Action::Door(name)) => pattern.matches(name),
            _ => false,
        }
    }

    /// Whether the pattern matches this action, or any part of it.
    pub(super) fn touches(&self, action: &Action<'_>) -> bool {
        match (self, action) {
            (Self::Subscribe(pattern), Action::SubscribeAll(topics)) => pattern.matches_any(topics),
            _ => self.matches(action),
        }
    }

    /// Whether the pattern matches every action that `other` matches.
    pub(super) fn covers(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Join(wide), Self::Join(narrow)) => wide.covers(narrow),
            (Self::Write { attribute, zone }, Self::Write { attribute: word, zone: path }) => {
                attribute.covers(word) && zone.covers(path)
            }
            (Self::Publish(wide), Self::Publish(narrow))
            | (Self::Subscribe(wide), Self::Subscribe(narrow)) => wide.covers(narrow),
            (
                Self::Install { function, zone, below },
                Self::Install { function: word, zone: path, below: level },
            ) => below <= level && function.covers(word) && zone.covers(path),
            (Self::Door(wide), Self::Door(narrow)) => wide.covers(narrow),
            _ => self == other,
        }
    }
}

impl fmt::Display for Action<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Join(zone) => write!(formatter, "join {zone}"),
            Self::Write { attribute, zone } => write!(formatter, "write {attribute} in {zone}"),
            Self::Publish(topic) => write!(formatter, "publish {topic}"),
            Self::Subscribe(topic) | Self::SubscribeAll(topic) => {
                write!(formatter, "subscribe {topic}")
            }
            Self::Keep(topic) => write!(formatter, "keep {topic}"),
            Self::Recover(topic) => write!(formatter, "recover {topic}"),
            Self::Install { function, zone } => write!(formatter, "install {function} in {zone}"),
            Self::Rotate => formatter.write_str("rotate"),
            Self::Respond => formatter.write_str("respond"),
            Self::Govern => formatter.write_str("govern"),
            Self::Door(name) => write!(formatter, "door {name}"),
        }
    }
}

impl fmt::Display for ActionPattern {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Join(zone) => write!(formatter, "join {zone}"),
            Self::Write { attribute, zone } => write!(formatter, "write {attribute} in {zone}"),
            Self::Publish(topic) => {
                let topic = format!("{topic}");
                let verbs = [("keep", KEEP), ("recover", RECOVER)].into_iter();
                let mut own = verbs.filter_map(|(verb, it)| Some((verb, topic.strip_prefix(it)?)));
                let (verb, topic) = own.next().unwrap_or(("publish", &topic));
                write!(formatter, "{verb} {topic}")
            }
            Self::Subscribe(topic) => write!(formatter, "subscribe {topic}"),
            Self::Install { function, zone, below: None } => {
                write!(formatter, "install {function} in {zone}")
            }
            Self::Install { function, zone, below: Some(level) } => {
                write!(formatter, "install {function} in {zone} below {level}")
            }
            Self::Rotate => formatter.write_str("rotate"),
            Self::Respond => formatter.write_str("respond"),
            Self::Govern => formatter.write_str("govern"),
            Self::Door(name) => write!(formatter, "door {name}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString;

    #[test]
    fn an_access_rule_pattern_matches_only_actions_of_its_kind_and_scope() {
        let cases = [
            ("join /usa/**", "join /usa/ithaca", "join /asia"),
            ("write load in /usa/*", "write load in /usa/ithaca", "write cpu in /usa/ithaca"),
            ("write net.* in /**", "write net.rx in /", "write load in /"),
            ("publish grid/**", "publish grid/ny", "publish grids"),
            ("subscribe *", "subscribe news", "subscribe news/local"),
            ("install load* in /usa/**", "install load5 in /usa", "install load5 in /"),
            ("install * in /** below 1", "install x in /usa/ithaca", "install x in /usa"),
            ("install * in /** below 0", "install x in /usa", "install x in /"),
            ("door http", "door http", "door postgres"),
            ("keep trades/**", "keep trades/eu", "keep &store"),
            ("recover *", "recover &store", "recover trades/eu"),
        ];
        for (pattern, yes, no) in cases {
            let text = pattern;
            let pattern = ActionPattern::parse(pattern).unwrap();
            assert_eq!(pattern.to_string(), text);
            assert!(pattern.matches(&Action::parse(yes).unwrap()), "{text}: {yes}");
            assert!(!pattern.matches(&Action::parse(no).unwrap()), "{text}: {no}");
            for (other, action, _) in cases {
                let is_own = ActionPattern::parse(other).unwrap() == pattern;
                let action = Action::parse(action).unwrap();
                let kind = |text: &str| text.split(' ').next().map(str::to_string);
                let same_kind = kind(text) == kind(other);
                assert!(is_own || same_kind || !pattern.matches(&action), "{text}: {action}");
            }
        }
        for word in ["rotate", "respond", "govern"] {
            let pattern = ActionPattern::parse(word).unwrap();
            assert!(pattern.matches(&Action::parse(word).unwrap()));
        }
    }

    #[test]
    fn invalid_access_rule_actions_return_specific_errors() {
        let check = |text, error| {
            assert_eq!(ActionPattern::parse(text), Err(error), "{text}");
            assert_eq!(Action::parse(text), Err(error), "{text}");
        };
        check("", RuleError::Verb);
        check("dance", RuleError::Verb);
        check("join usa", RuleError::Zone);
        check("write load", RuleError::In);
        check("write load in /usa now", RuleError::In);
        check("rotate keys", RuleError::Rest);
        check("door", RuleError::Word);
        check("publish", RuleError::Topic);
        check("keep", RuleError::Topic);
        assert_eq!(ActionPattern::parse("install x in / below 9"), Err(RuleError::Level));
        assert_eq!(ActionPattern::parse("install x in / below it"), Err(RuleError::Level));
        assert_eq!(Action::parse("door *"), Err(RuleError::Word), "patterns do nothing");
    }
}
