//! Counts what sessions use, for the whole broker and for each user.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::broker::Refusal;

/// The sum of some [`Charge`]s.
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

    /// Refuses a further amount that would exceed the limit with this name.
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

/// An amount that counts in an account until it is dropped.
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

/// The accounts of one user, with the meanings of `UserLimits`.
#[derive(Debug, Default)]
pub(super) struct Usage {
    pub(super) connections: Account,
    pub(super) sessions: Account,
    pub(super) subscriptions: Account,
    pub(super) shared_subscriptions: Account,
    pub(super) queued_bytes: Account,
    /// The size of the user's retained messages, and until when that count is trusted.
    pub(super) retained_bytes: (usize, u64),
}

/// One session's part of its user's accounts. Its queue has a charge of its own.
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
