//! Encodings of what a member keeps on disk.
//!
//! ```text
//! record    a5, length u32, checksum u32, number varint, stored varint, note
//!  0 start    member, attempt varint, promise, roster
//!  1 promise  term varint, u8 (1: candidate, intent u8)
//!  2 entries  slice
//!  3 out
//!  4 bound
//!  5 ready
//! ```
//!
//! The checksum is the CRC-32C of what follows it. `stored` is the number of the last record that
//! was known to be on disk when this one was written.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::bytes::{Malformed, Reader, Wire, put_varint};
use crate::entry::Slice;
use crate::ids::{MemberIncarnation, Term};
use crate::message::Intent;
use crate::roster::Roster;

/// The magic byte that starts every record in the log file.
const MARK: u8 = 0xa5;

/// A member's current term and vote, which must survive a restart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct HardState {
    pub(crate) term: Term,
    pub(crate) voted_for: Option<(MemberIncarnation, Intent)>,
}

/// The payload of one record in a member's on-disk log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Note {
    /// The member's identity, term, vote and group membership at the start of the log, which begins
    /// after the entry `roster.at`.
    Start { member: MemberIncarnation, attempt: u32, promise: HardState, roster: Box<Roster> },
    /// Records the member's term and vote. It will not vote for another candidate in this or an
    /// earlier term.
    HardState(HardState),
    /// Log entries, which overwrite any stored entries after the slice's `before` position.
    Entries(Slice),
    /// Records that the member no longer belongs to the group.
    Out,
    /// Records that the member has belonged to a group, so it must not bootstrap a new one.
    Bound,
    /// Records that packets referenced by earlier log entries have arrived.
    Ready,
}

/// A record decoded from the log file, with its sequence number and size.
#[derive(Debug)]
pub(crate) struct Read {
    pub(crate) number: u64,
    pub(crate) stored: u64,
    pub(crate) note: Note,
    /// The record's size on disk.
    pub(crate) bytes: usize,
}

/// Encodes log record `number` with its length and checksum. `stored` is the number of the last
/// record known to be on disk.
pub(crate) fn write(number: u64, stored: u64, note: &Note) -> Vec<u8> {
    let mut body = Vec::new();
    put_varint(&mut body, number);
    put_varint(&mut body, stored);
    note.put(&mut body);
    let mut record = Vec::with_capacity(body.len() + 9);
    record.push(MARK);
    record.extend_from_slice(&(body.len() as u32).to_le_bytes());
    record.extend_from_slice(&checksum(&body).to_le_bytes());
    record.append(&mut body);
    record
}

/// Decodes the log record at the start of `bytes`. Returns `None` if it is truncated or corrupt.
pub(crate) fn read(bytes: &[u8]) -> Option<Read> {
    let mut reader = Reader::new(bytes);
    if reader.u8().ok()? != MARK {
        return None;
    }
    let length = u32::from_le_bytes(reader.array().ok()?) as usize;
    let sum = u32::from_le_bytes(reader.array().ok()?);
    let end = 9_usize.checked_add(length)?;
    let body = bytes.get(9..end).filter(|body| checksum(body) == sum)?;
    let mut reader = Reader::new(body);
    let (number, stored) = (reader.varint(u64::MAX).ok()?, reader.varint(u64::MAX).ok()?);
    let note = Note::take(&mut reader).ok()?;
    reader.finish().ok()?;
    Some(Read { number, stored, note, bytes: end })
}

/// The CRC-32C of some bytes.
fn checksum(bytes: &[u8]) -> u32 {
    let shift = |crc: u32, _| if crc & 1 == 1 { (crc >> 1) ^ 0x82f6_3b78 } else { crc >> 1 };
    !bytes.iter().fold(!0, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), shift))
}

impl Wire for HardState {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.term.put(bytes);
        bytes.push(self.voted_for.is_some().into());
        if let Some((candidate, intent)) = &self.voted_for {
            candidate.put(bytes);
            intent.put(bytes);
        }
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let term = Term::take(reader)?;
        let voted_for = if reader.flag()? {
            Some((MemberIncarnation::take(reader)?, Intent::take(reader)?))
        } else {
            None
        };
        Ok(Self { term, voted_for })
    }
}

impl Wire for Note {
    fn put(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Start { member, attempt, promise, roster } => {
                bytes.push(0);
                member.put(bytes);
                put_varint(bytes, (*attempt).into());
                promise.put(bytes);
                roster.put(bytes);
            }
            Self::HardState(promise) => {
                bytes.push(1);
                promise.put(bytes);
            }
            Self::Entries(slice) => {
                bytes.push(2);
                slice.put(bytes);
            }
            Self::Out => bytes.push(3),
            Self::Bound => bytes.push(4),
            Self::Ready => bytes.push(5),
        }
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match reader.u8()? {
            0 => Self::Start {
                member: MemberIncarnation::take(reader)?,
                attempt: reader.u32()?,
                promise: HardState::take(reader)?,
                roster: Box::new(Roster::take(reader)?),
            },
            1 => Self::HardState(HardState::take(reader)?),
            2 => Self::Entries(Slice::take(reader)?),
            3 => Self::Out,
            4 => Self::Bound,
            5 => Self::Ready,
            _ => return Err(Malformed),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_is_crc_32c() {
        assert_eq!(checksum(b"123456789"), 0xe306_9283);
    }

    #[test]
    fn records_round_trip_and_truncated_or_corrupt_ones_are_rejected() {
        let promise = HardState {
            term: Term(7),
            voted_for: Some((MemberIncarnation::default(), Intent::Lead)),
        };
        let bytes = write(3, 2, &Note::HardState(promise));
        let read_back = read(&bytes).unwrap();
        assert_eq!((read_back.number, read_back.stored), (3, 2));
        assert_eq!((read_back.note, read_back.bytes), (Note::HardState(promise), bytes.len()));
        for end in 0..bytes.len() {
            assert!(read(&bytes[..end]).is_none());
            let mut changed = bytes.clone();
            changed[end] ^= 4;
            assert!(read(&changed).is_none());
        }
    }
}
