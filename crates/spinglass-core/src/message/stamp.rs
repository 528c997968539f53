//! The time and the number of a message, which travel in the hidden header `&t`.
//!
//! A publisher stamps the first message of each millisecond, each that finds its queue empty, and
//! each that it retains. The following messages share that time and continue the count, so a fast
//! stream keeps its batches. A reader knows neither from a lost or skipped packet up to the next
//! stamp.

use alloc::vec::Vec;

use spinglass_summary::{Name, Row, RowBuilder, Value};

use super::draft::{Draft, HEADERS_BYTES_MAX};
use crate::codec::{Malformed, Put as _, Reader};

const HEADER: &str = "&t";
/// The most that a stamp adds to a message's headers.
const HEADER_BYTES_MAX: usize = 28;
/// Stands for the number of a message whose publisher has lost count.
const UNCOUNTED: u64 = u64::MAX;

/// Where a publisher keeps its history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HistoryKind {
    /// It keeps none.
    None,
    /// The history ends with its process.
    Temporary,
    /// The history outlives a restart.
    Durable,
    /// It is durable, and has messages of earlier incarnations.
    Restored,
}

impl HistoryKind {
    /// Whether the history outlives a restart.
    #[must_use]
    pub const fn is_durable(self) -> bool {
        matches!(self, Self::Durable | Self::Restored)
    }
}

/// A publisher's statement about one message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    unix_ms: u64,
    number: u64,
    history: HistoryKind,
}

impl Stamp {
    /// Creates the stamp of a message that has `number` others before it in its stream.
    #[must_use]
    pub fn new(unix_ms: u64, number: Option<u64>, history: HistoryKind) -> Self {
        Self { unix_ms, number: number.unwrap_or(UNCOUNTED), history }
    }

    /// When the message was published, by its publisher's clock.
    #[must_use]
    pub const fn unix_ms(self) -> u64 {
        self.unix_ms
    }

    /// How many messages precede this one in its stream.
    #[must_use]
    pub const fn number(self) -> Option<u64> {
        if self.number == UNCOUNTED { None } else { Some(self.number) }
    }

    /// Where the publisher keeps the message.
    #[must_use]
    pub const fn history(self) -> HistoryKind {
        self.history
    }

    /// The stamp of a later message that has none of its own.
    #[must_use]
    pub const fn after(self, messages: u64) -> Self {
        Self { number: self.number.saturating_add(messages), ..self }
    }

    /// Appends the stamp's encoding.
    pub fn encode(self, bytes: &mut Vec<u8>) {
        bytes.put_u8(self.history as u8);
        bytes.put_varint(self.unix_ms);
        bytes.put_varint(self.number.wrapping_add(1));
    }

    /// Reads an encoded stamp.
    ///
    /// # Errors
    /// It is malformed.
    pub fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let history = match reader.u8()? {
            0 => HistoryKind::None,
            1 => HistoryKind::Temporary,
            2 => HistoryKind::Durable,
            3 => HistoryKind::Restored,
            _ => return Err(Malformed),
        };
        Ok(Self { history, unix_ms: reader.varint()?, number: reader.varint()?.wrapping_sub(1) })
    }

    /// Adds the stamp to a message. Returns `false` if its headers have no room.
    pub(crate) fn add_to(self, draft: &mut Draft) -> bool {
        let has_room = draft.headers_bytes() + HEADER_BYTES_MAX <= HEADERS_BYTES_MAX;
        let Some(name) = Name::new(HEADER).filter(|_| has_room) else { return false };
        let mut bytes = Vec::with_capacity(HEADER_BYTES_MAX);
        self.encode(&mut bytes);
        draft.headers = RowBuilder::from(&draft.headers).with(name, Value::bytes(&bytes)).build();
        true
    }

    /// Removes a stamp from a message's headers.
    pub(crate) fn take_from(headers: &mut Row) -> Option<Self> {
        let Value::Bytes(bytes) = headers.get(HEADER)? else { return None };
        let stamp = Self::read(&mut Reader::new(bytes)).ok()?;
        let others = headers.iter().filter(|(name, _)| name.as_str() != HEADER);
        *headers = others.map(|(name, value)| (name.clone(), value.clone())).collect();
        Some(stamp)
    }

    /// Whether an application has set the header itself, so that a real stamp must replace it.
    pub(crate) fn is_imitated_in(draft: &Draft) -> bool {
        draft.headers.get(HEADER).is_some()
    }
}
