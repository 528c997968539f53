//! The calls between two brokers, and their answers.

use std::ops::Range;

use bytes::Bytes;
use spinglass::gateway::{Malformed, Put as _, Reader};

use super::codec::{Codec, codec};
use super::levels::Levels;
use super::records::{Head, SessionRecord};
use super::replica::ReplicaPage;
use super::wire::{ClientKey, MessageId, RunId, Stamp};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Call {
    /// Asks for the other broker's delivery [`Position`] in each message stream.
    List,
    /// Asks for a [`Page`] of messages that the caller has missed in one broker's stream.
    Fetch(Fetch),
    /// Requests a [`SessionCopy`] of an MQTT client's session from another broker, provided that
    /// the client last connected within this range of timestamps.
    Copy(ClientKey, Range<Stamp>),
    /// Asks another agent to take over these MQTT sessions, each identified by client and last
    /// connection timestamp. The response lists the sessions that it holds, after they are saved to
    /// its disk. The first field is the caller's run, with the revision of its last change.
    HandOver((Stamp, u64), Vec<(ClientKey, Stamp)>),
    /// Like `Copy`, for a client that is connecting, with or without a clean start.
    Connect(ClientKey, Range<Stamp>, bool),
    /// Asks for a [`ReplicaPage`].
    Changes(Changes),
    /// Asks for the records of a client's [`Chunk`](super::records::Chunk) in this segment. They
    /// are empty if the agent does not have it.
    Chunk(ClientKey, u64),
    /// Names the last messages that clients have published at the caller, whose run is stopping.
    /// The response is that of `List`.
    Stop(Stamp, Vec<LastMessage>),
}

impl Codec for Call {
    fn encode(&self, out: &mut Vec<u8>) {
        match self {
            Self::List => out.put_u8(0),
            Self::Fetch(fetch) => fetch.encode_as(1, out),
            Self::Copy(client, wanted) => (*client, (wanted.start, wanted.end)).encode_as(2, out),
            Self::HandOver(revision, sessions) => (*revision, sessions.clone()).encode_as(3, out),
            Self::Connect(client, wanted, is_clean) => {
                ((*client, *is_clean), (wanted.start, wanted.end)).encode_as(4, out);
            }
            Self::Changes(changes) => changes.encode_as(5, out),
            Self::Chunk(client, segment) => (*client, *segment).encode_as(6, out),
            Self::Stop(run, messages) => (*run, messages.clone()).encode_as(7, out),
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Malformed> {
        match reader.u8()? {
            0 => Ok(Self::List),
            1 => Codec::read(reader).map(Self::Fetch),
            2 => Ok(Self::Copy(Codec::read(reader)?, Codec::read(reader)?..Codec::read(reader)?)),
            3 => Ok(Self::HandOver(Codec::read(reader)?, Codec::read(reader)?)),
            4 => {
                let ((client, is_clean), (start, end)) = Codec::read(reader)?;
                Ok(Self::Connect(client, start..end, is_clean))
            }
            5 => Codec::read(reader).map(Self::Changes),
            6 => Ok(Self::Chunk(Codec::read(reader)?, Codec::read(reader)?)),
            7 => Ok(Self::Stop(Codec::read(reader)?, Codec::read(reader)?)),
            _ => Err(Malformed),
        }
    }
}

/// The last message that a client has published, and its connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LastMessage {
    pub(crate) client: ClientKey,
    pub(crate) connection: Stamp,
    pub(crate) id: MessageId,
}
codec!(LastMessage { client, connection, id });

/// A request for the replicas that a run has announced after its revision `since`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Changes {
    pub(crate) run: Stamp,
    pub(crate) since: u64,
    /// The revision at which the caller last had all of them.
    pub(crate) completed: Option<u64>,
    /// Whether the last page is to have the publishers' first messages.
    pub(crate) wants_first_messages: bool,
}
codec!(Changes { run, since, completed, wants_first_messages });

/// How far an agent has delivered the message stream of one broker process (run).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) run: RunId,
    pub(crate) next: u64,
    /// The age in milliseconds of the last delivered message, the one before sequence number
    /// `next`.
    pub(crate) age_ms: u64,
}
codec!(Position { run, next, age_ms });

/// A request for a range of sequence numbers that the caller has missed in one broker's message
/// stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Fetch {
    pub(crate) run: RunId,
    pub(crate) from: u64,
    pub(crate) until: u64,
    /// For a stream that the caller has just discovered, also requests earlier messages up to this
    /// age in milliseconds. An age is used instead of a timestamp so that clock skew does not
    /// matter.
    pub(crate) age_ms: Option<u64>,
    pub(crate) levels: Levels,
    /// Further ranges that the caller lacks, in rising order. They fill the rest of the page.
    pub(crate) later_holes: Vec<Range<u64>>,
}
codec!(Fetch { run, from, until, age_ms, levels; later_holes });

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Page {
    /// The first sequence number of the requested range. `previous_age_ms` is the age of the
    /// message before it.
    pub(crate) start: u64,
    pub(crate) previous_age_ms: Option<u64>,
    /// How far the responding agent has delivered the requested message stream, and the streams
    /// that the same publisher sent before it restarted.
    pub(crate) positions: Vec<Position>,
    /// The first consecutive message batches of the requested range that the answering agent holds,
    /// each with its age in milliseconds. If they reach its end, those of the later holes follow.
    pub(crate) batches: Vec<(u64, Bytes)>,
    /// Whether the responding agent is itself still waiting for messages of the requested stream,
    /// from multicast or from its own catch-up request.
    pub(crate) is_pending: bool,
}
codec!(Page { start, previous_age_ms, positions, batches, is_pending });

/// An agent's response to a request for an MQTT session: its own copy, if any, and timestamps that
/// show which copies are outdated.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SessionCopy {
    /// The newest connection timestamp among the session's copies at agents that the answering
    /// agent can reach.
    pub(crate) latest: Stamp,
    /// A cutoff timestamp: copies of the session whose last connection is earlier have ended.
    pub(crate) ended: Stamp,
    /// Whether this copy of the MQTT session is known to be current, because no other agent has
    /// copied it since the client last connected.
    pub(crate) is_current: bool,
    /// The answering agent's own copy of the session, if it has one.
    pub(crate) records: Vec<SessionRecord>,
    pub(crate) context: Context,
}
codec!(SessionCopy { latest, ended, is_current, records; context });

/// An agent's knowledge of a client, whether it has the session or not.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Context {
    pub(crate) replica: ReplicaPage,
    /// The client's last message, and its connection.
    pub(crate) last_message: Option<(Stamp, MessageId)>,
    /// A digest of the agents that the answering one reaches, for a client that is connecting.
    pub(crate) agents: Option<u64>,
}
codec!(Context { replica, last_message; agents });

impl SessionCopy {
    fn head(&self) -> Option<&Head> {
        match self.records.first()? {
            SessionRecord::Head(head) => Some(head),
            _ => None,
        }
    }

    pub(crate) fn epoch(&self) -> Option<Stamp> {
        self.head().map(|it| it.epoch)
    }

    pub(crate) fn created(&self) -> Option<Stamp> {
        self.head().map(|it| it.lineage.created)
    }
}
