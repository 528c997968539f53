//! A subscription's events, as a command prints them and as an agent sends them to a command.

use std::borrow::Cow;
use std::fmt;
use std::io::{self, Write};
use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use spinglass::internal::member_names;
use spinglass::{Event, JournalEvent, MemberId, Node, Offence, StreamId};
use spinglass_agent::escape::{plain, plain_lines};
use spinglass_agent::json::{MessageJson, PublishTime, row_to_json};

use crate::output::note;

/// The format in which received message payloads are printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Form {
    /// The payload unchanged, with no separator between messages.
    Raw,
    /// The payload unchanged, followed by a newline.
    Lines,
    /// Lines for a terminal, with control characters escaped.
    Terminal,
}

impl Form {
    /// Writes a message's payload to `out` in this output format.
    pub(crate) fn write(self, payload: &[u8], out: &mut impl Write) -> io::Result<()> {
        match self {
            Self::Raw => return out.write_all(payload),
            Self::Lines => out.write_all(payload)?,
            Self::Terminal => {
                let text = String::from_utf8_lossy(payload);
                out.write_all(plain_lines(&text).as_bytes())?;
            }
        }
        out.write_all(b"\n")
    }

    pub(crate) const fn new(is_raw: bool, is_terminal: bool) -> Self {
        match (is_raw, is_terminal) {
            (true, _) => Self::Raw,
            (false, true) => Self::Terminal,
            (false, false) => Self::Lines,
        }
    }
}

/// A reference-counted string, so that many events can share one topic or sender name.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(from = "String")]
pub(crate) struct SharedText(Arc<str>);

impl<Text: Into<Arc<str>>> From<Text> for SharedText {
    fn from(text: Text) -> Self {
        Self(text.into())
    }
}

impl Deref for SharedText {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for SharedText {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

impl Serialize for SharedText {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self)
    }
}

/// Resolves stream ids to topic and sender names for a batch of events, caching the last result.
pub(crate) struct StreamNames<'a> {
    /// The subscription's topic, or its pattern.
    filter: &'a str,
    node: &'a Node,
    last: Option<(StreamId, (SharedText, SharedText))>,
}

impl<'a> StreamNames<'a> {
    pub(crate) const fn new(filter: &'a str, node: &'a Node) -> Self {
        Self { filter, node, last: None }
    }

    /// Returns the topic name and the sender's id of `stream` as text.
    fn of(&mut self, stream: &StreamId) -> &(SharedText, SharedText) {
        self.last.take_if(|(last, _)| last != stream);
        let (_, names) = self.last.get_or_insert_with(|| {
            let topic = self.node.topic_text(stream.topic).unwrap_or_else(|| self.filter.into());
            (*stream, (topic.into(), stream.sender.to_string().into()))
        });
        names
    }
}

/// Supplies the names for a batch of a journal's events.
pub(crate) struct JournalNames<'a> {
    filter: &'a str,
    node: &'a Node,
    last: Option<(MemberId, SharedText)>,
}

impl<'a> JournalNames<'a> {
    pub(crate) const fn new(filter: &'a str, node: &'a Node) -> Self {
        Self { filter, node, last: None }
    }

    fn id_of(&mut self, member: MemberId) -> SharedText {
        self.last.take_if(|(last, _)| *last != member);
        self.last.get_or_insert_with(|| (member, member.to_string().into())).1.clone()
    }
}

/// A subscription event as passed to a CLI client, with the payload if it is a message.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Delivery {
    pub(crate) what: DeliveryKind,
    /// The sender's incarnation, for messages and gaps; else 0.
    pub(crate) incarnation: u64,
    pub(crate) payload: Bytes,
}

