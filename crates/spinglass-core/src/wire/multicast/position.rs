//! The frames that ask for a stream's earlier position, and report it.

use alloc::vec::Vec;
use core::time::Duration;

use crate::id::StreamId;
use crate::wire::frame::put;
use crate::wire::frame::types::{POSITION_REQUEST, POSITION_RESPONSE};
use crate::wire::outbox::Content;
use crate::wire::{Malformed, Put as _, Reader};

/// A request or reply about a stream's sequence number at an earlier time. Both have the same
/// length, so a sender cannot be used to amplify traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Position {
    /// Asks which packet was the stream's next one `age` ago.
    Request { stream: StreamId, age: Duration },
    /// Gives the sequence number that was the stream's next one at the requested time.
    Response { stream: StreamId, next: u64 },
}

impl Position {
    /// Parses the body of a stream position request or response, according to the frame type
    /// `kind`.
    pub(crate) fn parse(kind: u8, body: &[u8]) -> Result<Self, Malformed> {
        let mut body = Reader::new(body);
        let (stream, value) = (StreamId::parse(&mut body)?, body.u64()?);
        match kind {
            _ if !body.is_empty() => Err(Malformed),
            POSITION_RESPONSE => Ok(Self::Response { stream, next: value }),
            _ => Ok(Self::Request { stream, age: Duration::from_millis(value) }),
        }
    }

    pub(crate) fn encode(self, buffer: &mut Vec<u8>) {
        let (kind, stream, value) = match self {
            Self::Request { stream, age } => {
                (POSITION_REQUEST, stream, u64::try_from(age.as_millis()).unwrap_or(u64::MAX))
            }
            Self::Response { stream, next } => (POSITION_RESPONSE, stream, next),
        };
        put(kind, buffer, |body| {
            stream.encode(body);
            body.put_u64(value);
        });
    }

    pub(crate) fn content(self) -> Content {
        let mut bytes = Vec::new();
        self.encode(&mut bytes);
        Content::Frames { bytes, asks: matches!(self, Self::Request { .. }) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Prng;
    use crate::wire::frame::Frame;

    #[test]
    fn random_stream_position_frames_are_rejected_or_round_trip() {
        let (mut rng, mut accepted) = (Prng::new(1), 0);
        for _ in 0..20_000 {
            let (kind, length) = (POSITION_REQUEST + rng.index(3) as u8, rng.index(64));
            let mut bytes = Vec::new();
            put(kind, &mut bytes, |body| body.extend((0..length).map(|_| rng.index(256) as u8)));
            let parsed = Frame::next(&mut Reader::new(&bytes));
            if let Some(Ok(Frame::Position(message))) = parsed {
                let mut again = Vec::new();
                message.encode(&mut again);
                assert_eq!(again, bytes);
                accepted += 1;
            }
        }
        assert!(accepted > 100, "{accepted}");
    }
}
