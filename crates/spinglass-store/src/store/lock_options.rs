//! The options of a request for a lock, and the session by which it outlasts its agent.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::lease_length::{Lease, Renewal};
use super::{Store, StoreError, StoreId};
use crate::ordered::OrderedError;
use spinglass_node::env;

/// The options of [`Store::lock_with`]. By default the request does not wait, and has a lease of
/// 10 s.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LockOptions {
    pub(super) waits: bool,
    pub(super) run: Option<String>,
    lease: Option<Duration>,
    pub(super) session: Option<LockSession>,
}

impl LockOptions {
    /// Sets whether the request waits while another caller holds the lock.
    #[must_use]
    pub fn wait(self, waits: bool) -> Self {
        Self { waits, ..self }
    }

    /// Whether the request [waits](Self::wait).
    #[must_use]
    pub const fn waits(&self) -> bool {
        self.waits
    }

    /// Names a job that must run only once across all callers: see
    /// [`Guard::release`](super::Guard::release).
    #[must_use]
    pub fn once<'a>(self, run: impl Into<Option<&'a str>>) -> Self {
        Self { run: run.into().map(String::from), ..self }
    }

    /// Sets the least length of the lease: 10 to 60 s, rounded up to whole seconds. A longer lease
    /// outlasts a longer outage, but the lock of a dead holder passes on later. The holder gives up
    /// after nine tenths of it, less 3 s.
    #[must_use]
    pub fn lease(self, lease: impl Into<Option<Duration>>) -> Self {
        Self { lease: lease.into(), ..self }
    }

    pub(super) fn least_lease(&self) -> Result<Lease, StoreError> {
        self.lease.map_or(Some(Lease::BASE), Lease::of).ok_or(StoreError::BadLease)
    }
}

/// Identifies a holder or a waiter to the store. A request that repeats it after a restart of the
/// agent keeps its place and its fencing token, unless its lease has run out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockSession {
    id: u64,
    /// The store in which the session can be resumed. A request in another one fails.
    pub(super) store: Option<StoreId>,
}

impl LockSession {
    /// A new session, for one request.
    #[must_use]
    pub fn random() -> Self {
        Self { id: env::random(), store: None }
    }

    pub(super) fn id(self) -> u64 {
        self.id.max(Renewal::SESSION_MIN)
    }

    /// Makes a request part of this session.
    #[must_use]
    pub fn options(self) -> LockOptions {
        LockOptions { session: Some(self), ..LockOptions::default() }
    }

    /// Whether the session outlasts a restart of its agent.
    #[must_use]
    pub const fn is_resumable(self) -> bool {
        self.store.is_some()
    }

    /// The session as it stands at this agent. It is not resumable if the store would end with the
    /// agent, since the next one would grant the lock again at once.
    #[must_use]
    pub fn at(self, store: &Store) -> Self {
        let report = store.report();
        let is_lasting = report.file.is_some() || store.replica().is_none() || report.members > 1;
        match report.id.filter(|id| self.store.is_none_or(|known| known == *id)) {
            Some(id) if !is_stopping(store) => Self { store: is_lasting.then_some(id), ..self },
            _ => self,
        }
    }
}

/// Whether the agent is stopping. It then leaves its sessions in the store until their leases end.
#[must_use]
pub fn is_stopping(store: &Store) -> bool {
    store.0.route.borrow().error == Some(OrderedError::Closed)
}
