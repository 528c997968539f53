//! The fleet's store: keys with values, and locks, which all agents see alike. Some agents have a
//! replica, as an [ordered group](crate::ordered::Ordered), and answer the others' calls.
//!
//! ```text
//!  Store ──route──▶ Backend ──▶ Replica ──▶ the group's task ──▶ State
//!    ▲                  └─────▶ Client ───▶ another agent's Server
//!    └── Supervisor ◀──beacons──▶ other agents
//! ```

mod backend;
mod beacon;
mod client;
mod codec;
mod command;
mod copy;
mod error;
mod expiry;
mod files;
#[cfg(test)]
mod fuzz;
mod gate;
mod history;
mod identity;
mod lease_length;
mod leases;
mod lock_options;
mod locks;
mod monitor;
mod options;
mod owner;
mod placement;
mod program_log;
mod replica;
mod report;
mod route;
mod rpc;
mod server;
mod signals;
#[cfg(test)]
mod simulation;
mod slot;
mod slow_calls;
mod snapshot;
mod state;
mod supervisor;
mod timers;
mod topic_calls;
mod watch;
mod write_expiry;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use tokio::sync::{mpsc, oneshot};

pub use self::command::KeyChange;
use self::command::{Change, Changed, Extended};
pub use self::error::StoreError;
use self::files::Files;
pub use self::identity::StoreId;
pub use self::leases::{Guard, LOCK_GRACE, Locked};
pub use self::lock_options::{LockOptions, LockSession, is_stopping};
pub use self::locks::{Holder, Lock};
pub use self::monitor::{KeeperState, StoreDetails, store_details};
use self::options::REPLICAS_MAX;
pub use self::options::{InvalidRole, StoreOptions, VotingRole};
pub use self::owner::check_store_owner;
use self::replica::Replica;
pub use self::report::{Availability, StoreReport, StoreRole};
use self::route::{Link, Route};
use self::rpc::View;
pub use self::slot::{HostsStore, StoreSlot};
pub use self::snapshot::{InvalidSnapshot, Snapshot};
use self::state::State;
pub use self::state::{Entry, KEY_BYTES_MAX, STORE_BYTES_MAX, VALUE_BYTES_MAX};
use self::supervisor::{Request, Supervisor};
pub use self::watch::{Watch, WatchEvent};
use crate::ordered::{OrderedError, OrderedStatus, Position, Registry, Survivors};
use spinglass_node::env;
use spinglass_node::handle::NodeHandle;
use spinglass_node::storage::Disk;

/// The topic on which the store's consensus group communicates.
const STORE: &str = "&store";
/// The capacity of the request channel from store handles to the store's supervisor task.
const REQUESTS_MAX: usize = 8;
/// The timeout for the store to serve requests again after recovery from quorum loss.
const RECOVER_WITHIN: Duration = Duration::from_secs(10);

/// An agent's handle to the fleet's replicated key-value store and locks. Cheap to clone.
///
/// A change returns once a quorum of the keepers has it, and every later read sees it. Calls wait
/// while there is no quorum: [`report`](Self::report) says why. A change that is cancelled, or ends
/// with [`OrderedError::Unknown`], may have committed, or may still commit. It never replaces a
/// change that begins 5 s or more later.
#[derive(Debug, Clone)]
pub struct Store(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    own: MemberId,
    role: VotingRole,
    machine: u64,
    link: Arc<Link>,
    route: tokio::sync::watch::Receiver<Route>,
    requests: mpsc::Sender<Request>,
}

impl Store {
    /// Starts the fleet's key-value store on this node. Every agent should do so, even if it only
    /// replicates for others. Call this at most once per node, and not after `Node::store`, which
    /// may be called any number of times.
    #[must_use]
    pub fn new(node: &impl HostsStore) -> Self {
        Self::with_options(node, StoreOptions::default())
    }

    /// Starts the key-value store on this node like `new`, with the given
    /// [`StoreOptions::replicas_max`].
    #[must_use]
    pub fn held_by_all_of(node: &impl HostsStore, agents: usize) -> Self {
        Self::with_options(node, StoreOptions::default().replicas_max(agents))
    }

