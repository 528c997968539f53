//! The messages of congestion control. They acknowledge no packet: reliability stays with gossip.
//!
//! ```text
//!  a ── data, data, request: "number 7; packets of stream s are queued here" ──▶ b
//!    ◀── ack: "number 7; 81,200 bytes so far; 3 of my 12 subscribers of s are blocked" ── b
//! ```

use alloc::vec::Vec;

use crate::id::StreamId;
use crate::wire::{Malformed, Put as _, Reader};

/// Asks for an [`Ack`]. It is longer than its answer if it names a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AckRequest {
    /// A number that the receiver cannot guess.
    pub(crate) number: u64,
    /// A stream that the sender forwards on this path.
    pub(crate) stream: Option<(StreamId, Delay)>,
}

/// Whether a stream's packets wait for a full path on their way to the receiver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Delay {
    /// Rounds for which the receiver should assume that; 0: they do not.
    pub(crate) rounds: u8,
    /// Whether packets are dropped there.
    pub(crate) drops: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Ack {
    pub(crate) number: u64,
    /// Bytes of data that have come from the member that asks, since its first request.
    pub(crate) received: u64,
    pub(crate) subtree: Subtree,
}

/// The subscribers that get a stream through a member, itself included.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Subtree {
    pub(crate) subscribers: u32,
    /// Those that lie behind a full path.
    pub(crate) blocked: u32,
}

// Both skip further bytes, which later versions may add.

impl AckRequest {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let number = reader.u64()?;
        if reader.is_empty() {
            return Ok(Self { number, stream: None });
        }
        let stream = StreamId::parse(&mut reader)?;
        let delay = Delay { rounds: reader.u8()?, drops: reader.u8()? != 0 };
        Ok(Self { number, stream: Some((stream, delay)) })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        if let Some((stream, delay)) = self.stream {
            stream.encode(buffer);
            buffer.put(&[delay.rounds, u8::from(delay.drops)]);
        }
    }
}

impl Ack {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (number, received) = (reader.u64()?, reader.u64()?);
        let subtree = Subtree { subscribers: reader.u32()?, blocked: reader.u32()? };
        Ok(Self { number, received, subtree })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        buffer.put_u64(self.received);
        buffer.put_u32(self.subtree.subscribers);
        buffer.put_u32(self.subtree.blocked);
    }
}
