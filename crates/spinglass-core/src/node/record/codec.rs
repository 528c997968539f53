//! A recording's entries as bytes: `length u32 | type u8 | body`.

use alloc::borrow::Cow;
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::net::SocketAddr;

use super::arguments::rest;
use super::{Argument, Entry, calls};
use crate::config::MESSAGE_BYTES_MAX;
use crate::crypto::Hash;
use crate::node::call::ENTRY_TYPES;
use crate::security::handshake::clear_bytes;
use crate::table::query::QuestionId;
use crate::wire::{Malformed, Put as _, Reader, are_disjoint};

/// Maximum size in bytes of a recording entry: a message of the largest size, and the other fields.
const ENTRY_BYTES_MAX: usize = MESSAGE_BYTES_MAX + (1 << 20);

/// Whether `bytes` hold a truncated recording entry, as at the end of the file of a killed process.
#[must_use]
pub fn is_cut_off(bytes: &[u8]) -> bool {
    let mut reader = Reader::new(bytes);
    let Ok(length) = reader.u32() else { return !bytes.is_empty() };
    let length = length as usize;
    length <= ENTRY_BYTES_MAX && length > reader.rest().len()
}

/// The type codes of the recording entries that are not application calls.
const OTHERS: [u8; 17] = [0, 1, 2, 6, 7, 8, 9, 10, 11, 12, 13, 14, 18, 29, 30, 32, 44];
const _: () = assert!(are_disjoint(ENTRY_TYPES, &OTHERS), "two entries have one type");

impl<'a> Entry<'a> {
    /// Appends the entry; nothing if it is longer than any that [`decode`](Self::decode) accepts,
    /// which would make the rest of the file unreadable. Only calls with too large arguments are
    /// that long: the node refuses them, and nothing changes.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        let start = buffer.len();
        buffer.put_u32(0);
        self.encode_body(buffer);
        let length = buffer.len() - start - 4;
        if length > ENTRY_BYTES_MAX {
            return buffer.truncate(start);
        }
        let length = u32::try_from(length).unwrap_or(u32::MAX);
        for (byte, value) in buffer.iter_mut().skip(start).zip(length.to_le_bytes()) {
            *byte = value;
        }
    }

    fn encode_body(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Beginnings(beginnings) => {
                buffer.put_u8(0);
                beginnings.write(buffer);
            }
            Self::Datagrams { now, datagrams } => {
                buffer.put_u8(1);
                now.write(buffer);
                datagrams.write(buffer);
            }
            Self::Timeout { now } => {
                buffer.put_u8(2);
                now.write(buffer);
            }
            Self::Transmit { now, segments_max, transmit, bytes } => {
                buffer.put_u8(6);
                now.write(buffer);
                segments_max.write(buffer);
                bytes.write(buffer);
                transmit.write(buffer);
            }
            Self::Event { event } => {
                buffer.put_u8(7);
                event.write(buffer);
            }
            Self::Signed(signature) => {
                buffer.put_u8(8);
                buffer.put(signature);
            }
            Self::Verified(good) => {
                buffer.put_u8(9);
                good.write(buffer);
            }
            Self::LinkKey(None) => buffer.put_u8(10),
            Self::LinkKey(Some(key)) => {
                buffer.put_u8(11);
                buffer.put_u32(*key);
            }
            Self::Sealed { frames, bytes } => {
                buffer.put_u8(12);
                buffer.put(&frames.0);
                bytes.write(buffer);
            }
            Self::Opened(None) => buffer.put_u8(13),
            Self::Opened(Some(frames)) => {
                buffer.put_u8(14);
                frames.write(buffer);
            }
            Self::Answered { question, reach, found } => {
                buffer.put_u8(18);
                buffer.put_u64(question.0);
                reach.write(buffer);
                for number in found {
                    buffer.put_u64(*number);
                }
            }
            Self::Certified(answer) => {
                buffer.put_u8(29);
                answer.write(buffer);
            }
            Self::Topic(text) => {
                buffer.put_u8(30);
                buffer.put(text.as_bytes());
            }
            Self::Exchanged(answer) => {
                buffer.put_u8(32);
                answer.is_some().write(buffer);
                if let Some(answer) = answer {
                    answer.write(buffer);
                }
            }
            Self::Version(version) => {
                buffer.put_u8(44);
                version.write(buffer);
            }
            Self::Call { now, call } => calls::write(call, *now, buffer),
        }
    }

    /// Reads the entry at the front of `bytes`; also returns how many bytes it took.
    ///
    /// # Errors
    /// The bytes are not an entry, or it is cut off.
    pub fn decode(bytes: &'a [u8]) -> Result<(Self, usize), Malformed> {
        let mut reader = Reader::new(bytes);
        let length = usize::try_from(reader.u32()?).map_err(|_| Malformed)?;
        if length > ENTRY_BYTES_MAX {
            return Err(Malformed);
        }
        let mut body = Reader::new(reader.bytes(length)?);
        let entry = Self::decode_body(&mut body)?;
        if body.is_empty() { Ok((entry, length + 4)) } else { Err(Malformed) }
    }

    fn decode_body(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(match reader.u8()? {
            0 => Self::Beginnings(Box::new(Argument::read(reader)?)),
            1 => {
                Self::Datagrams { now: Argument::read(reader)?, datagrams: Argument::read(reader)? }
            }
            2 => Self::Timeout { now: Argument::read(reader)? },
            6 => {
                let (now, segments_max) = (Argument::read(reader)?, Argument::read(reader)?);
                let (bytes, transmit) = (Argument::read(reader)?, Argument::read(reader)?);
                Self::Transmit { now, segments_max, transmit, bytes }
            }
            7 => Self::Event { event: Argument::read(reader)? },
            8 => Self::Signed(reader.array()?),
            9 => Self::Verified(bool::read(reader)?),
            10 => Self::LinkKey(None),
            11 => Self::LinkKey(Some(reader.u32()?)),
            12 => Self::Sealed { frames: Hash(reader.array()?), bytes: usize::read(reader)? },
            13 => Self::Opened(None),
            14 => Self::Opened(Some(Cow::Borrowed(rest(reader)))),
            18 => Self::Answered {
                question: QuestionId(reader.u64()?),
                reach: Argument::read(reader)?,
                found: [reader.u64()?, reader.u64()?, reader.u64()?],
            },
            29 => Self::Certified(Argument::read(reader)?),
            30 => Self::Topic(Cow::<str>::read(reader)?.into_owned()),
            32 => {
                let is_some = bool::read(reader)?;
                Self::Exchanged(is_some.then(|| Cow::Borrowed(rest(reader))))
            }
            44 => Self::Version(Argument::read(reader)?),
            kind => Self::Call { now: Argument::read(reader)?, call: calls::read(kind, reader)? },
        })
    }
}

/// Encoded as each datagram's source, length and unencrypted header, up to the end of the recording
/// entry.
impl<'a> Argument<'a> for Vec<(SocketAddr, Cow<'a, [u8]>, usize)> {
    fn write(&self, buffer: &mut Vec<u8>) {
        for (from, header, bytes) in self {
            from.write(buffer);
            bytes.write(buffer);
            header.write(buffer);
        }
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        let mut datagrams = Self::new();
        while !reader.is_empty() {
            let (from, bytes) = (reader.address()?, usize::read(reader)?);
            let first = reader.rest().first().copied();
            let header = reader.bytes(clear_bytes(first, bytes))?;
            datagrams.push((from, Cow::Borrowed(header), bytes));
        }
        Ok(datagrams)
    }
}
