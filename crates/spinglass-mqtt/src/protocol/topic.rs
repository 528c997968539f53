//! MQTT's topic names and topic filters.

use std::borrow::Cow;

/// The start of the topics on which mosquitto's bridges publish whether they are connected.
const BRIDGES: &str = "$SYS/broker/connection/";
/// The prefix that replaces `BRIDGES` in traffic between agents, where `$SYS` topics are
/// invalid.
const BRIDGES_ON_WIRE: &str = "$BRG/broker/connection/";
/// The maximum length in bytes of a topic name, a topic filter or a client id.
pub(crate) const NAME_BYTES_MAX: usize = 255;

/// Whether a text has the syntax of a topic name, whatever its length.
#[must_use]
pub fn is_topic_name(text: &str) -> bool {
    !text.is_empty() && !text.chars().any(|it| is_disallowed(it) || it == '+' || it == '#')
}

/// Whether a string is free of control characters and noncharacters, which MQTT clients may reject.
pub(crate) fn is_text(text: &str) -> bool {
    !text.chars().any(is_disallowed)
}

/// Whether this is a control character or a Unicode noncharacter, on which an MQTT client may close
/// its connection.
fn is_disallowed(it: char) -> bool {
    it.is_control() || matches!(it, '\u{fdd0}'..='\u{fdef}') || it as u32 & 0xfffe == 0xfffe
}

/// Whether a text has the syntax of a topic filter, which includes `$share/GROUP/FILTER`.
#[must_use]
pub fn is_topic_filter(text: &str) -> bool {
    let (group, filter) = split_share(text);
    let is_level = |level: &str| matches!(level, "" | "+") || is_topic_name(level);
    group.is_none_or(is_topic_name)
        && !filter.is_empty()
        && (filter == "#" || filter.strip_suffix("/#").unwrap_or(filter).split('/').all(is_level))
}

/// Splits `$share/GROUP/FILTER` into group and filter. Any other filter is returned whole, without
/// a group.
pub(crate) fn split_share(text: &str) -> (Option<&str>, &str) {
    let Some(rest) = text.strip_prefix("$share/") else { return (None, text) };
    let (group, filter) = rest.split_once('/').unwrap_or((rest, ""));
    (Some(group), filter)
}

/// Whether clients are barred from publishing on a topic.
pub(crate) fn is_reserved(topic: &str) -> bool {
    topic.starts_with('&')
        || topic.starts_with('$')
            && (matches!(topic.split('/').next(), Some("$SYS" | "$share"))
                && !is_bridge_state(topic)
                || topic.starts_with(BRIDGES_ON_WIRE))
}

pub(crate) fn is_bridge_state(topic: &str) -> bool {
    topic.strip_prefix(BRIDGES).is_some_and(|rest| rest.ends_with("/state"))
}

/// Returns the topic name as it is replicated and stored, with the `$SYS` prefix of bridge status
/// topics replaced.
pub(crate) fn to_wire(topic: &str) -> Cow<'_, str> {
    replace_prefix(topic, BRIDGES, BRIDGES_ON_WIRE)
}

pub(crate) fn from_wire(topic: &str) -> Cow<'_, str> {
    replace_prefix(topic, BRIDGES_ON_WIRE, BRIDGES)
}

fn replace_prefix<'a>(topic: &'a str, old: &str, new: &str) -> Cow<'a, str> {
    topic.strip_prefix(old).map_or(Cow::Borrowed(topic), |rest| format!("{new}{rest}").into())
}

/// Whether a filter matches a topic, or all topics that another filter matches.
pub(crate) fn covers(filter: &str, other: &str) -> bool {
    !hides(filter, other) && covers_levels(filter, other)
}

/// Like `covers`, but without the special rule for topics that begin with `$`.
pub(crate) fn covers_levels(filter: &str, other: &str) -> bool {
    let mut others = other.split('/');
    for level in filter.split('/') {
        if level == "#" {
            return true;
        } else if !others.next().is_some_and(|it| it == level || level == "+" && it != "#") {
            return false;
        }
    }
    others.next().is_none()
}

/// Whether some topic matches both filters.
pub(crate) fn overlaps(one: &str, other: &str) -> bool {
    let (mut ones, mut others) = (one.split('/'), other.split('/'));
    loop {
        match (ones.next(), others.next()) {
            (Some("#"), _) | (_, Some("#")) | (None, None) => {
                return !hides(one, other) && !hides(other, one);
            }
            (Some(one), Some(other)) if one == other || one == "+" || other == "+" => (),
            _ => return false,
        }
    }
}

/// Whether `topic` begins with `$` and `filter` with a wildcard, in which case MQTT forbids a
/// match.
fn hides(filter: &str, topic: &str) -> bool {
    topic.starts_with('$') && filter.starts_with(['+', '#'])
}

/// Returns the part of `filter` before its first wildcard, with which every matching topic begins.
pub(crate) fn literal_prefix(filter: &str) -> &str {
    let prefix = filter.strip_suffix("/#").unwrap_or(filter);
    prefix.split(['+', '#']).next().unwrap_or_default()
}
