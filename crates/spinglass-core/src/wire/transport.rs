//! The messages of congestion control.
//!
//! ```text
//!  a ── data, data, request: "number 7; packets of stream s are queued here" ──▶ b
//!    ◀── ack: "number 7; 81,200 bytes so far; 3 of my 12 subscribers of s are blocked" ── b
//! ```

use alloc::vec::Vec;
use core::ops::Range;

use crate::id::StreamId;
use crate::wire::{Malformed, Put as _, Reader};

/// Maximum number of packet ranges (runs) listed in one acknowledgment request. `RUN_PACKETS_MAX`
/// limits each range's length.
pub(crate) const RUNS_MAX: usize = 16;
pub(crate) const RUN_PACKETS_MAX: u8 = 64;

/// A frame that asks the peer for a congestion-control [`Ack`]. If it names a stream, it is larger
/// than the reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AckRequest {
    /// An unpredictable request id, which the acknowledgment must echo.
    pub(crate) number: u64,
    /// A stream that the sender forwards to the receiver, with the queueing that its packets
    /// currently experience.
    pub(crate) stream: Option<(StreamId, Delay)>,
    /// Packet ranges that the sender will retransmit if the receiver reports them missing. Encoded
    /// only if `stream` is set.
    pub(crate) runs: Vec<Run>,
}

/// Consecutive packets of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Run {
    pub(crate) stream: StreamId,
    pub(crate) first: u64,
    pub(crate) packets: u8,
}

impl Run {
    pub(crate) const BYTES_MAX: usize = 32 + 10 + 1;

    pub(crate) const fn sequences(self) -> Range<u64> {
        self.first..self.first.saturating_add(self.packets as u64)
    }

    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (stream, first, packets) = (StreamId::parse(reader)?, reader.varint()?, reader.u8()?);
        if packets > RUN_PACKETS_MAX { Err(Malformed) } else { Ok(Self { stream, first, packets }) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        self.stream.encode(buffer);
        buffer.put_varint(self.first);
        buffer.put_u8(self.packets);
    }
}

/// A forwarder's report on whether a stream's packets are queued at a congested path on their way
/// to the receiver.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Delay {
    /// The number of gossip rounds for which the receiver should assume that the stream's packets
    /// are queued upstream; 0 if they are not.
    pub(crate) rounds: u8,
    /// Whether the congested path upstream is dropping packets of the stream.
    pub(crate) drops: bool,
    /// Whether some of the stream's packets are queued upstream for so long that retransmissions
    /// arrive before them.
    pub(crate) is_long: bool,
    /// Whether packets are queued because the receiver itself is too slow, so that it should
    /// delegate some of its forwarding.
    pub(crate) is_behind: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ack {
    pub(crate) number: u64,
    /// The total bytes of data received from the requester since its first acknowledgment request.
    pub(crate) received: u64,
    pub(crate) subtree: Subtree,
    /// Whether the acknowledging member has a backlog of unread datagrams. Delay and loss are then
    /// due to its host rather than the network.
    pub(crate) is_busy: bool,
    /// Whether the acknowledging member asks to be sent batches of consecutive packets (runs) as
    /// fragments.
    pub(crate) invites_fragments: bool,
    /// Whether the acknowledging member's uplink lacks the bandwidth for the packets that it
    /// forwards.
    pub(crate) is_uplink_full: bool,
    /// One bitmask of missing packets for each range listed in the request. Bit 0 is the range's
    /// first packet.
    pub(crate) missing: Vec<u64>,
}

/// The part of an [`Ack`] that congestion control uses.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Answer {
    pub(crate) number: u64,
    /// The peer's total of received bytes.
    pub(crate) received: u64,
    pub(crate) subtree: Subtree,
    /// Whether the sender or the receiver has a backlog of unread datagrams in its sockets.
    pub(crate) is_busy: bool,
}

/// The subscriber counts of a member's subtree in a stream's multicast tree, including the member
/// itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Subtree {
    pub(crate) subscribers: u32,
    /// The number of subscribers in this subtree that are behind a congested network path.
    pub(crate) blocked: u32,
}

impl Subtree {
    /// The sentinel subscriber count reported by a member that has no packet of the stream.
    pub(crate) const UNKNOWN: Self = Self { subscribers: u32::MAX, blocked: 0 };

