//! The records of a history, in its files and in the pages that readers get.
//! `docs/reference/wire.md` has the format.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::multicast::{Run, Stamp};
use spinglass_core::wire::{Malformed, Put as _, Reader};
use spinglass_core::{Incarnation, TopicId};

const RUN: u8 = 1;
const EVICTED: u8 = 2;
const FORGOTTEN: u8 = 3;
/// The kinds of records that only files have. A segment begins with the machine's boot id, and
/// ends with its summary. After `SETTLED`, a stream's next record is synced before it is confirmed.
pub(super) const BOOT: u8 = 4;
pub(super) const SETTLED: u8 = 5;
pub(super) const SUMMARY: u8 = 6;

/// A record's place in its history: the time of sending in nanoseconds, made unique. It follows the
/// monotonic clock, from the date at the start or from the last index, whichever is later.
pub type Index = u64;

/// One of a publisher's streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Source {
    pub incarnation: Incarnation,
    pub topic: TopicId,
}

/// A summary of some records of one stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Span {
    /// The name of the stream's topic.
    pub name: Arc<str>,
    /// The indices of the first record and of the last.
    pub first: Index,
    pub last: Index,
    pub packets: Range<u64>,
    /// The numbers of the messages that start in these packets.
    pub messages: Option<Range<u64>>,
    /// Whether the last of them continues after these packets.
    pub is_open: bool,
}

/// A record that readers get.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Record<'a> {
    Run {
        index: Index,
        source: Source,
        name: &'a str,
        run: Run,
    },
    /// Stands where the last of these records was, which the history has dropped.
    Evicted {
        source: Source,
        span: Span,
    },
    /// Records are missing up to this index, of streams that nobody remembers.
    Forgotten(Index),
}

/// Whether a reader that has everything before the packet `position` needs packets up to `end`. If
/// a message continues after them, it needs them for that message's start.
pub(super) fn is_needed(end: u64, is_open: bool, position: u64) -> bool {
    end.saturating_add(is_open.into()) > position
}

impl Source {
    pub(super) fn encode(self, bytes: &mut Vec<u8>) {
        bytes.put_varint(self.incarnation.0);
        bytes.put(&self.topic.0);
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self { incarnation: Incarnation(reader.varint()?), topic: TopicId(reader.array()?) })
    }
}

impl Span {
    pub fn of(index: Index, name: Arc<str>, run: &Run) -> Self {
        let messages =
            run.stamp.number().map(|first| first..first.saturating_add(run.messages.into()));
        let packets = run.first..run.end();
        Self { name, first: index, last: index, packets, messages, is_open: run.is_open }
    }

    /// Adds later records of the same stream.
    pub(super) fn extend(&mut self, later: &Self) {
        let messages = self.messages.as_ref().zip(later.messages.as_ref());
        self.messages = messages.map(|(earlier, later)| earlier.start..later.end.max(earlier.end));
        self.last = self.last.max(later.last);
        self.packets.end = self.packets.end.max(later.packets.end);
        self.is_open = later.is_open;
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        put_name(&self.name, bytes);
        put_range(&(self.first..self.last), bytes);
        put_range(&self.packets, bytes);
        bytes.put_u8(self.is_open.into());
        bytes.put_u8(self.messages.is_some().into());
        if let Some(messages) = &self.messages {
            put_range(messages, bytes);
        }
    }

    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let name = read_name(reader)?.into();
        let Range { start: first, end: last } = read_range(reader)?;
        let (packets, is_open) = (read_range(reader)?, read_flag(reader)?);
        let messages = if read_flag(reader)? { Some(read_range(reader)?) } else { None };
        Ok(Self { name, first, last, packets, messages, is_open })
    }
}

impl<'a> Record<'a> {
    pub const fn index(&self) -> Index {
        match self {
            Self::Run { index, .. } | Self::Forgotten(index) => *index,
            Self::Evicted { span, .. } => span.last,
        }
    }

