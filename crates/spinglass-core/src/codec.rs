//! Reading and writing bytes: total, canonical, little-endian.
//!
//! Nothing here panics or allocates by a length it has not checked. Every value has one encoding:
//! bytes that parse encode back to the same bytes, which the fuzz targets assert.

use alloc::vec::Vec;
use core::fmt;
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The error returned when bytes do not follow the wire format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Malformed;

impl fmt::Display for Malformed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("malformed bytes")
    }
}

impl core::error::Error for Malformed {}

/// Whether two lists of wire type codes have no code in common.
pub(crate) const fn are_disjoint(mut ones: &[u8], others: &[u8]) -> bool {
    while let [one, more @ ..] = ones {
        let mut rest = others;
        while let [other, more @ ..] = rest {
            if *one == *other {
                return false;
            }
            rest = more;
        }
        ones = more;
    }
    true
}

/// A cursor that decodes little-endian wire values from a byte slice, with bounds checks.
#[derive(Debug, Clone, Copy)]
pub struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    /// Creates a reader positioned at the start of `bytes`.
    #[must_use]
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Whether the reader has consumed all its input.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// The bytes that were not read yet.
    #[must_use]
    pub const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Consumes and returns the next `length` bytes.
    ///
    /// # Errors
    /// There are fewer; nothing was read.
    pub fn bytes(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.rest.split_at_checked(length).ok_or(Malformed)?;
        self.rest = rest;
        Ok(taken)
    }

    /// Reads a byte string prefixed with its length as a `u16`.
    ///
    /// # Errors
    /// There are fewer.
    pub fn sized(&mut self) -> Result<&'a [u8], Malformed> {
        let length = self.u16()?;
        self.bytes(length.into())
    }

    /// Consumes the next `N` bytes, and returns them as an array.
    ///
    /// # Errors
    /// There are fewer; nothing was read.
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], Malformed> {
        let (taken, rest) = self.rest.split_first_chunk::<N>().ok_or(Malformed)?;
        self.rest = rest;
        Ok(*taken)
    }

    /// Consumes and returns the next byte.
    ///
    /// # Errors
    /// There are no bytes left.
    pub fn u8(&mut self) -> Result<u8, Malformed> {
        self.array::<1>().map(|[byte]| byte)
    }

    /// Reads a little-endian `u16`.
    ///
    /// # Errors
    /// There are fewer.
    pub fn u16(&mut self) -> Result<u16, Malformed> {
        self.array().map(u16::from_le_bytes)
    }

    /// Reads a little-endian `u32`.
    ///
    /// # Errors
    /// There are fewer.
    pub fn u32(&mut self) -> Result<u32, Malformed> {
        self.array().map(u32::from_le_bytes)
    }

    /// Reads a little-endian `u64`.
    ///
    /// # Errors
    /// There are fewer.
    pub fn u64(&mut self) -> Result<u64, Malformed> {
        self.array().map(u64::from_le_bytes)
    }

    /// Reads an unsigned LEB128 integer (1 to 10 bytes of 7 bits each, lowest first), which must be
    /// in its shortest form.
    ///
    /// # Errors
    /// It does not end, does not fit 64 bits, or has a shorter form.
    pub fn varint(&mut self) -> Result<u64, Malformed> {
        let mut value = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.u8()?;
            let bits = u64::from(byte & 0x7f);
            if shift == 63 && bits > 1 {
                return Err(Malformed);
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                return if byte == 0 && shift > 0 { Err(Malformed) } else { Ok(value) };
            }
        }
        Err(Malformed)
    }

    /// Reads a socket address, encoded as the IP version (4 or 6), the IP address and the port.
    ///
    /// # Errors
    /// It is malformed.
    pub fn address(&mut self) -> Result<SocketAddr, Malformed> {
        let ip = match self.u8()? {
            4 => IpAddr::V4(Ipv4Addr::from(self.array::<4>()?)),
            6 => IpAddr::V6(Ipv6Addr::from(self.array::<16>()?)),
            _ => return Err(Malformed),
        };
        Ok(SocketAddr::new(ip, self.u16()?))
    }

    /// Reads a UTF-8 string of at most `limit` bytes with a one-byte length prefix.
    ///
    /// # Errors
    /// It is longer, cut off, or not UTF-8.
    pub fn text(&mut self, limit: usize) -> Result<&'a str, Malformed> {
        let length = usize::from(self.u8()?);
        if length > limit {
            return Err(Malformed);
        }
        core::str::from_utf8(self.bytes(length)?).map_err(|_| Malformed)
    }
}

