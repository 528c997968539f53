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

/// The highest type of frame that has a variant here.
const LAST_TYPE: u8 = 44;

/// Defines [`Frame`], whose variants have namesakes in the complete type.
macro_rules! frames {
    ($($(#[$doc:meta])* $name:ident($body:ty),)*) => {
        /// A frame.
        #[derive(Debug, Clone)]
        pub enum Frame<'a> {
            $($(#[$doc])* $name($body),)*
            /// Announces the sender to all that receive it; never answered.
            Announce,
            /// A frame, or a kind of row, of a later version.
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
    /// A new packet, on its way to all members.
    Spread(PacketRef<'a>),
    /// A packet that its receiver lacked.
    Repair(PacketRef<'a>),
    /// The packets that the sender of the datagram holds.
    Digest(Digest),
    /// A digest of streams that went quiet.
    Tail(Digest),
    /// A request for packets.
    Solicit(Solicit),
    /// A member's record.
    Record(UnverifiedRecord),
    /// A request for these members' records.
    WhoIs(Vec<MemberId>),
    /// Numbers for each level of the sender's table; equal ones mean equal rows.
    TableDigest(TableDigest),
    /// The sender's rows of one level.
    Inventory(Inventory),
    /// A request for rows.
    Want(Want),
    /// A row.
    Row(UnverifiedRow<'a>),
    /// Asks whether the receiver is alive, with a number of the sender's choice.
    Probe(u64),
    /// Answers a probe by its number.
    Answer(u64),
    /// A request to probe an agent or a zone, which the sender suspects.
    Doubt(RowKey),
    /// Accusations of one agent, unverified.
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
    /// A request for an epoch's key, unverified.
    KeyAsk(KeyAsk),
    /// The epoch's key.
    KeyGive(KeyGive),
    /// The port for answers to the frames that follow in the datagram.
    ReplyPort(ReplyPort),
    /// Asks how the sender is reached.
    PathQuestion(PathQuestion),
    /// The answer to a path question.
    PathAnswer(PathAnswer),
    /// A request for these topics' texts.
    WhatTopic(Vec<TopicId>),
    /// A topic's text.
    Topic(&'a str),
    /// The time of the host that answers a probe.
    Time(TimeReport),
    /// Asks a receiver of the sender's packets whether it keeps up.
    PaceAsk(PaceAsk),
    /// The answer to a request for pace feedback.
    PaceTell(PaceReport),
    /// A message about a query.
    Query(Message),
    /// Half of a proof that a member equivocated.
    Exhibit(ExhibitRef<'a>),
    /// Members against which the sender holds proofs, or asks for them.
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

    /// Appends the frame as it was read; nothing for an unknown one.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        self.clone().into_complete().encode(buffer);
    }
}
