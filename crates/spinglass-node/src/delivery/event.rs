//! The events that subscribers receive.

use spinglass_core::{DownReason, Gap, Incarnation, Member, MemberId, Message, Offence, StreamId};

/// A message, loss notice or membership change delivered by a
/// [`Subscription`](crate::delivery::subscription::Subscription).
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// A complete message received on the topic. Each sender's messages arrive in the order sent.
    Message(Message),
    /// Packets that are lost for good, since their publisher's history has dropped them or the
    /// publisher stays away, at their position in the stream.
    /// `Node::loss` describes them.
    Gap(Gap),
    /// Reports messages that are in no history and were dropped because this subscriber read too
    /// slowly, at the point in the stream where they are missing.
    Lagged(Lagged),
    /// A member appeared, or came back in a new incarnation.
    MemberUp(Member),
    /// A member left, or was silent for too long.
    MemberDown {
        /// The id of the member that left or stopped responding.
        id: MemberId,
        /// The incarnation (process run) of the member that went down.
        incarnation: Incarnation,
        /// The reason why the member is considered down, such as leaving or prolonged silence.
        reason: DownReason,
    },
    /// A member was quarantined for proven misbehaviour, and is ignored from now on. If that member
    /// is this node, it needs a new signing key: either another program uses the key, or the node's
    /// disk and clock were rolled back.
    Quarantined {
        /// The id of the quarantined member, which is now ignored.
        id: MemberId,
        /// The proven misbehaviour for which the member was quarantined.
        offence: Offence,
    },
    /// The published summary of a zone that contains this node does not match the table rows that
    /// it should aggregate.
    FalseSummary {
        /// The path of the zone whose summary is wrong, such as `/usa`.
        zone: String,
        /// The member that published the incorrect zone summary.
        issuer: MemberId,
    },
}

/// Events of one stream that were dropped because the subscriber's queue was full, or because they
/// exceeded its maximum age.
///
/// The member itself has these messages, and passes them on to others; only this subscriber misses
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Lagged {
    /// The stream (sender and topic) whose events were dropped. Beyond 65,536 streams, the default
    /// value stands for all further ones.
    pub stream: StreamId,
    /// The number of messages dropped because the subscriber's queue was full.
    pub messages: u64,
    /// The total size in bytes of the messages dropped because the subscriber's queue was full.
    pub bytes: u64,
    /// The total number of lost packets in the [`Gap`] events that were themselves dropped.
    pub gap_packets: u64,
}

impl Event {
    /// Converts a protocol event into a subscriber event; `None` if it is internal.
    pub(crate) fn of(event: spinglass_core::Event) -> Option<Self> {
        Some(match event {
            spinglass_core::Event::Message(message) => Self::Message(message),
            spinglass_core::Event::Gap(gap) => Self::Gap(gap),
            spinglass_core::Event::MemberUp(member) => Self::MemberUp(member),
            spinglass_core::Event::MemberDown { id, incarnation, reason } => {
                Self::MemberDown { id, incarnation, reason }
            }
            spinglass_core::Event::Quarantined { id, offence } => Self::Quarantined { id, offence },
            spinglass_core::Event::FalseSummary { zone, issuer } => {
                Self::FalseSummary { zone, issuer }
            }
            spinglass_core::Event::Kept { .. } => return None,
        })
    }
}
