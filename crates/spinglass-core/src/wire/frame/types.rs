//! Every type of frame: its number, and the type of its body.

use alloc::vec::Vec;

use super::{ReplyPort, TimeReport, WHAT_TOPIC_MAX, WHO_IS_MAX, put, put_exhibit, put_proven};
use crate::crypto::identity::Chain;
use crate::event::Reject;
use crate::id::{MemberId, TopicId};
use crate::interest::pattern::TEXT_BYTES_MAX;
use crate::wire::jumbo::MtuFrame;
use crate::wire::members::accusation::Verdict;
use crate::wire::members::path::{PathAnswer, PathQuestion};
use crate::wire::members::record::UnverifiedRecord;
use crate::wire::multicast::digest::{Digest, Solicit};
use crate::wire::multicast::fragment::Fragment;
use crate::wire::multicast::history::HistoryMessage;
use crate::wire::multicast::pace::{PaceAsk, PaceReport};
use crate::wire::multicast::packet::PacketRef;
use crate::wire::multicast::position::Position;
use crate::wire::security::exhibit::{Body, ExhibitRef, Proven};
use crate::wire::security::keys::{KeyAsk, KeyGive};
use crate::wire::table::gossip::{Inventory, TableDigest, Want};
use crate::wire::table::listing::{Cursor, Page};
use crate::wire::table::lost::LostRequest;
use crate::wire::table::object::{self, Ask, PieceRef};
use crate::wire::table::object_name::ObjectName;
use crate::wire::table::query::{self, Message};
use crate::wire::table::row::{RowKey, UnverifiedRow};
use crate::wire::transport::{Ack, AckRequest};
use crate::wire::unicast::{SignedDirect, SignedSignal};
use crate::wire::{Malformed, Put, Reader, are_disjoint};

