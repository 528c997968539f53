//! Packets, and the messages that they carry. `docs/internals/requests.md` has the format.

use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::wire::{Malformed, Put as _, Reader};

use super::directory::{Entry, GroupId};
use super::{NAME_BYTES_MAX, REASON_BYTES_MAX};
use crate::{Draft, Row, connection};

/// Bytes of a packet beside its segment, at most.
pub(super) const HEADER_BYTES_MAX: usize = 1 + 2 * 8 + 6 * 10;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Kind {
    #[default]
    ToServer,
    ToClient,
    /// The server does not know the connection.
    Reset,
    /// Asks a silent client whether it still has a connection. Released members ignore this kind,
    /// and all below.
    Query,
    /// The answer that it has not, with the client's instance as the token.
    Closed,
    /// Asks whether the sender's entry is known. That takes the place of connection and token.
    Probe,
    Known,
    Unknown,
}

impl Kind {
    const ALL: [Self; 8] = [
        Self::ToServer,
        Self::ToClient,
        Self::Reset,
        Self::Query,
        Self::Closed,
        Self::Probe,
        Self::Known,
        Self::Unknown,
    ];
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Packet {
    pub(super) kind: Kind,
    /// Drawn by the client.
    pub(super) connection: u64,
    /// Drawn by the server, so that no old packet is valid in a new connection. Zero asks for it.
    pub(super) token: u64,
    pub(super) body: connection::Packet,
}

impl Packet {
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(256);
        out.put_u8(self.kind as u8);
        out.put_u64(self.connection);
        out.put_u64(self.token);
        let connection::Packet { number, echo, next, received, segment } = &self.body;
        let received = received.iter().rfold(0, |bits, byte| bits << 8 | u128::from(*byte));
        for value in [*number, *echo, *next, received as u64, (received >> 64) as u64] {
            out.put_varint(value);
        }
        if let Some((index, bytes)) = segment {
            out.put_varint(*index);
            out.put(bytes);
        }
        out
    }

    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        Ok(Self {
            kind: one_of(reader, Kind::ALL)?,
            connection: reader.u64()?,
            token: reader.u64()?,
            body: connection::Packet {
                number: reader.varint()?,
                echo: reader.varint()?,
                next: reader.varint()?,
                received: [reader.varint()?, reader.varint()?].map(u64::to_le_bytes).concat(),
                segment: match reader.is_empty() {
                    true => None,
                    false => Some((reader.varint()?, bytes.slice_ref(reader.rest()))),
                },
            },
        })
    }
}

/// A request, or a published message for a queue group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Work {
    pub(super) id: u64,
    pub(super) topic: Arc<str>,
    pub(super) group: GroupId,
    /// Whether an earlier attempt may have run.
    pub(super) again: bool,
    pub(super) content: Draft,
}

/// How a worker has ended an attempt. After `Busy`, `NotServing` and `Denied`, it has not run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Reply(Draft),
    Failed(String),
    Abandoned,
    Busy,
    NotServing,
    Denied,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Body {
    /// A job, with the milliseconds for which its sender still waits; zero for no limit.
    Job(Work, u64),
    Cancel,
    /// With an attempt above zero a ping offers permits, or accepts that offer. The attempt then
    /// names the client's instance. The variants from `Claim` on are only sent after both.
    Ping,
    /// The receipt, with the number of jobs that the worker holds at most.
    Accepted(u64),
    Ended(Outcome),
    /// Asks for the permit to begin a job, which may then be repeated so many times.
    Claim(u32),
    Grant,
    /// Gives a permit back.
    Waiting,
    /// The client is about to stop, so all its jobs may begin.
    Detach,
    /// Asks for `Idle` once a worker behind this entry has nothing to do.
    Watch(Entry),
    Idle(Entry),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) attempt: u64,
    pub(super) body: Body,
}

