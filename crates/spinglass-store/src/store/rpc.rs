//! The calls of agents without a replica to an agent with one, and its answers.
//!
//! ```text
//! call    id u64, kind u8, body; texts and lists as in the store's other bytes
//!  0 see     0 key or 1 prefix, 0 or 1 and the key after which to begin; 2: locks
//!  1 change  the change
//!  2 wait    the lock's name, session u64: until it is this caller's turn, or some seconds
//!  3 watch   revision u64: until there is a later change, or some seconds
//!  4 alive   the sessions that hold or want locks, and perhaps a lease: see `Renewal`
//!  5 page    prefix, snapshot u64, 0 or 1 and the key after which to begin: of a pinned snapshot
//!  6 changes prefix, revision u64: the changes after it, waiting some seconds for one
//!  7 confirm token u64: the caller of the change with this id still waits
//!  8 write   expiry u64, the change: it is ordered by that time of the server's clock, or never
//!  9 extend  a write's id u64, its new expiry u64
//! answer  id u64, kind u8, body
//!  0 seen    more u8, a part of the state
//!  1 changed kind u8, revision u64
//!  2 done    revision u64
//!  3 alive   those of the sessions that the store knows, and perhaps a lease
//!  4 failed  the store does not work there; a change may still take effect
//!  5 page    revision u64, more u8, a part of the state
//!  6 changes until u64, count u32, revisions as in the state's history
//!  7 compacted  the history, or the pinned snapshot, is gone
//!  8 challenge  token u64: the change is executed once the caller confirms it
//!  9 clock   the server's clock u64, in milliseconds
//! ```
//!
//! On a connection, a call follows the u64 that the header [`REPLICA`] has on a topic. Agents
//! before `be049dba` know only the kinds up to 4, and send no such header. Calls 8 and 9 go only to
//! a server whose beacon announces them.

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};

use super::codec::{count, events, flag, position, put, put_events, text};
use super::command::Changed;
use super::history::Batch;
use crate::ordered::Position;

/// The maximum number of lock sessions in one lease renewal request.
pub(super) const SESSIONS_MAX: usize = 4_096;

/// The header that identifies the replica start (run) that a request is for. A restarted replica
/// refuses the request: it can't know whether it executed it before.
pub(super) const REPLICA: &str = "store.replica";

/// The header by which a caller on a topic offers to confirm its change. The multicast may deliver
/// a call long after its caller has given up.
pub(super) const CONFIRMS: &str = "store.confirms";

/// The prefix of each agent's topic for incoming store requests; `ANSWERS` is the prefix for
/// replies.
pub(super) const CALLS: &str = "&store/calls";
pub(super) const ANSWERS: &str = "&store/answers";

