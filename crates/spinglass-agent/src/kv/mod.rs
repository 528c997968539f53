//! Calls to the fleet's store as all front ends make them: with a timeout, and with an error that
//! says why the store is unavailable and whether a write may still take effect.

mod feed;
mod watch;

use std::time::Duration;

use spinglass::{Availability, Locked, OrderedError, Snapshot, Store, StoreError};
use tokio::time::timeout;

pub use self::feed::{Feed, Start, Update, UpdateKind, batches};
pub use self::watch::Watch;

/// How long a call may take.
pub const TIMEOUT: Duration = Duration::from_secs(15);
/// How long a snapshot may take while the store is available: it may come from another agent.
pub const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(120);

/// The reason why a call failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CallError {
    /// The store refused the call.
    #[error(transparent)]
    Refused(#[from] StoreError),
    /// The call timed out, and had no effect. The text says why.
    #[error("{0}")]
    Unavailable(String),
    /// A write was not confirmed. The text says why.
    #[error("{0}; {UNKNOWN_OUTCOME}")]
    UnknownOutcome(String),
}

/// The advice after a write that was not confirmed.
pub const UNKNOWN_OUTCOME: &str = "the write may still take effect, so check before you repeat it";

/// Whether the store serves calls, or would begin to at the first one.
#[must_use]
pub const fn is_usable(availability: &Availability) -> bool {
    matches!(availability, Availability::Available | Availability::Unused)
}

/// The reason why the store serves no calls at present; `None` if it does.
#[must_use]
pub fn outage(store: &Store) -> Option<String> {
    let availability = store.report().availability;
    (!is_usable(&availability)).then(|| availability.to_string())
}

fn timeout_reason(store: &Store) -> String {
    outage(store).unwrap_or_else(|| {
        "the store did not answer in time: `spinglass kv status` shows its state".into()
    })
}

/// Runs a call that changes nothing.
///
/// # Errors
/// The store refuses it, or does not answer within [`TIMEOUT`].
pub async fn read<T>(
    store: &Store,
    call: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, CallError> {
    Ok(timeout(TIMEOUT, call)
        .await
        .map_err(|_| CallError::Unavailable(timeout_reason(store)))??)
}

/// Runs a call that changes something.
///
/// # Errors
/// The store refuses it, or its outcome is unknown.
pub async fn write<T>(
    store: &Store,
    call: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, CallError> {
    let reason = match timeout(TIMEOUT, call).await {
        Ok(Err(StoreError::Group(OrderedError::Unknown))) => {
            "the store did not confirm the write".into()
        }
        Ok(Err(StoreError::Group(OrderedError::Closed))) => {
            "this agent is leaving the store".into()
        }
        Ok(result) => return Ok(result?),
        Err(_) => timeout_reason(store),
    };
    Err(CallError::UnknownOutcome(reason))
}

/// Reads all keys with a prefix at one revision.
///
/// # Errors
/// The store is unavailable for [`TIMEOUT`], or takes longer than [`SNAPSHOT_TIMEOUT`].
pub async fn snapshot(store: &Store, prefix: &str) -> Result<Snapshot, CallError> {
    let mut call = std::pin::pin!(store.snapshot(prefix));
    for _ in 0..SNAPSHOT_TIMEOUT.as_secs() / TIMEOUT.as_secs() {
        match timeout(TIMEOUT, &mut call).await {
            Ok(snapshot) => return Ok(snapshot?),
            Err(_) if outage(store).is_some() => break,
            Err(_) => (),
        }
    }
    Err(CallError::Unavailable(timeout_reason(store)))
}

/// Takes a lock, as [`Store::lock`] does. Without a `limit`, a caller that waits for other holders
/// waits for ever, and one that does not for [`TIMEOUT`]. The lock is [`Locked::Busy`] if the limit
/// passes while the store is available.
///
/// # Errors
/// The store refuses the call, or is unavailable when the limit passes.
pub async fn lock(
    store: &Store,
    name: &str,
    waits: bool,
    once: Option<&str>,
    limit: Option<Duration>,
) -> Result<Locked, CallError> {
    let limit = limit.unwrap_or(if waits { Duration::MAX } else { TIMEOUT });
    match timeout(limit, store.lock(name, waits, once)).await {
        Ok(locked) => Ok(locked?),
        Err(_) if waits && outage(store).is_none() => Ok(Locked::Busy),
        Err(_) => Err(CallError::Unavailable(timeout_reason(store))),
    }
}
