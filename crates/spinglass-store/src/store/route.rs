//! The link between the store's handles and its supervisor: callers wait here for a backend.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use tokio::sync::{Notify, watch};

use super::backend::Backend;
use super::files::Files;
use super::leases::Leases;
use super::monitor::Monitor;
use super::replica::Replica;
use super::report::StoreReport;
use super::slow_calls::SlowCalls;
use super::{Shared, Store, StoreError};
use crate::ordered::{OrderedError, Position};

/// The backend to which store requests currently go, and the store's status, as published by the
/// supervisor task.
#[derive(Debug, Clone, Default)]
pub(super) struct Route {
    pub(super) backend: Option<Backend>,
    /// Whether new store requests are sent to this backend. Requests in flight still wait for their
    /// results.
    pub(super) is_serving: bool,
    /// A counter that rises each time this agent abandons one store for another.
    pub(super) epoch: u64,
    pub(super) error: Option<OrderedError>,
    pub(super) replica: Option<Replica>,
    /// A direct route to the leader for lease renewals, set while renewals through the local
    /// replica are late.
    pub(super) lease_server: Option<Backend>,
    pub(super) is_ready: bool,
    pub(super) report: StoreReport,
}

impl Route {
    fn leads_to(&self, backend: &Backend) -> bool {
        self.error.is_none() && self.backend.as_ref().is_some_and(|own| own.is_same(backend))
    }

    /// Whether both routes have the same backend, serving state and error, so that callers would
    /// act the same.
    pub(super) fn routes_like(&self, other: &Self) -> bool {
        let is_same = match (&self.backend, &other.backend) {
            (Some(one), Some(other)) => one.is_same(other),
            (one, other) => one.is_none() && other.is_none(),
        };
        is_same && (self.is_serving, &self.error) == (other.is_serving, &other.error)
    }
}

/// The state shared between the store's handles and its supervisor task.
#[derive(Debug)]
pub(super) struct Link {
    /// A notification that wakes the store's supervisor task.
    pub(super) wake: Arc<Notify>,
    pub(super) leases: Leases,
    pub(super) files: Files,
    pub(super) monitor: Monitor,
    pub(super) slow_calls: SlowCalls,
    /// Publishes the revision of the last client command that the local replica applied, across
    /// restarts of that replica.
    pub(super) changed: watch::Sender<Position>,
    /// The number of callers waiting for a store replica or server to become available.
    waiting: AtomicUsize,
    is_used: AtomicBool,
}

impl Link {
    pub(super) fn new(files: Files) -> Self {
        Self {
            wake: Arc::default(),
            leases: Leases::default(),
            files,
            monitor: Monitor::default(),
            slow_calls: SlowCalls::default(),
            changed: watch::Sender::default(),
            waiting: AtomicUsize::new(0),
            is_used: AtomicBool::new(false),
        }
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.waiting.load(Ordering::Relaxed) > 0
    }

    /// Whether any caller at this agent has ever used the store.
    pub(super) fn is_used(&self) -> bool {
        self.is_used.load(Ordering::Relaxed)
    }
}

/// A guard that counts a caller as waiting for the store to become available, until it is dropped.
struct Waiting<'a>(&'a Link);

impl<'a> Waiting<'a> {
    fn begin(link: &'a Link) -> Self {
        if link.waiting.fetch_add(1, Ordering::Relaxed) == 0 {
            link.wake.notify_one();
        }
        Self(link)
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.waiting.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Shared {
    /// Fails if the store has been replaced by another one since `epoch` was recorded, or if this
    /// agent has left the store.
    pub(super) fn check_epoch(&self, epoch: Option<u64>) -> Result<(), StoreError> {
        let route = self.route.borrow();
        if epoch.is_some_and(|epoch| epoch != route.epoch) {
            return Err(StoreError::Replaced);
        }
        route.error.clone().map_or(Ok(()), |error| Err(error.into()))
    }
}

impl Store {
    /// Waits for a local or remote replica that serves requests. The first success records the
    /// current store in `epoch`, so that later calls fail if the store has been replaced.
    pub(super) async fn backend_in(&self, epoch: &mut Option<u64>) -> Result<Backend, StoreError> {
        let link = &self.0.link;
        link.is_used.store(true, Ordering::Relaxed);
        let (mut routes, mut waiting) = (self.0.route.clone(), None);
        loop {
            let (backend, present) = {
                let route = routes.borrow_and_update();
                (route.backend.clone().filter(|_| route.is_serving), route.epoch)
            };
            self.0.check_epoch(*epoch)?;
            if let Some(backend) = backend.filter(Backend::is_usable) {
                *epoch = Some(present);
                return Ok(backend);
            }
            waiting.get_or_insert_with(|| Waiting::begin(link));
            routes.changed().await.map_err(|_| OrderedError::Closed)?;
        }
    }

    /// Runs an operation on a backend. If requests are rerouted to another backend first, abandons
    /// it and returns `Unknown`.
    pub(super) async fn while_routed<T>(
        &self,
        backend: &Backend,
        operation: impl Future<Output = Result<T, OrderedError>>,
    ) -> Result<T, OrderedError> {
        let mut routes = self.0.route.clone();
        tokio::select! {
            biased;
            result = operation => result,
            _ = routes.wait_for(|route| !route.leads_to(backend)) => Err(OrderedError::Unknown),
        }
    }

    /// Runs a read-only store operation, retrying on successive backends until it succeeds.
    pub(super) async fn retry<T, F: Future<Output = Result<T, OrderedError>>>(
        &self,
        operation: impl Fn(Backend) -> F,
    ) -> Result<T, StoreError> {
        loop {
            let backend = self.backend_in(&mut None).await?;
            match self.while_routed(&backend, operation(backend.clone())).await {
                Err(OrderedError::Unknown) => (),
                result => return Ok(result?),
            }
        }
    }
}
