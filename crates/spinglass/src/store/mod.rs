//! The fleet's store: keys with values, and locks, which all agents see alike. Some agents hold it,
//! as an [ordered group](crate::Ordered), and answer the others' calls.

mod backend;
mod bootstrap;
mod client;
mod codec;
mod expiry;
mod rpc;
mod server;
mod state;
mod topics;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use spinglass_core::MemberId;
use spinglass_crypto::random;
use tokio::sync::watch;
use tokio::time::sleep;

use self::backend::Part;
use self::bootstrap::{ALL_JOIN, Held, Standing};
pub(crate) use self::bootstrap::{STORE, WANTED};
use self::rpc::View;
use self::state::{Change, Changed, State};
pub use self::state::{
    Entry, Holder, KEY_BYTES_MAX, KeyChange, Lock, STORE_BYTES_MAX, VALUE_BYTES_MAX,
};
use self::topics::Topics;
use crate::group::Group;
use crate::node::Node;
use crate::ordered::{OrderedError, OrderedStatus, Position, Replicated, Survivors};

/// The time between two looks whether a lock is lost.
const LOOK_EVERY: Duration = Duration::from_millis(200);
/// The largest fleet of which all agents may hold the store: others must find room in the group.
const ALL_JOIN_MAX: usize = 200;

/// The fleet's store, as one agent sees it: cheap to clone.
///
/// Changes return once most of the agents that keep it have them. [`get`](Self::get) sees every
/// change that any caller was answered before.
#[derive(Debug, Clone)]
pub struct Store(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    own: MemberId,
    /// Any topic of the node.
    node: Group,
    topics: Topics,
    /// Agents in a fleet of which all join the groups that they use.
    all_join: usize,
    held: watch::Receiver<Held>,
    wanted: watch::Sender<bool>,
    next_session: AtomicU64,
}

/// An error of the store.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The key, or a lock's name, is empty or too long.
    #[error("a key or a lock's name has 1 to {KEY_BYTES_MAX} bytes")]
    BadKey,
    /// The value is too large.
    #[error("a value has at most {VALUE_BYTES_MAX} bytes: store a large one as an object")]
    TooLarge,
    /// The key has another revision than was expected.
    #[error("the key has {}: it was changed, so read it again", revision_in_words(.0))]
    Conflict(Position),
    /// The lock was lost before it was released.
    #[error(
        "the lock was lost before it was released: this agent was out of touch with the others, \
         and another caller may have held it since"
    )]
    LockLost,
    /// The store is full.
    #[error("the store is full: {} MiB, or as many locks as it can hold", STORE_BYTES_MAX >> 20)]
    Full,
    /// Other agents hold the store for this one.
    #[error(
        "other agents hold the store for this one: ask one whose `spinglass ordered` shows &store"
    )]
    HeldElsewhere,
    /// An agent that holds the store is of an older version.
    #[error("the agents that hold the store are of an older version: upgrade them first")]
    TooNew,
    /// The group behind the store fails.
    #[error(transparent)]
    Group(#[from] OrderedError),
}

fn revision_in_words(revision: &Position) -> String {
    if revision.0 == 0 { "no value".into() } else { format!("revision {revision}") }
}

/// The outcome of a request for a lock.
#[derive(Debug)]
pub enum Locked {
    /// The caller holds it until the guard is dropped or [released](Guard::release).
    Held(Guard),
    /// Another caller holds it.
    Busy,
    /// The run was done before.
    WasDone,
}

/// A lock that is held, or waited for. Dropping it gives it up.
#[derive(Debug)]
pub struct Guard {
    part: Part,
    name: String,
    session: u64,
    run: Option<String>,
    fence: Position,
    is_released: bool,
}

impl Store {
    /// The store of a node's fleet. All agents should call this once: those that nobody asks hold
    /// it for others.
    #[must_use]
    pub fn new(node: &Node) -> Self {
        Self::held_by_all_of(node, ALL_JOIN)
    }

    /// The same, for other sizes of fleets. In one of up to so many agents, all hold the store that
    /// use it: they read it without asking others. In a larger one a few hold it, and the others
    /// send them their calls. By default this is 64; it may be 200 at most.
    #[must_use]
    pub fn held_by_all_of(node: &Node, agents: usize) -> Self {
        let (held, watched) = watch::channel(Ok(None));
        let (wanted, is_wanted) = watch::channel(false);
        let (changed, _) = watch::channel(Position::default());
        let all_join = agents.min(ALL_JOIN_MAX);
        let own = (&node.group(""), node.id());
        tokio::spawn(Standing::new(own, held, is_wanted, changed, all_join).run());
        // Sessions of an agent's earlier lives must not be taken for later ones.
        let next_session = AtomicU64::new(u64::from_le_bytes(random()) >> 1);
        let shared = Shared {
            own: node.id(),
            node: node.group(""),
            topics: Topics::default(),
            all_join,
            held: watched,
            wanted,
            next_session,
        };
        Self(Arc::new(shared))
    }

