//! Partitioned services: each key belongs to a partition, and each partition to one instance.
//!
//! The fleet's store holds a service's [`Assignment`], so all agents agree on it, and its revision
//! numbers it. One instance plans the moves; all run their hooks, and confirm them there.

mod assignment;
mod duties;
mod placement;
mod planner;
mod runner;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use spinglass_core::table::ZonePath;

pub use self::assignment::{Assignment, Layout, Role, Route, Server};
pub use self::duties::{Duty, Step};
use self::runner::Runner;
use crate::node::Node;
use crate::services::{Health, Offer, ServiceError, Services};
use spinglass_node::env::{self, Instant, timeout};
use spinglass_store::ordered::Position;
use spinglass_store::store::{Store, StoreError};

/// How long an assignment is used for routes before the store is asked again.
const FRESH: Duration = Duration::from_millis(250);
/// The timeout for store operations on a partition assignment when no cached one can be used
/// instead.
const WITHIN: Duration = Duration::from_secs(8);
/// The maximum number of services whose partition assignments are cached. The cache is cleared when
/// it is full.
const KEPT_MAX: usize = 256;

/// The callbacks with which a server copies, serves, releases and drops partitions. Implemented for
/// async closures.
pub trait PartitionHooks: Sync {
    /// Performs one action on a partition. It is retried after an error, and the future is dropped
    /// if the action is no longer needed. A server that is late in releasing all its partitions
    /// gets several [`Step::Release`] calls concurrently.
    fn run(&self, duty: Duty) -> impl Future<Output = Result<(), String>> + Send;

    /// Notifies the hooks that the server's partition lease is valid for another `time_left`, so
    /// that they can stop serving on their own if this process freezes. A hook that has stopped
    /// returns `false` once, and then gets [`Step::Own`] again. Does nothing by default.
    fn extend_lease(&self, time_left: Duration) -> bool {
        let _ = time_left;
        true
    }
}

impl<F, R> PartitionHooks for F
where
    F: Fn(Duty) -> R + Sync,
    R: Future<Output = Result<(), String>> + Send,
{
    fn run(&self, duty: Duty) -> impl Future<Output = Result<(), String>> + Send {
        self(duty)
    }
}

/// An error from serving, routing to or administering a partitioned (sharded) service.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PartitionError {
    /// The partition count is outside 1 to 4,096, or the copy count is outside 1 to 5.
    #[error("a service has 1 to 4096 partitions, and 1 to 5 copies of each")]
    Layout,
    /// The store has no partition assignment for the named service.
    #[error("{0:?} has no partitions: declare it with `partitions`, such as 256")]
    Unknown(String),
    /// This instance declares a different partition count from the one that the running service
    /// uses.
    #[error("the service runs with {running} partitions, not {own}: declare {running}")]
    Count {
        /// The partition count that this instance declared.
        own: u16,
        /// The partition count in the service's stored assignment.
        running: u16,
    },
    /// The service's instances disagree on whether its partitions are stateful.
    #[error("either all instances have the hook `copy`, or none: declare it as the first one did")]
    Data,
    /// The partition assignment under this store key is corrupt, or was written by a newer version.
    #[error("the store's key {0} is damaged, or of a later version: upgrade this agent")]
    Unreadable(String),
    /// The named server cannot be removed from the assignment, because it is still healthy or is
    /// not listed in it.
    #[error(
        "{0:?} is not a failed server of this service: `spinglass service partitions` lists \
             them"
    )]
    NotDown(String),
    /// The key-value store did not answer a request for the partition assignment in time.
    #[error("the store does not answer: `spinglass doctor` shows the agents that keep it")]
    Silent,
    /// The key-value store returned an error when the partition assignment was read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Registering, updating or looking up the service's instances failed.
    #[error(transparent)]
    Service(#[from] ServiceError),
}

/// Cached partition assignments by service name, each with the time at which it was last requested
/// from the store.
type AssignmentCache = BTreeMap<String, (Instant, Arc<Assignment>)>;

/// A handle for serving partitioned (sharded) services and routing keys to their servers. It is
/// cheap to clone.
#[derive(Debug, Clone)]
pub struct Partitions {
    services: Services,
    store: Store,
    kept: Arc<Mutex<AssignmentCache>>,
}

/// Returns the store key of a service's partition assignment, which also names the lock that elects
/// its planner.
fn key_of(service: &str) -> String {
    format!("&partitions/{service}")
}

impl Partitions {
    /// Creates a handle to the partitioned services of `node`'s fleet, whose assignments are kept
    /// in `store`.
    #[must_use]
    pub fn new(node: &Node, store: &Store) -> Self {
        Self { services: node.services(), store: store.clone(), kept: Arc::default() }
    }

