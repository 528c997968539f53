//! The holder's side of a lock: a lease that it renews, and gives up by its own clock. The
//! store expires it in `State::expire_lock` (`state.rs`).
//!
//! ```text
//!  0 s   a renewal is sent; it is confirmed later
//!  6 s   without a later one, the holder counts the lock as lost
//!  8.5 s its work must be gone
//!  10 s  the store may grant the lock again, counted from no earlier than that renewal's commit
//! ```
//!
//! On request, over long paths and with slow disks, a renewal grants a
//! [longer](super::lease_length) lease.

use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::watch;

use super::backend::Backend;
use super::command::{Change, Changed};
use super::lease_length::{Lease, Renewal};
use super::lock_options::{LockOptions, LockSession};
use super::rpc::SESSIONS_MAX;
use super::{Shared, Store, StoreError, check};
use crate::ordered::{OrderedError, Position};
use spinglass_node::env::{self, Instant, Scoped};

/// The grace period after [`Guard::lost`] within which the lock holder must stop its work. The rest
/// of the lease allows for 10 % clock drift.
pub const LOCK_GRACE: Duration = Duration::from_millis(2_500);
const RENEW_EVERY: Duration = Duration::from_secs(1);
/// The interval at which a caller waiting for a lock resends its request, which renews its session.
const WAITER_RENEWS_EVERY: Duration = Duration::from_secs(3);

/// The time until which a lock is held; `None` once it is lost.
type Deadline = watch::Sender<Option<Instant>>;

/// The leases of an agent's locks.
#[derive(Debug, Default)]
pub(super) struct Leases(Mutex<Table>);

#[derive(Debug, Default)]
struct Table {
    /// Each session's deadline, and the least lease that it asks for.
    deadlines: BTreeMap<u64, (Deadline, Lease)>,
    renewer: Option<Scoped>,
    /// The latencies of the last two lock grants or renewals. The shorter one is used, so that a
    /// single pause is ignored but a slow path or disk is not.
    commit_times: [Duration; 2],
    /// Whether the latest lease renewal through the usual backend was overdue.
    is_late: bool,
}

impl Leases {
    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends all leases: the store was replaced, or the agent stops.
    pub(super) fn lose_all(&self) {
        for (deadline, _) in std::mem::take(&mut self.table().deadlines).into_values() {
            deadline.send_replace(None);
        }
    }

    fn end(&self, session: u64) {
        let mut table = self.table();
        table.deadlines.remove(&session).map(|(deadline, _)| deadline.send_replace(None));
        if table.deadlines.is_empty() {
            (table.renewer, table.is_late) = (None, false);
        }
    }

    fn is_held(&self, session: u64) -> bool {
        let until = self.table().deadlines.get(&session).and_then(|it| *it.0.borrow());
        until.is_some_and(|until| Instant::now() < until)
    }

    fn note_commit_time(&self, time: Duration) {
        let times = &mut self.table().commit_times;
        *times = [time, times[0]];
    }

    fn commit_time(&self) -> Duration {
        let [last, before] = self.table().commit_times;
        last.min(before)
    }

    pub(super) fn are_late(&self) -> bool {
        self.table().is_late
    }

    /// Renews the leases of lock sessions. Returns the sessions that are still alive, and the local
    /// deadline of their leases.
    async fn renew(
        &self,
        backend: &Backend,
        sessions: Vec<u64>,
        least: Lease,
    ) -> Result<(Vec<u64>, Instant), OrderedError> {
        let sent = Instant::now();
        let for_path = Lease::for_round_trip(backend.round_trip().await);
        let lease = Some(Lease::for_commit_time(self.commit_time()).max(for_path).max(least));
        let granted = backend.renew(Renewal { sessions, lease }).await?;
        self.note_commit_time(sent.elapsed());
        Ok((granted.sessions, sent + granted.lease.unwrap_or(Lease::BASE).held_for()))
    }