    /// Returns the number of subscribers blocked by congestion, minus any excess of the reported
    /// subtree size over `most`. This keeps a count from circulating among members whose different
    /// views make them each other's children.
    pub(crate) const fn blocked_among(self, most: u32) -> u32 {
        self.blocked.saturating_sub(self.subscribers.saturating_sub(most))
    }
}

impl core::iter::Sum for Subtree {
    fn sum<I: Iterator<Item = Self>>(subtrees: I) -> Self {
        subtrees.fold(Self::default(), |sum, it| Self {
            subscribers: sum.subscribers.saturating_add(it.subscribers),
            blocked: sum.blocked.saturating_add(it.blocked),
        })
    }
}

// Both skip further bytes, which other versions may add.

impl AckRequest {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let number = reader.u64()?;
        if reader.is_empty() {
            return Ok(Self { number, stream: None, runs: Vec::new() });
        }
        let stream = StreamId::parse(&mut reader)?;
        let (rounds, flags) = (reader.u8()?, reader.u8()?);
        let [drops, is_long, is_behind] = [1, 2, 4].map(|bit| flags & bit != 0);
        let delay = Delay { rounds, drops, is_long, is_behind };
        Ok(Self {
            number,
            stream: Some((stream, delay)),
            runs: parse_list(&mut reader, Run::parse)?,
        })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        if let Some((stream, delay)) = self.stream {
            stream.encode(buffer);
            buffer.put(&[
                delay.rounds,
                u8::from(delay.drops)
                    | u8::from(delay.is_long) << 1
                    | u8::from(delay.is_behind) << 2,
            ]);
            put_list(&self.runs, Run::encode, buffer);
        }
    }
}

impl Ack {
    pub(crate) fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let (number, received) = (reader.u64()?, reader.u64()?);
        let subtree = Subtree { subscribers: reader.u32()?, blocked: reader.u32()? };
        let (flags, missing) = (reader.u8()?, parse_list(&mut reader, Reader::varint)?);
        let [is_busy, invites_fragments, is_uplink_full] = [1, 2, 4].map(|bit| flags & bit != 0);
        Ok(Self { number, received, subtree, is_busy, invites_fragments, is_uplink_full, missing })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        buffer.put_u64(self.received);
        buffer.put_u32(self.subtree.subscribers);
        buffer.put_u32(self.subtree.blocked);
        buffer.put_u8(
            u8::from(self.is_busy)
                | u8::from(self.invites_fragments) << 1
                | u8::from(self.is_uplink_full) << 2,
        );
        put_list(&self.missing, |mask, buffer| buffer.put_varint(*mask), buffer);
    }
}

/// Reads a count-prefixed list of at most `RUNS_MAX` items, one per packet range. End of input is
/// read as an empty list.
fn parse_list<'a, T>(
    reader: &mut Reader<'a>,
    parse: impl Fn(&mut Reader<'a>) -> Result<T, Malformed>,
) -> Result<Vec<T>, Malformed> {
    match if reader.is_empty() { 0 } else { usize::from(reader.u8()?) } {
        count @ ..=RUNS_MAX => (0..count).map(|_| parse(reader)).collect(),
        _ => Err(Malformed),
    }
}

fn put_list<T>(items: &[T], put: impl Fn(&T, &mut Vec<u8>), buffer: &mut Vec<u8>) {
    if !items.is_empty() {
        buffer.put_u8(items.len() as u8);
        for item in items {
            put(item, buffer);
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn parsed_transport_frames_encode_to_the_same_bytes(
            body in prop::collection::vec(0_u8..2, 0..100),
        ) {
            let (mut request, mut ack) = (Vec::new(), Vec::new());
            if let Ok(parsed) = AckRequest::parse(&body) {
                parsed.encode(&mut request);
            }
            if let Ok(parsed) = Ack::parse(&body) {
                parsed.encode(&mut ack);
            }
            prop_assert!(body.starts_with(&request) && body.starts_with(&ack));
            let length = match (body.len(), body.get(42)) {
                (8, _) => 8,
                (42.., None | Some(0)) => 42,
                (77.., _) => 77,
                _ => 0,
            };
            let is_cut = body.len() < 25 || body[25..] == [1];
            prop_assert_eq!((request.len(), ack.is_empty()), (length, is_cut));
        }
    }
}
