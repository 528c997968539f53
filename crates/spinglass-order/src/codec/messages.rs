//! Encodings of messages.

use alloc::boxed::Box;
use alloc::vec::Vec;

use super::NUMBER_MAX;
use super::bytes::{Malformed, Reader, Wire, put_varint};
use crate::entry::Slice;
use crate::ids::{Generation, Incarnation, Index, MemberIncarnation, Reach, Term};
use crate::message::{
    Append, Body, Held, Intent, Join, Message, Segment, StateName, Vote, VoteRequest,
};
use crate::roster::Roster;

impl Body {
    const fn number(&self) -> u8 {
        match self {
            Self::Join(_) => 0,
            Self::Leave => 1,
            Self::Append(_) => 2,
            Self::Offer { .. } => 3,
            Self::Held(_) => 4,
            Self::Claim(_) => 5,
            Self::Grant(_) => 6,
            Self::Want { .. } => 7,
            Self::Segment(_) => 8,
            Self::Gone => 9,
            Self::Welcome(_) => 10,
            Self::NeedState => 11,
            Self::LeftOut => 12,
            Self::Resume { .. } => 13,
            Self::Follow { state_from: None } => 14,
            Self::Follow { state_from: Some(_) } => 15,
        }
    }
}

impl Wire for Message {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.push(self.body.number());
        self.generation.put(bytes);
        match &self.body {
            Body::Join(join) => {
                bytes.push(join.founders);
                put_varint(bytes, join.place.into());
                put_varint(bytes, join.next);
                bytes.push(join.is_lent.into());
                put_varint(bytes, join.attempt.into());
                put_varint(bytes, join.stream.0);
            }
            Body::Leave | Body::Gone | Body::NeedState | Body::LeftOut => (),
            Body::Resume { stream, next } => {
                put_varint(bytes, stream.0);
                put_varint(bytes, *next);
            }
            Body::Append(Append { epoch: term, settled: committed, slice }) => {
                term.put(bytes);
                committed.put(bytes);
                slice.put(bytes);
            }
            Body::Offer { at, state } => {
                at.put(bytes);
                bytes.extend_from_slice(&state.root);
                put_varint(bytes, state.bytes);
            }
            Body::Held(Held { epoch: term, attempt, index, settled: committed }) => {
                term.put(bytes);
                put_varint(bytes, (*attempt).into());
                index.put(bytes);
                committed.put(bytes);
            }
            Body::Claim(VoteRequest { epoch: term, view, last, intent }) => {
                term.put(bytes);
                put_varint(bytes, *view);
                last.put(bytes);
                intent.put(bytes);
            }
            Body::Grant(Vote { epoch: term, view, claimer: candidate, intent }) => {
                term.put(bytes);
                put_varint(bytes, *view);
                candidate.put(bytes);
                intent.put(bytes);
            }
            Body::Want { after } => after.put(bytes),
            Body::Segment(Segment { settled: committed, slice }) => {
                committed.put(bytes);
                slice.put(bytes);
            }
            Body::Welcome(roster) => roster.put(bytes),
            Body::Follow { state_from } => {
                if let Some(from) = state_from {
                    from.put(bytes);
                }
            }
        }
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let number = reader.u8()?;
        let generation = Generation::take(reader)?;
        Ok(Self { generation, body: take_body(number, reader)? })
    }
}

fn take_body(number: u8, reader: &mut Reader<'_>) -> Result<Body, Malformed> {
    Ok(match number {
        0 => Body::Join(Join {
            founders: reader.u8()?,
            place: reader.u32()?,
            next: reader.varint(u64::MAX)?,
            is_lent: reader.flag()?,
            attempt: reader.u32()?,
            stream: Incarnation(reader.varint(u64::MAX)?),
        }),
        1 => Body::Leave,
        2 => Body::Append(Append {
            epoch: Term::take(reader)?,
            settled: Index::take(reader)?,
            slice: Slice::take(reader)?,
        }),
        3 => Body::Offer {
            at: Index::take(reader)?,
            state: StateName { root: reader.array()?, bytes: reader.varint(u64::MAX)? },
        },
        4 => Body::Held(Held {
            epoch: Term::take(reader)?,
            attempt: reader.u32()?,
            index: Index::take(reader)?,
            settled: Index::take(reader)?,
        }),
        5 => Body::Claim(VoteRequest {
            epoch: Term::take(reader)?,
            view: reader.varint(NUMBER_MAX)?,
            last: Reach::take(reader)?,
            intent: Intent::take(reader)?,
        }),
        6 => Body::Grant(Vote {
            epoch: Term::take(reader)?,
            view: reader.varint(NUMBER_MAX)?,
            claimer: MemberIncarnation::take(reader)?,
            intent: Intent::take(reader)?,
        }),
        7 => Body::Want { after: Index::take(reader)? },
        8 => Body::Segment(Segment { settled: Index::take(reader)?, slice: Slice::take(reader)? }),
        9 => Body::Gone,
        10 => Body::Welcome(Box::new(Roster::take(reader)?)),
        11 => Body::NeedState,
        12 => Body::LeftOut,
        13 => Body::Resume {
            stream: Incarnation(reader.varint(u64::MAX)?),
            next: reader.varint(u64::MAX)?,
        },
        14 => Body::Follow { state_from: None },
        15 => Body::Follow { state_from: Some(Index::take(reader)?) },
        _ => return Err(Malformed),
    })
}