/// Encodes wire values by appending them to a byte buffer. [`Reader`] decodes them.
pub trait Put {
    /// Appends raw bytes, without a length prefix.
    fn put(&mut self, bytes: &[u8]);

    /// Appends a single byte.
    fn put_u8(&mut self, value: u8) {
        self.put(&[value]);
    }

    /// Appends a `u16` in little-endian order.
    fn put_u16(&mut self, value: u16) {
        self.put(&value.to_le_bytes());
    }

    /// Appends up to 65,535 bytes, prefixed with their length as a `u16`.
    fn put_sized(&mut self, bytes: &[u8]) {
        self.put_u16(u16::try_from(bytes.len()).unwrap_or(u16::MAX));
        self.put(bytes);
    }

    /// Appends a `u32` in little-endian order.
    fn put_u32(&mut self, value: u32) {
        self.put(&value.to_le_bytes());
    }

    /// Appends a `u64` in little-endian order.
    fn put_u64(&mut self, value: u64) {
        self.put(&value.to_le_bytes());
    }

    /// Appends an unsigned integer in its shortest LEB128 form.
    fn put_varint(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.put_u8((value & 0x7f) as u8 | 0x80);
            value >>= 7;
        }
        self.put_u8((value & 0x7f) as u8);
    }

    /// Appends a socket address as the IP version (4 or 6), the IP address and the port.
    fn put_address(&mut self, address: SocketAddr) {
        match address.ip() {
            IpAddr::V4(ip) => {
                self.put_u8(4);
                self.put(&ip.octets());
            }
            IpAddr::V6(ip) => {
                self.put_u8(6);
                self.put(&ip.octets());
            }
        }
        self.put_u16(address.port());
    }

    /// Appends a string with a one-byte length prefix. It is truncated at 255 bytes, which no
    /// string in the protocol exceeds.
    fn put_text(&mut self, text: &str) {
        let length = u8::try_from(text.len()).unwrap_or(u8::MAX);
        self.put_u8(length);
        self.put(text.as_bytes().split_at(usize::from(length)).0);
    }
}

impl Put for Vec<u8> {
    fn put(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }
}

/// Bytes that [`Put::put_varint`] takes for `value`.
#[must_use]
pub const fn varint_bytes(value: u64) -> usize {
    match value.checked_ilog2() {
        Some(bits) => bits as usize / 7 + 1,
        None => 1,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn varints_round_trip(value: u64) {
            let mut bytes = Vec::new();
            bytes.put_varint(value);
            prop_assert_eq!(bytes.len(), varint_bytes(value));
            let mut reader = Reader::new(&bytes);
            prop_assert_eq!(reader.varint(), Ok(value));
            prop_assert!(reader.is_empty());
        }

        #[test]
        fn varints_parse_only_in_canonical_form(bytes: [u8; 11]) {
            let mut reader = Reader::new(&bytes);
            if let Ok(value) = reader.varint() {
                let mut again = Vec::new();
                again.put_varint(value);
                prop_assert_eq!(&again[..], &bytes[..bytes.len() - reader.rest().len()]);
            }
        }
    }

    #[test]
    fn addresses_round_trip() {
        for text in ["127.0.0.1:7710", "[::1]:1"] {
            let address: SocketAddr = text.parse().unwrap();
            let mut bytes = Vec::new();
            bytes.put_address(address);
            assert_eq!(Reader::new(&bytes).address(), Ok(address));
            bytes.pop();
            assert_eq!(Reader::new(&bytes).address(), Err(Malformed));
        }
    }
}
