//! The messages of the history. Times are ages in milliseconds, so clocks need not agree.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;
use core::time::Duration;

use crate::id::{Incarnation, TopicId};
use crate::interest::load::Load;
use crate::interest::pattern::TEXT_BYTES_MAX;
use crate::wire::{Malformed, Put as _, Reader, varint_bytes};
use crate::zone::ZonePath;

/// Maximum number of ranges in a request for packets, so that it fits in a datagram.
pub(crate) const RANGES_MAX: usize = 36;
/// Maximum number of packets in one entry of a list.
pub(crate) const RANGE_PACKETS_MAX: u64 = 1024;
pub(crate) const NAME_BYTES_MAX: usize = 64;

/// A message between a publisher and a subscriber, or one to all of either kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryMessage(pub(crate) Body);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Body {
    /// To all publishers: the sender may have missed what `interest` matches.
    Missed { age: Duration, interest: Vec<u8> },
    /// To all publishers: a zone may have missed what those outside it have published.
    ZoneMissed { age: Duration, zone: ZonePath },
    /// To one subscriber or to all: those in `zone` should call the sender.
    Offer { age: Duration, zone: ZonePath },
    /// Asks what the publisher has sent on the topics that `interest` matches, from `cursor` on.
    List { call: u32, age: Duration, cursor: u64, interest: Vec<u8> },
    /// The part of the list from `cursor` to `next`.
    Page { call: u32, incarnation: Incarnation, cursor: u64, next: Next, entries: Vec<Listed> },
    /// Asks for packets, which come as repairs.
    Fetch { incarnation: Incarnation, ranges: Vec<(TopicId, Range<u64>)> },
    /// Answers each `Fetch` with the packets that the publisher no longer holds, and then also its
    /// name, which other regions do not know.
    Gone { incarnation: Incarnation, name: String, ranges: Vec<Evicted> },
}

/// Packets that were asked for in vain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Evicted {
    pub(crate) topic: TopicId,
    pub(crate) packets: Range<u64>,
    /// How many further packets after them are gone too.
    pub(crate) further: u64,
    /// The number of messages that start in `packets`, if the publisher remembers it.
    pub(crate) messages: Option<u32>,
}

/// The continuation of a list after a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    /// The list is complete, except for messages up to this age that have not been sent yet.
    End(Duration),
    /// The page at this cursor, which is on its way.
    Sent(u64),
    /// The page at this cursor, which must be asked for.
    Unsent(u64),
}

/// Consecutive packets of one topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Listed {
    pub(crate) topic: TopicId,
    pub(crate) packets: Range<u64>,
    /// The age of the last of them.
    pub(crate) age: Duration,
    pub(crate) load: Load,
    /// The topic's name, or nothing if the subscriber has no patterns or an earlier entry has it.
    pub(crate) text: String,
}

impl Listed {
    /// An upper bound on the encoded size.
    pub(crate) const fn bytes(&self) -> usize {
        8 + varint_bytes(self.packets.start) + 2 + 4 + 1 + 2 + self.text.len()
    }
}

fn age(reader: &mut Reader<'_>) -> Result<Duration, Malformed> {
    Ok(Duration::from_millis(reader.u32()?.into()))
}

fn put_age(age: Duration, buffer: &mut Vec<u8>) {
    buffer.put_u32(u32::try_from(age.as_millis()).unwrap_or(u32::MAX));
}

fn rest(reader: &mut Reader<'_>) -> Result<Vec<u8>, Malformed> {
    Ok(reader.bytes(reader.rest().len())?.into())
}

fn zone(reader: &mut Reader<'_>) -> Result<ZonePath, Malformed> {
    let text = String::from_utf8(rest(reader)?).map_err(|_| Malformed)?;
    ZonePath::parse(&text).ok().filter(|zone| zone.as_str() == text).ok_or(Malformed)
}

fn range(reader: &mut Reader<'_>) -> Result<(TopicId, Range<u64>), Malformed> {
    let (topic, from, count) = (TopicId(reader.array()?), reader.varint()?, reader.varint()?);
    let until = from.checked_add(count).filter(|_| count > 0);
    Ok((topic, from..until.ok_or(Malformed)?))
}

fn put_range(topic: TopicId, packets: &Range<u64>, buffer: &mut Vec<u8>) {
    buffer.put(&topic.0);
    buffer.put_varint(packets.start);
    buffer.put_varint(packets.end - packets.start);
}

fn listed(reader: &mut Reader<'_>) -> Result<Listed, Malformed> {
    let ((topic, packets), age, load) = (range(reader)?, age(reader)?, Load(reader.u8()?));
    if packets.end - packets.start > RANGE_PACKETS_MAX {
        return Err(Malformed);
    }
    Ok(Listed { topic, packets, age, load, text: reader.text(TEXT_BYTES_MAX)?.into() })
}

