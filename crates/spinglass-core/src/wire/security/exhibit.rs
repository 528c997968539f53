//! Exhibits, which are halves of proofs, and messages about whole proofs.
//!
//! ```text
//!  exhibit of a packet   the packet, with its proof
//!  proven                kind u8: 0 | a row
//!                        kind u8: 1 proofs held, 2 proofs asked for | 1 to 8 members of 16 bytes
//! ```

use alloc::sync::Arc;
use alloc::vec::Vec;

use bytes::Bytes;

use crate::event::Offence;
use crate::id::{MemberId, StreamId};
use crate::wire::frame::{self, FRAME_HEADER_BYTES};
use crate::wire::multicast::packet::PacketRef;
use crate::wire::table::row::{Kind, TableRow, UnverifiedRow, Version};
use crate::wire::{Malformed, Put, Reader};

/// Maximum number of proven equivocators listed in one frame: 128 bytes beside a digest.
pub(crate) const PROVEN_MAX: usize = 8;
/// The maximum size in bytes of a frame that lists proven equivocators.
pub(crate) const PROVEN_BYTES_MAX: usize = FRAME_HEADER_BYTES + 1 + 16 * PROVEN_MAX;

const ROW: u8 = 0;
const PROVEN: u8 = 1;
const PROVE: u8 = 2;
const SIGNATURE_BYTES: usize = 64;

/// One of the two conflicting signed items that prove equivocation, as received: its signature has
/// not been checked.
#[derive(Debug, Clone)]
pub enum ExhibitRef<'a> {
    /// A packet said to conflict with another of the same stream and sequence number.
    Packet(PacketRef<'a>),
    /// An agent's table row said to conflict with another of the same version.
    Row(UnverifiedRow<'a>),
}

/// A list of members for which the sender holds or requests proofs of equivocation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proven {
    /// Whether the sender requests the proofs of equivocation, rather than advertising that it
    /// holds them.
    pub is_question: bool,
    /// The members that the proofs of equivocation are against.
    pub members: Vec<MemberId>,
}

/// The parsed body of a frame about equivocation: a conflicting table row, or a list of members.
#[derive(Debug, Clone)]
pub(crate) enum Body<'a> {
    Exhibit(ExhibitRef<'a>),
    Proven(Proven),
}

impl<'a> Body<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Result<Self, Malformed> {
        let mut reader = Reader::new(bytes);
        let kind = reader.u8()?;
        if kind == ROW {
            let row = UnverifiedRow::parse(reader.rest())?;
            let is_agent = row.kind() == Kind::Agent;
            return is_agent.then_some(Self::Exhibit(ExhibitRef::Row(row))).ok_or(Malformed);
        }
        let mut members = Vec::new();
        while !reader.is_empty() {
            members.push(MemberId(reader.array()?));
        }
        let is_question = match kind {
            PROVEN => false,
            PROVE => true,
            _ => return Err(Malformed),
        };
        let some = (1..=PROVEN_MAX).contains(&members.len());
        some.then_some(Self::Proven(Proven { is_question, members })).ok_or(Malformed)
    }
}

impl ExhibitRef<'_> {
    /// Appends the conflicting packet or table row to `buffer` as a frame body.
    pub(crate) fn encode(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Packet(packet) => buffer.put(packet.bytes),
            Self::Row(row) => {
                buffer.put_u8(ROW);
                row.encode(buffer);
            }
        }
    }
}

impl Proven {
    /// Appends the wire encoding to `buffer`: whether this is a request, then the member ids.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(if self.is_question { PROVE } else { PROVEN });
        for member in self.members.iter().take(PROVEN_MAX) {
            buffer.put(&member.0);
        }
    }
}

/// A packet or table row with a verified signature, as one half of a proof of equivocation.
#[derive(Debug, Clone)]
pub(crate) enum Exhibit {
    Packet { stream: StreamId, sequence: u64, leaf: usize, bytes: Bytes },
    Row(Arc<TableRow>),
}

/// A packet sequence number or table row version, under which an honest member signs only one item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Number {
    Packet(StreamId, u64),
    Row(MemberId, Version),
}

impl Exhibit {
    /// Wraps a verified packet as one half of an equivocation proof; `bytes` is an owned copy of
    /// it.
    pub(crate) fn of_packet(packet: &PacketRef<'_>, bytes: Bytes) -> Self {
        let (stream, sequence) = (packet.header.stream, packet.header.sequence.0);
        Self::Packet { stream, sequence, leaf: packet.content_end(), bytes }
    }

    /// The member that signed this packet or table row.
    pub(crate) fn member(&self) -> MemberId {
        match self {
            Self::Packet { stream, .. } => stream.sender,
            Self::Row(row) => row.member(),
        }
    }

    pub(crate) const fn offence(&self) -> Offence {
        match self {
            Self::Packet { .. } => Offence::TwoPackets,
            Self::Row(_) => Offence::TwoRows,
        }
    }

    pub(crate) fn number(&self) -> Number {
        match self {
            Self::Packet { stream, sequence, .. } => Number::Packet(*stream, *sequence),
            Self::Row(row) => Number::Row(row.member(), row.version()),
        }
    }

    /// The signed bytes, without the signature: the same bytes may have several signatures.
    pub(crate) fn said(&self) -> &[u8] {
        match self {
            Self::Packet { leaf, bytes, .. } => bytes.get(..*leaf).unwrap_or(bytes),
            Self::Row(row) => {
                let bytes = row.encoded();
                bytes.split_last_chunk::<SIGNATURE_BYTES>().map_or(bytes, |(body, _)| body)
            }
        }
    }

    /// The size in bytes of the frame that carries this half of an equivocation proof.
    pub(crate) fn frame_bytes(&self) -> usize {
        FRAME_HEADER_BYTES
            + match self {
                Self::Packet { bytes, .. } => bytes.len(),
                Self::Row(row) => 1 + row.encoded().len(),
            }
    }

    /// Appends a frame with this half of an equivocation proof to `buffer`.
    pub(crate) fn put(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Packet { bytes, .. } => frame::put_exhibit(buffer, |buffer| buffer.put(bytes)),
            Self::Row(row) => frame::put_proven(buffer, |buffer| {
                buffer.put_u8(ROW);
                buffer.put(row.encoded());
            }),
        }
    }
}
