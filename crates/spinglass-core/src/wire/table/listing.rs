//! The request and the answer by which a member lists the rows of another.

use alloc::vec::Vec;

use super::row::RowKey;
use crate::wire::{Malformed, Put as _, Reader};
use crate::zone::DEPTH_MAX;

/// Maximum number of rows in one page of a joining agent's table download. `PAGE_BYTES_MAX` limits
/// their total size.
pub(crate) const PAGE_ROWS_MAX: usize = 32;
const SYNCHRONIZED: u8 = 1;
const FULL: u8 = 2;

/// A position (zone depth and row key) in an agent's tables. Sent as a frame, it requests the page
/// of rows that begins there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    pub(crate) depth: u8,
    pub(crate) key: RowKey,
}

impl Cursor {
    pub(crate) const fn start_of(depth: u8) -> Self {
        Self { depth, key: RowKey(0) }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (depth, key) = (reader.u8()?, RowKey(reader.u64()?));
        if usize::from(depth) > DEPTH_MAX + 1 { Err(Malformed) } else { Ok(Self { depth, key }) }
    }

    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        Self::read(&mut reader)
            .and_then(|it| if reader.is_empty() { Ok(it) } else { Err(Malformed) })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(self.depth);
        buffer.put_u64(self.key.0);
    }
}

/// One page of a joining agent's table download: the keys of all live rows between two cursors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page {
    /// Whether the page's sender has itself finished learning its region's membership.
    pub(crate) is_synchronized: bool,
    /// Whether the table of the page's sender is too full to admit the requesting member's row.
    pub(crate) is_full: bool,
    pub(crate) from: Cursor,
    pub(crate) next: Cursor,
    pub(crate) rows: Vec<Cursor>,
}

impl Page {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (flags, from, next) =
            (reader.u8()?, Cursor::read(&mut reader)?, Cursor::read(&mut reader)?);
        let mut rows = Vec::new();
        while !reader.is_empty() && rows.len() < PAGE_ROWS_MAX {
            rows.push(Cursor::read(&mut reader)?);
        }
        if !reader.is_empty() || flags > SYNCHRONIZED | FULL || next < from {
            return Err(Malformed);
        }
        let (is_synchronized, is_full) = (flags & SYNCHRONIZED != 0, flags & FULL != 0);
        Ok(Self { is_synchronized, is_full, from, next, rows })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer
            .put_u8(u8::from(self.is_synchronized) * SYNCHRONIZED + u8::from(self.is_full) * FULL);
        for cursor in [self.from, self.next].iter().chain(&self.rows) {
            cursor.encode(buffer);
        }
    }
}
