//! MQTT's topic names and topic filters.

use std::borrow::Cow;

/// The start of the topics on which mosquitto's bridges publish whether they are connected.
const BRIDGES: &str = "$SYS/broker/connection/";
/// Replaces the prefix of bridge status topics between agents, since released ones drop a batch
/// from its first `$SYS` topic on.
const BRIDGES_ON_WIRE: &str = "$BRG/broker/connection/";
/// Bytes of a topic name, a topic filter or a client id.
pub(super) const NAME_BYTES_MAX: usize = 255;

/// Whether a text has the syntax of a topic name, whatever its length.
#[must_use]
pub fn is_topic_name(text: &str) -> bool {
    !text.is_empty() && !text.chars().any(|it| is_disallowed(it) || it == '+' || it == '#')
}

/// Whether all clients accept a text.
pub(super) fn is_text(text: &str) -> bool {
    !text.chars().any(is_disallowed)
}

/// A client may close its connection when it receives a control character or a noncharacter.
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

/// The group of a shared subscription, if it is one, and the filter itself.
pub(super) fn split_share(text: &str) -> (Option<&str>, &str) {
    let Some(rest) = text.strip_prefix("$share/") else { return (None, text) };
    let (group, filter) = rest.split_once('/').unwrap_or((rest, ""));
    (Some(group), filter)
}

/// Whether clients are barred from publishing on a topic.
pub(super) fn is_reserved(topic: &str) -> bool {
    topic.starts_with('&')
        || topic.starts_with('$')
            && (matches!(topic.split('/').next(), Some("$SYS" | "$share"))
                && !is_bridge_state(topic)
                || topic.starts_with(BRIDGES_ON_WIRE))
}

pub(super) fn is_bridge_state(topic: &str) -> bool {
    topic.strip_prefix(BRIDGES).is_some_and(|rest| rest.ends_with("/state"))
}

/// The name of a topic in batches, items and files.
pub(super) fn to_wire(topic: &str) -> Cow<'_, str> {
    replace_prefix(topic, BRIDGES, BRIDGES_ON_WIRE)
}

pub(super) fn from_wire(topic: &str) -> Cow<'_, str> {
    replace_prefix(topic, BRIDGES_ON_WIRE, BRIDGES)
}

fn replace_prefix<'a>(topic: &'a str, old: &str, new: &str) -> Cow<'a, str> {
    topic.strip_prefix(old).map_or(Cow::Borrowed(topic), |rest| format!("{new}{rest}").into())
}

/// Whether a filter matches a topic, or all topics that another filter matches.
pub(super) fn covers(filter: &str, other: &str) -> bool {
    !hides(filter, other) && covers_levels(filter, other)
}

/// Like `covers`, but without the special rule for topics that begin with `$`.
pub(super) fn covers_levels(filter: &str, other: &str) -> bool {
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
pub(super) fn overlaps(one: &str, other: &str) -> bool {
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

/// A wildcard does not match a first level that begins with `$`.
fn hides(filter: &str, topic: &str) -> bool {
    topic.starts_with('$') && filter.starts_with(['+', '#'])
}

/// A text with which all matching topics begin.
pub(super) fn literal_prefix(filter: &str) -> &str {
    let prefix = filter.strip_suffix("/#").unwrap_or(filter);
    prefix.split(['+', '#']).next().unwrap_or_default()
}
