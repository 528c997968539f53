//! The events that subscribers receive.

use spinglass_core::{DownReason, Gap, Incarnation, Member, MemberId, Message, Offence, StreamId};

/// An event of a [`Subscription`](crate::Subscription).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A whole message, in its sender's order.
    Message(Message),
    /// Packets that the network permanently lost, at their position in the stream.
    Gap(Gap),
    /// Messages that this subscriber was too slow for, at their position in the stream.
    Lagged(Lagged),
    /// A member appeared, or came back in a new incarnation.
    MemberUp(Member),
    /// A member left, or was silent for too long.
    MemberDown {
        /// The member.
        id: MemberId,
        /// The member's incarnation.
        incarnation: Incarnation,
        /// The reason.
        reason: DownReason,
    },
    /// A member has been proven to lie, and is ignored from now on. If it is this node itself,
    /// another program signs with its key, or its disk and clock were set back: it needs a new key.
    Quarantined {
        /// The member.
        id: MemberId,
        /// The member's offence.
        offence: Offence,
    },
    /// The summary row of a zone on this node's path does not match the zone's rows.
    FalseSummary {
        /// The zone, such as `/usa`.
        zone: String,
        /// The member that issued the summary row.
        issuer: MemberId,
    },
}

/// Events of one stream that were dropped because the subscriber's queue was full.
///
/// The member itself has these messages, and passes them on to others; only this subscriber misses
/// them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lagged {
    /// The stream. Beyond 65,536 streams, the default value stands for all further ones.
    pub stream: StreamId,
    /// Messages dropped.
    pub messages: u64,
    /// Bytes of the dropped messages.
    pub bytes: u64,
    /// Packets of dropped [`Gap`]s.
    pub gap_packets: u64,
}

impl Event {
    /// The event for subscribers; `None` if the core's event is not for them.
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
