//! A node's outputs: events for the application, and datagrams to send.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

use bytes::Bytes;
use spinglass_summary::Row;

use crate::id::{Incarnation, MemberId, Sequence, StreamId};
use crate::message::draft::Draft;
use crate::message::stamp::Stamp;

/// An event for the application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A complete message, delivered in the order in which its sender published it.
    Message(Message),
    /// A notice, delivered in stream order, that packets are permanently lost. No message that lies
    /// wholly or partly in them will be delivered.
    Gap(Gap),
    /// Marks the start of a replay of a stream's earlier messages, for subscribers that asked for
    /// it with [`Start::Buffered`](crate::Start::Buffered). Messages that end before the packet
    /// `until` are only for them: other subscribers already have those messages, or did not ask for
    /// them.
    Kept {
        /// The stream whose earlier messages are replayed.
        stream: StreamId,
        /// The first packet after the replay, from which live subscribers also get the messages.
        until: Sequence,
    },
    /// A member appeared, or came back in a new incarnation.
    MemberUp(Member),
    /// A member left, or was silent for too long.
    MemberDown {
        /// The member that left or failed.
        id: MemberId,
        /// The incarnation that ended.
        incarnation: Incarnation,
        /// Why the member is gone.
        reason: DownReason,
    },
    /// A member was quarantined for signing conflicting data: its earlier messages are dropped, and
    /// new ones refused. If it is the local member, peers refuse it and it needs a new key: either
    /// another machine uses its key, or its disk and clock were both rolled back.
    Quarantined {
        /// The member that was proven to equivocate.
        id: MemberId,
        /// The kind of conflicting data that the member signed.
        offence: Offence,
    },
    /// For several rounds, the summary row of a zone that contains this member has not matched the
    /// local copies of the zone's rows: its publisher is mistaken or lies.
    FalseSummary {
        /// The zone, such as `/usa`.
        zone: String,
        /// The member that published the zone's summary row.
        issuer: MemberId,
    },
}

/// A kind of equivocation: one member signed two different packets or table rows under the same
/// number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Offence {
    /// Two packets with the same stream and sequence number.
    TwoPackets,
    /// Two rows with the same incarnation and counter.
    TwoRows,
}

/// A delivered message.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Message {
    /// The stream on which the message was published.
    pub stream: StreamId,
    /// The packet in which the message starts.
    pub first: Sequence,
    /// The packet in which the message ends.
    pub last: Sequence,
    /// The message's key-value headers; empty if the sender set none.
    pub headers: Row,
    /// The message's bytes, 0 to 16 MiB. They may share their memory with messages that arrived at
    /// the same time: copy a payload that you keep for long.
    pub payload: Bytes,
    #[doc(hidden)]
    pub stamp: Option<Stamp>,
}

impl Message {
    /// The message that the packets from `first` to `last` of a stream hold.
    #[must_use]
    pub fn new(stream: StreamId, first: Sequence, last: Sequence, content: Draft) -> Self {
        Self {
            stream,
            first,
            last,
            headers: content.headers,
            payload: content.payload,
            stamp: None,
        }
    }

    /// When the message was published, in milliseconds since 1970 by its publisher's clock.
    ///
    /// It is unknown for a publisher of version 0.1.4, on internal topics, and in a fast stream for
    /// the first millisecond after packets that this member has not received.
    #[must_use]
    pub fn published_ms(&self) -> Option<u64> {
        self.stamp.map(Stamp::unix_ms)
    }
}

/// A range of consecutive packets that are lost and will never be delivered to this member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gap {
    /// The stream from which the packets are missing.
    pub stream: StreamId,
    /// The sequence number of the first lost packet.
    pub from: Sequence,
    /// The number of consecutive lost packets, at least 1.
    pub packets: u64,
    /// The number of lost messages, if it is known. It includes those that a filter would have left
    /// out.
    pub messages: Option<u64>,
    /// Whether only gossip has given the packets up, and their publisher's history may hold them.
    #[doc(hidden)]
    pub is_recoverable: bool,
}

impl Gap {
    /// A gap with an unknown number of messages.
    #[must_use]
    pub const fn new(stream: StreamId, from: Sequence, packets: u64) -> Self {
        Self { stream, from, packets, messages: None, is_recoverable: false }
    }
}

/// A member, as its signed record describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The member's ID.
    pub id: MemberId,
    /// Identifies the member's current run; it rises with each restart.
    pub incarnation: Incarnation,
    /// The address at which the member receives.
    pub address: SocketAddr,
    /// The member's region, such as `/usa/ithaca`.
    pub region: String,
}

/// Why a member is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DownReason {
    /// The member left the group.
    Left,
    /// Nothing was received from the member for the configured time.
    Silent,
    /// A newer incarnation of the member appeared.
    Restarted,
}