/// Generates the [`Frame`] enum from a table. Each row gives a type code's name and value, the
/// variant, and the body's type, optionally with a custom parser. `others` lists the variants that
/// do not fit this form.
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
        $(pub(crate) const $number: u8 = $value;)*
        /// The wire type codes of all frames declared in the macro's `rows` table.
        const ROWS: &[u8] = &[$($value),*];

        /// One parsed protocol message from a decrypted datagram.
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

            /// Appends the frame's wire encoding to `buffer`. Frames of unknown type write nothing.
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
        /// A newly published packet in its initial multicast.
        SPREAD = 1: Spread(PacketRef<'a>),
        /// A packet retransmitted to a member that missed it.
        REPAIR = 2: Repair(PacketRef<'a>),
        /// A gossip digest that lists the packets that the sender holds.
        DIGEST = 3: Digest(Digest),
        /// Announces the newest packets of streams that have gone idle, so that receivers can
        /// detect losses at the end.
        TAIL = 4: Tail(Digest),
        /// A request to retransmit missing packets.
        SOLICIT = 5: Solicit(Solicit),
        /// A member's signed statement of its key, address and region, not yet verified.
        RECORD = 6: Record(UnverifiedRecord) by parse_record,
        /// A request for the signed member records (key, address and region) of the listed members.
        WHO_IS = 7: WhoIs(Vec<MemberId>),
        /// Hashes of each zone table that the sender holds. Equal hashes mean equal rows.
        TABLE_DIGEST = 9: TableDigest(TableDigest),
        /// The keys and versions of the rows that the sender holds in part of a zone's table.
        INVENTORY = 10: Inventory(Inventory),
        /// A request for the membership table rows with the listed keys.
        WANT = 11: Want(Want),
        /// A signed membership table row, not yet verified.
        ROW = 12: Row(UnverifiedRow<'a>),
        /// Asks whether the receiver is alive, with a number of the sender's choice.
        PROBE = 13: Probe(u64),
        /// The reply to a liveness probe, which echoes the probe's number.
        ANSWER = 14: Answer(u64),
        /// A request to probe an agent or a zone, which the sender suspects.
        DOUBT = 15: Doubt(RowKey),
        /// Observers' reports that one agent is unresponsive, not yet verified.
        ACCUSATIONS = 16: Accusations(Verdict),
        /// Asks whether the receiver has the named object available for download.
        SEEK = 24: Seek(ObjectName) by object::parse_name,
        /// Reports that the sender has the named object available for download.
        HAVE = 25: Have(ObjectName) by object::parse_name,
        /// A request for chunks of an object that the sender is downloading.
        ASK = 26: Ask(Ask),
        /// One chunk of an object being downloaded, not yet verified.
        PIECE = 27: Piece(PieceRef<'a>),
        /// A member's certificates, unverified.
        CERTIFICATE = 29: Certificate(Chain),
        /// A request for these members' certificates.
        WHOSE = 30: Whose(Vec<MemberId>),
        /// A signed request for one generation (epoch) of the group key, not yet verified.
        KEY_ASK = 31: KeyAsk(KeyAsk),
        /// Delivers the requested generation (epoch) of the group key.
        KEY_GIVE = 32: KeyGive(KeyGive),
        /// Names the UDP port to which replies to the datagram's remaining frames should be sent.
        REPLY_PORT = 34: ReplyPort(ReplyPort),
        /// A connectivity check that asks how the sender can be reached over the network.
        PATH_QUESTION = 38: PathQuestion(PathQuestion),
        /// The reply to a connectivity check (`PathQuestion`).
        PATH_ANSWER = 39: PathAnswer(PathAnswer),
        /// A request to resolve the listed topic ids to topic names.
        WHAT_TOPIC = 40: WhatTopic(Vec<TopicId>),
        /// A topic's name, from which the receiver can derive its id.
        TOPIC = 41: Topic(&'a str),
        /// The sender's wall-clock time, attached to a probe reply for estimating clock skew.
        TIME = 42: Time(TimeReport),
        /// Asks a receiver of the sender's packets whether it keeps up.
        PACE_ASK = 43: PaceAsk(PaceAsk),
        /// A receiver's flow-control reply, which reports whether it keeps up with the publisher.
        PACE_REPORT = 44: PaceTell(PaceReport),
        /// A signed unicast payload from the embedding application for one member, not yet
        /// verified.
        DIRECT = 49: Direct(SignedDirect<'a>),
        /// A joining agent's request for the page of live table rows that starts at this cursor.
        LIST = 50: List(Cursor),
        /// The keys of the table rows sent in reply to a `List` request.
        PAGE = 51: Page(Page),
        /// Asks the receiver to acknowledge how many bytes it has received, for congestion control.
        ACK_REQUEST = 52: AckRequest(AckRequest),
        /// A congestion-control acknowledgment, which reports the bytes received.
        ACK = 53: Ack(Ack),
        /// An unsigned unicast payload for one member, which the embedding application must
        /// authenticate itself.
        UNSIGNED = 54: Unsigned(&'a [u8]),
        /// A newly published multicast packet that the receiver must not forward within its region.
        SPREAD_TO_LEAF = 55: SpreadToLeaf(PacketRef<'a>),
        /// A newly published packet that the receiver forwards to its siblings in the multicast
        /// tree, as well as to its children.
        SPREAD_TO_SUBSTITUTE = 56: SpreadToSubstitute(PacketRef<'a>),
        /// One fragment of a batch of consecutive new packets, which are sent without per-packet
        /// proofs.
        FRAGMENT = 57: Fragment(Fragment<'a>),
        /// A newly published packet that the receiver forwards to its children in the multicast
        /// tree, and to the siblings ordered after it.
        SPREAD_TO_ASSISTANT = 58: SpreadToAssistant(PacketRef<'a>),
        /// A signed signalling message from the embedding application about network paths to a
        /// peer, not yet verified.
        SIGNAL = 60: Signal(SignedSignal<'a>),
        /// A request for the rows of lost zones.
        LOST_REQUEST = 62: LostRequest(LostRequest),
        /// The last row of a lost zone, or the tombstone that has removed one, not yet verified.
        LOST_ROW = 63: LostRow(UnverifiedRow<'a>),
        /// A publisher's offer of its history to one subscriber.
        HISTORY = 64: History(HistoryMessage),
    }
    others {
        /// A fleet query, its acknowledgment, a fragment of its response, or a request for
        /// fragments.
        Query(Message),
        /// A discovery announcement that makes the sender known to its receivers. It is never
        /// answered.
        Announce,
        /// One of two conflicting signed statements that together prove that a member equivocated.
        Exhibit(ExhibitRef<'a>),
        /// Lists the members against which the sender holds, or requests, proofs of equivocation.
        Proven(Proven),
        /// A request for the sequence number that a stream had reached at an earlier time, or the
        /// reply to it.
        Position(Position),
        /// A probe for jumbo datagrams, or its acknowledgment.
        Mtu(MtuFrame),
        /// A frame type or row kind from a newer protocol version, which the receiver skips.
        Unknown,
    }
}

// The types of the other frames; those of queries are 20 to 23.
const ANNOUNCE: u8 = 28;
/// The type code of a frame that holds one of two conflicting packets which prove equivocation.
pub(super) const EXHIBIT: u8 = 36;
/// The type code of a frame that holds a table row as evidence of equivocation, or a list of proven
/// equivocators.
pub(super) const PROVEN: u8 = 37;
pub(crate) const POSITION_REQUEST: u8 = 45;
pub(crate) const POSITION_RESPONSE: u8 = 46;
pub(crate) const MTU_PROBE: u8 = 47;
pub(crate) const MTU_ACK: u8 = 48;

/// The frame type codes that are parsed by hand rather than through the `frames!` table.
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
        let (kind, body) = split(reader)?;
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
            POSITION_REQUEST | POSITION_RESPONSE => Self::Position(Position::parse(kind, body)?),
            MTU_PROBE | MTU_ACK => Self::Mtu(MtuFrame::parse(kind, body)?),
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
            Self::Position(position) => position.encode(buffer),
            Self::Mtu(frame) => frame.encode(buffer),
            _ => (),
        }
    }
}

/// Reads the next frame's type and body.
pub(crate) fn split<'a>(reader: &mut Reader<'a>) -> Result<(u8, &'a [u8]), Malformed> {
    let (kind, length) = (reader.u8()?, reader.u16()?);
    Ok((kind, reader.bytes(length.into())?))
}

/// Wire encoding for frame bodies that consist of one simple value, such as a number or a list of
/// ids.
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

impl<'a> Plain<'a> for &'a [u8] {
    fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        Ok(body)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(self);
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

/// Encodes a frame body as a sequence of at most [`WHO_IS_MAX`] member ids.
impl Plain<'_> for Vec<MemberId> {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        parse_names(body, WHO_IS_MAX, MemberId)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        for member in self.iter().take(WHO_IS_MAX) {
            buffer.put(&member.0);
        }
    }
}

/// Encodes a frame body as a sequence of at most [`WHAT_TOPIC_MAX`] topic ids.
impl Plain<'_> for Vec<TopicId> {
    fn parse(body: &[u8]) -> Result<Self, Malformed> {
        parse_names(body, WHAT_TOPIC_MAX, TopicId)
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        for topic in self.iter().take(WHAT_TOPIC_MAX) {
            buffer.put(&topic.0);
        }
    }
}

/// Encodes a frame body as a non-empty topic name in UTF-8.
impl<'a> Plain<'a> for &'a str {
    fn parse(body: &'a [u8]) -> Result<Self, Malformed> {
        let text = core::str::from_utf8(body).map_err(|_| Malformed)?;
        if text.is_empty() || text.len() > TEXT_BYTES_MAX { Err(Malformed) } else { Ok(text) }
    }

    fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put(self.as_bytes());
    }
}

/// Parses all of `body` as a sequence of `N`-byte ids, and fails if there are more than `most`.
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

impl Frame<'_> {
    /// Whether congestion control accounts for a datagram with this frame as gossip.
    pub(crate) const fn is_gossip(&self) -> bool {
        use Frame::{Digest, Row, Solicit, TableDigest, Tail};
        matches!(self, Digest(_) | Tail(_) | Solicit(_) | TableDigest(_) | Row(_))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_frames_of_random_bytes_encode_back_to_the_same_bytes() {
        let (mut rng, mut accepted) = (crate::Prng::new(1), [0; 5]);
        for _ in 0..100_000 {
            let (offset, length) = (rng.index(5), rng.index(100));
            let (mut bytes, mut again) = (Vec::new(), Vec::new());
            let body: Vec<u8> = (0..length).map(|_| rng.index(256) as u8).collect();
            put(POSITION_REQUEST + offset as u8, &mut bytes, |buffer| buffer.put(&body));
            if let Some(Ok(frame)) = Frame::next(&mut Reader::new(&bytes)) {
                frame.encode(&mut again);
                assert_eq!(again, bytes);
                for count in accepted.iter_mut().skip(offset).take(1) {
                    *count += 1;
                }
            }
        }
        // A probe is longer than these bodies.
        assert_eq!(accepted.map(|count| count > 100), [true, true, false, true, true]);
    }

    /// Newer agents may send unknown kinds of frames and rows. The parser must skip those and still
    /// read the rest of the datagram.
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