    /// Extends the deadlines of the renewed sessions in `alive`, and marks the rest of `asked` as
    /// lost. A lease that has expired meanwhile stays lost.
    fn confirm(&self, asked: &[u64], mut alive: Vec<u64>, renewed_until: Instant) {
        alive.sort_unstable();
        let (mut table, now) = (self.table(), Instant::now());
        for session in asked {
            let Some((deadline, _)) = table.deadlines.get(session) else { continue };
            deadline.send_modify(|until| {
                let held =
                    until.filter(|until| now < *until && alive.binary_search(session).is_ok());
                *until = held.map(|until| until.max(renewed_until));
            });
            if deadline.borrow().is_none() {
                table.deadlines.remove(session);
            }
        }
    }
}

/// Renews all leases. Renewals overlap, so a slow one does not delay the next.
async fn renew(store: Weak<Shared>) {
    loop {
        env::sleep(RENEW_EVERY).await;
        let Some(store) = store.upgrade().map(Store) else { return };
        let now = Instant::now();
        let mut held: BTreeMap<Lease, Vec<(u64, Instant)>> = BTreeMap::new();
        for (session, (deadline, least)) in &store.0.link.leases.table().deadlines {
            let until = deadline.borrow().filter(|until| now < *until);
            held.entry(*least).or_default().extend(until.map(|until| (*session, until)));
        }
        // The lease takes the place of one session.
        let renewals = held
            .iter()
            .flat_map(|(least, held)| held.chunks(SESSIONS_MAX - 1).map(|it| (*least, it)));
        for (least, held) in renewals {
            let sessions = held.iter().map(|(session, _)| *session).collect();
            let time_left =
                held.iter().map(|(_, until)| until.since(now)).max().unwrap_or_default();
            let limit = time_left + Lease::BASE.held_for();
            let renewal = renew_once(store.clone(), sessions, least);
            env::spawn(async move { _ = env::timeout(limit, renewal).await });
        }
    }
}

/// Sends one lease renewal for these lock sessions. If renewals are late, as when the local replica
/// waits behind a large write on a slow link, also sends it to the leader over a priority
/// connection.
async fn renew_once(store: Store, sessions: Vec<u64>, least: Lease) {
    let (link, lease_server) = (&store.0.link, store.0.route.borrow().lease_server.clone());
    let usual = async {
        let mut renewal = pin!(async {
            let backend = store.backend_in(&mut None).await.ok();
            renew_at(backend, &link.leases, &sessions, least).await;
        });
        let overdue = RENEW_EVERY / 2 + 2 * link.leases.commit_time();
        let is_late = env::timeout(overdue, &mut renewal).await.is_none();
        link.leases.table().is_late = is_late;
        if is_late {
            link.wake.notify_one();
            renewal.await;
        }
    };
    tokio::join!(usual, renew_at(lease_server, &link.leases, &sessions, least));
}

async fn renew_at(backend: Option<Backend>, leases: &Leases, sessions: &[u64], least: Lease) {
    // The wait for a backend may have outlasted a lease. A renewal would keep the lock from others.
    let held: Vec<u64> = sessions.iter().copied().filter(|it| leases.is_held(*it)).collect();
    let Some(backend) = backend.filter(|_| !held.is_empty()) else { return };
    if let Ok((alive, until)) = leases.renew(&backend, held, least).await {
        leases.confirm(sessions, alive, until);
    }
}

/// The outcome of a request for a lock.
#[derive(Debug)]
pub enum Locked {
    /// The lock was acquired, and is held until the guard is dropped or [released](Guard::release).
    Held(Guard),
    /// Another caller holds the lock.
    Busy,
    /// The lock was not acquired, because the once-only work named by `run` has already been
    /// completed.
    WasDone,
}

/// A guard for a held distributed lock, which releases it on drop. A [lost](Self::lost) lock is
/// left to expire instead, so that the holder has time to stop its work.
#[derive(Debug)]
pub struct Guard {
    store: Store,
    /// The agent's count of store replacements when the lock request first reached a store, to
    /// detect a later replacement.
    epoch: Option<u64>,
    name: String,
    session: u64,
    run: Option<String>,
    fence: Position,
    /// Watches the local expiry time of the lease; `None` until the lock is granted.
    deadline: Option<watch::Receiver<Option<Instant>>>,
    is_released: bool,
}