    /// The record's topic and its name, unless it concerns all topics.
    pub fn topic(&self) -> Option<(TopicId, &str)> {
        match self {
            Self::Run { source, name, .. } => Some((source.topic, name)),
            Self::Evicted { source, span } => Some((source.topic, &span.name)),
            Self::Forgotten(_) => None,
        }
    }

    /// Appends the record's encoding, except for a run's content, which is returned.
    pub(super) fn encode_head(&self, bytes: &mut Vec<u8>) -> &[u8] {
        match self {
            Self::Run { index, source, name, run } => {
                bytes.put_u8(RUN);
                bytes.put_u64(*index);
                source.encode(bytes);
                put_name(name, bytes);
                bytes.put_varint(run.first);
                bytes.put_u16(run.packet_bytes);
                bytes.put_varint(run.start.map_or(0, |start| u64::from(start) + 1));
                run.stamp.encode(bytes);
                bytes.put_varint(run.messages.into());
                bytes.put_u8(run.is_open.into());
                return &run.content;
            }
            Self::Evicted { source, span } => {
                bytes.put_u8(EVICTED);
                source.encode(bytes);
                span.encode(bytes);
            }
            Self::Forgotten(index) => {
                bytes.put_u8(FORGOTTEN);
                bytes.put_u64(*index);
            }
        }
        &[]
    }

    pub fn encode(&self) -> Bytes {
        let mut bytes = Vec::new();
        let content = self.encode_head(&mut bytes);
        bytes.put(content);
        bytes.into()
    }

    /// Parses a record's body. The kinds that only files have are malformed.
    pub fn parse(body: &'a Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(body);
        let record = match reader.u8()? {
            RUN => {
                let (index, source, name) =
                    (reader.u64()?, Source::read(reader)?, read_name(reader)?);
                return Ok(Self::Run { index, source, name, run: read_run(reader, body)? });
            }
            EVICTED => Self::Evicted { source: Source::read(reader)?, span: Span::read(reader)? },
            FORGOTTEN => Self::Forgotten(reader.u64()?),
            _ => return Err(Malformed),
        };
        if reader.is_empty() { Ok(record) } else { Err(Malformed) }
    }
}

fn read_run(reader: &mut Reader<'_>, body: &Bytes) -> Result<Run, Malformed> {
    let narrow = |number: u64| u32::try_from(number).map_err(|_| Malformed);
    let (first, packet_bytes) = (reader.varint()?, reader.u16()?);
    let start = reader.varint()?.checked_sub(1).map(narrow).transpose()?;
    let (stamp, messages, is_open) =
        (Stamp::read(reader)?, narrow(reader.varint()?)?, read_flag(reader)?);
    let content = body.slice_ref(reader.rest());
    let has_room = first.checked_add(content.len() as u64 + 1).is_some();
    if packet_bytes == 0 || content.is_empty() || !has_room {
        return Err(Malformed);
    }
    Ok(Run { first, packet_bytes, start, stamp, messages, is_open, content })
}

fn put_name(name: &str, bytes: &mut Vec<u8>) {
    bytes.put_varint(name.len() as u64);
    bytes.put(name.as_bytes());
}

fn read_name<'a>(reader: &mut Reader<'a>) -> Result<&'a str, Malformed> {
    let length = usize::try_from(reader.varint()?).map_err(|_| Malformed)?;
    std::str::from_utf8(reader.bytes(length)?).map_err(|_| Malformed)
}

pub fn put_range(range: &Range<u64>, bytes: &mut Vec<u8>) {
    bytes.put_varint(range.start);
    bytes.put_varint(range.end - range.start);
}

pub fn read_range(reader: &mut Reader<'_>) -> Result<Range<u64>, Malformed> {
    let start = reader.varint()?;
    Ok(start..start.checked_add(reader.varint()?).ok_or(Malformed)?)
}

pub fn read_flag(reader: &mut Reader<'_>) -> Result<bool, Malformed> {
    match reader.u8()? {
        0 => Ok(false),
        1 => Ok(true),
        _ => Err(Malformed),
    }
}
