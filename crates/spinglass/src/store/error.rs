//! The store's errors.

use spinglass_core::MemberId;

use super::command::Changed;
use super::locks::{LOCKS_MAX, WAITING_MAX};
use super::state::{KEY_BYTES_MAX, STORE_BYTES_MAX, VALUE_BYTES_MAX};
use crate::ordered::{OrderedError, Position};

/// An error of the store.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The key, or a lock's name, is empty or too long.
    #[error("a key or a lock's name has 1 to {KEY_BYTES_MAX} bytes")]
    BadKey,
    /// The value is too large.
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
    /// The store is full.
    #[error(
        "the store is full: it holds at most {} MiB and {LOCKS_MAX} locks, and at most \
         {WAITING_MAX} callers wait for one lock",
        STORE_BYTES_MAX >> 20
    )]
    Full,
    /// Other agents hold the store for this one.
    #[error(
        "other agents hold the store for this one: ask one whose `spinglass ordered` shows &store"
    )]
    HeldElsewhere,
    /// An agent that holds the store is of an older version.
    #[error("the agents that hold the store are of an older version: upgrade them first")]
    TooNew,
    /// The store gave way to another one, or was recovered without this agent.
    #[error(
        "the store was replaced by another one of this fleet, so its locks and watches have ended: \
         see `spinglass doctor`, and start again"
    )]
    Replaced,
    /// Another agent has more of the store to recover from.
    #[error("agent {0} has a later copy of the store: recover it there")]
    RecoverElsewhere(MemberId),
    /// A client cannot recover the store, since it would then vote.
    #[error(
        "this agent is a client of the store: recover it at a server, or restart this agent with \
         `--store-role server`"
    )]
    ClientRole,
    /// The group behind the store fails.
    #[error(transparent)]
    Group(#[from] OrderedError),
}

fn revision_in_words(revision: &Position) -> String {
    if revision.0 == 0 { "no value".into() } else { format!("revision {revision}") }
}

impl StoreError {
    /// The error for a result that the caller has no other use for.
    pub(super) const fn of(result: &Changed) -> Self {
        match result {
            Changed::Conflict(revision) => Self::Conflict(*revision),
            Changed::Full => Self::Full,
            Changed::Replaced => Self::Replaced,
            _ => Self::TooNew,
        }
    }
}
