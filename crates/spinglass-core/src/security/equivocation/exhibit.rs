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
use crate::multicast::PacketRef;
use crate::table::{Kind, TableRow, UnverifiedRow, Version};
use crate::wire::frame::{self, FRAME_HEADER_BYTES};
use crate::wire::{Malformed, Put, Reader};

/// Maximum number of members in one frame: 128 bytes beside a digest.
pub const PROVEN_MAX: usize = 8;
/// Bytes of the longest frame that lists members.
pub(crate) const PROVEN_BYTES_MAX: usize = FRAME_HEADER_BYTES + 1 + 16 * PROVEN_MAX;

const ROW: u8 = 0;
const PROVEN: u8 = 1;
const PROVE: u8 = 2;
const SIGNATURE_BYTES: usize = 64;

/// Half of a proof as received: its signature has not been checked.
#[derive(Debug, Clone)]
pub enum ExhibitRef<'a> {
    /// A packet.
    Packet(PacketRef<'a>),
    /// An agent's row.
    Row(UnverifiedRow<'a>),
}

/// Members against which proofs are held, or asked for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proven {
    /// Whether this is a request for the proofs.
    pub is_question: bool,
    /// The members.
    pub members: Vec<MemberId>,
}

/// The content of a frame about proofs, other than a packet.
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
    /// Appends the body of the exhibit's frame.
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
    /// Appends the members, and whether it is a request.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.put_u8(if self.is_question { PROVE } else { PROVEN });
        self.members.iter().take(PROVEN_MAX).for_each(|member| buffer.put(&member.0));
    }
}

/// A verified half of a proof.
#[derive(Debug, Clone)]
pub(crate) enum Exhibit {
    Packet { stream: StreamId, sequence: u64, leaf: usize, bytes: Bytes },
    Row(Arc<TableRow>),
}

/// A number that a member may use only once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Number {
    Packet(StreamId, u64),
    Row(MemberId, Version),
}

impl Exhibit {
    /// A packet that was verified, of these bytes.
    pub(crate) fn of_packet(packet: &PacketRef<'_>, bytes: Bytes) -> Self {
        let (stream, sequence) = (packet.header.stream, packet.header.sequence.0);
        Self::Packet { stream, sequence, leaf: packet.content_end(), bytes }
    }

    /// The member that signed the exhibit.
    pub(crate) fn member(&self) -> MemberId {
        match self {
            Self::Packet { stream, .. } => stream.sender,
            Self::Row(row) => row.member(),
        }
    }

    pub(super) const fn offence(&self) -> Offence {
        match self {
            Self::Packet { .. } => Offence::TwoPackets,
            Self::Row(_) => Offence::TwoRows,
        }
    }

    pub(super) fn number(&self) -> Number {
        match self {
            Self::Packet { stream, sequence, .. } => Number::Packet(*stream, *sequence),
            Self::Row(row) => Number::Row(row.member(), row.version()),
        }
    }

    /// The signed bytes, without the signature: the same bytes may have several signatures.
    pub(super) fn said(&self) -> &[u8] {
        match self {
            Self::Packet { leaf, bytes, .. } => bytes.get(..*leaf).unwrap_or(bytes),
            Self::Row(row) => {
                let bytes = row.encoded();
                bytes.split_last_chunk::<SIGNATURE_BYTES>().map_or(bytes, |(body, _)| body)
            }
        }
    }

    /// Bytes of the exhibit's frame.
    pub(crate) fn frame_bytes(&self) -> usize {
        FRAME_HEADER_BYTES
            + match self {
                Self::Packet { bytes, .. } => bytes.len(),
                Self::Row(row) => 1 + row.encoded().len(),
            }
    }

    /// Appends the exhibit's frame.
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
