//! The topics of a subscription, and the places at which a client resumes them.

use spinglass_core::{Pattern, StreamId, TopicId};
use spinglass_crypto::hash;

use crate::delivery::topics::id_of;

/// The packets of the last message that a client has of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StreamPosition {
    /// The packet in which it starts. The messages that start there are delivered again.
    pub first: u64,
    /// The packet in which it ends.
    pub last: u64,
    /// How many of the messages that start in that packet the client has. After a gap it is 0.
    pub count: u64,
}

impl StreamPosition {
    /// Whether a client at this position has got the message at `other`, or a gap in its place.
    pub(crate) fn has_reached(self, other: Self) -> bool {
        if self.count == 0 {
            return self.last >= other.last;
        }
        (self.first, self.count) >= (other.first, other.count)
    }
}

/// A short name for a stream, the same at all members.
#[must_use]
pub fn stream_key(stream: &StreamId) -> u64 {
    let bytes = [&stream.topic.0[..], &stream.sender.0, &stream.incarnation.0.to_le_bytes()];
    let hash = hash(spinglass_core::crypto::Domain::Topic, &bytes.concat());
    u64::from_le_bytes(TopicId::from_hash(hash).0)
}

/// The topics of a subscription.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Topics {
    One(TopicId),
    Matching(Vec<Pattern>),
    /// The patterns of a gateway. It needs no direct records, since only gateways make those.
    Passive(Vec<Pattern>),
}

impl Topics {
    pub(crate) fn contains(&self, topic: TopicId, name: &str) -> bool {
        match self {
            Self::One(one) => *one == topic.plain(),
            Self::Matching(patterns) | Self::Passive(patterns) => {
                patterns.iter().any(|pattern| pattern.matches(name))
            }
        }
    }

    /// The topic that a gap names if it may concern any of these.
    pub(crate) fn id(&self) -> TopicId {
        match self {
            Self::One(topic) => *topic,
            Self::Matching(patterns) | Self::Passive(patterns) => {
                id_of(patterns.first().map_or("", Pattern::as_str))
            }
        }
    }
}
