//! Messages about questions.
//!
//! ```text
//! ask    number u64 | zone text | depth u8 | within ms varint | SQL; empty: the zone's rows
//! heard  number u64
//! piece  number u64 | index u16 | count u16 | bytes to the end
//! fetch  number u64 | indices u16, rising; none: the answer need not be kept any more
//! ```

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::time::Duration;

use crate::wire::{Malformed, Put, Reader};
use crate::zone::ZonePath;

/// Maximum length of a fleet query's SQL, in bytes, so that it fits in a 1,200-byte datagram with
/// the requester's member record.
pub const SQL_BYTES_MAX: usize = 768;
/// The maximum timeout of a fleet query; longer timeouts are clamped to it.
pub const WITHIN_MAX: Duration = Duration::from_secs(60);
/// Maximum size in bytes of a query response, over all its fragments. Results that do not fit are
/// omitted, and the response is marked as truncated.
pub const ANSWER_BYTES_MAX: usize = 256 << 10;
/// Maximum size of one fragment of a query response, so that it fits in a 1,200-byte datagram with
/// the sender's member record.
pub const PIECE_BYTES_MAX: usize = 900;
/// Maximum number of fragments in a query response: enough for the largest response, even with
/// small datagrams.
pub(crate) const PIECES_MAX: u16 = 1024;
/// Maximum number of query response fragments that one `Fetch` message may request.
pub(crate) const FETCH_MAX: usize = 16;

/// The wire type codes of the four frames of the fleet query protocol.
pub(crate) const ASK: u8 = 20;
pub(crate) const HEARD: u8 = 21;
pub(crate) const PIECE: u8 = 22;
pub(crate) const FETCH: u8 = 23;

/// A message of the protocol by which agents query zones whose tables they do not hold.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Message {
    /// Asks the receiver for a zone's rows, or to run a query over the zone's hosts.
    Ask(Arc<Ask>),
    /// Acknowledges the query with this id, while its receiver is still waiting for other agents.
    Heard(u64),
    /// Carries one fragment of a query's response.
    Piece(Piece),
    /// Requests fragments of a query's response.
    Fetch(Fetch),
}

/// A request to another agent for a zone's rows, or for the result of a SQL query over the zone's
/// hosts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ask {
    /// The id that the requester chose for this query, which replies repeat.
    pub number: u64,
    /// The zone whose rows or hosts are queried.
    pub zone: ZonePath,
    /// How many leading segments (at least 1) the receiver's zone path must share with `zone`. It
    /// rises with each hop, which prevents forwarding loops.
    pub depth: u8,
    /// How long the requester waits for the query's response, at most [`WITHIN_MAX`].
    pub within_ms: u32,
    /// A query over the zone's hosts; `None`: the question is for the zone's own rows.
    pub sql: Option<String>,
}

/// One datagram-sized fragment of a query's response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Piece {
    /// The id of the query that this fragment answers.
    pub number: u64,
    /// The zero-based index of this fragment within the query response.
    pub index: u16,
    /// The total number of fragments in the query's response.
    pub count: u16,
    /// The response fragment's content: 1 to [`PIECE_BYTES_MAX`] bytes.
    pub bytes: Vec<u8>,
}

/// A request for missing fragments of a query's response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fetch {
    /// The id of the query whose response fragments are requested.
    pub number: u64,
    /// The indices of the requested fragments, ascending; at most `FETCH_MAX`. An empty list lets
    /// the responder drop its cached response.
    pub indices: Vec<u16>,
}

impl Message {
    /// Returns the wire type code of the frame that carries this message.
    #[must_use]
    pub(crate) const fn kind(&self) -> u8 {
        match self {
            Self::Ask(_) => ASK,
            Self::Heard(_) => HEARD,
            Self::Piece(_) => PIECE,
            Self::Fetch(_) => FETCH,
        }
    }

    /// Parses a query protocol message from the body of a frame of type `kind`.
    ///
    /// # Errors
    /// The body is not such a message.
    pub fn parse(kind: u8, body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let number = reader.u64()?;
        let message = match kind {
            ASK => Self::Ask(Arc::new(Ask::read(number, &mut reader)?)),
            HEARD => Self::Heard(number),
            PIECE => Self::Piece(Piece::read(number, &mut reader)?),
            FETCH => Self::Fetch(Fetch::read(number, &mut reader)?),
            _ => return Err(Malformed),
        };
        if reader.is_empty() { Ok(message) } else { Err(Malformed) }
    }

    /// Appends this message's wire encoding, without the frame header, to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Ask(ask) => {
                buffer.put_u64(ask.number);
                buffer.put_text(ask.zone.as_str());
                buffer.put_u8(ask.depth);
                buffer.put_varint(ask.within_ms.into());
                buffer.put(ask.sql.as_deref().unwrap_or("").as_bytes());
            }
            Self::Heard(number) => buffer.put_u64(*number),
            Self::Piece(piece) => {
                buffer.put_u64(piece.number);
                buffer.put_u16(piece.index);
                buffer.put_u16(piece.count);
                buffer.put(&piece.bytes);
            }
            Self::Fetch(fetch) => {
                buffer.put_u64(fetch.number);
                for index in &fetch.indices {
                    buffer.put_u16(*index);
                }
            }
        }
    }
}

impl Ask {
    fn read(number: u64, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let zone = ZonePath::read(reader)?;
        let depth = reader.u8()?;
        let within_ms = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
        let sql = reader.bytes(reader.rest().len())?;
        let sql = core::str::from_utf8(sql).map_err(|_| Malformed)?;
        let is_deep = (1..=zone.depth()).contains(&usize::from(depth));
        let is_patient = Duration::from_millis(within_ms.into()) <= WITHIN_MAX;
        if !is_deep || !is_patient || sql.len() > SQL_BYTES_MAX {
            return Err(Malformed);
        }
        let sql = if sql.is_empty() { None } else { Some(sql.into()) };
        Ok(Self { number, zone, depth, within_ms, sql })
    }
}

impl Piece {
    fn read(number: u64, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (index, count) = (reader.u16()?, reader.u16()?);
        let bytes = reader.bytes(reader.rest().len())?;
        let fits = (1..=PIECE_BYTES_MAX).contains(&bytes.len());
        if index >= count || count > PIECES_MAX || !fits {
            return Err(Malformed);
        }
        Ok(Self { number, index, count, bytes: bytes.to_vec() })
    }
}

impl Fetch {
    fn read(number: u64, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut indices = Vec::new();
        while !reader.is_empty() {
            let index = reader.u16()?;
            let rises = indices.last().is_none_or(|last| *last < index);
            if !rises || indices.len() == FETCH_MAX {
                return Err(Malformed);
            }
            indices.push(index);
        }
        Ok(Self { number, indices })
    }
}
