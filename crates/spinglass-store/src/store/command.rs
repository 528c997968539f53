//! The commands of the store's log, and their results.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::identity::{Absorbed, Rank, StoreId};
use super::timers::Tick;
use crate::ordered::Position;

/// A write or deletion of one key in the store, optionally conditional on its revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyChange {
    /// The key to set or delete.
    pub key: String,
    /// The revision that the key must have for the change to apply: 0 if it must not exist, `None`
    /// for no condition.
    pub expected: Option<Position>,
    /// The key's new value. `None` deletes it.
    pub value: Option<Bytes>,
    /// The key's time to live (TTL), in whole seconds.
    pub lasts: Option<Duration>,
}

/// A command in the store's replicated log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    /// Applies these key changes atomically: all of them, or none.
    Keys(Vec<KeyChange>),
    /// Deletes expired keys, provided that they still have these revisions. Used only by stores in
    /// the legacy format.
    Expire(Vec<(String, Position)>),
    /// Requests a lock, or renews a pending request. `run` optionally names a run-once job; the
    /// lock is not granted if that job has completed.
    Lock {
        name: String,
        session: u64,
        waits: bool,
        run: Option<String>,
    },
    /// Releases a lock or leaves its queue. `done` names completed work, which later lock requests
    /// must not repeat.
    Unlock {
        name: String,
        session: u64,
        done: Option<String>,
    },
    Extended(Extended),
}

/// The store's newer log commands, which agents of earlier versions skip. Until the store's format
/// is upgraded, only `Upgrade` has any effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Extended {
    /// Upgrades the store from the legacy format and gives it `id`, if all its current members are
    /// listed in `members`.
    Upgrade {
        id: StoreId,
        members: Vec<u128>,
    },
    /// Marks a newly created store as open for client requests.
    Open,
    Tick(Tick),
    /// Renews lock leases; holds an encoded [`Renewal`](super::lease_length::Renewal).
    Renew(Vec<u64>),
    DeletePrefix(String),
    /// Freezes the rank that decides whether this store survives a merge with a separately created
    /// one, using this number of voting replicas.
    Freeze(u8),
    Thaw,
    GiveWay(Rank),
    /// Records the stores that this one has replaced. Later revisions and fencing tokens are
    /// greater than `floor`.
    Absorb {
        stores: Vec<Absorbed>,
        floor: u64,
    },
    /// Dismisses the alarm about unmerged writes, which were backed up when this store superseded
    /// other stores.
    Dismiss,
    /// Lists a lock's session under the client that has requested it, and not under its server.
    /// This changes no result and no revision, since replicas of version 0.1 skip it.
    Attribute {
        session: u64,
        member: u128,
    },
}

impl From<Extended> for Change {
    fn from(command: Extended) -> Self {
        Self::Extended(command)
    }
}

/// The result of applying a command to the store's state machine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Changed {
    /// The change was applied; the key has this revision now, or had it before it was deleted.
    Done(Position),
    /// The expected revision did not match. Holds the key's actual revision, or 0 if the key does
    /// not exist.
    Conflict(Position),
    /// The caller holds the lock, with this fencing token.
    Held(Position),
    /// The caller is queued for the lock behind other callers.
    Waiting,
    /// Another caller holds the lock.
    Refused,
    /// The lock was not granted, because the named once-only work has already been completed.
    WasDone,
    /// The command was rejected at the store's limit on bytes, locks or lock waiters.
    Full,
    /// The store does not support the command.
    Unknown,
    /// Another store has superseded this one, so the command was not applied.
    Replaced,
    /// The number of deleted keys.
    Deleted(u64),
    /// The result of a lease renewal: the sessions that still hold a lock or wait for one.
    Renewed(Vec<u64>),
}
