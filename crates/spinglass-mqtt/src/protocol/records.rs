//! The records in which sessions are saved, and in which they move to another agent.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use spinglass::gateway::{Malformed, Put as _, Reader};

use super::calls::Position;
use super::codec::{Codec, codec};
use super::replica::{Filters, Open, ReplicaPage, Stamps};
use super::wire::{AgentId, ClientKey, Envelope, FirstMessage, MessageId, Positions, RunId, Stamp};
use crate::{RetainHandling, Rights, SubscribeOptions, UserLimits};

/// The largest subscription identifier that a packet can have.
const IDENTIFIER_MAX: u32 = (1 << 28) - 1;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SessionRecord {
    Head(Box<Head>),
    /// A saved MQTT message, with the number by which later session queue records refer to it.
    Message(u64, Option<MessageId>, Envelope),
    Queue(Box<QueueChange>),
    Ended(ClientKey),
    /// A batch that a release up to 0.1.4 has saved: the publishing agent, the wall-clock time of
    /// publication in milliseconds, and the encoded batch. A start moves it into the history.
    Batch(AgentId, u64, Bytes),
    /// Marks the end of a write. Records that no commit follows are ignored, because queues are
    /// valid only with the matching stream positions.
    Commit(Commit),
    Bookmark(Bookmark),
    /// Follows the head of a session that is behind its agent.
    Lag(ClientKey, LagRecord),
}

impl Codec for SessionRecord {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::Head(head) => head.encode_as(1, out),
            Self::Message(number, id, envelope) => {
                (*number, *id).encode_as(2, out);
                envelope.encode(out);
            }
            Self::Queue(change) => change.encode_as(3, out),
            Self::Ended(client) => client.encode_as(4, out),
            Self::Batch(agent, wall_ms, bytes) => {
                (*agent, *wall_ms).encode_as(5, out);
                bytes.encode(out);
            }
            Self::Commit(commit) => commit.encode_as(6, out),
            Self::Bookmark(bookmark) => bookmark.encode_as(7, out),
            Self::Lag(client, lag) => {
                client.encode_as(8, out);
                lag.encode(out);
            }
        }
    }

    fn read(it: &mut Reader<'_>) -> Result<Self, Malformed> {
        Ok(match it.u8()? {
            1 => Self::Head(Box::new(Codec::read(it)?)),
            2 => Self::Message(Codec::read(it)?, Codec::read(it)?, Envelope::read_any(it)?),
            3 => Self::Queue(Box::new(Codec::read(it)?)),
            4 => Self::Ended(Codec::read(it)?),
            5 => Self::Batch(Codec::read(it)?, Codec::read(it)?, Codec::read(it)?),
            6 => Self::Commit(Codec::read(it)?),
            7 => Self::Bookmark(Codec::read(it)?),
            8 => Self::Lag(Codec::read(it)?, Codec::read(it)?),
            _ => return Err(Malformed),
        })
    }
}

/// The place of one of this agent's batches in the node's history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Bookmark {
    pub(crate) run: RunId,
    /// The batch's first sequence number.
    pub(crate) first: u64,
    pub(crate) index: u64,
    pub(crate) wall_ms: u64,
}
codec!(Bookmark { run, first, index, wall_ms });

/// The messages that a session has yet to read from the histories.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct LagRecord {
    /// Its next message in each stream in which it is behind.
    pub(crate) next: Positions,
    /// The open deliveries among the messages from there on.
    pub(crate) open: Vec<Open>,
}
codec!(LagRecord { next, open });

/// Consecutive messages of a queue that lie in a segment on a disk.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Chunk {
    /// The agent that has the segment, unless that is the one with this queue.
    pub(crate) agent: Option<AgentId>,
    pub(crate) segment: u64,
    pub(crate) messages: usize,
    pub(crate) bytes: usize,
    /// The first message of each stream that it has. Earlier ones are no longer owed.
    pub(crate) first: Positions,
    /// Whether it has messages that are in no stream.
    pub(crate) has_local_messages: bool,
    /// When the last of its messages expires, if all do.
    pub(crate) expires_ms: Option<u64>,
}
codec!(Chunk { agent, segment, messages, bytes, first, has_local_messages, expires_ms });

/// The ancestry of a session, as its file has it. Only `created` is read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Lineage {
    pub(crate) created: Stamp,
    replaces: Stamp,
    merged: [Stamp; 8],
    connections: [(AgentId, Stamp); 4],
    forgotten: Stamp,
}
codec!(Lineage { created, replaces, merged, connections, forgotten });

impl Lineage {
    /// Of a session that needs nothing from its copies before `epoch`.
    pub(crate) fn covering(created: Stamp, epoch: Stamp) -> Self {
        Self { created, replaces: created.saturating_sub(1), forgotten: epoch, ..Self::default() }
    }
}

/// The saved record of an MQTT session's rarely changing state, such as its user and subscriptions.
/// Its fields mirror those of `Session`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) id: String,
    pub(crate) user: Option<String>,
    pub(crate) rights: Rights,
    pub(crate) epoch: Stamp,
    pub(crate) lineage: Lineage,
    /// This and `subscribed_at` are part of the file's format, and are not used.
    pub(crate) last_subscribed: (AgentId, Stamp),
    pub(crate) expiry: u32,
    /// The wall-clock time in milliseconds at which the session's expiry interval began; `None`
    /// while the client is connected.
    pub(crate) closed_ms: Option<u64>,
    pub(crate) filters: Filters,
    pub(crate) ahead: Positions,
    pub(crate) subscribed_at: Option<Positions>,
    pub(crate) was_restored: bool,
}
codec!(Head {
    id,
    user,
    rights,
    epoch,
    lineage,
    last_subscribed,
    expiry,
    closed_ms,
    filters,
    ahead,
    subscribed_at,
    was_restored
});

