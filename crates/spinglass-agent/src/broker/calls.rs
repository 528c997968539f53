//! The calls between two brokers, and their answers.

use std::ops::Range;

use bytes::Bytes;
use spinglass::gateway::{Malformed, Put as _, Reader};

use super::codec::{Codec, codec};
use super::records::SessionRecord;
use super::wire::{ClientKey, RunId, Stamp};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Call {
    /// Asks for a [`Position`] in each stream.
    List,
    /// Asks for a [`Page`] of a stream.
    Fetch(Fetch),
    /// Asks for a [`SessionCopy`], if the session's last connection is in this range.
    Copy(ClientKey, Range<Stamp>),
    /// Asks the other agent to copy these sessions, given with their last connections. The answer
    /// lists those that it has, once they are on its disk.
    HandOver(Vec<(ClientKey, Stamp)>),
}

impl Codec for Call {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::List => out.put_u8(0),
            Self::Fetch(fetch) => fetch.encode_as(1, out),
            Self::Copy(client, wanted) => (*client, (wanted.start, wanted.end)).encode_as(2, out),
            Self::HandOver(sessions) => sessions.encode_as(3, out),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        match reader.u8()? {
            0 => Ok(Self::List),
            1 => Codec::read(reader).map(Self::Fetch),
            2 => Ok(Self::Copy(Codec::read(reader)?, Codec::read(reader)?..Codec::read(reader)?)),
            3 => Codec::read(reader).map(Self::HandOver),
            _ => Err(Malformed),
        }
    }
}

/// How far an agent has delivered the stream of one run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) run: RunId,
    pub(super) next: u64,
    /// The age of the message before `next`.
    pub(super) age_ms: u64,
}
codec!(Position { run, next, age_ms });

/// A range of missing messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Fetch {
    pub(super) run: RunId,
    pub(super) from: u64,
    pub(super) until: u64,
    /// Extends the range to earlier messages up to this age, for a stream that is new to the
    /// caller. Unlike a time, an age does not depend on the two clocks agreeing.
    pub(super) age_ms: Option<u64>,
}
codec!(Fetch { run, from, until, age_ms });

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Page {
    /// The start of the requested range, and the age of the message before it.
    pub(super) start: u64,
    pub(super) previous_age_ms: Option<u64>,
    /// The answering agent's positions in this stream, and in the same agent's earlier ones.
    pub(super) positions: Vec<Position>,
    /// The first consecutive batches that the answering agent has of the range, with their ages.
    pub(super) batches: Vec<(u64, Bytes)>,
    /// Whether the answering agent expects further messages of the stream, by multicast or by a
    /// fetch of its own.
    pub(super) is_pending: bool,
}
codec!(Page { start, previous_age_ms, positions, batches, is_pending });

/// All that one agent knows of a client's session.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct SessionCopy {
    /// The last connection of any copy at an agent that the answering agent can reach.
    pub(super) latest: Stamp,
    /// Copies whose last connection precedes this stamp have ended.
    pub(super) ended: Stamp,
    /// Whether no other agent has copied the session since its last connection.
    pub(super) is_current: bool,
    /// The answering agent's own copy of the session, if it has one.
    pub(super) records: Vec<SessionRecord>,
}
codec!(SessionCopy { latest, ended, is_current, records });

impl SessionCopy {
    /// The last connection of the enclosed session.
    pub(super) fn connection(&self) -> Option<Stamp> {
        match self.records.first()? {
            SessionRecord::Head(head) => Some(head.connection),
            _ => None,
        }
    }
}
