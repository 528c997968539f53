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
    /// Whether datagrams wait in the member's sockets. Delay and loss are then not the path's.
    pub(crate) is_busy: bool,
}

/// An [`Ack`], or the answer of a released agent to the probe beside the request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Answer {
    pub(crate) number: u64,
    /// The bytes received and the subtree, unless it is such an agent.
    pub(crate) counts: Option<(u64, Subtree)>,
    /// Whether datagrams wait in the sockets at either end.
    pub(crate) is_busy: bool,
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
        Ok(Self { number, received, subtree, is_busy: reader.u8()? != 0 })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        buffer.put_u64(self.received);
        buffer.put_u32(self.subtree.subscribers);
        buffer.put_u32(self.subtree.blocked);
        buffer.put_u8(u8::from(self.is_busy));
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn what_parses_is_encoded_as_it_was_read(body in prop::collection::vec(0_u8..2, 0..50)) {
            let (mut request, mut ack) = (Vec::new(), Vec::new());
            AckRequest::parse(&body).iter().for_each(|it| it.encode(&mut request));
            Ack::parse(&body).iter().for_each(|it| it.encode(&mut ack));
            prop_assert!(body.starts_with(&request) && body.starts_with(&ack));
            let length = match body.len() { 8 => 8, 42.. => 42, _ => 0 };
            prop_assert_eq!((request.len(), ack.is_empty()), (length, body.len() < 25));
        }
    }
}
