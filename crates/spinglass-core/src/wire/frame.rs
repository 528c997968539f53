//! Frames: the contents of an opened datagram.
//!
//! `type u8 | length u16 | body`, one after the other. A frame of an unknown type is skipped, so
//! that a group can be upgraded member by member; a known one that does not parse makes the rest of
//! its datagram malformed.
//!
//! [`Frame`] is released and exhaustive, so it gets no further variant. A new message has its type
//! in `OTHERS`, reads as [`Frame::Unknown`], and is parsed in `Node::on_extension`.

mod released;

use alloc::vec::Vec;
use core::num::NonZeroU16;

pub use released::*;

use crate::event::Reject;
use crate::id::{MemberId, TopicId};
use crate::interest::pattern::TEXT_BYTES_MAX;
use crate::members::detector::Verdict;
use crate::members::path::{PathAnswer, PathQuestion};
use crate::members::{RECORDS_PER_DATAGRAM, UnverifiedRecord};
use crate::multicast::{Digest, PaceAsk, PaceReport, PacketRef, Solicit};
use crate::security::epochs::{KeyAsk, KeyGive};
use crate::security::equivocation::{Body, ExhibitRef, Proven};
use crate::security::identity::Chain;
use crate::table::object::{self, Ask, ObjectName, PieceRef};
use crate::table::query::{self, Message};
use crate::table::{Inventory, RowKey, TableDigest, UnverifiedRow, Want};
use crate::wire::{Malformed, Put, Reader, are_disjoint};

/// Bytes before a frame's body.
pub const FRAME_HEADER_BYTES: usize = 3;
/// Maximum number of topics in a request for texts.
pub const WHAT_TOPIC_MAX: usize = 16;
/// Maximum number of members in a request for records.
pub const WHO_IS_MAX: usize = 16;

