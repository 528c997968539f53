//! Messages about objects: see [`object`](super).

use alloc::vec::Vec;

use super::object_name::ObjectName;
use crate::wire::{Malformed, Put, Reader};

/// Maximum number of object chunks in one request.
pub(crate) const ASK_PIECES_MAX: usize = 64;
pub(crate) const HASH_BYTES: usize = 16;

/// A request for specific chunks (pieces) of an object, sent to an agent that holds it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Ask {
    /// The root hash and size that identify the requested object.
    pub name: ObjectName,
    /// The pieces' indices, rising; 1 to `ASK_PIECES_MAX` of them.
    pub pieces: Vec<u32>,
}

/// An unverified chunk (piece) of an object with its Merkle proof, borrowed from a received frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PieceRef<'a> {
    /// The root hash and size that identify the object to which this chunk belongs.
    pub name: ObjectName,
    /// The zero-based index of this chunk within the object.
    pub index: u32,
    /// The chunk's Merkle proof: the sibling hashes on the path from its leaf to the top of the
    /// tree.
    pub path: &'a [u8],
    /// The object's data that this chunk carries.
    pub content: &'a [u8],
}

/// Parses a frame body that holds only an object name, as a search for an object and its reply do.
///
/// # Errors
/// The body is not a name.
pub(crate) fn parse_name(body: &[u8]) -> Result<ObjectName, Malformed> {
    let mut reader = Reader::new(body);
    let name = ObjectName::read(&mut reader)?;
    if reader.is_empty() { Ok(name) } else { Err(Malformed) }
}

impl Ask {
    /// Parses a request for an object's chunks from a frame body.
    ///
    /// # Errors
    /// The body is not a request.
    pub fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let name = ObjectName::read(&mut reader)?;
        let mut pieces = Vec::new();
        let mut next = 0_u32;
        while !reader.is_empty() {
            let skip = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
            let piece = next.checked_add(skip).ok_or(Malformed)?;
            if piece >= name.pieces() || pieces.len() == ASK_PIECES_MAX {
                return Err(Malformed);
            }
            pieces.push(piece);
            next = piece + 1;
        }
        if pieces.is_empty() { Err(Malformed) } else { Ok(Self { name, pieces }) }
    }

    /// Appends the wire encoding of this chunk request to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.name.encode(buffer);
        let mut next = 0;
        for piece in &self.pieces {
            buffer.put_varint(piece.saturating_sub(next).into());
            next = piece + 1;
        }
    }
}

impl<'a> PieceRef<'a> {
    /// Parses an object chunk, checking that its Merkle proof and content have the lengths implied
    /// by the object's size and the chunk's index.
    ///
    /// # Errors
    /// The body is not a piece.
    pub fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let name = ObjectName::read(&mut reader)?;
        let index = u32::try_from(reader.varint()?).map_err(|_| Malformed)?;
        let bytes = name.piece_bytes(index).ok_or(Malformed)?;
        let path = reader.bytes(name.depth() * HASH_BYTES)?;
        let content = reader.bytes(bytes)?;
        if reader.is_empty() { Ok(Self { name, index, path, content }) } else { Err(Malformed) }
    }

    /// Appends the wire encoding of this chunk and its Merkle proof to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.name.encode(buffer);
        buffer.put_varint(self.index.into());
        buffer.put(self.path);
        buffer.put(self.content);
    }
}

/// An outgoing control message of the object transfer protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Intent {
    /// Ask whether an agent has an object.
    Seek(ObjectName),
    /// Reply to a search that this agent holds the object.
    Have(ObjectName),
    /// Request specific chunks of an object from an agent that holds it.
    Ask(Ask),
}