    /// Starts the key-value store on this node like `new`, with the given options.
    #[must_use]
    pub fn with_options(node: &impl HostsStore, options: StoreOptions) -> Self {
        node.store_slot().start(options)
    }

    fn start(node: NodeHandle, registry: Registry, options: StoreOptions) -> Self {
        let log = node.shared().durable_state.as_deref().map(owner::log_beside);
        let files = Files::new(log, Disk::new(&node.shared().alarms));
        let report = StoreReport { file: files.log.clone(), ..StoreReport::default() };
        let (routes, route) = tokio::sync::watch::channel(Route { report, ..Route::default() });
        let (link, (requests, inbox)) = (Arc::new(Link::new(files)), mpsc::channel(REQUESTS_MAX));
        env::spawn(Supervisor::new(&node, registry, options, Arc::clone(&link), routes).run(inbox));
        env::spawn(monitor::watch_size(route.clone(), Arc::clone(&node.shared().alarms)));
        let own = node.shared().id();
        let (role, machine) = (options.role, options.machine_number().unwrap_or_default());
        Self(Arc::new(Shared { own, role, machine, link, route, requests }))
    }

    /// Reads a key's current value and revision; `None` if the key does not exist.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn get(&self, key: &str) -> Result<Option<Entry>, StoreError> {
        self.read(&View::Key(key.into()), |state| state.entries.get(key).cloned()).await
    }

    /// All keys that begin with a prefix, with their values.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn list(&self, prefix: &str) -> Result<Vec<(String, Entry)>, StoreError> {
        Ok(self.snapshot(prefix).await?.entries)
    }

    /// All keys that begin with a prefix, with their values and the revision at which they were
    /// read.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn snapshot(&self, prefix: &str) -> Result<Snapshot, StoreError> {
        self.retry(|backend| async move { backend.snapshot(prefix).await }).await
    }

    /// Sets a key. `expected` is the revision that it must have, 0 if it must not exist yet.
    /// Returns the new revision.
    ///
    /// With an expected revision, a key that has a TTL keeps it, and it starts again. Without one,
    /// the key does not expire. [`change`](Self::change) sets or removes a TTL.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn set(
        &self,
        key: &str,
        value: impl Into<Bytes>,
        expected: Option<Position>,
    ) -> Result<Position, StoreError> {
        let value = Some(value.into());
        let lasts = match expected {
            None | Some(Position(0)) => None,
            Some(revision) => self.ttl_at(key, revision).await?,
        };
        self.change(vec![KeyChange { key: key.into(), expected, value, lasts }]).await
    }

    /// The TTL of a key that must have this revision. It cannot change without the revision.
    async fn ttl_at(&self, key: &str, revision: Position) -> Result<Option<Duration>, StoreError> {
        check(key)?;
        match self.get(key).await? {
            Some(entry) if entry.revision == revision => Ok(entry.lasts),
            Some(entry) => Err(StoreError::Conflict(entry.revision)),
            None => Err(StoreError::Conflict(Position(0))),
        }
    }

    /// Deletes a key. Returns the revision that it had; 0 if it did not exist.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn delete(
        &self,
        key: &str,
        expected: Option<Position>,
    ) -> Result<Position, StoreError> {
        let key = key.into();
        self.change(vec![KeyChange { key, expected, value: None, lasts: None }]).await
    }

    /// Atomically deletes all keys that begin with a prefix, and returns how many there were.
    ///
    /// # Errors
    /// See [`StoreError`]. The empty prefix is refused: [`delete_all`](Self::delete_all) does that.
    pub async fn delete_prefix(&self, prefix: &str) -> Result<usize, StoreError> {
        if prefix.is_empty() {
            return Err(StoreError::EmptyPrefix);
        }
        self.delete_range(prefix).await
    }

    /// Atomically deletes every key of the store, and returns how many there were.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn delete_all(&self) -> Result<usize, StoreError> {
        self.delete_range("").await
    }

    async fn delete_range(&self, prefix: &str) -> Result<usize, StoreError> {
        match self.propose(&Extended::DeletePrefix(prefix.into()).into()).await? {
            Changed::Deleted(count) => Ok(usize::try_from(count).unwrap_or(usize::MAX)),
            // A legacy store has no such command, so keys that are set meanwhile stay.
            Changed::Unknown => {
                let delete = |(key, _)| KeyChange { key, expected: None, value: None, lasts: None };
                let changes: Vec<_> = self.list(prefix).await?.into_iter().map(delete).collect();
                let count = changes.len();
                self.change(changes).await.map(|_| count)
            }
            other => Err(StoreError::of(&other)),
        }
    }

    /// Applies several key changes atomically, or none if any key's revision differs from the
    /// expected one. Returns the new revision of all keys that were set.
    ///
    /// A key with a [TTL](KeyChange::lasts) expires unless it is set again: never early, and about
    /// a second late. Time without a quorum does not count.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn change(&self, changes: Vec<KeyChange>) -> Result<Position, StoreError> {
        for KeyChange { key, value, .. } in &changes {
            check(key)?;
            if value.as_ref().is_some_and(|value| value.len() > VALUE_BYTES_MAX) {
                return Err(StoreError::TooLarge);
            }
        }
        match self.propose(&Change::Keys(changes)).await? {
            Changed::Done(revision) => Ok(revision),
            other => Err(StoreError::of(&other)),
        }
    }

    /// Imports a snapshot's keys into the store in several batches, with new revisions. Other keys
    /// are left unchanged.
    ///
    /// # Errors
    /// See [`StoreError`]. Some keys may be set; the import can be repeated.
    pub async fn import(&self, snapshot: &Snapshot) -> Result<(), StoreError> {
        for batch in snapshot.batches() {
            self.change(batch).await?;
        }
        Ok(())
    }

    /// Lists the distributed locks that are currently held in the store.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn locks(&self) -> Result<Vec<(String, Lock)>, StoreError> {
        self.read(&View::Locks, |state| state.locks.held.clone().into_iter().collect()).await
    }

    /// Waits for any change to the store after revision `since`, and returns the new revision.
    /// [`watch`](Self::watch) also says what has changed.
    ///
    /// # Errors
    /// This member has left.
    pub async fn changed(&self, since: Position) -> Result<Position, StoreError> {
        self.retry(|backend| async move { backend.changed(since).await }).await
    }

    /// Returns the status of the store's consensus group; `None` while this agent has no replica.
    #[must_use]
    pub fn status(&self) -> Option<OrderedStatus> {
        self.replica().map(|replica| replica.group().status())
    }

    /// Returns a report of the store's availability, replicas and fault tolerance.
    #[must_use]
    pub fn report(&self) -> StoreReport {
        let report = self.0.route.borrow().report.clone();
        let revision = self.replica().map(|replica| replica.read(|state| state.applied));
        StoreReport { revision: revision.unwrap_or(report.revision), ..report }
    }

    /// Whether this agent is ready, so that a rolling restart may stop the next one. False while it
    /// looks for a store after its start, or catches up with a working store.
    #[must_use]
    pub fn is_ready(&self) -> bool {
        self.0.route.borrow().is_ready
    }

    /// Leaves the store, handing this agent's replica role and vote over to other agents within 20
    /// s. Call it before the node shuts down permanently. This agent's locks are lost, and its
    /// requests and watches end.
    ///
    /// # Errors
    /// [`StoreError::NotHandedOver`]. The agent has left all the same.
    pub async fn leave(&self) -> Result<(), StoreError> {
        self.end(false).await
    }

    /// Shuts the store down on this agent like `leave`, but for a restart. An agent with a disk
    /// keeps its vote if it is a [server](VotingRole::Server), or if a quorum remains without it.
    pub async fn stop(&self) {
        // This does not fail: the agent returns, so the store may count on its vote.
        drop(self.end(true).await);
    }

    async fn end(&self, is_restart: bool) -> Result<(), StoreError> {
        let (done, ended) = oneshot::channel();
        // A supervisor that has ended has nothing to hand over, and drops `done`.
        drop(self.0.requests.send(Request::End { is_restart, done }).await);
        ended.await.unwrap_or(Ok(()))
    }

    /// Returns the keys rescued from a store that the current one superseded, if this agent has
    /// them in memory. An agent with a disk writes them to a file beside its state instead.
    #[must_use]
    pub fn displaced(&self) -> Option<Snapshot> {
        self.0.link.files.displaced().clone()
    }

    /// Clears the alarm about a superseded store at all agents, and the damaged-log and
    /// single-replica alarms at this one. Files stay; [copies in memory](Self::displaced) are
    /// dropped.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn dismiss(&self) -> Result<(), StoreError> {
        self.0.requests.send(Request::Dismiss).await.map_err(|_| OrderedError::Closed)?;
        if self.report().id.is_some() {
            self.propose(&Extended::Dismiss.into()).await?;
        }
        Ok(())
    }

    /// Finds the agents that are still reachable while the store has no quorum. An agent outside
    /// the consensus group reports only itself, with a member count of 0.
    ///
    /// # Errors
    /// The store works, another agent has more of it, or this one is a client.
    pub async fn survivors(&self) -> Result<Survivors, StoreError> {
        self.check_may_vote()?;
        if let Some(replica) = self.replica() {
            match replica.group().survivors().await {
                Err(OrderedError::NotLost) => (),
                result => return Ok(result?),
            }
        }
        self.replace_lost_store(false).await
    }

    /// Recovers from quorum loss with the [survivors](Self::survivors) alone: see
    /// [`Ordered::recover`](crate::ordered::Ordered::recover). An agent outside the consensus group
    /// creates a new store from the copy that it saved when it left, or an empty one. A store that
    /// works takes over the agents that still wait for a lost one.
    ///
    /// # Errors
    /// As [`survivors`](Self::survivors).
    pub async fn recover(&self) -> Result<(), StoreError> {
        self.check_may_vote()?;
        if let Some(replica) = self.replica() {
            match replica.group().recover().await {
                Err(OrderedError::NotLost) => (),
                result => return Ok(result?),
            }
        }
        self.replace_lost_store(true).await?;
        let backend = env::timeout(RECOVER_WITHIN, self.backend_in(&mut None)).await;
        backend.ok_or(OrderedError::NotRecovered)?.map(drop)
    }

    fn check_may_vote(&self) -> Result<(), StoreError> {
        if self.0.role == VotingRole::Client { Err(StoreError::ClientRole) } else { Ok(()) }
    }

    async fn replace_lost_store(&self, is_confirmed: bool) -> Result<Survivors, StoreError> {
        let (answer, answered) = oneshot::channel();
        let request = Request::Recover { is_confirmed, answer };
        self.0.requests.send(request).await.map_err(|_| OrderedError::Closed)?;
        answered.await.map_err(|_| OrderedError::NotRecovered)?
    }

    /// Returns this agent's store replica, if the agent is in the store's consensus group.
    fn replica(&self) -> Option<Replica> {
        let replica = self.0.route.borrow().replica.clone();
        replica.filter(|replica| replica.group().status().is_member)
    }

    async fn read<T>(&self, view: &View, read: impl Fn(&State) -> T) -> Result<T, StoreError> {
        let read = &read;
        self.timed(self.retry(|backend| async move { backend.read(view, read).await })).await
    }

    async fn propose(&self, change: &Change) -> Result<Changed, StoreError> {
        let propose = async {
            loop {
                match self.backend_in(&mut None).await?.propose(change).await {
                    // The server has failed before it got the change, and the next one is chosen.
                    Err(OrderedError::LeftOut) => (),
                    result => return Ok(result?),
                }
            }
        };
        self.timed(propose).await
    }
}

fn check(key: &str) -> Result<(), StoreError> {
    if (1..=KEY_BYTES_MAX).contains(&key.len()) { Ok(()) } else { Err(StoreError::BadKey) }
}