/// Defines [`Frame`] by a table. Each row has the type's constant and number, the variant, and the
/// type of the body, which parses itself unless the row names a function for that. `others` are
/// variants that do not fit a row.
macro_rules! frames {
    (@parse $body:ty) => { <$body>::parse };
    (@parse $body:ty, $parse:path) => { $parse };
    (
        rows {
            $(
                $(#[$doc:meta])*
                $number:ident = $value:literal: $name:ident($body:ty) $(by $parse:path)?,
            )*
        }
        others { $($others:tt)* }
    ) => {
        $(const $number: u8 = $value;)*
        /// The types in the table.
        const ROWS: &[u8] = &[$($value),*];

        /// A frame.
        #[derive(Debug, Clone)]
        pub enum Frame<'a> {
            $($(#[$doc])* $name($body),)*
            $($others)*
        }

        impl<'a> Frame<'a> {
            /// Parses a frame's body.
            fn of(kind: u8, body: &'a [u8]) -> Result<Self, Malformed> {
                match kind {
                    $($number => Ok(Self::$name(frames!(@parse $body $(, $parse)?)(body)?)),)*
                    kind => Self::of_others(kind, body),
                }
            }

            /// Appends the frame as it was read; nothing for an unknown one.
            pub fn encode(&self, buffer: &mut Vec<u8>) {
                match self {
                    $(Self::$name(body) => put($number, buffer, |buffer| body.encode(buffer)),)*
                    others => others.encode_others(buffer),
                }
            }
        }
    };
}

frames! {
    rows {
        /// A new packet, on its way to all members.
        SPREAD = 1: Spread(PacketRef<'a>),
        /// A packet that its receiver lacked.
        REPAIR = 2: Repair(PacketRef<'a>),
        /// The packets that the sender of the datagram holds.
        DIGEST = 3: Digest(Digest),
        /// The same for streams that went quiet.
        TAIL = 4: Tail(Digest),
        /// A request for packets.
        SOLICIT = 5: Solicit(Solicit),
        /// A member's record.
        RECORD = 6: Record(UnverifiedRecord) by parse_record,
        /// A request for these members' records.
        WHO_IS = 7: WhoIs(Vec<MemberId>),
        /// Numbers for each level of the sender's table; equal ones mean equal rows.
        TABLE_DIGEST = 9: TableDigest(TableDigest),
        /// The sender's rows of one level.
        INVENTORY = 10: Inventory(Inventory),
        /// A request for rows.
        WANT = 11: Want(Want),
        /// A row.
        ROW = 12: Row(UnverifiedRow<'a>),
        /// Asks whether the receiver is alive, with a number of the sender's choice.
        PROBE = 13: Probe(u64),
        /// Answers a probe by its number.
        ANSWER = 14: Answer(u64),
        /// A request to probe an agent or a zone, which the sender suspects.
        DOUBT = 15: Doubt(RowKey),
        /// Accusations of one agent, unverified.
        ACCUSATIONS = 16: Accusations(Verdict),
        /// Asks whether the receiver has an object.
        SEEK = 24: Seek(ObjectName) by object::parse_name,
        /// Reports that the sender has the object.
        HAVE = 25: Have(ObjectName) by object::parse_name,
        /// A request for pieces of an object.
        ASK = 26: Ask(Ask),
        /// A piece of an object, unverified.
        PIECE = 27: Piece(PieceRef<'a>),
        /// A member's certificates, unverified.
        CERTIFICATE = 29: Certificate(Chain),
        /// A request for these members' certificates.
        WHOSE = 30: Whose(Vec<MemberId>),
        /// A request for an epoch's key, unverified.
        KEY_ASK = 31: KeyAsk(KeyAsk),
        /// The epoch's key.
        KEY_GIVE = 32: KeyGive(KeyGive),
        /// The port for answers to the frames that follow in the datagram.
        REPLY_PORT = 34: ReplyPort(ReplyPort),
        /// Asks how the sender is reached.
        PATH_QUESTION = 38: PathQuestion(PathQuestion),
        /// The answer to a path question.
        PATH_ANSWER = 39: PathAnswer(PathAnswer),
        /// A request for these topics' texts.
        WHAT_TOPIC = 40: WhatTopic(Vec<TopicId>),
        /// A topic's text.
        TOPIC = 41: Topic(&'a str),
        /// The time of the host that answers a probe.
        TIME = 42: Time(TimeReport),
        /// Asks a receiver of the sender's packets whether it keeps up.
        PACE_ASK = 43: PaceAsk(PaceAsk),
        /// The answer.
        PACE_REPORT = 44: PaceTell(PaceReport),
    }
    others {
        /// A message about a query.
        Query(Message),
        /// Announces the sender to all that receive it; never answered.
        Announce,
        /// Half of a proof that a member equivocated.
        Exhibit(ExhibitRef<'a>),
        /// Members against which the sender holds proofs, or asks for them.
        Proven(Proven),
        /// A frame, or a kind of row, of a later version.
        Unknown,
    }
}

// The types of the other frames; those of queries are 20 to 23.
const ANNOUNCE: u8 = 28;
/// A packet that is half of a proof.
const EXHIBIT: u8 = 36;
/// A row that is half of a proof, or members with proofs.
const PROVEN: u8 = 37;
pub(crate) const POSITION_REQUEST: u8 = 45;
pub(crate) const POSITION_RESPONSE: u8 = 46;
pub(crate) const MTU_PROBE: u8 = 47;
pub(crate) const MTU_ACK: u8 = 48;
pub(crate) const DIRECT: u8 = 49;

/// The types that are not in the table.
const OTHERS: [u8; 11] = [
    query::ASK,
    query::ASK + 1,
    query::ASK + 2,
    query::FETCH,
    ANNOUNCE,
    EXHIBIT,
    PROVEN,
    POSITION_REQUEST,
    POSITION_RESPONSE,
    MTU_PROBE,
    MTU_ACK,
];
const _: () = assert!(are_disjoint(ROWS, &OTHERS), "two frames have one type");

impl<'a> Frame<'a> {
    /// Reads the next frame; `None` at the end.
    ///
    /// # Errors
    /// The frame does not parse.
    pub fn next(reader: &mut Reader<'a>) -> Option<Result<Self, Reject>> {
        if reader.is_empty() {
            return None;
        }
        Some(Self::parse(reader).map_err(|_| Reject::Malformed))
    }

    fn parse(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        let kind = reader.u8()?;
        let length = reader.u16()?;
        let body = reader.bytes(length.into())?;
        // A row of a later version's kind is skipped like a frame of a later version.
        if kind == ROW && UnverifiedRow::is_of_later_kind(body) {
            return Ok(Self::Unknown);
        }
        Self::of(kind, body)
    }

    fn of_others(kind: u8, body: &'a [u8]) -> Result<Self, Malformed> {
        Ok(match kind {
            query::ASK..=query::FETCH => Self::Query(Message::parse(kind, body)?),
            ANNOUNCE if body.is_empty() => Self::Announce,
            ANNOUNCE => return Err(Malformed),
            EXHIBIT => Self::Exhibit(ExhibitRef::Packet(PacketRef::parse(body)?)),
            PROVEN => match Body::parse(body)? {
                Body::Exhibit(exhibit) => Self::Exhibit(exhibit),
                Body::Proven(proven) => Self::Proven(proven),
            },
            _ => Self::Unknown,
        })
    }

    fn encode_others(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Query(message) => put(message.kind(), buffer, |buffer| message.encode(buffer)),
            Self::Announce => put(ANNOUNCE, buffer, |_| ()),
            Self::Exhibit(exhibit @ ExhibitRef::Packet(_)) => {
                put_exhibit(buffer, |buffer| exhibit.encode(buffer));
            }
            Self::Exhibit(exhibit @ ExhibitRef::Row(_)) => {
                put_proven(buffer, |buffer| exhibit.encode(buffer));
            }
            Self::Proven(proven) => put_proven(buffer, |buffer| proven.encode(buffer)),
            _ => (),
        }
    }
}

// --- frames whose bodies are written in place, at the moment of sending

/// The kind of a packet frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PacketKind {
    /// Dissemination.
    Spread,
    /// Repair.
    Repair,
}

/// Appends a packet frame.
pub fn put_packet(kind: PacketKind, packet: &[u8], buffer: &mut Vec<u8>) {
    put_packet_parts(kind, [packet], buffer);
}

/// The packet of a datagram that has no other frame, unless it is a repair.
pub(crate) fn sole_packet(frames: &[u8]) -> Option<PacketRef<'_>> {
    let mut reader = Reader::new(frames);
    let (kind, length, body) = (reader.u8().ok()?, reader.u16().ok()?, reader.rest());
    if kind == SPREAD && body.len() == length.into() { PacketRef::parse(body).ok() } else { None }
}

/// Appends the frame of a packet that is stored in parts.
pub(crate) fn put_packet_parts<const N: usize>(
    kind: PacketKind,
    parts: [&[u8]; N],
    buffer: &mut Vec<u8>,
) {
    let kind = match kind {
        PacketKind::Spread => SPREAD,
        PacketKind::Repair => REPAIR,
    };
    put(kind, buffer, |buffer| parts.into_iter().for_each(|part| buffer.put(part)));
}

/// Appends a digest or tail frame, whose body `body` writes.
pub fn put_digest(is_tail: bool, buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(if is_tail { TAIL } else { DIGEST }, buffer, body);
}

/// Appends a record frame, whose body `record` writes.
pub fn put_record(record: impl FnOnce(&mut Vec<u8>), buffer: &mut Vec<u8>) {
    put(RECORD, buffer, record);
}

/// Appends a row, as its issuer signed it.
pub fn put_row(row: &[u8], buffer: &mut Vec<u8>) {
    put(ROW, buffer, |buffer| buffer.put(row));
}

/// Appends a member's certificates.
pub fn put_certificate(chain: &Chain, buffer: &mut Vec<u8>) {
    put(CERTIFICATE, buffer, |buffer| chain.encode(buffer));
}

/// Appends a piece of an object, which `body` writes.
pub fn put_piece(buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(PIECE, buffer, body);
}

/// Appends a packet that is half of a proof, which `body` writes.
pub fn put_exhibit(buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(EXHIBIT, buffer, body);
}

/// Appends a row that is half of a proof, or a list of members, which `body` writes.
pub fn put_proven(buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(PROVEN, buffer, body);
}

pub(crate) fn put(kind: u8, buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    buffer.put_u8(kind);
    let length_at = buffer.len();
    buffer.put_u16(0);
    body(buffer);
    let length = buffer.len() - length_at - 2;
    let length = u16::try_from(length).expect("no frame is longer than a datagram");
    for (byte, value) in buffer.iter_mut().skip(length_at).zip(length.to_le_bytes()) {
        *byte = value;
    }
}

// --- bodies that belong to no sub-protocol

/// A member's request to send the answers to another port of its host (Badishi, Keidar and Sasson,
/// DSN 2004). An attacker that floods the well-known port can't flood this one: only sealed
/// datagrams name it, and it soon changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplyPort {
    /// The port.
    pub port: NonZeroU16,
    /// Whether the member has met the receiver; if not, the answers must introduce the receiver.
    pub has_met: bool,
}

impl ReplyPort {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let port = NonZeroU16::new(reader.u16()?).ok_or(Malformed)?;
        let has_met = match reader.u8()? {
            0 => false,
            1 => true,
            _ => return Err(Malformed),
        };
        if reader.is_empty() { Ok(Self { port, has_met }) } else { Err(Malformed) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u16(self.port.get());
        buffer.put_u8(u8::from(self.has_met));
    }
}

/// The time of the host that answers a probe, uncorrected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeReport {
    /// The probe's number.
    pub number: u64,
    /// In milliseconds since the Unix epoch.
    pub wall_ms: u64,
}

impl TimeReport {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let report = Self { number: reader.u64()?, wall_ms: reader.u64()? };
        if reader.is_empty() { Ok(report) } else { Err(Malformed) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(self.number);
        buffer.put_u64(self.wall_ms);
    }
}

/// Bodies that are a plain value.
trait Plain<'a>: Sized {
    fn parse(body: &'a [u8]) -> Result<Self, Malformed>;
    fn encode(&self, buffer: &mut Vec<u8>);
}

impl Plain<'_> for u64 {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(body);
        let number = reader.u64()?;
        if reader.is_empty() { Ok(number) } else { Err(Malformed) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u64(*self);
    }
}

impl Plain<'_> for RowKey {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        u64::parse(body).map(Self)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        self.0.encode(buffer);
    }
}

