//! Reads the protocol's data types from a packet.

use super::Fault;
use super::Reason::{Malformed, ProtocolError};

/// The maximum encoded size of an MQTT variable byte integer, in bytes.
const VARINT_BYTES_MAX: usize = 4;

/// The value and size of a variable byte integer, or `None` if it is incomplete.
pub(super) fn varint(bytes: &[u8]) -> Result<Option<(usize, usize)>, Fault> {
    let mut value = 0;
    for (index, byte) in bytes.iter().take(VARINT_BYTES_MAX).enumerate() {
        value |= usize::from(byte & 0x7F) << (7 * index);
        if byte & 0x80 == 0 {
            return Ok(Some((value, index + 1)));
        }
    }
    Malformed.unless(bytes.len() < VARINT_BYTES_MAX, "a variable byte integer is too long")?;
    Ok(None)
}

/// The number of bytes in the shortest encoding of `value` as a variable byte integer.
pub(super) const fn varint_size(value: usize) -> usize {
    (value | 1).ilog2() as usize / 7 + 1
}

/// Refuses a variable byte integer that is longer than necessary.
pub(super) fn check_minimal(value: usize, size: usize) -> Result<(), Fault> {
    Malformed.unless(size == varint_size(value), "a variable byte integer is padded")
}

/// Whether `it` is a control character or a Unicode noncharacter. Subscribers may disconnect on
/// receiving one, so publishers must not send them.
fn is_disallowed(it: char) -> bool {
    it.is_control() || matches!(it, '\u{FDD0}'..='\u{FDEF}') || u32::from(it) & 0xFFFE == 0xFFFE
}

fn truncated() -> Fault {
    Malformed.because("the packet ends within a field")
}

/// The unread part of a packet.
pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl<'a> Reader<'a> {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn take(&mut self, count: usize) -> Result<&'a [u8], Fault> {
        self.0.split_off(..count).ok_or_else(truncated)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Fault> {
        let (array, rest) = self.0.split_first_chunk().ok_or_else(truncated)?;
        self.0 = rest;
        Ok(*array)
    }

    pub(super) fn u8(&mut self) -> Result<u8, Fault> {
        self.array().map(u8::from_be_bytes)
    }

    pub(super) fn u16(&mut self) -> Result<u16, Fault> {
        self.array().map(u16::from_be_bytes)
    }

    pub(super) fn u32(&mut self) -> Result<u32, Fault> {
        self.array().map(u32::from_be_bytes)
    }

    pub(super) fn flag(&mut self) -> Result<bool, Fault> {
        let byte = self.u8()?;
        ProtocolError.unless(byte <= 1, "a property must be 0 or 1")?;
        Ok(byte == 1)
    }

    pub(super) fn varint(&mut self) -> Result<usize, Fault> {
        let (value, size) = varint(self.0)?.ok_or_else(truncated)?;
        check_minimal(value, size)?;
        self.take(size)?;
        Ok(value)
    }

    pub(super) fn packet_id(&mut self) -> Result<u16, Fault> {
        let id = self.u16()?;
        ProtocolError.unless(id != 0, "a packet identifier must not be 0")?;
        Ok(id)
    }

    pub(super) fn binary(&mut self) -> Result<&'a [u8], Fault> {
        let length = self.u16()?;
        self.take(length.into())
    }

    pub(super) fn string(&mut self) -> Result<&'a str, Fault> {
        let text = str::from_utf8(self.binary()?);
        let text = text.map_err(|_| Malformed.because("a string is not valid UTF-8"))?;
        let is_allowed = !text.contains(is_disallowed);
        Malformed.unless(is_allowed, "a string has a control character or a noncharacter")?;
        Ok(text)
    }

    pub(super) fn finish(self) -> Result<(), Fault> {
        Malformed.unless(self.is_empty(), "the packet has bytes after its last field")
    }
}
