//! Calls to the fleet's store as all front ends make them: with a timeout, and with an error that
//! says why the store is unavailable and whether a write may still take effect.

mod feed;
mod window;

use std::time::Duration;

use bytes::Bytes;
use spinglass::env::timeout;
use spinglass::{
    Availability, Entry, Guard, KeyChange, LockOptions, Locked, OrderedError, Position, Snapshot,
    Store, StoreError,
};

use crate::types::{LockInfo, describe_locks};
use crate::{Agent, Caller, Error, ErrorKind, Permission, Result};

pub use self::feed::{Feed, Start, Update, UpdateKind, batches};
pub(crate) use self::window::WriteWindow;

/// How long a call to the store may take.
pub const TIMEOUT: Duration = Duration::from_secs(15);
/// The timeout for reading a snapshot of the key-value store while it is available. It is long
/// because the data may come from another agent.
pub const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(120);

/// The advice appended to the error message of a store write that was not confirmed.
pub const UNKNOWN_OUTCOME: &str =
    "the write may have committed, or may still take effect: read the key to find out";

impl Agent {
    /// Reads a key from the fleet's consistent store. Returns `None` if it does not exist.
    ///
    /// # Errors
    /// The store refuses the call, or is unavailable.
    pub async fn get_key(&self, key: &str) -> Result<Option<Entry>> {
        let store = self.store()?;
        read(store, store.get(key)).await
    }

    /// Reads all keys with a prefix at one revision.
    ///
    /// # Errors
    /// The store is unavailable for [`TIMEOUT`], or takes longer than [`SNAPSHOT_TIMEOUT`].
    pub async fn snapshot(&self, prefix: &str) -> Result<Snapshot> {
        let store = self.store()?;
        let mut call = std::pin::pin!(store.snapshot(prefix));
        for _ in 0..SNAPSHOT_TIMEOUT.as_secs() / TIMEOUT.as_secs() {
            match timeout(TIMEOUT, &mut call).await {
                Some(snapshot) => return Ok(snapshot?),
                None if outage(store).is_some() => break,
                None => (),
            }
        }
        Err(unavailable(store))
    }

    /// Whether the fleet's key-value store has been created. Lets a reader avoid creating the store
    /// or waiting for it.
    ///
    /// # Errors
    /// The store exists, but is unavailable.
    pub fn store_exists(&self) -> Result<bool> {
        let report = self.store()?.report();
        match report.availability {
            Availability::Available | Availability::Starting => Ok(true),
            Availability::Unused => Ok(false),
            _ => Err(Error::new(ErrorKind::Unavailable, report.reason())),
        }
    }

    /// Atomically sets and deletes several keys in the store, and returns the revision of the
    /// change.
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn change_keys(&self, caller: &Caller, changes: Vec<KeyChange>) -> Result<Position> {
        caller.authorize(Permission::Write)?;
        let store = self.store()?;
        let bytes = changes.iter().filter_map(|it| it.value.as_ref()).map(Bytes::len).sum();
        let _permit = self.writes.enter(store, bytes).await?;
        write(store, store.change(changes)).await
    }

    /// Sets a key, and returns its new revision. Without `ttl`, the key keeps its TTL or loses it
    /// as in [`Store::set`].
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn set_key(
        &self,
        caller: &Caller,
        key: &str,
        value: Bytes,
        expected: Option<Position>,
        ttl: Option<Duration>,
    ) -> Result<Position> {
        caller.authorize(Permission::Write)?;
        let store = self.store()?;
        let _permit = self.writes.enter(store, value.len()).await?;
        if ttl.is_none() {
            return write(store, store.set(key, value, expected)).await;
        }
        let change = KeyChange { key: key.into(), expected, value: Some(value), lasts: ttl };
        write(store, store.change(vec![change])).await
    }

    /// Deletes a key from the store. Returns the key's last revision, or 0 if it did not exist.
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn delete_key(
        &self,
        caller: &Caller,
        key: &str,
        expected: Option<Position>,
    ) -> Result<Position> {
        caller.authorize(Permission::Write)?;
        let store = self.store()?;
        write(store, store.delete(key, expected)).await
    }

    /// Deletes all keys with a prefix atomically. Returns their number.
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn delete_prefix(&self, caller: &Caller, prefix: &str) -> Result<usize> {
        caller.authorize(Permission::Write)?;
        let store = self.store()?;
        write(store, store.delete_prefix(prefix)).await
    }

    /// Deletes every key of the store atomically. Returns their number.
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn delete_all_keys(&self, caller: &Caller) -> Result<usize> {
        caller.authorize(Permission::Write)?;
        let store = self.store()?;
        write(store, store.delete_all()).await
    }