    /// The value of a key.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn get(&self, key: &str) -> Result<Option<Entry>, StoreError> {
        self.see(&View::Key(key.into()), |state| state.entries.get(key).cloned()).await
    }

    /// All keys that begin with a text, with their values.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn list(&self, prefix: &str) -> Result<Vec<(String, Entry)>, StoreError> {
        self.see(&View::Prefix(prefix.into(), None), |state| {
            let with = state.with_prefix(prefix, None);
            with.map(|(key, entry)| (key.clone(), entry.clone())).collect()
        })
        .await
    }

    /// Sets a key. `expected` is the revision that it must have, 0 if it must not exist yet.
    /// Returns the new revision.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn set(
        &self,
        key: &str,
        value: impl Into<Bytes>,
        expected: Option<Position>,
    ) -> Result<Position, StoreError> {
        let (key, value) = (key.into(), Some(value.into()));
        self.change(vec![KeyChange { key, expected, value, lasts: None }]).await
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

    /// Makes several changes of keys at one moment: all of them, or none if a key has another
    /// revision than was expected. Returns the new revision of all keys that were set.
    ///
    /// A key that [lasts](KeyChange::lasts) for a time only goes by itself after that, unless it is
    /// set again: a sign of life. If an agent that keeps the store fails meanwhile, it may go
    /// later.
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
        let part = self.part().await?;
        match part.change(codec::change(&Change::Keys(changes))).await? {
            Changed::Done(revision) => Ok(revision),
            Changed::Conflict(revision) => Err(StoreError::Conflict(revision)),
            Changed::Full => Err(StoreError::Full),
            _ => Err(StoreError::TooNew),
        }
    }

    /// The locks that are held.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn locks(&self) -> Result<Vec<(String, Lock)>, StoreError> {
        let all = |state: &State| {
            let locks = state.locks.iter();
            locks.map(|(name, lock)| (name.clone(), lock.clone())).collect()
        };
        self.see(&View::Locks, all).await
    }

    /// Takes a lock. If somebody else holds it, waits for it or returns. `run` names something that
    /// is to be done only once by all callers: see [`Guard::release`].
    ///
    /// The lock is lost if this agent is out of touch with the others for some 10 s. Give the
    /// [fencing token](Guard::fence) to whatever the lock protects, so that it can refuse a former
    /// holder.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn lock(
        &self,
        name: &str,
        waits: bool,
        run: Option<&str>,
    ) -> Result<Locked, StoreError> {
        check(name)?;
        run.map_or(Ok(()), check)?;
        let session = self.0.next_session.fetch_add(1, Ordering::Relaxed);
        let mut guard = Guard {
            part: self.part().await?,
            name: name.into(),
            session,
            run: run.map(String::from),
            fence: Position::default(),
            is_released: false,
        };
        loop {
            let ask = Change::Lock { name: name.into(), session, waits, run: guard.run.clone() };
            match guard.part.change(codec::change(&ask)).await {
                Ok(Changed::Held(fence)) => {
                    guard.part.begin(session);
                    guard.fence = fence;
                    return Ok(Locked::Held(guard));
                }
                Ok(Changed::Waiting) => guard.part.begin(session),
                // A lock that was granted meanwhile is still this caller's, unless another agent
                // has to be asked.
                Err(OrderedError::LeftOut | OrderedError::Unknown) => {
                    if guard.part.is_lost() {
                        guard.part = self.part().await?;
                    }
                    continue;
                }
                Ok(other) => {
                    guard.part.end(session);
                    guard.is_released = true;
                    return match other {
                        Changed::Refused => Ok(Locked::Busy),
                        Changed::WasDone => Ok(Locked::WasDone),
                        Changed::Full => Err(StoreError::Full),
                        _ => Err(StoreError::TooNew),
                    };
                }
                Err(error) => return Err(error.into()),
            }
            // The next request, once this caller does not wait any more, tells how it ended.
            match guard.part.wait(name, session).await {
                Ok(()) | Err(OrderedError::Unknown) => (),
                Err(error) => return Err(error.into()),
            }
        }
    }

    /// Waits for the next change of anything.
    ///
    /// # Errors
    /// This member has left.
    pub async fn changed(&self, since: Position) -> Result<Position, StoreError> {
        loop {
            match self.part().await?.watch(since).await {
                // Another agent has to be asked.
                Err(OrderedError::Unknown) => (),
                changed => return Ok(changed?),
            }
        }
    }

    /// The state of the group that holds the store; `None` while this agent has no part in it.
    #[must_use]
    pub fn status(&self) -> Option<OrderedStatus> {
        self.held().ok().map(|state| state.group().status())
    }

    /// Asks which agents are left of those that keep the store, while most do not answer.
    ///
    /// # Errors
    /// The store works, or this agent does not hold it.
    pub async fn survivors(&self) -> Result<Survivors, StoreError> {
        Ok(self.held()?.group().survivors().await?)
    }

    /// Goes on with the [survivors](Self::survivors) alone: see
    /// [`Ordered::recover`](crate::Ordered::recover).
    ///
    /// # Errors
    /// As [`survivors`](Self::survivors).
    pub async fn recover(&self) -> Result<(), StoreError> {
        Ok(self.held()?.group().recover().await?)
    }

    /// The state, if this agent holds it now.
    fn held(&self) -> Result<Replicated<State>, StoreError> {
        match self.0.held.borrow().clone()? {
            Some(Part::Here(copy)) => Ok(copy.state),
            Some(Part::Away(_)) => Err(StoreError::HeldElsewhere),
            None => Err(OrderedError::NotLost.into()),
        }
    }

    async fn see<T>(&self, view: &View, read: impl Fn(&State) -> T) -> Result<T, StoreError> {
        loop {
            match self.part().await?.see(view, &read).await {
                // Nothing was changed, so another agent may be asked.
                Err(OrderedError::Unknown) => (),
                seen => return Ok(seen?),
            }
        }
    }

    /// This agent's way to the store, once there is one.
    async fn part(&self) -> Result<Part, StoreError> {
        self.0.wanted.send_if_modified(|wanted| !std::mem::replace(wanted, true));
        let mut held = self.0.held.clone();
        let is_missing = |held: &Held| match held {
            Ok(Some(part)) => part.is_lost(),
            Ok(None) => true,
            Err(_) => false,
        };
        let is_first = is_missing(&held.borrow());
        let part = held.wait_for(|held| !is_missing(held)).await.map(|part| part.clone());
        let part = part.map_err(|_| OrderedError::Closed)??.ok_or(OrderedError::Closed)?;
        if let (true, Part::Here(copy)) = (is_first, &part) {
            copy.wait_for_keepers().await;
        }
        Ok(part)
    }
}

