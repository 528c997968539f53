//! Packets, and the messages that they carry. `docs/internals/requests.md` has the format.

use std::sync::Arc;

use bytes::Bytes;
use spinglass_core::wire::{Malformed, Put as _, Reader};

use super::directory::{Entry, GroupId};
use super::{NAME_BYTES_MAX, REASON_BYTES_MAX};
use crate::{Draft, Row};
use spinglass_node::connection;
use spinglass_node::history;

/// The maximum bytes of overhead in a request/reply packet, besides its data segment.
pub(super) const HEADER_BYTES_MAX: usize = 1 + 2 * 8 + 6 * 10;

/// This bit of a sender's instance is set in 0.1.4, which cannot parse [`Outcome::Retry`].
pub(super) const WITHOUT_RETRIES: u64 = 1 << 62;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Kind {
    #[default]
    ToServer,
    ToClient,
    /// The server does not know the connection.
    Reset,
    /// Asks a silent client whether it still has the connection.
    Query,
    /// A client's reply to `Query` that it no longer has the connection. The token field carries
    /// the client's per-process id.
    Closed,
    /// Asks whether the receiver knows the sender's worker advertisement, which is packed into the
    /// connection and token fields.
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
    /// The connection id, chosen at random by the client.
    pub(super) connection: u64,
    /// A random token chosen by the server, so that old packets are invalid in a new connection. A
    /// client sends zero to request one.
    pub(super) token: u64,
    pub(super) body: connection::Packet,
}

impl Packet {
    pub(super) fn encode(&self) -> Vec<u8> {
        let connection::Packet { number, echo, next, received, segment } = &self.body;
        let segment_bytes = segment.as_ref().map_or(0, |(_, bytes)| bytes.len());
        let mut out = Vec::with_capacity(HEADER_BYTES_MAX + segment_bytes);
        out.put_u8(self.kind as u8);
        out.put_u64(self.connection);
        out.put_u64(self.token);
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
                received: bitmap(reader.varint()?, reader.varint()?),
                segment: match reader.is_empty() {
                    true => None,
                    false => Some((reader.varint()?, bytes.slice_ref(reader.rest()))),
                },
            },
        })
    }
}

/// Returns the bytes up to the last set bit, since the channel visits each segment that they cover.
fn bitmap(low: u64, high: u64) -> Vec<u8> {
    let bits = u128::from(high) << 64 | u128::from(low);
    let length = (u128::BITS - bits.leading_zeros()).div_ceil(8) as usize;
    bits.to_le_bytes()[..length].to_vec()
}

/// A request, or a published message for a queue group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Work {
    pub(super) id: u64,
    pub(super) topic: Arc<str>,
    pub(super) group: GroupId,
    /// Whether an earlier delivery of this job may have run, making this one a duplicate.
    pub(super) again: bool,
    pub(super) content: Draft,
}

/// The result of one attempt to run a job on a worker. `Busy`, `NotServing` and `Denied` guarantee
/// that the attempt did not run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Outcome {
    Reply(Draft),
    Failed(String),
    /// A failure of a job that may be tried again this many times. Only for a sender whose instance
    /// lacks [`WITHOUT_RETRIES`].
    Retry(String, u32),
    Abandoned,
    Busy,
    NotServing,
    Denied,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Body {
    /// A job for a worker, with its remaining timeout in milliseconds; zero means no timeout.
    Job(Work, u64),
    Cancel,
    /// A liveness check that also negotiates whether workers ask for permission before starting
    /// jobs. To offer or accept that, its attempt field holds the client's nonzero per-process id.
    /// `Claim` and later variants are sent only after both sides agree.
    Ping,
    /// Acknowledges that a worker has queued the job, and reports how many jobs it can hold.
    Accepted(u64),
    Ended(Outcome),
    /// Asks the sender for permission to start a job, and gives the number of redeliveries allowed
    /// if the worker is then lost.
    Claim(u32),
    Grant,
    /// Returns an unused permission to start a job, so that the sender may move the job to another
    /// worker.
    Waiting,
    /// Announces that the client is stopping, so workers may start all its jobs without asking.
    Detach,
    /// Requests an `Idle` message as soon as a worker for this advertised topic and group has no
    /// jobs.
    Watch(Entry),
    Idle(Entry),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) attempt: u64,
    pub(super) body: Body,
}

impl Message {
    /// Encodes the message as a separate header and payload, so that the payload is not copied.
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
            Body::Ended(Outcome::Retry(reason, retries)) => {
                out.put_sized(reason.as_bytes());
                out.put_varint((*retries).into());
                16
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
            5 => Body::Ended(Outcome::Failed(read_reason(reader)?)),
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
            16 => {
                let (reason, retries) = (read_reason(reader)?, reader.varint()?);
                Body::Ended(Outcome::Retry(reason, retries.try_into().map_err(|_| Malformed)?))
            }
            _ => return Err(Malformed),
        };
        reader.is_empty().then_some(Self { attempt, body }).ok_or(Malformed)
    }
}

fn read_reason(reader: &mut Reader<'_>) -> Result<String, Malformed> {
    let reason = str::from_utf8(reader.sized()?).ok();
    Ok(reason.filter(|it| it.len() <= REASON_BYTES_MAX).ok_or(Malformed)?.into())
}

fn one_of<T: Copy, const N: usize>(reader: &mut Reader<'_>, all: [T; N]) -> Result<T, Malformed> {
    all.get(usize::from(reader.u8()?)).copied().ok_or(Malformed)
}

/// Parses `bytes` as each request and connection wire format, and returns the re-encoding of every
/// successful parse. Used for fuzzing.
#[doc(hidden)]
#[must_use]
pub fn reencode(bytes: &[u8]) -> Vec<Vec<u8>> {
    let bytes = Bytes::copy_from_slice(bytes);
    super::overview::parse_all(&bytes);
    let message = Message::parse(&bytes).map(|it| it.encode());
    let message = message.map(|(head, payload)| [&head[..], &payload].concat());
    let packet = Packet::parse(&bytes).map(|it| it.encode());
    let calls = connection::reencode(&bytes).chain(history::reencode(&bytes));
    packet.into_iter().chain(message).chain(calls).collect()
}