    /// Lists the distributed locks that are currently held in the fleet's store.
    ///
    /// # Errors
    /// The store refuses the call, or is unavailable.
    pub async fn locks(&self) -> Result<Vec<LockInfo>> {
        let store = self.store()?;
        read(store, store.locks()).await.map(describe_locks)
    }

    /// Acquires a distributed lock, like [`Store::lock`]. The timeout `limit` defaults to unlimited
    /// if `waits` is set, and otherwise to [`TIMEOUT`]. A wait that times out while the store is
    /// available returns [`Locked::Busy`].
    ///
    /// # Errors
    /// The call is denied or refused, or the store is unavailable when the limit passes.
    pub async fn lock(
        &self,
        caller: &Caller,
        name: &str,
        waits: bool,
        once: Option<&str>,
        limit: Option<Duration>,
    ) -> Result<Locked> {
        self.lock_with(caller, name, &LockOptions::default().wait(waits).once(once), limit).await
    }

    /// Acquires a distributed lock like [`lock`](Self::lock), with the given options.
    ///
    /// # Errors
    /// As [`lock`](Self::lock).
    pub async fn lock_with(
        &self,
        caller: &Caller,
        name: &str,
        options: &LockOptions,
        limit: Option<Duration>,
    ) -> Result<Locked> {
        caller.authorize(Permission::Write)?;
        let (store, waits) = (self.store()?, options.waits());
        let limit = limit.unwrap_or(if waits { Duration::MAX } else { TIMEOUT });
        match timeout(limit, store.lock_with(name, options)).await {
            Some(locked) => Ok(locked?),
            None if waits && outage(store).is_none() => Ok(Locked::Busy),
            None => Err(unavailable(store)),
        }
    }

    /// Releases a lock. `is_done` records that the run-once task which the lock guards has
    /// completed.
    ///
    /// # Errors
    /// The lock was lost, or the release was not confirmed.
    pub async fn unlock(&self, guard: Guard, is_done: bool) -> Result<()> {
        write(self.store()?, guard.release(is_done)).await
    }

    /// Dismisses the store's alarms.
    ///
    /// # Errors
    /// The write is denied or refused, or its outcome is unknown.
    pub async fn dismiss_store_alarms(&self, caller: &Caller) -> Result<()> {
        caller.authorize(Permission::Admin)?;
        let store = self.store()?;
        write(store, store.dismiss()).await
    }

    /// Recovers the store after a permanent loss of quorum.
    ///
    /// # Errors
    /// The call is denied, the store has a quorum, or another agent has a later copy.
    pub async fn recover_store(&self, caller: &Caller) -> Result<()> {
        caller.authorize(Permission::Admin)?;
        Ok(self.store()?.recover().await?)
    }
}

/// Whether the store is available, or is still unused and would start with the first call.
#[must_use]
pub const fn is_usable(availability: &Availability) -> bool {
    matches!(availability, Availability::Available | Availability::Unused)
}

/// The reason why the store serves no calls at present; `None` if it does.
#[must_use]
pub fn outage(store: &Store) -> Option<String> {
    let report = store.report();
    (!is_usable(&report.availability)).then(|| report.reason())
}

pub(crate) fn unavailable(store: &Store) -> Error {
    Error::new(ErrorKind::Unavailable, timeout_reason(store))
}

fn timeout_reason(store: &Store) -> String {
    outage(store).unwrap_or_else(|| {
        "the store did not answer in time: `spinglass kv status` shows its state".into()
    })
}

/// Awaits a read-only store call for at most `TIMEOUT`.
///
/// # Errors
/// The store refuses it, or does not answer within [`TIMEOUT`].
pub(crate) async fn read<T>(
    store: &Store,
    call: impl Future<Output = Result<T, StoreError>>,
) -> Result<T> {
    Ok(timeout(TIMEOUT, call).await.ok_or_else(|| unavailable(store))??)
}

/// Awaits a store write for at most `TIMEOUT`, and reports an unconfirmed one as
/// `ErrorKind::UnknownOutcome`.
///
/// # Errors
/// The store refuses it, or its outcome is unknown.
pub(crate) async fn write<T>(
    store: &Store,
    call: impl Future<Output = Result<T, StoreError>>,
) -> Result<T> {
    let reason = match timeout(TIMEOUT, call).await {
        Some(Err(StoreError::Group(OrderedError::Unknown))) => {
            "the store did not confirm the write".into()
        }
        Some(Err(StoreError::Group(OrderedError::Closed))) => {
            "this agent is leaving the store".into()
        }
        Some(result) => return Ok(result?),
        None => timeout_reason(store),
    };
    Err(Error::new(ErrorKind::UnknownOutcome, format!("{reason}; {UNKNOWN_OUTCOME}")))
}