fn check(key: &str) -> Result<(), StoreError> {
    if (1..=KEY_BYTES_MAX).contains(&key.len()) { Ok(()) } else { Err(StoreError::BadKey) }
}

impl Guard {
    /// The fencing token: greater than that of every holder before.
    #[must_use]
    pub const fn fence(&self) -> Position {
        self.fence
    }

    /// Whether this caller still holds the lock, as far as this agent knows.
    #[must_use]
    pub fn is_held(&self) -> bool {
        self.part.holds(&self.name, self.session)
    }

    /// Waits until the lock is lost: this agent was out of touch with the others.
    pub async fn lost(&self) {
        while self.is_held() {
            sleep(LOOK_EVERY).await;
        }
    }

    /// Gives the lock to the next caller. If the run [was done](Store::lock), nobody repeats it.
    ///
    /// # Errors
    /// The lock was lost before, or may have been.
    pub async fn release(mut self, was_done: bool) -> Result<(), StoreError> {
        self.is_released = true;
        let done = self.run.take().filter(|_| was_done);
        let change = Change::Unlock { name: self.name.clone(), session: self.session, done };
        let changed = self.part.change(codec::change(&change)).await;
        self.part.end(self.session);
        match changed? {
            Changed::Done(_) => Ok(()),
            _ => Err(StoreError::LockLost),
        }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        if self.is_released {
            return;
        }
        let (part, session) = (self.part.clone(), self.session);
        let change = Change::Unlock { name: self.name.clone(), session, done: None };
        part.end(session);
        // Without a runtime, the agent ends, too, and others find that out.
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(async move { drop(part.change(codec::change(&change)).await) });
        }
    }
}
