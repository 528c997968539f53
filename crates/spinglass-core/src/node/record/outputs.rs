//! A node's outputs in a recording: datagrams' destinations, events, and answers to questions.

use alloc::string::String;
use alloc::vec::Vec;

use bytes::Bytes;

use super::Argument;
use super::arguments::row;
use crate::event::{
    DESTINATIONS_MAX, Destinations, DownReason, Event, Gap, Member, Message, Offence, Transmit,
};
use crate::id::{Incarnation, MemberId, Sequence, StreamId, TopicId};
use crate::table::query::Reach;
use crate::wire::{Malformed, Put as _, Reader};
use crate::zone::REGION_BYTES_MAX;

impl Argument<'_> for Option<Transmit> {
    fn write(&self, buffer: &mut Vec<u8>) {
        let Some(Transmit { to, segment_bytes }) = self else { return buffer.put_u8(0) };
        buffer.put_u8(match to {
            Destinations::Multicast => 1,
            Destinations::Members(_) => 2,
            Destinations::Own(_) => 3,
            Destinations::Fresh(_) => 4,
        });
        segment_bytes.write(buffer);
        match to {
            Destinations::Multicast => (),
            Destinations::Members(members) => {
                members.len().write(buffer);
                for member in members {
                    member.write(buffer);
                }
            }
            Destinations::Own(to) | Destinations::Fresh(to) => to.write(buffer),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let kind = reader.u8()?;
        if kind == 0 {
            return Ok(None);
        }
        let segment_bytes = usize::read(reader)?;
        let to = match kind {
            1 => Destinations::Multicast,
            2 => {
                let count = usize::read(reader)?;
                if count > DESTINATIONS_MAX {
                    return Err(Malformed);
                }
                let members: Result<_, _> = (0..count).map(|_| reader.address()).collect();
                Destinations::Members(members?)
            }
            3 => Destinations::Own(reader.address()?),
            4 => Destinations::Fresh(reader.address()?),
            _ => return Err(Malformed),
        };
        Ok(Some(Transmit { to, segment_bytes }))
    }
}

impl Argument<'_> for Reach {
    fn write(&self, buffer: &mut Vec<u8>) {
        let Self { age_ms, asked, answered, ruled_out, is_cut } = self;
        buffer.put_u64(*age_ms);
        for count in &[asked, answered, ruled_out] {
            buffer.put_u32(**count);
        }
        is_cut.write(buffer);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            age_ms: reader.u64()?,
            asked: reader.u32()?,
            answered: reader.u32()?,
            ruled_out: reader.u32()?,
            is_cut: bool::read(reader)?,
        })
    }
}

impl Argument<'_> for StreamId {
    fn write(&self, buffer: &mut Vec<u8>) {
        self.topic.write(buffer);
        buffer.put(&self.sender.0);
        buffer.put_u64(self.incarnation.0);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (topic, sender) = (TopicId::read(reader)?, MemberId(reader.array()?));
        Ok(Self { topic, sender, incarnation: Incarnation(reader.u64()?) })
    }
}

/// Encoded as a variant code and its fields; a message's payload extends to the end of the
/// recording entry.
impl Argument<'_> for Event {
    fn write(&self, buffer: &mut Vec<u8>) {
        match self {
            Self::Message(Message { stream, first, last, headers, payload, .. }) => {
                buffer.put_u8(0);
                stream.write(buffer);
                buffer.put_u64(first.0);
                buffer.put_u64(last.0);
                headers.encode(buffer);
                payload.write(buffer);
            }
            Self::Gap(Gap { stream, from, packets, messages, .. }) => {
                buffer.put_u8(1);
                stream.write(buffer);
                buffer.put_u64(from.0);
                buffer.put_u64(*packets);
                if let Some(messages) = messages {
                    buffer.put_u64(*messages);
                }
            }
            Self::MemberUp(Member { id, incarnation, address, region }) => {
                buffer.put_u8(2);
                buffer.put(&id.0);
                buffer.put_u64(incarnation.0);
                address.write(buffer);
                buffer.put_text(region);
            }
            Self::MemberDown { id, incarnation, reason } => {
                buffer.put_u8(match reason {
                    DownReason::Left => 3,
                    DownReason::Silent => 4,
                    DownReason::Restarted => 5,
                });
                buffer.put(&id.0);
                buffer.put_u64(incarnation.0);
            }
            Self::Quarantined { id, offence } => {
                buffer.put_u8(match offence {
                    Offence::TwoPackets => 6,
                    Offence::TwoRows => 7,
                });
                buffer.put(&id.0);
            }
            Self::FalseSummary { zone, issuer } => {
                buffer.put_u8(8);
                buffer.put(&issuer.0);
                buffer.put_text(zone);
            }
            Self::Kept { stream, until } => {
                buffer.put_u8(9);
                stream.write(buffer);
                buffer.put_u64(until.0);
            }
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let kind = reader.u8()?;
        Ok(match kind {
            0 => Self::Message(Message {
                stamp: None,
                stream: StreamId::read(reader)?,
                first: Sequence(reader.u64()?),
                last: Sequence(reader.u64()?),
                headers: row(reader)?,
                payload: Bytes::read(reader)?,
            }),
            1 => Self::Gap(Gap {
                is_recoverable: false,
                stream: StreamId::read(reader)?,
                from: Sequence(reader.u64()?),
                packets: reader.u64()?,
                // An event is the end of its entry.
                messages: if reader.is_empty() { None } else { Some(reader.u64()?) },
            }),
            2 => Self::MemberUp(Member {
                id: MemberId(reader.array()?),
                incarnation: Incarnation(reader.u64()?),
                address: reader.address()?,
                region: String::from(reader.text(REGION_BYTES_MAX)?),
            }),
            3..=5 => {
                let (id, incarnation) = (MemberId(reader.array()?), Incarnation(reader.u64()?));
                let reason = match kind {
                    3 => DownReason::Left,
                    4 => DownReason::Silent,
                    _ => DownReason::Restarted,
                };
                Self::MemberDown { id, incarnation, reason }
            }
            6 | 7 => {
                let offence = if kind == 6 { Offence::TwoPackets } else { Offence::TwoRows };
                Self::Quarantined { id: MemberId(reader.array()?), offence }
            }
            8 => {
                let issuer = MemberId(reader.array()?);
                Self::FalseSummary { zone: String::from(reader.text(REGION_BYTES_MAX)?), issuer }
            }
            9 => Self::Kept { stream: StreamId::read(reader)?, until: Sequence(reader.u64()?) },
            _ => return Err(Malformed),
        })
    }
}
