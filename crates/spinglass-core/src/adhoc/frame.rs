//! The frames of ad hoc datagrams, as docs/reference/wire.md defines them. Each has its type and
//! its length, so that nodes skip those that they do not know.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use crate::MemberId;
use crate::crypto::{Hash, PublicKey, Signature};
use crate::wire::{Malformed, Put as _, Reader};

/// The maximum length of a topic name in an ad hoc network, in bytes.
pub const TOPIC_BYTES_MAX: usize = 96;
/// The maximum number of packets into which one message may be split.
pub(super) const PARTS_MAX: u8 = 64;
pub(super) const RANGES_MAX: usize = 10;
pub(super) const NEIGHBOURS_MAX: usize = 64;
/// The maximum framing overhead of a packet in bytes: the size of an `Answer` frame without its
/// payload.
pub(super) const PACKET_HEAD_MAX: usize = 3 + 8 + 8 + 5 + 3 + 3 + 1 + 64;

/// A short identifier by which an ad hoc node's radio neighbours address it.
pub type Tag = u32;
/// A stream's identifier: the first eight bytes of the hash of the `Record` that describes it.
pub(crate) type StreamTag = u64;

/// Describes a stream: the packets that one originating node publishes on one topic during one run
/// of its process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    pub(super) key: PublicKey,
    pub(super) incarnation: [u8; 12],
    pub(super) topic: String,
    /// If the originating node is a bridge, the fleet member whose messages this stream forwards.
    pub(super) bridged: Option<MemberId>,
}

/// A numbered, signed fragment of a message. The signature covers every field but `age`, which
/// grows in transit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Packet<'a> {
    pub(super) stream: StreamTag,
    pub(super) sequence: u32,
    /// The time since this packet was published, in tenths of a second. `pause` is the time between
    /// the previous packet's publication and this one's, in the same unit.
    pub(super) age: u32,
    pub(super) pause: u32,
    /// The bits [`FIRST`] and [`LAST`], which mark the first and the last packet of a message.
    pub(super) flags: u8,
    pub(super) signature: Signature,
    pub(super) content: &'a [u8],
}

pub(super) const FIRST: u8 = 1;
pub(super) const LAST: u8 = 2;

/// A repair request for a stream's missing packets, forwarded on a random walk until a node can
/// answer it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Walk {
    pub(super) id: u32,
    pub(super) to: Tag,
    /// The number of further hops that the request may take after reaching the neighbour `to`.
    pub(super) steps: u8,
    /// Whether the request follows the cached route of the stream's last repair reply, where still
    /// valid, instead of random hops.
    pub(super) is_cached: bool,
    pub(super) needs_record: bool,
    pub(super) stream: StreamTag,
    pub(super) missing: Vec<Range<u32>>,
}

/// A node's position in the multicast tree: the tree's leader, the leader's latest sequence number,
/// and the hop count to the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rank {
    pub(super) leader: Tag,
    pub(super) count: u32,
    pub(super) hops: u8,
}

/// A control message that builds or maintains the multicast tree. `tree.rs` explains the kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Control {
    pub(super) kind: u8,
    pub(super) id: u32,
    pub(super) to: Tag,
    pub(super) hops: u8,
    pub(super) rank: Rank,
}

/// One typed protocol message within a datagram between neighbouring ad hoc nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Frame<'a> {
    /// A newly published packet, with its remaining hop limit.
    Data(u8, Packet<'a>),
    /// A periodic beacon with the sender's hop count to a node that retains packets, and the
    /// neighbours that it receives from.
    Hello(u8, Vec<Tag>),
    /// A request for missing packets, on a random walk.
    Walk(Walk),
    /// A reply to a repair request: the request's id, the next hop back to the requester, and one
    /// missing packet.
    Answer(u32, Tag, Packet<'a>),
    /// A stream's description, with its topic and the public key that verifies its packets.
    Record(Record),
    /// Advertises a stream that the sender knows, and some ranges of its packet numbers that the
    /// sender retains.
    Have(StreamTag, Vec<Range<u32>>),
    /// A control message that builds or maintains the multicast tree.
    Tree(Control),
    /// The type and body of an unrecognized frame, such as one from a later protocol version.
    Unknown(u8, &'a [u8]),
}

fn number(reader: &mut Reader<'_>) -> Result<u32, Malformed> {
    u32::try_from(reader.varint()?).or(Err(Malformed))
}

/// Decodes up to `RANGES_MAX` ascending ranges of packet numbers, each encoded as its distance from
/// the previous range and its length.
fn ranges(reader: &mut Reader<'_>) -> Result<Vec<Range<u32>>, Malformed> {
    let (mut ranges, mut end) = (Vec::new(), 0_u32);
    while !reader.is_empty() && ranges.len() < RANGES_MAX {
        let start = end.checked_add(number(reader)?).ok_or(Malformed)?;
        end = start.checked_add(number(reader)?).ok_or(Malformed)?;
        ranges.push(start..end);
    }
    Ok(ranges)
}

fn put_ranges(ranges: &[Range<u32>], out: &mut Vec<u8>) {
    let mut end = 0;
    for range in ranges {
        out.put_varint((range.start - end).into());
        out.put_varint((range.end - range.start).into());
        end = range.end;
    }
}

impl Record {
    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            key: PublicKey(reader.array()?),
            incarnation: reader.array()?,
            topic: reader.text(TOPIC_BYTES_MAX)?.into(),
            bridged: reader.array().ok().map(MemberId),
        })
    }

    pub(super) fn put(&self, out: &mut Vec<u8>) {
        out.put(&self.key.0);
        out.put(&self.incarnation);
        out.put_u8(self.topic.len() as u8);
        out.put(self.topic.as_bytes());
        if let Some(member) = &self.bridged {
            out.put(&member.0);
        }
    }
}