impl Store {
    /// Acquires a distributed lock. If another caller holds it, waits only if `waits` is set. `run`
    /// optionally names a job that must run only once across all callers: see [`Guard::release`].
    ///
    /// A lock is a lease, which this agent renews. Stop the work when it is [lost](Guard::lost),
    /// and give the [fencing token](Guard::fence) to whatever the lock protects: a machine that was
    /// paused can't stop in time.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn lock(
        &self,
        name: &str,
        waits: bool,
        run: Option<&str>,
    ) -> Result<Locked, StoreError> {
        self.lock_with(name, &LockOptions::default().wait(waits).once(run)).await
    }

    /// Acquires a distributed lock like [`lock`](Self::lock), with the given options.
    ///
    /// # Errors
    /// See [`StoreError`].
    pub async fn lock_with(&self, name: &str, options: &LockOptions) -> Result<Locked, StoreError> {
        let (waits, run, least) = (options.waits, options.run.clone(), options.least_lease()?);
        check(name)?;
        run.as_deref().map_or(Ok(()), check)?;
        let resumed = options.session.unwrap_or_else(LockSession::random);
        let session = resumed.id();
        let request = Change::Lock { name: name.into(), session, waits, run: run.clone() };
        let mut guard = Guard {
            store: self.clone(),
            epoch: None,
            name: name.into(),
            session,
            run,
            fence: Position::default(),
            deadline: None,
            is_released: false,
        };
        loop {
            let backend = self.backend_in(&mut guard.epoch).await?;
            if resumed.store.is_some_and(|store| Some(store) != self.0.route.borrow().report.id) {
                guard.is_released = true;
                return Err(StoreError::Replaced);
            }
            let sent = Instant::now();
            let outcome = match self.while_routed(&backend, backend.propose(&request)).await {
                Ok(Changed::Held(fence)) => {
                    let Some(until) = self.first_deadline(&backend, session, least, sent).await
                    else {
                        continue;
                    };
                    guard.hold(fence, until, least)?;
                    return Ok(Locked::Held(guard));
                }
                Ok(Changed::Waiting) => {
                    if least > Lease::BASE {
                        // It keeps its place as long as the lock would. The next turn tries again.
                        let renewal = self.0.link.leases.renew(&backend, vec![session], least);
                        drop(self.while_routed(&backend, renewal).await);
                    }
                    env::timeout(WAITER_RENEWS_EVERY, backend.wait_in_queue(name, session)).await;
                    continue;
                }
                // The request may be repeated: a lock that was granted is still this session's.
                Err(OrderedError::LeftOut | OrderedError::Unknown) => {
                    continue;
                }
                Ok(Changed::Refused) => Ok(Locked::Busy),
                Ok(Changed::WasDone) => Ok(Locked::WasDone),
                Ok(other) => Err(StoreError::of(&other)),
                Err(error) => Err(error.into()),
            };
            guard.is_released = true;
            return outcome;
        }
    }

    /// Returns the lease deadline of a newly granted lock, or `None` if there is too little time to
    /// renew it. A grant carries the shortest lease, so a session that needs a longer one is
    /// renewed first.
    async fn first_deadline(
        &self,
        backend: &Backend,
        session: u64,
        least: Lease,
        sent: Instant,
    ) -> Option<Instant> {
        let (leases, commit_time) = (&self.0.link.leases, sent.elapsed());
        leases.note_commit_time(commit_time);
        if Lease::for_commit_time(commit_time).max(least) == Lease::BASE {
            return Some(sent + Lease::BASE.held_for());
        }
        let (sent, renewal) = (Instant::now(), leases.renew(backend, vec![session], least));
        let (alive, until) = self.while_routed(backend, renewal).await.ok()?;
        (alive == [session] && until.since(Instant::now()) > sent.elapsed()).then_some(until)
    }
}