/// Members, at most [`WHO_IS_MAX`].
impl Plain<'_> for Vec<MemberId> {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        parse_names(body, WHO_IS_MAX, MemberId)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        self.iter().take(WHO_IS_MAX).for_each(|member| buffer.put(&member.0));
    }
}

/// Topics, at most [`WHAT_TOPIC_MAX`].
impl Plain<'_> for Vec<TopicId> {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        parse_names(body, WHAT_TOPIC_MAX, TopicId)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        self.iter().take(WHAT_TOPIC_MAX).for_each(|topic| buffer.put(&topic.0));
    }
}

/// A topic's text.
impl<'a> Plain<'a> for &'a str {
    fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let text = core::str::from_utf8(body).map_err(|_| Malformed)?;
        if text.is_empty() || text.len() > TEXT_BYTES_MAX { Err(Malformed) } else { Ok(text) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(self.as_bytes());
    }
}

/// Reads names up to the end, at most `most`.
fn parse_names<const N: usize, T>(
    body: &[u8],
    most: usize,
    name: impl Fn([u8; N]) -> T,
) -> Result<Vec<T>, Malformed> {
    let mut reader = Reader::new(body);
    let mut names = Vec::new();
    while !reader.is_empty() {
        names.push(name(reader.array()?));
    }
    if names.len() > most { Err(Malformed) } else { Ok(names) }
}