impl<'a> Packet<'a> {
    fn parse(reader: &mut Reader<'a>) -> Result<Self, Malformed> {
        Ok(Self {
            stream: reader.u64()?,
            sequence: Some(number(reader)?).filter(|it| *it < u32::MAX).ok_or(Malformed)?,
            age: number(reader)?,
            pause: number(reader)?,
            flags: reader.u8()?,
            signature: Signature(reader.array()?),
            content: reader.bytes(reader.rest().len())?,
        })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u64(self.stream);
        for it in [self.sequence, self.age, self.pause] {
            out.put_varint(it.into());
        }
        out.put_u8(self.flags);
        out.put(&self.signature.0);
        out.put(self.content);
    }

    /// Returns the bytes that the packet's signature covers, including `record`, the hash of its
    /// stream's description.
    pub(super) fn signed(&self, record: Hash) -> Vec<u8> {
        let (sequence, pause) = (self.sequence.to_le_bytes(), self.pause.to_le_bytes());
        [&b"spinglass ad hoc v1"[..], &record.0, &sequence, &pause, &[self.flags], self.content]
            .concat()
    }
}

impl Walk {
    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (id, to, byte) = (reader.u32()?, reader.u32()?, reader.u8()?);
        let (steps, is_cached, needs_record) = (byte >> 2, byte & 2 != 0, byte & 1 != 0);
        Ok(Self {
            id,
            to,
            steps,
            is_cached,
            needs_record,
            stream: reader.u64()?,
            missing: ranges(reader)?,
        })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.put_u32(self.id);
        out.put_u32(self.to);
        out.put_u8(self.steps << 2 | u8::from(self.is_cached) << 1 | u8::from(self.needs_record));
        out.put_u64(self.stream);
        put_ranges(&self.missing, out);
    }
}

impl Control {
    fn parse(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let ([kind, hops, depth], id, to) = (reader.array()?, reader.u32()?, reader.u32()?);
        let rank = Rank { leader: reader.u32()?, count: reader.u32()?, hops: depth };
        Ok(Self { kind, id, to, hops, rank })
    }

    fn put(&self, out: &mut Vec<u8>) {
        out.put(&[self.kind, self.hops, self.rank.hops]);
        for it in [self.id, self.to, self.rank.leader, self.rank.count] {
            out.put_u32(it);
        }
    }
}

impl<'a> Frame<'a> {
    /// Reads the next frame.
    ///
    /// # Errors
    /// It is malformed.
    pub fn parse(frames: &mut Reader<'a>) -> Result<Self, Malformed> {
        let (kind, length) = (frames.u8()?, number(frames)? as usize);
        let body = &mut Reader::new(frames.bytes(length)?);
        let frame = match kind {
            1 => Self::Data(body.u8()?, Packet::parse(body)?),
            2 => Self::Hello(
                body.u8()?,
                (0..NEIGHBOURS_MAX).map_while(|_| body.u32().ok()).collect(),
            ),
            3 => Self::Walk(Walk::parse(body)?),
            4 => Self::Answer(body.u32()?, body.u32()?, Packet::parse(body)?),
            5 => Self::Record(Record::parse(body)?),
            6 => Self::Have(body.u64()?, ranges(body)?),
            7 => Self::Tree(Control::parse(body)?),
            _ => Self::Unknown(kind, body.bytes(length)?),
        };
        if body.is_empty() { Ok(frame) } else { Err(Malformed) }
    }

    /// Serializes the frame as its type byte, body length and body.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut body = Vec::new();
        let mut frame = alloc::vec![self.put(&mut body)];
        frame.put_varint(body.len() as u64);
        frame.put(&body);
        frame
    }

    /// Appends the frame's body to `out`, and returns its type byte.
    fn put(&self, out: &mut Vec<u8>) -> u8 {
        match self {
            Self::Data(hops, packet) => {
                out.put_u8(*hops);
                packet.put(out);
                1
            }
            Self::Hello(distance, neighbours) => {
                out.put_u8(*distance);
                for tag in neighbours {
                    out.put_u32(*tag);
                }
                2
            }
            Self::Walk(walk) => {
                walk.put(out);
                3
            }
            Self::Answer(id, to, packet) => {
                out.put_u32(*id);
                out.put_u32(*to);
                packet.put(out);
                4
            }
            Self::Record(record) => {
                record.put(out);
                5
            }
            Self::Have(stream, held) => {
                out.put_u64(*stream);
                put_ranges(held, out);
                6
            }
            Self::Tree(control) => {
                control.put(out);
                7
            }
            Self::Unknown(kind, bytes) => {
                out.put(bytes);
                *kind
            }
        }
    }
}