fn evicted(reader: &mut Reader<'_>) -> Result<Evicted, Malformed> {
    let ((topic, packets), further) = (range(reader)?, reader.varint()?);
    let messages = reader.varint()?.checked_sub(1).map(u32::try_from).transpose();
    Ok(Evicted { topic, packets, further, messages: messages.map_err(|_| Malformed)? })
}

/// Reads items up to the end, and at most `most`.
fn items<T>(
    reader: &mut Reader<'_>,
    most: usize,
    item: impl Fn(&mut Reader<'_>) -> Result<T, Malformed>,
) -> Result<Vec<T>, Malformed> {
    let mut items = Vec::new();
    while !reader.is_empty() && items.len() < most {
        items.push(item(reader)?);
    }
    if reader.is_empty() { Ok(items) } else { Err(Malformed) }
}

impl HistoryMessage {
    /// Parses a frame's body, or a message on one of the history's topics.
    ///
    /// # Errors
    /// It is malformed.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        Ok(Self(match reader.u8()? {
            0 => Body::Missed { age: age(reader)?, interest: rest(reader)? },
            1 => Body::ZoneMissed { age: age(reader)?, zone: zone(reader)? },
            2 => Body::Offer { age: age(reader)?, zone: zone(reader)? },
            3 => Body::List {
                call: reader.u32()?,
                age: age(reader)?,
                cursor: reader.u64()?,
                interest: rest(reader)?,
            },
            4 => Body::Page {
                call: reader.u32()?,
                incarnation: Incarnation(reader.u64()?),
                cursor: reader.u64()?,
                next: match reader.u8()? {
                    0 => Next::End(age(reader)?),
                    1 => Next::Sent(reader.u64()?),
                    2 => Next::Unsent(reader.u64()?),
                    _ => return Err(Malformed),
                },
                entries: items(reader, 64, listed)?,
            },
            5 => Body::Fetch {
                incarnation: Incarnation(reader.u64()?),
                ranges: items(reader, RANGES_MAX, range)?,
            },
            6 => Body::Gone {
                incarnation: Incarnation(reader.u64()?),
                name: reader.text(NAME_BYTES_MAX)?.into(),
                ranges: items(reader, RANGES_MAX, evicted)?,
            },
            _ => return Err(Malformed),
        }))
    }

    /// Appends the message's encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        match &self.0 {
            Body::Missed { age, interest } => {
                buffer.put_u8(0);
                put_age(*age, buffer);
                buffer.put(interest);
            }
            body @ (Body::ZoneMissed { age, zone } | Body::Offer { age, zone }) => {
                buffer.put_u8(if matches!(body, Body::Offer { .. }) { 2 } else { 1 });
                put_age(*age, buffer);
                buffer.put(zone.as_str().as_bytes());
            }
            Body::List { call, age, cursor, interest } => {
                buffer.put_u8(3);
                buffer.put_u32(*call);
                put_age(*age, buffer);
                buffer.put_u64(*cursor);
                buffer.put(interest);
            }
            Body::Page { call, incarnation, cursor, next, entries } => {
                buffer.put_u8(4);
                buffer.put_u32(*call);
                buffer.put_u64(incarnation.0);
                buffer.put_u64(*cursor);
                match next {
                    Next::End(unsent) => {
                        buffer.put_u8(0);
                        put_age(*unsent, buffer);
                    }
                    Next::Sent(cursor) | Next::Unsent(cursor) => {
                        buffer.put_u8(if matches!(next, Next::Sent(_)) { 1 } else { 2 });
                        buffer.put_u64(*cursor);
                    }
                }
                for Listed { topic, packets, age, load, text } in entries {
                    put_range(*topic, packets, buffer);
                    put_age(*age, buffer);
                    buffer.put_u8(load.0);
                    buffer.put_text(text);
                }
            }
            Body::Fetch { incarnation, ranges } => {
                buffer.put_u8(5);
                buffer.put_u64(incarnation.0);
                ranges.iter().for_each(|(topic, packets)| put_range(*topic, packets, buffer));
            }
            Body::Gone { incarnation, name, ranges } => {
                buffer.put_u8(6);
                buffer.put_u64(incarnation.0);
                buffer.put_text(name);
                for Evicted { topic, packets, further, messages } in ranges {
                    put_range(*topic, packets, buffer);
                    buffer.put_varint(*further);
                    buffer.put_varint(messages.map_or(0, |count| u64::from(count) + 1));
                }
            }
        }
    }
}
