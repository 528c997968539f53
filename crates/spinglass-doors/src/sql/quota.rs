//! Limits for the memory that the agent holds for clients between their messages: prepared
//! statements, bound parameters, and the changes of open transactions. The limits count bytes, so
//! that many small items are allowed and a few huge ones are not.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::error::PgError;

/// The memory that one client may hold in prepared statements, parameters and uncommitted changes.
/// `ALL_BYTES_MAX` limits all clients together.
const CLIENT_BYTES_MAX: usize = 16 << 20;
const ALL_BYTES_MAX: usize = 48 << 20;
/// The granularity of the memory quotas, in bytes. Each reservation takes at least this much.
const PIECE_BYTES: usize = 512;

/// The memory quota that all SQL clients share for prepared statements, parameters and uncommitted
/// changes.
#[derive(Debug, Clone)]
pub(super) struct GlobalQuota(Arc<Semaphore>);

/// One SQL client's memory quota. Its reservations also count against the global quota.
#[derive(Debug)]
pub(super) struct ClientQuota {
    own: Arc<Semaphore>,
    all: GlobalQuota,
}

/// Reserved memory, which is free again when this is dropped.
#[derive(Debug)]
pub(super) struct Reservation {
    _own: OwnedSemaphorePermit,
    _all: OwnedSemaphorePermit,
}

impl Default for GlobalQuota {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(ALL_BYTES_MAX / PIECE_BYTES)))
    }
}

impl ClientQuota {
    pub(super) fn of(all: &GlobalQuota) -> Self {
        let own = Arc::new(Semaphore::new(CLIENT_BYTES_MAX / PIECE_BYTES));
        Self { own, all: all.clone() }
    }

    /// Reserves `bytes` from both this SQL client's memory quota and the global one.
    ///
    /// # Errors
    /// The client, or all clients together, have reached the limit.
    pub(super) fn hold(&self, bytes: usize) -> Result<Reservation, PgError> {
        let pieces = u32::try_from(bytes / PIECE_BYTES + 1).unwrap_or(u32::MAX);
        let take = |from: &Arc<Semaphore>| Arc::clone(from).try_acquire_many_owned(pieces);
        let own = take(&self.own).map_err(|_| {
            let text = format!(
                "this client's prepared statements, parameters and transaction take more than {} \
                 MiB",
                CLIENT_BYTES_MAX >> 20
            );
            PgError::new("53200", &text).with_hint("DEALLOCATE ALL, or COMMIT more often")
        })?;
        let all = take(&self.all.0).map_err(|_| {
            PgError::new("53200", "clients hold too many prepared statements: try again later")
        })?;
        Ok(Reservation { _own: own, _all: all })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropping_a_reservation_frees_its_quota() {
        let quota = GlobalQuota::default();
        let share = ClientQuota::of(&quota);
        let half = CLIENT_BYTES_MAX / 2;
        let held = share.hold(half).unwrap();
        assert_eq!(share.hold(half).unwrap_err().code, "53200");
        drop(held);
        let _whole = share.hold(CLIENT_BYTES_MAX - PIECE_BYTES).unwrap();
        let others: Vec<_> =
            (1..ALL_BYTES_MAX / CLIENT_BYTES_MAX).map(|_| ClientQuota::of(&quota)).collect();
        let _theirs: Vec<_> = others
            .iter()
            .map(|share| share.hold(CLIENT_BYTES_MAX - PIECE_BYTES).unwrap())
            .collect();
        assert!(ClientQuota::of(&quota).hold(0).is_err(), "all together have a bound, too");
    }
}
