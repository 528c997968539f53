//! The encoding of a response to a reader.
//!
//! ```text
//! status  generation, term varint, attempt varint, view varint, committed varint (0: none)
//! ```

use alloc::vec::Vec;

use super::NUMBER_MAX;
use super::bytes::{Malformed, Reader, Wire, put_varint};
use crate::ids::{Generation, Index, Term};
use crate::protocol::ReadStatus;

impl ReadStatus {
    /// Encodes this response to a read request for the wire.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.generation.put(&mut bytes);
        self.term.put(&mut bytes);
        put_varint(&mut bytes, self.attempt.into());
        put_varint(&mut bytes, self.view);
        self.committed.unwrap_or_default().put(&mut bytes);
        bytes
    }

    /// Decodes a `ReadStatus` from the bytes that `encode` produced.
    ///
    /// # Errors
    /// The bytes are not the encoding of one.
    pub fn parse(bytes: &[u8]) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let status = Self {
            generation: Generation::take(reader)?,
            term: Term::take(reader)?,
            attempt: reader.u32()?,
            view: reader.varint(NUMBER_MAX)?,
            committed: Some(Index::take(reader)?).filter(|index| *index > Index(0)),
        };
        reader.finish().map(|()| status)
    }
}
