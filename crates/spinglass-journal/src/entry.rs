//! The entries of a journal. A batch in its log, a page for a reader and an export are all
//! sequences of them.

use serde::{Deserialize, Serialize};
use spinglass_core::{Incarnation, MemberId, StreamId, TopicId};

use crate::error::Malformed;

/// The position of a message or a gap in its journal, from 1.
pub(crate) type Offset = u64;
/// A [`MemberId`] in a form that can be encoded.
pub(crate) type Id = [u8; 16];

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct StreamKey {
    pub(crate) sender: Id,
    pub(crate) incarnation: u64,
    pub(crate) topic: [u8; 8],
}

impl StreamKey {
    pub(crate) const fn of(stream: &StreamId) -> Self {
        Self { sender: stream.sender.0, incarnation: stream.incarnation.0, topic: stream.topic.0 }
    }

    pub(crate) const fn id(&self) -> StreamId {
        let (topic, sender) = (TopicId(self.topic), MemberId(self.sender));
        StreamId { topic, sender, incarnation: Incarnation(self.incarnation) }
    }
}

/// Where a message lies in its publisher's stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Place {
    pub(crate) first_packet: u64,
    pub(crate) last_packet: u64,
    /// `None` if its publisher keeps no history, and so never sends it again.
    pub(crate) number: Option<u64>,
    pub(crate) unix_ms: u64,
}

/// A publisher's request for a receipt. It travels as a header of the message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mark {
    /// A part of the journal's id.
    pub(crate) journal: [u8; 4],
    pub(crate) session: [u8; 8],
    pub(crate) sequence: u64,
    /// The hash of the id that the program has given the message.
    pub(crate) id: Option<[u8; 16]>,
}

pub(crate) const fn journal_tag(id: u64) -> [u8; 4] {
    (id as u32).to_le_bytes()
}

/// Variants are stored by their position, so new ones go at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Entry<'a> {
    /// The following entries entered the journal at this time, in Unix milliseconds.
    Time(u64),
    /// The following entries belong to this stream.
    Stream { key: StreamKey, topic: &'a str },
    /// Its headers and its payload follow.
    Message {
        offset: Offset,
        place: Place,
        mark: Option<Mark>,
        header_bytes: u32,
        payload_bytes: u32,
    },
    /// A message that was left out, since the one at `original` has its id.
    Repeat { original: Offset, place: Place, mark: Mark },
    /// Messages that their publisher's history could not supply.
    Gap { offset: Offset, last_packet: Option<u64>, messages: Option<u64> },
    /// Offsets that the journal does not hold. Unless they are counted, many were never in use.
    Missing { from: Offset, until: Offset, is_counted: bool },
}

impl Entry<'_> {
    /// The offsets that this entry stands for.
    pub(crate) const fn offsets(&self) -> Option<std::ops::Range<Offset>> {
        match *self {
            Self::Message { offset, .. } | Self::Gap { offset, .. } => {
                Some(offset..offset.saturating_add(1))
            }
            Self::Missing { from, until, .. } => Some(from..until),
            Self::Time(_) | Self::Stream { .. } | Self::Repeat { .. } => None,
        }
    }
}

/// An entry with its bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Parsed<'a> {
    pub(crate) entry: Entry<'a>,
    pub(crate) headers: &'a [u8],
    pub(crate) payload: &'a [u8],
    /// The whole encoding.
    pub(crate) bytes: &'a [u8],
}

/// Iterates over encoded entries, and ends after the first error.
#[derive(Debug)]
pub(crate) struct Entries<'a>(&'a [u8]);

impl<'a> Entries<'a> {
    pub(crate) const fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    fn parse(bytes: &'a [u8]) -> Result<Parsed<'a>, Malformed> {
        let (entry, rest) = postcard::take_from_bytes(bytes)?;
        let (header_bytes, payload_bytes) = match entry {
            Entry::Message { header_bytes, payload_bytes, .. } => (header_bytes, payload_bytes),
            _ => (0, 0),
        };
        let (headers, rest) = rest.split_at_checked(header_bytes as usize).ok_or(Malformed)?;
        let (payload, rest) = rest.split_at_checked(payload_bytes as usize).ok_or(Malformed)?;
        Ok(Parsed { entry, headers, payload, bytes: &bytes[..bytes.len() - rest.len()] })
    }
}

impl<'a> Iterator for Entries<'a> {
    type Item = Result<Parsed<'a>, Malformed>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.0.is_empty() {
            return None;
        }
        let parsed = Self::parse(self.0);
        let length = parsed.map_or(self.0.len(), |parsed| parsed.bytes.len());
        self.0 = &self.0[length..];
        Some(parsed)
    }
}
