//! Arguments of calls, and other values that several entries contain.

use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;
use core::net::SocketAddr;
use core::num::NonZeroU16;
use core::time::Duration;

use bytes::Bytes;
use spinglass_summary::{Name, Row, Value};

use crate::config::{Keep, Start};
use crate::id::{MemberId, TopicId};
use crate::interest::share::Rating;
use crate::members::path::PathQuestion;
use crate::message::draft::Draft;
use crate::node::NAME_BYTES_MAX;
use crate::table::ZonePath;
use crate::table::object::{ObjectName, parse_name};
use crate::table::query::Question;
use crate::time::{Instant, Now};
use crate::wire::{Malformed, Put as _, Reader};

/// A value that can be stored in a recording entry. A type's encoding never changes: an argument
/// that needs another encoding gets a type of its own.
///
/// A value that extends "to the end" of its entry has no length, so it must be the last argument of
/// its call.
pub(crate) trait Argument<'a>: Sized {
    /// Appends the value's encoding for recordings to `buffer`.
    fn write(&self, buffer: &mut Vec<u8>);

    /// Decodes the value from a recording entry, advancing `reader`.
    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed>;
}

/// Consumes and returns all remaining bytes of a recording entry.
pub(super) fn rest<'a>(reader: &mut Reader<'a>) -> &'a [u8] {
    core::mem::replace(reader, Reader::new(&[])).rest()
}

/// Decodes a self-delimiting row of named values and advances `reader` past it.
pub(super) fn row(reader: &mut Reader<'_>) -> Result<Row, Malformed> {
    let mut rest = reader.rest();
    let row = Row::decode(&mut rest).map_err(|_| Malformed)?;
    *reader = Reader::new(rest);
    Ok(row)
}

impl Argument<'_> for bool {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(u8::from(*self));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        match reader.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(Malformed),
        }
    }
}

/// Encodes a `usize` in recordings as a varint.
impl Argument<'_> for usize {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_varint(*self as u64);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Self::try_from(reader.varint()?).map_err(|_| Malformed)
    }
}

impl Argument<'_> for Now {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.monotonic.as_nanos());
        buffer.put_u64(self.wall_ms);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let monotonic = Instant::from_nanos(reader.u64()?);
        Ok(Self { monotonic, wall_ms: reader.u64()? })
    }
}

/// Encoded as nanoseconds.
impl Argument<'_> for Duration {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.u64().map(Self::from_nanos)
    }

    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(u64::try_from(self.as_nanos()).unwrap_or(u64::MAX));
    }
}

/// Encoded as a presence flag, followed by whole milliseconds.
impl Argument<'_> for Option<Duration> {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.is_some().write(buffer);
        if let Some(duration) = self {
            buffer.put_u64(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX));
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        if bool::read(reader)? { Ok(Some(Duration::from_millis(reader.u64()?))) } else { Ok(None) }
    }
}

// --- texts and bytes

/// Encodes a name of at most [`NAME_BYTES_MAX`] bytes. A longer one is recorded as empty, since
/// calls reject both alike.
impl Argument<'_> for String {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_text(if self.len() > NAME_BYTES_MAX { "" } else { self });
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.text(NAME_BYTES_MAX).map(Self::from)
    }
}

/// Encoded as UTF-8 without a length, up to the end of the recording entry.
impl<'a> Argument<'a> for Cow<'a, str> {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put(self.as_bytes());
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        core::str::from_utf8(rest(reader)).map(Cow::Borrowed).map_err(|_| Malformed)
    }
}

/// Encoded as a presence flag, followed by UTF-8 up to the end of the recording entry.
impl Argument<'_> for Option<String> {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.is_some().write(buffer);
        buffer.put(self.as_deref().unwrap_or("").as_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let is_some = bool::read(reader)?;
        if is_some { Ok(Some(Cow::<str>::read(reader)?.into_owned())) } else { Ok(None) }
    }
}

/// Encoded as raw bytes without a length, up to the end of the recording entry.
impl<'a> Argument<'a> for Cow<'a, [u8]> {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put(self);
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(Cow::Borrowed(rest(reader)))
    }
}

