//! The store's errors.

use spinglass_core::MemberId;

use super::command::Changed;
use super::lease_length::Lease;
use super::locks::{LOCKS_MAX, WAITING_MAX};
use super::state::{KEY_BYTES_MAX, STORE_BYTES_MAX, VALUE_BYTES_MAX};
use crate::ordered::{OrderedError, Position};

/// An error from an operation on the fleet's key-value store or its locks.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The key, or a lock's name, is empty or too long.
    #[error("a key or a lock's name has 1 to {KEY_BYTES_MAX} bytes")]
    BadKey,
    /// The value exceeds `VALUE_BYTES_MAX` bytes.
    #[error("a value has at most {VALUE_BYTES_MAX} bytes: store a large one as an object")]
    TooLarge,
    /// The key has another revision than was expected.
    #[error("the key has {}: it was changed, so read it again", revision_in_words(.0))]
    Conflict(Position),
    /// The lock was lost before it was released.
    #[error(
        "the lock was lost before it was released: its lease was not renewed in time, \
         and another caller may have held it since"
    )]
    LockLost,
    /// The store has reached its limit on total bytes, locks or waiters for one lock.
    #[error(
        "the store is full: it holds at most {} MiB and {LOCKS_MAX} locks, and at most \
         {WAITING_MAX} callers wait for one lock",
        STORE_BYTES_MAX >> 20
    )]
    Full,
    /// The operation needs a local replica, and this agent uses the store only through other
    /// agents.
    #[error(
        "other agents hold the store for this one: ask one whose `spinglass ordered` shows &store"
    )]
    HeldElsewhere,
    /// The operation is unsupported because an agent with a store replica runs an older version.
    #[error("the agents that hold the store are of an older version: upgrade them first")]
    TooNew,
    /// The store was superseded by another one, or was recovered without this agent. Its locks and
    /// watches have ended.
    #[error(
        "the store was replaced by another one of this fleet, so its locks and watches have ended: \
         see `spinglass doctor`, and start again"
    )]
    Replaced,
    /// The given agent has a more recent copy of the store, so recovery must run there.
    #[error("agent {0} has a later copy of the store: recover it there")]
    RecoverElsewhere(MemberId),
    /// This agent has the non-voting client role, so it cannot recover the store: recovery would
    /// make it a voter.
    #[error(
        "this agent is a client of the store: recover it at a server, or restart this agent with \
         `--store-role server`"
    )]
    ClientRole,
    /// An error from the consensus group that replicates the store.
    #[error(transparent)]
    Group(#[from] OrderedError),
    /// The lease that a request for a lock asks for is too short or too long.
    #[error(
        "a lock's lease lasts {} to {} s",
        Lease::BASE.length().as_secs(),
        Lease::MAX.length().as_secs()
    )]
    BadLease,
    /// The prefix of the keys to delete is empty, as it is when a script's variable is not set.
    #[error(
        "the prefix is empty, so nothing was deleted: name one, or delete every key by \
         `spinglass kv delete --all`"
    )]
    EmptyPrefix,
    /// This agent has left the store without passing its vote on, and others depend on it.
    #[error(
        "the agent could not hand its vote in the store over, so the store may have no quorum \
         without it: start it again, and let it leave once `spinglass kv status` shows other \
         healthy keepers. If its state is gone, see `spinglass kv recover`"
    )]
    NotHandedOver,
}

fn revision_in_words(revision: &Position) -> String {
    if revision.0 == 0 { "no value".into() } else { format!("revision {revision}") }
}

impl StoreError {
    /// Converts an unsuccessful or unexpected command result to an error.
    pub(super) const fn of(result: &Changed) -> Self {
        match result {
            Changed::Conflict(revision) => Self::Conflict(*revision),
            Changed::Full => Self::Full,
            Changed::Replaced => Self::Replaced,
            _ => Self::TooNew,
        }
    }
}
