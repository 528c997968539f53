//! Names of objects: the root of the hash tree and the size, so that an agent with the name can
//! check every byte, from any source.

use alloc::string::ToString as _;
use alloc::vec::Vec;
use core::fmt;

use spinglass_summary::Value;

use crate::config::MESSAGE_BYTES_MAX;
use crate::crypto::Hash;
use crate::wire::{Malformed, Put, Reader, varint_bytes};

/// The largest object: 16 MiB, as the largest message.
pub const OBJECT_BYTES_MAX: usize = MESSAGE_BYTES_MAX;
/// Size in bytes of an object's chunks (pieces); the last may be shorter. A chunk with the longest
/// Merkle proof fits in a 1,200-byte datagram.
pub const PIECE_BYTES: usize = 896;

/// Prefix of a text that names an object.
const PREFIX: &str = "object:";

/// The content address of an object: its Merkle root and its size.
///
/// In a row it is text: `object:<root, 32 hexadecimal digits>:<bytes>`. Only small letters and
/// numbers without leading zeros are valid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ObjectName {
    root: Hash,
    bytes: u32,
}

impl ObjectName {
    /// The name of an object of `bytes` bytes whose tree has this root. `None`: it is too large.
    #[must_use]
    pub const fn new(root: Hash, bytes: u32) -> Option<Self> {
        if bytes as usize > OBJECT_BYTES_MAX { None } else { Some(Self { root, bytes }) }
    }

    /// Parses an object name of the form `object:<root hash>:<size>`. Returns `None` unless it is
    /// canonical.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let (digits, bytes) = text.strip_prefix(PREFIX)?.split_once(':')?;
        let root = Hash(const_hex::decode_to_array(digits).ok()?);
        let name = Self::new(root, bytes.parse().ok()?)?;
        // Capitals, a sign or a leading zero would be another text for the same name.
        (name.to_string() == text).then_some(name)
    }

    /// The object that a row's value names, if it names one.
    #[must_use]
    pub fn of_value(value: &Value) -> Option<Self> {
        value.as_text().and_then(Self::parse)
    }

    /// Converts the object name to the text value by which a table row refers to the object.
    #[must_use]
    pub fn to_value(self) -> Value {
        Value::text(&self.to_string())
    }

    /// Returns the root of the object's Merkle tree, into which the object's size is also hashed.
    #[must_use]
    pub const fn root(&self) -> Hash {
        self.root
    }

    /// The object's size, in bytes.
    #[must_use]
    pub const fn bytes(&self) -> usize {
        self.bytes as usize
    }

    /// Number of pieces. An empty object has one empty piece.
    #[must_use]
    pub const fn pieces(&self) -> u32 {
        let pieces = self.bytes.div_ceil(PIECE_BYTES as u32);
        if pieces == 0 { 1 } else { pieces }
    }

    /// Returns the height of the object's Merkle tree, which is the number of hashes in a chunk's
    /// proof.
    #[must_use]
    pub const fn depth(&self) -> usize {
        self.pieces().next_power_of_two().trailing_zeros() as usize
    }

    /// Returns the size in bytes of the object's chunk at `index`, or `None` if the index is out of
    /// range.
    #[must_use]
    pub fn piece_bytes(&self, index: u32) -> Option<usize> {
        let before = PIECE_BYTES * index as usize;
        (index < self.pieces()).then(|| self.bytes().saturating_sub(before).min(PIECE_BYTES))
    }

    /// Bytes that the name takes in a frame.
    #[must_use]
    pub const fn encoded_bytes(&self) -> usize {
        16 + varint_bytes(self.bytes as u64)
    }

    pub(crate) fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let root = Hash(reader.array()?);
        let bytes = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
        Self::new(root, bytes).ok_or(Malformed)
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.root.0);
        buffer.put_varint(self.bytes.into());
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{PREFIX}{}:{}", const_hex::display(self.root.0), self.bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn object_names_round_trip(root: [u8; 16], bytes in 0..=OBJECT_BYTES_MAX as u32) {
            let name = ObjectName::new(Hash(root), bytes).unwrap();
            prop_assert_eq!(ObjectName::parse(&name.to_string()), Some(name));
            let whole: usize = (0..name.pieces()).filter_map(|at| name.piece_bytes(at)).sum();
            prop_assert_eq!(whole, name.bytes());
        }

        #[test]
        fn object_names_parse_only_in_canonical_form(
            text in "(object:[0-9a-fA-F]{30,34}:[+0-9]{0,9}|.{0,60})"
        ) {
            if let Some(name) = ObjectName::parse(&text) {
                prop_assert_eq!(name.to_string(), text);
            }
        }
    }

    #[test]
    fn object_names_above_the_size_limit_are_rejected() {
        let limit = OBJECT_BYTES_MAX as u32;
        assert!(ObjectName::new(Hash::default(), limit + 1).is_none());
        let zeros = "0".repeat(32);
        assert!(ObjectName::parse(&alloc::format!("object:{zeros}:16777216")).is_some());
        assert!(ObjectName::parse(&alloc::format!("object:{zeros}:16777217")).is_none());
        assert!(ObjectName::parse(&alloc::format!("object:{zeros}:01")).is_none());
    }
}