/// Encoded as raw bytes without a length, up to the end of the recording entry.
impl Argument<'_> for Bytes {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put(self);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self::copy_from_slice(rest(reader)))
    }
}

// --- topics

impl Argument<'_> for TopicId {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.0);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.array().map(Self)
    }
}

/// Encoded as the message's headers, followed by its payload up to the end of the recording entry.
impl Argument<'_> for Draft {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.headers.encode(buffer);
        self.payload.write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self { headers: row(reader)?, payload: Bytes::read(reader)? })
    }
}

impl Argument<'_> for Start {
    fn write(&self, buffer: &mut Vec<u8>) {
        (*self == Self::Buffered).write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(if bool::read(reader)? { Self::Buffered } else { Self::Live })
    }
}

impl Argument<'_> for Rating {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_u32(self.millionths());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Self::from_millionths(reader.u32()?).map_err(|_| Malformed)
    }
}

impl Argument<'_> for Keep {
    fn write(&self, buffer: &mut Vec<u8>) {
        let (is_latest, number) = match *self {
            Self::Last(messages) => (false, messages),
            Self::Latest(separator) => (true, separator.into()),
        };
        is_latest.write(buffer);
        number.write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (is_latest, number) = (bool::read(reader)?, usize::read(reader)?);
        if !is_latest {
            return Ok(Self::Last(number));
        }
        u8::try_from(number).map(Self::Latest).map_err(|_| Malformed)
    }
}

// --- members and addresses

impl Argument<'_> for MemberId {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.0);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.array().map(Self)
    }
}

impl Argument<'_> for SocketAddr {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_address(*self);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.address()
    }
}

/// Encoded as addresses without a count, up to the end of the recording entry.
impl Argument<'_> for Vec<SocketAddr> {
    fn write(&self, buffer: &mut Vec<u8>) {
        for address in self {
            buffer.put_address(*address);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let mut addresses = Self::new();
        while !reader.is_empty() {
            addresses.push(reader.address()?);
        }
        Ok(addresses)
    }
}

/// Encodes an optional nonzero number in recordings as a `u16`, with 0 for `None`.
impl Argument<'_> for Option<NonZeroU16> {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_u16(self.map_or(0, NonZeroU16::get));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.u16().map(NonZeroU16::new)
    }
}

/// Encoded in wire format, up to the end of the recording entry, so it must be the last argument.
impl Argument<'_> for PathQuestion {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.encode(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Self::parse(rest(reader))
    }
}

// --- the table and objects

impl Argument<'_> for Name {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_text(self.as_str());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let text = reader.text(NAME_BYTES_MAX)?;
        Self::new(text).filter(|name| name.as_str() == text).ok_or(Malformed)
    }
}

/// Encoded as name-value pairs without a count, up to the end of the recording entry.
impl<'a> Argument<'a> for Cow<'a, [(Name, Value)]> {
    fn write(&self, buffer: &mut Vec<u8>) {
        for (name, value) in self.iter() {
            name.write(buffer);
            value.encode(buffer);
        }
    }

    fn read(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        let mut attributes = Vec::new();
        while !reader.is_empty() {
            let name = Name::read(reader)?;
            let mut rest = reader.rest();
            let value = Value::decode(&mut rest).map_err(|_| Malformed)?;
            *reader = Reader::new(rest);
            attributes.push((name, value));
        }
        Ok(attributes.into())
    }
}

impl Argument<'_> for ZonePath {
    fn write(&self, buffer: &mut Vec<u8>) {
        buffer.put_text(self.as_str());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Self::read(reader)
    }
}

/// Encoded as the zone, the timeout and the SQL, which extends to the end of the recording entry.
impl Argument<'_> for Question {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.zone.write(buffer);
        buffer.put_u64(u64::try_from(self.within.as_nanos()).unwrap_or(u64::MAX));
        self.sql.write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            zone: ZonePath::read(reader)?,
            within: Duration::from_nanos(reader.u64()?),
            sql: Argument::read(reader)?,
        })
    }
}

/// Encoded in wire format, up to the end of the recording entry, so it must be the last argument.
impl Argument<'_> for ObjectName {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.encode(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        parse_name(rest(reader))
    }
}
