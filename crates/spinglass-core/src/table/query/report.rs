//! The wire form of an answer: the zones that it covers, and its result.
//!
//! ```text
//! report  age ms varint | asked varint | answered varint | ruled out varint | cut u8 | kind u8
//! kind    0 rows: count varint, (age ms varint, length u16, signed row) each,
//!           then certificate chains of the signers: (length u16, chain) to the end
//!         1 hosts: (sort key, row) to the end, values as in rows
//!         2 no such zone: its path      3 refused      4 not understood
//! ```

use alloc::vec::Vec;

use spinglass_summary::{Row, Value};

use crate::crypto::identity::Chain;
use crate::table::{ROW_BYTES_MAX, UnverifiedRow, ZonePath};
use crate::wire::table::query::ANSWER_BYTES_MAX;
use crate::wire::{Malformed, Put, Reader};

/// Upper bound on the size of a query response's header: one 10-byte and three 5-byte varints, two
/// single bytes, and a zone path.
const HEAD_BYTES_MAX: usize = 128;
/// Maximum size in bytes of the results in one query response, excluding its header.
pub(super) const FOUND_BYTES_MAX: usize = ANSWER_BYTES_MAX - HEAD_BYTES_MAX;

/// The completeness and freshness of a query result: how many zones it covers, and its age.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reach {
    /// An upper bound on the age of the answer's oldest row, in milliseconds since the answering
    /// agent received it, including transit time.
    pub age_ms: u64,
    /// The number of zones to which the query was forwarded, summed over all hops.
    pub asked: u32,
    /// The queried zones that answered.
    pub answered: u32,
    /// Zones that were not asked, because their summaries prove that they have no results.
    pub ruled_out: u32,
    /// Whether the result was truncated, because it exceeded the size limit or the budget of SQL
    /// evaluation steps.
    pub is_cut: bool,
}

impl Reach {
    /// Zones that were asked and did not answer, or not in time.
    #[must_use]
    pub const fn silent(&self) -> u32 {
        self.asked.saturating_sub(self.answered)
    }

    /// Whether the query result is complete: every queried zone answered, and nothing was
    /// truncated.
    #[must_use]
    pub const fn is_whole(&self) -> bool {
        self.silent() == 0 && !self.is_cut
    }

    /// Adds a subquery's zone counts and truncation flag to these, leaving the age unchanged.
    pub(super) const fn add(&mut self, other: &Self) {
        self.asked = self.asked.saturating_add(other.asked);
        self.answered = self.answered.saturating_add(other.answered);
        self.ruled_out = self.ruled_out.saturating_add(other.ruled_out);
        self.is_cut |= other.is_cut;
    }
}

/// A query response as sent between agents; nothing in it is verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// How many zones the response covers, and the age of its oldest row.
    pub reach: Reach,
    /// The rows that the query found, or the reason why it failed.
    pub found: Found,
}

/// The payload of a query response as sent between agents: unverified rows, or the reason for a
/// failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Found {
    /// The queried zone's signed table rows, including those of its summary functions.
    Rows {
        /// Each table row's age in milliseconds, and its signed encoding.
        rows: Vec<(u64, Vec<u8>)>,
        /// In certified mode, the certificate chains of the signers.
        chains: Vec<Chain>,
    },
    /// The result of a query over hosts: the sort key and the row of each.
    Hosts(Vec<(Value, Row)>),
    /// The queried zone does not exist. The value is the shortest prefix of its path that is
    /// missing.
    NoSuchZone(ZonePath),
    /// The agent asked is overloaded, or is not in the zone that it was thought to be in.
    Refused,
    /// The agent asked can't parse the query.
    NotUnderstood,
}

impl Report {
    /// Parses a reassembled query response, without verifying its signatures.
    ///
    /// # Errors
    /// The bytes are not a report.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        if bytes.len() > ANSWER_BYTES_MAX {
            return Err(Malformed);
        }
        let mut reader = Reader::new(bytes);
        let age_ms = reader.varint()?;
        let mut count = || u32::try_from(reader.varint()?).map_err(|_| Malformed);
        let (asked, answered, ruled_out) = (count()?, count()?, count()?);
        let is_cut = match reader.u8()? {
            0 => false,
            1 => true,
            _ => return Err(Malformed),
        };
        if answered > asked {
            return Err(Malformed);
        }
        let found = match reader.u8()? {
            0 => Found::Rows { rows: read_rows(&mut reader)?, chains: read_chains(&mut reader)? },
            1 => Found::Hosts(read_hosts(reader.bytes(reader.rest().len())?)?),
            2 => Found::NoSuchZone(ZonePath::read(&mut reader)?),
            3 => Found::Refused,
            4 => Found::NotUnderstood,
            _ => return Err(Malformed),
        };
        if !reader.is_empty() {
            return Err(Malformed);
        }
        Ok(Self { reach: Reach { age_ms, asked, answered, ruled_out, is_cut }, found })
    }

    /// Appends the query response's wire encoding to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        let Reach { age_ms, asked, answered, ruled_out, is_cut } = self.reach;
        buffer.put_varint(age_ms);
        for count in &[asked, answered, ruled_out] {
            buffer.put_varint((*count).into());
        }
        buffer.put_u8(is_cut.into());
        match &self.found {
            Found::Rows { rows, chains } => {
                buffer.put_u8(0);
                buffer.put_varint(rows.len() as u64);
                for (age_ms, row) in rows {
                    buffer.put_varint(*age_ms);
                    buffer.put_sized(row);
                }
                for chain in chains {
                    buffer.put_sized(&chain.bytes());
                }
            }
            Found::Hosts(hosts) => {
                buffer.put_u8(1);
                for (key, row) in hosts {
                    key.encode(buffer);
                    row.encode(buffer);
                }
            }
            Found::NoSuchZone(zone) => {
                buffer.put_u8(2);
                buffer.put_text(zone.as_str());
            }
            Found::Refused => buffer.put_u8(3),
            Found::NotUnderstood => buffer.put_u8(4),
        }
    }

    /// Encodes the query response into a new buffer.
    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        bytes
    }
}

fn read_chains(reader: &mut Reader<'_>) -> Result<Vec<Chain>, Malformed> {
    let mut chains = Vec::new();
    while !reader.is_empty() {
        chains.push(Chain::read(reader)?);
    }
    Ok(chains)
}

fn read_rows(reader: &mut Reader<'_>) -> Result<Vec<(u64, Vec<u8>)>, Malformed> {
    let mut rows = Vec::new();
    for _ in 0..reader.varint()? {
        let (age_ms, length) = (reader.varint()?, usize::from(reader.u16()?));
        if length > ROW_BYTES_MAX {
            return Err(Malformed);
        }
        let bytes = reader.bytes(length)?;
        UnverifiedRow::parse(bytes)?;
        rows.push((age_ms, bytes.to_vec()));
    }
    Ok(rows)
}

fn read_hosts(mut bytes: &[u8]) -> Result<Vec<(Value, Row)>, Malformed> {
    let mut hosts = Vec::new();
    while !bytes.is_empty() {
        let key = Value::decode(&mut bytes).map_err(|_| Malformed)?;
        hosts.push((key, Row::decode(&mut bytes).map_err(|_| Malformed)?));
    }
    Ok(hosts)
}
