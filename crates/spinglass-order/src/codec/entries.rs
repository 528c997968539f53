//! Encodings of names, entries and rosters.

use alloc::vec::Vec;

use super::NUMBER_MAX;
use super::bytes::{Malformed, Reader, Wire, put_list, put_varint};
use crate::entry::{Change, ElectionCertificate, Entry, Joined, Kind, Slice};
use crate::ids::{
    Generation, Incarnation, Index, MemberId, MemberIncarnation, MemberIndex, Reach, Signature,
    Term,
};
use crate::message::Intent;
use crate::roster::{FORMER_MAX, KEEPERS_MAX, MEMBERS_MAX, Member, Roster};
use crate::settings::SLICE_MAX;

/// The flag set in an encoded entry's kind byte if its term is higher than the previous entry's.
const LATER_TERM: u8 = 0x80;

impl Wire for MemberIncarnation {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.member.0);
        put_varint(bytes, self.incarnation.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let member = MemberId(reader.array()?);
        Ok(Self { member, incarnation: Incarnation(reader.varint(u64::MAX)?) })
    }
}

impl Wire for Term {
    fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.varint(NUMBER_MAX).map(Self)
    }
}

impl Wire for Index {
    fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.varint(NUMBER_MAX).map(Self)
    }
}

impl Wire for MemberIndex {
    fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.0.into());
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        reader.u32().map(Self)
    }
}

impl Wire for Reach {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.epoch.put(bytes);
        self.index.put(bytes);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self { epoch: Term::take(reader)?, index: Index::take(reader)? })
    }
}

impl Wire for Generation {
    fn put(&self, bytes: &mut Vec<u8>) {
        put_varint(bytes, self.number.into());
        if self.number > 0 {
            self.founder.put(bytes);
        }
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let number = u16::try_from(reader.varint(u16::MAX.into())?).map_err(|_| Malformed)?;
        let founder = if number > 0 {
            MemberIncarnation::take(reader)?
        } else {
            MemberIncarnation::default()
        };
        Ok(Self { number, founder })
    }
}

impl Wire for Intent {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.push(match self {
            Self::Ask => 0,
            Self::Lead => 1,
            Self::Recover => 2,
        });
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        match reader.u8()? {
            0 => Ok(Self::Ask),
            1 => Ok(Self::Lead),
            2 => Ok(Self::Recover),
            _ => Err(Malformed),
        }
    }
}

impl Wire for (MemberIncarnation, Signature) {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.0.put(bytes);
        bytes.extend_from_slice(&self.1.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok((MemberIncarnation::take(reader)?, Signature(reader.array()?)))
    }
}

impl Wire for (MemberIncarnation, u32) {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.0.put(bytes);
        put_varint(bytes, self.1.into());
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok((MemberIncarnation::take(reader)?, reader.u32()?))
    }
}

impl Wire for ElectionCertificate {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.generation.put(bytes);
        put_varint(bytes, self.view);
        self.intent.put(bytes);
        self.claimer.put(bytes);
        put_list(bytes, &self.grants);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            generation: Generation::take(reader)?,
            view: reader.varint(NUMBER_MAX)?,
            intent: Intent::take(reader)?,
            claimer: MemberIncarnation::take(reader)?,
            grants: reader.list(MEMBERS_MAX)?,
        })
    }
}

impl Wire for Joined {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.life.put(bytes);
        put_varint(bytes, self.place.into());
        put_varint(bytes, self.next);
        bytes.push(self.is_lent.into());
        put_varint(bytes, self.attempt.into());
        put_varint(bytes, self.stream.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            life: MemberIncarnation::take(reader)?,
            place: reader.u32()?,
            next: reader.varint(u64::MAX)?,
            is_lent: reader.flag()?,
            attempt: reader.u32()?,
            stream: Incarnation(reader.varint(u64::MAX)?),
        })
    }
}

impl Wire for Change {
    fn put(&self, bytes: &mut Vec<u8>) {
        bytes.push(self.founds.into());
        put_list(bytes, &self.joined);
        put_list(bytes, &self.left);
        put_list(bytes, &self.keepers);
        put_varint(bytes, self.provider.map_or(0, |index| u64::from(index.0) + 1));
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let founds = reader.flag()?;
        let (joined, left) = (reader.list(MEMBERS_MAX)?, reader.list(MEMBERS_MAX)?);
        let keepers = reader.list(KEEPERS_MAX + 1)?;
        let provider = reader.varint(u64::from(u32::MAX) + 1)?.checked_sub(1);
        let to_index = |number: u64| u32::try_from(number).map(MemberIndex).map_err(|_| Malformed);
        let provider = provider.map(to_index).transpose()?;
        Ok(Self { founds, joined, left, keepers, provider })
    }
}

