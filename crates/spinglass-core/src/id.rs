//! Names of members, topics and streams, and the numbers inside them.

use alloc::vec::Vec;
use core::fmt;

use crate::codec::{Malformed, Put as _, Reader};

/// Bytes of the longest name of a member, or of a summary function.
pub const NAME_BYTES_MAX: usize = 64;

/// A member's identifier: the hash of its public key, so that it cannot be claimed by another
/// member.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MemberId(pub [u8; 16]);

/// A topic's id on the wire: the first 8 bytes of the hash of its name, with one bit reserved.
///
/// With that bit set, it names the messages that are [for all](Self::for_all) subscribers of the
/// topic.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TopicId(pub [u8; 8]);

/// The topic id bit that marks messages for all subscribers, even those that receive only a sample
/// of the topic. Advertised subscriptions identify topics by other bits, so they never contain it.
const FOR_ALL: u8 = 0x80;

/// Which incarnation of a member this is: `max(persisted, wall-clock seconds) + 1` at each start,
/// signed by the member, so that no restart can reuse a sequence number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Incarnation(pub u64);

/// A packet's number in its stream, from 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sequence(pub u64);

impl Sequence {
    /// Returns the next sequence number, saturating at the maximum.
    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }
}

/// A packet stream: all packets that one incarnation of a sender publishes on one topic.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StreamId {
    /// The topic on which the stream's packets are published.
    pub topic: TopicId,
    /// The member that publishes the stream.
    pub sender: MemberId,
    /// The run (incarnation) of the sender that publishes the stream; a restart begins a new
    /// stream.
    pub incarnation: Incarnation,
}

impl StreamId {
    pub(crate) fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (topic, sender) = (TopicId(reader.array()?), MemberId(reader.array()?));
        Ok(Self { topic, sender, incarnation: Incarnation(reader.u64()?) })
    }

    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(&self.topic.0);
        buffer.put(&self.sender.0);
        buffer.put_u64(self.incarnation.0);
    }
}

impl TopicId {
    /// Returns the variant of this id whose messages reach every subscriber, including those that
    /// sample only a fraction of the topic.
    #[must_use]
    pub const fn for_all(self) -> Self {
        let [a, b, c, d, e, f, g, h] = self.0;
        Self([a, b, c, d, e, f, g, h | FOR_ALL])
    }

    /// Whether this id marks messages that bypass sampling and reach every subscriber of the topic.
    #[must_use]
    pub const fn is_for_all(self) -> bool {
        let [.., last] = self.0;
        last & FOR_ALL != 0
    }

    /// Returns the base topic id, without the bit that marks messages for all subscribers.
    #[must_use]
    pub const fn plain(self) -> Self {
        let [a, b, c, d, e, f, g, h] = self.0;
        Self([a, b, c, d, e, f, g, h & !FOR_ALL])
    }
}

impl fmt::Display for MemberId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // One number, since this is printed with each message.
        write!(formatter, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl fmt::Debug for MemberId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", const_hex::display(self.0.split_at(4).0))
    }
}

impl fmt::Display for TopicId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", const_hex::display(self.0))
    }
}

impl fmt::Debug for TopicId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", const_hex::display(self.0.split_at(4).0))
    }
}

impl fmt::Debug for StreamId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?}/{:?}@{}", self.topic, self.sender, self.incarnation.0)
    }
}
