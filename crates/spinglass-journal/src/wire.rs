//! The calls between members. Each is a value, followed by raw bytes if it carries any.

use std::time::Duration;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::descriptor::{Descriptor, NoAnswer};
use crate::entry::Offset;
use crate::error::{JournalError, Malformed, put};
use crate::log::{Append, Completeness, Hole, Lsn, Segment, Shape};
use crate::state::Run;

/// New variants go at the end. The comments name the answers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Request {
    /// [`Pong`].
    Ping,
    /// [`Profile`], if the member may hold journals. Any bytes come back, to time the link.
    Profile,
    /// [`Founding`].
    Found {
        topic: String,
        is_forced: bool,
        is_import: bool,
    },
    /// Nothing. The store has a later descriptor.
    Reconcile,
    Copy {
        level: String,
        id: u64,
        call: CopyCall,
    },
    Leader {
        level: String,
        id: u64,
        call: LeaderCall,
    },
}

/// A call to any holder.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum CopyCall {
    /// [`Standing`].
    Standing,
    /// [`Standing`], after the holder has adopted the descriptor. `run` is the caller's.
    Fence { descriptor: Descriptor, run: u64, is_founding: bool },
    /// [`Appended`]. The frames follow.
    Append(Append),
    /// Nothing, then the intact frames from there on.
    Fetch { segment: Segment, lsn: Lsn },
    /// Nothing. The frames that follow replace damaged ones.
    Repair { segment: Segment, lsn: Lsn },
    /// Nothing. The holder becomes the only one.
    Recover,
}

/// A call to the leader. One that changes something is answered after its commit.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum LeaderCall {
    /// [`JournalStatus`](crate::JournalStatus).
    Status,
    /// [`Receipts`].
    Receipts { session: [u8; 8], after: ReceiptCursor },
    /// The first offset that is at most this old; without an age, the next one.
    Locate(Option<Duration>),
    /// The offset after a page, then its entries. The entry that reaches `bytes` is its last.
    Read { from: Offset, bytes: usize, filter: String, reader: Option<Reader> },
    /// The offset at which the reader continues. A new name begins at `from`.
    Open { reader: Reader, filter: String, from: Offset },
    /// Nothing. Without a token, it applies to whichever reader has the name.
    Ack { name: String, token: Option<u64>, next: Offset },
    /// Whether the name existed.
    Forget { name: String },
    /// Nothing.
    SetLimits { bytes: Option<u64>, age: Option<Duration> },
    /// Nothing. The entries that follow continue an import that has reached this offset.
    Import { after: Offset },
    /// Nothing. The caller is then no holder any more.
    Leave,
    /// The epoch, and an offset that the leader has not given out. It then takes no messages.
    Seal,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Reader {
    pub(crate) name: String,
    pub(crate) token: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Pong {
    /// Differs after each restart.
    pub(crate) run: u64,
    /// The journals whose descriptor names the member as their leader, although it is not.
    pub(crate) unled: Vec<u64>,
}

/// The properties by which holders are chosen.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Profile {
    pub(crate) is_server: bool,
    pub(crate) machine: u64,
    pub(crate) region: String,
    /// The journals that it holds, and those that it leads.
    pub(crate) journals: u64,
    pub(crate) led: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum Founding {
    Created(Descriptor),
    Exists(Descriptor),
    /// The member cannot hold the journal.
    Ineligible,
    /// It could, but reaches too few others by wide links. It says how many, and the time of all
    /// its probes.
    Narrow {
        holders: u64,
        delay: Duration,
    },
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Appended {
    pub(crate) is_taken: bool,
    /// Whether the holder's disk has space for further messages.
    pub(crate) has_room: bool,
}

/// A holder's vote.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Standing {
    pub(crate) descriptor: Descriptor,
    pub(crate) completeness: Completeness,
    pub(crate) shape: Shape,
    pub(crate) holes: Vec<Hole>,
    /// Whether it leads, or reaches a member that does.
    pub(crate) has_leader: bool,
}

impl Standing {
    pub(crate) fn may_vote(&self) -> bool {
        self.completeness != Completeness::Partial
    }
}

/// A publisher has the receipts of all frames before this place.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct ReceiptCursor {
    /// A recovery can shorten the log, so the place holds for one epoch.
    pub(crate) epoch: u64,
    pub(crate) lsn: Lsn,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Receipts {
    pub(crate) runs: Vec<Run>,
    pub(crate) cursor: ReceiptCursor,
}

/// Why a call has no result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Failure {
    /// The member does not answer, or is not in a position to. The call can be made again.
    Unavailable,
    Error(JournalError),
}

impl From<JournalError> for Failure {
    fn from(error: JournalError) -> Self {
        Self::Error(error)
    }
}

impl From<NoAnswer> for Failure {
    fn from(_: NoAnswer) -> Self {
        Self::Unavailable
    }
}

impl From<Malformed> for Failure {
    fn from(malformed: Malformed) -> Self {
        Self::Error(malformed.into())
    }
}

pub(crate) fn encode(value: &impl Serialize, rest: &[u8]) -> Bytes {
    let mut bytes = Vec::with_capacity(128 + rest.len());
    put(value, &mut bytes);
    bytes.extend_from_slice(rest);
    bytes.into()
}

pub(crate) fn parse<T: DeserializeOwned>(bytes: &Bytes) -> Result<(T, Bytes), Malformed> {
    let (value, rest) = postcard::take_from_bytes(bytes)?;
    Ok((value, bytes.slice(bytes.len() - rest.len()..)))
}

/// Encodes a call's result.
pub(crate) fn answer(value: &impl Serialize, rest: &[u8]) -> Bytes {
    encode(&Ok::<_, Failure>(value), rest)
}

pub(crate) fn refusal(failure: &Failure) -> Bytes {
    encode(&Err::<(), _>(failure), &[])
}