    /// Runs `hooks` for the partitions assigned to this service instance until `end` completes, and
    /// then releases them.
    ///
    /// # Errors
    /// The layout is out of range, or the node is gone. Later troubles raise an alarm.
    pub async fn serve(
        &self,
        offer: &Offer,
        layout: Layout,
        hooks: &impl PartitionHooks,
        end: impl Future<Output = ()>,
    ) -> Result<(), PartitionError> {
        layout.check()?;
        offer.change(|service| service.partitions = Some(layout.partitions)).await?;
        Runner::new(self, offer, offer.name().await?, layout, hooks).run(end).await;
        Ok(offer.change(|service| service.partitions = None).await?)
    }

    /// Returns a service's partition assignment, cached for at most 250 ms. While the store does
    /// not answer, returns the last one known.
    ///
    /// # Errors
    /// The service has none, or the store has never answered.
    pub async fn assignment(&self, service: &str) -> Result<Arc<Assignment>, PartitionError> {
        let kept = || self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        let old = match kept().get_mut(service) {
            Some((at, plan)) if at.elapsed() < FRESH => return Ok(Arc::clone(plan)),
            // Other callers use the old one meanwhile.
            Some((at, plan)) => {
                *at = Instant::now();
                Some(Arc::clone(plan))
            }
            None => None,
        };
        let (partitions, service) = (self.clone(), service.to_owned());
        // The read goes on if this caller stops waiting: a far store answers late.
        let read = env::spawn_with_result(async move { partitions.renew(service).await });
        match timeout(if old.is_some() { FRESH } else { WITHIN }, read).await {
            Some(Ok(read)) => read,
            _ => old.ok_or(PartitionError::Silent),
        }
    }

    async fn renew(&self, service: String) -> Result<Arc<Assignment>, PartitionError> {
        let read =
            timeout(WITHIN, self.read_when_there(&service)).await.ok_or(PartitionError::Silent)?;
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        kept.remove(&service);
        let plan = Arc::new(read?);
        if kept.len() >= KEPT_MAX {
            kept.clear();
        }
        kept.insert(service, (Instant::now(), Arc::clone(&plan)));
        Ok(plan)
    }

    /// Returns the owner and replicas of the partition for `key`. Call it again if that server
    /// reports that it is no longer the owner.
    ///
    /// # Errors
    /// As [`assignment`](Self::assignment).
    pub async fn route(
        &self,
        service: &str,
        key: impl AsRef<[u8]>,
    ) -> Result<Route, PartitionError> {
        Ok(self.assignment(service).await?.route(key.as_ref()))
    }

    /// Removes a permanently failed server from the assignment. Partitions of which it held the
    /// only copy get a new owner, without their data.
    ///
    /// # Errors
    /// The server works or is unknown, or the store does not answer.
    pub async fn forget(&self, service: &str, server: &str) -> Result<(), PartitionError> {
        let all = self
            .services
            .find_in(&ZonePath::root(), service)
            .await
            .or(Err(ServiceError::Closed))?;
        let works =
            all.iter().any(|it| it.name() == server && it.service.health != Health::Failing);
        let forget = async {
            loop {
                let mut plan = self.read(service).await?;
                let slot = plan.slot_of(server).filter(|_| !works);
                plan.forget(slot.ok_or_else(|| PartitionError::NotDown(server.into()))?);
                match self.write(service, &plan).await {
                    Err(StoreError::Conflict(_)) => (),
                    written => return Ok(written?),
                }
            }
        };
        timeout(WITHIN, forget).await.ok_or(PartitionError::Silent)?
    }

    /// Waits until the store has the initial partition assignment of a newly declared service.
    async fn read_when_there(&self, service: &str) -> Result<Assignment, PartitionError> {
        loop {
            let read = self.read(service).await;
            let near = self.services.watch().borrow().get(service);
            let is_declared = near.iter().any(|it| it.service.partitions.is_some());
            if !is_declared || !matches!(read, Err(PartitionError::Unknown(_))) {
                return read;
            }
            env::sleep(FRESH).await;
        }
    }

    async fn read(&self, service: &str) -> Result<Assignment, PartitionError> {
        let key = key_of(service);
        let entry = self.store.get(&key).await?;
        let entry = entry.ok_or_else(|| PartitionError::Unknown(service.into()))?;
        Assignment::parse(&entry.value, entry.revision.0).ok_or(PartitionError::Unreadable(key))
    }

    /// Writes `plan` to the store by compare-and-swap against the revision from which it was read.
    async fn write(&self, service: &str, plan: &Assignment) -> Result<(), StoreError> {
        self.store.set(&key_of(service), plan.encode(), Some(Position(plan.number))).await.map(drop)
    }
}
