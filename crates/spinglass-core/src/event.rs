//! A node's outputs: events for the application, and datagrams to send.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;
use core::net::SocketAddr;

use bytes::Bytes;
use spinglass_summary::Row;

use crate::id::{Incarnation, MemberId, Sequence, StreamId};

/// An event for the application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// A whole message, in its sender's order.
    Message(Message),
    /// Packets of a stream that were given up, in their place in the stream. Every message that
    /// lies wholly or partly in them is lost; nothing of it is delivered later.
    Gap(Gap),
    /// From here on, a stream's messages come from kept or buffered packets, since a subscriber
    /// asked for them ([`Start::Buffered`](crate::Start::Buffered)), perhaps later than others
    /// subscribed. Messages that end before the packet `until` are only for such subscribers: live
    /// ones have had them, or did not ask for them.
    Kept {
        /// The stream.
        stream: StreamId,
        /// The first packet that is for live subscribers, too.
        until: Sequence,
    },
    /// A member appeared, or came back in a new incarnation.
    MemberUp(Member),
    /// A member left, or was silent for too long.
    MemberDown {
        /// The member.
        id: MemberId,
        /// The incarnation that ended.
        incarnation: Incarnation,
        /// Why the member is gone.
        reason: DownReason,
    },
    /// A member was proven to lie: its earlier messages are dropped, and new ones refused. If it is
    /// this member itself, another machine signs with its key, or its disk and clock were both set
    /// back: others refuse it, and it needs a new key.
    Quarantined {
        /// The member.
        id: MemberId,
        /// The proven offence.
        offence: Offence,
    },
    /// For some rounds, the row that summarizes a zone on this member's path has not matched the
    /// zone's rows, as this member holds them: its issuer is mistaken, or lies.
    FalseSummary {
        /// The zone, such as `/usa`.
        zone: String,
        /// The issuer of its row.
        issuer: MemberId,
    },
}

/// An offence, proven by two different things that one member signed under one number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Offence {
    /// Two packets with the same stream and sequence number.
    TwoPackets,
    /// Two rows with the same incarnation and counter.
    TwoRows,
}

/// A delivered message.
#[derive(Clone, PartialEq, Eq)]
pub struct Message {
    /// The stream the message came by.
    pub stream: StreamId,
    /// The packet in which the message starts.
    pub first: Sequence,
    /// The packet in which the message ends.
    pub last: Sequence,
    /// Named values, if its sender gave it any.
    pub headers: Row,
    /// The message's bytes, 0 to 16 MiB. They may share their memory with messages that arrived at
    /// the same time: copy a payload that you keep for long.
    pub payload: Bytes,
}

/// A run of packets that this member will never deliver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gap {
    /// The stream.
    pub stream: StreamId,
    /// The first packet given up.
    pub from: Sequence,
    /// How many packets, at least 1.
    pub packets: u64,
}

/// A member, as its signed record describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The member's ID.
    pub id: MemberId,
    /// The member's incarnation.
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

/// The destinations of a transmit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Destinations {
    /// To each of these addresses, the same bytes. At most [`DESTINATIONS_MAX`].
    Members(Vec<SocketAddr>),
    /// To the group's IP multicast address.
    Multicast,
    /// To this address, from the host's own socket, even if the host sends by a relay otherwise:
    /// the receiver reports the address that it sees.
    Own(SocketAddr),
    /// To this address, from a new port that has received nothing: this tests whether strangers
    /// reach the receiver.
    Fresh(SocketAddr),
}

/// The most unicast destinations of one transmit: a bound on what one poll can make a host do.
pub const DESTINATIONS_MAX: usize = 64;

/// A run of sealed datagrams of equal size for the same destinations, made for one offloaded send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transmit {
    /// The destinations of the datagrams.
    pub to: Destinations,
    /// Bytes of each datagram; the last one may be shorter.
    pub segment_bytes: usize,
}

/// A datagram that arrived. It is opened in place.
#[derive(Debug)]
pub struct Datagram<'a> {
    /// The address the datagram came from.
    pub from: SocketAddr,
    /// The datagram's bytes.
    pub bytes: &'a mut [u8],
}

/// Why an input from the network was ignored. Nothing changed, nothing was answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reject {
    /// Shorter than a header and a tag, or longer than any datagram.
    Length,
    /// A wire version that this build does not speak.
    Version,
    /// An epoch whose key this member does not hold.
    Epoch,
    /// Sealed by a boot that this member has not met.
    UnknownBoot,
    /// Seen before, or older than the replay window.
    Replayed,
    /// The tag does not match: damaged, forged, or another group's.
    Unsealed,
    /// Sealed by a group member, yet its frames do not parse.
    Malformed,
    /// A signature or a proof does not verify.
    Forged,
    /// A packet or record of a member that this one has not met.
    UnknownSender,
    /// From an earlier incarnation of a member.
    StaleIncarnation,
    /// This member's own datagram, which IP multicast brought back.
    Own,
    /// A row that belongs in none of the tables held here, or is dated in the future.
    Misplaced,
    /// From a member without a certificate, or whose certificate has not arrived yet.
    Uncertified,
    /// A chain of certificates that is not valid.
    BadCertificate,
    /// From a member whose certificate names another key, region or node, or a zone elsewhere.
    Misnamed,
    /// From a member whose certificate has expired, or is not valid yet.
    Expired,
    /// An action that the rules deny to the member.
    Denied,
    /// From a member whose certificate was revoked, or that a directive bans.
    Revoked,
    /// From a member that was proven to lie.
    Quarantined,
}

impl Reject {
    /// How many kinds there are.
    pub const COUNT: usize = 19;
    /// Every kind, in order.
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
