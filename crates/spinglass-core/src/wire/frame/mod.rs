//! Frames: the contents of an opened datagram.
//!
//! `type u8 | length u16 | body`, one after the other. A frame of an unknown type is skipped, so
//! that a group can be upgraded member by member; a known one that does not parse makes the rest of
//! its datagram malformed.

pub(crate) mod types;

use alloc::vec::Vec;
use core::num::NonZeroU16;

pub use self::types::Frame;
use self::types::{
    CERTIFICATE, DIGEST, EXHIBIT, FRAGMENT, PIECE, PROVEN, RECORD, REPAIR, ROW, SPREAD,
    SPREAD_TO_ASSISTANT, SPREAD_TO_LEAF, SPREAD_TO_SUBSTITUTE, TAIL,
};
use super::members::record::RECORDS_PER_DATAGRAM;
use super::multicast::fragment::Fragment;
use super::multicast::packet::PacketRef;
use crate::crypto::identity::Chain;
use crate::wire::{Malformed, Put as _, Reader};

/// The size of a frame's header, in bytes.
pub const FRAME_HEADER_BYTES: usize = 3;
/// The overhead in bytes that a datagram adds to its packet: link header, authentication tag and
/// frame header.
pub(crate) const ENVELOPE_BYTES: usize = super::link::OVERHEAD_BYTES + FRAME_HEADER_BYTES;
/// Maximum number of topic ids in one request to resolve ids to topic names.
pub(crate) const WHAT_TOPIC_MAX: usize = 16;
/// Maximum number of member ids in one request for those members' signed records or certificates.
pub(crate) const WHO_IS_MAX: usize = 16;

// --- frames whose bodies are written in place, at the moment of sending

/// Whether a frame carries a packet's initial multicast or a retransmission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PacketKind {
    /// A new packet in its initial multicast to subscribers.
    Spread,
    /// A packet retransmitted to a member that missed it.
    Repair,
}

/// Specifies to which members of its region the receiver of a new packet must forward it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// The receiver forwards to its children in the packet's tree.
    #[default]
    Forwarder = 0,
    /// The receiver does not forward the packet within its region, because another member does so
    /// in its place.
    Leaf = 1,
    /// The receiver forwards to its children and its siblings, in place of their parent.
    Substitute = 2,
    /// The receiver forwards to its children and its later siblings, so that their parent has less
    /// work.
    Assistant = 3,
}

/// Appends a frame that holds the encoded multicast `packet` to `buffer`.
pub fn put_packet(kind: PacketKind, packet: &[u8], buffer: &mut Vec<u8>) {
    put_packet_with(kind, Role::Forwarder, buffer, |buffer| buffer.put(packet));
}

/// A frame that carries a stream's data.
#[derive(Debug)]
pub(crate) enum Data<'a> {
    Packet(PacketRef<'a>, PacketKind, Role),
    Fragment(Fragment<'a>),
}

/// Parses a datagram's payload that consists of exactly one new packet or fragment. Returns `None`
/// for anything else.
pub(crate) fn sole_data(frames: &[u8]) -> Option<Data<'_>> {
    let mut reader = Reader::new(frames);
    let (kind, length, body) = (reader.u8().ok()?, reader.u16().ok()?, reader.rest());
    let role = match kind {
        _ if body.len() != usize::from(length) => return None,
        FRAGMENT => return Fragment::parse(body).ok().map(Data::Fragment),
        SPREAD => Role::Forwarder,
        SPREAD_TO_LEAF => Role::Leaf,
        SPREAD_TO_SUBSTITUTE => Role::Substitute,
        SPREAD_TO_ASSISTANT => Role::Assistant,
        _ => return None,
    };
    Some(Data::Packet(PacketRef::parse(body).ok()?, PacketKind::Spread, role))
}

/// Appends a frame that holds a multicast packet, which the closure `body` writes.
pub(crate) fn put_packet_with(
    kind: PacketKind,
    role: Role,
    buffer: &mut Vec<u8>,
    body: impl FnOnce(&mut Vec<u8>),
) {
    let kind = match (kind, role) {
        (PacketKind::Spread, Role::Forwarder) => SPREAD,
        (PacketKind::Spread, Role::Leaf) => SPREAD_TO_LEAF,
        (PacketKind::Spread, Role::Substitute) => SPREAD_TO_SUBSTITUTE,
        (PacketKind::Spread, Role::Assistant) => SPREAD_TO_ASSISTANT,
        (PacketKind::Repair, _) => REPAIR,
    };
    put(kind, buffer, body);
}

/// Appends a frame that lists held packets, with its body written by `body`. `is_tail` marks it as
/// announcing the newest packets of idle streams.
pub fn put_digest(is_tail: bool, buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(if is_tail { TAIL } else { DIGEST }, buffer, body);
}

/// Appends a frame that holds a member's signed record (key, address and region), which `record`
/// writes.
pub fn put_record(record: impl FnOnce(&mut Vec<u8>), buffer: &mut Vec<u8>) {
    put(RECORD, buffer, record);
}

/// Appends a frame that holds a membership table row, exactly as its publisher signed it.
pub fn put_row(row: &[u8], buffer: &mut Vec<u8>) {
    put(ROW, buffer, |buffer| buffer.put(row));
}

/// Appends a frame that holds a member's certificate chain.
pub fn put_certificate(chain: &Chain, buffer: &mut Vec<u8>) {
    put(CERTIFICATE, buffer, |buffer| chain.encode(buffer));
}

/// Appends a frame that holds one chunk of an object transfer, which the closure `body` writes.
pub fn put_piece(buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(PIECE, buffer, body);
}

/// Appends a frame that holds one of two conflicting packets which prove equivocation. `body`
/// writes the packet.
pub fn put_exhibit(buffer: &mut Vec<u8>, body: impl FnOnce(&mut Vec<u8>)) {
    put(EXHIBIT, buffer, body);
}

/// Appends a frame that holds either a table row as evidence of equivocation, or a list of proven
/// equivocators. `body` writes the content.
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

/// A member's request that replies go to another port of its host, as a defence against flooding
/// (Badishi, Keidar and Sasson, DSN 2004). An attacker cannot target that port, since it appears
/// only in encrypted datagrams and soon changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplyPort {
    /// The UDP port on the requester's host to which replies should be sent.
    pub port: NonZeroU16,
    /// Whether the requester already has the receiver's member record. If not, replies must include
    /// it.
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

/// The uncorrected wall-clock time that a host reports when it answers a probe, used to estimate
/// clock skew.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeReport {
    /// The id of the probe that this time report answers.
    pub number: u64,
    /// The responder's wall-clock time, in milliseconds since the Unix epoch.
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

/// Asserts that a full batch of member records fits in a default-size datagram, with its header and
/// authentication tag.
const _: () = assert!(
    RECORDS_PER_DATAGRAM * (crate::wire::members::record::RECORD_BYTES_MAX + 3) <= 1200 - 60
);
