//! Counts what sessions use, for the whole broker and for each user.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::Refusal;

/// A shared counter of resource usage: the sum of its live [`Charge`]s.
#[derive(Debug, Clone, Default)]
pub(crate) struct Account(Arc<AtomicUsize>);

impl Account {
    pub(super) fn total(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    pub(super) fn charge(&self, amount: usize) -> Charge {
        self.0.fetch_add(amount, Ordering::Relaxed);
        Charge(self.clone(), amount)
    }

    /// Fails with a quota refusal labelled `name` if adding `amount` to the total would exceed
    /// `limit`.
    pub(super) fn check(
        &self,
        amount: usize,
        limit: Option<usize>,
        name: &'static str,
    ) -> Result<(), Refusal> {
        let fits = limit.is_none_or(|limit| amount == 0 || self.total() + amount <= limit);
        fits.then_some(()).ok_or(Refusal::Quota(name))
    }
}

/// A guard that adds an amount of resource usage to an `Account` until it is dropped.
#[derive(Debug)]
pub(crate) struct Charge(Account, usize);

impl Charge {
    pub(super) const fn account(&self) -> &Account {
        &self.0
    }

    pub(super) fn set(&mut self, amount: usize) {
        if amount != self.1 {
            self.0.0.fetch_add(amount.wrapping_sub(self.1), Ordering::Relaxed);
            self.1 = amount;
        }
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// One user's current resource usage, with a counter for each limit in `UserLimits`.
#[derive(Debug, Default)]
pub(super) struct Usage {
    pub(super) connections: Account,
    pub(super) sessions: Account,
    pub(super) subscriptions: Account,
    pub(super) shared_subscriptions: Account,
    pub(super) queued_bytes: Account,
    /// The size of the segments that hold its queues' chunks.
    pub(super) disk_bytes: Account,
    /// The cached size in bytes of the user's retained messages, and when that cached value
    /// expires.
    pub(super) retained_bytes: (usize, u64),
}

/// One session's contribution to its user's usage counters. The session's queue accounts for its
/// own bytes.
#[derive(Debug)]
pub(super) struct Charges {
    pub(super) connection: Charge,
    pub(super) subscriptions: Charge,
    pub(super) shared_subscriptions: Charge,
    _session: Charge,
}

impl Usage {
    pub(super) fn add_session(&self) -> Charges {
        Charges {
            connection: self.connections.charge(0),
            subscriptions: self.subscriptions.charge(0),
            shared_subscriptions: self.shared_subscriptions.charge(0),
            _session: self.sessions.charge(1),
        }
    }
}
