//! The commands of the store's log, and their results.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::identity::{Absorbed, Rank, StoreId};
use super::timers::Tick;
use crate::ordered::Position;

/// A change of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyChange {
    /// The key.
    pub key: String,
    /// The revision that it must have, if any; 0 if it must not exist.
    pub expected: Option<Position>,
    /// The key's new value. `None` deletes it.
    pub value: Option<Bytes>,
    /// The key's time to live (TTL), in whole seconds.
    pub lasts: Option<Duration>,
}

/// A command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    /// All of these, or none.
    Keys(Vec<KeyChange>),
    /// Deletes the keys that still have these revisions: key expiry in a legacy store.
    Expire(Vec<(String, Position)>),
    /// Requests a lock, or renews the request. `run` names work that must not be done again.
    Lock {
        name: String,
        session: u64,
        waits: bool,
        run: Option<String>,
    },
    /// `done` names the work once it is done.
    Unlock {
        name: String,
        session: u64,
        done: Option<String>,
    },
    Extended(Extended),
}

/// The commands that released agents skip. In a legacy store only `Upgrade` changes anything.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Extended {
    /// Ends the legacy format, if every member of the view is among these.
    Upgrade {
        id: StoreId,
        members: Vec<u128>,
    },
    /// Lets a new store serve.
    Open,
    Tick(Tick),
    /// An encoded [`Renewal`](super::lease_length::Renewal).
    Renew(Vec<u64>),
    DeletePrefix(String),
    /// Freezes the store's rank, with this many keepers.
    Freeze(u8),
    Thaw,
    GiveWay(Rank),
    /// Notes former stores. Later revisions and fencing tokens are greater than `floor`.
    Absorb {
        stores: Vec<Absorbed>,
        floor: u64,
    },
    /// Ends the alarm about former stores.
    Dismiss,
}

impl From<Extended> for Change {
    fn from(command: Extended) -> Self {
        Self::Extended(command)
    }
}

/// The result of a command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Changed {
    /// The change was applied; the key has this revision now, or had it before it was deleted.
    Done(Position),
    /// The key has this revision, or none: 0.
    Conflict(Position),
    /// The caller holds the lock, with this fencing token.
    Held(Position),
    /// The caller will get the lock after others.
    Waiting,
    /// Another caller holds the lock.
    Refused,
    /// The work was done before.
    WasDone,
    /// A limit is reached.
    Full,
    /// The store does not support the command.
    Unknown,
    /// The store has given way to another one, and nothing was changed.
    Replaced,
    /// The number of deleted keys.
    Deleted(u64),
    /// These sessions still hold a lock or wait for one.
    Renewed(Vec<u64>),
}