fn parse_record(body: &[u8]) -> Result<UnverifiedRecord, Malformed> {
    let mut reader = Reader::new(body);
    let record = UnverifiedRecord::parse(&mut reader)?;
    if reader.is_empty() { Ok(record) } else { Err(Malformed) }
}

/// The records sent in one datagram fit the default size, beside its header and tag.
const _: () = assert!(RECORDS_PER_DATAGRAM * (crate::members::RECORD_BYTES_MAX + 3) <= 1200 - 60);

#[doc(hidden)]
#[deprecated(note = "renamed to `TimeReport`")]
pub type TimeTold = TimeReport;

#[cfg(test)]
mod tests {
    use super::*;

    /// Agents of a later version may send kinds of frames and rows that are unknown here. What
    /// follows in the datagram still counts.
    #[test]
    fn frames_and_rows_of_later_versions_are_skipped() {
        let mut datagram = Vec::new();
        put(200, &mut datagram, |body| body.put(b"anything"));
        put(ROW, &mut datagram, |body| body.put(&[4, 1, 2, 3]));
        Frame::Probe(7).encode(&mut datagram);
        let mut reader = Reader::new(&datagram);
        assert!(matches!(Frame::next(&mut reader), Some(Ok(Frame::Unknown))));
        assert!(matches!(Frame::next(&mut reader), Some(Ok(Frame::Unknown))));
        assert!(matches!(Frame::next(&mut reader), Some(Ok(Frame::Probe(7)))));
        assert!(Frame::next(&mut reader).is_none());
    }
}
