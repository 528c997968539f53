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
use crate::env::{self, Instant, timeout};
use crate::node::Node;
use crate::ordered::Position;
use crate::services::{Health, Offer, ServiceError, Services};
use crate::store::{Store, StoreError};

/// How long an assignment is used for routes before the store is asked again.
const FRESH: Duration = Duration::from_millis(250);
/// The wait for the store if there is no older assignment to use.
const WITHIN: Duration = Duration::from_secs(8);
/// Services whose assignments are kept. When there are more, all are forgotten.
const KEPT_MAX: usize = 256;

/// Makes a server take its steps. Async closures do.
pub trait PartitionHooks: Sync {
    /// Takes a step. After an error it is asked for again; the future is dropped if the step is not
    /// wanted any more. A server that must release everything and is late gets several
    /// [`Step::Release`] at a time.
    fn run(&self, duty: Duty) -> impl Future<Output = Result<(), String>> + Send;

    /// Reports that the server may serve its partitions for `time_left` from now, for hooks that
    /// stop serving by themselves if this process is frozen. They return `false` once after they
    /// have done so, and then get [`Step::Own`] again. By default it does nothing.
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

/// An error about partitions.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PartitionError {
    /// A number of the layout is out of range.
    #[error("a service has 1 to 4096 partitions, and 1 to 5 copies of each")]
    Layout,
    /// The service has no assignment.
    #[error("{0:?} has no partitions: declare it with `partitions`, such as 256")]
    Unknown(String),
    /// The service runs with another number of partitions.
    #[error("the service runs with {running} partitions, not {own}: declare {running}")]
    Count {
        /// The declared number.
        own: u16,
        /// The number in the assignment.
        running: u16,
    },
    /// The instances differ in whether partitions hold data.
    #[error("either all instances have the hook `copy`, or none: declare it as the first one did")]
    Data,
    /// The stored assignment is invalid.
    #[error("the store's key {0} is damaged, or of a later version: upgrade this agent")]
    Unreadable(String),
    /// The server to forget works, or is not in the assignment.
    #[error(
        "{0:?} is not a failed server of this service: `spinglass service partitions` lists \
             them"
    )]
    NotDown(String),
    /// The store does not answer in time.
    #[error("the store does not answer: `spinglass doctor` shows the agents that keep it")]
    Silent,
    /// The store refuses.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The service can't be offered.
    #[error(transparent)]
    Service(#[from] ServiceError),
}

/// Assignments by service, and when each was asked for.
type AssignmentCache = BTreeMap<String, (Instant, Arc<Assignment>)>;

/// The partitioned services of a fleet, as one node sees them: cheap to clone.
#[derive(Debug, Clone)]
pub struct Partitions {
    services: Services,
    store: Store,
    kept: Arc<Mutex<AssignmentCache>>,
}

/// The key of a service's assignment, and the name of its planner's lock.
fn key_of(service: &str) -> String {
    format!("&partitions/{service}")
}

impl Partitions {
    /// The partitioned services of a node's fleet.
    #[must_use]
    pub fn new(node: &Node, store: &Store) -> Self {
        Self { services: node.services(), store: store.clone(), kept: Arc::default() }
    }

    /// Makes an offered service take its share of the partitions until `end`, and then releases
    /// them.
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

    /// A service's assignment, a quarter of a second old at most. While the store does not answer,
    /// it is the last one known.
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

    /// The servers for a key. If the owner says that it is none any more, ask again.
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

    /// Gives up a server that is permanently gone. Partitions of which it had the only copy get a
    /// new owner, without their data.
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

    /// Waits for the first assignment of a service that was just declared.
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

    /// Replaces the assignment of which this is a changed copy.
    async fn write(&self, service: &str, plan: &Assignment) -> Result<(), StoreError> {
        self.store.set(&key_of(service), plan.encode(), Some(Position(plan.number))).await.map(drop)
    }
}
