//! Reading and writing numbers and lists: total, and with one encoding for each value.

use alloc::vec::Vec;
use core::fmt;

/// The error for bytes that are not a valid encoding of an ordered group's message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Malformed;

impl fmt::Display for Malformed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("malformed message of an ordered group")
    }
}

impl core::error::Error for Malformed {}

/// A type that can be encoded to and decoded from the ordering protocol's binary format.
pub(super) trait Wire: Sized {
    /// Appends the encoding of `self` to `bytes`.
    fn put(&self, bytes: &mut Vec<u8>);
    /// Reads a value from the front of the remaining bytes.
    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed>;
}

/// A cursor that decodes values from the front of a byte slice.
#[derive(Debug)]
pub(super) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(super) const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Checks that everything was read.
    pub(super) const fn finish(&self) -> Result<(), Malformed> {
        if self.rest.is_empty() { Ok(()) } else { Err(Malformed) }
    }

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let (taken, rest) = self.rest.split_first_chunk::<N>().ok_or(Malformed)?;
        self.rest = rest;
        Ok(*taken)
    }

    pub(super) fn u8(&mut self) -> Result<u8, Malformed> {
        self.array().map(|[byte]| byte)
    }

    /// Reads a boolean, encoded as the byte 0 or 1.
    pub(super) fn flag(&mut self) -> Result<bool, Malformed> {
        match self.u8()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(Malformed),
        }
    }

    /// Reads a LEB128 integer. Fails if it exceeds `max` or is not in its shortest form.
    pub(super) fn varint(&mut self, max: u64) -> Result<u64, Malformed> {
        let mut value = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.u8()?;
            let bits = u64::from(byte & 0x7f);
            if shift == 63 && bits > 1 {
                return Err(Malformed);
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                let is_shortest = byte != 0 || shift == 0;
                return if is_shortest && value <= max { Ok(value) } else { Err(Malformed) };
            }
        }
        Err(Malformed)
    }

    pub(super) fn u32(&mut self) -> Result<u32, Malformed> {
        u32::try_from(self.varint(u64::from(u32::MAX))?).map_err(|_| Malformed)
    }

    /// Reads a count-prefixed list of at most `max` values.
    pub(super) fn list<T: Wire>(&mut self, max: usize) -> Result<Vec<T>, Malformed> {
        let count = self.varint(max as u64)?;
        (0..count).map(|_| T::take(self)).collect()
    }
}

pub(super) fn put_varint(bytes: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        bytes.push((value & 0x7f) as u8 | 0x80);
        value >>= 7;
    }
    bytes.push(value as u8);
}

pub(super) fn put_list<T: Wire>(bytes: &mut Vec<u8>, list: &[T]) {
    put_varint(bytes, list.len() as u64);
    for value in list {
        value.put(bytes);
    }
}
