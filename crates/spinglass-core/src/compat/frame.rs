//! The released [`Frame`]. It reads the types that were added since as unknown.

use alloc::vec::Vec;

use crate::event::Reject;
use crate::id::{MemberId, TopicId};
use crate::members::UnverifiedRecord;
use crate::members::detector::Verdict;
use crate::members::path::{PathAnswer, PathQuestion};
use crate::multicast::{Digest, PaceAsk, PaceReport, PacketRef, Solicit};
use crate::security::epochs::{KeyAsk, KeyGive};
use crate::security::equivocation::{ExhibitRef, Proven};
use crate::security::identity::Chain;
use crate::table::object::{Ask, ObjectName, PieceRef};
use crate::table::query::Message;
use crate::table::{Inventory, RowKey, TableDigest, UnverifiedRow, Want};
use crate::wire::Reader;
use crate::wire::frame::{ReplyPort, TimeReport, types};

/// The highest frame type code that has a variant in the public `Frame` enum.
const LAST_TYPE: u8 = 44;

/// Defines the public [`Frame`] and its conversions to and from the same-named variants of the
/// internal frame type.
macro_rules! frames {
    ($($(#[$doc:meta])* $name:ident($body:ty),)*) => {
        /// One protocol message inside a datagram.
        #[derive(Debug, Clone)]
        pub enum Frame<'a> {
            $($(#[$doc])* $name($body),)*
            /// A discovery announcement of the sender's presence, which gets no reply.
            Announce,
            /// A frame type or table row kind that a later protocol version added.
            Unknown,
        }

        impl<'a> Frame<'a> {
            fn of(frame: types::Frame<'a>) -> Self {
                match frame {
                    $(types::Frame::$name(body) => Self::$name(body),)*
                    types::Frame::Announce => Self::Announce,
                    _ => Self::Unknown,
                }
            }

            fn into_complete(self) -> types::Frame<'a> {
                match self {
                    $(Self::$name(body) => types::Frame::$name(body),)*
                    Self::Announce => types::Frame::Announce,
                    Self::Unknown => types::Frame::Unknown,
                }
            }
        }
    };
}

frames! {
    /// A newly published multicast packet, as opposed to a retransmission.
    Spread(PacketRef<'a>),
    /// A retransmission of a packet that the receiver was missing.
    Repair(PacketRef<'a>),
    /// A gossip digest, which lists the packets that its sender holds.
    Digest(Digest),
    /// Announces the newest packets of idle streams, so that receivers can detect their loss.
    Tail(Digest),
    /// A request to retransmit missing packets.
    Solicit(Solicit),
    /// A member's signed statement of its key, address and region, not yet verified.
    Record(UnverifiedRecord),
    /// A request for these members' signed records of key, address and region.
    WhoIs(Vec<MemberId>),
    /// Checksums for each level of the sender's membership table; equal checksums mean equal rows.
    TableDigest(TableDigest),
    /// Lists the rows that the sender holds at one level of the membership table.
    Inventory(Inventory),
    /// A request for membership table rows that the sender lacks.
    Want(Want),
    /// A membership table row, not yet verified.
    Row(UnverifiedRow<'a>),
    /// A liveness probe, with an id that the reply echoes.
    Probe(u64),
    /// The reply to a liveness probe, with that probe's id.
    Answer(u64),
    /// A request to probe an agent or a zone, which the sender suspects.
    Doubt(RowKey),
    /// Reports that one agent has failed, not yet verified.
    Accusations(Verdict),
    /// Asks whether the receiver has an object.
    Seek(ObjectName),
    /// Reports that the sender has the object.
    Have(ObjectName),
    /// A request for pieces of an object.
    Ask(Ask),
    /// A piece of an object, unverified.
    Piece(PieceRef<'a>),
    /// A member's certificates, unverified.
    Certificate(Chain),
    /// A request for these members' certificates.
    Whose(Vec<MemberId>),
    /// A request for the group key of an epoch (key generation), not yet verified.
    KeyAsk(KeyAsk),
    /// The group key of an epoch (key generation), in reply to a request.
    KeyGive(KeyGive),
    /// The port to which replies to the datagram's subsequent frames should be sent.
    ReplyPort(ReplyPort),
    /// A reachability request: asks how the sender can be reached over the network.
    PathQuestion(PathQuestion),
    /// The reply to a reachability request.
    PathAnswer(PathAnswer),
    /// A request for the topic names that belong to these ids.
    WhatTopic(Vec<TopicId>),
    /// A topic's name, for a member that knows only its id.
    Topic(&'a str),
    /// The sender's clock reading, sent with a probe reply to detect clock skew.
    Time(TimeReport),
    /// Asks a receiver of the sender's packets whether it keeps up.
    PaceAsk(PaceAsk),
    /// A receiver's flow control feedback: whether it keeps up with the sender.
    PaceTell(PaceReport),
    /// A message of the distributed query protocol.
    Query(Message),
    /// One of the two conflicting signed items that prove that a member equivocated.
    Exhibit(ExhibitRef<'a>),
    /// Members for which the sender holds or requests proofs of equivocation.
    Proven(Proven),
}

impl<'a> Frame<'a> {
    /// Reads the next frame; `None` at the end.
    ///
    /// # Errors
    /// The frame does not parse.
    pub fn next(reader: &mut Reader<'a>) -> Option<Result<Self, Reject>> {
        if *reader.rest().first()? > LAST_TYPE {
            return Some(types::split(reader).map(|_| Self::Unknown).or(Err(Reject::Malformed)));
        }
        Some(types::Frame::next(reader)?.map(Self::of))
    }

    /// Appends the frame's wire encoding to `buffer`. Writes nothing for an unknown frame type.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.clone().into_complete().encode(buffer);
    }
}
