//! Messages with which two agents compare their tables.
//!
//! ```text
//!  a ── digest: eight numbers per level, root first ▶ b     once a round
//!  a ◀── inventory of each part that differs ─────── b      keys and versions
//!  a ── rows that b lacks, and a want for the rest ─▶ b
//!  a ◀── rows ─────────────────────────────────────── b
//! ```
//!
//! Two agents that agree exchange one small datagram and no answer.

use alloc::vec::Vec;

use super::row::{RowKey, Version};
use crate::id::Incarnation;
use crate::wire::{Malformed, Put, Reader, varint_bytes};
use crate::zone::DEPTH_MAX;

/// Maximum number of table rows listed in one `Inventory` or `Want` message.
pub const LINES_MAX: usize = 110;
/// Maximum total size of the row-version lists in one datagram, so that they fit in 1,200 bytes
/// together with the sender's member record.
pub(crate) const LINES_BYTES_MAX: usize = 880;

/// Minimum encoded size, in bytes, of one entry in a row-version list (`Inventory`).
pub(crate) const LINE_BYTES_MIN: usize = 12;
/// The fixed overhead of a row-version list (`Inventory`), in bytes: its own header plus the frame
/// header.
const HEAD_BYTES: usize = 17 + 3;
/// The number of key ranges into which a zone's table is split. A digest has one hash per range, so
/// only the ranges that differ are compared.
pub(crate) const PARTS: usize = 8;
/// The right shift that turns a row key into the index of its key range in the digest.
const PART_SHIFT: u32 = 64 - PARTS.ilog2();

/// One hash per key range of each zone table that an agent holds, root zone first. Equal hashes
/// mean equal rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TableDigest {
    /// For each zone table, root first, the hashes of its key ranges.
    pub levels: Vec<[u32; PARTS]>,
}

/// Returns the index of the digest's key range that contains `key`.
pub(crate) const fn part_of(key: RowKey) -> usize {
    (key.0 >> PART_SHIFT) as usize
}

/// Returns the first and last row key of the digest's key range with index `part`.
pub(crate) const fn keys_of(part: usize) -> (RowKey, RowKey) {
    let first = (part as u64) << PART_SHIFT;
    (RowKey(first), RowKey(first | (u64::MAX >> PARTS.ilog2())))
}

/// A gossip message that lists the keys and versions of the rows that its sender holds in one key
/// range of a zone's table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Inventory {
    /// The depth of the zone whose rows are listed, where the root is 0.
    pub depth: u8,
    /// The inclusive start of the listed range of row keys.
    pub from: RowKey,
    /// The inclusive end of the listed range of row keys. Every row that the sender holds in
    /// `from..=to` is listed.
    pub to: RowKey,
    /// The key, version and short hash of each row in the range, sorted by key.
    pub lines: Vec<InventoryLine>,
}

/// The key, version and short hash of one table row, as listed for a gossip partner to compare.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct InventoryLine {
    /// The key that identifies the listed row in its zone's table.
    pub key: RowKey,
    /// The version of the row that the sender holds.
    pub version: Version,
    /// A piece of the row's hash, which distinguishes rows of one version.
    pub hash: u16,
}

/// A gossip message that requests rows of one zone's table by key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Want {
    /// The depth of the zone whose rows are requested, where the root is 0.
    pub depth: u8,
    /// The keys of the requested rows, in ascending order.
    pub keys: Vec<RowKey>,
}

impl TableDigest {
    /// Parses a table digest from a frame body.
    ///
    /// # Errors
    /// The bytes are not a digest.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let mut levels = Vec::new();
        while !reader.is_empty() {
            let mut parts = [0; PARTS];
            for part in &mut parts {
                *part = reader.u32()?;
            }
            levels.push(parts);
        }
        if levels.is_empty() || levels.len() > DEPTH_MAX + 1 {
            return Err(Malformed);
        }
        Ok(Self { levels })
    }

    /// Appends the table digest's wire encoding to `buffer`.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        for part in self.levels.iter().flatten() {
            buffer.put_u32(*part);
        }
    }
}

impl InventoryLine {
    /// Returns the encoded size of this row-version entry, in bytes.
    pub(crate) const fn encoded_bytes(&self) -> usize {
        10 + varint_bytes(self.version.incarnation.0) + varint_bytes(self.version.counter)
    }
}

impl Inventory {
    /// Bytes that the inventory takes, its frame's header included.
    pub(crate) fn encoded_bytes(&self) -> usize {
        let lines = self.lines.iter().map(InventoryLine::encoded_bytes).sum::<usize>();
        HEAD_BYTES + lines
    }

    /// Parses a list of table row versions from a frame body.
    ///
    /// # Errors
    /// The bytes are not an inventory.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let depth = parse_depth(&mut reader)?;
        let (from, to) = (RowKey(reader.u64()?), RowKey(reader.u64()?));
        let mut lines = Vec::<InventoryLine>::new();
        while !reader.is_empty() {
            let key = RowKey(reader.u64()?);
            let incarnation = Incarnation(reader.varint()?);
            let version = Version { incarnation, counter: reader.varint()? };
            let rises = lines.last().is_none_or(|last| last.key < key);
            if !rises || key < from || key > to || lines.len() == LINES_MAX {
                return Err(Malformed);
            }
            lines.push(InventoryLine { key, version, hash: reader.u16()? });
        }
        Ok(Self { depth, from, to, lines })
    }

    /// Appends the wire encoding of this list of row versions to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(self.depth);
        buffer.put_u64(self.from.0);
        buffer.put_u64(self.to.0);
        for line in &self.lines {
            buffer.put_u64(line.key.0);
            buffer.put_varint(line.version.incarnation.0);
            buffer.put_varint(line.version.counter);
            buffer.put_u16(line.hash);
        }
    }
}

impl Want {
    /// Parses a request for table rows from a frame body.
    ///
    /// # Errors
    /// The bytes are not a request.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let depth = parse_depth(&mut reader)?;
        let mut keys = Vec::new();
        while !reader.is_empty() {
            let key = RowKey(reader.u64()?);
            if keys.last().is_some_and(|last| *last >= key) || keys.len() == LINES_MAX {
                return Err(Malformed);
            }
            keys.push(key);
        }
        Ok(Self { depth, keys })
    }

    /// Appends the wire encoding of this request for table rows to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(self.depth);
        for key in &self.keys {
            buffer.put_u64(key.0);
        }
    }
}

fn parse_depth(reader: &mut Reader<'_>) -> Result<u8, Malformed> {
    let depth = reader.u8()?;
    if usize::from(depth) > DEPTH_MAX { Err(Malformed) } else { Ok(depth) }
}