/// A subscription event's type and metadata, without the message payload. It serializes to a line
/// of `recv --json`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "event")]
pub(crate) enum DeliveryKind {
    Message {
        /// Its offset, if it comes from a journal. `first` is then the same.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        offset: Option<u64>,
        topic: SharedText,
        from: SharedText,
        first: u64,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        for_all: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        time: Option<PublishTime>,
        bytes: usize,
        #[serde(default, skip_serializing_if = "Map::is_empty")]
        headers: Map<String, Json>,
    },
    Gap {
        /// The last offset that it stands for, if it comes from a journal.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        offset: Option<u64>,
        topic: SharedText,
        /// Empty if a journal has dropped the messages.
        from: SharedText,
        first: u64,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        for_all: bool,
        packets: u64,
        /// The number of messages, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        messages: Option<u64>,
        /// The member's name, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    Lagged {
        topic: SharedText,
        from: SharedText,
        messages: u64,
        /// The member's name, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    /// The last event of a journal's reader that must not reconnect.
    Ended {
        reason: String,
    },
    MemberUp {
        id: String,
        address: String,
        region: String,
    },
    MemberDown {
        id: String,
        reason: String,
    },
    Quarantined {
        id: String,
        offence: String,
        /// The member's name, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    FalseSummary {
        zone: String,
        issuer: String,
        /// The member's name, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
}

impl Delivery {
    /// Converts a library subscription event into a `Delivery`, resolving its topic and sender
    /// through `names`.
    pub(crate) fn of(event: &Event, names: &mut StreamNames<'_>) -> Option<Self> {
        let (mut incarnation, mut payload) = (0, Bytes::new());
        let what = match event {
            Event::Message(message) => {
                incarnation = message.stream.incarnation.0;
                payload = message.payload.clone();
                DeliveryKind::Message {
                    offset: None,
                    topic: names.of(&message.stream).0.clone(),
                    from: names.of(&message.stream).1.clone(),
                    first: message.first.0,
                    for_all: message.stream.topic.is_for_all(),
                    time: PublishTime::of(message),
                    bytes: payload.len(),
                    headers: row_to_json(&message.headers),
                }
            }
            Event::Gap(gap) => {
                incarnation = gap.stream.incarnation.0;
                DeliveryKind::Gap {
                    offset: None,
                    topic: names.of(&gap.stream).0.clone(),
                    from: names.of(&gap.stream).1.clone(),
                    first: gap.from.0,
                    for_all: gap.stream.topic.is_for_all(),
                    packets: gap.packets,
                    messages: gap.messages,
                    name: member_names(names.node).get(gap.stream.sender),
                }
            }
            Event::Lagged(lagged) => DeliveryKind::Lagged {
                topic: names.of(&lagged.stream).0.clone(),
                from: names.of(&lagged.stream).1.clone(),
                messages: lagged.messages,
                name: member_names(names.node).get(lagged.stream.sender),
            },
            Event::MemberUp(member) => DeliveryKind::MemberUp {
                id: member.id.to_string(),
                address: member.address.to_string(),
                region: member.region.clone(),
            },
            Event::MemberDown { id, reason, .. } => {
                let reason = format!("{reason:?}").to_lowercase();
                DeliveryKind::MemberDown { id: id.to_string(), reason }
            }
            Event::Quarantined { id, offence } => DeliveryKind::Quarantined {
                id: id.to_string(),
                offence: describe(*offence).into(),
                name: member_names(names.node).get(*id),
            },
            Event::FalseSummary { zone, issuer } => DeliveryKind::FalseSummary {
                zone: zone.clone(),
                issuer: issuer.to_string(),
                name: member_names(names.node).get(*issuer),
            },
            _ => return None,
        };
        Some(Self { what, incarnation, payload })
    }

    /// Converts an event of a journal.
    pub(crate) fn of_journal(event: JournalEvent, names: &mut JournalNames<'_>) -> Option<Self> {
        let offset = event.offset();
        let (what, payload) = match event {
            JournalEvent::Message(message) => {
                let what = DeliveryKind::Message {
                    offset: Some(offset),
                    topic: message.topic.into(),
                    from: names.id_of(message.publisher),
                    first: offset,
                    for_all: false,
                    time: PublishTime::at(message.published_ms),
                    bytes: message.payload.len(),
                    headers: row_to_json(&message.headers),
                };
                (what, message.payload)
            }
            JournalEvent::Gap(gap) => {
                let what = DeliveryKind::Gap {
                    offset: Some(offset),
                    topic: gap.topic.unwrap_or_else(|| names.filter.into()).into(),
                    from: gap.publisher.map_or_else(|| "".into(), |it| names.id_of(it)),
                    first: offset,
                    for_all: false,
                    packets: 0,
                    messages: gap.messages,
                    name: gap.publisher.and_then(|it| member_names(names.node).get(it)),
                };
                (what, Bytes::new())
            }
            _ => return None,
        };
        Some(Self { what, incarnation: 0, payload })
    }

    /// The offset of an event that comes from a journal.
    pub(crate) const fn offset(&self) -> Option<u64> {
        match self.what {
            DeliveryKind::Message { offset, .. } | DeliveryKind::Gap { offset, .. } => offset,
            _ => None,
        }
    }

    /// Returns the topic of a message, gap or lag event, and `None` for other events.
    pub(crate) fn topic(&self) -> Option<&str> {
        match &self.what {
            DeliveryKind::Message { topic, .. }
            | DeliveryKind::Gap { topic, .. }
            | DeliveryKind::Lagged { topic, .. } => Some(topic),
            _ => None,
        }
    }

    /// Whether this event and `previous` are messages with the same sender, incarnation, topic,
    /// time and headers, which allows a compact encoding.
    pub(super) fn continues(&self, previous: &Self) -> bool {
        let [own, other] = [self, previous].map(|it| match &it.what {
            DeliveryKind::Message { topic, from, for_all, time, headers, .. } => {
                Some((it.incarnation, for_all, time, topic, from, headers))
            }
            _ => None,
        });
        own.is_some() && own == other
    }

    pub(crate) const fn is_message(&self) -> bool {
        matches!(self.what, DeliveryKind::Message { .. })
    }

    /// Writes the event as a line of JSON. Bytes that are not UTF-8 are also written in hex.
    pub(crate) fn as_json(&self, out: &mut impl Write) -> io::Result<()> {
        if self.is_message() {
            serde_json::to_writer(&mut *out, &MessageJson::for_command(&self.what, &self.payload))?;
        } else {
            serde_json::to_writer(&mut *out, &self.what)?;
        }
        out.write_all(b"\n")
    }

    /// Writes a message's payload to `out` in `form`. Prints loss and security notices to standard
    /// error after flushing `out`, so that a shared terminal shows them in order.
    pub(crate) fn as_text(&self, form: Form, out: &mut impl Write) -> io::Result<()> {
        let notice = match &self.what {
            DeliveryKind::Message { .. } => return form.write(&self.payload, out),
            DeliveryKind::Gap { topic, from, messages, name, .. } => {
                let count = messages.map_or("an unknown number of".into(), |it| it.to_string());
                let (name, topic) = (name_or_id(name.as_deref(), from), plain(topic));
                match from.is_empty() {
                    true => format!("gap: {count} messages are lost from the journal of {topic}"),
                    false => format!("gap: {count} messages of {name} are lost on {topic}"),
                }
            }
            DeliveryKind::Lagged { topic, from, messages, name } => {
                let (name, topic) = (name_or_id(name.as_deref(), from), plain(topic));
                format!("gap: {messages} messages of {name} were not read in time on {topic}")
            }
            DeliveryKind::Quarantined { id, offence, name } => {
                format!("quarantined: {} signed {offence}", name_or_id(name.as_deref(), id))
            }
            DeliveryKind::FalseSummary { zone, issuer, name } => format!(
                "false summary: {} represents {} and misreports its rows",
                name_or_id(name.as_deref(), issuer),
                plain(zone)
            ),
            DeliveryKind::Ended { .. }
            | DeliveryKind::MemberUp { .. }
            | DeliveryKind::MemberDown { .. } => return Ok(()),
        };
        out.flush()?;
        note(notice);
        Ok(())
    }
}

fn name_or_id<'a>(name: Option<&'a str>, id: &'a str) -> Cow<'a, str> {
    plain(name.unwrap_or(id))
}

/// Returns a description of the misbehaviour for which a member was quarantined.
const fn describe(offence: Offence) -> &'static str {
    match offence {
        Offence::TwoPackets => "two packets of one number",
        Offence::TwoRows => "two rows of one version",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn non_utf8_payloads_are_preserved_in_json() {
        let line = |payload: &'static [u8]| {
            let what = DeliveryKind::Message {
                offset: None,
                topic: "a".into(),
                from: "b".into(),
                first: 3,
                for_all: false,
                time: None,
                bytes: payload.len(),
                headers: Map::new(),
            };
            let mut out = Vec::new();
            Delivery { what, incarnation: 1, payload: payload.into() }.as_json(&mut out).unwrap();
            String::from_utf8(out).unwrap()
        };
        let start = r#"{"event":"message","topic":"a","from":"b","first":3,"bytes":"#;
        assert_eq!(line(b"hi"), format!("{start}2,\"text\":\"hi\"}}\n"));
        assert_eq!(line(b"\xff"), format!("{start}1,\"text\":\"\u{fffd}\",\"hex\":\"ff\"}}\n"));
    }
}