impl Kind {
    const fn number(&self) -> u8 {
        match self {
            Self::Opened(_) => 0,
            Self::Run { .. } => 1,
            Self::Skip { .. } => 2,
            Self::View(_) => 3,
            Self::Resumed { .. } => 4,
        }
    }

    fn put(&self, bytes: &mut Vec<u8>) {
        match self {
            Self::Opened(certificate) => certificate.put(bytes),
            Self::Run { seat: index, until } | Self::Skip { seat: index, until } => {
                index.put(bytes);
                put_varint(bytes, *until);
            }
            Self::View(change) => change.put(bytes),
            Self::Resumed { seat: index, stream, next } => {
                index.put(bytes);
                put_varint(bytes, stream.0);
                put_varint(bytes, *next);
            }
        }
    }

    fn take(number: u8, reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match number {
            0 => Self::Opened(ElectionCertificate::take(reader)?),
            1 => Self::Run { seat: MemberIndex::take(reader)?, until: reader.varint(u64::MAX)? },
            2 => Self::Skip { seat: MemberIndex::take(reader)?, until: reader.varint(u64::MAX)? },
            3 => Self::View(Change::take(reader)?),
            4 => Self::Resumed {
                seat: MemberIndex::take(reader)?,
                stream: Incarnation(reader.varint(u64::MAX)?),
                next: reader.varint(u64::MAX)?,
            },
            _ => return Err(Malformed),
        })
    }
}

impl Wire for Slice {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.before.put(bytes);
        put_varint(bytes, self.entries.len() as u64);
        let mut term = self.before.epoch;
        for entry in &self.entries {
            // Terms never fall from one entry to the next.
            let later = entry.epoch.0.saturating_sub(term.0);
            bytes.push(entry.kind.number() | if later > 0 { LATER_TERM } else { 0 });
            if later > 0 {
                put_varint(bytes, later);
            }
            entry.kind.put(bytes);
            term = term.max(entry.epoch);
        }
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let before = Reach::take(reader)?;
        let count = reader.varint(SLICE_MAX as u64)?;
        let (mut term, mut entries) = (before.epoch, Vec::new());
        for _ in 0..count {
            let number = reader.u8()?;
            if number & LATER_TERM != 0 {
                let later = reader.varint(NUMBER_MAX - term.0)?;
                term = Term(term.0 + later);
                if later == 0 {
                    return Err(Malformed);
                }
            }
            let kind = Kind::take(number & !LATER_TERM, reader)?;
            entries.push(Entry { epoch: term, kind });
        }
        Ok(Self { before, entries })
    }
}

impl Wire for Member {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.seat.put(bytes);
        self.life.put(bytes);
        put_varint(bytes, self.place.into());
        bytes.push(self.is_keeper.into());
        put_varint(bytes, self.next);
        bytes.push(self.is_lent.into());
        put_varint(bytes, self.attempt.into());
        put_varint(bytes, self.stream.0);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(Self {
            seat: MemberIndex::take(reader)?,
            life: MemberIncarnation::take(reader)?,
            place: reader.u32()?,
            is_keeper: reader.flag()?,
            next: reader.varint(u64::MAX)?,
            is_lent: reader.flag()?,
            attempt: reader.u32()?,
            stream: Incarnation(reader.varint(u64::MAX)?),
        })
    }
}

impl Wire for Roster {
    fn put(&self, bytes: &mut Vec<u8>) {
        self.at.put(bytes);
        self.generation.put(bytes);
        put_varint(bytes, self.view);
        self.since.put(bytes);
        self.opened.0.put(bytes);
        self.opened.1.put(bytes);
        self.next_seat.put(bytes);
        put_list(bytes, &self.members);
        put_list(bytes, &self.former);
        put_list(bytes, &self.outgoing);
    }

    fn take(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let roster = Self {
            at: Reach::take(reader)?,
            generation: Generation::take(reader)?,
            view: reader.varint(NUMBER_MAX)?,
            since: Index::take(reader)?,
            opened: (Term::take(reader)?, MemberIncarnation::take(reader)?),
            next_seat: MemberIndex::take(reader)?,
            members: reader.list(MEMBERS_MAX)?,
            former: reader.list(FORMER_MAX)?,
            outgoing: reader.list(KEEPERS_MAX + 1)?,
        };
        let indexes = roster.members.iter().map(|member| member.seat);
        let does_rise = indexes.chain([roster.next_seat]).is_sorted_by(|one, next| one < next);
        does_rise.then_some(roster).ok_or(Malformed)
    }
}