// A panic can't leave a guard, or the store behind it, half changed.
impl UnwindSafe for Guard {}
impl RefUnwindSafe for Guard {}

impl Guard {
    fn hold(&mut self, fence: Position, until: Instant, least: Lease) -> Result<(), StoreError> {
        let shared = &self.store.0;
        let mut table = shared.link.leases.table();
        // Checked under the table's lock, so that `lose_all` can't miss this lease.
        shared.check_epoch(self.epoch)?;
        let (deadline, receiver) = watch::channel(Some(until));
        (self.fence, self.deadline) = (fence, Some(receiver));
        table.deadlines.insert(self.session, (deadline, least));
        table.renewer.get_or_insert_with(|| Scoped::spawn(renew(Arc::downgrade(shared))));
        Ok(())
    }

    /// The fencing token: greater than that of every holder before.
    #[must_use]
    pub const fn fence(&self) -> Position {
        self.fence
    }

    /// Whether this caller still holds the lock.
    #[must_use]
    pub fn is_held(&self) -> bool {
        !self.time_left().is_zero()
    }

    /// The time until the lock is [lost](Self::lost), unless its lease is renewed.
    #[must_use]
    pub fn time_left(&self) -> Duration {
        let until = self.deadline.as_ref().and_then(|deadline| *deadline.borrow());
        until.map_or(Duration::ZERO, |until| until.since(Instant::now()))
    }

    /// Waits until the lock is lost: its lease was not renewed in time, the store was replaced, or
    /// this agent stops. The holder must then stop its work within [`LOCK_GRACE`].
    pub async fn lost(&self) {
        let Some(mut deadline) = self.deadline.clone() else { return };
        while self.is_held() {
            if env::timeout(self.time_left(), deadline.changed())
                .await
                .is_some_and(|it| it.is_err())
            {
                return;
            }
        }
    }

    /// Releases the lock to the next waiter. With `was_done`, records the work named in
    /// [`Store::lock`] as completed, so that no caller repeats it.
    ///
    /// # Errors
    /// The lock was lost before, or may have been.
    pub async fn release(mut self, was_done: bool) -> Result<(), StoreError> {
        self.is_released = true;
        let done = self.run.take().filter(|_| was_done);
        let unlock = Change::Unlock { name: self.name.clone(), session: self.session, done };
        let held_until = Instant::now() + self.time_left();
        match unlock_in(&self.store, self.epoch, &unlock).await? {
            (Changed::Done(_), _) => Ok(()),
            // An earlier attempt has released it, since its lease can't have run out yet.
            (Changed::Refused, true) if Instant::now() < held_until + LOCK_GRACE => Ok(()),
            (Changed::Refused, true) => Err(OrderedError::Unknown.into()),
            _ => Err(StoreError::LockLost),
        }
    }
}

/// Sends an unlock command until it has a result. Returns also whether it was repeated.
async fn unlock_in(
    store: &Store,
    mut epoch: Option<u64>,
    unlock: &Change,
) -> Result<(Changed, bool), StoreError> {
    let mut is_repeated = false;
    loop {
        let backend = match store.backend_in(&mut epoch).await {
            Err(StoreError::Replaced) => return Err(StoreError::LockLost),
            backend => backend?,
        };
        match store.while_routed(&backend, backend.propose(unlock)).await {
            Err(OrderedError::LeftOut) => (),
            Err(OrderedError::Unknown) => is_repeated = true,
            changed => return Ok((changed?, is_repeated)),
        }
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let is_lost = self.deadline.is_some() && !self.is_held();
        self.store.0.link.leases.end(self.session);
        if self.is_released || is_lost || self.epoch.is_none() {
            return;
        }
        let (store, epoch) = (self.store.clone(), self.epoch);
        let unlock = Change::Unlock { name: self.name.clone(), session: self.session, done: None };
        // If it fails, the lease runs out.
        env::spawn(async move {
            drop(env::timeout(Lease::MAX.length(), unlock_in(&store, epoch, &unlock)).await);
        });
    }
}