/// The rest of a [`Head`], whose own format cannot grow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct HeadExtension {
    pub(crate) stamps: Stamps,
    pub(crate) is_copied: bool,
    /// The age in milliseconds of the oldest message that may be for the session.
    pub(crate) owed_age_ms: u64,
}
codec!(HeadExtension { stamps, is_copied, owed_age_ms });

/// A session's delivery queue, as a delta from its previous saved record. Lists of [`Entry`] stay
/// encoded, since they can be long.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct QueueChange {
    pub(crate) client: ClientKey,
    /// The encoded entries that this delta prepends to a session's saved queue. They are followed
    /// by the last `kept` entries of the previously saved queue, and then by `back`.
    pub(crate) front: Bytes,
    pub(crate) kept: usize,
    pub(crate) back: Bytes,
    pub(crate) unacked: Vec<(u16, Entry)>,
    pub(crate) last_id: u16,
    pub(crate) unreleased: BTreeMap<u16, u64>,
}
codec!(QueueChange { client, front, kept, back, unacked, last_id, unreleased });

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Entry {
    Message {
        number: u64,
        qos: u8,
        retain: bool,
        is_received: bool,
        identifiers: Vec<u32>,
    },
    /// A pending replay of the retained messages that match a new subscription, resuming after the
    /// topic `last`.
    Replay {
        filter: Arc<str>,
        options: SubscribeOptions,
        last: Option<Arc<str>>,
    },
    Chunk(Chunk),
}

/// The flags of the entries that are no messages. A message's lowest two bits are its `QoS`.
const REPLAY: u8 = 3;
const CHUNK: u8 = 7;
/// Far more than a chunk has, even one that ends with the largest message.
const CHUNK_BYTES_MAX: usize = 64 << 20;

impl Codec for Entry {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::Message { number, qos, retain, is_received, identifiers } => {
                number.encode_as(qos | u8::from(*retain) << 2 | u8::from(*is_received) << 3, out);
                identifiers.encode(out);
            }
            Self::Replay { filter, options, last } => {
                filter.encode_as(REPLAY, out);
                options.encode(out);
                last.encode(out);
            }
            Self::Chunk(chunk) => chunk.encode_as(CHUNK, out),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let flags = reader.u8()?;
        if flags == CHUNK {
            let chunk = Chunk::read(reader)?;
            // Queues add these up.
            let is_plausible = chunk.bytes <= CHUNK_BYTES_MAX && chunk.messages <= chunk.bytes;
            return is_plausible.then_some(Self::Chunk(chunk)).ok_or(Malformed);
        } else if flags & REPLAY == REPLAY {
            let (filter, options) = Codec::read(reader)?;
            return Ok(Self::Replay { filter, options, last: Codec::read(reader)? });
        }
        let (number, identifiers): (_, Vec<_>) = Codec::read(reader)?;
        check_identifiers(&identifiers)?;
        let (qos, retain, is_received) = (flags & 3, flags & 4 > 0, flags & 8 > 0);
        Ok(Self::Message { number, qos, retain, is_received, identifiers })
    }
}

/// The checkpoint that ends a write of sessions: the stream positions up to which those sessions
/// have been offered messages.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Commit {
    pub(crate) wall_ms: u64,
    /// When the sessions were saved, in milliseconds on the writing machine's own clock, not
    /// corrected for its skew from the fleet.
    pub(crate) machine_ms: u64,
    /// The maximum age in milliseconds of the messages that the saved sessions still need from
    /// brokers for which no stream position was saved.
    pub(crate) owed_age_ms: u64,
    pub(crate) positions: Vec<Position>,
    pub(crate) extension: CommitExtension,
}
codec!(Commit { wall_ms, machine_ms, owed_age_ms, positions; extension });

/// The fields of a commit that files of 0.1.3 lack.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct CommitExtension {
    pub(crate) heads: Vec<(ClientKey, HeadExtension)>,
    pub(crate) replicas: Vec<ReplicaPage>,
    pub(crate) first_messages: Vec<FirstMessage>,
}
codec!(CommitExtension { heads, replicas, first_messages });

codec!(UserLimits {
    connections,
    sessions,
    subscriptions,
    shared_subscriptions,
    queued_bytes,
    retained_bytes
});

/// Encodes all options except `retain_handling`, which matters only at the time of subscribing.
impl Codec for SubscribeOptions {
    fn encode(&self, out: &mut Vec<u8>) {
        let flags = u8::from(self.no_local) << 2 | u8::from(self.retain_as_published) << 3;
        out.put_u8(self.qos | flags);
        self.identifier.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        let (flags, identifier) = (reader.u8()?, Option::read(reader)?);
        check_identifiers(identifier.as_slice())?;
        Ok(Self {
            qos: (flags & 3).min(2),
            no_local: flags & 4 > 0,
            retain_as_published: flags & 8 > 0,
            retain_handling: RetainHandling::default(),
            identifier,
        })
    }
}

fn check_identifiers(identifiers: &[u32]) -> Result<(), Malformed> {
    identifiers.iter().all(|it| (1..=IDENTIFIER_MAX).contains(it)).then_some(()).ok_or(Malformed)
}