impl Message {
    /// The encoding in two parts, so that a payload is not copied.
    pub(super) fn encode(&self) -> (Vec<u8>, Bytes) {
        let (mut out, mut payload) = (vec![0], Bytes::new());
        out.put_varint(self.attempt);
        let mut put = |content: &Draft, out: &mut Vec<u8>| {
            content.headers.encode(out);
            payload = content.payload.clone();
        };
        out[0] = match &self.body {
            Body::Job(work, timeout_ms) => {
                out.put_u64(work.id);
                out.put_text(&work.topic);
                out.put_u32(work.group.encode());
                out.put_u8(work.again.into());
                out.put_varint(*timeout_ms);
                put(&work.content, &mut out);
                0
            }
            Body::Cancel => 1,
            Body::Ping => 2,
            Body::Accepted(capacity) => {
                out.put_varint(*capacity);
                3
            }
            Body::Ended(Outcome::Reply(content)) => {
                put(content, &mut out);
                4
            }
            Body::Ended(Outcome::Failed(reason)) => {
                out.put_sized(reason.as_bytes());
                5
            }
            Body::Ended(Outcome::Abandoned) => 6,
            Body::Ended(Outcome::Busy) => 7,
            Body::Ended(Outcome::NotServing) => 8,
            Body::Ended(Outcome::Denied) => 9,
            Body::Claim(repeats) => {
                out.put_varint((*repeats).into());
                10
            }
            Body::Grant => 11,
            Body::Waiting => 12,
            Body::Detach => 13,
            Body::Watch(entry) => {
                entry.encode(&mut out);
                14
            }
            Body::Idle(entry) => {
                entry.encode(&mut out);
                15
            }
        };
        (out, payload)
    }

    pub(super) fn parse(bytes: &Bytes) -> Result<Self, Malformed> {
        let reader = &mut Reader::new(bytes);
        let content = |reader: &mut Reader<'_>| {
            let mut rest = reader.bytes(reader.rest().len())?;
            let headers = Row::decode(&mut rest).map_err(|_| Malformed)?;
            let content = Draft { headers, payload: bytes.slice_ref(rest) };
            content.check().map_or(Err(Malformed), |()| Ok(content))
        };
        let (kind, attempt) = (reader.u8()?, reader.varint()?);
        let body = match kind {
            0 => {
                let (id, topic) = (reader.u64()?, reader.text(NAME_BYTES_MAX)?.into());
                let (group, again) =
                    (GroupId::decode(reader.u32()?), one_of(reader, [false, true])?);
                let timeout_ms = reader.varint()?;
                Body::Job(Work { id, topic, group, again, content: content(reader)? }, timeout_ms)
            }
            1 => Body::Cancel,
            2 => Body::Ping,
            3 => Body::Accepted(reader.varint()?),
            4 => Body::Ended(Outcome::Reply(content(reader)?)),
            5 => {
                let reason = str::from_utf8(reader.sized()?).ok();
                let reason = reason.filter(|it| it.len() <= REASON_BYTES_MAX).ok_or(Malformed)?;
                Body::Ended(Outcome::Failed(reason.into()))
            }
            6 => Body::Ended(Outcome::Abandoned),
            7 => Body::Ended(Outcome::Busy),
            8 => Body::Ended(Outcome::NotServing),
            9 => Body::Ended(Outcome::Denied),
            10 => Body::Claim(reader.varint()?.try_into().map_err(|_| Malformed)?),
            11 => Body::Grant,
            12 => Body::Waiting,
            13 => Body::Detach,
            14 => Body::Watch(Entry::read(reader)?),
            15 => Body::Idle(Entry::read(reader)?),
            _ => return Err(Malformed),
        };
        reader.is_empty().then_some(Self { attempt, body }).ok_or(Malformed)
    }
}

fn one_of<T: Copy, const N: usize>(reader: &mut Reader<'_>, all: [T; N]) -> Result<T, Malformed> {
    all.get(usize::from(reader.u8()?)).copied().ok_or(Malformed)
}

/// Parses bytes in each format of requests and connections, and encodes what is valid again, for
/// the fuzzer.
#[doc(hidden)]
#[must_use]
pub fn reencode(bytes: &[u8]) -> Vec<Vec<u8>> {
    let bytes = Bytes::copy_from_slice(bytes);
    let message = Message::parse(&bytes).map(|it| it.encode());
    let message = message.map(|(head, payload)| [&head[..], &payload].concat());
    let packet = Packet::parse(&bytes).map(|it| it.encode());
    packet.into_iter().chain(message).chain(connection::reencode(&bytes)).collect()
}