/// Selects the part of the store that a read request returns: one key, the keys with a prefix, or
/// the locks.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum View {
    Key(String),
    /// The keys with this prefix, starting after the given key, if any.
    Prefix(String, Option<String>),
    Locks,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Call {
    See(View),
    Change(Bytes),
    Wait(String, u64),
    Watch(Position),
    Alive(Vec<u64>),
    Page { prefix: String, snapshot: u64, after: Option<String> },
    Changes { prefix: String, after: Position },
    Confirm(u64),
    Write { expiry: u64, change: Bytes },
    Extend { write: u64, expiry: u64 },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Answer {
    /// The reply to a read: whether more pages follow, and the encoded part of the state.
    Seen(bool, Bytes),
    Changed(Changed),
    Done(Position),
    Alive(Vec<u64>),
    Failed,
    /// A part of a snapshot with its revision, and whether there is more.
    Page(Position, bool, Bytes),
    Changes(Batch),
    Compacted,
    Challenge(u64),
    Clock(u64),
}

impl Call {
    /// Whether the server must execute the call at most once.
    pub(super) const fn is_change(&self) -> bool {
        matches!(self, Self::Change(_) | Self::Write { .. })
    }

    pub(super) fn encode(&self, id: u64) -> Bytes {
        let mut bytes = BytesMut::new();
        bytes.put_u64_le(id);
        match self {
            Self::See(view) => {
                bytes.put_u8(0);
                match view {
                    View::Key(key) => {
                        bytes.put_u8(0);
                        put(&mut bytes, key.as_bytes());
                    }
                    View::Prefix(prefix, after) => {
                        bytes.put_u8(1);
                        put(&mut bytes, prefix.as_bytes());
                        bytes.put_u8(after.is_some().into());
                        if let Some(after) = after {
                            put(&mut bytes, after.as_bytes());
                        }
                    }
                    View::Locks => bytes.put_u8(2),
                }
            }
            Self::Change(change) => {
                bytes.put_u8(1);
                bytes.put_slice(change);
            }
            Self::Wait(name, session) => {
                bytes.put_u8(2);
                put(&mut bytes, name.as_bytes());
                bytes.put_u64_le(*session);
            }
            Self::Watch(since) => {
                bytes.put_u8(3);
                bytes.put_u64_le(since.0);
            }
            Self::Alive(sessions) => {
                bytes.put_u8(4);
                put_sessions(&mut bytes, sessions);
            }
            Self::Page { prefix, snapshot, after } => {
                bytes.put_u8(5);
                put(&mut bytes, prefix.as_bytes());
                bytes.put_u64_le(*snapshot);
                bytes.put_u8(after.is_some().into());
                if let Some(after) = after {
                    put(&mut bytes, after.as_bytes());
                }
            }
            Self::Changes { prefix, after } => {
                bytes.put_u8(6);
                put(&mut bytes, prefix.as_bytes());
                bytes.put_u64_le(after.0);
            }
            Self::Confirm(token) => {
                bytes.put_u8(7);
                bytes.put_u64_le(*token);
            }
            Self::Write { expiry, change } => {
                bytes.put_u8(8);
                bytes.put_u64_le(*expiry);
                bytes.put_slice(change);
            }
            Self::Extend { write, expiry } => {
                bytes.put_u8(9);
                bytes.put_u64_le(*write);
                bytes.put_u64_le(*expiry);
            }
        }
        bytes.freeze()
    }

    /// Decodes a store request and its id; `None` if it is malformed.
    pub(super) fn read(bytes: &Bytes) -> Option<(u64, Self)> {
        let mut rest = &bytes[..];
        let from = &mut rest;
        let id = from.try_get_u64_le().ok()?;
        let call = match from.try_get_u8().ok()? {
            0 => Self::See(match from.try_get_u8().ok()? {
                0 => View::Key(text(from)?),
                1 => {
                    let prefix = text(from)?;
                    View::Prefix(prefix, if flag(from)? { Some(text(from)?) } else { None })
                }
                2 => View::Locks,
                _ => return None,
            }),
            1 => return Some((id, Self::Change(bytes.slice_ref(from)))),
            2 => Self::Wait(text(from)?, from.try_get_u64_le().ok()?),
            3 => Self::Watch(Position(from.try_get_u64_le().ok()?)),
            4 => Self::Alive(sessions(from)?),
            5 => Self::Page {
                prefix: text(from)?,
                snapshot: from.try_get_u64_le().ok()?,
                after: if flag(from)? { Some(text(from)?) } else { None },
            },
            6 => Self::Changes { prefix: text(from)?, after: position(from)? },
            7 => Self::Confirm(from.try_get_u64_le().ok()?),
            8 => {
                let expiry = from.try_get_u64_le().ok()?;
                return Some((id, Self::Write { expiry, change: bytes.slice_ref(from) }));
            }
            9 => Self::Extend {
                write: from.try_get_u64_le().ok()?,
                expiry: from.try_get_u64_le().ok()?,
            },
            _ => return None,
        };
        rest.is_empty().then_some((id, call))
    }
}

impl Answer {
    pub(super) fn encode(&self, id: u64) -> Bytes {
        let mut bytes = BytesMut::new();
        bytes.put_u64_le(id);
        match self {
            Self::Seen(more, state) => {
                bytes.put_u8(0);
                bytes.put_u8((*more).into());
                bytes.put_slice(state);
            }
            Self::Changed(changed) => {
                bytes.put_u8(1);
                let (kind, at) = match changed {
                    Changed::Done(at) => (0, *at),
                    Changed::Conflict(at) => (1, *at),
                    Changed::Held(at) => (2, *at),
                    Changed::Waiting => (3, Position(0)),
                    Changed::Refused => (4, Position(0)),
                    Changed::WasDone => (5, Position(0)),
                    Changed::Full => (6, Position(0)),
                    // Renewals have a call and an answer of their own.
                    Changed::Unknown | Changed::Renewed(_) => (7, Position(0)),
                    Changed::Replaced => (8, Position(0)),
                    Changed::Deleted(count) => (9, Position(*count)),
                };
                bytes.put_u8(kind);
                bytes.put_u64_le(at.0);
            }
            Self::Done(at) => {
                bytes.put_u8(2);
                bytes.put_u64_le(at.0);
            }
            Self::Alive(sessions) => {
                bytes.put_u8(3);
                put_sessions(&mut bytes, sessions);
            }
            Self::Failed => bytes.put_u8(4),
            Self::Page(revision, more, state) => {
                bytes.put_u8(5);
                bytes.put_u64_le(revision.0);
                bytes.put_u8((*more).into());
                bytes.put_slice(state);
            }
            Self::Changes(Batch { revisions, until }) => {
                bytes.put_u8(6);
                bytes.put_u64_le(until.0);
                count(&mut bytes, revisions.len());
                for (at, events) in revisions {
                    put_events(&mut bytes, *at, events);
                }
            }
            Self::Compacted => bytes.put_u8(7),
            Self::Challenge(token) => {
                bytes.put_u8(8);
                bytes.put_u64_le(*token);
            }
            Self::Clock(clock) => {
                bytes.put_u8(9);
                bytes.put_u64_le(*clock);
            }
        }
        bytes.freeze()
    }

    /// Decodes a reply and the id of the request that it answers; `None` if it is malformed.
    pub(super) fn read(bytes: &Bytes) -> Option<(u64, Self)> {
        let mut rest = &bytes[..];
        let from = &mut rest;
        let id = from.try_get_u64_le().ok()?;
        let answer = match from.try_get_u8().ok()? {
            0 => {
                let more = flag(from)?;
                return Some((id, Self::Seen(more, bytes.slice_ref(from))));
            }
            1 => {
                let (kind, at) = (from.try_get_u8().ok()?, from.try_get_u64_le().ok()?);
                let at = Position(at);
                Self::Changed(match kind {
                    0 => Changed::Done(at),
                    1 => Changed::Conflict(at),
                    2 => Changed::Held(at),
                    3 => Changed::Waiting,
                    4 => Changed::Refused,
                    5 => Changed::WasDone,
                    6 => Changed::Full,
                    8 => Changed::Replaced,
                    9 => Changed::Deleted(at.0),
                    _ => Changed::Unknown,
                })
            }
            2 => Self::Done(Position(from.try_get_u64_le().ok()?)),
            3 => Self::Alive(sessions(from)?),
            4 => Self::Failed,
            5 => {
                let (revision, more) = (position(from)?, flag(from)?);
                return Some((id, Self::Page(revision, more, bytes.slice_ref(from))));
            }
            6 => {
                let (until, count) = (position(from)?, from.try_get_u32_le().ok()?);
                let revisions = (0..count).map(|_| events(from)).collect::<Option<_>>()?;
                Self::Changes(Batch { revisions, until })
            }
            7 => Self::Compacted,
            8 => Self::Challenge(from.try_get_u64_le().ok()?),
            9 => Self::Clock(from.try_get_u64_le().ok()?),
            _ => return None,
        };
        rest.is_empty().then_some((id, answer))
    }
}

fn put_sessions(bytes: &mut BytesMut, sessions: &[u64]) {
    let sessions = sessions.get(..SESSIONS_MAX).unwrap_or(sessions);
    count(bytes, sessions.len());
    for session in sessions {
        bytes.put_u64_le(*session);
    }
}

fn sessions(from: &mut &[u8]) -> Option<Vec<u64>> {
    let count = usize::try_from(from.try_get_u32_le().ok()?).ok()?;
    if count > SESSIONS_MAX {
        return None;
    }
    (0..count).map(|_| from.try_get_u64_le().ok()).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn requests_and_replies_round_trip(id: u64, name: String, at: u64, bytes: Vec<u8>) {
            let (revision, bytes) = (Position(at), Bytes::from(bytes));
            let views = [
                View::Key(name.clone()),
                View::Prefix(name.clone(), None),
                View::Prefix(String::new(), Some(name.clone())),
                View::Locks,
            ];
            let calls = [
                Call::Change(bytes.clone()),
                Call::Page { prefix: name.clone(), snapshot: at, after: Some(name.clone()) },
                Call::Changes { prefix: name.clone(), after: revision },
                Call::Wait(name.clone(), at),
                Call::Watch(revision),
                Call::Confirm(at),
                Call::Write { expiry: at, change: bytes.clone() },
                Call::Extend { write: id, expiry: at },
                Call::Alive(vec![at, id]),
            ];
            for call in views.into_iter().map(Call::See).chain(calls) {
                prop_assert_eq!(Call::read(&call.encode(id)), Some((id, call)));
            }
            let revisions = vec![(revision, vec![(name, None)])];
            let answers = [
                Answer::Page(revision, true, bytes.clone()),
                Answer::Changes(Batch { revisions, until: revision }),
                Answer::Compacted,
                Answer::Challenge(at),
                Answer::Clock(at),
                Answer::Changed(Changed::Deleted(at)),
                Answer::Seen(true, bytes),
                Answer::Changed(Changed::Held(revision)),
                Answer::Changed(Changed::Full),
                Answer::Done(revision),
                Answer::Alive(vec![]),
                Answer::Failed,
            ];
            for answer in answers {
                prop_assert_eq!(Answer::read(&answer.encode(id)), Some((id, answer)));
            }
        }

        #[test]
        fn decoding_arbitrary_bytes_as_a_store_rpc_does_not_panic(bytes: Vec<u8>) {
            let bytes = Bytes::from(bytes);
            if let Some((id, call)) = Call::read(&bytes) {
                prop_assert_eq!(call.encode(id), bytes.clone());
            }
            let _ = Answer::read(&bytes);
        }
    }
}
