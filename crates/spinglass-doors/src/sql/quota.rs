//! Limits for the memory that the agent holds for clients between their messages: prepared
//! statements, bound parameters, and the changes of open transactions. The limits count bytes, so
//! that many small items are allowed and a few huge ones are not.

use std::sync::Arc;

use spinglass_agent::budget::{Budget, Charge};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::error::PgError;

/// The memory that one client may hold in prepared statements, parameters and uncommitted changes.
const CLIENT_BYTES_MAX: usize = 16 << 20;
/// The granularity of the memory quotas, in bytes. Each reservation takes at least this much.
const PIECE_BYTES: usize = 512;

/// One SQL client's memory quota. Its reservations are also charged to the agent's budget.
#[derive(Debug)]
pub(super) struct ClientQuota {
    own: Arc<Semaphore>,
    budget: Budget,
}

/// Reserved memory, which is free again when this is dropped.
#[derive(Debug)]
pub(super) struct Reservation {
    _own: OwnedSemaphorePermit,
    _charge: Charge,
}

impl ClientQuota {
    pub(super) fn of(budget: &Budget) -> Self {
        let own = Arc::new(Semaphore::new(CLIENT_BYTES_MAX / PIECE_BYTES));
        Self { own, budget: budget.clone() }
    }

    /// Reserves `bytes` from both this SQL client's memory quota and the budget.
    ///
    /// # Errors
    /// The client, or all clients together, have reached the limit.
    pub(super) fn hold(&self, bytes: usize) -> Result<Reservation, PgError> {
        let pieces = u32::try_from(bytes / PIECE_BYTES + 1).unwrap_or(u32::MAX);
        let own = Arc::clone(&self.own).try_acquire_many_owned(pieces).map_err(|_| {
            let text = format!(
                "this client's prepared statements, parameters and transaction take more than {} \
                 MiB",
                CLIENT_BYTES_MAX >> 20
            );
            PgError::new("53200", &text).with_hint("DEALLOCATE ALL, or COMMIT more often")
        })?;
        Ok(Reservation { _own: own, _charge: self.budget.charge(pieces as usize * PIECE_BYTES)? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropping_a_reservation_frees_its_quota() {
        let quota = Budget::new(4 * CLIENT_BYTES_MAX);
        let share = ClientQuota::of(&quota);
        let half = CLIENT_BYTES_MAX / 2;
        let held = share.hold(half).unwrap();
        assert_eq!(share.hold(half).unwrap_err().code, "53200");
        drop(held);
        let _whole = share.hold(CLIENT_BYTES_MAX - PIECE_BYTES).unwrap();
        let others: Vec<_> = (1..3).map(|_| ClientQuota::of(&quota)).collect();
        let _theirs: Vec<_> = others
            .iter()
            .map(|share| share.hold(CLIENT_BYTES_MAX - PIECE_BYTES).unwrap())
            .collect();
        let refusal = ClientQuota::of(&quota).hold(half + (1 << 20)).unwrap_err();
        assert_eq!(refusal.code, "53200", "all together have a bound, too");
    }
}