/// The destinations of a batch of outgoing datagrams.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Destinations {
    /// Send the same datagrams by unicast to each of these addresses, at most [`DESTINATIONS_MAX`].
    Members(Vec<SocketAddr>),
    /// Send the datagrams to the group's IP multicast address.
    Multicast,
    /// Send to this address directly from the host's own socket, bypassing any relay, so that the
    /// receiver can report the source address that it sees.
    Own(SocketAddr),
    /// Send to this address from a newly opened port, to test whether unsolicited traffic reaches
    /// the receiver.
    Fresh(SocketAddr),
}

/// Maximum number of unicast destinations of one batch of datagrams, which bounds the host's work
/// per poll.
pub const DESTINATIONS_MAX: usize = 64;

/// A batch of encrypted datagrams of equal size for the same destinations, suited to one send with
/// segmentation offload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transmit {
    /// The destinations of the datagrams.
    pub to: Destinations,
    /// Bytes of each datagram; the last one may be shorter.
    pub segment_bytes: usize,
}

/// A received datagram, which the node decrypts in place.
#[derive(Debug)]
pub struct Datagram<'a> {
    /// The address the datagram came from.
    pub from: SocketAddr,
    /// The datagram's bytes.
    pub bytes: &'a mut [u8],
}

/// The reason why an input from the network was rejected. A rejected input changes no state and
/// gets no reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reject {
    /// The datagram is too short for a header and an authentication tag, or exceeds the maximum
    /// size.
    Length,
    /// A wire version that this build does not speak.
    Version,
    /// The datagram is encrypted with a generation (epoch) of the group key that this member does
    /// not hold.
    Epoch,
    /// The datagram is from a process start (boot) that this member does not know, so it cannot be
    /// decrypted.
    UnknownBoot,
    /// The datagram is a duplicate, or is older than the replay window.
    Replayed,
    /// The datagram's authentication tag is invalid: it is corrupted, forged, or from another
    /// group.
    Unsealed,
    /// The datagram was encrypted by a group member, but its frames do not parse.
    Malformed,
    /// A signature or a proof does not verify.
    Forged,
    /// The packet or record belongs to an unknown member.
    UnknownSender,
    /// The input is from an earlier incarnation of a member that has since restarted.
    StaleIncarnation,
    /// This member's own datagram, which IP multicast brought back.
    Own,
    /// The membership table row belongs to no zone that this member tracks, or is dated in the
    /// future.
    Misplaced,
    /// The sender has no certificate, or its certificate has not arrived yet.
    Uncertified,
    /// A chain of certificates that is not valid.
    BadCertificate,
    /// The sender's certificate does not match the key, region, node name or zone that the sender
    /// claims.
    Misnamed,
    /// The sender's certificate has expired, or is not valid yet.
    Expired,
    /// The access rules do not permit the sender's action.
    Denied,
    /// The sender's certificate was revoked, or a fleet-wide command (directive) has banned the
    /// sender.
    Revoked,
    /// The input is from a member that is quarantined for signing conflicting data.
    Quarantined,
}

impl Reject {
    /// The number of rejection reasons.
    pub const COUNT: usize = 19;
    /// Every rejection reason, in declaration order.
    pub const ALL: [Self; Self::COUNT] = [
        Self::Length,
        Self::Version,
        Self::Epoch,
        Self::UnknownBoot,
        Self::Replayed,
        Self::Unsealed,
        Self::Malformed,
        Self::Forged,
        Self::UnknownSender,
        Self::StaleIncarnation,
        Self::Own,
        Self::Misplaced,
        Self::Uncertified,
        Self::BadCertificate,
        Self::Misnamed,
        Self::Expired,
        Self::Denied,
        Self::Revoked,
        Self::Quarantined,
    ];
}

impl fmt::Display for Reject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Length => "length",
            Self::Version => "version",
            Self::Epoch => "epoch",
            Self::UnknownBoot => "unknown_boot",
            Self::Replayed => "replayed",
            Self::Unsealed => "unsealed",
            Self::Malformed => "malformed",
            Self::Forged => "forged",
            Self::UnknownSender => "unknown_sender",
            Self::StaleIncarnation => "stale_incarnation",
            Self::Own => "own",
            Self::Misplaced => "misplaced",
            Self::Uncertified => "uncertified",
            Self::BadCertificate => "bad_certificate",
            Self::Misnamed => "misnamed",
            Self::Expired => "expired",
            Self::Denied => "denied",
            Self::Revoked => "revoked",
            Self::Quarantined => "quarantined",
        })
    }
}

impl core::error::Error for Reject {}

impl fmt::Debug for Message {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { stream, first, last, payload, .. } = self;
        write!(formatter, "Message({stream:?} {}..={} {} B)", first.0, last.0, payload.len())
    }
}
